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
	return &Query{code: code}, err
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

// queryInput converts the JSON of a record to the values that gojq works on. With
// encoding/json, that takes several times as long as decoding the record and running the query.
//
// It accepts only what this package writes: valid JSON in UTF-8, without white space.
type queryInput struct {
	rest string // the text that is not converted yet

	// objects are reused for each record, because allocating maps is most of the work. The
	// current record occupies objects[:used].
	objects []map[string]any
	used    int
}

// convert returns the value of a JSON object. The value is valid until the next call.
func (in *queryInput) convert(object []byte) any {
	in.rest = string(object)
	in.used = 0
	return in.value()
}

// skip consumes the next byte if it is c, and reports whether it did.
func (in *queryInput) skip(c byte) bool {
	if in.rest[0] != c {
		return false
	}
	in.rest = in.rest[1:]
	return true
}

// take consumes and returns the next length bytes.
func (in *queryInput) take(length int) string {
	token := in.rest[:length]
	in.rest = in.rest[length:]
	return token
}

// value consumes and returns the next JSON value. The methods below do the same for one
// type of value each.
func (in *queryInput) value() any {
	switch in.rest[0] {
	case '{':
		return in.object()
	case '[':
		return in.array()
	case '"':
		return in.text()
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
	return in.number()
}

func (in *queryInput) object() map[string]any {
	if in.used == len(in.objects) {
		in.objects = append(in.objects, map[string]any{})
	}
	object := in.objects[in.used]
	in.used++
	clear(object)

	in.skip('{')
	for !in.skip('}') {
		key := in.text()
		in.skip(':')
		object[key] = in.value()
		in.skip(',')
	}
	return object
}

func (in *queryInput) array() []any {
	const usualLength = 3 // most arrays list the replicas of a partition
	array := make([]any, 0, usualLength)

	in.skip('[')
	for !in.skip(']') {
		array = append(array, in.value())
		in.skip(',')
	}
	return array
}

func (in *queryInput) text() string {
	end := 1
	hasEscapes := false
	for ; in.rest[end] != '"'; end++ {
		if in.rest[end] == '\\' {
			hasEscapes = true
			end++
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

// number returns an int if that prints as the same text. Any other number keeps its text, so
// that it stays exact.
func (in *queryInput) number() any {
	end := 0
	for in.rest[end] != ',' && in.rest[end] != '}' && in.rest[end] != ']' {
		end++
	}
	token := in.take(end)

	if n, err := strconv.Atoi(token); err == nil && !strings.HasPrefix(token, "-0") {
		return n
	}
	return json.Number(token)
}
