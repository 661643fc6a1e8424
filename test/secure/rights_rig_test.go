package secure

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/config"
	"github.com/samsalog/samsa/record"
	"github.com/samsalog/samsa/samsatest"
	"github.com/samsalog/samsa/test/internal/rig"
)

// ruled is a broker with an authorizer and the topics "open" and "secret". root is a super user, guest has no rights yet.
type ruled struct {
	*samsatest.Broker
	t           *testing.T
	root, guest rig.RawClient
	ids         map[string][16]byte
}

func startRuled(t *testing.T) *ruled {
	t.Helper()
	settings := map[string]string{
		"authorizer.class.name": config.StandardAuthorizer, "super.users": "User:root",
		"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
		"listener.name.plaintext.plain.sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required user_root="pw" user_guest="pw";`,
		"group.consumer.assignment.interval.ms":          "0",
	}
	b := &ruled{Broker: samsatest.Start(t, samsatest.Properties(settings)), t: t, ids: map[string][16]byte{}}
	b.connect()
	for _, name := range []string{"open", "secret"} {
		b.ids[name] = b.want(b.root, b.about(kmsg.CreateTopics, 7, name)).(*kmsg.CreateTopicsResponse).Topics[0].TopicID
	}
	b.want(b.root, b.about(kmsg.FindCoordinator, 4, "open"))
	return b
}

func (b *ruled) connect() {
	for name, c := range map[string]*rig.RawClient{"root": &b.root, "guest": &b.guest} {
		*c = rig.DialRaw(b.t, b.Addr())
		b.want(*c, &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"})
		b.want(*c, &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte("\x00" + name + "\x00pw")})
	}
}

// want asks, again while a coordinator loads, and checks that the answer has just these errors.
func (b *ruled) want(c rig.RawClient, req kmsg.Request, errs ...*kerr.Error) (resp kmsg.Response) {
	b.t.Helper()
	rig.Eventually(b.t, "a coordinator", func() bool {
		resp = c.MustAsk(b.t, req)
		return !slices.Contains(errorsIn(resp), kerr.CoordinatorLoadInProgress)
	})
	if got := errorsIn(resp); !slices.Equal(got, errs) {
		b.t.Fatalf("%s %d: %v, want %v", kmsg.NameForKey(req.Key()), req.GetVersion(), got, errs)
	}
	return resp
}

func guestACL(p acl.Permission, op acl.Operation, t acl.ResourceType, name string) kmsg.CreateACLsRequestCreation {
	return kmsg.CreateACLsRequestCreation{
		ResourceType: t, ResourceName: name, ResourcePatternType: acl.Literal, Principal: "User:guest", Host: "*", Operation: op, PermissionType: p,
	}
}

func creating(acls ...kmsg.CreateACLsRequestCreation) kmsg.Request {
	return &kmsg.CreateACLsRequest{Version: 3, Creations: acls}
}

// rule makes an ACL for guest.
func (b *ruled) rule(p acl.Permission, op acl.Operation, t acl.ResourceType, name string) {
	b.t.Helper()
	b.want(b.root, creating(guestACL(p, op, t, name)))
}

// about makes a request of any API about the topic, group and transactional id of a name.
func (b *ruled) about(key kmsg.Key, version int16, name string) kmsg.Request {
	values := map[string]any{
		"Version": version, "Acks": -1, "ReplicaID": -1, "MaxBytes": 1 << 20, "PartitionMaxBytes": 1 << 20, "MaxRecords": 10, "BatchSize": 10,
		"NumPartitions": 1, "ReplicationFactor": 1, "Count": 2, "TransactionTimeoutMillis": 60_000, "RebalanceTimeoutMillis": 60_000,
		"ResourceType": 2, "Operation": acl.Read, "PermissionType": acl.Allow, "AllowAutoTopicCreation": true,
		"Records": rig.BatchOf(record.None, 8, b.Now().UnixMilli()), "TopicID": b.ids[name],
		"Configs": nil, "ReplicaAssignment": nil, "ForgottenTopics": nil, "ForgottenTopicsData": nil, "Cursor": nil, "InstanceID": nil, "UnknownTags": nil,
	}
	switch key {
	case kmsg.Metadata, kmsg.DeleteTopics:
		values["TopicID"] = nil
	case kmsg.OffsetCommit, kmsg.OffsetFetch:
		values["MemberID"] = nil
	case kmsg.ShareFetch:
		values["AcknowledgementBatches"] = nil
	}
	req := key.Request()
	fillIn(reflect.ValueOf(req).Elem(), name, values)
	return req
}

// fillIn gives each list one element and each text the name, but for the fields that have values; nil leaves the default.
func fillIn(v reflect.Value, name string, values map[string]any) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(name)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillIn(v.Elem(), name, values)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillIn(v.Index(0), name, values)
	case reflect.Struct:
		v.Addr().Interface().(interface{ Default() }).Default()
		for i := range v.NumField() {
			if value, ok := values[v.Type().Field(i).Name]; !ok {
				fillIn(v.Field(i), name, values)
			} else if value != nil {
				v.Field(i).Set(reflect.ValueOf(value).Convert(v.Field(i).Type()))
			}
		}
	}
}

// errorsIn lists the errors of an answer, wherever they stand, without immediate repeats.
func errorsIn(resp kmsg.Response) (errs []*kerr.Error) {
	var walk func(reflect.Value)
	walk = func(v reflect.Value) {
		for i := range v.NumField() {
			f := v.Field(i)
			if v.Type().Field(i).Name == "ErrorCode" && f.Int() != 0 {
				errs = append(errs, kerr.TypedErrorForCode(int16(f.Int())))
			}
			for j := 0; f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Struct && j < f.Len(); j++ {
				walk(f.Index(j))
			}
		}
	}
	walk(reflect.ValueOf(resp).Elem())
	return slices.Compact(errs)
}
