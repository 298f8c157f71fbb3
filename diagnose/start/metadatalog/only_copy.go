// This file upholds the invariant that a start never loses the only copy of valid metadata.
// Package load decides what a start loses, for this check and for "kraftctl recover" alike.

package metadatalog

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// OnlyCopyCheck reports a node for which [infer.LosesOnlyCopy] is true.
var OnlyCopyCheck = &check.Check{
	Subject:       "the metadata log",
	Needs:         facts.KindMetadataLog | facts.KindVoters,
	FindsHazards:  true,
	IgnoresLeader: true, // no other controller has the records
	EachNode:      checkOnlyCopy,
}

func checkOnlyCopy(p *check.Pass, n *check.Node) {
	// checkOnlyVoterLog has the same fix, and also names the replicas that depend on the records.
	if !infer.LosesOnlyCopy(n) || n.LostLog != nil {
		return
	}

	f := describeLoss(n)
	f.Fix = onlyCopyFix(p, n)
	p.Hazard(check.Hazard{Finding: f, Affected: []string{n.Log.Loss.File}})
}

// forgottenVoters returns the other voters that the lost records of a node add to its quorum.
func forgottenVoters(n *check.Node) []int32 {
	return sliceutil.Reject(n.Log.Loss.Voters, func(id int32) bool { return id == n.NodeID })
}

// onlyCopyFix returns the least invasive way to keep the records that a node would lose.
func onlyCopyFix(p *check.Pass, n *check.Node) finding.Fix {
	loss := n.Log.Loss
	others := forgottenVoters(n)
	comparison := n.Facts.LeaderComparison
	recovery := advice.NewQuorumRecovery(p.Cluster, others, []int32{n.NodeID})

	switch {
	case len(loss.RedundantSegments) > 0:
		commands := sliceutil.Map(loss.RedundantSegments, finding.MoveAside)
		return finding.Fixf("Rename the segments that the snapshot replaces.").Run(finding.Sequence(commands...)).
			Risky(risky.RenameCoveredSegments, risky.Observed{risky.SnapshotCoversSegments: true})
	case len(others) == 0:
		return finding.Fixf("Recover the quorum. A broker's metadata log may have the records, so add the log " +
			"directories of every broker to the next command.").Then(recovery.Advice())
	case comparison.Known() && comparison.Value.Leader.LeaderID != n.NodeID:
		return advice.LeaderRejoin(n).Advice(comparison.Value.HasHistory())
	case majority.Reached(len(others), len(loss.Voters)):
		return finding.Fixf("Start %s, and wait until there is a leader.", text.Nodes("controller", others)).
			Does(finding.Start(others...)).Then(advice.AskLeaderFix(p, n))
	default:
		return finding.Fixf("Recover the quorum, because the other voters are not a majority. Add the log "+
			"directories of %s and of every broker to the next command.", text.Nodes("controller", others)).
			Then(recovery.Advice())
	}
}

// describeLoss returns the finding about a node's loss of records, without a fix.
func describeLoss(n *check.Node) finding.Finding {
	loss := n.Log.Loss
	offsets := describeOffsets(loss)

	harm := fmt.Sprintf("delete %s because of a corrupt segment",
		text.Count(loss.LastOffset+1-loss.FirstOffset, "metadata record"))
	evidence := "at startup, Kafka would delete " + offsets
	if loss.IsMissing {
		harm = "start without some of its metadata records"
		evidence = "the metadata log lacks " + offsets
	}

	place := finding.Place{File: loss.File}
	if others := forgottenVoters(n); len(others) > 0 {
		f := clusterrules.StaleLeader.At(place,
			"%s would forget the other voters and elect itself because of a corrupt segment",
			n.Title())
		f.IsIndependent = true // a damaged segment is a fault of its own
		f.Why = "The node would lead a second quorum that lacks those records, and brokers could follow it."
		return f.WithEvidence(evidence, "those records add "+text.Nodes("voter", others))
	}

	f := clusterrules.StaleLeader.At(place, "%s is the only voter and would %s", n.Title(), harm)
	f.IsIndependent = true
	f.Why = "The cluster would lose the topics, users and ACLs that those records create, and brokers would mark " +
		"the replicas of those topics as stray."
	return f.WithEvidence(evidence)
}

// describeOffsets names the lost metadata records.
func describeOffsets(loss *load.Loss) string {
	if loss.LastOffset < 0 {
		return fmt.Sprintf("any records from offset %d on", loss.FirstOffset)
	}
	return verify.FormatOffsets(loss.FirstOffset, loss.LastOffset)
}
