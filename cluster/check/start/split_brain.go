package start

import (
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

var separateQuorumsCheck = &check.Check{
	Subject: "the election",
	Needs:   facts.KindVoters,
	Wants:   facts.KindMetadataLog,
	Cluster: checkSeparateQuorums,
}

var standaloneBootstrapCheck = &check.Check{
	Subject:       "the initial voters",
	Needs:         facts.KindIntent | facts.KindVoters,
	FindsHazards:  true,
	NeedsLeaderIf: bootstrapsAmongOthers,
	EachNode:      checkStandaloneBootstrap,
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
		f.Fix = mergeQuorumsFix(p, rival.Node, c.Node)
		p.Report(f)
	}
}

// mergeQuorumsFix returns the steps that make one of two separate leaders follow the other. The
// fix is withheld unless one of the two can give up its metadata log without losing a topic.
func mergeQuorumsFix(p *check.Pass, kept, discarded *check.Node) finding.Fix {
	hasOwnTopics := func(n, other *check.Node) bool { return len(n.Log.State.TopicsMissingFrom(other.Log.State)) > 0 }
	if hasOwnTopics(discarded, kept) {
		kept, discarded = discarded, kept
	}
	hold := finding.Forbidf(finding.Start(kept.NodeID, discarded.NodeID), "Keep both controllers stopped for now.")

	// A controller with static voters would elect itself again.
	areDynamic := kept.HasDynamicQuorum() && discarded.HasDynamicQuorum()
	if !areDynamic || hasOwnTopics(discarded, kept) {
		return hold.Then(finding.Lines(risky.DivergedTopicsAreKnown.HowToFindOut))
	}

	// A broker that keeps the discarded log would mix the records of both quorums, because their
	// epochs and offsets overlap.
	ids := []int32{discarded.NodeID}
	for _, id := range sliceutil.SortedKeys(discarded.Log.State.Brokers) {
		if id != discarded.NodeID && id != kept.NodeID {
			ids = append(ids, id)
		}
	}

	join := finding.NewCommand("kraftctl", "quorum", "add-controller", "-c", discarded.ConfigArgument())
	nodes := text.Nodes("node", ids)
	fix := hold.
		Casef("If you do not need the users, ACLs and configs of %s, which has no topic that %s lacks",
			discarded.Title(), kept.Title()).
		Thenf("Stop %s.", nodes).Does(finding.Stop(ids...)).
		Thenf("Make sure that the controller addresses in each configuration include %s.", kept.Title()).
		Then(moveLogsAsideFix(p, ids...)).
		Then(startFix(kept))
	if slices.ContainsFunc(ids, func(id int32) bool { return kept.Log.State.Brokers[id] != nil }) {
		fix = fix.Thenf(checkBrokersFirst)
	}
	return fix.Thenf("Start %s.", nodes).Does(finding.Start(ids...)).
		Thenf("Add %s as a voter.", discarded.Title()).Run(join).
		Risky(risky.DiscardDivergedLog, risky.Observed{risky.DivergedTopicsAreKnown: true}).
		Risky(risky.AddVoter, risky.Observed{risky.QuorumIsDynamic: areDynamic})
}

// bootstrapsAmongOthers reports whether a controller is about to be formatted as the only voter,
// although its configuration lists other controllers.
func bootstrapsAmongOthers(p *check.Pass, n *check.Node) bool {
	isStandalone := slices.Equal(p.Cluster.Intent.InitialVoters, []int32{n.NodeID})
	return isStandalone && !n.HasMetadataRecords() && !n.IsOnlyController()
}

// checkStandaloneBootstrap finds a controller that is about to be formatted as the only
// voter of a new quorum, although its controllers already form a cluster.
func checkStandaloneBootstrap(p *check.Pass, n *check.Node) {
	live := p.Cluster.LiveMetadata
	clusterExists := live.Known() || live.Reason.Cause == facts.NoLeader
	if !clusterExists || !bootstrapsAmongOthers(p, n) {
		return
	}

	f := quorum.SecondCluster.At(n.QuorumPlace(),
		"formatting %s as a standalone voter would bootstrap a second cluster", n.Title())
	f = f.WithEvidence("the controllers in the node's configuration already belong to a cluster")
	f.Severity = finding.Error
	f.Why = splitBrainWhy
	f.Fix = finding.Advice("Format the node with --no-initial-controllers instead, "+
		"so that it joins the existing cluster.").Does(finding.Format(n.NodeID)).
		Risky(risky.FormatNewDisk, risky.Observed{risky.DirectoryHasNoData: !n.HasMetadataRecords()})
	p.Hazard(check.Hazard{Finding: f})
}

// withDivergenceFix returns f with the steps of an earlier finding that already ends a split brain,
// if f prohibits one of them. f is then a symptom of the split, and those steps resolve it too.
func withDivergenceFix(p *check.Pass, f finding.Finding) finding.Finding {
	isProhibited := func(step finding.Step) bool { return f.Prohibits(step.Action) }
	for _, earlier := range p.Predictions() {
		endsSplit := slices.Contains(earlier.Procedures, risky.DiscardDivergedLog.Name)
		if endsSplit && slices.ContainsFunc(earlier.Steps(), isProhibited) {
			f.Fix = check.WithProhibitions(earlier.Fix, f.Forbids)
			break
		}
	}
	return f
}
