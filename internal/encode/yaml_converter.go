package encode

import (
	"bytes"
	"slices"
)

// yamlConverter converts compact JSON to YAML in a single pass, without decoding it.
//
// It does not check its input, which must be valid JSON without white space, followed by a
// newline. The newline delimits a number or keyword at the end of the input.
type yamlConverter struct {
	in      []byte // the JSON that has not been converted yet
	out     []byte // the YAML so far
	scalars *scalarCache
}

// convertValue converts the next value, which starts at pos within a block that is
// indented by depth spaces.
func (c *yamlConverter) convertValue(depth int, pos position) {
	if c.needsBlockStyle() {
		c.convertBlock(depth, pos)
		return
	}

	if pos != atLineStart {
		c.out = append(c.out, ' ')
	}
	c.convertInline(blockContext)
}

// needsBlockStyle reports whether the next value is written with one entry per line.
func (c *yamlConverter) needsBlockStyle() bool {
	switch c.in[0] {
	case '{':
		// Reports can list many partitions, so each partition takes only one line.
		isEmpty := c.in[1] == '}'
		return !isEmpty && !bytes.HasPrefix(c.in, []byte(`{"partition":`))
	case '[':
		return hasNestedCollection(c.in)
	}
	return false
}

// convertBlock converts the next list or object to one entry per line.
func (c *yamlConverter) convertBlock(depth int, pos position) {
	isObject := c.in[0] == '{'

	// A nested block is indented, except that the dashes of a list line up with its key.
	isObjectAfterKey := isObject && pos == afterKey
	if isObjectAfterKey || pos == afterDash {
		depth += indentWidth
	}

	for i := 0; c.nextElement(); i++ {
		c.out = beginEntry(c.out, i, depth, pos)
		if isObject {
			c.convertKey(blockContext)
			c.out = append(c.out, ':')
			c.convertValue(depth, afterKey)
		} else {
			c.out = append(c.out, '-')
			c.convertValue(depth, afterDash)
		}
	}
}

// convertInline converts the next value to a single line.
func (c *yamlConverter) convertInline(context yamlContext) {
	switch c.in[0] {
	case '{':
		c.convertFlow('{', '}')
	case '[':
		c.convertFlow('[', ']')
	case '"':
		c.convertString(context)
	default:
		// Numbers, booleans and null are the same in JSON and YAML.
		end := slices.IndexFunc(c.in, endsValue)
		c.out = append(c.out, c.in[:end]...)
		c.in = c.in[end:]
	}
}

// convertFlow converts the next list or object to the form [a, b] or {a: b}.
func (c *yamlConverter) convertFlow(opening, closing byte) {
	c.out = append(c.out, opening)
	for i := 0; c.nextElement(); i++ {
		if i > 0 {
			c.out = append(c.out, ", "...)
		}
		if opening == '{' {
			c.convertKey(flowContext)
			c.out = append(c.out, ": "...)
		}
		c.convertInline(flowContext)
	}
	c.out = append(c.out, closing)
}

// convertKey converts the next key of an object, and skips the colon after it.
func (c *yamlConverter) convertKey(context yamlContext) {
	c.convertString(context)
	c.in = c.in[1:]
}

// convertString converts the next value, which must be a string.
func (c *yamlConverter) convertString(context yamlContext) {
	size := stringLength(c.in)
	c.out = append(c.out, c.scalars.toYAML(c.in[:size], context)...)
	c.in = c.in[size:]
}

// nextElement consumes the opening bracket or comma before the next element of a list or
// object. If there is no element, it consumes the closing bracket and returns false.
func (c *yamlConverter) nextElement() bool {
	delimiter := c.in[0]
	c.in = c.in[1:]
	if delimiter != '[' && delimiter != '{' {
		return delimiter == ','
	}

	isEmpty := c.in[0] == ']' || c.in[0] == '}'
	if isEmpty {
		c.in = c.in[1:]
	}
	return !isEmpty
}

// endsValue reports whether b can follow a value in the input of a yamlConverter.
func endsValue(b byte) bool {
	switch b {
	case ',', ']', '}', '\n':
		return true
	}
	return false
}

// hasNestedCollection reports whether the JSON list at the start of in contains a list or
// an object.
func hasNestedCollection(in []byte) bool {
	for i := 1; in[i] != ']'; {
		switch in[i] {
		case '[', '{':
			return true
		case '"':
			i += stringLength(in[i:]) // brackets in a string do not count
		default:
			i++
		}
	}
	return false
}

// stringLength returns the length, including quotes, of the JSON string at the start of in.
func stringLength(in []byte) int {
	for i := 1; ; i++ {
		switch in[i] {
		case '\\':
			i++ // skip the escaped character, which may be a quote
		case '"':
			return i + 1
		}
	}
}
