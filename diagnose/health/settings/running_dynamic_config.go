// This file compares the values that running brokers report with the dynamic configs in the
// cluster metadata.
//
// For each key, a DescribeConfigs response has the value in effect and its synonyms, which
// are the values of all sources in order of precedence. The first synonym is therefore the
// value that the broker has received and should be using.

package settings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/start/configuration"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// RunningDynamicConfigsCheck reports the running brokers whose settings do not match the
// dynamic configs in the cluster metadata.
var RunningDynamicConfigsCheck = &check.Check{
	Subject: "the dynamic configs of the running brokers",
	Rules:   []*finding.Rule{configuration.DynamicConfigRejected, configuration.DeletedConfigReturns},
	Needs:   facts.KindRemoteConfigs,
	Wants:   facts.KindLiveMetadata,
	Cluster: checkRunningDynamicConfigs,
}

// mismatchKind describes what the value of a running broker disagrees with.
type mismatchKind int

const (
	// differsFromSynonym means that the broker has received a value, but has not applied it.
	differsFromSynonym mismatchKind = iota
	// absentFromMetadata means that the broker has a dynamic value that no longer exists.
	absentFromMetadata
	// differsFromMetadata means that the broker has not kept or not received a value.
	differsFromMetadata
)

// mismatch is a value of a running broker that is not what it should be. Its Setting is the
// expected value, except for absentFromMetadata, where it is the deleted value.
type mismatch struct {
	config.Setting
	kind    mismatchKind
	running string // "" if the key has no value
}

// runningBroker is what is known about the configuration of a running broker.
type runningBroker struct {
	id       int32
	place    finding.Place
	version  release.Release
	configs  map[string]kafka.BrokerConfig
	metadata *image.Image // may be nil
}

func checkRunningDynamicConfigs(p *check.Pass) {
	configs := infer.RunningConfigs(p)

	_, clusterPlace := p.ObservedMetadata()
	if clusterPlace.File == "" && len(p.Cluster.Quorums) > 0 {
		clusterPlace.File = p.Cluster.Quorums[0].Address
	}

	unknown := check.BrokerSkips{}
	for _, id := range slices.Sorted(maps.Keys(configs)) {
		if !configs[id].Known() {
			unknown[id] = new(configs[id].Reason)
			continue
		}
		broker := runningBroker{
			id:      id,
			place:   p.PlaceOfNode(id, clusterPlace),
			version: p.Version,
			configs: configs[id].Value,
		}
		if live := p.Cluster.LiveMetadata; live.Known() {
			broker.metadata = live.Value.Image
		}

		reportMismatches(p, broker, confirmedMismatches(p, broker))
	}
	unknown.Record(p, "the running configuration")
}

// reportMismatches reports the mismatches of one broker, grouped by their cause.
func reportMismatches(p *check.Pass, broker runningBroker, mismatches []mismatch) {
	byKind := map[mismatchKind][]mismatch{}
	for _, m := range mismatches {
		byKind[m.kind] = append(byKind[m.kind], m)
	}

	if rejected := byKind[differsFromSynonym]; len(rejected) > 0 {
		p.Report(broker.rejectionFinding(slices.Concat(rejected, byKind[differsFromMetadata])))
	}
	if deleted := byKind[absentFromMetadata]; len(deleted) > 0 {
		p.Report(broker.deletedConfigFinding(deleted))
	}
}

// confirmedMismatches returns the mismatches that a second query finds again. The metadata
// and the broker's values are not read at the same moment, so a single query can mistake a
// change in progress for a mismatch.
func confirmedMismatches(p *check.Pass, broker runningBroker) []mismatch {
	first := broker.mismatches()
	if len(first) == 0 {
		return nil
	}

	look := p.SecondLook()
	if look == nil || !look.Metadata.Known() || !look.BrokerConfigs[broker.id].Known() {
		// A value and its synonym come from one response, so they need no confirmation.
		isUnconfirmed := func(m mismatch) bool { return m.kind != differsFromSynonym }
		if look != nil && slices.ContainsFunc(first, isUnconfirmed) {
			p.SkipUnknown(fmt.Sprintf("the dynamic configs of broker %d", broker.id), facts.Reason{
				Cause:   facts.NoAnswer,
				Message: "the broker's values differed from the cluster metadata, but the query to confirm that failed",
			})
		}
		return slices.DeleteFunc(first, isUnconfirmed)
	}

	later := broker
	later.configs = look.BrokerConfigs[broker.id].Value
	later.metadata = look.Metadata.Value.Image
	second := later.mismatches()
	return slices.DeleteFunc(first, func(m mismatch) bool { return !slices.Contains(second, m) })
}

// mismatches returns the broker's values that are not what they should be, with the most
// important ones first.
func (b runningBroker) mismatches() []mismatch {
	var dynamic config.Dynamic
	if b.metadata != nil {
		dynamic = topicconfig.DynamicConfigs(b.metadata, b.id)
	}

	// A rejected key with a listener prefix is missing from the broker's response.
	keys := slices.Collect(maps.Keys(b.configs))
	for key := range dynamic.Broker {
		if _, isReported := b.configs[key]; !isReported && strings.HasPrefix(key, "listener.name.") {
			keys = append(keys, key)
		}
	}

	var found []mismatch
	for _, key := range keys {
		if m, isMismatch := b.compareKey(key, dynamic); isMismatch {
			found = append(found, m)
		}
	}

	// A rejected key with a listener prefix has no synonym, so it only differs from the metadata.
	// Such a difference counts only if the broker has certainly rejected another value.
	if !slices.ContainsFunc(found, func(m mismatch) bool { return m.kind == differsFromSynonym }) {
		found = slices.DeleteFunc(found, func(m mismatch) bool { return m.kind == differsFromMetadata })
	}
	slices.SortFunc(found, func(x, y mismatch) int { return advice.TopicDefaultsFirst(b.version, x.Key, y.Key) })
	return found
}

// compareKey compares the value of one key with its first synonym and with the dynamic
// configs in the metadata. It returns false if they agree or cannot be compared.
func (b runningBroker) compareKey(key string, dynamic config.Dynamic) (mismatch, bool) {
	// Kafka does not return secrets, or the values of keys that it does not define.
	definition := config.Definition(b.version, key)
	if definition == nil || definition.Type == release.TypePassword {
		return mismatch{}, false
	}
	running, hasValue := b.value(key)

	if synonym, ok := b.firstSynonym(key); ok {
		// A value from the file is compared only if the key can change while the broker runs.
		isDynamic := synonym.Source != config.FromFile
		canChange := hasValue && definition.Mode != release.ReadOnly
		mustMatch := isDynamic || canChange
		if mustMatch && !config.SameValue(b.version, key, running, synonym.Value) {
			return mismatch{Setting: synonym, kind: differsFromSynonym, running: running}, true
		}
		if isDynamic && b.metadata != nil && !isSetInSource(dynamic, synonym) {
			return mismatch{Setting: synonym, kind: absentFromMetadata, running: running}, true
		}
	}

	expected, isSet := dynamicSetting(dynamic, key)
	if isSet && !config.SameValue(b.version, key, running, expected.Value) {
		return mismatch{Setting: expected, kind: differsFromMetadata, running: running}, true
	}
	return mismatch{}, false
}

// isSetInSource reports whether the source of a setting still has a value for its key.
func isSetInSource(dynamic config.Dynamic, setting config.Setting) bool {
	var isSet bool
	switch setting.Source {
	case config.FromBroker:
		_, isSet = dynamic.Broker[setting.Key]
	case config.FromDefault:
		_, isSet = dynamic.Default[setting.Key]
	}
	return isSet
}

// dynamicSetting returns the per-broker value of a key, or else the cluster-wide one.
func dynamicSetting(dynamic config.Dynamic, key string) (config.Setting, bool) {
	if value, isSet := dynamic.Broker[key]; isSet {
		return config.Setting{Key: key, Value: value, Source: config.FromBroker}, true
	}
	value, isSet := dynamic.Default[key]
	return config.Setting{Key: key, Value: value, Source: config.FromDefault}, isSet
}

// value returns the value that is in effect.
func (b runningBroker) value(key string) (string, bool) {
	if value := b.configs[key].Value; value != nil {
		return *value, true
	}
	return "", false
}

// firstSynonym returns the value that should be in effect according to the broker itself.
func (b runningBroker) firstSynonym(key string) (config.Setting, bool) {
	first := b.configs[key].First
	if first == nil {
		return config.Setting{}, false
	}
	return config.Setting{Key: key, Value: first.Value, Source: first.Source}, true
}

// received returns the value that the broker tries to apply.
func (b runningBroker) received(key string) (string, bool) {
	if synonym, ok := b.firstSynonym(key); ok {
		return synonym.Value, true
	}
	return b.value(key)
}
