package metalog

import (
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// maxBatch bounds the size of a batch that is believed, in bytes, and so the memory reading takes. Kafka's own batches
// are of 8 MiB at most (KafkaRaftClient.MAX_BATCH_SIZE_BYTES).
const maxBatch = 32 << 20

// frame is a piece of a file: a batch, or a region that is none.
type frame struct {
	pos, size int64
	damage    *Damage // set for a region that is no batch, and for a batch whose magic is wrong but whose CRC fits
	batch     bool    // the region is a batch
	checked   bool    // the CRC was found right
	moved     bool    // the batch begins at offset base, whatever its header says
	base      int64
	at        int // where the batch is in the data of its [Chunk]
}

// framer cuts a file into batches. It looks at headers only, and at CRCs where a header is in doubt, so that the cut is
// the same however much of the rest is looked at.
//
// A batch is believed when its own header is possible and the one that follows goes on from its offsets, or its CRC fits. Else the next
// batch that is wholly right is searched for, within it too, and all before that is one damaged region. Only when there is none within it,
// and another header follows, is it a batch whose CRC is wrong.
type framer struct {
	window
	path string
	pos  int64

	allowance int64 // how many bytes may be read again to check CRCs in broken regions; see spend
	head      [record.HeaderSize]byte
}

// Work on broken regions is bounded: it may look at every byte so many times, and at so many bytes on top.
const (
	allowanceStart = 64 << 20
	allowancePerB  = 16
)

// spend takes size bytes of the work that hostile bytes may cause; false when there is no more to be had.
func (f *framer) spend(size int64) bool {
	if f.allowance < size {
		return false
	}
	f.allowance -= size
	return true
}

// crcFits reports whether the batch at pos is whole and has the CRC it should have.
func (f *framer) crcFits(pos, size int64) (bool, error) {
	if pos+size > f.end || !f.spend(size) {
		return false, nil
	}
	data, err := f.view(pos, size)
	return err == nil && int64(len(data)) >= size && record.CheckCRC(data[:size]) == nil, err
}

func (f *framer) next() (frame, bool, error) {
	if f.pos >= f.end {
		return frame{}, false, nil
	}
	fr, err := f.frame(f.pos)
	if err != nil {
		return frame{}, false, err
	}
	f.pos = fr.pos + fr.size
	f.allowance = min(allowanceStart, f.allowance+allowancePerB*fr.size)
	return fr, true, nil
}

func (f *framer) frame(pos int64) (frame, error) {
	head, err := f.view(pos, record.HeaderSize)
	if err != nil {
		return frame{}, err
	}
	size := possible(head)
	if size == 0 || pos+size > f.end {
		return f.broken(pos)
	}
	next := placeOf(head).last + 1
	follows, continued, err := f.follows(pos+size, next)
	if err != nil {
		return frame{}, err
	}
	if continued {
		return frame{pos: pos, size: size, batch: true}, nil
	}
	if fits, err := f.crcFits(pos, size); err != nil {
		return frame{}, err
	} else if fits {
		return frame{pos: pos, size: size, batch: true, checked: true}, nil
	}
	if follows {
		// Its length may lead past other batches.
		if within, err := f.resync(pos+1, pos+size); err != nil || within == pos+size {
			return frame{pos: pos, size: size, batch: true}, err
		}
	}
	return f.broken(pos)
}

// possible returns the size of the batch whose header head begins with, or 0 when there is no such header.
func possible(head []byte) int64 {
	if len(head) < record.HeaderSize || head[16] != record.Magic {
		return 0
	}
	return claimedSize(head)
}

// claimedSize returns the size by the length field, or 0 when it is impossible.
func claimedSize(head []byte) int64 {
	size := record.LogOverhead + int64(int32(binary.BigEndian.Uint32(head[8:])))
	if size < record.HeaderSize || size > maxBatch {
		return 0
	}
	return size
}

// follows reports whether the file ends at pos or the header of a whole batch is there, and whether that goes on from offset next.
func (f *framer) follows(pos, next int64) (follows, continued bool, err error) {
	if pos == f.end {
		return true, false, nil
	}
	head, err := f.peek(pos)
	size := possible(head)
	follows = size > 0 && pos+size <= f.end
	return follows, follows && placeOf(head).base == next, err
}

// peek returns the header at pos. It keeps what the window shows when it can.
func (f *framer) peek(pos int64) ([]byte, error) {
	if f.shows(pos, record.HeaderSize) {
		return f.buf[pos-f.at:], nil
	}
	n, err := f.r.ReadAt(f.head[:min(record.HeaderSize, f.end-pos)], pos)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return f.head[:n], err
}

// chunk is how much is read at a time, in bytes. Larger reads are not faster: see docs/performance.md.
const chunk = 1 << 20

// window is a reused piece of memory that shows parts of a file.
type window struct {
	r   io.ReaderAt
	end int64 // where reading stops: the size of the file when it was last looked at

	buf []byte
	at  int64 // position of buf[0] in the file

	size int64 // how much is read at a time
}

// view returns the bytes from pos on, n of them at least unless the file ends before. They are valid until the next call.
func (w *window) view(pos, n int64) ([]byte, error) {
	n = min(n, w.end-pos)
	if n <= 0 {
		return nil, nil
	}
	if w.shows(pos, n) {
		return w.buf[pos-w.at:], nil
	}
	want := int(min(max(n, w.size), w.end-pos))
	if cap(w.buf) < want {
		room := want
		if want > chunk { // the batches of a snapshot differ a little in size
			room = (want + chunk - 1) / chunk * chunk
		}
		w.buf = make([]byte, room)
	}
	read, err := w.r.ReadAt(w.buf[:want], pos)
	w.buf, w.at = w.buf[:read], pos
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if read < want {
		// The file became shorter since its size was asked: a node truncates its log when it follows a new leader.
		w.end = pos + int64(read)
	}
	return w.buf, nil
}

func (w *window) shows(pos, n int64) bool {
	from := pos - w.at
	return from >= 0 && from+n <= int64(len(w.buf))
}

// appendTo appends the n bytes from pos on. What the window does not show is read straight into dst, as a batch of a snapshot has megabytes.
func (w *window) appendTo(dst []byte, pos, n int64) ([]byte, error) {
	if w.shows(pos, n) {
		return append(dst, w.buf[pos-w.at:][:n]...), nil
	}
	dst = slices.Grow(dst, int(n))
	read, err := w.r.ReadAt(dst[len(dst):][:n], pos)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return dst[:len(dst)+read], err
}
