package archive_test

import (
	"archive/tar"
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

	"github.com/klauspost/compress/zstd"
	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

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
		content := source.Bytes([]byte(f.data), modified)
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

var sampleFiles = []testFile{
	{name: "meta.properties", data: "version=1\n"},
	{name: "__cluster_metadata-0/00000000000000000000.log", data: strings.Repeat("0123456789", 500)},
	{name: "__cluster_metadata-0/quorum-state"},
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
	a, err := archive.Read(bytes.NewReader(data), "x.tar.zst", source.Options{TempDir: tempDir})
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
	a, err := archive.Read(bytes.NewReader(writeArchive(t, sampleFiles...)), "x.tar.zst", source.Options{})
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

// readManifest verifies the archive in data and returns its manifest.
func readManifest(data []byte) (archive.Manifest, error) {
	a, err := archive.Read(bytes.NewReader(data), "x.tar.zst", source.Options{MaxUnpacked: 1 << 20})
	if err != nil {
		return archive.Manifest{}, err
	}
	return a.Manifest, a.Close()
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
			name += fmt.Sprintf(".%d", i)
			files = append(files, testFile{name: name, data: rapid.StringN(0, 2000, 4000).Draw(t, "data")})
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

// TestEveryCorruptedByteIsDetected corrupts an archive at every position. The result must
// either be rejected or have the original content.
func TestEveryCorruptedByteIsDetected(t *testing.T) {
	data := writeArchive(t, sampleFiles...)
	original, err := readManifest(data)
	if err != nil {
		t.Fatal(err)
	}

	harmless := 0
	for i := range data {
		flipped := bytes.Clone(data)
		flipped[i] ^= 1 << (i % 8) // a different bit in each byte
		corruptions := map[string][]byte{
			"a bit flipped":  flipped,
			"a byte removed": slices.Concat(data[:i], data[i+1:]),
			"a byte added":   slices.Concat(data[:i], []byte{0}, data[i:]),
			"cut off":        data[:i],
		}

		for name, corrupted := range corruptions {
			m, err := readManifest(corrupted)
			switch {
			case err == nil && m.Digest == original.Digest:
				harmless++
			case err == nil || !namesArchive(err):
				t.Errorf("%s at byte %d: error = %v, want an error that names the archive", name, i, err)
			}
		}
	}

	// A few changes do not affect the unpacked content, but they must be rare.
	maxHarmless := len(data) / 20 // 5 % of the archive's size
	if harmless > maxHarmless {
		t.Errorf("%d changes to %d bytes were accepted, want at most %d", harmless, len(data), maxHarmless)
	}
}

// An entryEditor returns the new content of an archive entry, or nil to remove the entry.
// It may write additional entries to w.
type entryEditor func(h *tar.Header, data []byte, w *tar.Writer) []byte

// repack unpacks the sample archive, passes each entry through change, and packs the result.
// If after is not nil, it is called last and may append entries.
func repack(t *testing.T, change entryEditor, after func(w *tar.Writer)) []byte {
	t.Helper()
	codec, err := zstd.NewReader(bytes.NewReader(writeArchive(t, sampleFiles...)))
	if err != nil {
		t.Fatal(err)
	}
	defer codec.Close()

	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	r := tar.NewReader(codec)
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}

		data, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		edited := change(h, data, w)
		if edited != nil {
			writeEntry(t, w, h, string(edited))
		}
	}

	if after != nil {
		after(w)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return compress(t, buf.Bytes())
}

// writeEntry appends a file with the given header and content to w.
func writeEntry(t *testing.T, w *tar.Writer, h *tar.Header, data string) {
	t.Helper()
	if h.Typeflag == tar.TypeReg {
		h.Size = int64(len(data))
	}
	if err := w.WriteHeader(h); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(w, data); err != nil {
		t.Fatal(err)
	}
}

// compress returns data compressed with zstd.
func compress(t *testing.T, data []byte) []byte {
	t.Helper()
	codec, err := zstd.NewWriter(nil, zstd.WithWindowSize(1<<20))
	if err != nil {
		t.Fatal(err)
	}
	return codec.EncodeAll(data, nil)
}

// keepEntry is an entryEditor that changes nothing.
func keepEntry(_ *tar.Header, data []byte, _ *tar.Writer) []byte { return data }

func fileHeader(name string) *tar.Header {
	return &tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o644}
}

// insertEntry returns an editor that inserts the named file before the second sample file.
func insertEntry(t *testing.T, name string) entryEditor {
	return func(h *tar.Header, data []byte, w *tar.Writer) []byte {
		if h.Name == sampleFiles[1].name {
			writeEntry(t, w, fileHeader(name), "y")
		}
		return data
	}
}

// removeEntry returns an editor that removes the named file.
func removeEntry(name string) entryEditor {
	return func(h *tar.Header, data []byte, _ *tar.Writer) []byte {
		if h.Name == name {
			return nil
		}
		return data
	}
}

// replaceInEntry returns an editor that replaces the first occurrence of from in the named file.
func replaceInEntry(name, from, to string) entryEditor {
	return func(h *tar.Header, data []byte, _ *tar.Writer) []byte {
		if h.Name == name {
			return bytes.Replace(data, []byte(from), []byte(to), 1)
		}
		return data
	}
}

func TestReadAcceptsRepackedArchive(t *testing.T) {
	if _, err := readManifest(repack(t, keepEntry, nil)); err != nil {
		t.Errorf("reading a repacked archive failed: %v", err)
	}
}

func TestReadRejectsTamperedArchive(t *testing.T) {
	const properties = "meta.properties"
	tests := []struct {
		name   string
		change entryEditor
		after  func(*tar.Writer)
		want   string
	}{
		{
			name:   "changed file",
			change: replaceInEntry(properties, "1", "2"),
			want:   "meta.properties does not match its checksum",
		},
		{name: "missing file", change: removeEntry(properties), want: "meta.properties is missing"},
		{
			name:   "duplicate file",
			change: insertEntry(t, properties),
			want:   "meta.properties does not match its checksum",
		},
		{name: "path outside the archive", change: insertEntry(t, "../x"), want: "invalid path"},
		{
			name:   "extra file",
			change: keepEntry,
			after:  func(w *tar.Writer) { writeEntry(t, w, fileHeader("x"), "y") },
			want:   "x does not match its checksum",
		},
		{
			name:   "missing manifest",
			change: removeEntry(archive.ManifestName),
			want:   "not a kraftctl archive",
		},
		{
			name:   "malformed manifest",
			change: replaceInEntry(archive.ManifestName, "{", "[{"),
			want:   "not a kraftctl archive",
		},
		{
			name:   "newer format",
			change: replaceInEntry(archive.ManifestName, `"format": 1`, `"format": 2`),
			want:   "format 2",
		},
		{
			name:   "changed details",
			change: replaceInEntry(archive.ManifestName, `"nodeId": 1`, `"nodeId": 3`),
			want:   "does not match its digest",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := readManifest(repack(t, test.change, test.after))
			checkError(t, err, test.want)
		})
	}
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

// TestReadRejectsInvalidInput also checks that a failed Read removes its temporary files.
func TestReadRejectsInvalidInput(t *testing.T) {
	data := writeArchive(t, sampleFiles...)
	flipped := bytes.Clone(data)
	flipped[len(flipped)/2] ^= 1
	tests := map[string]struct {
		data []byte
		want string
	}{
		"empty": {want: "not a kraftctl archive"},
		"text":  {data: []byte("hello world"), want: "not a kraftctl archive"},
		"no tar": {
			data: compress(t, bytes.Repeat([]byte("hello"), 500)),
			want: "not a kraftctl archive",
		},
		"truncated":   {data: data[:len(data)-100], want: "the archive is truncated"},
		"flipped bit": {data: flipped, want: "corrupt"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			tempDir := t.TempDir()
			_, err := archive.Read(bytes.NewReader(test.data), "x.tar.zst", source.Options{TempDir: tempDir})
			checkError(t, err, test.want)
			checkEmptyDir(t, tempDir)
		})
	}
}

func TestReadReturnsReaderError(t *testing.T) {
	data := writeArchive(t, sampleFiles...)
	readErr := errors.New("the disk is gone")
	r := io.MultiReader(bytes.NewReader(data[:200]), iotest.ErrReader(readErr))

	if _, err := archive.Read(r, "x", source.Options{}); !errors.Is(err, readErr) {
		t.Errorf("Read error = %v, want %v", err, readErr)
	}
}

func TestWriteFailsOnUnreadableFile(t *testing.T) {
	closed := source.NewSpool(t.TempDir())
	if err := closed.Close(); err != nil {
		t.Fatal(err)
	}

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
			files := archive.Files{{Name: "a", Content: source.Content{R: test.content, Size: 5}}}
			_, err := archive.Write(io.Discard, archive.Backup, "", created, files, nil)
			if !errors.Is(err, test.want) {
				t.Errorf("Write error = %v, want %v", err, test.want)
			}
		})
	}
}

// namesArchive reports whether the message of err begins with the name of the test archive.
func namesArchive(err error) bool {
	return strings.HasPrefix(err.Error(), "x.tar.zst: ") || strings.HasPrefix(err.Error(), `"x.tar.zst" is `)
}
