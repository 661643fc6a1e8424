package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/ask"
)

// quotaType is the entity's kind in requests, and quotaName its name; nil for the default.
func (e entity) quotaType() string { return strings.Replace(e.kind, "client", "client-id", 1) }

func (e entity) quotaName() *string {
	if e.name == "" {
		return nil
	}
	return &e.name
}

func mechanismOf(key string) kadm.ScramMechanism {
	return map[string]kadm.ScramMechanism{"SCRAM-SHA-256": kadm.ScramSha256, "SCRAM-SHA-512": kadm.ScramSha512}[key]
}

func (c *call) alterClient(ctx context.Context, entities []entity, set map[string]string, unset []string) error {
	keys := append(sortedKeys(set), unset...)
	quotas := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return mechanismOf(key) != 0 })
	switch e := entities[0]; {
	case len(quotas) == len(keys):
		return c.alterQuotas(ctx, entities, set, unset)
	case len(quotas) > 0 || len(entities) > 1 || e.kind != "user" || e.isDefault():
		return errors.New("SCRAM credentials belong to one user, and are changed apart from quotas")
	}
	return c.alterCredentials(ctx, entities[0].name, set, unset)
}

func (c *call) alterQuotas(ctx context.Context, entities []entity, set map[string]string, unset []string) error {
	var entry kadm.AlterClientQuotaEntry
	for _, e := range entities {
		entry.Entity = append(entry.Entity, kadm.ClientQuotaEntityComponent{Type: e.quotaType(), Name: e.quotaName()})
	}
	for key, text := range set {
		value, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return fmt.Errorf("%s is neither a quota with a number nor a SCRAM mechanism", key)
		}
		entry.Ops = append(entry.Ops, kadm.AlterClientQuotaOp{Key: key, Value: value})
	}
	for _, key := range unset {
		entry.Ops = append(entry.Ops, kadm.AlterClientQuotaOp{Key: key, Remove: true})
	}
	altered, err := c.admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{entry})
	for _, a := range altered {
		err = cmp.Or(err, ask.Refused(a.Err, a.ErrMessage))
	}
	return err
}

// credential reads "iterations=N,password=TEXT", and whatever other keys there may be.
func (c *call) credential(text string, keys ...string) (fields map[string]string, iterations int32) {
	fields = map[string]string{"iterations": "4096"}
	for pair := range strings.SplitSeq(text, ",") {
		key, value, _ := strings.Cut(pair, "=")
		if key = strings.TrimSpace(key); !slices.Contains(append(keys, "iterations", "password"), key) {
			c.refuse("a SCRAM credential has %s", strings.Join(append(keys, "iterations", "password"), ", "))
		}
		fields[key] = value
	}
	if fields["password"] == "" {
		c.refuse("a SCRAM credential needs a password")
	}
	return fields, int32(c.integer("iterations", fields["iterations"], 32))
}

func (c *call) alterCredentials(ctx context.Context, user string, set map[string]string, unset []string) error {
	var upserts []kadm.UpsertSCRAM
	var deletions []kadm.DeleteSCRAM
	for key, text := range set {
		fields, iterations := c.credential(text)
		upserts = append(upserts, kadm.UpsertSCRAM{User: user, Mechanism: mechanismOf(key), Iterations: iterations, Password: fields["password"]})
	}
	for _, key := range unset {
		deletions = append(deletions, kadm.DeleteSCRAM{User: user, Mechanism: mechanismOf(key)})
	}
	if c.wrong != nil {
		return c.wrong
	}
	altered, err := c.admin.AlterUserSCRAMs(ctx, deletions, upserts)
	for _, a := range altered {
		err = cmp.Or(err, ask.Refused(a.Err, a.ErrMessage))
	}
	return err
}

func (c *call) describeClients(ctx context.Context, entities []entity) error {
	var filter []kadm.DescribeClientQuotaComponent
	for _, e := range entities {
		match := kmsg.QuotasMatchTypeExact
		if e.isDefault() {
			match = kmsg.QuotasMatchTypeDefault
		} else if !e.named {
			match = kmsg.QuotasMatchTypeAny
		}
		filter = append(filter, kadm.DescribeClientQuotaComponent{Type: e.quotaType(), MatchName: e.quotaName(), MatchType: match})
	}
	quotas, err := c.admin.DescribeClientQuotas(ctx, true, filter)
	for _, q := range quotas {
		c.println(quotaLine(q))
	}
	if e := entities[0]; err == nil && len(entities) == 1 && e.kind == "user" && !e.isDefault() {
		return c.describeCredentials(ctx, e)
	}
	return err
}

func quotaLine(q kadm.DescribedClientQuota) string {
	var whose, values []string
	slices.SortFunc(q.Entity, func(a, b kadm.ClientQuotaEntityComponent) int { return cmp.Compare(b.Type, a.Type) })
	for _, e := range q.Entity {
		if kind := strings.Replace(e.Type, "user", "user-principal", 1); e.Name == nil {
			whose = append(whose, "the default "+kind)
		} else {
			whose = append(whose, kind+" '"+*e.Name+"'")
		}
	}
	for _, v := range q.Values {
		values = append(values, v.Key+"="+javaDouble(v.Value))
	}
	slices.Sort(values)
	return "Quota configs for " + strings.Join(whose, ", ") + " are " + strings.Join(values, ", ")
}

// javaDouble is Double.toString: 1024.0, but 2.048E7.
func javaDouble(f float64) string {
	digits, exponent := strconv.FormatFloat(f, 'f', -1, 64), ""
	if size := max(f, -f); size >= 1e7 || size < 1e-3 && f != 0 {
		digits, exponent, _ = strings.Cut(strconv.FormatFloat(f, 'e', -1, 64), "e")
		n, _ := strconv.Atoi(exponent)
		exponent = fmt.Sprint("E", n)
	}
	if !strings.Contains(digits, ".") {
		digits += ".0"
	}
	return digits + exponent
}

func (c *call) describeCredentials(ctx context.Context, e entity) error {
	var names []string
	if e.named {
		names = []string{e.name}
	}
	users, err := c.admin.DescribeUserSCRAMs(ctx, names...)
	for _, u := range users.Sorted() {
		var all []string
		for _, i := range u.CredInfos {
			all = append(all, fmt.Sprintf("%s=iterations=%d", i.Mechanism, i.Iterations))
		}
		if u.Err == nil {
			c.printf("SCRAM credential configs for user-principal '%s' are %s\n", u.User, strings.Join(all, ", "))
		} else if !errors.Is(u.Err, kerr.ResourceNotFound) {
			err = ask.Refused(u.Err, u.ErrMessage)
		}
	}
	return err
}
