package inputfs_test

import (
	"archive/zip"
	"bytes"
	"io"
	"io/fs"
	"path/filepath"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// zstdArchiveWithTrailer returns a tar.zst archive that ends with a skippable frame,
// as kraftctl's own archives do.
func zstdArchiveWithTrailer(t *testing.T) []byte {
	t.Helper()
	const (
		skippableMagic = "\x5b\x2a\x4d\x18"
		payloadSize    = "\x02\x00\x00\x00" // little-endian
		payload        = "hi"
	)
	return append(zstdCompressed(t, tarball(t, "")), skippableMagic+payloadSize+payload...)
}

func TestZstdArchiveIsDetectedUnderAnyName(t *testing.T) {
	data := zstdArchiveWithTrailer(t)
	for _, name := range []string{"a.tar.zst", "b.tzst", "no extension"} {
		t.Run(name, func(t *testing.T) {
			checkArchive(t, writeTempFile(t, name, data), nil)
		})
	}
}

func TestZstdSingleFile(t *testing.T) {
	path := writeTempFile(t, "x.log.zst", zstdCompressed(t, []byte("hello")))
	s := openSource(t, path, inputfs.Options{})
	checkSingleFile(t, s, "x.log", "hello")
}

func TestZstdErrors(t *testing.T) {
	const maxUnpacked = 1000
	archive := zstdArchiveWithTrailer(t)
	oversized := make([]byte, 1000*maxUnpacked)

	// This is the header of a frame with a window of 256 MiB, and an empty last block (RFC 8878).
	largeWindow := []byte{0x28, 0xb5, 0x2f, 0xfd, 0, 18 << 3, 1, 0, 0}
	tests := []struct {
		name    string
		data    []byte
		wantErr string
	}{
		{name: "first half", data: archive[:len(archive)/2], wantErr: "the archive is truncated"},
		{name: "gzip inside", data: zstdCompressed(t, gzipped(t, []byte("x"))), wantErr: "compressed twice"},
		{name: "too large", data: zstdCompressed(t, oversized), wantErr: "exceeds the limit of 1000"},
		{name: "large window", data: largeWindow, wantErr: "needs a window of more than 128 MiB"},
		{name: "trailing garbage", data: append(zstdCompressed(t, []byte("x")), "rubbish"...), wantErr: "magic"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			path := writeTempFile(t, "x", test.data)
			checkOpenFails(t, path, inputfs.Options{MaxUnpacked: maxUnpacked}, test.wantErr)
		})
	}
}

// forEachArchiveFormat runs test with the path of an archive of archiveFiles in each format.
func forEachArchiveFormat(t *testing.T, test func(t *testing.T, archivePath string)) {
	t.Helper()
	archives := map[string][]byte{
		"a.tar":     tarball(t, ""),
		"a.tar.gz":  gzipped(t, tarball(t, "./")),
		"a.tar.zst": zstdCompressed(t, tarball(t, "")),
		"a.zip":     zipped(t, zip.Deflate),
	}
	for name, data := range archives {
		t.Run(name, func(t *testing.T) { test(t, writeTempFile(t, name, data)) })
	}
}

func TestOpenDirectoryInArchive(t *testing.T) {
	forEachArchiveFormat(t, func(t *testing.T, archivePath string) {
		dir := archivePath + "/node1/__cluster_metadata-0/"
		s := openSource(t, dir, inputfs.Options{})

		if s.Name != "." {
			t.Errorf("Name = %q, want %q", s.Name, ".")
		}
		if err := fstest.TestFS(s.FS, "quorum-state", "00000000000000000000.log"); err != nil {
			t.Error(err)
		}
		if got, want := s.Path("quorum-state"), dir+"quorum-state"; got != want {
			t.Errorf("Path(quorum-state) = %q, want %q", got, want)
		}
	})
}

func TestOpenFileInArchive(t *testing.T) {
	forEachArchiveFormat(t, func(t *testing.T, archivePath string) {
		path := archivePath + "/node1/meta.properties"
		s := openSource(t, path, inputfs.Options{})

		checkSingleFile(t, s, "meta.properties", archiveFiles["node1/meta.properties"])
		if got := s.Path(s.Name); got != path {
			t.Errorf("Path(%s) = %q, want %q", s.Name, got, path)
		}
	})
}

func TestOpenMissingPathInArchive(t *testing.T) {
	forEachArchiveFormat(t, func(t *testing.T, archivePath string) {
		checkOpenFails(t, archivePath+"/node2", inputfs.Options{}, `does not contain the path "node2"`)
	})
}

func TestOpenPathWithoutValidArchive(t *testing.T) {
	plain := writeTempFile(t, "plain", []byte("hello"))
	compressed := writeTempFile(t, "x.gz", gzipped(t, []byte("hello")))
	missing := filepath.Join(t.TempDir(), "none.tar")
	archive := zstdCompressed(t, tarball(t, ""))
	truncated := writeTempFile(t, "torn.tar.zst", archive[:len(archive)/2])

	tests := []struct{ name, path, wantErr string }{
		{name: "below a plain file", path: plain + "/x", wantErr: "not a directory"},
		{name: "below a compressed file", path: compressed + "/y", wantErr: "not a directory"},
		{name: "in a missing archive", path: missing + "/node1", wantErr: "no such file"},
		{name: "in a truncated archive", path: truncated + "/node1", wantErr: "the archive is truncated"},
		{name: "missing absolute path", path: "/none/none", wantErr: "no such file"},
		{name: "missing relative path", path: "none", wantErr: "no such file"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			checkOpenFails(t, test.path, inputfs.Options{}, test.wantErr)
		})
	}
}

// Source.Root has all files of an archive, even if only a subdirectory was opened.
func TestRootIsEntireArchive(t *testing.T) {
	archivePath := writeTempFile(t, "a.tar.zst", zstdCompressed(t, tarball(t, "")))
	paths := map[string]string{"archive": archivePath, "subdirectory": archivePath + "/node1"}
	for name, path := range paths {
		t.Run(name, func(t *testing.T) {
			s := openSource(t, path, inputfs.Options{})
			if s.Root == nil {
				t.Fatalf("Open(%s): Root = nil, want the archive", path)
			}
			if _, err := fs.Stat(s.Root, "node1"); err != nil {
				t.Errorf("Open(%s): Stat(Root, node1) = %v, want nil", path, err)
			}
		})
	}
}

func TestRootIsNilOutsideAnArchive(t *testing.T) {
	paths := map[string]string{
		"directory":       t.TempDir(),
		"compressed file": writeTempFile(t, "x.zst", zstdCompressed(t, []byte("hello"))),
		"plain file":      writeTempFile(t, "x", []byte("hello")),
	}
	for name, path := range paths {
		t.Run(name, func(t *testing.T) {
			if s := openSource(t, path, inputfs.Options{}); s.Root != nil {
				t.Errorf("Open(%s): Root = %v, want nil", path, s.Root)
			}
		})
	}
}

func TestZipKeepsEmptyDirectories(t *testing.T) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, name := range []string{"./", "../outside/", "data/meta.properties", "data/", "data/lost+found/"} {
		if _, err := w.Create(name); err != nil {
			t.Fatal(err)
		}
	}
	checkClose(t, w)

	s := openSource(t, writeTempFile(t, "data.zip", archive.Bytes()), inputfs.Options{})
	entries, err := fs.ReadDir(s.FS, "data")
	if err != nil || len(entries) != 2 || entries[0].Name() != "lost+found" || !entries[0].IsDir() {
		t.Errorf("ReadDir(data) = %v, %v; want the directory lost+found and meta.properties", entries, err)
	}
}

// The race detector notices a missing lock in every run; without it, this test does only sometimes.
func TestCloseReleasesEntriesThatWereOpenedConcurrently(t *testing.T) {
	s := openSource(t, writeTempFile(t, "a.zip", zipped(t, zip.Deflate)), inputfs.Options{})

	opened := make(chan fs.File, len(archiveFiles))
	var readers sync.WaitGroup
	for name := range archiveFiles {
		readers.Go(func() {
			file, err := s.FS.Open(name)
			if err != nil {
				t.Error(err)
				return
			}
			opened <- file
		})
	}
	readers.Wait()
	close(opened)

	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for file := range opened {
		if data, err := io.ReadAll(file); len(data) > 0 {
			t.Errorf("read %q (error: %v) after Close, want nothing", data, err)
		}
	}
}

// A cut between two entries would otherwise show a log without its newest segments.
func TestTarIsTruncatedAtEveryBlock(t *testing.T) {
	const blockSize = 512
	whole := tarball(t, "")
	for size := blockSize; size < len(whole); size += blockSize {
		checkOpenFails(t, writeTempFile(t, "cut.tar", whole[:size]), inputfs.Options{}, "truncated")
	}
	checkOpenFails(t, writeTempFile(t, "cut.tar.gz", gzipped(t, whole[:2*blockSize])), inputfs.Options{}, "truncated")
}
