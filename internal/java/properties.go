package java

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Properties is a file as Java holds it once read: one value a key, the last one given. It remembers
// every entry, so that the place of a key, and an earlier value that a later one hides, can be shown.
type Properties struct {
	entries []Entry
	last    map[string]int
}

// ParseProperties scans data into Properties. The error is Scan's; what could be read is returned all the same.
func ParseProperties(data []byte) (*Properties, error) {
	entries, err := ScanProperties(data)
	p := &Properties{last: make(map[string]int, len(entries))}
	for _, e := range entries {
		p.Add(e)
	}
	return p, err
}

// Add appends an entry, as a later line of the file would.
func (p *Properties) Add(e Entry) {
	if p.last == nil {
		p.last = map[string]int{}
	}
	p.last[e.Key] = len(p.entries)
	p.entries = append(p.entries, e)
}

// Get returns the value of key, the last one given, and whether there is one.
func (p *Properties) Get(key string) (string, bool) {
	e, ok := p.Lookup(key)
	return e.Value, ok
}

// Lookup returns the entry that decides the value of key.
func (p *Properties) Lookup(key string) (Entry, bool) {
	if i, ok := p.last[key]; ok {
		return p.entries[i], true
	}
	return Entry{}, false
}

// Entries lists all entries in file order, hidden ones included. The slice must not be changed.
func (p *Properties) Entries() []Entry { return p.entries }

// Deciding lists the entry that decides each key, in the order of the deciding lines.
func (p *Properties) Deciding() []Entry { return p.entriesThat(true) }

// Hidden lists the entries whose value a later line of the same key replaces.
func (p *Properties) Hidden() []Entry { return p.entriesThat(false) }

func (p *Properties) entriesThat(decide bool) []Entry {
	var entries []Entry
	for i, e := range p.entries {
		if (p.last[e.Key] == i) == decide {
			entries = append(entries, e)
		}
	}
	return entries
}

// Position is a place in a properties file as an editor shows it: both numbers start at 1.
// The column counts characters of a UTF-8 file, so an editor's cursor agrees with it although Java
// reads the same bytes as Latin-1. The zero Position means "nowhere in the file".
type Position struct{ Line, Column int }

// IsZero reports whether p is no place in a file.
func (p Position) IsZero() bool { return p.Line == 0 }

// Entry is one key and value in the order of the file. A key given twice makes two entries.
type Entry struct {
	// Key and Value are the texts Java sees. A lone surrogate, which no Go string can hold, becomes U+FFFD.
	Key, Value string
	// KeyPos and ValuePos are where each begins; an empty value begins where it would have begun.
	KeyPos, ValuePos Position

	written written
	value   int // where in it the value begins
}

// Place returns where to point for the entry: at the value, unless the key stands alone or the value begins on another line.
func (e Entry) Place() Position {
	if e.ValuePos.Line == e.KeyPos.Line && e.ValuePos.Column != e.KeyPos.Column+len(e.Key) {
		return e.ValuePos
	}
	return e.KeyPos
}

// MalformedEscapeError reports that \u is not followed by four hexadecimal digits. Java refuses the whole file.
type MalformedEscapeError struct {
	Pos      Position // the place of the backslash
	Key      string   // the key on that line as far as it could be read
	Sequence string   // what stands there from the backslash on, at most six characters
}

// Error is Java's own text; the place is in Pos.
func (e *MalformedEscapeError) Error() string { return "Malformed \\uxxxx encoding." }

// ScanProperties reads all entries of data. The error is a *MalformedEscapeError for the first bad escape;
// the entries before and after it are returned all the same.
func ScanProperties(data []byte) (entries []Entry, first error) {
	lines := Lines(data)
	for i, l := range lines {
		if l.Comment || l.Continued {
			continue
		}
		end := i + 1
		for end < len(lines) && lines[end].Continued {
			end++
		}
		w := written(lines[i:end])
		text := w.text()
		key := keyEnd(text)
		e := Entry{written: w, value: valueStart(text, key), KeyPos: w.position(0)}
		e.ValuePos = w.position(e.value)
		var badKey, badValue int
		e.Key, badKey = unescape(text[:key])
		e.Value, badValue = unescape(text[e.value:])
		switch bad := badKey; {
		case badKey < 0 && badValue < 0:
			entries = append(entries, e)
		case first == nil:
			if badKey < 0 {
				bad = e.value + badValue
			}
			first = &MalformedEscapeError{Pos: w.position(bad), Key: e.Key, Sequence: string(text[bad:min(bad+6, len(text))])}
		}
	}
	return entries, first
}

// PositionAt returns the place in the file of byte i of the Value; i may be len(Value).
func (e Entry) PositionAt(i int) Position {
	if e.written == nil {
		return e.ValuePos
	}
	text, at := e.written.text(), e.value
	for size := 0; at < len(text); {
		unit, length := nextUnit(text[at:])
		if utf16.IsSurrogate(rune(unit)) {
			size += 2 // two of them make a character of four bytes
		} else {
			size += utf8.RuneLen(rune(unit))
		}
		if size > i {
			break
		}
		at += max(length, 1)
	}
	return e.written.position(at)
}

type written []Line

func (l Line) part() []byte {
	text := bytes.TrimLeft(l.Text, blanks)
	if l.Continues {
		return text[:len(text)-1]
	}
	return text
}

func (w written) text() []byte {
	text := w[0].part()
	for _, l := range w[1:] {
		text = append(text[:len(text):len(text)], l.part()...)
	}
	return text
}

// position returns where byte at of the text stands in the file.
func (w written) position(at int) Position {
	i := 0
	for ; i < len(w)-1 && at >= len(w[i].part()); i++ {
		at -= len(w[i].part())
	}
	before := w[i].Text[:len(w[i].Text)-len(bytes.TrimLeft(w[i].Text, blanks))+at]
	column := 1
	for _, b := range before {
		if b&0xC0 != 0x80 { // the bytes after the first of a UTF-8 character take no column
			column++
		}
	}
	return Position{w[0].First + i, column}
}

// unescape returns the text that bytes of a file stand for, and where the first bad escape is; -1 when there is none.
func unescape(text []byte) (string, int) {
	if !bytes.ContainsFunc(text, func(r rune) bool { return r == '\\' || r >= utf8.RuneSelf }) {
		return string(text), -1
	}
	bad := -1
	var units []uint16
	for at := 0; at < len(text); {
		unit, length := nextUnit(text[at:])
		if length > 0 {
			units = append(units, unit)
		} else if bad < 0 {
			bad = at
		}
		at += max(length, 1)
	}
	return string(utf16.Decode(units)), bad
}

// nextUnit returns the UTF-16 unit that a text begins with, and how many bytes it takes; 0 for a bad escape.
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
	n, err := strconv.ParseUint(string(text[2:min(6, len(text))]), 16, 16)
	if err != nil || len(text) < 6 {
		return 0, 0
	}
	return uint16(n), 6
}

// Line is one line of a properties file as an editor shows it, and what it is to Java.
type Line struct {
	// Text is the line without its End, which is LF, CR, CR LF, or nothing behind the last one.
	Text, End []byte
	// Comment lines say nothing, blank ones and those with nothing but a backslash included; Continued ones go on from the line before; Continues says that the next one
	// goes on from this.
	Comment, Continued, Continues bool
	// First is the number of the line that the entry begins on, and Key its key as written: escapes stay, as no key of Kafka's needs any.
	First int
	Key   string
}

const blanks = " \t\f"

// Lines returns the lines of a properties file.
func Lines(data []byte) []Line {
	var lines []Line
	for len(data) > 0 {
		end, next := len(data), len(data)
		if i := bytes.IndexAny(data, "\r\n"); i >= 0 {
			end, next = i, i+1
			if bytes.HasPrefix(data[i:], []byte("\r\n")) {
				next++
			}
		}
		line := Line{Text: data[:end], End: data[end:next], First: len(lines) + 1}
		content := bytes.TrimLeft(line.Text, blanks)
		isLoneBackslash := string(content) == `\` && end+1 < len(data)
		if last := len(lines) - 1; last >= 0 && lines[last].Continues {
			line.Continued, line.First, line.Key = true, lines[last].First, lines[last].Key
		} else if line.Comment = len(content) == 0 || content[0] == '#' || content[0] == '!' || isLoneBackslash; !line.Comment {
			line.Key = string(content[:keyEnd(content)])
		}
		line.Continues = !line.Comment && (len(line.Text)-len(bytes.TrimRight(line.Text, `\`)))%2 == 1
		lines = append(lines, line)
		data = data[next:]
	}
	return lines
}

// Value returns the part of the line that belongs to the value.
func (l Line) Value() []byte {
	rest := bytes.TrimLeft(l.Text, blanks)
	if l.Continued {
		return rest
	}
	return rest[valueStart(rest, len(l.Key)):]
}

// keyEnd returns where the key ends that an entry begins with: at the first blank, = or : without a backslash before it.
func keyEnd(entry []byte) int {
	for i := 0; i < len(entry); i++ {
		switch entry[i] {
		case '\\':
			i++
		case '=', ':', ' ', '\t', '\f':
			return i
		}
	}
	return len(entry)
}

// valueStart returns where the value begins behind a key: after blanks, one = or :, and blanks.
func valueStart(entry []byte, keyEnd int) int {
	rest := bytes.TrimLeft(entry[keyEnd:], blanks)
	if len(rest) > 0 && (rest[0] == '=' || rest[0] == ':') {
		rest = bytes.TrimLeft(rest[1:], blanks)
	}
	return len(entry) - len(rest)
}

// Escaping is how far escapes go, as java.util.Properties.store decides by the kind of its output.
type Escaping int

const (
	// ToWriter escapes as store(Writer) does: characters beyond ASCII stay as they are.
	// Kafka writes meta.properties this way, in UTF-8.
	ToWriter Escaping = iota
	// ToStream escapes as store(OutputStream) does: everything outside printable ASCII becomes \uXXXX.
	ToStream
)

// EscapeKey returns the text to write for a key.
func EscapeKey(key string, escaping Escaping) string {
	return strings.ReplaceAll(escape(key, escaping), " ", `\ `)
}

// EscapeValue returns the text to write for a value: of its blanks only a leading one is escaped.
func EscapeValue(value string, escaping Escaping) string {
	if strings.HasPrefix(value, " ") {
		return `\` + escape(value, escaping)
	}
	return escape(value, escaping)
}

var escapes = strings.NewReplacer("\t", `\t`, "\n", `\n`, "\r", `\r`, "\f", `\f`, `\`, `\\`, "=", `\=`, ":", `\:`, "#", `\#`, "!", `\!`)

// escape leaves blanks alone.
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
