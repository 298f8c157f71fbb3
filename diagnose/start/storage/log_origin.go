// This file decides whether a metadata log without meta.properties may get the node's identity.
//
// A metadata log records neither its cluster nor the node that holds it, and a voter with a foreign
// log endangers the other controllers. The invariant is therefore:
//
//	A node with peers gets a new meta.properties next to metadata records only if the quorum
//	leader of that cluster has the history of those records.
//
// [infer.OriginOf] decides it for ensure, preflight and doctor. The format command queries no one, so
// it refuses every such directory.

package storage

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// UnidentifiedLog is the rule for a metadata log that neither meta.properties nor the leader vouches for.
var UnidentifiedLog = finding.Register(finding.Rule{
	Slug:     "metadata-log-unidentified",
	Severity: finding.Error,
	What: "A log directory has metadata records but no usable meta.properties, and no quorum leader has confirmed " +
		"that those records belong to its cluster. A metadata log records neither its cluster nor its node.",
	Why: "With a new meta.properties, the disk of another cluster would bring a foreign history into this cluster.",
	Fix: "Check that the node's own disk is mounted.\nWhile the quorum has a leader, run 'kraftctl preflight' " +
		"with the node's configuration file.",
	HelpTopic: "lost-meta-properties",
})

// LogOriginCheck finds a metadata log whose cluster is in doubt.
//
// A log must be judged even if another directory cannot be read, so this check does not need
// facts.KindDirectories.
var LogOriginCheck = &check.Check{
	Subject:      "the origin of the metadata log",
	Rules:        []*finding.Rule{UnidentifiedLog},
	Needs:        facts.KindDisks,
	Wants:        facts.KindDirectories,
	FindsHazards: true,
	// Writing meta.properties cannot be undone, even if the node then fails to start.
	IncludeFailed: true,
	NeedsLeaderIf: func(_ *check.Pass, n *check.Node) bool {
		return n.Facts.HasUnidentifiedLog() && !n.IsOnlyController()
	},
	EachNode: checkLogOrigin,
}

// checkLogOrigin blocks a planned meta.properties that would violate the invariant. If no file is
// planned, it keeps [FormattingCheck] from advising a repair that ensure would refuse.
func checkLogOrigin(p *check.Pass, n *check.Node) {
	var hazard check.Hazard
	switch infer.OriginOf(p, n) {
	case infer.OriginAccepted:
		// The log may be the only place that shows that the node has peers.
		if log := n.Facts.MetadataLog; n.Facts.HasUnidentifiedLog() && !log.Known() {
			p.SkipUnknown("the origin of the metadata log of "+n.Title(), log.Reason)
		}
		return
	case infer.OriginUncompared:
		hazard = uncomparedLogHazard(n, whyUncompared(p, n))
	case infer.OriginUnproven:
		hazard = unprovenLogHazard(n)
	case infer.OriginForeign:
		hazard = foreignLogHazard(n)
	case infer.OriginOtherCluster:
		hazard = otherClusterIDHazard(n)
	}

	switch {
	case n.MetadataDirectory().WillBeFormatted:
		// After an override, the node starts, so the other checks must still run on its disks.
		p.Hazard(hazard)
	case infer.HasRejectedLog(p, n):
		p.Exit(n, hazard.Finding, "")
		n.MarkFaulty(check.DiskFacts)
	case n.Facts.LeaderComparison.Reason.Cause != facts.NotCollected:
		p.SkipUnknown(advice.LeaderHasMetadataSubject(n), n.Facts.LeaderComparison.Reason)
	}
}

// whyUncompared returns why the node's log was not compared with the leader's.
func whyUncompared(p *check.Pass, n *check.Node) facts.Reason {
	if live := p.Cluster.LiveMetadata; !live.Known() {
		return live.Reason
	}
	return n.Facts.LeaderComparison.Reason
}

// uncomparedLogHazard makes a node wait for a leader. reason is why the leader's log is unavailable.
func uncomparedLogHazard(n *check.Node, reason facts.Reason) check.Hazard {
	f := UnidentifiedLog.At(finding.Place{File: n.MetadataLogDir},
		"cannot recreate meta.properties until a quorum leader confirms the metadata log on this disk")
	f = f.WithEvidence(reason.Message).WithEvidence(reason.Details...)

	f.Fix = finding.Fixf("Check that the disk of %s is mounted at %s.", n.Title(), n.MetadataLogDir)
	switch {
	case reason.Cause == facts.ClientSettings:
		f.Fix = advice.ClientSettingsFix(reason)
	case reason.Cause == facts.LocalError || reason.Cause == facts.InternalError:
		f.Fix = finding.Advice("Fix the error on this machine, then run this command again.")
	case n.IsOnlyController():
		// Voters can be added without any change to the configuration of the first one.
		f.Fix = f.Fix.Thenf("Add the other controllers to controller.quorum.bootstrap.servers, " +
			"then run this command again.")
	default:
		f.Fix = f.Fix.Thenf("Start the other controllers, then run this command again.").
			Does(finding.StartOthers(n.NodeID))
	}
	f.Fix = f.Fix.See(UnidentifiedLog.HelpTopic)
	return check.Hazard{Finding: f, Remedy: check.WaitOrOverride, Cause: reason.Cause}
}

// unprovenLogHazard refuses a log that may be the node's own, as when the leader has deleted the
// old part of its log.
func unprovenLogHazard(n *check.Node) check.Hazard {
	f := comparedLogFinding(n,
		"meta.properties is lost, and the quorum leader cannot confirm the metadata log on this disk")
	f.Fix = finding.Fixf("Check that the disk of %s is mounted at %s.", n.Title(), n.MetadataLogDir).
		Casef("If you are certain that %s has used this disk in this cluster", n.Title()).
		Thenf("Override the refusal of ensure, as described in 'kraftctl help %s'.", UnidentifiedLog.HelpTopic)

	// A token for a missing leader must not override the answer of a leader.
	coverage := string(n.Facts.LeaderComparison.Value.Coverage)
	return check.Hazard{Finding: f, Affected: []string{coverage}}
}

// foreignLogHazard refuses a log that has nothing in common with the leader's.
func foreignLogHazard(n *check.Node) check.Hazard {
	f := comparedLogFinding(n,
		"meta.properties is lost, and the metadata log on this disk is not that of the running cluster")
	f.Fix = finding.Forbidf(finding.Format(n.NodeID), "Do not format this disk, and do not write a meta.properties.").
		Thenf("Mount the correct disk at %s, or correct the path or the controller addresses in %s.",
			n.MetadataLogDir, n.SettingsLocation()).
		See(UnidentifiedLog.HelpTopic)
	return check.Hazard{Finding: f, Remedy: check.FixOnly}
}

// otherClusterIDHazard refuses to give the leader's history the ID of another cluster.
func otherClusterIDHazard(n *check.Node) check.Hazard {
	leaderID := n.Facts.LeaderComparison.Value.Leader.ClusterID
	f := comparedLogFinding(n, "the metadata log on this disk belongs to another cluster than the node would join")
	f = f.WithEvidence(fmt.Sprintf("the leader has cluster ID %s, but the new meta.properties would have %s",
		leaderID, n.MetadataDirectory().Meta.Value.ClusterID))
	f.Why = "The controllers would reject the node."
	f.Fix = finding.Fixf("Pass --cluster-id %s, or correct the disks and the controller addresses of %s.",
		leaderID, n.Title())
	return check.Hazard{Finding: f, Remedy: check.FixOnly}
}

// comparedLogFinding returns a finding whose evidence is the comparison with the leader, which must be known.
func comparedLogFinding(n *check.Node, headline string) finding.Finding {
	comparison := n.Facts.LeaderComparison.Value
	f := UnidentifiedLog.At(finding.Place{File: n.MetadataLogDir}, "%s", headline)
	return f.WithEvidence(comparison.Describe(advice.LeaderTitle(comparison)+" (the quorum leader)", "this disk"))
}
