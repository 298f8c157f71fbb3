package config

import (
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// DefaultLogDir returns the directory in which the node keeps data only because the user has
// configured none. That is Kafka's /tmp/kafka-logs, or the default of a container image.
func (n *Node) DefaultLogDir() (dir string, found bool) {
	// A dedicated controller needs a formatted log.dirs, but writes only to metadata.log.dir.
	isUnused := !n.IsBroker() && n.IsSet(MetadataDirKey)

	isConfigured := n.IsSet(LogDirsKey) || n.IsSet(LogDirKey)
	if entry, _ := n.Props.Lookup(LogDirsKey); n.hasImageLogDirs {
		isConfigured = entry.KeyPos.IsZero() // only an override can replace the image's default
	}
	if isUnused || isConfigured || len(n.LogDirs) == 0 {
		return "", false
	}
	return n.LogDirs[0], true
}

// A Misspelling is a key that Kafka ignores, together with the key that should replace it.
type Misspelling struct{ Key, Intended string }

// MisspelledDirectoryKey returns a key that resembles log.dirs, log.dir or metadata.log.dir, if dir
// is the [Node.DefaultLogDir]. The user then most likely meant the node to use another directory.
func (n *Node) MisspelledDirectoryKey(dir string) (Misspelling, bool) {
	if defaultDir, found := n.DefaultLogDir(); !found || dir != defaultDir {
		return Misspelling{}, false
	}

	for _, entry := range n.Props.Entries() {
		if !release.IsUnknownConfigKey(entry.Key) {
			continue
		}
		switch similar := n.similarKey(entry.Key); {
		case similar == LogDirsKey, similar == LogDirKey:
			// log.dirs accepts every value of log.dir, and also replaces an image's default.
			return Misspelling{Key: entry.Key, Intended: LogDirsKey}, true
		case similar == MetadataDirKey && !n.IsSet(MetadataDirKey):
			return Misspelling{Key: entry.Key, Intended: MetadataDirKey}, true
		}
	}
	return Misspelling{}, false
}

// similarKey returns the key that an unknown key resembles, or "" if there is none. The unknown
// key may still have the prefix of a variable: KAFKA_LOG_DIRS may be pasted into a file, and
// apache/kafka turns Bitnami's KAFKA_CFG_LOG_DIRS into cfg.log.dirs.
func (n *Node) similarKey(unknown string) string {
	if similar, found := release.SimilarConfigKey(n.Release, unknown); found {
		return similar
	}

	// The rest must match exactly, because kafka.logs.dir is the directory of the server logs.
	return strings.TrimPrefix(strings.TrimPrefix(release.NormalizeName(unknown), "kafka."), "cfg.")
}
