// This file covers a cluster that has run, but in which no voter has a metadata log. Whatever
// lets such controllers elect a leader starts an empty cluster, so the only fix is a recovery.

package start

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// FindLostVoters returns the finding for a dynamic quorum whose voters have all lost their
// metadata logs, and with them the voter set. That is not a hazard: such a controller cannot elect
// itself, and a leader that its configuration does not list may still contact it.
func FindLostVoters(p *check.Pass) (f finding.Finding, found bool) {
	if len(p.AllNodes) == 1 && p.AllNodes[0].LostLog != nil {
		return *p.AllNodes[0].LostLog, true
	}

	observers := observersOf(p)
	controllers := sliceutil.Reject(controllersOf(p), func(n *check.Node) bool { return slices.Contains(observers, n) })
	mayKnowVoters := func(n *check.Node) bool {
		return !n.Facts.HasStorageSettings() || !HasEmptyLog(n) || len(n.EffectiveVoterIDs()) > 0
	}
	hasVoters := len(p.Cluster.Intent.InitialVoters) > 0 || slices.ContainsFunc(controllers, mayKnowVoters)
	if len(controllers) == 0 || hasVoters || mayHaveUnseenController(p) {
		return finding.Finding{}, false
	}

	evidence := evidenceOfExistingCluster(p)
	if evidence == "" {
		return finding.Finding{}, false
	}

	ids := sortedNodeIDs(controllers)
	names := text.Nodes("controller", ids)
	first := controllers[0]
	f = NoLeader.At(finding.Place{File: first.MetadataLogDir},
		"no leader can be elected: the metadata log is missing on %s", names)
	switch {
	case len(observers) > 0:
		f = f.WithEvidence("observers cannot vote or be elected: " + text.Nodes("controller", sortedNodeIDs(observers)))
	case len(controllers) == 1 && first.IsOnlyVoter():
		f.Message = first.Title() + " is the only controller and has lost its metadata log"
	}
	f.NodeID = new(first.NodeID)
	f.Impact = finding.MetadataLoss
	f.Why = "The metadata log had the voters, so no leader can be elected. New voters would start an empty " +
		"cluster, and brokers would mark their replicas as stray."

	f.Fix = finding.Forbidf(finding.Start(ids...), "Do not start %s yet.", text.Nodes("node", ids)).
		Then(finding.Forbidf(finding.Format(ids...), "Do not format any disk, and do not set %s.", config.VotersKey))
	if !slices.ContainsFunc(p.AllNodes, (*check.Node).HasDynamicQuorum) {
		// Voters can be added without any change to the configuration of the first one.
		f.Fix = f.Fix.Casef("If the cluster has controllers other than %s", names).
			Thenf("Skip the recovery below. Add their addresses to controller.quorum.bootstrap.servers, " +
				"and run this command again.").Finally()
	}
	f.Fix = f.Fix.Then(recoverLostLogsFix(p, ids))
	return f.WithEvidence(evidence), true
}

// observersOf returns the controllers of a dynamic quorum that have a metadata log, and that no node
// lists as voters.
func observersOf(p *check.Pass) []*check.Node {
	voters := knownVoters(p)
	return sliceutil.Filter(controllersOf(p), func(n *check.Node) bool {
		hasCompleteLog := n.HasDynamicQuorum() && !hasLostLog(n)
		return hasCompleteLog && !slices.Contains(voters, n.NodeID)
	})
}

// knownVoters returns the IDs that any node lists as voters, with repetitions.
func knownVoters(p *check.Pass) []int32 {
	var ids []int32
	for _, n := range p.AllNodes {
		ids = append(ids, n.KnownVoterIDs()...)
	}
	return ids
}

// withOnlyVoterOption extends a fix that waits for a leader, if n may have been the only voter. Its
// bootstrap servers do not rule that out, because they can be observers.
func withOnlyVoterOption(p *check.Pass, n *check.Node, fix finding.Fix) finding.Fix {
	isOther := func(id int32) bool { return id != n.NodeID }
	if !n.IsController() || p.Cluster.LiveMetadata.Known() || slices.ContainsFunc(knownVoters(p), isOther) {
		return fix
	}
	return fix.Casef("If %s was the only voter, and the other controllers are observers", n.Title()).
		Thenf("No leader can be elected. To get the recovery command, pass the configuration files of all nodes " +
			"to 'kraftctl doctor', as ssh://HOST/PATH for other machines.")
}

// HasEmptyLog reports whether a node is known to have no metadata records, and no fault of its log
// directories explains that.
func HasEmptyLog(n *check.Node) bool {
	mayBeElsewhere := n.Facts.HasMisplacedLog() || n.IsFaulty(facts.KindDirectories|facts.KindMetadataLog) ||
		n.Facts.MayHaveOtherDirectories && !n.MetadataDirectory().HasMetadataLog
	return n.Facts.MetadataLog.Known() && !n.HasMetadataRecords() && n.Log.Loss == nil && !mayBeElsewhere
}

// mayHaveUnseenController reports whether any node refers to a controller that was not passed.
func mayHaveUnseenController(p *check.Pass) bool {
	controllers := controllersOf(p)
	ids := sortedNodeIDs(controllers)
	isUnseen := func(id int32) bool { return !slices.Contains(ids, id) }
	listsUnseen := func(n *check.Node) bool { return listsOtherController(p.AllNodes, n) }
	return slices.ContainsFunc(knownVoters(p), isUnseen) || slices.ContainsFunc(controllers, listsUnseen)
}

// listsOtherController reports whether the configuration of n has the address of a controller that
// is not among nodes.
func listsOtherController(nodes []*check.Node, n *check.Node) bool {
	isElsewhere := func(address config.Voter) bool {
		return !slices.ContainsFunc(nodes, func(other *check.Node) bool { return other.MayListenAt(address) })
	}

	// Controllers usually share a port, so one node matches every address that has a host name.
	addresses := n.ControllerAddresses()
	hasMoreAddresses := len(addresses) > len(sliceutil.Filter(nodes, (*check.Node).IsController))
	return !n.IsOnlyVoter() && (hasMoreAddresses || slices.ContainsFunc(addresses, isElsewhere))
}

// evidenceOfExistingCluster returns a clause that shows that the cluster has run, or "".
func evidenceOfExistingCluster(p *check.Pass) string {
	for _, n := range p.AllNodes {
		if n.HasMetadataRecords() {
			return n.Title() + " has metadata records from an earlier run"
		}
		if evidence := evidenceOfEarlierRun(n); evidence != "" && !hasZooKeeperDisk(n) {
			return evidence + " (" + n.Title() + ")"
		}
	}
	return ""
}

// evidenceOfEarlierRun returns a clause that shows that a node with an empty metadata log has run
// before, or "".
func evidenceOfEarlierRun(n *check.Node) string {
	// A broker creates its checkpoint files before the first election, but no replicas.
	replicas := ""
	if count := n.ReplicaCount(); count > 0 {
		replicas = "the node has " + text.Count(count, "replica") + " from an earlier run"
	}
	return cmp.Or(evidenceOfEarlierLeader(n), replicas, evidenceOfRemovedLog(n))
}

// hasZooKeeperDisk reports whether the node's files may come from a run without any metadata log.
func hasZooKeeperDisk(n *check.Node) bool {
	return slices.ContainsFunc(n.Facts.Directories, func(dir *facts.Directory) bool {
		return dir.Meta.Value.IsFromZooKeeper && !dir.NeedsFormatting() // a blank file counts as version 0
	})
}

// recoverLostLogsFix returns the ways to get the metadata back if all of the voters have lost it,
// beginning with the one that loses the least.
func recoverLostLogsFix(p *check.Pass, voters []int32) finding.Fix {
	recovery := NewQuorumRecovery(p.Cluster, voters, voters)
	if len(recovery.Sources) == 0 {
		recovery.Sources = []string{check.ConfigPlaceholder} // the file that was passed does not locate the disks
	}
	fix := finding.Casef("If the original metadata log is on a disk that is not mounted").Thenf("Mount that disk.").
		See(lostLogTopic)

	const addBrokers = "If there are other brokers, add their log directories to the next command."
	if slices.ContainsFunc(p.AllNodes, (*check.Node).HasMetadataRecords) {
		return fix.Casef("If the metadata log is permanently lost").Thenf(addBrokers).Then(recovery.Advice())
	}

	fix = fix.Casef("If a broker or a backup has a copy of the metadata log").
		Thenf("Replace SOURCES with the log directories of all other brokers and the newest backup, if any.").
		Then(recovery.planStep(followPlan, "SOURCES")).
		Casef("If no copy survives")

	preparation, rebuild := withoutMetadataArguments(p, recovery)
	fix = fix.Then(preparation)
	if slices.ContainsFunc(p.AllNodes, (*check.Node).IsBroker) {
		fix = fix.Thenf(addBrokers)
	} else {
		fix = fix.Thenf("Replace SOURCES with the log directories of all brokers.")
		rebuild = append(rebuild, "SOURCES")
	}
	const instruction = "Rebuild the topics without their settings, users or ACLs. " + followPlan
	return fix.Then(recovery.planStep(instruction, rebuild...))
}

// withoutMetadataArguments returns the arguments with which 'recover plan' rebuilds the metadata from
// the replicas, and the step that fills in their placeholder if they have one.
func withoutMetadataArguments(p *check.Pass, recovery QuorumRecovery) (preparation finding.Fix, arguments []string) {
	arguments = []string{"--without-metadata"}

	// Without a metadata log, only a controller's configuration has the addresses of the voters.
	hasSettings := func(n *check.Node) bool { return n.Facts.HasStorageSettings() }
	asksForConfig := slices.Contains(recovery.Sources, check.ConfigPlaceholder)
	if slices.ContainsFunc(controllersOf(p), hasSettings) || asksForConfig {
		return finding.Fix{}, arguments
	}
	preparation = finding.Fixf("Replace %s with the controller's configuration file. Repeat -c for each controller.",
		check.ConfigPlaceholder)
	return preparation, append(arguments, "-c", check.ConfigPlaceholder)
}

const lostLogTopic = "lost-metadata-log"

// OnlyIfClusterIsNew restricts a fix that lets controllers with empty logs elect a leader. After a
// clean shutdown, a dedicated controller that has lost its log looks exactly like a new one.
func OnlyIfClusterIsNew(fix finding.Fix) finding.Fix {
	return finding.Casef("If the cluster has run before").
		Thenf("Leave the controllers stopped and unchanged, and recover the lost metadata log from a broker " +
			"or a backup.").See(lostLogTopic).
		Casef(ifClusterIsNew).Then(fix)
}

func controllersOf(p *check.Pass) []*check.Node {
	return sliceutil.Filter(p.AllNodes, (*check.Node).IsController)
}

func sortedNodeIDs(nodes []*check.Node) []int32 {
	return slices.Sorted(slices.Values(sliceutil.Map(nodes, func(n *check.Node) int32 { return n.NodeID })))
}
