package collect

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate"
)

// runLinter lints all configurations. The linter runs during collection because it reads
// the files that a configuration refers to, and because it groups the nodes into clusters.
// dynamic has the values that replace those in a file, by path.
func (s *Survey) runLinter(dynamic map[string][]config.Property) Fact[*validate.Report] {
	targets := s.request.Targets
	found := *targets.lintSources
	found.Sources = slices.Clone(found.Sources)

	// Only a directory or a manifest can be expected to describe a whole cluster.
	// The workloads of a live cluster may be only some of those that form the Kafka cluster.
	found.Partial = len(targets.lintPaths) == 0 || found.Partial && len(targets.Configs) == 0

	optionsByPath := map[string]config.Options{}
	for _, file := range s.request.Configs {
		path := file.Options.File
		options := s.optionsOf(file)
		options.Overrides = slices.Concat(options.Overrides, dynamic[path])
		optionsByPath[path] = options
		isSameFile := func(source validate.Source) bool { return source.Path == path }
		found.Sources = slices.DeleteFunc(found.Sources, isSameFile)
		found.Sources = append(found.Sources, validate.Source{Path: path, Text: file.Text})
	}
	if len(found.Sources) == 0 {
		return Fact[*validate.Report]{}
	}
	reading := func(path string) config.Options {
		if options, isLocalNode := optionsByPath[path]; isLocalNode {
			return options
		}
		return config.Options{Overrides: s.request.Overrides}
	}

	return gather(func() (*validate.Report, error) {
		version := s.request.Version.Value
		onDisk := validate.ReadMetasOnDisk(linterDisk{nodes: s.nodes}, &found, version, reading)
		report := validate.Check(found.Sources, validate.Options{
			Release:  version,
			Reading:  reading,
			Partial:  found.Partial,
			Settings: s.request.LintSettings,
			Metas:    slices.Concat(found.Metas, onDisk),
		})
		report.NotChecked = append(report.NotChecked, found.NotChecked...)
		return report, nil
	})
}

// dynamicOverrides returns the dynamic configs that change a node's configuration, by the
// path of its file.
func dynamicOverrides(clusters []*Cluster) map[string][]config.Property {
	byPath := map[string][]config.Property{}
	for _, cluster := range clusters {
		state := cluster.NewestMetadata()
		for _, node := range cluster.Nodes {
			if overrides := node.ConfigInEffect(state).Overrides(node.Settings()); len(overrides) > 0 {
				byPath[node.Settings().File] = overrides
			}
		}
	}
	return byPath
}

// linterDisk gives the linter the meta.properties files that were read for the nodes.
type linterDisk struct {
	fsx.OS
	nodes []*surveyedNode
}

// ReadConfig is the method through which the linter reads files.
func (d linterDisk) ReadConfig(name string) ([]byte, fsx.Authority, error) {
	for _, node := range d.nodes {
		settings := node.settings()
		if slices.ContainsFunc(settings.Directories(), func(dir string) bool { return metaprops.FileIn(dir) == name }) {
			data, err := settings.Disk.ReadFile(name)
			return data, fsx.Authority{}, err
		}
	}
	return d.OS.ReadConfig(name)
}

// distributeLint gives each finding to the cluster of the node that it concerns, and
// everything else to rest.
func distributeLint(lint Fact[*validate.Report], clusters []*Cluster, rest *Cluster) {
	if !lint.Known() {
		rest.Lint = NotKnown[Lint](lint.Reason)
		return
	}

	resultFor := func(path string) *Lint {
		owner := rest
		ownsPath := func(node *Node) bool { return node.Owns(path) }
		for _, cluster := range slices.Backward(clusters) {
			if slices.ContainsFunc(cluster.Nodes, ownsPath) {
				owner = cluster
			}
		}
		owner.Lint.Certainty = Observed
		return &owner.Lint.Value
	}

	for _, file := range lint.Value.Files {
		result := resultFor(file.Path)
		if file.Error != "" {
			result.NotChecked = append(result.NotChecked, finding.Skipped{What: file.Path, Because: file.Error})
			continue
		}
		result.Files = append(result.Files, file.Path)
	}
	for _, f := range lint.Value.Findings {
		result := resultFor(f.File)
		result.Findings = append(result.Findings, f)
	}
	for _, skipped := range lint.Value.NotChecked {
		result := resultFor(skipped.File)
		result.NotChecked = append(result.NotChecked, skipped)
	}
}
