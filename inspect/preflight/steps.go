// This file turns the findings into steps that let a release load the directory.

package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// featuresTool is the start of every kafka-features.sh command in a step.
const featuresTool = "kafka-features.sh --bootstrap-server HOST:PORT "

// Kafka's responses to rejected downgrades, observed on 3.3.2 through 4.4.0.
const (
	refusedSafe   = "Refusing to perform the requested downgrade because it might delete metadata information."
	refusedUnsafe = "Unsafe metadata downgrade is not supported in this version."
	refusedKRaft  = "Invalid update version 0 for feature kraft.version. Can't downgrade the version of this feature."
)

// downgradeLosses lists the consequences of downgrading a feature below a level.
var downgradeLosses = []struct {
	feature string
	below   int16
	text    string
}{
	{"transaction.version", 2, "producers no longer use transaction protocol version 2 (KIP-890), " +
		"which fences late writes from an earlier transaction"},
	{"transaction.version", 1, "transaction state is written in the old format"},
	{"group.version", 1, "consumers with group.protocol=consumer (KIP-848) can no longer join " +
		"and must use the classic protocol"},
	{"eligible.leader.replicas.version", 1, "eligible leader replicas (KIP-966) are no longer tracked, " +
		"so losing all in-sync replicas requires an unclean election"},
	{"share.version", 2, "dead-letter queues for share groups are disabled"},
	{"share.version", 1, "share groups (KIP-932) are disabled"},
	{"streams.version", 1, "Kafka Streams applications with group.protocol=streams (KIP-1071) can no longer join"},
}

// planSteps returns the steps for the report's findings and verdict. The result is never nil.
func (c *checker) planSteps() []Step {
	if c.report.Verdict == Loads {
		return []Step{}
	}
	if c.logIsEmpty() {
		return c.appendCommonSteps(c.reformatSteps())
	}

	// In these two cases, no other step would help.
	if steps := c.versionUpgradeSteps(); len(steps) > 0 {
		return steps
	}
	if steps := c.impossibleDowngradeSteps(); len(steps) > 0 {
		return append(steps, c.alternativeSteps()...)
	}
	return c.appendCommonSteps(c.obsoleteRecordSteps())
}

// appendCommonSteps appends the fixes of individual findings, a step to examine any damage,
// and the step to run preflight again.
func (c *checker) appendCommonSteps(steps []Step) []Step {
	for _, f := range c.report.Findings {
		// Only a fix that is specific to its finding is a step, not the rule's general advice.
		if f.Fix == f.rule.Fix || f.Effect == Note {
			continue
		}
		step := Step{Risk: Safe, Text: f.Fix}
		if !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
	}

	if c.report.hasFinding(func(f Finding) bool { return f.Effect == Breaks }) {
		steps = append(steps, Step{
			Command: "kraftctl inspect verify " + text.ShellQuote(c.dir),
			Risk:    Safe,
			Text:    "Find out which records are lost and how Kafka will handle each damaged file at startup.",
		})
	}

	advice := fmt.Sprintf("Run preflight again on the log directory of every node before you start Kafka %s.", c.rel)
	return append(steps, c.recheckStep(advice))
}

// reformatSteps returns the step for a new node whose initial records the release cannot
// use, or nil if it can use them.
func (c *checker) reformatSteps() []Step {
	hasUnusableRecords := c.report.hasFinding(func(f Finding) bool {
		return f.isAboutLevel() || f.rule == recordLayout || f.rule == recordType || f.rule == recordsIgnored
	})
	if !hasUnusableRecords {
		return nil
	}

	clusterID := text.ShellQuote(cmp.Or(c.report.ClusterID, "CLUSTER_ID"))
	return []Step{{
		Command: fmt.Sprintf("kraftctl format --portable --release-version %s -c server.properties -t %s",
			c.rel, clusterID),
		Risk: Safe,
		Text: fmt.Sprintf("The node has never run, so delete the files that formatting created and format the node "+
			"again for Kafka %s. Keep your other flags (--standalone, --initial-controllers, "+
			"--no-initial-controllers, --add-scram).", c.rel),
	}}
}

// versionUpgradeSteps returns the steps for a metadata.version that is too low for the
// release, or nil if it is high enough.
func (c *checker) versionUpgradeSteps() []Step {
	const feature = release.MetadataVersionFeature
	level, hasVersion := c.loaded.levels[feature]
	required := supportedLevels(c.rel, feature, c.node.UnstableFeatureVersions).Min
	if !hasVersion || level >= required {
		return nil
	}

	upgrade := Step{
		Command: featuresTool + fmt.Sprintf("upgrade --feature metadata.version=%d", required),
		Risk:    Safe,
		Text: fmt.Sprintf("Upgrade metadata.version while the cluster is still on Kafka 3.3 to 3.9. "+
			"Kafka %s requires metadata.version %s or later, but the cluster is at %s.",
			c.rel, formatLevel(feature, required), formatLevel(feature, level)),
	}
	return []Step{
		upgrade,
		c.snapshotStep("includes the metadata.version upgrade"),
		c.recheckStep("Check the log directory again."),
	}
}

// impossibleDowngradeSteps returns the required downgrades that Kafka would reject.
func (c *checker) impossibleDowngradeSteps() []Step {
	const feature = release.MetadataVersionFeature
	level, hasVersion := c.loaded.levels[feature]
	highest := supportedLevels(c.rel, feature, c.node.UnstableFeatureVersions).Max
	lowest := lowestDowngrade(level)

	var steps []Step
	if hasVersion && lowest > highest {
		limit := "cannot be downgraded"
		if lowest < level {
			limit = fmt.Sprintf("cannot be downgraded below %s", formatLevel(feature, lowest))
		}
		steps = append(steps, Step{
			Command: featuresTool + fmt.Sprintf("downgrade --feature metadata.version=%d", highest),
			Risk:    Impossible,
			Text: fmt.Sprintf("metadata.version %s %s, because that level changed the record format. "+
				"Kafka responds with %q With --unsafe, Kafka responds with %q",
				formatLevel(feature, level), limit, refusedSafe, refusedUnsafe),
		})
	}

	if c.report.hasFinding(func(f Finding) bool { return f.rule == dynamicQuorum }) {
		steps = append(steps, Step{
			Command: featuresTool + "downgrade --feature kraft.version=0",
			Risk:    Impossible,
			Text:    fmt.Sprintf("kraft.version cannot be downgraded. Kafka responds with %q", refusedKRaft),
		})
	}
	return steps
}

// alternativeSteps returns the options that remain if a downgrade is impossible.
func (c *checker) alternativeSteps() []Step {
	stay := Step{Risk: Safe, Text: "Stay on the current Kafka version."}
	if oldest, ok := sliceutil.Find(release.All(), c.supportsLoadedLevels); ok {
		stay.Text = fmt.Sprintf("Stay on Kafka %s or later.", oldest)
	}

	restore := Step{
		Command: "kraftctl restore BACKUP.tar.zst DIR",
		Risk:    Loses,
		Text: "Alternatively, restore a pre-upgrade backup on all controllers. " +
			"All metadata changes since the backup will be permanently lost.",
	}
	rebuild := Step{
		Command: "kraftctl export topics " + text.ShellQuote(c.dir) + " --output commands",
		Risk:    Loses,
		Text: fmt.Sprintf("Alternatively, create a new cluster on Kafka %s, recreate the topics, configs, ACLs, "+
			"quotas and users, and copy the data. "+
			"The following command prints the commands that recreate the topics.", c.rel),
	}
	return []Step{stay, restore, rebuild}
}

// supportsLoadedLevels reports whether r supports all feature levels of the directory
// without enabling unstable feature versions.
func (c *checker) supportsLoadedLevels(r release.Release) bool {
	const allowUnstable = false
	for name, level := range c.loaded.levels {
		if !supportedLevels(r, name, allowUnstable).Has(level) {
			return false
		}
	}
	return true
}

// obsoleteRecordSteps returns the steps that keep the release from reading records that it
// rejects: a downgrade, a new snapshot, and the removal of bootstrap.checkpoint.
func (c *checker) obsoleteRecordSteps() []Step {
	var steps []Step
	if downgrade, needed := c.downgradeStep(); needed {
		steps = append(steps, downgrade, c.snapshotStep("includes the feature level downgrade"))
	} else if condition := c.snapshotCondition(); condition != "" {
		steps = append(steps, c.snapshotStep(condition))
	}

	if c.report.hasFinding(func(f Finding) bool { return f.phase == atBootstrap && f.Effect == Stops }) {
		path := text.ShellQuote(c.checkpointPath())
		steps = append(steps, Step{
			Command: fmt.Sprintf("mv %s %s.old", path, path),
			Risk:    Safe,
			Text: fmt.Sprintf("Rename bootstrap.checkpoint on every node while the node is stopped. "+
				"The metadata log no longer needs the file, but Kafka %s reads it at every start.", c.rel),
		})
	}
	return steps
}

// downgradeStep returns the step that downgrades all features whose levels are too high
// for the release, and whether there are any.
func (c *checker) downgradeStep() (Step, bool) {
	var flags, warnings []string
	assurance := " Kafka allows this downgrade, and no records are lost."
	for _, f := range c.report.Features {
		if f.Name == release.KRaftVersionFeature || f.Level <= f.Highest {
			continue
		}
		flags = append(flags, "--feature "+text.ShellQuote(fmt.Sprintf("%s=%d", f.Name, f.Highest)))

		warnings = append(warnings, downgradeWarnings(f)...)
		if !isKnownLevel(f.Name, f.Level) {
			warnings = append(warnings, fmt.Sprintf(" %s level %d is newer than this kraftctl build, "+
				"so it is unknown whether it can be downgraded and what would be lost.", f.Name, f.Level))
			assurance = ""
		}
	}
	if len(flags) == 0 {
		return Step{}, false
	}

	step := Step{
		Command: featuresTool + "downgrade " + strings.Join(flags, " "),
		Risk:    Safe,
		Text: fmt.Sprintf("Downgrade the feature levels while all nodes are still on the current Kafka version.%s%s",
			assurance, strings.Join(warnings, "")),
	}
	if len(warnings) > 0 {
		step.Risk = Loses
	}
	return step, true
}

// downgradeWarnings returns a sentence for each consequence of downgrading f to the highest
// level that the release supports. Each sentence starts with a space.
func downgradeWarnings(f Feature) []string {
	var warnings []string
	for _, loss := range downgradeLosses {
		crossesLevel := f.Highest < loss.below && loss.below <= f.Level
		if loss.feature == f.Name && crossesLevel {
			warnings = append(warnings, " Downgrading "+f.Name+" means that "+loss.text+".")
		}
	}
	return warnings
}

// isKnownLevel reports whether any known release supports the level, even as unstable.
func isKnownLevel(feature string, level int16) bool {
	const allowUnstable = true
	return slices.ContainsFunc(release.All(), func(r release.Release) bool {
		return supportedLevels(r, feature, allowUnstable).Has(level)
	})
}

// snapshotCondition describes the snapshot that would replace all records that stop the
// release. It returns "" if there are no such records.
func (c *checker) snapshotCondition() string {
	lastOffset := int64(-1) // of the last such record in a segment, or -1 if there is none
	isInSnapshot := false
	for _, f := range c.report.Findings {
		isAboutRecords := f.phase >= atScan && f.rule != noVersionSet && f.rule != topicConfig
		if f.Effect != Stops || !isAboutRecords {
			continue
		}
		if f.LastOffset == nil {
			isInSnapshot = true
		} else {
			lastOffset = max(lastOffset, *f.LastOffset)
		}
	}

	switch {
	case lastOffset >= 0:
		return fmt.Sprintf("ends after offset %d", lastOffset)
	case isInSnapshot:
		return "is newer than the current one"
	default:
		return ""
	}
}

// snapshotStep returns the step to wait for a snapshot. condition completes the phrase
// "a snapshot that", as in "ends after offset 5".
func (c *checker) snapshotStep(condition string) Step {
	advice := fmt.Sprintf("Wait until every node has written a snapshot that %s, "+
		"because Kafka %s rejects some of the earlier records. "+
		"By default, Kafka writes a snapshot every hour (metadata.log.max.snapshot.interval.ms) "+
		"or every 20 MiB (metadata.log.max.record.bytes.between.snapshots).", condition, c.rel)
	if replaysFromZero.Contains(c.rel) {
		advice += fmt.Sprintf(" Then wait until the older segments are deleted "+
			"(metadata.max.retention.ms, 7 days by default), "+
			"because Kafka %s replays the log from offset 0 as long as that offset exists.", c.rel)
	}
	return Step{Risk: Safe, Text: advice}
}

// recheckStep returns the step to run preflight again.
func (c *checker) recheckStep(advice string) Step {
	command := fmt.Sprintf("kraftctl preflight %s --kafka-version %s", text.ShellQuote(c.dir), c.rel)
	return Step{Command: command, Risk: Safe, Text: advice}
}
