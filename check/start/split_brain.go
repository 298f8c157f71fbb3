package start

import (
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

func init() {
	register(check.Check{
		Subject:  "the election",
		Stage:    check.StageElected,
		Needs:    collect.KindVoters,
		Wants:    collect.KindMetadataLog,
		Optional: collect.KindDirectories | collect.KindLiveMetadata | collect.KindVersion,
		Cluster:  checkSeparateQuorums,
	})
	register(check.Check{
		Subject:      "the initial voters",
		Stage:        check.StageJoin,
		Needs:        collect.KindIntent | collect.KindVoters,
		Optional:     collect.KindLiveMetadata | collect.KindMetadataLog,
		FindsHazards: true,
		EachNode:     checkStandaloneBootstrap,
	})
}

// splitBrainWhy describes the consequence of two quorums in one cluster.
const splitBrainWhy = "Each broker joins the quorum that it reaches first and marks replicas that are unknown " +
	"to that quorum as stray."

// checkSeparateQuorums finds controllers that each lead a quorum of their own, because each
// was formatted as the only voter (seen on 4.3.1).
func checkSeparateQuorums(p *check.Pass) {
	candidates := p.Election.Candidates
	for i, c := range candidates {
		isInOtherQuorum := func(other check.Candidate) bool {
			return !c.IsVoterFor(other.Node) && !other.IsVoterFor(c.Node)
		}
		rival, found := sliceutil.Find(candidates[:i], isInOtherQuorum)
		if !found {
			continue
		}

		f := quorum.SecondCluster.At(finding.Place{File: c.MetadataLogDir},
			"%s and %s will each lead a separate quorum (split brain)", rival.Title(), c.Title())
		f.Severity = finding.Error
		f.Why = splitBrainWhy
		f.Fix = finding.Fixf("Stop both controllers, and run 'kraftctl inspect topics' on each log directory to see "+
			"which one has your topics. The other controller must discard its metadata log. If that is %s, run: "+
			"%s; then start both controllers and run: %s",
			c.Title(), metalog.MoveAsideCommand(c.MetadataLogDir, metadataVersion(p)),
			finding.NewCommand("kraftctl", "quorum", "join", "-c", c.ConfigArgument()))
		p.Report(f)
	}
}

// checkStandaloneBootstrap finds a controller that is about to be formatted as the only
// voter of a new quorum, although its controllers already form a cluster.
func checkStandaloneBootstrap(p *check.Pass, n *check.Node) {
	isStandalone := slices.Equal(p.Cluster.Intent.InitialVoters, []int32{n.NodeID})
	if !isStandalone || n.HasMetadataRecords() || quorum.IsOnlyController(n.Node) {
		return
	}
	p.RequestLiveMetadata()

	live := p.Cluster.LiveMetadata
	clusterExists := live.Known() || live.Reason.Cause == collect.NoLeader
	if !clusterExists {
		return
	}

	f := quorum.SecondCluster.At(n.QuorumPlace(),
		"formatting %s as a standalone voter would bootstrap a second cluster", n.Title())
	f = f.WithEvidence("the controllers in the node's configuration already belong to a cluster")
	f.Severity = finding.Error
	f.Why = splitBrainWhy
	f.Fix = finding.Advice("Format the node with --no-initial-controllers or --quorum auto, " +
		"so that it joins the existing cluster.")
	p.Hazard(check.Hazard{Finding: f})
}
