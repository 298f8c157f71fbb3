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
	trimmed := strings.TrimRight(s, separator)
	hasOnlySeparators := s != "" && trimmed == ""
	if hasOnlySeparators {
		return nil
	}
	return strings.Split(trimmed, separator)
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
	isInDecimalRange := 1e-3 <= magnitude && magnitude < 1e7
	if v == 0 || isInDecimalRange {
		return appendDecimal(dst, v)
	}
	return appendScientific(dst, v)
}

// shortestPrecision makes strconv print the fewest digits that identify a value.
const shortestPrecision = -1

// appendDecimal appends a finite v without an exponent, such as 100.0.
func appendDecimal(dst []byte, v float64) []byte {
	start := len(dst)
	dst = strconv.AppendFloat(dst, v, 'f', shortestPrecision, 64)
	if !bytes.Contains(dst[start:], []byte(".")) {
		dst = append(dst, ".0"...)
	}
	return dst
}

// appendScientific appends a finite v with an exponent, such as 1.5E-7.
func appendScientific(dst []byte, v float64) []byte {
	var buf [32]byte // large enough for any float64, which avoids an allocation
	text := strconv.AppendFloat(buf[:0], v, 'e', shortestPrecision, 64)
	if !bytes.Contains(text, []byte(".")) {
		// Where one digit would be enough, Java prints the closest two digits.
		const fractionDigits = 1
		text = strconv.AppendFloat(buf[:0], v, 'e', fractionDigits, 64)
	}

	// Java writes the exponent without a plus sign or leading zeros.
	mantissa, exponentText, _ := bytes.Cut(text, []byte("e"))
	exponent, _ := strconv.Atoi(string(exponentText)) // AppendFloat wrote a valid number
	dst = append(dst, mantissa...)
	dst = append(dst, 'E')
	return strconv.AppendInt(dst, int64(exponent), 10)
}

// Path normalizes a Unix path as java.io.File and java.nio.file.Path do. It removes
// repeated and trailing slashes, but keeps "." and "..".
func Path(path string) string {
	for strings.Contains(path, "//") {
		path = strings.ReplaceAll(path, "//", "/")
	}
	if path == "/" {
		return path
	}
	return strings.TrimSuffix(path, "/")
}
