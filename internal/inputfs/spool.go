package inputfs

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

const (
	// pageSize is the unit in which a spool allocates memory, in bytes.
	pageSize = 4 << 10

	// softMemoryLimit is the number of bytes that all spools together keep in memory
	// before they move to temporary files. hardMemoryLimit applies when that fails.
	softMemoryLimit = 4 << 20
	hardMemoryLimit = 64 << 20

	// spaceCheckInterval is the number of bytes written between checks of the free space.
	spaceCheckInterval = 64 << 20

	// reservedSpaceDivisor makes a spool leave 1/20 (5%) of the file system free, because
	// Kafka may be using the same disk.
	reservedSpaceDivisor = 20
)

// spooledMemory is the number of bytes that all spools hold in memory. The limits apply
// to the process because one command can open any number of archives and segments.
var spooledMemory atomic.Int64

// zeros is used to detect and to read blocks of zeros. It is as long as the buffer of
// io.Copy, which is the usual size of a write.
var zeros [32 << 10]byte

// Spool is append-only temporary storage that can be read at any position.
//
// Small amounts of data stay in memory, so that commands work in a container with a
// read-only root file system. Larger amounts move to a temporary file, which is unlinked
// immediately where the system allows it. Blocks of zeros, such as those of preallocated
// index files, use neither memory nor disk space.
//
// A Spool is safe for concurrent use.
type Spool struct {
	dir string // for the temporary file; empty for the system default

	mu     sync.RWMutex
	size   int64 // in bytes, including the zeros that are not stored
	closed bool
	pages  map[int64]*[pageSize]byte // by page number; a missing page contains zeros

	file            *os.File // nil while the data is in memory
	fileErr         error    // why the data could not be moved to a file
	isLinked        bool     // the file still has a name, which Close must remove
	bytesSinceCheck int      // bytes written since the last check of the free space
}

// NewSpool returns an empty spool that creates its temporary file in dir, or in the
// system's temporary directory if dir is empty. The caller must close the spool.
func NewSpool(dir string) *Spool {
	return &Spool{dir: dir, pages: map[int64]*[pageSize]byte{}}
}

// Size returns the number of bytes in the spool.
func (s *Spool) Size() int64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.size
}

// Write appends all of data, or nothing. If the data cannot be stored, the error is a [*SpoolError].
func (s *Spool) Write(data []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return 0, fs.ErrClosed
	}

	if err := s.store(data); err != nil {
		return 0, &SpoolError{dir: s.dir, err: err}
	}
	s.size += int64(len(data))
	return len(data), nil
}

// store writes data at the end of the spool, in memory or in the file.
func (s *Spool) store(data []byte) error {
	if len(data) <= len(zeros) && bytes.Equal(data, zeros[:len(data)]) {
		return nil // ReadAt returns zeros for any range that was not written.
	}

	// Moving to a file is tried only once. If it fails, the data stays in memory, and the
	// error is reported only when the hard limit is reached.
	memoryNeeded := spooledMemory.Load() + int64(len(data))
	hasTriedFile := s.file != nil || s.fileErr != nil
	if !hasTriedFile && memoryNeeded > softMemoryLimit {
		s.fileErr = s.moveToFile()
	}

	switch {
	case s.file != nil:
		return s.writeFile(data)
	case memoryNeeded > hardMemoryLimit:
		return s.fileErr
	}
	s.writeMemory(data)
	return nil
}

// writeMemory appends data to the pages, and allocates them as needed.
func (s *Spool) writeMemory(data []byte) {
	for position := s.size; len(data) > 0; {
		number := position / pageSize
		if s.pages[number] == nil {
			s.pages[number] = new([pageSize]byte)
			spooledMemory.Add(pageSize)
		}
		n := copy(s.pages[number][position%pageSize:], data)
		data = data[n:]
		position += int64(n)
	}
}

// writeFile appends data to the temporary file. It fails if the file system is nearly full.
func (s *Spool) writeFile(data []byte) error {
	s.bytesSinceCheck += len(data)
	if s.bytesSinceCheck >= spaceCheckInterval {
		s.bytesSinceCheck = 0
		free, total, err := fsx.Space(fsx.Parent(s.file.Name()))
		if err == nil && free < total/reservedSpaceDivisor {
			return fmt.Errorf("the file system is nearly full: %w", syscall.ENOSPC)
		}
	}
	_, err := s.file.WriteAt(data, s.size)
	return err
}

// moveToFile moves the data to a new temporary file. On failure, the data stays in memory.
func (s *Spool) moveToFile() error {
	file, err := os.CreateTemp(s.dir, "kraftctl-")
	if err != nil {
		return err
	}
	s.file = file

	// An unlinked file disappears even if the process is killed. Some systems cannot remove
	// an open file, so releaseFile tries again.
	removeErr := os.Remove(file.Name())
	s.isLinked = removeErr != nil

	for number, page := range s.pages {
		if _, err := file.WriteAt(page[:], number*pageSize); err != nil {
			return errors.Join(err, s.releaseFile())
		}
	}
	s.releaseMemory()
	return nil
}

// ReadAt implements [io.ReaderAt].
func (s *Spool) ReadAt(into []byte, position int64) (int, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	switch {
	case s.closed:
		return 0, fs.ErrClosed
	case position < 0:
		return 0, fs.ErrInvalid
	}

	bytesLeft := max(s.size-position, 0)
	available := into[:min(int64(len(into)), bytesLeft)]
	if s.file == nil {
		s.readMemory(available, position)
	} else if n, err := s.readFile(available, position); err != nil {
		return n, err
	}

	if len(available) < len(into) {
		return len(available), io.EOF
	}
	return len(available), nil
}

// readFile fills into from the temporary file, starting at position.
func (s *Spool) readFile(into []byte, position int64) (int, error) {
	n, err := s.file.ReadAt(into, position)
	if err != nil && !errors.Is(err, io.EOF) {
		return n, err
	}
	clear(into[n:]) // Trailing zeros were never written to the file.
	return len(into), nil
}

// readMemory fills into from the pages, starting at position.
func (s *Spool) readMemory(into []byte, position int64) {
	for len(into) > 0 {
		content := zeros[:pageSize]
		if page := s.pages[position/pageSize]; page != nil {
			content = page[:]
		}
		n := copy(into, content[position%pageSize:])
		into = into[n:]
		position += int64(n)
	}
}

// Reset discards the data, so that the next write starts at position 0.
func (s *Spool) Reset() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.size = 0
	s.releaseMemory()
	return s.releaseFile()
}

// Close discards the data. Closing a spool again has no effect.
func (s *Spool) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.releaseMemory()
	return s.releaseFile()
}

func (s *Spool) releaseMemory() {
	spooledMemory.Add(-int64(len(s.pages)) * pageSize)
	clear(s.pages)
}

func (s *Spool) releaseFile() error {
	if s.file == nil {
		return nil
	}
	err := s.file.Close()
	if s.isLinked {
		err = errors.Join(err, os.Remove(s.file.Name()))
	}
	s.file = nil
	return err
}

// SpoolError reports that data neither fits in memory nor can be written to a temporary file.
type SpoolError struct {
	dir string // empty for the system's temporary directory
	err error
}

func (e *SpoolError) Error() string {
	// The random name of the file would only distract from the directory.
	cause := e.err
	if pathErr, ok := errors.AsType[*fs.PathError](cause); ok {
		cause = pathErr.Err
	}

	where := e.dir
	if where == "" {
		where = "TMPDIR (" + os.TempDir() + ")"
	}
	return fmt.Sprintf("the data is too large for memory, and writing a temporary file in %s failed: %v", where, cause)
}

func (e *SpoolError) Unwrap() error { return e.err }

// Hint returns what the user can do about the error.
func (e *SpoolError) Hint() string {
	if e.dir != "" {
		return "make sure that " + e.dir + " is writable and has enough free space for the uncompressed data"
	}
	return "set TMPDIR to a writable directory with enough free space for the uncompressed data"
}

// As converts the error to a [fault.Error].
func (e *SpoolError) As(target any) bool { return fault.As(target, fault.Failure, e, e.Hint()) }
