package source

// This file detects compression and archive formats, and lists the files of archives.

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

const (
	// maxZstdWindow is the largest zstd window in bytes, as in the zstd command's default.
	maxZstdWindow = 128 << 20

	// maxKafkaFileSize is the size in bytes of the largest file that Kafka writes.
	maxKafkaFileSize = math.MaxInt32
)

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

// The magic bytes that identify each format. All but tarMagic are at the start of the file.
const (
	gzipMagic = "\x1f\x8b\x08"
	zstdMagic = "\x28\xb5\x2f\xfd"
	zipMagic  = "PK\x03\x04"
	tarMagic  = "ustar"

	tarMagicOffset = 257
	tarMagicEnd    = tarMagicOffset + len(tarMagic)
)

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
	if !detected.isCompressed() {
		return s.openUncompressed(detected, content, name)
	}

	inner, extension, err := s.decompress(detected, content)
	if err != nil {
		return err
	}
	s.FS = nil // A compressed local file cannot be read in place.

	innerFormat, err := detectFormat(inner)
	if err != nil {
		return err
	}
	if innerFormat.isCompressed() {
		return s.compressedTwiceError(innerFormat, inner)
	}
	return s.openUncompressed(innerFormat, inner, strings.TrimSuffix(name, extension))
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

// decompress unpacks gzip or zstd content into a spool. It also returns the file name
// extension of the format.
func (s *Source) decompress(f format, content Content) (inner Content, extension string, err error) {
	r, extension, err := newDecompressor(f, content)
	if err != nil {
		return Content{}, "", fmt.Errorf("%s: %w", s.DisplayPath, err)
	}
	inner, err = s.copyToSpool(r)
	_ = r.Close() // Read errors were already returned by the copy.
	if err != nil {
		return Content{}, "", err
	}
	inner.Modified = content.Modified
	return inner, extension, nil
}

// compressedTwiceError returns the error for content that is still compressed after it was
// decompressed once. If its header is invalid, that error is returned instead.
func (s *Source) compressedTwiceError(f format, content Content) error {
	r, _, err := newDecompressor(f, content)
	if err != nil {
		return fmt.Errorf("%s: %w", s.DisplayPath, err)
	}
	_ = r.Close() // Only the header was needed.
	return fmt.Errorf("%s is compressed twice; decompress it once and try again", s.DisplayPath)
}

// newDecompressor returns a reader for gzip or zstd content, and the file name extension of
// that format.
func newDecompressor(f format, content Content) (r io.ReadCloser, extension string, err error) {
	if f == formatGzip {
		r, err = gzip.NewReader(content.Reader())
		return r, ".gz", err
	}

	decoder, err := zstd.NewReader(content.Reader(),
		zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
	if err != nil {
		return nil, "", err
	}
	return decoder.IOReadCloser(), ".zst", nil
}

// openPlain makes the source a single file, unless it already refers to a local file.
func (s *Source) openPlain(content Content, name string) error {
	if s.FS != nil {
		return nil // The local file is read in place.
	}
	files := newTree()
	s.FS = files
	s.Name = name
	return files.add(name, content, nil)
}

// initArchive makes the source an empty archive and returns the tree for its files.
func (s *Source) initArchive() tree {
	files := newTree()
	s.FS = files
	s.Root = files
	s.Name = "."
	return files
}

// openTar lists a tar archive. Regular files are read in place, and sparse files are
// unpacked when they are first opened.
func (s *Source) openTar(archive Content) error {
	files := s.initArchive()
	section := archive.Reader()
	r := tar.NewReader(section)

	for number := 1; ; number++ {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return s.unpackError(err)
		}
		if limit := s.opts.MaxEntries; limit > 0 && number > limit {
			return fmt.Errorf("%s: the archive has more than %d entries", s.DisplayPath, limit)
		}
		if header.Typeflag != tar.TypeReg && header.Typeflag != tar.TypeGNUSparse {
			continue
		}

		// The tar reader has consumed exactly the headers, so the file starts here.
		start, err := section.Seek(0, io.SeekCurrent)
		if err != nil {
			return fmt.Errorf("%s: %w", s.DisplayPath, err)
		}
		content := Content{
			R:        io.NewSectionReader(archive.R, start, header.Size),
			Size:     header.Size,
			Modified: header.ModTime,
		}

		var open func() (Content, error)
		if isSparse(header) {
			open = sync.OnceValues(func() (Content, error) { return s.unpackTarEntry(archive, number) })
		}
		if err := files.add(header.Name, content, open); err != nil {
			return fmt.Errorf("%s: %w", s.DisplayPath, err)
		}
	}
}

// unpackTarEntry copies the entry with the given number, counted from 1, into a spool.
func (s *Source) unpackTarEntry(archive Content, number int) (Content, error) {
	r := tar.NewReader(archive.Reader())
	for range number - 1 {
		if _, err := r.Next(); err != nil {
			return Content{}, err
		}
	}
	header, err := r.Next()
	if err != nil {
		return Content{}, err
	}

	// A few bytes of a sparse entry can represent any number of zeros.
	if header.Size > maxKafkaFileSize {
		return Content{}, fmt.Errorf("the uncompressed size of %d bytes is too large for a Kafka file", header.Size)
	}
	return s.copyToSpool(r)
}

// isSparse reports whether an entry is stored without its runs of zeros. tar --sparse stores
// Kafka's preallocated index files in this way.
func isSparse(header *tar.Header) bool {
	for key := range header.PAXRecords {
		if strings.HasPrefix(key, "GNU.sparse.") {
			return true
		}
	}
	return header.Typeflag == tar.TypeGNUSparse
}

// openZip lists a zip archive. The content of a file is located when it is first opened.
func (s *Source) openZip(archive Content) error {
	r, err := zip.NewReader(archive.R, archive.Size)
	if err != nil {
		return fmt.Errorf("%s: %w", s.DisplayPath, err)
	}

	files := s.initArchive()
	for _, entry := range r.File {
		if !entry.Mode().IsRegular() {
			continue
		}
		content := Content{Size: int64(entry.UncompressedSize64), Modified: entry.Modified}
		open := sync.OnceValues(func() (Content, error) { return s.openZipEntry(archive, entry) })
		if err := files.add(entry.Name, content, open); err != nil {
			return fmt.Errorf("%s: %w", s.DisplayPath, err)
		}
	}
	return nil
}

// openZipEntry returns a stored entry in place, and unpacks a compressed entry into a spool.
func (s *Source) openZipEntry(archive Content, entry *zip.File) (Content, error) {
	if entry.Method == zip.Store {
		size := int64(entry.UncompressedSize64)
		start, err := entry.DataOffset()
		return Content{R: io.NewSectionReader(archive.R, start, size), Size: size}, err
	}

	r, err := entry.Open()
	if err != nil {
		return Content{}, err
	}
	content, err := s.copyToSpool(r)
	return content, errors.Join(err, r.Close())
}
