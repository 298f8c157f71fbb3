package setup

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
	"github.com/kraftctl/kraftctl/source/nodeconfig"
)

// ensuredNode is the configuration of the node that ensure prepares.
//
// The ensure command often runs in a different container than Kafka, with a command line
// that was written long ago. The settings and the version are therefore recorded as
// assumptions, not as observations of what Kafka will run with.
type ensuredNode struct {
	config   *collect.Config
	version  collect.Fact[release.Release]
	detected kafkaversion.Result // the result of version detection, which may be a guess
}

// loadNode reads the configuration. It tolerates a file that Kafka appears to reject,
// because that verdict may be wrong and must not keep a formatted node from starting.
func (o *ensureOptions) loadNode(app *cli.App) (*ensuredNode, error) {
	detected, err := app.DetectKafkaVersion(
		kafkaversion.Sources{Flag: o.config.KafkaVersion, Paths: []string{o.config.File}},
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
		if slices.Contains(nodeconfig.LocationKeys, reference.Key) {
			return nil, nodeconfig.UnresolvedError(o.config.File, reference)
		}
	}

	if inferred := inferFromDisk(parsed.Node); len(inferred) > 0 {
		for _, property := range inferred {
			warn(app, fmt.Sprintf("%s does not set %s; assuming %s=%s, based on the log directories",
				o.config.File, property.Key, property.Key, property.Value))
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
			inferred = append(inferred, config.Property{Key: "process.roles", Value: rolesOfBroker(settings)})
			lacksRoles = false
		}
	}
	return inferred
}

// rolesOfBroker returns the value of process.roles for a node that is known to be a broker.
// The node is also a controller if it binds the controller listener.
func rolesOfBroker(settings *config.Node) string {
	isControllerListener := func(listener config.Endpoint) bool {
		return strings.EqualFold(listener.Name, settings.ControllerListenerName())
	}
	if slices.ContainsFunc(settings.Listeners, isControllerListener) {
		return "broker,controller"
	}
	return "broker"
}

// collect reads the node's disks, and returns a partial cluster that has only this node.
func (n *ensuredNode) collect(app *cli.App, skipUnchangedReplicas bool) *collect.Cluster {
	// This estimate affects only the speed. Collect decides which replicas are read.
	expectsManyReads := !skipUnchangedReplicas || !collect.WasShutDownCleanly(n.config.Node)
	if expectsManyReads {
		stop := app.OverlapDiskReads()
		defer stop()
	}

	const assumption = "kraftctl sees all of Kafka's settings, including --override and environment variables"
	cluster := collect.Collect(collect.Request{
		Kinds:   forecast.Needs(forecast.Ensure),
		Time:    app.Now(),
		Version: n.version,
		Nodes: []collect.NodeRequest{{
			Config:       collect.Assume(n.config, assumption),
			UsesJAASFile: app.UsesJAASFile(),
			ClassPath:    app.ClassPath(n.config.Node.File, n.version.Value),
		}},
		SkipUnchangedReplicas: skipUnchangedReplicas,
	})
	cluster.Partial = true
	return cluster
}
