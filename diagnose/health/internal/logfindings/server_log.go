package logfindings

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/conditions"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// RepeatedMessage is the rule for a message that a running node keeps logging.
var RepeatedMessage = finding.Register(finding.Rule{
	Slug:     "repeated-log-message",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			clusterrules.ControllersUnavailable, clusterrules.StaleLeader, clusterrules.NoVoters,
			clusterrules.NoLeader, clusterrules.MetadataLost,
		},
		OnNode:   []*finding.Rule{clusterrules.NodeStopped, clusterrules.ServerLogError},
		AnyError: finding.OfSameNode,
	},
	What: "A running node keeps logging the same error, warning or failed authentication, even if the node is " +
		"ready. Failed connections to another node count only after 5 minutes, because restarts also cause them. " +
		"The logins and requests that a node refuses are informational while the cluster is healthy.",
	Why: "Kafka retries after most faults, so a message that keeps recurring shows a fault that does not go away.",
	Fix: "Pass the message to 'kraftctl explain' to see its cause and fix.",
})

// LastingFault is the rule for a logged fault whose effect remains.
var LastingFault = finding.Register(finding.Rule{
	Slug:     "server-log-lasting-fault",
	Severity: finding.Warning,
	Impact:   finding.Degraded,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			clusterrules.ControllersUnavailable, clusterrules.StaleLeader, clusterrules.NoVoters, clusterrules.NoLeader,
		},
		OnNode:   []*finding.Rule{clusterrules.NodeStopped, clusterrules.ServerLogError},
		AnyError: finding.OfSameNode,
	},
	What: "A running node has logged a fault whose effect remains: it ran out of memory, its log cleaner or a " +
		"group coordinator failed, retention deleted new records because of their timestamps, or a broker in a pod " +
		"marked replicas as stray.",
	Why: "The node looks healthy, but has lost records or has stopped some of its work.",
	Fix: "Pass the message to 'kraftctl explain' to see its cause and fix.",
})

// WritesNotReplicated is the rule for logged writes that failed for lack of replicas.
var WritesNotReplicated = finding.Register(finding.Rule{
	Slug:      "writes-not-replicated",
	Severity:  finding.Warning,
	Impact:    finding.Degraded,
	IsSymptom: true,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{
			clusterrules.NodeDown, clusterrules.BrokerDown, clusterrules.NotReady, clusterrules.ReplicasNotInSync,
			clusterrules.PartitionUnavailable,
			clusterrules.RepeatedFencing, clusterrules.RepeatedISRChanges,
		},
		AnyError: finding.OfSameNode,
	},
	What: "A server log shows writes that failed because the partition's other replicas were down or slow.",
	Why:  "Producers with acks=all and consumers that commit offsets receive errors.",
	Fix:  "Run 'kraftctl doctor' on the running cluster to find the brokers that are down or out of sync.",
})

// Rules are the rules whose findings quote a logged message, and explain it in their Why.
var Rules = []*finding.Rule{
	clusterrules.NodeStopped, clusterrules.ServerLogError, RepeatedMessage, LastingFault,
	WritesNotReplicated,
}

// unknownMessage is the explanation of a logged message that is not in the catalog of explain.
const unknownMessage = "kraftctl does not recognize this message."

// AsInformation lowers the severity of a finding about a logged message, and puts the reason
// before its explanation.
func AsInformation(f finding.Finding, reason string) finding.Finding {
	f.Severity = finding.Info
	f.Why = reason + " " + f.Why
	return f
}

// ReportErrors reports the errors in a log. owner is empty if the node is unknown.
func ReportErrors(p *check.Pass, log *facts.ServerLog, owner string) {
	for _, f := range OfErrors(p, clusterrules.ServerLogError, log, owner) {
		p.Report(f)
	}
}

// OfErrors returns a finding of rule for each error in a log. A mere effect is informational,
// and is left out unless the user has passed the log.
func OfErrors(p *check.Pass, rule *finding.Rule, log *facts.ServerLog, owner string) []finding.Finding {
	if !log.Errors.Known() && log.Errors.Reason.Cause != facts.NotCollected {
		p.SkipUnknown(log.Path, log.Errors.Reason)
	}

	var findings []finding.Finding
	for _, logged := range log.Errors.Value {
		if IsEffect(p, logged, owner) {
			if log.IsArgument {
				f := New(clusterrules.ServerLogError, log, logged, owner)
				findings = append(findings, AsInformation(f, "The message may only show that another node is down."))
			}
			continue
		}

		var f finding.Finding
		switch {
		case rule == clusterrules.ServerLogError && logged.NonFatal && logged.LacksReplicas:
			f = failedWritesFinding(log, logged, owner)
		case rule == clusterrules.NodeStopped && logged.NonFatal:
			f = rule.At(finding.Place{File: log.Path}, "%s has stopped without logging a fatal error", owner)
			f = Explain(f, logged)
			f.Why = WhyNoFatalError
			f.IsSymptom = false
		default:
			f = New(rule, log, logged, owner)
		}
		switch {
		case logged.IsSymptom:
			f.Severity = finding.Warning
			f.IsSymptom = true
		case logged.Harmless:
			f.Severity = finding.Warning
		}
		if recurring, found := sliceutil.Find(log.Recurring.Value, logged.IsSameMessage); found && recurring.Count > 0 {
			f = f.WithEvidence("the message appears " + describeRepetition(recurring))
		}
		findings = append(findings, excuseRefusedClient(p, f, logged))
	}
	return findings
}

// IsEffect reports whether a logged message merely follows from a fault that has its own finding:
// a known node has lost its quorum leader, or the message is about a node that is down or that
// kraftctl cannot reach either. If that node could not be queried, it is listed as not checked.
func IsEffect(p *check.Pass, logged facts.LogError, owner string) bool {
	if logged.IsSymptom && owner != "" {
		return true
	}
	if logged.PeerID == nil || !logged.NonFatal {
		return false
	}

	peer := p.LocalNode(*logged.PeerID)
	isPeerStopped := peer != nil && infer.IsKnownStopped(peer.Facts)
	if isPeerStopped || infer.NodeStates(p).Node(*logged.PeerID).State == nodestate.Down {
		return true
	}
	if isSilentVoter(p, *logged.PeerID) {
		return true
	}
	if peer != nil && !peer.Facts.Readiness.Known() && peer.Facts.Readiness.Reason.Cause != facts.NotCollected {
		p.SkipUnknown("whether "+peer.Title()+" is running", peer.Facts.Readiness.Reason)
	}
	return false
}

// isSilentVoter reports whether a query has found no leader, and has had no answer from the static
// voter with the given ID. The finding about the missing leader then has the same failure.
func isSilentVoter(p *check.Pass, id int32) bool {
	return slices.ContainsFunc(p.Cluster.Quorums, func(query *facts.QuorumQuery) bool {
		n := infer.NodeOfQuery(p, query)
		if n == nil || query.Status.Reason.Cause != facts.NoLeader {
			return false
		}
		return slices.ContainsFunc(n.Voters, func(voter config.Voter) bool {
			return voter.ID == id && slices.Contains(query.SilentServers, voter.HostPort.String())
		})
	})
}

// ReportRecurringMessages reports the messages that recur in a log, except those among the
// errors that are already reported. owner is empty if the node is unknown.
func ReportRecurringMessages(p *check.Pass, log *facts.ServerLog, owner string, reported []facts.LogError) {
	if !log.Recurring.Known() {
		if reason := log.Recurring.Reason; reason.Cause != facts.NotCollected {
			p.SkipUnknown(log.Path, reason)
		}
		return
	}
	p.MarkChecked(check.AreaLogs)

	reported = sliceutil.Reject(reported, func(logged facts.LogError) bool { return IsEffect(p, logged, owner) })
	for _, recurring := range log.Recurring.Value {
		if slices.ContainsFunc(reported, recurring.IsSameMessage) || IsEffect(p, recurring, owner) {
			continue
		}

		var f finding.Finding
		switch {
		case recurring.Count == 0:
			f = New(LastingFault, log, recurring, owner)
		case recurring.LacksReplicas:
			f = failedWritesFinding(log, recurring, owner)
			f.Message += " " + describeRepetition(recurring)
		case recurring.Headline == "":
			f = RepeatedMessage.At(finding.Place{File: log.Path}, "%s has the same message %s",
				logName(recurring, owner), describeRepetition(recurring))
			f = Explain(f, recurring)
			if f.IsSymptom {
				f.Impact = finding.Latent // many healthy nodes keep logging some warning
			}
		default:
			f = New(RepeatedMessage, log, recurring, owner).
				WithEvidence("the message appears " + describeRepetition(recurring))
		}
		p.Report(excuseRefusedClient(p, f, recurring))
	}
	for _, companion := range log.Companions {
		ReportRecurringMessages(p, companion, owner, nil)
	}
}

// New returns a finding whose headline names the fault behind a logged message. owner is
// empty if the node is unknown.
func New(rule *finding.Rule, log *facts.ServerLog, logged facts.LogError, owner string) finding.Finding {
	place := finding.Place{File: log.Path}
	if logged.Headline == "" {
		return Explain(rule.At(place, "%s has an unrecognized error", logName(logged, owner)), logged)
	}

	f := Explain(rule.At(place, "%s", logged.Headline), logged)
	if source := cmp.Or(logged.Source, owner); source != "" {
		f.Message = source + ": " + f.Message
	}
	f.Why = cmp.Or(logged.Details, rule.Why)
	f.IsSymptom = rule.IsSymptom
	return f
}

// failedWritesFinding returns the finding for a message about writes that were not replicated.
func failedWritesFinding(log *facts.ServerLog, logged facts.LogError, owner string) finding.Finding {
	f := WritesNotReplicated.At(finding.Place{File: log.Path}, "%s reports failed writes", logName(logged, owner))
	return Explain(f, logged)
}

// excuseRefusedClient makes the finding about a refused login or request informational if the cluster is
// healthy. The nodes evidently accept each other, and kraftctl itself is refused whenever its user may
// only read.
func excuseRefusedClient(p *check.Pass, f finding.Finding, logged facts.LogError) finding.Finding {
	if !logged.IsRefusedClient || !conditions.IsHealthy(p) {
		return f
	}
	return AsInformation(f, "Any client can cause this message, including kraftctl.")
}

// Explain adds a logged message, its cause and its fix to f.
func Explain(f finding.Finding, logged facts.LogError) finding.Finding {
	f.Why = cmp.Or(logged.Cause, unknownMessage)
	if logged.Cause == "" {
		f.IsSymptom = true
	}
	f.Fix = logged.Fix.Or(finding.Advice("Read the lines that precede this message in the server log."))
	f = f.WithEvidence(logged.Message)
	if !strings.Contains(logged.Message, logged.Time) {
		f = f.WithEvidence("logged at " + logged.Time)
	}
	if logged.Exit != "" {
		f = f.WithEvidence("the node then exited with: " + logged.Exit)
	}
	return f
}

// logName returns a phrase such as "the server log of node 1". owner may be empty.
func logName(logged facts.LogError, owner string) string {
	if source := cmp.Or(logged.Source, owner); source != "" {
		return "the server log of " + source
	}
	return "the server log"
}

// describeRepetition returns a phrase such as "65 times in 2m8s".
func describeRepetition(recurring facts.LogError) string {
	return fmt.Sprintf("%d times in %s", recurring.Count, time.Duration(max(1, recurring.Seconds))*time.Second)
}

// WhyNoFatalError explains the last error of a node that stopped without a fatal error.
const WhyNoFatalError = "The log does not show that this error stopped the node. The process may have been " +
	"stopped or killed."

// SkipOlderMessages lists the start of a long log as not checked.
func SkipOlderMessages(p *check.Pass, log *facts.ServerLog) {
	if log.IsCut {
		p.Skip("the older messages in "+log.Path,
			"only the end of a long log is searched (8 MiB of a file); save an earlier part as a separate file")
	}
}
