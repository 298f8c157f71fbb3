package validate

// This file lists the changed Compose files that affect a node without being read as a part of it.
// Only the command line of Compose shows which files are combined.

import (
	"bytes"
	"path"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// A changedFile is one version of a YAML file that was added, edited or deleted.
type changedFile struct {
	name string // relative to the root of the version
	manifest.ComposeLinks
}

// findChangedFiles sets b.changedFiles if the base has a Compose service.
func (b *Base) findChangedFiles(fsys, current fsx.Reader, basePaths, paths []string) {
	isService := func(s Source) bool { return s.Deployment != nil && !s.Container.InPod }
	if b.root == "" || !slices.ContainsFunc(b.Sources, isService) {
		return
	}

	names := slices.Concat(yamlFilesIn(fsys, b.root, basePaths), yamlFilesIn(current, b.currentRoot, paths))
	for _, name := range sortedSet(names) {
		before := readIfRegular(fsys, path.Join(b.root, name))
		after := readIfRegular(current, path.Join(b.currentRoot, name))
		if bytes.Equal(before, after) {
			continue
		}
		for _, data := range [][]byte{before, after} {
			links := manifest.ReadComposeLinks(manifest.File{Name: name, Data: data})
			b.changedFiles = append(b.changedFiles, changedFile{name: name, ComposeLinks: links})
		}
	}
}

// yamlFilesIn returns the YAML files that paths stand for, relative to root.
func yamlFilesIn(fsys fsx.Reader, root string, paths []string) []string {
	f := &finder{fsys: fsys, named: map[string]*inputFile{}}
	for _, p := range paths {
		_ = f.addPath(p) // Find reports an invalid path
	}
	names := sliceutil.Filter(f.allNames(), manifest.IsYAML)
	return sliceutil.Map(names, func(name string) string { return relativePath(root, name) })
}

// changedOverlays lists the changed files that include or may override one of the base's nodes.
func (r *review) changedOverlays(before []*node) []finding.Skipped {
	isRead := map[string]bool{}
	for _, n := range r.nodes {
		isRead[n.position.file] = true
	}
	for _, s := range r.unread {
		isRead[relativePath(r.base.currentRoot, s.File)] = true
	}

	var skipped []finding.Skipped
	for _, file := range r.base.changedFiles {
		mayBeOverlay := !isRead[file.name] && !r.base.covered[filepath.Join(r.base.root, file.name)]
		old, found := sliceutil.Find(before, func(n *node) bool {
			return slices.Contains(file.Includes, n.position.file) || mayBeOverlay && file.mayOverride(n)
		})
		if found {
			reason := "the file may affect " + old.title() + " of " + r.base.currentName(old.file()) +
				", but kraftctl does not merge the two files"
			skipped = append(skipped, uncompared(path.Join(r.base.currentRoot, file.name), "the change", reason))
		}
	}
	return slices.CompactFunc(skipped, func(a, b finding.Skipped) bool { return a.File == b.File })
}

// mayOverride reports whether the file refers to the service of n, and is in or below its directory.
func (f changedFile) mayOverride(n *node) bool {
	isService := !n.isPropertiesFile() && !n.src.Container.InPod
	return isService && (f.IsProjectWide || slices.Contains(f.Services, n.title())) &&
		filepath.IsLocal(relativePath(path.Dir(n.position.file), f.name))
}
