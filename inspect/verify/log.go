package verify

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Log verifies every file of a log, by itself and against the others. That a file cannot be read is reported for that file.
func Log(log *metalog.Log) *Report {
	v := newVerifier(log)
	if v.ofTopic = log.OfTopic; !v.ofTopic && log.LogDir().Nested { // else meta.properties is one of the files of the log
		v.small(log.LogDir().FileName(metaprops.Name), metalog.MetaProperties)
	}
	v.segments()
	v.checkElections()
	v.checkMissingSegments()
	v.snapshots()
	for _, n := range log.Files {
		if smallChecks[n.Kind] != nil && !n.Deleted && !n.Partial {
			v.small(n.Base, n.Kind)
		}
	}
	v.rest()
	report := NewReport(v.files...)
	if !report.Valid && !log.OfTopic {
		s, _ := Forecast(log, v.files) //nolint:errcheck // the file that cannot be read has a problem of its own
		report.StartUps = append(report.StartUps, s)
	}
	return report
}

type verifier struct {
	log     *metalog.Log
	files   []*File
	ofTopic bool // the records are not of the metadata, so that they are not decoded

	// epochs are the leader epochs of all segments; start and next are the log's first offset and the one after its last, -1
	// when there is none.
	epochs      []listing.Epoch
	start, next int64
	done        map[string]bool

	newEpochs []newEpoch
	elected   map[int32]bool // the epochs that have a LeaderChange record
}

func newVerifier(log *metalog.Log) *verifier {
	return &verifier{log: log, start: -1, next: -1, done: map[string]bool{}, elected: map[int32]bool{}}
}

func (v *verifier) add(f *File) *File {
	v.done[f.Path] = true
	v.files = append(v.files, f)
	return f
}

// segments verifies the segments, their indexes, and how the segments go on from each other.
func (v *verifier) segments() {
	for i, n := range v.log.Segments {
		stem := strings.TrimSuffix(n.Base, ".log")
		x := slices.Concat(v.openIndex(stem+".index"), v.openIndex(stem+".timeindex"))
		out := v.open(n, x)
		if out == nil {
			continue
		}
		if out.Summary == nil { // what comes after it is not held against it
			v.next = -1
			v.add(out)
			x.finish(v, math.MaxInt64, -1)
			continue
		}
		if i == 0 {
			v.start = n.Offset
		}
		v.follows(out, n, i == 0)
		if !v.ofTopic {
			v.addEpochs(out, i == 0)
		}
		if out.Summary.NextOffset >= 0 {
			v.next = out.Summary.NextOffset
		} else if v.next < 0 {
			v.next = n.Offset
		}
		v.add(out)
		x.finish(v, out.Summary.Size, out.Summary.NextOffset)
	}
}

// open verifies a segment or snapshot of the log. One that cannot be read is a problem of that file, and the others are gone on
// with; nil stands for one that the node removed meanwhile.
func (v *verifier) open(n metalog.Name, x indexes) *File {
	f, err := v.log.Open(n)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var out *File
	if err == nil {
		out, err = v.records(f, x)
	}
	if err != nil {
		out = newFile(v.log.Path(n.Base), n.Kind, -1)
		out.wrong(kindUnreadable, "%v", err)
	}
	return out
}

// covered reports whether a snapshot has what was before an offset.
func (v *verifier) covered(offset int64) bool {
	return slices.ContainsFunc(v.log.Snapshots, func(s metalog.Name) bool { return s.Offset >= offset })
}

// follows checks that a segment begins where the one before ends, or the first one where a snapshot does.
func (v *verifier) follows(out *File, n metalog.Name, first bool) {
	switch {
	case n.Offset < v.next:
		out.wrongAt(metalog.Overlap, n.Offset, v.next-1, "the previous segment ends at offset %d, but this segment starts at offset %d",
			v.next-1, n.Offset).Position = 0
	case v.ofTopic: // the offsets of a topic may have gaps
	case first && n.Offset > 0 && !v.covered(n.Offset):
		p := out.wrongAt(kindStart, 0, n.Offset-1, "the log starts at offset %d, but no snapshot covers the earlier offsets", n.Offset)
		p.Lost = fmt.Sprintf("the metadata before offset %d", n.Offset)
	case v.next >= 0 && n.Offset > v.next:
		lost := fmt.Sprintf("offsets %d to %d", v.next, n.Offset-1)
		p := out.wrongAt(metalog.Gap, v.next, n.Offset-1, "the previous segment ends at offset %d, so %s are missing", v.next-1, lost)
		p.Position, p.Lost = 0, lost
	}
}

// addEpochs records the leader epochs of a segment, and checks that they do not fall
// below those of the previous segment.
func (v *verifier) addEpochs(out *File, firstSegment bool) {
	for i, e := range out.Summary.Epochs {
		last := int32(-1)
		if n := len(v.epochs); n > 0 {
			last = v.epochs[n-1].Epoch
		}
		if e.Elected {
			v.elected[e.Epoch] = true
		}
		if e.Epoch == last {
			continue
		}
		if i == 0 && e.Epoch < last {
			out.wrongAt(metalog.EpochBack, e.Offset, e.Offset, "leader epoch %d is lower than epoch %d in the previous segment",
				e.Epoch, last).Position = 0
		}

		// The beginning of the oldest epoch may have been deleted after a snapshot.
		beganEarlier := firstSegment && i == 0 && e.Offset > 0
		if e.Epoch > last && !beganEarlier {
			v.newEpochs = append(v.newEpochs, newEpoch{EpochStart: e.EpochStart, segment: out})
		}
		v.epochs = append(v.epochs, e)
	}
}

// A newEpoch is a leader epoch whose first record is in the log.
type newEpoch struct {
	metalog.EpochStart
	segment *File // the segment that contains the first record
}

// checkElections reports the epochs that have no LeaderChange record. The record is usually
// the first of its epoch, but Kafka 3.3 and 3.5 can write the new controller's first
// metadata records before it. It may therefore even be in a later segment.
func (v *verifier) checkElections() {
	for _, e := range v.newEpochs {
		if !v.elected[e.Epoch] {
			e.segment.wrongAt(kindElection, e.Offset, e.Offset,
				"epoch %d, which begins at offset %d, has no LeaderChange record", e.Epoch, e.Offset)
		}
	}
}

// epochAt returns the epoch of an offset of the log; false when the log does not have it.
func (v *verifier) epochAt(offset int64) (int32, bool) {
	for _, e := range slices.Backward(v.epochs) {
		if e.Offset <= offset {
			return e.Epoch, v.start >= 0 && offset >= v.start && offset < v.next
		}
	}
	return 0, false
}

func (v *verifier) snapshots() {
	names := v.log.Snapshots
	if v.log.Bootstrap.Kind == metalog.Bootstrap {
		names = append([]metalog.Name{v.log.Bootstrap}, names...)
	}
	for _, n := range names {
		out := v.open(n, nil)
		if out == nil {
			continue
		}
		if n.Kind == metalog.Snapshot {
			v.snapshotID(out, n)
		}
		v.add(out)
	}
}

func (v *verifier) snapshotID(out *File, n metalog.Name) {
	switch epoch, ok := v.epochAt(n.Offset - 1); {
	case ok && epoch != n.Epoch:
		out.wrongAt(kindSnapshotID, -1, n.Offset-1, "the snapshot has epoch %d, but offset %d in the log has epoch %d",
			n.Epoch, n.Offset-1, epoch)
	case v.next >= 0 && n.Offset > v.next:
		out.wrongAt(kindSnapshotID, -1, n.Offset-1, "the snapshot ends at offset %d, but the log ends earlier, at offset %d", n.Offset, v.next)
	}
}

func (v *verifier) rest() {
	for _, n := range v.log.Files {
		path := v.log.Path(n.Base)
		if v.done[path] {
			continue
		}
		f := newFile(path, n.Kind, -1)
		f.Verdict = Ignored
		switch {
		case n.Deleted:
			f.note("marked for deletion; Kafka will delete this file at startup")
		case n.Partial:
			f.note("incomplete snapshot; Kafka will delete this file at startup (KafkaRaftLog.recoverSnapshots)")
		case beside[n.Base]:
			continue
		case v.log.OfTopic:
			f.note("not checked")
		case n.Kind == metalog.OffsetIndex || n.Kind == metalog.TimeIndex:
			f.note("this index was not checked, because its log segment is missing")
		default:
			f.note("not a recognized metadata log file")
		}
		v.add(f)
	}
}

// beside are files of a log directory that belong to its other logs, or to no log.
var beside = map[string]bool{
	".lock": true, ".kafka_cleanshutdown": true, "cleaner-offset-checkpoint": true, "log-start-offset-checkpoint": true,
	"recovery-point-offset-checkpoint": true, "replication-offset-checkpoint": true,
}

// One verifies one file, called name in fsys, without the others of its directory, except that an index is compared with its
// segment. Messages will call it shown. A file whose name says nothing is taken for one of record batches.
func One(fsys fs.FS, name, shown string) (*Report, error) {
	n := metalog.ParseName(name)
	if n.Kind.Records() || n.Kind == metalog.Other {
		f, err := metalog.OpenFile(fsys, name, shown)
		if err != nil {
			return nil, err
		}
		out, err := newVerifier(nil).records(f, nil)
		if err != nil {
			return nil, err
		}
		return NewReport(out), nil
	}
	log, err := metalog.OpenLog(fsys, path.Dir(name), strings.TrimSuffix(strings.TrimSuffix(shown, n.Base), "/"))
	if err != nil {
		return nil, err
	}
	v := newVerifier(log)
	if smallChecks[n.Kind] != nil {
		v.small(n.Base, n.Kind)
	} else {
		err = v.indexAlone(n)
	}
	return NewReport(v.files...), err
}

// indexAlone verifies an index against its segment, and leaves the segment out of the report.
func (v *verifier) indexAlone(n metalog.Name) error {
	x := v.openIndex(n.Base)
	f, err := v.log.Open(metalog.ParseName(strings.TrimSuffix(n.Base, path.Ext(n.Base)) + ".log"))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		x.finish(v, math.MaxInt64, -1)
		v.files[0].note("the log segment for this index is missing, so only the index itself was checked")
		return nil
	case err != nil:
		return err
	}
	segment, err := v.records(f, x)
	if err != nil {
		return err
	}
	x.finish(v, segment.Summary.Size, segment.Summary.NextOffset)
	return nil
}
