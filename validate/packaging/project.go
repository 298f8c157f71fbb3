// Package packaging finds the Helm charts and Kustomize overlays that deploy Kafka, so that the linter
// can list each as a whole instead of misreading its templates and patches.
//
// kraftctl does not run those tools. The user pipes their output to it; see [Project.Command].
package packaging

import (
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

// A Tool is a program that renders manifests.
type Tool string

// The supported tools.
const (
	Helm      Tool = "helm"
	Kustomize Tool = "kustomize"
)

const chartFile = "Chart.yaml"

// A Project is a chart or an overlay that deploys Kafka.
type Project struct {
	Tool Tool
	File string // the path of Chart.yaml or kustomization.yaml
	// Members are the files that are inputs of the project. For a chart, these are only
	// the files that were passed to Discover.
	Members []string
	// HasAllResources is true for a kustomization whose resources, as far as they may concern Kafka, were
	// all passed to Discover. Its nodes need rendering only if it changes them.
	HasAllResources bool
	// Renames is true for a kustomization that adds a prefix or a suffix to the names of resources.
	Renames bool
	// Oversized are the kustomizations among Members that exceed [MaxKustomizationSize].
	Oversized []string

	hasDependencies bool // the chart declares other charts as dependencies
	usesHelm        bool // the overlay has helmCharts
}

// Dir returns the project's directory.
func (p Project) Dir() string { return path.Dir(p.File) }

// Noun returns the name of the project's kind, for messages.
func (p Project) Noun() string {
	if p.Tool == Helm {
		return "Helm chart"
	}
	return "Kustomize overlay"
}

// Command returns the shell command with which a user renders the project.
func (p Project) Command() finding.Command {
	if p.usesHelm {
		return finding.NewCommand("kustomize", "build", "--enable-helm", Argument(p.Dir()))
	}
	if p.Tool == Kustomize {
		return finding.NewCommand("kustomize", "build", Argument(p.Dir()))
	}

	// Without the prefix, Helm can mistake DIR/NAME for a chart in a repository.
	dir := p.Dir()
	if !path.IsAbs(dir) && !strings.HasPrefix(dir, ".") {
		dir = "./" + dir
	}
	command := finding.NewCommand("helm", "template", Argument(dir))
	if p.hasDependencies {
		return finding.Sequence(finding.NewCommand("helm", "dependency", "update", Argument(dir)), command)
	}
	return command
}

// Argument returns a path in a form that cannot be mistaken for an option.
func Argument(name string) string {
	if strings.HasPrefix(name, "-") {
		return "./" + name
	}
	return name
}

// ServerImageNames is a regular expression for the last element of the name of a Kafka image.
const ServerImageNames = `(kafka|kafka-native|cp-kafka|cp-server|confluent-local)`

// deploysNode matches text that deploys a Kafka node, as opposed to a Kafka client: the
// key process.roles, the start script, an operator's resource, or an image of Kafka.
var deploysNode = text.LazyRegexp(
	`(?m)process\.roles|PROCESS_ROLES|kafka-server-start|^kind: *"?Kafka(NodePool)?"?\s*$|` +
		`(image|repository|newName):.*[/ "']` + ServerImageNames + `(["':@]|\s*$)`)

// DeploysNode reports whether the text of a manifest or a patch deploys a Kafka node, rather than a client.
func DeploysNode(data []byte) bool { return deploysNode().Match(data) }

// kafkaChartName matches the names of charts that deploy Kafka itself.
var kafkaChartName = text.LazyRegexp(`^(cp-|apache-|bitnami-)?kafka(-kraft|-cluster|-ha)?$`)

// Discover returns the projects that deploy Kafka, given the sorted names of the YAML files
// under the user's paths. Subcharts and bases are members of the projects that use them.
func Discover(fsys fsx.Reader, names []string) []Project {
	charts := discoverCharts(fsys, names)
	return append(charts, discoverOverlays(fsys, names)...)
}

// PossibleCharts returns the path that Chart.yaml would have in each directory of a path, from the
// innermost to the outermost.
func PossibleCharts(name string) []string {
	var files []string
	for child := path.Clean(name); path.Dir(child) != child; child = path.Dir(child) {
		files = append(files, path.Join(path.Dir(child), chartFile))
	}
	return files
}

// ChartOf returns the top-level chart that a file is an input of. Unlike [Discover], it does not need
// the other files of the chart, and does not list the members.
func ChartOf(fsys fsx.Reader, name string) (Project, bool) {
	charts := map[string][]string{}
	for _, file := range PossibleCharts(name) {
		if _, err := fsys.Stat(file); err == nil {
			charts[path.Dir(file)] = nil
		}
	}

	dir, found := owningChart(charts, name)
	if !found {
		return Project{}, false
	}
	hasDependencies := len(readChartMetadata(fsys, dir).Dependencies) > 0
	return Project{Tool: Helm, File: path.Join(dir, chartFile), hasDependencies: hasDependencies}, true
}

// chartMetadata holds the fields of Chart.yaml that discovery needs.
type chartMetadata struct {
	Name         string
	Type         string
	Dependencies []struct{ Name string }
}

// isOrIncludesKafka reports whether the chart or one of its dependencies is named after Kafka.
func (c chartMetadata) isOrIncludesKafka() bool {
	for _, dependency := range c.Dependencies {
		if kafkaChartName().MatchString(dependency.Name) {
			return true
		}
	}
	return kafkaChartName().MatchString(c.Name)
}

// discoverCharts returns the top-level Helm charts that deploy Kafka.
func discoverCharts(fsys fsx.Reader, names []string) []Project {
	members := map[string][]string{} // by chart directory
	for _, name := range names {
		if path.Base(name) == chartFile {
			members[path.Dir(name)] = nil
		}
	}
	if len(members) == 0 {
		return nil
	}
	for _, name := range names {
		if dir, ok := owningChart(members, name); ok {
			members[dir] = append(members[dir], name)
		}
	}

	var projects []Project
	for _, dir := range slices.Sorted(maps.Keys(members)) {
		project := Project{Tool: Helm, File: path.Join(dir, chartFile), Members: members[dir]}
		if len(project.Members) == 0 {
			continue // a subchart
		}

		chart := readChartMetadata(fsys, dir)
		if chart.Type == "library" {
			continue // has no manifests of its own
		}
		project.hasDependencies = len(chart.Dependencies) > 0
		if chart.isOrIncludesKafka() || anyDeploysKafka(fsys, project.Members) {
			projects = append(projects, project)
		}
	}
	return projects
}

// readChartMetadata returns the metadata of the chart in dir. It ignores unreadable and
// invalid files, because Helm reports those when it renders the chart.
func readChartMetadata(fsys fsx.Reader, dir string) chartMetadata {
	var chart chartMetadata
	// Charts with apiVersion v1 list their dependencies in requirements.yaml.
	for _, name := range []string{chartFile, "requirements.yaml"} {
		if data, err := fsys.ReadFile(path.Join(dir, name)); err == nil {
			_ = yaml.Unmarshal(data, &chart)
		}
	}
	return chart
}

// owningChart returns the directory of the top-level chart that a file is an input of.
// The keys of charts are the directories of all charts. The search proceeds from the file
// up to the root.
func owningChart(charts map[string][]string, name string) (owner string, found bool) {
	name = path.Clean(name)
	for child := name; path.Dir(child) != child; child = path.Dir(child) {
		dir := path.Dir(child)
		if _, isChart := charts[dir]; !isChart {
			continue
		}

		// An outer chart takes over the files of an inner chart only if that is a subchart.
		entry := path.Base(child)
		isInSubchart := entry == "charts"
		isDirectInput := !found && isChartInput(entry, name)
		if isInSubchart || isDirectInput {
			owner = dir
			found = true
		}
	}
	return owner, found
}

// isChartInput reports whether the file name, which is at or below the given entry of a
// chart's directory, belongs to that chart.
func isChartInput(entry, name string) bool {
	switch entry {
	case "templates", "ci", "crds", chartFile, "requirements.yaml":
		return true
	case "tests":
		return strings.HasSuffix(name, "_test.yaml") // suites of helm-unittest
	}
	return strings.Contains(entry, "values")
}

// anyDeploysKafka reports whether one of the files deploys a Kafka node.
// Unreadable files are skipped.
func anyDeploysKafka(fsys fsx.Reader, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		data, err := fsys.ReadFile(name)
		return err == nil && DeploysNode(text.Decode(data))
	})
}
