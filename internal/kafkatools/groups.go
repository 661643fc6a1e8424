package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const groupsHelp = `List, describe or delete consumer groups, and reset or delete their offsets.
` + connectionHelp + `
  --list
  --describe
  --delete
  --delete-offsets
  --reset-offsets
  --validate-regex REGEXP
  --group NAME  may be repeated
  --all-groups
  --topic NAME[:N,…]  may be repeated
  --all-topics
  --timeout MS
  --state [STATE,…]  with --list or --describe
  --type [TYPE,…]  with --list: classic, consumer
  --offsets  what --describe shows, unless it is --state or --members
  --members
  --verbose

With --reset-offsets:
  --to-earliest
  --to-latest
  --to-current
  --to-offset N
  --shift-by N
  --to-datetime 2026-01-31T15:04:05.000  in UTC, unless a zone follows
  --by-duration PT1H
  --from-file FILE  as --export prints it
  --dry-run  the default
  --execute
  --export  print CSV`

func (c *call) groups(ctx context.Context) error {
	action := c.oneOf("list", "describe", "delete", "delete-offsets", "reset-offsets", "validate-regex")
	switch action {
	case "validate-regex":
		if _, err := regexp.Compile(c.text(action)); err != nil {
			c.printf("The regular expression `%s` is invalid: %s.\n", c.text(action), err)
		} else {
			c.printf("The regular expression `%s` is valid.\n", c.text(action))
		}
		return nil
	case "delete-offsets":
		c.need("group", "topic")
	case "describe", "delete", "reset-offsets":
		c.oneOf("group", "all-groups")
	}
	if action == "delete" && c.has("topic") {
		c.refuse("--delete deletes whole groups; --delete-offsets takes a --topic")
	}
	err := c.connect(ctx)
	if err == nil {
		err = map[string]func(context.Context) error{
			"list": c.listGroups, "describe": c.describeGroups, "delete": c.deleteGroups, "delete-offsets": c.deleteOffsets, "reset-offsets": c.resetOffsets,
		}[action](ctx)
	}
	if err != nil && !isUsage(err) {
		c.complain("Executing consumer group command failed due to " + exception(err))
		return nil // TOOL-1
	}
	return err
}

func (c *call) complain(text string) { c.println("\nError: " + text) }

// consumerGroups leaves out those of Connect, share groups and streams groups.
func (c *call) consumerGroups(ctx context.Context, states, types []string) ([]kmsg.ListGroupsResponseGroup, error) {
	resp, err := (&kmsg.ListGroupsRequest{StatesFilter: states, TypesFilter: types}).RequestWith(ctx, c.client)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(resp.Groups, func(a, b kmsg.ListGroupsResponseGroup) int { return cmp.Compare(a.Group, b.Group) })
	return slices.DeleteFunc(resp.Groups, func(g kmsg.ListGroupsResponseGroup) bool {
		return g.ProtocolType != "" && g.ProtocolType != "consumer"
	}), kerr.ErrorForCode(resp.ErrorCode)
}

// among reads the words of a flag in any case.
func (c *call) among(flag string, known ...string) (words []string) {
	for _, word := range split(c.text(flag), ",") {
		if i := slices.IndexFunc(known, func(k string) bool { return strings.EqualFold(k, word) }); i >= 0 {
			words = append(words, known[i])
		} else {
			c.refuse("--%s takes %s", flag, strings.Join(known, ", "))
		}
	}
	return words
}

func (c *call) listGroups(ctx context.Context) error {
	states := c.among("state", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling")
	groups, err := c.consumerGroups(ctx, states, c.among("type", "classic", "consumer"))
	if err = cmp.Or(c.wrong, err); err != nil {
		return err
	}
	widest, rows := 15, [][]any(nil)
	for _, g := range groups {
		kind := cmp.Or(g.GroupType, "unknown")
		widest, rows = max(widest, len(g.Group)), append(rows, []any{g.Group, strings.ToUpper(kind[:1]) + kind[1:], g.GroupState})
		if !c.has("state", "type") {
			c.println(g.Group)
		}
	}
	if c.has("state", "type") {
		printTable(c.Stdout, []column{{"GROUP", widest + 10}, {"TYPE", widthIf(c.has("type"), 20)}, {"STATE", widthIf(c.has("state"), 20)}}, rows, "")
	}
	return nil
}

// chosenGroups are those of --group or --all-groups.
func (c *call) chosenGroups(ctx context.Context) (names []string, err error) {
	if !c.has("all-groups") {
		return slices.Compact(slices.Sorted(slices.Values(c.all("group")))), nil
	}
	groups, err := c.consumerGroups(ctx, nil, nil)
	for _, g := range groups {
		names = append(names, g.Group)
	}
	return names, err
}

func (c *call) deleteGroups(ctx context.Context) error {
	names, err := c.chosenGroups(ctx)
	if err != nil {
		return err
	}
	answers, err := c.admin.DeleteGroups(ctx, names...)
	var deleted, failed []string
	for _, name := range names {
		if a, ok := answers[name]; ok && a.Err == nil {
			deleted = append(deleted, "'"+name+"'")
		} else {
			failed = append(failed, "* Group '"+name+"' could not be deleted due to: "+exception(cmp.Or(a.Err, err, errUnanswered)))
		}
	}
	if len(failed) == 0 {
		c.printf("Deletion of requested consumer groups (%s) was successful.\n", strings.Join(deleted, ", "))
		return nil
	}
	c.complain("Deletion of some consumer groups failed:\n" + strings.Join(failed, "\n"))
	if len(deleted) > 0 {
		c.println("\nThese consumer groups were deleted successfully: " + strings.Join(deleted, ", "))
	}
	return nil
}

// namedPartitions are those of --topic.
func (c *call) namedPartitions(ctx context.Context) (kadm.TopicsSet, error) {
	set := kadm.TopicsSet{}
	for _, given := range c.all("topic") {
		topic, numbers, some := strings.Cut(given, ":")
		if some {
			set.Add(topic, c.ids("--topic", numbers, ",")...)
			continue
		}
		details, err := c.admin.ListTopicsWithInternal(ctx, topic)
		if err = cmp.Or(err, details.Error()); err != nil {
			return nil, err
		}
		set.Merge(details.TopicsSet())
	}
	return set, c.wrong
}

func (c *call) deleteOffsets(ctx context.Context) error {
	group := c.text("group")
	set, err := c.namedPartitions(ctx)
	if err != nil {
		return err
	}
	answers, err := c.admin.DeleteOffsets(ctx, group, set)
	var rows [][]any
	for _, t := range set.Sorted() {
		for _, p := range t.Partitions {
			status := "Successful     "
			if err := cmp.Or(err, answers[t.Topic][p]); err != nil {
				status = "Error: " + exception(err)
			}
			rows = append(rows, []any{t.Topic, p, status})
		}
	}
	some := false
	answers.EachError(func(string, int32, error) { some = true })
	switch {
	case errors.As(err, new(*kerr.Error)):
		c.complain(message(err))
	case err != nil:
		return err
	case some:
		c.complain("Encountered some partition-level error, see the follow-up details.")
	default:
		c.printf("Request succeeded for deleting offsets from group %s.\n", group)
	}
	c.printf("\n")
	printTable(c.Stdout, []column{{"TOPIC", 15}, {"PARTITION", 10}, {"STATUS         ", -1}}, rows, "")
	return nil
}
