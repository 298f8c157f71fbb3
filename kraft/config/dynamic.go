package config

import (
	"cmp"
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

// The sources of a value. The snapshot is the newest one in the broker's own metadata log.
const (
	FromFile            Source = "file"
	FromSnapshotDefault Source = "snapshot-default"
	FromSnapshotBroker  Source = "snapshot-broker"
	FromDefault         Source = "dynamic-default"
	FromBroker          Source = "dynamic-broker"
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
	// Snapshot is from the broker's own newest snapshot, and Current from the cluster's
	// current metadata.
	Snapshot, Current Dynamic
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

	// Returned are the values in effect that were deleted after the snapshot was written.
	Returned []Setting
	// Ignored are the current dynamic values that Kafka drops one by one, because they are
	// invalid or cannot be set dynamically.
	Ignored []Setting
}

// loadsSnapshotConfigs are the versions that apply the dynamic configs in the broker's
// snapshot before they catch up with the metadata log.
var loadsSnapshotConfigs = release.Since(release.V4_1)

// Resolve computes the configuration that a broker will run with. It performs no I/O. If
// Kafka rejects the file itself, no dynamic value is applied.
//
// Source: DynamicBrokerConfig, and starts of Kafka 3.9 to 4.4.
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
	wanted := merge(defaults, own)

	// Kafka applies the two sets in either order. The worse outcome is the one to report.
	final := initial.apply(defaults).apply(own)
	lost := final.missing(wanted)
	dependsOnOrder := false
	if defaults.exists && own.exists {
		other := initial.apply(own).apply(defaults)
		otherLost := other.missing(wanted)
		dependsOnOrder = len(otherLost) != len(lost)
		if len(otherLost) > len(lost) {
			final = other
			lost = otherLost
		}
	}

	effective := &Effective{
		Node:           final.node,
		Applied:        final.applied,
		Initial:        initial.node,
		Rejection:      final.rejection,
		Lost:           lost,
		DependsOnOrder: dependsOnOrder,
		Ignored:        slices.Concat(ignoredDefaults, ignoredOwn),
	}
	for _, setting := range sortedSettings(final.applied) {
		wasReplaced := own.exists
		if setting.Source.IsClusterWide() {
			wasReplaced = defaults.exists
		}
		expected, isSet := file.Node.valueOf(setting.Key)
		if current, ok := wanted[setting.Key]; ok {
			expected = current.Value
			isSet = true
		}
		changesValue := !isSet || !SameValue(version, setting.Key, setting.Value, expected)
		if setting.Source.IsSnapshot() && !wasReplaced && changesValue {
			effective.Returned = append(effective.Returned, setting)
		}
	}
	return effective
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
	// A dynamic log.retention.ms also replaces log.retention.hours.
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

// settingSet is the cluster-wide or the per-broker set of dynamic configs.
type settingSet struct {
	source   Source
	settings map[string]Setting
	// exists is false if the metadata has no value for the set, not even an invalid one.
	exists bool
}

func currentSettings(version release.Release, values map[string]string, source Source) (settingSet, []Setting) {
	set := settingSet{source: source, settings: map[string]Setting{}, exists: len(values) > 0}
	var ignored []Setting
	for _, key := range slices.Sorted(maps.Keys(values)) {
		setting := Setting{Key: key, Value: values[key], Source: source}
		if WhyIgnored(version, setting) == "" {
			set.settings[key] = setting
		} else {
			ignored = append(ignored, setting)
		}
	}
	return set, ignored
}

// snapshotSettings keeps only the keys that Kafka defines, so none with a listener prefix.
func snapshotSettings(version release.Release, values map[string]string, source Source) settingSet {
	set, _ := currentSettings(version, values, source)
	maps.DeleteFunc(set.settings, func(key string, _ Setting) bool {
		_, isDefined := release.LookupConfigKey(version, key)
		return !isDefined
	})
	return set
}

func merge(defaults, own settingSet) map[string]Setting {
	merged := map[string]Setting{}
	maps.Copy(merged, defaults.settings)
	maps.Copy(merged, own.settings)
	return merged
}

func sortedSettings(settings map[string]Setting) []Setting {
	return slices.SortedFunc(maps.Values(settings), func(a, b Setting) int { return cmp.Compare(a.Key, b.Key) })
}

// reconfiguration is the state of a broker's DynamicBrokerConfig.
type reconfiguration struct {
	startup *Startup

	// Kafka keeps a set even if it rejects it, so the set also spoils later changes.
	defaults, own settingSet

	node      *Node
	applied   map[string]Setting
	rejection *Rejection
}

// apply returns the state after Kafka has replaced one set of dynamic configs.
func (r reconfiguration) apply(set settingSet) reconfiguration {
	// Kafka is not notified of an empty set, so the values from the snapshot remain.
	if !set.exists {
		return r
	}
	if set.source.IsClusterWide() {
		r.defaults = set
	} else {
		r.own = set
	}

	merged := merge(r.defaults, r.own)
	verdict := r.startup.File.overlay(merged)

	// The thread pools do not exist yet when the snapshot is loaded, so any size is accepted.
	previous := r.node
	if set.source.IsSnapshot() {
		previous = verdict.Node
	}
	r.rejection = cmp.Or(
		refusalOf(verdict),
		RejectedChange(previous.Text, verdict.Node.Text),
		unusableStore(merged, r.startup.UnusableStores),
	)
	if r.rejection != nil {
		r.rejection.Source = cmp.Or(merged[r.rejection.Key].Source, FromFile)
		return r
	}

	r.node = verdict.Node
	r.applied = merged
	return r
}

// missing returns the wanted settings whose values are not in effect.
func (r reconfiguration) missing(wanted map[string]Setting) []Setting {
	if r.rejection == nil {
		return nil
	}
	return slices.DeleteFunc(sortedSettings(wanted), func(setting Setting) bool {
		value, isSet := r.node.valueOf(setting.Key)
		return isSet && SameValue(r.node.Release, setting.Key, setting.Value, value)
	})
}

// valueOf is like Text, but also returns the keys that Kafka does not define.
func (n *Node) valueOf(key string) (string, bool) {
	if value, ok := n.originals[key]; ok {
		return java.Trim(value), true
	}
	return n.Text(key)
}

// overlay checks the configuration again with some values replaced.
func (v *Verdict) overlay(settings map[string]Setting) *Verdict {
	file := v.Node
	props := &Properties{}
	for _, entry := range file.Props.Entries() {
		props.Add(entry)
	}

	// The file's config providers do not resolve references in dynamic values.
	var references []Setting
	for _, setting := range sortedSettings(settings) {
		switch {
		case strings.HasPrefix(setting.Key, providersKey):
		case isOpaque(setting.Value):
			references = append(references, setting)
		default:
			props.Add(java.Entry{Key: setting.Key, Value: setting.Value})
		}
	}

	options := Options{
		File:     file.File,
		Release:  file.Release,
		Unknown:  v.unknown,
		Disk:     file.Disk,
		ReadFile: file.readFile,
		Lookups:  map[string]Lookup{},
	}
	maps.Copy(options.Lookups, v.Lookups)
	result := newChecker(props, options).check()

	for _, setting := range references {
		result.Node.originals[setting.Key] = setting.Value
		result.Node.unresolvedRefs[setting.Key] = "the value of the dynamic config"
	}
	return result
}

// isOpaque reports whether a dynamic value stands for another value that is not known.
func isOpaque(value string) bool {
	return strings.Contains(value, "${") || value == release.Redacted
}
