// Package clusterid implements the 16-byte UUIDs that Kafka uses as cluster IDs, directory
// IDs and topic IDs (org.apache.kafka.common.Uuid). Their text form is unpadded base64url.
package clusterid

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/kraftctl/kraftctl/internal/java"
)

// ID is a UUID as Kafka stores it: 16 bytes, big-endian.
type ID [16]byte

// IDs that Kafka reserves (org.apache.kafka.common.Uuid and DirectoryId).
var (
	// Zero stands for a missing ID. As a directory ID, it means MIGRATING.
	Zero = ID{}
	// One is the topic ID of __cluster_metadata. As a directory ID, it means UNASSIGNED.
	One = ID{15: 1}
	// Lost is the directory ID of a replica whose directory is offline.
	Lost = ID{15: 2}
)

// New returns a version 4 UUID made of bytes from random. Like Kafka's Uuid.randomUuid,
// it never returns a reserved ID or one whose text starts with a dash. It fails only if
// random does.
func New(random io.Reader) (ID, error) {
	for {
		u, err := uuid.NewRandomFromReader(random)
		if err != nil {
			return ID{}, fmt.Errorf("reading random bytes for an ID: %w", err)
		}

		// The version bits already rule out the reserved IDs.
		if id := ID(u); !id.startsWithDash() {
			return id, nil
		}
	}
}

// NewDirectory returns a directory ID made of 128 bits from random, which need not be a
// version 4 UUID. Like Kafka's DirectoryId.random, it never returns a reserved ID or one
// whose text starts with a dash. It fails only if random does.
func NewDirectory(random io.Reader) (ID, error) {
	for {
		var id ID
		if _, err := io.ReadFull(random, id[:]); err != nil {
			return ID{}, fmt.Errorf("reading random bytes for a directory ID: %w", err)
		}
		if !id.ReservedDirectory() && !id.startsWithDash() {
			return id, nil
		}
	}
}

// startsWithDash reports whether the text of id would look like a command-line flag.
func (id ID) startsWithDash() bool { return strings.HasPrefix(id.String(), "-") }

// String returns the ID as 22 characters of unpadded base64url.
func (id ID) String() string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// MarshalText returns the same text as [ID.String].
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText accepts the same text as [Parse]. It leaves id unchanged after an error.
func (id *ID) UnmarshalText(text []byte) error {
	parsed, err := Parse(string(text))
	if err != nil {
		return err
	}
	*id = parsed
	return nil
}

// ReservedDirectory reports whether Kafka reserves id, so that no directory may use it
// (DirectoryId.reserved).
func (id ID) ReservedDirectory() bool {
	const firstUnreserved = 100

	// Java compares the low half as a signed number, so negative values are reserved too.
	high := binary.BigEndian.Uint64(id[:8])
	low := int64(binary.BigEndian.Uint64(id[8:]))
	return high == 0 && low < firstUnreserved
}

// Parse decodes an ID as Kafka's Uuid.fromString does. Padding is optional, and the
// unused bits of the last character are ignored.
func Parse(text string) (ID, error) {
	raw, err := java.DecodeBase64(text, base64.URLEncoding)
	if err != nil || len(raw) != len(ID{}) {
		return ID{}, fmt.Errorf("%q is not a 22-character base64 UUID", text)
	}
	return ID(raw), nil
}

// StoredSpelling returns the spelling under which a user's cluster ID appears among the stored IDs,
// or given itself if it does not appear.
//
// [Parse] accepts several spellings of one ID. Kafka 3.6 and earlier store the canonical one, which
// [ID.String] returns, so MkU3OEVBNTcwNTJENDM2Qk becomes MkU3OEVBNTcwNTJENDM2Qg. Later versions store
// the text as given. Kafka compares stored IDs as strings, so two of them match only if they are
// equal, and a further log directory must get the stored spelling.
func StoredSpelling(given string, stored ...string) string {
	id, err := Parse(given)
	if err == nil && !slices.Contains(stored, given) && slices.Contains(stored, id.String()) {
		return id.String()
	}
	return given
}
