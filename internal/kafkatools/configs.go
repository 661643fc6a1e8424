package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/ask"
)

const configsHelp = `Describe or change the settings of topics, brokers and groups, quotas, and SCRAM users.
` + connectionHelp + `
  --describe
  --alter
  --all  describe defaults too
  --entity-type TYPE  topics, brokers, broker-loggers, groups, client-metrics, ips, users or clients; the last two also together
  --entity-name NAME
  --entity-default
  --topic NAME
  --broker ID
  --broker-defaults
  --broker-logger ID
  --group NAME
  --client-metrics NAME
  --user NAME
  --user-defaults
  --client NAME
  --client-defaults
  --ip ADDRESS
  --ip-defaults
  --add-config KEY=VALUE,KEY=[A,B],…
  --add-config-file FILE
  --delete-config KEY,…
  --force`

// entity is what has settings. Its kind is in the singular.
type entity struct {
	kind, name string
	// named is false for all of its kind. The default has an empty name.
	named bool
}

func (e entity) isDefault() bool { return e.named && e.name == "" }

// resourceKinds are the kinds that have settings, and the source of those that are their own. The others have quotas.
func resourceKinds() map[string]resourceKind {
	return map[string]resourceKind{
		"topic": {2, 1}, "broker": {4, 2}, "broker-logger": {8, 6}, "client-metric": {16, 7}, "group": {32, 8},
	}
}

type resourceKind struct {
	kind kmsg.ConfigResourceType
	own  kmsg.ConfigSource
}

// entities pairs the n-th --entity-type with the n-th name or default.
func (c *call) entities() (all []entity) {
	kinds := append(sortedKeys(resourceKinds()), "user", "client", "ip")
	var names []string
	var short []entity
	for _, g := range c.given {
		kind, isDefault := strings.CutSuffix(g.name, "-defaults")
		switch kind = strings.TrimSuffix(kind, "s"); {
		case g.name == "entity-type":
			all = append(all, entity{kind: strings.TrimSuffix(g.value, "s")})
		case g.name == "entity-default":
			names = append(names, "")
		case isDefault:
			short = append(short, entity{kind, "", true})
		case g.name != "entity-name" && !slices.Contains(kinds, kind):
		case g.value == "":
			c.refuse("--%s is empty", g.name)
		case g.name == "entity-name":
			names = append(names, g.value)
		default:
			short = append(short, entity{kind, g.value, true})
		}
	}
	for i := range min(len(all), len(names)) {
		all[i].name, all[i].named = names[i], true
	}
	tooMany := len(names) > len(all)
	all = append(all, short...)
	userAndClient := len(all) == 2 && (all[0].kind+all[1].kind == "userclient" || all[1].kind+all[0].kind == "userclient")
	if tooMany || !userAndClient && (len(all) != 1 || !slices.Contains(kinds, all[0].kind)) {
		c.refuse("name one entity, or a user and a client: --entity-type is one of %ss", strings.Join(kinds, "s, "))
	}
	return all
}

func (c *call) configs(ctx context.Context) error {
	action, entities := c.oneOf("describe", "alter"), c.entities()
	set, unset := c.added(), split(strings.Join(c.all("delete-config"), ","), ",")
	if action == "alter" && len(set)+len(unset) == 0 {
		c.refuse("--alter needs --add-config, --add-config-file or --delete-config")
	}
	if action == "alter" && slices.ContainsFunc(entities, func(e entity) bool { return !e.named }) {
		c.refuse("--alter needs --entity-name or --entity-default")
	}
	err := c.connect(ctx)
	if err != nil {
		return err
	}
	e := entities[0]
	switch _, isResource := resourceKinds()[e.kind]; {
	case action == "describe" && isResource:
		return c.describeResources(ctx, e)
	case action == "describe":
		return c.describeClients(ctx, entities)
	case isResource:
		err = c.alterResource(ctx, e, set, unset)
	default:
		err = c.alterClient(ctx, entities, set, unset)
	}
	if err == nil && e.isDefault() {
		c.printf("Completed updating default config for %ss in the cluster.\n", e.kind)
	} else if err == nil {
		c.printf("Completed updating config for %s %s.\n", e.kind, e.name)
	}
	return err
}

// added are the settings of --add-config and --add-config-file.
func (c *call) added() map[string]string {
	set := c.settings("add-config-file", "")
	for _, list := range c.all("add-config") {
		for _, pair := range splitOutsideBrackets(list) {
			key, value, ok := strings.Cut(pair, "=")
			if !ok {
				c.refuse("--add-config takes KEY=VALUE, and a list as KEY=[A,B]")
			}
			set[strings.TrimSpace(key)] = unbracketed(value)
		}
	}
	return set
}

func unbracketed(value string) string {
	return strings.TrimSpace(strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(value), "["), "]"))
}

func splitOutsideBrackets(list string) []string {
	depth := 0
	return strings.FieldsFunc(list, func(r rune) bool {
		switch r {
		case '[':
			depth++
		case ']':
			depth--
		}
		return r == ',' && depth <= 0
	})
}

func (c *call) alterResource(ctx context.Context, e entity, set map[string]string, unset []string) error {
	r := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: resourceKinds()[e.kind].kind, ResourceName: e.name}
	for _, key := range unset {
		r.Configs = append(r.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpDelete})
	}
	for key, value := range set {
		r.Configs = append(r.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpSet, Value: &value})
	}
	resp, err := (&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{r}}).RequestWith(ctx, c.client)
	if err != nil {
		return err
	}
	for _, r := range resp.Resources {
		err = cmp.Or(err, ask.Answered(r.ErrorCode, r.ErrorMessage))
	}
	return err
}

func (c *call) describeResources(ctx context.Context, e entity) error {
	names, err := c.resources(ctx, e.kind)
	switch {
	case err != nil:
		return err
	case e.named && !slices.Contains(names, e.name) && (!c.has("all") || e.kind != "group" && e.kind != "client-metric"):
		c.printf("The %s '%s' doesn't exist and doesn't have dynamic config.\n", e.kind, e.name)
		return nil
	case e.named:
		names = []string{e.name}
	}
	for _, name := range names {
		if err := c.describeResource(ctx, entity{e.kind, name, true}); err != nil {
			return err
		}
	}
	return nil
}

// resources are the names that there are of a kind.
func (c *call) resources(ctx context.Context, kind string) (names []string, _ error) {
	switch kind {
	case "topic":
		topics, err := c.admin.ListTopicsWithInternal(ctx)
		return topics.Names(), err
	case "broker", "broker-logger":
		brokers, err := c.admin.ListBrokers(ctx)
		if names = split(join(brokers.NodeIDs(), ","), ","); kind == "broker" {
			names = append(names, "")
		}
		return names, err
	case "group":
		groups, err := c.admin.ListGroups(ctx)
		if err != nil {
			return nil, err
		}
		names = groups.Groups()
	}
	resp, err := (&kmsg.ListConfigResourcesRequest{ResourceTypes: []int8{int8(resourceKinds()[kind].kind)}}).RequestWith(ctx, c.client)
	if err == nil && resp.Version == 0 && kind == "group" { // it lists client metrics whatever is asked
		return names, nil
	} else if err == nil {
		for _, r := range resp.ConfigResources {
			names = append(names, r.Name)
		}
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if kind == "group" && errors.Is(err, kerr.ClusterAuthorizationFailed) {
		err = nil
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// sourceName is the Java client's.
func sourceName(s kmsg.ConfigSource) string {
	names := []string{"UNKNOWN", "DYNAMIC_TOPIC_CONFIG", "DYNAMIC_BROKER_CONFIG", "DYNAMIC_DEFAULT_BROKER_CONFIG", "STATIC_BROKER_CONFIG",
		"DEFAULT_CONFIG", "DYNAMIC_BROKER_LOGGER_CONFIG", "DYNAMIC_CLIENT_METRICS_CONFIG", "DYNAMIC_GROUP_CONFIG"}
	if s < 0 || int(s) >= len(names) {
		s = 0
	}
	return names[s]
}

func (c *call) describeResource(ctx context.Context, e entity) error {
	kind := resourceKinds()[e.kind]
	req := kmsg.DescribeConfigsRequest{IncludeSynonyms: true, Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kind.kind, ResourceName: e.name}}}
	resp, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return err
	}
	switch {
	case e.isDefault():
		kind.own = kmsg.ConfigSourceDynamicDefaultBrokerConfig
		c.printf("Default configs for %ss in the cluster are:\n", e.kind)
	case c.has("all"):
		c.printf("All configs for %s %s are:\n", e.kind, e.name)
	default:
		c.printf("Dynamic configs for %s %s are:\n", e.kind, e.name)
	}
	for _, r := range resp.Resources {
		err = cmp.Or(err, ask.Answered(r.ErrorCode, r.ErrorMessage))
		slices.SortFunc(r.Configs, func(a, b kmsg.DescribeConfigsResponseResourceConfig) int { return cmp.Compare(a.Name, b.Name) })
		for _, s := range r.Configs {
			var synonyms []string
			for _, y := range s.ConfigSynonyms {
				synonyms = append(synonyms, fmt.Sprintf("%s:%s=%s", sourceName(y.Source), y.Name, orNull(y.Value)))
			}
			if s.Source == kind.own || c.has("all") {
				c.printf("  %s=%s sensitive=%t synonyms={%s}\n", s.Name, orNull(s.Value), s.IsSensitive, strings.Join(synonyms, ", "))
			}
		}
	}
	return err
}
