package election

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// SeparateQuorumsCheck finds controllers that each lead a quorum of their own, because each
// was formatted as the only voter (seen on 4.3.1).
var SeparateQuorumsCheck = &check.Check{
	Subject: "the election",
	Needs:   facts.KindVoters,
	Wants:   facts.KindMetadataLog,
	Cluster: checkSeparateQuorums,
}

// StandaloneBootstrapCheck finds a controller that is about to be formatted as the only
// voter of a new quorum, although its controllers already form a cluster.
var StandaloneBootstrapCheck = &check.Check{
	Subject:       "the initial voters",
	Needs:         facts.KindIntent | facts.KindVoters,
	FindsHazards:  true,
	NeedsLeaderIf: bootstrapsAmongOthers,
	EachNode:      checkStandaloneBootstrap,
}

// splitBrainWhy describes the consequence of two quorums in one cluster.
const splitBrainWhy = "Each broker joins the quorum that it reaches first and marks replicas that are unknown " +
	"to that quorum as stray."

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
		Then(advice.MoveLogsAsideFix(p, ids...)).
		Then(advice.StartFix(kept))
	if slices.ContainsFunc(ids, func(id int32) bool { return kept.Log.State.Brokers[id] != nil }) {
		fix = fix.Thenf(advice.CheckBrokersFirst)
	}
	return fix.Thenf("Start %s.", nodes).Does(finding.Start(ids...)).
		Thenf("Add %s as a voter.", discarded.Title()).Run(join).
		Risky(risky.DiscardDivergedLog, risky.Observed{risky.DivergedTopicsAreKnown: true}).
		Risky(risky.AddVoter, risky.Observed{risky.QuorumIsDynamic: areDynamic})
}

// bootstrapsAmongOthers reports whether a controller is about to be formatted as the only voter,
// although its configuration lists other controllers.
func bootstrapsAmongOthers(p *check.Pass, n *check.Node) bool {
	if !slices.Equal(p.Cluster.Intent.InitialVoters, []int32{n.NodeID}) {
		return false
	}
	if n.HasMetadataRecords() {
		return false // the voters in its log apply, and not the quorum flag
	}
	return !n.IsOnlyController()
}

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

// WithSplitBrainAdvice returns f, a finding about two leaders, with the result of comparing
// their logs and the fix that follows from it.
func WithSplitBrainAdvice(p *check.Pass, f finding.Finding) finding.Finding {
	f.Fix = ChooseLogFix()
	if !p.Cluster.SplitBrain.Known() {
		p.SkipUnknown("the metadata logs of the two leaders", p.Cluster.SplitBrain.Reason)
		return f
	}

	split := p.Cluster.SplitBrain.Value
	leader := advice.LeaderTitle(split.LeaderComparison)
	rival := fmt.Sprintf("node %d", split.Rival.LeaderID)
	f = f.WithEvidence(split.Describe(leader, rival))
	if len(split.LeaderOnlyTopics) > 0 {
		f = f.WithEvidence(fmt.Sprintf("the log of %s lacks %s", rival, copies.FormatTopics(split.LeaderOnlyTopics)))
	}

	// The other fixes apply to a former sole voter that leads next to the voters that were added.
	wasSoleVoter := len(split.Rival.Voters) == 1 && split.Leader.Voter(split.Rival.LeaderID) != nil
	if !wasSoleVoter {
		return f
	}
	if split.Leader.IsDynamic() {
		return f // the steps rely on controller.quorum.voters
	}
	isCompared := split.Coverage != copies.Unproven
	if !isCompared {
		return f // nothing shows what discarding one side would lose
	}
	observed := risky.Observed{risky.DivergedTopicsAreKnown: isCompared}

	if split.Coverage == copies.OtherHistory {
		added := sliceutil.Reject(split.Leader.VoterIDs(), func(id int32) bool { return id == split.Rival.LeaderID })
		f.Fix = finding.Forbidf(finding.Stop(split.Rival.LeaderID),
			"Keep %s running, because the other voters have elected a leader with an empty log.", rival).
			Then(advice.StepsToDiscardQuorum(p, split.LeaderComparison, added)).
			Thenf("Start the stopped nodes one at a time, so that each fetches the log of %s.", rival).
			Does(finding.Start(added...)).
			Risky(risky.DiscardDivergedLog, observed)
		return f
	}

	f.Fix = finding.Casef("To keep the side of %s", rival).Thenf("See 'kraftctl recover --help'.").
		Casef("To keep the majority's side, and discard the changes that only %s has%s",
			rival, advice.IncludingTopics(split.NodeOnlyTopics)).
		Thenf("Stop %s.", rival).Does(finding.Stop(split.Rival.LeaderID)).
		Thenf("Back up its log directories.").
		Thenf("Set %s on %s to voters %s.", config.VotersKey, rival, text.IDList(split.Leader.VoterIDs())).
		Then(advice.RejoinOf(p, split.Rival.LeaderID, split.LeaderComparison).Steps()).
		Risky(risky.DiscardDivergedLog, observed)
	return f
}
