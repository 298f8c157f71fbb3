package archive_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/iotest"
	"time"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// archiveName is the name by which errors refer to a test archive.
const archiveName = "x.tar.zst"

// created is the creation time of the test archives.
var created = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// modified is the modification time of every file in the test archives.
var modified = time.Date(2023, 11, 14, 22, 13, 20, 5, time.UTC)

// testFile is the name and the content of a file in a test archive.
type testFile struct {
	name string
	data string
}

// writeArchive returns a backup archive that contains files.
func writeArchive(t rapid.TB, files ...testFile) []byte {
	t.Helper()
	var buf bytes.Buffer
	var list archive.Files
	for _, f := range files {
		content := inputfs.Bytes([]byte(f.data), modified)
		list = append(list, archive.File{Name: f.name, Mode: 0o644, Content: content})
	}

	m, err := archive.Write(&buf, archive.Backup, "kraftctl test", created, list, map[string]int{"nodeId": 1})
	if err != nil {
		t.Fatal(err)
	}
	if len(m.Files) != len(files) {
		t.Errorf("number of files in the manifest = %d, want %d", len(m.Files), len(files))
	}
	if len(m.Digest) != hex.EncodedLen(sha256.Size) {
		t.Errorf("digest = %q, want a hexadecimal SHA-256 digest", m.Digest)
	}
	return buf.Bytes()
}

// sampleFiles is the content of most test archives. It includes an empty file.
var sampleFiles = []testFile{
	{name: "meta.properties", data: "version=1\n"},
	{name: "__cluster_metadata-0/00000000000000000000.log", data: strings.Repeat("0123456789", 500)},
	{name: "__cluster_metadata-0/quorum-state"},
}

// readManifest verifies the archive in data and returns its manifest.
func readManifest(data []byte) (archive.Manifest, error) {
	a, err := archive.Read(bytes.NewReader(data), archiveName, inputfs.Options{MaxUnpacked: 1 << 20})
	if err != nil {
		return archive.Manifest{}, err
	}
	return a.Manifest, a.Close()
}

// checkError checks that err names the test archive and contains want.
func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil {
		t.Fatalf("got no error, want one that contains %q", want)
	}
	if !namesArchive(err) {
		t.Errorf("error = %q, want it to begin with the name of the archive", err)
	}
	if !strings.Contains(err.Error(), want) {
		t.Errorf("error = %q, want it to contain %q", err, want)
	}
}

// namesArchive reports whether the message of err begins with archiveName.
func namesArchive(err error) bool {
	message := err.Error()
	return strings.HasPrefix(message, archiveName+": ") || strings.HasPrefix(message, `"`+archiveName+`" is `)
}

// checkEmptyDir checks that no temporary files remain in dir.
func checkEmptyDir(t *testing.T, dir string) {
	t.Helper()
	leftovers, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if len(leftovers) > 0 {
		t.Errorf("the temporary directory has %v, want no files", leftovers)
	}
}

func TestWriteIsDeterministic(t *testing.T) {
	first := writeArchive(t, sampleFiles...)
	second := writeArchive(t, sampleFiles...)
	if !bytes.Equal(first, second) {
		t.Errorf("archives of the same files differ (%d and %d bytes), want identical bytes", len(first), len(second))
	}
}

func TestReadReturnsWrittenFiles(t *testing.T) {
	data := writeArchive(t, sampleFiles...)
	tempDir := t.TempDir()
	a, err := archive.Read(bytes.NewReader(data), archiveName, inputfs.Options{TempDir: tempDir})
	if err != nil {
		t.Fatal(err)
	}
	if a.Manifest.Kind != archive.Backup {
		t.Errorf("kind = %v, want %v", a.Manifest.Kind, archive.Backup)
	}
	const wantModified = "2023-11-14T22:13:20Z"
	if got := a.Manifest.Files[0].Modified; got != wantModified {
		t.Errorf("modification time = %s, want %s", got, wantModified)
	}

	for _, f := range sampleFiles {
		got, err := readAndClose(a.FS, f.name)
		if err != nil {
			t.Errorf("reading %s: %v", f.name, err)
		}
		if string(got) != f.data {
			t.Errorf("content of %s = %q, want %q", f.name, got, f.data)
		}
		if !slices.ContainsFunc(a.Manifest.Files, func(e archive.Entry) bool { return e.Name == f.name }) {
			t.Errorf("the manifest does not have %s", f.name)
		}
	}

	if err := fstest.TestFS(a.FS, archive.ManifestName, sampleFiles[1].name); err != nil {
		t.Error(err)
	}

	if err := a.Close(); err != nil {
		t.Error(err)
	}
	checkEmptyDir(t, tempDir)
}

// readAndClose is like [fs.ReadFile], but also returns the error of closing the file.
func readAndClose(fsys fs.FS, name string) ([]byte, error) {
	file, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(file)
	return data, errors.Join(err, file.Close())
}

func TestCheckDigest(t *testing.T) {
	a, err := archive.Read(bytes.NewReader(writeArchive(t, sampleFiles...)), archiveName, inputfs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()

	if err := a.CheckDigest(""); err != nil {
		t.Errorf("CheckDigest without a digest = %v, want nil", err)
	}
	if err := a.CheckDigest(a.Manifest.Digest); err != nil {
		t.Errorf("CheckDigest with the matching digest = %v, want nil", err)
	}
	checkError(t, a.CheckDigest(strings.Repeat("0", 64)), "but --digest expects")
}

// TestRoundTripOfArbitraryFiles checks that any set of files can be written and read
// back.
func TestRoundTripOfArbitraryFiles(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		validPath := rapid.StringMatching(`[a-zé_-]{1,60}(/[a-z0-9.]{0,60}[a-z]){0,3}`)
		names := rapid.SliceOfNDistinct(validPath, 0, 8, rapid.ID).Draw(t, "names")
		var files []testFile
		for i, name := range names {
			// The suffix prevents a file from having the name of another file's directory.
			files = append(files, testFile{
				name: fmt.Sprintf("%s.%d", name, i),
				data: rapid.StringN(0, 2000, 4000).Draw(t, "data"),
			})
		}

		m, err := readManifest(writeArchive(t, files...))
		if err != nil {
			t.Fatal(err)
		}
		for i, f := range files {
			if m.Files[i].Name != f.name {
				t.Errorf("name of entry %d = %q, want %q", i, m.Files[i].Name, f.name)
			}
			if m.Files[i].Size != int64(len(f.data)) {
				t.Errorf("size of entry %d = %d, want %d", i, m.Files[i].Size, len(f.data))
			}
		}
	})
}

func TestReadReturnsReaderError(t *testing.T) {
	data := writeArchive(t, sampleFiles...)
	readErr := errors.New("the disk is gone")
	r := io.MultiReader(bytes.NewReader(data[:len(data)/2]), iotest.ErrReader(readErr))

	if _, err := archive.Read(r, archiveName, inputfs.Options{}); !errors.Is(err, readErr) {
		t.Errorf("Read error = %v, want %v", err, readErr)
	}
}

func TestWriteFailsOnUnreadableFile(t *testing.T) {
	closed := inputfs.NewSpool(t.TempDir())
	if err := closed.Close(); err != nil {
		t.Fatal(err)
	}

	const declaredSize = 5
	tests := []struct {
		name    string
		content io.ReaderAt
		want    error
	}{
		{name: "shorter than its size", content: strings.NewReader("1234"), want: io.ErrUnexpectedEOF},
		{name: "closed", content: closed, want: os.ErrClosed},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := archive.Files{{Name: "a", Content: inputfs.Content{R: test.content, Size: declaredSize}}}
			_, err := archive.Write(io.Discard, archive.Backup, "", created, files, nil)
			if !errors.Is(err, test.want) {
				t.Errorf("Write error = %v, want %v", err, test.want)
			}
		})
	}
}

func TestReadRejectsUnknownKind(t *testing.T) {
	var buf bytes.Buffer
	if _, err := archive.Write(&buf, "sample", "kraftctl test", created, nil, nil); err != nil {
		t.Fatal(err)
	}

	_, err := archive.Read(&buf, "sample.tar.zst", inputfs.Options{TempDir: t.TempDir()})

	const want = `unknown kind "sample"`
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Read error = %v, want one that contains %q", err, want)
	}
}
