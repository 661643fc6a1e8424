package cli

import (
	"io"
	"math"
	"testing"
	"time"

	"github.com/spf13/pflag"
)

func TestSpokenFlags(t *testing.T) {
	t.Parallel()
	var (
		d      time.Duration
		millis int64
		size   int32
	)
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	durationVar(flags, &d, "timeout", 15*time.Second, time.Millisecond, "")
	millisVar(flags, &millis, "retention-ms", 5, "")
	sizeVar(flags, &size, "fetch", 1<<20, "")
	if d != 15*time.Second || millis != 5 || size != 1<<20 || flags.Lookup("timeout").DefValue != "15s" {
		t.Errorf("defaults: %v, %v, %v", d, millis, size)
	}
	if err := flags.Parse([]string{"--timeout", "7d", "--retention-ms", "2h", "--fetch", "2MB"}); err != nil || d != 168*time.Hour || millis != 7200000 || size != 2<<20 {
		t.Errorf("with units: %v, %v, %v, %v", d, millis, size, err)
	}
	if err := flags.Parse([]string{"--timeout", "99999999w", "--retention-ms", "-1", "--fetch", "1000"}); err != nil || d != math.MaxInt64 || millis != -1 || size != 1000 {
		t.Errorf("with numbers: %v, %v, %v, %v", d, millis, size, err)
	}
	for _, arg := range []string{"--timeout=30", "--timeout=-5s", "--timeout=0", "--fetch=4GB", "--fetch=much", "--retention-ms=1M"} {
		if err := flags.Parse([]string{arg}); err == nil {
			t.Errorf("%s was taken: %v, %v, %v", arg, d, millis, size)
		}
	}
}

// TestSettingsTakeUnits: what --config and --set say reaches the broker as Kafka's number.
func TestSettingsTakeUnits(t *testing.T) {
	t.Parallel()
	pairs, err := parseConfigs([]string{"retention.ms=7d", "segment.bytes=1GiB", "cleanup.policy=compact"})
	if err != nil || len(pairs) != 3 || pairs[0].value != "604800000" || pairs[1].value != "1073741824" || pairs[2].value != "compact" {
		t.Errorf("%v, %v", pairs, err)
	}
	if _, err := parseConfigs([]string{"log.retention.hours=90m"}); err == nil {
		t.Error("an hour and a half is no number of hours")
	}
}
