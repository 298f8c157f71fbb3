package metadata

import (
	"encoding/base64"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/java"
)

// This file has the helpers of the generated AppendJSON methods. Their output matches
// that of Jackson, the JSON library that Kafka uses.

// appendComma appends a comma unless dst ends with the opening bracket of an object or array.
func appendComma(dst []byte) []byte {
	if c := dst[len(dst)-1]; c == '{' || c == '[' {
		return dst
	}
	return append(dst, ',')
}

func appendInt[T int8 | int16 | uint16 | int32 | int64](dst []byte, v T) []byte {
	return strconv.AppendInt(dst, int64(v), 10)
}

func appendBool(dst []byte, v bool) []byte { return strconv.AppendBool(dst, v) }

func appendNullString(dst []byte, s NullString) []byte {
	if !s.Valid {
		return append(dst, "null"...)
	}
	return AppendJSONString(dst, s.String)
}

func appendBase64(dst, b []byte) []byte {
	dst = append(dst, '"')
	dst = base64.StdEncoding.AppendEncode(dst, b)
	return append(dst, '"')
}

// appendRaw appends {"raw":…} with b in base64.
func appendRaw(dst, b []byte) []byte {
	dst = append(dst, `{"raw":`...)
	dst = appendBase64(dst, b)
	return append(dst, '}')
}

func appendUUID(dst []byte, u UUID) []byte {
	dst = append(dst, '"')
	dst = base64.RawURLEncoding.AppendEncode(dst, u[:])
	return append(dst, '"')
}

func appendArray[T any](dst []byte, s []T, appendItem func([]byte, T) []byte) []byte {
	dst = append(dst, '[')
	for _, v := range s {
		dst = appendItem(appendComma(dst), v)
	}
	return append(dst, ']')
}

// appendDouble formats v as Jackson does: with Double.toString, in quotes if it is not finite.
func appendDouble(dst []byte, v float64) []byte {
	switch {
	case math.IsNaN(v):
		return append(dst, `"NaN"`...)
	case math.IsInf(v, 1):
		return append(dst, `"Infinity"`...)
	case math.IsInf(v, -1):
		return append(dst, `"-Infinity"`...)
	}
	return java.AppendDouble(dst, v)
}

// shortEscapes maps the characters that Jackson escapes with a backslash and one letter to
// that letter. Other control characters become \u00XX.
var shortEscapes = [256]byte{'"': '"', '\\': '\\', '\b': 'b', '\t': 't', '\n': 'n', '\f': 'f', '\r': 'r'}

// AppendJSONString appends s as a JSON string, as Jackson prints it for Kafka. Only
// quotes, backslashes and control characters are escaped. Malformed UTF-8 is replaced as
// in [AppendText].
func AppendJSONString(dst []byte, s string) []byte {
	dst = append(dst, '"')

	// An escaped character is ASCII, so it is never part of a longer sequence of bytes.
	start := 0
	for i := range len(s) {
		if needsEscape(s[i]) {
			dst = AppendText(dst, s[start:i])
			dst = appendEscape(dst, s[i])
			start = i + 1
		}
	}
	dst = AppendText(dst, s[start:])
	return append(dst, '"')
}

// AppendText appends s, replacing malformed UTF-8 with U+FFFD exactly as Java's decoder does.
func AppendText(dst []byte, s string) []byte {
	if utf8.ValidString(s) {
		return append(dst, s...)
	}

	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		if r == utf8.RuneError && size == 1 {
			size = malformedLength(s)
		}
		dst = utf8.AppendRune(dst, r)
		s = s[size:]
	}
	return dst
}

// needsEscape reports whether Jackson escapes the byte c.
func needsEscape(c byte) bool { return c < ' ' || c == '"' || c == '\\' }

// appendEscape appends the JSON escape sequence of the ASCII character c.
func appendEscape(dst []byte, c byte) []byte {
	if letter := shortEscapes[c]; letter != 0 {
		return append(dst, '\\', letter)
	}
	const hex = "0123456789ABCDEF"
	return append(dst, '\\', 'u', '0', '0', hex[c>>4], hex[c&0xF])
}

// malformedLength returns how many bytes at the start of s, which is invalid UTF-8,
// Java's decoder replaces with one U+FFFD. That is the longest prefix of a valid
// character, or a complete three-byte surrogate.
func malformedLength(s string) int {
	// Go rejects a surrogate at its second byte, whereas Java consumes all three. Substitute
	// the lead byte 0xE1, after which Go accepts any two continuation bytes.
	const (
		surrogateLead = 0xED
		surrogateSize = 3
	)
	if s[0] == surrogateLead {
		s = "\xE1" + s[1:min(surrogateSize, len(s))]
	}

	for n := 1; n < len(s); n++ {
		// Stop if byte n does not continue a valid character. FullRuneInString is false only
		// for a prefix that could still become one.
		prefix := s[:n+1]
		if utf8.FullRuneInString(prefix) && !utf8.ValidString(prefix) {
			return n
		}
	}
	return len(s)
}
