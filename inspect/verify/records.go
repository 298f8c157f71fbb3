package verify

import (
	"cmp"
	"math"
	"runtime"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The names of the control records that begin and end every snapshot.
const (
	snapshotHeader = "SNAPSHOT_HEADER"
	snapshotFooter = "SNAPSHOT_FOOTER"
)

// checkRecords verifies a segment or snapshot and closes it. Index entries that do not
// match the batches of f are reported as problems of the index.
func (v *verifier) checkRecords(f *metalog.File, indexes indexSet) (*File, error) {
	defer f.Close()

	opts := listing.Options{Workers: runtime.GOMAXPROCS(0), Decode: !v.isTopicLog, NewCheck: indexes.newCheck}
	if v.observer != nil && v.observer.NeedsFile(f.Name) {
		opts.Observe = v.observer.Observe

		// Only one worker at a time runs the observer, which is slower than the checks. Further workers
		// would only add their batches to its memory, and a batch of a snapshot has up to 8 MiB.
		opts.Workers = min(opts.Workers, 2)
		if f.Name.Kind == metalog.Snapshot {
			opts.Workers = 1
		}
	}
	summary, err := listing.Summarize(f, opts)
	if err != nil {
		return nil, err
	}

	result := summarizedFile(f, summary)
	reportDamage(f, result, indexes)
	if note := distribution.SkipNote(summary.Extensions); note != "" {
		result.addNote("%s", note)
	}
	if summary.Extensions.Has(metalog.UnknownType) {
		result.addNote("Apache Kafka %s and earlier cannot load a record of an unknown type", release.Newest())
	}
	if summary.Size == 0 {
		result.addNote("the file is empty")
	}

	// An incomplete last batch is not damage, but must not hide damage before it.
	if tail := summary.Tail; tail != nil {
		if result.Verdict == Valid {
			result.Verdict = Unfinished
		}
		result.addNote("byte %d: %v (the file is still being written, or was truncated by a crash); "+
			"after a crash, Kafka removes the incomplete batch at startup", tail.Position, tail.Err)
	}

	if f.Name.Kind == metalog.Snapshot || f.Name.Kind == metalog.Bootstrap {
		checkHeaderAndFooter(result)
	}
	return result, nil
}

// summarizedFile returns a result that describes the contents of f and has no problems yet.
func summarizedFile(f *metalog.File, summary *listing.Summary) *File {
	result := newFile(f.Path, f.Name.Kind, summary.Size)
	result.Summary = summary
	hasRecords := summary.FirstOffset >= 0
	if hasRecords {
		result.Contents = &Contents{
			FirstOffset: summary.FirstOffset,
			LastOffset:  OptionalInt(summary.NextOffset - 1),
			Batches:     summary.Batches,
			Records:     summary.Records,
		}
	}
	return result
}

// reportDamage turns the damage in result.Summary into problems of result, or of the index
// that the damage concerns. f is the file that result describes.
func reportDamage(f *metalog.File, result *File, indexes indexSet) {
	summary := result.Summary
	for _, damage := range summary.Damage {
		i := slices.IndexFunc(indexes, func(idx *index) bool { return idx.Path == damage.File })
		if i >= 0 {
			indexes[i].addDamage(damage)
			continue
		}
		problem := newProblem(damage)
		if f.Name.Kind == metalog.Segment {
			problem.FailsBatchCheck = damage.Truncates()
			problem.OutOfRange = findOffsetOutOfRange(f, damage)
		}
		result.add(problem)
	}

	// summary.Damage is limited in length, but the count includes all damage.
	if summary.DamageCount > listing.MaxDamage {
		result.Count = summary.DamageCount
	}
}

// findOffsetOutOfRange returns the last offset of the batch at the damage d, if the segment
// cannot contain that offset. Otherwise, it returns nil.
func findOffsetOutOfRange(segment *metalog.File, d *metalog.Damage) *int64 {
	if !d.HasWrongOffset() {
		return nil
	}

	// Without a readable header, there is no offset that could be out of range.
	var header [record.HeaderSize]byte
	if _, err := segment.ReadAt(header[:], d.Position); err != nil {
		return nil
	}
	batch, err := record.ParseHeader(header[:])
	if err != nil {
		return nil
	}

	batchEnd := d.Position + record.LogOverhead + int64(batch.Length)
	if recoveryAcceptsOffset(segment, batch.LastOffset(), batchEnd) {
		return nil
	}
	return new(batch.LastOffset())
}

// recoveryAcceptsOffset reports whether log recovery succeeds if segment has a batch that
// ends with lastOffset. batchEnd is the byte position after that batch.
func recoveryAcceptsOffset(segment *metalog.File, lastOffset, batchEnd int64) bool {
	size, _ := segment.Size() //nolint:errcheck // the size has been read before
	isLastBatch := segment.Active && batchEnd == size

	// Indexes store an offset as its 32-bit distance from the segment's base offset.
	relativeOffset := lastOffset - segment.Name.Offset
	if relativeOffset > math.MaxInt32 {
		// Kafka moves an overflowing last batch to a new segment (LogLoader.retryOnOffsetOverflow).
		return isLastBatch
	}
	return relativeOffset >= 0
}

// checkHeaderAndFooter checks that a snapshot begins with its only header record and ends
// with its only footer record.
func checkHeaderAndFooter(snapshot *File) {
	summary := snapshot.Summary
	if summary.FirstType != snapshotHeader {
		p := snapshot.addProblem(NoHeader, "the first record is %s; expected SNAPSHOT_HEADER",
			cmp.Or(summary.FirstType, "missing"))
		p.Position = 0
	}
	if summary.LastType != snapshotFooter {
		p := snapshot.addProblem(NoFooter,
			"the snapshot is incomplete: the last record is %s; expected SNAPSHOT_FOOTER",
			cmp.Or(summary.LastType, "missing"))
		p.Position = snapshot.Size
		p.Lost = "the rest of the snapshot"
	}

	for _, name := range []string{snapshotHeader, snapshotFooter} {
		if n := summary.Types[name]; n > 1 {
			snapshot.addProblem(NoFooter, "the snapshot has %d %s records; expected 1", n, name)
		}
	}
}
