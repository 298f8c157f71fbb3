package java

import (
	"unicode/utf16"
	"unicode/utf8"
)

// Properties is a parsed properties file. As in java.util.Properties, the last value of
// a key wins. All entries are kept, so that callers can show positions and duplicates.
type Properties struct {
	entries   []Entry
	lastIndex map[string]int // the index in entries of the last entry for each key
}

// ParseProperties parses data as Properties.load does for a Latin-1 stream. If it
// returns an error from [ScanProperties], the result still has all valid entries.
func ParseProperties(data []byte) (*Properties, error) {
	entries, err := ScanProperties(data)
	p := &Properties{lastIndex: make(map[string]int, len(entries))}
	for _, e := range entries {
		p.Add(e)
	}
	return p, err
}

// Add appends an entry, as a later line of the file would.
func (p *Properties) Add(e Entry) {
	if p.lastIndex == nil {
		p.lastIndex = map[string]int{}
	}
	p.lastIndex[e.Key] = len(p.entries)
	p.entries = append(p.entries, e)
}

// Get returns the last value of key and whether the key is present.
func (p *Properties) Get(key string) (string, bool) {
	e, ok := p.Lookup(key)
	return e.Value, ok
}

// Lookup returns the last entry for key and whether the key is present.
func (p *Properties) Lookup(key string) (Entry, bool) {
	if i, ok := p.lastIndex[key]; ok {
		return p.entries[i], true
	}
	return Entry{}, false
}

// Entries returns all entries in file order, including overridden ones. The caller must
// not modify the slice.
func (p *Properties) Entries() []Entry { return p.entries }

// EffectiveEntries returns the last entry for each key, in file order.
func (p *Properties) EffectiveEntries() []Entry { return p.filter(p.isLast) }

// OverriddenEntries returns the entries that a later entry with the same key overrides.
func (p *Properties) OverriddenEntries() []Entry {
	return p.filter(func(i int) bool { return !p.isLast(i) })
}

// isLast reports whether the entry at index i is the last one for its key.
func (p *Properties) isLast(i int) bool { return p.lastIndex[p.entries[i].Key] == i }

// filter returns the entries whose index satisfies keep.
func (p *Properties) filter(keep func(i int) bool) []Entry {
	var entries []Entry
	for i, e := range p.entries {
		if keep(i) {
			entries = append(entries, e)
		}
	}
	return entries
}

// Position is a line and column in a properties file, both starting at 1. The column
// counts UTF-8 characters to agree with editors, although Java reads the file as
// Latin-1. The zero value means that there is no position.
type Position struct{ Line, Column int }

// IsZero reports whether p is not a position in a file.
func (p Position) IsZero() bool { return p.Line == 0 }

// Entry is one key and its value. A key that appears twice has two entries.
type Entry struct {
	// Key and Value are unescaped. A lone surrogate, which UTF-8 cannot encode, becomes
	// U+FFFD.
	Key, Value string
	// KeyPos and ValuePos are the starting positions. ValuePos is set even for an empty
	// value.
	KeyPos, ValuePos Position

	source      logicalLine // nil if the entry was not read from a file
	valueOffset int         // the start of the value in source.text()
}

// Place returns the position to show for the entry. That is the value, unless the key
// has no separator or the value starts on another line.
func (e Entry) Place() Position {
	isOnSameLine := e.ValuePos.Line == e.KeyPos.Line
	hasSeparator := e.ValuePos.Column != e.KeyPos.Column+len(e.Key)
	if isOnSameLine && hasSeparator {
		return e.ValuePos
	}
	return e.KeyPos
}

// PositionAt returns the position in the file of byte i of e.Value. The index may be
// len(e.Value).
func (e Entry) PositionAt(i int) Position {
	if e.source == nil {
		return e.ValuePos
	}

	// Decode the value again until the decoded text includes byte i.
	text := e.source.text()
	offset := e.valueOffset
	decodedLength := 0
	for offset < len(text) {
		unit, length, _ := nextUnit(text[offset:]) // parseEntry has checked the escapes
		if utf16.IsSurrogate(rune(unit)) {
			decodedLength += 2 // a surrogate pair takes four bytes in UTF-8
		} else {
			decodedLength += utf8.RuneLen(rune(unit))
		}
		if decodedLength > i {
			break
		}
		offset += length
	}
	return e.source.position(offset)
}

// MalformedEscapeError reports a \u that is not followed by four hexadecimal digits.
// Java rejects the whole file in that case.
type MalformedEscapeError struct {
	Pos      Position // the place of the backslash
	Key      string   // the key on that line as far as it could be read
	Sequence string   // up to six bytes, starting at the backslash
}

// newMalformedEscapeError returns the error for the escape at an offset in source.text().
func newMalformedEscapeError(source logicalLine, key string, offset int) *MalformedEscapeError {
	text := source.text()
	end := min(offset+unicodeEscapeLength, len(text))
	return &MalformedEscapeError{Pos: source.position(offset), Key: key, Sequence: string(text[offset:end])}
}

// Error returns Java's message, which does not include the position.
func (e *MalformedEscapeError) Error() string { return "Malformed \\uxxxx encoding." }

// ScanProperties returns the valid entries of data in order. The error, if any, is a
// [*MalformedEscapeError] for the first invalid entry.
func ScanProperties(data []byte) (entries []Entry, firstErr error) {
	lines := Lines(data)
	for i, line := range lines {
		if line.Comment || line.Continued {
			continue
		}

		// The line starts an entry, which includes the continuation lines after it.
		end := i + 1
		for end < len(lines) && lines[end].Continued {
			end++
		}

		entry, err := parseEntry(lines[i:end])
		if err == nil {
			entries = append(entries, entry)
		} else if firstErr == nil {
			firstErr = err
		}
	}
	return entries, firstErr
}

// parseEntry splits a logical line into its key and value and unescapes them.
func parseEntry(source logicalLine) (Entry, error) {
	text := source.text()
	keyLength := keyEnd(text)
	valueOffset := valueStart(text, keyLength)

	key, badKeyOffset := unescape(text[:keyLength])
	if badKeyOffset != noBadEscape {
		return Entry{}, newMalformedEscapeError(source, key, badKeyOffset)
	}
	value, badValueOffset := unescape(text[valueOffset:])
	if badValueOffset != noBadEscape {
		return Entry{}, newMalformedEscapeError(source, key, valueOffset+badValueOffset)
	}

	return Entry{
		Key:         key,
		Value:       value,
		KeyPos:      source.position(0),
		ValuePos:    source.position(valueOffset),
		source:      source,
		valueOffset: valueOffset,
	}, nil
}
