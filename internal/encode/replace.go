package encode

import (
	"bytes"
	"encoding/json"
)

// Replacements maps keys of a JSON object to their new values. A value that is itself
// Replacements applies to the object that has the key.
type Replacements map[string]any

// Replace returns the members of object, which must have a JSON object as its JSON form, in
// their original order and with some values replaced. It lets a struct have [Members] in place
// of a field that is too large to encode at once.
func Replace(object any, replacements Replacements) Members {
	return func(add func(string, any)) {
		var data bytes.Buffer
		if err := JSON(&data, "").Encode(object); err != nil {
			add("", object) // the writer fails in the same way, and reports the error
			return
		}

		// Decoding cannot fail, because the data was just encoded.
		decoder := json.NewDecoder(&data)
		_, _ = decoder.Token()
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
