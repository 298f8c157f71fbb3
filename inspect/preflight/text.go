package preflight

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// maxSimilarFiles limits how many consecutive files with the same use the text lists.
const maxSimilarFiles = 3

// fetchesFromLeader explains why a node does not write the initial records itself.
const fetchesFromLeader = "the node fetches its initial records from the active controller"

// verdictLabels name the verdicts in the text report.
var verdictLabels = map[Verdict]string{
	Loads:         "loads",
	LoadsIgnoring: "LOADS, BUT IGNORES METADATA",
	Damaged:       "HAS DAMAGED FILES",
	Fails:         "DOES NOT LOAD",
	MustNotStart:  "UNSAFE TO START",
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

// Sections returns the text form of the report.
func (r *Report) Sections() []finding.Section {
	// Paths and messages can contain control characters from the files.
	escaped := text.Escaped(r)
	verdict := fmt.Sprintf("%s on Kafka %s: %s\n", escaped.title(), escaped.Release, verdictLabels[escaped.Verdict])

	var details strings.Builder
	escaped.writeFeatures(&details)
	escaped.writeFiles(&details)
	escaped.writeSteps(&details)
	escaped.writeUpgrades(&details)

	return []finding.Section{
		{Text: verdict + escaped.Reads.describe()},
		escaped.findingsSection(),
		{Text: trailingSpaces().ReplaceAllString(details.String(), "\n")},
	}
}

// Line formats the release, the verdict and the decisive finding as one line, for a list of
// several releases.
func (r *Report) Line() string {
	escaped := text.Escaped(r)

	// The columns are as wide as the longest release and the longest of the verdictLabels.
	line := fmt.Sprintf("  %-4s  %-28s  ", escaped.Release, verdictLabels[escaped.Verdict])
	if f, _ := escaped.decisiveFinding(); f != nil {
		if location, ok := f.location(); ok {
			line += location + ": "
		}
		line += f.MessageWithEvidence()
	}
	return strings.TrimRight(line, " ") + "\n"
}

// title returns the directory, followed by its node and cluster IDs if they are known.
func (r *Report) title() string {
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

// describe returns indented lines that state which records were checked.
func (r Reads) describe() string {
	var parts []string
	if r.Snapshot != "" {
		parts = append(parts, "snapshot "+r.Snapshot)
	}
	if r.EndOffset > r.FirstOffset {
		parts = append(parts, fmt.Sprintf("the metadata log from offset %d to %d", r.FirstOffset, r.EndOffset-1))
	}

	checked := ""
	if len(parts) > 0 {
		checked = fmt.Sprintf("  Checked %s (%s).\n",
			strings.Join(parts, " and "), text.Count(r.Records, "metadata record"))
	}

	const empty = "  The metadata log has no metadata records yet; "
	switch r.Bootstrap {
	case "":
		return checked
	case initializedByDefault:
		return checked + empty + "Kafka would initialize it with default settings.\n"
	case initializedByLeader:
		return checked + empty + fetchesFromLeader + ".\n"
	case initializedElsewhere:
		return checked + "  No metadata records were checked, because this is not the node's metadata log directory.\n"
	}
	return checked + empty + "Kafka would initialize it from " + r.Bootstrap + ".\n"
}

// writeFeatures writes a table that compares the feature levels with the supported ranges.
func (r *Report) writeFeatures(b *strings.Builder) {
	text.Table(b, "\nFeature levels\n", "", r.Features, func(f Feature) string {
		var problem string
		switch {
		case f.Level > f.Highest:
			problem = "too high"
		case f.Level < f.Lowest:
			problem = "too low"
		}

		supported := formatLevelRange(image.Range{Min: f.Lowest, Max: f.Highest})
		return fmt.Sprintf("  %s\t%s\tKafka %s supports %s\t%s",
			f.Name, formatLevel(f.Name, f.Level), r.Release, supported, problem)
	})
}

// writeFiles writes a table of the files and how the release would use them.
func (r *Report) writeFiles(b *strings.Builder) {
	title := fmt.Sprintf("\nFiles, and how Kafka %s would use them at startup\n", r.Release)
	text.Table(b, title, "", r.abbreviatedFiles(), func(f FileUse) string {
		return fmt.Sprintf("  %s\t%s\t%s", f.Use, f.File, f.Why)
	})
}

// abbreviatedFiles returns r.Files with relative paths. It shortens each sequence of files
// with the same use and reason to maxSimilarFiles entries and a summary.
func (r *Report) abbreviatedFiles() []FileUse {
	var shown []FileUse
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
func groupSimilarFiles(files []FileUse) [][]FileUse {
	var groups [][]FileUse
	start := 0
	for i, f := range files {
		isLast := i == len(files)-1
		if isLast || !f.isSimilarTo(files[i+1]) {
			groups = append(groups, files[start:i+1])
			start = i + 1
		}
	}
	return groups
}

// isSimilarTo reports whether both files have the same use for the same reason.
func (f FileUse) isSimilarTo(other FileUse) bool {
	return f.Use == other.Use && f.Why == other.Why
}

// writeSteps writes the numbered steps, each with its risk and command.
func (r *Report) writeSteps(b *strings.Builder) {
	if len(r.Steps) > 0 {
		b.WriteString("\nWhat to do\n")
	}

	for i, step := range r.Steps {
		fmt.Fprintf(b, "  %d. %s\n", i+1, step.Text)
		switch step.Risk {
		case Loses:
			b.WriteString("     Warning: this step loses data or features.\n")
		case Impossible:
			b.WriteString("     This command would therefore fail:\n")
		}
		if step.Command != "" {
			fmt.Fprintf(b, "       %s\n", step.Command)
		}
	}
}

// writeUpgrades writes a table of the optional upgrades, followed by advice about them.
func (r *Report) writeUpgrades(b *strings.Builder) {
	title := fmt.Sprintf("\nOptional feature level upgrades, once all nodes run Kafka %s\n", r.Release)
	text.Table(b, title, "", r.Upgrades, func(upgrade FeatureUpgrade) string {
		reversibility := "can be downgraded later"
		if !upgrade.Reversible {
			reversibility = "cannot be downgraded later"
		}
		return fmt.Sprintf("  %s\t%s → %s\t%s",
			upgrade.Name, formatLevel(upgrade.Name, upgrade.From), formatLevel(upgrade.Name, upgrade.To), reversibility)
	})
	if len(r.Upgrades) > 0 {
		r.writeUpgradeAdvice(b)
	}
}

// writeUpgradeAdvice explains what blocks the upgrades, how to run them, and their side
// effects. There must be at least one upgrade.
func (r *Report) writeUpgradeAdvice(b *strings.Builder) {
	// If metadata.version can be upgraded, it is the first entry.
	first := r.Upgrades[0]
	if len(first.BlockedBy) > 0 {
		fmt.Fprintf(b, "  Kafka will reject the upgrade because of the old registration of %s "+
			"(no longer in the quorum).\n"+
			"  If a controller is permanently gone, format an empty controller with its node ID\n"+
			"  (kraftctl format --no-initial-controllers), start it once on Kafka %s, then stop it.\n",
			text.Nodes("controller", first.BlockedBy), r.Release)
	}
	if first.Name == release.MetadataVersionFeature {
		fmt.Fprintf(b, "  To upgrade metadata.version, run: %s\n", changeVersionCommand("upgrade", first.To))
	}

	for _, upgrade := range r.Upgrades {
		if sideEffect := upgradeSideEffects[upgrade.Name]; sideEffect != "" {
			fmt.Fprintf(b, "  Upgrading %s %s\n", upgrade.Name, sideEffect)
		}
	}
}
