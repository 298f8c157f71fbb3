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
// It accepts a quoted string with escapes, such as "a\"b", or else everything up to the
// next comma or closing brace, such as 12 in `12,"z":true}`.
var leadingJSONScalar = text.LazyRegexp(`^(?:"(?:[^"\\]|\\.)*"|[^,}]*)`)

// mask redacts the named fields, unless they are null, in the JSON object at dst[start:].
// Only the first occurrence of each name is redacted, so the fields must precede any
// nested object.
func mask(dst []byte, start int, fields []string) []byte {
	for _, field := range fields {
		// A quoted key cannot occur inside a string value, where quotes are escaped.
		_, afterKey, found := bytes.Cut(dst[start:], []byte(`"`+field+`":`))
		if !found {
			continue
		}

		value := leadingJSONScalar().Find(afterKey)
		if string(value) != "null" {
			valueStart := len(dst) - len(afterKey)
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

	// A ConfigRecord has no field that is always secret, but its value can be a password.
	isConfig := r.typ.Number == (*metadata.ConfigRecord)(nil).APIKey()
	isTypeUnreadable := r.typ.Number < 0
	return isConfig || isTypeUnreadable
}
