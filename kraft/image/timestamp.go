package image

import "time"

// FormatTime formats milliseconds since the Unix epoch as RFC 3339 in UTC, with three
// fractional digits. It returns "" for -1, which means that the time is unknown.
func FormatTime(ms int64) string {
	if ms == -1 {
		return ""
	}

	// Package time has a fast path for RFC3339, so the milliseconds are added by hand.
	at := time.UnixMilli(ms).UTC()
	b := at.AppendFormat(make([]byte, 0, 32), time.RFC3339)
	b = b[:len(b)-1] // drop the "Z"
	millis := at.Nanosecond() / 1e6
	b = append(b, '.', byte('0'+millis/100), byte('0'+millis/10%10), byte('0'+millis%10), 'Z')
	return string(b)
}

// Timestamp is a time in milliseconds since the Unix epoch that is encoded as RFC 3339
// text. Values that are not positive mean that the time is unknown.
type Timestamp int64

// IsZero reports whether the time is unknown or too large for RFC 3339.
func (t Timestamp) IsZero() bool {
	const year10000 = 253402300800000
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
