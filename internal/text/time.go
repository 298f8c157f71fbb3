package text

import "time"

// unknownTime is the timestamp with which Kafka marks an unknown time.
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
