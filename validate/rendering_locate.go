package validate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/render"
)

// This file maps the findings in the output of Helm and Kustomize back to the files that the
// user maintains.

// voterUnreachableSlug names the rule that reports voter addresses that do not resolve.
const voterUnreachableSlug = "voter-unreachable"

// locateRendered moves the findings in rendered manifests to the source files. A fault in a
// base is reported once, however many overlays use that base.
func (r *Report) locateRendered(sources []Source) {
	outputs := map[string]*render.Output{} // by the file name that findings refer to
	for _, source := range sources {
		if source.Rendered != nil {
			outputs[source.Rendered.File] = source.Rendered
		}
	}

	if len(outputs) == 0 {
		return
	}

	var located []finding.Finding
	indexOf := map[string]int{} // the index in located, by the text of a finding
	for _, f := range r.Findings {
		for i, related := range f.Related {
			if output := outputs[related.File]; output != nil {
				f.Related[i].Place, _ = output.Locate(related.Place) // only the finding shows its origin
			}
		}

		output := outputs[f.File]
		if output == nil {
			located = append(located, f)
			continue
		}

		origin := locateFinding(&f, output)
		i, isDuplicate := indexOf[f.String()]
		if !isDuplicate {
			indexOf[f.String()] = len(located)
			f.Evidence = append(f.Evidence, origin)
			located = append(located, f)
		} else if !slices.Contains(located[i].Evidence, origin) {
			located[i].Evidence = append(located[i].Evidence, origin)
		}
	}

	slices.SortStableFunc(located, func(a, b finding.Finding) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})

	r.Findings = located
}

// locateFinding moves f to its source, and returns a line of evidence about its origin.
func locateFinding(f *finding.Finding, output *render.Output) string {
	rendered := f.Place

	// A chart is rendered with an assumed release name and namespace. A hard-coded host name
	// that does not resolve with those may still be correct for the real ones.
	isVoterError := f.Rule == voterUnreachableSlug && f.Severity == finding.Error
	usesReleaseName := strings.Contains(output.Line(rendered.Line), render.ReleaseName)
	if output.Tool == render.Helm && isVoterError && !usesReleaseName {
		f.Severity = finding.Warning
		f.Evidence = append(f.Evidence,
			`assuming the release name "`+render.ReleaseName+`" and the namespace "default"`)
	}

	source, producer := output.Locate(rendered)
	f.Place = source
	origin := "rendered from " + producer
	if excerpt := strings.TrimSpace(rendered.Excerpt); source.Excerpt == "" && excerpt != "" {
		const maxExcerptLength = 100
		origin += " as: " + text.Truncate(excerpt, maxExcerptLength)
	}
	return origin
}

// addRenderedComments adds the ignore comments in the source files of charts and overlays.
func addRenderedComments(comments map[string][]Ignore, sources []Source) {
	seen := map[*render.Output]bool{}
	for _, source := range sources {
		if source.Rendered == nil || seen[source.Rendered] {
			continue
		}
		seen[source.Rendered] = true
		for _, file := range slices.Concat(source.Rendered.Files, source.Rendered.Values) {
			comments[file.Name] = ignoresIn(file.Data, yamlSyntax)
		}
	}
}
