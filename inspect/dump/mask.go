package dump

import (
	"bytes"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// redactedJSON is the JSON string that replaces a secret.
const redactedJSON = `"` + release.Redacted + `"`

// leadingJSONScalar matches a string, number, boolean or null at the start of JSON text.
var leadingJSONScalar = text.LazyRegexp(`^(?:"(?:[^"\\]|\\.)*"|[^,}]*)`)

// mask redacts the named fields, unless they are null, in the JSON object at dst[start:].
// Only the first occurrence of each name is redacted, so the fields must precede any
// nested object.
func mask(dst []byte, start int, fields []string) []byte {
	for _, field := range fields {
		// The pattern cannot match inside a string, where quotes are escaped.
		_, rest, found := bytes.Cut(dst[start:], []byte(`"`+field+`":`))
		if !found {
			continue
		}

		value := leadingJSONScalar().Find(rest)
		if string(value) != "null" {
			valueStart := len(dst) - len(rest)
			dst = slices.Replace(dst, valueStart, valueStart+len(value), []byte(redactedJSON)...)
		}
	}
	return dst
}

// mayContainSecret reports whether the raw bytes of an undecodable record must be masked:
// its type can hold secrets, or even its type number is unreadable.
func (r *recordView) mayContainSecret() bool {
	if r.typ.Control || r.stateDecoder != nil {
		return false
	}
	if t, ok := metadata.TypeOf(r.typ.Number); ok && len(t.Secrets) > 0 {
		return true
	}
	return r.typ.Number < 0 || r.typ.Number == (*metadata.ConfigRecord)(nil).APIKey()
}
