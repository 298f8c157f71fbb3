package validate

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const zookeeperPrefix = "zookeeper."

// strange calls say for each key the release does not know, with the releases that do: for those that some know, or for those that none does.
func (n *node) strange(known bool, say func(key string, in release.Range)) {
	for _, e := range n.entries {
		_, own := release.LookupConfigKey(n.Release, e.Key)
		in, elsewhere := release.ConfigKeyReleases(e.Key)
		extends := func(prefix string) bool { return strings.HasPrefix(e.Key, prefix) }
		if e.Key != "" && !e.KeyPos.IsZero() && !own && elsewhere == known && !release.ReadElsewhere(e.Key) && !slices.ContainsFunc(n.src.Container.Extensions, extends) {
			say(e.Key, in)
		}
	}
}

func unknownKey(n *node, r *Rule) {
	n.strange(false, func(key string, _ release.Range) {
		if meant, ok := release.SimilarConfigKey(n.Release, key); ok {
			if n.IsSet(meant) {
				// Renaming the key would override the value that the file already has.
				r.at(n, key, "unknown key %s is ignored by Kafka %s", key, n.Release).
					because(fmt.Sprintf("The similar key %s is already set, so renaming this key could "+
						"override its value.", meant)).advise("Remove %s.", key)
				return
			}

			r.at(n, key, "unknown key %s; did you mean %s?", key, meant).
				advise("Rename %s to %s.", key, n.src.said(meant, meant)).edit(finding.RenameKey, key, meant)
		}
	})
}

func foreignKey(n *node, r *Rule) {
	var keys []string
	n.strange(false, func(key string, _ release.Range) {
		if _, ok := release.SimilarConfigKey(n.Release, key); !ok {
			keys = append(keys, key)
		}
	})
	names := slices.Concat(keys, slices.Repeat([]string{release.Redacted}, len(n.fragmentKeys)))
	keys = append(keys, n.fragmentKeys...)

	var f *draft
	switch len(keys) {
	case 0:
		return
	case 1:
		f = r.at(n, keys[0], "%s is not a Kafka configuration key", names[0]).
			advise("Remove %s unless a plugin reads it.", names[0])
	default:
		f = r.at(n, keys[0], "%s and %s are not Kafka configuration keys", names[0], text.Count(len(keys)-1,
			"other key")).evidence("keys: %s", text.Some(names))
	}
	f.Key = names[0]

	if len(n.fragmentKeys) > 0 {
		const backslash = "If a " + release.Redacted + " line continues a multi-line secret, add the missing " +
			"trailing backslash to the previous line. The text is hidden because it may be part of a secret."
		if len(keys) == len(n.fragmentKeys) {
			f.Fix = backslash
		} else {
			f.Fix += " " + backslash
		}
	}
}

func keyNotYetSupported(n *node, r *Rule) {
	n.strange(true, func(key string, in release.Range) {
		if in.Since > n.Release {
			r.at(n, key, "Kafka %s ignores %s, which was added in Kafka %s", n.Release, key, in.Since).
				advise("Upgrade to Kafka %s or later, or remove %s.", in.Since, key)
		}
	})
}

// successors are the removed keys whose absence changes what a cluster does, and how.
var successors = map[string]struct{ key, why string }{
	"delegation.token.master.key": {
		"delegation.token.secret.key",
		"Delegation tokens are disabled unless a secret key is set.",
	},
	"log.message.timestamp.difference.max.ms": {
		"log.message.timestamp.before.max.ms and " +
			"log.message.timestamp.after.max.ms",
		"Kafka now rejects records with a timestamp more than one hour in the future.",
	},
}

func removedKey(n *node, r *Rule) {
	n.strange(true, func(key string, in release.Range) {
		if in.Until >= n.Release || strings.HasPrefix(key, zookeeperPrefix) {
			return
		}
		f := r.at(n, key, "Kafka %s ignores %s, which was removed after Kafka %s", n.Release, key, in.Until)
		if successor, found := successors[key]; found {
			f.warn().because(successor.why).advise("Replace %s with %s.", key, successor.key)
			return
		}
		f.advise("Remove %s.", key).edit(finding.DeleteKey, key, "")
	})
}

func deprecatedKey(n *node, r *Rule) {
	if !n.kraft {
		return
	}
	if n.IsSet(ibpKey) && n.Release < release.V4_0 && !n.migrating {
		r.at(n, ibpKey, "inter.broker.protocol.version has no effect in KRaft mode").
			advise("Remove inter.broker.protocol.version. KRaft uses metadata.version instead, which you "+
				"change with kafka-features.sh.").edit(finding.DeleteKey, ibpKey, "")
	}
	if n.IsSet(brokerIDKey) {
		f := r.at(n, brokerIDKey, "broker.id is the old name of node.id").
			because("Kafka treats the two keys as synonyms, but the old name can confuse readers.").
			advise("Rename broker.id to %s.", n.src.said(nodeIDKey, nodeIDKey))
		if n.IsSet(nodeIDKey) {
			f.advise("Remove broker.id, because node.id is already set.").edit(finding.DeleteKey, brokerIDKey, "")
		} else {
			f.edit(finding.RenameKey, brokerIDKey, nodeIDKey)
		}
	}
	if !n.IsSet(interProtocolKey) || n.IsSet(interBrokerKey) {
		return
	}
	for _, e := range n.brokerEndpoints(n.listeners) {
		if e.Name != e.Protocol {
			r.at(n, interProtocolKey,
				"security.inter.broker.protocol is confusing when listeners have custom names, such as %s", e.Name).
				advise("Replace security.inter.broker.protocol with inter.broker.listener.name.")
		}
	}
}

func zookeeperLeftover(n *node, r *Rule) {
	if n.Release < release.V4_0 && (!n.kraft || n.migrating) {
		return
	}
	for _, e := range n.entries {
		if strings.HasPrefix(e.Key, zookeeperPrefix) && e.Key != migrationKey {
			r.at(n, e.Key, "%s has no effect on a KRaft node outside a ZooKeeper migration", e.Key).
				edit(finding.DeleteKey, e.Key, "")
			return
		}
	}
}

func duplicateKey(n *node, r *Rule) {
	for _, hidden := range n.props.Hidden() {
		last, _ := n.props.Lookup(hidden.Key)
		if java.Trim(last.Value) == java.Trim(hidden.Value) || last.KeyPos.IsZero() || n.fragments[last.KeyPos.Line] {
			continue
		}
		f := r.at(n, hidden.Key, "duplicate key %s overrides the value on line %d", hidden.Key, hidden.KeyPos.Line).
			advise("Keep only one %s line.", hidden.Key)
		f.also(n.at(hidden.KeyPos.Line, hidden.KeyPos.Column), "this earlier value is ignored")
	}
}

// settingLine is a line that sets something, when its key is one Kafka knows.
var settingLine = text.LazyRegexp(`^[ \t\f]*([A-Za-z][A-Za-z0-9._-]*)[ \t\f]*[=:]`)

func trailingBackslash(n *node, r *Rule) {
	for i, line := range n.lines {
		if !line.Continues {
			continue
		}
		swallowed := "the end of the file"
		if i+1 < len(n.lines) {
			next := bytes.TrimLeft(n.lines[i+1].Text, " \t\f")
			match := settingLine().FindSubmatch(next)
			switch {
			case match != nil && isSetting(string(match[1])):
				swallowed = "the " + string(match[1]) + " line"
			case bytes.HasPrefix(next, []byte("#")):
				swallowed = "the following comment"
			default:
				continue
			}
		}
		r.atLine(n, line.First, line.Key, "a trailing backslash joins %s to the value of %s", swallowed, line.Key).
			advise("Remove the backslash at the end of line %d.", i+1).
			asIf(n.refusedFor(line.Key), finding.Error)
	}
}

func isSetting(key string) bool {
	_, known := release.ConfigKeyReleases(key)
	return known || release.ReadElsewhere(key)
}

func byteOrderMark(n *node, r *Rule) {
	if !bytes.HasPrefix(n.src.Text, []byte("\uFEFF")) {
		return
	}
	key := strings.TrimPrefix(n.lines[0].Key, "\uFEFF")
	if key == "" || key[0] == '#' || key[0] == '!' {
		return // what is broken is a comment
	}
	r.atLine(n, 1, key, "Kafka ignores %s because the file starts with a byte order mark", key).
		advise("Save the file without a byte order mark (BOM) so that Kafka reads %s.", key)
}

func nonASCII(n *node, r *Rule) {
	for i, line := range n.lines {
		if i == 0 {
			line.Text, line.Key = bytes.TrimPrefix(line.Text, []byte("\uFEFF")), strings.TrimPrefix(line.Key, "\uFEFF")
		}
		i := bytes.IndexFunc(line.Text, func(c rune) bool { return c > 0x7f })
		if line.Comment || i < 0 || bytes.HasPrefix(line.Text, []byte("#")) {
			continue
		}
		what := "a non-ASCII character"
		if !release.LooksSecret(line.Key) {
			c, _ := utf8.DecodeRune(line.Text[i:])
			what = fmt.Sprintf("the non-ASCII character %U", c)
		}
		r.atLine(n, line.First, line.Key, "%s contains %s", line.Key, what)
	}
}

// drivePath is a drive and a single backslash in a value.
var drivePath = text.LazyRegexp(`[=:\s,][A-Za-z]:\\[^\\]`)

func windowsPath(n *node, r *Rule) {
	for _, line := range n.lines {
		if line.Comment || !bytes.Contains(line.Text, []byte(`:\`)) || release.LooksSecret(line.Key) || !drivePath().Match(line.Text) {
			continue
		}
		value, _ := n.props.Get(line.Key)
		r.atLine(n, line.First, line.Key, "Kafka drops the single backslashes in %s and reads the value as %q",
			line.Key, value)
	}
}

var blankHash = text.LazyRegexp(`\s#+\s*\S`)

// commentIn returns where a comment behind a value begins, as its author sees it; -1 when there is none. In quotes there is none.
func commentIn(value string) int {
	if strings.Contains(value, "#") {
		if at := blankHash().FindStringIndex(value); at != nil && strings.Count(value[:at[0]], `"`)%2 == 0 {
			return at[0]
		}
	}
	return -1
}

func inlineComment(n *node, r *Rule) {
	for _, e := range n.entries {
		at := commentIn(e.Value)
		if at < 0 || e.KeyPos.IsZero() {
			continue
		}
		f := r.at(n, e.Key, "the inline # comment becomes part of the value of %s", e.Key).
			asIf(n.refusedFor(e.Key), finding.Error)
		if pos := e.PositionAt(at + 1); pos.Line == f.Line && n.src.Container.Lines == nil {
			f.Column = pos.Column
		}
		f.edit(finding.SetValue, e.Key, java.Trim(e.Value[:at]))
	}
}

func quotedValue(n *node, r *Rule) {
	for _, e := range n.entries {
		if text := java.Trim(e.Value); isQuoted(text) && !e.KeyPos.IsZero() {
			r.at(n, e.Key, "the quotes become part of the value of %s", e.Key).
				advise("Remove the quotes around the value of %s.", e.Key).asIf(n.refusedFor(e.Key), finding.Error).
				edit(finding.SetValue, e.Key, text[1:len(text)-1])
		}
	}
}

func isQuoted(text string) bool {
	return len(text) > 1 && (text[0] == '"' || text[0] == '\'') && text[len(text)-1] == text[0] && strings.Count(text, text[:1]) == 2
}

// placeholder is a reference to a config provider or a shell variable, or a template's.
var placeholder = text.LazyRegexp(`\$\{([^}:]*)(:?)[^}]*\}|\{\{.*?\}\}`)

func unresolvedPlaceholder(n *node, r *Rule) {
	for _, e := range n.entries {
		if text := n.firstUnresolvable(e.Value); text != "" && !slices.Contains(n.src.Container.Unknown, e.Key) {
			if release.LooksSecret(e.Key) {
				text = "a placeholder"
			}
			r.at(n, e.Key, "no config provider resolves %s in %s", text, e.Key)
		}
	}
}

// firstUnresolvable returns the first placeholder in a value that no declared config provider is for; empty when there is none.
func (n *node) firstUnresolvable(value string) string {
	providers, _ := n.props.Get("config.providers")
	for _, m := range placeholder().FindAllStringSubmatch(value, -1) {
		if m[2] != ":" || !slices.Contains(java.List(providers, ","), m[1]) || !n.IsSet("config.providers."+m[1]+".class") {
			return m[0]
		}
	}
	return ""
}

var nulls = []string{"null", "<no value>", "<nil>", "None", "undefined"}

func nullValue(n *node, r *Rule) {
	for _, e := range n.entries {
		if value := java.Trim(e.Value); !slices.Contains(nulls, value) || e.KeyPos.IsZero() || n.refusedFor(e.Key) || strings.HasSuffix(e.Key, hostCheckKey) {
			continue
		}
		f := r.at(n, e.Key, "%s is set to the literal string %q", e.Key, java.Trim(e.Value)).
			because("A template variable was probably undefined. Kafka uses the string as the value.")
		tls := slices.ContainsFunc(n.listeners, func(e config.Endpoint) bool { return strings.HasSuffix(e.Protocol, "SSL") })
		if _, key := n.settingOf(e.Key); e.Key == authorizerKey || strings.HasPrefix(key, "ssl.") && tls {
			f.Severity = finding.Error
			f.because("Kafka treats the string as a real name and will not find it, so the node will exit " +
				"or TLS connections will fail.")
		}
	}
}

const hostCheckKey = "ssl.endpoint.identification.algorithm"

// hostCheckUnknown looks at the connections that the node makes itself: as a server it does not check the names of hosts.
func hostCheckUnknown(n *node, r *Rule) {
	for _, listener := range []string{n.interBroker, n.controllerName()} {
		key, value := n.listenerSetting(listener, hostCheckKey)
		known := value == "" || slices.Contains([]string{"HTTPS", "LDAPS", "LDAP"}, strings.ToUpper(value)) || config.HasReference(value)
		if !known && strings.HasSuffix(n.protocol(listener), "SSL") {
			r.at(n, key, "invalid value %q for %s", value, key).edit(finding.SetValue, key, "https")
			return
		}
	}
}

const loginKey = "sasl.jaas.config"

func loginUnreadable(n *node, r *Rule) {
	for _, e := range n.entries {
		listener, key := n.settingOf(e.Key)
		value, _ := n.Given(e.Key)
		if !strings.HasSuffix(key, loginKey) || config.HasReference(value) || e.KeyPos.IsZero() {
			continue
		}
		if _, err := config.ParseLogin(value); err != nil {
			used := n.logsIn(listener) && key != loginKey
			f := r.at(n, e.Key, "%s is invalid", e.Key).evidence("JAAS syntax error: %s", err)
			if !used {
				f.warn().
					because("No listener uses this JAAS configuration yet. The node will fail to start " +
						"once a listener does.")
			}
		}
	}
}

const listenerPrefix = "listener.name."

// settingOf takes a key apart that is for one listener: one of the node's, else what stands up to the next dot. Of any other key the listener is empty.
func (n *node) settingOf(key string) (listener, setting string) {
	rest, found := strings.CutPrefix(key, listenerPrefix)
	if !found {
		return "", key
	}
	for _, name := range n.listenerNames() {
		if len(rest) > len(name) && strings.EqualFold(rest[:len(name)+1], name+".") {
			return rest[:len(name)], rest[len(name)+1:]
		}
	}
	listener, setting, _ = strings.Cut(rest, ".")
	return listener, setting
}

func (n *node) listenerNames() []string {
	return append(text.Each(slices.Concat(n.listeners, n.advertised), func(e config.Endpoint) string { return e.Name }), n.controllerNames...)
}

func listenerPrefixCase(n *node, r *Rule) {
	for _, e := range n.entries {
		if name, _ := n.settingOf(e.Key); name != strings.ToLower(name) {
			fixed := listenerPrefix + strings.ToLower(name) + strings.TrimPrefix(e.Key, listenerPrefix+name)
			r.at(n, e.Key, "%s is ignored because the listener name is not lowercase", e.Key).
				advise("Rename the key to %s.", fixed).edit(finding.RenameKey, e.Key, fixed)
		}
	}
}

func listenerPrefixUnknown(n *node, r *Rule) {
	if n.unknown(listenersKey) || n.unknown(controllerKey) {
		return
	}
	for _, e := range n.entries {
		name, _ := n.settingOf(e.Key)
		same := func(own string) bool { return strings.EqualFold(own, name) }
		if name != "" && name == strings.ToLower(name) && !slices.ContainsFunc(n.listenerNames(), same) {
			r.at(n, e.Key, "%s refers to unknown listener %s", e.Key, strings.ToUpper(name))
		}
	}
}
