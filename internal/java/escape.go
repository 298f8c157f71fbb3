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
	// ToStream escapes as store(OutputStream) does: everything outside printable ASCII becomes \uXXXX.
	ToStream
)

// EscapeKey escapes a key for a properties file, including all of its spaces.
func EscapeKey(key string, escaping Escaping) string {
	return strings.ReplaceAll(escape(key, escaping), " ", `\ `)
}

// EscapeValue escapes a value for a properties file. Only a leading space is escaped.
func EscapeValue(value string, escaping Escaping) string {
	if strings.HasPrefix(value, " ") {
		return `\` + escape(value, escaping)
	}
	return escape(value, escaping)
}

var escapes = strings.NewReplacer(
	"\t", `\t`, "\n", `\n`, "\r", `\r`, "\f", `\f`,
	`\`, `\\`, "=", `\=`, ":", `\:`, "#", `\#`, "!", `\!`,
)

// escape escapes the special characters in text, except for spaces.
//
// Source: java.util.Properties.saveConvert of JDK 17.
func escape(text string, escaping Escaping) string {
	text = escapes.Replace(text)
	if escaping == ToWriter {
		return text
	}

	var b strings.Builder
	for _, r := range text {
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

// unicodeEscapeLength is the length of \uXXXX.
const unicodeEscapeLength = 6

// unescape decodes Latin-1 text with escapes. It also returns the offset of the first
// malformed escape, or -1 if there is none.
func unescape(text []byte) (decoded string, badOffset int) {
	needsDecoding := func(r rune) bool { return r == '\\' || r >= utf8.RuneSelf }
	if !bytes.ContainsFunc(text, needsDecoding) {
		return string(text), -1
	}

	badOffset = -1
	var units []uint16
	for offset := 0; offset < len(text); {
		unit, length := nextUnit(text[offset:])
		if length > 0 {
			units = append(units, unit)
		} else if badOffset < 0 {
			badOffset = offset
		}
		offset += max(length, 1)
	}
	return string(utf16.Decode(units)), badOffset
}

// nextUnit decodes the first UTF-16 code unit of text and returns the number of bytes that
// it takes. The length is 0 for a malformed escape.
func nextUnit(text []byte) (unit uint16, length int) {
	if text[0] != '\\' || len(text) == 1 {
		return uint16(text[0]), 1
	}
	if i := strings.IndexByte("tnrf", text[1]); i >= 0 {
		return uint16("\t\n\r\f"[i]), 2
	}
	if text[1] != 'u' {
		return uint16(text[1]), 2
	}

	if len(text) < unicodeEscapeLength {
		return 0, 0
	}
	code, err := strconv.ParseUint(string(text[2:unicodeEscapeLength]), 16, 16)
	if err != nil {
		return 0, 0
	}
	return uint16(code), unicodeEscapeLength
}
