package nodes

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// ReadinessCheck reports a node that is not ready, or rejects its own credentials.
var ReadinessCheck = &check.Check{
	Subject:  "the readiness",
	Needs:    facts.KindReadiness,
	EachNode: checkReadiness,
}

func checkReadiness(p *check.Pass, n *check.Node) {
	p.MarkChecked(check.AreaNodes)
	if n.Facts.Ready || infer.IsKnownStopped(n.Facts) || infer.NodeStates(p).Node(n.NodeID).RunsWithoutServing {
		return // see checkDownNodes, and reportBrokerStates for a fenced broker that is running
	}

	readiness := n.Facts.Readiness.Value
	var f finding.Finding
	switch {
	case readiness.LoginError != "":
		f = clusterrules.NotReady.At(n.Place("sasl.jaas.config", "listeners"),
			"%s rejects the credentials in its own configuration", n.Title())
		f = f.WithEvidence(readiness.LoginError)
		f.Key = "sasl.jaas.config"
		f.IsSymptom = false
		f.Fix = finding.Fixf("Correct the credentials in sasl.jaas.config or in the JAAS file. "+
			"They must belong to a user that the listener of %s accepts.", n.Title())
	default:
		f = clusterrules.NotReady.At(n.Place(), "%s is not ready", n.Title())
		f.Fix = finding.Fixf("Unless %s has just started, check its server log for errors.", n.Title())
		if !n.Facts.HasProcess {
			f.Fix = f.Fix.Thenf("If the node is not running, use 'ss -ltnp' to find the process that holds its port.")
		}
		f.Fix = f.Fix.Thenf("If the node hangs, restart it.").Does(finding.Restart(n.NodeID)).
			Thenf("Check again.").Run(finding.NewCommand("kraftctl", "ready", "-c", n.File))
	}

	f = f.WithEvidence(describeUnreadyRoles(n)...)
	if f.IsSymptom && !p.Census.LacksLeader { // otherwise, controllers.reportMissingLeader quotes the log
		f = f.WithEvidence(logfindings.DescribeActivity(n)...)
	}
	p.Report(f)
}

// describeUnreadyRoles returns a line of evidence for each role of a node that is not ready.
func describeUnreadyRoles(n *check.Node) []string {
	var lines []string
	for _, role := range n.Facts.Readiness.Value.UnreadyRoles {
		lines = append(lines, role.Role+" role: "+role.Reason)
	}
	return lines
}
