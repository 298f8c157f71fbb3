package archive

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// ManifestName is the file name of the manifest, which is the last entry of an archive.
const ManifestName = "kraftctl-manifest.json"

// FactsName is the name of the entry that describes the disks of a node. A backup has this
// entry if it was created from those disks. Package collect defines the content.
const FactsName = "kraftctl-facts.json"

// Format is the version of the archive format that this package writes, and the highest
// version that it reads.
const Format = 1

// maxManifestSize is the size in bytes of the largest manifest that is read into memory.
const maxManifestSize = 64 << 20

// manifestLimit bounds the content of a manifest. Its details can describe each file again.
var manifestLimit = &encode.Limit{Items: 500_000, Parts: map[string]*encode.Limit{
	"files": {Items: 200_000, OfStructs: true},
}}

// Kind identifies the purpose of an archive.
type Kind string

const (
	// Backup is an archive of the metadata log of one node, and of the facts about its disks.
	Backup Kind = "backup"
	// Collection is what earlier builds called a backup with the facts about a node's disks.
	// Such archives are read, but no longer written.
	Collection Kind = "collection"
)

// Entry describes a file in an archive. Only Name and Size are set for a file that has
// not been written yet.
type Entry struct {
	Name     string `json:"name"`               // slash-separated path in the archive
	Size     int64  `json:"size"`               // in bytes
	SHA256   string `json:"sha256,omitempty"`   // checksum of the content, in hexadecimal
	Mode     string `json:"mode,omitempty"`     // permissions in octal, such as "0644"
	Modified string `json:"modified,omitempty"` // modification time, RFC 3339 in UTC
}

// Manifest describes an archive and its content. It is stored as JSON in the entry
// [ManifestName].
type Manifest struct {
	Format  int     `json:"format"`  // version of the archive format
	Kind    Kind    `json:"kind"`    // purpose of the archive
	Tool    string  `json:"tool"`    // name and version of the program that wrote the archive
	Created string  `json:"created"` // creation time, RFC 3339 in UTC
	Files   []Entry `json:"files"`   // every file except the manifest, in archive order

	// Details is a JSON value whose schema depends on Kind. The package that writes
	// archives of that kind defines it.
	Details json.RawMessage `json:"details"`

	// Digest is the hexadecimal SHA-256 checksum of the manifest, computed with this field
	// empty. Through the checksums in Files, it covers the entire archive.
	Digest string `json:"digest"`
}

// HasFacts reports whether the archive describes the disks of a node; see [FactsName].
func (m Manifest) HasFacts() bool {
	return m.Kind == Collection || (m.Kind == Backup && m.HasFile(FactsName))
}

// HasFile reports whether the manifest lists a file with the given name.
func (m Manifest) HasFile(name string) bool {
	return slices.ContainsFunc(m.Files, func(file Entry) bool { return file.Name == name })
}

// encode returns the canonical JSON encoding of the manifest.
func (m Manifest) encode() []byte {
	var buf bytes.Buffer
	// Encoding could only fail on Details, which is always valid JSON.
	_ = encode.JSON(&buf, "  ").Encode(m)
	return buf.Bytes()
}

// computeDigest returns the value that m.Digest must have.
func (m Manifest) computeDigest() string {
	m.Digest = ""
	return fmt.Sprintf("%x", sha256.Sum256(m.encode()))
}

// readManifest reads the manifest of the archive in fsys, and checks its format version
// and its digest. Error messages refer to the archive as displayName.
func readManifest(fsys fs.FS, displayName string) (*Manifest, error) {
	manifest, err := decodeManifest(fsys)
	if errors.Is(err, errNoManifest) {
		return nil, fault.New(fault.Usage, "pass a file created by 'kraftctl backup'",
			"%q is not a kraftctl archive (%s is missing or invalid)", displayName, ManifestName)
	}
	if err != nil {
		return nil, fault.New(fault.Usage, "do not use this archive; kraftctl does not create such archives",
			"%s: the archive has an invalid %s: %w", displayName, ManifestName, err)
	}

	if manifest.Format > Format {
		return nil, fault.New(fault.Usage, "upgrade kraftctl",
			"%s: the archive uses format %d, but this version of kraftctl supports only formats up to %d",
			displayName, manifest.Format, Format)
	}
	if manifest.computeDigest() != manifest.Digest {
		return nil, modifiedError(displayName, "%s does not match its digest", ManifestName)
	}

	// An archive of another kind may have altered records, so no node may be restored from it.
	if manifest.Kind != Backup && manifest.Kind != Collection {
		return nil, fault.New(fault.Usage, "pass a file created by 'kraftctl backup'",
			"%s: the archive has the unknown kind %q", displayName, manifest.Kind)
	}
	return manifest, nil
}

var errNoManifest = errors.New("no manifest")

// decodeManifest decodes the manifest in fsys without verifying it. It returns errNoManifest if
// the file is missing, unreadable, too large or not a manifest.
func decodeManifest(fsys fs.FS) (*Manifest, error) {
	info, err := fs.Stat(fsys, ManifestName)
	if err != nil || info.Size() > maxManifestSize {
		return nil, errNoManifest
	}
	data, err := fs.ReadFile(fsys, ManifestName)
	if err != nil {
		return nil, errNoManifest
	}
	if err := manifestLimit.Check(data); err != nil {
		return nil, err
	}

	var manifest Manifest
	if err := json.Unmarshal(data, &manifest); err != nil || manifest.Format <= 0 {
		return nil, errNoManifest
	}
	return &manifest, nil
}

// KindOf returns the kind that the manifest in fsys declares, without verifying the archive. It
// returns "" if there is no valid manifest.
func KindOf(fsys fs.FS) Kind {
	manifest, err := decodeManifest(fsys)
	if err != nil {
		return ""
	}
	return manifest.Kind
}
