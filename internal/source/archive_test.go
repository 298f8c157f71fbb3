package source_test

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"

	"github.com/kraftctl/kraftctl/internal/source"
)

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

// writeTempFile writes data to a new temporary directory and returns the path.
func writeTempFile(t *testing.T, name string, data []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestZstd(t *testing.T) {
	data := zstdCompressed(t, tarball(t, ""))
	// Append a skippable frame, like the seal at the end of kraftctl's own archives.
	data = append(data, 0x5b, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 'h', 'i')
	for name, data := range map[string][]byte{"a.tar.zst": data, "b.tzst": data, "without a name": data} {
		temp := t.TempDir()
		s, err := source.Open(writeTempFile(t, name, data), source.Options{TempDir: temp})
		if err != nil {
			t.Fatal(err)
		}

		checkArchiveFiles(t, s)
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
			t.Errorf("%s: temporary files after Close = %v, %v; want none", name, left, err)
		}
	}

	s, err := source.Open(writeTempFile(t, "x.log.zst", zstdCompressed(t, []byte("hello"))), source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if got, err := fs.ReadFile(s.FS, s.Name); err != nil || s.Name != "x.log" || string(got) != "hello" {
		t.Errorf("file %s = %q, %v; want x.log with the original text", s.Name, got, err)
	}

	cut := data[:len(data)/2]
	for want, data := range map[string][]byte{
		"the archive is truncated":  cut,
		"compressed twice":          zstdCompressed(t, gzipped(t, []byte("x"))),
		"exceeds the limit of 1000": zstdCompressed(t, make([]byte, 1<<20)),
		"magic":                     append(zstdCompressed(t, []byte("x")), "rubbish"...),
	} {
		_, err := source.Open(writeTempFile(t, "x", data), source.Options{MaxUnpacked: 1000})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Open: error = %v, want %q", err, want)
		}
	}
}

// TestOpenPathInArchive opens directories and files inside every kind of archive.
func TestOpenPathInArchive(t *testing.T) {
	for name, data := range map[string][]byte{
		"a.tar":     tarball(t, ""),
		"a.tar.gz":  gzipped(t, tarball(t, "./")),
		"a.tar.zst": zstdCompressed(t, tarball(t, "")),
		"a.zip":     zipped(t, zip.Deflate),
	} {
		path := writeTempFile(t, name, data)
		s, err := source.Open(path+"/node1/__cluster_metadata-0/", source.Options{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if err := fstest.TestFS(s.FS, "quorum-state", "00000000000000000000.log"); err != nil || s.Name != "." {
			t.Errorf("%s: Name = %q, TestFS: %v; want a valid directory", name, s.Name, err)
		}

		want := path + "/node1/__cluster_metadata-0/quorum-state"
		if got := s.Path("quorum-state"); got != want {
			t.Errorf("Path = %q, want %q", got, want)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}

		s, err = source.Open(path+"/node1/meta.properties", source.Options{})
		if err != nil {
			t.Fatal(err)
		}

		got, err := fs.ReadFile(s.FS, s.Name)
		if err != nil || s.Name != "meta.properties" || string(got) != content["node1/meta.properties"] {
			t.Errorf("%s: file %s = %q, %v; want the archived meta.properties", name, s.Name, got, err)
		}
		if got := s.Path(s.Name); got != path+"/node1/meta.properties" {
			t.Errorf("Path = %q, want %s/node1/meta.properties", got, path)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}

		_, err = source.Open(path+"/node2", source.Options{})
		if err == nil || !strings.Contains(err.Error(), `does not contain the path "node2"`) {
			t.Errorf("Open(%s/node2): error = %v, want a missing path", name, err)
		}
	}
}

func TestOpenPathErrors(t *testing.T) {
	truncated := writeTempFile(t, "torn.tar.zst", zstdCompressed(t, tarball(t, ""))[:100])
	for path, want := range map[string]string{
		writeTempFile(t, "plain", []byte("hello")) + "/x":            "not a directory",
		writeTempFile(t, "x.gz", gzipped(t, []byte("hello"))) + "/y": "not a directory",
		filepath.Join(t.TempDir(), "none.tar", "node1"):              "no such file",
		"/none/none":         "no such file",
		"none":               "no such file",
		truncated + "/node1": "the archive is truncated",
	} {
		if s, err := source.Open(path, source.Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Open(%s) = %v, %v; want error %q", path, s, err, want)
		}
	}
}

// TestRootIsEntireArchive verifies that Source.Root has all files of an archive, even if
// only a part was opened.
func TestRootIsEntireArchive(t *testing.T) {
	path := writeTempFile(t, "a.tar.zst", zstdCompressed(t, tarball(t, "")))
	whole, err := source.Open(path, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer whole.Close()
	entries, err := fs.ReadDir(whole.FS, ".")
	if err != nil {
		t.Fatal(err)
	}

	inner := entries[0].Name()
	part, err := source.Open(path+"/"+inner, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer part.Close()
	for _, s := range []*source.Source{whole, part} {
		if s.Root == nil {
			t.Fatalf("%s: Root = nil, want the archive", s.DisplayPath)
		}
		if _, err := fs.Stat(s.Root, inner); err != nil {
			t.Errorf("%s: %v", s.DisplayPath, err)
		}
	}

	nonArchives := []string{
		t.TempDir(),
		writeTempFile(t, "x.zst", zstdCompressed(t, []byte("hello"))),
		writeTempFile(t, "x", []byte("hello")),
	}
	for _, name := range nonArchives {
		s, err := source.Open(name, source.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if s.Root != nil {
			t.Errorf("%s: Root is set, want nil outside an archive", name)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}
