package archive_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// This file checks that Read rejects archives that were corrupted or tampered with.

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
			case err == nil:
				t.Errorf("%s at byte %d: digest = %s, want %s or an error", name, i, m.Digest, original.Digest)
			case !namesArchive(err):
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
			_, err := archive.Read(bytes.NewReader(test.data), archiveName, inputfs.Options{TempDir: tempDir})
			checkError(t, err, test.want)
			checkEmptyDir(t, tempDir)
		})
	}
}

func TestReadAcceptsRepackedArchive(t *testing.T) {
	if _, err := readManifest(pack(t, unpackSample(t))); err != nil {
		t.Errorf("reading a repacked archive failed: %v", err)
	}
}

func TestReadRejectsTamperedArchive(t *testing.T) {
	const properties = "meta.properties"
	tests := []struct {
		name string
		edit editor
		want string // a part of the error
	}{
		{
			name: "changed file",
			edit: replaceInFile(properties, "1", "2"),
			want: "meta.properties does not match its checksum",
		},
		{name: "missing file", edit: removeFile(properties), want: "meta.properties is missing"},
		{name: "duplicate file", edit: insertFile(properties), want: "meta.properties does not match its checksum"},
		{name: "path outside the archive", edit: insertFile("../x"), want: "x does not match its checksum"},
		{name: "extra file", edit: appendFile("x"), want: "x does not match its checksum"},
		{name: "missing manifest", edit: removeFile(archive.ManifestName), want: "not a kraftctl archive"},
		{
			name: "malformed manifest",
			edit: replaceInFile(archive.ManifestName, "{", "[{"),
			want: "not a kraftctl archive",
		},
		{
			name: "newer format",
			edit: replaceInFile(archive.ManifestName, `"format": 1`, `"format": 2`),
			want: "format 2",
		},
		{
			name: "changed details",
			edit: replaceInFile(archive.ManifestName, `"nodeId": 1`, `"nodeId": 3`),
			want: "does not match its digest",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			tampered := pack(t, test.edit(unpackSample(t)))
			_, err := readManifest(tampered)
			checkError(t, err, test.want)
		})
	}
}

// An editor changes the unpacked files of an archive. It may modify its argument.
type editor func([]testFile) []testFile

// insertFile returns an editor that inserts the named file after the first one.
func insertFile(name string) editor {
	return func(files []testFile) []testFile {
		return slices.Insert(files, 1, testFile{name: name, data: "y"})
	}
}

// appendFile returns an editor that adds the named file after the manifest.
func appendFile(name string) editor {
	return func(files []testFile) []testFile {
		return append(files, testFile{name: name, data: "y"})
	}
}

// removeFile returns an editor that removes the named file.
func removeFile(name string) editor {
	return func(files []testFile) []testFile {
		return slices.DeleteFunc(files, func(f testFile) bool { return f.name == name })
	}
}

// replaceInFile returns an editor that replaces the first occurrence of from in the named file.
func replaceInFile(name, from, to string) editor {
	return func(files []testFile) []testFile {
		i := slices.IndexFunc(files, func(f testFile) bool { return f.name == name })
		files[i].data = strings.Replace(files[i].data, from, to, 1)
		return files
	}
}

// unpackSample writes an archive of sampleFiles and returns its entries, which end with
// the manifest.
func unpackSample(t *testing.T) []testFile {
	t.Helper()
	decoder, err := zstd.NewReader(bytes.NewReader(writeArchive(t, sampleFiles...)))
	if err != nil {
		t.Fatal(err)
	}
	defer decoder.Close()

	var files []testFile
	r := tar.NewReader(decoder)
	for {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}

		data, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, testFile{name: header.Name, data: string(data)})
	}
}

// pack returns a compressed tar file of files. Unlike [archive.Write], it adds no manifest.
func pack(t *testing.T, files []testFile) []byte {
	t.Helper()
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	for _, f := range files {
		header := &tar.Header{Typeflag: tar.TypeReg, Name: f.name, Mode: 0o644, Size: int64(len(f.data))}
		if err := w.WriteHeader(header); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, f.data); err != nil {
			t.Fatal(err)
		}
	}

	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return compress(t, buf.Bytes())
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
