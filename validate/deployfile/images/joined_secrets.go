package images

// This file cuts off the secrets that have become part of the value of another variable, for
// example because a line was appended to an env file without a final line break.

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/deployfile/keyval"
)

// SetVariable is like [keyval.Settings.Set], but omits a joined secret.
func SetVariable(s *keyval.Settings, variable keyval.Setting) {
	if kept, isJoined := CutJoinedSecret(variable.Name, variable.Value); isJoined {
		variable.JoinedSecret = strings.TrimPrefix(variable.Value, strings.TrimSuffix(kept, release.Redacted))
		variable.Value = kept
		variable.Template, _ = CutJoinedSecret(variable.Name, variable.Template)
		variable.Place.Excerpt = "" // the source may spell the secret differently
	}
	s.Set(variable)
}

// CutJoinedSecret returns the value of a variable without a joined secret.
func CutJoinedSecret(name, value string) (kept string, isJoined bool) {
	if strings.HasSuffix(name, ClusterIDVariable) {
		kept, _ = release.CutJoinedSecret(name, value)
		return kept, release.AssignsSecret(value)
	}

	key := knownKeyOf(name)
	if key == "" {
		return release.CutJoinedVariable(value)
	}

	// The image does not escape the value, so a line break in it starts another property.
	property := cutProperty(key + "=" + value)
	return strings.TrimPrefix(property.kept, key+"="), property.isJoined
}

// knownKeyOf returns the key of Kafka that a variable sets, or "" if there is none.
var knownKeyOf = text.Memoize(func(variable string) string {
	key := ScriptKey(strings.TrimPrefix(variable, BitnamiFamily.Prefix))
	if release.IsUnknownConfigKey(key) {
		return ""
	}
	return key
})

// cutText is a text without its joined secrets.
type cutText struct {
	kept     string
	isJoined bool
}

// cutProperty applies [release.HideJoinedSecrets] to a line, which many nodes usually repeat.
var cutProperty = text.Memoize(func(line string) cutText {
	hidden, mistakes := release.HideJoinedSecrets([]byte(line))
	return cutText{kept: string(hidden), isJoined: len(mistakes) > 0}
})
