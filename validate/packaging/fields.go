package packaging

// This file reads fields of YAML that was decoded without a schema. The input is not
// trusted, so a value of an unexpected type is ignored. Field names must be passed in the
// form that foldCase returns.

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// foldCase normalizes a field name. Kustomize matches field names regardless of case.
// The detour through upper case also folds letters such as the long s (ſ).
func foldCase(field string) string { return strings.ToLower(strings.ToUpper(field)) }

// listOf returns value as a list. Any other value counts as a list with one element.
func listOf(value any) []any {
	if list, ok := value.([]any); ok {
		return list
	}
	return []any{value}
}

// stringsIn returns the non-empty strings in a value or a list.
func stringsIn(value any) []string {
	var all []string
	for _, item := range listOf(value) {
		if s, ok := item.(string); ok && s != "" {
			all = append(all, s)
		}
	}
	return all
}

// stringAt returns the first string in a field of a mapping, or "".
func stringAt(value any, field string) string {
	if all := stringsAt(value, field); len(all) > 0 {
		return all[0]
	}
	return ""
}

// stringsAt returns the strings in a field of a mapping, or of each mapping in a list.
func stringsAt(value any, field string) []string {
	var all []string
	for _, inner := range valuesAt(value, field) {
		all = append(all, stringsIn(inner)...)
	}
	return all
}

// valuesAt returns the values, other than null, of a field of a mapping or of each mapping in a list.
func valuesAt(value any, field string) []any {
	var all []any
	for _, item := range listOf(value) {
		fields := mappingOf(item)
		for _, key := range slices.Sorted(maps.Keys(fields)) {
			if foldCase(key) == field && fields[key] != nil {
				all = append(all, fields[key])
			}
		}
	}
	return all
}

// mappingOf returns the fields of a mapping, or nil if value is not a mapping.
func mappingOf(value any) map[string]any {
	switch mapping := value.(type) {
	case map[string]any:
		return mapping
	case map[any]any: // the type of a mapping with a key that is not a string
		fields := make(map[string]any, len(mapping))
		for key, inner := range mapping {
			fields[fmt.Sprint(key)] = inner
		}
		return fields
	}
	return nil
}
