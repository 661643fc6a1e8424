package kafkatools

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/acl"
	"github.com/samsalog/samsa/internal/ask"
)

const aclsHelp = `List, add or remove ACLs. Resources, principals, hosts and operations may be repeated.
` + connectionHelp + `
  --list
  --add
  --remove  without a principal: all of the resource
  --force  remove without asking
  --topic NAME  * for all
  --group NAME
  --cluster
  --transactional-id ID
  --delegation-token ID
  --user-principal User:NAME
  --resource-pattern-type TYPE  literal or prefixed; to list or remove also any or match
  --allow-principal User:NAME
  --deny-principal User:NAME
  --allow-host ADDRESS
  --deny-host ADDRESS
  --operation NAME  All if left out
  --producer  what producing takes
  --consumer  what consuming takes
  --idempotent  with --producer
  --principal User:NAME  list only its ACLs`

func (c *call) acls(ctx context.Context) error {
	action, resources := c.oneOf("list", "add", "remove"), c.aclResources()
	if action != "list" && len(resources) == 0 {
		c.refuse("name a resource: --topic, --group, --cluster, --transactional-id, --delegation-token or --user-principal")
	}
	if action == "add" && !c.has("allow-principal", "deny-principal") {
		c.refuse("--add needs --allow-principal or --deny-principal")
	}
	if c.has("producer", "consumer") && (!c.has("topic") || c.has("consumer") && !c.has("group") || c.has("operation", "deny-principal", "deny-host")) {
		c.refuse("--producer and --consumer need --topic, the latter also --group; they allow, and say the operations")
	}
	entries := make([][]acl.Entry, len(resources))
	for i, r := range resources {
		entries[i] = c.aclsOn(r)
	}
	if err := c.connect(ctx); err != nil {
		return err
	}
	switch action {
	case "list":
		return c.listACLs(ctx, resources)
	case "add":
		return c.addACLs(ctx, entries)
	}
	return c.removeACLs(ctx, resources, entries)
}

// aclResources are entries with only a type, a pattern and a name.
func (c *call) aclResources() (all []acl.Entry) {
	pattern, err := kmsg.ParseACLResourcePatternType(cmp.Or(c.text("resource-pattern-type"), "literal"))
	if err != nil || c.has("add") && pattern < acl.Literal {
		c.refuse("--resource-pattern-type is literal or prefixed; to list or remove also any or match")
	}
	kinds := map[string]acl.ResourceType{"topic": acl.Topic, "group": acl.Group, "transactional-id": acl.TransactionalID, "delegation-token": acl.DelegationToken, "user-principal": acl.User}
	for _, g := range c.given {
		if e := (acl.Entry{Type: kinds[g.name], Pattern: pattern, Name: strings.TrimSpace(g.value)}); e.Type != 0 && !slices.Contains(all, e) {
			all = append(all, e)
		}
	}
	if c.has("cluster", "idempotent") {
		all = append(all, acl.Entry{Type: acl.Cluster, Pattern: acl.Literal, Name: acl.ClusterName})
	}
	return all
}

func (c *call) operationsOn(kind acl.ResourceType) (operations []acl.Operation) {
	if c.has("producer", "consumer") {
		if operations = acl.Role(kind, c.has("producer"), c.has("consumer")); kind == acl.Cluster && c.has("idempotent") {
			operations = append(operations, acl.IdempotentWrite)
		}
		if operations == nil {
			c.refuse("--producer and --consumer need nothing on a %s", kind)
		}
		return operations
	}
	for _, name := range c.all("operation") {
		op, ok := acl.ParseOperation(name)
		if !ok || !acl.IsAsked(op, kind) {
			c.refuse("%q is no operation on a %s", name, kind)
		}
		operations = append(operations, op)
	}
	if operations == nil {
		return []acl.Operation{acl.All}
	}
	return operations
}

// aclsOn has an entry for each principal, host and operation.
func (c *call) aclsOn(e acl.Entry) (all []acl.Entry) {
	for _, e.Permission = range []acl.Permission{acl.Allow, acl.Deny} {
		flag := strings.ToLower(e.Permission.String())
		hosts := c.all(flag + "-host")
		if hosts == nil {
			hosts = []string{acl.Wildcard}
		}
		for _, principal := range c.all(flag + "-principal") {
			if e.Principal = strings.TrimSpace(principal); !strings.Contains(principal, ":") {
				c.refuse("a principal is written TYPE:NAME, such as User:%s", principal)
			}
			for _, host := range hosts {
				for _, e.Operation = range c.operationsOn(e.Type) {
					if e.Host = strings.TrimSpace(host); !slices.Contains(all, e) {
						all = append(all, e)
					}
				}
			}
		}
	}
	return all
}

func resourceText(e acl.Entry) string {
	return fmt.Sprintf("ResourcePattern(resourceType=%s, name=%s, patternType=%s)", e.Type, e.Name, e.Pattern)
}

func entryText(e acl.Entry) string {
	return fmt.Sprintf("(principal=%s, host=%s, operation=%s, permissionType=%s)", e.Principal, e.Host, acl.OperationName(e.Operation), e.Permission)
}

func entryLines(entries []acl.Entry) (text string) {
	for _, e := range entries {
		text += "\t" + entryText(e) + "\n"
	}
	return text
}

func (c *call) listACLs(ctx context.Context, resources []acl.Entry) error {
	set, err := ask.ACLs(ctx, c.client)
	if err != nil {
		return err
	}
	var filters []acl.Filter
	for _, r := range resources {
		filters = append(filters, acl.Filter{Type: r.Type, Pattern: r.Pattern, Name: &r.Name, Operation: acl.Any, Permission: acl.Any})
	}
	if filters == nil {
		filters = []acl.Filter{{Type: acl.Any, Pattern: acl.Any, Operation: acl.Any, Permission: acl.Any}}
	}
	show := func(principal *string) {
		byResource := map[string][]acl.Entry{}
		for _, f := range filters {
			f.Principal = principal
			for rule := range set.Matching(f) {
				if r := resourceText(rule.Entry); !slices.Contains(byResource[r], rule.Entry) {
					byResource[r] = append(byResource[r], rule.Entry)
				}
			}
		}
		for _, r := range sortedKeys(byResource) {
			c.printf("Current ACLs for resource `%s`:\n%s\n", r, entryLines(byResource[r]))
		}
	}
	if !c.has("principal") {
		show(nil)
	}
	for _, principal := range c.all("principal") {
		c.printf("ACLs for principal `%s`\n", principal)
		show(&principal)
	}
	return nil
}

func (c *call) addACLs(ctx context.Context, byResource [][]acl.Entry) error {
	there, err := ask.ACLs(ctx, c.client)
	for _, entries := range byResource {
		entries = slices.DeleteFunc(entries, func(e acl.Entry) bool {
			if there.Has(e) {
				c.printf("Acl (pattern=%s, entry=%s) already exists.\n", resourceText(e), entryText(e))
			}
			return there.Has(e)
		})
		if err == nil && len(entries) > 0 {
			c.printf("Adding ACLs for resource `%s`: \n %s\n", resourceText(entries[0]), entryLines(entries))
			_, err = ask.AddACLs(ctx, c.client, entries)
		}
	}
	return err
}

func (c *call) removeACLs(ctx context.Context, resources []acl.Entry, byResource [][]acl.Entry) error {
	answers := bufio.NewScanner(c.Stdin)
	for i, r := range resources {
		question := fmt.Sprintf("Are you sure you want to delete all ACLs for resource filter `%s`? (y/n)", resourceText(r))
		all := kmsg.DeleteACLsRequestFilter{ResourceType: r.Type, ResourceName: &r.Name, ResourcePatternType: r.Pattern, Operation: acl.Any, PermissionType: acl.Any}
		filters := []kmsg.DeleteACLsRequestFilter{all}
		if c.has("allow-principal", "deny-principal") {
			question, filters = fmt.Sprintf("Are you sure you want to remove ACLs: \n %s from resource filter `%s`? (y/n)", entryLines(byResource[i]), resourceText(r)), nil
		}
		for _, e := range byResource[i] {
			all.Principal, all.Host, all.Operation, all.PermissionType = &e.Principal, &e.Host, e.Operation, e.Permission
			filters = append(filters, all)
		}
		if !c.has("force") {
			if c.println(question); !answers.Scan() {
				return fmt.Errorf("no answer came; --force does not ask")
			} else if !strings.EqualFold(strings.TrimSpace(answers.Text()), "y") {
				continue
			}
		}
		if _, err := ask.RemoveACLs(ctx, c.client, filters); err != nil {
			return err
		}
	}
	return nil
}
