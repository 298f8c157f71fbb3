package archive

import (
	"archive/tar"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/stage"
)

// File is a file to be written to an archive. The archive stores only the permission bits
// of the mode, and truncates the modification time to seconds.
type File struct {
	Name string // slash-separated path in the archive
	Mode fs.FileMode
	inputfs.Content
}

// Files lists the files to be written to an archive, in archive order.
type Files []File

// FS returns a read-only file system that contains the files.
func (files Files) FS() fs.FS {
	contents := map[string]inputfs.Content{}
	for _, file := range files {
		contents[file.Name] = file.Content
	}
	return inputfs.Files(contents)
}

// Entries returns the name and size of each file. The result is never nil.
func (files Files) Entries() []Entry {
	entries := []Entry{}
	for _, file := range files {
		entries = append(entries, Entry{Name: file.Name, Size: file.Size})
	}
	return entries
}

// Write writes an archive of files to w and returns its manifest. The arguments kind, tool
// and created become the [Manifest] fields of the same names, and details is stored there
// as JSON. The same arguments always produce the same bytes. Callers should verify the
// stored result with [Read].
//
// If a file is shorter than its declared size, the error is an [*fs.PathError] that wraps
// [io.ErrUnexpectedEOF].
func Write(w io.Writer, kind Kind, tool string, created time.Time, files Files, details any) (Manifest, error) {
	manifest := Manifest{
		Format:  Format,
		Kind:    kind,
		Tool:    tool,
		Created: created.UTC().Format(time.RFC3339),
		Files:   make([]Entry, len(files)),
	}
	encodedDetails, err := json.Marshal(details)
	if err != nil {
		return manifest, err
	}
	manifest.Details = encodedDetails

	// Compressing without concurrency keeps the output deterministic.
	// Every reader allocates the window. The default of 8 MiB would hardly compress better.
	// The default level takes almost twice as long, and a metadata log ends up about the same size.
	const windowSize = 512 << 10
	compressor, err := zstd.NewWriter(w,
		zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(windowSize), zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return manifest, err
	}
	tarWriter := tar.NewWriter(compressor)
	for i, file := range files {
		manifest.Files[i], err = writeFile(tarWriter, file)
		if err != nil {
			return manifest, err
		}
	}

	// The manifest is written last because it contains the checksums of the other files.
	manifest.Digest = manifest.computeDigest()
	manifestFile := File{Name: ManifestName, Mode: 0o644, Content: inputfs.Bytes(manifest.encode(), created)}
	_, err = writeFile(tarWriter, manifestFile)
	return manifest, errors.Join(err, tarWriter.Close(), compressor.Close())
}

// writeFile appends file to w and returns its manifest entry. Every error is an
// [*fs.PathError].
func writeFile(w *tar.Writer, file File) (Entry, error) {
	header := &tar.Header{
		Typeflag: tar.TypeReg,
		Name:     file.Name,
		Size:     file.Size,
		Mode:     int64(file.Mode.Perm()),
		ModTime:  file.Modified.UTC().Truncate(time.Second),
	}
	size, checksum, err := writeContent(w, header, file.Content)
	if err != nil {
		return Entry{}, &fs.PathError{Op: "pack", Path: file.Name, Err: err}
	}

	return Entry{
		Name:     file.Name,
		Size:     size,
		SHA256:   checksum,
		Mode:     fmt.Sprintf("%04o", header.Mode),
		Modified: header.ModTime.Format(time.RFC3339),
	}, nil
}

// writeContent writes header and content to w. It returns the number of bytes of content
// that it wrote, and their hexadecimal SHA-256 checksum.
func writeContent(w *tar.Writer, header *tar.Header, content inputfs.Content) (size int64, checksum string, err error) {
	if err := w.WriteHeader(header); err != nil {
		return 0, "", err
	}

	open := func() (io.ReadCloser, error) { return io.NopCloser(content.Reader()), nil }
	size, checksum, err = stage.Copy(w, open)
	if err == nil && size < content.Size {
		err = io.ErrUnexpectedEOF
	}
	return size, checksum, err
}
