package config

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/redact"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// A configuration can refer to variables and files, as in broker.rack=${env:RACK}. That is
// how secrets are kept out of the file, and it lets the author of a configuration read data
// from the machine that checks it. Output therefore shows the reference, "${env:RACK}", in
// place of the value that it resolved to.

// addressKeys are the settings for which [IsAddressKey] is true.
var addressKeys = []string{
	"node.id", "broker.id", LogDirKey, LogDirsKey, MetadataDirKey,
	ListenersKey, AdvertisedKey, VotersKey, BootstrapKey,
}

// IsAddressKey reports whether a setting identifies the node, or locates it or its directories.
func IsAddressKey(key string) bool { return slices.Contains(addressKeys, key) }

// Confidential is like [Verdict.Resolved], but omits the valid values that only serve as the
// node's ID, directories and addresses. Those values cannot be masked, because the commands that
// kraftctl prints must work when they are pasted.
func (v *Verdict) Confidential() map[string]string {
	confidential := map[string]string{}
	if len(v.Resolved) == 0 {
		return confidential
	}

	for _, entry := range v.Node.Props.EffectiveEntries() {
		if IsAddressKey(entry.Key) && v.ProblemOf(entry.Key) == nil {
			continue
		}
		for _, ref := range findReferences(entry.Value) {
			if lookup, found := v.Lookups[ref.text]; found {
				confidential[lookup.Value] = ref.text
			}
		}
	}
	return confidential
}

// ResolvedValues returns the same map as [Verdict.Resolved].
func (n *Node) ResolvedValues() map[string]string { return n.resolved }

// AsWritten returns the value of a key with its references, and whether a config provider
// has supplied a part of the value.
func (n *Node) AsWritten(key string) (value string, isResolved bool) {
	written, isSet := n.Props.Get(key)
	return written, isSet && HasReference(written) && written != n.originals[key]
}

// hideSecrets masks secrets in the text of a problem. Kafka quotes an invalid value, which may
// come from a config provider, or contain a password.
func (c *checker) hideSecrets(problem *Problem) {
	if !c.opts.ShowResolved {
		mask := redact.NewMasker(c.resolved)
		problem.Message = mask(problem.Message)
		problem.Hint = mask(problem.Hint)
		problem.Headline = mask(problem.Headline)
	}

	value, _ := c.Props.Get(problem.Key)
	if !release.ContainsSecret(value) {
		return
	}

	// Kafka can quote an address up to its at sign, where the password is no longer recognizable.
	hide := func(message string) string {
		for _, secret := range release.FindSecrets(value) {
			message = strings.ReplaceAll(message, ":"+secret, ":"+release.Redacted)
		}
		return release.HideSecrets(message)
	}
	problem.Message = hide(problem.Message)
	problem.Hint = hide(problem.Hint)
	problem.Headline = hide(problem.Headline)
}
