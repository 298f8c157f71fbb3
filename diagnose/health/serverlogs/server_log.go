package serverlogs

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// ServerLogCheck reports the errors in the server log of a node that is not ready, and the
// recurring messages in the log of any node.
//
// Every error in a log that the user has passed is reported, as it is without the node's configuration.
// The state of the nodes can only lower its severity; see [logfindings.AsInformation].
var ServerLogCheck = &check.Check{
	Subject:  "the server log",
	Needs:    facts.KindServerLogs,
	EachNode: checkServerLog,
}

// UnattributedLogsCheck reports the errors in the server logs that belong to no known
// node.
var UnattributedLogsCheck = &check.Check{
	Subject: "the server logs",
	Rules:   []*finding.Rule{logfindings.RepeatedMessage, logfindings.LastingFault, logfindings.WritesNotReplicated},
	Needs:   facts.KindServerLogs,
	Cluster: checkUnattributedLogs,
}

func checkServerLog(p *check.Pass, n *check.Node) {
	wasQueried := n.Facts.Readiness.Known() || n.Facts.Readiness.Reason.Cause != facts.NotCollected
	log := n.Facts.ServerLog
	if log != nil && (log.IsArgument || !n.Facts.Ready) {
		logfindings.SkipOlderMessages(p, log)
	}

	switch {
	case log == nil:
		if wasQueried && !n.Facts.Ready {
			p.Skip("the server log of "+n.Title(),
				"the log file was not found; pass its path as an argument, for example /var/log/kafka/server.log")
		}
	case n.Facts.Ready:
		reportSurvivedErrors(p, log, n.Title())
		logfindings.ReportRecurringMessages(p, log, n.Title(), nil)
	case n.Facts.HasProcess, !infer.IsKnownStopped(n.Facts) && !hasFatalError(log):
		// A process in a container may be invisible.
		logfindings.ReportErrors(p, log, n.Title())
		logfindings.ReportRecurringMessages(p, log, n.Title(), log.Errors.Value)
	default:
		for _, f := range logfindings.OfErrors(p, clusterrules.NodeStopped, log, n.Title()) {
			p.Report(withStartIfOutdated(f, n))
		}
		logfindings.ReportRecurringMessages(p, log, n.Title(), log.Errors.Value)
	}
}

// reportSurvivedErrors reports the errors in the log of a ready node, if the user has passed that log.
// It leaves the errors that recur to [logfindings.ReportRecurringMessages].
func reportSurvivedErrors(p *check.Pass, log *facts.ServerLog, owner string) {
	if !log.IsArgument {
		return
	}
	for _, logged := range log.Errors.Value {
		recurring, recurs := sliceutil.Find(log.Recurring.Value, logged.IsSameMessage)
		if !recurs || logfindings.IsEffect(p, recurring, owner) {
			f := logfindings.New(clusterrules.ServerLogError, log, logged, owner)
			p.Report(logfindings.AsInformation(f, "The node is ready, so it may have recovered."))
		}
	}
}

// withStartIfOutdated advises a start before the fix of a logged error, unless that error has stopped
// the node with its present configuration. The fix could otherwise be applied to a fault that is gone,
// such as by stopping the process on a port that the node no longer uses.
func withStartIfOutdated(f finding.Finding, n *check.Node) finding.Finding {
	log := n.Facts.ServerLog
	isCurrent := hasFatalError(log) && !log.PredatesConfig
	if isCurrent || f.Severity == finding.Info || f.Prohibits(finding.Start(n.NodeID)) {
		return f
	}

	startFirst := check.WithProhibitions(advice.StartNodesFix("node", n.NodeID), f.Forbids)
	if log.PredatesConfig {
		f.Fix = startFirst.Casef("If the node stops again").Thenf("Run this check again.")
		return f.WithEvidence("the configuration file was changed after this message was logged")
	}
	f.Fix = startFirst.Casef("If the node logs this error again").Then(f.Fix)
	return f
}

func hasFatalError(log *facts.ServerLog) bool {
	return slices.ContainsFunc(log.Errors.Value, func(logged facts.LogError) bool { return !logged.NonFatal })
}

func checkUnattributedLogs(p *check.Pass) {
	for _, log := range p.Cluster.ServerLogs {
		if log.Errors.Known() {
			p.MarkChecked(check.AreaLogs)
		}
		logfindings.SkipOlderMessages(p, log)
		logfindings.ReportErrors(p, log, "")
		logfindings.ReportRecurringMessages(p, log, "", log.Errors.Value)
	}
}

// MergeLoggedWarnings keeps one finding for a fault that several nodes log, and adds the other
// logs to its evidence.
func MergeLoggedWarnings(findings []finding.Finding) []finding.Finding {
	var merged []finding.Finding
	otherLogs := map[int][]string{} // by the index in merged
	for _, f := range findings {
		isExplained := !f.IsSymptom || check.HasRule(f, logfindings.WritesNotReplicated)
		isMergeable := isExplained && check.HasRule(f, logfindings.RepeatedMessage, logfindings.LastingFault,
			logfindings.WritesNotReplicated)
		index := slices.IndexFunc(merged, func(first finding.Finding) bool {
			// The headlines name different nodes, so the explanation has to identify the fault.
			isSameFault := first.Rule == f.Rule && first.Why == f.Why && first.Fix.Equal(f.Fix)
			return isMergeable && isSameFault && first.Cluster == f.Cluster
		})
		switch {
		case index < 0:
			merged = append(merged, f)
		case f.File != merged[index].File:
			otherLogs[index] = append(otherLogs[index], f.File)
		}
	}

	for i, logs := range otherLogs {
		merged[i] = merged[i].WithEvidence("also in " + text.JoinFirstTen(logs))
	}
	return merged
}
