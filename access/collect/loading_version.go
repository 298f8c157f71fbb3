// This file determines how other Kafka versions would load the metadata logs that were read.

package collect

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// newestLoadingVersion returns the newest Kafka version, up to [Needs.Version], that accepts the
// configuration files and loads all metadata logs without ignoring any metadata. It reads the logs
// again only if Needs.Version does not load them.
func (r *Result) newestLoadingVersion() (version release.Release, found bool) {
	needs := &r.collector.needs
	logs := r.surveyedLogs()
	if !slices.ContainsFunc(logs, func(log *surveyedLog) bool { return !log.loads }) {
		return needs.Version.Value, true
	}

	configs := configChecks(r.collector.set, needs.Overrides)
	for _, older := range slices.Backward(release.All()) {
		if older >= needs.Version.Value || !acceptsAll(older, configs) {
			continue
		}
		if !slices.ContainsFunc(logs, func(log *surveyedLog) bool { return !log.loadsOn(older, needs) }) {
			return older, true
		}
	}
	return 0, false
}

// surveyedLog is a metadata log that [Collect] has read.
type surveyedLog struct {
	log      *metalog.Log
	config   *source.ConfigFile // nil if it is unknown
	loads    bool               // whether [Needs.Version] loads the log
	verified *verify.Report     // the same for all Kafka versions; nil until it is needed
}

// surveyedLogs returns the logs of the nodes, and [Needs.LeaderLogs].
func (r *Result) surveyedLogs() []*surveyedLog {
	c := r.collector
	var logs []*surveyedLog
	for _, cluster := range c.clusters {
		for _, node := range cluster.Facts.Nodes {
			log := cluster.Logs[node]
			if log == nil || !node.MetadataLog.Known() {
				continue
			}
			file := copiedConfigOf(c.set, log)
			if node.HasConfigFile() {
				isOwn := func(file *source.ConfigFile) bool { return file.Name == node.Settings().File }
				file, _ = sliceutil.Find(c.set.Configs(), isOwn)
			}
			loaded := node.MetadataLog.Value
			loads := loadsCompletely(&loaded.Survey, loaded.State.Image)
			logs = append(logs, &surveyedLog{log: log, config: file, loads: loads})
		}
	}

	for i, surveyed := range r.LeaderLogs {
		if surveyed.Known() {
			loads := loadsCompletely(surveyed.Value, nil)
			file := c.set.ConfigOfClusterLogs
			logs = append(logs, &surveyedLog{log: c.needs.LeaderLogs[i], config: file, loads: loads})
		}
	}
	return logs
}

// copiedConfigOf returns [source.Node.CopiedConfig] of the node that has log, or nil.
func copiedConfigOf(set *source.Set, log *metalog.Log) *source.ConfigFile {
	for _, node := range set.Nodes {
		if slices.ContainsFunc(node.Dirs, func(dir source.Dir) bool { return dir.Log == log }) {
			return node.CopiedConfig
		}
	}
	return nil
}

// loadsOn reads the log again, and reports whether version loads it.
func (l *surveyedLog) loadsOn(version release.Release, needs *Needs) bool {
	if l.verified == nil {
		l.verified = verify.Log(l.log)
	}
	options := survey.Options{Release: version, Verified: l.verified, LogFilesOnly: true}
	if l.config != nil {
		options.Config = l.config.Check(version, needs.Overrides...)
	}
	surveyed, prediction, err := survey.Take(l.log, options)
	return err == nil && loadsCompletely(surveyed, prediction.State)
}

// loadsCompletely reports whether the surveyed version starts with all metadata that it can recover.
// state is nil if the survey itself covers the topic configs.
func loadsCompletely(surveyed *survey.Result, state *image.Image) bool {
	if state != nil && survey.FindInvalidTopics(state, surveyed.Release) != nil {
		return false
	}
	recoversFromDamage := surveyed.Verdict == survey.Damaged && !surveyed.CorruptionIsFatal
	return surveyed.Verdict == survey.Loads || recoversFromDamage
}

// surveyLeaderLogs returns the value of [Result.LeaderLogs]. file may be nil.
func surveyLeaderLogs(needs *Needs, file *source.ConfigFile) []facts.Fact[*survey.Result] {
	return sliceutil.Map(needs.LeaderLogs, func(log *metalog.Log) facts.Fact[*survey.Result] {
		return facts.Gather(func() (*survey.Result, error) {
			options := survey.Options{Release: needs.Version.Value, IsTarget: needs.IsVersionTarget}
			if file != nil {
				options.Config = file.Check(options.Release, needs.Overrides...)
			}
			surveyed, _, err := survey.Take(log, options)
			return surveyed, err
		})
	})
}
