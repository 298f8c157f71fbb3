package remote

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math"
	"path"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// fetched is a file of a view: as much of it as was fetched so far.
type fetched struct {
	*source.Spool

	view *View
	// more appends what there is by now; done means that nothing will follow.
	more   func(f *fetched) (done bool, err error)
	done   bool
	listed int // how often the view had been listed when more was last called
}

// grow fetches what there is by now, and returns the size.
func (f *fetched) grow() (_ int64, err error) {
	if f.done || f.listed == f.view.listed {
		return f.Size(), nil
	}
	if f.done, err = f.more(f); err == nil {
		f.listed = f.view.listed
	}
	return f.Size(), err
}

// append adds data to the end of the file.
func (f *fetched) append(data []byte) error {
	_, err := f.Write(data)
	if storage, ok := errors.AsType[*source.SpoolError](err); ok {
		return fault.New(fault.Failure, storage.Hint(), "cannot fetch the metadata log from %s: %w", f.view.Name, err)
	}
	return err
}

// point is a place between two records of the log: the offset of the next one, and the epoch of the one before.
type point struct {
	offset int64
	epoch  int32
}

// snapshot fetches the snapshot that ends at the point.
func (at point) snapshot(f *fetched) (bool, error) {
	v, name := f.view, metalog.SnapshotName(at.offset, at.epoch)
	for range attempts {
		err := at.copy(f)
		if !errors.Is(err, errNotServed) {
			return err == nil, err
		}
		now, err := v.leader.fetch(point{}, little)
		if err != nil {
			return false, err
		}
		if now.SnapshotID.EndOffset != at.offset || now.SnapshotID.Epoch != at.epoch {
			return false, v.gone(name)
		} // else another leader may have another file by that name
	}
	return false, fault.New(fault.Failure,
		"check the leader's server log, or pass the log directory of any controller instead of an address",
		"%s did not send snapshot %s", v.Name, name)
}

// gone returns the error for what the leader has removed before it was read, as it does some time after it has a newer snapshot. At first it is
// fs.ErrNotExist, too: the view then has to be listed again.
func (v *View) gone(what string) error {
	if v.lost++; v.lost < attempts {
		v.expired = true
		return fault.New(fault.Failure, "run the command again", "%s deleted %s before it could be read: %w",
			v.Name, what, fs.ErrNotExist)
	}
	return fault.New(fault.Failure,
		"run the command over a faster connection, or run 'kraftctl backup' on a controller's machine",
		"%s deletes its snapshots faster than they can be read over this connection", v.Name)
}

// attempts is how often to begin, with a snapshot or with all.
const attempts = 3

// copy fetches a snapshot piece by piece, all from one leader, and checks it as far as it is there.
func (at point) copy(f *fetched) error {
	l, first := &f.view.leader, int32(0)
	var rest []byte // the beginning of a batch
	if err := f.Reset(); err != nil {
		return err
	}
	for next, whole := int64(0), int64(-1); f.Size() != whole; {
		piece, err := l.snapshot(at, f.Size())
		if err != nil {
			return err
		}
		if whole < 0 {
			first, whole = l.epoch, piece.Size
		}
		if l.epoch != first {
			return errNotServed
		}
		end := f.Size() + int64(len(piece.Bytes))
		if piece.Size != whole || whole > math.MaxInt32 || piece.Position != f.Size() || end == f.Size() || end > whole {
			return fault.New(fault.Failure, "",
				"the quorum leader %s sent an invalid snapshot chunk (bytes %d to %d of %d)",
				l.server, piece.Position, end, piece.Size)
		}
		rest = append(rest, piece.Bytes...)
		size, after, damage := checked(rest, next)
		if damage != nil && (end == whole || !isCut(damage)) {
			return l.damaged(metalog.SnapshotName(at.offset, at.epoch)+" at position", end-int64(len(rest)-size), damage)
		}
		rest, next = rest[size:], after
		if err := f.append(piece.Bytes); err != nil {
			return err
		}
	}
	return nil
}

// part is a part of the log: what was not fetched yet of it.
type part struct {
	next        point
	end         int64
	uncommitted bool // it is wanted before it is committed
}

// more fetches what is committed by now, up to the end.
func (p *part) more(f *fetched) (bool, error) {
	for goal := int64(-1); goal < 0 || p.next.offset < goal; {
		answer, err := p.fetch(f.view, answerSize)
		if err != nil {
			return false, err
		}
		if goal < 0 {
			goal = min(answer.HighWatermark, p.end)
		}
		data := p.take(answer)
		if len(data) == 0 && p.next.offset < goal {
			return false, noRecords(f.view.Name, p.next.offset)
		}
		if err := f.append(data); err != nil {
			return false, err
		}
	}
	f.view.lost = 0
	return p.next.offset >= p.end, nil
}

func noRecords(server string, offset int64) error {
	return fault.New(fault.Failure, "run the command again", "%s returned no metadata records from offset %d",
		server, offset)
}

// fetch asks for what comes next, and for about so many bytes of it at most.
func (p *part) fetch(v *View, most int32) (*kmsg.FetchResponseTopicPartition, error) {
	answer, err := v.leader.fetch(p.next, most)
	switch {
	case err != nil:
		return nil, err
	case answer.SnapshotID.EndOffset >= 0:
		return nil, v.gone(fmt.Sprintf("the metadata records from offset %d", p.next.offset))
	case answer.DivergingEpoch.EndOffset >= 0 && !p.uncommitted:
		return nil, fault.New(fault.Failure,
			"run the command again; 'kraftctl inspect compare' shows which metadata records each controller has on disk",
			"%s: the metadata log now ends at offset %d but was committed up to offset %d; either the cluster "+
				"lost records or this is a different cluster",
			v.Name, answer.DivergingEpoch.EndOffset, p.next.offset)
	}
	return answer, nil
}

// take returns what an answer has of the part: whole batches, which then are no longer to be fetched.
func (p *part) take(answer *kmsg.FetchResponseTopicPartition) []byte {
	whole := 0
	for b := range batches(answer.RecordBatches) {
		if b.BaseOffset >= p.end || b.NextOffset() > answer.HighWatermark && !p.uncommitted {
			break
		}
		whole += b.Size()
		p.next = point{b.NextOffset(), b.LeaderEpoch}
	}
	return answer.RecordBatches[:whole]
}

// batches returns the headers of the batches in checked data.
func batches(data []byte) iter.Seq[record.Batch] {
	return func(yield func(record.Batch) bool) {
		for len(data) > 0 {
			b, err := record.ParseHeader(data)
			if err != nil || !yield(b) {
				return
			}
			data = data[b.Size():]
		}
	}
}

// checked returns how many bytes the valid batches have that data begins with, and the offset of the record after them. The first one has the
// record at the offset next. The error says what is wrong with what follows.
func checked(data []byte, next int64) (size int, after int64, err error) {
	for size < len(data) {
		b, batch, err := record.Parse(data[size:])
		if err == nil {
			err = record.CheckCRC(batch)
		}
		if err == nil && (b.BaseOffset > next || b.BaseOffset < next && size > 0 || b.NextOffset() <= next) {
			err = fmt.Errorf("unexpected batch with offsets %d to %d", b.BaseOffset, b.LastOffset())
		}
		if err != nil {
			return size, next, err
		}
		size, next = size+len(batch), b.NextOffset()
	}
	return size, next, nil
}

// isCut reports whether a batch may be whole once more of it is there.
func isCut(err error) bool {
	cut, ok := errors.AsType[*record.CutError](err)
	return ok && cut.Want <= maxAnswer
}

// ErrDamaged means that the leader sends what cannot be read. It sends everything as it has it.
var ErrDamaged = errors.New("the quorum leader's metadata is corrupt")

func (l *leader) damaged(what string, at int64, err error) error {
	return fault.New(fault.Failure, "pass the log directory of another controller instead of an address; "+
		"to locate the corruption, run 'kraftctl inspect verify' on the leader's log directory",
		"%s: %w: %s %d: %v", l.server, ErrDamaged, what, at, err)
}

// Part reports what [View.Pieces] fetches of the log.
type Part struct {
	metalog.Range
	// Backward begins with the last records. Uncommitted adds those that are not committed yet.
	Backward, Uncommitted bool
}

const (
	// clocks is by how much, in ms, the clocks of the controllers may differ: so much more is fetched around a time.
	clocks = int64(time.Hour / time.Millisecond)
	// fewest and most are how many records to fetch at a time: few at first, as they may be enough. Most have no more bytes than usual.
	fewest, most, usual = 1000, answerSize / usual, 64
)

// Pieces fetches a part of the log while it is read, and a little around it: files of whole batches, which are not kept.
func (v *View) Pieces(want Part) iter.Seq2[*metalog.File, error] {
	return func(yield func(*metalog.File, error) bool) {
		parts, err := v.find(want)
		if err != nil {
			yield(nil, err)
			return
		}
		fetch := (*part).following
		if want.Backward {
			fetch = (*part).preceding
			slices.Reverse(parts)
		}
		for _, p := range parts {
			for n := int64(fewest); p.next.offset < p.end; n = min(8*n, most) {
				data, err := fetch(p, v, n)
				if err != nil {
					yield(nil, err)
					return
				}
				if !yield(v.piece(data, p.uncommitted)) {
					return
				}
			}
		}
	}
}

// End returns where the committed log ends; false when all of it is in a snapshot.
func (v *View) End() (metalog.OffsetAndEpoch, bool, error) {
	for f, err := range v.Pieces(Part{Range: metalog.Whole(), Backward: true}) {
		if err != nil {
			return metalog.OffsetAndEpoch{}, false, err
		}
		return f.End()
	}
	return metalog.OffsetAndEpoch{}, false, nil
}

func (v *View) piece(data []byte, uncommitted bool) (*metalog.File, error) {
	first, err := record.ParseHeader(data)
	if err != nil {
		return nil, err
	}
	name := metalog.SegmentName(first.BaseOffset)
	files := source.Files(map[string]source.Content{name: source.Bytes(data, time.Time{})})
	f, err := metalog.OpenFile(files, name, path.Join(v.Name, metalog.PartitionDir, name))
	if err == nil {
		f.Uncommitted = uncommitted
	}
	return f, err
}

// following fetches about the next n records of the part.
func (p *part) following(v *View, n int64) ([]byte, error) {
	size := max(little, usual*min(n, p.end-p.next.offset))
	answer, err := p.fetch(v, int32(size)) //nolint:gosec // it is at most answerSize
	if err != nil {
		return nil, err
	}
	data := p.take(answer)
	if len(data) == 0 {
		return nil, noRecords(v.Name, p.next.offset)
	}
	return data, nil
}

// preceding fetches about the last n records of the part, which then ends before them.
func (p *part) preceding(v *View, n int64) (data []byte, err error) {
	last := *p
	if from := p.end - n; from > p.next.offset {
		last.next = point{from, current}
	}
	for last.next.offset < last.end {
		more, err := last.following(v, n)
		if err != nil {
			return nil, err
		}
		data = append(data, more...)
	}
	first, err := record.ParseHeader(data)
	p.end = first.BaseOffset
	return data, err
}

// find returns the part of the log that is committed by now, and then the rest of it if that is wanted.
func (v *View) find(want Part) ([]*part, error) {
	now, err := v.leader.fetch(point{beyond, current}, little)
	if err != nil {
		return nil, err
	}
	p := &part{next: v.first, end: now.HighWatermark}
	parts := []*part{p}
	if want.Uncommitted {
		parts = append(parts, &part{next: point{p.end, current}, end: now.DivergingEpoch.EndOffset, uncommitted: true})
	}
	if want.From > p.next.offset {
		p.next = point{want.From, current}
	}
	if want.To < p.end {
		p.end = want.To + 1
	}
	if want.FromTime > math.MinInt64 {
		from, _, err := v.search(want.FromTime-clocks, *p)
		if err != nil {
			return nil, err
		}
		if from > p.next.offset {
			p.next = point{from, current}
		}
	}
	if want.ToTime < math.MaxInt64 {
		_, p.end, err = v.search(want.ToTime+clocks, *p)
	}
	return parts, err
}

// search finds where in a part the records get younger than a time in ms since 1970: between the two offsets, which are close together.
func (v *View) search(ms int64, p part) (from, to int64, err error) {
	from, to = p.next.offset, p.end
	for step, got := int64(fewest), int64(fewest); to-from > got; step *= 8 {
		at := max(from+(to-from)/2, to-step) // what is asked for is often near the end
		answer, err := v.leader.fetch(point{at, current}, little)
		if err != nil {
			return 0, 0, err
		}
		older := at
		for b := range batches(answer.RecordBatches) {
			if got = max(got, b.NextOffset()-at); b.MaxTimestamp > ms {
				to = min(to, max(from, b.BaseOffset))
			} else {
				older = b.NextOffset()
			}
		}
		if to > at {
			from = min(older, to)
		}
	}
	return from, to, nil
}
