package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// ConfigOptions holds the flags of a command that reads one node's configuration.
type ConfigOptions struct {
	File         string // the value of --config, or the command's argument
	KafkaVersion string // the value of --kafka-version; empty to detect the version

	overrides Overrides          // the values of --set
	cached    *source.ConfigFile // nil until Read has succeeded

	hasFromEnv bool // the command has the flag --from-env
}

// Register adds the flags to cmd. It also sets cmd.Args and cmd.PreRunE, so that the file
// can be passed as the only argument instead of with --config.
func (o *ConfigOptions) Register(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&o.File, "config", "c", "",
		"node configuration `file`, such as server.properties (can also be passed as an argument)")
	o.overrides.Register(cmd)
	RegisterKafkaVersion(cmd, &o.KafkaVersion)
	_ = cmd.MarkFlagRequired("config") // fails only for an undefined flag

	cmd.Args = cobra.MaximumNArgs(1)
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return o.checkFromEnv(cmd)
		}
		if o.File != "" {
			return source.MultipleConfigsError([]string{o.File, args[0]})
		}
		return cmd.Flags().Set("config", args[0])
	}
}

// DeferKeyError makes [ConfigOptions.Read] pass the error for a misspelled key in --set to report,
// and continue. Such a key then has no effect, as in Kafka.
func (o *ConfigOptions) DeferKeyError(report func(error)) {
	o.overrides.deferKeyError = report
}

// Read returns the configuration file and the overrides. The file is read only once,
// because it can be a pipe.
func (o *ConfigOptions) Read(app *App) (*source.ConfigFile, []config.Property, error) {
	overrides, err := o.overrides.Properties(app, o.KafkaVersion, o.File)
	if err != nil {
		return nil, nil, err
	}
	if o.cached == nil {
		o.cached, err = app.Opener.ReadConfig(o.File)
		if err != nil {
			return nil, nil, err
		}
		if o.hasFromEnv {
			app.WarnAboutIgnoredVariables(o.cached, overrides)
		}
	}
	return o.cached, overrides, nil
}

// Version returns the Kafka version for a command that only reads. If none is detected, the result
// is a guess of the newest version that fits the node.
func (o *ConfigOptions) Version(app *App) (kafkaversion.Result, error) {
	detected, err := app.DetectKafkaVersion(kafkaversion.ForConfigs(o.KafkaVersion, o.File))
	if err != nil {
		return detected, err
	}
	file, overrides, err := o.Read(app)
	if err != nil {
		return detected, o.ExplainError(err)
	}
	detected.Release = collect.ResolveVersion(DetectedVersion(detected), source.SetOf(file), overrides).Value
	return detected, nil
}

// Node parses the configuration as the given Kafka version does. If Kafka would reject the
// file, the error names the offending line. An unresolved config provider reference is an
// error only for the keys that formatting depends on, and a warning otherwise.
func (o *ConfigOptions) Node(app *App, version release.Release) (*config.Node, error) {
	file, overrides, err := o.Read(app)
	if err != nil {
		return nil, o.ExplainError(err)
	}

	node, warnings, err := nodeconfig.Accept(o.File, version, file.Check(version, overrides...), format.DependsOnKey)
	for _, warning := range warnings {
		app.Notes().Warn(warning)
	}
	return node, o.ExplainError(err)
}

// ExplainError improves an error about the configuration if the argument is another kind of input.
func (o *ConfigOptions) ExplainError(err error) error {
	return source.ExplainConfigError(err, o.File, "a configuration file", "pass the node's server.properties")
}

// RunningNode is like [ConfigOptions.Node] for a command that only connects to running nodes.
// The file may have been edited since they started, so an invalid setting is only a warning as
// long as isUsable accepts the settings that could be read.
func (o *ConfigOptions) RunningNode(
	app *App, version release.Release, isUsable func(*config.Node) bool,
) (*config.Node, error) {
	file, overrides, err := o.Read(app)
	if err != nil {
		return nil, err
	}

	verdict := file.Check(version, overrides...)
	if !isUsable(verdict.Node) {
		return o.Node(app, version)
	}
	for _, reference := range verdict.Unresolved {
		app.Notes().Warn(nodeconfig.UnresolvedWarning(o.File, reference))
	}
	if verdict.Refusal != nil {
		app.Warn(nodeconfig.RejectedError(o.File, version, verdict), "The node will not start again with this file.")
	}
	return verdict.Node, nil
}

// UseStoredNodeID overrides the node ID in the configuration file with the one in
// meta.properties, and prints a note if they differ. Kafka does not start unless they
// match, so a running node must have been given the stored ID in another way, such as
// --override. An ID that the user passed with --set takes precedence.
func (o *ConfigOptions) UseStoredNodeID(app *App, version release.Release) error {
	file, overrides, err := o.Read(app)
	if err != nil {
		return err
	}
	isNodeID := func(p config.Property) bool { return p.Key == "node.id" || p.Key == "broker.id" }
	if slices.ContainsFunc(overrides, isNodeID) {
		return nil
	}

	// Problems in the configuration are ignored here; the Node method reports them.
	node := file.Check(version, overrides...).Node
	if node.MetadataLogDir == "" {
		return nil
	}
	meta := ondisk.ReadMeta(node.Disk, node.MetadataLogDir).Value
	if meta.NodeID == nil || *meta.NodeID == node.NodeID {
		return nil
	}
	storedID := *meta.NodeID

	o.overrides.values = append(o.overrides.values, fmt.Sprintf("node.id=%d", storedID))
	if _, hasBrokerID := node.Props.Lookup("broker.id"); hasBrokerID {
		// Kafka rejects a broker.id that differs from node.id.
		o.overrides.values = append(o.overrides.values, fmt.Sprintf("broker.id=%d", storedID))
	}

	app.Logf("kraftctl: note: using node ID %d from %s (%s %s); to use another ID, pass --set node.id=ID\n",
		storedID, metaprops.FileIn(node.MetadataLogDir), o.File, describeNodeID(node))
	return nil
}

// describeNodeID returns a phrase such as "has node.id=2", to follow the name of node's file.
func describeNodeID(node *config.Node) string {
	if node.NodeID < 0 {
		return "has no valid node.id"
	}
	return fmt.Sprintf("has node.id=%d", node.NodeID)
}
