// This file plans the formatting that ensure performs. Nothing here writes to disk. The
// cluster that the functions receive has one node, which is the node to format.

package setup

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
)

// plannedFormatting describes how a node will be formatted. The zero value means that there
// is nothing to format.
type plannedFormatting struct {
	assessment  *format.Assessment // the state of each directory, and the plan unless there is a conflict
	explanation string             // why the node bootstraps or joins the cluster; empty without "auto"
}

// hasConflicts reports whether any directory prevents formatting.
func (p plannedFormatting) hasConflicts() bool {
	return p.assessment != nil && len(p.assessment.Conflicts()) > 0
}

// planIfNeeded calls planFormatting if a directory has to be formatted, and otherwise returns
// the zero value. With --cluster-id auto, it also sets cluster.Intent.ClusterID if possible.
func (o *ensureOptions) planIfNeeded(
	app *cli.App, cmd *cobra.Command, node *ensuredNode, cluster *collect.Cluster,
) (plannedFormatting, error) {
	stored := cluster.Nodes[0]
	needsFormatting := slices.ContainsFunc(stored.Directories, (*collect.Directory).NeedsFormatting)

	// A directory of another cluster or node is reported by the checks, not by the planner.
	if needsFormatting && !forecast.HasForeignDirectory(cluster) {
		return o.planFormatting(app, cmd, node, cluster)
	}
	if !o.usesAuto() {
		return plannedFormatting{}, nil
	}

	if cluster.Intent.ClusterID == "" && !forecast.HasForeignDirectory(cluster) {
		cluster.Intent.ClusterID = stored.ClusterID()
	}

	// Nothing will be formatted, so a misuse of "auto" must not keep the node from starting.
	if err := o.checkAutoFlags(stored.Settings(), o.req.NoInitialControllers); err != nil {
		warn(app, err.Error()+". This will become an error when a log directory has to be formatted")
	}
	return plannedFormatting{}, nil
}

// planFormatting plans how to format the directories that need it. If there is no conflict,
// it changes cluster to the state that formatting will produce, so that the checks can judge
// that state before anything is written.
func (o *ensureOptions) planFormatting(
	app *cli.App, cmd *cobra.Command, node *ensuredNode, cluster *collect.Cluster,
) (plannedFormatting, error) {
	stored := cluster.Nodes[0]
	req, err := o.newFormatRequest(app, cmd, node, stored)
	if err != nil {
		return plannedFormatting{}, err
	}

	var explanation string
	if o.usesAuto() {
		explanation, err = o.resolveAuto(app, cluster, &req)
		if err != nil {
			return plannedFormatting{}, err
		}
	}
	req.Now = app.Now() // resolveAuto may have waited for the controllers

	assessment, err := format.Ensure(req)
	if err != nil {
		return plannedFormatting{}, err
	}
	if assessment.Plan == nil && len(assessment.Conflicts()) == 0 {
		// Another process has formatted the node since its disks were read.
		return plannedFormatting{}, stage.ErrExists
	}

	cluster.Time = req.Now
	cluster.Intent.ClusterID = req.ClusterID
	if assessment.Plan != nil {
		cluster.AssumeFormatted(stored, assessment.Plan)
	}
	return plannedFormatting{assessment: assessment, explanation: explanation}, nil
}

// newFormatRequest combines the flags with the node's Kafka version and configuration. stored
// is the current state of the node's disks.
func (o *ensureOptions) newFormatRequest(
	app *cli.App, cmd *cobra.Command, node *ensuredNode, stored *collect.Node,
) (format.Request, error) {
	version, err := o.formattingVersion(app, cmd, node, stored)
	if err != nil {
		return format.Request{}, err
	}
	settings, err := o.config.Node(app, version)
	if err != nil {
		return format.Request{}, err
	}

	req := o.req
	req.Rand = app.Rand
	req.Release = version
	req.Node = settings

	// A controller that has its metadata log is only getting another disk. It stays in its
	// quorum, whatever the flags say about how that quorum was bootstrapped.
	hasLog := stored.MetadataLog.Known() && stored.MetadataLog.Value.EndOffset > 0
	supportsDynamicQuorum := version >= release.V3_9
	if hasLog && supportsDynamicQuorum && isDynamicController(settings) {
		req.Standalone = false
		req.InitialControllers = nil
		req.NoInitialControllers = true
	}
	return req, nil
}

// formattingVersion returns the Kafka version whose file layout to write, or an error if
// that version can only be guessed.
func (o *ensureOptions) formattingVersion(
	app *cli.App, cmd *cobra.Command, node *ensuredNode, stored *collect.Node,
) (release.Release, error) {
	detected := o.correctVersionFromLog(app, node.detected, stored)
	if err := requireVersion(app, cmd, o.req, detected); err != nil {
		return 0, err
	}
	return detected.Release, nil
}

// correctVersionFromLog returns the version that the node's metadata log implies, if detected
// is a guess or does not support the log's metadata.version. Otherwise, it returns detected.
func (o *ensureOptions) correctVersionFromLog(
	app *cli.App, detected kafkaversion.Result, stored *collect.Node,
) kafkaversion.Result {
	if !stored.MetadataLog.Known() {
		return detected
	}
	level := stored.MetadataLog.Value.State.Features[release.MetadataVersionFeature]
	if level <= 0 {
		return detected // the log has no metadata.version
	}
	_, isSupported := detected.Release.MetadataVersionAt(level)
	if isSupported && detected.Guess == "" {
		return detected
	}

	file, overrides, err := o.config.Read(app)
	if err != nil {
		return detected
	}
	check := func(version release.Release) *config.Verdict { return file.Check(version, overrides...) }
	fromDisk := kafkaversion.ForLevel(level, stored.Settings().MetadataLogDir, check)
	if fromDisk.From == "" {
		return detected // no known version supports the level
	}
	return fromDisk
}
