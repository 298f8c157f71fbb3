package archive_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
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

var created = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

type content struct {
	name string
	data string
}

// write is an archive with some files.
func write(t rapid.TB, files ...content) []byte {
	t.Helper()
	var b bytes.Buffer
	var list archive.Files
	for _, f := range files {
		list = append(list, archive.File{Name: f.name, Mode: 0o644, Content: source.Bytes([]byte(f.data), time.Unix(1700000000, 5))})
	}
	m, err := archive.Write(&b, archive.Backup, "kraftctl test", created, list, map[string]int{"nodeId": 1})
	if err != nil {
		t.Fatal(err)
	}
	if len(m.Files) != len(files) || len(m.Digest) != 64 {
		t.Errorf("manifest %+v", m)
	}
	return b.Bytes()
}

var sample = []content{
	{"meta.properties", "version=1\n"},
	{"__cluster_metadata-0/00000000000000000000.log", strings.Repeat("0123456789", 500)},
	{"__cluster_metadata-0/quorum-state", ""},
}

func TestRoundTrip(t *testing.T) {
	data := write(t, sample...)
	if !bytes.Equal(data, write(t, sample...)) {
		t.Error("the same files make another archive")
	}
	temp := t.TempDir()
	a, err := archive.Read(bytes.NewReader(data), "x.tar.zst", source.Options{TempDir: temp})
	if err != nil {
		t.Fatal(err)
	}
	if a.Manifest.Kind != archive.Backup || a.Manifest.Files[0].Modified != "2023-11-14T22:13:20Z" {
		t.Errorf("%+v", a.Manifest)
	}
	for _, f := range sample {
		r, err := a.FS.Open(f.name)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(r)
		if err != nil || string(got) != f.data || r.Close() != nil {
			t.Errorf("%s: %d bytes, %v", f.name, len(got), err)
		}
		if !slices.ContainsFunc(a.Manifest.Files, func(e archive.Entry) bool { return e.Name == f.name }) {
			t.Errorf("the manifest does not have %s", f.name)
		}
	}
	if a.Expect("") != nil || a.Expect(a.Manifest.Digest) != nil {
		t.Error("does not match its digest is refused")
	}
	expect(t, "another digest", a.Expect(strings.Repeat("0", 64)), "but --digest expects")
	if err := fstest.TestFS(a.FS, archive.ManifestName, sample[1].name); err != nil {
		t.Error(err)
	}
	if err := a.Close(); err != nil {
		t.Error(err)
	}
	if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
		t.Errorf("it leaves %v behind, %v", left, err)
	}
}

// verify is the manifest of an archive.
func verify(data []byte) (archive.Manifest, error) {
	a, err := archive.Read(bytes.NewReader(data), "x.tar.zst", source.Options{MaxUnpacked: 1 << 20})
	if err != nil {
		return archive.Manifest{}, err
	}
	return a.Manifest, a.Close()
}

// TestAnyFiles: whatever is written is read.
func TestAnyFiles(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names := rapid.SliceOfNDistinct(rapid.StringMatching(`[a-zé_-]{1,60}(/[a-z0-9.]{0,60}[a-z]){0,3}`), 0, 8, rapid.ID).Draw(t, "names")
		var files []content
		for i, name := range names {
			name += fmt.Sprintf(".%d", i) // so that no file has the name of another's directory
			files = append(files, content{name, rapid.StringN(0, 2000, 4000).Draw(t, "data")})
		}
		m, err := verify(write(t, files...))
		if err != nil {
			t.Fatal(err)
		}
		for i, f := range files {
			if m.Files[i].Name != f.name || m.Files[i].Size != int64(len(f.data)) {
				t.Errorf("%+v, want %s", m.Files[i], f.name)
			}
		}
	})
}

// TestAnyByte: whichever byte of an archive is changed, removed or added, it is refused, or has the same content.
func TestAnyByte(t *testing.T) {
	data := write(t, sample...)
	whole, err := verify(data)
	if err != nil {
		t.Fatal(err)
	}
	same := 0
	check := func(what string, at int, changed []byte) {
		switch m, err := verify(changed); {
		case err == nil && m.Digest == whole.Digest:
			same++
		case err == nil || !namesArchive(err):
			t.Errorf("%s at %d: %v", what, at, err)
		}
	}
	for i := range data {
		flipped := bytes.Clone(data)
		flipped[i] ^= 1 << (i % 8)
		check("a bit flipped", i, flipped)
		check("a byte removed", i, append(bytes.Clone(data[:i]), data[i+1:]...))
		check("a byte added", i, append(append(bytes.Clone(data[:i]), 0), data[i:]...))
		check("cut off", i, data[:i])
	}
	if same > len(data)/20 {
		t.Errorf("%d changes in %d bytes are not seen", same, len(data))
	}
}

// rewrite unpacks an archive, lets change be made to its tar, and packs it again.
func rewrite(t *testing.T, change func(h *tar.Header, data []byte, w *tar.Writer) []byte, after func(w *tar.Writer)) []byte {
	t.Helper()
	z, err := zstd.NewReader(bytes.NewReader(write(t, sample...)))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for r := tar.NewReader(z); ; {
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
		if data = change(h, data, w); data == nil {
			continue
		}
		put(t, w, h, string(data))
	}
	after(w)
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return zipped(t, b.Bytes())
}

func put(t *testing.T, w *tar.Writer, h *tar.Header, data string) {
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

func zipped(t *testing.T, data []byte) []byte {
	t.Helper()
	z, err := zstd.NewWriter(nil, zstd.WithWindowSize(1<<20))
	if err != nil {
		t.Fatal(err)
	}
	return z.EncodeAll(data, nil)
}

func TestTampered(t *testing.T) {
	keep := func(_ *tar.Header, data []byte, _ *tar.Writer) []byte { return data }
	none := func(*tar.Writer) {}
	if _, err := verify(rewrite(t, keep, none)); err != nil {
		t.Errorf("packed by another program: %v", err)
	}
	file := func(name string) *tar.Header { return &tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o644} }
	add := func(h *tar.Header, data string) func(*tar.Header, []byte, *tar.Writer) []byte {
		return func(at *tar.Header, old []byte, w *tar.Writer) []byte {
			if at.Name == sample[1].name {
				put(t, w, h, data)
			}
			return old
		}
	}
	only := func(name string, do func(h *tar.Header, data []byte) []byte) func(*tar.Header, []byte, *tar.Writer) []byte {
		return func(h *tar.Header, data []byte, _ *tar.Writer) []byte {
			if h.Name == name {
				return do(h, data)
			}
			return data
		}
	}
	edit := func(from, to string) func(*tar.Header, []byte) []byte {
		return func(_ *tar.Header, data []byte) []byte { return bytes.Replace(data, []byte(from), []byte(to), 1) }
	}
	meta := sample[0].name
	for name, c := range map[string]struct {
		change func(*tar.Header, []byte, *tar.Writer) []byte
		after  func(*tar.Writer)
		words  string
	}{
		"content": {only(meta, edit("1", "2")), none, "meta.properties does not match its checksum"},
		"missing": {only(meta, func(*tar.Header, []byte) []byte { return nil }), none, "meta.properties is missing"},
		"twice":   {add(file(meta), "y"), none, "meta.properties does not match its checksum"},
		"dots":    {add(file("../x"), "y"), none, "invalid path"},
		"more":    {keep, func(w *tar.Writer) { put(t, w, file("x"), "y") }, "x does not match its checksum"},
		"foreign": {only(archive.ManifestName, func(*tar.Header, []byte) []byte { return nil }), none, "not a kraftctl archive"},
		"a list":  {only(archive.ManifestName, edit("{", "[{")), none, "not a kraftctl archive"},
		"newer":   {only(archive.ManifestName, edit(`"format": 1`, `"format": 2`)), none, "format 2"},
		"details": {only(archive.ManifestName, edit(`"nodeId": 1`, `"nodeId": 3`)), none, "does not match its digest"},
	} {
		_, err := verify(rewrite(t, c.change, c.after))
		expect(t, name, err, c.words)
	}
}

func expect(t *testing.T, name string, err error, words string) {
	t.Helper()
	if err == nil || !namesArchive(err) || !strings.Contains(err.Error(), words) {
		t.Errorf("%s: %v, want %q", name, err, words)
	}
}

func TestUnusable(t *testing.T) {
	data := write(t, sample...)
	flipped := bytes.Clone(data)
	flipped[len(flipped)/2] ^= 1
	for name, c := range map[string]struct {
		data  []byte
		words string
	}{
		"empty":   {nil, "not a kraftctl archive"},
		"text":    {[]byte("hello world"), "not a kraftctl archive"},
		"no tar":  {zipped(t, bytes.Repeat([]byte("hello"), 500)), "not a kraftctl archive"},
		"cut":     {data[:len(data)-100], "the archive is truncated"},
		"flipped": {flipped, "corrupt"},
	} {
		temp := t.TempDir()
		_, err := archive.Read(bytes.NewReader(c.data), "x.tar.zst", source.Options{TempDir: temp})
		expect(t, name, err, c.words)
		if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
			t.Errorf("%s: it leaves %v behind, %v", name, left, err)
		}
	}
	broken := errors.New("the disk is gone")
	if _, err := archive.Read(io.MultiReader(bytes.NewReader(data[:200]), iotest.ErrReader(broken)), "x", source.Options{}); !errors.Is(err, broken) {
		t.Errorf("an error of reading: %v", err)
	}
}

func TestWriteRefuses(t *testing.T) {
	closed := source.NewSpool(t.TempDir())
	if err := closed.Close(); err != nil {
		t.Fatal(err)
	}
	for want, data := range map[error]io.ReaderAt{io.ErrUnexpectedEOF: strings.NewReader("1234"), os.ErrClosed: closed} {
		files := archive.Files{{Name: "a", Content: source.Content{R: data, Size: 5}}}
		if _, err := archive.Write(io.Discard, archive.Backup, "", created, files, nil); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
}

// namesArchive reports whether the message of err begins with the name of the test archive.
func namesArchive(err error) bool {
	return strings.HasPrefix(err.Error(), "x.tar.zst: ") || strings.HasPrefix(err.Error(), `"x.tar.zst" is `)
}
