package setup

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ensuredNode is the configuration of the node that ensure prepares.
//
// The ensure command often runs in a different container than Kafka, with a command line
// that was written long ago. The settings and the version are therefore recorded as
// assumptions, not as observations of what Kafka will run with.
type ensuredNode struct {
	config   *collect.Config
	version  collect.Fact[release.Release]
	detected whichkafka.Result // the result of version detection, which may be a guess
}

// loadNode reads the configuration. It tolerates a file that Kafka appears to reject,
// because that verdict may be wrong and must not keep a formatted node from starting.
func (o *ensureOptions) loadNode(app *cli.App) (*ensuredNode, error) {
	detected, err := app.DetectKafkaVersion(
		whichkafka.Sources{Flag: o.config.KafkaVersion, Paths: []string{o.config.File}},
	)
	if err != nil {
		return nil, err
	}
	file, overrides, err := o.config.Read(app)
	if err != nil {
		return nil, err
	}

	version := cli.VersionFact(detected, []*cli.Configuration{file}, overrides)
	if version.Certainty == collect.Observed {
		assumption := fmt.Sprintf("the node runs Kafka %s (from %s)", version.Value, detected.From)
		version = collect.Assume(version.Value, assumption)
	}

	options := file.Options(version.Value, overrides...)
	parsed := collect.ParseConfig(file.Text, options)

	// An unresolved ${...} reference is fatal only in a key that locates the node's data.
	for _, reference := range parsed.Unresolved {
		if slices.Contains(cli.LocationKeys, reference.Key) {
			return nil, o.config.UnresolvedError(reference)
		}
	}

	if inferred := inferFromDisk(parsed.Node); len(inferred) > 0 {
		for _, property := range inferred {
			warn(app, []string{fmt.Sprintf(
				"%s does not set %s; assuming %[2]s=%s, based on the log directories",
				o.config.File, property.Key, property.Value)})
		}
		options.Overrides = slices.Concat(overrides, inferred)
		parsed = collect.ParseConfig(file.Text, options)
	}
	return &ensuredNode{config: parsed, version: version, detected: detected}, nil
}

// inferFromDisk derives node.id and process.roles from the log directories if settings lacks
// them. They may be set only in Kafka's container, for example with --override, but the
// checks of the replicas depend on both.
func inferFromDisk(settings *config.Node) []config.Property {
	lacksID := settings.NodeID < 0
	lacksRoles := !settings.IsBroker() && !settings.IsController()
	if !lacksID && !lacksRoles {
		return nil
	}

	var inferred []config.Property
	for _, path := range settings.Directories() {
		const withReplicas = false
		dir := collect.ReadDirectory(settings.Disk, path, withReplicas)
		if id := dir.Meta.Value.NodeID; lacksID && id != nil {
			inferred = append(inferred, config.Property{Key: "node.id", Value: strconv.Itoa(int(*id))})
			lacksID = false
		}
		if lacksRoles && dir.UsedByBroker {
			roles := "broker"
			if listensAsController(settings) {
				roles = "broker,controller"
			}
			inferred = append(inferred, config.Property{Key: "process.roles", Value: roles})
			lacksRoles = false
		}
	}
	return inferred
}

// listensAsController reports whether the node binds the controller listener.
func listensAsController(settings *config.Node) bool {
	return slices.ContainsFunc(settings.Listeners, func(listener config.Endpoint) bool {
		return strings.EqualFold(listener.Name, settings.ControllerListenerName())
	})
}

// collect reads the node's disks, and returns a partial cluster that has only this node.
func (n *ensuredNode) collect(app *cli.App, skipUnchangedReplicas bool) *collect.Cluster {
	cluster := collect.Collect(collect.Request{
		Kinds:   forecast.Needs(forecast.Ensure),
		Time:    app.Now(),
		Version: n.version,
		Nodes: []collect.NodeRequest{{
			Config:       collect.Assume(n.config, "Kafka is started without other overrides or environment variables"),
			UsesJAASFile: app.UsesJAASFile(),
			ClassPath:    app.ClassPath(n.config.Node.File, n.version.Value),
		}},
		SkipUnchangedReplicas: skipUnchangedReplicas,
	})
	cluster.Partial = true
	return cluster
}

// formattingVersion returns the Kafka version whose file layout to write, or an error if
// that version can only be guessed.
func (o *ensureOptions) formattingVersion(
	app *cli.App, cmd *cobra.Command, node *ensuredNode, stored *collect.Node,
) (release.Release, error) {
	detected := o.correctVersionFromLog(app, node.detected, stored)
	if err := requireVersion(app, cmd, o.req, detected); err != nil {
		return 0, err
	}
	return detected.Release, nil
}

// correctVersionFromLog returns the version that the node's metadata log implies, if detected
// is a guess or does not support the log's metadata.version. Otherwise, it returns detected.
func (o *ensureOptions) correctVersionFromLog(
	app *cli.App, detected whichkafka.Result, stored *collect.Node,
) whichkafka.Result {
	if !stored.MetadataLog.Known() {
		return detected
	}
	level := stored.MetadataLog.Value.State.Features[release.MetadataVersionFeature]
	if level <= 0 {
		return detected // the log has no metadata.version
	}
	_, isSupported := detected.Release.MetadataVersionAt(level)
	if isSupported && detected.Guess == "" {
		return detected
	}

	fromDisk := versionForLevel(app, &o.config, level, stored.Settings().MetadataLogDir)
	if fromDisk.From == "" {
		return detected // no known version supports the level
	}
	return fromDisk
}
