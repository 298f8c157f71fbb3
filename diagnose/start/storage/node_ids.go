package storage

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// DisksShareNodeIDCheck is like checkDuplicateNodeID, for nodes without a configuration file.
var DisksShareNodeIDCheck = &check.Check{
	Subject: "the node IDs of the log directories",
	Needs:   facts.KindDiskOwners,
	Cluster: checkDisksShareNodeID,
}

// DuplicateNodeIDCheck finds a node with the ID of an earlier node, such as a cloned machine.
// Which of the two fails is a matter of chance, so the later one is blamed.
var DuplicateNodeIDCheck = &check.Check{
	Subject:  "the node ID",
	Needs:    facts.KindConfig,
	Linted:   true,
	EachNode: checkDuplicateNodeID,
}

// BrokerHasVoterIDCheck finds a broker with the ID of a voter in a dynamic quorum. The broker
// exits (seen on 3.9.2) or never registers (seen on 4.3.1). With a static quorum, Kafka
// rejects the configuration instead.
var BrokerHasVoterIDCheck = &check.Check{
	Subject:     "the node ID",
	Needs:       facts.KindConfig,
	Metadata:    check.CurrentMetadata,
	BrokersOnly: true,
	EachNode:    checkBrokerHasVoterID,
}

func checkDuplicateNodeID(p *check.Pass, n *check.Node) {
	configuredID := func(node *check.Node) identity.Owner { return identity.Node("", node.NodeID) }
	for duplicate, first := range identity.Duplicates(p.Nodes, configuredID) {
		if duplicate != n {
			continue
		}
		f := sharedNodeIDFinding(n.Place("node.id", "broker.id"), n.NodeID)
		f = f.WithEvidence("the other node's configuration file is " + first.File)
		f.Why = rules.EffectOfSharedID(first.Roles, n.Roles)
		p.NeverReady(n, f)
	}
}

func checkDisksShareNodeID(p *check.Pass) {
	// A directory inside another log directory is the result of a faulty copy, and not a node.
	isCopy := func(owner facts.DiskOwner) bool {
		return owner.IsBackup || slices.ContainsFunc(p.Cluster.DiskOwners, func(outer facts.DiskOwner) bool {
			return strings.HasPrefix(filepath.Clean(owner.Directory), filepath.Clean(outer.Directory)+"/")
		})
	}

	ownerOf := func(disk facts.DiskOwner) identity.Owner { return identity.Node(disk.ClusterID, disk.NodeID) }
	for owner, first := range identity.Duplicates(sliceutil.Reject(p.Cluster.DiskOwners, isCopy), ownerOf) {
		f := sharedNodeIDFinding(finding.Place{File: owner.Directory}, owner.NodeID)
		f = f.WithEvidence("the other node's log directory is " + first.Directory)
		f.Fix = finding.Casef("If the directories belong to two nodes").Then(f.Fix).
			Casef("If one directory is a backup or a replaced disk").Thenf("Run this command again without it.")

		// A cloned machine looks the same as a backup that was made with cp.
		if first.DirectoryID == nil || owner.DirectoryID == nil || *first.DirectoryID == *owner.DirectoryID {
			f.Severity = finding.Warning
		}
		p.Report(f)
	}
}

func sharedNodeIDFinding(place finding.Place, id int32) finding.Finding {
	f := rules.DuplicateNodeID.Finding(place, "node.id %d is used by two nodes", id)
	f.Key = "node.id"
	f.Fix = finding.Advice("Give the new node an unused node.id and newly formatted log directories, " +
		"never a copy of another node's disks.")
	return f
}

func checkBrokerHasVoterID(p *check.Pass, n *check.Node) {
	if n.IsController() || n.Outcome != check.Starts || p.Metadata.Voters[n.NodeID] == nil {
		return
	}

	f := rules.DuplicateNodeID.Finding(n.Place("node.id", "broker.id"),
		"node.id %d belongs to a voter, but this node does not have the controller role", n.NodeID)
	f.Key = "node.id"
	f.Why = "The broker will exit or will never register with the controllers."
	f.Fix = finding.Casef("If the node is a new broker").
		Thenf("Give it an unused node.id and newly formatted log directories.").
		Casef("If the node was a controller").
		Thenf("Restore its controller role until you have removed it from the quorum.")
	p.NeverReady(n, f)
}
