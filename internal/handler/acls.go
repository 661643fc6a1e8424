package handler

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/wire"
)

// Kafka's texts of SECURITY_DISABLED: without an authorizer nobody is told which ACLs the metadata keeps.
const (
	noAuthorizer         = "No Authorizer is configured."
	noAuthorizerToShowBy = "No Authorizer is configured on the broker"
)

// securityDisabled is the answer of a node without an authorizer.
func securityDisabled(req kmsg.Request, text string) wire.Reply {
	resp := req.ResponseKind()
	wire.Blame(resp, req, kerr.SecurityDisabled.Code, &text)
	return wire.Reply{Body: resp}
}

// describeACLs (29) lists the ACLs that a filter matches, by resource.
func (h *Handler) describeACLs(_ context.Context, r *wire.Request) wire.Reply {
	if h.deps.Authorizer == nil {
		return securityDisabled(r.Body, noAuthorizerToShowBy)
	}
	req := r.Body.(*kmsg.DescribeACLsRequest)
	resp := req.ResponseKind().(*kmsg.DescribeACLsResponse)
	resp.ErrorMessage = new("")
	var last *kmsg.DescribeACLsResponseResource
	for e := range h.deps.Metadata.Image().ACLs.Matching(acl.Filter{
		Type: req.ResourceType, Pattern: req.ResourcePatternType, Name: req.ResourceName,
		Principal: req.Principal, Host: req.Host, Operation: req.Operation, Permission: req.PermissionType,
	}) {
		if last == nil || last.ResourceType != e.Type || last.ResourcePatternType != e.Pattern || last.ResourceName != e.Name {
			resp.Resources = append(resp.Resources, kmsg.NewDescribeACLsResponseResource())
			last = &resp.Resources[len(resp.Resources)-1]
			last.ResourceType, last.ResourcePatternType, last.ResourceName = e.Type, e.Pattern, e.Name
		}
		out := kmsg.NewDescribeACLsResponseResourceACL()
		out.Principal, out.Host, out.Operation, out.PermissionType = e.Principal, e.Host, e.Operation, e.Permission
		last.ACLs = append(last.ACLs, out)
	}
	return wire.Reply{Body: resp}
}

// createACLs (30) has the controller add ACLs, which are in force when it answers.
func (h *Handler) createACLs(_ context.Context, r *wire.Request) wire.Reply {
	if h.deps.Authorizer == nil {
		return securityDisabled(r.Body, noAuthorizer)
	}
	return wire.Reply{Body: h.deps.Controller.CreateACLs(r.Body.(*kmsg.CreateACLsRequest))}
}

// deleteACLs (31) has the controller remove ACLs.
func (h *Handler) deleteACLs(_ context.Context, r *wire.Request) wire.Reply {
	if h.deps.Authorizer == nil {
		return securityDisabled(r.Body, noAuthorizer)
	}
	return wire.Reply{Body: h.deps.Controller.DeleteACLs(r.Body.(*kmsg.DeleteACLsRequest))}
}

// noCodeZero closes the connection at an ACL or a filter with the code UNKNOWN: to Kafka that is a malformed request.
func noCodeZero(_ *Handler, r *wire.Request, next func() wire.Reply) wire.Reply {
	zero := false
	look := func(t acl.ResourceType, p acl.Pattern, op acl.Operation, permission acl.Permission) {
		zero = zero || t == 0 || p == 0 || op == 0 || permission == 0
	}
	switch req := r.Body.(type) {
	case *kmsg.DescribeACLsRequest:
		look(req.ResourceType, req.ResourcePatternType, req.Operation, req.PermissionType)
	case *kmsg.CreateACLsRequest:
		for _, x := range req.Creations {
			look(x.ResourceType, x.ResourcePatternType, x.Operation, x.PermissionType)
		}
	case *kmsg.DeleteACLsRequest:
		for _, x := range req.Filters {
			look(x.ResourceType, x.ResourcePatternType, x.Operation, x.PermissionType)
		}
	}
	if zero {
		r.Complain("ACL code", "an ACL or filter lacks its resource type, pattern, operation or permission, connection closed")
		return wire.Reply{Close: true}
	}
	return next()
}
