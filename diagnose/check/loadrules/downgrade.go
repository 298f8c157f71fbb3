// This file builds the fix for feature levels that are too high for a release: the downgrade if
// Kafka allows it, and the alternatives if it does not.

package loadrules

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// downgradeFix downgrades the features whose levels are too high. It is empty if there are none.
func downgradeFix(r *survey.Result) finding.Fix {
	var flags, warnings []string
	assurance := " No records are lost."
	for _, f := range r.Features {
		// kraft.version cannot be downgraded; see refusedDowngrades.
		if f.Level <= f.Highest || f.Name == release.KRaftVersionFeature {
			continue
		}
		flags = append(flags, "--feature", fmt.Sprintf("%s=%d", f.Name, f.Highest))
		warnings = append(warnings, downgradeWarnings(f)...)
		if !IsKnownLevel(f.Name, f.Level) {
			assurance = ""
		}
	}
	if len(flags) == 0 {
		return finding.Fix{}
	}

	facts := risky.Observed{risky.DowngradeKeepsRecordFormat: refusedDowngrades(r).IsEmpty()}
	return finding.Advice(warnings...).
		Thenf("Downgrade the feature levels while all nodes still run the newer Kafka version.%s", assurance).
		Run(kafkatool.AnyBroker.DowngradeFeatures(flags...)).Risky(risky.DowngradeFeatures, facts)
}

// downgradeLosses lists the consequences of downgrading a feature below a level.
var downgradeLosses = []struct {
	feature string
	below   int16  // the consequence applies to all levels below this one
	text    string // completes the sentence "After the downgrade of FEATURE, ..."
}{
	{"transaction.version", 2, "producers no longer use transaction protocol version 2 (KIP-890), " +
		"which fences late writes from an earlier transaction"},
	{"transaction.version", 1, "transaction state is written in the old format"},
	{"group.version", 1, "consumers with group.protocol=consumer (KIP-848) can no longer join " +
		"and must use the classic protocol"},
	{release.ELRFeature, 1, "eligible leader replicas (KIP-966) are no longer tracked, " +
		"so losing all in-sync replicas requires an unclean election"},
	{"share.version", 2, "dead-letter queues for share groups are disabled"},
	{"share.version", 1, "share groups (KIP-932) are disabled"},
	{"streams.version", 1, "Kafka Streams applications with group.protocol=streams (KIP-1071) can no longer join"},
}

// downgradeWarnings returns a sentence for each consequence of downgrading f to the highest
// level that the release supports.
func downgradeWarnings(f survey.Feature) []string {
	var warnings []string
	for _, loss := range downgradeLosses {
		crossesLevel := f.Highest < loss.below && loss.below <= f.Level
		if loss.feature == f.Name && crossesLevel {
			warnings = append(warnings, "Note that after the downgrade of "+f.Name+", "+loss.text+".")
		}
	}

	if !IsKnownLevel(f.Name, f.Level) {
		warnings = append(warnings, fmt.Sprintf("Note that %s level %d is newer than this kraftctl build, "+
			"so it is unknown whether it can be downgraded and what would be lost.", f.Name, f.Level))
	}
	return warnings
}

// IsKnownLevel reports whether any known release supports the level, even as unstable.
func IsKnownLevel(feature string, level int16) bool {
	const allowUnstable = true
	return slices.ContainsFunc(release.All(), func(r release.Release) bool {
		return survey.SupportedLevels(r, feature, allowUnstable).Has(level)
	})
}

// refusedDowngrades returns a prohibition for each required downgrade that Kafka would reject. The
// rejections were observed on 3.3.2 through 4.4.0.
func refusedDowngrades(r *survey.Result) finding.Fix {
	var fix finding.Fix
	version := metadataVersionOf(r)
	if lowest := survey.LowestDowngrade(version.Level); lowest > version.Highest {
		fix = finding.Forbidf(finding.Action{}, "Do not try to downgrade metadata.version below %s, which changed "+
			"the record format. Kafka rejects that, even with --unsafe.", survey.FormatLevel(version.Name, lowest))
	}
	if r.HasKind(survey.DynamicQuorum) {
		fix = fix.Then(finding.Forbidf(finding.Action{}, "Do not try to downgrade kraft.version. Kafka rejects that."))
	}
	return fix
}

// alternativesFix returns the options that remain if a downgrade is impossible.
func alternativesFix(r *survey.Result) finding.Fix {
	supportsLevels := func(candidate release.Release) bool {
		const allowUnstable = false
		return !slices.ContainsFunc(r.Features, func(f survey.Feature) bool {
			return !survey.SupportedLevels(candidate, f.Name, allowUnstable).Has(f.Level)
		})
	}
	stay := finding.Advice("Stay on the Kafka version that wrote the metadata log.")
	if oldest, ok := sliceutil.Find(release.All(), supportsLevels); ok {
		stay = finding.Fixf("Stay on Kafka %s or later.", oldest)
	}

	return stay.Casef("If you must run Kafka %s", r.Release).
		Thenf("Create a new cluster.").
		Thenf("Recreate the topics, configs, ACLs, quotas and users. Begin with the output of this command.").
		Run(finding.NewCommand("kraftctl", "export", r.Directory, "--output", "commands")).
		Thenf("Copy the data. Anything that you do not copy is lost.")
}
