// Package archive is the file format of backups and incident bundles: a tar in zstd with a manifest.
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
	"encoding/hex"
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

// Find returns the file with a name, and whether there is one.
func (m *Manifest) Find(name string) (Entry, bool) {
	for _, e := range m.Files {
		if e.Name == name {
			return e, true
		}
	}
	return Entry{}, false
}

// encode returns the one form in which a manifest is written.
func (m Manifest) encode() []byte {
	var b bytes.Buffer
	_ = encode.JSON(&b, "  ").Encode(m) // its details are JSON already
	return b.Bytes()
}

func (m Manifest) digest() string {
	m.Digest = ""
	sum := sha256.Sum256(m.encode())
	return hex.EncodeToString(sum[:])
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
		return nil, fault.New(fault.Usage, "give a file that kraftctl backup or kraftctl inspect bundle wrote", "%s: this is not a kraftctl archive: it has no valid %s", shown, ManifestName)
	case m.Format > Format:
		return nil, fault.New(fault.Usage, "use a newer kraftctl", "%s: the archive has format %d, and this kraftctl knows formats up to %d", shown, m.Format, Format)
	case m.digest() != m.Digest:
		return nil, changed(shown, "%s does not fit its own digest", ManifestName)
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
			return changed(shown, "%s is not the file that was packed", name)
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
	return fault.New(fault.Usage, "do not use it; take another copy", shown+": the archive was changed after it was written: "+format, args...)
}

// Writer writes an archive. The same calls write the same bytes. What it wrote is to be read back: see [Read].
type Writer struct {
	zstd     *zstd.Encoder
	tar      *tar.Writer
	manifest Manifest
}

// NewWriter begins an archive of m's kind; m also names the tool and the time.
func NewWriter(w io.Writer, m Manifest) *Writer {
	z, _ := zstd.NewWriter(w, zstd.WithEncoderConcurrency(1)) // so that the same files make the same bytes; the option is a valid one
	m.Format, m.Files, m.Digest, m.Details = Format, []Entry{}, "", nil
	return &Writer{zstd: z, tar: tar.NewWriter(z), manifest: m}
}

// Add adds a file with the bytes of r, which must be size many. Of the mode the permissions are kept, of the time the seconds.
// After an error the archive is of no use.
func (w *Writer) Add(name string, mode fs.FileMode, modified time.Time, size int64, r io.Reader) error {
	h := &tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: int64(mode.Perm()), ModTime: modified.UTC().Truncate(time.Second)}
	sum := sha256.New()
	err := w.tar.WriteHeader(h)
	if err == nil {
		var n int64
		if n, err = io.Copy(io.MultiWriter(w.tar, sum), r); err == nil && n < size {
			err = io.ErrUnexpectedEOF
		}
	}
	if err != nil {
		return fmt.Errorf("archive: %s: %w", name, err)
	}
	w.manifest.Files = append(w.manifest.Files, Entry{name, size, hex.EncodeToString(sum.Sum(nil)), fmt.Sprintf("%04o", h.Mode), h.ModTime.Format(time.RFC3339)})
	return nil
}

// Close ends the archive with its manifest, of which details are a part, and returns it. It does not close what is written to.
func (w *Writer) Close(details any) (Manifest, error) {
	m := w.manifest
	created, err := time.Parse(time.RFC3339, m.Created)
	if err != nil {
		return m, fmt.Errorf("archive: created: %w", err)
	}
	if m.Details, err = json.Marshal(details); err != nil {
		return m, err
	}
	m.Digest = m.digest()
	data := m.encode()
	err = w.Add(ManifestName, 0o644, created, int64(len(data)), bytes.NewReader(data))
	return m, errors.Join(err, w.tar.Close(), w.zstd.Close())
}
