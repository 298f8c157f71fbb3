package inputfs_test

import (
	"archive/zip"
	"bytes"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/inputfs"
)

func TestPathInsideAndOutsideDir(t *testing.T) {
	s := &inputfs.Source{Dir: "orders-1", DisplayPath: "/data/orders-1"}
	wantPaths := map[string]string{
		"orders-1":        "/data/orders-1",
		"orders-1/0.log":  "/data/orders-1/0.log",
		"orders-10/0.log": "/data/orders-10/0.log",
		"meta.properties": "/data/meta.properties",
	}
	for name, want := range wantPaths {
		if got := s.Path(name); got != want {
			t.Errorf("Path(%q) = %q, want %q", name, got, want)
		}
	}
}

func TestArchives(t *testing.T) {
	archives := map[string][]byte{
		"a.tar":        tarball(t, ""),
		"b.tar.gz":     gzipped(t, tarball(t, "")),
		"dots.tar":     tarball(t, "./"),
		"absolute.tar": tarball(t, "/"),
		"c.zip":        zipped(t, zip.Deflate),
		"stored.zip":   zipped(t, zip.Store),
	}
	for name, data := range archives {
		t.Run(name+" as a file", func(t *testing.T) {
			checkArchive(t, writeTempFile(t, name, data), nil)
		})
		t.Run(name+" on stdin", func(t *testing.T) {
			checkArchive(t, inputfs.Stdin, onlyReader{bytes.NewReader(data)})
		})
	}
}

// onlyReader hides all methods except Read, like a pipe.
type onlyReader struct{ io.Reader }

func TestTreeIsFileSystem(t *testing.T) {
	s := openSource(t, writeTempFile(t, "a.tar", tarball(t, "")), inputfs.Options{})
	if err := fstest.TestFS(s.FS, "node1/meta.properties", "node1/__cluster_metadata-0/quorum-state"); err != nil {
		t.Error(err)
	}
}

func TestOpenSingleFile(t *testing.T) {
	const text = "hello"
	files := map[string][]byte{
		"x.log":    []byte(text),
		"x.log.gz": gzipped(t, []byte(text)),
	}
	for name, data := range files {
		t.Run(name, func(t *testing.T) {
			path := writeTempFile(t, name, data)
			s := openSource(t, path, inputfs.Options{})
			checkSingleFile(t, s, "x.log", text)
			if got := s.Path(s.Name); got != path {
				t.Errorf("Path(%q) = %q, want %q", s.Name, got, path)
			}
		})
	}
}

func TestOpenStdin(t *testing.T) {
	s := openSource(t, inputfs.Stdin, inputfs.Options{Stdin: strings.NewReader("hello")})
	checkSingleFile(t, s, "stdin", "hello")
}

func TestOpenStdinWithoutReader(t *testing.T) {
	checkOpenFails(t, inputfs.Stdin, inputfs.Options{}, "standard input is not available")
}

func TestOpenDirectory(t *testing.T) {
	if s := openSource(t, t.TempDir(), inputfs.Options{}); s.Name != "." {
		t.Errorf("Name = %q, want %q", s.Name, ".")
	}
}

func TestOpenMissingFile(t *testing.T) {
	checkOpenFails(t, filepath.Join(t.TempDir(), "none"), inputfs.Options{}, "no such file")
}

func TestOpenInvalidFile(t *testing.T) {
	const maxUnpacked = 1000
	oversized := make([]byte, 1000*maxUnpacked)

	// The truncated files keep their magic bytes, so their format is still detected.
	const (
		gzipCut = 15   // after the header of 10 bytes
		tarCut  = 1000 // within the second block of 512 bytes
		zipCut  = 300  // before the end of the central directory
	)
	tests := []struct {
		name    string
		data    []byte
		wantErr string
	}{
		{name: "bomb.gz", data: gzipped(t, oversized), wantErr: "exceeds the limit of 1000 bytes"},
		{name: "twice.gz", data: gzipped(t, gzipped(t, []byte("x"))), wantErr: "compressed twice"},
		{name: "truncated.gz", data: gzipped(t, []byte("x"))[:gzipCut], wantErr: "the archive is truncated"},
		{name: "truncated.tar", data: tarball(t, "")[:tarCut], wantErr: "the archive is truncated"},
		{name: "truncated.zip", data: zipped(t, zip.Deflate)[:zipCut], wantErr: "not a valid zip"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			path := writeTempFile(t, test.name, test.data)
			checkOpenFails(t, path, inputfs.Options{MaxUnpacked: maxUnpacked}, test.wantErr)
		})
	}
}

// FuzzOpen verifies that no input causes a panic, and that whatever opens can be listed.
func FuzzOpen(f *testing.F) {
	f.Add([]byte("hello"))
	f.Add([]byte{0x1f, 0x8b, 8, 0})             // gzip
	f.Add([]byte("PK\x03\x04"))                 // zip
	f.Add([]byte{0x28, 0xb5, 0x2f, 0xfd, 4, 0}) // zstd
	f.Fuzz(func(t *testing.T, data []byte) {
		opts := inputfs.Options{Stdin: bytes.NewReader(data), MaxUnpacked: 1 << 20, TempDir: t.TempDir()}
		s, err := inputfs.Open(inputfs.Stdin, opts)
		if err != nil {
			return
		}

		err = fs.WalkDir(s.FS, ".", func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				_, _ = fs.ReadFile(s.FS, name) // a corrupt entry may fail, but must not panic
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
		checkClose(t, s)
	})
}

func TestFiles(t *testing.T) {
	fsys := inputfs.Files(map[string]inputfs.Content{
		"a/b": {R: strings.NewReader("hello"), Size: 4},
		"c":   {R: strings.NewReader("")},
	})
	if err := fstest.TestFS(fsys, "a/b", "c"); err != nil {
		t.Error(err)
	}
	if got, err := fs.ReadFile(fsys, "a/b"); err != nil || string(got) != "hell" {
		t.Errorf("ReadFile(a/b) = %q, %v; want the first 4 bytes", got, err)
	}
}

// openSparseArchive opens an archive created by "tar --sparse -c small huge z | gzip". The
// file "small" has 2 MiB of zeros with "end" in the middle, "huge" has 200 GiB of zeros, and
// "z" is an ordinary file.
func openSparseArchive(t *testing.T) *inputfs.Source {
	t.Helper()
	return openSource(t, "testdata/sparse.tar.gz", inputfs.Options{TempDir: t.TempDir()})
}

func TestSparseFileIsExpanded(t *testing.T) {
	s := openSparseArchive(t)
	wantSmall := make([]byte, 2<<20)
	copy(wantSmall[len(wantSmall)/2:], "end")
	small, err := fs.ReadFile(s.FS, "small")
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(small, wantSmall) {
		t.Errorf("small has %d bytes with %.40q between zeros, want 2 MiB with %q at 1 MiB",
			len(small), bytes.Trim(small, "\x00"), "end")
	}
}

func TestFileAfterSparseFiles(t *testing.T) {
	s := openSparseArchive(t)
	if got, err := fs.ReadFile(s.FS, "z"); err != nil || string(got) != "after" {
		t.Errorf("ReadFile(z) = %q, %v; want %q", got, err, "after")
	}
}

func TestHugeSparseFileIsRejected(t *testing.T) {
	s := openSparseArchive(t)
	const wantErr = "is too large for a Kafka file"
	if _, err := s.FS.Open("huge"); err == nil || !strings.Contains(err.Error(), wantErr) {
		t.Errorf("Open(huge): error = %v, want one containing %q", err, wantErr)
	}
}
