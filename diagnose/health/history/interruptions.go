// This file reports the faults that a single look at a cluster misses, because the cluster
// recovers from them each time: repeated elections, fencings and ISR changes.

package history

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var repeatedElections = finding.Register(finding.Rule{
	Slug:      "repeated-elections",
	Severity:  finding.Warning,
	Impact:    finding.Degraded,
	IsSymptom: true,
	What: "The controllers held at least 4 elections in the last hour, and the latest was in the last 15 minutes. " +
		"An election that a restart of the active controller caused does not count. For files, the times are " +
		"measured from the end of the metadata log. The rule also reports a disk that has reached epoch 4 without " +
		"a leader or a metadata record.",
	Why: "Metadata cannot change during an election. The voters replace an active controller that does not " +
		"respond within controller.quorum.fetch.timeout.ms.",
	Fix: "Check the controllers for long garbage collection pauses, CPU throttling, a slow metadata disk and " +
		"packet loss.",
})

// InterruptionsCheck reports the interruptions that keep recurring.
var InterruptionsCheck = &check.Check{
	Subject: "repeated elections, fencing and ISR changes",
	Rules:   []*finding.Rule{repeatedElections, clusterrules.RepeatedFencing, clusterrules.RepeatedISRChanges},
	Needs:   facts.KindRecentChanges,
	Wants:   facts.KindLiveMetadata | facts.KindLeader,
	Cluster: checkInterruptions,
}

const (
	// maxQuietPeriod is how long after the last interruption a fault counts as over.
	maxQuietPeriod = 15 * time.Minute

	// The numbers of interruptions that are reported. An overloaded machine can cause one or two
	// while nodes start. The limit for elections is higher, because it counts all controllers.
	minElections           = 4
	minBrokerInterruptions = 3

	// maxListedBrokers limits the brokers that have a line of evidence in a finding.
	maxListedBrokers = 3
)

// A series is a list of interruptions of one kind, oldest first.
type series []timeline.Interruption

// isRecurring reports whether the series has at least minCount entries and has not ended by now.
func (s series) isRecurring(minCount int, now image.Timestamp) bool {
	return len(s) >= minCount && infer.TimeBetween(s[len(s)-1].Time, now) <= maxQuietPeriod
}

// period returns the time from the first entry to the last. The series must not be empty.
func (s series) period() time.Duration {
	return infer.TimeBetween(s[0].Time, s[len(s)-1].Time).Round(time.Second)
}

// byNode returns the IDs of the nodes in ascending order, and the series of each.
func (s series) byNode() ([]int32, map[int32]series) {
	groups := map[int32]series{}
	for _, interruption := range s {
		groups[interruption.Node] = append(groups[interruption.Node], interruption)
	}
	return sliceutil.SortedKeys(groups), groups
}

func checkInterruptions(p *check.Pass) {
	metadata, source := infer.LastKnownMetadata(p)
	if metadata == nil {
		return
	}

	if p.Cluster.LiveMetadata.Known() {
		p.MarkChecked(check.AreaEvents)
	}

	now := infer.PresentTime(p)
	recent := func(kind timeline.Kind) series {
		return sliceutil.Filter(p.Cluster.Recent.Value.Interruptions, func(i timeline.Interruption) bool {
			return i.Kind == kind && infer.TimeBetween(i.Time, now) <= timeline.FaultPeriod
		})
	}

	if f, found := electionsFinding(recent(timeline.ControllerElected), now, metadata, source); found {
		p.Report(withTimeouts(p, f, "controller.quorum.fetch.timeout.ms", "controller.quorum.election.timeout.ms"))
	}
	fencings := recent(timeline.BrokerFenced)
	if f, found := brokersFinding(clusterrules.RepeatedFencing, "was fenced", fencings, now, source); found {
		p.Report(withTimeouts(p, f, "broker.session.timeout.ms", "broker.heartbeat.interval.ms"))
	}
	shrinks := recent(timeline.ISRShrunk)
	if f, found := brokersFinding(clusterrules.RepeatedISRChanges, "left the ISR", shrinks, now, source); found {
		p.Report(withTimeouts(p, f, "replica.lag.time.max.ms", "replica.fetch.wait.max.ms"))
	}
}

// electionsFinding returns the finding for elections that keep recurring, or false.
func electionsFinding(
	elections series, now image.Timestamp, metadata *image.Image, source finding.Place,
) (finding.Finding, bool) {
	controllers, _ := elections.byNode()

	// Before metadata.version 3.7-IV0, the log does not show that a controller restarted, so
	// one election per controller may belong to a rolling restart.
	minCount := minElections
	if len(metadata.Controllers) == 0 {
		minCount += len(controllers)
	}
	if !elections.isRecurring(minCount, now) {
		return finding.Finding{}, false
	}

	f := repeatedElections.At(source, "the controllers held %d elections in %s", len(elections), elections.period())
	return f.WithEvidence(fmt.Sprintf("%s lost the leadership; the last election was at %s",
		text.Nodes("controller", controllers), elections[len(elections)-1].Time)), true
}

// brokersFinding returns one finding for all brokers whose interruptions keep recurring, or
// false if there are none. event completes "broker 1 …".
func brokersFinding(
	rule *finding.Rule, event string, interruptions series, now image.Timestamp, source finding.Place,
) (finding.Finding, bool) {
	brokers, byBroker := interruptions.byNode()
	brokers = sliceutil.Filter(brokers, func(id int32) bool {
		return byBroker[id].isRecurring(minBrokerInterruptions, now)
	})
	if len(brokers) == 0 {
		return finding.Finding{}, false
	}
	slices.SortStableFunc(brokers, func(a, b int32) int { return len(byBroker[b]) - len(byBroker[a]) })

	describe := func(id int32) string {
		return fmt.Sprintf("broker %d %s %d times in %s", id, event, len(byBroker[id]), byBroker[id].period())
	}
	worst := byBroker[brokers[0]]
	last := worst[len(worst)-1]

	circumstance := "without a restart"
	if rule == clusterrules.RepeatedFencing {
		circumstance = "without a controlled shutdown"
	}
	f := rule.At(source, "%s %s", describe(brokers[0]), circumstance)
	f.NodeID = &brokers[0]
	f.AddTopics(last.Topics...)
	lastTime := "the last time was at " + last.Time.String()
	if len(last.Topics) > 0 {
		lastTime += ", for topics including " + text.And(last.Topics)
	}
	f = f.WithEvidence(lastTime)

	listed := min(len(brokers), maxListedBrokers)
	for _, id := range brokers[1:listed] {
		f = f.WithEvidence(describe(id))
	}
	if omitted := len(brokers) - listed; omitted > 0 {
		f = f.WithEvidence("the same applies to " + text.Count(omitted, "more broker"))
	}
	return f, true
}

// withTimeouts adds the first explicit value of each key in the nodes' configuration files to the
// evidence of f. A timeout that is too short has the same effect as a slow node.
func withTimeouts(p *check.Pass, f finding.Finding, keys ...string) finding.Finding {
	for _, key := range keys {
		n, isSet := sliceutil.Find(check.Configured(p.GivenNodes), func(n *check.Node) bool { return n.IsSet(key) })
		if !isSet {
			continue
		}
		if value, isValid := n.Int(key); isValid {
			f = f.WithEvidence(fmt.Sprintf("%s sets %s=%d", n.Title(), key, value))
			f.Fix = f.Fix.Thenf("Check that %s suits the cluster.", key)
		}
	}
	return f
}
