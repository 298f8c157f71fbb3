package election

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// EmptyLogElectionCheck finds the only voter of an existing cluster whose metadata log is
// empty. It elects itself at once, and the cluster continues without any of its metadata.
// metadatalog.OnlyVoterLogCheck covers a voter that has replicas.
var EmptyLogElectionCheck = &check.Check{
	Subject:       "the metadata log",
	Needs:         facts.KindDirectories | facts.KindMetadataLog | facts.KindVoters,
	FindsHazards:  true,
	IgnoresLeader: true, // the hazard lies in the node's disk and its voters
	EachNode:      checkEmptyLogElection,
}

func checkEmptyLogElection(p *check.Pass, n *check.Node) {
	intent := p.Cluster.Intent
	if !n.IsController() {
		return
	}
	if n.HasMetadataRecords() {
		return
	}
	if infer.LosesOnlyCopy(n) {
		return // metadatalog.OnlyCopyCheck reports the loss
	}
	if n.LostLog != nil {
		return // metadatalog.OnlyVoterLogCheck has reported the loss
	}

	self := []int32{n.NodeID}
	if !infer.ElectsItself(n) && !slices.Equal(intent.InitialVoters, self) {
		warnAboutEmptyController(p, n)
		return
	}

	f := clusterrules.StaleLeader.At(finding.Place{File: n.MetadataLogDir},
		"%s is the only voter and would start the cluster with an empty metadata log", n.Title())
	f.Why = "The cluster would lose all of its topics, users and ACLs, and brokers would mark their replicas as stray."
	f.Fix = advice.RecoverLostLogsFix(p, self)

	// A formatted node with both roles may be a whole new cluster that starts late.
	mayBeLateFirstStart := n.IsBroker() && !n.MetadataDirectory().WillBeFormatted

	// The empty log is a hazard only if there is evidence that the cluster already exists.
	switch earlierLeader := infer.EvidenceOfEarlierLeader(n); {
	case earlierLeader != "":
		f = f.WithEvidence(earlierLeader)

	case p.Cluster.IsDeployed() && !mayBeLateFirstStart && p.Cluster.ReportedClusterIDs.Known():
		// A controller reports the cluster ID only after the quorum has had a leader.
		f.Message = n.Title() + " would start a second quorum with an empty metadata log"
		server := p.Cluster.ReportedClusterIDs.Value[0].Server
		f = f.WithEvidence("controller " + server + " belongs to a running cluster")
		f.Fix = finding.Casef("If the disk for %s is not mounted, or its path has changed", n.MetadataLogDir).
			Thenf("Mount the disk, or correct the path.").
			Casef("If %s has a new disk", n.Title()).
			Thenf("Let it join the quorum: pass --no-initial-controllers as the only quorum flag.")

	case p.Cluster.IsDeployed() && !mayBeLateFirstStart:
		f = f.WithEvidence(advice.DescribeDeadline(intent.FirstDeploymentUntil))
		f.Fix = advice.WithNewClusterOption(p, finding.Fix{}).Finally().Then(f.Fix)

	default:
		// No topic records are known to be at risk, and the earlier run may have ended before the
		// first election, so this is only a warning.
		if earlierRun := infer.EvidenceOfHavingJoined(n); earlierRun != "" && infer.HasEmptyLog(n) &&
			!infer.HasZooKeeperDisk(n) {
			f.Severity = finding.Warning
			p.Report(f.WithEvidence(earlierRun))
		}
		return
	}

	p.Hazard(check.Hazard{Finding: advice.ExplainZooKeeperDisk(p, n, f)})
}

// warnAboutEmptyController covers a formatted controller that is one of several. Its empty log
// may be that of a first start, and is otherwise harmless unless other voters have lost their
// logs too, which one node cannot see.
func warnAboutEmptyController(p *check.Pass, n *check.Node) {
	if n.MetadataDirectory().WillBeFormatted {
		return // see storage.EmptyDiskCheck
	}
	if !p.Cluster.IsDeployed() || infer.EvidenceOfEmptiedVoter(n) != "" {
		return // a new cluster, or a case for storage.EmptyDiskCheck
	}
	f := clusterrules.StaleLeader.At(finding.Place{File: n.MetadataLogDir}, "%s will start with an empty metadata log",
		n.Title())
	f.Severity = finding.Warning
	f.Why = "The controller will copy the log from the quorum leader. If a majority of the voters have empty logs, " +
		"they could instead elect a leader that has no metadata."
	f.Fix = finding.Advice("Make sure that the other controllers still have their metadata logs.").
		Thenf("Start those controllers first.").Does(finding.StartOthers(n.NodeID))
	p.Report(f)
}
