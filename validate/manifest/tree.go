package manifest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Bounds that no manifest of a cluster reaches; they stop files that unfold without end.
const (
	maxSize    = 1 << 20
	maxDepth   = 64
	maxReplica = 100
	maxNodes   = 2000
)

var (
	errTooLarge = errors.New("the file is too large after expanding its YAML aliases")
	errTooDeep  = errors.New("YAML aliases or merge keys are circular or nested too deeply")
)

// node is a part of a YAML file: a scalar, a list or a mapping. Nil is one that is not there, and has nothing in it.
type node struct {
	finding.Place
	kind    yaml.Kind
	value   string // of a scalar; empty for null
	null    bool
	literal bool // the value is a block (|), whose lines stand in the file one by one
	items   []*node
	fields  []field
	size    int // how many nodes there are in it and below
}

type field struct{ key, value *node }

// get descends through the mappings along keys; nil when there is no such field.
func (n *node) get(keys ...string) *node {
	for _, key := range keys {
		n = n.field(key).value
	}
	return n
}

// field returns a key of a mapping; nothing when it has no such key.
func (n *node) field(key string) field {
	for _, f := range n.pairs() {
		if f.key.value == key {
			return f
		}
	}
	return field{}
}

func (n *node) pairs(keys ...string) []field {
	if n = n.get(keys...); n == nil {
		return nil
	}
	return n.fields
}

// text returns the value of the scalar along keys; empty when there is none or it is null.
func (n *node) text(keys ...string) string {
	if n = n.get(keys...); n == nil {
		return ""
	}
	return n.value
}

// number returns the scalar along keys as a number, or otherwise when it is none.
func (n *node) number(otherwise int, keys ...string) int {
	if value, err := strconv.Atoi(n.text(keys...)); err == nil {
		return value
	}
	return otherwise
}

// at returns the place of what is along keys, or else that of n.
func (n *node) at(keys ...string) finding.Place { return cmp.Or(n.get(keys...), n).Place }

// list returns the elements of the list along keys, or what is there in its place, alone.
func (n *node) list(keys ...string) []*node {
	switch n = n.get(keys...); {
	case n == nil:
		return nil
	case n.kind == yaml.SequenceNode:
		return n.items
	}
	return []*node{n}
}

func (n *node) texts(keys ...string) []string {
	return text.Each(n.list(keys...), func(item *node) string { return item.value })
}

// document makes nodes of what the YAML library has read of a file.
type document struct {
	file  string
	lines []string
	made  map[*yaml.Node]*node // the nodes so far; nil for those that are being made
	docs  []*node
	// repeated are the keys that a mapping has twice. Compose and kubectl refuse the whole file.
	repeated []finding.Finding
	holes    bool // there is a {{ … }} that is not quoted: to YAML a mapping whose key is a mapping
}

func place(file string, lines []string, line, column int) finding.Place {
	p := finding.Place{File: file, Line: max(line, 1), Column: max(column, 1)}
	if p.Line <= len(lines) {
		p.Excerpt = lines[p.Line-1]
	}
	return p
}

// node resolves aliases and merges (<<). What they stand for is made once, however often it is named.
func (d *document) node(from *yaml.Node) (*node, error) {
	if from.Kind == yaml.AliasNode {
		target, err := d.node(from.Alias)
		if err != nil {
			return nil, err
		}
		used := *target
		used.Place, used.literal = place(d.file, d.lines, from.Line, from.Column), false
		return &used, nil
	}
	if n, known := d.made[from]; known {
		if n == nil {
			return nil, errTooDeep
		}
		return n, nil
	}
	d.made[from] = nil
	n := &node{Place: place(d.file, d.lines, from.Line, from.Column), kind: from.Kind, size: 1, null: from.Tag == "!!null"}
	n.literal = from.Style&yaml.LiteralStyle != 0
	if !n.null {
		n.value = from.Value
	}
	children := make([]*node, len(from.Content))
	for i, child := range from.Content {
		var err error
		if children[i], err = d.node(child); err != nil {
			return nil, err
		}
		if n.size += children[i].size; n.size > maxSize {
			return nil, errTooLarge
		}
	}
	if n.kind == yaml.SequenceNode {
		n.items = children
	} else {
		d.mapping(n, from, children)
	}
	d.made[from] = n
	return n, nil
}

// mapping fills in the fields of a mapping in their order, followed by the fields that it merges.
// The last value of a duplicate key wins, as it does in kubectl.
func (d *document) mapping(n *node, from *yaml.Node, children []*node) {
	var merges []*node
	seen := map[string]*node{}
	positions := map[string]int{} // the index of each key in n.fields
	for i := 0; i+1 < len(children); i += 2 {
		key, value := children[i], children[i+1]
		first := seen[key.value]
		switch {
		case from.Content[i].Tag == "!!merge":
			merges = append(merges, value.list()...)
		case key.kind != yaml.ScalarNode:
			d.holes = d.holes || key.kind == yaml.MappingNode
		case first != nil:
			d.repeated = append(d.repeated, finding.Finding{
				Rule: YAMLKeyRepeated, Key: key.value, Place: key.Place,
				Message: fmt.Sprintf("duplicate YAML key %s (first defined on line %d)", key.value, first.Line),
			})
			n.fields[positions[key.value]] = field{key, value}
		default:
			seen[key.value] = key
			positions[key.value] = len(n.fields)
			n.fields = append(n.fields, field{key, value})
		}
	}
	for _, m := range merges {
		for _, f := range m.fields {
			if seen[f.key.value] == nil {
				seen[f.key.value] = f.key
				n.fields = append(n.fields, f)
			}
		}
	}
}

// yamlLine finds the line in the errors of the YAML library, which has no type for it.
var yamlLine = text.LazyRegexp(`line (\d+): (.*)`)

// yamlAnchor finds the name of an anchor in the errors of the YAML library.
var yamlAnchor = text.LazyRegexp(`anchor '.*'`)

// decode returns the documents of a file.
func decode(data []byte) (docs []*yaml.Node, err error) {
	for decoder := yaml.NewDecoder(bytes.NewReader(data)); err == nil; {
		var doc yaml.Node
		err = decoder.Decode(&doc)
		docs = append(docs, doc.Content...)
	}
	if errors.Is(err, io.EOF) {
		return docs, nil
	}
	return nil, err
}

func parse(file string, data []byte) (*document, error) {
	docs, err := decode(data)
	if err != nil {
		where, reason := "it", strings.TrimPrefix(err.Error(), "yaml: ")
		if found := yamlLine().FindStringSubmatch(reason); found != nil {
			where, reason = "line "+found[1], found[2]
		}
		// An unquoted password that starts with * is parsed as an alias, which the error quotes.
		reason = yamlAnchor().ReplaceAllString(reason, "anchor "+release.Redacted)
		if line := brokenLine(data); line > 0 {
			where = fmt.Sprint("line ", line)
		}
		return nil, fmt.Errorf("%s is not valid YAML: %s", where, reason)
	}
	d := &document{file: file, lines: splitLines(data), made: map[*yaml.Node]*node{}}
	for _, doc := range docs {
		n, err := d.node(doc)
		if err != nil {
			return nil, err
		}
		d.docs = append(d.docs, n)
	}
	return d, nil
}

// brokenLine returns the line behind the longest beginning of a file that is YAML. The library gives the line where the mapping
// around an error begins, which in a manifest is the first one more often than not. It is 0 for a file too large to try.
func brokenLine(data []byte) int {
	const most, ahead = 1 << 20, 40
	if len(data) > most {
		return 0
	}
	lines := bytes.SplitAfter(data, []byte("\n"))
	isYAML := func(count int) bool { _, err := decode(slices.Concat(lines[:count]...)); return err == nil }
	good := 0
	for next := 0; next < len(lines) && next <= good+ahead; next++ {
		if isYAML(next) { // what failed before it was but the middle of something
			good = next + sort.Search(len(lines)-1-next, func(more int) bool { return !isYAML(next + more + 1) })
			next = good + 1
		}
	}
	return good + 1
}

func splitLines(data []byte) []string {
	return text.Each(strings.Split(string(data), "\n"), func(line string) string { return strings.TrimSuffix(line, "\r") })
}
