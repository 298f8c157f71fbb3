package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file parses the values that are comma-separated lists or maps.

// A listItem is one item of a comma-separated value.
type listItem struct {
	text   string
	offset int // in bytes from the start of the trimmed value
}

// listItems is like [Node.List], but also returns the offset of each item.
func (n *Node) listItems(key string) []listItem {
	value, def, ok := n.lookup(key)
	if !ok || value == "" {
		return nil
	}

	items := splitOnCommas(value)
	switch {
	case def.Type != release.TypeList:
		// Csv.parseCsvList drops empty items.
		return slices.DeleteFunc(items, func(item listItem) bool { return item.text == "" })
	case def.Check == release.CheckDistinctList:
		// Kafka removes duplicates from such a list.
		return uniqueBy(items, func(item listItem) string { return item.text })
	}
	return items
}

// javaSpace has the characters of \s in Java, which include the vertical tab.
const javaSpace = " \t\n\v\f\r"

// splitOnCommas splits a value as ConfigDef splits a LIST, at \s*,\s*. It keeps empty items.
func splitOnCommas(value string) []listItem {
	items := make([]listItem, 0, strings.Count(value, ",")+1)
	rest := value
	for {
		offset := len(value) - len(rest)
		item, after, hasComma := strings.Cut(rest, ",")
		if !hasComma {
			return append(items, listItem{text: item, offset: offset})
		}
		items = append(items, listItem{text: strings.TrimRight(item, javaSpace), offset: offset})
		rest = strings.TrimLeft(after, javaSpace)
	}
}

// itemTexts returns the text of each item. The result is never nil.
func itemTexts(items []listItem) []string {
	return sliceutil.Map(items, func(item listItem) string { return item.text })
}

// parseList applies parse to each item of the list in key. It returns the results and the
// first problem, without reporting it.
//
// For an unusable item, parse must return the zero T, which is left out of the results.
// Any other result is kept even if it comes with a problem, such as a listener that has a
// valid address but no security protocol.
func parseList[T comparable](c *checker, key string, parse func(string, Position) (T, *Problem)) ([]T, *Problem) {
	var (
		values       []T
		zero         T
		firstProblem *Problem
	)
	for _, item := range c.listItems(key) {
		pos := c.valuePosAt(key, item.offset)
		value, problem := parse(item.text, pos)
		if problem != nil && firstProblem == nil {
			problem.Pos = pos
			firstProblem = problem
		}
		if value != zero {
			values = append(values, value)
		}
	}
	return values, firstProblem
}

// A mapEntry is one key:value item of a comma-separated value.
type mapEntry struct {
	key, value string
	offset     int // in bytes from the start of the trimmed value
}

// entryKeys returns the distinct keys of entries, in order.
func entryKeys(entries []mapEntry) []string {
	return unique(sliceutil.Map(entries, func(entry mapEntry) string { return entry.key }))
}

// parseMap splits each item in the value of key at its last colon. It returns the valid
// entries and the first problem, without reporting it.
//
// Source: Csv.parseCsvMap.
func (c *checker) parseMap(key string) (entries []mapEntry, firstProblem *Problem) {
	// Java's String.split drops trailing empty items.
	items := splitOnCommas(c.value(key))
	for len(items) > 0 && items[len(items)-1].text == "" {
		items = items[:len(items)-1]
	}

	for _, item := range items {
		colon := strings.LastIndexByte(item.text, ':')
		if colon < 0 {
			if firstProblem == nil {
				firstProblem = c.missingColonProblem(key, item)
			}
			continue
		}
		entries = append(entries, mapEntry{
			key:    java.Trim(item.text[:colon]),
			value:  java.Trim(item.text[colon+1:]),
			offset: item.offset,
		})
	}
	return entries, firstProblem
}

// missingColonProblem describes an item of a map that has no colon. Kafka does not
// handle this case, so its message is that of the exception from String.substring in JDK 17.
func (c *checker) missingColonProblem(key string, item listItem) *Problem {
	message := fmt.Sprintf("Error parsing configuration property '%s': begin 0, end -1, length %d",
		key, len(item.text))
	hint := fmt.Sprintf("write %q as NAME:VALUE in %s", item.text, key)
	return c.problemAt(key, item.offset, message, hint)
}

// unique returns a copy of list that keeps only the first occurrence of each string.
func unique(list []string) []string { return uniqueBy(list, func(s string) string { return s }) }

// uniqueBy returns a copy of items that keeps only the first item for each key.
func uniqueBy[T any](items []T, keyOf func(T) string) []T {
	if items == nil {
		return nil
	}

	seen := make(map[string]bool, len(items))
	distinct := make([]T, 0, len(items))
	for _, item := range items {
		if key := keyOf(item); !seen[key] {
			seen[key] = true
			distinct = append(distinct, item)
		}
	}
	return distinct
}

// javaList formats items as Java prints a List.
func javaList(items []string) string { return "[" + strings.Join(items, ", ") + "]" }
