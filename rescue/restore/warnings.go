package restore

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/text"
)

// warningList collects the warnings of a plan.
type warningList []string

// addf appends a warning that is formatted as by [fmt.Sprintf].
func (w *warningList) addf(format string, args ...any) {
	*w = append(*w, fmt.Sprintf(format, args...))
}

// buildWarnings returns the warnings of the plan. Unless the node is an observer, the first
// one is the topic data warning, which [Plan.Text] prints before everything else.
func (p *Plan) buildWarnings() []string {
	details := p.Backup.Details

	var warnings warningList

	// An observer needs no topic data warning, because its log never replaces the metadata
	// of other nodes.
	if p.Role != Observer {
		warnings = append(warnings, p.topicDataWarning())
	}
	warnings = append(warnings, p.quorumWarnings()...)

	if p.advancesCounters() {
		warnings.addf("Take a new backup as soon as the cluster is running. " +
			"If you restore the same backup again after clients have produced records, producer IDs and leader " +
			"epochs will be reused.")
	}
	warnings = append(warnings, p.Advance.Warnings()...)

	if details.DirectoryID != "" && p.DirectoryChoice == choiceNone {
		warnings.addf("Directory ID %s is omitted because Kafka %s does not support directory IDs. "+
			"A later Kafka version will generate a new ID.", details.DirectoryID, p.opts.Release)
	}
	if details.Objects.Brokers > 0 {
		warnings.addf("A backup does not contain topic data. If the restored node is also a broker, its replicas in " +
			"this directory start empty. Where that broker was a partition's only in-sync replica, it becomes the " +
			"leader with an empty log, and the followers delete their records.")
	}

	if cut := details.Cut; cut != nil {
		warnings.addf("The log in the backup has end offset %d. "+
			"The last %d bytes of the original log were omitted (%s): %s",
			details.EndOffset, cut.Bytes, cut.Reason, cut.Message)
	}
	for _, warning := range details.Warnings {
		warnings.addf("Warning from when the backup was created: %s", warning)
	}
	return warnings
}

// quorumWarnings returns the warnings about the safety of the quorum. Raft assumes that a
// voter never forgets the records that it acknowledged and never votes twice in an epoch.
// Starting a restored node can violate both assumptions.
func (p *Plan) quorumWarnings() []string {
	details := p.Backup.Details
	otherVoters := p.otherVoterIDs()

	var warnings warningList
	if p.isVoter() && len(otherVoters) > 0 {
		warnings = append(warnings, p.newerMetadataWarning(otherVoters))
	}
	if p.Role == FormerVoter {
		warnings = append(warnings, p.formerVoterWarning())
	}

	warnings.addf("Never run two nodes with ID %d in cluster %s, because they would corrupt each other's state. "+
		"To run a clone alongside the original cluster (for example, for staging), restore with a new cluster ID "+
		"(--cluster-id).",
		p.NodeID, p.ClusterID)

	if p.Role == Observer && !hasDynamicQuorum(details) {
		warnings.addf("Node %d is not a voter: controller.quorum.voters lists %s. "+
			"To make a controller a voter, add it to that list on every node. "+
			"Do not start a new quorum from the restored directory, because that quorum would reuse producer IDs "+
			"and leader epochs. To start a new quorum, use 'kraftctl recover --as-node %[1]d'.",
			p.NodeID, text.Nodes("node", otherVoters))
	}
	if p.Role == Unknown {
		warnings.addf("The backup does not list the quorum voters. Do not start the restored node if another voter " +
			"has newer metadata, because the restored log would overwrite that metadata.")
	}
	return warnings
}

// newerMetadataWarning warns that the restored voter would erase the newer records of
// otherVoters, and explains how to replace a single voter instead.
func (p *Plan) newerMetadataWarning(otherVoters []int32) string {
	alternative := "format an empty log directory for this node and start it while the other voters have a leader"
	if hasDynamicQuorum(p.Backup.Details) {
		alternative = "format this node with --no-initial-controllers, start it, and run 'kraftctl quorum join' on it"
	}

	return fmt.Sprintf("DO NOT START NODE %d IF ANOTHER VOTER (%s) HAS NEWER METADATA. "+
		"The restored node would win the election, and the other voters would delete every metadata record "+
		"from offset %d onward. If a majority of the voters survives, do not restore. Instead, %s.",
		p.NodeID, text.Nodes("node", otherVoters), p.Backup.Details.EndOffset, alternative)
}

// formerVoterWarning warns that the restored node loses its vote because its directory ID
// changes.
func (p *Plan) formerVoterWarning() string {
	voter, _ := findVoter(p.Backup.Details, p.NodeID) // a former voter is always listed
	if len(p.Backup.Details.Voters) == 1 {
		return fmt.Sprintf("The only voter is node %d with directory ID %s. "+
			"The restored node has a different directory ID, so it will wait forever for a leader. "+
			"Keep the directory ID, or make the node a voter with 'kraftctl recover --force-standalone'.",
			p.NodeID, voter.DirectoryID)
	}

	return fmt.Sprintf("Voter %d is registered with directory ID %s. The restored node has a different directory ID, "+
		"so it starts as an observer, and the old entry still counts as a voter. "+
		"After the other voters elect a leader, run 'kraftctl quorum join' on the restored node.",
		p.NodeID, voter.DirectoryID)
}
