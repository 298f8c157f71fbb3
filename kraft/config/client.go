package config

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// UnresolvedError reports a security setting of a client that has a provider reference without a value.
type UnresolvedError struct {
	File      string // see Options.File
	Key       string // the setting, as it is named in the file
	Reference string // the reference as written
}

// Error returns the file, the key and the reference.
func (e *UnresolvedError) Error() string {
	return fmt.Sprintf("%s: %s: cannot resolve %s in this environment", e.File, e.Key, e.Reference)
}

// ParseClientProperties reads a client.properties file as Kafka's tools do, and resolves
// its provider references. An unresolved reference in a security setting is an
// [*UnresolvedError], because its text would be mistaken for a password or a path. If a
// provider fails, the error wraps a [*Problem].
//
// resolved is like [Verdict.Resolved]. Both maps can contain secrets.
func ParseClientProperties(text []byte, opts Options) (settings, resolved map[string]string, err error) {
	text, _ = release.HideJoinedSecrets(text)
	props, err := java.ParseProperties(text)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", opts.File, err)
	}

	c := newChecker(props, opts)
	c.resolveProviders()
	if len(c.problems) > 0 {
		problem := c.problems[0]
		return nil, nil, fmt.Errorf("%s: %s: %w", opts.File, problem.Key, problem)
	}

	settings = map[string]string{}
	for _, entry := range props.EffectiveEntries() {
		if ref := c.unresolvedRefs[entry.Key]; ref != "" && isSecuritySetting(entry.Key) {
			return nil, nil, &UnresolvedError{File: opts.File, Key: entry.Key, Reference: ref}
		}
		settings[entry.Key] = c.original(entry.Key)
	}
	return settings, c.resolved, nil
}

func isSecuritySetting(key string) bool {
	group, _, _ := strings.Cut(key, ".")
	return group == "security" || group == "ssl" || group == "sasl"
}

// ClientProperties returns the settings with which the node itself connects to a listener,
// under the keys that a client.properties file uses. sourceKeys has the key in the node's
// configuration from which each setting comes. If a setting that the listener's protocol needs
// has an unresolved reference, the maps are returned with an [*UnresolvedError], so that callers
// can still read the protocol and the mechanism. The settings can contain secrets.
//
// Source: ChannelBuilders.clientChannelBuilder and JaasContext.loadServerContext.
func (n *Node) ClientProperties(listener string) (settings, sourceKeys map[string]string, err error) {
	// Controller listeners have their own key for the SASL mechanism.
	mechanismSource := BrokerMechanismKey
	if n.IsControllerListener(listener) {
		mechanismSource = "sasl.mechanism.controller.protocol"
	}
	mechanism := n.value(mechanismSource)
	protocol := n.ProtocolMap[strings.ToUpper(listener)]

	settings, sourceKeys = n.securitySettings(listener, mechanism)
	settings["security.protocol"] = protocol
	settings["sasl.mechanism"] = mechanism

	if err := n.checkResolved(protocol, sourceKeys); err != nil {
		return settings, sourceKeys, err
	}

	// checkResolved covers only the keys from securitySettings, so this key is added last.
	sourceKeys["sasl.mechanism"] = mechanismSource
	return settings, sourceKeys, nil
}

// securitySettings returns the ssl.* and sasl.* settings that apply to a listener and a
// SASL mechanism, and the full key of each. Both maps are indexed by the unprefixed key.
func (n *Node) securitySettings(listener, mechanism string) (settings, sourceKeys map[string]string) {
	// Each prefix overrides the less specific ones before it.
	prefixes := []string{
		"",
		ListenerPrefix(listener),
		ListenerPrefix(listener) + strings.ToLower(mechanism) + ".",
	}

	settings = map[string]string{}
	sourceKeys = map[string]string{}
	for _, prefix := range prefixes {
		for key, value := range n.originals {
			name, hasPrefix := strings.CutPrefix(key, prefix)
			isTLSOrSASL := strings.HasPrefix(name, "ssl.") || strings.HasPrefix(name, "sasl.")
			if hasPrefix && isTLSOrSASL {
				settings[name] = java.Trim(value)
				sourceKeys[name] = key
			}
		}
	}
	return settings, sourceKeys
}

// checkResolved returns an error if a setting that the security protocol uses has an
// unresolved reference. For example, SASL_PLAINTEXT uses sasl.* but not ssl.*.
func (n *Node) checkResolved(protocol string, sourceKeys map[string]string) error {
	usesTLS := strings.Contains(protocol, "SSL")
	usesSASL := strings.Contains(protocol, "SASL")

	for _, name := range sliceutil.SortedKeys(sourceKeys) {
		if strings.HasPrefix(name, "ssl.") && !usesTLS {
			continue
		}
		if strings.HasPrefix(name, "sasl.") && !usesSASL {
			continue
		}

		key := sourceKeys[name]
		if ref := n.unresolvedRefs[key]; ref != "" {
			return &UnresolvedError{File: n.File, Key: key, Reference: ref}
		}
	}
	return nil
}
