// This file reports the old machine of a node that another machine has replaced.

package metadatalog

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// reportIfReplaced reports a node that must not be repaired or started, and returns whether it did.
func reportIfReplaced(p *check.Pass, n *check.Node) bool {
	signs := infer.GatherReplacementSigns(p, n)
	verdict, evidence := signs.Decide()
	if verdict == infer.DiskDisplaced {
		p.Hazard(displacedHazard(n, evidence))
		return true
	}
	if verdict != infer.DiskReplaced {
		// Only its address tells a dedicated controller from the other machines that have had its ID.
		hasRival := !n.IsBroker() && len(n.Log.Succession.Successors) > 0
		if !n.Facts.Config.Known() && infer.LeaderStatus(p, n) != nil &&
			(signs.MissedRecovery || signs.HasNewerAddress || hasRival) {
			p.Skip("whether another machine runs as "+n.Title(), "the node's configuration file is not on this machine")
		}
		if verdict == infer.DiskSuspect && !n.Facts.MayHaveOtherDirectories {
			warnOfReplacement(p, n, evidence)
		}
		return false
	}

	f := clusterrules.NodeReplaced.At(finding.Place{File: n.MetadataLogDir},
		"%s has been replaced, and must not run with these disks", n.Title())
	f = f.WithEvidence(evidence)
	f.NodeID = new(n.NodeID)
	f.Fix = finding.Forbidf(finding.Start(n.NodeID), "Do not start %s with these disks.", n.Title()).
		Thenf("On the old machine of %s, make sure that Kafka is stopped, and disable its service.", n.Title()).
		Thenf("Keep the old disks until you are sure that you need none of their records.").See("returned-nodes")
	p.Hazard(check.Hazard{Finding: f, Affected: []string{n.MetadataLogDir}})
	return true
}

// warnOfReplacement reports a suspicion, which does not block the start.
func warnOfReplacement(p *check.Pass, n *check.Node, evidence string) {
	f := clusterrules.NodeReplaced.At(finding.Place{File: n.MetadataLogDir}, "another machine may have replaced %s",
		n.Title())
	f = f.WithEvidence(evidence)
	f.Severity = finding.Warning
	f.NodeID = new(n.NodeID)
	f.Fix = finding.Forbidf(finding.Start(n.NodeID), "Do not start %s with these disks if it was replaced.", n.Title()).
		Thenf("Find out whether another machine has node.id=%d.", n.NodeID).
		Casef("If there is such a machine").
		Thenf("Stop Kafka on this machine, and disable its service. Then use only the other machine.").
		Casef("Otherwise").Thenf("Continue to use these disks, and ignore this warning.").
		See("returned-nodes")
	p.Report(f)
}

// displacedHazard describes a replacement whose ID is in use on the machine that it has replaced.
func displacedHazard(n *check.Node, evidence string) check.Hazard {
	f := clusterrules.NodeReplaced.At(finding.Place{File: n.MetadataLogDir},
		"the old machine of %s is running again, although this machine has replaced it", n.Title())
	f = f.WithEvidence(evidence)
	f.NodeID = new(n.NodeID)
	f.Fix = finding.Forbidf(finding.Start(n.NodeID), "Do not start %s while its old machine is running.", n.Title()).
		Thenf("On the old machine of %s, stop Kafka and disable its service.", n.Title()).
		Thenf("Run this command again. Keep the disks of both machines.").See("returned-nodes")
	return check.Hazard{Finding: f, Remedy: check.WaitOrOverride, Affected: []string{n.MetadataLogDir}}
}

// IsRetired reports whether h is about disks that must never run again, unlike a [displacedHazard].
func IsRetired(h check.Hazard) bool {
	return check.HasRule(h.Finding, clusterrules.NodeReplaced) && h.Remedy != check.WaitOrOverride
}

// ReplacedDisksGuard returns the guard that reduces a report that includes the disks of a replaced node to
// the findings about that fault, and those of the rules in keep. The other checks have counted those
// disks as a member, so their fixes would bring them back.
func ReplacedDisksGuard(keep ...*finding.Rule) *check.Check {
	return &check.Check{
		Subject: "the disks of replaced nodes",
		Cluster: func(p *check.Pass) { checkReplacedDisks(p, keep) },
	}
}

func checkReplacedDisks(p *check.Pass, keep []*finding.Rule) {
	if !slices.ContainsFunc(p.Hazards, IsRetired) {
		return
	}

	p.Withdraw(func(f finding.Finding) bool {
		isAboutReplacement := check.HasRule(f, clusterrules.NodeReplaced) && !clusterrules.IsSuspectedReplacement(f)
		return !isAboutReplacement && !check.HasRule(f, keep...)
	})
	p.WithdrawSkips()
	p.SkipWithFix("the rest of the cluster", "the arguments include the old disks of a replaced node",
		finding.Fixf("Run this command again with the replacement, and without the old disks."))
}
