// Package redact keeps the values that config providers have supplied out of messages.
package redact

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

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
// config.Verdict.Resolved, gives the replacement for a value. A later map takes precedence.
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
