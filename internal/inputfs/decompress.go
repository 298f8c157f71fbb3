package inputfs

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/mikelolasagasti/xz"
)

// maxWindow is the largest window or dictionary in bytes, as in the zstd command's default. The
// highest level of xz needs half of it.
const maxWindow = 128 << 20

// decompress unpacks compressed content into a spool.
func (s *Source) decompress(f format, content Content) (Content, error) {
	input := newPaddedInput(content)
	r, err := newDecompressor(f, input)
	if err != nil {
		return Content{}, s.unpackError(err)
	}
	inner, err := s.copyToSpool(untilPadding{r, input})
	_ = r.Close() // Read errors were already returned by the copy.
	if err != nil {
		return Content{}, err
	}
	inner.Modified = content.Modified
	return inner, nil
}

// newDecompressor returns a reader for a compressed format.
func newDecompressor(f format, input *paddedInput) (io.ReadCloser, error) {
	switch f {
	case formatGzip:
		return gzip.NewReader(input.Reader)
	case formatBzip2:
		return io.NopCloser(bzip2.NewReader(input.Reader)), nil
	case formatXz:
		decoder, err := xz.NewReader(input.Reader, maxWindow)
		return io.NopCloser(decoder), err
	}

	decoder, err := zstd.NewReader(input.Reader, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		return nil, err
	}
	return decoder.IOReadCloser(), nil
}

// paddedInput is compressed data that may be followed by zeros. When bsdtar writes to a pipe, it fills
// its last block with them. The xz format allows that, but the other decoders expect another stream.
type paddedInput struct {
	*bufio.Reader // the decoders take from it only the bytes that they need

	content Content
	unread  *io.LimitedReader // counts down what Reader has taken
}

// headerRoom is at least the size of a stream's header. That many zeros are added to the padding, so
// that a decoder rejects the header, and does not report a truncated stream.
const headerRoom = 16

func newPaddedInput(content Content) *paddedInput {
	input := &paddedInput{content: content}
	input.unread = &io.LimitedReader{R: content.Reader(), N: content.Size + headerRoom}
	if content.Size%tarHeaderSize == 0 && input.hasOnlyZerosFrom(content.Size-1) {
		input.unread.R = io.MultiReader(input.unread.R, bytes.NewReader(zeros[:headerRoom]))
	}
	input.Reader = bufio.NewReader(input.unread)
	return input
}

// endsInPadding reports whether the header that a decoder has just rejected belongs to the padding.
func (p *paddedInput) endsInPadding() bool {
	const shortestMagic = 2
	consumed := p.content.Size + headerRoom - p.unread.N - int64(p.Buffered())
	return p.hasOnlyZerosFrom(min(consumed-shortestMagic, p.content.Size-1))
}

func (p *paddedInput) hasOnlyZerosFrom(position int64) bool {
	rest := bufio.NewReader(io.NewSectionReader(p.content.R, position, p.content.Size-position))
	for {
		if b, err := rest.ReadByte(); b != 0 || err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

// untilPadding reads from a decoder, and ends where the padding of its input begins.
type untilPadding struct {
	decoder io.Reader
	input   *paddedInput
}

func (u untilPadding) Read(into []byte) (int, error) {
	n, err := u.decoder.Read(into)
	isBadHeader := errors.Is(err, gzip.ErrHeader) || errors.Is(err, zstd.ErrMagicMismatch) ||
		errors.Is(err, bzip2.StructuralError("bad magic value in continuation file"))
	if isBadHeader && u.input.endsInPadding() {
		return n, io.EOF
	}
	return n, err
}
