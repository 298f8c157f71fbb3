package java

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// This file finds what Windows tools, word processors and web pages leave in Kafka's files. Kafka
// reads every properties file as ISO 8859-1, and its errors never mention the encoding.

// ByteOrderMark is the character that some editors write at the start of a UTF-8 file.
const ByteOrderMark = "\uFEFF"

// An Artifact is a character that Kafka reads, although an editor hides it or shows it like another one.
// Its value is its name in a sentence.
type Artifact string

// The artifacts.
const (
	NULBytes     Artifact = "NUL bytes, like text that is encoded as UTF-16"
	BOM          Artifact = "a byte order mark"
	NoBreakSpace Artifact = "a no-break space"
	CurlyQuote   Artifact = "a curly quote"
)

// Hint returns the fix for a file that has the artifact.
func (a Artifact) Hint() string {
	switch a {
	case NULBytes:
		return "save the text as ASCII, or as UTF-8 without a byte order mark; in PowerShell, use " +
			"Set-Content or Add-Content with -Encoding ascii instead of > or >>"
	case BOM:
		return "save the file without a byte order mark (BOM)"
	case NoBreakSpace:
		return "delete the no-break space, or replace it with an ordinary space"
	default:
		return "delete the curly quotes, or replace them with straight quotes"
	}
}

// spelling is the form of an artifact in a file, and the text that the author meant by it.
type spelling struct {
	artifact       Artifact
	written, meant string
}

// spellings are in the order of precedence, because the other bytes mean something else in UTF-16.
var spellings = []spelling{
	{NULBytes, "\x00", ""},
	{BOM, ByteOrderMark, ""},
	{BOM, "\xFF\xFE", ""},
	{BOM, "\xFE\xFF", ""},
	{NoBreakSpace, "\u00A0", " "},
	{NoBreakSpace, "\u202F", " "},
	{CurlyQuote, "“", `"`},
	{CurlyQuote, "”", `"`},
	{CurlyQuote, "„", `"`},
	{CurlyQuote, "‘", "'"},
	{CurlyQuote, "’", "'"},
}

// windowsSpellings are those of Windows-1252. In UTF-8, the same bytes are parts of other characters.
var windowsSpellings = []spelling{
	{NoBreakSpace, "\xA0", " "},
	{CurlyQuote, "\x93", `"`},
	{CurlyQuote, "\x94", `"`},
	{CurlyQuote, "\x91", "'"},
	{CurlyQuote, "\x92", "'"},
}

// repairLine returns a line as its author meant it, and its most important artifact or "".
func repairLine(line []byte) (meant []byte, first Artifact) {
	candidates := spellings
	if !utf8.Valid(line) {
		candidates = slices.Concat(spellings, windowsSpellings)
	}
	for _, s := range candidates {
		if !bytes.Contains(line, []byte(s.written)) {
			continue
		}
		line = bytes.ReplaceAll(line, []byte(s.written), []byte(s.meant))
		if first == "" {
			first = s.artifact
		}
	}
	return line, first
}

// WithoutArtifacts returns a properties file as its author meant it, with the same line numbers.
func WithoutArtifacts(text []byte) []byte {
	var repaired []byte
	for _, line := range Lines(text) {
		meant, _ := repairLine(line.Text)
		repaired = append(append(repaired, meant...), line.End...)
	}
	return repaired
}

// An EncodingFault is a line that Kafka misreads because of an [Artifact].
type EncodingFault struct {
	Artifact Artifact
	Line     int // starting at 1
	// Key is the key that the author meant. It may be part of a secret.
	Key string
}

// Error describes the fault without any text of the file.
func (f EncodingFault) Error() string {
	return fmt.Sprintf("line %d contains %s", f.Line, f.Artifact)
}

// FindEncodingFaults returns the lines of a properties file that have an artifact, in order. It skips
// the lines that are meant to be blank or comments, such as the NUL bytes after a power failure.
func FindEncodingFaults(text []byte) []EncodingFault {
	isUnusual := func(b byte) bool { return b == 0 || b >= utf8.RuneSelf }
	if !slices.ContainsFunc(text, isUnusual) {
		return nil
	}

	var faults []EncodingFault
	for i, line := range Lines(text) {
		meant, artifact := repairLine(line.Text)
		meant = bytes.TrimLeft(meant, blanks)
		if artifact == "" || isBlankOrComment(meant) {
			continue
		}

		if line.Continued {
			meant, _ = repairLine([]byte(line.Key))
			meant = bytes.TrimLeft(meant, blanks)
		}
		key := strings.ToValidUTF8(string(meant[:keyEnd(meant)]), "\uFFFD")
		faults = append(faults, EncodingFault{Artifact: artifact, Line: i + 1, Key: key})
	}
	return faults
}

// BlameEncoding adds the first [EncodingFault] of text to an error about that text. It returns any
// other error, and nil, unchanged.
func BlameEncoding(err error, text []byte) error {
	if err == nil {
		return nil
	}
	if faults := FindEncodingFaults(text); len(faults) > 0 {
		return fmt.Errorf("%w (%w)", err, faults[0])
	}
	return err
}

// KeyHiddenByBOM returns the key that Kafka ignores because the file starts with a byte order mark. It
// returns "" if there is no mark, or if the first line is blank or a comment.
func KeyHiddenByBOM(text []byte) string {
	if !bytes.HasPrefix(text, []byte(ByteOrderMark)) {
		return ""
	}
	if faults := FindEncodingFaults(text); len(faults) > 0 && faults[0].Line == 1 {
		return faults[0].Key
	}
	return ""
}
