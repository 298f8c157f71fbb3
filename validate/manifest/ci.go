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
func (w *workspace) readPipelines(results []Result) {
	for i := range results {
		r := &results[i]
		if r.parsed == nil {
			continue
		}
		for _, doc := range r.parsed.docs {
			w.readPipeline(r, doc)
		}
	}
}

// readPipeline adds the Kafka nodes of a YAML document to r if the document is a GitHub
// workflow, a composite GitHub action or a GitLab pipeline.
func (w *workspace) readPipeline(r *Result, doc *node) {
	githubJobs := doc.pairs("jobs")
	switch {
	case doc.get("apiVersion") != nil:
		// A Kubernetes resource is not a pipeline.
	case len(githubJobs) > maxJobs:
		r.Err = errTooLarge
	case len(githubJobs) > 0:
		for _, job := range githubJobs {
			w.readGitHubJob(r, doc, job)
		}
	case doc.text("runs", "using") == "composite":
		w.readGitHubSteps(r, "action", doc.list("runs", "steps"), nil)
	case isGitLab(r.File, doc):
		w.readGitLabPipeline(r, doc)
	}
}

// newJobScript returns the shell script in a YAML value. The named job runs the script
// with the variables in env.
func newJobScript(value *node, job string, env map[string]string) hostScript {
	start := value.Place
	if value.literal {
		start.Line++ // the text of a literal block starts below the "|"
	}
	return hostScript{
		text:       value.value,
		env:        env,
		dir:        repositoryRoot(value.File),
		job:        job,
		start:      start,
		isVerbatim: value.literal,
	}
}

// repositoryRoot returns the directory in which the jobs of a CI file run. The files of
// GitHub Actions are below .github, and any other file is assumed to be in the root.
func repositoryRoot(ciFile string) string {
	if root, _, found := strings.Cut(filepath.ToSlash(ciFile), ".github/"); found {
		return root
	}
	return filepath.Dir(ciFile)
}
