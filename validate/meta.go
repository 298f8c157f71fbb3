package validate

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// own finds the owner of each meta.properties: the node whose file is X/server.properties, at any depth above, or X.properties.
func (f *Found) own() {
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

// OnDisk reads the meta.properties in the log directories that the sources configure. A directory that several sources
// configure is on this machine for one of them at most: the one whose ID it has, or else nobody.
func OnDisk(fsys fsx.FS, found *Found, rel release.Release, reading func(path string) config.Options) []Meta {
	users := map[string][]*node{}
	for _, n := range readNodes(found.Sources, Options{Release: rel, Reading: reading}) {
		n.dataDirs(func(_, dir string) {
			if dir = n.onMachine(dir); dir != "" && !slices.Contains(users[dir], n) {
				users[dir] = append(users[dir], n)
			}
		})
	}
	known := make([]fs.FileInfo, len(found.Metas))
	for i, m := range found.Metas {
		known[i], _ = fsys.Stat(m.Path) // nil equals no file
	}
	var metas []Meta
	for _, dir := range slices.Sorted(maps.Keys(users)) {
		name := metaprops.FileIn(dir)
		info, _ := fsys.Stat(name)
		text, _, err := readFile(fsys, nil, name)
		if err != nil || slices.ContainsFunc(known, func(other fs.FileInfo) bool { return os.SameFile(other, info) }) {
			continue // not formatted here, which is no mistake of the configuration; or found by another path
		}
		m, err := metaprops.Parse(text)
		own := func(n *node) bool {
			return len(users[dir]) == 1 || err == nil && !m.NoNodeID && n.hasID && m.NodeID == n.id
		}
		if i := slices.IndexFunc(users[dir], own); i >= 0 {
			metas = append(metas, Meta{Path: name, Text: text, Owner: users[dir][i].src.Path})
		}
	}
	return metas
}

// onMachine returns where a directory of the node is on this machine; empty for one of a container that is not mounted from here.
func (n *node) onMachine(dir string) string {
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

// metaFile is a meta.properties of a node that Kafka can make sense of.
type metaFile struct {
	Meta
	metaprops.Properties
	owner *node
}

// place returns where a key stands; the first line when it is absent.
func (m *metaFile) place(key string) finding.Place {
	if m.Given != nil {
		return *m.Given
	}
	at := java.Position{Line: 1, Column: 1}
	props, _ := java.ParseProperties(m.Text) // it was read before
	if e, ok := props.Lookup(key); ok {
		at = e.Place()
	}
	return finding.Place{File: m.Path, Line: at.Line, Column: at.Column}
}
