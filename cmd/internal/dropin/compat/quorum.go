package compat

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file reproduces the output of kafka-metadata-quorum.

// Version-specific behavior of remove-controller, observed with Kafka 3.9.2 to 4.4.0.
var (
	// UnregistersControllers is the range of versions that have the --unregister flag.
	UnregistersControllers = release.Since(release.V4_4)

	// doublesSpace is the range of versions that print two spaces before "KRaft controller".
	doublesSpace = release.Until(release.V4_3)
)

// A ChangeMode specifies whether a change to the quorum was made or only previewed.
type ChangeMode int

const (
	Applied ChangeMode = iota // the change was made
	DryRun                    // the change was skipped because of --dry-run
)

// RemoveControllerLine returns the line that remove-controller prints on success.
func RemoveControllerLine(version release.Release, mode ChangeMode, id int32, directory clusterid.ID) string {
	verb := "Removed"
	if mode == DryRun {
		verb = "DRY RUN of removing"
	}
	if doublesSpace.Contains(version) {
		verb += " "
	}
	return fmt.Sprintf("%s KRaft controller %d with directory id %s", verb, id, directory)
}

// UnregisterControllerLine returns the second line that remove-controller --unregister prints.
func UnregisterControllerLine(mode ChangeMode, id int32) string {
	if mode == DryRun {
		return fmt.Sprintf("DRY RUN of unregistering KRaft controller %d", id)
	}
	return fmt.Sprintf("Unregistered KRaft controller %d", id)
}

// AddControllerLine returns the line that add-controller prints on success.
func AddControllerLine(mode ChangeMode, member quorum.Member) string {
	verb := "Added"
	if mode == DryRun {
		verb = "DRY RUN of adding"
	}
	return fmt.Sprintf("%s controller %d with directory id %s and endpoints: %s",
		verb, member.ID, member.DirectoryID, strings.Join(text.Strings(member.Endpoints), ", "))
}

// statusFormat is the layout of describe --status.
const statusFormat = `ClusterId:              %s
LeaderId:               %d
LeaderEpoch:            %d
HighWatermark:          %d
MaxFollowerLag:         %d
MaxFollowerLagTimeMs:   %d
CurrentVoters:          %s
CurrentObservers:       %s
`

// QuorumStatus returns the output of describe --status.
func QuorumStatus(status *quorum.Status, version release.Release) string {
	// Both values describe the voter that is the most records behind.
	var maxLag, maxLagTimeMs int64
	for _, voter := range status.Voters {
		if voter.Lag > maxLag {
			maxLag = voter.Lag
			maxLagTimeMs = -1
			if voter.CaughtUpTime >= 0 {
				maxLagTimeMs = status.Now - voter.CaughtUpTime
			}
		}
	}

	return fmt.Sprintf(statusFormat, status.ClusterID, status.LeaderID, status.LeaderEpoch, status.HighWatermark,
		maxLag, maxLagTimeMs, replicaListText(status.Voters, version), replicaListText(status.Observers, version))
}

// replicaListText formats voters or observers in the JSON-like syntax of describe --status.
func replicaListText(replicas []quorum.Replica, version release.Release) string {
	var objects []string
	for _, replica := range replicas {
		fields := fmt.Sprintf(`"id": %d`, replica.ID)
		switch {
		case replica.DirectoryID != "":
			fields += fmt.Sprintf(`, "directoryId": "%s"`, replica.DirectoryID)
		case version < release.V4_0: // Later versions omit an unknown directory ID.
			fields += `, "directoryId": null`
		}
		if len(replica.Endpoints) > 0 {
			fields += `, "endpoints": ["` + strings.Join(replica.Endpoints, `", "`) + `"]`
		}
		objects = append(objects, "{"+fields+"}")
	}
	return "[" + strings.Join(objects, ", ") + "]"
}

// QuorumReplication returns the output of describe --replication. If humanReadable is set,
// timestamps are printed relative to now.
func QuorumReplication(status *quorum.Status, humanReadable bool, now time.Time) string {
	clock := replicationClock{localNow: now, humanReadable: humanReadable}
	rows := [][]string{
		{"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"},
	}
	if leader := status.Voter(status.LeaderID); leader != nil {
		rows = append(rows, replicationRow(*leader, "Leader", clock))
	}
	for _, voter := range status.Voters {
		if voter.ID != status.LeaderID {
			rows = append(rows, replicationRow(voter, "Follower", clock))
		}
	}
	for _, observer := range status.Observers {
		rows = append(rows, replicationRow(observer, "Observer", clock))
	}
	return formatTable(rows)
}

// replicationRow returns the cells of one row of describe --replication.
func replicationRow(replica quorum.Replica, role string, clock replicationClock) []string {
	directoryID := replica.DirectoryID
	if directoryID == "" {
		directoryID = clusterid.Zero.String()
	}
	return []string{
		strconv.Itoa(int(replica.ID)),
		directoryID,
		strconv.FormatInt(replica.LogEndOffset, 10),
		strconv.FormatInt(replica.Lag, 10),
		clock.format(replica.FetchTime),
		clock.format(replica.CaughtUpTime),
		role,
	}
}

// A replicationClock formats the times in describe --replication.
type replicationClock struct {
	localNow      time.Time
	humanReadable bool // print the time that has elapsed until localNow, not a timestamp
}

// format formats a time in Unix milliseconds. A negative value means that the time is unknown.
func (c replicationClock) format(timestamp int64) string {
	if timestamp < 0 {
		return "-1"
	}
	if c.humanReadable {
		return fmt.Sprintf("%d ms ago", c.localNow.UnixMilli()-timestamp)
	}
	return strconv.FormatInt(timestamp, 10)
}

// formatTable pads each cell to the width of its column and terminates it with a tab.
func formatTable(rows [][]string) string {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], len(cell))
		}
	}

	var table strings.Builder
	for _, row := range rows {
		for i, cell := range row {
			fmt.Fprintf(&table, "%-*s\t", widths[i], cell)
		}
		table.WriteByte('\n')
	}
	return table.String()
}
