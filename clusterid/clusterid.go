// Package clusterid knows Kafka's 16-byte UUID: the form of cluster IDs, directory IDs and topic IDs
// (org.apache.kafka.common.Uuid).
package clusterid

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/google/uuid"

	"github.com/kraftctl/kraftctl/internal/java"
)

// ID is a UUID as Kafka stores it: 16 bytes, big-endian.
type ID [16]byte

// Values with a meaning of their own (org.apache.kafka.common.Uuid, DirectoryId).
var (
	Zero = ID{}      // the absent ID; as a directory ID it is MIGRATING
	One  = ID{15: 1} // reserved by Uuid; it is the topic ID of __cluster_metadata, and as a directory ID UNASSIGNED
	Lost = ID{15: 2} // the directory ID of a replica whose directory is offline
)

// New returns a random version-4 UUID from random, drawn again while its text begins with a dash or it is
// reserved, as Uuid.randomUuid does. The error is random's.
func New(random io.Reader) (ID, error) {
	for {
		u, err := uuid.NewRandomFromReader(random)
		if err != nil {
			return ID{}, fmt.Errorf("reading random bytes for an ID: %w", err)
		}
		id := ID(u)
		if id != Zero && id != One && id.String()[0] != '-' {
			return id, nil
		}
	}
}

// NewDirectory returns a random directory ID: 128 random bits (not a version-4 UUID), drawn again while the
// text begins with a dash or the ID is reserved, as org.apache.kafka.common.DirectoryId.random does.
func NewDirectory(random io.Reader) (ID, error) {
	for {
		var id ID
		if _, err := io.ReadFull(random, id[:]); err != nil {
			return ID{}, fmt.Errorf("reading random bytes for a directory ID: %w", err)
		}
		if !id.ReservedDirectory() && id.String()[0] != '-' {
			return id, nil
		}
	}
}

// String is the base64url text without padding, 22 characters.
func (id ID) String() string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// MarshalText returns the same text as [ID.String].
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText accepts the same text as [Parse].
func (id *ID) UnmarshalText(text []byte) (err error) {
	*id, err = Parse(string(text))
	return err
}

// ReservedDirectory reports whether Kafka keeps the value from being a directory's ID: high half zero and
// low half, as a signed number, below 100 (org.apache.kafka.common.DirectoryId.reserved).
func (id ID) ReservedDirectory() bool {
	return binary.BigEndian.Uint64(id[:8]) == 0 && int64(binary.BigEndian.Uint64(id[8:])) < 100
}

// Parse decodes a UUID as org.apache.kafka.common.Uuid.fromString does: base64url with or without padding,
// spare bits of the last character ignored.
func Parse(text string) (ID, error) {
	raw, err := java.DecodeBase64(text, base64.URLEncoding)
	if err != nil || len(raw) != len(ID{}) {
		return ID{}, fmt.Errorf("%q is not a 22-character base64 UUID", text)
	}
	return ID(raw), nil
}

// Canonical reports whether text is exactly what String prints for some ID.
func Canonical(text string) bool {
	id, err := Parse(text)
	return err == nil && id.String() == text
}
