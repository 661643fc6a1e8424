package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/stored"
	"github.com/samsalog/samsa/record"
)

// CreateACLs answers a CreateAcls request. An ACL that exists is a success without a record.
func (c *Controller) CreateACLs(req *kmsg.CreateACLsRequest) *kmsg.CreateACLsResponse {
	failed := make([]*Error, len(req.Creations))
	_, err := c.update(func(i *metadata.Image, _ record.Offset) ([]stored.Message, error) {
		return c.aclRecords(i, req.Creations, failed)
	})
	resp := req.ResponseKind().(*kmsg.CreateACLsResponse)
	for _, e := range failed {
		if err != nil {
			e = asError(err)
		}
		out := kmsg.NewCreateACLsResponseResult()
		if out.ErrorCode, out.ErrorMessage = e.Wire(); e == nil {
			out.ErrorMessage = new("")
		}
		resp.Results = append(resp.Results, out)
	}
	return resp
}

// aclRecords returns the records of new ACLs, and notes in failed what is wrong with each creation.
func (c *Controller) aclRecords(i *metadata.Image, creations []kmsg.CreateACLsRequestCreation, failed []*Error) (out []stored.Message, err error) {
	if slices.ContainsFunc(creations, meantAsFilter) {
		return nil, &Error{Code: kerr.UnknownServerError} // Kafka trips over it before it looks at any
	}
	made := map[acl.Entry]bool{}
	for n, x := range creations {
		e := acl.Entry{
			Type: x.ResourceType, Pattern: x.ResourcePatternType, Name: x.ResourceName,
			Principal: x.Principal, Host: x.Host, Operation: x.Operation, Permission: x.PermissionType,
		}
		if failed[n] = checkACL(i, e); failed[n] != nil || made[e] || i.ACLs.Has(e) {
			continue
		}
		if len(out) == maxRecordsPerOperation {
			return nil, refuse(kerr.PolicyViolation, "one request can create %d ACLs", maxRecordsPerOperation)
		}
		id, err := record.NewUUID(c.o.Rand)
		if err != nil {
			return nil, err
		}
		made[e] = true
		out = append(out, &stored.AccessControlEntryRecord{
			ID: id, ResourceType: int8(e.Type), PatternType: int8(e.Pattern), ResourceName: e.Name,
			Principal: e.Principal, Host: e.Host, Operation: int8(e.Operation), PermissionType: int8(e.Permission),
		})
	}
	return out, nil
}

func meantAsFilter(x kmsg.CreateACLsRequestCreation) bool {
	return x.ResourceType == acl.Any || x.ResourcePatternType == acl.Any || x.ResourcePatternType == acl.Match ||
		x.Operation == acl.Any || x.PermissionType == acl.Any
}

func checkACL(i *metadata.Image, e acl.Entry) *Error {
	if e.ForNetwork() && i.MetadataVersion() < metadata.NetworksVersion {
		return refuse(kerr.UnsupportedVersion, "ACLs for networks need metadata.version %d; it is %d", metadata.NetworksVersion, i.MetadataVersion())
	}
	if err := e.Check(); err != nil {
		return refuse(kerr.InvalidRequest, "%s", err)
	}
	return nil
}

// DeleteACLs answers a DeleteAcls request. Each filter is told all that it matches, also what another has matched.
func (c *Controller) DeleteACLs(req *kmsg.DeleteACLsRequest) *kmsg.DeleteACLsResponse {
	resp := req.ResponseKind().(*kmsg.DeleteACLsResponse)
	_, err := c.update(func(i *metadata.Image, _ record.Offset) ([]stored.Message, error) {
		d := aclDeletion{from: i.ACLs, gone: map[record.UUID]bool{}}
		for _, f := range req.Filters {
			resp.Results = append(resp.Results, d.filter(f))
			if len(d.records) > maxRecordsPerOperation || d.matches > mostACLMatches {
				return nil, refuse(kerr.InvalidRequest, "one request can delete %d ACLs, with %d matches of all filters", maxRecordsPerOperation, mostACLMatches)
			}
		}
		return d.records, nil
	})
	if err != nil {
		out := kmsg.NewDeleteACLsResponseResult()
		out.ErrorCode, out.ErrorMessage = asError(err).Wire()
		resp.Results = slices.Repeat([]kmsg.DeleteACLsResponseResult{out}, len(req.Filters))
	}
	return resp
}

// mostACLMatches bounds the answer to filters that match the same ACLs again and again.
const mostACLMatches = 10 * maxRecordsPerOperation

type aclDeletion struct {
	from    acl.Set
	gone    map[record.UUID]bool
	records []stored.Message
	matches int
}

func (d *aclDeletion) filter(x kmsg.DeleteACLsRequestFilter) kmsg.DeleteACLsResponseResult {
	out := kmsg.NewDeleteACLsResponseResult()
	f := acl.Filter{
		Type: x.ResourceType, Pattern: x.ResourcePatternType, Name: x.ResourceName,
		Principal: x.Principal, Host: x.Host, Operation: x.Operation, Permission: x.PermissionType,
	}
	if !f.Known() {
		out.ErrorCode, out.ErrorMessage = refuse(kerr.InvalidRequest, "the resource type, pattern, operation or permission is not known").Wire()
		return out
	}
	for r := range d.from.Matching(f) {
		m := kmsg.NewDeleteACLsResponseResultMatchingACL()
		m.ResourceType, m.ResourcePatternType, m.ResourceName = r.Type, r.Pattern, r.Name
		m.Principal, m.Host, m.Operation, m.PermissionType = r.Principal, r.Host, r.Operation, r.Permission
		out.MatchingACLs = append(out.MatchingACLs, m)
		if d.matches++; !d.gone[r.ID] {
			d.gone[r.ID] = true
			d.records = append(d.records, &stored.RemoveAccessControlEntryRecord{ID: r.ID})
		}
	}
	return out
}
