package acl

import (
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The codes of the protocol, which metadata records have too.
type (
	// Operation is what is done to a resource.
	Operation = kmsg.ACLOperation
	// ResourceType is the kind of a resource.
	ResourceType = kmsg.ACLResourceType
	// Pattern says how the name in an ACL is meant.
	Pattern = kmsg.ACLResourcePatternType
	// Permission is Allow or Deny.
	Permission = kmsg.ACLPermissionType
)

// Any stands in a Filter for every code.
const Any = 1

// The operations.
const (
	All Operation = iota + 2
	Read
	Write
	Create
	Delete
	Alter
	Describe
	ClusterAction
	DescribeConfigs
	AlterConfigs
	IdempotentWrite
	CreateTokens
	DescribeTokens
	TwoPhaseCommit
)

// The types of resources.
const (
	Topic ResourceType = iota + 2
	Group
	Cluster
	TransactionalID
	DelegationToken
	User
)

// The patterns. Match is for filters: all that bears on a name.
const (
	Match Pattern = iota + 2
	Literal
	Prefixed
)

// The permissions.
const (
	Deny Permission = iota + 2
	Allow
)

// Names with a meaning.
const (
	ClusterName = "kafka-cluster"
	Wildcard    = "*" // every host; as a literal name, every resource
	Everybody   = "User:*"
)

// Entry is one ACL.
type Entry struct {
	Type       ResourceType
	Pattern    Pattern
	Name       string
	Principal  string
	Host       string
	Operation  Operation
	Permission Permission
}

func (e Entry) String() string {
	return fmt.Sprintf("%s %s from %s: %s on %s %s (%s)", e.Permission, e.Principal, e.Host, OperationName(e.Operation), e.Type, e.Name, e.Pattern)
}

// OperationName is Kafka's name of an operation; kmsg lacks the newest.
func OperationName(op Operation) string {
	if op == TwoPhaseCommit {
		return "TWO_PHASE_COMMIT"
	}
	return op.String()
}

func within[T ~int8](code, low, high T) bool { return low <= code && code <= high }

// Enforceable reports whether a stored ACL can be kept. One that denies a network which cannot be read would deny nobody.
func (e Entry) Enforceable() bool {
	return e.known() && (e.Permission == Allow || !e.ForNetwork() || parseNetwork(e.Host).IsValid())
}

func (e Entry) known() bool {
	return within(e.Type, Topic, User) && within(e.Pattern, Literal, Prefixed) && within(e.Operation, All, TwoPhaseCommit) && within(e.Permission, Deny, Allow)
}

// Check says why e cannot be created. As in Kafka, the operation need not suit the type, nor the host be an address.
func (e Entry) Check() error {
	switch {
	case !e.known():
		return errors.New("the resource type, pattern, operation or permission is not known")
	case e.Name == "":
		return errors.New("the name of the resource is empty")
	case e.Type == Cluster && e.Name != ClusterName:
		return errors.New("the cluster is called " + ClusterName + " in ACLs")
	case !strings.Contains(e.Principal, ":"):
		return errors.New("a principal is written TYPE:NAME, such as User:alice")
	case e.Host == "":
		return errors.New("the host is empty; * is every host")
	case e.ForNetwork() && !parseNetwork(e.Host).IsValid():
		return errors.New("a network is written ADDRESS/BITS, such as 10.0.0.0/8 or 2001:db8::/32")
	}
	return nil
}

// covers reports whether e bears on the resource of its type with that name.
func (e *Entry) covers(name string) bool {
	if e.Pattern == Prefixed {
		return strings.HasPrefix(name, e.Name)
	}
	return e.Name == name || e.Name == Wildcard
}

// operations has bit n for operation n.
type operations int32

const everything operations = -1

func (o operations) has(op Operation) bool { return o&(1<<op) != 0 }

// operations are those that e speaks of. Only what is allowed implies more.
func (e *Entry) operations() operations {
	switch op := e.Operation; {
	case op == All:
		return everything
	case e.Permission == Allow && (op == Read || op == Write || op == Delete || op == Alter):
		return 1<<op | 1<<Describe
	case e.Permission == Allow && op == AlterConfigs:
		return 1<<op | 1<<DescribeConfigs
	default:
		return 1 << uint8(op)
	}
}
