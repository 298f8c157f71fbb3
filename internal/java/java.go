// Package java reproduces the behavior of the Java library that is visible in what Kafka
// reads, accepts and prints: properties files, base64, string and number conversions,
// StreamTokenizer, and the iteration order of hash tables. The tests compare it with
// output recorded from JDK 17.
package java

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// DecodeBase64 decodes text as java.util.Base64 does. Padding is optional, and the
// unused bits of the last character are ignored.
func DecodeBase64(text string, alphabet *base64.Encoding) ([]byte, error) {
	// Go's decoder would skip line breaks.
	if strings.ContainsAny(text, "\r\n") {
		return nil, errors.New("a line break is not base64")
	}
	if !strings.HasSuffix(text, "=") {
		alphabet = alphabet.WithPadding(base64.NoPadding)
	}
	return alphabet.DecodeString(text)
}

// Trim removes spaces and ASCII characters below the space from both ends of s, as
// String.trim does. It keeps Unicode spaces such as U+00A0.
func Trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
}

// Split splits s at a one-character separator and drops trailing empty strings, as
// String.split does. An empty s yields one empty string.
func Split(s, separator string) []string {
	kept := strings.TrimRight(s, separator)
	if kept == "" && s != "" {
		return nil
	}
	return strings.Split(kept, separator)
}

// List splits text at separator, trims each part, and returns the non-empty parts.
func List(text, separator string) []string {
	var parts []string
	for part := range strings.SplitSeq(text, separator) {
		part = Trim(part)
		if part != "" {
			parts = append(parts, part)
		}
	}
	return parts
}

// ParseInt parses an optional sign and decimal digits into an integer with the given
// size in bits, as Integer.parseInt and Short.parseShort do. The error has Java's
// message.
func ParseInt(s string, bits int) (int64, error) {
	n, err := strconv.ParseInt(s, 10, bits)
	if err != nil {
		return 0, fmt.Errorf("For input string: %q", s) //nolint:staticcheck // Java's text
	}
	return n, nil
}

// AppendDouble appends v as Double.toString formats it: without an exponent from 10^-3
// up to 10^7, and always with a digit after the point. Like JDK 19 and later, it uses
// the fewest digits that identify the value; earlier JDKs sometimes print one more.
func AppendDouble(dst []byte, v float64) []byte {
	switch {
	case math.IsNaN(v):
		return append(dst, "NaN"...)
	case math.IsInf(v, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(v, -1):
		return append(dst, "-Infinity"...)
	}

	magnitude := math.Abs(v)
	isPlain := v == 0 || magnitude >= 1e-3 && magnitude < 1e7
	format := byte('e')
	if isPlain {
		format = 'f'
	}

	var buf [32]byte
	text := strconv.AppendFloat(buf[:0], v, format, -1, 64)
	if !isPlain && text[1] != '.' && text[2] != '.' {
		// Where one digit would be enough, Java prints the closest two digits.
		text = strconv.AppendFloat(buf[:0], v, format, 1, 64)
	}

	digits, exponent, _ := bytes.Cut(text, []byte("e"))
	dst = append(dst, digits...)
	if !bytes.Contains(digits, []byte(".")) {
		dst = append(dst, ".0"...)
	}
	if isPlain {
		return dst
	}

	// Java writes the exponent without a plus sign or leading zeros.
	n, _ := strconv.Atoi(string(exponent)) // AppendFloat wrote a valid number
	return strconv.AppendInt(append(dst, 'E'), int64(n), 10)
}
