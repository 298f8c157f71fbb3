package collect

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/filekind"
	"github.com/kraftctl/kraftctl/validate/find"
)

// runLinter lints all configurations. dynamicByFile maps the path of a configuration file
// to the dynamic configs that replace its values, and may be nil.
//
// The linter runs during collection because it reads the files that a configuration refers
// to, and because it groups the nodes into clusters.
func (c *collector) runLinter(dynamicByFile map[string][]config.Property) facts.Fact[*validate.Report] {
	input := c.linterInput()
	isEmpty := len(input.Sources) == 0 && !slices.ContainsFunc(input.NotChecked, isUnreadConfig)
	if !c.needs.Kinds.Has(facts.KindLint) || isEmpty {
		return facts.Fact[*validate.Report]{}
	}

	optionsByPath := map[string]config.Options{}
	for _, file := range c.set.Configs() {
		options := c.optionsOf(file)
		options.Overrides = slices.Concat(options.Overrides, dynamicByFile[file.Name])
		optionsByPath[file.Name] = options
	}
	optionsFor := func(path string) config.Options {
		if options, isLocalNode := optionsByPath[path]; isLocalNode {
			return options
		}
		return config.Options{Overrides: c.needs.Overrides}
	}

	return facts.Gather(func() (*validate.Report, error) {
		version := c.needs.Version.Value
		var patch release.Patch
		if c.needs.Opener != nil {
			patch = c.needs.Opener.PatchOf(version)
		}

		onDisk := validate.ReadMetasOnDisk(linterDisk{nodes: c.nodes}, input, version, optionsFor)
		report := validate.Check(input.Sources, validate.Options{
			Release:  version,
			Patch:    patch,
			Reading:  optionsFor,
			Partial:  input.Partial,
			Settings: c.needs.LintSettings,
			Metas:    slices.Concat(input.Metas, onDisk),

			DescribesDeployed: true,
		})
		report.NotChecked = slices.Concat(report.NotChecked, input.NotChecked, unknownRules(c.needs.LintSettings))
		return report, nil
	})
}

// isUnreadConfig reports whether a node's settings were skipped because a file, such as an env_file,
// could not be read.
func isUnreadConfig(skipped finding.Skipped) bool {
	return skipped.IsFailure || skipped.Kind == filekind.Unreadable.Noun
}

// unknownRules lists the rules in the settings that do not exist, so that their entries have no effect.
func unknownRules(settings *validate.Settings) []finding.Skipped {
	var skipped []finding.Skipped
	for _, slug := range slices.Concat(settings.UnknownRules(finding.Error)) {
		skipped = append(skipped, finding.Skipped{
			What:    fmt.Sprintf("the entry for rule %q in %s", slug, settings.FileName()),
			Because: validate.CheckSlug(slug).Error(),
		})
	}
	return skipped
}

// linterInput returns the configurations that were found in the targets, together with
// those that were passed. For a file that is in both, the passed text is used.
func (c *collector) linterInput() *find.Found {
	input := c.set.Lint
	input.Sources = slices.Clone(input.Sources)

	for _, file := range c.set.AllConfigs() {
		path := file.Name
		isSameFile := func(other find.Source) bool { return other.Path == path }
		if slices.Contains(c.set.CopiedConfigs, file) && slices.ContainsFunc(input.Sources, isSameFile) {
			continue // the source that was found has the limits on the file's ${...} references
		}
		input.Sources = slices.DeleteFunc(input.Sources, isSameFile)
		input.Sources = append(input.Sources, find.Source{Path: path, Text: file.Text})
	}
	return &input
}

// dynamicOverrides returns the dynamic configs that change a node's configuration, by the
// path of its file.
func dynamicOverrides(clusters []*facts.Cluster) map[string][]config.Property {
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
	nodes []*online.Node
}

// ReadConfig reads a node's meta.properties through the node's own disk, which caches the
// file. It reads any other file from the operating system.
func (d linterDisk) ReadConfig(name string) ([]byte, fsx.Authority, error) {
	isMetaFileOf := func(dir string) bool { return metaprops.FileIn(dir) == name }
	for _, node := range d.nodes {
		settings := node.Settings()
		if slices.ContainsFunc(settings.Directories(), isMetaFileOf) {
			data, err := settings.Disk.ReadFile(name)
			return data, fsx.Authority{}, err
		}
	}
	return d.OS.ReadConfig(name)
}

// clusterOwning returns the first cluster with a node to which path belongs, or nil.
func clusterOwning(path string, clusters []*facts.Cluster) *facts.Cluster {
	for _, cluster := range clusters {
		for _, node := range cluster.Nodes {
			if node.Owns(path) {
				return cluster
			}
		}
	}
	return nil
}

// distributeLint gives each finding to the cluster of the node that it concerns, and
// everything else to unattributed.
func distributeLint(lint facts.Fact[*validate.Report], clusters []*facts.Cluster, unattributed *facts.Cluster) {
	if !lint.Known() {
		unattributed.Lint = facts.NotKnown[facts.Lint](lint.Reason)
		return
	}

	// lintOf returns the result to which a path belongs, and marks that result as observed.
	lintOf := func(path string) *facts.Lint {
		owner := cmp.Or(clusterOwning(path, clusters), unattributed)
		owner.Lint.Certainty = facts.Observed
		return &owner.Lint.Value
	}

	for _, file := range lint.Value.Files {
		result := lintOf(file.Path)
		if file.Error != "" {
			result.NotChecked = append(result.NotChecked, finding.Skipped{What: file.Path, Because: file.Error})
			continue
		}
		result.Files = append(result.Files, file.Path)
	}
	for _, f := range lint.Value.Findings {
		result := lintOf(f.File)
		result.Findings = append(result.Findings, f)
		if source.IsKubernetes(f.File) && !slices.Contains(result.FromKubernetes, f.File) {
			result.FromKubernetes = append(result.FromKubernetes, f.File)
		}
	}
	for _, skipped := range lint.Value.NotChecked {
		skipped.IsFailure = isUnreadConfig(skipped)
		result := lintOf(skipped.File)
		result.NotChecked = append(result.NotChecked, skipped)
	}
}
