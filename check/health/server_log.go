package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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

var repeatedLogMessage = finding.Register(finding.Rule{
	Slug:     "repeated-log-message",
	Severity: finding.Warning,
	What: "A running node keeps logging the same error, warning or failed authentication, even if the node is " +
		"ready. Failed connections to another node count only after 5 minutes, because restarts also cause them.",
	Why: "Kafka retries after most faults, so a message that keeps recurring shows a fault that does not go away.",
	Fix: "Pass the message to 'kraftctl explain' to see its cause and fix.",
})

// unknownMessage is the explanation of a logged message that is not in the catalog of explain.
const unknownMessage = "kraftctl does not recognize this message."

func init() {
	register(check.Check{
		Subject:  "the server log",
		Needs:    collect.KindServerLogs,
		Optional: collect.KindReadiness,
		EachNode: checkServerLog,
	})
	register(check.Check{
		Subject: "the server logs",
		Rules:   []*finding.Rule{repeatedLogMessage},
		Needs:   collect.KindServerLogs,
		Cluster: checkUnattributedLogs,
	})
}

// checkServerLog reports the errors in the server log of a node that is not ready, and the
// recurring messages in the log of any running node.
func checkServerLog(p *check.Pass, n *check.Node) {
	wasQueried := n.Facts.Readiness.Known() || n.Facts.Readiness.Reason.Cause != collect.NotCollected
	log := n.Facts.ServerLog

	switch {
	case !wasQueried:
	case n.Facts.Ready:
		// A ready node has survived the errors in its log, unless they recur.
		if log != nil {
			reportRecurringMessages(p, log, n.Title(), nil)
		}
	case log == nil:
		p.Skip("the server log of "+n.Title(),
			"the log file was not found; pass its path as an argument, for example /var/log/kafka/server.log")
	case n.Facts.HasProcess:
		reportLogErrors(p, nodeLog, log, n.Title())
		reportRecurringMessages(p, log, n.Title(), log.Errors.Value)
	default:
		reportLogErrors(p, nodeStopped, log, n.Title())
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
		reportRecurringMessages(p, log, "", log.Errors.Value)
	}
}

// reportLogErrors reports the errors in a log. owner is empty if the node is unknown.
func reportLogErrors(p *check.Pass, rule *finding.Rule, log *collect.ServerLog, owner string) {
	if !log.Errors.Known() && log.Errors.Reason.Cause != collect.NotCollected {
		p.Skip(log.Path, log.Errors.Reason.String())
	}

	for _, logged := range log.Errors.Value {
		f := rule.At(finding.Place{File: log.Path}, "%s reports a problem", logName(logged, owner))
		f = explainLogged(f, logged)
		if rule == nodeStopped && logged.NonFatal {
			f.Why = whyNoFatalError(logged)
		}
		if logged.Harmless {
			f.Severity = finding.Warning
		}
		if recurring, found := sliceutil.Find(log.Recurring.Value, isSameMessageAs(logged)); found {
			f = f.WithEvidence("the message appears " + describeRepetition(recurring))
		}
		p.Report(f)
	}
}

// reportRecurringMessages reports the messages that recur in a log, except those among the
// errors that are already reported. owner is empty if the node is unknown.
func reportRecurringMessages(p *check.Pass, log *collect.ServerLog, owner string, reported []collect.LogError) {
	if !log.Recurring.Known() {
		if reason := log.Recurring.Reason; reason.Cause != collect.NotCollected {
			p.Skip(log.Path, reason.String())
		}
		return
	}
	p.MarkChecked(check.AreaLogs)

	for _, recurring := range log.Recurring.Value {
		if slices.ContainsFunc(reported, isSameMessageAs(recurring)) {
			continue
		}
		f := repeatedLogMessage.At(finding.Place{File: log.Path}, "%s has the same message %s",
			logName(recurring, owner), describeRepetition(recurring))
		p.Report(explainLogged(f, recurring))
	}
}

// explainLogged adds a logged message, its cause and its fix to f.
func explainLogged(f finding.Finding, logged collect.LogError) finding.Finding {
	f.Why = cmp.Or(logged.Cause, unknownMessage)
	f.Fix = finding.Advice(cmp.Or(logged.Fix, "Read the lines that precede this message in the server log."))
	f = f.WithEvidence(logged.Message)
	if logged.Exit != "" {
		f = f.WithEvidence("the node then exited with: " + logged.Exit)
	}
	return f
}

// logName returns a phrase such as "the server log of node 1". owner may be empty.
func logName(logged collect.LogError, owner string) string {
	if source := cmp.Or(logged.Source, owner); source != "" {
		return "the server log of " + source
	}
	return "the server log"
}

// describeRepetition returns a phrase such as "65 times in 2m8s".
func describeRepetition(recurring collect.LogError) string {
	return fmt.Sprintf("%d times in %s", recurring.Count, time.Duration(recurring.Seconds)*time.Second)
}

// isSameMessageAs returns a test for whether a message is from the same node as logged, and has
// the same explanation. Messages without an explanation count as the same.
func isSameMessageAs(logged collect.LogError) func(collect.LogError) bool {
	return func(other collect.LogError) bool { return other.Source == logged.Source && other.Cause == logged.Cause }
}

// whyNoFatalError explains the last error of a node that stopped without a fatal error.
func whyNoFatalError(logged collect.LogError) string {
	why := "The log does not show that this error stopped the node. The process may have been stopped or killed."
	if logged.Cause != "" {
		why += " Possible cause: " + logged.Cause
	}
	return why
}
