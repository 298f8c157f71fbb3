package text

import (
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// This file turns the content of files into text. It is not for the files that Kafka reads, in which
// a byte order mark is part of the first key.

// newDecoder returns a decoder that follows a byte order mark, and leaves any other input unchanged.
func newDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// Decode returns the content of a file as UTF-8 without a byte order mark. In Windows PowerShell,
// > writes UTF-16.
func Decode(content []byte) []byte {
	decoded, _, _ := transform.Bytes(newDecoder(), content) // invalid UTF-16 becomes U+FFFD
	return decoded
}

// DecodeStream is [Decode] for a stream.
func DecodeStream(in io.Reader) io.Reader { return transform.NewReader(in, newDecoder()) }

// IsBinary reports whether the content of a file, or its start, is something other than text.
// Text may have a few control characters, as a log does after a crash. UTF-16 counts as
// binary until it is decoded.
func IsBinary(content []byte) bool {
	controls := 0
	for _, b := range content {
		controls += int(controlBytes[b])
	}
	if controls == 0 {
		return false
	}

	// Compressed data has hardly more than a tenth, and a log segment with records of text has
	// fewer. The first is not valid UTF-8, and the second begins with an offset.
	return controls*10 > len(content) || controlBytes[content[0]] == 1 || !utf8.Valid(content)
}

// controlBytes is 1 for each control character that is unusual in text, and 0 for all other
// bytes. IsBinary runs on every file of a repository, and the table lets it count without a
// branch, which would be mispredicted at each newline.
var controlBytes = func() (table [256]uint8) {
	for b := range byte(' ') {
		const escape = 0x1b // starts a terminal color sequence
		isSpace := '\t' <= b && b <= '\r'
		if !isSpace && b != escape {
			table[b] = 1
		}
	}
	return table
}()
