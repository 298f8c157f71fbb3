package validate

import (
	"cmp"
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

// assignMetaOwners sets the owner of each meta.properties file. For the nearest parent
// directory X that has one, the owner is the source X/server.properties or X.properties.
func (f *Found) assignMetaOwners() {
	paths := map[string]string{}
	for _, s := range f.Sources {
		paths[s.Path] = s.Path
	}

	for i := range f.Metas {
		m := &f.Metas[i]
		for dir := m.Path; m.Owner == "" && dir != path.Dir(dir); {
			dir = path.Dir(dir)
			m.Owner = cmp.Or(paths[path.Join(dir, "server.properties")], paths[dir+".properties"])
		}
	}
}

// ReadMetasOnDisk reads the meta.properties files in the log directories of the sources, except
// those that found already has. If several sources configure the same directory, its file
// belongs to the node with the matching ID, or else is skipped. reading is
// [Options.Reading].
func ReadMetasOnDisk(fsys fsx.FS, found *Found, rel release.Release, reading func(path string) config.Options) []Meta {
	users := map[string][]*node{} // the nodes that configure each local directory
	for _, n := range readNodes(found.Sources, Options{Release: rel, Reading: reading}) {
		n.forEachDataDir(func(_, dir string) {
			dir = n.localPath(dir)
			if dir != "" && !slices.Contains(users[dir], n) {
				users[dir] = append(users[dir], n)
			}
		})
	}

	known := make([]fs.FileInfo, len(found.Metas))
	for i, m := range found.Metas {
		known[i], _ = fsys.Stat(m.Path) // a nil result matches no file
	}

	var metas []Meta
	for _, dir := range sliceutil.SortedKeys(users) {
		name := metaprops.FileIn(dir)
		info, _ := fsys.Stat(name)
		text, _, err := readFile(fsys, nil, name)
		if err != nil || slices.ContainsFunc(known, func(other fs.FileInfo) bool { return os.SameFile(other, info) }) {
			continue // the directory is not formatted on this machine, or was found already
		}
		m, err := metaprops.Parse(text)
		hasNodeID := err == nil && !m.NoNodeID
		isOwner := func(n *node) bool {
			isOnlyUser := len(users[dir]) == 1
			hasSameID := hasNodeID && n.hasID && m.NodeID == n.id
			return isOnlyUser || hasSameID
		}
		if owner, ok := sliceutil.Find(users[dir], isOwner); ok {
			metas = append(metas, Meta{Path: name, Text: text, Owner: owner.src.Path})
		}
	}
	return metas
}

// localPath returns the path of a node's directory on this machine. It returns "" for a
// container directory that is not a bind mount.
func (n *node) localPath(dir string) string {
	source := n.src.Container.Storage[dir].Source
	switch {
	case n.src.Container.Lines == nil:
		return dir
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

	at := java.Position{Line: 1, Column: 1}
	props, _ := java.ParseProperties(m.Text) // readNodes has parsed the file successfully
	if e, ok := props.Lookup(key); ok {
		at = e.Place()
	}
	return finding.Place{File: m.Path, Line: at.Line, Column: at.Column}
}
