package validate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// This file has the rules about keys that Kafka ignores or has deprecated.

const zookeeperPrefix = "zookeeper."

// unreadKey is a key that neither the node's Kafka version nor a known plugin reads.
type unreadKey struct {
	name            string
	inOtherVersions bool          // another Kafka version reads the key
	versions        release.Range // valid only if inOtherVersions is true
}

// unreadKeys returns the keys in the node's file that have no known effect.
func (n *node) unreadKeys() []unreadKey {
	var keys []unreadKey
	for _, e := range n.entries {
		isWritten := e.Key != "" && !e.KeyPos.IsZero()
		isEntry := func(v manifest.MisprefixedVariable) bool { return v.Name == n.src.spelling(e.Key) }
		if !isWritten || n.readsKey(e.Key) || slices.ContainsFunc(n.src.Container.Misprefixed, isEntry) {
			continue
		}

		versions, exists := release.ConfigKeyReleases(e.Key)
		keys = append(keys, unreadKey{name: e.Key, inOtherVersions: exists, versions: versions})
	}
	return keys
}

// readsKey reports whether the node's Kafka version, a known plugin or the container image
// reads key.
func (n *node) readsKey(key string) bool {
	if _, isKafkaKey := release.LookupConfigKey(n.Release, key); isKafkaKey {
		return true
	}

	isPrefix := func(prefix string) bool { return strings.HasPrefix(key, prefix) }
	return release.IsReadOutsideConfigDef(key) || slices.ContainsFunc(n.src.Container.Extensions, isPrefix)
}

// checkUnknownKey reports keys that look like a misspelling of a Kafka key.
func checkUnknownKey(n *node, r *Rule) {
	reportMisprefixed(n, r)
	reportMisspelledPrefixes(n, r)
	for _, unread := range n.unreadKeys() {
		if unread.inOtherVersions {
			continue
		}
		key := unread.name
		similar, ok := release.SimilarConfigKey(n.Release, key)
		if !ok {
			continue
		}

		if n.Release.IsFuture() {
			r.at(n, key, "%s is not a key of Kafka %s, but resembles %s", key, n.Release.Known(), similar).
				because("The key is either new or misspelled. Kafka ignores a misspelled key.").
				advise("Look up %s in the documentation of Kafka %s.", key, n.Release)
			continue
		}
		if n.IsSet(similar) && !n.isImageDefault(similar) {
			r.at(n, key, "unknown key %s is ignored by Kafka %s", key, n.Release).
				because(fmt.Sprintf("The similar key %s is already set, so renaming this key could "+
					"override its value.", similar)).
				advise("Remove %s.", key)
			continue
		}
		r.at(n, key, "unknown key %s; did you mean %s?", key, similar).
			advise("Rename %s to %s.", key, similar).
			warnOfDeletion(similar)
	}
}

// reportMisprefixed reports the variables that have the prefix of another image.
func reportMisprefixed(n *node, r *Rule) {
	for _, v := range n.src.Container.Misprefixed {
		correct := n.src.spelling(v.Key)
		f := r.add(n, v.Name, v.Place, v.Name+" has the wrong prefix for this image").
			because("The variable has no effect, because the image expects the prefix "+n.src.Container.Prefix+".").
			advise("Rename %s to %s.", v.Name, correct).
			warnOfDeletion(v.Key)
		if n.IsSet(v.Key) && !n.isImageDefault(v.Key) {
			f.advise("Remove %s, because %s is already set.", v.Name, correct)
		}
	}
}

// reportMisspelledPrefixes reports the keys that have the wrong separators in the name of a listener
// or SASL mechanism. That is common in variables, where a single underscore stands for a dot.
func reportMisspelledPrefixes(n *node, r *Rule) {
	for _, e := range n.entries {
		intended, isMisspelled := n.intendedListenerKey(e.Key)
		if !isMisspelled {
			continue
		}

		f := r.at(n, e.Key, "%s misspells the name of a listener or SASL mechanism", e.Key).
			evidence("the correct key is %s", intended).
			because("Kafka ignores the key, so the setting does not apply to the listener.")
		if slices.Contains(n.missingJAASKeys(), intended) {
			f.Severity = finding.Error
			f.because("Kafka ignores the key, and the node will fail to start without a JAAS configuration.")
		}
		switch {
		case n.IsSet(intended) && !n.isImageDefault(intended):
			f.advise("Remove %s, because %s is already set.", e.Key, intended)
		case !manifest.HasVariable(n.src.Container.Prefix, intended):
			f.advise("Move all settings to a mounted server.properties, and correct the key there. No variable " +
				"of this image can set a key that has this dash or underscore.")
		default:
			f.advise("Rename %s to %s.", e.Key, intended)
		}
	}
}

// checkForeignKey reports, in one finding, all keys that do not resemble any Kafka key.
func checkForeignKey(n *node, r *Rule) {
	var keys []string
	for _, unread := range n.unreadKeys() {
		if unread.inOtherVersions {
			continue
		}
		if _, ok := release.SimilarConfigKey(n.Release, unread.name); !ok {
			keys = append(keys, unread.name)
		}
	}

	// A line of a secret that lacks its continuation backslash is parsed as a key too. It
	// locates the finding like any other key, but its name must not be shown.
	allKeys := slices.Concat(keys, n.secretLineKeys)
	if len(allKeys) == 0 {
		return
	}
	shownNames := slices.Concat(keys, slices.Repeat([]string{release.Redacted}, len(n.secretLineKeys)))
	firstName := shownNames[0]

	var f *draft
	if len(allKeys) == 1 {
		f = r.at(n, allKeys[0], "%s is not a Kafka configuration key", firstName).
			advise("Remove %s unless a plugin reads it.", firstName)
	} else {
		others := text.Count(len(allKeys)-1, "other key")
		f = r.at(n, allKeys[0], "%s and %s are not Kafka configuration keys", firstName, others).
			evidence("keys: %s", text.JoinFirstTen(shownNames))
	}
	f.Key = firstName
	if n.Release.IsFuture() {
		f.Message += " as of Kafka " + n.Release.Known().String()
		f.because("Kafka "+n.Release.String()+" may have keys that kraftctl does not recognize.").
			advise("Before you remove a key, look it up in the documentation of Kafka %s.", n.Release)
	}

	const backslashAdvice = "If a " + release.Redacted + " line continues a multi-line secret, add the missing " +
		"trailing backslash to the previous line. The text is hidden because it may be part of a secret."
	hasOnlySecretLines := len(keys) == 0
	if hasOnlySecretLines {
		f.Fix = finding.Advice(backslashAdvice)
	} else if len(n.secretLineKeys) > 0 {
		f.Fix = f.Fix.Thenf(backslashAdvice)
	}
}

// checkKeyNotYetSupported reports keys that only a later Kafka version reads.
func checkKeyNotYetSupported(n *node, r *Rule) {
	for _, key := range n.unreadKeys() {
		if since := key.versions.Since; key.inOtherVersions && since > n.Release {
			r.at(n, key.name, "Kafka %s ignores %s, which was added in Kafka %s", n.Release, key.name, since).
				advise("Upgrade to Kafka %s or later, or remove %s.", since, key.name)
		}
	}
}

// successors holds the removed keys that cannot simply be deleted, because the behavior of
// the cluster changes unless they are replaced.
var successors = map[string]struct {
	key string // the replacement
	why string // the effect of not setting the replacement
}{
	"delegation.token.master.key": {
		key: "delegation.token.secret.key",
		why: "Delegation tokens are disabled unless a secret key is set.",
	},
	"log.message.timestamp.difference.max.ms": {
		key: "log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms",
		why: "Kafka now rejects records with a timestamp more than one hour in the future.",
	},
}

// checkRemovedKey reports keys that only an earlier Kafka version reads. ZooKeeper keys
// are left to [ZooKeeperLeftover].
func checkRemovedKey(n *node, r *Rule) {
	for _, unread := range n.unreadKeys() {
		key := unread.name
		wasRemoved := unread.inOtherVersions && unread.versions.Until < n.Release
		if !wasRemoved || strings.HasPrefix(key, zookeeperPrefix) {
			continue
		}

		f := r.at(n, key, "Kafka %s ignores %s, which was removed after Kafka %s", n.Release, key,
			unread.versions.Until)
		if successor, found := successors[key]; found {
			f.warn().because(successor.why).advise("Replace %s with %s.", key, successor.key)
		} else {
			f.advise("Remove %s.", key)
		}
	}
}

// checkDeprecatedKey reports keys that a KRaft node accepts, but that are obsolete or misleading.
func checkDeprecatedKey(n *node, r *Rule) {
	if !n.kraft {
		return
	}

	// Kafka 4.0 removed the key, so there it is left to removed-key.
	if n.IsSet(ibpKey) && n.Release < release.V4_0 && !n.migrating {
		r.at(n, ibpKey, "inter.broker.protocol.version has no effect in KRaft mode").
			advise("Remove inter.broker.protocol.version. KRaft uses metadata.version instead, which you " +
				"change with kafka-features.sh.")
	}

	if n.IsSet(brokerIDKey) {
		reportBrokerID(n, r)
	}

	if n.IsSet(interProtocolKey) && !n.IsSet(interBrokerKey) {
		reportCustomListenerNames(n, r)
	}
}

// reportBrokerID reports broker.id, with the advice to rename or remove the key.
func reportBrokerID(n *node, r *Rule) {
	f := r.at(n, brokerIDKey, "broker.id is the old name of node.id").
		because("Kafka treats the two keys as synonyms, but the old name can confuse readers.").
		advise("Rename broker.id to node.id.")
	if n.IsSet(nodeIDKey) {
		f.advise("Remove broker.id, because node.id is already set.")
	}
}

// reportCustomListenerNames reports that security.inter.broker.protocol is used together with
// listeners that are not named after their protocols.
func reportCustomListenerNames(n *node, r *Rule) {
	for _, e := range n.brokerEndpoints(n.listeners) {
		if e.Name != e.Protocol {
			r.at(n, interProtocolKey,
				"security.inter.broker.protocol is confusing when listeners have custom names, such as %s", e.Name).
				advise("Replace security.inter.broker.protocol with inter.broker.listener.name.")
		}
	}
}

// listenerPrefix starts the keys that apply to one listener: listener.name.NAME.KEY.
const listenerPrefix = "listener.name."

// splitListenerKey splits listener.name.NAME.KEY into NAME and KEY. A name may contain
// dots, so the node's own listeners are tried first. For any other key, the listener is
// empty.
func (n *node) splitListenerKey(key string) (listener, setting string) {
	suffix, found := strings.CutPrefix(key, listenerPrefix)
	if !found {
		return "", key
	}

	for _, name := range n.listenerNames() {
		prefix := name + "."
		if len(suffix) >= len(prefix) && strings.EqualFold(suffix[:len(prefix)], prefix) {
			return suffix[:len(name)], suffix[len(prefix):]
		}
	}

	listener, setting, _ = strings.Cut(suffix, ".")
	return listener, setting
}

// listenerNames returns all listener names that the node mentions, possibly with duplicates.
func (n *node) listenerNames() []string {
	endpoints := slices.Concat(n.listeners, n.advertised)
	names := sliceutil.Map(endpoints, func(e config.Endpoint) string { return e.Name })
	names = append(names, n.controllerNames...)

	// Deployment tools give a dedicated controller the settings of the brokers' listeners too.
	if n.onlyController() && n.IsSet(protocolsKey) {
		names = append(names, sliceutil.SortedKeys(n.ProtocolMap)...)
	}
	if n.onlyController() && n.IsSet(interBrokerKey) {
		names = append(names, n.text(interBrokerKey))
	}
	return names
}

// intendedListenerKey returns the key for one of the node's listeners that differs from key only
// in its separators. It returns false if there is no such key, or if Kafka reads key as it is.
func (n *node) intendedListenerKey(key string) (intended string, isMisspelled bool) {
	if !strings.HasPrefix(key, listenerPrefix) {
		return "", false
	}

	normalized := release.NormalizeName(key)
	for _, prefix := range n.listenerPrefixes() {
		// The setting decides between listeners such as INTERNAL and INTERNAL_SSL.
		setting, hasPrefix := strings.CutPrefix(normalized, release.NormalizeName(prefix))
		if !hasPrefix || !isKafkaKey(setting) {
			continue
		}
		if strings.EqualFold(key, prefix+setting) {
			return "", false
		}
		intended = prefix + setting
	}
	return intended, intended != ""
}

// listenerPrefixes returns listener.name.NAME. for each listener of the node, and
// listener.name.NAME.MECHANISM. for each SASL mechanism that the node mentions.
func (n *node) listenerPrefixes() []string {
	mechanisms := []string{n.text(brokerMechanismKey), n.text(controllerMechanismKey)}
	for _, e := range n.entries {
		if strings.HasSuffix(e.Key, mechanismsKey) {
			mechanisms = append(mechanisms, n.list(e.Key)...)
		}
	}

	listeners := n.listenerNames()
	if n.isUnknown(listenersKey) {
		listeners = append(listeners, sliceutil.SortedKeys(n.ProtocolMap)...)
	}

	var prefixes []string
	for _, listener := range listeners {
		prefix := config.ListenerPrefix(listener)
		prefixes = append(prefixes, prefix)
		for _, mechanism := range mechanisms {
			prefixes = append(prefixes, prefix+strings.ToLower(mechanism)+".")
		}
	}
	return prefixes
}

// checkListenerPrefixCase reports listener-specific keys that Kafka ignores because the
// listener name is not in lower case.
func checkListenerPrefixCase(n *node, r *Rule) {
	for _, e := range n.entries {
		if name, _ := n.splitListenerKey(e.Key); name != strings.ToLower(name) {
			fixed := listenerPrefix + strings.ToLower(name) + strings.TrimPrefix(e.Key, listenerPrefix+name)
			r.at(n, e.Key, "%s is ignored because the listener name is not lowercase", e.Key).
				advise("Rename the key to %s.", fixed)
		}
	}
}

// checkListenerPrefixUnknown reports listener-specific keys for a listener that a node does not
// have. A dedicated controller may have the keys of any broker's listeners.
func checkListenerPrefixUnknown(c *cluster, r *Rule) {
	var brokerListeners []string
	for _, broker := range c.brokers {
		brokerListeners = append(brokerListeners, broker.listenerNames()...)
	}
	brokerListeners = sortedSet(brokerListeners)

	for _, n := range c.nodes {
		switch {
		case n.isUnknown(listenersKey) || n.isUnknown(controllerKey) || !n.canBeCheckedBy(r):
		case !n.onlyController():
			reportUnknownListeners(n, r, n.listenerNames())
		case !n.isUnknown(protocolsKey):
			reportUnknownListeners(n, r, slices.Concat(n.listenerNames(), brokerListeners))
		}
	}
}

// reportUnknownListeners reports the node's keys for listeners other than the known ones.
func reportUnknownListeners(n *node, r *Rule, known []string) {
	for _, e := range n.entries {
		name, _ := n.splitListenerKey(e.Key)
		if name == "" || name != strings.ToLower(name) {
			continue // not a listener key, or reported by listener-prefix-case
		}
		if _, isMisspelled := n.intendedListenerKey(e.Key); isMisspelled {
			continue // reported by unknown-key
		}

		hasName := func(listener string) bool { return strings.EqualFold(listener, name) }
		if !slices.ContainsFunc(known, hasName) {
			r.at(n, e.Key, "%s refers to unknown listener %s", e.Key, strings.ToUpper(name))
		}
	}
}
