package ondisk

import (
	"slices"

	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source"
)

// GuessVersion returns the Kafka version to assume if none was detected: the newest known version
// that accepts all of the files, or [release.Next] if the files need a newer one and a node has
// registered as such. If no version fits, it returns the newest known version.
func GuessVersion(files []*source.ConfigFile, overrides []config.Property) release.Release {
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
	for _, file := range files {
		node := &facts.Node{Config: facts.Observe(ParseConfigFile(file, release.Newest(), overrides))}
		log, err := OpenMetadataLog(node)
		if err != nil || log == nil {
			continue // the checks report an unreadable log
		}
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
