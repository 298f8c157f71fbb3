package tree_test

import (
	"maps"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestTree checks that every leaf in the tree of a real cluster can be found by its path.
func TestTree(t *testing.T) {
	files := corpus.Load(t, corpusDir)
	for _, node := range corpusNodes(t, files) {
		t.Run(node, func(t *testing.T) {
			root := tree.Root(load(t, openLog(t, files, node), image.End))
			leaves := leavesOf("/", root)
			if len(leaves) < 5 {
				t.Errorf("got %d leaves, want at least 5", len(leaves))
			}

			for leafPath, leaf := range leaves {
				found := root.Find(leafPath)
				if found == nil {
					t.Errorf("Find(%q) = nil, want a leaf", leafPath)
					continue
				}
				if len(found.Fields()) != len(leaf.Fields()) {
					t.Errorf("Find(%q) has fields %v, want %v", leafPath, found.Fields(), leaf.Fields())
				}
			}
		})
	}
}

// leavesOf returns the leaves at or below n by their paths. The path of n is nodePath.
func leavesOf(nodePath string, n *tree.Node) map[string]*tree.Node {
	if !n.IsDir() {
		return map[string]*tree.Node{nodePath: n}
	}

	all := map[string]*tree.Node{}
	for _, name := range n.Names() {
		maps.Copy(all, leavesOf(tree.Join(nodePath, name), n.Child(name)))
	}
	return all
}
