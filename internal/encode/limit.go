package encode

import (
	"cmp"
	"fmt"
)

// A Limit bounds a part of a JSON document. The size of a document says little about the
// memory that decoding needs: the three bytes "{}," can stand for a struct of a kilobyte.
type Limit struct {
	// Items is the number of list elements and object members that the part may have in total.
	Items int
	// OfStructs exempts the members of objects, for a part that is decoded without maps.
	OfStructs bool
	// Bytes is the total size that the part may have. Zero means no limit.
	Bytes int

	// Parts are the limits for nested values, which do not count toward this limit. A key is a
	// path of member names, such as "nodes.config". Lists add nothing to a path.
	Parts map[string]*Limit
}

// maxDepth limits the nesting of a document, on which the size of its indented form depends.
const maxDepth = 16

// Check returns an error if a JSON document exceeds l. Call it before decoding a document that
// is not trusted. It does not check the syntax.
func (l *Limit) Check(data []byte) error {
	s := limitScanner{usages: map[*Limit]*usage{}}
	s.open = []container{{usage: &usage{limit: l}}}
	s.value = s.open[0]

	for i := 0; i < len(data); {
		length := 1
		if data[i] == '"' {
			length = quotedLength(data[i:])
		}
		if err := s.scan(data[i : i+length]); err != nil {
			return err
		}
		i += length
	}
	return nil
}

// usage is how much of a limit the document has used so far.
type usage struct {
	limit *Limit
	name  string // the last element of the part's path; empty for the document
	items int
	bytes int
}

// container is a list or an object, or a value that may become one.
type container struct {
	*usage
	path       string // relative to the part that usage belongs to
	isList     bool
	hasContent bool
}

// limitScanner holds the state of [Limit.Check].
type limitScanner struct {
	usages     map[*Limit]*usage
	open       []container // the enclosing containers, innermost last
	value      container   // the place of the next value
	lastString []byte      // with its quotes
}

// scan accounts for a string, or for one byte outside of strings.
func (s *limitScanner) scan(token []byte) error {
	current := &s.open[len(s.open)-1]
	current.bytes += len(token)

	c := token[0]
	isEnd := c == ']' || c == '}'
	isFirstElement := current.isList && !current.hasContent && c > ' ' && !isEnd
	if isFirstElement || (current.isList && c == ',') {
		current.hasContent = true
		current.items++
		s.value = container{usage: current.usage, path: current.path}
	}

	switch {
	case c == '"':
		s.lastString = token
	case c == ':':
		if !current.limit.OfStructs {
			current.items++
		}
		s.value = s.member(current)
	case c == '[' || c == '{':
		if len(s.open) > maxDepth {
			return fmt.Errorf("the values are nested more than %d levels deep", maxDepth)
		}
		s.value.isList = c == '['
		s.open = append(s.open, s.value)
	case isEnd && len(s.open) > 1:
		s.open = s.open[:len(s.open)-1]
	}
	return current.check()
}

// member returns the place of the member of object whose name was just read. A name in another
// spelling, which a decoder may accept, stays under the limit of the object.
func (s *limitScanner) member(object *container) container {
	const maxPathLength = 200
	mayStartPart := len(object.limit.Parts) > 0 && len(s.lastString) > len(`""`)
	if !mayStartPart || len(object.path)+len(s.lastString) > maxPathLength {
		return container{usage: object.usage, path: "?"} // matches no part
	}

	name := s.lastString[1 : len(s.lastString)-1]
	var path string
	if object.path == "" {
		path = string(name)
	} else {
		path = object.path + "." + string(name)
	}

	limit := object.limit.Parts[path]
	if limit == nil {
		return container{usage: object.usage, path: path}
	}
	if s.usages[limit] == nil {
		s.usages[limit] = &usage{limit: limit, name: string(name)}
	}
	return container{usage: s.usages[limit]}
}

// check returns an error if the limit is exceeded.
func (u *usage) check() error {
	switch {
	case u.items > u.limit.Items:
		return fmt.Errorf("%s has more than %d entries", cmp.Or(u.name, "the file"), u.limit.Items)
	case u.limit.Bytes > 0 && u.bytes > u.limit.Bytes:
		return fmt.Errorf("%s has more than %d bytes outside of its long lists",
			cmp.Or(u.name, "the file"), u.limit.Bytes)
	}
	return nil
}

// quotedLength returns the length of the string at the start of data, including its quotes.
func quotedLength(data []byte) int {
	for i := 1; i < len(data); i++ {
		switch data[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return len(data)
}
