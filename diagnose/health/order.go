// This file defines the order of the findings in a report. It is fixed, and not a guess of which
// finding is the cause.

package health

import (
	"cmp"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/health/connections"
	"github.com/kraftctl/kraftctl/diagnose/health/coordinators"
	"github.com/kraftctl/kraftctl/diagnose/health/internal/logfindings"
	"github.com/kraftctl/kraftctl/diagnose/health/nodes"
	"github.com/kraftctl/kraftctl/diagnose/health/pods"
	"github.com/kraftctl/kraftctl/diagnose/health/settings"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// A rank is a section of a report. The faults of an earlier rank should be fixed first, because they
// can cause those of a later one.
type rank int

// The ranks, in order. They are documented in docs/reference/health.md.
const (
	rankErrors     rank = iota // recognized errors in files and logs
	rankNodes                  // nodes that are down or do not serve
	rankQuorum                 // the state of a quorum that has a leader
	rankPartitions             // the state of the partitions
	rankHistory                // past events, and the warnings in files and logs
	rankAdvice                 // findings that cannot explain why clients fail
)

// rankOf returns the rank of f. A rule that is not listed here is about files or logs.
func rankOf(f finding.Finding) rank {
	switch {
	case f.Impact == finding.MetadataLoss && f.Severity > finding.Info:
		// A repaired pod or service starts by itself, so even a suspicion must be read before any fix.
		return rankErrors
	case !f.IsFault():
		return rankAdvice

	case isAboutMissingLeader(f), check.HasRule(f, quorum.VoterBehind),
		check.HasRule(f, clusterrules.NodeDown, clusterrules.BrokerDown, nodes.BrokerUnregistered, nodes.BrokerBehind,
			clusterrules.NotReady, pods.PodNotReady),
		check.HasRule(f, connections.AdvertisedHostUnknown): // only a possible cause
		return rankNodes
	case check.HasRule(f, quorum.VoterRules...):
		return rankQuorum
	case check.HasRule(f, clusterrules.PartitionUnavailable, clusterrules.ReplicasNotInSync,
		logfindings.WritesNotReplicated, coordinators.HangingTransaction),
		check.HasRule(f, settings.InternalTopicRules...):
		return rankPartitions

	case f.Severity < finding.Error:
		return rankHistory
	case f.IsSymptom:
		return rankNodes // an unrecognized error in the log of a node
	default:
		return rankErrors
	}
}

// isAboutMissingLeader reports whether f is about a quorum without a leader. Such a finding includes the
// controllers that are down.
func isAboutMissingLeader(f finding.Finding) bool {
	return check.HasRule(f, clusterrules.ControllersUnavailable, clusterrules.NoLeader)
}

// warnsOfLoss reports whether f is about a start or another action that would lose data.
func warnsOfLoss(f finding.Finding) bool {
	return f.Impact == finding.Danger || f.Prohibits(finding.Start())
}

// isRecognizedError reports whether f names an error or a recurring message in a file or log, and has
// a fix for it.
func isRecognizedError(f finding.Finding) bool {
	return f.IsCause() && (rankOf(f) == rankErrors || check.HasRule(f, logfindings.Rules...))
}

// compare is the order of a report.
func (a causeAnalysis) compare(x, y finding.Finding) int {
	return cmp.Or(
		cmp.Compare(rankOf(x), rankOf(y)),
		sliceutil.CompareTrueFirst(x.Impact == finding.MetadataLoss, y.Impact == finding.MetadataLoss),
		cmp.Compare(y.Severity, x.Severity),
		sliceutil.CompareTrueFirst(warnsOfLoss(x), warnsOfLoss(y)),

		// A broker that starts without a quorum only waits.
		sliceutil.CompareTrueFirst(isAboutMissingLeader(x), isAboutMissingLeader(y)),
		sliceutil.CompareTrueFirst(x.IsCause(), y.IsCause()),
		sliceutil.CompareTrueFirst(a.isRejectedConfig(x), a.isRejectedConfig(y)),

		// An error in a server log may only be an effect of one in the files.
		sliceutil.CompareTrueFirst(!check.HasRule(x, logfindings.Rules...), !check.HasRule(y, logfindings.Rules...)),
		cmp.Compare(x.File, y.File),
		cmp.Compare(x.Rule, y.Rule),

		// Of two copies of a finding, the more precise one comes first.
		sliceutil.CompareTrueFirst(x.Line > 0, y.Line > 0),
		sliceutil.CompareTrueFirst(x.Excerpt != "", y.Excerpt != ""),
	)
}

// isRejectedConfig reports whether f is about a configuration file that Kafka rejects. Kafka
// does not touch a disk until it has accepted the file.
func (a causeAnalysis) isRejectedConfig(f finding.Finding) bool {
	owner := a.ownerOf(f)
	isRejected := owner != nil && owner.Config.Known() && owner.Config.Value.Refusal != nil
	return isRejected && f.File == owner.Settings().File
}
