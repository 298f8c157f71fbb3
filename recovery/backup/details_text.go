package backup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Lines returns a description of the backup for display, with one line per subject. The
// lines contain text from the archive and are not escaped.
func (d *Details) Lines() []string {
	node := fmt.Sprintf("node %d of cluster %s", d.NodeID, cmp.Or(d.ClusterID, "(unknown ID)"))
	if d.DirectoryID != "" {
		node += ", directory ID " + d.DirectoryID
	}

	lines := slices.Concat([]string{node}, d.logLines(), d.Disks.lines())
	for _, warning := range d.Warnings {
		lines = append(lines, "warning: "+warning)
	}
	for _, problem := range d.Problems {
		lines = append(lines, "error: "+problem)
	}
	return lines
}

// logLines describes the metadata log. If the log is damaged, they describe its valid part.
func (d *Details) logLines() []string {
	if d.LacksLog {
		return []string{"metadata log: none"}
	}

	subject := "metadata log: "
	if len(d.Problems) > 0 {
		subject = "metadata log (damaged), valid part: "
	}
	lines := []string{
		fmt.Sprintf("metadata.version %s, kraft.version %d", cmp.Or(d.MetadataVersion, "unknown"), d.KRaftVersion),
		subject + d.describeLog(),
	}
	if len(d.Voters) > 0 {
		lines = append(lines, "voters: "+strings.Join(text.Strings(d.Voters), ", "))
	}
	lines = append(lines, "contains "+d.Objects.String())

	if d.Cut != nil {
		lines = append(lines, fmt.Sprintf("the backup omits the last %s of the metadata log; %s",
			text.Count(d.Cut.Bytes, "byte"), d.Cut.Message))
	}
	return lines
}

// lines describes the state of the node and its replicas. It returns nil if d is nil.
func (d *Disks) lines() []string {
	if d == nil {
		return nil
	}

	lines := []string{"Kafka was stopped"}
	if d.Running {
		lines = []string{"Kafka was running"}
	}
	for _, dir := range d.Directories {
		lines = append(lines, fmt.Sprintf("log directory %s: %s", dir.Path, text.Count(dir.Replicas, "replica")))
	}
	return lines
}

// describeLog describes the snapshot and the range of offsets in the backup.
func (d *Details) describeLog() string {
	var parts []string
	if d.Snapshot != "" {
		endOffset := metalog.ParseName(d.Snapshot).Offset
		parts = append(parts, fmt.Sprintf("snapshot with end offset %d (%s)", endOffset, d.Snapshot))
	}

	// LastTime is set only if the backup has segments.
	if d.LastTime != "" {
		parts = append(parts, fmt.Sprintf("offsets %d to %d, leader epoch %d, last written %s",
			d.FirstOffset, d.EndOffset-1, d.LastEpoch, d.LastTime))
	}

	if len(parts) == 0 {
		return "empty"
	}
	return strings.Join(parts, "; ")
}

// String returns all counts in the form "2 topics, 6 partitions, 1 broker, ...".
func (o Objects) String() string {
	counts := []string{
		text.Count(o.Topics, "topic"),
		text.Count(o.Partitions, "partition"),
		text.Count(o.Brokers, "broker"),
		text.Count(o.Controllers, "controller"),
		text.Count(o.Configs, "configuration"),
		text.Count(o.Quotas, "quota"),
		text.Count(o.ACLs, "ACL"),
		text.Count(o.Users, "SCRAM credential"),
		text.Count(o.Tokens, "delegation token"),
	}
	return strings.Join(counts, ", ")
}

// String returns the node ID of the voter, followed by its endpoints if they are known.
func (v Voter) String() string {
	if len(v.Endpoints) == 0 {
		return fmt.Sprintf("node %d", v.ID)
	}
	return fmt.Sprintf("node %d (%s)", v.ID, strings.Join(v.Endpoints, " "))
}
