// Package inputfs opens the input of a command as an [fs.FS] whose files implement
// [io.ReaderAt]. The input can be a directory, a file, a stream, a tar or zip archive, or a
// path inside an archive. Files and archives may be compressed with gzip, zstd, xz or bzip2.
//
// Compressed data and streams do not allow random access, so they are first unpacked
// into a [Spool], which bounds memory use and leaves no files behind.
package inputfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Stdin is the path that means standard input.
const Stdin = "-"

// stdinName is the name of standard input in messages, and the file name of any stream.
const stdinName = "stdin"

// defaultMaxUnpacked is the default of [Options.MaxUnpacked] in bytes.
const defaultMaxUnpacked = 256 << 30

// defaultMaxEntries is the default of [Options.MaxEntries]. Listing an entry needs about 300 bytes.
const defaultMaxEntries = 500_000

// Options configures how a source is opened.
type Options struct {
	Stdin       io.Reader // input for the path "-"
	TempDir     string    // directory for unpacked data; "" means the system default
	MaxUnpacked int64     // maximum total size of unpacked data in bytes; 0 means 256 GiB
	MaxEntries  int       // maximum number of files and directories in an archive; 0 means 500,000

	// Part is the base name of a directory that is only a part of the input, because the
	// files next to it are needed too. If the path to open ends in Part, [Source.FS] is
	// rooted at the parent directory, and [Source.Dir] is Part. For example, with the Part
	// "log", opening /data/log gives access to all of /data.
	Part string
}

// Source is an open input. The caller must close it.
type Source struct {
	FS          fs.FS  // its files implement [io.ReaderAt]
	Name        string // path in FS if the source is a single file, and "." otherwise
	Dir         string // path in FS of the requested directory: "." or [Options.Part]
	DisplayPath string // name of the source in messages
	Root        fs.FS  // the entire archive, or nil if the source is not in an archive

	opts      Options
	pathBytes int // the total length of the paths that an archive has listed so far

	unpacking    *sync.Mutex // held by copyToSpool, because files may be opened concurrently
	closers      []io.Closer
	unpackBudget int64 // number of bytes that may still be unpacked
}

// Path converts name, a path in s.FS, to the path that messages show. The result is based
// on s.DisplayPath, such as "backup.tar/node-1/meta.properties".
func (s *Source) Path(name string) string {
	displayPath := filepath.ToSlash(s.DisplayPath)
	if s.Dir == "." {
		if name == s.Name {
			return s.DisplayPath
		}
		return Join(displayPath, name)
	}

	// FS is rooted at the parent of the directory that DisplayPath names.
	if name == s.Dir {
		return Join(displayPath)
	}
	if relative, ok := strings.CutPrefix(name, s.Dir+"/"); ok {
		return Join(displayPath, relative)
	}
	return Join(displayPath, "..", name)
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

// FromFS wraps an existing file system in a source. Closing the source closes closer.
func FromFS(fsys fs.FS, displayPath string, closer io.Closer) *Source {
	return &Source{FS: fsys, Name: ".", Dir: ".", DisplayPath: displayPath, closers: []io.Closer{closer}}
}

// Open opens a directory, a file, [Stdin], or a path inside an archive, such as
// backup.tar.gz/node-1.
func Open(name string, opts Options) (*Source, error) {
	if name == Stdin {
		return Read(opts.Stdin, stdinName, opts)
	}
	return newSource(name, opts, func(s *Source) error { return s.open(name) })
}

// Read opens the content of a stream. Messages refer to it as displayPath.
func Read(r io.Reader, displayPath string, opts Options) (*Source, error) {
	return newSource(displayPath, opts, func(s *Source) error { return s.openStream(r) })
}

// ReadSpool opens the content of a spool, which must stay open as long as the source.
func ReadSpool(spool *Spool, displayPath string, opts Options) (*Source, error) {
	return newSource(displayPath, opts, func(s *Source) error {
		return s.openContent(Content{R: spool, Size: spool.Size()}, stdinName)
	})
}

// Join is [path.Join] for the names that messages use. It keeps both slashes of an address
// such as ssh://HOST/PATH.
func Join(displayPath string, elements ...string) string {
	prefix := ""
	base := displayPath
	if scheme, address, found := strings.Cut(displayPath, "://"); found && !strings.Contains(scheme, "/") {
		prefix = scheme + "://"
		base = address
	}
	return prefix + path.Join(append([]string{base}, elements...)...)
}

// newSource creates a source and initializes it with open. It closes the source on failure.
func newSource(displayPath string, opts Options, open func(*Source) error) (*Source, error) {
	if opts.MaxUnpacked == 0 {
		opts.MaxUnpacked = defaultMaxUnpacked
	}
	if opts.MaxEntries == 0 {
		opts.MaxEntries = defaultMaxEntries
	}
	s := &Source{
		Dir:          ".",
		DisplayPath:  displayPath,
		opts:         opts,
		unpacking:    new(sync.Mutex),
		unpackBudget: opts.MaxUnpacked,
	}
	if err := open(s); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// open opens a directory, a file, or a path inside an archive.
func (s *Source) open(name string) error {
	if name == "" {
		return &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	info, err := fsx.OS{}.Stat(name)
	if err != nil {
		return s.openInArchive(name, err)
	}

	switch {
	case info.IsDir():
		s.openDir(name)
		return nil
	case info.Mode().IsRegular():
		return s.openRegularFile(name, info)
	default:
		return s.openSpecialFile(name)
	}
}

// openSpecialFile opens a pipe or a device as a stream.
func (s *Source) openSpecialFile(name string) error {
	f, err := fsx.OpenStream(name)
	if err != nil {
		return err
	}
	s.closers = append(s.closers, f)
	return s.openStream(f)
}

// openRegularFile opens a local file, which may be compressed or an archive.
func (s *Source) openRegularFile(name string, info fs.FileInfo) error {
	f, err := fsx.OS{}.Open(name)
	if err != nil {
		return err
	}

	reader := f.(io.ReaderAt) // All files of package fsx support random access.
	content := Content{R: reader, Size: info.Size(), Modified: info.ModTime()}
	detected, err := detectFormat(content)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	if detected != formatPlain {
		s.closers = append(s.closers, f)
		return s.openDetected(detected, content, info.Name())
	}

	// A plain file is read in place, through its directory. It does not stay open, because a
	// pattern in the shell can name thousands of segments.
	s.FS = fsx.Dir(fsx.OS{}, filepath.Dir(name))
	s.Name = info.Name()
	return f.Close()
}

// openDir opens a local directory, or its parent if its name is [Options.Part].
func (s *Source) openDir(name string) {
	s.FS = fsx.Dir(fsx.OS{}, name)
	s.Name = "."

	abs, err := filepath.Abs(name)
	if err == nil && filepath.Base(abs) == s.opts.Part {
		s.FS = fsx.Dir(fsx.OS{}, filepath.Dir(abs))
		s.Dir = s.opts.Part
	}
}

// openStream opens a stream. It copies the data to a spool unless r is a regular file.
func (s *Source) openStream(r io.Reader) error {
	if r == nil {
		return errors.New("standard input is not available")
	}
	if f, ok := r.(*os.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return s.openContent(Content{R: f, Size: info.Size(), Modified: info.ModTime()}, stdinName)
		}
	}

	content, err := s.copyToSpool(r)
	if err != nil {
		return err
	}
	return s.openContent(content, stdinName)
}

// openInArchive opens a path that leads into an archive. If the path does not contain an
// archive, it returns statErr, the error from the local file system.
func (s *Source) openInArchive(name string, statErr error) error {
	archivePath, inner := splitAtFile(name)
	if archivePath == "" {
		return statErr
	}
	if err := s.open(archivePath); err != nil {
		return err
	}
	if s.Root == nil {
		return statErr // The file is not an archive.
	}

	info, err := fs.Stat(s.Root, inner)
	if err != nil {
		return fmt.Errorf("archive %s does not contain the path %q", archivePath, inner)
	}

	// For a single file and for Options.Part, FS is rooted at the parent directory.
	root := inner
	switch base := path.Base(inner); {
	case !info.IsDir():
		root = path.Dir(inner)
		s.Name = base
	case base == s.opts.Part:
		root = path.Dir(inner)
		s.Dir = base
	}
	s.FS, err = fs.Sub(s.Root, root)
	return err
}

// splitAtFile splits a path into a prefix that names a regular file and the remainder, such
// as "a/b.tar/c/d" into "a/b.tar" and "c/d". Both results are empty if there is no such prefix.
func splitAtFile(name string) (file, inner string) {
	file = filepath.Clean(name)
	for file != filepath.Dir(file) {
		// Move the last element of file to the front of inner.
		inner = path.Join(filepath.Base(file), inner)
		file = filepath.Dir(file)

		info, err := fsx.OS{}.Stat(file)
		if err == nil && info.Mode().IsRegular() && fs.ValidPath(inner) {
			return file, inner
		}
	}
	return "", ""
}
