// This file formats the facts about a metadata log that was passed to preflight.

package check

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/check/loading"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// maxSimilarFiles limits how many consecutive files with the same use the text lists.
const maxSimilarFiles = 3

// verdictLabels name the verdicts in the text report.
var verdictLabels = map[survey.Verdict]string{
	survey.Loads:         "loads",
	survey.LoadsIgnoring: "LOADS, BUT IGNORES METADATA",
	survey.Damaged:       "HAS DAMAGED FILES",
	survey.Fails:         "DOES NOT LOAD",
	survey.MustNotStart:  "UNSAFE TO START",
}

// upgradeSideEffects describe, by feature, what else Kafka changes during an upgrade.
var upgradeSideEffects = map[string]string{
	release.KRaftVersionFeature: "converts a static quorum to a dynamic quorum.\n" +
		"    Note that 'kafka-features.sh upgrade --release-version' includes this upgrade.",
	"eligible.leader.replicas.version": "sets the cluster-wide min.insync.replicas to the value in\n" +
		"    the active controller's server.properties (1 if unset). A downgrade does not revert min.insync.replicas.",
}

// trailingSpaces matches the padding that tables leave in an empty last column.
var trailingSpaces = text.LazyRegexp(` +\n`)

// logText returns the verdict on a log. If verbose is set, tables of its features and files follow.
func logText(r *survey.Summary, verbose bool) string {
	r = text.Escaped(r) // paths and feature names can contain control characters

	var b strings.Builder
	fmt.Fprintf(&b, "%s on Kafka %s: %s\n", logTitle(r), r.Release, verdictLabels[r.Verdict])
	b.WriteString(describeEmptyLog(r.Reads))
	if r.Verdict == survey.Loads || verbose {
		writeVersionUpgrade(&b, r)
	}
	if verbose {
		b.WriteString(describeReads(r.Reads))
		writeFeatures(&b, r)
		writeFiles(&b, r)
		writeUpgrades(&b, r)
	}
	return trailingSpaces().ReplaceAllString(b.String(), "\n")
}

// versionLine returns the verdict and its reason as one line, for a list of Kafka versions.
func versionLine(r *survey.Result) string {
	// The columns are as wide as the longest version and the longest of the verdictLabels.
	line := fmt.Sprintf("  %-4s  %-28s  ", r.Release, verdictLabels[r.Verdict])
	if obstacle, _ := r.DecisiveObstacle(); obstacle != nil {
		line += filepath.Base(obstacle.File) + ": " + loading.Describe(r, *obstacle).Message
	}
	return text.Escape(strings.TrimRight(line, " ")) + "\n"
}

// describeReads returns a line that states which records were checked, if there are any.
func describeReads(r survey.Reads) string {
	var parts []string
	if r.Snapshot != "" {
		parts = append(parts, "snapshot "+r.Snapshot)
	}
	if r.EndOffset > r.FirstOffset {
		parts = append(parts, fmt.Sprintf("the metadata log from offset %d to %d", r.FirstOffset, r.EndOffset-1))
	}
	if len(parts) == 0 {
		return ""
	}
	return fmt.Sprintf("  Checked %s (%s).\n", strings.Join(parts, " and "), text.Count(r.Records, "metadata record"))
}

// describeEmptyLog returns a line that names the source of the first records, if the log has none.
func describeEmptyLog(r survey.Reads) string {
	const empty = "  The metadata log has no metadata records yet; "
	switch r.Bootstrap {
	case "":
		return ""
	case survey.InitializedByDefault:
		return empty + "Kafka would initialize it with default settings.\n"
	case survey.InitializedByLeader:
		return empty + "the node fetches its initial records from the active controller.\n"
	case survey.InitializedElsewhere:
		return "  No metadata records were checked, because this is not the node's metadata log directory.\n"
	}
	return empty + "Kafka would initialize it from " + r.Bootstrap + ".\n"
}

// writeVersionUpgrade mentions a possible upgrade of metadata.version, and what blocks it.
func writeVersionUpgrade(b *strings.Builder, r *survey.Summary) {
	if len(r.Upgrades) == 0 || r.Upgrades[0].Name != release.MetadataVersionFeature {
		return
	}

	first := r.Upgrades[0]
	fmt.Fprintf(b, "  Once all nodes run Kafka %s, you can upgrade metadata.version %s to %s.\n",
		r.Release, survey.FormatLevel(first.Name, first.From), survey.FormatLevel(first.Name, first.To))
	if !first.Reversible {
		b.WriteString("  That upgrade cannot be reverted.\n")
	}
	if len(first.BlockedBy) > 0 {
		fmt.Fprintf(b, "  Kafka will reject the upgrade because of the old registration of %s "+
			"(no longer in the quorum).\n"+
			"  If a controller is permanently gone, format an empty controller with its node ID\n"+
			"  (kraftctl format --no-initial-controllers), start it once on Kafka %s, then stop it.\n",
			text.Nodes("controller", first.BlockedBy), r.Release)
	}
}

// logTitle returns the directory, followed by its node and cluster IDs if they are known.
func logTitle(r *survey.Summary) string {
	var ids []string
	if r.NodeID != nil {
		ids = append(ids, fmt.Sprintf("node %d", *r.NodeID))
	}
	if r.ClusterID != "" {
		ids = append(ids, "cluster "+r.ClusterID)
	}

	if len(ids) == 0 {
		return r.Directory
	}
	return fmt.Sprintf("%s (%s)", r.Directory, strings.Join(ids, ", "))
}

// writeFeatures writes a table that compares the feature levels with the supported ranges.
func writeFeatures(b *strings.Builder, r *survey.Summary) {
	features := table.Table{Title: "\nFeature levels\n", Indent: "  "}
	for _, f := range r.Features {
		var problem string
		switch {
		case f.Level > f.Highest:
			problem = "too high"
		case f.Level < f.Lowest:
			problem = "too low"
		}

		supported := survey.FormatLevelRange(image.Range{Min: f.Lowest, Max: f.Highest})
		features.Add(f.Name, survey.FormatLevel(f.Name, f.Level),
			fmt.Sprintf("Kafka %s supports %s", r.Release, supported), problem)
	}
	b.WriteString(features.String())
}

// writeFiles writes a table of the files and how the release would use them.
func writeFiles(b *strings.Builder, r *survey.Summary) {
	title := fmt.Sprintf("\nFiles, and how Kafka %s would use them at startup\n", r.Release)
	files := table.Table{Title: title, Indent: "  "}
	for _, f := range abbreviatedFiles(r) {
		files.Add(f.Use, f.File, f.Why)
	}
	b.WriteString(files.String())
}

// abbreviatedFiles returns r.Files with relative paths. It shortens each sequence of files
// with the same use and reason to maxSimilarFiles entries and a summary.
func abbreviatedFiles(r *survey.Summary) []survey.FileUse {
	var shown []survey.FileUse
	for _, group := range groupSimilarFiles(r.Files) {
		for _, f := range group[:min(len(group), maxSimilarFiles)] {
			f.File = strings.TrimPrefix(f.File, r.Directory+"/")
			shown = append(shown, f)
		}
		if omitted := len(group) - maxSimilarFiles; omitted > 0 {
			summary := group[0]
			summary.File = fmt.Sprintf("... and %d more", omitted)
			shown = append(shown, summary)
		}
	}
	return shown
}

// groupSimilarFiles splits files into groups of consecutive files with the same use and reason.
func groupSimilarFiles(files []survey.FileUse) [][]survey.FileUse {
	var groups [][]survey.FileUse
	start := 0
	for i, f := range files {
		isLast := i == len(files)-1
		if isLast || f.Use != files[i+1].Use || f.Why != files[i+1].Why {
			groups = append(groups, files[start:i+1])
			start = i + 1
		}
	}
	return groups
}

// writeUpgrades writes a table of the optional upgrades, followed by advice about them.
func writeUpgrades(b *strings.Builder, r *survey.Summary) {
	title := fmt.Sprintf("\nOptional feature level upgrades, once all nodes run Kafka %s\n", r.Release)
	upgrades := table.Table{Title: title, Indent: "  "}
	for _, upgrade := range r.Upgrades {
		reversibility := "can be downgraded later"
		if !upgrade.Reversible {
			reversibility = "cannot be downgraded later"
		}
		levels := survey.FormatLevel(upgrade.Name, upgrade.From) + " → " +
			survey.FormatLevel(upgrade.Name, upgrade.To)
		upgrades.Add(upgrade.Name, levels, reversibility)
	}
	b.WriteString(upgrades.String())
	if len(r.Upgrades) > 0 {
		writeUpgradeAdvice(b, r)
	}
}

// writeUpgradeAdvice explains how to run the upgrades, and their side
// effects. There must be at least one upgrade.
func writeUpgradeAdvice(b *strings.Builder, r *survey.Summary) {
	// If metadata.version can be upgraded, it is the first entry.
	first := r.Upgrades[0]
	if first.Name == release.MetadataVersionFeature {
		fmt.Fprintf(b, "  To upgrade metadata.version, run:\n    %s\n",
			loading.ChangeVersionCommand("upgrade", first.To))
	}

	for _, upgrade := range r.Upgrades {
		if sideEffect := upgradeSideEffects[upgrade.Name]; sideEffect != "" {
			fmt.Fprintf(b, "  Upgrading %s %s\n", upgrade.Name, sideEffect)
		}
	}
}
