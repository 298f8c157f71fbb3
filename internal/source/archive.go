package source

// This file lists and opens the files of tar and zip archives.

import (
	"archive/tar"
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
)

// maxKafkaFileSize is the size in bytes of the largest file that Kafka writes.
const maxKafkaFileSize = math.MaxInt32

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
		entry := tarEntry{header: header, number: number, start: start}
		if err := s.addTarEntry(files, archive, entry); err != nil {
			return fmt.Errorf("%s: %w", s.DisplayPath, err)
		}
	}
}

// tarEntry locates a file in a tar archive.
type tarEntry struct {
	header *tar.Header
	number int   // counted from 1
	start  int64 // the position of the file's data in the archive
}

// addTarEntry adds a file of archive to files.
func (s *Source) addTarEntry(files tree, archive Content, entry tarEntry) error {
	content := Content{
		R:        io.NewSectionReader(archive.R, entry.start, entry.header.Size),
		Size:     entry.header.Size,
		Modified: entry.header.ModTime,
	}
	if !isSparse(entry.header) {
		return files.add(entry.header.Name, content)
	}
	unpack := sync.OnceValues(func() (Content, error) { return s.unpackTarEntry(archive, entry.number) })
	return files.addLazy(entry.header.Name, content, unpack)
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
		if err := files.addLazy(entry.Name, content, open); err != nil {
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
		if err != nil {
			return Content{}, err
		}
		return Content{R: io.NewSectionReader(archive.R, start, size), Size: size}, nil
	}

	r, err := entry.Open()
	if err != nil {
		return Content{}, err
	}
	content, err := s.copyToSpool(r)
	return content, errors.Join(err, r.Close())
}
