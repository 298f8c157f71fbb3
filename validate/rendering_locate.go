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
// Kustomize base is reported once, however many overlays use that base.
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
		locateRelated(f.Related, outputs)

		output := outputs[f.File]
		if output == nil {
			located = append(located, f)
			continue
		}

		softenHardCodedVoter(&f, output)
		origin := locateFinding(&f, output)

		// Duplicates are merged into the first finding, which lists all their origins.
		key := f.String()
		if i, isDuplicate := indexOf[key]; isDuplicate {
			located[i].NodeNames = sortedSet(slices.Concat(located[i].NodeNames, f.NodeNames))
			if !slices.Contains(located[i].Evidence, origin) {
				located[i].Evidence = append(located[i].Evidence, origin)
			}
			continue
		}
		indexOf[key] = len(located)
		f.Evidence = append(f.Evidence, origin)
		located = append(located, f)
	}

	slices.SortStableFunc(located, func(a, b finding.Finding) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})

	r.Findings = located
}

// locateRelated moves the related places that are in one of outputs to their source files.
func locateRelated(related []finding.Related, outputs map[string]*render.Output) {
	for i := range related {
		if output := outputs[related[i].File]; output != nil {
			related[i].Place, _ = output.Locate(related[i].Place) // only findings show their origin
		}
	}
}

// softenHardCodedVoter makes an unreachable voter in a Helm chart a warning if its host name
// is hard-coded. A chart is rendered with an assumed release name and namespace, and the host
// name may be correct for the real ones. f must still point to the rendered output.
func softenHardCodedVoter(f *finding.Finding, output *render.Output) {
	isVoterError := f.Rule == voterUnreachableSlug && f.Severity == finding.Error
	usesReleaseName := strings.Contains(output.Line(f.Line), render.ReleaseName)
	if output.Tool == render.Helm && isVoterError && !usesReleaseName {
		f.Severity = finding.Warning
		f.Evidence = append(f.Evidence,
			`this finding assumes the Helm release name "`+render.ReleaseName+`" and the namespace "default"`)
	}
}

// locateFinding moves f to its source, and returns a line of evidence about its origin.
func locateFinding(f *finding.Finding, output *render.Output) string {
	rendered := f.Place
	source, producer := output.Locate(rendered)
	f.Place = source

	// If there is no source line to show, quote the rendered line instead.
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
