package config

import (
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// HasReference reports whether value refers to a config provider, a variable or a
// template, in which case the running node may see a different value.
func HasReference(value string) bool {
	return strings.Contains(value, "${") || strings.Contains(value, "{{")
}

// A reference is a ${provider:path:key} in a value.
type reference struct {
	provider string
	path     string // empty in the form ${provider:key}
	key      string

	text   string // the whole reference as written
	offset int    // in bytes from the start of the value
}

// referencePattern is Kafka's ConfigTransformer.DEFAULT_PATTERN. Its groups are the
// provider, the optional path and the key, as in ${file:/etc/secrets:password}.
var referencePattern = text.LazyRegexp(`\$\{([^}]*?):(?:([^}]*?):)?([^}]*?)\}`)

// The groups of referencePattern.
const (
	providerGroup = iota + 1
	pathGroup
	keyGroup
)

// findReferences returns the references in value from left to right.
func findReferences(value string) []reference {
	// Most values have no reference, and then the pattern need not be compiled.
	if !strings.Contains(value, "${") {
		return nil
	}

	var refs []reference
	for _, bounds := range referencePattern().FindAllStringIndex(value, -1) {
		start := bounds[0]
		end := bounds[1]
		written := value[start:end]
		groups := referencePattern().FindStringSubmatch(written)
		refs = append(refs, reference{
			provider: groups[providerGroup],
			path:     groups[pathGroup],
			key:      groups[keyGroup],
			text:     written,
			offset:   start,
		})
	}
	return refs
}
