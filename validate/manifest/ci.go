package manifest

// This file finds the Kafka containers that GitHub Actions and GitLab CI jobs start,
// either as services or with docker run.

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// maxJobs limits the jobs that are read from one file. YAML aliases make jobs cheap to write.
const maxJobs = 500

// readPipelines reads the GitHub Actions and GitLab CI files. Each job is a separate deployment.
func (t *tree) readPipelines(results []Result) {
	for i := range results {
		r := &results[i]
		if r.parsed == nil {
			continue
		}
		for _, doc := range r.parsed.docs {
			switch {
			case doc.get("apiVersion") != nil:
				// A Kubernetes resource is not a pipeline.
			case len(doc.pairs("jobs")) > maxJobs:
				r.Err = errTooLarge
			case len(doc.pairs("jobs")) > 0:
				for _, job := range doc.pairs("jobs") {
					t.readGitHubJob(r, doc, job)
				}
			case doc.text("runs", "using") == "composite":
				t.readGitHubSteps(r, "action", doc.list("runs", "steps"), nil)
			case isGitLab(r.File, doc):
				t.readGitLabPipeline(r, doc)
			}
		}
	}
}

// scriptIn returns the script in a YAML value.
func scriptIn(value *node, job string, env map[string]string) hostScript {
	script := hostScript{text: value.value, env: env, job: job, start: value.Place, isVerbatim: value.literal}
	if value.literal {
		script.start.Line++
	}

	// Jobs run in the root of the repository.
	root, _, isGitHub := strings.Cut(filepath.ToSlash(value.File), ".github/")
	script.dir = filepath.Dir(value.File)
	if isGitHub {
		script.dir = root
	}
	return script
}

var githubExpression = text.LazyRegexp(`(?s)\$\{\{.*?\}\}`)

// withoutExpressions replaces each ${{ … }} with a placeholder.
func withoutExpressions(value string) string {
	return githubExpression().ReplaceAllLiteralString(value, shell.Computed)
}

// githubEnv merges env mappings, of which the last wins.
func githubEnv(base map[string]string, mappings ...*node) map[string]string {
	env := map[string]string{}
	maps.Copy(env, base)
	for _, mapping := range mappings {
		for _, f := range mapping.pairs() {
			env[f.key.value] = withoutExpressions(f.value.value)
		}
	}
	return env
}

// readGitHubJob adds the Kafka nodes of a job's services, container and steps.
func (t *tree) readGitHubJob(r *Result, workflow *node, job field) {
	name := job.key.value
	env := githubEnv(nil, workflow.get("env"), job.value.get("env"))

	var services []service
	for _, f := range job.value.pairs("services") {
		if f.value.get("image") == nil {
			continue
		}
		s := service{container: t.githubContainer(f)}
		s.Network.Names = append(s.Network.Names, f.key.value)
		s.health.awaited = true // the job fails if a service does not become healthy
		services = append(services, s)
	}

	clients := clientsByHost(services)
	proxied := proxiedPorts(services)
	for _, s := range services {
		s.Network.Clients = s.selectClients(clients)
		s.Name = "service " + name + "." + s.title()
		s.Group = name
		s.Network.Proxied = proxied
		t.add(r, s.container)
	}

	t.readGitHubJobContainer(r, job, env)
	t.readGitHubSteps(r, name, job.value.list("steps"), env)
}

// githubContainer reads a service or the container of a job. The runner passes it to docker create.
func (t *tree) githubContainer(f field) container {
	run := &dockerRun{tree: t, call: shell.Call{ReadFile: func(string) string { return shell.Computed }}}
	if options := f.value.get("options"); options != nil {
		run.place = options.Place
		run.lastLine = options.Line + strings.Count(options.value, " ")
		if rest := run.parseOptions(splitCommand(withoutExpressions(options.value))); len(rest) > 0 {
			run.missing = "the options of the container cannot be determined"
		}
	}

	image := cmp.Or(f.value.get("image"), f.value)
	run.Name = "service " + f.key.value
	run.place = f.key.Place
	run.imagePlace = image.Place
	if reference := withoutExpressions(image.value); !isOpaque(reference) {
		run.Image = readable(reference)
	}

	if f.value.text("env") != "" {
		run.missing = "env is an expression"
	}
	for _, v := range f.value.pairs("env") {
		run.env.set(newSetting(v.key.value, withoutExpressions(v.value.value), v.key.Place))
	}
	for _, port := range f.value.list("ports") {
		run.Network.publish(withoutExpressions(port.value), port.Place)
	}
	for _, volume := range f.value.list("volumes") {
		run.applyOption("--volume", withoutExpressions(volume.value))
	}
	if entrypoint := f.value.text("entrypoint"); entrypoint != "" {
		run.entrypoint = []string{withoutExpressions(entrypoint)}
	}
	run.command = splitCommand(withoutExpressions(f.value.text("command")))
	return run.container
}

// readGitHubJobContainer adds the container of a job if a step starts Kafka in it. The runner
// replaces the image's entrypoint, so the container does not start Kafka by itself.
func (t *tree) readGitHubJobContainer(r *Result, job field, env map[string]string) {
	definition := job.value.field("container")
	if definition.key == nil {
		return
	}
	c := t.githubContainer(definition)
	f, known := familyOf(parseImage(c.Image), c.env)
	if !known {
		return
	}

	for _, step := range job.value.list("steps") {
		if !f.startedBy(step.text("run")) {
			continue
		}
		stepEnv := githubEnv(env, step.get("env"))
		for _, name := range slices.Sorted(maps.Keys(stepEnv)) {
			c.env.set(newSetting(name, stepEnv[name], step.Place))
		}
		c.Name = "container " + job.key.value
		c.Group = job.key.value
		c.entrypoint = []string{"bash", "-c", withoutExpressions(step.text("run"))}
		t.add(r, c)
		return
	}
}

// readGitHubSteps adds the Kafka nodes that the steps of a job start with docker run.
func (t *tree) readGitHubSteps(r *Result, job string, steps []*node, env map[string]string) {
	for _, step := range steps {
		program, _, _ := strings.Cut(step.text("shell"), " ")
		usesPOSIXShell := program == "" || shellName().MatchString(program)
		if !usesPOSIXShell || !runCommand().MatchString(step.text("run")) {
			if roleVariable().MatchString(step.text("run")) {
				r.leaveOut(fmt.Sprintf("the step on line %d", step.Line),
					"the step does not start Kafka with docker run in a POSIX shell")
			}
			continue
		}
		script := scriptIn(step.get("run"), job, githubEnv(env, step.get("env")))
		script.text = withoutExpressions(script.text)
		script.dir = filepath.Join(script.dir, step.text("working-directory"))
		t.readDockerRuns(r, script)
	}
}

// isGitLab recognizes a pipeline by its name, or by a job with a script, since included
// files can have any name.
func isGitLab(file string, doc *node) bool {
	return strings.Contains(file, "gitlab-ci") || slices.ContainsFunc(doc.pairs(), func(f field) bool {
		return f.value.get("script") != nil
	})
}

// gitlabKeywords are the top-level keys that are not jobs.
var gitlabKeywords = []string{
	"after_script", "before_script", "cache", "default", "image", "include", "services", "spec", "stages",
	"variables", "workflow",
}

// gitlabJob is a job with everything that it inherits.
type gitlabJob struct {
	name string
	// layers are the defaults, the jobs that it extends, and the job itself. The last wins.
	layers []*node
	// missing explains why the job may have more variables.
	missing string
}

// readGitLabPipeline adds the Kafka nodes of all jobs in a GitLab CI file.
func (t *tree) readGitLabPipeline(r *Result, doc *node) {
	if len(doc.pairs()) > maxJobs {
		r.Err = errTooLarge
		return
	}

	// Jobs often share their services and scripts, which are then checked only once.
	seen := map[string]bool{}
	for _, f := range doc.pairs() {
		name := f.key.value
		if f.value.kind != yaml.MappingNode || strings.HasPrefix(name, ".") || slices.Contains(gitlabKeywords, name) {
			continue
		}
		job := gitlabJob{name: name, layers: []*node{doc, doc.get("default")}}
		job.extend(doc, f.value, 0)
		if f.value.get("inherit") != nil {
			job.missing = "the job uses inherit"
		}
		t.readGitLabServices(r, job, seen)
		t.readGitLabScripts(r, job, seen)
	}

	if len(r.Nodes)+len(r.LeftOut) == 0 && roleVariable().Match(r.Data) {
		r.leaveOut("the pipeline", "no job in this file starts a Kafka service")
	}
}

// extend appends the jobs that definition extends, and then definition itself, to the
// layers. The depth counts the extends that led to definition.
func (j *gitlabJob) extend(doc, definition *node, depth int) {
	const maxLayers = 100
	if definition == nil || depth > maxDepth || len(j.layers) > maxLayers {
		j.missing = "the job extends a job that is not defined in this file"
		return
	}
	for _, parent := range definition.texts("extends") {
		j.extend(doc, doc.get(parent), depth+1)
	}
	j.layers = append(j.layers, definition)
}

// list returns the elements of a keyword. Lists replace each other, and may be nested.
func (j *gitlabJob) list(keyword string) []*node {
	var items []*node
	for _, layer := range j.layers {
		if layer.get(keyword) != nil {
			items = layer.list(keyword)
		}
	}
	var flat []*node
	for _, item := range items {
		flat = append(flat, item.list()...)
	}
	return flat
}

// gitlabReference matches a variable, an escaped dollar sign, or a $[[ ... ]] expression.
var gitlabReference = text.LazyRegexp(`\$\$|\$\w+|\$\{\w+\}|\$\[\[.*?\]\]`)

// expandGitLab replaces references. A variable that the file does not define may be set in the project.
func expandGitLab(value string, env settings) string {
	return gitlabReference().ReplaceAllStringFunc(value, func(reference string) string {
		if reference == "$$" {
			return "$"
		}
		v := env.get(strings.Trim(reference, "${}"))
		if v.name == "" || strings.Contains(v.value, "$") || len(v.value)*len(value) > maxSize {
			return shell.Undefined
		}
		return v.value
	})
}

// variables returns the variables of the job and of a service, before expansion.
func (j *gitlabJob) variables(service *node) settings {
	var env settings
	for _, layer := range append(slices.Clip(j.layers), service) {
		for _, f := range layer.pairs("variables") {
			value := cmp.Or(f.value.text("value"), f.value.value)
			if f.value.kind == yaml.SequenceNode { // !reference
				value = shell.Undefined
			}
			env.set(setting{name: f.key.value, value: value, place: f.key.Place})
		}
	}
	return env
}

// readGitLabServices adds the Kafka nodes among a job's services. It skips the services
// that seen records for earlier jobs, and records the others.
func (t *tree) readGitLabServices(r *Result, job gitlabJob, seen map[string]bool) {
	for _, definition := range job.list("services") {
		// Expanding the variables of a service counts toward the work limit of the file.
		r.scriptWork += maxVariables * 100
		if r.scriptWork > maxScriptWork*4 {
			r.Err = errTooLarge
			return
		}

		env := job.variables(definition)
		image := cmp.Or(definition.get("name"), definition)
		c := container{place: definition.Place, imagePlace: image.Place, missing: job.missing}
		c.Image = readable(expandGitLab(image.value, env))

		// Every service gets the job's variables, so those do not make it a Kafka node.
		name := path.Base(parseImage(c.Image).name)
		_, known := familyOf(parseImage(c.Image), nil)
		hasOwnRoles := slices.ContainsFunc(definition.pairs("variables"), func(f field) bool {
			return roleVariable().MatchString(f.key.value)
		})
		if !known && !hasOwnRoles && !strings.HasSuffix(name, "kafka") {
			continue
		}

		identity := fmt.Sprint(c.Image, definition.texts("alias"), definition.texts("command"), job.missing)
		for _, v := range env {
			c.env.set(newSetting(v.name, expandGitLab(v.value, env), v.place))
			if strings.HasPrefix(v.name, "KAFKA_") || v.name == "CLUSTER_ID" {
				identity += "\n" + v.name + "=" + c.env.value(v.name)
			}
		}
		// The services of a cluster stay together, even if another job has one of them too.
		identity += fmt.Sprint(job.list("services")[0].Line, definition.Line, definition.Column)
		if seen[identity] {
			continue
		}
		seen[identity] = true

		hasRoles := slices.ContainsFunc(env, func(v setting) bool { return roleVariable().MatchString(v.name) })
		if job.layers[0].get("include") != nil {
			// A variable that the image requires is then not certainly missing.
			c.scripted = true
			if !hasRoles {
				c.missing = cmp.Or(c.missing, "an included file may define more variables")
			}
		}
		c.Name = "service " + job.name + "." + cmp.Or(definition.text("alias"), name)
		c.Group = job.name
		c.entrypoint = definition.texts("entrypoint")
		c.command = definition.texts("command")
		c.Network.Host = true // with the Kubernetes executor, all containers of a job share one network
		t.add(r, c)
	}
}

// readGitLabScripts reads before_script and script, which run in one shell.
func (t *tree) readGitLabScripts(r *Result, job gitlabJob, seen map[string]bool) {
	commands := slices.Concat(job.list("before_script"), job.list("script"))
	first := slices.IndexFunc(commands, func(n *node) bool { return runCommand().MatchString(n.value) })
	if first < 0 {
		return
	}

	variables := job.variables(nil)
	env := map[string]string{}
	for _, v := range variables {
		env[v.name] = expandGitLab(v.value, variables)
	}
	script := scriptIn(commands[first], job.name, env)
	script.text = strings.Join(text.FormatEach(commands, func(n *node) string { return n.value }), "\n")
	script.isVerbatim = false
	if identity := fmt.Sprint(script.text, env); !seen[identity] {
		seen[identity] = true
		t.readDockerRuns(r, script)
	}
}
