package manifest

// This file determines which findings a modification by Kustomize may affect.

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/validate/render"
)

// change is a modification that a kustomization makes to the resources that it includes.
type change struct {
	kind, name string // patterns for the target; empty for any
	// only lists the keys, variables and rules that the change affects, unless affectsAll is true.
	only       []string
	affectsAll bool
}

var (
	// versionDependent are the findings that another tag of the same image can fix.
	versionDependent = []string{ContainerExits, ZooKeeperGone, ClusterIDRefused, "advertised-unroutable"}

	// serviceDependent are the findings that a change to a Service can fix.
	serviceDependent = []string{"voter-unreachable", NeverReady, "KAFKA_PORT"}

	// inertFields are the fields of a resource that do not influence any error.
	inertFields = strings.Fields(`apiVersion kind metadata name resources affinity tolerations nodeSelector
		topologySpreadConstraints priorityClassName imagePullPolicy imagePullSecrets serviceAccountName`)

	// interdependentNameParts occur in the names of the variables whose values Kafka checks
	// against other variables.
	interdependentNameParts = strings.Fields("ROLES _ID QUORUM LISTENER PROTOCOL SSL SASL ZOOKEEPER OPTS DIR PROVIDERS")
)

// changesOfPatch returns what a strategic merge patch or a JSON 6902 patch changes.
func changesOfPatch(docs []*node, target *render.Target) []change {
	// A patch that cannot be read may change anything in its target.
	if len(docs) == 0 {
		if target == nil {
			return []change{{affectsAll: true}}
		}
		return []change{{kind: target.Kind, name: target.Name, affectsAll: true}}
	}

	var changes []change
	for _, doc := range docs {
		c := change{kind: doc.text("kind"), name: doc.text("metadata", "name")}
		if target != nil {
			c = change{kind: target.Kind, name: target.Name}
		}

		// A JSON 6902 patch is a sequence, and a strategic merge patch is a mapping.
		for _, operation := range doc.items {
			c.addOperation(operation)
		}
		c.addFields(doc)
		if c.kind == "Service" {
			c.only = serviceDependent
			c.affectsAll = false
		}
		changes = append(changes, c)
	}
	return changes
}

// addOperation records the effect of one operation of a JSON 6902 patch.
func (c *change) addOperation(operation *node) {
	steps := strings.Split(operation.text("path"), "/")
	isInert := func(step string) bool { return step != "name" && slices.Contains(inertFields, step) }
	switch {
	case slices.ContainsFunc(steps, isInert):
		// The operation cannot affect a finding.
	case operation.text("op") == "add" && strings.HasSuffix(operation.text("path"), "/env/-"):
		c.addVariable(operation.text("value", "name"))
	default:
		c.affectsAll = true
	}
}

// addFields records the effect of the fields of a strategic merge patch.
func (c *change) addFields(patch *node) {
	for _, f := range patch.pairs() {
		name := f.key.value
		switch {
		case slices.Contains(inertFields, name):
			// The field cannot affect a finding.
		case name == "spec" || name == "template" || name == "containers":
			for _, part := range f.value.list() {
				c.addFields(part)
			}
		case name == "env":
			for _, variable := range f.value.list() {
				c.addVariable(variable.text("name"))
			}
		case name == "image" && isKnownImage(f.value.value):
			c.only = append(c.only, versionDependent...)
		default:
			c.affectsAll = true
		}
	}
}

// addVariable records that a patch sets an environment variable.
func (c *change) addVariable(name string) {
	isPart := func(part string) bool { return strings.Contains(name, part) }
	if !strings.HasPrefix(name, "KAFKA_") || slices.ContainsFunc(interdependentNameParts, isPart) {
		c.affectsAll = true
	}
	c.only = append(c.only, name, scriptKey(name), bitnamiKey(name))
}

// reaches reports whether the change may apply to a node that is defined in a file.
func (c change) reaches(n *Node, file []byte) bool {
	// The name of a node has the form KIND/NAME or KIND/NAME[INDEX].
	kind, name, _ := strings.Cut(n.Name, "/")
	name, _, _ = strings.Cut(name, "[")
	switch c.kind {
	case "Service":
		return true
	case "Kafka", "KafkaNodePool":
		return kind == "KafkaNodePool"
	case "ConfigMap":
		return !isLiteral(c.name) || bytes.Contains(file, []byte(c.name))
	}
	return matchesTarget(c.kind, kind) && matchesTarget(c.name, name)
}

// matchesTarget reports whether a pattern of a Kustomize target may select a value.
func matchesTarget(pattern, value string) bool {
	if isLiteral(pattern) {
		// A base may have added a prefix or a suffix to the name.
		return pattern == "" || pattern == value || strings.HasSuffix(pattern, "-"+value)
	}
	matches, err := regexp.MatchString("^(?:"+pattern+")$", value)
	return matches || err != nil // nothing can be ruled out for an invalid pattern
}

// isLiteral reports whether a pattern has no metacharacters of regular expressions.
func isLiteral(pattern string) bool {
	return regexp.QuoteMeta(pattern) == pattern
}
