package inputfs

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

	"github.com/kraftctl/kraftctl/internal/fault"
)

// maxKafkaFileSize is the size in bytes of the largest file that Kafka writes.
const maxKafkaFileSize = math.MaxInt32

// Limits on the listing of an archive, in bytes. Repetitive names compress to almost nothing.
const (
	maxPathLength = 4096     // as on Linux
	maxListing    = 64 << 20 // all paths together, or the central directory of a zip archive
)

// checkListing returns an error if the archive is too large to list, given its next entry, the
// number of that entry, and the files so far.
func (s *Source) checkListing(files tree, name string, number int) error {
	const hint = "unpack the archive, or create one that has only the files that kraftctl needs"
	s.pathBytes += len(name)
	parents := strings.Count(name, "/") + strings.Count(name, `\`) // each may be new
	switch {
	case len(name) > maxPathLength:
		return fault.New(fault.Usage, hint, "%s: the archive has a path that is longer than %d bytes",
			s.DisplayPath, maxPathLength)
	case max(number, len(files)+parents) > s.opts.MaxEntries:
		return fault.New(fault.Usage, hint, "%s: the archive has more than %d entries",
			s.DisplayPath, s.opts.MaxEntries)
	case s.pathBytes > maxListing:
		return fault.New(fault.Usage, hint, "%s: %w", s.DisplayPath, errListingTooLarge)
	}
	return nil
}

var errListingTooLarge = fmt.Errorf("the archive's list of files is larger than %d MiB", maxListing>>20)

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
	r := tar.NewReader(terminatedReader{section})

	for number := 1; ; number++ {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return s.unpackError(err)
		}
		if err := s.checkListing(files, header.Name, number); err != nil {
			return err
		}
		if header.Typeflag == tar.TypeDir {
			files.addDir(strings.Clone(header.Name))
		}
		if header.Typeflag == tar.TypeLink {
			if err := s.addHardLink(files, header); err != nil {
				return err
			}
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

		// Nothing may keep the header in memory, because its PAX records can have a megabyte.
		name := strings.Clone(header.Name)
		if isSparse(header) {
			unpack := sync.OnceValues(func() (Content, error) { return s.unpackTarEntry(archive, number) })
			err = files.addLazy(name, content, unpack)
		} else {
			err = files.add(name, content)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.DisplayPath, err)
		}
	}
}

// terminatedReader reads a tar archive, which ends with two blocks of zeros. A [tar.Reader] reads beyond
// the last byte only if they are missing, and would mistake a cut between two entries for the end.
type terminatedReader struct{ *io.SectionReader }

func (r terminatedReader) Read(into []byte) (int, error) {
	n, err := r.SectionReader.Read(into)
	if n < len(into) && errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// addHardLink adds a file that has the content of an earlier entry. tar stores each file only once,
// so the copies that "cp -al" or "rsync --link-dest" make are such links.
func (s *Source) addHardLink(files tree, header *tar.Header) error {
	name := strings.Clone(header.Name)
	target := files[cleanPath(header.Linkname)]
	if target == nil || target.isDir {
		target = &node{open: func() (Content, error) { return Content{}, errLinkTargetMissing }}
	}
	if err := s.charge(target.Size()); err != nil {
		return err
	}
	if err := files.addNode(name, *target); err != nil {
		return fmt.Errorf("%s: %w", s.DisplayPath, err)
	}
	return nil
}

var errLinkTargetMissing = errors.New("the file is a hard link to a file that is not in the archive")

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
	// The reader loads the whole central directory, however many entries it has.
	limited := &limitedReaderAt{ReaderAt: archive.R, limit: maxListing}
	r, err := zip.NewReader(limited, archive.Size)
	if err != nil {
		return fmt.Errorf("%s: %w", s.DisplayPath, err)
	}
	limited.limit = 0

	files := s.initArchive()
	for i, entry := range r.File {
		if err := s.checkListing(files, entry.Name, i+1); err != nil {
			return err
		}
		if entry.Mode().IsDir() {
			files.addDir(entry.Name)
		}
		if !entry.Mode().IsRegular() {
			continue
		}
		if err := s.checkZipEntry(entry); err != nil {
			return err
		}
		content := Content{Size: int64(entry.UncompressedSize64), Modified: entry.Modified}
		open := sync.OnceValues(func() (Content, error) { return s.openZipEntry(archive, entry) })
		if err := files.addLazy(entry.Name, content, open); err != nil {
			return fmt.Errorf("%s: %w", s.DisplayPath, err)
		}
	}
	return nil
}

// checkZipEntry returns an error for a healthy entry that cannot be read, and that would look corrupt.
func (s *Source) checkZipEntry(entry *zip.File) error {
	const encryptedFlag = 1
	switch {
	case entry.Flags&encryptedFlag != 0:
		return fault.New(fault.Usage, unpackFirst, "%s: the zip archive is encrypted", s.DisplayPath)
	case entry.Method != zip.Store && entry.Method != zip.Deflate:
		return fault.New(fault.Usage, unpackFirst,
			"%s: kraftctl cannot read the zip archive's compression method %d", s.DisplayPath, entry.Method)
	}
	return nil
}

// limitedReaderAt fails with errListingTooLarge after it has read limit bytes.
type limitedReaderAt struct {
	io.ReaderAt
	limit int // 0 means no limit, and makes the reader safe for concurrent use
	read  int
}

func (l *limitedReaderAt) ReadAt(into []byte, position int64) (int, error) {
	if l.limit > 0 {
		l.read += len(into)
		if l.read > l.limit {
			return 0, errListingTooLarge
		}
	}
	return l.ReaderAt.ReadAt(into, position)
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
