package validate

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file has the rules about the syntax of a properties file.

// checkDuplicateKey reports keys that are set twice with different values. Java keeps the last.
func checkDuplicateKey(n *node, r *Rule) {
	for _, earlier := range n.props.OverriddenEntries() {
		last, _ := n.props.Lookup(earlier.Key)
		isSameValue := java.Trim(last.Value) == java.Trim(earlier.Value)
		hasLineToShow := !last.KeyPos.IsZero() && !n.secretLines[last.KeyPos.Line]
		if isSameValue || !hasLineToShow {
			continue
		}
		r.at(n, earlier.Key, "duplicate key %s overrides the value on line %d", earlier.Key, earlier.KeyPos.Line).
			advise("Keep only one %s line.", earlier.Key).
			warnOfDeletion(earlier.Key).
			addRelated(n.placeAt(earlier.KeyPos.Line, earlier.KeyPos.Column), "this earlier value is ignored")
	}
}

// settingLine matches a line that looks like a setting, such as "node.id = 1", and captures
// its key.
var settingLine = text.LazyRegexp(`^[ \t\f]*([A-Za-z][A-Za-z0-9._-]*)[ \t\f]*[=:]`)

// checkTrailingBackslash reports a backslash that joins a setting, a comment or the end of
// the file to a value. Other continuation lines are assumed to be intentional.
func checkTrailingBackslash(n *node, r *Rule) {
	for i, line := range n.lines {
		if !line.Continues {
			continue
		}
		joined, isMistake := describeJoinedText(n.lines[i+1:])
		if !isMistake {
			continue
		}
		r.atLine(n, line.First, line.Key, "a trailing backslash joins %s to the value of %s", joined, line.Key).
			advise("Remove the backslash at the end of line %d.", i+1).
			severityIf(n.isRejectedFor(line.Key), finding.Error)
	}
}

// describeJoinedText describes the text that a trailing backslash joins to a value, given the
// lines after the backslash. isMistake is false if the text looks like part of the value.
func describeJoinedText(following []java.Line) (description string, isMistake bool) {
	if len(following) == 0 {
		return "the end of the file", true
	}

	next := bytes.TrimLeft(following[0].Text, " \t\f")
	if bytes.HasPrefix(next, []byte("#")) {
		return "the following comment", true
	}
	if match := settingLine().FindSubmatch(next); match != nil {
		if key := string(match[1]); isKafkaKey(key) || release.IsReadOutsideConfigDef(key) {
			return "the " + key + " line", true
		}
	}
	return "", false
}

// checkByteOrderMark reports a byte order mark, which Java reads as part of the first key.
func checkByteOrderMark(n *node, r *Rule) {
	key := java.KeyHiddenByBOM(n.src.Text)
	if key == "" {
		return
	}

	r.atLine(n, 1, key, "Kafka ignores %s because the file starts with a byte order mark", key).
		advise("Save the file without a byte order mark (BOM) so that Kafka reads %s.", key)
}

// checkNonASCII reports the first non-ASCII character on each line that is not a comment.
func checkNonASCII(n *node, r *Rule) {
	for i, line := range n.lines {
		if i == 0 { // a byte order mark has its own rule
			line.Text = bytes.TrimPrefix(line.Text, []byte(java.ByteOrderMark))
			line.Key = strings.TrimPrefix(line.Key, java.ByteOrderMark)
		}

		// Java does not recognize a comment after a byte order mark or a trailing backslash.
		isMeantAsComment := line.Comment || bytes.HasPrefix(line.Text, []byte("#"))
		offset := bytes.IndexFunc(line.Text, func(c rune) bool { return c > unicode.MaxASCII })
		if isMeantAsComment || offset < 0 || n.isOverridden(line.Key) {
			continue
		}

		description := "a non-ASCII character"
		if !release.LooksSecret(line.Key) {
			c, _ := utf8.DecodeRune(line.Text[offset:])
			description = fmt.Sprintf("the non-ASCII character %U", c)
		}
		r.atLine(n, line.First, line.Key, "%s contains %s", line.Key, description)
	}
}

// drivePath matches a drive letter that is followed by a single backslash, as in
// log.dirs=C:\kafka.
var drivePath = text.LazyRegexp(`[=:\s,][A-Za-z]:\\[^\\]`)

// singleBackslash matches an unescaped backslash before a name, as in C:/kafka\data. It does not
// match the escapes that Java writes in a path, such as \: and \u00E9.
var singleBackslash = text.LazyRegexp(`[^\\](\\\\)*\\[0-9A-Za-tv-z_]`)

// checkWindowsPath reports Windows paths whose backslashes Java reads as escapes.
func checkWindowsPath(n *node, r *Rule) {
	for _, line := range n.lines {
		if line.Comment || !bytes.Contains(line.Text, []byte(`\`)) || n.isOverridden(line.Key) {
			continue
		}

		// Other values have legitimate escapes, so only a drive letter shows that they are paths.
		losesBackslash := drivePath().Match(line.Text) || (isDataDirKey(line.Key) && singleBackslash().Match(line.Text))

		// The message quotes the value, so secrets are skipped.
		if losesBackslash && !release.LooksSecret(line.Key) {
			value, _ := n.props.Get(line.Key)
			r.atLine(n, line.First, line.Key, "Kafka drops the single backslashes in %s and reads the value as %q",
				line.Key, value)
		}
	}
}

// commentStart matches the start of what the author of a value meant as a comment, such as
// " # t" in "8 # threads".
var commentStart = text.LazyRegexp(`\s#+\s*\S`)

// inlineCommentIndex returns the offset of the space before an inline comment in value, or
// -1. A # between double quotes does not start a comment.
func inlineCommentIndex(value string) int {
	if !strings.Contains(value, "#") {
		return -1
	}

	match := commentStart().FindStringIndex(value)
	if match == nil {
		return -1
	}

	start := match[0]
	isInsideQuotes := strings.Count(value[:start], `"`)%2 != 0
	if isInsideQuotes {
		return -1
	}
	return start
}

// checkInlineComment reports comments after a value, which properties files do not support.
func checkInlineComment(n *node, r *Rule) {
	for _, e := range n.entries {
		start := inlineCommentIndex(e.Value)
		if start < 0 || e.KeyPos.IsZero() {
			continue
		}
		f := r.at(n, e.Key, "the inline # comment becomes part of the value of %s", e.Key).
			severityIf(n.isRejectedFor(e.Key), finding.Error)

		// Point at the comment, unless it is on another line or the user never sees this text.
		if pos := e.PositionAt(start + 1); pos.Line == f.Line && !n.src.isGenerated() {
			f.Column = pos.Column
		}
	}
}

// checkQuotedValue reports quotes around a value, which Java does not remove.
func checkQuotedValue(n *node, r *Rule) {
	for _, e := range n.entries {
		if value := java.Trim(e.Value); isQuoted(value) && !e.KeyPos.IsZero() {
			r.at(n, e.Key, "the quotes become part of the value of %s", e.Key).
				advise("Remove the quotes around the value of %s.", e.Key).
				severityIf(n.isRejectedFor(e.Key), finding.Error)
		}
	}
}

// isQuoted reports whether value is enclosed in one pair of single or double quotes.
func isQuoted(value string) bool {
	if len(value) < 2 {
		return false
	}

	quote := value[:1]
	return strings.ContainsAny(quote, `"'`) && strings.HasSuffix(value, quote) && strings.Count(value, quote) == 2
}
