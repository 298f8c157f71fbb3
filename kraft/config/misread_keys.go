// This file finds the keys for log directories that Kafka ignores; see [Node.MisreadDirectory].

package config

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// findIgnoredDirectoryKey returns an entry that was meant to replace dir with another directory.
func (n *Node) findIgnoredDirectoryKey(dir string) (Misreading, bool) {
	if !n.wouldReplace(LogDirsKey, dir) && !n.wouldReplace(MetadataDirKey, dir) {
		return Misreading{}, false // spares a node with many disks the search
	}

	for _, entry := range n.Props.Entries() {
		meant, fault, hint := n.meantDirectoryKey(entry)
		if meant == "" || !n.wouldReplace(meant, dir) {
			continue
		}

		used := release.HideSecrets(dir)
		if defaultDir, found := n.DefaultLogDir(); found && dir == defaultDir {
			used = "its default log directory"
		}
		return Misreading{
			Cause:    IgnoredKey,
			Key:      entry.Key,
			Pos:      n.keyPos(entry),
			Headline: fault + ", so Kafka would use " + used,
			Hint:     hint,
		}, true
	}
	return Misreading{}, false
}

// wouldReplace reports whether the node would stop using dir, for topics or for its metadata log, if
// key were set.
func (n *Node) wouldReplace(key, dir string) bool {
	if key == MetadataDirKey {
		return dir == n.MetadataLogDir && !n.IsSet(MetadataDirKey)
	}

	defaultDir, usesDefault := n.DefaultLogDir()
	overridesLogDir := key == LogDirsKey && !n.IsSet(LogDirsKey) && n.IsSet(LogDirKey)
	return usesDefault && dir == defaultDir || overridesLogDir && slices.Contains(n.LogDirs, dir)
}

// joinedDirectoryKey matches the start of a setting of a directory inside a value. Other keys, such as
// gc.log.dir, end with the same words.
var joinedDirectoryKey = text.LazyRegexp(`(metadata\.log\.dir)[ \t]*=|(?:^|[^.])(log\.dirs?)[ \t]*=`)

// meantDirectoryKey returns the key for a directory that entry was meant to set, with the fault and
// its fix. key is empty for any other entry.
func (n *Node) meantDirectoryKey(entry java.Entry) (key, fault, hint string) {
	visible := strings.Map(dropInvisible, entry.Key)
	if strings.HasPrefix(visible, "#") {
		return "", "", "" // a comment that Java does not recognize
	}

	// The entry's own key is not printed, because the line may be the rest of a secret.
	if strings.Contains(entry.Value, "log.dir") {
		if match := joinedDirectoryKey().FindStringSubmatch(entry.Value); match != nil {
			key = match[1] + match[2]
			return key, key + " is joined to the text before it",
				"begin a new line with " + key + ", and remove any backslash from the end of the previous line"
		}
	}
	if !release.IsUnknownConfigKey(entry.Key) {
		return "", "", ""
	}

	key = n.similarKey(visible)
	switch {
	case key != LogDirsKey && key != LogDirKey && key != MetadataDirKey:
		return "", "", ""
	case strings.HasPrefix(entry.Key, latin1ByteOrderMark):
		return key, "a byte order mark hides " + key, java.BOM.Hint()
	case strings.Contains(entry.Key, "\x00"):
		return key, "the line of " + key + " is encoded as UTF-16", java.NULBytes.Hint()
	case visible != entry.Key:
		return key, "a non-ASCII character hides " + key,
			"type the line of " + key + " again, because copied text can have no-break spaces"
	}

	// log.dirs accepts every value of log.dir, and also replaces an image's default.
	correct := key
	if key == LogDirKey {
		correct = LogDirsKey
	}
	return key, fmt.Sprintf("%s is misspelled as %s", correct, entry.Key),
		fmt.Sprintf("rename %s to %s", entry.Key, correct)
}

// latin1ByteOrderMark is a byte order mark as Java reads it.
const latin1ByteOrderMark = "\u00ef\u00bb\u00bf"

// dropInvisible removes NUL and the non-ASCII characters, which no key of Kafka has.
func dropInvisible(r rune) rune {
	if r == 0 || r > unicode.MaxASCII {
		return -1
	}
	return r
}

// similarKey returns the key for a directory that an unknown key resembles, or other text if there is
// none. The unknown key may still have the prefix of a variable: KAFKA_LOG_DIRS may be pasted into a
// file, and apache/kafka turns Bitnami's KAFKA_CFG_LOG_DIRS into cfg.log.dirs.
func (n *Node) similarKey(unknown string) string {
	// A comparison with all of Kafka's keys is slow, and a plugin's keys are too long to match.
	const maxLength = len(MetadataDirKey) + 2
	if len(unknown) <= maxLength {
		if similar, found := release.SimilarConfigKey(n.Release, unknown); found {
			return similar
		}
	}

	// The rest must match exactly, because kafka.logs.dir is the directory of the server logs.
	return strings.TrimPrefix(strings.TrimPrefix(release.NormalizeName(unknown), "kafka."), "cfg.")
}
