package health

import (
	"cmp"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

var nodeStopped = finding.Register(finding.Rule{
	Slug:     "node-stopped",
	Severity: finding.Error,
	What:     "A node is not running, and its server log ends with an error.",
	Why:      "The last errors in the server log usually show why the node stopped.",
	Fix:      "Pass the error message to 'kraftctl explain' to see its cause and fix.",
})

var nodeLog = finding.Register(finding.Rule{
	Slug:     "node-log",
	Severity: finding.Error,
	What: "A server log contains an error. 'kraftctl doctor' reads the logs that you pass to it, and the " +
		"logs of running nodes that are not ready or not in sync.",
	Why: "The error usually shows why the node is not working.",
	Fix: "Pass the error message to 'kraftctl explain' to see its cause and fix.",
})

func init() {
	register(check.Check{
		Subject:  "the server log",
		Needs:    collect.KindServerLogs,
		Optional: collect.KindReadiness,
		EachNode: checkServerLog,
	})
	register(check.Check{
		Subject: "the server logs",
		Needs:   collect.KindServerLogs,
		Cluster: checkUnattributedLogs,
	})
}

// checkServerLog reports the errors in the server log of a node that is not ready.
func checkServerLog(p *check.Pass, n *check.Node) {
	wasQueried := n.Facts.Readiness.Known() || n.Facts.Readiness.Reason.Cause != collect.NotCollected

	// A ready node has survived the errors in its log.
	if n.Facts.Ready || !wasQueried {
		return
	}

	switch {
	case n.Facts.ServerLog == nil:
		p.Skip("the server log of "+n.Title(),
			"the log file was not found; pass its path as an argument, for example /var/log/kafka/server.log")
	case n.Facts.HasProcess:
		reportLogErrors(p, nodeLog, n.Facts.ServerLog, n.Title())
	default:
		reportLogErrors(p, nodeStopped, n.Facts.ServerLog, n.Title())
	}
}

// checkUnattributedLogs reports the errors in the server logs that belong to no known
// node.
func checkUnattributedLogs(p *check.Pass) {
	for _, log := range p.Cluster.ServerLogs {
		if log.Errors.Known() {
			p.MarkChecked(check.AreaLogs)
		}
		reportLogErrors(p, nodeLog, log, "")
	}
}

// reportLogErrors reports the errors in a log. owner is empty if the node is unknown.
func reportLogErrors(p *check.Pass, rule *finding.Rule, log *collect.ServerLog, owner string) {
	if !log.Errors.Known() && log.Errors.Reason.Cause != collect.NotCollected {
		p.Skip(log.Path, log.Errors.Reason.String())
	}

	for _, logged := range log.Errors.Value {
		subject := "the server log"
		if source := cmp.Or(logged.Source, owner); source != "" {
			subject += " of " + source
		}
		f := rule.At(finding.Place{File: log.Path}, "%s reports a problem", subject)
		f.Why = cmp.Or(logged.Cause, "kraftctl does not recognize this message.")
		f.Fix = finding.Advice(cmp.Or(logged.Fix, "Read the lines that precede this message in the server log."))
		if rule == nodeStopped && logged.NonFatal {
			f.Why = whyNoFatalError(logged)
		}
		if logged.Harmless && logged.Cause == "" {
			f.Severity = finding.Warning
		}
		p.Report(f.WithEvidence(logged.Message))
	}
}

// whyNoFatalError explains the last error of a node that stopped without a fatal error.
func whyNoFatalError(logged collect.LogError) string {
	why := "The log does not show that this error stopped the node. The process may have been stopped or killed."
	if logged.Cause != "" {
		why += " Possible cause: " + logged.Cause
	}
	return why
}
