package java

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Escaping selects the characters to escape in a properties file. In Java, it depends on
// the kind of output that is passed to Properties.store.
type Escaping int

const (
	// ToWriter escapes as store(Writer) does: characters beyond ASCII stay as they are.
	// Kafka writes meta.properties this way, in UTF-8.
	ToWriter Escaping = iota
	// ToStream escapes as store(OutputStream) does: everything outside printable ASCII
	// becomes \uXXXX.
	ToStream
)

// EscapeKey escapes a key for a properties file, including all of its spaces.
func EscapeKey(key string, escaping Escaping) string {
	return strings.ReplaceAll(escape(key, escaping), " ", `\ `)
}

// EscapeValue escapes a value for a properties file. Unlike [EscapeKey], it escapes a space
// only at the start.
func EscapeValue(value string, escaping Escaping) string {
	if strings.HasPrefix(value, " ") {
		return `\` + escape(value, escaping)
	}
	return escape(value, escaping)
}

// specialCharEscaper escapes the characters that are part of the properties syntax.
var specialCharEscaper = strings.NewReplacer(
	"\t", `\t`, "\n", `\n`, "\r", `\r`, "\f", `\f`,
	`\`, `\\`, "=", `\=`, ":", `\:`, "#", `\#`, "!", `\!`,
)

// escape escapes the special characters in text, except for spaces.
//
// Source: java.util.Properties.saveConvert of JDK 17.
func escape(text string, escaping Escaping) string {
	escaped := specialCharEscaper.Replace(text)
	if escaping == ToWriter {
		return escaped
	}

	var b strings.Builder
	for _, r := range escaped {
		if r >= ' ' && r <= '~' {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.Encode([]rune{r}) {
			fmt.Fprintf(&b, `\u%04X`, unit)
		}
	}
	return b.String()
}

// The lengths of escape sequences, in bytes.
const (
	backslashLength     = 1 // all that is consumed of a malformed escape
	shortEscapeLength   = 2 // a backslash and one character, such as \n
	unicodeEscapeLength = 6 // \uXXXX
)

// noBadEscape is the offset that unescape returns if all escapes are well-formed.
const noBadEscape = -1

// unescape decodes Latin-1 text with escapes. It also returns the offset of the first
// malformed escape, or noBadEscape. The backslash of a malformed escape is dropped.
func unescape(text []byte) (decoded string, badOffset int) {
	needsDecoding := func(r rune) bool { return r == '\\' || r >= utf8.RuneSelf }
	if !bytes.ContainsFunc(text, needsDecoding) {
		return string(text), noBadEscape
	}

	badOffset = noBadEscape
	var units []uint16
	for offset := 0; offset < len(text); {
		unit, length, ok := nextUnit(text[offset:])
		if ok {
			units = append(units, unit)
		} else if badOffset == noBadEscape {
			badOffset = offset
		}
		offset += length
	}
	return string(utf16.Decode(units)), badOffset
}

// nextUnit decodes the first UTF-16 code unit of text and returns the number of bytes that
// it takes. For a malformed escape, ok is false and the length covers only the backslash.
func nextUnit(text []byte) (unit uint16, length int, ok bool) {
	startsWithEscape := text[0] == '\\' && len(text) > 1
	if !startsWithEscape {
		return uint16(text[0]), 1, true
	}
	if text[1] != 'u' {
		return uint16(unescapeChar(text[1])), shortEscapeLength, true
	}

	if len(text) < unicodeEscapeLength {
		return 0, backslashLength, false
	}
	hexDigits := string(text[len(`\u`):unicodeEscapeLength])
	code, err := strconv.ParseUint(hexDigits, 16, 16)
	if err != nil {
		return 0, backslashLength, false
	}
	return uint16(code), unicodeEscapeLength, true
}

// unescapeChar returns the character that a backslash followed by c stands for.
func unescapeChar(c byte) byte {
	switch c {
	case 't':
		return '\t'
	case 'n':
		return '\n'
	case 'r':
		return '\r'
	case 'f':
		return '\f'
	}
	return c
}
