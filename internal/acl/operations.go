package acl

import (
	"slices"
	"strings"
)

// ParseOperation takes alter-configs, ALTER_CONFIGS and AlterConfigs alike.
func ParseOperation(name string) (Operation, bool) {
	bare := strings.NewReplacer("-", "", "_", "", " ", "").Replace
	for op := All; op <= TwoPhaseCommit; op++ {
		if strings.EqualFold(bare(OperationName(op)), bare(name)) {
			return op, true
		}
	}
	return 0, false
}

// operationsOn are those that a broker asks about, by type of resource.
var operationsOn = [...][]Operation{
	Topic:           {Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs},
	Group:           {Read, Delete, Describe, DescribeConfigs, AlterConfigs},
	Cluster:         {Create, Delete, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite},
	TransactionalID: {Write, Describe, TwoPhaseCommit},
	DelegationToken: {Describe},
	User:            {CreateTokens, DescribeTokens},
}

// OperationsOn are those that a broker asks about for a type of resource.
func OperationsOn(t ResourceType) []Operation { return slices.Clone(operationsOn[t]) }

// IsAsked tells whether an ACL with this operation could ever apply to a type of resource.
func IsAsked(op Operation, t ResourceType) bool {
	return op == All || slices.Contains(operationsOn[t], op)
}

// Role is what a producer, a consumer or both need on a type of resource, as in kafka-acls.
func Role(t ResourceType, producer, consumer bool) (operations []Operation) {
	type byType = map[ResourceType][]Operation
	if producer {
		operations = byType{Topic: {Write, Create, Describe}, TransactionalID: {Write, Describe}}[t]
	}
	if consumer {
		operations = append(operations, byType{Topic: {Read, Describe}, Group: {Read}}[t]...)
	}
	return operations
}
