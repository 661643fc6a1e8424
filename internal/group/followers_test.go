package group

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/group/share"
)

func TestSharesAreBegunOnceWhileFollowersLag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, p := newShareHost(t, nil)
		defer h.Close()
		h.topics.add("t", 3)
		h.lag(true)
		for _, member := range []string{"a", "b"} {
			go h.client(member).shareBeat("g", member, 0, "t")
		}
		synctest.Wait()
		h.lag(false)
		if synctest.Wait(); p.began != 3 {
			t.Errorf("%d states have begun", p.began)
		}
	})
}

func TestAMemberWhoseJoinTimedOutIsRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _ := newShareHost(t, nil)
		defer h.Close()
		h.lag(true)
		wantCode(t, "join", h.client("c").shareBeat("g", "m", 0, "t").ErrorCode, kerr.CoordinatorNotAvailable)
		h.lag(false)
		for _, want := range []int{1, 0} {
			if d := h.describeShare("g"); len(d.Members) != want {
				t.Errorf("want %d: %+v", want, d.Members)
			}
			time.Sleep(time.Minute)
		}
	})
}

func TestATopicIsBegunWholeOrNotAtAll(t *testing.T) {
	type partitions = []kmsg.InitializeShareGroupStateResponseTopicPartition
	failed, fine := partitions{{}, {ErrorCode: 15}}, partitions{{}}
	share.FailWholeTopics(&kmsg.InitializeShareGroupStateResponse{Topics: []kmsg.InitializeShareGroupStateResponseTopic{{Partitions: failed}, {Partitions: fine}}})
	if failed[0].ErrorCode != 15 || fine[0].ErrorCode != 0 {
		t.Error(failed, fine)
	}
}
