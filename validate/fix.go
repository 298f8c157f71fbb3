package validate

import (
	"bytes"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
)

// Fix is one file as it would be after its findings were fixed automatically.
type Fix struct {
	*Source                    // the file as it is
	After    []byte            // its new text
	Findings []finding.Finding // those that are fixed
}

// Diff returns the change as a unified diff, with three lines of context. Values of secret keys are masked, so it is for
// reading, not for patching.
func (f *Fix) Diff() string {
	shown := func(text []byte) []byte { return []byte(strings.Join(maskedLines(text), "\n") + "\n") }
	_, changes, _ := bytes.Cut(diff.Diff(f.Path, shown(f.Text), f.Path, shown(f.After)), []byte("\n")) // without the names
	return string(changes)
}

// Fixes makes the edits of findings in the sources they are about. Of two edits of one entry the first is made; the other
// finding remains, and is found again. Findings in other formats than properties have no edits.
func Fixes(sources []Source, findings []finding.Finding) []Fix {
	edited := map[string][]finding.Finding{}
	for _, f := range findings {
		if f.Edit != nil {
			edited[f.File] = append(edited[f.File], f)
		}
	}
	var fixes []Fix
	for i := range sources {
		if fix := fixText(&sources[i], edited[sources[i].Path]); !bytes.Equal(fix.Text, fix.After) {
			fixes = append(fixes, fix)
		}
	}
	return fixes
}

func fixText(src *Source, findings []finding.Finding) Fix {
	fix := Fix{Source: src}
	lines := java.Lines(src.Text)
	edited := map[int][]byte{} // new texts of entries, by the index of their first line
	var added []byte
	for _, f := range findings {
		at := entryOf(lines, f)
		if _, done := edited[at]; done {
			continue
		}
		switch {
		case at >= 0:
			edited[at] = applyEdit(lines[at:], f.Edit)
		case f.Edit.Kind == finding.SetValue: // for a key the file lacks
			added = append(added, f.Edit.Key+"="+escapedValue(f.Edit.Text)+"\n"...)
		default:
			continue
		}
		fix.Findings = append(fix.Findings, f)
	}
	for _, l := range lines {
		if text, ok := edited[l.First-1]; !ok {
			fix.After = append(append(fix.After, l.Text...), l.End...)
		} else if !l.Continued {
			fix.After = append(fix.After, text...)
		}
	}
	if n := len(lines); n > 0 && len(lines[n-1].End) == 0 && len(added) > 0 {
		fix.After = append(fix.After, '\n')
	}
	fix.After = append(fix.After, added...)
	return fix
}

// entryOf returns the index of the line where the entry begins that a finding is about: the one at its line when that has the key, else the
// last one that has it; -1 when none has.
func entryOf(lines []java.Line, f finding.Finding) int {
	at := -1
	for i, l := range lines {
		if l.Key == f.Edit.Key && !l.Continued && !l.Comment && at+1 != f.Line {
			at = i
		}
	}
	return at
}

// applyEdit returns the text of an entry after an edit. The entry begins with the first of the lines.
func applyEdit(lines []java.Line, edit *finding.Edit) []byte {
	first, last := lines[0], 0
	for lines[last].Continues && last+1 < len(lines) {
		last++
	}
	head := first.Text[:len(first.Text)-len(first.Value())]
	key := bytes.Index(head, []byte(first.Key))
	switch edit.Kind {
	case finding.RenameKey:
		text := slices.Concat(first.Text[:key], []byte(java.EscapeKey(edit.Text, java.ToWriter)), first.Text[key+len(first.Key):], first.End)
		for _, l := range lines[1 : last+1] {
			text = append(append(text, l.Text...), l.End...)
		}
		return text
	case finding.SetValue:
		if len(head) == key+len(first.Key) {
			head = slices.Concat(head, []byte("="))
		}
		return slices.Concat(head, []byte(escapedValue(edit.Text)), lines[last].End)
	}
	return nil // deleted
}

// escapedValue writes a value so that Java reads it back; = and : need no escape there, and stay readable without.
func escapedValue(value string) string {
	return strings.NewReplacer(`\=`, "=", `\:`, ":", `\#`, "#", `\!`, "!").Replace(java.EscapeValue(value, java.ToWriter))
}
