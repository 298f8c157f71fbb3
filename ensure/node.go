package ensure

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Input identifies the node to prepare, and describes the Kafka that will read its configuration.
type Input struct {
	File      *source.ConfigFile
	Overrides []config.Property

	Detected kafkaversion.Result         // the result of version detection, which may be a guess
	Version  facts.Fact[release.Release] // the version for the checks; if it is unknown, [LoadNode] assumes one

	UsesJAASFile facts.Fact[bool]
	ClassPath    func(configFile string, version release.Release) facts.Fact[[]string] // may be nil
}

// check parses the file and returns the problems that the given Kafka version finds in it.
func (in *Input) check(version release.Release) *config.Verdict {
	return in.File.Check(version, in.Overrides...)
}

// Node is the node that ensure prepares.
//
// The ensure command often runs in a different container than Kafka, with a command line
// that was written long ago. The settings and the version are therefore recorded as
// assumptions, not as observations of what Kafka will run with.
type Node struct {
	input   Input
	parsed  *facts.Config
	version facts.Fact[release.Release]
}

// LoadNode parses the configuration. It tolerates a file that Kafka appears to reject,
// because that verdict may be wrong and must not keep a formatted node from starting.
// The only error is for a file that does not locate the node's data; see [RefuseConfig].
func LoadNode(input Input, notes Notes) (*Node, error) {
	input.Version = collect.ResolveVersion(input.Version, source.SetOf(input.File), input.Overrides)
	version := input.Version
	if version.Certainty == facts.Observed {
		assumption := fmt.Sprintf("the node runs Kafka %s (from %s)", version.Value, input.Detected.From)
		version = facts.Assume(version.Value, assumption)
	}

	options := input.File.Options(version.Value, input.Overrides...)
	parsed := facts.ParseConfig(input.File.Text, options)

	// An unresolved ${...} reference is fatal only in a key that locates the node's data.
	for _, reference := range parsed.Unresolved {
		if slices.Contains(nodeconfig.LocationKeys, reference.Key) {
			return nil, nodeconfig.UnresolvedError(options.File, reference)
		}
	}

	// Inferred roles would make a ZooKeeper broker look like a KRaft node that lacks a few settings.
	if inferred := inferFromDisk(parsed.Node); len(inferred) > 0 && !parsed.Node.IsZooKeeperBroker() {
		for _, property := range inferred {
			notes.Advise(fmt.Sprintf("%s does not set %s; assuming %s=%s, based on the log directories",
				options.File, property.Key, property.Key, property.Value))
		}
		options.Overrides = slices.Concat(options.Overrides, inferred)
		parsed = facts.ParseConfig(input.File.Text, options)
	}
	return &Node{input: input, parsed: parsed, version: version}, nil
}

// Settings returns the node's settings, including those that were inferred from its disks.
func (n *Node) Settings() *config.Node { return n.parsed.Node }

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
		dir := ondisk.ReadDirectoryWithoutReplicas(settings.Disk, path)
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
func (n *Node) collect(ctx context.Context, env *Env, skipUnchangedReplicas bool) *facts.Cluster {
	// This estimate affects only the speed. Collect decides which replicas are read.
	expectsManyReads := !skipUnchangedReplicas || !ondisk.WasShutDownCleanly(n.Settings())
	if expectsManyReads {
		stop := env.OverlapDiskReads()
		defer stop()
	}

	const assumption = "kraftctl sees all of Kafka's settings, including --override and environment variables"
	cluster := collect.Collect(ctx, n.parsed.AsSet(), collect.Needs{
		Kinds:                 start.NodeChecks().Needs(),
		Version:               n.version,
		Now:                   env.Now,
		ConfigAssumption:      assumption,
		UsesJAASFile:          n.input.UsesJAASFile,
		ClassPath:             n.input.ClassPath,
		SkipUnchangedReplicas: skipUnchangedReplicas,
	}).Clusters[0]
	cluster.Partial = true
	cluster.Nodes[0].ImageClusterID = n.input.File.ImageClusterID
	return cluster
}
