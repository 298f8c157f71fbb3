// This file predicts the deleted dynamic configs that take effect again when a broker starts:
//
//   - Since Kafka 4.1, a broker first loads the broker configs in its own metadata snapshot, which
//     can predate their deletion.
//   - Since Kafka 3.8, a recreated topic can get the configs of the deleted topic; see
//     package revival.
//
// Both end permanently with a metadata record that replaces the value.

package configuration

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/inspect/revival"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// DeletedConfigReturns is the rule for a deleted dynamic config that takes effect again.
var DeletedConfigReturns = finding.Register(finding.Rule{
	Slug:     "deleted-config-returns",
	Severity: finding.Error,
	What: "A deleted dynamic config takes effect again when a broker restarts before its next metadata snapshot. " +
		"Since Kafka 4.1, that happens if you deleted all of the broker's own dynamic configs, or all cluster-wide " +
		"ones. Since Kafka 3.8, a topic that you deleted and created again can get the configs of the deleted " +
		"topic. ensure blocks the start if such a value would delete records.",
	Why: "The deleted value is in effect again, and Kafka logs no warning. If the value is a short retention " +
		"limit, the broker deletes records.",
	Fix: "For a topic, set each affected key explicitly.\nFor a broker, add a harmless dynamic config with the " +
		"same scope, such as log.cleaner.backoff.ms=15000, which is Kafka's default. Leave it set.",
})

// RevivedConfigsCheck finds deleted dynamic configs that will take effect again.
//
// The check needs neither the version nor the configuration, because an assumption about them must not
// turn a hazard into a warning.
var RevivedConfigsCheck = &check.Check{
	Subject:      "the dynamic configs",
	Rules:        []*finding.Rule{DeletedConfigReturns},
	Needs:        facts.KindMetadataLog,
	Wants:        facts.KindConfig | facts.KindVersion,
	BrokersOnly:  true,
	FindsHazards: true,
	// The broker's own log lacks the topics that were created or deleted while it was stopped.
	NeedsLeaderIf: func(_ *check.Pass, n *check.Node) bool {
		return len(n.Facts.LaterRecords.Value.RevivedTopicConfigs) > 0
	},
	EachNode: checkRevivedConfigs,
}

// A revivedSet holds deleted values that a broker will apply, with the cure for them.
type revivedSet struct {
	finding.Finding
	// shortened has the policy that the values give to each topic of the broker that would lose records.
	shortened map[string]facts.RetentionPolicy

	// replace returns the step that replaces the values. finish returns the steps that follow the
	// broker's start, and may be nil.
	replace, finish toolStep
}

// A toolStep returns a step that runs a Kafka tool through a connection.
type toolStep func(kafkatool.Connection) finding.Fix

// checkRevivedConfigs reports the deleted configs that a broker will apply at its start.
func checkRevivedConfigs(p *check.Pass, n *check.Node) {
	if p.Metadata == nil {
		return
	}

	revived := n.Log.RevivedTopicConfigs
	if later := n.Facts.LaterRecords; later.Known() {
		revived = later.Value.RevivedTopicConfigs
	} else if later.WasRequested() {
		p.SkipUnknown("the metadata changes since "+n.Title()+" stopped", later.Reason)
	}

	// The repair of a damaged log replaces the records on which the prediction rests.
	if f, found := deletedTopicsFinding(p, n, revived); found && !n.Log.NeedsOtherCopy() {
		p.Report(f)
	}
	for _, r := range slices.Concat(revivedBrokerConfigs(p, n), revivedTopicConfigs(p, n, revived)) {
		f := r.Finding
		if len(r.shortened) == 0 {
			f.Severity = finding.Warning
			f.Why = "The deleted values will be in effect again."
			f.Fix = r.harmlessFix(p, n)
			p.Report(f)
			continue
		}

		topics := sliceutil.SortedKeys(r.shortened)
		f.Why = "The broker can delete records that the current settings keep."
		if r.isCleanupDelayed(p, n) {
			f.Severity = finding.Warning
			f.Impact = finding.Danger
			f.Why = "When the delay in " + cleanupDelayKey + " ends, the broker will delete records."
			f.Fix = r.stepsAfterDelay(n)
			p.Report(f)
			continue
		}
		f.Fix = r.protectiveFix(p, n)
		p.Hazard(check.Hazard{Finding: f, Affected: topics})
	}
}

// hostedTopics returns the sorted names of the topics that have a replica on the broker.
func hostedTopics(p *check.Pass, n *check.Node) []string {
	isHosted := map[string]bool{}
	for topic := range n.LocalPartitions(p.Metadata) {
		isHosted[topic.Name] = true
	}
	return sliceutil.SortedKeys(isHosted)
}

// revivedBrokerConfigs returns a set for each scope whose configs remain only in the broker's snapshot.
func revivedBrokerConfigs(p *check.Pass, n *check.Node) []revivedSet {
	if !n.Facts.Config.Known() {
		return nil
	}
	returned := n.Facts.ConfigAtStartup(p.Metadata).Returned
	defaults := facts.RetentionDefaults(p.Metadata, n.NodeID, n.Node)

	var sets []revivedSet
	for _, settings := range sliceutil.GroupBy(returned, func(s config.Setting) config.Source { return s.Source }) {
		values := map[string]string{}
		for _, s := range settings {
			values[s.Key] = s.Value
		}

		source := settings[0].Source
		r := revivedSet{
			Finding: DeletedConfigReturns.At(n.Place(), "broker %d will start with the deleted dynamic config %s",
				n.NodeID, settings[0].Key).
				WithEvidence("at startup, the broker will load these deleted values from its metadata snapshot: " +
					advice.DescribeSettings(n.Version, settings)),
			shortened: map[string]facts.RetentionPolicy{},
			replace: func(connection kafkatool.Connection) finding.Fix {
				alter := advice.AlterBrokerConfigs(connection, n.NodeID, source)
				return finding.Fixf("Set a harmless %s dynamic config, and leave it set.", advice.ScopeOf(source)).
					Run(alter.With(kafkatool.AddConfig(harmlessSetting(n))...))
			},
		}
		for _, topic := range hostedTopics(p, n) {
			overrides := facts.TopicConfigs(p.Metadata, topic)
			policy := defaults.WithBrokerConfigs(values).WithTopicConfigs(overrides)
			if policy.DeletesMoreThan(defaults.WithTopicConfigs(overrides)) {
				r.shortened[topic] = policy
			}
		}
		sets = append(sets, r)
	}
	return sets
}

// revivedTopicConfigs returns the sets for the recreated topics: one for each cure of topics that
// would lose records, and one for all other topics. kept has the values of the deleted topics.
func revivedTopicConfigs(p *check.Pass, n *check.Node, kept revival.Configs) []revivedSet {
	if len(kept) == 0 || !mayReviveTopicConfigs(p, n) {
		return nil
	}

	defaults := facts.RetentionDefaults(p.Metadata, n.NodeID, n.Node)
	hosted := hostedTopics(p, n)
	revived := map[string]map[string]string{}
	shortened := map[string]facts.RetentionPolicy{}
	cures := map[string]map[string]string{}
	for topic, values := range kept {
		overrides := maps.Clone(facts.TopicConfigs(p.Metadata, topic))
		if n.Facts.LaterRecords.Known() {
			// p.Metadata may be the broker's own copy, which still has the deleted topic.
			maps.DeleteFunc(overrides, func(key, _ string) bool { return values[key] != "" })
		}

		// The cluster may have replaced a value since the broker stopped.
		values = maps.Clone(values)
		maps.DeleteFunc(values, func(key, _ string) bool { return overrides[key] != "" })
		if len(values) == 0 || p.Metadata.Topics.ByName(topic) == nil {
			continue
		}
		revived[topic] = values

		intended := defaults.WithTopicConfigs(overrides)
		policy := intended.WithTopicConfigs(values)
		if _, isHosted := slices.BinarySearch(hosted, topic); isHosted && policy.DeletesMoreThan(intended) {
			shortened[topic] = policy
			cures[topic] = lenientSettings(intended, values)
		}
	}

	var sets []revivedSet
	cureOf := func(topic string) string { return fmt.Sprint(cures[topic]) }
	for _, topics := range sliceutil.GroupBy(sliceutil.SortedKeys(revived), cureOf) {
		r := revivedSet{
			Finding:   revivedTopicsFinding(n, topics, revived),
			shortened: map[string]facts.RetentionPolicy{},
		}
		cure := cures[topics[0]]
		if cure == nil {
			r.replace = func(kafkatool.Connection) finding.Fix {
				return finding.Advice("With kafka-configs.sh, set each of the listed keys explicitly on its topic.")
			}
		} else {
			r.replace, r.finish = temporaryOverride(topics, cure)
			for _, topic := range topics {
				r.shortened[topic] = shortened[topic]
			}
		}
		sets = append(sets, r)
	}
	return sets
}

// deletedTopicsFinding describes the deleted topics in revived that have a shorter retention than the
// default. Nothing is deleted yet, but the next topic of that name gets the values.
func deletedTopicsFinding(p *check.Pass, n *check.Node, revived revival.Configs) (f finding.Finding, found bool) {
	if len(revived) == 0 || !mayReviveTopicConfigs(p, n) {
		return finding.Finding{}, false
	}

	defaults := facts.RetentionDefaults(p.Metadata, n.NodeID, n.Node)
	topics := sliceutil.Filter(sliceutil.SortedKeys(revived), func(topic string) bool {
		isShorter := defaults.WithTopicConfigs(revived[topic]).DeletesMoreThan(defaults)
		return isShorter && p.Metadata.Topics.ByName(topic) == nil
	})
	if len(topics) == 0 {
		return finding.Finding{}, false
	}

	f = DeletedConfigReturns.At(n.Place(), "broker %d %s the retention of %s",
		n.NodeID, verbFor(n, "will keep", "has kept"), text.Count(len(topics), "deleted topic")).
		WithEvidence(describeRevived(n, topics, revived))
	f.Severity = finding.Warning
	f.Why = "If you create a topic with the same name, the broker will apply these values to it."
	f.Fix = finding.Advice("When you create one of these topics again, set each of the listed keys explicitly.")
	return f, true
}

// verbFor returns the verb for a broker that is about to start, or else the one for a running broker.
func verbFor(n *check.Node, starting, running string) string {
	if n.Facts.KeptTopicConfigs.Known() {
		return running
	}
	return starting
}

// mayReviveTopicConfigs reports whether the broker may run an affected Kafka version. A version in a start
// script can be outdated, so the broker's last registration counts too.
func mayReviveTopicConfigs(p *check.Pass, n *check.Node) bool {
	affected := revival.Releases
	registration := p.Metadata.Brokers[n.NodeID]
	hasRunAffected := registration != nil &&
		registration.Features[release.MetadataVersionFeature].Max > (affected.Since-1).LatestMetadataVersion().Level
	return affected.Contains(n.Version) || hasRunAffected
}

// lenientSettings returns a value that deletes nothing for each revived key of the retention policy. The
// intended limits are not used, because Kafka may have defaults that kraftctl does not see.
func lenientSettings(intended facts.RetentionPolicy, revived map[string]string) map[string]string {
	var cleanup []string
	if intended.Compacts {
		cleanup = append(cleanup, "compact")
	}
	if intended.Deletes {
		cleanup = append(cleanup, "delete")
	}

	settings := map[string]string{
		facts.CleanupPolicyKey:  strings.Join(cleanup, ","),
		facts.RetentionMsKey:    "-1",
		facts.RetentionBytesKey: "-1",
	}
	maps.DeleteFunc(settings, func(key, _ string) bool { return revived[key] == "" })
	return settings
}

// temporaryOverride returns the steps that set configs on topics, and that delete the configs again. The
// deletion also removes the revived values. Kafka records it only for a key that is set.
func temporaryOverride(topics []string, settings map[string]string) (set, remove toolStep) {
	keys := sliceutil.SortedKeys(settings)
	assignments := sliceutil.Map(keys, func(key string) string { return kafkatool.Setting(key, settings[key]) })
	alter := func(connection kafkatool.Connection, change []string) finding.Command {
		return kafkatool.ForEachTopic(topics, func(topic string) finding.Command {
			return connection.AlterConfigs(kafkatool.Topic(topic)).With(change...)
		})
	}

	set = func(connection kafkatool.Connection) finding.Fix {
		return finding.Advice("Override the deleted values.").
			Run(alter(connection, kafkatool.AddConfig(assignments...)))
	}
	remove = func(connection kafkatool.Connection) finding.Fix {
		return finding.Advice("Delete the override, so that the defaults apply.").
			Run(alter(connection, kafkatool.DeleteConfig(keys...)))
	}
	return set, remove
}

// revivedTopicsFinding describes the values of some topics. revived has them by topic.
func revivedTopicsFinding(n *check.Node, topics []string, revived map[string]map[string]string) finding.Finding {
	subject := "the recreated topic " + topics[0]
	if len(topics) > 1 {
		subject = fmt.Sprintf("%d recreated topics", len(topics))
	}
	return DeletedConfigReturns.At(n.Place(), "broker %d %s deleted configs to %s",
		n.NodeID, verbFor(n, "will apply", "is applying"), subject).
		WithEvidence("configs of the deleted topic with the same name: " + describeRevived(n, topics, revived))
}

// describeRevived lists topics with their values in revived.
func describeRevived(n *check.Node, topics []string, revived map[string]map[string]string) string {
	described := sliceutil.Map(topics, func(topic string) string {
		var settings []config.Setting
		for key, value := range revived[topic] {
			settings = append(settings, config.Setting{Key: key, Value: value})
		}
		return fmt.Sprintf("%s (%s)", topic, advice.DescribeSettings(n.Version, settings))
	})
	return text.JoinFirstTen(described)
}

// stepsAfterStart returns the steps that remain when the values are replaced and the broker is running.
func (r revivedSet) stepsAfterStart(n *check.Node) finding.Fix {
	if r.finish == nil {
		return finding.Fix{}
	}
	return r.finish(connectionToBroker(n))
}

// connectionToPeers returns how a Kafka tool reaches the cluster while the broker is stopped.
func connectionToPeers(p *check.Pass, n *check.Node) kafkatool.Connection {
	if level, isSet := p.Metadata.Features[release.MetadataVersionFeature]; isSet && level < release.LevelControllers {
		// Tools cannot use the controllers yet. The inter-broker listener has the same protocol on every broker.
		connection := connectionToBroker(n)
		connection.Address = "OTHER_BROKER:9092"
		return connection
	}
	return advice.ConnectionToVoters(n)
}

// connectionToBroker returns how a Kafka tool reaches the broker once it runs.
func connectionToBroker(n *check.Node) kafkatool.Connection {
	const placeholder = "BROKER:9092"
	endpoint, _ := sliceutil.Find(n.Advertised, func(e config.Endpoint) bool {
		return e.Name == n.InterBrokerListenerName
	})
	address := config.HostPort{Host: cmp.Or(endpoint.Host, "localhost"), Port: endpoint.Port}
	connection := kafkatool.Connection{Address: text.AddressOrPlaceholder(address.String(), placeholder)}
	if n.ProtocolMap[endpoint.Name] != "PLAINTEXT" {
		connection.ConfigFile = kafkatool.ClientFile
	}
	return connection
}

// harmlessFix returns the fix for values that delete no records, so that the broker may start first.
func (r revivedSet) harmlessFix(p *check.Pass, n *check.Node) finding.Fix {
	if n.IsOnlyVoter() {
		return finding.Casef("When broker %d is running", n.NodeID).Then(r.replace(connectionToBroker(n)))
	}
	return r.replace(connectionToPeers(p, n))
}

// protectiveFix returns the fix for values that must be replaced before the broker deletes records. Without
// a quorum, that is possible only while the broker itself runs.
func (r revivedSet) protectiveFix(p *check.Pass, n *check.Node) finding.Fix {
	throughPeers := r.replace(connectionToPeers(p, n)).Then(advice.StartFix(n)).Then(r.stepsAfterStart(n))
	if p.MetadataSource == check.FromLiveCluster {
		return throughPeers
	}

	delayed := finding.Advice("Copy the log directories and the remote storage before you accept the loss, because " +
		"no setting delays the deletion of remote data.")
	if !r.affectsRemoteStorage(p) {
		location := "the node's configuration"
		if n.Facts.HasConfigFile() {
			location = n.SettingsLocation()
		}
		delayed = finding.Fixf("To delay the deletion, add %s to %s.", text.And(r.delaySettings()), location).
			Then(r.stepsAfterDelay(n))
	}
	if n.IsOnlyVoter() {
		return delayed
	}
	return finding.Casef("If the quorum has a leader without node %d", n.NodeID).Then(throughPeers).
		Casef("Otherwise").Then(delayed)
}

const (
	// cleanupDelayKey is the time from the start until the first check of the retention. Kafka 3.8 added it.
	cleanupDelayKey = "log.initial.task.delay.ms"
	compactionKey   = "log.cleaner.enable"

	minCleanupDelay     = time.Hour
	advisedCleanupDelay = 24 * time.Hour
)

// stepsAfterDelay returns the steps for a broker whose configuration delays the deletion.
func (r revivedSet) stepsAfterDelay(n *check.Node) finding.Fix {
	keys := []string{cleanupDelayKey}
	if r.compacts() {
		keys = append(keys, compactionKey)
	}
	return advice.StartFix(n).Then(r.replace(connectionToBroker(n))).Then(r.stepsAfterStart(n)).
		Thenf("Remove %s again.", text.And(keys)).
		Thenf("Restart %s.", n.Title()).Does(finding.Restart(n.NodeID))
}

// delaySettings returns the lines that keep the broker from deleting records after its start.
func (r revivedSet) delaySettings() []string {
	settings := []string{fmt.Sprintf("%s=%d", cleanupDelayKey, advisedCleanupDelay.Milliseconds())}
	if r.compacts() {
		settings = append(settings, compactionKey+"=false")
	}
	return settings
}

// isCleanupDelayed reports whether the broker's configuration leaves time to replace the values.
func (r revivedSet) isCleanupDelayed(p *check.Pass, n *check.Node) bool {
	if delay, _ := n.Int(cleanupDelayKey); delay < minCleanupDelay.Milliseconds() {
		return false // retention can run before the operator has replaced the values
	}
	if r.compacts() && n.Bool(compactionKey) {
		return false // the log cleaner ignores the delay
	}
	return !r.affectsRemoteStorage(p) // and so does the retention of remote segments
}

// compacts reports whether the log cleaner processes a shortened topic. The delay does not apply to it.
func (r revivedSet) compacts() bool {
	for _, policy := range r.shortened {
		if policy.Compacts {
			return true
		}
	}
	return false
}

// affectsRemoteStorage reports whether a shortened topic is tiered. The delay does not apply to its remote data.
func (r revivedSet) affectsRemoteStorage(p *check.Pass) bool {
	for topic := range r.shortened {
		if facts.HasRemoteStorageEnabled(p.Metadata, topic) {
			return true
		}
	}
	return false
}
