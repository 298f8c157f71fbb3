package inputs

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery"
)

// openTargets opens the metadata logs in paths. With --without-metadata, it also opens log
// directories that have none, because they can have a bootstrap.checkpoint.
func (r *Request) openTargets(env *Env, paths []string) (*source.Targets, error) {
	if r.WithoutMetadata {
		targets, _, err := env.Opener.OpenLogs(paths, source.AllLogDirs)
		return targets, err
	}
	if r.ReleaseVersion != "" {
		return nil, fault.AsUsage(errors.New("--release-version requires --without-metadata"),
			"remove --release-version; the surviving metadata log contains the feature levels")
	}

	targets, logs, err := env.Opener.OpenLogs(paths, source.OneLogPerNode)
	if err == nil && len(logs) > 0 {
		return targets, nil
	}

	// No metadata log could be opened. If all paths are valid log directories without any
	// metadata records, report that instead of the error about one path.
	_, dirs, dirsErr := env.Opener.OpenLogs(paths, source.AllLogDirs)
	hasRecords := func(log *metalog.Log) bool { return len(log.Segments)+len(log.Snapshots) > 0 }
	if dirsErr == nil && !slices.ContainsFunc(dirs, hasRecords) {
		return nil, recovery.NoMetadataError()
	}
	return nil, err
}

// newPlan creates the plan from the logs that openTargets returned.
func (r *Request) newPlan(logs []*copies.Copy) (*recovery.Plan, error) {
	if !r.WithoutMetadata {
		return recovery.NewPlan(logs, r.Options)
	}

	isDetected := r.Kafka.From != "" && r.Kafka.Guess == ""
	if r.ReleaseVersion == "" && isDetected && !recovery.HasBootstrapFeatures(logs) {
		// The printed commands name the version, because they may run in another environment, as with sudo.
		r.ReleaseVersion = r.Kafka.Release.Known().String()
		r.Arguments = append(r.Arguments, "--release-version", r.ReleaseVersion)
	}
	return recovery.NewPlanWithoutMetadata(logs, r.Options, r.ReleaseVersion)
}
