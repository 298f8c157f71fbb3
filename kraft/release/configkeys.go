package release

import (
	"slices"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/internal/text"
)

// ConfigType is the type of a configuration value, as declared in Kafka's ConfigDef.
type ConfigType int8

// The types of ConfigDef.Type that server keys use.
const (
	TypeString ConfigType = iota
	TypeInt
	TypeLong
	TypeShort
	TypeDouble
	TypeBoolean
	TypeList
	TypePassword
	TypeClass
)

// String returns the name of the type as it appears in Kafka's messages.
func (t ConfigType) String() string {
	return [...]string{"STRING", "INT", "LONG", "SHORT", "DOUBLE", "BOOLEAN", "LIST", "PASSWORD", "CLASS"}[t]
}

// ConfigCheck identifies the validator that Kafka applies to a value after checking its type.
type ConfigCheck string

// The validators. Most are named after their class in ConfigDef.
const (
	CheckNone            ConfigCheck = ""                // any value of the type
	CheckRange           ConfigCheck = "Range"           // a number from Min to Max
	CheckValidString     ConfigCheck = "ValidString"     // one of Values
	CheckValidStringFold ConfigCheck = "ValidStringFold" // one of Values, ignoring case
	CheckValidList       ConfigCheck = "ValidList"       // a list of items from Values

	// CheckDistinctList is ValidList since KIP-1161 (Kafka 4.2). It rejects empty items,
	// removes duplicates with a warning, and accepts an empty list only with
	// EmptyAllowed. If Values is empty, any item is valid.
	CheckDistinctList ConfigCheck = "DistinctList"

	CheckNonEmpty        ConfigCheck = "NonEmpty"        // a non-empty string
	CheckNonNull         ConfigCheck = "NonNull"         // any string
	CheckVoters          ConfigCheck = "Voters"          // the syntax of controller.quorum.voters
	CheckBootstrap       ConfigCheck = "Bootstrap"       // the syntax of controller.quorum.bootstrap.servers
	CheckMetadataVersion ConfigCheck = "MetadataVersion" // one of Values, or its short form
	CheckGzipLevel       ConfigCheck = "GzipLevel"       // 1 to 9, or -1
	CheckPoolSize        ConfigCheck = "PoolSize"        // at least 1, or -1 to follow another key
)

// ConfigDefault is the kind of default that applies when a key is not set.
type ConfigDefault int8

// The kinds of default.
const (
	DefaultValue    ConfigDefault = iota // the text in Default
	DefaultNull                          // no value
	DefaultRequired                      // an error: the key must be given
)

// UpdateMode is how a key can be changed while the node runs.
type UpdateMode int8

// The update modes, as Kafka's documentation names them.
const (
	ReadOnly UpdateMode = iota
	PerBroker
	ClusterWide
)

// ConfigKey is the definition of a server.properties key in a range of releases. A key
// has one ConfigKey for each range in which its definition is unchanged. The source is
// KafkaConfig.configDef() in the released jars.
type ConfigKey struct {
	Name  string
	Range // the releases to which this definition applies

	Type    ConfigType
	Kind    ConfigDefault // what applies if the key is not set
	Default string        // the default if Kind is DefaultValue

	Check        ConfigCheck // the validator, which the next fields configure
	Min, Max     string      // the bounds of CheckRange; empty if unbounded
	Values       string      // the allowed values in Kafka's order, separated by ", "
	EmptyAllowed bool        // CheckDistinctList accepts an empty list

	Internal bool       // the key is undocumented
	Mode     UpdateMode // whether and in which scope the key can be set dynamically
	Topic    string     // the topic configs that default to this key, separated by spaces
}

// LookupConfigKey returns the definition of a key in r, and whether r defines the key. The
// definition is shared and must not be modified.
func LookupConfigKey(r Release, name string) (*ConfigKey, bool) {
	rows := configKeyRows(name)
	for i := range rows {
		if rows[i].Contains(r) {
			return &rows[i], true
		}
	}
	return nil, false
}

// ConfigKeyReleases returns the range from the first to the last release that defines a
// key, and whether any release does.
func ConfigKeyReleases(name string) (Range, bool) {
	rows := configKeyRows(name) // sorted by release
	if len(rows) == 0 {
		return Range{}, false
	}
	return Range{Since: rows[0].Since, Until: rows[len(rows)-1].Until}, true
}

// pluginPrefixes are the prefixes of keys that are missing from Kafka's ConfigDef but are
// read by its built-in plugins.
var pluginPrefixes = []string{providersKey + ".", "listener.name.", "rlmm.config.", "rsm.config.", "metrics.jmx."}

const providersKey = "config.providers"

// IsReadOutsideConfigDef reports whether a broker uses a key although it is not in [ConfigKeys],
// because a built-in plugin reads the key or it can be set dynamically.
func IsReadOutsideConfigDef(name string) bool {
	if name == providersKey || otherBrokerConfigs.KnownToAnyRelease(name) {
		return true
	}
	return slices.ContainsFunc(pluginPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// SimilarConfigKey returns the key of r that name most likely misspells. The comparison
// ignores case and the kind of separator, and allows up to two edits, or fewer for a
// short name. A word with a meaning of its own is not a typo; see isOtherWord. The name may
// also lack a word that adds no meaning, as in authorizer.class or metadata.dir.
func SimilarConfigKey(r Release, name string) (string, bool) {
	if key := similarKeys[r.Known()](name); key != "" {
		return key, true
	}
	return completeConfigKey(r, name)
}

// fillerWords can be left out of a key without changing what it says. A unit cannot.
var fillerWords = []string{"log", "enable", "class", "name"}

// completeConfigKey returns the key of r that consists of name and one of fillerWords.
func completeConfigKey(r Release, name string) (string, bool) {
	words := strings.Split(NormalizeName(name), ".")
	if len(words) < 2 {
		return "", false // a single word, such as "dir", can mean anything
	}

	for i := range len(words) + 1 {
		for _, filler := range fillerWords {
			key := strings.Join(slices.Concat(words[:i], []string{filler}, words[i:]), ".")
			if _, exists := LookupConfigKey(r, key); exists {
				return key, true
			}
		}
	}
	return "", false
}

// ResemblesConfigKey reports whether name is spelled almost like a key of r. Unlike
// [SimilarConfigKey], it includes keys with another meaning, to which name must not be renamed.
func ResemblesConfigKey(r Release, name string) bool {
	return resemblingKeys[r.Known()](name) != ""
}

// The search is slow, and the nodes of a repository repeat the same unknown keys.
var (
	similarKeys    = memoizeClosestKeys(differsInMeaning)
	resemblingKeys = memoizeClosestKeys(func(_, _ string) bool { return false })
)

// memoizeClosestKeys returns [closestConfigKey] for each known release.
func memoizeClosestKeys(isExcluded func(normalized, key string) bool) (byRelease [len(lines)]func(string) string) {
	for _, r := range All() {
		byRelease[r] = text.Memoize(func(name string) string { return closestConfigKey(r, name, isExcluded) })
	}
	return byRelease
}

// closestConfigKey returns the key of r that is within the fewest edits of name and is not
// excluded, or "" if there is none.
func closestConfigKey(r Release, name string, isExcluded func(normalized, key string) bool) string {
	const (
		maxEdits     = 2
		bytesPerEdit = 4 // a name must have this many bytes for each edit
	)

	normalized := spellOutUnit(NormalizeName(name))
	candidates := otherBrokerConfigs.Names(r)
	for _, key := range ConfigKeys(r) {
		candidates = append(candidates, key.Name)
	}

	best := ""
	allowedEdits := min(maxEdits, len(normalized)/bytesPerEdit)
	for _, candidate := range candidates {
		distance, isClose := editsTo(candidate, normalized, allowedEdits)
		if isClose && !isExcluded(normalized, candidate) {
			best = candidate
			allowedEdits = distance - 1 // a later candidate must be strictly closer
		}
	}
	return best
}

// distinctWords has groups of words that are spelled alike, but mean different things, and of which
// Kafka's keys use only one. For example, log.retention.gb=100 deletes a broker's records as log.retention.ms.
var distinctWords = [][]string{
	{"unclean", "clean"},
	{"ms", "ns", "us", "s", "m", "d", "w", "y", "b", "k", "g", "kb", "mb", "gb", "tb"},
	{"bytes", "kbytes", "mbytes", "gbytes"},
}

// differsInMeaning reports whether a normalized name has a word of its own where key has another. Its
// value is then wrong for key: sasl.protocol=PLAIN stops a node as ssl.protocol, and so does the
// consumer's fetch.min.bytes=1 as fetch.max.bytes.
func differsInMeaning(normalized, key string) bool {
	words := strings.Split(normalized, ".")
	keyWords := strings.Split(key, ".")
	if len(words) != len(keyWords) {
		return false // a separator is missing or misplaced, as in min.in.sync.replicas
	}

	for i, word := range words {
		if word != keyWords[i] && isOtherWord(word, keyWords[i]) {
			return true
		}
	}
	return false
}

// isOtherWord reports whether word is not a typo of keyWord, but has a meaning of its own.
func isOtherWord(word, keyWord string) bool {
	for _, group := range distinctWords {
		if slices.Contains(group, word) && slices.Contains(group, keyWord) {
			return true
		}
	}

	// A plural is a slip, and so are long words that look alike, such as "internal" for "interval".
	const longWord = 6
	isPlural := word == keyWord+"s" || word+"s" == keyWord
	if isPlural || min(len(word), len(keyWord)) >= longWord {
		return false
	}
	return slices.ContainsFunc(configKeys[:], func(k ConfigKey) bool {
		return slices.Contains(strings.Split(k.Name, "."), word)
	})
}

// spellOutUnit replaces an abbreviated unit of time at the end of a normalized name. Otherwise,
// log.retention.mins would be closer to log.retention.ms than to log.retention.minutes.
func spellOutUnit(normalized string) string {
	unitStart := strings.LastIndexByte(normalized, '.') + 1
	switch normalized[unitStart:] {
	case "min", "mins":
		return normalized[:unitStart] + "minutes"
	case "h", "hr", "hrs":
		return normalized[:unitStart] + "hours"
	default:
		return normalized
	}
}

// editsTo returns the edit distance between a key and a normalized name, if it is at most limit.
func editsTo(key, normalized string, limit int) (distance int, isClose bool) {
	// The difference in length is a cheap lower bound of the distance.
	if lengthDiff := len(key) - len(normalized); lengthDiff > limit || lengthDiff < -limit {
		return 0, false
	}
	distance = text.DistanceUpTo(normalized, NormalizeName(key), limit)
	return distance, distance <= limit
}

// IsUnknownConfigKey reports whether no known release reads a key, not even through a built-in plugin.
func IsUnknownConfigKey(name string) bool {
	return len(configKeyRows(name)) == 0 && !IsReadOutsideConfigDef(name)
}

// configKeyRows returns all definitions of a key, sorted by release.
func configKeyRows(name string) []ConfigKey { return configKeysByName()[name] }

// configKeysByName indexes the table, because each node has dozens of settings that many rules look up.
var configKeysByName = sync.OnceValue(func() map[string][]ConfigKey {
	// The generated table configKeys is sorted by name, and then by release.
	byName := make(map[string][]ConfigKey, len(configKeys))
	first := 0
	for i := range configKeys {
		if configKeys[i].Name != configKeys[first].Name {
			first = i
		}
		byName[configKeys[i].Name] = configKeys[first : i+1]
	}
	return byName
})

// ConfigKeys returns the keys of r in the order in which KafkaConfig defines and reads them.
// The definitions are shared and must not be modified.
//
// It returns nil for a new release whose keys have not been generated yet. The generator
// itself runs in that state; see docs/contributing/new-release.md.
func ConfigKeys(r Release) []*ConfigKey {
	r = r.Known()
	if int(r) >= len(configKeyOrder) {
		return nil
	}

	// For each release, the generated table configKeyOrder lists indexes into configKeys.
	keys := make([]*ConfigKey, len(configKeyOrder[r]))
	for i, row := range configKeyOrder[r] {
		keys[i] = &configKeys[row]
	}
	return keys
}

// NormalizeName converts name to lower case and replaces "_" and "-" with ".".
func NormalizeName(name string) string { return separators.Replace(strings.ToLower(name)) }

var separators = strings.NewReplacer("_", ".", "-", ".")
