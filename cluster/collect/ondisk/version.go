package ondisk

import (
	"slices"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/source"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// GuessVersion returns the Kafka version to assume if none was detected: the newest known version
// that accepts all files in set, or [release.Next] if the files need a newer one and a node has
// registered as such. If no version fits, it returns the newest known version.
func GuessVersion(set *source.Set, overrides []config.Property) release.Release {
	files := set.AllConfigs()
	acceptsAll := func(version release.Release) bool {
		isRejected := func(file *source.ConfigFile) bool { return file.Check(version, overrides...).Refusal != nil }
		return !slices.ContainsFunc(files, isRejected)
	}
	if acceptsAll(release.Newest()) {
		return release.Newest()
	}

	// An old version accepts any value for a key that it lacks, so the files alone can make a new
	// Kafka look like an old one. Only this rare case is worth another read of the logs.
	var level int16
	for _, log := range logsOfConfigs(set, overrides) {
		options := survey.Options{Release: release.Newest(), VerifyOnlyIfDamaged: true}
		surveyed, prediction, err := survey.Take(log, options)
		if err != nil {
			continue
		}
		if surveyed.HasFutureRegistration {
			return release.Next()
		}
		level = max(level, prediction.State.Features[release.MetadataVersionFeature])
	}

	for _, version := range slices.Backward(release.All()) {
		if version.LatestMetadataVersion().Level >= level && acceptsAll(version) {
			return version
		}
	}
	return release.Newest()
}

// logsOfConfigs returns the metadata logs that belong to the configurations in set, including copies.
// It omits an unreadable log, which the checks report.
func logsOfConfigs(set *source.Set, overrides []config.Property) []*metalog.Log {
	var logs []*metalog.Log
	for _, node := range set.Nodes {
		switch {
		case node.CopiedConfig != nil:
			for _, dir := range node.Dirs {
				logs = append(logs, dir.Log)
			}
		case node.Config != nil:
			parsed := &facts.Node{Config: facts.Observe(ParseConfigFile(node.Config, release.Newest(), overrides))}
			if log, err := OpenMetadataLog(parsed); err == nil && log != nil {
				logs = append(logs, log)
			}
		}
	}
	return logs
}
