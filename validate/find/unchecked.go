package find

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/filekind"
	"github.com/kraftctl/kraftctl/validate/packaging"
)

// UncheckedFile describes a file from which no node was checked. An empty reason stands for
// the usual reason of the kind.
func UncheckedFile(name string, kind *filekind.Kind, reason string) finding.Skipped {
	return finding.Skipped{
		File:    name,
		What:    name,
		Kind:    kind.Noun,
		Because: cmp.Or(reason, kind.Reason),

		IsOutOfScope: kind == filekind.Backup,
		IsCurable:    kind.IsCurable,
	}.WithFix(kind.FixFor(name))
}

// addUnchecked lists a file that was read, but from which no node was checked.
func (f *finder) addUnchecked(file *inputFile, kind *filekind.Kind, reason string) {
	skipped := UncheckedFile(file.name, kind, reason)
	if file.usesZooKeeper || filekind.UsesOnlyZooKeeper(file.text) {
		skipped.IsOutOfScope = true
	}

	// A script that edits a node's file hides what that node runs with, whatever the script's format.
	switch {
	case file.edited != "" && file.isOtherFormat:
		skipped.Because = "the file changes settings of " + file.edited + ", which was checked as it is stored"
		skipped.Fix = finding.Fixf("Make the same changes in a copy of %s, and pass the copy to 'kraftctl validate'.",
			file.edited)
	case file.isOtherFormat && kind == file.kind:
		skipped.IsOtherFormat = true
		skipped.IsOutOfScope = true
	}

	// The paths may select only some files of a chart, as in a job that checks the changed files.
	if chart, isMember := packaging.ChartOf(f.fsys, file.name); isMember {
		skipped = skipped.WithFix(uncheckedProject(chart).Fix)
		skipped.Project = chart.File
	}
	f.unchecked = append(f.unchecked, skipped)
}

// listUnchecked adds to f.NotChecked every file that configures a node but was neither checked
// nor reported. It runs last, so that no such file is skipped silently.
func (f *finder) listUnchecked(files []*inputFile) {
	for _, source := range f.Sources {
		f.cover(source.Path)
		for _, line := range source.Container.Lines {
			f.cover(line.File)
		}
	}

	for _, skipped := range slices.Concat(f.NotChecked, f.unchecked) {
		f.cover(skipped.File)
	}

	for _, file := range files {
		switch {
		case f.Covered[filepath.Clean(file.name)]:
			continue
		case file.kind != nil:
			f.addUnchecked(file, file.kind, "")
		case file.edited != "":
			file.isOtherFormat = true
			f.addUnchecked(file, kindOfEditor(file.name), "")
		case file.isTruncated:
			// Nobody writes a script or a template of that size, so the file does not fail the run.
			f.Notes = append(f.Notes,
				fmt.Sprintf("only the first %d MiB of %s were searched for nodes", fsx.MaxRead>>20, file.name))
		case file.named:
			f.Notes = append(f.Notes, "found no Kafka node in "+displayName(file.name))
		}
	}

	f.NotChecked = append(f.NotChecked, f.unchecked...)
}

// kindOfEditor returns the kind of a file whose only sign of a node is that it edits a node's file.
func kindOfEditor(name string) *filekind.Kind {
	if kind := filekind.ByName(name); kind != nil && kind != filekind.Config {
		return kind
	}
	return filekind.Script
}

// cover records that a file was checked or reported, possibly through another file, so that
// [finder.listUnchecked] does not list it.
func (f *finder) cover(name string) { f.Covered[filepath.Clean(name)] = true }

// These limits keep the entries of [GroupSkipped] short.
const (
	maxListedFiles       = 3
	maxListedFileReasons = 5 // files that are each listed with their own reason
	maxListedCommands    = 5 // files of one kind that are each listed with their own command
	MaxListedNodes       = 6 // nodes or settings of one file
)

// groupFiles returns one entry for the unchecked files that have the same kind and fix.
func groupFiles(files []finding.Skipped) []finding.Skipped {
	type groupKey struct{ kind, fix string }
	keyOf := func(s finding.Skipped) groupKey { return groupKey{kind: s.Kind, fix: s.Fix.Text} }

	var entries []finding.Skipped
	for _, group := range sliceutil.GroupBy(withFewFixes(files), keyOf) {
		entry := group[0]
		names := sliceutil.Map(group, func(s finding.Skipped) string { return displayName(s.File) })
		entry.What = text.Count(len(group), entry.Kind) + " (" + text.FirstFew(names, maxListedFiles) + ")"

		if slices.ContainsFunc(group, func(s finding.Skipped) bool { return s.Because != entry.Because }) {
			reasons := sliceutil.Map(group, func(s finding.Skipped) string { return s.File + " (" + s.Because + ")" })
			entry.Because = text.FirstFew(reasons, maxListedFileReasons)
		}
		entries = append(entries, entry)
	}
	return entries
}

// withFewFixes limits the number of different fixes for each kind of file, because a repository
// of examples can have dozens of charts or values files with a command each.
func withFewFixes(files []finding.Skipped) []finding.Skipped {
	shown := map[string][]string{} // the fixes by kind
	return sliceutil.Map(files, func(s finding.Skipped) finding.Skipped {
		switch {
		case len(s.Fix.Commands()) == 0 || slices.Contains(shown[s.Kind], s.Fix.Text):
		case len(shown[s.Kind]) < maxListedCommands:
			shown[s.Kind] = append(shown[s.Kind], s.Fix.Text)
		default:
			return s.WithFix(finding.Advice("To see the command for each file, pass --output json."))
		}
		return s
	})
}

// groupNodes returns the entries for the unchecked nodes and settings of files that were
// read: one for each reason and file, or one for a reason that many files share.
func groupNodes(skipped []finding.Skipped) []finding.Skipped {
	var entries []finding.Skipped
	for _, sameReason := range sliceutil.GroupBy(skipped, func(s finding.Skipped) string { return s.Because }) {
		byFile := sliceutil.GroupBy(sameReason, func(s finding.Skipped) string { return s.File })
		if len(byFile) > maxListedFiles {
			entry := sameReason[0]
			files := sliceutil.Map(byFile, func(group []finding.Skipped) string { return group[0].File })
			noun := cmp.Or(entry.Kind, "setting") // only unchecked settings have no Kind
			entry.What = text.Count(len(sameReason), noun) + " in " + text.FirstFew(files, maxListedFiles)
			entries = append(entries, entry)
			continue
		}

		for _, sameFile := range byFile {
			entry := sameFile[0]
			names := sliceutil.Map(sameFile, func(s finding.Skipped) string { return s.What })
			entry.What = text.FirstFew(names, MaxListedNodes) + " in " + displayName(entry.File)
			entries = append(entries, entry)
		}
	}
	return entries
}

// displayName returns the name of an input file for use in a message.
func displayName(file string) string {
	if file == Stdin {
		return "standard input"
	}
	return file
}

// GroupSkipped shortens a list of unchecked items for a terminal, by merging similar entries. The
// What of each result names its files.
func GroupSkipped(skipped []finding.Skipped) []finding.Skipped {
	// IsNode is true both for a whole file and for one node of a file that was read.
	isFile := func(s finding.Skipped) bool { return s.IsNode() && s.Kind != filekind.Node.Noun }
	return slices.Concat(groupNodes(sliceutil.Reject(skipped, isFile)), groupFiles(sliceutil.Filter(skipped, isFile)))
}
