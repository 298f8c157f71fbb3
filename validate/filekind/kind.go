// Package filekind recognizes files that configure a KRaft node, including those that the
// linter cannot read, so that a report can name them instead of skipping them silently.
//
// Recognition has two steps. [ByName] selects the files that are worth opening, and
// [Classify] searches their content for settings that only a Kafka node has. Neither step
// parses a file, so malformed input needs no special treatment.
package filekind

import (
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/validate/render"
)

// Kind is a kind of file, with the explanation that a report gives if no node in the file
// was checked.
type Kind struct {
	Noun   string // singular; the plural adds an s
	Reason string // why no node was checked
	Fix    string // the next step, as a sentence; FILE stands for the path of the file
}

const (
	passGenerated = "Pass the generated server.properties to 'kraftctl validate'."
	passContainer = "Start the container and run 'docker inspect NAME | kraftctl validate -'."
	passEither    = "Pass the node's server.properties, or the output of 'docker inspect', to 'kraftctl validate'."
	notReadable   = "kraftctl cannot read this format"
)

// The kinds of files.
var (
	Properties = &Kind{"properties file", "the node settings are embedded in another configuration", passEither}
	YAML       = &Kind{"YAML file", "no supported Compose service or Kubernetes workload uses the settings", passEither}
	JSON       = &Kind{"JSON file", "kraftctl cannot read this deployment format", passEither}
	TOML       = &Kind{"TOML file", notReadable, passEither}
	Script     = &Kind{"shell script", "the configuration is known only when the script runs", passEither}
	Windows    = &Kind{"Windows script", notReadable, passEither}
	Makefile   = &Kind{"Makefile", notReadable, passEither}
	Build      = &Kind{"build script", notReadable, passEither}
	Dockerfile = &Kind{"Dockerfile", "the configuration is complete only in a container", passContainer}
	Terraform  = &Kind{"Terraform or HCL file", notReadable, passEither}
	Nix        = &Kind{"Nix file", notReadable, passGenerated}
	Unit       = &Kind{"systemd or Quadlet unit", notReadable, passEither}
	Ansible    = &Kind{"Ansible file", "the configuration is known only when the playbook runs", passGenerated}
	Source     = &Kind{"source file", "the program configures the node at run time", passEither}

	Testcontainers = &Kind{"Testcontainers source file", "the test configures the node at run time", passContainer}

	Env = &Kind{
		Noun:   "environment file",
		Reason: "no checked container loads the variables",
		Fix:    "Also pass the Compose file that lists the file under env_file.",
	}
	Config = &Kind{
		Noun:   "configuration file",
		Reason: "the file name does not end in .properties",
		Fix:    "If Kafka reads the file unchanged, run 'kraftctl validate FILE'.",
	}
	Template = &Kind{
		Noun:   "template",
		Reason: "the values are filled in later",
		Fix:    "Render the template and pass the result to 'kraftctl validate -'.",
	}
	HelmValues = &Kind{
		Noun:   "Helm values file",
		Reason: "the chart generates the configuration",
		Fix:    "For Bitnami's chart, run: helm template " + render.BitnamiChart + " --values FILE | kraftctl validate -",
	}
	Operator = &Kind{
		Noun:   "operator manifest",
		Reason: "an operator generates the configuration",
		Fix:    "Copy server.properties from a running pod and pass it to 'kraftctl validate'.",
	}
	InvalidYAML = &Kind{Noun: "invalid YAML file", Fix: "Correct the YAML."}
	Unreadable  = &Kind{Noun: "unreadable file", Fix: "Make the file readable, or remove it."}

	// Node is not a file, but one node in a file that was read. Its reason varies.
	Node = &Kind{Noun: "node", Fix: passEither}
)

// ByName returns the kind that a file has if it configures a node. It returns nil for files
// that are not worth opening, such as documentation, images and logs.
func ByName(name string) *Kind {
	base := strings.ToLower(path.Base(name))
	extension := path.Ext(base)
	if isDocumentation(base, extension) {
		return nil
	}

	kind := byExtension(extension)
	if kind == Source && !mayDeploy(strings.ToLower(name)) {
		return nil
	}
	if kind != nil {
		return kind
	}

	// Names such as Dockerfile.dev, .env.local and server.properties.prod have a free suffix.
	switch stem, _, _ := strings.Cut(base, "."); {
	case stem == "dockerfile" || stem == "containerfile":
		return Dockerfile
	case stem == "makefile" || stem == "gnumakefile":
		return Makefile
	case slices.Contains([]string{"jenkinsfile", "justfile", "tiltfile", "vagrantfile", "earthfile"}, stem):
		return Build
	case base == "pom.xml":
		return Build
	case strings.Contains(base, ".env."):
		return Env
	case extension == "" || strings.Contains(base, ".properties") || strings.Contains(base, ".yml.") ||
		strings.Contains(base, ".yaml."):
		return Config
	}
	return nil
}

func byExtension(extension string) *Kind {
	switch extension {
	case ".properties":
		return Properties
	case ".yaml", ".yml":
		return YAML
	case ".json", ".jsonc", ".json5":
		return JSON
	case ".toml":
		return TOML
	case ".sh", ".bash", ".zsh", ".ksh", ".bats":
		return Script
	case ".ps1", ".bat", ".cmd":
		return Windows
	case ".mk":
		return Makefile
	case ".gradle", ".kts", ".just", ".sbt", ".bzl", ".bazel":
		return Build
	case ".dockerfile", ".containerfile":
		return Dockerfile
	case ".tf", ".tfvars", ".hcl", ".nomad":
		return Terraform
	case ".nix":
		return Nix
	case ".service", ".container":
		return Unit
	case ".env", ".envrc":
		return Env
	case ".conf", ".cfg", ".config", ".ini", ".props":
		return Config
	case ".j2", ".jinja", ".jinja2", ".erb", ".epp", ".tpl", ".tmpl", ".gotmpl", ".tftpl", ".template", ".in",
		".mustache", ".hbs", ".ftl", ".sls", ".jsonnet", ".libsonnet", ".cue", ".bicep", ".pp",
		".pkl", ".dhall", ".ncl", ".k", ".star", ".m4", ".liquid", ".njk", ".ejs", ".envsubst":
		return Template
	case ".java", ".kt", ".scala", ".groovy", ".clj", ".go", ".rs", ".py", ".rb", ".php", ".js", ".mjs", ".cjs",
		".ts", ".cs", ".fs", ".ex", ".exs":
		return Source
	}
	return nil
}

// isDocumentation reports whether a file only describes or copies settings.
func isDocumentation(base, extension string) bool {
	switch extension {
	case ".md", ".mdx", ".rst", ".adoc", ".txt", ".html", ".orig", ".rej", ".swp", ".bak", ".patch", ".diff",
		".golden", ".log":
		return true
	case "":
		return slices.Contains([]string{"readme", "changelog", "changes", "license", "news", "notes", "todo"}, base)
	}
	return strings.HasSuffix(base, "schema.json") || strings.Contains(base, ".md.")
}

// deploymentWords are in the paths of source files that may start Kafka. Other source files
// are not opened, because they are most of a large repository.
var deploymentWords = []string{
	"kafka", "kraft", "broker", "test", "spec", "fixture", "e2e", "integration", "container", "docker", "deploy",
	"infra", "stack", "pulumi", "cdk", "apphost", "recipes", "script",
}

func mayDeploy(lowerPath string) bool {
	return slices.ContainsFunc(deploymentWords, func(word string) bool { return strings.Contains(lowerPath, word) })
}
