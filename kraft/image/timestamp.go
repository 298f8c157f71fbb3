package image

import (
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Timestamp is a time in milliseconds since the Unix epoch that is encoded as RFC 3339
// text. Values that are not positive mean that the time is unknown.
type Timestamp int64

// IsZero reports whether the time is unknown or too large for RFC 3339.
func (t Timestamp) IsZero() bool {
	const year10000 = 253402300800000 // RFC 3339 allows only four-digit years
	return t <= 0 || t >= year10000
}

// String returns the time as RFC 3339 in UTC, with three fractional digits. It returns "" for -1.
func (t Timestamp) String() string { return text.FormatTime(int64(t)) }

// MarshalText returns the time as RFC 3339 text.
func (t Timestamp) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads RFC 3339 text. It rejects the empty text that -1 is encoded as.
func (t *Timestamp) UnmarshalText(text []byte) error {
	at, err := time.Parse(time.RFC3339, string(text))
	*t = Timestamp(at.UnixMilli())
	return err
}
