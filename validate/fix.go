package validate

import (
	"bytes"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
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
	mask := func(content []byte) []byte { return []byte(strings.Join(maskedLines(content), "\n") + "\n") }
	unified := diff.Diff(f.Path, mask(f.Text), f.Path, mask(f.After))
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
	fix := Fix{Source: src}
	lines := java.Lines(src.Text)
	edited := map[int][]byte{} // the new text of each entry, by the index of its first line
	var added []byte           // the lines for keys that the file lacks
	for _, f := range findings {
		start := entryOf(lines, f)
		if _, done := edited[start]; done {
			continue
		}
		switch {
		case start >= 0:
			edited[start] = applyEdit(lines[start:], f.Edit)
		case f.Edit.Kind == finding.SetValue:
			added = append(added, f.Edit.Key+"="+escapedValue(f.Edit.Text)+"\n"...)
		default:
			continue
		}
		fix.Findings = append(fix.Findings, f)
	}

	for _, line := range lines {
		replacement, isEdited := edited[line.First-1]
		if !isEdited {
			fix.After = append(fix.After, line.Text...)
			fix.After = append(fix.After, line.End...)
		} else if !line.Continued {
			fix.After = append(fix.After, replacement...)
		}
	}

	lacksFinalNewline := len(lines) > 0 && len(lines[len(lines)-1].End) == 0
	if lacksFinalNewline && len(added) > 0 {
		fix.After = append(fix.After, '\n')
	}

	fix.After = append(fix.After, added...)
	return fix
}

// entryOf returns the index of the first line of the entry that f edits, or -1 if the key
// is missing. Of duplicate keys, it prefers the one on the finding's line, and otherwise
// the last.
func entryOf(lines []java.Line, f finding.Finding) int {
	at := -1
	for i, l := range lines {
		if l.Key == f.Edit.Key && !l.Continued && !l.Comment && at+1 != f.Line {
			at = i
		}
	}
	return at
}

// applyEdit returns the edited text of the entry that starts at lines[0].
func applyEdit(lines []java.Line, edit *finding.Edit) []byte {
	first := lines[0]
	last := 0
	for lines[last].Continues && last+1 < len(lines) {
		last++
	}

	// The head holds the indentation, the key and the separator, which are preserved.
	head := first.Text[:len(first.Text)-len(first.Value())]
	keyStart := bytes.Index(head, []byte(first.Key))
	keyEnd := keyStart + len(first.Key)

	switch edit.Kind {
	case finding.RenameKey:
		newKey := []byte(java.EscapeKey(edit.Text, java.ToWriter))
		entry := slices.Concat(first.Text[:keyStart], newKey, first.Text[keyEnd:], first.End)
		for _, line := range lines[1 : last+1] {
			entry = append(entry, line.Text...)
			entry = append(entry, line.End...)
		}
		return entry
	case finding.SetValue:
		if len(head) == keyEnd { // the entry has no separator
			head = slices.Concat(head, []byte("="))
		}
		return slices.Concat(head, []byte(escapedValue(edit.Text)), lines[last].End)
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
