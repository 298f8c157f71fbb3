package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"path"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// Quorum is the controllers of a running cluster, which serve its metadata log as those of Kafka 4.3 do. What follows may be changed, with
// [Do].
type Quorum struct {
	// Committed is the offset up to which a majority has the log.
	Committed int64
	// Leader is the ID of the leader, -1 for none, Epoch its epoch.
	Leader, Epoch int32
	// ClusterID is the cluster's.
	ClusterID string
	// Host is where the controllers say that they are; "" for where they are.
	Host string
	// Piece is how many bytes of a snapshot are sent at a time, at most; 0 for as many as are asked for.
	Piece int64
	// Lie changes answers; nil for the truth.
	Lie Lie

	// log begins at offset start, where the snapshot oldest ends if that is not 0.
	log            []byte
	start          int64
	snapshots      map[snapshotID][]byte
	oldest, newest snapshotID
	addresses      map[int32]*net.TCPAddr
}

// snapshotID is the offset after the last record of a snapshot, and the epoch of that.
type snapshotID struct {
	end   int64
	epoch int32
}

// NewQuorum serves the log in a directory, which is wholly committed.
func NewQuorum(fsys fs.FS, dir string) (*Quorum, error) {
	q := &Quorum{snapshots: map[snapshotID][]byte{}, addresses: map[int32]*net.TCPAddr{}}
	names, err := fs.Glob(fsys, path.Join(dir, "0*")) // in the order of their offsets
	for _, name := range names {
		data, failed := fs.ReadFile(fsys, name)
		err = errors.Join(err, failed)
		var id snapshotID
		switch base := path.Base(name); path.Ext(name) {
		case ".log":
			q.log = append(q.log, data...)
		case ".checkpoint":
			_, failed = fmt.Sscanf(base, "%d-%d.checkpoint", &id.end, &id.epoch)
			err = errors.Join(err, failed)
			if q.snapshots[id] = data; len(q.snapshots) == 1 {
				q.oldest = id
			}
			q.newest = id
		}
	}
	for rest := q.log; err == nil && len(rest) > 0; {
		var b record.Batch
		if b, err = record.ParseHeader(rest); err == nil {
			if len(rest) == len(q.log) && b.BaseOffset > 0 {
				q.start = q.oldest.end
			}
			q.Committed, q.Epoch, rest = b.NextOffset(), b.LeaderEpoch, rest[b.Size():]
		}
	}
	return q, err
}

// Keep removes the log before a snapshot, and all other snapshots for as long as only that one is kept.
func (q *Quorum) Keep(end int64) {
	for id := range q.snapshots {
		if id.end == end {
			q.start, q.oldest, q.newest = end, id, id
		}
	}
}

// Controller serves the requests to the controller with an ID.
func (q *Quorum) Controller(id int32, listener net.Listener) {
	Do(func() { q.addresses[id] = listener.Addr().(*net.TCPAddr) })
	server := Server{
		int16(kmsg.Fetch):           func(req kmsg.Request) kmsg.Response { return q.fetch(id, req.(*kmsg.FetchRequest)) },
		int16(kmsg.FetchSnapshot):   func(req kmsg.Request) kmsg.Response { return q.snapshot(id, req.(*kmsg.FetchSnapshotRequest)) },
		int16(kmsg.DescribeCluster): q.describe,
		int16(kmsg.DescribeQuorum):  func(kmsg.Request) kmsg.Response { return q.status(id) },
	}
	for key, answer := range server {
		server[key] = func(req kmsg.Request) kmsg.Response {
			resp := answer(req)
			if q.Lie != nil {
				q.Lie(req, resp)
			}
			return resp
		}
	}
	server.Serve(listener)
}

// status lists the controllers as voters of a static quorum.
func (q *Quorum) status(id int32) kmsg.Response {
	p := kmsg.NewDescribeQuorumResponseTopicPartition()
	p.LeaderID, p.LeaderEpoch, p.HighWatermark = q.Leader, q.Epoch, q.Committed
	if id != q.Leader {
		p.ErrorCode = kerr.NotLeaderForPartition.Code
	}
	resp := kmsg.NewPtrDescribeQuorumResponse()
	now := leaderTime()
	for voter, at := range q.addresses {
		r, node, endpoint := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState(), kmsg.NewDescribeQuorumResponseNode(), kmsg.NewDescribeQuorumResponseNodeListener()
		r.ReplicaID, r.LogEndOffset, r.LastFetchTimestamp, r.LastCaughtUpTimestamp = voter, q.Committed, now, now
		p.CurrentVoters = append(p.CurrentVoters, r)
		endpoint.Name, endpoint.Host, endpoint.Port = "CONTROLLER", cmp.Or(q.Host, at.IP.String()), uint16(at.Port) //nolint:gosec // it is a port
		node.NodeID, node.Listeners = voter, append(node.Listeners, endpoint)
		resp.Nodes = append(resp.Nodes, node)
	}
	topic := kmsg.NewDescribeQuorumResponseTopic()
	topic.Topic, topic.Partitions = "__cluster_metadata", append(topic.Partitions, p)
	resp.Topics = append(resp.Topics, topic)
	return resp
}

func (q *Quorum) describe(kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrDescribeClusterResponse()
	resp.ClusterID, resp.ControllerID = q.ClusterID, q.Leader
	return resp
}

func (q *Quorum) fetch(id int32, req *kmsg.FetchRequest) kmsg.Response {
	asked := req.Topics[0].Partitions[0]
	p := kmsg.NewFetchResponseTopicPartition()
	p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch = q.Leader, q.Epoch
	resp := kmsg.NewPtrFetchResponse()
	if at := q.addresses[q.Leader]; at != nil {
		broker := kmsg.NewFetchResponseBroker()
		broker.NodeID, broker.Host, broker.Port = q.Leader, cmp.Or(q.Host, at.IP.String()), int32(at.Port) //nolint:gosec // it is a port
		resp.Brokers = append(resp.Brokers, broker)
	}
	switch {
	case asked.CurrentLeaderEpoch < q.Epoch:
		p.ErrorCode = kerr.FencedLeaderEpoch.Code
	case id != q.Leader:
		p.ErrorCode = kerr.NotLeaderForPartition.Code
	default:
		q.read(asked, req.MaxBytes, &p)
	}
	topic := kmsg.NewFetchResponseTopic()
	topic.TopicID, topic.Partitions = req.Topics[0].TopicID, append(topic.Partitions, p)
	resp.Topics = append(resp.Topics, topic)
	return resp
}

// read answers as org.apache.kafka.raft.KafkaRaftClient.tryCompleteFetchRequest does.
func (q *Quorum) read(asked kmsg.FetchRequestTopicPartition, most int32, p *kmsg.FetchResponseTopicPartition) {
	p.HighWatermark, p.LogStartOffset = q.Committed, q.start
	last, data := record.Batch{}, q.log
	from, to := len(data), len(data)
	for rest := data; len(rest) > 0; rest = rest[last.Size():] {
		b, err := record.ParseHeader(rest)
		if err != nil {
			panic(err)
		}
		last = b
		if at := len(data) - len(rest); from == len(data) && b.NextOffset() > asked.FetchOffset {
			from, to = at, min(len(data), max(at+b.Size(), at+int(most)))
		}
	}
	switch {
	case q.newest.end > 0 && (asked.FetchOffset == 0 || asked.FetchOffset < q.start || asked.LastFetchedEpoch < q.oldest.epoch ||
		asked.FetchOffset == q.start && asked.LastFetchedEpoch != q.oldest.epoch):
		p.SnapshotID.EndOffset, p.SnapshotID.Epoch = q.newest.end, q.newest.epoch
	case asked.FetchOffset > last.NextOffset():
		p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset = last.LeaderEpoch, last.NextOffset()
	default:
		p.RecordBatches = data[from:to]
	}
}

func (q *Quorum) snapshot(id int32, req *kmsg.FetchSnapshotRequest) kmsg.Response {
	asked := req.Topics[0].Partitions[0]
	data := q.snapshots[snapshotID{asked.SnapshotID.EndOffset, asked.SnapshotID.Epoch}]
	resp := kmsg.NewPtrFetchSnapshotResponse()
	gone := asked.SnapshotID.EndOffset < q.oldest.end || asked.SnapshotID.EndOffset > q.newest.end
	if gone || id != q.Leader || asked.CurrentLeaderEpoch != q.Epoch || asked.Position >= int64(len(data)) {
		resp.ErrorCode = kerr.UnknownServerError.Code // for every mistake
		return resp
	}
	p := kmsg.NewFetchSnapshotResponseTopicPartition()
	p.SnapshotID.EndOffset, p.SnapshotID.Epoch = asked.SnapshotID.EndOffset, asked.SnapshotID.Epoch
	p.Position, p.Size = asked.Position, int64(len(data))
	p.Bytes = data[asked.Position:min(asked.Position+min(int64(req.MaxBytes), cmp.Or(q.Piece, math.MaxInt32)), p.Size)]
	topic := kmsg.NewFetchSnapshotResponseTopic()
	topic.Topic, topic.Partitions = req.Topics[0].Topic, append(topic.Partitions, p)
	resp.Topics = append(resp.Topics, topic)
	return resp
}
