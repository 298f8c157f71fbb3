package validate

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file turns the errors with which Kafka itself rejects a configuration into findings.

// supersedingRules are the rules whose errors replace Kafka's error about the same key,
// because they name the actual cause.
var supersedingRules = map[string]bool{
	inlineCommentRule.Slug:     true,
	ipv6UnbracketedRule.Slug:   true,
	quotedValueRule.Slug:       true,
	trailingBackslashRule.Slug: true,
}

// structuralKeys are the keys that Kafka validates against each other, so that a mistake
// in one key may be reported for another.
var structuralKeys = []string{
	rolesKey, votersKey, bootstrapKey, controllerKey, listenersKey, advertisedKey, protocolsKey, interBrokerKey,
	interProtocolKey,
}

// reportRefusals reports Kafka's errors for the node. It must run after all rules, because
// it omits the errors that a rule has already explained.
func (n *node) reportRefusals() {
	findings := n.found
	hasError := slices.ContainsFunc(findings, func(f *draft) bool { return f.Severity == finding.Error })

	for i, problem := range n.verdict.Problems {
		// A later error that involves several keys may merely follow from a reported mistake.
		isLater := i > 0
		mayBeConsequence := isLater && hasError && !problem.Single
		if mayBeConsequence || isSuperseded(problem, findings) {
			continue
		}

		rule, hasRule := Lookup(string(problem.Code))
		if !hasRule {
			rule = KafkaRejects
		}
		rule.reportRefusal(n, problem, isLater)
	}
}

// reportRefusal reports one of Kafka's errors. isLater means that Kafka reports another
// error first.
func (r *Rule) reportRefusal(n *node, p *config.Problem, isLater bool) {
	f := r.at(n, p.Key, "%s", p.Message)
	if isLater {
		f.evidence("Kafka reports one error at a time, so it shows a different error for this node first")
	}

	if p.Code == config.PortOutOfRange {
		f.Why = "The node will fail to start."
	}

	if p.Hint != "" {
		f.Fix = release.HideSecrets(p.Hint)
	}

	// Use the exact position of the error, unless the properties text was generated.
	if n.src.Container.Lines == nil && (p.Pos.Line == f.Line || p.Code == config.BadEscape) {
		f.Place = n.at(p.Pos.Line, p.Pos.Column)
	}

	if !strings.Contains(f.Message+f.Fix, p.Key) { // Kafka's messages do not always name the key
		f.evidence("the affected key is %s", p.Key)
	}

	name := n.controllerName()
	switch {
	case p.Code == config.IDsDiffer:
		f.edit(finding.DeleteKey, brokerIDKey, "")
	case p.Code == config.ControllerListenerMissing && name != strings.ToUpper(name):
		f.edit(finding.SetValue, controllerKey, strings.ToUpper(strings.Join(n.controllerNames, ",")))
	}

	// An error that involves several keys may be caused by a reference in any of them.
	mayDependOnOthers := !p.Single && slices.ContainsFunc(structuralKeys, n.resolvesOnlyOnHost)
	if n.resolvesOnlyOnHost(p.Key) || mayDependOnOthers {
		f.Severity = finding.Info
		f.evidence("this error applies only if the ${...} references are unresolved, as they are on this machine")
		f.Why = "The node will fail to start if the references cannot be resolved on its host either."
		f.Fix = "Check that the references resolve on the node's host. If they do, no change is needed."
	}
}

// isSuperseded reports whether one of findings already explains Kafka's error.
func isSuperseded(problem *config.Problem, findings []*draft) bool {
	return slices.ContainsFunc(findings, func(f *draft) bool {
		if f.Rule == string(problem.Code) {
			return true
		}
		areRelated := slices.Contains(structuralKeys, f.Key) && slices.Contains(structuralKeys, problem.Key)
		return supersedingRules[f.Rule] && f.Severity == finding.Error && (f.Key == problem.Key || areRelated)
	})
}

// resolvesOnlyOnHost reports whether the value of key has a reference that is unresolved
// here, but that a declared config provider may resolve on the node's host.
func (n *node) resolvesOnlyOnHost(key string) bool {
	text, _ := n.ExplicitValue(key)
	return config.HasReference(text) && n.firstUnresolvable(text) == ""
}

// isRejectedFor reports whether the value of key may be the reason why Kafka rejects the node.
func (n *node) isRejectedFor(key string) bool {
	return n.verdict.Refusal != nil && slices.Contains(structuralKeys, key) || n.verdict.ProblemOf(key) != nil
}
