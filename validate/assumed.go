package validate

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// A finding may be an error only if it is certain. This file turns an error into a warning if
// it rests on an assumption about a node, such as how an unknown image reads its variables.

// assumptionBehind returns the text of the first assumption about the node that affects a
// rule or a key. It returns "" if there is none.
func (n *node) assumptionBehind(rule, key string) string {
	for _, assumption := range n.src.Container.Assumptions {
		// A duplicate YAML key is a fault of the file, whatever the container does. Only an
		// assumption that names this rule explicitly puts it in doubt.
		if rule == manifest.YAMLKeyRepeated && !slices.Contains(assumption.Only, rule) {
			continue
		}
		if assumption.Affects(rule) || assumption.Affects(key) {
			return assumption.Text
		}
	}
	return ""
}

// softenAssumed turns a finding into a warning if it rests on an assumption about one of the nodes.
func softenAssumed(f *finding.Finding, nodes []*node) {
	if f.Severity != finding.Error {
		return
	}

	for _, n := range nodes {
		if assumption := n.assumptionBehind(f.Rule, f.Key); assumption != "" {
			f.Severity = finding.Warning
			f.Evidence = append(slices.Clip(f.Evidence), "this finding assumes that "+assumption)
			return
		}
	}
}

// involvedNodes returns the nodes on which a finding depends. A cluster rule that refers to no
// particular node, such as one that counts brokers, depends on all of them.
func (f *draft) involvedNodes() []*node {
	involved := append([]*node{f.node}, f.compared...)
	if f.rule.cluster != nil && len(f.compared) == 0 {
		involved = append(involved, f.node.peers...)
	}
	return involved
}

// assumeComplete returns the assumptions about a properties file that was found in a
// directory. Such a file may be only a fragment that a start script completes. The result
// is nil if the file looks complete.
func assumeComplete(content []byte) []manifest.Assumption {
	assumption := manifest.Assumption{Text: "the file is the complete configuration of a Kafka node"}
	props, _ := java.ParseProperties(content) // the linter reports malformed escapes

	// A complete file shows whether the node uses KRaft or ZooKeeper, and has the node's ID
	// or the address of its quorum. Without both, every finding is in doubt.
	selectsKRaftOrZooKeeper := hasAnyKey(props, rolesKey, votersKey, bootstrapKey, controllerKey, zookeeperKey)
	hasIDOrQuorum := hasAnyKey(props, nodeIDKey, brokerIDKey, votersKey, bootstrapKey, zookeeperKey)
	if !selectsKRaftOrZooKeeper || !hasIDOrQuorum {
		return []manifest.Assumption{assumption}
	}

	// Start scripts often append just the listeners, so only their absence is in doubt.
	if !hasAnyKey(props, listenersKey, advertisedKey) {
		assumption.Only = []string{string(config.ControllerListenerMissing), string(config.InterBrokerListenerMissing)}
		return []manifest.Assumption{assumption}
	}
	return nil
}

// hasAnyKey reports whether a properties file sets at least one of keys.
func hasAnyKey(props *java.Properties, keys ...string) bool {
	return slices.ContainsFunc(keys, func(key string) bool {
		_, ok := props.Get(key)
		return ok
	})
}
