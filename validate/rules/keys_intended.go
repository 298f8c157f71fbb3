package rules

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file works out which of Kafka's keys the author of an unknown key meant.

// An intention is the setting that an unknown key stands for.
type intention struct {
	key string
	// rivals are the keys that also decide the setting. If one of them is set, the file has two
	// statements about the setting, and Kafka follows one.
	rivals []string

	// hasOtherUnit is true if the value must be converted. The result is value, or else unknown.
	hasOtherUnit bool
	value        string
}

// findIntention returns what an unknown key stands for. It finds nothing for a plugin's key.
func findIntention(n *model.Node, unknown string) (intention, bool) {
	// A variable may have been pasted into a properties file.
	name := release.NormalizeName(strings.TrimPrefix(unknown, "KAFKA_"))

	if meant, found := findBrokerKeyOfTopicConfig(n.Release, name); found {
		return meant, true
	}
	if similar, found := release.SimilarConfigKey(n.Release, name); found {
		return intention{key: similar, rivals: keysOverriding(n.Release, similar)}, true
	}
	return findKeyWithOtherUnit(n.Release, name, n.WrittenValue(unknown))
}

// setKey returns the key with which the user has already decided the setting, or "".
func (i intention) setKey(n *model.Node) string {
	key, _ := sliceutil.Find(append([]string{i.key}, i.rivals...), func(key string) bool { return isSetByUser(n, key) })
	return key
}

func isSetByUser(n *model.Node, key string) bool { return n.IsSet(key) && !n.IsImageDefault(key) }

// findBrokerKeyOfTopicConfig returns the broker's default for a topic config such as retention.ms. Most
// of these defaults start with "log.", so people also put that before the name of any topic config.
func findBrokerKeyOfTopicConfig(r release.Release, name string) (intention, bool) {
	topicConfig := strings.TrimPrefix(name, "log.")
	var synonyms []string
	for _, key := range release.ConfigKeys(r) {
		if key.Name == name {
			return intention{}, false // only the case or the separators are wrong
		}
		if slices.Contains(strings.Fields(key.Topic), topicConfig) {
			synonyms = append(synonyms, key.Name)
		}
	}
	if len(synonyms) == 0 {
		return intention{}, false
	}

	// Of several synonyms, the one with the topic config's unit takes the same value.
	unit := text.AfterLast(topicConfig, '.')
	best := slices.MinFunc(synonyms, func(a, b string) int {
		hasUnit := sliceutil.CompareTrueFirst(text.AfterLast(a, '.') == unit, text.AfterLast(b, '.') == unit)
		return cmp.Or(hasUnit, cmp.Compare(len(a), len(b)))
	})
	return intention{key: best, rivals: synonyms}, true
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

// findKeyWithOtherUnit returns the key for a name such as log.retention.days or retention.hours.
func findKeyWithOtherUnit(r release.Release, name, value string) (intention, bool) {
	word := text.AfterLast(name, '.')
	stem := strings.TrimSuffix(name, word)

	for _, units := range [][]unit{timeUnits, sizeUnits} {
		written, isUnit := sliceutil.Find(units, func(u unit) bool { return slices.Contains(strings.Fields(u.words), word) })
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
			rivals:       sliceutil.Map(keys, func(key unitKey) string { return key.name }),
			hasOtherUnit: best.factor != written.factor,
			value:        convert(value, written.factor, best.factor),
		}, true
	}
	return intention{}, false
}

// convert returns a number in another unit, or "" if it is no positive whole number in both.
func convert(value string, from, to int64) string {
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

	durations := keysWithStem(r, strings.TrimSuffix(key, text.AfterLast(key, '.')), timeUnits)
	names := sliceutil.Map(durations, func(key unitKey) string { return key.name })
	return names[:max(0, slices.Index(names, key))]
}
