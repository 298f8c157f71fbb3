package tree

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Node is a directory or a leaf in a tree of paths. Nodes are created on demand, so the
// unvisited parts of a large image cost nothing. A nil *Node is valid and has neither
// children nor fields.
type Node struct {
	list   func() []string         // nil for a leaf
	child  func(name string) *Node // nil for a leaf
	fields func() []Field          // nil for a directory
	topic  *image.Topic            // set only for the directory of a topic
}

// Field is one value of a leaf. A leaf that is a single string or number has one field
// with an empty name.
type Field struct {
	Name   string
	Value  any  // a string, bool, int64, float64, or a slice or map that encoding/json can print
	Secret bool // the value is shown only when asked for
}

// Dir returns a directory. The list function returns the names of the children in any
// order, and child returns the named child or nil.
func Dir(list func() []string, child func(name string) *Node) *Node {
	return &Node{list: list, child: child}
}

// Leaf returns a leaf that calls fields whenever its value is needed.
func Leaf(fields func() []Field) *Node { return &Node{fields: fields} }

// Scalar returns a leaf that holds a single string or number.
func Scalar(value any) *Node {
	return Leaf(func() []Field { return []Field{{Value: value}} })
}

// Nodes holds the children of a directory by name. A nil child is listed but cannot be visited.
type Nodes map[string]*Node

// Dir returns a directory with the children in n.
func (n Nodes) Dir() *Node {
	list := func() []string { return slices.Collect(maps.Keys(n)) }
	child := func(name string) *Node { return n[name] }
	return Dir(list, child)
}

// DirOf returns a directory with one child for each entry of m. Children are named by
// formatting their keys with [fmt.Sprint], and parse converts a name back to a key.
// The node function returns the child for a value.
func DirOf[K comparable, V any](m map[K]V, parse func(string) (K, error), node func(V) *Node) *Node {
	list := func() []string {
		names := make([]string, 0, len(m))
		for key := range m {
			names = append(names, fmt.Sprint(key))
		}
		return names
	}

	child := func(name string) *Node {
		key, err := parse(name)
		if err != nil {
			return nil
		}
		value, ok := m[key]
		if !ok {
			return nil
		}
		return node(value)
	}
	return Dir(list, child)
}

// ByName is the parse function of [DirOf] for string keys.
func ByName(name string) (string, error) { return name, nil }

// ByNumber is the parse function of [DirOf] for int32 keys.
func ByNumber(name string) (int32, error) {
	id, err := strconv.ParseInt(name, 10, 32)
	return int32(id), err
}

// IsDir reports whether the node is a directory.
func (n *Node) IsDir() bool { return n != nil && n.list != nil }

// Topic returns the topic if n is the directory of a topic, and otherwise nil. Reading
// the partitions from the topic is much faster than visiting their nodes.
func (n *Node) Topic() *image.Topic {
	if n == nil {
		return nil
	}
	return n.topic
}

// Names returns the names of the children in unspecified order, or nil for a leaf.
func (n *Node) Names() []string {
	if !n.IsDir() {
		return nil
	}
	return n.list()
}

// Sorted returns the names of the children in [text.CompareNatural] order.
func (n *Node) Sorted() []string {
	return slices.SortedFunc(slices.Values(n.Names()), text.CompareNatural)
}

// Child returns the named child, or nil if there is none.
func (n *Node) Child(name string) *Node {
	if !n.IsDir() {
		return nil
	}
	return n.child(name)
}

// Fields returns the value of a leaf, nil for a directory.
func (n *Node) Fields() []Field {
	if n == nil || n.IsDir() {
		return nil
	}
	return n.fields()
}

// Find returns the node at a slash-separated path below n, or nil. It ignores empty path
// elements.
func (n *Node) Find(path string) *Node {
	for name := range strings.SplitSeq(path, "/") {
		if name != "" {
			n = n.Child(name)
		}
	}
	return n
}

// Clone returns a copy of the subtree that later records do not change. The original nodes read
// directly from the image.
func (n *Node) Clone() *Node {
	if n == nil {
		return nil
	}
	if !n.IsDir() {
		fields := n.Fields()
		return Leaf(func() []Field { return fields })
	}

	children := Nodes{}
	for _, name := range n.Names() {
		children[name] = n.Child(name).Clone()
	}
	return children.Dir()
}

// Join appends a child's name to the path of its directory.
func Join(path, name string) string {
	if strings.HasSuffix(path, "/") {
		return path + name
	}
	return path + "/" + name
}
