// Package source is where bytes come from: a directory, a file, an archive (tar, zip, tar or a single file compressed with
// gzip or zstd), something in an archive, or a stream. All of them become an [fs.FS] whose files are read at any position
// ([io.ReaderAt]).
//
// Compressed data and streams do not allow random access, so they are first unpacked
// into a [Spool], which bounds memory use and leaves no files behind.
package source

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Stdin is the path that means standard input.
const Stdin = "-"

// Options say what to open a source with.
type Options struct {
	Stdin       io.Reader // read when the path is "-"
	TempDir     string    // where to unpack what cannot be read in place; "" is the system's default
	MaxUnpacked int64     // bounds what is unpacked, in bytes; 0 is 256 GiB
	MaxEntries  int       // bounds the number of entries in a tar archive; 0 is no limit
	Part        string    // the name of directories that are opened together with what lies beside them; see [Source.Dir]
}

// Source is an open source.
type Source struct {
	FS    fs.FS  // has its files; they implement [io.ReaderAt]
	Name  string // the one file the source is, within FS, or "." when it is a directory or an archive
	Dir   string // the directory within FS that was asked for, unless the source is one file: "." but for one called Options.Part
	Shown string // how messages call the source
	Root  fs.FS  // has all files of the archive that the source is or lies in; nil for none

	closers []io.Closer
	opts    Options
	left    int64 // how many bytes may still be unpacked
}

// Path returns how messages call the file of the given name in FS.
func (s *Source) Path(name string) string {
	shown := filepath.ToSlash(s.Shown)
	switch below, within := strings.CutPrefix(name, s.Dir); {
	case s.Dir == "." && name == s.Name:
		return s.Shown
	case s.Dir == ".":
		return Join(shown, name)
	case within:
		return Join(shown, below)
	}
	return Join(shown, "..", name)
}

// Close closes the source and removes what was unpacked.
func (s *Source) Close() error {
	var err error
	for _, c := range s.closers {
		err = errors.Join(err, c.Close())
	}
	s.closers = nil
	return err
}

// Of returns the source of a file system that is there already. Closing the source closes what is given to close.
func Of(fsys fs.FS, shown string, closer io.Closer) *Source {
	return &Source{FS: fsys, Name: ".", Dir: ".", Shown: shown, closers: []io.Closer{closer}}
}

// Open opens the source at path: of a directory or file, or of one in an archive, such as backup.tar.gz/node-1.
func Open(name string, opts Options) (*Source, error) {
	if name == Stdin {
		return Read(opts.Stdin, "stdin", opts)
	}
	return opened(name, opts, func(s *Source) error { return s.open(name) })
}

// Read opens what a stream holds; messages will call it shown.
func Read(r io.Reader, shown string, opts Options) (*Source, error) {
	return opened(shown, opts, func(s *Source) error { return s.stream(r) })
}

// ReadSpool opens what a spool holds. The spool must stay open as long as the source.
func ReadSpool(spool *Spool, shown string, opts Options) (*Source, error) {
	return opened(shown, opts, func(s *Source) error {
		return s.read(Content{R: spool, Size: spool.Size()}, "stdin", false)
	})
}

// Join is [path.Join] for the names that messages use. It keeps both slashes of an address
// such as ssh://HOST/PATH.
func Join(shown string, elements ...string) string {
	prefix := ""
	if scheme, rest, found := strings.Cut(shown, "://"); found && !strings.Contains(scheme, "/") {
		prefix = scheme + "://"
		shown = rest
	}
	return prefix + path.Join(append([]string{shown}, elements...)...)
}

func opened(shown string, opts Options, open func(*Source) error) (*Source, error) {
	opts.MaxUnpacked = cmp.Or(opts.MaxUnpacked, 256<<30)
	s := &Source{Dir: ".", Shown: shown, opts: opts, left: opts.MaxUnpacked}
	if err := open(s); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Source) open(name string) error {
	if name == "" {
		return &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	info, err := fsx.OS{}.Stat(name)
	if err != nil {
		return s.inside(name, err)
	}
	if info.IsDir() {
		s.FS, s.Name = fsx.Dir(fsx.OS{}, name), "."
		if abs, err := filepath.Abs(name); err == nil && filepath.Base(abs) == s.opts.Part {
			s.FS, s.Dir = fsx.Dir(fsx.OS{}, filepath.Dir(abs)), s.opts.Part
		}
		return nil
	}
	if !info.Mode().IsRegular() {
		f, err := fsx.OpenStream(name)
		if err != nil {
			return err
		}
		s.closers = append(s.closers, f)
		return s.stream(f)
	}
	f, err := fsx.OS{}.Open(name)
	if err != nil {
		return err
	}
	s.closers = append(s.closers, f)
	s.FS, s.Name = fsx.Dir(fsx.OS{}, filepath.Dir(name)), info.Name()
	return s.read(Content{R: f.(io.ReaderAt), Size: info.Size(), Modified: info.ModTime()}, info.Name(), false) // files of every FS are read at any position
}

// stream reads a regular file where it lies, and keeps any other stream in a spool.
func (s *Source) stream(r io.Reader) error {
	if r == nil {
		return errors.New("standard input is not available")
	}
	if f, ok := r.(*os.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return s.read(Content{R: f, Size: info.Size(), Modified: info.ModTime()}, "stdin", false)
		}
	}
	b, err := s.spill(r)
	if err != nil {
		return err
	}
	return s.read(b, "stdin", false)
}

// split cuts a path into that of a regular file and what follows it; both are empty when there is no such file on the way.
func split(name string) (outer, inner string) {
	for at := filepath.Clean(name); at != filepath.Dir(at); at = outer {
		outer, inner = filepath.Dir(at), path.Join(filepath.Base(at), inner)
		if info, err := (fsx.OS{}).Stat(outer); err == nil && info.Mode().IsRegular() && fs.ValidPath(inner) {
			return outer, inner
		}
	}
	return "", ""
}

// spill copies a stream into a spool that is released when the source is closed.
func (s *Source) spill(r io.Reader) (Content, error) {
	spool := NewSpool(s.opts.TempDir)
	s.closers = append(s.closers, spool)

	n, err := io.Copy(spool, io.LimitReader(r, s.left+1))
	if err != nil {
		return Content{}, s.broken(err)
	}
	if s.left -= n; s.left < 0 {
		return Content{}, fmt.Errorf("%s: the uncompressed size exceeds the limit of %d bytes", s.Shown, s.opts.MaxUnpacked)
	}
	return Content{R: spool, Size: n}, nil
}

func (s *Source) broken(err error) error {
	if storage, ok := errors.AsType[*SpoolError](err); ok {
		return fault.New(fault.Failure, storage.Hint(), "cannot unpack %s: %w", s.Shown, err)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return fault.New(fault.Usage,
			"copy the archive from its source again; the previous copy may have been interrupted",
			"%s: the archive is truncated and cannot be unpacked", s.Shown)
	}
	return fault.New(fault.Usage, "copy the archive from its source again",
		"%s: the archive is corrupt and cannot be unpacked: %w", s.Shown, err)
}

// maxWindow bounds how far back zstd data refers, in bytes: what the command line tool reads by default.
const maxWindow = 128 << 20

// read opens bytes by how they begin: an archive, or one file, either of which may be compressed. unpacked says that they were.
func (s *Source) read(b Content, name string, unpacked bool) error {
	const magicEnd = 262 // of a tar archive
	head := make([]byte, magicEnd)
	n, err := b.Reader().ReadAt(head, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	var z io.Reader
	switch head = head[:n]; {
	case bytes.HasPrefix(head, []byte{0x1f, 0x8b, 8}):
		name = strings.TrimSuffix(name, ".gz")
		z, err = gzip.NewReader(b.Reader())
	case bytes.HasPrefix(head, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		name = strings.TrimSuffix(name, ".zst")
		decoder, failed := zstd.NewReader(b.Reader(), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		if err = failed; err == nil {
			defer decoder.Close()
		}
		z = decoder
	case bytes.HasPrefix(head, []byte("PK\x03\x04")):
		return s.unzip(b)
	case n == magicEnd && bytes.HasSuffix(head, []byte("ustar")):
		return s.untar(b)
	case s.FS != nil: // one file of a directory
		return nil
	default:
		t := newTree()
		s.FS, s.Name = t, name
		return t.add(name, b, nil)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.Shown, err)
	}
	if unpacked {
		return fmt.Errorf("%s is compressed twice; decompress it once and try again", s.Shown)
	}
	inner, err := s.spill(z)
	if err != nil {
		return err
	}
	inner.Modified, s.FS = b.Modified, nil
	return s.read(inner, name, true)
}

// archive makes the source one of an archive, whose files are to be added.
func (s *Source) archive() tree {
	t := newTree()
	s.FS, s.Root, s.Name = t, t, "."
	return t
}

// untar lists a tar archive. Its files are read where they lie.
func (s *Source) untar(b Content) error {
	t, section := s.archive(), b.Reader()
	for r, number := tar.NewReader(section), 1; ; number++ {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return s.broken(err)
		}
		if limit := s.opts.MaxEntries; limit > 0 && number > limit {
			return fmt.Errorf("%s: the archive has more than %d entries", s.Shown, limit)
		}
		if h.Typeflag != tar.TypeReg && h.Typeflag != tar.TypeGNUSparse {
			continue
		}
		// The reader has read exactly the headers, so that the file begins here.
		at, err := section.Seek(0, io.SeekCurrent)
		var open func() (Content, error)
		if sparse(h) {
			open = sync.OnceValues(func() (Content, error) { return s.unpack(b, number) })
		}
		if err == nil {
			err = t.add(h.Name, Content{R: io.NewSectionReader(b.R, at, h.Size), Size: h.Size, Modified: h.ModTime}, open)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.Shown, err)
		}
	}
}

// largest is the size of the largest file that Kafka writes, in bytes.
const largest = math.MaxInt32

// unpack unpacks the entry of a tar archive with a number, from 1. A few bytes can stand for any number of zeros.
func (s *Source) unpack(b Content, number int) (Content, error) {
	r := tar.NewReader(b.Reader())
	for range number - 1 {
		if _, err := r.Next(); err != nil {
			return Content{}, err
		}
	}
	h, err := r.Next()
	switch {
	case err != nil:
		return Content{}, err
	case h.Size > largest:
		return Content{}, fmt.Errorf("the uncompressed size of %d bytes is too large for a Kafka file", h.Size)
	}
	return s.spill(r)
}

// sparse reports whether an entry leaves out its holes, as index files may in archives made with --sparse.
func sparse(h *tar.Header) bool {
	for key := range h.PAXRecords {
		if strings.HasPrefix(key, "GNU.sparse.") {
			return true
		}
	}
	return h.Typeflag == tar.TypeGNUSparse
}

// unzip lists a zip archive. Stored files are read where they lie, compressed ones are unpacked when they are first opened.
func (s *Source) unzip(b Content) error {
	z, err := zip.NewReader(b.R, b.Size)
	if err != nil {
		return fmt.Errorf("%s: %w", s.Shown, err)
	}
	t := s.archive()
	for _, f := range z.File {
		if !f.Mode().IsRegular() {
			continue
		}
		size := int64(f.UncompressedSize64)
		open := func() (Content, error) {
			if f.Method == zip.Store {
				at, err := f.DataOffset()
				return Content{R: io.NewSectionReader(b.R, at, size), Size: size}, err
			}
			r, err := f.Open()
			if err != nil {
				return Content{}, err
			}
			unpacked, err := s.spill(r)
			return unpacked, errors.Join(err, r.Close())
		}
		if err := t.add(f.Name, Content{Size: size, Modified: f.Modified}, sync.OnceValues(open)); err != nil {
			return fmt.Errorf("%s: %w", s.Shown, err)
		}
	}
	return nil
}

// inside opens a path that leads into an archive. cause is why it is no path of the file system.
func (s *Source) inside(name string, cause error) error {
	outer, inner := split(name)
	if outer == "" {
		return cause
	}
	if err := s.open(outer); err != nil {
		return err
	}
	if s.Root == nil {
		return cause
	}
	info, err := fs.Stat(s.Root, inner)
	if err != nil {
		return fmt.Errorf("archive %s does not contain the path %q", outer, inner)
	}
	switch base := path.Base(inner); {
	case !info.IsDir():
		inner, s.Name = path.Dir(inner), base
	case base == s.opts.Part:
		inner, s.Dir = path.Dir(inner), base
	}
	s.FS, err = fs.Sub(s.Root, inner)
	return err
}
