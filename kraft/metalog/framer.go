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
	place             // that of a batch
	damage    *Damage // set for a region that is no batch, and for a batch whose magic or base offset is wrong
	batch     bool    // the region is a batch
	checked   bool    // the CRC was found right
	at        int     // where the batch is in the data of its [Chunk]
}

// framer cuts a file into batches. It looks at headers only, and at CRCs where a header is in doubt, so that the cut is
// the same however much of the rest is looked at.
//
// A batch is believed when its own header is possible and the one that follows goes on from its offsets, or its CRC fits. Else the next
// batch that is wholly right is searched for, within it too, and all before that is one damaged region. Only when there is none within it,
// and another header follows, is it a batch whose CRC is wrong.
type framer struct {
	window
	allowance int64 // how many bytes may be read again to check CRCs in broken regions
	head      [record.HeaderSize]byte
}

// Work on broken regions is bounded: it may look at every byte so many times, and at so many bytes on top.
const (
	allowanceStart = 64 << 20
	allowancePerB  = 16
)

// earn adds to the allowance for size bytes that were passed.
func (f *framer) earn(size int64) { f.allowance = min(allowanceStart, f.allowance+allowancePerB*size) }

// crcFits reports whether the batch at pos is whole and has the CRC it should have; false when the allowance is used up.
func (f *framer) crcFits(pos, size int64) bool {
	if pos+size > f.end || size > f.allowance {
		return false
	}
	f.allowance -= size
	data := f.view(pos, size)
	return int64(len(data)) >= size && record.CheckCRC(data[:size]) == nil
}

// frame returns what is at pos.
func (f *framer) frame(pos int64) frame {
	head := f.view(pos, record.HeaderSize)
	size := possible(head)
	if size == 0 || pos+size > f.end {
		return f.broken(pos)
	}
	fr := frame{pos: pos, size: size, place: placeOf(head), batch: true}
	follows, continued := f.follows(pos+size, fr.last+1)
	if continued {
		return fr
	}
	// Its length may lead past other batches.
	if fr.checked = f.crcFits(pos, size); fr.checked || follows && f.resync(pos+1, pos+size) == pos+size {
		return fr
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
func (f *framer) follows(pos, next int64) (follows, continued bool) {
	if pos == f.end {
		return true, false
	}
	head := f.peek(pos)
	size := possible(head)
	follows = size > 0 && pos+size <= f.end
	return follows, follows && placeOf(head).base == next
}

// peek returns the header at pos. It keeps what the window shows.
func (f *framer) peek(pos int64) []byte {
	if f.shows(pos, record.HeaderSize) {
		return f.buf[pos-f.at:]
	}
	return f.read(f.head[:max(0, min(record.HeaderSize, f.end-pos))], pos)
}

// chunk is how much is read at a time, in bytes. Larger reads are not faster.
const chunk = 1 << 20

// window is a reused piece of memory that shows parts of a file. The first error sticks: nothing is read after it, so that who asks for bytes
// need not ask for errors until it has a result.
type window struct {
	file *File
	end  int64 // where reading stops: the size of the file when it was last looked at
	size int64 // how much is read at a time
	err  error

	buf []byte
	at  int64 // position of buf[0] in the file
}

// read fills buf with the bytes from pos on, and returns those that are there.
func (w *window) read(buf []byte, pos int64) []byte {
	if w.err != nil {
		return buf[:0]
	}
	n, err := w.file.ReadAt(buf, pos)
	if !errors.Is(err, io.EOF) {
		w.err = err
	}
	return buf[:n]
}

// view returns the bytes from pos on, n of them at least unless the file ends before. They are valid until the next call.
func (w *window) view(pos, n int64) []byte {
	n = min(n, w.end-pos)
	if n <= 0 {
		return nil
	}
	if w.shows(pos, n) {
		return w.buf[pos-w.at:]
	}
	want := int(min(max(n, w.size), w.end-pos))
	if cap(w.buf) < want {
		room := want
		if want > chunk { // the batches of a snapshot differ a little in size
			room = (want + chunk - 1) / chunk * chunk
		}
		w.buf = make([]byte, room)
	}
	if w.buf, w.at = w.read(w.buf[:want], pos), pos; len(w.buf) < want {
		// The file became shorter since its size was asked: a node truncates its log when it follows a new leader.
		w.end = pos + int64(len(w.buf))
	}
	return w.buf
}

func (w *window) shows(pos, n int64) bool {
	from := pos - w.at
	return from >= 0 && from+n <= int64(len(w.buf))
}

// appendTo appends the n bytes from pos on. What the window does not show is read straight into dst, as a batch of a snapshot has megabytes.
func (w *window) appendTo(dst []byte, pos, n int64) []byte {
	if w.shows(pos, n) {
		return append(dst, w.buf[pos-w.at:][:n]...)
	}
	dst = slices.Grow(dst, int(n))
	return dst[:len(dst)+len(w.read(dst[len(dst):][:n], pos))]
}
