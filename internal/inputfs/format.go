package inputfs

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// This file detects the format of content, and decompresses it.

// maxZstdWindow is the largest zstd window in bytes, as in the zstd command's default.
const maxZstdWindow = 128 << 20

// format is the encoding of a file.
type format int

const (
	formatPlain format = iota
	formatGzip
	formatZstd
	formatZip
	formatTar
)

// isCompressed reports whether f is a compressed stream, as opposed to a file or an archive.
func (f format) isCompressed() bool { return f == formatGzip || f == formatZstd }

// extensions has the file name extension of each compressed format.
var extensions = map[format]string{formatGzip: ".gz", formatZstd: ".zst"}

// The magic bytes that identify each format. All but tarMagic are at the start of the file.
const (
	gzipMagic = "\x1f\x8b\x08"
	zstdMagic = "\x28\xb5\x2f\xfd"
	zipMagic  = "PK\x03\x04"
	tarMagic  = "ustar"

	tarMagicOffset = 257
	tarMagicEnd    = tarMagicOffset + len(tarMagic)
)

// IsPacked reports whether a file that begins with head is an archive or is compressed.
func IsPacked(head []byte) bool {
	detected, _ := detectFormat(Bytes(head, time.Time{})) // reading from memory cannot fail
	return detected != formatPlain
}

// detectFormat identifies content by its magic bytes.
func detectFormat(content Content) (format, error) {
	head := make([]byte, tarMagicEnd)
	n, err := content.Reader().ReadAt(head, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return formatPlain, err
	}

	head = head[:n]
	switch {
	case bytes.HasPrefix(head, []byte(gzipMagic)):
		return formatGzip, nil
	case bytes.HasPrefix(head, []byte(zstdMagic)):
		return formatZstd, nil
	case bytes.HasPrefix(head, []byte(zipMagic)):
		return formatZip, nil
	case n == tarMagicEnd && bytes.HasSuffix(head, []byte(tarMagic)):
		return formatTar, nil
	}
	return formatPlain, nil
}

// openContent opens an archive or a single file with the given name. Either may be
// compressed once.
func (s *Source) openContent(content Content, name string) error {
	detected, err := detectFormat(content)
	if err != nil {
		return err
	}
	return s.openDetected(detected, content, name)
}

// openDetected is like openContent for content whose format is already known.
func (s *Source) openDetected(detected format, content Content, name string) error {
	if !detected.isCompressed() {
		return s.openUncompressed(detected, content, name)
	}

	inner, err := s.decompress(detected, content)
	if err != nil {
		return err
	}

	innerFormat, err := detectFormat(inner)
	if err != nil {
		return err
	}
	if innerFormat.isCompressed() {
		return fmt.Errorf("%s is compressed twice; decompress it once and try again", s.DisplayPath)
	}
	return s.openUncompressed(innerFormat, inner, strings.TrimSuffix(name, extensions[detected]))
}

// openUncompressed opens a zip archive, a tar archive or a plain file.
func (s *Source) openUncompressed(f format, content Content, name string) error {
	switch f {
	case formatZip:
		return s.openZip(content)
	case formatTar:
		return s.openTar(content)
	default:
		return s.openPlain(content, name)
	}
}

// decompress unpacks gzip or zstd content into a spool.
func (s *Source) decompress(f format, content Content) (Content, error) {
	r, err := newDecompressor(f, content)
	if err != nil {
		return Content{}, fmt.Errorf("%s: %w", s.DisplayPath, err)
	}
	inner, err := s.copyToSpool(r)
	_ = r.Close() // Read errors were already returned by the copy.
	if err != nil {
		return Content{}, err
	}
	inner.Modified = content.Modified
	return inner, nil
}

// newDecompressor returns a reader for gzip or zstd content.
func newDecompressor(f format, content Content) (io.ReadCloser, error) {
	if f == formatGzip {
		return gzip.NewReader(content.Reader())
	}

	decoder, err := zstd.NewReader(content.Reader(),
		zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
	if err != nil {
		return nil, err
	}
	return decoder.IOReadCloser(), nil
}

// openPlain makes the source a single file with the given name.
func (s *Source) openPlain(content Content, name string) error {
	files := newTree()
	s.FS = files
	s.Name = name
	return files.add(name, content)
}
