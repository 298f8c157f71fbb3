package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// A configuration can refer to variables and files, as in broker.rack=${env:RACK}. That is
// how secrets are kept out of the file, and it lets the author of a configuration read data
// from the machine that checks it. Output therefore shows the reference, "${env:RACK}", in
// place of the value that it resolved to.

const (
	// minMaskedLength is the length in bytes of the shortest text that is masked. Shorter
	// texts reveal little, and occur in many unrelated words.
	minMaskedLength = 3

	// valueSeparators are the characters that separate the parts of a value, such as the
	// entries of a list, or the ID and the address in "1@host:9093".
	valueSeparators = ", \n\t;@="
)

// kafkaTerms are values that are no secrets, and that messages use as ordinary words.
var kafkaTerms = []string{
	"true", "false", "broker", "controller", "broker,controller",
	"plaintext", "ssl", "sasl_plaintext", "sasl_ssl", "plain", "scram-sha-256", "scram-sha-512",
}

// NewMasker returns a function that replaces values in a text. Each map, such as
// [Verdict.Resolved], gives the replacement for a value. A later map takes precedence.
func NewMasker(resolved ...map[string]string) func(text string) string {
	referenceByValue := map[string]string{}
	for _, values := range resolved {
		addMaskedValues(referenceByValue, values)
	}

	// Most configurations have no references, so avoid building a Replacer for them.
	if len(referenceByValue) == 0 {
		return func(text string) string { return text }
	}

	// A reference stands for itself, so that a text can be masked twice.
	for _, reference := range slices.Collect(maps.Values(referenceByValue)) {
		referenceByValue[reference] = reference
	}

	// A Replacer tries its pairs in argument order. Longer values must come first, or it
	// would replace only the start of a value that begins with a shorter one.
	values := slices.SortedFunc(maps.Keys(referenceByValue), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a, b))
	})

	var pairs []string
	for _, value := range values {
		pairs = append(pairs, value, referenceByValue[value])
	}
	return strings.NewReplacer(pairs...).Replace
}

// addMaskedValues adds the values in src to dst, together with their parts, because a
// message may quote only one entry of a list. Both maps are from value to reference.
func addMaskedValues(dst, src map[string]string) {
	isSeparator := func(c rune) bool { return strings.ContainsRune(valueSeparators, c) }

	// Two values can share a part. Sorting makes the same reference win in every run.
	for _, value := range slices.Sorted(maps.Keys(src)) {
		for _, part := range append(strings.FieldsFunc(value, isSeparator), value) {
			if len(part) < minMaskedLength || slices.Contains(kafkaTerms, strings.ToLower(part)) {
				continue
			}
			dst[part] = src[value]
			dst[strings.ToUpper(part)] = src[value] // Kafka converts listener names to upper case
		}
	}
}

// addressKeys are the settings for which [IsAddressKey] is true.
var addressKeys = []string{
	"node.id", "broker.id", "log.dir", "log.dirs", "metadata.log.dir",
	listenersKey, advertisedKey, votersKey, bootstrapKey,
}

// IsAddressKey reports whether a setting identifies the node, or locates it or its directories.
func IsAddressKey(key string) bool { return slices.Contains(addressKeys, key) }

// Confidential is like Resolved, but omits the valid values that only serve as the node's ID,
// directories and addresses. Those values cannot be masked, because the commands that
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

// AsWritten returns the value of a key with its references, if a config provider has
// supplied a part of the value.
func (n *Node) AsWritten(key string) (value string, isResolved bool) {
	written, isSet := n.Props.Get(key)
	return written, isSet && HasReference(written) && written != n.originals[key]
}

// hideSecrets masks secrets in the text of a problem. Kafka quotes an invalid value, which may
// come from a config provider. A stray backslash can also make the password on the next line
// part of that value.
func (c *checker) hideSecrets(problem *Problem) {
	if !c.opts.ShowResolved {
		mask := NewMasker(c.resolved)
		problem.Message = mask(problem.Message)
		problem.Hint = mask(problem.Hint)
		problem.Headline = mask(problem.Headline)
	}

	value, _ := c.Props.Get(problem.Key)
	containsSecret := release.HideSecrets(value) != value
	if containsSecret {
		problem.Message = release.HideSecrets(problem.Message)
		problem.Hint = release.HideSecrets(problem.Hint)
		problem.Headline = release.HideSecrets(problem.Headline)
	}
}
