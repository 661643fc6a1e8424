package secure

import (
	"encoding/binary"
	"io"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/samsatest"
	"github.com/samsalog/samsa/test/internal/rig"
)

// BenchmarkProduceWithRights sends the cheapest Produce, of one small record. With no ACLs there is no authorizer.
func BenchmarkProduceWithRights(b *testing.B) {
	for _, acls := range []int{0, 1, 10_000} {
		b.Run(strconv.Itoa(acls)+" ACLs", func(b *testing.B) {
			c, produce := producerAmong(b, acls)
			frame, reply := kmsg.NewRequestFormatter().AppendRequest(nil, produce, 1), make([]byte, 256)
			b.ReportAllocs()
			for b.Loop() {
				if _, err := c.Write(frame); err != nil {
					b.Fatal(err)
				}
				if n, err := io.ReadAtLeast(c, reply, 4); err != nil || n != 4+int(binary.BigEndian.Uint32(reply)) {
					b.Fatal(n, err)
				}
			}
		})
	}
}

// producerAmong returns a connection whose Produce is allowed by one of so many ACLs.
func producerAmong(b *testing.B, acls int) (net.Conn, kmsg.Request) {
	b.Helper()
	var settings map[string]string
	if acls > 0 {
		settings = map[string]string{"authorizer.class.name": config.StandardAuthorizer, "allow.everyone.if.no.acl.found": "true"}
	}
	broker := ruled{Broker: samsatest.Start(b, samsatest.OnDisk(), samsatest.Topic("orders0", 1), samsatest.Properties(settings))}
	c, err := new(net.Dialer).DialContext(b.Context(), "tcp", broker.Addr())
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := c.Close(); err != nil {
			b.Error(err)
		}
	})
	all := make([]kmsg.CreateACLsRequestCreation, acls)
	for i := range all {
		all[i] = guestACL(acl.Allow, acl.Write, acl.Topic, "orders"+strconv.Itoa(i))
		all[i].Principal = acl.Everybody
	}
	produce := broker.about(kmsg.Produce, 9, "orders0").(*kmsg.ProduceRequest)
	produce.TransactionID = nil
	for _, req := range []kmsg.Request{creating(all...), produce} {
		if resp, err := (rig.RawClient{Conn: c}).Ask(req); err != nil || errorsIn(resp) != nil {
			b.Fatal(resp, err)
		}
	}
	if err := c.SetDeadline(time.Time{}); err != nil {
		b.Fatal(err)
	}
	return c, produce
}
