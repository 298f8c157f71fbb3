// This file assumes a Kafka version if none was detected.

package collect

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ResolveVersion returns detected if it is known, and otherwise an assumption that fits the files in
// set. [Collect] and [State] call it for [Needs.Version], so it is only for a caller that must parse a
// configuration before it collects.
func ResolveVersion(
	detected facts.Fact[release.Release], set *source.Set, overrides []config.Property,
) facts.Fact[release.Release] {
	if detected.Known() {
		return detected
	}
	return assumeVersion(guessVersion(set, overrides))
}

func assumeVersion(version release.Release) facts.Fact[release.Release] {
	return facts.Assume(version, fmt.Sprintf("the node runs Kafka %s; pass --kafka-version if it does not", version))
}

// guessVersion returns the Kafka version to assume if none was detected: the newest known version
// that accepts all files in set, or [release.Next] if the files need a newer one and a node has
// registered as such. If no version fits, it returns the newest known version.
//
// Kafka 4 accepts the file of a migrating controller, but ignores its ZooKeeper settings. For files
// that need ZooKeeper, Kafka 3.9 therefore counts as the newest version, unless a log rules it out.
func guessVersion(set *source.Set, overrides []config.Property) release.Release {
	configs := configChecks(set, overrides)
	usesZooKeeper := needsZooKeeper(set, overrides)
	if !usesZooKeeper && acceptsAll(release.Newest(), configs) {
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

	newest := release.Newest()
	if usesZooKeeper && level <= release.V3_9.LatestMetadataVersion().Level {
		newest = release.V3_9
	}
	candidates := release.Range{Since: release.OldestSupporting(level), Until: newest}
	if version, found := kafkaversion.NewestAccepting(candidates, configs...); found {
		return version
	}
	return newest
}

// needsZooKeeper reports whether [config.NeedsZooKeeper] is true for any configuration in set.
func needsZooKeeper(set *source.Set, overrides []config.Property) bool {
	return slices.ContainsFunc(set.AllConfigs(), func(file *source.ConfigFile) bool {
		return config.NeedsZooKeeper(file.Check(release.V3_9, overrides...).Node.ExplicitValue)
	})
}

// configChecks returns a parser for each configuration in set.
func configChecks(set *source.Set, overrides []config.Property) []kafkaversion.Check {
	return sliceutil.Map(set.AllConfigs(), func(file *source.ConfigFile) kafkaversion.Check {
		return func(version release.Release) *config.Verdict { return file.Check(version, overrides...) }
	})
}

// acceptsAll reports whether version accepts each of the configurations.
func acceptsAll(version release.Release, configs []kafkaversion.Check) bool {
	_, found := kafkaversion.NewestAccepting(release.Range{Since: version, Until: version}, configs...)
	return found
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
			parsed := ondisk.ParseConfigFile(node.Config, release.Newest(), overrides)
			log, err := ondisk.OpenMetadataLog(&facts.Node{Config: facts.Observe(parsed)})
			if err == nil && log != nil {
				logs = append(logs, log)
			}
		}
	}
	return logs
}
