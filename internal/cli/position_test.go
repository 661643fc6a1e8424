package cli

import (
	"errors"
	"testing"
	"time"
)

func TestParsePosition(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]position{
		"earliest":                       {kind: positionEarliest},
		"start":                          {kind: positionEarliest},
		"latest":                         {kind: positionLatest},
		"end":                            {kind: positionLatest},
		"0":                              {kind: positionOffset, value: 0},
		"42":                             {kind: positionOffset, value: 42},
		"-10":                            {kind: positionFromEnd, value: 10},
		"@1767225600000":                 {kind: positionFromTime, value: 1767225600000},
		"@15m":                           {kind: positionFromTime, value: now.UnixMilli() - 15*60*1000},
		"yesterday":                      {kind: positionFromTime, value: 1772236800000},
		"-3h":                            {kind: positionFromTime, value: now.UnixMilli() - 3*3600*1000},
		"@1767225600":                    {kind: positionFromTime, value: 1767225600000},
		"@2026-01-31":                    {kind: positionFromTime, value: 1769817600000},
		"@2026-01-31T15:04:05":           {kind: positionFromTime, value: 1769817600000 + (15*3600+4*60+5)*1000},
		"@2026-01-31T15:04:05.250+01:00": {kind: positionFromTime, value: 1769817600000 + (14*3600+4*60+5)*1000 + 250},
	} {
		got, err := parsePosition(text, now)
		if err != nil || got != want {
			t.Errorf("parsePosition(%q) = %+v, %v; want %+v", text, got, err, want)
		}
	}
}

func TestParsePositionRejects(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "soon", "1.5", "@", "@1d or so", "@+5m", "9223372036854775808", "@2026"} {
		_, err := parsePosition(text, time.Now())
		var usage *usageError
		if !errors.As(err, &usage) {
			t.Errorf("parsePosition(%q) = %v; want a usage error", text, err)
		}
	}
}

// TestTimesMeanTheSameInAllCommands: what dump takes for a time, consume and groups reset take for the same.
func TestTimesMeanTheSameInAllCommands(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"2026-12-24", "@2026-12-24 10:30", "2026-12-24 10:30:00.000Z", "@1797724800", "@1797724800000", "today", "-100000d"} {
		p, err := parsePosition(text, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		b, err := bound("--from", text)
		if err != nil || !b.IsTime || b.Value != p.value {
			t.Errorf("%q is %v for consume, %+v, %v for dump", text, p.value, b, err)
		}
	}
	for _, c := range [][2]string{{"--from", "earliest"}, {"--to", "end"}, {"--to", ""}} {
		if b, err := bound(c[0], c[1]); b != nil || err != nil {
			t.Errorf("%v: %v, %v", c, b, err)
		}
	}
	for _, text := range []string{"-10", "end", "soon"} {
		if b, err := bound("--from", text); err == nil {
			t.Errorf("%q: %+v", text, b)
		}
	}
}
