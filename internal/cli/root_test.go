package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"net"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
)

// said runs a command without a broker and returns all that it prints.
func said(args ...string) string {
	var out bytes.Buffer
	Main(context.Background(), args, strings.NewReader(""), &out, &out)
	return out.String()
}

func eachCommand(cmd *cobra.Command, f func(*cobra.Command)) {
	f(cmd)
	for _, sub := range cmd.Commands() {
		eachCommand(sub, f)
	}
}

// TestHelpIsAligned: what flags mean begins in one column, as a person counts, in the help of every command.
func TestHelpIsAligned(t *testing.T) {
	t.Parallel()
	eachCommand(newRootCommand(), func(cmd *cobra.Command) {
		for _, flags := range strings.SplitAfter(said(append(strings.Fields(cmd.CommandPath())[1:], "--help")...), "lags:\n")[1:] {
			column := 0
			for line := range strings.SplitSeq(flags, "\n") {
				if !strings.HasPrefix(strings.TrimLeft(line, " "), "-") {
					break
				}
				end := strings.LastIndex(strings.TrimRight(line[:min(len(line), 60)], " "), "   ") + 3
				if at := utf8.RuneCountInString(line[:end]); column == 0 {
					column = at
				} else if at != column {
					t.Errorf("%s --help: column %d, others %d: %s", cmd.CommandPath(), at, column, line)
				}
			}
		}
	})
}

// TestKafkasWords: what people type who know Kafka's tools does the same here.
func TestKafkasWords(t *testing.T) {
	t.Parallel()
	s := shell{t, startBroker(t)}
	kafka := func(stdin, line string) string {
		t.Helper()
		var stdout, stderr bytes.Buffer
		if status := Main(t.Context(), append(strings.Fields(line), "--bootstrap-server", s.addr), strings.NewReader(stdin), &stdout, &stderr); status != exitOK {
			t.Errorf("samsa %s: status %d\n%s", line, status, stderr.String())
		}
		return stdout.String()
	}
	kafka("", "topics create --topic t --partitions 1 --replication-factor 1")
	kafka("1\n2\n3\n", "produce --topic t")
	s.equal(kafka("", "consume --topic t --from-beginning --max-messages 2"), "1\n2\n")
	s.equal(kafka("", "consume --topic t --offset 1 --partition 0 --max-messages 1"), "2\n")
	s.equal(kafka("", "topics ls"), s.ok("", "topics", "list"))
	kafka("", "consume t --group g --count 3")
	const plan = "TOPIC  PARTITION  CURRENT  NEW\nt              0        3    "
	for flags, to := range map[string]string{"--to-earliest": "0", "--to-latest": "3", "--to-offset 1": "1", "--shift-by -1": "2", "--to-datetime 2020-01-01T00:00:00.000": "0"} {
		s.equal(kafka("", "groups reset --group g --topic t "+flags), plan+to+"\n")
	}
	kafka("", "groups delete --group g")
	if out := said("--version"); out != said("version") || !strings.HasPrefix(out, "samsa ") {
		t.Errorf("--version prints %q", out)
	}
}

// TestTabOffersWhatIsThere, and files only where a file is meant.
func TestTabOffersWhatIsThere(t *testing.T) {
	t.Parallel()
	s := shell{t, startBroker(t)}
	s.ok("", "topics", "create", "orders")
	s.ok("1\n", "produce", "orders")
	s.ok("", "consume", "orders", "--group", "billing", "--count", "1")
	const none, files, dirs = ":4\n", ":0\n", ":16\n"
	for line, want := range map[string]string{
		"consume ": "orders\n" + none, "topics delete ": "orders\n" + none, "topics create ": none, "produce orders ": none, "groups reset --topic ": "orders\n" + none,
		"groups reset ": "billing\n" + none, "consume --group ": "billing\n" + none, "produce -z ": "none\ngzip\nsnappy\nlz4\nzstd\n" + none,
		"topics create --config ": "retention.ms=\n", "topics alter --unset ": "retention.ms\n", "serve --log-level ": "debug\ninfo\nwarn\nerror\n" + none, "serve --set ": "num.partitions=\n",
		"consume --timeout ": none, "serve --config ": files, "serve --dir ": dirs, "dump ": files, "verify ": files,
	} {
		words := strings.Split(line, " ")
		args := append([]string{"__complete"}, words...)
		if strings.HasPrefix(line, "consume") || strings.HasPrefix(line, "topics") || strings.HasPrefix(line, "groups") || strings.HasPrefix(line, "produce") {
			args = append([]string{"__complete", words[0]}, append([]string{"--bootstrap=" + s.addr}, words[1:]...)...)
			if words[0] == "topics" || words[0] == "groups" {
				args = append([]string{"__complete", words[0], words[1]}, append([]string{"--bootstrap=" + s.addr}, words[2:]...)...)
			}
		}
		if got := said(args...); !strings.Contains("\n"+got, "\n"+want) {
			t.Errorf("%s<TAB> offers\n%swant\n%s", line, got, want)
		}
	}
}

// speakHTTP answers whatever comes as web servers do that do not wait for the end of a line, and returns its address.
func speakHTTP(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var served sync.WaitGroup
	served.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Read(make([]byte, 100))
			_, _ = conn.Write([]byte("HTTP/1.1 400 Bad Request\r\n\r\n"))
			_ = conn.Close()
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		served.Wait()
	})
	return listener.Addr().String()
}

// TestMessagesArePlain: no name of Go's or of a library is in what a person reads, and it says what to write instead.
func TestMessagesArePlain(t *testing.T) {
	t.Parallel()
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := closed.Close(); err != nil {
		t.Fatal(err)
	}
	nobody, http := closed.Addr().String(), speakHTTP(t)
	for line, want := range map[string]string{
		"topics list -b " + nobody:                   "no broker answers at " + nobody + ": connection refused\n",
		"produce t -b " + nobody:                     "no broker answers at " + nobody + ": connection refused\n",
		"consume t -b " + nobody:                     "samsa: no broker answers at " + nobody + ": connection refused\n",
		"topics list -b " + http:                     "does not speak Kafka's protocol\n",
		"produce t -b " + http:                       "does not speak Kafka's protocol\n",
		"topics list -b http://" + http:              "is no address of a broker: write HOST:PORT",
		"topics list -b 127.0.0.1:99999":             "is no address of a broker: write HOST:PORT",
		"topics list -b 127.0.0.1:kafka":             "is no address of a broker: write HOST:PORT",
		"topics list -b ,":                           "--bootstrap names no broker",
		"topics list -b PLAINTEXT://" + nobody:       "connection refused\n",
		"consume t --count many":                     `"many" is no number`,
		"consume t --count -3":                       "--count is a number of records, not -3",
		"consume t --json=maybe":                     `"maybe" is neither true nor false`,
		"consume t --coutn 3":                        `unknown flag: --coutn; did you mean "--count"?`,
		"consume t --partition 1,x":                  `"x" is no number`,
		"consume t --idle 30":                        "write 30s for seconds, 30ms for milliseconds",
		"topics create t --partitions 99999999999":   `"99999999999" is too large`,
		"topics create t --replication-factor 70000": `"70000" is too large`,
		"help consme":                                `did you mean "consume"?`,
		"help topics crate":                          `did you mean "create"?`,
		"topics crate t":                             `did you mean "create"?`,
	} {
		got := said(strings.Fields(line)...)
		if !strings.Contains(got, want) || strings.Count(got, "samsa: ") != 1 || strings.Contains(got, "trying again") {
			t.Errorf("samsa %s said\n%swant\n%s", line, got, want)
		}
		for _, inside := range []string{"strconv", "dial tcp", "EOF", "context ", "kgo", "%!", "unable to"} {
			if strings.Contains(got, inside) {
				t.Errorf("samsa %s speaks of %q:\n%s", line, inside, got)
			}
		}
	}
	for _, line := range []string{"topics create", "topics delete", "consume", "produce", "groups reset", "groups describe"} {
		if got := said(append(strings.Fields(line), "")...); !strings.HasPrefix(got, "samsa: name the ") {
			t.Errorf("samsa %s \"\" said %s", line, got)
		}
	}
}

// TestWhatChangesThingsPrintsJSON: one entry for each name, also for those that failed.
func TestWhatChangesThingsPrintsJSON(t *testing.T) {
	t.Parallel()
	s := shell{t, startBroker(t)}
	s.ok("", "topics", "create", "a")
	for _, c := range []struct{ line, want string }{
		{"topics create a b --if-not-exists", "a exists,b created,"}, {"topics create a c", "a failed,c created,"}, {"topics alter a -c retention.ms=1d -p 2", "a altered,"},
		{"topics alter a z -p 3", "a altered,z failed,"}, {"topics delete a z", "a deleted,z failed,"}, {"topics delete z --if-exists", "z missing,"}, {"groups delete g", "g failed,"},
	} {
		r := s.run("", append(strings.Fields(c.line), "--json")...)
		var all []struct{ Topic, Group, Result, Error string }
		if err := json.Unmarshal([]byte(r.stdout), &all); err != nil {
			t.Fatalf("samsa %s: %v in %q", c.line, err, r.stdout)
		}
		got := ""
		for _, o := range all {
			got += o.Topic + o.Group + " " + o.Result + ","
			if (o.Error != "") != (o.Result == "failed") {
				t.Errorf("samsa %s: %+v", c.line, o)
			}
		}
		if got != c.want || (r.status == exitOK) == strings.Contains(c.want, "failed") {
			t.Errorf("samsa %s: status %d, %s; want %s", c.line, r.status, got, c.want)
		}
	}
}
