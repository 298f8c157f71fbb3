// Package lab builds metadata logs record by record, for tests that need a log that is
// not in the corpus of real clusters.
//
// The methods of [Node] can be chained:
//
//	log := lab.NewNode(1).Elect(epoch, leader, voters...).Append(epoch, records...).Log(t)
package lab

import (
	"fmt"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// ClusterID is the cluster ID of every [Node].
const ClusterID = "AAAAAAAAQACAAAAAAAAAAg"

// BaseTimestamp is the timestamp of offset 0, in milliseconds since the Unix epoch. Each
// further offset is one second later.
const BaseTimestamp = 1795000000000

// timestampAt returns the timestamp of an offset, in milliseconds since the Unix epoch.
func timestampAt(offset int64) int64 {
	const millisPerOffset = 1000
	return BaseTimestamp + offset*millisPerOffset
}

// Node builds the log directory of one node. Its metadata log has a single segment.
type Node struct {
	ID int32
	// DelayMillis is the number of milliseconds added to the timestamps of subsequent batches.
	DelayMillis int64
	// DirectoryID is the directory ID in meta.properties. It is omitted if empty.
	DirectoryID string
	// QuorumState is the contents of the quorum-state file. The file is omitted if empty.
	QuorumState string
	// Extra holds additional files by their paths relative to the log directory.
	Extra map[string][]byte

	segment     []byte // nil if there is no segment file
	startOffset int64
	endOffset   int64 // exclusive
}

// NewNode returns a node with an empty log.
func NewNode(id int32) *Node {
	return &Node{ID: id, Extra: map[string][]byte{}}
}

// StartAt sets the offset at which the log starts. The log must be empty.
func (n *Node) StartAt(offset int64) *Node {
	n.startOffset = offset
	n.endOffset = offset
	return n
}

// Append appends one batch with the given metadata records, encoded at version 0.
func (n *Node) Append(epoch int32, records ...metadata.Record) *Node {
	return n.AppendVersion(epoch, 0, records...)
}

// AppendVersion is like [Node.Append], but encodes the records in the given version instead of version 0.
func (n *Node) AppendVersion(epoch int32, version int16, records ...metadata.Record) *Node {
	var encoded []record.Record
	for i, rec := range records {
		value := metadata.AppendFramed(nil, rec, version)
		encoded = append(encoded, record.Record{OffsetDelta: int64(i), Value: value})
	}
	return n.appendBatch(n.nextBatch(epoch), encoded...)
}

// Control appends a batch with one control record.
func (n *Node) Control(epoch int32, body metadata.Control) *Node {
	batch := n.nextBatch(epoch)
	batch.Attributes = record.ControlAttributes
	return n.appendBatch(batch, record.Record{
		Key:   record.ControlKey(body.ControlType()),
		Value: body.Append(nil, metadata.ControlVersion),
	})
}

// nextBatch returns the header of a batch at the end of the log.
func (n *Node) nextBatch(epoch int32) record.Batch {
	return record.NewBatch(n.endOffset, epoch, timestampAt(n.endOffset)+n.DelayMillis)
}

func (n *Node) appendBatch(batch record.Batch, records ...record.Record) *Node {
	n.segment = record.AppendBatch(n.segment, batch, records)
	n.endOffset += int64(len(records))
	return n
}

// Elect appends a LeaderChange record that lists only the leader's own vote as granted.
func (n *Node) Elect(epoch, leader int32, voters ...int32) *Node {
	return n.ElectBy(epoch, leader, []int32{leader}, voters...)
}

// ElectBy appends a LeaderChange record that lists the voters in granted as having voted
// for the leader.
func (n *Node) ElectBy(epoch, leader int32, granted []int32, voters ...int32) *Node {
	message := &metadata.LeaderChangeMessage{LeaderId: leader}
	for _, id := range voters {
		message.Voters = append(message.Voters, metadata.LeaderChangeVoter{VoterId: id})
	}
	for _, id := range granted {
		message.GrantingVoters = append(message.GrantingVoters, metadata.LeaderChangeVoter{VoterId: id})
	}
	return n.Control(epoch, message)
}

// Snapshot adds a complete snapshot that has only control records.
func (n *Node) Snapshot(endOffset int64, epoch int32, controls ...metadata.Control) *Node {
	return n.SnapshotOf(nil, endOffset, epoch, controls...)
}

// SnapshotOf adds a complete snapshot that has the control records and then the metadata
// records between its header and footer.
func (n *Node) SnapshotOf(records []metadata.Record, endOffset int64, epoch int32, controls ...metadata.Control) *Node {
	// A snapshot has the format of a segment that starts at offset 0. Its epoch is recorded
	// only in its name.
	const batchEpoch = 0
	snapshot := &Node{}
	snapshot.Control(batchEpoch, &metadata.SnapshotHeaderRecord{LastContainedLogTimestamp: timestampAt(endOffset)})
	for _, control := range controls {
		snapshot.Control(batchEpoch, control)
	}
	if len(records) > 0 {
		snapshot.Append(batchEpoch, records...)
	}
	snapshot.Control(batchEpoch, &metadata.SnapshotFooterRecord{})

	n.Extra[path.Join(metalog.PartitionDir, metalog.SnapshotName(endOffset, epoch))] = snapshot.segment
	return n
}

// SetQuorumState sets the quorum-state file to the given epoch, leader ID and vote.
func (n *Node) SetQuorumState(epoch, leader, voted int32) *Node {
	const format = `{"leaderId":%d,"leaderEpoch":%d,"votedId":%d,` +
		`"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA","data_version":1}`
	n.QuorumState = fmt.Sprintf(format, leader, epoch, voted)
	return n
}

// Size returns the size of the segment in bytes.
func (n *Node) Size() int { return len(n.segment) }

// FlipBit inverts one bit of the segment. fromEnd selects the byte, and is 1 for the last.
func (n *Node) FlipBit(fromEnd int) *Node {
	n.segment[len(n.segment)-fromEnd] ^= 1
	return n
}

// Clone returns a node with the given ID and an independent copy of n's segment and
// quorum state. Snapshots, other extra files and the directory ID are not copied.
func (n *Node) Clone(id int32) *Node {
	clone := NewNode(id)
	clone.segment = append([]byte{}, n.segment...) // never nil, so the clone has a segment file
	clone.startOffset = n.startOffset
	clone.endOffset = n.endOffset
	clone.QuorumState = n.QuorumState
	return clone
}

// Dir returns the path of the log directory in the result of [Node.Files].
func (n *Node) Dir() string { return fmt.Sprintf("node%d", n.ID) }

// Files returns a file system that contains the log directory.
func (n *Node) Files() fstest.MapFS {
	files := fstest.MapFS{}
	add := func(name string, data []byte) {
		files[n.Dir()+"/"+name] = &fstest.MapFile{Data: data, Mode: 0o644}
	}

	properties := fmt.Appendf(nil, "version=1\ncluster.id=%s\nnode.id=%d\n", ClusterID, n.ID)
	if n.DirectoryID != "" {
		properties = fmt.Appendf(properties, "directory.id=%s\n", n.DirectoryID)
	}
	add("meta.properties", properties)

	if n.segment != nil {
		add(path.Join(metalog.PartitionDir, metalog.SegmentName(n.startOffset)), n.segment)
	}
	if n.QuorumState != "" {
		add(path.Join(metalog.PartitionDir, "quorum-state"), []byte(n.QuorumState))
	}
	for name, data := range n.Extra {
		add(name, data)
	}
	return files
}

// Log opens the node's metadata log. A node that has only meta.properties is opened as a
// formatted directory that Kafka has never used.
func (n *Node) Log(tb testing.TB) *metalog.Log {
	tb.Helper()
	files := n.Files()
	dir := path.Join(n.Dir(), metalog.PartitionDir)
	hasOnlyMetaProperties := len(files) == 1
	if hasOnlyMetaProperties {
		dir = n.Dir()
		files[path.Join(dir, "bootstrap.checkpoint")] = &fstest.MapFile{}
	}

	log, err := metalog.OpenLog(files, dir, dir)
	if err != nil {
		tb.Fatal(err)
	}
	return log
}

// Logs opens every metadata log in subdir of a scenario in the corpus of real clusters.
// The keys are the paths of the log directories relative to subdir.
func Logs(tb testing.TB, corpusDir, scenario, subdir string) map[string]*metalog.Log {
	tb.Helper()
	root := scenario + "/" + subdir
	dirs, err := metalog.Find(corpus.Load(tb, corpusDir, scenario), root, root)
	if err != nil || len(dirs) == 0 {
		tb.Fatalf("found %d logs in %s, want at least 1 (error: %v)", len(dirs), root, err)
	}

	logs := map[string]*metalog.Log{}
	for _, dir := range dirs {
		logs[strings.TrimPrefix(dir.Path, root+"/")] = dir.Log
	}
	return logs
}
