package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/impact"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var blockingValue = finding.Register(finding.Rule{
	Slug:     "value-blocks-clients",
	Severity: finding.Error,
	Impact:   finding.Outage,
	// A missing leader must remain a finding of its own, although a connection limit can cause it.
	Effects: finding.Effects{NotOfItsNode: true},
	What: "A config or a quota of a running cluster is so low that clients cannot work normally, such as " +
		"message.max.bytes=10. If some clients may still work, the finding is a warning instead of an error.",
	Why: "Kafka accepts the value and the cluster looks healthy, but clients fail, stall or lose records.",
	Fix: "Use kafka-configs.sh to restore the previous value, or to delete the config or quota.",
})

var limitsCheck = &check.Check{
	Subject:  "the dynamic configurations and quotas",
	Rules:    []*finding.Rule{blockingValue},
	Optional: facts.KindRecentChanges | facts.KindReadiness | facts.KindContacts,
	Metadata: check.ObservedMetadata,
	Cluster:  checkLimits,
}

var connectionLimitCheck = &check.Check{
	Subject: "the readiness",
	Rules:   []*finding.Rule{blockingValue},
	Needs:   facts.KindReadiness,
	Wants:   facts.KindLeader | facts.KindLiveMetadata,
	Optional: facts.KindStoredMetadata | facts.KindMetadataLog | facts.KindConfig |
		facts.KindRecentChanges,
	BrokersOnly: true,
	EachNode:    checkConnectionLimit,
}

// maxValueFindings limits the findings when the same mistake was made for many topics.
const maxValueFindings = 20

// storedValue is a dynamic configuration or a quota in the cluster metadata.
type storedValue struct {
	owner  string   // such as "topic orders"
	entity []string // the arguments of kafka-configs.sh for the owner
	key    string
	value  string
}

// checkLimits reports the dynamic configs and quotas that are too restrictive for clients
// to work.
func checkLimits(p *check.Pass) {
	metadata, place := p.ObservedMetadata()
	if metadata == nil {
		return
	}

	problems := slices.Concat(assessConfigs(p, metadata), assessQuotas(metadata))
	problems = slices.DeleteFunc(problems, func(problem valueProblem) bool {
		// checkConnectionLimit reports these values.
		return slices.ContainsFunc(p.Nodes, func(n *check.Node) bool {
			return listensButIsUnready(n) && isConnectionLimitOf(n, problem.stored, metadata)
		})
	})
	slices.SortFunc(problems, func(a, b valueProblem) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(a.Message, b.Message))
	})
	if omitted := len(problems) - maxValueFindings; omitted > 0 {
		problems = problems[:maxValueFindings]
		problems[0].Finding = problems[0].WithEvidence(text.Count(omitted, "similar value") + " not listed")
	}

	for _, problem := range problems {
		problem.Place = place
		if id, found := brokerAtLimit(p, problem.stored, metadata); found {
			problem.Severity = finding.Error
			problem.Finding = problem.WithEvidence(fmt.Sprintf("broker %d has closed kraftctl's connection", id))
		}
		p.Report(withValueFix(problem.Finding, problem.stored, recentChanges(p), metadata))
	}
}

// brokerAtLimit returns a broker that has closed kraftctl's connection, if stored is its limit for one IP
// address. That limit is then a more likely cause than the network.
func brokerAtLimit(p *check.Pass, stored storedValue, metadata *image.Image) (id int32, found bool) {
	if stored.key != "max.connections.per.ip" {
		return 0, false
	}
	return sliceutil.Find(sliceutil.SortedKeys(metadata.Brokers), func(id int32) bool {
		return p.Cluster.Contact(id).WasClosed && stored.appliesTo(id, metadata)
	})
}

// checkConnectionLimit reports a low max.connections as the reason why a node is not ready. The
// limit can make the active controller unreachable, so a node's copy of the metadata is enough.
func checkConnectionLimit(p *check.Pass, n *check.Node) {
	if !listensButIsUnready(n) {
		return
	}
	metadata, _ := lastKnownMetadata(p)
	if metadata == nil {
		p.Skip("the connection limit of "+n.Title(), "no metadata log could be read")
		return
	}
	for _, problem := range assessConfigs(p, metadata) {
		if isConnectionLimitOf(n, problem.stored, metadata) {
			p.Report(connectionsUsedUp(n, withValueFix(problem.Finding, problem.stored, recentChanges(p), metadata)))
		}
	}
}

// listensButIsUnready reports whether a node has the symptoms of a used-up connection limit.
func listensButIsUnready(n *check.Node) bool {
	readiness := n.Facts.Readiness.Value
	return !n.Facts.Ready && readiness.Listening && readiness.LoginError == ""
}

// isConnectionLimitOf reports whether stored is the max.connections that applies to a node.
func isConnectionLimitOf(n *check.Node, stored storedValue, metadata *image.Image) bool {
	return stored.key == "max.connections" && n.IsBroker() && stored.appliesTo(n.NodeID, metadata)
}

// appliesTo reports whether v is the dynamic value of its key that a broker uses.
func (v storedValue) appliesTo(broker int32, metadata *image.Image) bool {
	resource := image.Resource{Type: image.BrokerConfig, Name: strconv.Itoa(int(broker))}
	if _, hasOwnValue := metadata.Configs[resource][v.key]; !hasOwnValue {
		resource.Name = "" // the cluster-wide default
	}
	return sameArguments(configEntity(resource), v.entity)
}

// connectionsUsedUp turns a finding about max.connections into the cause of a node's problems.
func connectionsUsedUp(n *check.Node, f finding.Finding) finding.Finding {
	f.Place = n.Place()
	f.Severity = finding.Error
	f.Impact = finding.Latent // like an error in the node's files, it keeps the node from working
	f.Why = "A node that has reached the limit stops responding to new connections."

	// The limit also applies to the controller listener of a combined node. The connections of
	// the other voters stay open, so such a node can remain the leader.
	if n.IsController() {
		f.Why += " If the node is the active controller, brokers and admin tools cannot reach the quorum " +
			"until the node is stopped and another controller is elected."
	}
	return f
}

// valueProblem is a finding together with the value that it is about.
type valueProblem struct {
	finding.Finding
	stored storedValue
}

// assessConfigs returns the dynamic configs that are too restrictive, in no particular order.
func assessConfigs(p *check.Pass, metadata *image.Image) []valueProblem {
	hasOlderBroker := hasBrokerBeforeKafka37(p, metadata)

	var problems []valueProblem
	for resource, configs := range metadata.Configs {
		for key, value := range configs {
			isRestriction := key == impact.MinISR || limitOf(key) != nil
			if !isRestriction || hasNoEffect(resource, key, metadata) {
				continue
			}

			stored := storedValue{owner: ownerName(resource), entity: configEntity(resource), key: key, value: value}
			isTopicMinISR := key == impact.MinISR && resource.Type == image.TopicConfig

			var f *finding.Finding
			if isTopicMinISR && hasOlderBroker {
				f = assessMinISR(stored, metadata.Topics.ByName(resource.Name))
			} else {
				f = assessLimit(stored)
			}
			if f != nil {
				problems = append(problems, valueProblem{Finding: *f, stored: stored})
			}
		}
	}
	return problems
}

// assessQuotas returns the quotas that are too restrictive, in no particular order.
func assessQuotas(metadata *image.Image) []valueProblem {
	var problems []valueProblem
	for name, quota := range metadata.Quotas {
		for key, number := range quota.Values {
			value := strconv.FormatFloat(number, 'f', -1, 64)
			stored := storedValue{owner: name, entity: quotaEntity(quota.Entity), key: key, value: value}
			if f := assessLimit(stored); f != nil {
				problems = append(problems, valueProblem{Finding: *f, stored: stored})
			}
		}
	}
	return problems
}

// ownerName names a config resource in messages, as in "topic orders".
func ownerName(resource image.Resource) string {
	if resource.Name == "" {
		return "all brokers"
	}
	return tree.NameOrNumber(tree.ConfigTypes, resource.Type) + " " + resource.Name
}

// hasNoEffect reports whether a value cannot restrict clients. That is the case for a broker
// that no longer exists, for the retention of a topic that is only compacted, and for all
// resources other than brokers and topics.
func hasNoEffect(resource image.Resource, key string, metadata *image.Image) bool {
	switch resource.Type {
	case image.BrokerConfig:
		id, err := strconv.ParseInt(resource.Name, 10, 32)
		// The cluster-wide default has no broker ID as its name.
		return err == nil && metadata.Brokers[int32(id)] == nil
	case image.TopicConfig:
		policy, isSet := metadata.Configs[resource]["cleanup.policy"]
		return strings.HasPrefix(key, "retention.") && isSet && !strings.Contains(policy, "delete")
	default:
		return true
	}
}

// isTooLow reports whether key sets a known limit, and value is so low that it affects most
// clients.
func isTooLow(key, value string) bool {
	thresholds := limitOf(key)
	number, isNumber := numberOf(&value)
	if thresholds == nil || !isNumber {
		return false
	}
	isIgnored := number < thresholds.lowestValid
	isHighEnough := number >= thresholds.warningBelow
	return !isIgnored && !isHighEnough
}

// assessLimit returns a finding if a value is too low for clients to work, and otherwise
// nil. The caller sets the finding's place.
func assessLimit(stored storedValue) *finding.Finding {
	if !isTooLow(stored.key, stored.value) {
		return nil
	}
	thresholds := limitOf(stored.key)
	number, _ := numberOf(&stored.value) // isTooLow accepts only numbers

	const maxOwnerLength = 60
	owner := text.Truncate(stored.owner, maxOwnerLength)
	f := blockingValue.At(finding.Place{}, "%s is %v for %s, which is too low", stored.key, number, owner)
	if number >= thresholds.errorBelow {
		f.Severity = finding.Warning
		f.Why = text.Sentence(thresholds.effect) + " The limit is so low that most clients are affected."
	} else {
		f.Why = text.Sentence(thresholds.effect) + " The limit is so low that no client can stay within it."
	}
	return &f
}

// hasBrokerBeforeKafka37 reports whether a registered broker runs Kafka 3.6 or earlier,
// judging by the highest metadata.version that it supports.
func hasBrokerBeforeKafka37(p *check.Pass, metadata *image.Image) bool {
	const firstLevelOfKafka37 = 15
	if view := p.Cluster.BrokerView; view != nil { // it has no registrations
		return view.NewestMetadataVersion > 0 && view.NewestMetadataVersion < firstLevelOfKafka37
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(metadata.Brokers)), func(b *image.Broker) bool {
		supported, isKnown := b.Features[image.MetadataVersionFeature]
		return isKnown && supported.Max < firstLevelOfKafka37
	})
}

// assessMinISR returns a finding if a topic requires more in-sync replicas than it has
// replicas, and otherwise nil. This matters only before Kafka 3.7: later brokers cap the
// value at the replication factor.
func assessMinISR(stored storedValue, topic *image.Topic) *finding.Finding {
	required, isNumber := numberOf(&stored.value)
	if topic == nil || !isNumber {
		return nil
	}

	for partition := range topic.Partitions() {
		if replicas := len(partition.Replicas); float64(replicas) < required {
			f := blockingValue.At(finding.Place{}, "%s is %v for %s, which has only %s",
				stored.key, required, stored.owner, text.Count(replicas, "replica"))
			f.Why = "Brokers before Kafka 3.7 reject every acks=all write to this topic with NOT_ENOUGH_REPLICAS."
			return &f
		}
	}
	return nil
}

// withValueFix advises restoring the previous value if that value is known and usable, and
// otherwise removing the limit. changes are sorted oldest first.
func withValueFix(
	f finding.Finding, stored storedValue, changes []timeline.Change, metadata *image.Image,
) finding.Finding {
	f.Key = stored.key
	previous, isKnown := previousValue(stored, changes, metadata)
	isUsable := isKnown && (previous == nil || !isTooLow(stored.key, *previous))

	var target *string // nil deletes the value
	advice := "Delete the value."
	switch {
	case isUsable && previous != nil:
		target = previous
		advice = "Restore the previous value."
	case !isUsable && isRetentionLimit(stored.key):
		// The default may keep fewer records than the value that the operator intended.
		target = new("-1")
		advice = "Turn the limit off until you have chosen the retention that you need."
	}

	connection := connectionFor(stored.key, metadata)
	if command := connection.SetConfig(stored.entity, stored.key, target); !command.IsZero() {
		f.Fix = finding.Advice(advice).Run(command)
	}
	return f
}

// previousValue returns the value that stored has replaced, which is nil if none was set. isKnown
// is false unless one of changes, which are sorted oldest first, has set stored.
func previousValue(stored storedValue, changes []timeline.Change, metadata *image.Image) (value *string, isKnown bool) {
	for i, change := range slices.Backward(withoutDeletedTopics(changes, metadata)) {
		entity := quotaEntity(change.Edit.Entity)
		if change.Kind == timeline.ConfigChanged {
			entity = configEntity(change.Edit.Resource)
		}
		if change.Edit.Key != stored.key || !sameArguments(entity, stored.entity) {
			continue
		}

		// A new topic has none of the values of a deleted topic with the same name.
		isOfDeletedTopic := len(change.Topics) < len(changes[i].Topics)
		return change.Edit.Before, !isOfDeletedTopic && sameValue(change.Edit.After, &stored.value)
	}
	return nil, false
}

// sameArguments reports whether a and b have the same elements. It ignores the order,
// because a quota record lists its entities in any order.
func sameArguments(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// sameValue reports whether two optional values are equal. nil equals only nil.
func sameValue(a, b *string) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}
