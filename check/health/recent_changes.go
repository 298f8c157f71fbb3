package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/impact"
	"github.com/kraftctl/kraftctl/check/nodestate"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var suspectChange = finding.Register(finding.Rule{
	Slug:     "change-affects-brokers",
	Severity: finding.Error,
	What: "An ACL, a configuration or a credential that brokers depend on was changed. " +
		"Shortly afterwards, a broker was fenced or left the ISR of a partition. The change is still in effect.",
	Why: "The change may prevent the broker from replicating or from reaching the controllers. The timing " +
		"suggests this, but does not prove it.",
	Fix: "Revert the change, then run 'kraftctl doctor' again.",
})

var recentChangesCheck = &check.Check{
	Subject: "the recent changes",
	Rules:   []*finding.Rule{suspectChange, clientChange},
	Needs:   collect.KindRecentChanges,
	Wants:   collect.KindLiveMetadata | collect.KindLeader | collect.KindConfig,
	Optional: collect.KindMetadataLog | collect.KindServerLogs |
		nodestate.Kinds&^(collect.KindLiveMetadata|collect.KindLeader),
	Cluster: checkRecentChanges,
}

const (
	// maxSymptomDelay is how long a symptom may take to follow its cause. By default, a
	// replica leaves the ISR 30 to 45 seconds after the first write that it misses.
	maxSymptomDelay = 5 * time.Minute

	maxChangesPerFinding = 3

	// maxCauseLength keeps a headline that starts with "possible cause" within 100 characters.
	maxCauseLength = 83
)

// suspect is a change that directly precedes a degradation that it can cause.
type suspect struct {
	change      recentChange
	degradation timeline.Change // a broker was fenced or left an ISR
}

// checkRecentChanges attaches changes to the findings of the other checks, and reports the
// change that most likely caused a symptom.
func checkRecentChanges(p *check.Pass) {
	if !p.Cluster.Recent.Known() {
		if reason := p.Cluster.Recent.Reason; reason.Cause != collect.NotCollected {
			p.Skip("the recent changes", reason.String())
		}
		return
	}
	_, source := lastKnownMetadata(p)

	var causes []finding.Finding
	for i := range p.Findings {
		f := &p.Findings[i]
		if f.Changes == nil {
			f.Changes = relevantChanges(*f, brokerOf(p, *f), recentChanges(p))
		}
		if found := unreportedSuspectOf(p, *f); found != nil {
			cause := suspectFinding(found, source)
			cause.Severity = f.Severity
			causes = mergeCause(causes, cause)
		}
	}

	for _, cause := range causes {
		p.Report(cause)
	}
	reportClientChange(p, source)
}

// unreportedSuspectOf returns the change that may have caused a broker's problem. It returns
// nil if f is not such a problem, or if another finding already blames the change.
func unreportedSuspectOf(p *check.Pass, f finding.Finding) *suspect {
	broker := brokerOf(p, f)
	isSymptom := check.HasRule(f, ReplicasNotInSync, brokerDown, notReady) && f.Severity != finding.Info
	if broker == nil || !isSymptom {
		return nil
	}

	found := suspectFor(p, *broker)
	if found == nil || isReportedAsCause(p, found.change) {
		return nil
	}
	return found
}

// mergeCause adds cause to causes. If the same change is already listed for another broker,
// the existing finding gets the higher of the two severities instead.
func mergeCause(causes []finding.Finding, cause finding.Finding) []finding.Finding {
	index := slices.IndexFunc(causes, func(other finding.Finding) bool {
		return slices.Equal(other.Changes, cause.Changes)
	})
	if index < 0 {
		return append(causes, cause)
	}
	causes[index].Severity = max(causes[index].Severity, cause.Severity)
	return causes
}

// brokerOf returns the ID of the node that a finding is about, or nil.
func brokerOf(p *check.Pass, f finding.Finding) *int32 {
	if f.NodeID != nil {
		return f.NodeID
	}
	for _, n := range check.Configured(p.AllNodes) {
		if n.Facts.Owns(f.File) {
			return &n.NodeID
		}
	}
	return nil
}

// mayBeAtFault reports whether a change is still in effect, and is not itself the revert of
// an earlier change.
func (c *recentChange) mayBeAtFault() bool {
	return !c.summary.Superseded && !c.restoresValue
}

// relevantChanges returns the newest changes that are in effect and concern a finding.
func relevantChanges(f finding.Finding, broker *int32, changes []recentChange) []finding.Change {
	var relevant []finding.Change
	for _, change := range changes {
		isOtherBroker := broker != nil && len(change.Nodes) > 0 && !slices.Contains(change.Nodes, *broker)
		if change.mayBeAtFault() && !isOtherBroker && canCause(change, f) {
			relevant = append(relevant, change.summary)
		}

		// A throttle consists of several changes, and the finding's fix already lifts it.
		if len(relevant) == maxChangesPerFinding || len(relevant) > 0 && f.Key == throttleKey {
			break
		}
	}
	return relevant
}

// isReplicationFault reports whether f is about replicas that are unavailable or do not catch up.
func isReplicationFault(f finding.Finding) bool {
	return check.HasRule(f, ReplicasNotInSync, repeatedISRChanges, partitionUnavailable, stalledReassignment)
}

// isBrokerFault reports whether f is about a broker that does not work, or about its replicas.
func isBrokerFault(f finding.Finding) bool {
	return isReplicationFault(f) || check.HasRule(f, nodeDown, brokerDown, brokerBehind, notReady, nodeLog,
		advertisedAddress, leaderUnreachable, repeatedLogMessage, loggedFault, writesNotReplicated)
}

// canCause reports whether a change that is in effect can lead to a finding.
func canCause(change recentChange, f finding.Finding) bool {
	if f.Key != "" && f.Key == change.Edit.Key {
		return true
	}

	switch change.Kind {
	case timeline.BrokerUnregistered:
		return isBrokerFault(f) || check.HasRule(f, brokerUnregistered)
	case timeline.BrokerRegistered:
		dependsOnEndpoints := isBrokerFault(f) || check.HasRule(f, advertisedHostUnknown)
		return dependsOnEndpoints && change.summary.Risk != ""
	case timeline.VoterAdded, timeline.VoterRemoved:
		return check.HasRule(f, quorumRules...) || check.HasRule(f, notReady)
	case timeline.ReassignmentBegun, timeline.ReassignmentEnded, timeline.ReassignmentCancelled:
		return isReplicationFault(f) && change.appliesToTopicOf(f)
	default:
		return canSettingCause(change, f)
	}
}

// canSettingCause is like canCause for the remaining kinds of changes, such as those of
// configurations, ACLs and credentials.
func canSettingCause(change recentChange, f finding.Finding) bool {
	switch key := change.Edit.Key; {
	case key == impact.MinISR:
		return check.HasRule(f, partitionUnavailable, ReplicasNotInSync, brokerDown, nodeLog, writesNotReplicated) &&
			change.appliesToTopicOf(f)
	case strings.Contains(key, "replication.throttled"):
		return isReplicationFault(f) && change.appliesToTopicOf(f) && change.Edit.After != nil
	case check.HasRule(f, start.Certificate):
		return strings.Contains(key, "ssl.")
	case check.HasRule(f, nodeStopped, podFailed, podNotReady):
		// A broker applies its dynamic configurations when it starts.
		return change.Kind == timeline.ConfigChanged && canBreakBrokers(change)
	default:
		return isBrokerFault(f) && canBreakBrokers(change)
	}
}

// appliesToTopicOf reports whether a change applies to one of the topics of a finding. A change
// that names no topic applies to all of them.
func (c *recentChange) appliesToTopicOf(f finding.Finding) bool {
	isAffected := func(topic string) bool { return slices.Contains(f.Topics, topic) }
	return len(c.Topics) == 0 || slices.ContainsFunc(c.Topics, isAffected)
}

// isReportedAsCause reports whether an earlier finding already blames a change.
func isReportedAsCause(p *check.Pass, change recentChange) bool {
	return slices.ContainsFunc(p.Findings, func(f finding.Finding) bool {
		isAboutChange := check.HasRule(f, blockingValue) && slices.Contains(f.Changes, change.summary)
		isAboutACLs := check.HasRule(f, brokersLockedOut) && change.Edit.ACL != nil
		return isAboutChange || isAboutACLs
	})
}

// suspectFor returns the change that directly precedes the last degradation of a broker, or nil.
func suspectFor(p *check.Pass, broker int32) *suspect {
	if !p.Cluster.Recent.Known() {
		return nil
	}

	// A change in the metadata cannot explain a broker whose process has stopped.
	if hasStopped(p, broker) {
		return nil
	}

	changes := recentChanges(p)
	if deniesByDefault(p) {
		changes = sliceutil.Reject(changes, func(change recentChange) bool {
			return change.isFirstACL && change.Edit.ACL.Permission == "ALLOW"
		})
	}
	return findSuspect(broker, changes, p.Cluster.Recent.Value.Degradations)
}

// deniesByDefault reports whether the known configurations all deny access to a resource without
// ACLs. The first ALLOW rule on a resource then takes no permission away.
func deniesByDefault(p *check.Pass) bool {
	const key = "allow.everyone.if.no.acl.found"
	nodes := check.Configured(p.AllNodes)
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, func(n *check.Node) bool {
		value, _ := n.ExplicitValue(key)
		return !n.UsesStandardAuthorizer() || n.Unresolved(key) || strings.EqualFold(strings.TrimSpace(value), "true")
	})
}

// findSuspect returns the change that most likely caused the last degradation of a broker,
// or nil. changes are sorted newest first, and degradations oldest first.
func findSuspect(broker int32, changes []recentChange, degradations []timeline.Change) *suspect {
	brokerDegradations := sliceutil.Filter(degradations, func(degradation timeline.Change) bool {
		return slices.Contains(degradation.Nodes, broker)
	})
	if len(brokerDegradations) == 0 {
		return nil
	}
	last := brokerDegradations[len(brokerDegradations)-1]

	for _, change := range changes {
		precedes := change.Offset < last.Offset && timeBetween(change.Time, last.Time) <= maxSymptomDelay
		if !precedes || !change.mayBeAtFault() || !canBreakBrokers(change) {
			continue
		}

		// A fenced broker has stopped its heartbeats, and usually it has simply died. Of
		// all changes, only a loss of permissions stops them while the broker is running.
		wasFenced := slices.ContainsFunc(brokerDegradations, func(degradation timeline.Change) bool {
			return degradation.Kind == timeline.BrokerFenced && degradation.Offset > change.Offset
		})
		if !wasFenced || change.Edit.ACL != nil {
			return &suspect{change: change, degradation: last}
		}
	}
	return nil
}

// replicationKeyParts are found in the names of the configurations that replication depends on.
var replicationKeyParts = []string{
	"listener", "ssl.", "sasl.", "principal", "connection", "socket", "threads", "fetch", "max.message", "message.max",
}

// canBreakBrokers reports whether a change can keep a running broker from replicating or
// from sending heartbeats. A replication throttle cannot, because it does not apply to
// replicas that are in sync.
func canBreakBrokers(change recentChange) bool {
	edit := change.Edit
	switch change.Kind {
	case timeline.ACLAdded, timeline.ACLRemoved:
		isClusterACL := edit.ACL != nil && edit.ACL.ResourceType == "CLUSTER"
		if !isClusterACL || change.summary.Risk == "" {
			return false
		}
		// An added ALLOW rule has a risk only if it is the first ACL on the resource.
		isFirstACL := change.Kind == timeline.ACLAdded && edit.ACL.Permission == "ALLOW"
		return isFirstACL || start.CoversClusterAction(edit.ACL)
	case timeline.UserChanged:
		return change.summary.Risk != ""
	case timeline.ConfigChanged:
		if edit.Resource.Type != image.BrokerConfig {
			return false
		}
		isRaisedLimit := limitOf(edit.Key) != nil && change.summary.Risk == ""
		isInKey := func(part string) bool { return strings.Contains(edit.Key, part) }
		return !isRaisedLimit && slices.ContainsFunc(replicationKeyParts, isInKey)
	default:
		return false
	}
}

// suspectFinding reports a change as the possible cause of a degradation.
func suspectFinding(found *suspect, source finding.Place) finding.Finding {
	summary := found.change.summary
	delay := timeBetween(found.change.Time, found.degradation.Time).Round(time.Second)

	f := suspectChange.At(source, "possible cause: %s", text.Truncate(summary.Text, maxCauseLength))
	f = f.WithEvidence(fmt.Sprintf("%s after this change, %s", delay, found.degradation.Text))
	if acl := found.change.Edit.ACL; found.change.isFirstACL && acl.Permission == "ALLOW" {
		f = f.WithEvidence("the cluster resource had no ACL before this change, so brokers that relied on " +
			"allow.everyone.if.no.acl.found have lost access to it")
	}
	f.Changes = []finding.Change{summary}
	if revert := found.change.revert; !revert.IsZero() {
		f.Fix = finding.Advice("Revert the change.").Run(revert)
	}
	return f
}
