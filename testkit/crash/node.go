package crash

import (
	"io/fs"
	"slices"
	"time"
)

// node is a file or a directory of a [Disk].
type node struct {
	isDir bool
	perm  fs.FileMode

	// The contents of a file, as readers see them and as of the last sync.
	data       []byte
	syncedData []byte

	// The entries of a directory, as readers see them and as of the last sync.
	entries       map[string]*node
	syncedEntries map[string]*node
	// pending holds the updates to entries since the last sync, in order.
	pending []entryUpdate
}

// entryUpdate is an atomic change to the entries of a directory. It maps each name to
// its new node, or to nil if the name is removed.
type entryUpdate map[string]*node

func (u entryUpdate) applyTo(entries map[string]*node) {
	for name, target := range u {
		if target == nil {
			delete(entries, name)
		} else {
			entries[name] = target
		}
	}
}

func newDir(perm fs.FileMode) *node {
	return &node{isDir: true, perm: perm, entries: map[string]*node{}, syncedEntries: map[string]*node{}}
}

// update changes the entries of a directory. The change is visible but not yet durable.
func (n *node) update(u entryUpdate) {
	u.applyTo(n.entries)
	n.pending = append(n.pending, u)
}

// syncData makes the contents of a file durable.
func (n *node) syncData() {
	n.syncedData = slices.Clone(n.data)
}

// syncEntries makes the entries of a directory durable, but not the nodes they refer to.
func (n *node) syncEntries() {
	for _, u := range n.pending {
		u.applyTo(n.syncedEntries)
	}
	n.pending = nil
}

// syncTree makes n and everything below it durable.
func (n *node) syncTree() {
	n.syncData()
	n.syncEntries()
	for _, child := range n.entries {
		child.syncTree()
	}
}

// nodeInfo implements [fs.FileInfo] for a node.
type nodeInfo struct {
	name string
	node *node
}

func (i nodeInfo) Name() string       { return i.name }
func (i nodeInfo) Size() int64        { return int64(len(i.node.data)) }
func (i nodeInfo) IsDir() bool        { return i.node.isDir }
func (i nodeInfo) ModTime() time.Time { return time.Time{} }
func (i nodeInfo) Sys() any           { return nil }

func (i nodeInfo) Mode() fs.FileMode {
	if i.node.isDir {
		return i.node.perm | fs.ModeDir
	}
	return i.node.perm
}
