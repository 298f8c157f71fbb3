// This file checks how a Kafka version loads the metadata logs that were passed to preflight.

package check

import (
	"errors"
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

	// These fields are set by surveyLogs.
	verified *verify.Report // the same for all Kafka versions
	survey   *survey.Result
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

// newestLoadingVersion returns the newest Kafka version that loads all of the logs without ignoring
// any metadata. If no version does, it returns the newest version.
func newestLoadingVersion(logs []*passedLog, overrides []config.Property) (release.Release, error) {
	failsToLoad := func(log *passedLog) bool {
		recoversFromDamage := log.survey.Verdict == survey.Damaged && !log.survey.CorruptionIsFatal
		return log.survey.Verdict != survey.Loads && !recoversFromDamage
	}
	for _, version := range slices.Backward(release.All()) {
		if err := surveyLogs(logs, cli.AssumeVersion(version), overrides); err != nil {
			return 0, err
		}
		if !slices.ContainsFunc(logs, failsToLoad) {
			return version, nil
		}
	}
	return release.Newest(), nil
}

// surveyLogs sets the survey of each log to that for a Kafka version.
func surveyLogs(logs []*passedLog, fact collect.Fact[release.Release], overrides []config.Property) error {
	version := fact.Value
	for _, log := range logs {
		if log.survey != nil && log.survey.Release == version {
			continue
		}
		if log.verified == nil {
			log.verified = verify.Log(log.log)
		}

		isTarget := fact.Certainty == collect.Observed
		options := survey.Options{Release: version, IsTarget: isTarget, Verified: log.verified}
		if log.config != nil {
			options.Config = log.config.Check(version, overrides...)
		}
		result, _, err := survey.Take(log.log, options)
		if err != nil {
			return err
		}
		log.survey = result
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

// addFindingsTo adds the findings about l that report lacks.
func (l *passedLog) addFindingsTo(report *finding.Report) {
	loading.AddFindings(report, l.survey, !l.isLocal)
}

// upgradeFindings describes the upgrades of metadata.version that the logs allow. The nodes of a
// cluster share one finding, unless their logs differ.
func upgradeFindings(logs []*passedLog) []finding.Finding {
	var findings []finding.Finding
	for _, log := range logs {
		if log.survey.Upgrade == nil {
			continue
		}
		f := loading.DescribeUpgrade(log.survey)
		isSame := func(other finding.Finding) bool { return other.MessageWithEvidence() == f.MessageWithEvidence() }
		if !slices.ContainsFunc(findings, isSame) {
			findings = append(findings, f)
		}
	}
	return findings
}
