package inputfs_test

// The archives in these tests come from GNU tar 1.34, bsdtar 3.8.9 writing to a pipe, pzstd 1.5.4 and
// Zip 3.0. Each has the file data/a.txt and its hard link data/b.txt.

import (
	"archive/tar"
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/inputfs"
)

func TestArchivesOfCommonTools(t *testing.T) {
	for _, name := range []string{
		"data.tar.xz", "data.tar.bz2", "pzstd.tar.zst", "v7.tar", "label.tar", "parent.tar",
		"bsdtar-gzip", "bsdtar-zstd", "bsdtar-xz", "bsdtar-bzip2",
	} {
		t.Run(name, func(t *testing.T) {
			s := openSource(t, filepath.Join("testdata", name), inputfs.Options{})
			for _, file := range []string{"data/a.txt", "data/b.txt"} {
				if got, err := fs.ReadFile(s.FS, file); err != nil || string(got) != "hello\n" {
					t.Errorf("ReadFile(%s) = %q, %v; want hello", file, got, err)
				}
			}
		})
	}
}

// bsdtar's padding can be shorter than the header of a stream.
func TestPaddingOfAnyLength(t *testing.T) {
	const blockSize = 512
	for _, compress := range []func(*testing.T, []byte) []byte{gzipped, zstdCompressed} {
		var content []byte
		for i := range 2 * blockSize {
			content = append(content, byte(i*i>>3))
			data := compress(t, content)
			data = append(data, make([]byte, -len(data)&(blockSize-1))...)
			s := openSource(t, "-", inputfs.Options{Stdin: bytes.NewReader(data)})
			checkSingleFile(t, s, "stdin", string(content))
		}
	}
}

func TestUnreadableArchivesNameTheCause(t *testing.T) {
	read := func(name string) []byte {
		data, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	damagedMember := gzipped(t, []byte("second"))
	damagedMember[0] = 0

	for wantErr, data := range map[string][]byte{
		"the zip archive is encrypted": read("encrypted.zip"),
		"cannot read the 7z format":    []byte("7z\xbc\xaf\x27\x1c\x00\x04"),
		"the archive is truncated":     read("data.tar.xz")[:100],
		"the archive is corrupt":       slices.Concat(gzipped(t, []byte("first")), damagedMember, make([]byte, 100)),
	} {
		checkOpenFails(t, writeTempFile(t, "input", data), inputfs.Options{}, wantErr)
	}
}

func TestHardLinksCountTowardTheLimit(t *testing.T) {
	checkOpenFails(t, "testdata/v7.tar", inputfs.Options{MaxUnpacked: 1}, "exceeds the limit")
}

func TestHardLinkWithoutTargetDoesNotDisappear(t *testing.T) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	if err := w.WriteHeader(&tar.Header{Typeflag: tar.TypeLink, Name: "b.log", Linkname: "a.log"}); err != nil {
		t.Fatal(err)
	}
	checkClose(t, w)

	s := openSource(t, writeTempFile(t, "a.tar", archive.Bytes()), inputfs.Options{})
	if _, err := fs.Stat(s.FS, "b.log"); err != nil {
		t.Errorf("Stat(b.log) = %v, want the link", err)
	}
	if _, err := fs.ReadFile(s.FS, "b.log"); err == nil {
		t.Error("ReadFile(b.log) succeeded, want an error")
	}
}
