package inputfs

import (
	"bytes"
	"io"
	"io/fs"
	"time"
)

// Content is the content of a file, with random access.
type Content struct {
	R        io.ReaderAt // holds the bytes, starting at position 0
	Size     int64
	Modified time.Time

	// Grow fetches newly available data and returns the new size. It is called when the file
	// is opened and by every Stat of the open file. It is nil if the content is fixed.
	Grow func() (int64, error)
}

// Bytes returns the content of a file that is held in memory.
func Bytes(data []byte, modified time.Time) Content {
	return Content{R: bytes.NewReader(data), Size: int64(len(data)), Modified: modified}
}

// Reader returns a new reader of the bytes.
func (c Content) Reader() *io.SectionReader { return io.NewSectionReader(c.R, 0, c.Size) }

// Files returns a file system that contains only the given files, keyed by path. It panics if
// a path is invalid. Closing a file does not close its underlying reader.
func Files(files map[string]Content) fs.FS {
	t := newTree()
	for name, c := range files {
		if err := t.add(name, c); err != nil {
			panic(err)
		}
	}
	return t
}
