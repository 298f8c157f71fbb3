package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// lookup returns the trimmed text of a key, whether it has a value at all, and its definition. A key the release does
// not know has no value, whatever the file says.
func (n *Node) lookup(key string) (string, bool, *release.ConfigKey) {
	def, known := release.LookupConfigKey(n.Release, key)
	if !known {
		return "", false, nil
	}
	if text, ok := n.set[key]; ok && !n.broken[key] {
		return java.Trim(text), true, def
	}
	return def.Default, def.Kind == release.DefaultValue, def
}

// Text returns the value of key as Kafka holds it, trimmed, its providers resolved, or its default; false when
// the release does not know the key or the value is null.
func (n *Node) Text(key string) (string, bool) {
	text, ok, _ := n.lookup(key)
	return text, ok
}

// Int returns the value of a key of type INT, SHORT or LONG; false when it has none.
func (n *Node) Int(key string) (int64, bool) {
	text, ok, def := n.lookup(key)
	if !ok {
		return 0, false
	}
	return parseInteger(text, integerBits[def.Type])
}

// Bool is the value of a key of type BOOLEAN; false when it has none.
func (n *Node) Bool(key string) bool { return strings.EqualFold(n.value(key), "true") }

// List returns the value of a key of type LIST, or for a key that is a text in this release what Csv.parseCsvList makes of it.
func (n *Node) List(key string) []string { return texts(n.pieces(key)) }

// isSet is originals().containsKey.
func (n *Node) isSet(key string) bool {
	_, ok := n.set[key]
	return ok
}

func (n *Node) has(key string) bool {
	_, ok := n.Text(key)
	return ok
}

// value is the text of a key, empty when it has none.
func (n *Node) value(key string) string {
	text, _ := n.Text(key)
	return text
}

func (n *Node) integer(key string) int64 {
	number, _ := n.Int(key)
	return number
}

func (n *Node) pieces(key string) []piece {
	text, ok, def := n.lookup(key)
	if !ok || text == "" {
		return nil
	}
	if def.Type != release.TypeList { // Csv.parseCsvList leaves out what is empty
		return slices.DeleteFunc(splitOnCommas(text), func(p piece) bool { return p.text == "" })
	}
	items := splitOnCommas(text)
	if def.Check == release.CheckDistinctList {
		return distinct(items, func(p piece) string { return p.text })
	}
	return items
}

// unique returns a list without the repetitions.
func unique(list []string) []string { return distinct(list, func(s string) string { return s }) }

// distinct returns a list without the items whose text was there before.
func distinct[T any](items []T, text func(T) string) []T {
	seen := make(map[string]bool, len(items))
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool {
		twice := seen[text(item)]
		seen[text(item)] = true
		return twice
	})
}

const (
	rolesKey     = "process.roles"
	earlyKey     = "early.start.listeners"
	overridesKey = "max.connections.per.ip.overrides"
	ibpKey       = "inter.broker.protocol.version"
	protocolsKey = "group.coordinator.rebalance.protocols"
)

// fieldSteps are the checks made while the fields of KafkaConfig are computed, in the order of the class; those of roles and groups come before.
var fieldSteps = []step{
	{in: always, needs: []string{controllerKey}, run: func(c *config) { c.ControllerListenerNames = c.controllerListenerNames() }},
	{in: always, needs: []string{rolesKey, controllerKey, listenersKey, protocolMapKey}, run: func(c *config) {
		if problem := c.readProtocolMap(); problem != nil {
			c.report(problem.Key, problem)
			c.failed[protocolMapKey] = true
			return
		}
		c.Listeners = c.parseEndpoints(listenersKey)
		c.failed[derivedListeners] = c.failed[listenersKey]
	}},
	{in: always, needs: []string{earlyKey, derivedListeners}, run: func(c *config) { // names are compared as written
		for _, p := range c.pieces(earlyKey) {
			name := java.Trim(p.text)
			if name == "" || c.listens(name) {
				continue
			}
			c.fail(earlyKey, fmt.Sprintf("early.start.listeners contains listener %s, but this is not contained in listeners or controller.listener.names", name),
				fmt.Sprintf(
					"add a listener named %s to listeners, or remove it from early.start.listeners; use uppercase names",
					name)).Pos = c.placeOf(earlyKey, p.at)
			return
		}
	}},
	{in: release.Until(release.V4_0), needs: []string{overridesKey}, run: (*config).checkOverrides},
	{in: release.Until(release.V3_9), who: inKRaft, needs: []string{ibpKey}, run: func(c *config) {
		c.require(!c.isSet(ibpKey) || c.protocolAtLeast(release.LevelKRaft), ibpKey,
			fmt.Sprintf("A non-KRaft version %s given for %s. The minimum version is 3.0-IV1", c.value(ibpKey), ibpKey),
			"remove "+ibpKey+"; KRaft mode does not use it")
	}},
	{in: release.Since(release.V3_7), needs: []string{rolesKey, protocolsKey}, run: func(c *config) {
		protocols := c.List(protocolsKey)
		inZooKeeper := c.Roles == (Roles{}) && c.since(release.V3_8) && c.until(release.V3_9)
		if c.require(slices.Contains(protocols, "classic"), protocolsKey,
			"Disabling the 'classic' protocol is not supported.",
			"add classic to group.coordinator.rebalance.protocols") {
			c.require(!inZooKeeper || !slices.Contains(protocols, "consumer"), protocolsKey,
				"The new 'consumer' rebalance protocol is only supported in KRaft cluster.",
				"remove consumer from group.coordinator.rebalance.protocols, or run in KRaft mode")
		}
	}},
	{in: release.Range{Since: release.V3_6, Until: release.V3_8}, needs: []string{assignorsKey}, run: consumerAssignors.check},
	{in: release.Until(release.V3_8), needs: []string{offsetsCodecKey}, run: checkCodec(offsetsCodecKey)},
}

// checkRoles computes the roles. Up to 4.1 a role given twice is an error; later the list is made distinct.
func (c *config) checkRoles() {
	roles := c.List(rolesKey)
	c.Roles = Roles{Broker: slices.Contains(roles, "broker"), Controller: slices.Contains(roles, "controller")}
	shown := strings.Join(roles, ", ")
	if c.until(release.V3_3) {
		shown = strings.NewReplacer("broker", "BrokerRole", "controller", "ControllerRole").Replace(shown)
	}
	c.require(len(unique(roles)) == len(roles), rolesKey,
		"Duplicate role names found in `process.roles`: ArrayBuffer("+shown+")",
		"list each role only once in process.roles")
}

type pair struct {
	key, value string
	at         int
}

// pairKeys returns the keys of pairs, each once.
func pairKeys(pairs []pair) []string {
	return unique(text.Each(pairs, func(p pair) string { return p.key }))
}

// readMap splits the key:value pairs of a key at the last colon of each, and returns the first problem.
//
// Source: Csv.parseCsvMap; the message is JDK 17's for a substring that begins at -1.
func (c *config) readMap(key string) (pairs []pair, first *Problem) {
	entries := splitOnCommas(c.value(key))
	for len(entries) > 0 && entries[len(entries)-1].text == "" {
		entries = entries[:len(entries)-1]
	}
	for _, e := range entries {
		colon := strings.LastIndexByte(e.text, ':')
		if colon >= 0 {
			pairs = append(pairs, pair{java.Trim(e.text[:colon]), java.Trim(e.text[colon+1:]), e.at})
		} else if first == nil {
			first = c.thrownAt(key, e.at, fmt.Sprintf("Error parsing configuration property '%s': begin 0, end -1, length %d", key, len(e.text)),
				fmt.Sprintf("write %q as NAME:VALUE in "+key, e.text))
		}
	}
	return pairs, first
}

func (c *config) checkOverrides() {
	pairs, problem := c.readMap(overridesKey)
	for _, p := range pairs {
		if _, ok := parseInteger(p.value, 32); !ok && problem == nil {
			problem = c.thrownAt(overridesKey, p.at, fmt.Sprintf("For input string: %q", p.value),
				"write each entry of "+overridesKey+" as host:number")
		}
	}
	c.accept(overridesKey, problem)
}

// protocolAtLeast compares inter.broker.protocol.version, or its default, with a level of metadata.version.
func (c *config) protocolAtLeast(level int16) bool {
	text, given := c.Text(ibpKey)
	version, known := c.Release.ParseMetadataVersion(text)
	return !given || known && version.Level >= level
}

type piece struct {
	text string
	at   int
}

// comma is \s*,\s* of java.util.regex.
var comma = text.LazyRegexp(`[ \t-\r]*,[ \t-\r]*`)

// splitOnCommas keeps trailing empty parts, as ConfigDef's LIST does.
func splitOnCommas(s string) (pieces []piece) {
	at := 0
	for _, m := range comma().FindAllStringIndex(s, -1) {
		pieces = append(pieces, piece{s[at:m[0]], at})
		at = m[1]
	}
	return append(pieces, piece{s[at:], at})
}

// Parts of Kafka's patterns: what a dot of java.util.regex matches, and a host.
const (
	javaDot  = `[^\n\r\x{85}\x{2028}\x{2029}]`
	hostText = `[0-9a-zA-Z\-%._:]*`
)

var hostPattern = text.LazyRegexp(`^` + hostText + `$`)

// find returns the first item of a list that fits.
func find[T any](list []T, fits func(T) bool) (item T, ok bool) {
	if i := slices.IndexFunc(list, fits); i >= 0 {
		return list[i], true
	}
	return item, false
}

func javaList(items []string) string { return "[" + strings.Join(items, ", ") + "]" }

func texts(pieces []piece) []string {
	return text.Each(pieces, func(p piece) string { return p.text })
}

// parseInteger is Integer.parseInt and its kin for a number of bits, but for digits of other scripts than Latin.
func parseInteger(s string, bits int) (int64, bool) {
	n, err := java.ParseInt(s, bits)
	return n, err == nil
}

// parseDouble is Double.parseDouble of a decimal number.
func parseDouble(s string) (float64, bool) {
	value, err := strconv.ParseFloat(java.Trim(s), 64)
	return value, err == nil && !strings.ContainsAny(s, "_xX")
}
