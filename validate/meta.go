package validate

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
)

// ReadMetasOnDisk reads the meta.properties files in the log directories of found.Sources,
// except those that are already in found.Metas. If several sources configure the same
// directory, its file belongs to the node with the matching ID, or else is skipped.
//
// rel and reading have the same meaning as [Options.Release] and [Options.Reading].
func ReadMetasOnDisk(
	fsys fsx.Reader, found *find.Found, rel release.Release, reading func(path string) config.Options,
) []find.Meta {
	nodesByDir := groupByLocalDir(readNodes(found.Sources, Options{Release: rel, Reading: reading}))

	// Errors from Stat are ignored below, because os.SameFile matches nothing with a nil FileInfo.
	alreadyFound := make([]fs.FileInfo, len(found.Metas))
	for i, meta := range found.Metas {
		alreadyFound[i], _ = fsys.Stat(meta.Path)
	}

	var metas []find.Meta
	for _, dir := range sliceutil.SortedKeys(nodesByDir) {
		name := metaprops.FileIn(dir)
		info, _ := fsys.Stat(name)
		text, _, err := find.ReadFile(fsys, name)
		if err != nil {
			continue // the directory is not formatted on this machine
		}

		// Find may have reached the same file by another path.
		isSameFile := func(other fs.FileInfo) bool { return os.SameFile(other, info) }
		if slices.ContainsFunc(alreadyFound, isSameFile) {
			continue
		}

		if owner, ok := findMetaOwner(text, nodesByDir[dir]); ok {
			metas = append(metas, find.Meta{Path: name, Text: text, Owner: owner.Source.Path})
		}
	}
	return metas
}

// groupByLocalDir returns the nodes that store data in each directory of this machine.
func groupByLocalDir(nodes []*model.Node) map[string][]*model.Node {
	nodesByDir := map[string][]*model.Node{}
	for _, n := range nodes {
		n.ForEachDataDir(func(_, dir string) {
			local := localPath(n, dir)
			if local != "" && !slices.Contains(nodesByDir[local], n) {
				nodesByDir[local] = append(nodesByDir[local], n)
			}
		})
	}
	return nodesByDir
}

// findMetaOwner returns the node that the text of a meta.properties file belongs to.
// candidates are the nodes that use the file's directory.
func findMetaOwner(text []byte, candidates []*model.Node) (*model.Node, bool) {
	if len(candidates) == 1 {
		return candidates[0], true
	}

	properties, err := metaprops.Parse(text)
	if err != nil || properties.NoNodeID {
		return nil, false
	}
	return sliceutil.Find(candidates, func(n *model.Node) bool { return n.HasID && n.ID == properties.NodeID })
}

// localPath returns the path of a node's directory on this machine. It returns "" for a
// container directory that is not a bind mount.
func localPath(n *model.Node, dir string) string {
	if !n.Source.IsGenerated() {
		return dir
	}

	// The source of a bind mount is a path, which may be relative to the Compose file. Any
	// other source is the name of a volume.
	source := n.Source.Container.Storage[dir].Source
	switch {
	case strings.HasPrefix(source, "/"):
		return source
	case strings.HasPrefix(source, "."):
		return filepath.Join(filepath.Dir(n.Source.Deployment.File), source)
	}
	return ""
}
