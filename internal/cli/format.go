package cli

import (
	"fmt"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/samsalog/samsa/internal/metadata"
	"github.com/samsalog/samsa/internal/node"
)

func newFormatCommand() *cobra.Command {
	settings := serveOptions{refusal: "nothing was formatted"}
	var clusterID string
	cmd := &cobra.Command{
		Use:   "format --config FILE --cluster-id ID",
		Short: "Prepare a new broker's directories for a cluster",
		Long: `Prepare the directories of a broker that is to join a cluster, as
"kafka-storage format" does. "samsa cluster" shows the cluster's id.

Directories that belong to that cluster and node already are left as they are,
so this also adds a disk. A single node needs it only for that, or to choose its id.`,
		Example: `  samsa format --config server.properties --cluster-id MkU3OEVBNTcwNTJENDM2Qg`,
		Args:    exactly(0, ""),
		RunE:    func(cmd *cobra.Command, _ []string) error { return settings.format(cmd, strings.TrimSpace(clusterID)) },
	}
	cmd.Flags().StringVarP(&settings.configFile, "config", "c", "", "`FILE` with the broker's settings")
	cmd.Flags().StringArrayVarP(&settings.set, "set", "s", nil, "setting `KEY=VALUE`; may be repeated")
	cmd.Flags().StringVarP(&clusterID, "cluster-id", "t", "", "`ID` of the cluster")
	return cmd
}

func (o *serveOptions) format(cmd *cobra.Command, clusterID string) error {
	if clusterID == "" {
		return usagef("name the cluster with --cluster-id")
	}
	c, warnings, err := o.brokerConfig(os.Environ())
	if err != nil {
		return err
	}
	if c.Properties["node.id"] == "" && c.Properties["broker.id"] == "" {
		return usagef("the settings need a node.id that no other node of the cluster has")
	}
	logger := slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil))
	warn(logger, warnings)
	formatted, err := node.Format(node.Options{Dirs: c.Dirs, Properties: c.Properties, Logger: logger}, metadata.FormatOptions{ClusterID: clusterID})
	if err != nil {
		return err
	}
	for _, dir := range formatted {
		fmt.Fprintln(cmd.OutOrStdout(), "formatted", dir)
	}
	if len(formatted) == 0 {
		fmt.Fprintln(cmd.OutOrStdout(), "all directories are formatted already")
	}
	return nil
}
