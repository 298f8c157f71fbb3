package restore

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

// The following maps translate the values in a Plan to the phrases that Text prints.

var originTexts = map[string]string{
	originBackup:    "from the backup",
	originGenerated: "generated",
}

var roleTexts = map[Role]string{
	StaticVoter:  "voter in a static quorum",
	DynamicVoter: "voter in a dynamic quorum",
	FormerVoter:  "observer, because its directory ID is not the one in the voter set",
	Observer:     "observer",
	Unknown:      "unknown, because the backup does not list the voters",
}

var quorumStateTexts = map[string]string{
	stateKept: "as in the backup",
	stateNextEpoch: "rewritten with the backup's epoch plus one and no leader or vote, " +
		"because the node's identity changes",
	stateNewEpoch: "rewritten to start a new epoch, with no leader and no vote",
	stateNone:     "not in the backup; Kafka uses the last epoch in the log",
}

// Text returns the plan, or the report of a completed restore, formatted for a terminal.
func (p *Plan) Text() string {
	// The plan contains text from the archive, which must not be able to forge lines.
	plan := text.Escaped(p)

	var buf strings.Builder
	const columnGap = 2
	w := tabwriter.NewWriter(&buf, 0, 0, columnGap, ' ', 0)

	// The topic data warning, which buildWarnings puts first, tells the operator whether to
	// use the restore at all. It therefore precedes the summary.
	warnings := plan.Warnings
	if plan.needsTopicDataWarning() {
		topicDataWarning := warnings[0]
		fmt.Fprintf(w, "%s\n\n", topicDataWarning)
		warnings = warnings[1:]
	}

	plan.writeSummary(w)
	writeFiles(w, plan.Files)
	writeWarnings(w, warnings)
	writeSteps(w, plan.Steps)

	_ = w.Flush() // writing to a strings.Builder cannot fail
	return buf.String()
}

// writeSummary writes the headline and the tab-separated table of decisions.
func (p *Plan) writeSummary(w io.Writer) {
	verb := "Would restore into"
	if p.Restored {
		verb = "Restored into"
	}
	fmt.Fprintf(w, "%s %s\n\n", verb, p.Directory)

	details := p.Backup.Details
	metadataVersion := details.MetadataVersion
	if metadataVersion == "" {
		metadataVersion = "unknown"
	}
	fmt.Fprintf(w, "backup\t%s\n", p.Backup.File)
	fmt.Fprintf(w, "\tcreated %s from node %d, digest %s\n", p.Backup.Created, details.NodeID, p.Backup.Digest)
	fmt.Fprintf(w, "\tlog end offset %d, leader epoch %d, metadata.version %s, kraft.version %d\n",
		details.EndOffset, details.LastEpoch, metadataVersion, details.KRaftVersion)
	fmt.Fprintf(w, "\tcontains %s\n", details.Objects)

	fmt.Fprintf(w, "cluster ID\t%s\n", p.ClusterID)
	fmt.Fprintf(w, "node ID\t%s\n", p.describeNodeID())
	fmt.Fprintf(w, "directory ID\t%s\n", p.describeDirectoryID())
	fmt.Fprintf(w, "quorum role\t%s%s\n", roleTexts[p.Role], formatVotersSuffix(details.Voters))
	fmt.Fprintf(w, "quorum-state\t%s\n", p.describeQuorumState())
	if p.advancesCounters() {
		fmt.Fprintf(w, "counters\t%s\n", p.Advance)
	}
}

// describeNodeID returns the node ID and how it relates to the one in the backup.
func (p *Plan) describeNodeID() string {
	if p.isSameNode() {
		return fmt.Sprintf("%d, as in the backup", p.NodeID)
	}
	return fmt.Sprintf("%d (the backup is from node %d)", p.NodeID, p.Backup.Details.NodeID)
}

// describeDirectoryID returns the directory ID and how it relates to the one in the backup.
func (p *Plan) describeDirectoryID() string {
	original := p.Backup.Details.DirectoryID
	switch {
	case p.DirectoryChoice == choiceKept:
		return p.DirectoryID + ", as in the backup"
	case p.DirectoryChoice == choiceNone:
		return "none; Kafka 3.7 and later generate one on startup"
	case p.DirectoryID == "": // a new ID, in a plan that has not been carried out
		return "will be generated during the restore"
	case original == "":
		return p.DirectoryID
	default:
		return fmt.Sprintf("%s (the backup has %s)", p.DirectoryID, original)
	}
}

// describeQuorumState returns what the restore does with the quorum-state file.
func (p *Plan) describeQuorumState() string {
	description := quorumStateTexts[p.QuorumState]
	if p.QuorumState == stateKept && p.isVoter() {
		description += "; the node's vote is preserved"
	}
	return description
}

// formatVotersSuffix returns the list of voters that follows the role of the node, or "" if
// there are no voters.
func formatVotersSuffix(voters []backup.Voter) string {
	if len(voters) == 0 {
		return ""
	}

	names := make([]string, len(voters))
	for i, voter := range voters {
		names[i] = fmt.Sprintf("node %d", voter.ID)
		if voter.DirectoryID != "" {
			names[i] += " (directory ID " + voter.DirectoryID + ")"
		}
	}
	return "; voters: " + strings.Join(names, ", ")
}

func writeFiles(w io.Writer, files []File) {
	fmt.Fprint(w, "\nfiles in the restored directory\n")
	for _, file := range files {
		fmt.Fprintf(w, "  %s\t%s", file.Path, originTexts[file.Origin])
		// The size of meta.properties is unknown until the file is generated.
		if file.Path != metaprops.Name {
			fmt.Fprintf(w, "\t%d bytes", file.Size)
		}
		fmt.Fprintln(w)
	}
}

func writeWarnings(w io.Writer, warnings []string) {
	if len(warnings) == 0 {
		return
	}

	fmt.Fprintln(w, "\nwarnings")
	for _, warning := range warnings {
		fmt.Fprintf(w, "  - %s\n", warning)
	}
}

func writeSteps(w io.Writer, steps []Step) {
	fmt.Fprintln(w, "\nnext steps")
	for i, step := range steps {
		fmt.Fprintf(w, "  %d. %s\n", i+1, step.Text)
		for _, command := range step.Commands {
			fmt.Fprintf(w, "       %s\n", command)
		}
	}
}
