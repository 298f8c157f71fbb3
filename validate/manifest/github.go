package manifest

// This file finds the Kafka containers that the jobs of GitHub Actions start.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// githubExpression matches an expression such as ${{ matrix.version }}.
var githubExpression = text.LazyRegexp(`(?s)\$\{\{.*?\}\}`)

// roleVariable matches the variables that set process.roles.
var roleVariable = text.LazyRegexp(`KAFKA_(CFG_)?PROCESS_ROLES`)

// maxJobs limits the jobs that are read from one file. YAML aliases make jobs cheap to write.
const maxJobs = 500

// readWorkflows reads the GitHub Actions workflows. Each job is a separate deployment.
func (w *workspace) readWorkflows(results []Result) {
	for i := range results {
		r := &results[i]
		if r.parsed == nil {
			continue
		}
		for _, doc := range r.parsed.docs {
			w.readWorkflow(r, doc)
		}
	}
}

// readWorkflow adds the Kafka nodes of a YAML document to r if the document is a workflow.
func (w *workspace) readWorkflow(r *Result, doc *node) {
	if isKubernetesResource := doc.get("apiVersion") != nil; isKubernetesResource {
		return
	}

	jobs := doc.pairs("jobs")
	if len(jobs) > maxJobs {
		r.Err = errTooLarge
		return
	}
	for _, job := range jobs {
		w.readGitHubJob(r, doc, job)
	}
}

// withoutExpressions replaces each ${{ ... }} with the placeholder for an unknown value.
func withoutExpressions(value string) string {
	return githubExpression().ReplaceAllLiteralString(value, shell.Computed)
}

// githubEnv returns a copy of base with the variables of the env mappings added. Later
// mappings override earlier ones.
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
func (w *workspace) readGitHubJob(r *Result, workflow *node, job field) {
	name := job.key.value
	env := githubEnv(nil, workflow.get("env"), job.value.get("env"))

	var services []service
	for _, f := range job.value.pairs("services") {
		if f.value.get("image") == nil {
			continue
		}
		s := service{container: w.githubContainer(f)}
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
		w.addContainer(r, s.container)
	}

	w.readGitHubJobContainer(r, job, env)
	r.leaveOutSteps(job.value.list("steps"))
}

// githubContainer reads a service or the container of a job. The runner passes the
// definition to docker create, with the options.
func (w *workspace) githubContainer(entry field) container {
	definition := entry.value

	run := &dockerOptions{workspace: w}
	if options := definition.get("options"); options != nil {
		run.place = options.Place
		run.lastLine = options.Line + strings.Count(options.value, " ") // YAML may fold at every space
		unparsed := run.parseOptions(splitCommand(withoutExpressions(options.value)))
		if len(unparsed) > 0 {
			run.whyEnvIncomplete = "the options of the container cannot be determined"
		}
	}

	image := cmp.Or(definition.get("image"), definition) // the short form is only the image
	run.Name = "service " + entry.key.value
	run.place = entry.key.Place
	run.imagePlace = image.Place
	if reference := withoutExpressions(image.value); !isOpaque(reference) {
		run.Image = withReadablePlaceholders(reference)
	}

	if isScalar := definition.text("env") != ""; isScalar {
		run.whyEnvIncomplete = "env is a GitHub Actions expression, whose value is known only when the job runs"
	}
	for _, v := range definition.pairs("env") {
		run.env.set(newSetting(v.key.value, withoutExpressions(v.value.value), v.key.Place))
	}
	for _, port := range definition.list("ports") {
		run.Network.publish(withoutExpressions(port.value), port.Place)
	}
	for _, volume := range definition.list("volumes") {
		run.applyOption("--volume", withoutExpressions(volume.value))
	}
	if entrypoint := definition.text("entrypoint"); entrypoint != "" {
		run.entrypoint = []string{withoutExpressions(entrypoint)}
	}
	run.command = splitCommand(withoutExpressions(definition.text("command")))
	return run.container
}

// readGitHubJobContainer adds the container of a job if a step starts Kafka in it. The runner
// replaces the image's entrypoint, so the container does not start Kafka by itself.
func (w *workspace) readGitHubJobContainer(r *Result, job field, env map[string]string) {
	definition := job.value.field("container")
	if definition.key == nil {
		return
	}
	c := w.githubContainer(definition)
	imageFamily, known := familyOf(parseImage(c.Image), c.env)
	if !known {
		return
	}

	for _, step := range job.value.list("steps") {
		if !imageFamily.startedBy(step.text("run")) {
			continue
		}
		stepEnv := githubEnv(env, step.get("env"))
		for _, name := range slices.Sorted(maps.Keys(stepEnv)) {
			c.env.set(newSetting(name, stepEnv[name], step.Place))
		}

		c.Name = "container " + job.key.value
		c.Group = job.key.value
		c.entrypoint = []string{"bash", "-c", withoutExpressions(step.text("run"))}
		w.addContainer(r, c)
		return // a job has one container, so only the first start counts
	}
}

// leaveOutSteps lists the steps whose scripts configure a node. Otherwise they would be
// skipped silently in a workflow that also has a Kafka service.
func (r *Result) leaveOutSteps(steps []*node) {
	for _, step := range steps {
		if roleVariable().MatchString(step.text("run")) {
			r.leaveOut(fmt.Sprintf("the step on line %d", step.Line),
				"the configuration is known only when the step runs")
		}
	}
}
