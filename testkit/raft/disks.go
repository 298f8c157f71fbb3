package raft

// This file converts the state of the model to log directories in Kafka's format.

import (
	"fmt"
	"hash/crc32"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

const (
	// metadataVersion is the metadata.version feature level in every snapshot.
	metadataVersion = 25
	// replacedDiskShift is added to a node ID to derive the directory ID of its new disk.
	replacedDiskShift = 50

	damageOneIn   = 5 // one set of disks in this many has a damaged log
	snapshotOneIn = 3 // one disk in this many can have a snapshot
)

// Disk is the log directory of one node.
type Disk struct {
	ID  int32
	Log *metalog.Log
	// Damaged reports that a bit in the log was flipped.
	Damaged bool
}

// Disks returns the log directories of all nodes, or of a random subset if all is false.
// Some have a snapshot, and at most one has a damaged log. Random choices are drawn from t,
// and a failure to open a log is reported to tb.
func (q *Quorum) Disks(t *rapid.T, tb testing.TB, all bool) []Disk {
	damagedID := noNode
	if drawOneIn(t, damageOneIn, "damage") {
		damagedID = q.drawNode(t, "damaged")
	}

	var disks []Disk
	for id := range q.Nodes {
		included := all || rapid.Bool().Draw(t, "disk")
		if !included {
			continue
		}

		snapshotOffset := q.DrawSnapshotOffset(t, id)
		dir := q.Disk(id, snapshotOffset)
		damaged := id == damagedID && dir.Size() > 0
		if damaged {
			dir.FlipBit(rapid.IntRange(1, dir.Size()).Draw(t, "byte"))
		}
		disks = append(disks, Disk{ID: int32(id), Log: dir.Log(tb), Damaged: damaged})
	}
	return disks
}

// drawOneIn returns true for one of n possible draws.
func drawOneIn(t *rapid.T, n int, label string) bool {
	return rapid.IntRange(0, n-1).Draw(t, label) == 0
}

// DrawSnapshotOffset draws the end offset of a snapshot that node id could have taken, or 0
// for no snapshot. A snapshot covers only committed entries.
func (q *Quorum) DrawSnapshotOffset(t *rapid.T, id int) int {
	if !drawOneIn(t, snapshotOneIn, "has snapshot") {
		return 0
	}
	return rapid.IntRange(0, q.committedLength(q.Nodes[id].Log)).Draw(t, "snapshot")
}

// Disk returns the log directory of node id. Unless startOffset is 0, a snapshot replaces
// the entries before startOffset.
func (q *Quorum) Disk(id, startOffset int) *lab.Node {
	node := q.Nodes[id]
	dir := lab.NewNode(int32(id))
	dir.DirectoryID = directoryID(int32(id)).String()
	if node.Replaced {
		dir.DirectoryID = directoryID(int32(id + replacedDiskShift)).String()
	}
	dir.QuorumState = q.quorumState(node)

	// Every node has the bootstrap snapshot, which covers no entries.
	const bootstrapOffset, bootstrapEpoch = 0, 0
	dir.SnapshotOf(snapshotRecords(nil), bootstrapOffset, bootstrapEpoch, q.snapshotControls(nil)...)
	if startOffset > 0 {
		covered := node.Log[:startOffset]
		dir.SnapshotOf(snapshotRecords(covered), int64(startOffset), lastEpoch(covered), q.snapshotControls(covered)...)
		dir.StartAt(int64(startOffset))
	}

	q.appendLog(dir, node.Log, startOffset)
	return dir
}

// quorumState returns the contents of a node's quorum-state file.
func (q *Quorum) quorumState(node *Node) string {
	state := metalog.Quorum{LeaderID: noNode, LeaderEpoch: node.Epoch, VotedID: int32(node.Voted), DataVersion: 1}
	if !q.Dynamic {
		// Only the format of a static quorum lists the voters.
		state.DataVersion = 0
		state.Voters = q.InitialVoters.IDs()
	}
	return string(state.Marshal())
}

// appendLog appends a batch to dir for each entry of log from startOffset on.
func (q *Quorum) appendLog(dir *lab.Node, log []Entry, startOffset int) {
	// The loop also visits the entries before startOffset, because the timestamps of a term
	// depend on where the term starts.
	epochStart := 0
	for offset, entry := range log {
		if entry.Epoch != log[epochStart].Epoch {
			epochStart = offset
		}

		dir.DelayMillis = termDelayMillis(log[:epochStart+1])
		if offset < startOffset {
			continue
		}

		switch {
		case entry.isElection():
			voters, _ := q.VotersOf(log[:offset])
			dir.ElectBy(entry.Epoch, int32(entry.Leader), entry.Granted.IDs(), voters.IDs()...)
		case entry.isVoterChange():
			dir.Control(entry.Epoch, votersRecord(entry.Voters))
		default:
			dir.Append(entry.Epoch, entry.topicRecord(offset))
		}
	}
}

// termDelayMillis returns a delay of less than a second for the timestamps in a term. log
// ends with the entry that starts the term.
//
// Two real leaders never write an offset in the same millisecond, not even a leader that has
// forgotten an earlier term in the same epoch. Deriving the delay from a hash of log gives
// each term its own timestamps, which are the same on every node.
func termDelayMillis(log []Entry) int64 {
	const millisPerSecond = 1000
	hash := crc32.ChecksumIEEE(fmt.Append(nil, log))
	return int64(hash % millisPerSecond)
}

// topicRecord returns the record that represents an ordinary entry: the creation of a
// topic whose name and ID are unique to the entry.
func (e Entry) topicRecord(offset int) metadata.Record {
	// Adding 1 keeps the ID from being all zeros.
	id := clusterid.ID{byte(offset) + 1, byte(e.Epoch), byte(e.Leader)}
	return &metadata.TopicRecord{
		Name:    fmt.Sprintf("t%d-%d-%d", offset, e.Epoch, e.Leader),
		TopicId: id,
	}
}

// snapshotRecords returns the metadata records in a snapshot of log.
func snapshotRecords(log []Entry) []metadata.Record {
	records := []metadata.Record{
		&metadata.FeatureLevelRecord{Name: release.MetadataVersionFeature, FeatureLevel: metadataVersion},
	}
	for offset, entry := range log {
		if !entry.isElection() && !entry.isVoterChange() {
			records = append(records, entry.topicRecord(offset))
		}
	}
	return records
}

// snapshotControls returns the control records that describe the voters in a snapshot of
// log. A static quorum has none.
func (q *Quorum) snapshotControls(log []Entry) []metadata.Control {
	if !q.Dynamic {
		return nil
	}
	voters, _ := q.VotersOf(log)
	return []metadata.Control{&metadata.KRaftVersionRecord{KRaftVersion: 1}, votersRecord(voters)}
}

// directoryID returns an arbitrary directory ID that is unique to nodeID.
func directoryID(nodeID int32) clusterid.ID {
	// All IDs derive from this arbitrary one, and differ only in the last byte.
	id := clusterid.ID{7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 100}
	id[len(id)-1] += byte(nodeID)
	return id
}

func votersRecord(voters Set) *metadata.VotersRecord {
	rec := &metadata.VotersRecord{}
	for _, id := range voters.IDs() {
		endpoint := metadata.VoterEndpoint{Name: "CONTROLLER", Host: fmt.Sprintf("c%d", id), Port: 9093}
		rec.Voters = append(rec.Voters, metadata.Voter{
			VoterId:             id,
			VoterDirectoryId:    directoryID(id),
			KRaftVersionFeature: metadata.KRaftVersionFeature{MaxSupportedVersion: 1},
			Endpoints:           []metadata.VoterEndpoint{endpoint},
		})
	}
	return rec
}
