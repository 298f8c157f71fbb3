package rules

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file works out which of Kafka's keys the author of an unknown key meant.

// An intention is the setting that an unknown key stands for.
type intention struct {
	key          string
	value        string // in the unit of key; empty if the written value cannot be converted
	hasOtherUnit bool
}

// findIntention returns what an unknown key stands for. It finds nothing for a plugin's key.
func findIntention(n *model.Node, unknown string) (intention, bool) {
	// A variable may have been pasted into a properties file.
	name := release.NormalizeName(strings.TrimPrefix(unknown, "KAFKA_"))
	if rest, isPrefixed := cutKafkaPrefix(n.Release, release.NormalizeName(unknown)); isPrefixed {
		name = rest
	}
	value := n.WrittenValue(unknown)

	if key, found := findBrokerKeyOfTopicConfig(n.Release, name); found {
		return intention{key: key, value: value}, true
	}
	if key, found := release.SimilarConfigKey(n.Release, name); found {
		return intention{key: key, value: value}, true
	}
	if key, found := findKeyWithoutUnit(n.Release, name); found {
		return intention{key: key, hasOtherUnit: true}, true
	}
	return findKeyWithOtherUnit(n.Release, name, value)
}

// markLost makes f an error if the node is left with the default of the intended setting. The fix of f
// must already tell how to make Kafka read the setting.
func (i intention) markLost(f *model.Draft) {
	if !i.isLost(f.Node) {
		return
	}
	f.MeantAs(i.key)
	if set := i.setKey(f.Node); set != "" {
		f.Fix = adviseRemovingDefault(set).Then(f.Fix)
	}
}

// isLost reports whether the node lacks the intended value, and no line that Kafka reads has decided the setting.
func (i intention) isLost(n *model.Node) bool {
	set := i.setKey(n)
	return i.keyWithSameEffect(n) == "" && (set == "" || restatesDefault(n, set))
}

// markHiddenSetting applies [intention.markLost] to a line that Kafka does not read as a setting, although
// it looks like one in an editor.
func markHiddenSetting(f *model.Draft, visible []byte) {
	n := f.Node
	props, _ := java.ParseProperties(visible) // bad-unicode-escape reports malformed escapes
	for _, e := range props.EffectiveEntries() {
		if readsKey(n, e.Key) {
			intention{key: e.Key, value: java.Trim(e.Value)}.markLost(f)
		} else if meant, found := findIntention(n, e.Key); found && !n.Release.IsFuture() {
			meant.markLost(f)
		}
	}
}

// sharedKey matches the server keys that clients have too.
var sharedKey = text.LazyRegexp(
	`^(ssl|sasl|security|metrics?|config|compression|fetch|connections|socket\.connection)\.|^request\.timeout\.ms$`)

// cutKafkaPrefix returns the server key in a name such as kafka.log.retention.hours. Plugins use the same
// prefix for the settings of their own clients, so only a key that no client has counts.
func cutKafkaPrefix(r release.Release, name string) (rest string, found bool) {
	rest, hasPrefix := strings.CutPrefix(name, "kafka.")
	rest = strings.TrimPrefix(rest, "cfg.") // Bitnami's variables
	if !hasPrefix || sharedKey().MatchString(rest) {
		return "", false
	}

	_, isKey := release.LookupConfigKey(r, rest)
	return rest, isKey || strings.HasPrefix(rest, retentionStem)
}

// retentionStem starts the keys of the retention, for all of which -1 means "unlimited".
const retentionStem = "log.retention."

// setKey returns the key with which the user has already decided the setting, or "".
func (i intention) setKey(n *model.Node) string {
	keys := append(keysOverriding(n.Release, i.key), i.key)
	key, _ := sliceutil.Find(keys, func(key string) bool { return isSetByUser(n, key) })
	return key
}

// isSetByUser reports whether Kafka reads a value of key that the user has written. The model also has the
// key that a byte order mark hides.
func isSetByUser(n *model.Node, key string) bool {
	return n.Verdict.Node.IsSet(key) && !n.IsImageDefault(key)
}

// restatesDefault reports whether key is set to Kafka's default. Many files began as a copy of Kafka's
// sample, which has lines such as log.retention.hours=168, so such a line is no decision.
func restatesDefault(n *model.Node, key string) bool {
	definition, exists := release.LookupConfigKey(n.Release, key)
	return exists && definition.Kind == release.DefaultValue && n.WrittenValue(key) == definition.Default
}

// keyWithSameEffect returns the key whose value or default already gives the node the intended value, or "".
func (i intention) keyWithSameEffect(n *model.Node) string {
	key := cmp.Or(i.setKey(n), i.key)
	value := i.value

	// Of the keys for one duration, Kafka uses the first that is set, or else the one that has a default.
	durations := keysWithStem(n.Release, stemOf(i.key), timeUnits)
	own, isDuration := sliceutil.Find(durations, func(key unitKey) bool { return key.name == i.key })
	effective, hasValue := sliceutil.Find(durations, func(key unitKey) bool { return valueInUse(n, key.name) != "" })
	if isDuration && hasValue {
		key = effective.name
		value = convert(key, value, own.factor, effective.factor)
	}

	inUse := valueInUse(n, key)
	isSwitch := inUse == "true" || inUse == "false"
	if value != "" && (value == inUse || isSwitch && strings.EqualFold(value, inUse)) {
		return key
	}
	return ""
}

// valueInUse returns the configured or default value that Kafka uses for key, or "" if there is none.
func valueInUse(n *model.Node, key string) string {
	if isSetByUser(n, key) {
		return n.WrittenValue(key)
	}
	if key == connection.AllowEveryoneKey {
		return "false" // the authorizer's default, which is not among Kafka's definitions
	}
	value, _ := n.Verdict.Node.Text(key)
	return value
}

// stemOf returns a key without its last word.
func stemOf(key string) string { return strings.TrimSuffix(key, text.AfterLast(key, '.')) }

// findBrokerKeyOfTopicConfig returns the broker's default for a topic config such as retention.ms. Most
// of these defaults start with "log.", so people also put that before the name of any topic config.
func findBrokerKeyOfTopicConfig(r release.Release, name string) (string, bool) {
	topicConfig := strings.TrimPrefix(name, "log.")
	var synonyms []string
	for _, key := range release.ConfigKeys(r) {
		if key.Name == name {
			return "", false // only the case or the separators are wrong
		}
		if strings.Contains(key.Topic, topicConfig) && slices.Contains(strings.Fields(key.Topic), topicConfig) {
			synonyms = append(synonyms, key.Name)
		}
	}
	if len(synonyms) == 0 {
		return "", false
	}

	// Of several synonyms, the one with the topic config's unit takes the same value.
	unit := text.AfterLast(topicConfig, '.')
	best := slices.MinFunc(synonyms, func(a, b string) int {
		hasUnit := sliceutil.CompareTrueFirst(text.AfterLast(a, '.') == unit, text.AfterLast(b, '.') == unit)
		return cmp.Or(hasUnit, cmp.Compare(len(a), len(b)))
	})
	return best, true
}

// A unit is the last word of a key for a duration or a size.
type unit struct {
	words  string // separated by spaces; Kafka uses only the first, if any
	factor int64  // in milliseconds or bytes
}

// The units, from the smallest to the largest. Of two keys for one duration, Kafka prefers the first.
var (
	timeUnits = []unit{
		{words: "ms millis milliseconds", factor: 1},
		{words: "seconds second secs sec s", factor: 1000},
		{words: "minutes minute mins min", factor: 60_000},
		{words: "hours hour hrs hr h", factor: 3_600_000},
		{words: "days day d", factor: 24 * 3_600_000},
		{words: "weeks week", factor: 7 * 24 * 3_600_000},
		{words: "months month", factor: 31 * 24 * 3_600_000},
		{words: "years year", factor: 366 * 24 * 3_600_000},
	}
	sizeUnits = []unit{
		{words: "bytes", factor: 1},
		{words: "kb kbytes", factor: 1 << 10},
		{words: "mb mbytes", factor: 1 << 20},
		{words: "gb gbytes", factor: 1 << 30},
		{words: "tb", factor: 1 << 40},
	}
)

// A unitKey is one of Kafka's keys for a duration or a size.
type unitKey struct {
	name   string
	factor int64
}

// keysWithStem returns the keys that consist of stem and one of units, in the order of units.
func keysWithStem(r release.Release, stem string, units []unit) []unitKey {
	var keys []unitKey
	for _, u := range units {
		word, _, _ := strings.Cut(u.words, " ")
		if _, exists := release.LookupConfigKey(r, stem+word); exists {
			keys = append(keys, unitKey{name: stem + word, factor: u.factor})
		}
	}
	return keys
}

// findKeyWithoutUnit returns the key for a duration whose name has no unit, such as log.retention or
// log.retention.time. Of several keys, it returns the one that all others override.
func findKeyWithoutUnit(r release.Release, name string) (string, bool) {
	stem := name + "."
	if slices.Contains([]string{"time", "period", "duration"}, text.AfterLast(name, '.')) {
		stem = stemOf(name)
	}

	keys := keysWithStem(r, stem, timeUnits)
	if len(keys) == 0 {
		return "", false
	}
	return keys[len(keys)-1].name, true
}

// findKeyWithOtherUnit returns the key for a name such as log.retention.days or retention.hours.
func findKeyWithOtherUnit(r release.Release, name, value string) (intention, bool) {
	word := text.AfterLast(name, '.')
	stem := stemOf(name)

	for _, units := range [][]unit{timeUnits, sizeUnits} {
		hasWord := func(u unit) bool { return slices.Contains(strings.Fields(u.words), word) }
		written, isUnit := sliceutil.Find(units, hasWord)
		keys := slices.Concat(keysWithStem(r, stem, units), keysWithStem(r, "log."+stem, units))
		if !isUnit || len(keys) == 0 {
			continue
		}

		// The largest unit that needs no fraction gives the most readable value.
		best := keys[0]
		for _, key := range keys {
			if key.factor <= written.factor {
				best = key
			}
		}
		return intention{
			key:          best.name,
			hasOtherUnit: best.factor != written.factor,
			value:        convert(best.name, value, written.factor, best.factor),
		}, true
	}
	return intention{}, false
}

// convert returns a number in the unit of key, or "" if it is no positive whole number in both units.
func convert(key, value string, from, to int64) string {
	if from == to || value == "-1" && strings.HasPrefix(key, retentionStem) {
		return value
	}

	number, err := strconv.ParseInt(value, 10, 64)
	if err != nil || number <= 0 || number > math.MaxInt64/from || number*from%to != 0 {
		return ""
	}
	return strconv.FormatInt(number*from/to, 10)
}

// keysOverriding returns the keys that leave nothing for key to decide.
func keysOverriding(r release.Release, key string) []string {
	switch key {
	case config.LogDirKey:
		return []string{config.LogDirsKey}
	case config.BrokerIDKey:
		return []string{config.NodeIDKey}
	case config.InterBrokerProtocolKey:
		return []string{config.InterBrokerKey}
	}

	durations := keysWithStem(r, stemOf(key), timeUnits)
	names := sliceutil.Map(durations, func(key unitKey) string { return key.name })
	return names[:max(0, slices.Index(names, key))]
}
