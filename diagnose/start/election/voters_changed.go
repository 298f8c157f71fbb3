package election

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// StaticVotersCheck compares controller.quorum.voters with the voters that a controller last
// ran with. Kafka 3.7 and earlier exits if they differ, which metadatalog.IsSupportedCheck
// reports. Later versions do not compare them.
var StaticVotersCheck = &check.Check{
	Subject:      "the metadata log",
	Needs:        facts.KindMetadataLog | facts.KindVoters,
	FindsHazards: true,
	EachNode:     checkStaticVoters,
}

// LeaderHasHistoryCheck finds a controller that is about to follow new voters whose leader
// lacks its history. Kafka 3.8 and later then truncates the controller's metadata log.
var LeaderHasHistoryCheck = &check.Check{
	Subject:      "the metadata log",
	Needs:        facts.KindMetadataLog | facts.KindVoters,
	Wants:        facts.KindDirectories,
	FindsHazards: true,
	EachNode:     checkLeaderHasHistory,
}

func checkStaticVoters(p *check.Pass, n *check.Node) {
	if hasOtherVoters(p, n) {
		reportChangedVoters(p, n)
	}
}

func checkLeaderHasHistory(p *check.Pass, n *check.Node) {
	if !hasOtherVoters(p, n) || !p.Cluster.LiveMetadata.Known() {
		return
	}

	comparison := n.Facts.LeaderComparison
	switch {
	case comparison.Known() && identity.ClustersDiffer(n.Facts.ClusterID(), comparison.Value.Leader.ClusterID):
		// A node never follows the leader of another cluster; see network.JoinCheck.
	case removedVotersCanElect(n) && !addedVotersCanElect(n):
		// A leader among the remaining voters does not show that the removed ones have stopped.
		reportSecondQuorum(p, n, changedVotersFinding(p, n))
	case !comparison.Known():
		if comparison.Reason.Cause != facts.NotCollected {
			p.SkipUnknown(advice.LeaderHasMetadataSubject(n), comparison.Reason)
		}
	case comparison.Value.LacksHistory():
		f := changedVotersFinding(p, n)
		f.Severity = finding.Error
		p.Hazard(check.Hazard{Finding: f, Affected: text.Strings(n.VoterIDs())})
	case !comparison.Value.HasHistory():
		p.Report(changedVotersFinding(p, n))
	}
}

// hasOtherVoters reports whether n is a controller whose quorum has other members than in its last run.
func hasOtherVoters(p *check.Pass, n *check.Node) bool {
	if !n.IsController() {
		return false // a broker does not vote
	}
	if !n.Facts.HasChangedVoters() {
		return false
	}
	if isRenumberedOnlyVoter(n) {
		return false // the same machine remains the whole quorum
	}
	// The disk of another cluster has that cluster's voters, and restoring those would dismantle this one.
	return !clusterrules.HasForeignDisk(p, n)
}

// isRenumberedOnlyVoter reports whether n was the only voter and remains so with a new ID. It then
// has the address at which the old voter registered. This assumes that the address still refers to
// the same machine, where the two voters cannot both be listening.
func isRenumberedOnlyVoter(n *check.Node) bool {
	recorded := n.Facts.RecordedVoters()
	if len(recorded) != 1 || !slices.Equal(n.VoterIDs(), []int32{n.NodeID}) {
		return false
	}

	// A broker's log is only a copy that may lag, and a broker's replicas do not follow it to a new ID.
	state := n.Log.State
	involvesBroker := state.Brokers[n.NodeID] != nil || state.Brokers[recorded[0]] != nil
	oldVoter := facts.RegisteredMachine(state.Image, recorded[0])
	return !involvesBroker && slices.Contains(oldVoter.Addresses, n.Voters[0].Text)
}

// changedVotersFinding describes a node for which HasChangedVoters is true.
func changedVotersFinding(p *check.Pass, n *check.Node) finding.Finding {
	f := loadrules.VotersChanged.At(n.Place(config.VotersKey), "%s lists voters %s, but the quorum-state of %s has %s",
		config.VotersKey, text.IDList(n.VoterIDs()), n.Title(), text.IDList(n.Facts.RecordedVoters()))
	f.Key = config.VotersKey
	return advice.WithVoterAdvice(p, f, n)
}

// addedVotersCanElect reports whether the new voters form a majority without n. They can then
// elect one of themselves with an empty log.
func addedVotersCanElect(n *check.Node) bool {
	recorded := n.Facts.RecordedVoters()
	added := sliceutil.Reject(n.VoterIDs(), func(id int32) bool { return slices.Contains(recorded, id) })
	return majority.Reached(len(added), len(n.VoterIDs())) && !slices.Contains(added, n.NodeID)
}

// removedVoters returns the voters with which n last ran, and that its configuration no longer lists.
func removedVoters(n *check.Node) []int32 {
	return sliceutil.Reject(n.Facts.RecordedVoters(), func(id int32) bool { return slices.Contains(n.VoterIDs(), id) })
}

// removedVotersCanElect reports whether the removed voters are a majority of the old quorum. They
// can then keep a leader of their own.
func removedVotersCanElect(n *check.Node) bool {
	return majority.Reached(len(removedVoters(n)), len(n.Facts.RecordedVoters()))
}

// reportSecondQuorum reports f as a hazard for a node for which removedVotersCanElect is true.
func reportSecondQuorum(p *check.Pass, n *check.Node, f finding.Finding) {
	f.Severity = finding.Error
	f.Why = fmt.Sprintf("If %s still run with the old list, they will form a second quorum (split brain). "+
		"They may also have committed metadata records that %s lacks.",
		text.Nodes("controller", removedVoters(n)), n.Title())
	f.Fix = finding.Advice("Restore the previous controller.quorum.voters.").
		Casef("If the other controllers are permanently lost").Thenf("See 'kraftctl recover --help' instead.").
		Risky(risky.RestoreOldVoters, advice.VoterChangeOf(p, n).Observed())
	p.Hazard(check.Hazard{Finding: f, Affected: text.Strings(n.VoterIDs())})
}

// reportChangedVoters reports the worst consequence of the change of the voters.
func reportChangedVoters(p *check.Pass, n *check.Node) {
	f := changedVotersFinding(p, n)
	configured := n.VoterIDs()

	// The node reports its former leader to other nodes, even if that is no longer a voter.
	// A sole voter does not, because it elects itself first.
	state := n.Log.QuorumState
	isSoleVoter := slices.Equal(configured, []int32{n.NodeID})
	wasLeaderRemoved := infer.RemembersLeader(state) && !slices.Contains(configured, state.LeaderID)

	switch {
	case addedVotersCanElect(n):
		f.Severity = finding.Error
		p.Hazard(check.Hazard{Finding: f, Affected: text.Strings(configured)})

	case removedVotersCanElect(n):
		reportSecondQuorum(p, n, f)

	case wasLeaderRemoved && !isSoleVoter:
		f.Severity = finding.Error
		f.Why = fmt.Sprintf("The former leader, node %d, is no longer a voter, but %s will still report it as the "+
			"leader. Nodes that have no address for node %[1]d will exit with \"Unknown leader endpoints\".",
			state.LeaderID, n.Title())
		f.Fix = finding.Advice("Start the controllers first.").Does(finding.Start(configured...)).
			Thenf("Start the other nodes after 'kraftctl ready' with a controller's configuration file reports " +
				"a quorum leader.").
			Does(finding.StartOthers(configured...))
		p.Report(f)

	default:
		p.Report(f)
	}
}
