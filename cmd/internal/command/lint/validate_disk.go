package lint

import (
	"slices"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// diskChecker implements --disk.
type diskChecker struct {
	app       *cli.App
	detected  whichkafka.Result
	overrides []config.Property
	metas     []validate.Meta
}

// check predicts the start of one cluster from the log directories on this machine. It
// implements [validate.Options.Forecast].
func (c *diskChecker) check(
	sources []*validate.Source, version release.Release, isPartial bool,
) ([]finding.Finding, []finding.Skipped) {
	files, skipped := c.readFiles(sources)

	// An image tag can name the version of a cluster even if none was detected overall.
	detected := c.detected
	if detected.Guess == "" || slices.ContainsFunc(sources, func(s *validate.Source) bool { return s.Release != nil }) {
		detected = whichkafka.Result{Release: version}
	}
	request := collect.Request{
		Kinds:             forecast.Needs(forecast.Validate),
		Time:              c.app.Now(),
		Version:           cli.VersionFact(detected, files, c.overrides),
		VerifyAllSegments: true,
	}

	for _, file := range files {
		node := collect.NodeRequest{
			Config:       collect.Observe(file.Parse(request.Version.Value, c.overrides)),
			UsesJAASFile: c.app.UsesJAASFile(),
		}
		survey := collect.Collect(collect.Request{Kinds: collect.KindDirectories, Nodes: []collect.NodeRequest{node}})

		locality := forecast.LocalityOf(survey.Nodes[0], c.metas)
		if locality == forecast.Local {
			request.Nodes = append(request.Nodes, node)
		} else if reason := locality.SkipReason(); reason != "" {
			skipped = append(skipped, skippedStorage(node.Config.Value.Node.File, reason))
		}
	}

	cluster := collect.Collect(request)
	cluster.Partial = isPartial || len(cluster.Nodes) < len(sources) || !cluster.HasAllControllers()
	report := forecast.Run(cluster, forecast.Validate)
	return report.Findings, append(skipped, report.NotChecked...)
}

// readFiles reads the sources that are files again, this time with the permissions of the
// node's user. The paths in a container's configuration are not paths on this machine.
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
		files = append(files, file)
	}
	return files, skipped
}

func skippedStorage(path, reason string) finding.Skipped {
	name := path
	if path == validate.Stdin {
		name = "standard input"
	}
	return finding.Skipped{File: path, What: "the storage of the node in " + name, Because: reason}
}
