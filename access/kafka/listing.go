package kafka

import (
	"errors"
	"math"
	"sort"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// noEnd is the end offset of the last segment, which keeps growing.
const noEnd = math.MaxInt64

// listing holds the snapshots and segments of one leader. Kafka has no request that lists them,
// so they are inferred from the responses to fetches.
type listing struct {
	storage *Downloads

	mu    sync.Mutex           // guards the following fields; the methods require it
	files map[string]*download // by file name
	start logPosition          // the first position in the listed segments

	logStartOffset int64 // as reported by the leader
	hasOlderFiles  bool  // whether the leader retains records before start that are not listed yet
	completeSince  int64 // all records from this time on are listed, in Unix milliseconds; 0 if unknown
}

// addNewestFiles adds the files that make up the current state, unless they are already listed.
func (l *listing) addNewestFiles(leader *leader) error {
	if len(l.files) > 0 {
		return nil
	}
	resp, err := leader.fetchFromStart()
	if err != nil {
		return err
	}

	newest := snapshotIDOf(resp)
	if newest.offset < 0 {
		// There is no snapshot, so one segment has the whole log.
		return l.addFirstSegment(leader, resp, noEnd)
	}
	l.addSnapshot(newest)
	l.addSegment(newest, noEnd)
	l.start = newest
	l.logStartOffset = resp.LogStartOffset
	l.hasOlderFiles = resp.LogStartOffset < newest.offset
	return nil
}

// addOlderFiles adds what the leader retains before its newest snapshot, unless it is already listed.
func (l *listing) addOlderFiles(leader *leader, missing *MissingSnapshots) error {
	if !l.hasOlderFiles {
		return nil
	}

	var start logPosition
	var err error
	if l.logStartOffset == 0 {
		start, err = l.addCompleteLog(leader, l.start.offset)
	} else {
		start, err = l.addTrimmedLog(leader, l.start.offset, missing)
	}
	if err != nil {
		return err
	}
	l.start = start
	l.hasOlderFiles = false
	return nil
}

// addRecordsSince is like addOlderFiles, but may omit the records before a time in Unix milliseconds,
// and the snapshot that precedes them.
func (l *listing) addRecordsSince(leader *leader, since int64, missing *MissingSnapshots) error {
	isListed := l.completeSince != 0 && l.completeSince <= since
	if isListed || !l.hasOlderFiles {
		return nil
	}

	resp, offset, err := leader.fetchOlderThan(since, l.logStartOffset, l.start.offset)
	if err != nil {
		return err
	}
	if resp == nil {
		return l.addOlderFiles(leader, missing)
	}
	if err := l.addFirstSegment(leader, resp, l.start.offset); err != nil {
		return err
	}
	l.start = atOffset(offset)
	l.completeSince = since
	return nil
}

// fetchOlderThan looks between the offsets start and end for a batch that is older than a positive time in
// Unix milliseconds. It returns a response that begins with that batch, and the batch's offset. If it finds
// none, the response is nil and the offset is start.
//
// No request finds an offset of the metadata log by its time, so it steps back from end. It assumes that
// no clock was set back, because only the whole log would show that.
func (l *leader) fetchOlderThan(since, start, end int64) (*kmsg.FetchResponseTopicPartition, int64, error) {
	// An idle cluster writes a record every 500 ms (metadata.max.idle.interval.ms). These values have a margin.
	const (
		firstStep       = 8000 // covers an hour
		millisPerRecord = 450
	)

	for step := int64(firstStep); step > 0 && end-step > start; {
		resp, err := l.fetch(atOffset(end-step), smallFetchBytes)
		if err != nil {
			return nil, 0, err
		}
		first, err := record.ParseHeader(resp.RecordBatches)
		if err != nil {
			break // The leader has deleted these records, or its response is invalid.
		}
		if first.MaxTimestamp < since {
			return resp, first.BaseOffset, nil
		}

		// Doubling alone would take many steps to a distant time, and up to Kafka 4.2, each costs 8 MiB.
		step += max(step, (first.MaxTimestamp-since)/millisPerRecord)
	}
	return nil, start, nil //nolint:nilerr // reading from start reports an invalid response
}

// addCompleteLog adds the records before end of a log that starts at offset 0, and returns the
// first position that can be fetched.
func (l *listing) addCompleteLog(leader *leader, end int64) (logPosition, error) {
	// A fetch from offset 0 now returns the snapshot ID instead of records. A fetch from offset 1
	// returns the first batch too, unless that batch consists only of the first leader change.
	start := atOffset(1)
	resp, err := leader.fetch(start, smallFetchBytes)
	if err != nil {
		return logPosition{}, err
	}
	return start, l.addFirstSegment(leader, resp, end)
}

// addTrimmedLog is like addCompleteLog for a log whose first records were deleted. It also adds
// the snapshot at the log start offset, if there is one.
func (l *listing) addTrimmedLog(leader *leader, end int64, missing *MissingSnapshots) (logPosition, error) {
	// The leader accepts a fetch from its log start offset only with this epoch.
	epoch, err := leader.findOldestSnapshotEpoch()
	if err != nil {
		return logPosition{}, err
	}
	start := logPosition{offset: l.logStartOffset, epoch: epoch}

	// Kafka trims a log to the end of a snapshot, but after a restart, the log starts at its first
	// segment again (seen on 3.9.2 and 4.3.1). Only a request for the snapshot tells these cases
	// apart. The leader logs an error if that request fails, so no other offsets are tried.
	hasSnapshot, err := leader.hasSnapshot(start, missing)
	if err != nil {
		return logPosition{}, err
	}
	if hasSnapshot {
		l.addSnapshot(start)
	}
	l.addSegment(start, end)
	return start, nil
}

// addSnapshot adds the snapshot that ends at id.
func (l *listing) addSnapshot(id logPosition) {
	fill := func(f *remoteFile) (bool, error) { return f.fetchSnapshot(id) }
	l.files[metalog.SnapshotName(id.offset, id.epoch)] = &download{Spool: l.storage.newSpool(), fill: fill}
}

// addSegment adds the log from start to end.
func (l *listing) addSegment(start logPosition, end int64) {
	segment := &logRange{next: start, end: end}
	l.files[metalog.SegmentName(start.offset)] = &download{Spool: l.storage.newSpool(), fill: segment.fill}
}

// addFirstSegment adds the segment that starts with the batches in resp. They are stored
// immediately, because offset 0 cannot be fetched once the leader has a snapshot.
func (l *listing) addFirstSegment(leader *leader, resp *kmsg.FetchResponseTopicPartition, end int64) error {
	segment := &logRange{end: end}
	// Without any batches, the log is empty and the segment starts at offset 0.
	if first, err := record.ParseHeader(resp.RecordBatches); err == nil {
		segment.next.offset = first.BaseOffset
	}
	if segment.isEmpty() {
		return nil // These batches belong to the segment that follows the snapshot.
	}

	name := metalog.SegmentName(segment.next.offset)
	file := &download{Spool: l.storage.newSpool(), fill: segment.fill}
	if err := file.append(leader.server, segment.consume(resp)); err != nil {
		return err
	}
	l.files[name] = file
	return nil
}

// MissingSnapshots remembers the snapshots that leaders did not serve, so that a command that
// polls does not fill their server logs with errors. The zero value is ready for concurrent use.
type MissingSnapshots struct{ set sync.Map }

// hasSnapshot reports whether the leader serves the snapshot that ends at id.
func (l *leader) hasSnapshot(id logPosition, missing *MissingSnapshots) (bool, error) {
	key := struct {
		leader leaderInfo
		id     logPosition
	}{l.leaderInfo, id}
	if _, isMissing := missing.set.Load(key); isMissing {
		return false, nil
	}

	const probeBytes = 1
	_, err := l.fetchSnapshotChunk(id, 0, probeBytes)
	if errors.Is(err, errNotServed) {
		missing.set.Store(key, nil)
		return false, nil
	}
	return err == nil, err
}

// findOldestSnapshotEpoch returns the epoch of the leader's oldest snapshot.
//
// No request returns that epoch. However, the leader responds to a fetch past the end with a
// snapshot ID if and only if the request's last fetched epoch is older than the snapshot's
// epoch. A binary search finds the first epoch for which it does not.
func (l *leader) findOldestSnapshotEpoch() (int32, error) {
	var fetchErr error
	epoch := sort.Search(int(l.epoch), func(candidate int) bool {
		if fetchErr != nil {
			return true // Each further request could wait for another timeout.
		}

		from := logPosition{offset: offsetPastEnd, epoch: int32(candidate)} //nolint:gosec // below the leader's epoch
		resp, err := l.fetch(from, smallFetchBytes)
		if err != nil {
			fetchErr = err
			return true // The result is not used.
		}
		return resp.SnapshotID.EndOffset < 0
	})
	return int32(epoch), fetchErr //nolint:gosec // as above
}
