// Package archive is the file format of backups, collections and incident bundles: a tar in zstd with a manifest.
//
//	meta.properties                                the files, in the order they were added
//	bootstrap.checkpoint
//	__cluster_metadata-0/00000000000000000000.log
//	…
//	kraftctl-manifest.json                         format, kind, tool, created, files[name size sha256 mode modified], details, digest
//
// The manifest has the SHA-256 of each file, and the digest is that of the manifest, without it. So the digest stands for the content of the
// whole archive: who noted it elsewhere can prove that a file is the original one. Any tar and zstd unpack an archive, and one that was
// packed again is as good as the first.
package archive

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/stage"
)

// ManifestName is the name of the last entry.
const ManifestName = "kraftctl-manifest.json"

// Format is the version of the format this package writes and reads.
const Format = 1

const maxManifest = 64 << 20

// Kind is what an archive is for.
type Kind string

const (
	Backup Kind = "backup" // the metadata of one node
	Bundle Kind = "bundle" // what is needed to look into an incident, of several nodes, without its secrets

	Collection Kind = "collection" // the metadata log of one node as it is, and the inventory of its replicas
)

// Entry is a file in an archive. Of one that was not written yet, only the name and the size are known.
type Entry struct {
	Name     string `json:"name"`
	Size     int64  `json:"size"`
	SHA256   string `json:"sha256,omitempty"`   // of its content, in hexadecimal
	Mode     string `json:"mode,omitempty"`     // the permissions, in octal, such as "0644"
	Modified string `json:"modified,omitempty"` // when it was last written, RFC 3339 in UTC, to the second
}

// Manifest shows what an archive is and holds.
type Manifest struct {
	Format  int             `json:"format"` // the version of the format
	Kind    Kind            `json:"kind"`   // what the archive is for
	Tool    string          `json:"tool"`
	Created string          `json:"created"` // when, RFC 3339 in UTC
	Files   []Entry         `json:"files"`   // all files but the manifest, in the order of the archive
	Details json.RawMessage `json:"details"` // what the kind adds; package backup and package bundle know them
	// Digest is the SHA-256, in hexadecimal, of the manifest with this field empty. It stands for all there is in the archive.
	Digest string `json:"digest"`
}

// encode returns the one form in which a manifest is written.
func (m Manifest) encode() []byte {
	var b bytes.Buffer
	_ = encode.JSON(&b, "  ").Encode(m) // its details are JSON already
	return b.Bytes()
}

func (m Manifest) digest() string {
	m.Digest = ""
	return fmt.Sprintf("%x", sha256.Sum256(m.encode()))
}

// readManifest reads the manifest of an archive. Its digest must fit.
func readManifest(fsys fs.FS, shown string) (*Manifest, error) {
	var m Manifest
	info, err := fs.Stat(fsys, ManifestName)
	if err == nil && info.Size() <= maxManifest {
		var data []byte
		if data, err = fs.ReadFile(fsys, ManifestName); err == nil {
			err = json.Unmarshal(data, &m)
		}
	}
	switch {
	case err != nil || m.Format == 0:
		return nil, fault.New(fault.Usage, "pass a file created by 'kraftctl backup' or 'kraftctl inspect bundle'",
			"%q is not a kraftctl archive (%s is missing or invalid)", shown, ManifestName)
	case m.Format > Format:
		return nil, fault.New(fault.Usage, "upgrade kraftctl",
			"%s: the archive uses format %d, but this version of kraftctl supports only formats up to %d",
			shown, m.Format, Format)
	case m.digest() != m.Digest:
		return nil, changed(shown, "%s does not match its digest", ManifestName)
	}
	return &m, nil
}

// Archive is an open archive that was verified.
type Archive struct {
	Manifest Manifest // what it says of itself
	// Source has its files, the manifest among them.
	*source.Source
}

// Read verifies an archive and opens it; messages will call it shown.
func Read(r io.Reader, shown string, o source.Options) (*Archive, error) {
	src, err := source.Read(r, shown, o)
	if err != nil {
		return nil, err
	}
	return Of(src)
}

// Of verifies the archive that a source is. Closing the archive closes the source, which an error does, too.
func Of(src *source.Source) (*Archive, error) {
	m, err := Verify(src.FS, src.Shown)
	if err != nil {
		return nil, errors.Join(err, src.Close())
	}
	return &Archive{*m, src}, nil
}

// Expect refuses an archive with another digest than the one that somebody has noted, if there is one.
func (a *Archive) Expect(digest string) error {
	if digest == "" || digest == a.Manifest.Digest {
		return nil
	}
	return fault.New(fault.Usage, "check that this is the correct file; 'kraftctl backup ls' shows the digest and "+
		"contents of each archive",
		"%s: the archive has digest %s, but --digest expects %s", a.Shown, a.Manifest.Digest, digest)
}

// Verify checks the files of an archive against its manifest, and that against its digest.
func Verify(fsys fs.FS, shown string) (*Manifest, error) {
	m, err := readManifest(fsys, shown)
	if err != nil {
		return nil, err
	}
	sums := map[string]string{ManifestName: ""}
	for _, e := range m.Files {
		sums[e.Name] = e.SHA256
	}
	err = fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		want, ok := sums[name]
		delete(sums, name)
		if name == ManifestName {
			return nil
		}
		_, got, err := stage.Copy(io.Discard, func() (io.ReadCloser, error) { return fsys.Open(name) })
		if err == nil && (!ok || got != want) {
			return changed(shown, "%s does not match its checksum", name)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if missing := slices.Sorted(maps.Keys(sums)); len(missing) > 0 {
		return nil, changed(shown, "%s is missing", missing[0])
	}
	return m, nil
}

func changed(shown, format string, args ...any) error {
	return fault.New(fault.Usage, "do not use this archive; use an unmodified copy of the file, or another backup",
		"%s: the archive was modified after it was created (%s)", shown, fmt.Sprintf(format, args...))
}

// File is a file to be packed. Of its mode the permissions are kept, of its time the seconds.
type File struct {
	Name string // its path in the archive
	Mode fs.FileMode
	source.Content
}

// Files are the files of an archive that is to be written, in order.
type Files []File

// FS returns them as a file system.
func (files Files) FS() fs.FS {
	content := map[string]source.Content{}
	for _, f := range files {
		content[f.Name] = f.Content
	}
	return source.Files(content)
}

// Entries returns their names and sizes.
func (files Files) Entries() []Entry {
	entries := []Entry{}
	for _, f := range files {
		entries = append(entries, Entry{Name: f.Name, Size: f.Size})
	}
	return entries
}

// Write writes an archive, and returns its manifest, of which details are a part. The same files make the same bytes. What it wrote is to be
// read back: see [Read]. A file that has fewer bytes than its size is a *fs.PathError with io.ErrUnexpectedEOF.
func Write(w io.Writer, kind Kind, tool string, created time.Time, files Files, details any) (m Manifest, err error) {
	m = Manifest{Format: Format, Kind: kind, Tool: tool, Created: created.UTC().Format(time.RFC3339), Files: make([]Entry, len(files))}
	if m.Details, err = json.Marshal(details); err != nil {
		return m, err
	}
	z, _ := zstd.NewWriter(w, zstd.WithEncoderConcurrency(1)) // so that the same files make the same bytes; the option is a valid one
	out := tar.NewWriter(z)
	for i, f := range files {
		if m.Files[i], err = f.pack(out); err != nil {
			return m, err
		}
	}
	m.Digest = m.digest()
	_, err = File{ManifestName, 0o644, source.Bytes(m.encode(), created)}.pack(out)
	return m, errors.Join(err, out.Close(), z.Close())
}

func (f File) pack(out *tar.Writer) (Entry, error) {
	h := &tar.Header{Typeflag: tar.TypeReg, Name: f.Name, Size: f.Size, Mode: int64(f.Mode.Perm()), ModTime: f.Modified.UTC().Truncate(time.Second)}
	e := Entry{Name: f.Name, Mode: fmt.Sprintf("%04o", h.Mode), Modified: h.ModTime.Format(time.RFC3339)}
	err := out.WriteHeader(h)
	if err == nil {
		e.Size, e.SHA256, err = stage.Copy(out, func() (io.ReadCloser, error) { return io.NopCloser(f.Reader()), nil })
	}
	if err == nil && e.Size < f.Size {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return e, &fs.PathError{Op: "pack", Path: f.Name, Err: err}
	}
	return e, nil
}
