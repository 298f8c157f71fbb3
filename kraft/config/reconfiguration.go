package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file models how a broker applies its dynamic configs, which are the settings that
// are stored in the cluster's metadata and override the configuration file.

// A settingSet is the cluster-wide or the per-broker set of dynamic configs.
type settingSet struct {
	source   Source
	settings map[string]Setting
	// exists is true if the metadata has any value in this scope. It can be true although
	// settings is empty, because settings omits the values that the broker ignores.
	exists bool
}

// currentSettings divides values into the set that a broker tries to apply and the
// settings that it ignores.
func currentSettings(version release.Release, values map[string]string, source Source) (settingSet, []Setting) {
	set := settingSet{source: source, settings: map[string]Setting{}, exists: len(values) > 0}
	var ignored []Setting
	for _, key := range slices.Sorted(maps.Keys(values)) {
		setting := Setting{Key: key, Value: values[key], Source: source}
		if isIgnored(version, setting) {
			ignored = append(ignored, setting)
		} else {
			set.settings[key] = setting
		}
	}
	return set, ignored
}

// snapshotSettings returns the set that a broker loads from its snapshot. The set has only
// the keys that Kafka defines, which excludes all keys with a listener prefix.
func snapshotSettings(version release.Release, values map[string]string, source Source) settingSet {
	set, _ := currentSettings(version, values, source)
	maps.DeleteFunc(set.settings, func(key string, _ Setting) bool {
		_, isDefined := release.LookupConfigKey(version, key)
		return !isDefined
	})
	return set
}

// merge combines the cluster-wide set with the per-broker set, which takes precedence.
func merge(clusterWide, perBroker settingSet) map[string]Setting {
	merged := map[string]Setting{}
	maps.Copy(merged, clusterWide.settings)
	maps.Copy(merged, perBroker.settings)
	return merged
}

func sortedSettings(settings map[string]Setting) []Setting {
	return slices.SortedFunc(maps.Values(settings), func(a, b Setting) int { return cmp.Compare(a.Key, b.Key) })
}

// A reconfiguration is the state of a broker's DynamicBrokerConfig. Its methods return a
// new state and do not modify the receiver.
type reconfiguration struct {
	startup *Startup

	// clusterWide and perBroker are the latest sets that the broker has received. Kafka
	// keeps a set even after rejecting it, so an invalid set also makes later changes fail.
	clusterWide, perBroker settingSet

	node      *Node              // the configuration in effect
	applied   map[string]Setting // the dynamic values in node, by key
	rejection *Rejection         // why the last change failed, or nil
}

// applyInWorstOrder applies both sets. Kafka may apply either set first, so this method
// tries both orders and returns the state that loses more settings. It also reports
// whether the two orders lose different numbers of settings.
func (r reconfiguration) applyInWorstOrder(clusterWide, perBroker settingSet) (reconfiguration, bool) {
	clusterWideFirst := r.apply(clusterWide).apply(perBroker)
	if !clusterWide.exists || !perBroker.exists {
		return clusterWideFirst, false
	}
	perBrokerFirst := r.apply(perBroker).apply(clusterWide)

	wanted := merge(clusterWide, perBroker)
	lostIfClusterWideFirst := len(clusterWideFirst.lostSettings(wanted))
	lostIfPerBrokerFirst := len(perBrokerFirst.lostSettings(wanted))
	orderMatters := lostIfPerBrokerFirst != lostIfClusterWideFirst
	if lostIfPerBrokerFirst > lostIfClusterWideFirst {
		return perBrokerFirst, orderMatters
	}
	return clusterWideFirst, orderMatters
}

// apply returns the state after Kafka has replaced one set of dynamic configs. If Kafka
// rejects the change, the previous configuration stays in effect.
func (r reconfiguration) apply(set settingSet) reconfiguration {
	// Kafka is not notified of an empty set, so the values from the snapshot remain.
	if !set.exists {
		return r
	}

	next := r
	if set.source.IsClusterWide() {
		next.clusterWide = set
	} else {
		next.perBroker = set
	}
	merged := merge(next.clusterWide, next.perBroker)
	proposed := r.startup.File.overlay(merged)

	// The thread pools do not exist yet when the snapshot is loaded, so any size is
	// accepted. Comparing the new configuration with itself finds no change in size.
	baseline := r.node
	if set.source.IsSnapshot() {
		baseline = proposed.Node
	}

	next.rejection = r.findRejection(baseline, proposed, merged)
	if next.rejection != nil {
		next.rejection.Source = FromFile
		if setting, isDynamic := merged[next.rejection.Key]; isDynamic {
			next.rejection.Source = setting.Source
		}
		return next
	}

	next.node = proposed.Node
	next.applied = merged
	return next
}

// findRejection returns the first reason why a broker does not change from baseline to
// proposed, or nil. The map settings holds the dynamic values in proposed.
func (r reconfiguration) findRejection(baseline *Node, proposed *Verdict, settings map[string]Setting) *Rejection {
	if rejection := invalidCombination(proposed); rejection != nil {
		return rejection
	}
	if rejection := RejectedChange(baseline.Text, proposed.Node.Text); rejection != nil {
		return rejection
	}
	return unusableStore(settings, r.startup.UnusableStores)
}

// lostSettings returns the wanted settings that are not in effect because the last change
// was rejected, sorted by key.
func (r reconfiguration) lostSettings(wanted map[string]Setting) []Setting {
	if r.rejection == nil {
		return nil
	}
	isInEffect := func(setting Setting) bool {
		value, isSet := r.node.valueOf(setting.Key)
		return isSet && SameValue(r.node.Release, setting.Key, setting.Value, value)
	}
	return slices.DeleteFunc(sortedSettings(wanted), isInEffect)
}

// valueOf is like [Node.Text], but also works for keys that Kafka does not define.
func (n *Node) valueOf(key string) (string, bool) {
	if value, ok := n.originals[key]; ok {
		return java.Trim(value), true
	}
	return n.Text(key)
}

// overlay checks the configuration file again, with settings in place of the values that
// the file has for the same keys.
func (v *Verdict) overlay(settings map[string]Setting) *Verdict {
	file := v.Node
	props := &Properties{}
	for _, entry := range file.Props.Entries() {
		props.Add(entry)
	}

	// The file's config providers must not resolve references in dynamic values, so opaque
	// values are kept out of the check and added to its result.
	var opaque []Setting
	for _, setting := range sortedSettings(settings) {
		switch {
		case strings.HasPrefix(setting.Key, providersKey):
			continue // keep the providers of the file
		case isOpaque(setting.Value):
			opaque = append(opaque, setting)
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
		FindJVM:  file.findJVM,
		Replay: func(reference string) (Lookup, bool) {
			lookup, found := v.Lookups[reference]
			return lookup, found
		},
	}
	result := newChecker(props, options).check()

	for _, setting := range opaque {
		result.Node.originals[setting.Key] = setting.Value
		result.Node.unresolvedRefs[setting.Key] = "the value of the dynamic config"
	}
	return result
}

// isOpaque reports whether a dynamic value hides the real value, because it is a provider
// reference or has been redacted.
func isOpaque(value string) bool {
	return strings.Contains(value, "${") || value == release.Redacted
}
