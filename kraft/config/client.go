package config

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// ClientFileFlag is the flag that replaces a node's client settings with those in a file.
const ClientFileFlag = "--command-config"

// ParseClientProperties reads a client.properties file as Kafka's tools do, and resolves
// its provider references. An unresolved reference in a security setting is an error,
// because its text would be mistaken for a password or a path. All errors have the kind
// [fault.Usage].
//
// resolved is like [Verdict.Resolved].
func ParseClientProperties(text []byte, opts Options) (settings, resolved map[string]string, err error) {
	props, err := java.ParseProperties(text)
	if err != nil {
		return nil, nil, fault.New(fault.Usage, "", "%s: %w", opts.File, err)
	}

	c := newChecker(props, opts)
	c.resolveProviders()
	if len(c.problems) > 0 {
		problem := c.problems[0]
		return nil, nil, fault.New(fault.Usage, problem.Hint, "%s: %s: %w", opts.File, problem.Key, problem)
	}

	settings = map[string]string{}
	for _, entry := range props.EffectiveEntries() {
		if ref := c.unresolvedRefs[entry.Key]; ref != "" && isSecuritySetting(entry.Key) {
			return nil, nil, unresolvedClientSettingError(opts, entry.Key, ref)
		}
		settings[entry.Key] = java.Trim(c.originals[entry.Key])
	}
	return settings, c.resolved, nil
}

func isSecuritySetting(key string) bool {
	group, _, _ := strings.Cut(key, ".")
	return group == "security" || group == "ssl" || group == "sasl"
}

// unresolvedClientSettingError explains why the reference ref in key has no value.
func unresolvedClientSettingError(opts Options, key, ref string) error {
	if opts.Shared {
		return fault.New(fault.Usage, fsx.SharedConfigHint, "%s: %s: cannot resolve %s: %w",
			opts.File, key, ref, fsx.ErrSharedConfig)
	}
	return fault.New(fault.Usage, "correct the reference, or add its provider to config.providers",
		"%s: %s: no value found for %s", opts.File, key, ref)
}

// ClientProperties returns the settings with which the node itself connects to a listener,
// under the keys that a client.properties file uses. If a setting that the listener's
// protocol needs has an unresolved reference, it returns the settings and an error.
//
// Source: ChannelBuilders.clientChannelBuilder and JaasContext.loadServerContext.
func (n *Node) ClientProperties(listener string) (map[string]string, error) {
	settings, _, err := n.clientProperties(listener)
	return settings, err
}

// clientProperties is like [Node.ClientProperties], but also returns the key in the node's
// configuration from which each setting comes.
func (n *Node) clientProperties(listener string) (settings, sourceKeys map[string]string, err error) {
	// Controller listeners have their own key for the SASL mechanism.
	mechanismSource := mechanismKey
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
		listenerPrefix(listener),
		listenerPrefix(listener) + strings.ToLower(mechanism) + ".",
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
			return fault.New(fault.Usage,
				"run the command as the Kafka user in the node's environment, or pass --command-config",
				"%s: %s: cannot resolve %s in this environment", n.File, key, ref).Recommending(ClientFileFlag)
		}
	}
	return nil
}
