package validate

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// assignMetaOwners sets the owner of each meta.properties file that has none yet.
func (f *Found) assignMetaOwners() {
	isSource := map[string]bool{}
	for _, s := range f.Sources {
		isSource[s.Path] = true
	}

	for i := range f.Metas {
		if meta := &f.Metas[i]; meta.Owner == "" {
			meta.Owner = nearestSource(meta.Path, isSource)
		}
	}
}

// nearestSource returns the configuration that belongs to the nearest parent directory of
// file, or "" if there is none. The configuration of a directory DIR is
// DIR/server.properties or DIR.properties.
func nearestSource(file string, isSource map[string]bool) string {
	for dir := path.Dir(file); ; dir = path.Dir(dir) {
		if inside := path.Join(dir, "server.properties"); isSource[inside] {
			return inside
		}
		if sibling := dir + ".properties"; isSource[sibling] {
			return sibling
		}
		if dir == path.Dir(dir) {
			return "" // dir is "/" or "."
		}
	}
}

// ReadMetasOnDisk reads the meta.properties files in the log directories of found.Sources,
// except those that are already in found.Metas. If several sources configure the same
// directory, its file belongs to the node with the matching ID, or else is skipped.
//
// rel and reading have the same meaning as [Options.Release] and [Options.Reading].
func ReadMetasOnDisk(
	fsys fsx.Reader, found *Found, rel release.Release, reading func(path string) config.Options,
) []Meta {
	nodesByDir := groupByLocalDir(readNodes(found.Sources, Options{Release: rel, Reading: reading}))

	// Errors from Stat are ignored below, because os.SameFile matches nothing with a nil FileInfo.
	alreadyFound := make([]fs.FileInfo, len(found.Metas))
	for i, meta := range found.Metas {
		alreadyFound[i], _ = fsys.Stat(meta.Path)
	}

	var metas []Meta
	for _, dir := range sliceutil.SortedKeys(nodesByDir) {
		name := metaprops.FileIn(dir)
		info, _ := fsys.Stat(name)
		text, _, err := readFile(fsys, name)
		if err != nil {
			continue // the directory is not formatted on this machine
		}

		// Find may have reached the same file by another path.
		isSameFile := func(other fs.FileInfo) bool { return os.SameFile(other, info) }
		if slices.ContainsFunc(alreadyFound, isSameFile) {
			continue
		}

		if owner, ok := findMetaOwner(text, nodesByDir[dir]); ok {
			metas = append(metas, Meta{Path: name, Text: text, Owner: owner.src.Path})
		}
	}
	return metas
}

// groupByLocalDir returns the nodes that store data in each directory of this machine.
func groupByLocalDir(nodes []*node) map[string][]*node {
	nodesByDir := map[string][]*node{}
	for _, n := range nodes {
		n.forEachDataDir(func(_, dir string) {
			local := n.localPath(dir)
			if local != "" && !slices.Contains(nodesByDir[local], n) {
				nodesByDir[local] = append(nodesByDir[local], n)
			}
		})
	}
	return nodesByDir
}

// findMetaOwner returns the node that the text of a meta.properties file belongs to.
// candidates are the nodes that use the file's directory.
func findMetaOwner(text []byte, candidates []*node) (*node, bool) {
	if len(candidates) == 1 {
		return candidates[0], true
	}

	properties, err := metaprops.Parse(text)
	if err != nil || properties.NoNodeID {
		return nil, false
	}
	return sliceutil.Find(candidates, func(n *node) bool { return n.hasID && n.id == properties.NodeID })
}

// localPath returns the path of a node's directory on this machine. It returns "" for a
// container directory that is not a bind mount.
func (n *node) localPath(dir string) string {
	if !n.src.isGenerated() {
		return dir
	}

	// The source of a bind mount is a path, which may be relative to the Compose file. Any
	// other source is the name of a volume.
	source := n.src.Container.Storage[dir].Source
	switch {
	case strings.HasPrefix(source, "/"):
		return source
	case strings.HasPrefix(source, "."):
		return filepath.Join(filepath.Dir(n.src.Deployment.File), source)
	}
	return ""
}

// metaFile is a valid meta.properties file of a node.
type metaFile struct {
	Meta
	metaprops.Properties
	owner *node
}

// place returns the location of key, or the first line if the key is missing.
func (m *metaFile) place(key string) finding.Place {
	if m.ClusterIDPlace != nil {
		return *m.ClusterIDPlace
	}

	position := java.Position{Line: 1, Column: 1}
	props, _ := java.ParseProperties(m.Text) // readNodes has parsed the file successfully
	if entry, ok := props.Lookup(key); ok {
		position = entry.Place()
	}
	return finding.Place{File: m.Path, Line: position.Line, Column: position.Column}
}
