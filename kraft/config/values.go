package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file converts the text of a setting to its typed value on demand.

// lookup returns the trimmed value or the default of key, and the key's definition. It
// returns false if the value is null or the node's Kafka version does not define the key.
func (n *Node) lookup(key string) (value string, def *release.ConfigKey, ok bool) {
	def, ok = release.LookupConfigKey(n.Release, key)
	if !ok {
		return "", nil, false
	}
	if original, isSet := n.originals[key]; isSet && !n.unparsable[key] {
		return java.Trim(original), def, true
	}
	return def.Default, def, def.Kind == release.DefaultValue
}

// Text returns the trimmed value of key with provider references resolved, or the default.
// It returns false if the value is null or the node's Kafka version does not define key.
func (n *Node) Text(key string) (string, bool) {
	value, _, ok := n.lookup(key)
	return value, ok
}

// Int returns the value of an INT, SHORT or LONG key. It returns false if the key has no
// valid value.
func (n *Node) Int(key string) (int64, bool) {
	value, def, ok := n.lookup(key)
	if !ok {
		return 0, false
	}
	return parseInteger(value, integerBits[def.Type])
}

// Bool returns the value of a BOOLEAN key, or false if the key has no value.
func (n *Node) Bool(key string) bool { return strings.EqualFold(n.value(key), "true") }

// List returns the items of a LIST key. If the key is a STRING in the node's Kafka
// version, List splits it as Kafka's Csv.parseCsvList does.
func (n *Node) List(key string) []string { return itemTexts(n.listItems(key)) }

// isSet reports whether key is set explicitly. Unlike [Node.IsSet], it also counts a value
// that was copied from a synonym, as Kafka's originals().containsKey does.
func (n *Node) isSet(key string) bool {
	_, ok := n.originals[key]
	return ok
}

// hasValue reports whether key has an explicit value or a default.
func (n *Node) hasValue(key string) bool {
	_, ok := n.Text(key)
	return ok
}

// value is like [Node.Text], but returns "" if the key has no value.
func (n *Node) value(key string) string {
	value, _ := n.Text(key)
	return value
}

// integer is like [Node.Int], but returns 0 if the key has no value.
func (n *Node) integer(key string) int64 {
	number, _ := n.Int(key)
	return number
}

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

// commaPattern is \s*,\s* with Java's definition of \s.
var commaPattern = text.LazyRegexp(`[ \t-\r]*,[ \t-\r]*`)

// splitOnCommas splits a value as ConfigDef splits a LIST. It keeps empty items.
func splitOnCommas(value string) []listItem {
	var items []listItem
	start := 0
	for _, comma := range commaPattern().FindAllStringIndex(value, -1) {
		commaStart := comma[0]
		commaEnd := comma[1]
		items = append(items, listItem{text: value[start:commaStart], offset: start})
		start = commaEnd
	}
	return append(items, listItem{text: value[start:], offset: start})
}

// itemTexts returns the text of each item. The result is never nil.
func itemTexts(items []listItem) []string {
	return text.FormatEach(items, func(item listItem) string { return item.text })
}

// parseList applies parse to each item of the list in key. It returns the results and the
// first problem, without reporting it. Because parse can return both a usable result and a
// problem, parseList omits only the results that are the zero value.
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

// missingColonProblem describes an item of a map that has no colon. Kafka passes on
// JDK 17's message for a substring that ends at -1.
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
	seen := make(map[string]bool, len(items))
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool {
		key := keyOf(item)
		isRepeated := seen[key]
		seen[key] = true
		return isRepeated
	})
}

// javaList formats items as Java prints a List.
func javaList(items []string) string { return "[" + strings.Join(items, ", ") + "]" }

// parseInteger parses a decimal integer with the given size in bits. Unlike Java's
// Integer.parseInt, it accepts only ASCII digits.
func parseInteger(s string, bits int) (int64, bool) {
	n, err := java.ParseInt(s, bits)
	return n, err == nil
}

// parseDouble parses a decimal number as Java's Double.parseDouble does. It rejects the
// underscores and hexadecimal forms that Go accepts.
func parseDouble(s string) (float64, bool) {
	value, err := strconv.ParseFloat(java.Trim(s), 64)
	return value, err == nil && !strings.ContainsAny(s, "_xX")
}
