package ask

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
)

// ACLs are all that the cluster has.
func ACLs(ctx context.Context, broker kmsg.Requestor) (set acl.Set, err error) {
	req := kmsg.DescribeACLsRequest{ResourceType: acl.Any, ResourcePatternType: acl.Any, Operation: acl.Any, PermissionType: acl.Any}
	resp, err := req.RequestWith(ctx, broker)
	if err == nil {
		err = Answered(resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return set, fmt.Errorf("list ACLs: %w", err)
	}
	for _, r := range resp.Resources {
		for _, x := range r.ACLs {
			set = set.With([16]byte{}, acl.Entry{
				Type: r.ResourceType, Pattern: r.ResourcePatternType, Name: r.ResourceName,
				Principal: x.Principal, Host: x.Host, Operation: x.Operation, Permission: x.PermissionType,
			})
		}
	}
	return set, nil
}

// AddACLs returns those that were added, and the error of the last that was not.
func AddACLs(ctx context.Context, broker kmsg.Requestor, entries []acl.Entry) (added []acl.Entry, failed error) {
	var req kmsg.CreateACLsRequest
	for _, e := range entries {
		req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: e.Type, ResourcePatternType: e.Pattern, ResourceName: e.Name,
			Principal: e.Principal, Host: e.Host, Operation: e.Operation, PermissionType: e.Permission,
		})
	}
	resp, err := req.RequestWith(ctx, broker)
	if err == nil && len(resp.Results) != len(entries) {
		err = errors.New("the answer does not fit the request")
	}
	if err != nil {
		return nil, fmt.Errorf("add ACLs: %w", err)
	}
	for i, r := range resp.Results {
		if err := Answered(r.ErrorCode, r.ErrorMessage); err != nil {
			failed = fmt.Errorf("add ACLs: %w", err)
		} else {
			added = append(added, entries[i])
		}
	}
	return added, failed
}

// RemoveACLs returns those that were removed, and the error of the last that was not.
func RemoveACLs(ctx context.Context, broker kmsg.Requestor, filters []kmsg.DeleteACLsRequestFilter) (removed []acl.Entry, failed error) {
	fails := func(err error) bool {
		if err != nil {
			failed = fmt.Errorf("remove ACLs: %w", err)
		}
		return err != nil
	}
	resp, err := (&kmsg.DeleteACLsRequest{Filters: filters}).RequestWith(ctx, broker)
	if fails(err) {
		return nil, failed
	}
	for _, r := range resp.Results {
		fails(Answered(r.ErrorCode, r.ErrorMessage))
		for _, x := range r.MatchingACLs {
			if !fails(Answered(x.ErrorCode, x.ErrorMessage)) {
				removed = append(removed, acl.Entry{
					Type: x.ResourceType, Pattern: x.ResourcePatternType, Name: x.ResourceName,
					Principal: x.Principal, Host: x.Host, Operation: x.Operation, Permission: x.PermissionType,
				})
			}
		}
	}
	return removed, failed
}
