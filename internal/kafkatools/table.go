package kafkatools

import (
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// column is at least so wide, and as wide as its widest cell. One of width 0 is left out, and one of -1 is not padded.
type column struct {
	head  string
	width int
}

// widthIf is the width of a column that is only there at times.
func widthIf(there bool, width int) int {
	if there {
		return width
	}
	return 0
}

// printTable puts a space between cells, and end after the last.
func printTable(w io.Writer, columns []column, rows [][]any, end string) {
	writeCells(w, columns, rows, " ", end)
}

// printTabbed has a tab after each cell.
func printTabbed(w io.Writer, heads string, rows [][]any) {
	var columns []column
	for head := range strings.FieldsSeq(heads) {
		columns = append(columns, column{head, len(head)})
	}
	writeCells(w, columns, rows, "\t", "\t")
}

func writeCells(w io.Writer, columns []column, rows [][]any, between, end string) {
	heads := make([]any, len(columns))
	for i, c := range columns {
		heads[i] = c.head
		for _, row := range rows {
			if c.width > 0 {
				columns[i].width = max(columns[i].width, utf8.RuneCountInString(fmt.Sprint(row[i])))
			}
		}
	}
	for _, row := range append([][]any{heads}, rows...) {
		var cells []string
		for i, c := range columns {
			if c.width != 0 {
				cells = append(cells, fmt.Sprintf("%-*v", max(c.width, 0), row[i]))
			}
		}
		fmt.Fprintln(w, strings.Join(cells, between)+end)
	}
}

// or is a number, or the text that stands for a negative one.
func or[N int32 | int64](n N, none string) any {
	if n < 0 {
		return none
	}
	return n
}
