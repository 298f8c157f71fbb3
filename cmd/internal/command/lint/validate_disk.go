package lint

import (
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
	"github.com/kraftctl/kraftctl/validate"
)

// diskChecker implements "kraftctl validate --disk", which also reads the log directories
// that the configuration files refer to.
type diskChecker struct {
	app       *cli.App
	detected  kafkaversion.Result // the Kafka version that was detected for the whole run
	overrides []config.Property   // the values of --set
	metas     []validate.Meta     // the meta.properties files that were found
	resolve   bool                // the value of --resolve
}

// check predicts the start of one cluster from the log directories on this machine. It
// implements [validate.Options.Forecast]. isPartial is true if sources are known to be only
// some of the cluster's nodes.
func (c *diskChecker) check(
	sources []*validate.Source, version release.Release, isPartial bool,
) ([]finding.Finding, []finding.Skipped) {
	files, skipped := c.readFiles(sources)

	request := collect.Request{
		Kinds:             check.Needs(check.Validate),
		Time:              c.app.Now(),
		Version:           cli.VersionFact(c.clusterVersion(sources, version), files, c.overrides),
		VerifyAllSegments: true,
	}

	for _, file := range files {
		node := collect.NodeRequest{
			Config:       collect.Observe(file.Parse(request.Version.Value, c.overrides)),
			UsesJAASFile: c.app.UsesJAASFile(),
		}

		// Only the nodes whose log directories are on this machine can be checked.
		locality := c.localityOf(node)
		if locality == check.Local {
			request.Nodes = append(request.Nodes, node)
		} else if reason := locality.SkipReason(); reason != "" {
			skipped = append(skipped, skippedStorage(node.Config.Value.Node.File, reason))
		}
	}

	cluster := collect.Collect(request)
	hasSkippedNodes := len(cluster.Nodes) < len(sources)
	cluster.Partial = isPartial || hasSkippedNodes || !cluster.HasAllControllers()

	report := check.Run(cluster, check.Validate)
	return report.Findings, append(skipped, report.NotChecked...)
}

// localityOf reads just enough of a node's log directories to tell whether they are on this
// machine.
func (c *diskChecker) localityOf(node collect.NodeRequest) check.Locality {
	cluster := collect.Collect(collect.Request{Kinds: collect.KindDirectories, Nodes: []collect.NodeRequest{node}})
	return check.LocalityOf(cluster.Nodes[0], c.metas)
}

// clusterVersion returns the Kafka version of one cluster, given the version that the linter
// uses for it. The result is marked as a guess only if no version was detected for the run
// and none of the cluster's sources has one from an image tag.
func (c *diskChecker) clusterVersion(sources []*validate.Source, version release.Release) kafkaversion.Result {
	hasOwnVersion := func(source *validate.Source) bool { return source.Release != nil }
	if c.detected.Guess != "" && !slices.ContainsFunc(sources, hasOwnVersion) {
		return c.detected
	}
	return kafkaversion.Result{Release: version}
}

// readFiles reads the configuration files among sources again, this time with the
// permissions of the node's user. It omits Compose files and manifests, because the paths in
// a container's configuration are not paths on this machine.
func (c *diskChecker) readFiles(sources []*validate.Source) (files []*cli.Configuration, skipped []finding.Skipped) {
	for _, source := range sources {
		if isFromManifest(*source) {
			continue
		}
		if source.Path == validate.Stdin {
			const reason = "--disk cannot be used with a configuration from standard input"
			skipped = append(skipped, skippedStorage(source.Path, reason))
			continue
		}

		file, err := c.app.ReadConfig(source.Path)
		if err != nil {
			skipped = append(skipped, skippedStorage(source.Path, err.Error()))
			continue
		}
		if !c.resolve {
			file.DisableProviders()
		}
		files = append(files, file)
	}
	return files, skipped
}

// skippedStorage records why the log directories of the node in path were not checked.
func skippedStorage(path, reason string) finding.Skipped {
	name := path
	if path == validate.Stdin {
		name = "standard input"
	}
	return finding.Skipped{File: path, What: "the storage of the node in " + name, Because: reason}
}
