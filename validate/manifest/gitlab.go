package manifest

// This file finds the Kafka containers that the jobs of GitLab CI start.

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// isGitLab reports whether doc is a GitLab pipeline. Included files can have any name, so
// a job with a script is also enough.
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
	// layers are the whole pipeline, its defaults, the jobs that this job extends, and
	// the job itself. Later layers override earlier ones.
	layers []*node
	// whyEnvIncomplete explains why the job may have more variables, or is empty.
	whyEnvIncomplete string
	// hasIncludes is true if the pipeline includes other files.
	hasIncludes bool
}

// readGitLabPipeline adds the Kafka nodes of all jobs in a GitLab CI file.
func (w *workspace) readGitLabPipeline(r *Result, doc *node) {
	if len(doc.pairs()) > maxJobs {
		r.Err = errTooLarge
		return
	}

	// Jobs often share their services and scripts. To check each only once, seen records
	// a key for every service and script that has been added.
	seen := map[string]bool{}
	for _, f := range doc.pairs() {
		name := f.key.value
		isHidden := strings.HasPrefix(name, ".")
		if f.value.kind != yaml.MappingNode || isHidden || slices.Contains(gitlabKeywords, name) {
			continue
		}

		job := newGitLabJob(doc, name, f.value)
		w.readGitLabServices(r, job, seen)
		w.readGitLabScripts(r, job, seen)
	}

	if len(r.Nodes)+len(r.LeftOut) == 0 && roleVariable().Match(r.Data) {
		r.leaveOut("the pipeline", "no job in this file starts a Kafka service")
	}
}

// newGitLabJob resolves what the definition of a job inherits from the pipeline doc.
func newGitLabJob(doc *node, name string, definition *node) gitlabJob {
	job := gitlabJob{
		name:        name,
		layers:      []*node{doc, doc.get("default")},
		hasIncludes: doc.get("include") != nil,
	}
	job.extend(doc, definition, 0)
	if definition.get("inherit") != nil {
		job.whyEnvIncomplete = "the job uses the keyword 'inherit', so kraftctl cannot determine its variables"
	}
	return job
}

// extend appends the jobs that definition extends, and then definition itself, to the
// layers. The depth counts the extends that led to definition.
func (j *gitlabJob) extend(doc, definition *node, depth int) {
	const maxLayers = 100
	if depth > maxDepth || len(j.layers) > maxLayers {
		j.whyEnvIncomplete = "the job's 'extends' keywords are circular or too deeply nested"
		return
	}
	if definition == nil {
		j.whyEnvIncomplete = "the job extends a job that is not defined in this file"
		return
	}
	for _, parent := range definition.texts("extends") {
		j.extend(doc, doc.get(parent), depth+1)
	}
	j.layers = append(j.layers, definition)
}

// list returns the elements of a keyword in the last layer that has the keyword. Nested
// lists are flattened.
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

// expandGitLab replaces the references in value with the variables in env. A reference
// that cannot be resolved becomes unknown, because the GitLab project may define it.
func (r *Result) expandGitLab(value string, env settings) string {
	length := len(value) // an upper bound for the length of the result
	return gitlabReference().ReplaceAllStringFunc(value, func(reference string) string {
		if reference == "$$" {
			return "$"
		}
		v := env.get(strings.Trim(reference, "${}"))
		isDefined := v.name != ""
		isNested := strings.Contains(v.value, "$")
		if !isDefined || isNested || !r.reserve(length, len(v.value)) {
			return shell.Undefined
		}
		length += len(v.value)
		return v.value
	})
}

// variables returns the variables of the job and of a service, before expansion. The
// service is nil for the job's scripts.
func (j *gitlabJob) variables(service *node) settings {
	var env settings
	for _, layer := range slices.Concat(j.layers, []*node{service}) {
		for _, f := range layer.pairs("variables") {
			value := cmp.Or(f.value.text("value"), f.value.value) // the long or the short form
			if f.value.kind == yaml.SequenceNode {                // a !reference tag, which is not resolved
				value = shell.Undefined
			}
			env.set(setting{name: f.key.value, value: value, place: f.key.Place})
		}
	}
	return env
}

// readGitLabServices adds the Kafka nodes among a job's services. It skips the services
// that seen records for earlier jobs, and records the others.
func (w *workspace) readGitLabServices(r *Result, job gitlabJob, seen map[string]bool) {
	// Expanding the variables of a service counts toward the work limit of the file.
	const (
		workPerService = 100 * maxVariables
		maxWork        = 4 * maxScriptWork
	)

	for _, definition := range job.list("services") {
		r.scriptWork += workPerService
		if r.scriptWork > maxWork {
			r.Err = errTooLarge
			return
		}

		c, isKafka := job.kafkaContainer(r, definition)
		if !isKafka {
			continue
		}
		if identity := job.serviceIdentity(definition, &c); !seen[identity] {
			seen[identity] = true
			w.addContainer(r, c)
		}
	}
}

// kafkaContainer converts the definition of one of the job's services. It returns false if
// the service does not appear to be Kafka.
func (j *gitlabJob) kafkaContainer(r *Result, definition *node) (container, bool) {
	env := j.variables(definition)
	imageNode := cmp.Or(definition.get("name"), definition) // the short form is only the image
	reference := withReadablePlaceholders(r.expandGitLab(imageNode.value, env))
	baseName := path.Base(parseImage(reference).name)

	hasKafkaImage := isKnownImage(reference) || strings.HasSuffix(baseName, "kafka")
	if !hasKafkaImage && !setsOwnRoles(definition) {
		return container{}, false
	}

	c := container{
		Node: Node{
			Name:  "service " + j.name + "." + cmp.Or(definition.text("alias"), baseName),
			Image: reference,
			Group: j.name,
			// With the Kubernetes executor, all containers of a job share one network.
			Network: Network{Host: true},
		},
		place:            definition.Place,
		imagePlace:       imageNode.Place,
		whyEnvIncomplete: j.whyEnvIncomplete,
		entrypoint:       definition.texts("entrypoint"),
		command:          definition.texts("command"),
	}
	for _, v := range env {
		c.env.set(newSetting(v.name, r.expandGitLab(v.value, env), v.place))
	}

	if j.hasIncludes {
		// Like a custom script, an included file may set the variables that the image requires.
		c.hasCustomScript = true
		hasRoles := slices.ContainsFunc(env, func(v setting) bool { return roleVariable().MatchString(v.name) })
		if !hasRoles && c.whyEnvIncomplete == "" {
			c.whyEnvIncomplete = "an included file may define more variables"
		}
	}
	return c, true
}

// setsOwnRoles reports whether the definition of a service sets process.roles. The variables
// of the job do not count, because every service of the job gets them.
func setsOwnRoles(service *node) bool {
	return slices.ContainsFunc(service.pairs("variables"), func(f field) bool {
		return roleVariable().MatchString(f.key.value)
	})
}

// serviceIdentity returns a key that is the same for all jobs that start the service c in
// the same way. The key includes the position of the job's list of services. A service that
// is in two different lists is therefore checked with each of them, and neither cluster
// loses a node.
func (j *gitlabJob) serviceIdentity(definition *node, c *container) string {
	identity := fmt.Sprint(c.Image, definition.texts("alias"), c.command, j.whyEnvIncomplete)
	for _, v := range c.env {
		if strings.HasPrefix(v.name, "KAFKA_") || v.name == "CLUSTER_ID" {
			identity += "\n" + v.name + "=" + v.value
		}
	}
	firstService := j.list("services")[0]
	return identity + fmt.Sprint(firstService.Line, definition.Line, definition.Column)
}

// readGitLabScripts adds the Kafka nodes that before_script and script start. Both run in
// one shell. A script that seen records for an earlier job is skipped.
func (w *workspace) readGitLabScripts(r *Result, job gitlabJob, seen map[string]bool) {
	commands := slices.Concat(job.list("before_script"), job.list("script"))
	first := slices.IndexFunc(commands, func(n *node) bool { return runCommand().MatchString(n.value) })
	if first < 0 {
		return
	}

	variables := job.variables(nil)
	env := map[string]string{}
	for _, v := range variables {
		env[v.name] = r.expandGitLab(v.value, variables)
	}

	// The script consists of all commands, but findings point to the first docker run.
	script := newJobScript(commands[first], job.name, env)
	script.text = strings.Join(text.FormatEach(commands, func(n *node) string { return n.value }), "\n")
	script.isVerbatim = false
	if identity := fmt.Sprint(script.text, env); !seen[identity] {
		seen[identity] = true
		w.readDockerRuns(r, script)
	}
}
