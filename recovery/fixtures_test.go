package recovery

// This file builds the metadata logs and the plans that the other tests use.

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

const (
	labCluster      = "AAAAAAAAQACAAAAAAAAAAg" // the cluster ID of every test node
	labTime         = 1795000000000            // the time of offset 0, in Unix milliseconds
	millisPerOffset = 1000                     // the time between two records

	// defaultSeedNode is the Options.Node that lets the planner choose the node that
	// receives the seed (the recovered metadata log).
	defaultSeedNode = -1
	// noNode is the ID in quorum-state that means no leader or no vote.
	noNode = -1
)

// Byte positions within a record batch.
const (
	batchLengthByte = 8  // after the base offset; not covered by the CRC
	batchEpochByte  = 12 // after the length; not covered by the CRC
	batchRecordByte = 65 // past the batch header, and covered by the CRC
)

// node is an in-memory log directory. Its methods append to the log or add files, and
// return the node so that calls can be chained. A first parameter named epoch is the
// leader epoch of the appended batches. For example, this is the log of node 1, in which
// node 2 was elected in epoch 5 by the voters [1,2,3], and then wrote four records:
//
//	newNode(1).elect(5, 2, 1, 2, 3).addNoOps(5, 4)
type node struct {
	id    int32
	base  int64        // the first offset of the log
	next  int64        // the log end offset
	log   []byte       // the segment that starts at base
	files fstest.MapFS // the other files; open adds the segment
}

// directoryOf returns the ID of the metadata log directory of a node. The bytes are
// arbitrary, but differ between nodes.
func directoryOf(id int32) clusterid.ID { return clusterid.ID{0: 7, 15: byte(id) + 100} }

// newNode returns a formatted node with an empty log.
func newNode(id int32) *node {
	dir := directoryOf(id)
	n := &node{id: id, files: fstest.MapFS{}}
	props := metaprops.Properties{Version: 1, ClusterID: labCluster, NodeID: id, DirectoryID: &dir}
	n.files[metaprops.Name] = &fstest.MapFile{Data: props.Marshal(release.Newest(), time.UnixMilli(labTime).UTC())}
	return n
}

// clone returns a new node with the given ID and a copy of the log. Other files are not
// copied.
func (n *node) clone(id int32) *node {
	c := newNode(id)
	c.base = n.base
	c.next = n.next
	c.log = bytes.Clone(n.log)
	return c
}

// batch appends one batch that contains records.
func (n *node) batch(epoch int32, attributes int16, records ...record.Record) *node {
	header := record.NewBatch(n.next, epoch, labTime+n.next*millisPerOffset)
	header.Attributes = attributes
	for i := range records {
		records[i].OffsetDelta = int64(i)
	}

	n.log = record.AppendBatch(n.log, header, records)
	n.next += int64(len(records))
	return n
}

// add appends one batch of metadata records, each in version 0.
func (n *node) add(epoch int32, records ...metadata.Record) *node {
	var out []record.Record
	for _, r := range records {
		out = append(out, record.Record{Value: metadata.AppendFramed(nil, r, 0)})
	}
	return n.batch(epoch, 0, out...)
}

// addLatestVersion appends one batch of metadata records in the versions that the newest
// Kafka release writes.
func (n *node) addLatestVersion(epoch int32, records ...metadata.Record) *node {
	// The key is the API key of a record type. Other types use version 0.
	versions := map[int16]int16{
		0:  3, // RegisterBrokerRecord
		3:  2, // PartitionRecord
		5:  2, // PartitionChangeRecord
		17: 2, // BrokerRegistrationChangeRecord
	}

	var out []record.Record
	for _, r := range records {
		out = append(out, record.Record{Value: metadata.AppendFramed(nil, r, versions[r.APIKey()])})
	}
	return n.batch(epoch, 0, out...)
}

// addNoOps appends count batches that each contain a NoOpRecord.
func (n *node) addNoOps(epoch int32, count int) *node {
	for range count {
		n.add(epoch, &metadata.NoOpRecord{})
	}
	return n
}

// registerBrokers appends the registrations of brokers, in epoch 1. fenced is brokersFenced
// or brokersUnfenced.
func (n *node) registerBrokers(fenced bool, ids ...int32) *node {
	for _, id := range ids {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId = id
		broker.Fenced = fenced
		n.addLatestVersion(1, broker)
	}
	return n
}

// The values of the first argument of registerBrokers.
const (
	brokersFenced   = true
	brokersUnfenced = false
)

// control appends one batch of control records.
func (n *node) control(epoch int32, bodies ...metadata.Control) *node {
	var out []record.Record
	for _, b := range bodies {
		out = append(out, record.Record{Key: record.ControlKey(b.ControlType()), Value: b.Append(nil, 0)})
	}
	return n.batch(epoch, record.ControlAttributes, out...)
}

// elect appends the LeaderChangeMessage with which leader starts its epoch.
func (n *node) elect(epoch, leader int32, voters ...int32) *node {
	change := &metadata.LeaderChangeMessage{LeaderId: leader}
	for _, v := range voters {
		change.Voters = append(change.Voters, metadata.LeaderChangeVoter{VoterId: v})
	}
	return n.control(epoch, change)
}

// addVoterSet appends the voter set of a dynamic quorum.
func (n *node) addVoterSet(epoch int32, voters ...int32) *node {
	return n.control(epoch, &metadata.KRaftVersionRecord{KRaftVersion: 1}, votersRecord(voters...))
}

// votersRecord returns a voter set in which voter N listens on CONTROLLER://cN:9093.
func votersRecord(voters ...int32) *metadata.VotersRecord {
	set := &metadata.VotersRecord{}
	for _, v := range voters {
		set.Voters = append(set.Voters, metadata.Voter{
			VoterId:             v,
			VoterDirectoryId:    directoryOf(v),
			KRaftVersionFeature: metadata.KRaftVersionFeature{MaxSupportedVersion: 1},
			Endpoints: []metadata.VoterEndpoint{
				{Name: "CONTROLLER", Host: fmt.Sprintf("c%d", v), Port: 9093},
			},
		})
	}
	return set
}

// setQuorumState writes quorum-state. It uses the format of a dynamic quorum if there are
// no voters. leader and voted may be noNode.
func (n *node) setQuorumState(epoch, leader, voted int32, voters ...int32) *node {
	q := metalog.Quorum{LeaderID: leader, LeaderEpoch: epoch, VotedID: voted, Voters: voters}
	if len(voters) == 0 {
		q.DataVersion = 1
	}
	return n.file(metalog.PartitionDir+"/quorum-state", q.Marshal())
}

// file adds or replaces a file.
func (n *node) file(name string, data []byte) *node {
	n.files[name] = &fstest.MapFile{Data: data}
	return n
}

// snapshot adds a snapshot that ends at offset and contains only control records.
func (n *node) snapshot(offset int64, epoch int32, controls ...metadata.Control) *node {
	content := &node{}
	content.control(0, &metadata.SnapshotHeaderRecord{LastContainedLogTimestamp: labTime + offset*millisPerOffset})
	for _, control := range controls {
		content.control(0, control)
	}

	content.control(0, &metadata.SnapshotFooterRecord{})
	return n.file(metalog.PartitionDir+"/"+metalog.SnapshotName(offset, epoch), content.log)
}

// size returns the size of the log in bytes, which is the position of the next batch.
func (n *node) size() int { return len(n.log) }

// corruptByte flips a bit of the log at the given byte position.
func (n *node) corruptByte(at int) {
	n.log = bytes.Clone(n.log)
	n.log[at] ^= 0x40
}

// open writes the segment to n.files and opens the metadata log.
func (n *node) open(tb testing.TB) *metalog.Log {
	tb.Helper()
	if len(n.log) > 0 {
		n.file(fmt.Sprintf("%s/%020d.log", metalog.PartitionDir, n.base), n.log)
	}

	log, err := metalog.OpenLog(n.files, metalog.PartitionDir, fmt.Sprintf("node%d/%s", n.id, metalog.PartitionDir))
	if err != nil {
		tb.Fatal(err)
	}
	return log
}

// staticQuorumOfThree returns the voters of a static quorum. Node 2 lacks the last
// record.
func staticQuorumOfThree() []*node {
	node1 := newNode(1).elect(1, 1, 1, 2, 3).addNoOps(1, 3)
	node2 := node1.clone(2)
	node1.addNoOps(1, 1)

	nodes := []*node{node1, node2, node1.clone(3)}
	for _, n := range nodes {
		n.setQuorumState(1, 1, noNode, 1, 2, 3)
	}
	return nodes
}

// dynamicQuorumOfThree returns the voters of a dynamic quorum. Node 2 lacks the last
// record.
func dynamicQuorumOfThree() []*node {
	node1 := newNode(1).elect(1, 1, 1, 2, 3).addVoterSet(1, 1, 2, 3).addNoOps(1, 3)
	node2 := node1.clone(2)
	node1.addNoOps(1, 1)
	return []*node{node1, node2, node1.clone(3)}
}

// copiesOf reads the logs of nodes as the input for NewPlan.
func copiesOf(tb testing.TB, nodes ...*node) []*copies.Copy {
	tb.Helper()
	var logs []*metalog.Log
	for _, n := range nodes {
		logs = append(logs, n.open(tb))
	}
	return copiesOfLogs(tb, logs...)
}

// copiesOfLogs reads logs as the input for NewPlan.
func copiesOfLogs(tb testing.TB, logs ...*metalog.Log) []*copies.Copy {
	tb.Helper()
	all, err := copies.Read(logs)
	if err != nil {
		tb.Fatal(err)
	}
	return all
}

// seedFiles returns the files of the seed of a plan.
func seedFiles(tb testing.TB, p *Plan) fs.FS {
	tb.Helper()
	files := fstest.MapFS{}
	for _, f := range p.Files {
		r, err := f.Open()
		if err != nil {
			tb.Fatal(err)
		}

		data, err := io.ReadAll(r)
		if err != nil {
			tb.Fatal(err)
		}
		if err := r.Close(); err != nil {
			tb.Fatal(err)
		}
		if int64(len(data)) != f.Size {
			tb.Fatalf("%s has %d bytes, want the planned %d", f.Path, len(data), f.Size)
		}

		files[f.Path] = &fstest.MapFile{Data: data}
	}
	return files
}

// seedLog opens the metadata log in the seed of a plan.
func seedLog(tb testing.TB, p *Plan) *metalog.Log {
	tb.Helper()
	log, err := metalog.OpenLog(seedFiles(tb, p), metalog.PartitionDir, "seed/"+metalog.PartitionDir)
	if err != nil {
		tb.Fatal(err)
	}
	return log
}

// mustPlan returns the plan for the logs of nodes, and fails the test if there is none.
func mustPlan(tb testing.TB, opts Options, nodes ...*node) *Plan {
	tb.Helper()
	p, err := NewPlan(copiesOf(tb, nodes...), opts)
	if err != nil {
		tb.Fatal(err)
	}

	// A field that does not survive the round trip through JSON would make the plan unusable.
	if _, err := ParsePlan(encodePlan(tb, p)); err != nil {
		tb.Fatalf("a new plan cannot be read back: %v", err)
	}
	checkSeedSnapshot(tb, p)
	return p
}

// newEndpoint returns the endpoint of a voter for one listener.
func newEndpoint(id int32, listener, host string, port uint16) Endpoint {
	return Endpoint{Voter: id, Listener: listener, Host: host, Port: port}
}

// mustPlanCopies returns the plan for sources, and fails the test if there is none.
func mustPlanCopies(t *testing.T, sources []*copies.Copy, opts Options) *Plan {
	t.Helper()
	p, err := NewPlan(sources, opts)
	if err != nil {
		t.Fatalf("NewPlan failed: %v", err)
	}
	return p
}

// Package plantext imports this package, so plantext_test.go has to supply its functions.
var (
	SummarizeRisk   func(*Plan) string
	PlanText        func(*Plan) string
	VerbosePlanText func(*Plan, int) string
)
