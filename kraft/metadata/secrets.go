package metadata

import "github.com/kraftctl/kraftctl/kraft/release"

// Secrets returns the JSON names of the fields of rec that must be redacted by default.
// These are the secret fields of its type, or the value of a ConfigRecord whose name is
// [release.Sensitive].
func Secrets(rec Record) []string {
	if c, ok := rec.(*ConfigRecord); ok {
		if c.Value.Valid && release.Sensitive(c.Name) {
			return []string{"value"}
		}
		return nil
	}
	if t, ok := TypeOf(rec.APIKey()); ok {
		return t.Secrets
	}
	return nil
}
