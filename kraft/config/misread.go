// This file decides whether Kafka would use another directory than the author of a configuration
// meant. Kafka accepts almost any text as a path and ignores unknown keys, so it reports none of
// these mistakes, and a node that is formatted with one starts without its data.

package config

import (
	"bytes"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// A Misreading is a mistake because of which Kafka uses a log directory that the author of the
// configuration did not mean.
type Misreading struct {
	Cause MisreadCause
	Key   string   // the key of the entry that has the mistake, which may be any text
	Pos   Position // the position of that key; zero for an override or a variable

	Headline string // a sentence about the fault, without a period; it never has a secret
	Hint     string // the fix, in the form of [Problem.Hint]
}

// MisreadCause is the kind of a [Misreading].
type MisreadCause int

// The causes of a [Misreading].
const (
	IgnoredKey      MisreadCause = iota + 1 // the key is misspelled, or is part of another line
	JoinedLine                              // the next line has become part of the path
	LostBackslash                           // Java has read a Windows separator as an escape
	WrongCharacter                          // an invisible character, or UTF-8 that Java has read as Latin-1
	InlineComment                           // a comment follows the path
	Unexpanded                              // a variable, a template, a tilde or a wildcard
	Quoted                                  // the quotes or brackets of another syntax
	NotAPath                                // a URL, or a word such as "null"
	WrongListSyntax                         // something other than a comma separates two paths
)

// MisreadDirectory returns the mistake because of which the node uses dir, one of [Node.Directories].
// It judges only the configuration. A node that has already run may well have its data in dir.
//
// Plain relative paths and temporary directories are choices, not mistakes.
func (n *Node) MisreadDirectory(dir string) (Misreading, bool) {
	return n.findMisreading(dir, n.readDirectoryLines())
}

// MisreadDirectories returns each directory for which [Node.MisreadDirectory] finds a mistake. It
// reads the list of directories only once.
func (n *Node) MisreadDirectories() iter.Seq2[string, Misreading] {
	return func(yield func(string, Misreading) bool) {
		written := n.readDirectoryLines()
		for _, dir := range n.Directories() {
			if misreading, isMisread := n.findMisreading(dir, written); isMisread && !yield(dir, misreading) {
				return
			}
		}
	}
}

// directoryLines is how the directories of a node are written.
type directoryLines struct {
	dataKey   string          // log.dirs or log.dir
	isDataDir map[string]bool // the directories in that key
	byKey     map[string][]java.Line
}

func (n *Node) readDirectoryLines() directoryLines {
	logDirs, dataKey := n.effectiveLogDirs()
	written := directoryLines{dataKey: dataKey, isDataDir: map[string]bool{}, byKey: map[string][]java.Line{}}
	for _, dir := range logDirs {
		written.isDataDir[dir] = true
	}
	for _, key := range []string{dataKey, MetadataDirKey} {
		if entry, isSet := n.Props.Lookup(key); isSet {
			written.byKey[key] = n.linesOf(entry)
		}
	}
	return written
}

func (n *Node) findMisreading(dir string, written directoryLines) (Misreading, bool) {
	if misreading, found := n.findIgnoredDirectoryKey(dir); found {
		return misreading, true
	}

	key := MetadataDirKey
	if written.isDataDir[dir] {
		key = written.dataKey
	}
	entry, isSet := n.Props.Lookup(key)
	if !isSet || n.Unresolved(key) {
		return Misreading{}, false
	}

	mistake, found := findMistakeInLines(written.byKey[key], dir)
	if !found {
		mistake, found = findMistakeInPath(dir)
	}
	if !found {
		return Misreading{}, false
	}
	return Misreading{
		Cause:    mistake.cause,
		Key:      key,
		Pos:      n.keyPos(entry),
		Headline: fmt.Sprintf("%s in %s, so Kafka would use %q", mistake.fault, key, release.HideSecrets(dir)),
		Hint:     fmt.Sprintf(mistake.hint, key),
	}, true
}

// keyPos returns the position of an entry in a file that the user can open.
func (n *Node) keyPos(entry java.Entry) Position {
	if n.FromVariables {
		return Position{}
	}
	return entry.KeyPos
}

// linesOf returns the lines of the file that an entry consists of. An override has none.
func (n *Node) linesOf(entry java.Entry) []java.Line {
	return slices.DeleteFunc(java.Lines(n.text), func(line java.Line) bool {
		return line.Comment || line.First != entry.KeyPos.Line
	})
}

// A pathMistake is a [Misreading] in the value of a key.
type pathMistake struct {
	cause MisreadCause
	fault string // a clause that "in KEY" completes
	hint  string // %s stands for the key
}

var (
	joinedLine = pathMistake{
		cause: JoinedLine,
		fault: "another line is joined to the path",
		hint:  "end the line of %s after the path, without a backslash",
	}
	lostBackslash = pathMistake{
		cause: LostBackslash,
		fault: "single backslashes are dropped",
		hint:  "use forward slashes or double backslashes in %s",
	}
	wrongEncoding = pathMistake{
		cause: WrongCharacter,
		fault: "UTF-8 is read as ISO 8859-1",
		hint:  `remove the non-ASCII characters from %s, or write each as a \uXXXX escape`,
	}
	invisibleCharacter = pathMistake{
		cause: WrongCharacter,
		fault: "an invisible character is part of the path",
		hint:  "type the value of %s again",
	}
)

// pathPatterns are the mistakes that the text of a path shows. A pattern must not match a name that
// anybody would choose, such as "/Volumes/My Disk", /home/o'brien, //host/c$/kafka or /mnt/zone=a.
var pathPatterns = []struct {
	pattern func() *regexp.Regexp
	mistake pathMistake
}{
	{
		pattern: text.LazyRegexp(`(?:^|\s)#|#\s|\s(?://|[;!])(?:\s|$)`),
		mistake: pathMistake{
			cause: InlineComment,
			fault: "a comment is part of the path",
			hint:  "move the comment after %s to its own line",
		},
	},
	{
		pattern: text.LazyRegexp("[\"`\u2018\u201c\u201d]|^['\\[]|['\u2019]$|^[^\\[]*\\]$"),
		mistake: pathMistake{
			cause: Quoted,
			fault: "quotes or brackets are part of the path",
			hint:  "remove the quotes or brackets from %s",
		},
	},
	{
		pattern: text.LazyRegexp(`\$[{(]|(?:^|[/_.-])\$[A-Za-z_]|\{[{%]|%[A-Za-z_]\w+%|<.*>`),
		mistake: pathMistake{
			cause: Unexpanded,
			fault: "a variable is not expanded",
			hint:  "replace the variable in %s with its value",
		},
	},
	{
		pattern: text.LazyRegexp(`^~|\*|\{[^}]*$|^[^{]*\}|\{\w+\.\.\w+\}`),
		mistake: pathMistake{
			cause: Unexpanded,
			fault: "~, * and braces are not expanded",
			hint:  "write each path in %s in full",
		},
	},
	{
		pattern: text.LazyRegexp(`^[A-Za-z][A-Za-z0-9+.-]+:/`),
		mistake: pathMistake{
			cause: NotAPath,
			fault: "a URL is read as a relative path",
			hint:  "replace the URL in %s with an absolute path",
		},
	},
	{
		pattern: text.LazyRegexp(`^(?:null|None|undefined)(?:/|$)`),
		mistake: pathMistake{
			cause: NotAPath,
			fault: "an undefined template variable is read as a path",
			hint:  "set %s to an absolute path",
		},
	},
	{
		pattern: text.LazyRegexp(`^[=:]`),
		mistake: pathMistake{
			cause: NotAPath,
			fault: "a second separator is part of the path",
			hint:  "write only one equals sign after %s",
		},
	},
	{
		// A colon before a slash is a separator, except after a drive, as in c:/kafka or /C:/kafka.
		pattern: text.LazyRegexp(`;|\s(?:[A-Za-z]:)?[/\\]|(?:[^/\\]{2}|/[^A-Z]?|\w/[A-Z]):/`),
		mistake: pathMistake{
			cause: WrongListSyntax,
			fault: "only a comma separates paths",
			hint:  "use only commas between the paths in %s",
		},
	},
}

// findMistakeInPath returns the mistake that the text of dir shows.
func findMistakeInPath(dir string) (pathMistake, bool) {
	// Every pattern needs another character, so an ordinary path does not pay for compiling them.
	isPlain := func(r rune) bool {
		return r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("/._-", r))
	}
	isOrdinary := strings.HasPrefix(dir, "/") && strings.TrimFunc(dir, isPlain) == ""

	switch {
	case isOrdinary:
		return pathMistake{}, false
	case isMisdecoded(dir):
		return wrongEncoding, true
	case strings.ContainsFunc(dir, func(r rune) bool { return !unicode.IsPrint(r) && r != '\t' }):
		return invisibleCharacter, true
	case assignsKafkaKey(dir):
		return joinedLine, true
	}
	for _, p := range pathPatterns {
		if p.pattern().MatchString(dir) {
			return p.mistake, true
		}
	}
	return pathMistake{}, false
}

// isMisdecoded reports whether s is UTF-8 that Java has read as Latin-1. Text that was meant as
// Latin-1, or that was written with escapes, is practically never valid UTF-8.
func isMisdecoded(s string) bool {
	var raw []byte
	for _, r := range s {
		if r > unicode.MaxLatin1 {
			return false
		}
		raw = append(raw, byte(r))
	}
	return len(raw) < len(s) && utf8.Valid(raw)
}

// assignsKafkaKey reports whether a path includes the start of a setting, as in /datanum.partitions=3.
func assignsKafkaKey(dir string) bool {
	before, _, found := strings.Cut(dir, "=")
	before = strings.TrimRight(before, " \t")
	for i := 0; found && i < len(before); i++ {
		if _, isKey := release.ConfigKeyReleases(before[i:]); isKey {
			return true
		}
	}
	return false
}

var (
	// escapedLetter matches an unescaped backslash before a name, as in C:\kafka. It does not match the
	// escapes that Java writes in a path, such as \: and \u00E9.
	escapedLetter = text.LazyRegexp(`(?:^|[^\\])(?:\\\\)*\\[0-9A-Za-tv-z_]`)

	// ownLine matches text that was meant as a comment or as a setting.
	ownLine = text.LazyRegexp(`^(?:[#!]|[A-Za-z][\w-]*\.[\w.-]*[ \t]*=)`)
)

// findMistakeInLines returns a mistake that may leave no trace in the text of dir. lines are those of
// the entry that lists dir.
func findMistakeInLines(lines []java.Line, dir string) (pathMistake, bool) {
	for _, line := range lines {
		value := line.Value()
		if line.Continued && ownLine().Match(value) {
			if first, _, _ := strings.Cut(java.Trim(string(value)), ","); strings.Contains(dir, first) {
				return joinedLine, true
			}
		}
		if !bytes.Contains(value, []byte(`\`)) {
			continue
		}
		for item := range bytes.SplitSeq(value, []byte(",")) {
			if escapedLetter().Match(item) && strings.Contains(dir, unescape(item)) {
				return lostBackslash, true
			}
		}
	}
	return pathMistake{}, false
}

// unescape returns a part of a value as Kafka reads it.
func unescape(written []byte) string {
	entries, _ := java.ScanProperties(slices.Concat([]byte("key="), written)) // Check reports a malformed escape
	if len(entries) == 0 {
		return ""
	}
	return java.Trim(entries[0].Value)
}
