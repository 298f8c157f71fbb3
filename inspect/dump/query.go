package dump

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/itchyny/gojq"
)

// Query is a compiled jq expression.
type Query struct{ code *gojq.Code }

// NewQuery compiles a jq expression.
func NewQuery(expression string) (*Query, error) {
	parsed, err := gojq.Parse(expression)
	if err != nil {
		return nil, err
	}
	code, err := gojq.Compile(parsed)
	if err != nil {
		return nil, err
	}
	return &Query{code: code}, nil
}

// run runs the expression on a value and appends each of its results, as JSON, to results.
func (q *Query) run(value any, results [][]byte) ([][]byte, error) {
	it := q.code.Run(value)
	for {
		v, ok := it.Next()
		if !ok {
			return results, nil
		}
		if err, ok := v.(error); ok {
			return results, fmt.Errorf("jq: %w", err)
		}
		text, err := gojq.Marshal(v)
		if err != nil {
			return results, fmt.Errorf("jq: %w", err)
		}
		results = append(results, text)
	}
}

// A queryInput converts the JSON of a record to the values that gojq works on. It is used
// instead of encoding/json, which would take several times as long as the rest of the work
// for a record.
//
// It accepts only what this package writes: valid JSON in UTF-8, without white space. Other
// input may cause a panic.
type queryInput struct {
	unread string // the text that is not converted yet

	// objects are reused for each record, because allocating maps is most of the work. The
	// current record occupies objects[:used].
	objects []map[string]any
	used    int
}

// convert returns the value of a JSON object. The value is valid until the next call.
func (in *queryInput) convert(object []byte) any {
	in.unread = string(object)
	in.used = 0
	return in.parseValue()
}

// skip consumes the next byte if it is c, and reports whether it did.
func (in *queryInput) skip(c byte) bool {
	if in.unread[0] != c {
		return false
	}
	in.unread = in.unread[1:]
	return true
}

// take consumes and returns the next length bytes.
func (in *queryInput) take(length int) string {
	token := in.unread[:length]
	in.unread = in.unread[length:]
	return token
}

// parseValue consumes and returns the next JSON value.
func (in *queryInput) parseValue() any {
	switch in.unread[0] {
	case '{':
		return in.parseObject()
	case '[':
		return in.parseArray()
	case '"':
		return in.parseString()
	case 't':
		in.take(len("true"))
		return true
	case 'f':
		in.take(len("false"))
		return false
	case 'n':
		in.take(len("null"))
		return nil
	}
	return in.parseNumber()
}

// parseObject consumes an object and returns it in the next unused map of in.objects.
func (in *queryInput) parseObject() map[string]any {
	if in.used == len(in.objects) {
		in.objects = append(in.objects, map[string]any{})
	}
	object := in.objects[in.used]
	in.used++
	clear(object)

	in.skip('{')
	for !in.skip('}') {
		key := in.parseString()
		in.skip(':')
		object[key] = in.parseValue()
		in.skip(',')
	}
	return object
}

// parseArray consumes and returns an array.
func (in *queryInput) parseArray() []any {
	const usualLength = 3 // most arrays list the replicas of a partition
	array := make([]any, 0, usualLength)

	in.skip('[')
	for !in.skip(']') {
		array = append(array, in.parseValue())
		in.skip(',')
	}
	return array
}

// parseString consumes a string and returns it without quotes and escapes.
func (in *queryInput) parseString() string {
	end := 1 // skip the opening quote
	hasEscapes := false
	for ; in.unread[end] != '"'; end++ {
		if in.unread[end] == '\\' {
			hasEscapes = true
			end++ // the escaped byte cannot end the string
		}
	}
	quoted := in.take(end + 1)
	if !hasEscapes {
		return quoted[1:end]
	}

	var unquoted string
	_ = json.Unmarshal([]byte(quoted), &unquoted) // the text is valid
	return unquoted
}

// parseNumber consumes a number. It returns an int for an integer that fits, except for "-0",
// which would lose its sign. Any other number is a [json.Number], so that it stays exact.
func (in *queryInput) parseNumber() any {
	end := 0
	for !endsValue(in.unread[end]) {
		end++
	}
	token := in.take(end)

	if n, err := strconv.Atoi(token); err == nil && !strings.HasPrefix(token, "-0") {
		return n
	}
	return json.Number(token)
}

// endsValue reports whether c is a delimiter that can follow a value.
func endsValue(c byte) bool { return c == ',' || c == '}' || c == ']' }
