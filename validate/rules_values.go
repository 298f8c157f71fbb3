package validate

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file has the rules about values that Kafka cannot use as written.

// placeholder matches "${NAME}", "${provider:key}" and "{{ name }}".
var placeholder = text.LazyRegexp(`\$\{[^}]*\}|\{\{.*?\}\}`)

// checkUnresolvedPlaceholder reports placeholders that Kafka reads literally.
func checkUnresolvedPlaceholder(n *node, r *Rule) {
	for _, e := range n.entries {
		shown := n.firstUnresolvable(e.Value)
		if shown == "" || slices.Contains(n.src.Container.Unknown, e.Key) {
			continue
		}

		if release.SensitiveValue(e.Key, e.Value) {
			shown = "a placeholder" // the text may be a password that only looks like one
		}
		r.at(n, e.Key, "no config provider resolves %s in %s", shown, e.Key)
	}
}

// firstUnresolvable returns the first placeholder in value that does not refer to a
// declared config provider, or "" if there is none.
func (n *node) firstUnresolvable(value string) string {
	for _, match := range placeholder().FindAllString(value, -1) {
		reference, isReference := strings.CutPrefix(match, "${")
		provider, _, namesProvider := strings.Cut(reference, ":")
		if !isReference || !namesProvider {
			return match
		}
		if !n.declaresProvider(provider) {
			return match
		}
	}
	return ""
}

// declaresProvider reports whether the node lists a config provider and sets its class.
func (n *node) declaresProvider(name string) bool {
	providers, _ := n.props.Get("config.providers")
	return slices.Contains(java.List(providers, ","), name) && n.IsSet("config.providers."+name+".class")
}

// nullLiterals are the strings that template engines print for an undefined variable.
var nullLiterals = []string{"null", "<no value>", "<nil>", "None", "undefined"}

// checkNullValue reports values that are one of [nullLiterals].
func checkNullValue(n *node, r *Rule) {
	for _, e := range n.entries {
		value := java.Trim(e.Value)
		if !slices.Contains(nullLiterals, value) || e.KeyPos.IsZero() {
			continue
		}
		if n.isRejectedFor(e.Key) || strings.HasSuffix(e.Key, hostCheckKey) {
			continue // another rule reports the value
		}

		f := r.at(n, e.Key, "%s is set to the literal string %q", e.Key, value).
			because("A template variable was probably undefined. Kafka uses the string as the value.")

		if e.Key == authorizerKey || n.isActiveTLSKey(e.Key) {
			f.Severity = finding.Error
			f.because("Kafka treats the string as a real name and will not find it, so the node will exit " +
				"or TLS connections will fail.")
		}
	}
}

// isActiveTLSKey reports whether key is a TLS setting, and the node has a TLS listener.
func (n *node) isActiveTLSKey(key string) bool {
	_, setting := n.splitListenerKey(key)
	usesTLS := func(l config.Endpoint) bool { return strings.HasSuffix(l.Protocol, "SSL") }
	return strings.HasPrefix(setting, "ssl.") && slices.ContainsFunc(n.listeners, usesTLS)
}

// checkRefusedAtStart reports values that pass Kafka's configuration check, but fail when
// a component uses them.
func checkRefusedAtStart(n *node, r *Rule) {
	// A container whose image tag names no version may run one that still accepts the value.
	isVersionGuessed := n.src.Deployment != nil && n.src.Release == nil
	for _, late := range n.LateFailures() {
		f := r.at(n, late.Key, "%s", late.Headline).
			evidence("Kafka's error: %s", late.Message).
			advise("%s", text.Sentence(late.Hint))
		if late.Stops {
			f.severityIf(late.WorkedBefore && isVersionGuessed, finding.Warning)
		} else {
			f.because("The node will start, but clients will not be able to use this listener.")
		}
	}

	checkURLNotAllowed(n, r)
}
