// This file checks how Kafka versions load the metadata logs that were passed to preflight.

package check

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/check/loading"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source"
)

// passedLog is the metadata log of a directory, an archive or an address among the arguments.
type passedLog struct {
	log     *metalog.Log
	isLocal bool // the log's path is a directory on this machine

	// config is the configuration that names the directory, in which case isOwnDirectory is true.
	// Otherwise, it is the only configuration among the arguments, or nil.
	config         *source.ConfigFile
	isOwnDirectory bool

	// These fields are set by checkLogs.
	surveys         []*survey.Result  // one for each Kafka version
	loadingVersions []release.Release // the versions that start with all usable metadata
}

// passedLogs returns the logs in set, including those of its running clusters.
func passedLogs(app *cli.App, set *source.Set, overrides []config.Property) ([]*passedLog, error) {
	files := set.Configs()
	var onlyConfig *source.ConfigFile
	if len(files) == 1 {
		onlyConfig = files[0]
	}

	var logs []*passedLog
	for _, node := range set.Nodes {
		for _, dir := range node.Dirs {
			// The directories do not depend on the Kafka version.
			owner, isOwned := sliceutil.Find(files, func(file *source.ConfigFile) bool {
				return dir.IsOneOf(file.Check(release.Newest(), overrides...).Node)
			})
			if !isOwned {
				owner = onlyConfig
			}
			logs = append(logs, &passedLog{log: dir.Log, isLocal: dir.IsLocal, config: owner, isOwnDirectory: isOwned})
		}
	}
	for _, cluster := range set.Clusters {
		_, fetched, err := app.Opener.OpenLogs([]string{cluster.Address}, source.AllLogDirs)
		if err != nil {
			return nil, err
		}
		for _, log := range fetched {
			logs = append(logs, &passedLog{log: log, config: onlyConfig})
		}
	}

	for _, passed := range logs {
		if err := distribution.CheckLogs(passed.log); err != nil {
			return nil, err
		}
	}
	return logs, nil
}

// removeNodesOnOtherMachines removes a configuration from set if it was evidently passed to
// describe one of logs, which is a copy, and returns what is not checked as a result. That is
// the case if it is the only one, and none of its own log directories exists here.
func removeNodesOnOtherMachines(set *source.Set, logs []*passedLog, overrides []config.Property) []finding.Skipped {
	hasOwnDirectory := slices.ContainsFunc(logs, func(log *passedLog) bool { return log.isOwnDirectory })
	if len(logs) == 0 || len(set.Configs()) != 1 || hasOwnDirectory {
		return nil
	}

	file := set.Configs()[0]
	for _, dir := range file.Check(release.Newest(), overrides...).Node.Directories() {
		if _, err := file.Disk.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			return nil
		}
	}
	set.Nodes = sliceutil.Reject(set.Nodes, func(node *source.Node) bool { return node.Config == file })
	return []finding.Skipped{{
		What:    "the start of the node configured in " + file.Name,
		Because: "none of its log directories exists on this machine",
	}}
}

// checkAllVersions checks logs against every Kafka version. It returns the assumption that the
// nodes run the newest version that loads as many of the logs as any.
func checkAllVersions(logs []*passedLog, overrides []config.Property) (collect.Fact[release.Release], error) {
	err := checkLogs(logs, release.All(), overrides)

	best := release.Newest()
	mostLoaded := 0
	for _, version := range release.All() {
		loaded := sliceutil.Filter(logs, func(log *passedLog) bool {
			return slices.Contains(log.loadingVersions, version)
		})
		if len(loaded) >= mostLoaded {
			best = version
			mostLoaded = len(loaded)
		}
	}
	assumption := fmt.Sprintf("the node runs Kafka %s; pass --kafka-version if it does not", best)
	return collect.Assume(best, assumption), err
}

// checkLogs checks every log against every version.
func checkLogs(logs []*passedLog, versions []release.Release, overrides []config.Property) error {
	for _, log := range logs {
		verified := verify.Log(log.log) // the same for all versions

		for _, version := range versions {
			options := survey.Options{Release: version, Verified: verified}
			if log.config != nil {
				options.Config = log.config.Check(version, overrides...)
			}
			result, _, err := survey.Take(log.log, options)
			if err != nil {
				return err
			}

			log.surveys = append(log.surveys, result)
			recoversFromDamage := result.Verdict == survey.Damaged && !result.CorruptionIsFatal
			if result.Verdict == survey.Loads || recoversFromDamage {
				log.loadingVersions = append(log.loadingVersions, version)
			}
		}
	}
	return nil
}

// belongsTo reports whether l is in one of the directories from which a node was read.
func (l *passedLog) belongsTo(node *collect.Node) bool {
	if l.isOwnDirectory {
		return node.Config.Known() && node.Settings().File == l.config.Name
	}
	return node.LogPath == l.log.LogDir().Path
}

// reflectStartFindings keeps the verdict on l from suggesting a safe start if its node has an error
// outside the log. It does nothing if several Kafka versions were checked.
func (l *passedLog) reflectStartFindings(findings []finding.Finding) {
	if len(l.surveys) != 1 || l.surveys[0].Verdict == survey.Fails {
		return
	}
	result := l.surveys[0]
	for _, f := range findings {
		isAboutLog := result.Has(func(o survey.Obstacle) bool { return loading.Describe(result, o).Rule == f.Rule })
		if f.Severity == finding.Error && !isAboutLog {
			result.Verdict = survey.MustNotStart
		}
	}
}

// addFindingsTo adds the findings about l to report, if only one Kafka version was checked.
func (l *passedLog) addFindingsTo(report *finding.Report) {
	if len(l.surveys) == 1 {
		loading.AddFindings(report, l.surveys[0], !l.isLocal)
	}
}
