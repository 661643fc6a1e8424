package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
)

// answered is the error of a code and a message as they stand in a response.
func answered(code int16, message *string) error {
	if message == nil {
		return kerr.ErrorForCode(code)
	}
	return codeError(kerr.ErrorForCode(code), *message)
}

func (a *admin) acls(ctx context.Context) (set acl.Set, err error) {
	req := kmsg.DescribeACLsRequest{ResourceType: acl.Any, ResourcePatternType: acl.Any, Operation: acl.Any, PermissionType: acl.Any}
	resp, err := req.RequestWith(ctx, a.raw)
	if err == nil {
		err = answered(resp.ErrorCode, resp.ErrorMessage)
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

// addACLs returns those that were added, and the error of the last that was not.
func (a *admin) addACLs(ctx context.Context, entries []acl.Entry) (added []acl.Entry, failed error) {
	var req kmsg.CreateACLsRequest
	for _, e := range entries {
		req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: e.Type, ResourcePatternType: e.Pattern, ResourceName: e.Name,
			Principal: e.Principal, Host: e.Host, Operation: e.Operation, PermissionType: e.Permission,
		})
	}
	resp, err := req.RequestWith(ctx, a.raw)
	if err == nil && len(resp.Results) != len(entries) {
		err = errors.New("the answer does not fit the request")
	}
	if err != nil {
		return nil, fmt.Errorf("add ACLs: %w", err)
	}
	for i, r := range resp.Results {
		if err := answered(r.ErrorCode, r.ErrorMessage); err != nil {
			failed = fmt.Errorf("add ACLs: %w", err)
		} else {
			added = append(added, entries[i])
		}
	}
	return added, failed
}

func (a *admin) removeACLs(ctx context.Context, filters []kmsg.DeleteACLsRequestFilter) (removed []acl.Entry, failed error) {
	fails := func(err error) bool {
		if err != nil {
			failed = fmt.Errorf("remove ACLs: %w", err)
		}
		return err != nil
	}
	resp, err := (&kmsg.DeleteACLsRequest{Filters: filters}).RequestWith(ctx, a.raw)
	if fails(err) {
		return nil, failed
	}
	for _, r := range resp.Results {
		fails(answered(r.ErrorCode, r.ErrorMessage))
		for _, x := range r.MatchingACLs {
			if !fails(answered(x.ErrorCode, x.ErrorMessage)) {
				removed = append(removed, acl.Entry{
					Type: x.ResourceType, Pattern: x.ResourcePatternType, Name: x.ResourceName,
					Principal: x.Principal, Host: x.Host, Operation: x.Operation, Permission: x.PermissionType,
				})
			}
		}
	}
	return removed, failed
}
