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
	// exists is false if the metadata has no value for the set, not even an invalid one.
	exists bool
}

// currentSettings divides values into the set that a broker tries to apply and the
// settings that it ignores.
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

// merge combines the cluster-wide set with the broker's own set, which takes precedence.
func merge(defaults, own settingSet) map[string]Setting {
	merged := map[string]Setting{}
	maps.Copy(merged, defaults.settings)
	maps.Copy(merged, own.settings)
	return merged
}

func sortedSettings(settings map[string]Setting) []Setting {
	return slices.SortedFunc(maps.Values(settings), func(a, b Setting) int { return cmp.Compare(a.Key, b.Key) })
}

// A reconfiguration is the state of a broker's DynamicBrokerConfig. Its methods return a
// new state and do not modify the receiver.
type reconfiguration struct {
	startup *Startup

	// defaults and own are the latest cluster-wide and per-broker sets. Kafka keeps a set
	// even after rejecting it, so an invalid set also makes later changes fail.
	defaults, own settingSet

	node      *Node              // the configuration in effect
	applied   map[string]Setting // the dynamic values in node, by key
	rejection *Rejection         // why the last change failed, or nil
}

// applyInWorseOrder applies both sets. Kafka may apply them in either order, so the result
// is that of the order in which more settings are lost.
func (r reconfiguration) applyInWorseOrder(
	defaults, own settingSet,
) (final reconfiguration, lost []Setting, dependsOnOrder bool) {
	wanted := merge(defaults, own)
	defaultsFirst := r.apply(defaults).apply(own)
	lostWithDefaultsFirst := defaultsFirst.missing(wanted)
	if !defaults.exists || !own.exists {
		return defaultsFirst, lostWithDefaultsFirst, false
	}

	ownFirst := r.apply(own).apply(defaults)
	lostWithOwnFirst := ownFirst.missing(wanted)
	dependsOnOrder = len(lostWithOwnFirst) != len(lostWithDefaultsFirst)
	if len(lostWithOwnFirst) > len(lostWithDefaultsFirst) {
		return ownFirst, lostWithOwnFirst, dependsOnOrder
	}
	return defaultsFirst, lostWithDefaultsFirst, dependsOnOrder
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

	// Keep the first rejection that is not nil.
	r.rejection = cmp.Or(
		invalidCombination(verdict),
		RejectedChange(previous.Text, verdict.Node.Text),
		unusableStore(merged, r.startup.UnusableStores),
	)
	if r.rejection != nil {
		r.rejection.Source = FromFile
		if setting, isDynamic := merged[r.rejection.Key]; isDynamic {
			r.rejection.Source = setting.Source
		}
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

// valueOf is like [Node.Text], but also works for keys that Kafka does not define.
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

	// Lookups is never nil here, so that the check does not run the providers again.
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
