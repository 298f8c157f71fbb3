package image

import (
	"bytes"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// Redacted returns a description, such as "SCRAM user alice", of a secret in img that was
// replaced with [release.Redacted]. It returns "" if there is none. Redacted images come
// from incident bundles, and a node that is restored from one would lose the secret.
func (img *Image) Redacted() string {
	var found []string
	for user, c := range img.Users {
		if c.Redacted() {
			found = append(found, "SCRAM user "+user.Name)
		}
	}
	for _, configs := range img.Configs {
		for name, value := range configs {
			if IsRedactedValue(value) {
				found = append(found, "configuration "+name)
			}
		}
	}
	if len(found) == 0 {
		return ""
	}

	// Map order is random, so choose the first description in sorted order.
	return slices.Min(found)
}

// Redacted reports whether the salt or the stored key was replaced with [release.Redacted].
func (c *Credential) Redacted() bool {
	marker := []byte(release.Redacted)
	return bytes.HasPrefix(c.StoredKey, marker) || bytes.HasPrefix(c.Salt, marker)
}

// IsRedactedValue reports whether all or part of a configuration value was replaced with
// [release.Redacted].
func IsRedactedValue(value string) bool { return strings.Contains(value, release.Redacted) }
