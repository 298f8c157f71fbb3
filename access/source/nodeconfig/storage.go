package nodeconfig

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// storageSettings are the prefixes of the settings that identify a node, locate its
// directories and its quorum, or decide what it does with its replicas.
var storageSettings = []string{
	"process.roles", "node.id", "broker.id",
	"log.", "metadata.", "remote.log.storage.system.enable",
	"min.insync.replicas", "unclean.leader.election.enable",
	"controller.quorum.", "controller.listener.names",
	"listeners", "advertised.listeners", "listener.security.protocol.map",
	"inter.broker.", "security.inter.broker.protocol", "unstable.",
}

// retentionSettings are the prefixes of the settings that decide when Kafka deletes records.
var retentionSettings = []string{"log.retention.", "log.local.retention.", "log.cleanup.policy"}

// A retention setting whose config provider could not be queried must not turn into Kafka's
// default. It refers to a provider that does not exist, and so remains unresolved wherever the
// text is parsed. The original reference is omitted, because it can be part of a secret.
const (
	unresolvedValue    = "${unresolved:value}"
	unresolvedProvider = "config.providers=unresolved\nconfig.providers.unresolved.class=kraftctl.Unresolved\n"
)

// StorageSettings returns the text of the part of a configuration that the checks of disks and
// the recovery planner need. The result has no secrets. It is built from an allowlist, because
// a denylist would miss comments, misspelled keys and the settings of plugins.
//
// References to config providers are replaced by their values, and overrides become part
// of the text. Each setting stays on its line, so that findings point into the real file.
func StorageSettings(node *config.Node) []byte {
	var text strings.Builder
	line := 1
	hasUnresolved := false
	for _, entry := range node.Props.EffectiveEntries() {
		if !isStorageSetting(entry.Key) {
			continue
		}

		value, hasValue := node.Text(entry.Key)
		if node.Unresolved(entry.Key) && hasAnyPrefix(entry.Key, retentionSettings) {
			value = unresolvedValue
			hasUnresolved = true
		} else if !hasValue {
			continue
		}

		// A reference can contain credentials, and a stray backslash makes the next line, which
		// may set a password, part of the value.
		value = release.HideSecrets(value)

		// Blank lines take the place of everything that was left out.
		for ; line < entry.KeyPos.Line; line++ {
			text.WriteString("\n")
		}
		fmt.Fprintf(&text, "%s=%s\n", entry.Key, java.EscapeValue(value, java.ToStream))
		line++
	}

	if hasUnresolved {
		text.WriteString(unresolvedProvider)
	}
	return []byte(text.String())
}

// isStorageSetting reports whether key is a Kafka setting that matches storageSettings and
// holds no secret.
func isStorageSetting(key string) bool {
	if _, isKnown := release.ConfigKeyReleases(key); !isKnown || release.Sensitive(key) {
		return false
	}
	return hasAnyPrefix(key, storageSettings)
}

func hasAnyPrefix(key string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}
