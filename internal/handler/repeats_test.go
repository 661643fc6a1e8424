package handler

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRepeatsAreAnsweredUpToALimit(t *testing.T) {
	twice := &kmsg.DescribeGroupsRequest{Groups: []string{"a", "a"}}
	often := &kmsg.DescribeGroupsRequest{Groups: append(slices.Repeat([]string{"a"}, 100_000), "last")}
	dropRepeats(twice)
	dropRepeats(often)
	if len(twice.Groups) != 2 || len(often.Groups) != mostRepeats+2 || often.Groups[mostRepeats+1] != "last" {
		t.Errorf("%d of two, %d of many", len(twice.Groups), len(often.Groups))
	}
}
