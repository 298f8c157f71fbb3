package validate

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// A configuration can refer to the variables and files of the machine that runs the
// linter, as in broker.rack=${env:RACK}. Findings quote configuration values, so the author
// of a configuration could use them to read data from that machine. To prevent this, a
// report shows the reference, "${env:RACK}", in place of the value that it resolved to.

const (
	// minMaskedLength is the length in bytes of the shortest text that is masked. Shorter
	// texts reveal little, and occur in many unrelated words.
	minMaskedLength = 3

	// valueSeparators are the characters that separate the parts of a value, such as the
	// entries of a list, or the ID and the address in "1@host:9093".
	valueSeparators = ", \n\t;@="
)

// newValueMasker returns a function that replaces the resolved values of nodes in a text
// with the references that produced them.
func newValueMasker(nodes []*node) func(text string) string {
	referenceByValue := map[string]string{}
	for _, n := range nodes {
		addMaskedValues(referenceByValue, n.src.Container.Resolved) // variables of a manifest
		addMaskedValues(referenceByValue, n.verdict.Resolved)       // Kafka's config providers
	}

	// Most configurations have no references, so avoid building a Replacer for them.
	if len(referenceByValue) == 0 {
		return func(text string) string { return text }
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
		if len(value) < minMaskedLength {
			continue
		}
		reference := src[value]
		dst[value] = reference

		for part := range strings.FieldsFuncSeq(value, isSeparator) {
			if len(part) >= minMaskedLength {
				dst[part] = reference
			}
		}
	}
}
