package inputfs_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// archiveFiles holds the files of every test archive, by path.
var archiveFiles = map[string]string{
	"node1/meta.properties":                               "version=1\n",
	"node1/__cluster_metadata-0/00000000000000000000.log": strings.Repeat("0123456789", 5000),
	"node1/__cluster_metadata-0/quorum-state":             "{}",
}

// tarball returns a tar archive of archiveFiles, plus a directory and a symbolic link, with
// prefix before each name.
func tarball(t *testing.T, prefix string) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	add := func(h tar.Header, data string) {
		if err := w.WriteHeader(&h); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write([]byte(data)); err != nil {
			t.Fatal(err)
		}
	}

	add(tar.Header{Typeflag: tar.TypeDir, Name: prefix + "node1/", Mode: 0o755}, "")
	add(tar.Header{Typeflag: tar.TypeSymlink, Name: prefix + "link", Linkname: "/etc/passwd"}, "")
	for name, data := range archiveFiles {
		add(tar.Header{Typeflag: tar.TypeReg, Name: prefix + name, Mode: 0o644, Size: int64(len(data))}, data)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func gzipped(t *testing.T, data []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := w.Write(data); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func zstdCompressed(t *testing.T, data []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	w, err := zstd.NewWriter(&b)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(data); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// zipped returns a zip archive of archiveFiles that uses the given compression method.
func zipped(t *testing.T, method uint16) []byte {
	t.Helper()
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for name, data := range archiveFiles {
		f, err := w.CreateHeader(&zip.FileHeader{Name: name, Method: method})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.Write([]byte(data)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// writeTempFile writes data to a new temporary directory and returns the path.
func writeTempFile(t *testing.T, name string, data []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// openSource opens a source that is closed at the end of the test.
func openSource(t *testing.T, name string, opts inputfs.Options) *inputfs.Source {
	t.Helper()
	s, err := inputfs.Open(name, opts)
	if err != nil {
		t.Fatalf("Open(%s): %v", name, err)
	}
	t.Cleanup(func() { checkClose(t, s) })
	return s
}

func checkClose(t *testing.T, c io.Closer) {
	t.Helper()
	if err := c.Close(); err != nil {
		t.Errorf("Close() = %v, want nil", err)
	}
}

// checkOpenFails verifies that Open returns an error that contains wantErr.
func checkOpenFails(t *testing.T, name string, opts inputfs.Options, wantErr string) {
	t.Helper()
	if _, err := inputfs.Open(name, opts); err == nil || !strings.Contains(err.Error(), wantErr) {
		t.Errorf("Open(%s): error = %v, want one containing %q", name, err, wantErr)
	}
}

// checkSingleFile verifies that s is one file with the given name and content.
func checkSingleFile(t *testing.T, s *inputfs.Source, wantName, wantContent string) {
	t.Helper()
	if s.Name != wantName {
		t.Errorf("Name = %q, want %q", s.Name, wantName)
	}
	if got, err := fs.ReadFile(s.FS, s.Name); err != nil || string(got) != wantContent {
		t.Errorf("ReadFile(%s) = %q, %v; want %q", s.Name, got, err, wantContent)
	}
}

// checkArchive opens an archive of archiveFiles, verifies its files, and verifies that
// closing it leaves no temporary files.
func checkArchive(t *testing.T, name string, stdin io.Reader) {
	t.Helper()
	tempDir := t.TempDir()
	s := openSource(t, name, inputfs.Options{Stdin: stdin, TempDir: tempDir})
	if s.Name != "." {
		t.Errorf("Name = %q, want %q", s.Name, ".")
	}
	checkArchiveFiles(t, s)

	checkClose(t, s)
	if leftovers, err := os.ReadDir(tempDir); err != nil || len(leftovers) > 0 {
		t.Errorf("temporary files after Close = %v, %v; want none", leftovers, err)
	}
}

// checkArchiveFiles verifies that s has the files of archiveFiles and supports ReadAt.
func checkArchiveFiles(t *testing.T, s *inputfs.Source) {
	t.Helper()
	for name, want := range archiveFiles {
		checkRandomAccessFile(t, s.FS, name, want)
	}

	const logDir = "node1/__cluster_metadata-0"
	if entries, err := fs.ReadDir(s.FS, logDir); err != nil || len(entries) != 2 {
		t.Errorf("ReadDir(%s) = %v, %v; want the segment and quorum-state", logDir, entries, err)
	}
}

// checkRandomAccessFile verifies the name and the size of a file, and reads it with ReadAt.
func checkRandomAccessFile(t *testing.T, fsys fs.FS, name, want string) {
	t.Helper()
	f, err := fsys.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer checkClose(t, f)

	info, err := f.Stat()
	if err != nil {
		t.Fatal(err)
	}
	if info.Name() != filepath.Base(name) {
		t.Errorf("%s: Name() = %q, want %q", name, info.Name(), filepath.Base(name))
	}
	if info.Size() != int64(len(want)) {
		t.Errorf("%s: Size() = %d, want %d", name, info.Size(), len(want))
	}

	r, ok := f.(io.ReaderAt)
	if !ok {
		t.Fatalf("%s: %T does not implement io.ReaderAt", name, f)
	}
	got := make([]byte, len(want))
	if _, err := r.ReadAt(got, 0); err != nil && !errors.Is(err, io.EOF) {
		t.Fatalf("%s: ReadAt: %v", name, err)
	}
	if string(got) != want {
		t.Errorf("%s: ReadAt read %.40q, want %.40q", name, got, want)
	}
}
