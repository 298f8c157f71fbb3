// Package metalog reads what a node keeps of the cluster's metadata: the directory __cluster_metadata-0 with its
// segments, snapshots, indexes and small state files, and the checkpoint files beside it.
//
// Damage is a value, not a failure: reading goes on at the next batch that checks out, and what lies between is a
// [*Damage] with file, position, offsets and kind. A file that a running node is writing can be read at any time;
// no lock is taken or needed, and nothing is ever written.
//
//	log directory                      __cluster_metadata-0/
//	  meta.properties                    00000000000000000000.log          segment: batches, named by first offset
//	  bootstrap.checkpoint               00000000000000000000.index        offset index of the segment
//	  __cluster_metadata-0/ ───────────► 00000000000000000000.timeindex    time index of the segment
//	                                     00000000000000002110.snapshot     producer state, empty in metadata logs
//	                                     …2110-0000000001.checkpoint       snapshot: end offset (exclusive), epoch
//	                                     leader-epoch-checkpoint           first offset of every epoch
//	                                     quorum-state                      what the node knows of leader and vote
//	                                     partition.metadata                topic ID
//
// # Iterating
//
// Iterators are [iter.Seq2] of a value and an error. The value's slices alias memory that the next step overwrites.
// The error is a [*Damage], after which iteration goes on, or an I/O error, which ends it.
package metalog

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// PartitionDir is the name of the directory of the metadata log (topic __cluster_metadata, partition 0).
const PartitionDir = "__cluster_metadata-0"

// BootstrapName is the file with the first records of a log, beside its directory.
const BootstrapName = "bootstrap.checkpoint"

// Log is what one node keeps of the metadata: the names of its files, as they were when it was looked at.
type Log struct {
	Dir       string // the directory that was opened, within its file system: usually one called __cluster_metadata-0
	Segments  []Name // the files of the log by offset, without those that wait for removal
	Snapshots []Name // the finished snapshots by offset and epoch, without those that wait for removal
	Bootstrap Name   // the bootstrap snapshot beside the directory, or in it; its Kind is Other when there is none
	Files     []Name
	OfTopic   bool // it is the log of a partition of another topic, by its partition.metadata

	fsys   fs.FS
	shown  string
	boot   string // the name of Bootstrap as [Log.ReadFile] takes it
	nested bool   // the log directory is the one above, as in a node; else it is Dir itself, as in some copies
}

// OpenLog looks at the log in the directory dir of fsys; messages will call that directory shown.
func OpenLog(fsys fs.FS, dir, shown string) (*Log, error) {
	entries, err := fs.ReadDir(fsys, dir)
	if err != nil {
		return nil, shownAs(err, shown)
	}
	l := &Log{Dir: dir, fsys: fsys, shown: shown}
	for _, e := range entries {
		if e.IsDir() {
			continue
		}
		n := ParseName(e.Name())
		l.Files = append(l.Files, n)
		switch {
		case n.Deleted || n.Partial:
		case n.Kind == Segment:
			l.Segments = append(l.Segments, n)
		case n.Kind == Snapshot:
			l.Snapshots = append(l.Snapshots, n)
		case n.Kind == Bootstrap:
			l.Bootstrap, l.boot = n, n.Base
		}
	}
	slices.SortFunc(l.Segments, compareNames)
	slices.SortFunc(l.Snapshots, compareNames)
	l.OfTopic = ofTopic(fsys, dir)
	own := slices.ContainsFunc(l.Files, func(n Name) bool { return n.Kind == MetaProperties })
	l.nested = !own && (path.Base(dir) == PartitionDir || dir == "." && path.Base(shown) == PartitionDir)
	if up := path.Join(dir, "..", BootstrapName); l.nested && l.boot == "" && fs.ValidPath(up) {
		if info, err := fs.Stat(fsys, up); err == nil && info.Mode().IsRegular() {
			l.Bootstrap, l.boot = ParseName(up), "../"+BootstrapName
		}
	}
	return l, nil
}

// TopicID is the topic ID of every metadata log.
var TopicID = clusterid.ID{15: 1}

// ofTopic reports whether a directory is that of a partition of a topic other than the metadata log's.
func ofTopic(fsys fs.FS, dir string) bool {
	if path.Base(dir) == PartitionDir {
		return false
	}
	data, err := fs.ReadFile(fsys, path.Join(dir, "partition.metadata"))
	if err != nil {
		return false
	}
	id, err := ParsePartitionMetadata(data)
	return err == nil && id != TopicID
}

func compareNames(a, b Name) int {
	return cmp.Or(cmp.Compare(a.Offset, b.Offset), cmp.Compare(a.Epoch, b.Epoch))
}

// Again lists the directory again.
func (l *Log) Again() (*Log, error) { return OpenLog(l.fsys, l.Dir, l.shown) }

// Open opens one of the files of the log, such as a segment or an index. The last segment is active.
func (l *Log) Open(n Name) (*File, error) {
	base := n.Base
	if n == l.Bootstrap {
		base = l.boot
	}
	f, err := OpenFile(l.fsys, path.Join(l.Dir, base), l.Path(base))
	if err != nil {
		return nil, err
	}
	f.of = l
	f.Active = len(l.Segments) > 0 && n == l.Segments[len(l.Segments)-1] && l.alive()
	return f, nil
}

// alive reports whether the directory looks like one a node works in, rather than like files put together.
func (l *Log) alive() bool {
	return slices.ContainsFunc(l.Files, func(n Name) bool { return n.Kind == QuorumState || n.Kind == EpochCheckpoint })
}

// SnapshotTime returns the time, in ms since 1970, of the last record that a snapshot covers, by its header
// (SnapshotHeaderRecord.LastContainedLogTimestamp); -1 when the header cannot be read. The error is one of reading.
func (l *Log) SnapshotTime(n Name) (int64, error) {
	f, err := l.Open(n)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	for r, err := range f.Records(0) {
		if err != nil && !errors.As(err, new(*Damage)) {
			return 0, err
		}
		if header, ok := r.Control.(*metadata.SnapshotHeaderRecord); ok {
			return header.LastContainedLogTimestamp, nil
		}
		break
	}
	return -1, nil
}

// Unfinished returns the damage of a snapshot that does not end with a SnapshotFooter. It is nil for other files, and where the end is damaged in
// another way.
func (f *File) Unfinished() (*Damage, error) {
	if f.Name.Kind != Snapshot {
		return nil, nil
	}
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	s, ended := f.sought(f.SeekBack(size, record.HeaderSize)), false
	for b, err := range s.each {
		ended = err != nil // it is reported already
		var it record.Iterator
		for it.Start(&b.Batch, b.Data); err == nil && b.Control() && it.Next(); {
			ended = it.Record().ControlType() == (*metadata.SnapshotFooterRecord)(nil).ControlType()
		}
	}
	if ended {
		return nil, s.err
	}
	return &Damage{
		File: f.Path, Position: size, FirstOffset: -1, LastOffset: -1, Kind: Truncated,
		Err: errors.New("the snapshot is incomplete: it does not end with a SnapshotFooter"),
	}, nil
}

// An OffsetAndEpoch is where a log ends.
type OffsetAndEpoch struct {
	// Offset is the one after the last record, 0 when there is none. Epoch and Time (ms since 1970) are those of the last batch, -1 when there
	// is none.
	Offset int64
	Epoch  int32
	Time   int64
}

// Compare is positive when a log that ends here goes further than one that ends at other, as voters decide it
// (org.apache.kafka.raft.OffsetAndEpoch): a later epoch counts more than a longer log, whose end may never have been committed.
func (t OffsetAndEpoch) Compare(other OffsetAndEpoch) int {
	return cmp.Or(cmp.Compare(t.Epoch, other.Epoch), cmp.Compare(t.Offset, other.Offset))
}

// Resumed returns where a node goes on whose log ends here: at the end of the newest of its snapshots, when that goes further
// (KafkaRaftLog.truncateToLatestSnapshot).
func (t OffsetAndEpoch) Resumed(snapshots []Name) OffsetAndEpoch {
	if n := len(snapshots); n > 0 {
		if end := (OffsetAndEpoch{Offset: snapshots[n-1].Offset, Epoch: snapshots[n-1].Epoch, Time: t.Time}); end.Compare(t) > 0 {
			return end
		}
	}
	return t
}

// End finds the end of a log without reading all of it. A log that is behind its newest snapshot goes on from there. The error is one of
// reading.
func (l *Log) End() (OffsetAndEpoch, error) {
	if far, ok := l.fsys.(interface {
		End() (OffsetAndEpoch, bool, error)
	}); ok { // a running cluster says it, and need not send the files
		if t, ok, err := far.End(); ok || err != nil {
			return t, err
		}
	}
	t := OffsetAndEpoch{Epoch: -1, Time: -1}
	for _, n := range slices.Backward(l.Segments) {
		f, err := l.Open(n)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return t, err
		}
		last, ok, err := f.End()
		if err = errors.Join(err, f.Close()); err != nil {
			return t, err
		}
		if ok {
			t = last
			break
		}
	}
	return t.Resumed(l.Snapshots), nil
}

// End returns where a segment ends; false when it has no batch.
func (f *File) End() (t OffsetAndEpoch, ok bool, err error) {
	s := f.sought(f.SeekOffset(End))
	for b := range s.each { //nolint:errcheck // damage is passed over, and s keeps an error of reading
		if b.Data != nil {
			t, ok = OffsetAndEpoch{Offset: b.NextOffset(), Epoch: b.LeaderEpoch, Time: b.MaxTimestamp}, true
		}
	}
	return t, ok, s.err
}

// GapBefore returns the damage when records are missing between two segments of a log, of which the first ends at an offset; nil when the other
// goes on from there.
func (f *File) GapBefore(end int64) *Damage {
	if f.Name.Kind != Segment || f.Name.Offset <= end || f.OfTopic {
		return nil
	}
	return gap(f.Path, 0, end, f.Name.Offset-1)
}
