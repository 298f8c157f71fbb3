package check

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

func init() {
	register(check{
		subject:      "the metadata log",
		stage:        stageVoters,
		needs:        collect.KindMetadataLog,
		findsHazards: true,
		eachNode:     checkStaticVoters,
	})
	register(check{
		subject:      "the metadata log",
		stage:        stageJoin,
		needs:        collect.KindMetadataLog,
		findsHazards: true,
		eachNode:     checkLeaderHasHistory,
	})
}

// checkStaticVoters compares controller.quorum.voters with the voters that a controller last
// ran with. Kafka 3.7 and earlier exits if they differ, which checkMetadataLogIsSupported
// reports. Later versions do not compare them.
func checkStaticVoters(p *pass, n *node) {
	if n.IsController() && n.facts.HasChangedVoters() {
		reportChangedVoters(p, n, changedVotersFinding(p, n), n.VoterIDs(), n.facts.RecordedVoters())
	}
}

// checkLeaderHasHistory finds a controller that is about to follow new voters whose leader
// lacks its history. Kafka 3.8 and later then truncates the controller's metadata log.
func checkLeaderHasHistory(p *pass, n *node) {
	isAffected := n.IsController() && n.facts.HasChangedVoters() && !p.cluster.Intent.StartsRecovery
	if !isAffected || !p.cluster.LiveMetadata.Known() {
		return
	}

	comparison := n.facts.LeaderComparison
	switch {
	case !comparison.Known():
		if comparison.Reason.Cause != collect.NotCollected {
			p.skip("whether the quorum leader has the metadata of "+n.Title(), comparison.Reason.String())
		}
	case comparison.Value.LacksHistory():
		f := changedVotersFinding(p, n)
		f.Severity = finding.Error
		p.hazard(Hazard{Finding: f, Affected: text.Strings(n.VoterIDs())})
	case !comparison.Value.HasHistory():
		p.report(changedVotersFinding(p, n))
	}
}

// changedVotersFinding describes a node for which HasChangedVoters is true.
func changedVotersFinding(p *pass, n *node) finding.Finding {
	f := preflight.VotersChanged.At(n.Place(votersKey), "%s lists voters %s, but the quorum-state of %s has %s",
		votersKey, text.IDList(n.VoterIDs()), n.Title(), text.IDList(n.facts.RecordedVoters()))
	f.Key = votersKey
	return p.withVoterAdvice(f, n)
}

// reportChangedVoters reports f with the worst consequence of changing the voters from
// recorded to configured.
func reportChangedVoters(p *pass, n *node, f finding.Finding, configured, recorded []int32) {
	added := sliceutil.Reject(configured, func(id int32) bool { return slices.Contains(recorded, id) })
	removed := sliceutil.Reject(recorded, func(id int32) bool { return slices.Contains(configured, id) })

	// If the new voters form a majority, they can elect one of themselves with an empty
	// log. This is a hazard only if some nodes are unknown (p.isPartial). Otherwise,
	// checkElectedLog decides from the disks whether it can happen.
	isNewVoter := slices.Contains(added, n.NodeID)
	addedCanElect := isMajority(len(added), len(configured)) && !isNewVoter

	// If the removed voters are a majority of the old quorum, they can keep a leader of their own.
	removedCanElect := isMajority(len(removed), len(recorded)) && !p.cluster.Intent.StartsRecovery

	// The node reports its former leader to other nodes, even if that is no longer a voter.
	// A sole voter does not, because it elects itself first.
	state := n.log.QuorumState
	isSoleVoter := slices.Equal(configured, []int32{n.NodeID})
	wasLeaderRemoved := remembersLeader(state) && !slices.Contains(configured, state.LeaderID)

	switch {
	case p.isPartial && addedCanElect:
		f.Severity = finding.Error
		p.requestLiveMetadata()
		p.hazard(Hazard{Finding: f, Affected: text.Strings(configured)})

	case p.isPartial && removedCanElect:
		f.Severity = finding.Error
		f.Why = fmt.Sprintf("If %s still run with the old list, they will form a second quorum (split brain). "+
			"They may also have committed metadata records that %s lacks.",
			text.Nodes("controller", removed), n.Title())
		f.Fix = "Restore the previous controller.quorum.voters. If the other controllers are permanently lost, " +
			"use 'kraftctl recover'."
		p.hazard(Hazard{Finding: f, Affected: text.Strings(configured)})

	case wasLeaderRemoved && !isSoleVoter:
		f.Severity = finding.Error
		f.Why = fmt.Sprintf("The former leader, node %d, is no longer a voter, but %s will still report it as the "+
			"leader. Nodes that have no address for node %[1]d will exit with \"Unknown leader endpoints\".",
			state.LeaderID, n.Title())
		f.Fix = "Start the controllers first. Start the other nodes after 'kraftctl ready' reports a quorum leader."
		p.report(f)

	default:
		p.report(f)
	}
}
