package validate

import (
	"cmp"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/filekind"
	"github.com/kraftctl/kraftctl/validate/manifest"
	"github.com/kraftctl/kraftctl/validate/render"
)

// A Renderer turns Helm charts and Kustomize overlays into manifests.
type Renderer struct {
	Disk   render.Disk
	Values []string // the paths of the values files for every chart
	// Run runs the tool and returns its output. The error must not contain secrets.
	Run func(*render.Job) ([]byte, error)
}

func (r *Renderer) render(project render.Project, roots []string) (*render.Output, error) {
	job, err := render.Prepare(r.Disk, project, r.Values, roots)
	if err != nil {
		return nil, err
	}

	stdout, err := r.Run(job)
	if err != nil {
		return nil, err
	}
	return render.NewOutput(job, stdout)
}

// readProjects renders the charts and overlays among the found files, or lists them as not
// checked if renderer is nil. It marks the files that need no further check as consumed.
func (f *finder) readProjects(renderer *Renderer) {
	names := sliceutil.Filter(slices.AppendSeq(slices.Clone(f.candidates), maps.Keys(f.named)), manifest.IsYAML)
	slices.Sort(names)
	names = slices.Compact(names)
	projects := render.Discover(f.fsys, names)

	unrendered := map[render.Tool][]render.Project{}
	for _, project := range projects {
		isRendered := renderer != nil && f.renderProject(renderer, project)
		if renderer == nil && !project.Plain {
			unrendered[project.Tool] = append(unrendered[project.Tool], project)
		}
		f.dropMembers(project, isRendered)
		if isRendered || !project.Plain {
			f.coverProject(project)
		}
	}

	for _, tool := range sliceutil.SortedKeys(unrendered) {
		f.listUnrendered(unrendered[tool])
	}

	hasChart := slices.ContainsFunc(projects, func(p render.Project) bool { return p.Tool == render.Helm })
	if renderer != nil && hasChart {
		for _, name := range renderer.Values {
			f.consumed[path.Clean(name)] = true
		}
	} else if renderer != nil && len(renderer.Values) > 0 {
		f.Notes = append(f.Notes, "--values was ignored, because no Helm chart for Kafka was found")
	}
}

// dropMembers marks the inputs of a project as consumed. If the project was not rendered,
// its complete manifests are kept, because they can still be checked as they are.
func (f *finder) dropMembers(project render.Project, isRendered bool) {
	for _, name := range project.Members {
		isManifest := project.Tool == render.Kustomize
		if !isRendered && !isManifest && strings.Contains("/"+name, "/templates/") {
			data, err := f.fsys.ReadFile(name)
			isManifest = err != nil || !strings.Contains(string(data), "{{")
		}
		needsOwnCheck := isManifest || f.named[name] != nil
		if isRendered || !needsOwnCheck {
			f.consumed[name] = true
		}
	}
}

// coverProject keeps the files of a project out of the list of unchecked files, because the
// project is checked or listed as a whole.
func (f *finder) coverProject(project render.Project) {
	for _, name := range project.Members {
		f.cover(name)
	}

	if project.Tool != render.Helm {
		return
	}

	for _, dir := range []string{"templates", "charts", "files"} {
		prefix := path.Join(project.Dir(), dir) + "/"
		i, _ := slices.BinarySearch(f.candidates, prefix)
		for ; i < len(f.candidates) && strings.HasPrefix(f.candidates[i], prefix); i++ {
			f.cover(f.candidates[i])
		}
	}
}

// listUnrendered lists projects of the same kind, with one command that renders them all.
func (f *finder) listUnrendered(projects []render.Project) {
	targets := text.FormatEach(projects, render.Project.Dir)
	if len(targets) > 3 {
		targets = slices.Compact(slices.Clone(f.roots))
	}

	fix := "Run: kraftctl validate --render " + strings.Join(text.FormatEach(targets, render.Argument), " ")
	for _, project := range projects {
		f.listProject(project, "rendering is not enabled", fix)
	}
}

// renderProject adds the nodes of a project, and reports whether it could be rendered.
func (f *finder) renderProject(renderer *Renderer, project render.Project) bool {
	what := project.Noun() + " " + project.Dir()
	command := project.Command(renderer.Values) + " | kraftctl validate -"

	output, err := renderer.render(project, f.roots)
	var result manifest.Result
	if err == nil {
		// Each project is read alone, because overlays have resources with the same names.
		files := []manifest.File{{Name: project.File, Data: output.Manifests}}
		result = manifest.Read(files, manifest.Surroundings{})[0]
		if result.Err != nil || result.Template {
			err = errors.New("the rendered manifests cannot be read")
		}
	}

	if err != nil {
		next := "if you trust its files, run: " + command
		if problem, ok := errors.AsType[*render.Problem](err); ok {
			next = cmp.Or(problem.Next, next)
		}
		f.listProject(project, err.Error(), strings.ToUpper(next[:1])+next[1:])
		return false
	}

	if len(result.Nodes)+len(result.LeftOut) == 0 {
		fix := filekind.Node.Fix
		if project.Tool == render.Helm {
			fix = "If a value enables Kafka, pass --values FILE."
		}
		f.listProject(project, "the rendered manifests have no Kafka node that kraftctl can read", fix)
	}

	first := len(f.Sources)
	f.addNodes(result)
	for i := first; i < len(f.Sources); i++ {
		f.Sources[i].Rendered = output
	}

	if project.Tool == render.Helm && len(renderer.Values) == 0 {
		f.Notes = append(f.Notes, "rendered "+what+" with its default values; pass --values FILE to use other values")
	}
	return true
}

// listProject lists a chart or overlay as not checked.
func (f *finder) listProject(project render.Project, because, fix string) {
	f.NotChecked = append(f.NotChecked, finding.Skipped{
		File:    project.File,
		What:    project.Noun() + " " + project.Dir(),
		Kind:    project.Noun(),
		Because: because,
		Fix:     fix,
	})
}

// locateRendered moves the findings in rendered manifests to the source files. A fault in a
// base is reported once, however many overlays use that base.
func (r *Report) locateRendered(sources []Source) {
	outputs := map[string]*render.Output{}
	for _, source := range sources {
		if source.Rendered != nil {
			outputs[source.Rendered.File] = source.Rendered
		}
	}

	if len(outputs) == 0 {
		return
	}

	var located []finding.Finding
	seen := map[string]int{} // indexes in located
	for _, f := range r.Findings {
		for i := range f.Related {
			if output := outputs[f.Related[i].File]; output != nil {
				f.Related[i].Place, _ = output.Locate(f.Related[i].Place)
			}
		}
		output := outputs[f.File]
		if output == nil {
			located = append(located, f)
			continue
		}

		origin := locateFinding(&f, output)
		if first, ok := seen[f.String()]; ok {
			if !slices.Contains(located[first].Evidence, origin) {
				located[first].Evidence = append(located[first].Evidence, origin)
			}
			continue
		}
		seen[f.String()] = len(located)
		f.Evidence = append(f.Evidence, origin)
		located = append(located, f)
	}

	slices.SortStableFunc(located, func(a, b finding.Finding) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})

	r.Findings = located
}

// locateFinding moves f to its source, and returns a line of evidence about its origin.
func locateFinding(f *finding.Finding, output *render.Output) string {
	rendered := f.Place

	// Host names that are written out may be correct for the real release name and namespace.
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
		origin += " as: " + text.Truncate(excerpt, 100)
	}
	return origin
}

const voterUnreachableSlug = "voter-unreachable"

// addRenderedComments adds the ignore comments in the source files of charts and overlays.
func addRenderedComments(comments map[string][]Ignore, sources []Source) {
	seen := map[*render.Output]bool{}
	for _, source := range sources {
		if source.Rendered == nil || seen[source.Rendered] {
			continue
		}
		seen[source.Rendered] = true
		for _, file := range slices.Concat(source.Rendered.Files, source.Rendered.Values) {
			comments[file.Name] = ignoresIn(file.Data, true)
		}
	}
}
