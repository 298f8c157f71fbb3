package config

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// RejectionKind classifies a [Rejection].
type RejectionKind int

// The reasons why a broker rejects a change of its dynamic configs.
const (
	InvalidCombination RejectionKind = iota // Kafka would also reject the values in a file
	ThreadCountJump                         // a thread count is more than doubled or halved
	UnknownCordon                           // a cordoned directory is not in log.dirs
	UnusableStore                           // a keystore or truststore cannot be loaded
)

// Rejection is a value that makes a broker discard a whole change of its dynamic configs.
type Rejection struct {
	Kind   RejectionKind
	Key    string
	Source Source
	Reason string // a phrase without secrets

	// For ThreadCountJump, Wanted is the rejected count, and Nearest is the closest count
	// that the broker accepts.
	Wanted, Nearest int64
}

// threadCountKeys lists the keys whose values can be at most doubled or halved in one change.
//
// Source: validateReconfiguration in DynamicThreadPool, DataPlaneAcceptor, LogCleaner and
// DynamicRemoteLogConfig, as of Kafka 4.3.1.
var threadCountKeys = []string{
	"background.threads", "log.cleaner.threads", "num.io.threads", "num.network.threads",
	"num.recovery.threads.per.data.dir", "num.replica.fetchers",
	"remote.log.manager.copier.thread.pool.size", "remote.log.manager.expiration.thread.pool.size",
	"remote.log.manager.follower.thread.pool.size", "remote.log.reader.threads",
}

// RejectedChange returns why a broker will not change from one valid configuration to
// another, or nil. The functions current and wanted look up a key before and after the
// change. The Source of the result is not set.
func RejectedChange(current, wanted func(key string) (string, bool)) *Rejection {
	if rejection := threadCountJump(current, wanted); rejection != nil {
		return rejection
	}
	return unknownCordon(wanted)
}

// A valueFunc returns the value of a key in a configuration, and whether it has one.
type valueFunc func(key string) (string, bool)

func (lookup valueFunc) integer(key string) (int64, bool) {
	value, _ := lookup(key) // a missing value is empty and fails to parse
	return parseInteger(java.Trim(value), 32)
}

// threadCountJump rejects the first thread count that changes too much, or returns nil.
func threadCountJump(current, wanted valueFunc) *Rejection {
	for _, key := range threadCountKeys {
		from, hasCurrent := current.integer(key)
		to, hasWanted := wanted.integer(key)
		if !hasCurrent || !hasWanted || from <= 0 {
			continue
		}

		lowest := from / 2
		highest := from * 2
		if nearest := min(max(to, lowest), highest); nearest != to {
			reason := fmt.Sprintf("%s cannot change from %d to %d; Kafka at most doubles or halves it", key, from, to)
			return &Rejection{Kind: ThreadCountJump, Key: key, Reason: reason, Wanted: to, Nearest: nearest}
		}
	}
	return nil
}

// unknownCordon rejects the first cordoned directory that is not a log directory, or
// returns nil.
func unknownCordon(wanted valueFunc) *Rejection {
	logDirs, hasLogDirs := wanted(logDirsKey)
	if !hasLogDirs {
		logDirs, _ = wanted(logDirKey)
	}

	cordoned, _ := wanted(cordonedKey)
	for _, dir := range distinctItems(cordoned) {
		// A * stands for all log directories.
		if dir == "*" || isOpaque(dir) {
			continue
		}
		isThisDir := func(logDir string) bool { return path.Clean(logDir) == path.Clean(dir) }
		if !slices.ContainsFunc(distinctItems(logDirs), isThisDir) {
			reason := fmt.Sprintf("%s contains %q, which is not in log.dirs", cordonedKey, dir)
			return &Rejection{Kind: UnknownCordon, Key: cordonedKey, Reason: reason}
		}
	}
	return nil
}

// invalidCombination converts the first problem of verdict to a Rejection, or returns nil.
func invalidCombination(verdict *Verdict) *Rejection {
	if verdict.Refusal == nil {
		return nil
	}
	return &Rejection{
		Kind:   InvalidCombination,
		Key:    verdict.Refusal.Key,
		Reason: release.HideSecrets(verdict.Refusal.Message),
	}
}

// unusableStore rejects a TLS setting of a listener whose store cannot be loaded, or
// returns nil. The map unusable is [Startup.UnusableStores].
func unusableStore(settings map[string]Setting, unusable map[string]string) *Rejection {
	var rejection *Rejection
	for _, setting := range sortedSettings(settings) {
		listener := TLSListenerOf(setting.Key)
		cause, isUnusable := unusable[listener]
		if !isUnusable {
			continue
		}

		// Of several settings, the location is the most useful one to name.
		if rejection == nil || strings.HasSuffix(setting.Key, ".keystore.location") {
			reason := fmt.Sprintf("the keystore or truststore of listener %s cannot be loaded (%s)", listener, cause)
			rejection = &Rejection{Kind: UnusableStore, Key: setting.Key, Reason: reason}
		}
	}
	return rejection
}

// TLSListenerOf returns the listener, in upper case, to which a key of the form
// listener.name.NAME.ssl.* belongs. It returns "" for any other key.
func TLSListenerOf(key string) string {
	listener, baseKey := splitListenerKey(key)
	if !strings.HasPrefix(baseKey, "ssl.") {
		return ""
	}
	return strings.ToUpper(listener)
}

// splitListenerKey splits a key of the form listener.name.LISTENER.BASEKEY. For any other
// key, listener is empty and baseKey is the whole key.
func splitListenerKey(key string) (listener, baseKey string) {
	suffix, hasPrefix := strings.CutPrefix(key, "listener.name.")
	if !hasPrefix {
		return "", key
	}
	listener, baseKey, _ = strings.Cut(suffix, ".")
	return listener, baseKey
}

// Definition returns the definition of a key that may have a listener prefix, or nil.
func Definition(version release.Release, key string) *release.ConfigKey {
	_, baseKey := splitListenerKey(key)
	definition, _ := release.LookupConfigKey(version, baseKey)
	return definition
}

// clusterWideListenerKeys are the only keys with a listener prefix that can be set for all brokers.
var clusterWideListenerKeys = []string{"max.connections", "max.connection.creation.rate", "num.network.threads"}

// WhyIgnored returns why a broker drops one dynamic value while it applies the others, or "".
//
// Source: DynamicBrokerConfig.fromPersistentProps.
func WhyIgnored(version release.Release, setting Setting) string {
	listener, baseKey := splitListenerKey(setting.Key)
	isClusterWide := setting.Source.IsClusterWide()
	if listener != "" {
		if isClusterWide && !slices.Contains(clusterWideListenerKeys, baseKey) {
			return "the key can only be set for one broker"
		}
		return ""
	}

	definition := Definition(version, setting.Key)
	isStoreKey := strings.HasPrefix(baseKey, "ssl.keystore.") || strings.HasPrefix(baseKey, "ssl.truststore.") ||
		baseKey == "ssl.key.password"
	switch {
	case definition == nil:
		return ""
	case definition.Mode == release.ReadOnly:
		return "the key can only be set in the configuration file"
	case definition.Mode == release.PerBroker && isClusterWide:
		return "the key can only be set for one broker"
	case isStoreKey:
		return "the key needs the prefix listener.name.NAME."
	default:
		return whyInvalid(version, setting.Key, setting.Value)
	}
}

// whyInvalid returns Kafka's message if the value of a broker key has the wrong type or is
// out of range, and otherwise "". Secrets and references are not checked.
func whyInvalid(version release.Release, key, value string) string {
	definition, isDefined := release.LookupConfigKey(version, key)
	if !isDefined || isOpaque(value) || release.Sensitive(key) {
		return ""
	}

	props := &Properties{}
	props.Add(java.Entry{Key: key, Value: value})
	c := newChecker(props, Options{Release: version})
	isValid := c.parseKey(definition)
	if isValid || len(c.problems) == 0 {
		return ""
	}
	return release.HideSecrets(c.problems[0].Message)
}

// SameValue reports whether Kafka parses two texts to the same value of a key. A reference to
// a config provider may stand for any value.
func SameValue(version release.Release, key, a, b string) bool {
	a = java.Trim(a)
	b = java.Trim(b)
	if a == b || isOpaque(a) || isOpaque(b) {
		return true
	}

	definition := Definition(version, key)
	if definition == nil {
		return false
	}
	switch definition.Type {
	case release.TypeBoolean:
		return strings.EqualFold(a, b)
	case release.TypeInt, release.TypeShort, release.TypeLong:
		x, isValidA := parseInteger(a, 64)
		y, isValidB := parseInteger(b, 64)
		return isValidA && isValidB && x == y
	case release.TypeDouble:
		const javaSuffixes = "dDfF" // as in 0.5d
		x, errA := strconv.ParseFloat(strings.TrimRight(a, javaSuffixes), 64)
		y, errB := strconv.ParseFloat(strings.TrimRight(b, javaSuffixes), 64)
		return errA == nil && errB == nil && x == y
	case release.TypeList, release.TypeString: // some keys are lists only in later versions
		return slices.Equal(distinctItems(a), distinctItems(b))
	default:
		return false
	}
}

// distinctItems returns the distinct items of a comma-separated list.
func distinctItems(list string) []string {
	items := unique(itemTexts(splitOnCommas(java.Trim(list))))
	return slices.DeleteFunc(items, func(item string) bool { return item == "" })
}
