package deployfile

// This file merges the trees of Compose files, as the Compose specification describes it under
// "Merge and override". Entries that have a unique key, such as the variables and the mounts of a
// service, are only appended here. Their readers keep the last one.

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// merge returns the content of two Compose files. It changes neither, and either may be nil.
func merge(base, override *node) *node { return mergeAt("", base, override) }

// mergeAt merges two values. In their path, such as "services.*.command", an asterisk stands for
// the name of a service.
func mergeAt(path string, base, override *node) *node {
	if base == nil {
		return override
	}
	if override == nil {
		return base
	}

	switch strings.TrimPrefix(path, "services.*.") {
	case "command", "entrypoint", "healthcheck.test":
		return override
	case "environment", "env_file", "extra_hosts", "dns", "dns_search", "tmpfs":
		return concatenate(base, override)
	case "depends_on":
		return mergeMappings(path, asMapping(base, startedCondition), asMapping(override, startedCondition))
	case "networks":
		return mergeMappings(path, asMapping(base, &node{null: true}), asMapping(override, &node{null: true}))
	}

	switch {
	case override.null:
		return base
	case base.kind == yaml.MappingNode && override.kind == yaml.MappingNode:
		return mergeMappings(path, base, override)
	case base.kind == yaml.SequenceNode && override.kind == yaml.SequenceNode:
		return concatenate(base, override)
	}
	return override
}

// startedCondition is what a name in the short form of depends_on stands for.
var startedCondition = &node{
	kind:   yaml.MappingNode,
	fields: []field{{&node{value: "condition"}, &node{value: "service_started"}}},
}

// mergeMappings merges the values of equal keys. Such an entry keeps its first position.
func mergeMappings(path string, base, override *node) *node {
	merged := *override
	merged.fields = nil
	merged.size += base.size
	merged.bytes += base.bytes

	added := override.byKey()
	for _, f := range base.fields {
		child := strings.TrimPrefix(path+"."+f.key.value, ".")
		if path == "services" {
			child = "services.*"
		}
		merged.fields = append(merged.fields, field{f.key, mergeAt(child, f.value, added[f.key.value])})
		delete(added, f.key.value)
	}
	for _, f := range override.fields {
		if added[f.key.value] != nil {
			merged.fields = append(merged.fields, f)
		}
	}
	return &merged
}

// concatenate returns a sequence with the elements of both nodes. A mapping or a scalar is one element.
func concatenate(base, override *node) *node {
	joined := &node{Place: override.Place, kind: yaml.SequenceNode}
	for _, n := range []*node{base, override} {
		if !n.null {
			joined.items = append(joined.items, n.list()...)
		}
	}
	return joined
}

// asMapping converts a list of names into a mapping in which each has the given value. The keys have
// no position. Any other node is returned as it is.
func asMapping(n, value *node) *node {
	if n == nil || n.kind != yaml.SequenceNode {
		return n
	}
	fields := sliceutil.Map(n.items, func(name *node) field { return field{&node{value: name.value}, value} })
	return &node{Place: n.Place, kind: yaml.MappingNode, fields: fields}
}

// withoutReplaced returns base without the entries that override tags with !reset or !override.
func withoutReplaced(base, override *node) *node {
	if base == nil || override == nil || base.kind != yaml.MappingNode {
		return base
	}

	kept := base.without(override.replacedKeys...)
	overrides := override.byKey()
	for i, f := range kept.fields {
		kept.fields[i].value = withoutReplaced(f.value, overrides[f.key.value])
	}
	return kept
}

// without returns a copy of a mapping that lacks the given keys.
func (n *node) without(keys ...string) *node {
	if n == nil {
		return nil
	}
	sorted := slices.Sorted(slices.Values(keys))
	kept := *n
	kept.fields = sliceutil.Reject(n.fields, func(f field) bool {
		_, isDropped := slices.BinarySearch(sorted, f.key.value)
		return isDropped
	})
	return &kept
}

// byKey returns the values of a mapping by their keys.
func (n *node) byKey() map[string]*node {
	values := make(map[string]*node, len(n.pairs()))
	for _, f := range n.pairs() {
		values[f.key.value] = f.value
	}
	return values
}
