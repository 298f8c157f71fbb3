package validate

import (
	"bytes"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Fix is the result of applying automatic fixes to one file.
type Fix struct {
	*Source                    // the original file
	After    []byte            // the edited text
	Findings []finding.Finding // the findings that the edits fix
}

// Diff returns the change as a unified diff. Secret values are masked, so the diff is for
// reading and cannot be applied as a patch.
func (f *Fix) Diff() string {
	mask := func(content []byte) []byte { return []byte(strings.Join(redactLines(content), "\n") + "\n") }
	name := text.Escape(f.Path)
	unified := diff.Diff(name, mask(f.Text), name, mask(f.After))
	_, changes, _ := bytes.Cut(unified, []byte("\n")) // drop the "diff OLD NEW" line
	return string(changes)
}

// Fixes applies the edits of findings, and returns the sources that change. If several
// findings edit the same entry, only the first is fixed. Only properties files have edits.
func Fixes(sources []Source, findings []finding.Finding) []Fix {
	fixable := map[string][]finding.Finding{}
	for _, f := range findings {
		if f.Edit != nil {
			fixable[f.File] = append(fixable[f.File], f)
		}
	}

	var fixes []Fix
	for i := range sources {
		fix := fixText(&sources[i], fixable[sources[i].Path])
		if !bytes.Equal(fix.Text, fix.After) {
			fixes = append(fixes, fix)
		}
	}
	return fixes
}

// fixText applies the edits of findings, all of which belong to src.
func fixText(src *Source, findings []finding.Finding) Fix {
	lines := java.Lines(src.Text)

	var fixed []finding.Finding
	var added []byte           // the lines for keys that the file lacks
	edited := map[int][]byte{} // the new text of each entry, by the number of its first line
	for _, f := range findings {
		start, exists := findEntry(lines, f)
		if !exists {
			// A missing key can be added, but there is nothing to rename or delete.
			if f.Edit.Kind == finding.SetValue {
				added = append(added, f.Edit.Key+"="+escapedValue(f.Edit.Text)+"\n"...)
				fixed = append(fixed, f)
			}
			continue
		}

		lineNumber := lines[start].First
		if _, isEdited := edited[lineNumber]; !isEdited {
			edited[lineNumber] = applyEdit(firstEntry(lines[start:]), f.Edit)
			fixed = append(fixed, f)
		}
	}

	after := replaceEntries(lines, edited)
	lacksFinalNewline := len(lines) > 0 && len(lines[len(lines)-1].End) == 0
	if lacksFinalNewline && len(added) > 0 {
		after = append(after, '\n')
	}
	return Fix{Source: src, After: append(after, added...), Findings: fixed}
}

// findEntry returns the index of the first line of the entry that f edits, and reports
// whether the key exists. Of duplicate keys, it prefers the one on the finding's line, and
// otherwise the last.
func findEntry(lines []java.Line, f finding.Finding) (index int, exists bool) {
	if f.Line == 0 {
		return 0, false // the finding has no place in the file
	}

	for i, line := range lines {
		startsEntry := !line.Continued && !line.Comment
		if !startsEntry || line.Key != f.Edit.Key {
			continue
		}
		if line.First == f.Line {
			return i, true
		}
		index = i
		exists = true
	}
	return index, exists
}

// replaceEntries joins lines into a file, with new text in place of the edited entries.
// edited is keyed by the number of an entry's first line.
func replaceEntries(lines []java.Line, edited map[int][]byte) []byte {
	var text []byte
	for _, line := range lines {
		replacement, isEdited := edited[line.First]
		if !isEdited {
			text = append(text, line.Text...)
			text = append(text, line.End...)
		} else if !line.Continued { // the replacement also covers the continuation lines
			text = append(text, replacement...)
		}
	}
	return text
}

// firstEntry returns lines[0] and its continuation lines.
func firstEntry(lines []java.Line) []java.Line {
	for i, line := range lines {
		if !line.Continues {
			return lines[:i+1]
		}
	}
	return lines
}

// applyEdit returns the edited text of the entry that consists of lines. It preserves the
// indentation, the separator and the line ending.
func applyEdit(lines []java.Line, edit *finding.Edit) []byte {
	first := lines[0]
	beforeValue := first.Text[:len(first.Text)-len(first.Value())]
	keyStart := bytes.Index(beforeValue, []byte(first.Key))
	keyEnd := keyStart + len(first.Key)

	switch edit.Kind {
	case finding.RenameKey:
		newKey := []byte(java.EscapeKey(edit.Text, java.ToWriter))
		entry := slices.Concat(first.Text[:keyStart], newKey, first.Text[keyEnd:], first.End)
		for _, line := range lines[1:] {
			entry = append(entry, line.Text...)
			entry = append(entry, line.End...)
		}
		return entry
	case finding.SetValue:
		value := escapedValue(edit.Text)
		if len(beforeValue) == keyEnd { // the entry has no separator
			value = "=" + value
		}
		last := lines[len(lines)-1]
		return slices.Concat(beforeValue, []byte(value), last.End)
	default: // finding.DeleteKey
		return nil
	}
}

// escapedValue escapes a value for a properties file. The characters =, :, # and ! need no
// escape in a value, and are more readable without one.
func escapedValue(value string) string {
	unescape := strings.NewReplacer(`\=`, "=", `\:`, ":", `\#`, "#", `\!`, "!")
	return unescape.Replace(java.EscapeValue(value, java.ToWriter))
}
