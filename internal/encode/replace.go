package encode

import (
	"bytes"
	"encoding/json"
)

// Replacements maps keys of a JSON object to their new values. If a value is itself of type
// Replacements, it is applied to the nested object at that key. A nil value has no effect.
type Replacements map[string]any

// Replace returns the members of object in their original order, with some values replaced.
// The object must be encoded as a JSON object. Use Replace to substitute [Members] for a
// struct field that is too large to encode at once.
func Replace(object any, replacements Replacements) Members {
	return func(add func(string, any)) {
		var data bytes.Buffer
		if err := JSON(&data, "").Encode(object); err != nil {
			// Members cannot return an error. Pass the object on, so that the writer fails
			// to encode it too and reports the error.
			add("", object)
			return
		}

		// Decoding cannot fail, because the data was just encoded.
		decoder := json.NewDecoder(&data)
		_, _ = decoder.Token() // skip the opening brace
		for decoder.More() {
			token, _ := decoder.Token()
			key, _ := token.(string)
			var original json.RawMessage
			_ = decoder.Decode(&original)

			switch replacement := replacements[key].(type) {
			case nil:
				add(key, original)
			case Replacements:
				add(key, Replace(original, replacement))
			default:
				add(key, replacement)
			}
		}
	}
}
