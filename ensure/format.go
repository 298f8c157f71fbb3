// This file plans the formatting that ensure performs. Nothing here writes to disk. The
// cluster that the functions receive has one node, which is the node to format.

package ensure

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/diagnose/start/storage"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// plannedFormatting describes how a node will be formatted. The zero value means that there
// is nothing to format.
type plannedFormatting struct {
	assessment  *format.Assessment // the state of each directory, and the plan unless there is a conflict
	explanation string             // why the node bootstraps or joins the cluster; empty without "auto"

	// nextStep tells the operator what to do after the node has started; it may be empty.
	nextStep finding.Fix
}

// hasConflicts reports whether any directory prevents formatting.
func (p plannedFormatting) hasConflicts() bool {
	return p.assessment != nil && len(p.assessment.Conflicts()) > 0
}

// planIfNeeded calls planFormatting if a directory has to be formatted, and otherwise returns
// the zero value. With --cluster-id auto, it also sets cluster.Intent.ClusterID if possible.
func (r *Request) planIfNeeded(ctx context.Context, cluster *facts.Cluster) (plannedFormatting, error) {
	stored := cluster.Nodes[0]
	needsFormatting := !stored.Settings().FormatsItself() &&
		slices.ContainsFunc(stored.Directories, (*facts.Directory).NeedsFormatting)

	// A directory of another cluster or node is reported by the checks, not by the planner.
	if needsFormatting && !storage.HasForeignDirectory(cluster) {
		if err := cmp.Or(cmp.Or(r.InputErrors...), r.ScramError); err != nil {
			return plannedFormatting{}, err
		}
		return r.planFormatting(ctx, cluster)
	}

	// Nothing will be formatted, so the inputs of formatting must not keep the node from starting.
	const consequence = ". This will become an error when a log directory has to be formatted"
	for _, err := range r.InputErrors {
		r.Env.Notes.Warn(err.Error() + consequence)
	}
	if r.ScramError != nil {
		r.Env.Notes.Advise(r.ScramError.Error() + consequence)
	}
	if !r.usesAuto() {
		return plannedFormatting{}, nil
	}

	if cluster.Intent.ClusterID == "" && !storage.HasForeignDirectory(cluster) {
		cluster.Intent.ClusterID = stored.ClusterID()
	}

	if err := r.checkAutoFlags(stored.Settings(), r.Format.NoInitialControllers); err != nil {
		r.Env.Notes.Warn(err.Error() + consequence)
	}
	return plannedFormatting{}, nil
}

// planFormatting plans how to format the directories that need it. If there is no conflict,
// it changes cluster to the state that formatting will produce, so that the checks can judge
// that state before anything is written.
func (r *Request) planFormatting(ctx context.Context, cluster *facts.Cluster) (plannedFormatting, error) {
	stored := cluster.Nodes[0]

	// A misread directory would look like a lost disk, and the node must not wait for other nodes
	// because of it. If Kafka rejects the configuration, that error comes first.
	defaultDirRefusal, usesDefaultByMistake := start.RefuseDefaultDirectory(cluster)
	if !usesDefaultByMistake && stored.Config.Value.Refusal == nil {
		if err := format.CheckNotMisread(stored.Settings()); err != nil {
			return plannedFormatting{}, err
		}
	}

	req, err := r.newFormatRequest(stored)
	if err != nil {
		return plannedFormatting{}, err
	}
	if usesDefaultByMistake {
		return plannedFormatting{}, &decisionError{decision: defaultDirRefusal}
	}

	if r.Format.ClusterID != quorum.Auto {
		req.ClusterID = cluster.ExpectedClusterID(stored)
	}
	if !r.IsClusterIDKnown {
		if err := checkNewClusterID(r.Env.Connector, req, r.ExplicitClusterID()); err != nil {
			return plannedFormatting{}, err
		}
	}

	var explanation string
	if r.usesAuto() {
		explanation, err = r.resolveAuto(ctx, cluster, &req)
		if err != nil {
			return plannedFormatting{}, err
		}
	}
	req.Now = r.Env.Now() // resolveAuto may have waited for the controllers
	nextStep := r.stepToBecomeVoter(stored, &req)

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
	return plannedFormatting{assessment: assessment, explanation: explanation, nextStep: nextStep}, nil
}

// newFormatRequest combines the flags with the node's Kafka version and configuration. stored
// is the current state of the node's disks.
func (r *Request) newFormatRequest(stored *facts.Node) (format.Request, error) {
	req, err := r.chooseLayout(stored)
	if err != nil {
		return format.Request{}, err
	}
	version := req.Release
	input := &r.Node.input
	r.Env.warn(input.File.Lint(version, input.Overrides))
	settings, warnings, err := nodeconfig.Accept(input.File.Name, version, input.check(version), format.DependsOnKey)
	for _, unresolved := range warnings {
		r.Env.Notes.Advise(unresolved) // often a secret that only Kafka's container mounts
	}
	if err != nil {
		return format.Request{}, err
	}

	req.Rand = r.Env.Rand
	req.Node = settings
	req.MatchesAnyCluster = r.ExplicitClusterID() == ""

	if staysInDynamicQuorum(stored, settings, version) {
		req.Standalone = false
		req.InitialControllers = nil
		req.NoInitialControllers = true
	}
	return req, nil
}

// staysInDynamicQuorum reports whether a controller must be formatted to join its quorum, whatever the
// flags say about how that quorum was bootstrapped.
func staysInDynamicQuorum(stored *facts.Node, settings *config.Node, version release.Release) bool {
	if version < release.V3_9 {
		return false // KIP-853 added dynamic quorums and their flags
	}
	if !isDynamicController(settings) {
		return false
	}

	// A controller that has its metadata log is only getting another disk.
	return stored.HasMetadataRecords() || stored.HasMisplacedLog()
}

// chooseLayout returns r.Format with the Kafka version and the layout to format for, or an
// error if they can only be guessed.
func (r *Request) chooseLayout(stored *facts.Node) (format.Request, error) {
	input := &r.Node.input
	var level int16
	if stored.MetadataLog.Known() {
		level = stored.MetadataLog.Value.State.Features[release.MetadataVersionFeature]
	}
	fromDisk := kafkaversion.ForLevel(level, input.check)
	if stored.MetadataLog.Known() && input.Detected.Guess != "" && input.Version.Value.IsFuture() {
		fromDisk = kafkaversion.Result{Release: input.Version.Value, From: "the node's registration"}
	}

	detected, req := replaceOutdatedVersions(input.Detected, r.Format, level, fromDisk)
	node := kafkaversion.Node{Check: input.check, FromDisk: func() kafkaversion.Result { return fromDisk }}
	req, note, err := detected.ChooseLayout(req, node, kafkaversion.FlagHint)
	if err != nil {
		return format.Request{}, err
	}
	if detected.Guess != input.Detected.Guess { // the version that was given or installed is outdated
		note = detected.Guess + "; using a layout for " + req.DescribeLayout()
	}
	if note != "" {
		r.Env.Notes.Note(note)
	}
	return req, nil
}

// replaceOutdatedVersions returns detected and req without the versions that the node has outgrown.
// The command line of ensure is often older than the cluster's last upgrade, and that must not keep
// the node from getting a new disk. level is the metadata.version on the node's disk, and fromDisk is
// the Kafka version that the disk shows, or the zero Result.
func replaceOutdatedVersions(
	detected kafkaversion.Result, req format.Request, level int16, fromDisk kafkaversion.Result,
) (kafkaversion.Result, format.Request) {
	if fromDisk.From == "" {
		return detected, req
	}

	canRunNode := detected.Release.IsFuture() || kafkaversion.SupportsLevel(detected.Release, level)
	switch {
	case detected.Guess != "":
		detected.From = "" // an installation of an unsupported version has not written this disk
	case !canRunNode:
		reason := fmt.Sprintf("Kafka %s (from %s) does not support the node's metadata.version",
			detected.Release, detected.From)
		detected = kafkaversion.Result{Release: release.Newest(), Guess: reason}
	}

	if req.ReleaseVersion == nil {
		return detected, req
	}
	requested, isKnown := release.LevelOf(*req.ReleaseVersion)
	if fromDisk.Release.IsFuture() || (isKnown && requested < level) {
		req.ReleaseVersion = nil
		current, hasName := release.Newest().MetadataVersionAt(level)
		if hasName && current.Stable(release.Newest()) && !fromDisk.Release.IsFuture() {
			req.ReleaseVersion = &current.Name
		}
	}
	return detected, req
}

// checkNewClusterID applies [format.CheckNewClusterID] and [format.Request.CheckPortableClusterID] to
// the ID that the user has specified, if any. It accepts the ID of a running cluster, which can then
// still get new nodes. The controllers are queried only if the ID would otherwise be refused.
func checkNewClusterID(connector online.Connector, req format.Request, id string) error {
	if id == "" {
		return nil
	}
	req.ClusterID = id
	err := cmp.Or(format.CheckNewClusterID(req.Node, id), req.CheckPortableClusterID())
	hasID := func(other facts.ReportedClusterID) bool { return identity.SameCluster(other.ClusterID, id) }
	if err != nil && slices.ContainsFunc(online.QueryClusterIDs(connector, req.Node).Value, hasID) {
		return nil
	}
	return err
}
