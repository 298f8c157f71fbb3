// This file finds the nodes whose cluster ID differs from that of the nodes which they will meet.

package storage

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// ClusterMembershipCheck compares the cluster ID on a node's disk with that of its running
// controllers, or else with the disks of the nodes that have the same controllers.
var ClusterMembershipCheck = &check.Check{
	Subject:       "the cluster ID",
	Needs:         facts.KindDisks,
	Wants:         facts.KindDirectories | facts.KindLeader | facts.KindVoters | facts.KindMetadataLog,
	IncludeReady:  true,
	FindsHazards:  true,
	IncludeFailed: true,
	IgnoresLeader: true, // a cluster ID is not part of the metadata
	EachNode:      checkClusterMembership,
}

func checkClusterMembership(p *check.Pass, n *check.Node) {
	reported := p.Cluster.ReportedClusterIDs
	if !reported.Known() && reported.Reason.Cause != facts.NotCollected {
		p.SkipUnknown("whether "+n.Title()+" belongs to the same cluster as its controllers", reported.Reason)
	}

	// checkDirectoryOwners does not examine a ready node, which will fail only at its next start.
	if n.Facts.Ready && n.Facts.ImageClusterID != "" {
		for _, dir := range n.Facts.Directories {
			if identity.Compare(dir.Meta.Value.Owner(), expectedOwner(p.Cluster, n.Facts)).IsOtherCluster {
				p.Report(advice.AsWarning(imageClusterIDFinding(n, dir)))
			}
		}
	}

	f, isForeign := otherClusterFinding(p, n)
	switch {
	case clusterrules.HasForeignDisk(p, n):
		// checkDirectoryOwners has reported the disk, and allows no override.
	case isForeign && reported.Known():
		// All controllers that responded may have the wrong disks, so the hazard can be overridden.
		p.Hazard(check.Hazard{Finding: f})
	case isForeign:
		p.Report(f)
	}
}

// A foreignNode has another cluster ID than the nodes that it will meet.
type foreignNode struct {
	*check.Node
	own, expected string
	stated        identity.Claims[string] // the IDs of those nodes
	isReported    bool                    // running controllers have stated them
}

// asForeignNode returns false unless the node's cluster ID is the odd one out.
func asForeignNode(p *check.Pass, n *check.Node) (foreignNode, bool) {
	stored := storedClusterIDs(n.Facts)
	if len(stored) == 0 {
		return foreignNode{}, false
	}
	foreign := foreignNode{Node: n, own: stored.Prevailing(), stated: reportedClusterIDs(p, n)}
	for _, claim := range foreign.stated {
		// One controller that agrees is enough, because the others may have the wrong disks themselves.
		if identity.SameCluster(claim.Value, foreign.own) {
			return foreignNode{}, false
		}
	}

	foreign.isReported = len(foreign.stated) > 0
	if !foreign.isReported {
		foreign.stated = peerClusterIDs(p, n)
	}
	if len(foreign.stated) == 0 {
		return foreignNode{}, false
	}
	foreign.expected = foreign.stated.Prevailing()
	return foreign, foreign.expected != foreign.own
}

// otherClusterFinding describes a node whose cluster ID is the odd one out, or returns false. New nodes that
// were each formatted with an ID of their own share one finding.
func otherClusterFinding(p *check.Pass, n *check.Node) (finding.Finding, bool) {
	foreign, isForeign := asForeignNode(p, n)
	if !isForeign {
		return finding.Finding{}, false
	}
	evidence := foreign.stated.Evidence("cluster ID")
	others := "other nodes"
	if foreign.isReported {
		others = "its controllers"
	}

	if !slices.ContainsFunc(n.Facts.Directories, func(dir *facts.Directory) bool { return !dir.WillBeFormatted }) {
		f := rules.ClusterIDDiffers.Finding(finding.Place{File: n.File},
			"%s would be formatted with cluster ID %s, but %s have %s",
			n.Title(), foreign.own, others, foreign.expected)
		f.Fix = finding.Forbidf(finding.Format(n.NodeID), "Do not format %s yet.", n.Title()).
			Thenf("Correct --cluster-id, or point the node at the controllers of its own cluster.")
		return f.WithEvidence(evidence...), true
	}

	if alike := newNodesLike(p, foreign); len(alike) > 1 {
		ids := infer.SortedNodeIDs(alike)
		names := text.Nodes("node", ids)
		f := rules.ClusterIDDiffers.Finding(finding.Place{File: alike[0].MetadataLogDir},
			"%s do not have cluster ID %s", names, foreign.expected)
		f.NodeIDs = ids
		f.Fix = finding.Fixf("Mount the correct disks on %s, or point each node at the controllers of its own "+
			"cluster.", names)
		f.Fix = withFormatAgain(p, f.Fix, foreign.expected, alike...)
		return f.WithEvidence(evidence...), true
	}

	f := rules.ClusterIDDiffers.Finding(finding.Place{File: n.MetadataLogDir},
		"%s has cluster ID %s, but %s have %s", n.Title(), foreign.own, others, foreign.expected)
	f.Fix = finding.Fixf("Mount the correct disk on %s, or point the node at the controllers of its own cluster.",
		n.Title())
	f.Fix = withFormatAgain(p, f.Fix, foreign.expected, n)
	return advice.ExplainZooKeeperDisk(p, n, f.WithEvidence(evidence...)), true
}

// newNodesLike returns the new nodes that need the same ID as n, if n is one of them.
func newNodesLike(p *check.Pass, n foreignNode) []*check.Node {
	if n.isReported || !looksNew(n.Node) {
		return nil
	}
	return sliceutil.Filter(p.AllNodes, func(other *check.Node) bool {
		foreign, isForeign := asForeignNode(p, other)
		return isForeign && !foreign.isReported && foreign.expected == n.expected && looksNew(other)
	})
}

// looksNew reports whether a node's directories show no earlier run. Only [isUnusedNode] proves that.
func looksNew(n *check.Node) bool {
	isUsed := func(dir *facts.Directory) bool { return dir.UsedByBroker }
	return n.Facts.HasNoMetadataRecords() && !slices.ContainsFunc(n.Facts.Directories, isUsed)
}

// canFormatAgain reports whether a node has no data, and the configuration file that the commands need.
func canFormatAgain(n *check.Node) bool { return isUnusedNode(n) && n.Facts.HasConfigFile() }

// withFormatAgain puts the steps that give unused nodes another cluster ID before fix. It returns
// fix unchanged if a node may have data.
func withFormatAgain(p *check.Pass, fix finding.Fix, clusterID string, nodes ...*check.Node) finding.Fix {
	areUnused := true
	for _, n := range nodes {
		areUnused = areUnused && canFormatAgain(n)
	}
	if !areUnused {
		return fix
	}

	ids := infer.SortedNodeIDs(nodes)
	again := finding.Casef("If %s is new and should join cluster %s", nodes[0].Title(), clusterID).
		Thenf("Stop the node if it is running.")
	if len(nodes) > 1 {
		again = finding.Casef("If %s are new and should join cluster %s", text.Nodes("node", ids), clusterID).
			Thenf("Stop those of them that are running.")
	}
	again = again.Does(finding.Stop(ids...))

	// Only the original command has the initial voters, the feature levels and the users of a controller.
	if controllers := sliceutil.Filter(nodes, (*check.Node).IsController); len(controllers) > 0 {
		controllerIDs := infer.SortedNodeIDs(controllers)
		again = again.Thenf("On %s, move the contents of the log directories elsewhere.",
			text.Nodes("node", controllerIDs)).
			Thenf("Repeat the command that formatted those directories, with cluster ID %s.", clusterID).
			Does(finding.Format(controllerIDs...))
	}
	for _, n := range sliceutil.Reject(nodes, (*check.Node).IsController) {
		again = again.Then(formatBrokerAgain(p, n, clusterID))
	}
	return again.Risky(risky.FormatAgain, risky.Observed{risky.NodeIsUnused: areUnused}).
		Casef("Otherwise").Then(fix)
}

func formatBrokerAgain(p *check.Pass, n *check.Node, clusterID string) finding.Fix {
	renames := sliceutil.Map(storedClusterIDs(n.Facts), func(c identity.Claim[string]) finding.Command {
		return finding.MoveAsideAs(metaprops.FileIn(c.Origin), ".old")
	})

	version, explanation := advice.VersionToFormatFor(p, n)
	format := advice.EnsureCommand(n, clusterID, version)
	if hasClusterNeverRun(p) {
		// ensure would wait for a cluster that has yet to start.
		format = advice.FormatCommand(n, clusterID, version)
	}
	return finding.Fixf("Rename meta.properties on %s.", n.Title()).Run(finding.Sequence(renames...)).
		Then(explanation).Thenf("Format %s again.", n.Title()).Run(format).Does(finding.Format(n.NodeID))
}

// isUnusedNode reports whether a node is known to have neither metadata records nor replicas.
func isUnusedNode(n *check.Node) bool {
	if !n.Facts.HasNoMetadataRecords() {
		return false
	}
	if infer.EvidenceOfEarlierLeader(n) != "" {
		return false // the log is empty because it was lost
	}
	if n.Facts.HasMisplacedLog() {
		return false // the records are in another directory
	}
	if !n.IsBroker() {
		return true
	}

	for _, dir := range n.DataDirectories() {
		if !dir.Contents.Known() {
			return false
		}
		if dir.Contents.Value.Replicas.Len()+len(dir.Contents.Value.Inactive) > 0 {
			return false
		}
	}
	return true
}

// hasClusterNeverRun reports whether the disks of the controllers show a cluster that has yet to start.
func hasClusterNeverRun(p *check.Pass) bool {
	if len(p.Controllers()) == 0 {
		return false // the empty disk of a broker proves nothing
	}
	if p.Cluster.LiveMetadata.Known() {
		return false // a leader has answered
	}
	return infer.EvidenceOfExistingCluster(p) == ""
}
