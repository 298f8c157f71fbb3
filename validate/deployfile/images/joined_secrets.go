package images

// This file cuts off the secrets that have become part of the value of another variable, for
// example because a line was appended to an env file without a final line break.

import (
	"strings"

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

	key := ScriptKey(strings.TrimPrefix(name, BitnamiFamily.Prefix))
	if release.IsUnknownConfigKey(key) {
		return release.CutJoinedVariable(value)
	}

	// The image does not escape the value, so a line break in it starts another property.
	hidden, mistakes := release.HideJoinedSecrets([]byte(key + "=" + value))
	return strings.TrimPrefix(string(hidden), key+"="), len(mistakes) > 0
}
