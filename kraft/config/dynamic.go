package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Dynamic holds the dynamic configs of one broker, as the metadata records them. It
// contains secrets.
type Dynamic struct {
	Default map[string]string `json:"default,omitempty"` // set for all brokers
	Broker  map[string]string `json:"broker,omitempty"`  // set for this broker
}

// Source says where the value of a setting comes from.
type Source string

// The sources of a value. "Snapshot" means the newest snapshot in the broker's own
// metadata log.
const (
	FromFile            Source = "file"             // the configuration file
	FromSnapshotDefault Source = "snapshot-default" // the snapshot, for all brokers
	FromSnapshotBroker  Source = "snapshot-broker"  // the snapshot, for this broker
	FromDefault         Source = "dynamic-default"  // the current metadata, for all brokers
	FromBroker          Source = "dynamic-broker"   // the current metadata, for this broker
)

// IsSnapshot reports whether the value was loaded from the broker's snapshot.
func (s Source) IsSnapshot() bool {
	return s == FromSnapshotDefault || s == FromSnapshotBroker
}

// IsClusterWide reports whether the value was set for all brokers.
func (s Source) IsClusterWide() bool {
	return s == FromSnapshotDefault || s == FromDefault
}

// Setting is the value of a key in one source. Value may be a secret.
type Setting struct {
	Key    string
	Value  string
	Source Source
}

// Startup is everything that determines the configuration of a broker that starts.
type Startup struct {
	// File is the broker's configuration file. It also determines the Kafka version.
	File *Verdict
	// Snapshot holds the dynamic configs in the broker's own newest metadata snapshot.
	Snapshot Dynamic
	// Current holds the dynamic configs in the cluster's current metadata.
	Current Dynamic
	// UnusableStores lists the listeners whose current dynamic keystore or truststore
	// cannot be loaded. It maps the listener's name, in upper case, to the reason.
	UnusableStores map[string]string
}

// Effective is the configuration that a broker runs with after it has started.
type Effective struct {
	// Node is the configuration file, overlaid with Applied.
	Node *Node
	// Applied holds the dynamic values that are in effect, by key.
	Applied map[string]Setting

	// Initial is the configuration from which the broker creates its listeners, before it has
	// caught up with the metadata log: the file, overlaid with the values in the snapshot.
	Initial *Node

	// Rejection is why the broker's last attempt to apply its dynamic configs fails, or nil.
	Rejection *Rejection
	// Lost are the current dynamic values that are not in effect because of Rejection.
	Lost []Setting
	// DependsOnOrder is true if fewer values are lost when Kafka happens to apply the
	// cluster-wide and the per-broker configs in the other order.
	DependsOnOrder bool

	// Returned are the values that were deleted from the metadata but are in effect again,
	// because the broker's snapshot still contains them.
	Returned []Setting
	// Ignored are the current dynamic values that Kafka drops one by one, because they are
	// invalid or cannot be set dynamically.
	Ignored []Setting
}

// loadsSnapshotConfigs is the range of Kafka versions that apply the dynamic configs in
// the broker's snapshot before they catch up with the metadata log.
var loadsSnapshotConfigs = release.Since(release.V4_1)

// Resolve computes the configuration that a broker will run with. It performs no I/O. If
// Kafka rejects the file itself, no dynamic value is applied.
//
// Source: DynamicBrokerConfig, and the observed start-up of Kafka 3.9 to 4.4.
func Resolve(startup Startup) *Effective {
	file := startup.File
	if file.Refusal != nil {
		return &Effective{Node: file.Node, Initial: file.Node}
	}
	version := file.Node.Release

	initial := reconfiguration{startup: &startup, node: file.Node}
	if loadsSnapshotConfigs.Contains(version) {
		initial = initial.apply(snapshotSettings(version, startup.Snapshot.Default, FromSnapshotDefault))
		initial = initial.apply(snapshotSettings(version, startup.Snapshot.Broker, FromSnapshotBroker))
	}

	defaults, ignoredDefaults := currentSettings(version, startup.Current.Default, FromDefault)
	own, ignoredOwn := currentSettings(version, startup.Current.Broker, FromBroker)
	final, lost, dependsOnOrder := initial.applyInWorseOrder(defaults, own)

	return &Effective{
		Node:           final.node,
		Applied:        final.applied,
		Initial:        initial.node,
		Rejection:      final.rejection,
		Lost:           lost,
		DependsOnOrder: dependsOnOrder,
		Returned:       returnedSettings(file.Node, final.applied, defaults, own),
		Ignored:        slices.Concat(ignoredDefaults, ignoredOwn),
	}
}

// returnedSettings computes [Effective.Returned]: the applied values from the snapshot that
// differ from what the file and the current sets, defaults and own, specify.
func returnedSettings(file *Node, applied map[string]Setting, defaults, own settingSet) []Setting {
	wanted := merge(defaults, own)

	var returned []Setting
	for _, setting := range sortedSettings(applied) {
		// A current set replaces the whole set of the same scope from the snapshot.
		wasReplaced := own.exists
		if setting.Source.IsClusterWide() {
			wasReplaced = defaults.exists
		}
		if !setting.Source.IsSnapshot() || wasReplaced {
			continue
		}

		expected, isSet := file.valueOf(setting.Key)
		if current, ok := wanted[setting.Key]; ok {
			expected = current.Value
			isSet = true
		}
		if !isSet || !SameValue(file.Release, setting.Key, setting.Value, expected) {
			returned = append(returned, setting)
		}
	}
	return returned
}

// Listeners returns the listeners whose ports the broker opens. After it has caught up, a
// broker adds and removes listeners by name, but does not move a listener to another address.
func (e *Effective) Listeners() []Endpoint {
	listeners := slices.Clone(e.Node.Listeners)
	for i, listener := range listeners {
		for _, initial := range e.Initial.Listeners {
			if initial.Name == listener.Name {
				listeners[i] = initial
			}
		}
	}
	return listeners
}

// Settings returns the values in effect, sorted by key, apart from Kafka's built-in defaults.
// A reference to a config provider is returned as it is written.
func (e *Effective) Settings() []Setting {
	// A dynamic value hides all keys in the file that provide the default for the same topic
	// config. For example, log.retention.ms hides log.retention.hours.
	replacedTopicKeys := map[string]bool{}
	for key := range e.Applied {
		if definition, ok := release.LookupConfigKey(e.Node.Release, key); ok && definition.Topic != "" {
			replacedTopicKeys[definition.Topic] = true
		}
	}

	settings := map[string]Setting{}
	for _, entry := range e.Node.Props.EffectiveEntries() {
		definition, ok := release.LookupConfigKey(e.Node.Release, entry.Key)
		if !ok || !replacedTopicKeys[definition.Topic] {
			settings[entry.Key] = Setting{Key: entry.Key, Value: java.Trim(entry.Value), Source: FromFile}
		}
	}
	maps.Copy(settings, e.Applied)
	return sortedSettings(settings)
}

// WithDynamic returns the configuration that results if a broker accepts all of its valid
// dynamic configs. Use [Resolve] to find out whether a broker that starts will accept them.
func (v *Verdict) WithDynamic(dynamic Dynamic) *Effective {
	defaults, _ := currentSettings(v.Node.Release, dynamic.Default, FromDefault)
	own, _ := currentSettings(v.Node.Release, dynamic.Broker, FromBroker)
	applied := merge(defaults, own)
	if len(applied) == 0 {
		return &Effective{Node: v.Node, Initial: v.Node}
	}
	return &Effective{Node: v.overlay(applied).Node, Applied: applied, Initial: v.Node}
}

// Overrides returns the applied values that differ from the file, sorted by key. It omits
// unknown values, and the keys that do not belong in a file, such as replication throttles.
func (e *Effective) Overrides(file *Node) []Property {
	var overrides []Property
	for _, setting := range sortedSettings(e.Applied) {
		isDefined := Definition(file.Release, setting.Key) != nil || strings.HasSuffix(setting.Key, ".sasl.jaas.config")
		inFile, hasValue := file.valueOf(setting.Key)
		isSame := hasValue && java.Trim(setting.Value) == inFile
		if isDefined && !isSame && !isOpaque(setting.Value) {
			overrides = append(overrides, Property{Key: setting.Key, Value: setting.Value})
		}
	}
	return overrides
}
