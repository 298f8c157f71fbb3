package java

import (
	"bytes"
	"slices"
	"unicode/utf8"
)

// Line is one physical line of a properties file. An entry can span several lines.
type Line struct {
	Text []byte // the line without its terminator
	End  []byte // the terminator: LF, CR or CR LF, or empty at the end of the file

	// Comment is set if Java ignores the line: it is a comment, blank, or a lone backslash.
	Comment bool
	// Continued is set on every line of an entry except the first.
	Continued bool
	// Continues is set if the line ends with a backslash that joins the next line to it.
	Continues bool

	First int    // the number of the entry's first line, starting at 1
	Key   string // the entry's key, not unescaped, because Kafka's keys need no escapes
}

// blanks are the white space characters of a properties file.
const blanks = " \t\f"

// Lines splits a properties file into lines. The results share memory with data.
func Lines(data []byte) []Line {
	// Growing the slice step by step would take longer than the parsing.
	lines := slices.Grow([]Line(nil), bytes.Count(data, []byte("\n")))
	for len(data) > 0 {
		end, next := findLineEnd(data)
		line := Line{Text: data[:end], End: data[end:next], First: len(lines) + 1}
		content := bytes.TrimLeft(line.Text, blanks)

		// A lone backslash joins nothing to the next line, so it is ignored. The exception
		// is at the end of the file, where Java reads it as an entry with an empty key.
		// At most one byte may follow in that case, so a final CR LF does not qualify.
		isAtEndOfFile := end+1 >= len(data)
		isIgnoredBackslash := string(content) == `\` && !isAtEndOfFile

		previous := len(lines) - 1
		switch {
		case previous >= 0 && lines[previous].Continues:
			line.Continued = true
			line.First = lines[previous].First
			line.Key = lines[previous].Key
		case isBlankOrComment(content) || isIgnoredBackslash:
			line.Comment = true
		default:
			line.Key = string(content[:keyEnd(content)])
		}
		line.Continues = !line.Comment && escapesLineBreak(line.Text)

		lines = append(lines, line)
		data = data[next:]
	}
	return lines
}

// escapesLineBreak reports whether text ends with an odd number of backslashes. Each pair
// stands for a literal backslash, so only an unpaired one escapes the line break.
func escapesLineBreak(text []byte) bool {
	trailingBackslashes := len(text) - len(bytes.TrimRight(text, `\`))
	return trailingBackslashes%2 == 1
}

// isBlankOrComment reports whether a line, without its indentation, is empty or a comment.
func isBlankOrComment(content []byte) bool {
	return len(content) == 0 || content[0] == '#' || content[0] == '!'
}

// findLineEnd returns the offsets of the first line's terminator and of the next line.
func findLineEnd(data []byte) (end, next int) {
	end = bytes.IndexAny(data, "\r\n")
	switch {
	case end < 0:
		return len(data), len(data)
	case bytes.HasPrefix(data[end:], []byte("\r\n")):
		return end, end + 2
	}
	return end, end + 1
}

// Value returns the part of the line that belongs to the value.
func (l Line) Value() []byte {
	text := bytes.TrimLeft(l.Text, blanks)
	if l.Continued {
		return text
	}
	return text[valueStart(text, len(l.Key)):]
}

// keyEnd returns the offset of the first unescaped white space, = or : in entry.
func keyEnd(entry []byte) int {
	for i := 0; i < len(entry); i++ {
		switch entry[i] {
		case '\\':
			i++ // skip the escaped character
		case '=', ':', ' ', '\t', '\f':
			return i
		}
	}
	return len(entry)
}

// valueStart returns the offset of the value, which follows the key, optional white
// space, an optional = or :, and more optional white space.
func valueStart(entry []byte, keyLength int) int {
	value := bytes.TrimLeft(entry[keyLength:], blanks)
	if len(value) == 0 {
		return len(entry)
	}
	if value[0] == '=' || value[0] == ':' {
		value = bytes.TrimLeft(value[1:], blanks)
	}
	return len(entry) - len(value)
}

// content returns the line without its indentation and its continuation backslash.
func (l Line) content() []byte {
	text := bytes.TrimLeft(l.Text, blanks)
	if l.Continues {
		return text[:len(text)-1]
	}
	return text
}

// A logicalLine is the first line of an entry followed by its continuation lines.
type logicalLine []Line

// text joins the contents of the lines.
func (lines logicalLine) text() []byte {
	// Clip makes the first append copy, so that it cannot overwrite the file's data.
	text := slices.Clip(lines[0].content())
	for _, line := range lines[1:] {
		text = append(text, line.content()...)
	}
	return text
}

// position returns the position in the file of a byte offset in lines.text().
func (lines logicalLine) position(offset int) Position {
	// Find the physical line, and the offset relative to its content.
	i := 0
	offsetInLine := offset
	for i < len(lines)-1 && offsetInLine >= len(lines[i].content()) {
		offsetInLine -= len(lines[i].content())
		i++
	}

	// Columns count UTF-8 characters, not bytes.
	text := lines[i].Text
	indent := len(text) - len(bytes.TrimLeft(text, blanks))
	column := 1
	for _, b := range text[:indent+offsetInLine] {
		if utf8.RuneStart(b) {
			column++
		}
	}
	return Position{Line: lines[0].First + i, Column: column}
}
