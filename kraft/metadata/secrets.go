package metadata

import "github.com/kraftctl/kraftctl/kraft/release"

// Secrets returns the JSON names of the fields of rec that must be redacted by default.
// These are the secret fields of its type, or the value of a ConfigRecord for which
// [release.SensitiveValue] is true. The result must not be modified.
func Secrets(rec Record) []string {
	if c, ok := rec.(*ConfigRecord); ok {
		if c.Value.Valid && release.SensitiveValue(c.Name, c.Value.String) {
			return []string{"value"}
		}
		return nil
	}
	if t, ok := TypeOf(rec.APIKey()); ok {
		return t.Secrets
	}
	return nil
}
