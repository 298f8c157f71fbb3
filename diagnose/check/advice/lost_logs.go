// This file covers a cluster that has run, but in which no voter has a metadata log. Whatever
// lets such controllers elect a leader starts an empty cluster, so the only fix is a recovery.

package advice

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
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

	observers := infer.ObserversOf(p)
	controllers := sliceutil.Reject(p.Controllers(), func(n *check.Node) bool {
		return slices.Contains(observers, n)
	})
	mayKnowVoters := func(n *check.Node) bool {
		return !n.Facts.HasStorageSettings() || !infer.HasEmptyLog(n) || len(n.EffectiveVoterIDs()) > 0
	}
	hasVoters := len(p.Cluster.Intent.InitialVoters) > 0 || slices.ContainsFunc(controllers, mayKnowVoters)
	if len(controllers) == 0 || hasVoters || infer.MayHaveUnseenController(p) {
		return finding.Finding{}, false
	}

	evidence := infer.EvidenceOfExistingCluster(p)
	if evidence == "" {
		return finding.Finding{}, false
	}

	ids := infer.SortedNodeIDs(controllers)
	names := text.Nodes("controller", ids)
	first := controllers[0]
	f = clusterrules.NoLeader.At(finding.Place{File: first.MetadataLogDir},
		"no leader can be elected: the metadata log is missing on %s", names)
	switch {
	case len(observers) > 0:
		f = f.WithEvidence("observers cannot vote or be elected: " +
			text.Nodes("controller", infer.SortedNodeIDs(observers)))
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
	f.Fix = f.Fix.Then(RecoverLostLogsFix(p, ids))
	return f.WithEvidence(evidence), true
}

// WithOnlyVoterOption extends a fix that waits for a leader, if n may have been the only voter. Its
// bootstrap servers do not rule that out, because they can be observers.
func WithOnlyVoterOption(p *check.Pass, n *check.Node, fix finding.Fix) finding.Fix {
	isOther := func(id int32) bool { return id != n.NodeID }
	if !n.IsController() || p.Cluster.LiveMetadata.Known() || slices.ContainsFunc(infer.KnownVoters(p), isOther) {
		return fix
	}
	return fix.Casef("If %s was the only voter, and the other controllers are observers", n.Title()).
		Thenf("No leader can be elected. To get the recovery command, pass the configuration files of all nodes " +
			"to 'kraftctl doctor', as ssh://HOST/PATH for other machines.")
}

// RecoverLostLogsFix returns the ways to get the metadata back if all of the voters have lost it,
// beginning with the one that loses the least.
func RecoverLostLogsFix(p *check.Pass, voters []int32) finding.Fix {
	recovery := NewQuorumRecovery(p.Cluster, voters, voters)
	if len(recovery.Sources) == 0 {
		recovery.Sources = []string{check.ConfigPlaceholder} // the file that was passed does not locate the disks
	}
	fix := finding.Casef("If the original metadata log is on a disk that is not mounted").Thenf("Mount that disk.").
		See(LostLogTopic)

	const addBrokers = "If there are other brokers, add their log directories to the next command."
	if slices.ContainsFunc(p.AllNodes, (*check.Node).HasMetadataRecords) {
		return fix.Casef("If the metadata log is permanently lost").Thenf(addBrokers).Then(recovery.Advice())
	}

	fix = fix.Casef("If a broker or a backup has a copy of the metadata log").
		Thenf("Replace SOURCES with the log directories of all other brokers and the newest backup, if any.").
		Then(recovery.PlanStep(FollowPlan, "SOURCES")).
		Casef("If no copy survives")

	preparation, rebuild := WithoutMetadataArguments(p, recovery)
	fix = fix.Then(preparation)
	if slices.ContainsFunc(p.AllNodes, (*check.Node).IsBroker) {
		fix = fix.Thenf(addBrokers)
	} else {
		fix = fix.Thenf("Replace SOURCES with the log directories of all brokers.")
		rebuild = append(rebuild, "SOURCES")
	}
	const instruction = "Rebuild the topics without their settings, users or ACLs. " + FollowPlan
	return fix.Then(recovery.PlanStep(instruction, rebuild...))
}

// WithoutMetadataArguments returns the arguments with which 'recover plan' rebuilds the metadata from
// the replicas, and the step that fills in their placeholder if they have one.
func WithoutMetadataArguments(p *check.Pass, recovery QuorumRecovery) (preparation finding.Fix, arguments []string) {
	arguments = []string{"--without-metadata"}

	// Without a metadata log, only a controller's configuration has the addresses of the voters.
	hasSettings := func(n *check.Node) bool { return n.Facts.HasStorageSettings() }
	asksForConfig := slices.Contains(recovery.Sources, check.ConfigPlaceholder)
	if slices.ContainsFunc(p.Controllers(), hasSettings) || asksForConfig {
		return finding.Fix{}, arguments
	}
	preparation = finding.Fixf("Replace %s with the controller's configuration file. Repeat -c for each controller.",
		check.ConfigPlaceholder)
	return preparation, append(arguments, "-c", check.ConfigPlaceholder)
}

// LostLogTopic is the help topic about a lost metadata log.
const LostLogTopic = "lost-metadata-log"
