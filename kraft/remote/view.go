package remote

import (
	"errors"
	"io/fs"
	"math"
	"path"
	"sort"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// View presents the committed metadata of a running cluster as a log directory, which package
// metalog reads like one on disk. Files are fetched from the leader when they are opened, and
// are kept until the view is closed. Listing the partition directory again makes new records
// visible. A View is not safe for concurrent use.
//
//	meta.properties       the leader's identity; the cluster ID may be empty
//	__cluster_metadata-0/
//	  quorum-state        the leader and its epoch
//	  S-….checkpoint      the snapshot at the log start offset S
//	  S.log               the log up to the newest snapshot
//	  E-….checkpoint      the newest snapshot, which ends at offset E
//	  E.log               the rest of the log
type View struct {
	Name string // the leader's address, for use in messages

	leader   leader
	now      time.Time                  // the modification time of all files
	files    map[string]inputfs.Content // by path
	tree     fs.FS                      // serves the entries of files
	spools   []*inputfs.Spool           // the storage of all fetched files, for Close
	logStart logPosition                // the first position that can be fetched

	// generation counts the listings of the partition directory. A file fetches new records
	// at most once per generation, so its size is stable between two listings.
	generation int

	deletions int  // the number of consecutive downloads that failed because of a deletion
	expired   bool // whether the leader has deleted a listed file, so that list must run again
}

// OpenView locates the leader and lists its metadata files, with now as their modification
// time. The view takes ownership of c: it is not nil even on error, and closing it closes c.
func OpenView(c *Cluster, now time.Time) (*View, error) {
	v := &View{leader: leader{cluster: c}, now: now}
	err := v.list()
	return v, err
}

// Follow makes the view wait six times as long for a new leader, so that a caller that tails
// the log survives an election.
func (v *View) Follow() { v.leader.following = true }

// Close closes the connections and deletes the fetched data.
func (v *View) Close() error {
	err := v.leader.cluster.Close()
	for _, f := range v.spools {
		err = errors.Join(err, f.Close())
	}
	return err
}

// Open implements [fs.FS]. It fetches the file.
func (v *View) Open(name string) (fs.File, error) { return v.tree.Open(name) }

// Stat implements [fs.StatFS]. It does not fetch the file.
func (v *View) Stat(name string) (fs.FileInfo, error) { return fs.Stat(v.tree, name) }

// ReadDir implements [fs.ReadDirFS]. Listing the partition directory makes the records
// visible that were committed since the last listing. If the leader has deleted one of the
// files, ReadDir replaces all of them with the leader's current files.
func (v *View) ReadDir(name string) ([]fs.DirEntry, error) {
	if name == metalog.PartitionDir {
		v.generation++
		if v.expired {
			if err := v.list(); err != nil {
				return nil, err
			}
		}
	}
	return fs.ReadDir(v.tree, name)
}

// list rebuilds the set of files from the leader's current state.
func (v *View) list() error {
	resp, err := v.leader.fetchFromStart()
	if err != nil {
		return err
	}
	v.Name = v.leader.server
	v.expired = false
	v.logStart = logPosition{}
	v.files = v.leader.identityFiles(v.now)

	if err := v.addLogFiles(resp); err != nil {
		return err
	}
	v.tree = inputfs.Files(v.files)
	return nil
}

// noEnd is the end offset of the last segment, which keeps growing.
const noEnd = math.MaxInt64

// addLogFiles adds the snapshots and segments, and sets v.logStart. resp is the leader's
// response to a fetch from offset 0.
func (v *View) addLogFiles(resp *kmsg.FetchResponseTopicPartition) error {
	newestSnapshot := snapshotIDOf(resp)
	if newestSnapshot.offset < 0 {
		// There is no snapshot, so one segment has the whole log.
		return v.addFirstSegment(resp, noEnd)
	}

	if err := v.addFilesBefore(newestSnapshot, resp.LogStartOffset); err != nil {
		return err
	}
	v.addSnapshotAndSegment(newestSnapshot, noEnd)
	return nil
}

// addFilesBefore adds what the leader retains between logStartOffset and its newest snapshot,
// and sets v.logStart.
func (v *View) addFilesBefore(newestSnapshot logPosition, logStartOffset int64) (err error) {
	switch {
	case logStartOffset == 0:
		// The log is complete, but a fetch from offset 0 now returns the snapshot ID instead
		// of records. A fetch from offset 1 returns the first batch too, unless that batch
		// consists only of the first leader change.
		v.logStart = atOffset(1)
		resp, err := v.leader.fetch(v.logStart, smallFetchBytes)
		if err != nil {
			return err
		}
		return v.addFirstSegment(resp, newestSnapshot.offset)

	case logStartOffset < newestSnapshot.offset:
		// The log starts at an older snapshot.
		v.logStart, err = v.findOldestSnapshot(logStartOffset)
		if err != nil {
			return err
		}
		v.addSnapshotAndSegment(v.logStart, newestSnapshot.offset)
		return nil

	default:
		// The leader retains nothing before the newest snapshot.
		v.logStart = newestSnapshot
		return nil
	}
}

// noteDeleted records that the leader deleted data before it was fetched, as happens some
// time after a newer snapshot, and returns the error to report. what describes the data.
// Until this has happened maxAttempts times in a row, the error wraps [fs.ErrNotExist], and
// the caller can recover by listing the directory again.
func (v *View) noteDeleted(what string) error {
	v.deletions++
	if v.deletions < maxAttempts {
		v.expired = true
		return fault.New(fault.Failure, "run the command again", "%s deleted %s before it could be read: %w",
			v.Name, what, fs.ErrNotExist)
	}
	return fault.New(fault.Failure,
		"run the command over a faster connection, or run 'kraftctl backup' on a controller's machine",
		"%s deletes its snapshots faster than they can be read over this connection", v.Name)
}

// addFile adds a file to the partition directory. fill is called when the file is opened.
func (v *View) addFile(name string, fill fillFunc) *remoteFile {
	f := &remoteFile{Spool: inputfs.NewSpool(""), view: v, fill: fill}
	v.spools = append(v.spools, f.Spool)
	v.files[path.Join(metalog.PartitionDir, name)] = inputfs.Content{R: f, Grow: f.grow, Modified: v.now}
	return f
}

// addSnapshotAndSegment adds the snapshot that ends at start, and the log from start to end.
func (v *View) addSnapshotAndSegment(start logPosition, end int64) {
	v.addFile(metalog.SnapshotName(start.offset, start.epoch), func(f *remoteFile) (bool, error) {
		return f.fetchSnapshot(start)
	})
	segment := &logRange{next: start, end: end}
	v.addFile(metalog.SegmentName(start.offset), segment.fill)
}

// addFirstSegment adds the segment that starts with the batches in resp. They are stored
// immediately, because offset 0 cannot be fetched once the leader has a snapshot.
func (v *View) addFirstSegment(resp *kmsg.FetchResponseTopicPartition, end int64) error {
	segment := &logRange{end: end}
	// Without any batches, the log is empty and the segment starts at offset 0.
	if first, err := record.ParseHeader(resp.RecordBatches); err == nil {
		segment.next.offset = first.BaseOffset
	}
	file := v.addFile(metalog.SegmentName(segment.next.offset), segment.fill)
	data := segment.consume(resp)
	return file.append(data)
}

// findOldestSnapshot returns the ID of the snapshot that ends at the log start offset.
//
// No request returns the epoch of that snapshot. However, the leader responds to a fetch
// past the end with a snapshot ID if and only if the request's last fetched epoch is older
// than the snapshot's epoch. A binary search finds the first epoch for which it does not.
func (v *View) findOldestSnapshot(logStartOffset int64) (logPosition, error) {
	var fetchErr error
	epoch := sort.Search(int(v.leader.epoch), func(candidate int) bool {
		if fetchErr != nil {
			return true // Each further request could wait for another timeout.
		}

		from := logPosition{offset: offsetPastEnd, epoch: int32(candidate)} //nolint:gosec // below the leader's epoch
		resp, err := v.leader.fetch(from, smallFetchBytes)
		if err != nil {
			fetchErr = err
			return true // The result is not used.
		}
		return resp.SnapshotID.EndOffset < 0
	})
	return logPosition{offset: logStartOffset, epoch: int32(epoch)}, fetchErr //nolint:gosec // as above
}
