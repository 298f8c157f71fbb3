package java

import "bytes"

// This file recognizes the encodings that Windows tools write. Kafka reads every properties
// file as ISO 8859-1, and its errors never mention the encoding.

// ByteOrderMark is the character that some editors write at the start of a UTF-8 file.
const ByteOrderMark = "\uFEFF"

// ByteOrderMarkHint is the fix for a file for which [KeyHiddenByBOM] returns a key.
const ByteOrderMarkHint = "save the file without a byte order mark (BOM), so that Kafka reads its first line"

// KeyHiddenByBOM returns the key that Kafka ignores because a byte order mark precedes it. It
// returns "" if there is no mark, or if the first line is blank or a comment.
func KeyHiddenByBOM(text []byte) string {
	content, hasBOM := bytes.CutPrefix(text, []byte(ByteOrderMark))
	if !hasBOM {
		return ""
	}

	lines := Lines(content)
	if len(lines) == 0 || lines[0].Comment {
		return ""
	}
	return lines[0].Key
}

// IsUTF16 reports whether text begins like a configuration in UTF-16, in either byte order and
// with or without a byte order mark.
func IsUTF16(text []byte) bool {
	if bytes.HasPrefix(text, []byte("\xFF\xFE")) || bytes.HasPrefix(text, []byte("\xFE\xFF")) {
		return true
	}

	// Without the mark, every other byte of ASCII text is zero.
	const sampleSize = 16
	if len(text) < sampleSize {
		return false
	}
	isLittleEndian := text[1] == 0
	for i, b := range text[:sampleSize] {
		isHighByte := (i%2 == 1) == isLittleEndian
		if isHighByte != (b == 0) {
			return false
		}
	}
	return true
}
