package config

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// A JoinedSecret is a secret that was cut from the value of another setting; see
// [release.CutJoinedSecret].
type JoinedSecret struct {
	Key  string // the setting whose value includes the secret
	Line int    // 0 for an override

	FollowsBackslash bool   // see [release.JoinedSecret]
	Reference        string // the ${provider:path:key} whose value includes the secret, or ""
}

// cutJoinedSecret returns an override or the value of a config provider without a joined secret.
// If there is such a mistake, it records origin.
func (c *checker) cutJoinedSecret(origin JoinedSecret, value string) string {
	if c.opts.ShowResolved {
		return value
	}
	kept, isMistake := release.CutJoinedSecret(origin.Key, value)
	if isMistake {
		c.joined = append(c.joined, origin)
	}
	return kept
}

// reportJoinedDirectories lists the node's directory settings from which a secret was cut as unresolved.
//
// Kafka accepts such a path, so neither the redacted nor the intended path may be read or formatted.
// The node's data is at the intended path if the line was joined later, and at the joined path if
// the node has already run with it.
func (c *checker) reportJoinedDirectories() {
	_, dataKey := c.effectiveLogDirs()
	for _, key := range []string{dataKey, MetadataDirKey} {
		// The secret may have been in a line that another line overrides.
		wasCut := slices.ContainsFunc(c.joined, func(secret JoinedSecret) bool { return secret.Key == key })
		if !wasCut || !strings.Contains(c.original(key), release.Redacted) {
			continue
		}

		entry, _ := c.Props.Lookup(key)
		c.unresolved = append(c.unresolved, Unresolved{
			Key:       key,
			Pos:       entry.KeyPos,
			Reference: "the path",
			Reason:    "a secret is joined to the path",
			IsJoined:  true,
		})
	}
}
