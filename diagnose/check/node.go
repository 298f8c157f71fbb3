package check

import (
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Node combines the facts about a node with what the checks have predicted so far.
// Checks must not use the Disk or ReadFile of the embedded settings.
type Node struct {
	*config.Node
	Facts   *facts.Node
	Version release.Release
	Now     time.Time // when the facts were collected

	// Pod is nil unless the node was read from a Kubernetes pod. File is then the address of the pod.
	Pod *facts.Pod

	// Log is the node's metadata log. It is empty, not nil, if the log is unknown.
	Log *facts.MetadataLog

	// Effective adds the dynamic configs in the newest known metadata to the embedded settings,
	// which are those in the file.
	Effective *config.Effective

	// ReplacedStores are the stores that dynamic configs put into effect, by listener.
	ReplacedStores map[string]facts.Fact[facts.Stores]

	Outcome      Outcome
	kafkaMessage string // the error that the node logs if it exits; may be empty
	exitRule     string // the rule of the fault that makes the node exit

	// IsUnformatted is true if the node exits because a directory is not formatted.
	IsUnformatted bool

	// LostLog is the finding for the only voter if it has replicas but no usable metadata log. That
	// finding stands for all faults of meta.properties, the metadata log and the election.
	LostLog *finding.Finding

	// Offline maps the log directories that Kafka will treat as failed to the cause.
	Offline map[string]finding.Finding

	faulty facts.Kinds    // see MarkFaulty
	exits  map[string]int // the number of calls of [Pass.Exit], by rule

	replicaIndex     *facts.ReplicaIndex // see indexOfReplicas
	runningIndex     *facts.ReplicaIndex // see FindRunningReplica
	reportedReplicas map[string]bool     // see MarkReplicasReported
}

// newNode returns a node that is assumed to start until a check predicts otherwise.
func newNode(collected *facts.Node, version release.Release) *Node {
	n := &Node{
		Node:    collected.Settings(),
		Facts:   collected,
		Version: version,
		Log:     collected.MetadataLog.Value,
		Outcome: Starts,
		Offline: map[string]finding.Finding{},
		exits:   map[string]int{},
	}
	if !collected.MetadataLog.Known() {
		const noEpoch = -1
		n.Log = &facts.MetadataLog{EndEpoch: noEpoch, State: &facts.Metadata{Image: image.New()}}
	}
	return n
}

// facts returns n.Facts, or nil if n is nil.
func (n *Node) facts() *facts.Node {
	if n == nil {
		return nil
	}
	return n.Facts
}

// Exits reports whether an earlier check has predicted that the node will exit.
func (n *Node) Exits() bool {
	return n.Outcome == Exits
}

// MarkFaulty records that the fault which makes the node exit distorts some kinds of facts.
// For example, the replicas on another node's disk do not match the metadata. The checks that
// need such facts would only report consequences, so they no longer apply to the node.
func (n *Node) MarkFaulty(kinds facts.Kinds) {
	n.faulty |= kinds
}

// HasRejectedConfig reports whether Kafka is certain to reject the node's configuration.
func (n *Node) HasRejectedConfig() bool {
	return n.Facts.Config.Certainty == facts.Observed && n.Facts.Config.Value.Refusal != nil
}

// IsFaulty reports whether [Node.MarkFaulty] was called with any of the given kinds.
func (n *Node) IsFaulty(kinds facts.Kinds) bool {
	return n.faulty&kinds != 0
}

// StartsOnceFormatted reports whether the node will not exit, or will exit only because a
// directory has yet to be formatted.
func (n *Node) StartsOnceFormatted() bool {
	return !n.Exits() || n.IsUnformatted
}

// HasMetadataRecords reports whether the node's metadata log is known and not empty.
func (n *Node) HasMetadataRecords() bool {
	return n.Log.EndOffset > 0
}

// ExitsBecauseOf reports whether a finding of rule makes the node exit.
func (n *Node) ExitsBecauseOf(rule *finding.Rule) bool { return n.exitRule == rule.Slug }

// replacedStores returns the keystores and truststores that dynamic configs make a broker
// use instead of those in its configuration file, by listener.
func replacedStores(cluster *facts.Cluster, broker *facts.Node) map[string]facts.Fact[facts.Stores] {
	if len(broker.DynamicStores) == 0 {
		return nil
	}
	metadata := cluster.NewestMetadata()
	if metadata == nil {
		return nil
	}

	// A running broker applied its configs one change at a time, so all may be in effect.
	if broker.Ready {
		return broker.DynamicStores
	}

	replaced := map[string]facts.Fact[facts.Stores]{}
	for key := range broker.ConfigAtStartup(metadata).Applied {
		listener := config.TLSListenerOf(key)
		if stores, ok := broker.DynamicStores[listener]; ok {
			replaced[listener] = stores
		}
	}
	return replaced
}
