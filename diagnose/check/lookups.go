// This file has the lookups that several checks share.

package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// SecondLook returns the facts that were collected again after a pause. If there are none
// yet, it returns nil and, for a running cluster, sets [Report.NeedsSecondLook].
func (p *Pass) SecondLook() *facts.SecondLook {
	if p.Cluster.SecondLook == nil && p.Cluster.LiveMetadata.Known() {
		p.needsSecondLook = true
	}
	return p.Cluster.SecondLook
}

// SettledMetadata returns the metadata that was read again after a pause. If there is none,
// it returns first, the metadata of the first query.
func (p *Pass) SettledMetadata(first *image.Image) *image.Image {
	if look := p.SecondLook(); look != nil && look.Metadata.Known() {
		return look.Metadata.Value.Image
	}
	return first
}

// ObservedMetadata returns the metadata of the running cluster, or of the log directories
// that the user has passed, and where it comes from. Unlike
// Pass.Metadata, it is never the result of a simulated election. It is nil if there is none.
func (p *Pass) ObservedMetadata() (*image.Image, finding.Place) {
	if stored := p.Cluster.StoredMetadata; stored.Known() {
		return stored.Value.State.Image, finding.Place{File: stored.Value.Directory}
	}

	live := p.Cluster.LiveMetadata
	if view := p.Cluster.BrokerView; live.Known() && view != nil {
		return live.Value.Image, finding.Place{File: kafka.Scheme + view.Server}
	}
	leader := p.Cluster.LeaderQuery()
	if live.Known() && leader != nil {
		if leader.IsForwarded {
			return live.Value.Image, finding.Place{File: leader.Address}
		}
		return live.Value.Image, finding.Place{File: kafka.Scheme + leader.Status.Value.Answered}
	}
	return nil, finding.Place{}
}

// Configured returns the nodes that were passed as configuration files.
func Configured(nodes []*Node) []*Node {
	return sliceutil.Filter(nodes, func(n *Node) bool { return n.Facts.HasConfigFile() })
}

// PassedNode returns the first of the nodes that are being checked that has the given ID, or nil.
func (p *Pass) PassedNode(id int32) *Node {
	n, _ := sliceutil.Find(p.AllNodes, func(n *Node) bool { return n.NodeID == id })
	return n
}

// IsPassed reports whether the node with the given ID is among those that are being checked.
func (p *Pass) IsPassed(id int32) bool { return p.PassedNode(id) != nil }

// Controllers returns the controllers that were passed.
func (p *Pass) Controllers() []*Node {
	return sliceutil.Filter(p.AllNodes, (*Node).IsController)
}

// LocalNode returns the node with an ID if its configuration is known, and otherwise nil.
func (p *Pass) LocalNode(id int32) *Node {
	for _, n := range p.AllNodes {
		if n.NodeID == id && n.Facts.HasConfigFile() {
			return n
		}
	}
	return nil
}

// PlaceOfNode returns the configuration file of a node if it is known, or else fallback.
// The place is the line of the first of keys that the file sets.
func (p *Pass) PlaceOfNode(id int32, fallback finding.Place, keys ...string) finding.Place {
	if n := p.LocalNode(id); n != nil {
		return n.Place(keys...)
	}
	return fallback
}

// HasRule reports whether f is a finding of one of the rules.
func HasRule(f finding.Finding, rules ...*finding.Rule) bool {
	return slices.ContainsFunc(rules, func(rule *finding.Rule) bool { return rule.Slug == f.Rule })
}

// AwaitsMigration reports whether the cluster's metadata is still in ZooKeeper, and returns that as a
// reason. metadata then has no topics, and only the brokers that have already enabled the migration.
func AwaitsMigration(metadata *image.Image) (reason facts.Reason, isPending bool) {
	// Kafka 4 ignores the migration state, and can create topics without changing it.
	if zkmigration.StageOf(metadata) != zkmigration.PreMigration || metadata.Topics.Len() > 0 {
		return facts.Reason{}, false
	}
	return facts.Reason{
		Subject: "the registered nodes and the partitions",
		Cause:   facts.NotAvailable,
		Message: "the metadata has not been copied from ZooKeeper yet",
		Hint:    "run 'kraftctl migration' on this cluster to see what the migration is waiting for",
	}, true
}
