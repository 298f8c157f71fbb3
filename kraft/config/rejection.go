package config

import (
	"fmt"
	"path"
	"slices"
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
	Key    string // the key of the rejected value
	Source Source // where the rejected value is set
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

// integer returns the value of an INT key, and whether the key has a valid value.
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
		if lowest <= to && to <= highest {
			continue
		}
		reason := fmt.Sprintf("applying the dynamic configs would change %s from %d to %d, "+
			"but a dynamic change can at most double or halve a thread count", key, from, to)
		return &Rejection{
			Kind:    ThreadCountJump,
			Key:     key,
			Reason:  reason,
			Wanted:  to,
			Nearest: min(max(to, lowest), highest),
		}
	}
	return nil
}

// unknownCordon rejects the first cordoned directory that is not a log directory, or
// returns nil.
func unknownCordon(wanted valueFunc) *Rejection {
	logDirs, hasLogDirs := wanted(LogDirsKey)
	if !hasLogDirs {
		logDirs, _ = wanted(LogDirKey)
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

		// Name the keystore's location if it is set, because it is the most useful key to
		// show. Otherwise, name the first setting.
		if rejection == nil || strings.HasSuffix(setting.Key, ".keystore.location") {
			reason := fmt.Sprintf("the TLS configuration of listener %s cannot be loaded (%s)", listener, cause)
			rejection = &Rejection{Kind: UnusableStore, Key: setting.Key, Reason: reason}
		}
	}
	return rejection
}
