package image

import "time"

// unknownTime is the timestamp that stands for an unknown time, as in [Provenance].
const unknownTime = -1

// FormatTime formats milliseconds since the Unix epoch as RFC 3339 in UTC, with three
// fractional digits. It returns "" for -1, which means that the time is unknown.
func FormatTime(ms int64) string {
	const bufferSize = 32 // enough for "2006-01-02T15:04:05.000Z"
	return string(AppendTime(make([]byte, 0, bufferSize), ms))
}

// AppendTime appends the result of [FormatTime] to dst.
func AppendTime(dst []byte, ms int64) []byte {
	if ms == unknownTime {
		return dst
	}

	// Package time has a fast path for RFC3339 but not for custom layouts, so the
	// milliseconds are inserted before the final "Z" by hand.
	at := time.UnixMilli(ms).UTC()
	dst = at.AppendFormat(dst, time.RFC3339)
	dst = dst[:len(dst)-1]

	millis := at.Nanosecond() / int(time.Millisecond)
	hundreds := byte(millis / 100)
	tens := byte(millis / 10 % 10)
	ones := byte(millis % 10)
	return append(dst, '.', '0'+hundreds, '0'+tens, '0'+ones, 'Z')
}

// Timestamp is a time in milliseconds since the Unix epoch that is encoded as RFC 3339
// text. Values that are not positive mean that the time is unknown.
type Timestamp int64

// IsZero reports whether the time is unknown or too large for RFC 3339.
func (t Timestamp) IsZero() bool {
	const year10000 = 253402300800000 // RFC 3339 allows only four-digit years
	return t <= 0 || t >= year10000
}

// String returns the time as [FormatTime] does.
func (t Timestamp) String() string { return FormatTime(int64(t)) }

// MarshalText returns the time as RFC 3339 text.
func (t Timestamp) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads RFC 3339 text.
func (t *Timestamp) UnmarshalText(text []byte) error {
	at, err := time.Parse(time.RFC3339, string(text))
	*t = Timestamp(at.UnixMilli())
	return err
}
