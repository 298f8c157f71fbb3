package election

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// ElectedLogCheck compares the logs of the controllers that can be elected with the logs
// of all other nodes.
var ElectedLogCheck = &check.Check{
	Subject: "whether the controllers have all committed metadata records",
	Needs:   facts.KindLogComparison | facts.KindVoters,
	Wants:   facts.KindMetadataLog,
	Cluster: checkElectedLog,
}

func checkElectedLog(p *check.Pass) {
	comparison := p.Cluster.LogComparison.Value
	hasDiverged := comparison != nil && comparison.Diverged
	if slices.ContainsFunc(p.Nodes, infer.LosesOnlyCopy) && !hasDiverged {
		return // metadatalog.OnlyCopyCheck has reported the cause
	}

	gaps := findTopicGaps(p)
	f := unsafeElection(p.Cluster)
	if (f != nil || len(gaps) > 0) && mayOnlyBeEarlierCopies(p) {
		p.SkipCopiedFiles()
		return
	}

	if f != nil && !onlyLacksVotes(p) {
		// The order of the starts protects the topics of the voters that start first. Separate findings
		// would prohibit that order.
		isUnprotected := func(gap topicGap) bool { return !slices.Contains(comparison.SafeVoters, gap.holder.NodeID) }
		if len(gaps) > 0 && !slices.ContainsFunc(gaps, isUnprotected) {
			f.Severity = finding.Error
			*f = f.WithEvidence(sliceutil.Map(gaps, topicGap.String)...)
		}

		switch cause, isReported := findSameRecovery(p, *f); {
		case hasDiverged || !isReported:
			p.Report(advice.WithDivergenceFix(p, *f))
		case check.HasRule(cause, clusterrules.NoLeader):
			// No controller can be elected at all.
		default:
			f.Fix = finding.Fix{Forbids: f.Forbids}.Thenf("Follow the fix of the finding %q.", cause.Message)
			p.Report(*f)
		}
		if f.Severity == finding.Error {
			return // a list of the missing topics would add nothing
		}
	}

	for _, gap := range gaps {
		p.Report(topicGapFinding(p, gap))
	}
}

// mayOnlyBeEarlierCopies reports whether the time of a copy can explain every controller's log that is behind.
func mayOnlyBeEarlierCopies(p *check.Pass) bool {
	for _, n := range p.Nodes {
		if !n.IsController() {
			continue
		}
		if !p.MayBeCopiedWhileRunning(n) {
			return false
		}
		if !n.HasMetadataRecords() {
			return false // a running controller has records
		}
		if infer.HasIncompleteLog(n) || n.Log.Loss != nil {
			return false // the log is damaged, and not only older
		}
	}
	return true
}

// A topicGap is a set of topics that a candidate for the leadership has never seen.
type topicGap struct {
	candidate *check.Node
	holder    *check.Node // the first node whose metadata log has such topics
	topics    []string
}

func (g topicGap) String() string {
	return fmt.Sprintf("%s lacks topics that %s has: %s", g.candidate.Title(), g.holder.Title(),
		text.JoinFirstTen(g.topics))
}

// findTopicGaps returns at most one gap for each controller that can be elected.
func findTopicGaps(p *check.Pass) []topicGap {
	var gaps []topicGap
	for _, c := range p.Election.Candidates {
		for _, other := range p.Nodes {
			if topics := topicsNeverSeen(c.Node, other); len(topics) > 0 {
				gaps = append(gaps, topicGap{candidate: c.Node, holder: other, topics: topics})
				break
			}
		}
	}
	return gaps
}

func topicGapFinding(p *check.Pass, gap topicGap) finding.Finding {
	c := gap.candidate
	holder := gap.holder
	f := clusterrules.StaleLeader.At(finding.Place{File: c.MetadataLogDir},
		"%s could be elected leader with a metadata log that is missing %s",
		c.Title(), text.Count(len(gap.topics), "topic"))

	f.Fix = c.ForbidStart().Then(advice.ElectLeaderFix(p, c)).
		Casef("If the voters that have the missing topics are not a majority").Thenf("See 'kraftctl recover --help'.")
	isAddedVoter := holder.Facts.HasChangedVoters() && !slices.Contains(holder.Facts.RecordedVoters(), c.NodeID)
	if isAddedVoter && holder.IsController() {
		f.Fix = c.ForbidStart().Then(changedVotersFinding(p, holder).Fix)
	}
	return advice.WithDivergenceFix(p, f).WithEvidence(
		fmt.Sprintf("the metadata log of %s ends at offset %d", c.Title(), c.Log.EndOffset),
		fmt.Sprintf("missing topics that %s has: %s", holder.Title(), text.JoinFirstTen(gap.topics)))
}

// findSameRecovery returns an earlier error that names the cause, already keeps the unsafe
// voters stopped and has the commands of f. The log comparison must not be nil.
func findSameRecovery(p *check.Pass, f finding.Finding) (finding.Finding, bool) {
	return sliceutil.Find(p.Predictions(), func(earlier finding.Finding) bool {
		if earlier.Severity != finding.Error {
			return false // a warning cannot stand in for f
		}
		for _, id := range p.Cluster.LogComparison.Value.UnsafeVoters {
			if !earlier.Prohibits(finding.Start(id)) {
				return false // only f would keep this voter stopped
			}
		}
		return slices.Equal(text.Strings(earlier.Commands()), text.Strings(f.Commands()))
	})
}

// onlyLacksVotes reports whether the safe voters are a majority, and each other voter already has a
// metadata log that excludes its new disk. Such a node rejects every vote request, and the finding
// of checkVoterDirectoryID has the order of the starts. The log comparison must not be nil.
func onlyLacksVotes(p *check.Pass) bool {
	comparison := p.Cluster.LogComparison.Value
	if comparison.Diverged {
		return false // either branch may have committed records, so no order of starts is safe
	}
	if len(comparison.SafeVoters) == 0 {
		return false // no majority has every committed record
	}
	for _, id := range comparison.UnsafeVoters {
		if !rejectsVoteRequests(p.AllNodes, id) {
			return false // it could help to elect a leader that lacks records
		}
	}
	return p.Predicts(voterDirectoryIDDiffers) // otherwise, no finding has the order of the starts
}

// rejectsVoteRequests reports whether the own metadata log of the voter with the given ID excludes its disk.
func rejectsVoteRequests(nodes []*check.Node, id int32) bool {
	for _, n := range nodes {
		if n.NodeID != id {
			continue
		}
		if !n.HasMetadataRecords() {
			continue // it has not learned the voters yet
		}
		if voter := n.Log.State.Voters[id]; voter != nil && !n.HasDirectoryOf(voter) {
			return true
		}
	}
	return false
}

// topicsNeverSeen returns the names of the topics in the log of other that the log of
// controller lacks, except those that the controller may have deleted since.
func topicsNeverSeen(controller, other *check.Node) []string {
	if !identity.SameCluster(other.Facts.ClusterID(), controller.Facts.ClusterID()) {
		return nil
	}
	missing := other.Log.State.TopicsMissingFrom(controller.Log.State)

	// If the controller's log is the longer one, a topic is missing only if the controller
	// also lacked it at the offset where the other log ends.
	isAhead := controller.Log.EndOffset > other.Log.EndOffset && controller.Log.EndEpoch >= other.Log.EndEpoch
	if isAhead {
		earlier, isKnown := controller.Log.EarlierTopics[other.Log.EndOffset]
		if !isKnown {
			return nil
		}
		missing = slices.DeleteFunc(missing, func(id clusterid.ID) bool { return slices.Contains(earlier, id) })
	}

	var names []string
	for _, id := range missing {
		names = append(names, other.Log.State.Topics.ByID(id).Name)
	}
	slices.Sort(names)
	return names
}

// unsafeElection returns a finding if starting all voters could elect a leader that lacks
// committed records. It returns nil if starting them is safe, or if no logs were compared.
func unsafeElection(cluster *facts.Cluster) *finding.Finding {
	comparison := cluster.LogComparison.Value
	if comparison == nil {
		return nil
	}
	if !comparison.Diverged && !comparison.HasIncompleteVoter {
		return nil
	}

	f := clusterrules.StaleLeader.At(finding.Place{File: comparison.Paths[0]},
		"a controller could be elected leader without all committed metadata records")
	if len(comparison.SafeVoters) == 0 {
		f = f.WithEvidence(comparison.Advice.Text) // explains why no start is safe
	}
	f = f.WithEvidence(comparison.DivergenceEvidence...)
	hold := finding.Forbidf(finding.Start(), "Do not start any node yet.")

	remaining := len(comparison.Voters) - len(comparison.UnsafeVoters)
	switch {
	case comparison.Diverged:
		f.Fix = hold.Then(ChooseLogFix())
	case len(comparison.SafeVoters) > 0:
		f.Severity = finding.Warning
		f.Fix = finding.Forbidf(finding.Start(comparison.UnsafeVoters...), "Do not start %s yet.",
			text.Nodes("node", comparison.UnsafeVoters)).Then(comparison.Advice)
	case comparison.DependsOnUnread:
		f.Severity = finding.Warning // the right order of starts may avoid the loss
		f.Fix = hold.Thenf("Run this command again with the log directories of all surviving voters.")
	case !majority.Reached(remaining, len(comparison.Voters)):
		recovery := advice.NewQuorumRecovery(cluster, comparison.Voters, comparison.UnsafeVoters)
		recovery.Nodes = cluster.Nodes // the log of an unsafe voter may still be the best one
		f.Fix = hold.Casef("To recover the quorum").Then(recovery.Advice())
	default:
		f.Fix = hold.Thenf("See 'kraftctl recover --help'.")
	}
	return &f
}

// ChooseLogFix returns the steps that end a split brain. Only the operator can choose between the logs.
func ChooseLogFix() finding.Fix {
	return finding.Fixf("Stop all nodes, and back up their log directories.").Does(finding.Stop()).
		Thenf("Run 'kraftctl inspect diff' on the diverged logs to see what only one of them has.").
		Thenf("Select the log to keep with 'kraftctl recover plan --copy'.")
}
