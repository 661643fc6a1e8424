package kafkatools

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/samsalog/samsa/internal/ask"
	"github.com/samsalog/samsa/internal/metadata"
)

const featuresHelp = `describe, upgrade, downgrade or disable the cluster's features; version-mapping and feature-dependencies need no broker.
` + connectionHelp + `
  --feature NAME=LEVEL  may be repeated; for disable the name alone
  --release-version VERSION  all features as a new cluster of that release has them, such as 4.4 or 4.4-IV2
  --metadata VERSION  only metadata.version
  --unsafe  go down even if metadata is lost
  --dry-run
  --node-id ID  with describe: ask this broker`

func (c *call) features(ctx context.Context) error {
	switch verb := c.verb("describe", "upgrade", "downgrade", "disable", "version-mapping", "feature-dependencies"); verb {
	case "describe":
		return c.describeFeatures(ctx)
	case "upgrade", "downgrade", "disable":
		return c.updateFeatures(ctx, verb)
	default:
		return c.explainFeatures(verb)
	}
}

// levelName is that of metadata.version as in 4.4-IV2, and a number for the other features.
func levelName(feature string, level int16) string {
	if feature != metadata.MetadataVersionFeature {
		return fmt.Sprint(level)
	}
	return cmp.Or(metadata.VersionName(level), fmt.Sprint("UNKNOWN ", level))
}

func (c *call) describeFeatures(ctx context.Context) error {
	node := c.small("node-id", -1)
	if err := c.connect(ctx); err != nil {
		return err
	}
	broker := kmsg.Requestor(c.client)
	if c.has("node-id") {
		broker = c.client.Broker(int(node))
	}
	resp, err := apiVersionsRequest().RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	finalized := map[string]int16{}
	for _, f := range resp.FinalizedFeatures {
		finalized[f.Name] = f.MaxVersionLevel
	}
	slices.SortFunc(resp.SupportedFeatures, func(a, b kmsg.ApiVersionsResponseSupportedFeature) int { return cmp.Compare(a.Name, b.Name) })
	for _, f := range resp.SupportedFeatures {
		c.printf("Feature: %-40s  SupportedMinVersion: %-15s  SupportedMaxVersion: %-15s  FinalizedVersionLevel: %-15s  Epoch: %v\n", f.Name,
			levelName(f.Name, f.MinVersion), levelName(f.Name, f.MaxVersion), levelName(f.Name, finalized[f.Name]), or(resp.FinalizedFeaturesEpoch, "-"))
	}
	return ask.Answered(resp.ErrorCode, nil)
}

// release is the metadata.version that a flag names; the newest without it.
func (c *call) release(flag string) int16 {
	level, ok := metadata.ParseVersion(c.text(flag))
	if !c.has(flag) {
		return metadata.MaxMetadataVersion
	} else if !ok {
		c.refuse("--%s is a release from %s to %s", flag, metadata.VersionName(metadata.MinMetadataVersion), metadata.VersionName(metadata.MaxMetadataVersion))
	}
	return level
}

// featuresOf are the levels above 0 that a new cluster has.
func featuresOf(release int16) map[string]int16 {
	levels := metadata.DefaultFeatures(release)
	if dynamic, _ := metadata.ParseVersion("3.9"); release >= dynamic {
		levels[metadata.KRaftVersionFeature] = 1
	}
	return levels
}

// namedLevels are those of --feature.
func (c *call) namedLevels() map[string]int16 {
	levels := map[string]int16{}
	for name, level := range c.pairs("feature") {
		levels[strings.TrimSpace(name)] = int16(c.integer("the level of "+name, level, 16))
	}
	return levels
}

func (c *call) wantedLevels(verb string) map[string]int16 {
	levels := map[string]int16{}
	switch {
	case verb == "disable":
		c.need("feature")
		for _, name := range c.all("feature") {
			levels[name] = 0
		}
	case c.has("release-version"):
		c.oneOf("release-version", "metadata", "feature")
		for _, f := range metadata.SupportedFeatures() {
			if verb == "downgrade" {
				levels[f.Name] = 0
			}
		}
		maps.Copy(levels, featuresOf(c.release("release-version")))
	case c.has("metadata"):
		levels = c.namedLevels()
		levels[metadata.MetadataVersionFeature] = c.release("metadata")
	default:
		c.need("feature")
		levels = c.namedLevels()
	}
	return levels
}

func (c *call) updateFeatures(ctx context.Context, verb string) error {
	levels, kind := c.wantedLevels(verb), int8(1)
	if verb != "upgrade" && c.has("unsafe") {
		kind = 3
	} else if verb != "upgrade" {
		kind = 2
	}
	req := kmsg.UpdateFeaturesRequest{TimeoutMillis: controllerMillis, ValidateOnly: c.has("dry-run")}
	for _, name := range sortedKeys(levels) {
		req.FeatureUpdates = append(req.FeatureUpdates, kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: name, MaxVersionLevel: levels[name], UpgradeType: kind})
	}
	if err := c.connect(ctx); err != nil {
		return err
	}
	resp, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return err
	}
	refused := map[string]error{}
	for _, r := range resp.Results {
		refused[r.Feature] = ask.Answered(r.ErrorCode, r.ErrorMessage)
	}
	was, could := "was", "Could"
	if req.ValidateOnly {
		was, could = "can be", "Can"
	}
	for _, name := range sortedKeys(levels) {
		to := fmt.Sprint(" to ", levels[name])
		if verb == "disable" {
			to = ""
		}
		if why := cmp.Or(ask.Answered(resp.ErrorCode, resp.ErrorMessage), refused[name]); why != nil {
			c.printf("%s not %s %s%s. %s\n", could, verb, name, to, message(why))
			err = errTold
		} else {
			c.printf("%s %s %sd%s.\n", name, was, verb, to)
		}
	}
	return err
}

// explainFeatures is version-mapping or feature-dependencies.
func (c *call) explainFeatures(verb string) error {
	release, named := c.release("release-version"), c.namedLevels()
	switch {
	case c.wrong != nil:
		return c.wrong
	case verb == "version-mapping":
		c.printf("metadata.version=%d (%s)\n", release, cmp.Or(c.text("release-version"), metadata.VersionName(release)))
		for _, name := range []string{
			metadata.KRaftVersionFeature, metadata.TxnVersionFeature, metadata.GroupVersionFeature, metadata.ELRVersionFeature, metadata.ShareVersionFeature, metadata.StreamsVersionFeature,
		} {
			c.printf("%s=%d\n", name, featuresOf(release)[name])
		}
		return nil
	}
	for _, name := range sortedKeys(named) {
		level := named[name]
		need, least, needs := metadata.MissingDependency(name, level, map[string]int16{metadata.MetadataVersionFeature: metadata.MinMetadataVersion})
		switch {
		case !slices.ContainsFunc(metadata.SupportedFeatures(), func(f metadata.FeatureRange) bool { return f.Name == name && f.Min <= level && level <= f.Max }):
			return fmt.Errorf("there is no %s=%d", name, level)
		case name == metadata.MetadataVersionFeature:
			c.printf("%s=%d (%s) has no dependencies.\n", name, level, levelName(name, level))
		case needs:
			c.printf("%s=%d requires:\n    %s=%d (%s)\n", name, level, need, least, levelName(need, least))
		default:
			c.printf("%s=%d has no dependencies.\n", name, level)
		}
	}
	return nil
}
