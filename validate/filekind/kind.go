// Package filekind recognizes files that configure a KRaft node, including those that the
// linter cannot read, so that a report can name them instead of skipping them silently.
//
// Recognition has two steps. [ByName] selects the files that are worth opening, and
// [Classifier.Classify] searches their content for settings that only a Kafka node has. Neither step
// parses a file, so malformed input needs no special treatment.
//
// [IsNodeConfig] and [HasOtherProgramKeys] decide from the keys of a properties file
// whether it configures a node or another program.
package filekind

import (
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/packaging"
)

// Kind is a kind of file, with the explanation that a report gives if no node in the file
// was checked.
type Kind struct {
	Noun   string // singular; the plural adds an s
	Reason string // why no node was checked
	Fix    string // the next step, as a sentence

	// IsCurable is true if Fix makes the same run check the file.
	IsCurable bool

	// command returns the command that follows Fix for a file. It is nil if there is none.
	command func(file string) finding.Command
}

// FixFor returns the next step for a file of this kind.
func (k *Kind) FixFor(file string) finding.Fix {
	if k.command == nil {
		return finding.Advice(k.Fix)
	}
	return finding.Advice(k.Fix).Run(k.command(packaging.Argument(file)))
}

func validateByName(file string) finding.Command {
	return finding.NewCommand("kraftctl", "validate", file)
}

// Fixes and reasons that several kinds share.
const (
	fixContainer = "Start the container and run 'docker inspect NAME | kraftctl validate -'."
	fixGeneric   = "Copy the properties file of the running node, and pass the copy to 'kraftctl validate'."

	unsupportedFormat = "kraftctl cannot read this format"
)

// The kinds of files.
var (
	Properties = &Kind{
		Noun:   "properties file",
		Reason: "the Kafka settings are embedded in another program's configuration",
		Fix:    fixGeneric,
	}
	YAML = &Kind{
		Noun:   "YAML file",
		Reason: "the Kafka settings are not part of a supported Compose service or Kubernetes workload",
		Fix:    fixGeneric,
	}
	JSON = &Kind{
		Noun:   "JSON file",
		Reason: "kraftctl cannot read this deployment format",
		Fix:    "If the file is a Kubernetes manifest, run:",

		command: validateByName,
	}
	TOML   = &Kind{Noun: "TOML file", Reason: unsupportedFormat, Fix: fixGeneric}
	Script = &Kind{
		Noun:   "shell script",
		Reason: "the configuration is known only when the script runs",
		Fix:    fixGeneric,
	}
	Windows    = &Kind{Noun: "Windows script", Reason: unsupportedFormat, Fix: fixGeneric}
	Makefile   = &Kind{Noun: "Makefile", Reason: unsupportedFormat, Fix: fixGeneric}
	Build      = &Kind{Noun: "build script", Reason: unsupportedFormat, Fix: fixGeneric}
	Dockerfile = &Kind{
		Noun:   "Dockerfile",
		Reason: "the final configuration is known only when the container runs",
		Fix:    fixContainer,
	}
	Terraform = &Kind{
		Noun:   "Terraform file",
		Reason: unsupportedFormat,
		Fix:    "Render one file per node and check the directory. For the steps, run 'kraftctl help terraform'.",
	}
	HCL = &Kind{Noun: "HCL file", Reason: unsupportedFormat, Fix: fixGeneric}
	Nix = &Kind{
		Noun:   "Nix file",
		Reason: unsupportedFormat,
		Fix:    "Pass the generated server.properties to 'kraftctl validate'.",
	}
	Unit    = &Kind{Noun: "systemd or Quadlet unit", Reason: unsupportedFormat, Fix: fixGeneric}
	Ansible = &Kind{
		Noun:   "Ansible file",
		Reason: "the configuration is known only when the playbook runs",
		Fix: "Render one file per host and check the directory. For the steps, run 'kraftctl help ansible'. If " +
			"the node runs in a container, run 'docker inspect NAME | kraftctl validate -' instead.",
	}
	Source = &Kind{
		Noun:   "source file",
		Reason: "the program configures the node at run time",
		Fix:    fixGeneric,
	}

	Env = &Kind{
		Noun:   "environment file",
		Reason: "none of the containers that kraftctl checked loads these variables",
		Fix:    "Also pass the Compose file whose env_file refers to this environment file.",

		IsCurable: true,
	}
	Config = &Kind{
		Noun:    "configuration file",
		Reason:  "the file name does not end in .properties",
		Fix:     "If the file is a Kafka properties file that is used as is, run:",
		command: validateByName,
	}
	Backup = &Kind{
		Noun:   "backup file",
		Reason: "the file name suggests a copy that Kafka does not use",
		Fix:    "If Kafka does use the file, pass it to 'kraftctl validate' by name.",
	}
	Template = &Kind{
		Noun:   "template",
		Reason: "placeholders have not been replaced with values yet",
		Fix: "Render the template into a directory with one .properties or .yaml file per node, and pass the " +
			"directory to 'kraftctl validate'. See 'kraftctl help ansible' or 'kraftctl help terraform'.",
	}
	HelmValues = &Kind{
		Noun:   "Helm values file",
		Reason: "the chart generates the configuration",
		Fix:    "Replace CHART with the chart that these values are for, and run:",
		command: func(file string) finding.Command {
			return finding.NewCommand("helm", "template", "CHART", "--values", file).
				PipeTo(finding.NewCommand("kraftctl", "validate", "-"))
		},
	}
	HelmRelease = &Kind{
		Noun:   "Helm release",
		Reason: "the chart generates the configuration",
		Fix:    "Install the release, and run 'helm get manifest RELEASE | kraftctl validate -'.",
	}
	Operator = &Kind{
		Noun:   "operator manifest",
		Reason: "a Kubernetes operator generates the configuration",
		Fix:    "Copy the properties file from a running pod, and pass the copy to 'kraftctl validate'.",
	}

	// The reason for these kinds is the error of the individual file.
	Included   = &Kind{Noun: "included file", IsCurable: true} // the reason and the fix depend on the error
	Oversized  = &Kind{Noun: "oversized file", Fix: "Split the file, or pass only its Kafka nodes.", IsCurable: true}
	TooDeep    = &Kind{Noun: "deep path", Fix: "Also pass the directory to 'kraftctl validate'.", IsCurable: true}
	Unreadable = &Kind{Noun: "unreadable file", Fix: "Make the file readable, or remove it.", IsCurable: true}
	Outside    = &Kind{
		Noun:   "symbolic link",
		Reason: "the target is outside the given paths or in .git, or cannot be resolved",
		Fix:    "If you trust the link, also pass the directory of its target, or pass --resolve-references.",

		IsCurable: true,
	}

	// Node is not a file, but one node in a file that was read. Its reason varies.
	Node = &Kind{
		Noun: "node",
		Fix:  "Copy the properties file from the running container, and pass the copy to 'kraftctl validate'.",
	}
)

// ByName returns the kind that a file has if it configures a node. It returns nil for files
// that are not worth opening, such as documentation, images and logs.
func ByName(name string) *Kind {
	base := strings.ToLower(path.Base(name))
	extension := path.Ext(base)
	if extension != ".properties" && OriginalOf(base) != "" {
		return Backup
	}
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
	return byBaseName(base, extension)
}

// backupMark matches what people and editors add to the name of a copy, with an optional date.
const backupMark = `(?:[._-](?:bak|bk|bkp|backup|old|orig|original|save)(?:[._-]?\d[\d._-]*)?|~)`

var (
	// markedAtEnd matches names such as server.properties.bak and server.properties.old-2024.
	markedAtEnd = text.LazyRegexp(`(?i)^(.+\.properties)` + backupMark + `$`)
	// markedInside matches names such as server.bak.properties and "server copy.properties". It has
	// fewer words, because kafka-backup.properties may well configure a standby cluster.
	markedInside = text.LazyRegexp(`(?i)^(.+?)(?:[._-](?:bak|bkp|orig)|(?: -)? copy(?: \d+)?)(\.properties)$`)
)

// OriginalOf returns the name of the properties file of which name appears to be a backup copy,
// or "" if name does not look like a copy.
func OriginalOf(name string) string {
	if !strings.Contains(name, ".properties") {
		return ""
	}
	if match := markedAtEnd().FindStringSubmatch(name); match != nil {
		return match[1]
	}
	if match := markedInside().FindStringSubmatch(name); match != nil {
		return match[1] + match[2]
	}
	return ""
}

// byBaseName returns the kind for a lower-case file name whose extension is not known, or
// nil. Names such as Dockerfile.dev, .env.local and server.properties.prod can have any suffix.
func byBaseName(base, extension string) *Kind {
	stem, _, _ := strings.Cut(base, ".")
	switch stem {
	case "dockerfile", "containerfile":
		return Dockerfile
	case "makefile", "gnumakefile":
		return Makefile
	case "jenkinsfile", "justfile", "tiltfile", "vagrantfile", "earthfile":
		return Build
	}

	isSuffixedYAML := strings.Contains(base, ".yml.") || strings.Contains(base, ".yaml.")
	switch {
	case base == "pom.xml":
		return Build
	case strings.Contains(base, ".env."):
		return Env
	case extension == "" || strings.Contains(base, ".properties") || isSuffixedYAML:
		return Config
	}
	return nil
}

// byExtension returns the kind for a lower-case extension with its dot, or nil.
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
	case ".tf", ".tfvars":
		return Terraform
	case ".hcl", ".nomad":
		return HCL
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

// mayDeploy reports whether the path of a source file suggests that it starts Kafka.
func mayDeploy(lowerPath string) bool {
	return slices.ContainsFunc(deploymentWords, func(word string) bool { return strings.Contains(lowerPath, word) })
}
