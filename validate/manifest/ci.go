package manifest

// This file recognizes CI pipelines, whose jobs may start Kafka as a service or with
// docker run. The readers for the formats are in github.go and gitlab.go.

import (
	"path/filepath"
	"strings"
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
			t.readPipeline(r, doc)
		}
	}
}

// readPipeline adds the Kafka nodes of a YAML document to r if the document is a GitHub
// workflow, a composite GitHub action or a GitLab pipeline.
func (t *tree) readPipeline(r *Result, doc *node) {
	githubJobs := doc.pairs("jobs")
	switch {
	case doc.get("apiVersion") != nil:
		// A Kubernetes resource is not a pipeline.
	case len(githubJobs) > maxJobs:
		r.Err = errTooLarge
	case len(githubJobs) > 0:
		for _, job := range githubJobs {
			t.readGitHubJob(r, doc, job)
		}
	case doc.text("runs", "using") == "composite":
		t.readGitHubSteps(r, "action", doc.list("runs", "steps"), nil)
	case isGitLab(r.File, doc):
		t.readGitLabPipeline(r, doc)
	}
}

// scriptIn returns the shell script in a YAML value. The named job runs the script with
// the variables in env.
func scriptIn(value *node, job string, env map[string]string) hostScript {
	script := hostScript{text: value.value, env: env, job: job, start: value.Place, isVerbatim: value.literal}
	if value.literal {
		script.start.Line++ // the text of a literal block starts below the "|"
	}

	// Jobs run in the root of the repository. The files of GitHub Actions are below
	// .github, and any other file is assumed to be in the root.
	root, _, isGitHub := strings.Cut(filepath.ToSlash(value.File), ".github/")
	script.dir = filepath.Dir(value.File)
	if isGitHub {
		script.dir = root
	}
	return script
}
