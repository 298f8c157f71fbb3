package validate

// This file passes both versions of a configuration to package changes, and reports the result.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/filekind"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/internal/changes"
	"github.com/kraftctl/kraftctl/validate/model"
)

// oldValueMark precedes the old value in the ignore comment that accepts a change.
const oldValueMark = "was="

// addChanges compares nodes with opts.Base, and adds the changes and the nodes' own findings to
// the report. The comparison comes first, because it can correct the fixes of those findings.
func (r *Report) addChanges(nodes []*model.Node, opts Options) {
	base := opts.Base
	baseOpts := Options{
		Release:    opts.Release,
		Reading:    opts.Reading,
		Metas:      base.Metas,
		OneCluster: opts.OneCluster,
		Partial:    opts.Partial || base.Partial,
	}
	oldNodes := readNodes(base.Sources, baseOpts)
	oldComments := commentsIn(textsOf(base.Sources, nil), base.Sources)
	for _, old := range oldNodes {
		file := old.DefiningFile()
		old.IsIgnored = ignoresEveryRule(base.CurrentName(file), oldComments[file], opts.Settings)
	}

	unread := sliceutil.Filter(opts.NotChecked, finding.Skipped.IsNode)
	for _, file := range r.Files {
		if file.Error != "" {
			unread = append(unread, find.UncheckedFile(file.Path, filekind.Unreadable, file.Error))
		}
	}

	result := changes.Review(changes.Input{
		Base:        base,
		Before:      oldNodes,
		After:       nodes,
		BaseOptions: baseOpts.modelOptions(),
		Unread:      unread,
		Partial:     opts.Partial,
		HadError:    newBaseErrorSearch(oldComments, baseOpts, opts),
		OldVersion:  versionIn(base.OldSettings),
		NewVersion:  versionIn(base.NewSettings),
	})

	r.oldValues = map[changeID]string{}
	maskValues := newValueMasker(slices.Concat(nodes, oldNodes))
	maskAll := func(s string) string { return release.HideSecrets(maskValues(s)) }
	for _, change := range result.Changes {
		f := finishChange(change, opts.Settings, maskAll)
		r.Findings = append(r.Findings, f)
		r.oldValues[changeIDOf(&f)] = maskAll(change.OldValue)
	}

	note := fmt.Sprintf("compared %d of %s with the base", result.Compared, text.Count(len(nodes), "node"))
	r.Notes = append(r.Notes, note)
	if base.Hint != "" {
		r.Notes = append(r.Notes, base.Hint)
	}
	r.NotChecked = append(r.NotChecked, WithoutIgnored(result.NotChecked, opts.Settings)...)
	r.Findings = append(collectFindings(nodes), r.Findings...)
	slices.SortStableFunc(r.Findings, func(a, b finding.Finding) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
}

// versionIn returns the kafka-version of a settings file.
func versionIn(f find.SettingsFile) changes.Version {
	settings, err := ParseSettings(f.Text)
	if err != nil {
		return changes.Version{}
	}
	parsed, err := release.Parse(settings.KafkaVersion)
	if err != nil {
		return changes.Version{}
	}

	lines := strings.Split(string(f.Text), "\n")
	i := max(0, slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "kafka-version") }))
	place := finding.Place{File: f.Name, Line: i + 1, Column: 1, Excerpt: lines[i]}
	return changes.Version{Release: &parsed, Place: place}
}

// finishChange returns the finding for a change. Its fix ends with the way to accept the change.
func finishChange(change changes.Change, settings *Settings, maskAll func(string) string) finding.Finding {
	first := change.Drafts[0]
	if change.IsFileGone {
		first.Fix = first.Fix.Thenf(
			"To accept this change, add this entry to the ignore list in %s: {rule: %s, reason: %q}",
			settings.FileName(), first.Rule, oldValueMark+change.OldValue)
	} else {
		first.Fix = first.Fix.Thenf("To accept this change, add this comment to the file: # %s %s %s%s",
			ignoreMark, first.Rule, oldValueMark, change.OldValue)
	}

	f := finishDraft(first, maskAll)
	f.NodeNames = nodeNames(change.Drafts)
	return f
}

// changeID identifies the finding about a change within a report.
type changeID struct {
	file    string
	line    int
	message string
}

func changeIDOf(f *finding.Finding) changeID {
	return changeID{file: f.File, line: f.Line, message: f.Message}
}

// isChange reports whether a finding is about a difference from the base.
func (r *Report) isChange(f *finding.Finding) bool {
	_, exists := r.oldValues[changeIDOf(f)]
	return exists
}

// oldValue returns the value that the reason of an ignore names, or "" if it names none.
func (i Ignore) oldValue() string {
	word, _, _ := strings.Cut(i.Reason, " ")
	if value, isMarked := strings.CutPrefix(word, oldValueMark); isMarked {
		return value
	}
	return ""
}
