package connection

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// A Fingerprint is equal for ends that [Connect] cannot tell apart without [Facts]. A caller with many
// nodes needs to connect only one end of each group. The results differ at most in the
// listener prefix of an [Obstacle]'s key.
type Fingerprint [sha256.Size]byte

// Fingerprint returns the fingerprint of the client.
func (c *Client) Fingerprint() Fingerprint {
	isRead := func(option string) bool { return !strings.HasPrefix(option, "user_") }
	return c.fingerprint(isRead, c.Mechanism)
}

// Fingerprint returns the fingerprint of the server.
func (s *Server) Fingerprint() Fingerprint {
	isRead := func(option string) bool { return option != "username" && option != "password" }
	return s.fingerprint(isRead, s.Mechanisms, s.IsMissing, s.clientAuth, s.mappingRules, s.principalBuilder,
		s.authorizer)
}

// fingerprint hashes the end and the settings of its role. isRead selects the JAAS options of that role.
func (e *End) fingerprint(isRead func(option string) bool, settings ...any) Fingerprint {
	// Strings are quoted, because a principal in super.users can contain spaces.
	data := fmt.Appendf(nil, "%#v\n", []any{e.Listener, e.Protocol, e.Keystore, e.JAASFile, e.tlsVersions, settings})
	for _, mechanism := range sliceutil.SortedKeys(e.logins) {
		l := e.logins[mechanism]
		data = fmt.Appendln(data, l.key, l.isSet, l.hasReference, l.handlerKey)
		if l.entry != nil {
			options := maps.Clone(l.entry.Options)
			maps.DeleteFunc(options, func(name, _ string) bool { return !isRead(name) })
			data = fmt.Appendf(data, "%s %q\n", l.entry.Module, options)
		}
	}
	return sha256.Sum256(data)
}
