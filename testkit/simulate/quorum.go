package simulate

import (
	"fmt"
	"io/fs"
	"net"
	"path"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Quorum is a set of fake controllers that serve a metadata log as Kafka 4.3 does. Once a
// controller is serving, access the fields only inside [Do].
type Quorum struct {
	// HighWatermark is the offset after the last committed record.
	HighWatermark int64
	// Leader is the leader's node ID, or -1 if there is no leader.
	Leader int32
	// Epoch is the current leader epoch.
	Epoch     int32
	ClusterID string
	// Host is the host that the controllers advertise. The default is their real address.
	Host string
	// Observers are the nodes without a vote that the leader lists. They are caught up.
	Observers []int32
	// Followers are the caught-up voters that the leader lists although they are not served.
	Followers []int32
	// MaxSnapshotChunk limits the snapshot bytes in one response. If it is 0, only the request does.
	MaxSnapshotChunk int64
	// Lie, if not nil, modifies each response before it is sent.
	Lie Lie

	log []byte // the batches of all segments
	// lastBatch is the header of the last batch in log, and lastBatches has that of each epoch.
	lastBatch   record.Batch
	lastBatches []record.Batch
	// startOffset is the log start offset: 0, or until a restart, the end of the oldest snapshot.
	startOffset int64
	snapshots   map[snapshotID][]byte
	// Only the snapshots from oldest to newest are served.
	oldest, newest snapshotID
	addresses      map[int32]*net.TCPAddr // by node ID
}

// snapshotID identifies a snapshot.
type snapshotID struct {
	endOffset int64 // exclusive
	epoch     int32 // of the last record
}

// NewQuorum returns a quorum that serves the segments and snapshots in the partition
// directory dir. All records are committed.
func NewQuorum(fsys fs.FS, dir string) (*Quorum, error) {
	// Glob sorts the names, which start with zero-padded offsets.
	names, err := fs.Glob(fsys, path.Join(dir, "0*"))
	if err != nil {
		return nil, err
	}

	q := &Quorum{snapshots: map[snapshotID][]byte{}, addresses: map[int32]*net.TCPAddr{}}
	for _, name := range names {
		if err := q.loadFile(fsys, name); err != nil {
			return nil, err
		}
	}

	if err := q.commitFrom(0); err != nil {
		return nil, err
	}
	return q, nil
}

// Append adds committed batches to the log.
func (q *Quorum) Append(batches []byte) error {
	position := len(q.log)
	q.log = append(q.log, batches...)
	return q.commitFrom(position)
}

// FailOver begins a new epoch under q.Leader, whose log lacks the last lostBatches batches. The directory
// from which q was loaded is then that of a former leader with uncommitted records.
func (q *Quorum) FailOver(lostBatches int) error {
	var ends []int // the position after each batch
	position := 0
	for position < len(q.log) {
		batch, err := record.ParseHeader(q.log[position:])
		if err != nil {
			return err
		}
		position += batch.Size()
		ends = append(ends, position)
	}
	if lostBatches >= len(ends) {
		return fmt.Errorf("cannot remove %d of %d batches", lostBatches, len(ends))
	}

	election := metalog.BatchBuilder{Epoch: q.Epoch + 1}
	timestamp := q.LastTimestamp()
	q.log = q.log[:ends[len(ends)-1-lostBatches]]
	q.lastBatches = nil
	if err := q.commitFrom(0); err != nil {
		return err
	}

	election.Next = q.HighWatermark
	voters := []metadata.LeaderChangeVoter{{VoterId: q.Leader}}
	change := &metadata.LeaderChangeMessage{LeaderId: q.Leader, Voters: voters, GrantingVoters: voters}
	election.Control(timestamp, change)
	return q.Append(election.Data)
}

// LastTimestamp returns the time of the last batch, in Unix milliseconds.
func (q *Quorum) LastTimestamp() int64 { return q.lastBatch.MaxTimestamp }

// commitFrom updates the offsets and epochs of q for the batches from a position in q.log onward.
func (q *Quorum) commitFrom(position int) error {
	for position < len(q.log) {
		batch, err := record.ParseHeader(q.log[position:])
		if err != nil {
			return err
		}
		if position == 0 && batch.BaseOffset > 0 {
			// The start of the log was deleted, so it is available only as a snapshot.
			q.startOffset = q.oldest.endOffset
		}
		if position > 0 && batch.LeaderEpoch == q.lastBatch.LeaderEpoch {
			q.lastBatches = q.lastBatches[:len(q.lastBatches)-1]
		}
		q.lastBatches = append(q.lastBatches, batch)
		q.lastBatch = batch
		q.HighWatermark = batch.NextOffset()
		q.Epoch = batch.LeaderEpoch
		position += batch.Size()
	}
	return nil
}

// loadFile adds a segment or a snapshot to q, and ignores other files. It must be called
// in the order of the offsets.
func (q *Quorum) loadFile(fsys fs.FS, name string) error {
	data, err := fs.ReadFile(fsys, name)
	if err != nil {
		return err
	}

	switch path.Ext(name) {
	case ".log":
		q.log = append(q.log, data...)
	case ".checkpoint":
		var id snapshotID
		if _, err := fmt.Sscanf(path.Base(name), "%d-%d.checkpoint", &id.endOffset, &id.epoch); err != nil {
			return err
		}
		if len(q.snapshots) == 0 {
			q.oldest = id
		}
		q.newest = id
		q.snapshots[id] = data
	}
	return nil
}

// KeepOnlySnapshot makes the snapshot that ends at endOffset the only one that is served,
// and moves the log start offset there. A later call can select any other snapshot.
func (q *Quorum) KeepOnlySnapshot(endOffset int64) {
	for id := range q.snapshots {
		if id.endOffset == endOffset {
			q.startOffset = endOffset
			q.oldest = id
			q.newest = id
		}
	}
}

// Restart moves the log start offset back to the start of the first segment, as the restart of
// a controller does.
func (q *Quorum) Restart(segmentStart int64) { q.startOffset = segmentStart }

// ServeController serves requests as the controller with the given node ID until the listener
// is closed.
func (q *Quorum) ServeController(id int32, listener net.Listener) {
	q.Controller(id, listener.Addr().(*net.TCPAddr)).Serve(listener)
}

// Controller returns the handlers of the controller with the given node ID and address.
func (q *Quorum) Controller(id int32, address *net.TCPAddr) Server {
	Do(func() { q.addresses[id] = address })

	handler := func(req kmsg.Request) kmsg.Response { return q.handle(id, req) }
	return Server{
		int16(kmsg.Fetch):           handler,
		int16(kmsg.FetchSnapshot):   handler,
		int16(kmsg.DescribeCluster): handler,
		int16(kmsg.DescribeQuorum):  handler,
	}
}

// handle returns the response of controller id to req.
func (q *Quorum) handle(id int32, req kmsg.Request) kmsg.Response {
	var resp kmsg.Response
	switch req := req.(type) {
	case *kmsg.FetchRequest:
		resp = q.fetch(id, req)
	case *kmsg.FetchSnapshotRequest:
		resp = q.fetchSnapshot(id, req)
	case *kmsg.DescribeClusterRequest:
		resp = q.describeCluster()
	case *kmsg.DescribeQuorumRequest:
		resp = q.describeQuorum(id)
	}

	if q.Lie != nil {
		q.Lie(req, resp)
	}
	return resp
}

// advertisedEndpoint returns the host and port that are advertised for a listener.
func (q *Quorum) advertisedEndpoint(address *net.TCPAddr) (host string, port uint16) {
	host = q.Host
	if host == "" {
		host = address.IP.String()
	}
	return host, address.AddrPort().Port()
}

// describeQuorum lists the controllers as caught-up voters of a static quorum.
func (q *Quorum) describeQuorum(id int32) kmsg.Response {
	partition := kmsg.NewDescribeQuorumResponseTopicPartition()
	partition.LeaderID = q.Leader
	partition.LeaderEpoch = q.Epoch
	partition.HighWatermark = q.HighWatermark
	if id != q.Leader {
		partition.ErrorCode = kerr.NotLeaderForPartition.Code
	}

	resp := kmsg.NewPtrDescribeQuorumResponse()
	caughtUp := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
	caughtUp.LogEndOffset = q.HighWatermark
	caughtUp.LastFetchTimestamp = leaderTime()
	caughtUp.LastCaughtUpTimestamp = caughtUp.LastFetchTimestamp
	for _, observerID := range q.Observers {
		caughtUp.ReplicaID = observerID
		partition.Observers = append(partition.Observers, caughtUp)
	}
	for _, voterID := range q.Followers {
		caughtUp.ReplicaID = voterID
		partition.CurrentVoters = append(partition.CurrentVoters, caughtUp)
	}
	for voterID, address := range q.addresses {
		caughtUp.ReplicaID = voterID
		partition.CurrentVoters = append(partition.CurrentVoters, caughtUp)

		host, port := q.advertisedEndpoint(address)
		resp.Nodes = append(resp.Nodes, quorumNode(voterID, host, port))
	}
	resp.Topics = quorumTopics(partition)
	return resp
}

func (q *Quorum) describeCluster() kmsg.Response {
	resp := kmsg.NewPtrDescribeClusterResponse()
	resp.ClusterID = q.ClusterID
	resp.ControllerID = q.Leader
	return resp
}

// fetch returns the response of controller id to a Fetch request.
func (q *Quorum) fetch(id int32, req *kmsg.FetchRequest) kmsg.Response {
	requested := req.Topics[0].Partitions[0]
	partition := kmsg.NewFetchResponseTopicPartition()
	switch {
	case requested.CurrentLeaderEpoch < q.Epoch:
		partition.ErrorCode = kerr.FencedLeaderEpoch.Code
	case id != q.Leader:
		partition.ErrorCode = kerr.NotLeaderForPartition.Code
	default:
		partition = q.fetchAsLeader(requested, int(req.MaxBytes))
	}

	// Every response identifies the leader, so that the client can redirect its requests.
	partition.CurrentLeader.LeaderID = q.Leader
	partition.CurrentLeader.LeaderEpoch = q.Epoch
	resp := kmsg.NewPtrFetchResponse()
	if address := q.addresses[q.Leader]; address != nil {
		host, port := q.advertisedEndpoint(address)
		leader := kmsg.NewFetchResponseBroker()
		leader.NodeID = q.Leader
		leader.Host = host
		leader.Port = int32(port)
		resp.Brokers = append(resp.Brokers, leader)
	}

	topic := kmsg.NewFetchResponseTopic()
	topic.TopicID = req.Topics[0].TopicID
	topic.Partitions = append(topic.Partitions, partition)
	resp.Topics = append(resp.Topics, topic)
	return resp
}

// fetchAsLeader responds as org.apache.kafka.raft.KafkaRaftClient.tryCompleteFetchRequest
// does: with a snapshot ID, a diverging epoch or records.
func (q *Quorum) fetchAsLeader(req kmsg.FetchRequestTopicPartition, maxBytes int) kmsg.FetchResponseTopicPartition {
	resp := kmsg.NewFetchResponseTopicPartition()
	resp.HighWatermark = q.HighWatermark
	resp.LogStartOffset = q.startOffset

	switch {
	case q.needsSnapshot(req.FetchOffset, req.LastFetchedEpoch):
		resp.SnapshotID.EndOffset = q.newest.endOffset
		resp.SnapshotID.Epoch = q.newest.epoch
	case req.FetchOffset > q.lastBatch.NextOffset():
		resp.DivergingEpoch.Epoch, resp.DivergingEpoch.EndOffset = q.endOfEpoch(req.LastFetchedEpoch)
	default:
		resp.RecordBatches = q.readLog(req.FetchOffset, maxBytes)
	}
	return resp
}

// endOfEpoch returns the latest epoch of the log that does not exceed limit, and its end offset.
func (q *Quorum) endOfEpoch(limit int32) (epoch int32, end int64) {
	for _, last := range slices.Backward(q.lastBatches) {
		if last.LeaderEpoch <= limit {
			return last.LeaderEpoch, last.NextOffset()
		}
	}
	return limit, q.startOffset
}

// needsSnapshot reports whether a replica at the given position must fetch a snapshot
// instead of records.
func (q *Quorum) needsSnapshot(offset int64, lastEpoch int32) bool {
	if q.newest.endOffset == 0 {
		return false // no snapshot covers any records
	}
	isEmpty := offset == 0
	isBeforeStart := offset < q.startOffset || lastEpoch < q.oldest.epoch
	divergesAtStart := offset == q.startOffset && lastEpoch != q.oldest.epoch
	return isEmpty || isBeforeStart || divergesAtStart
}

// readLog returns up to maxBytes of the log, starting with the batch that contains offset.
// That batch is always complete, but the final one may be cut off. At the end of the log,
// the result is empty.
func (q *Quorum) readLog(offset int64, maxBytes int) []byte {
	remaining := q.log
	for len(remaining) > 0 {
		batch, err := record.ParseHeader(remaining)
		if err != nil {
			panic(err) // NewQuorum has parsed every header
		}
		if batch.NextOffset() > offset {
			size := max(batch.Size(), maxBytes)
			return remaining[:min(size, len(remaining))]
		}
		remaining = remaining[batch.Size():]
	}
	return remaining
}

// fetchSnapshot returns the response of controller id to a FetchSnapshot request: the next
// chunk of the snapshot, or an error.
func (q *Quorum) fetchSnapshot(id int32, req *kmsg.FetchSnapshotRequest) kmsg.Response {
	requested := req.Topics[0].Partitions[0]
	snapshot := snapshotID{endOffset: requested.SnapshotID.EndOffset, epoch: requested.SnapshotID.Epoch}
	data := q.snapshots[snapshot]
	size := int64(len(data))

	resp := kmsg.NewPtrFetchSnapshotResponse()
	isServed := q.oldest.endOffset <= snapshot.endOffset && snapshot.endOffset <= q.newest.endOffset
	isCurrentLeader := id == q.Leader && requested.CurrentLeaderEpoch == q.Epoch
	if !isServed || !isCurrentLeader || requested.Position >= size {
		// All invalid requests get the same error code.
		resp.ErrorCode = kerr.UnknownServerError.Code
		return resp
	}

	length := min(int64(req.MaxBytes), size-requested.Position)
	if q.MaxSnapshotChunk > 0 {
		length = min(length, q.MaxSnapshotChunk)
	}

	partition := kmsg.NewFetchSnapshotResponseTopicPartition()
	partition.SnapshotID.EndOffset = snapshot.endOffset
	partition.SnapshotID.Epoch = snapshot.epoch
	partition.Position = requested.Position
	partition.Size = size
	partition.Bytes = data[requested.Position : requested.Position+length]

	topic := kmsg.NewFetchSnapshotResponseTopic()
	topic.Topic = req.Topics[0].Topic
	topic.Partitions = append(topic.Partitions, partition)
	resp.Topics = append(resp.Topics, topic)
	return resp
}
