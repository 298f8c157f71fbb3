package validate

// This file reads the previous version of the configuration, and locates the data of both
// versions. base_pairs.go pairs their nodes, and changes.go compares the pairs.

import (
	"cmp"
	"errors"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/filekind"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// Base is the previous version of a configuration. Each of its nodes describes what a running node
// has on its disk.
type Base struct {
	Found

	// The files below root correspond to those below currentRoot. Both are empty if either
	// version is a single file or standard input, whose name means nothing.
	root        string
	currentRoot string
	hint        string // a note for the report if root seems to be the wrong directory

	changedFiles []changedFile

	oldSettings, newSettings settingsFile // see [Base.ReadSettings]
}

// settingsFile is a [SettingsName] file. Its text is empty if the file cannot be read.
type settingsFile struct {
	name string
	text []byte
}

// PreviousDir returns the previous version of dir, or "" if the base has none. A directory above
// the base counts only if the same names lead from it to the base: old/configs as the base of
// configs makes old the previous working directory.
func (b *Base) PreviousDir(dir string) string {
	if b.root == "" {
		return ""
	}

	old := b.root
	for current := b.currentRoot; relativePath(dir, current) != "."; current = path.Dir(current) {
		if path.Base(old) != path.Base(current) || current == path.Dir(current) {
			return ""
		}
		old = path.Dir(old)
	}
	return old
}

// ReadSettings reads the settings file name and its previous version, which specify the Kafka
// version of properties files. Both files are optional.
func (b *Base) ReadSettings(fsys fsx.Reader, name string) {
	read := func(name string) settingsFile {
		text, _, _ := readFile(fsys, name)
		return settingsFile{name: name, text: text}
	}
	if dir := b.PreviousDir(filepath.Dir(name)); dir != "" {
		b.oldSettings = read(path.Join(dir, filepath.Base(name)))
		b.newSettings = read(name)
	}
}

// version returns the kafka-version of the settings.
func (f settingsFile) version() version {
	settings, err := ParseSettings(f.text)
	if err != nil {
		return version{}
	}
	parsed, err := release.Parse(settings.KafkaVersion)
	if err != nil {
		return version{}
	}

	lines := strings.Split(string(f.text), "\n")
	i := max(0, slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "kafka-version") }))
	return version{release: &parsed, place: finding.Place{File: f.name, Line: i + 1, Column: 1, Excerpt: lines[i]}}
}

// FindBase reads the previous version of paths from name, which is a file or a directory in fsys.
// A directory is the previous version of the [CommonDir] of paths, and only the files that
// correspond to paths are read from it. current is the file system of paths. For env, see [Find].
//
// An empty file or directory is a base without nodes. FindBase fails if name cannot be read.
func FindBase(fsys, current fsx.Reader, env func(string) (string, bool), name string, paths []string) (*Base, error) {
	info, err := fsys.Stat(name)
	if err != nil {
		return nil, withoutPath(err)
	}

	base := &Base{}
	basePaths := []string{name}
	if info.IsDir() && !slices.Contains(paths, Stdin) {
		base.root = path.Clean(filepath.ToSlash(name))
		base.currentRoot = CommonDir(current, paths)
		base.hint = hintAboutRoot(fsys, current, base.root, base.currentRoot)
		basePaths = nil
		for _, p := range paths {
			// A path that the base does not have is new.
			matches, _ := expandPattern(fsys, path.Join(base.root, relativePath(base.currentRoot, p)))
			basePaths = append(basePaths, matches...)
		}
	}

	found, err := Find(fsys, env, nil, basePaths)
	if err != nil {
		return nil, err
	}
	for _, source := range found.Sources {
		if source.Err == nil || errors.Is(source.Err, errEmpty) {
			continue
		}
		if filepath.Clean(source.Path) == filepath.Clean(name) {
			return nil, source.Err
		}
		found.NotChecked = append(found.NotChecked, uncheckedFile(source.Path, filekind.Unreadable, source.Err.Error()))
	}

	found.Sources = sliceutil.Filter(found.Sources, func(s Source) bool { return s.Err == nil })
	found.Sources = append(found.Sources, found.outdated...)
	base.Found = *found
	base.findChangedFiles(fsys, current, basePaths, paths)
	return base, nil
}

// hintAboutRoot returns a note if root looks like the previous version of the working directory
// rather than of currentRoot, and otherwise "".
func hintAboutRoot(fsys, current fsx.Reader, root, currentRoot string) string {
	nested := path.Join(root, currentRoot)
	_, oldErr := fsys.Stat(nested)
	_, currentErr := current.Stat(path.Join(currentRoot, currentRoot))
	if !filepath.IsLocal(currentRoot) || oldErr != nil || currentErr == nil {
		return ""
	}
	return "the base must be the previous version of " + currentRoot + "; did you mean --base " + nested + "?"
}

// absolutePath returns the absolute form of name, with slashes.
func absolutePath(name string) string {
	absolute, _ := filepath.Abs(name) // fails only if the working directory was deleted
	return filepath.ToSlash(cmp.Or(absolute, name))
}

// relativePath returns name relative to root, or "" if root is empty.
func relativePath(root, name string) string {
	if root == "" {
		return ""
	}
	relative, err := filepath.Rel(absolutePath(root), absolutePath(name))
	if err != nil {
		return name // on another drive
	}
	return filepath.ToSlash(relative)
}

// CommonDir returns the deepest directory that is or contains each of the paths and patterns.
// The result is relative if it is within the working directory.
func CommonDir(fsys fsx.Reader, paths []string) string {
	var root string
	for _, p := range paths {
		dir := p
		if info, err := fsys.Stat(p); err != nil || !info.IsDir() {
			dir = literalDir(fsys, p)
		}
		dir = absolutePath(dir)
		root = commonPath(cmp.Or(root, dir), dir)
	}

	if relative := relativePath(".", root); filepath.IsLocal(relative) {
		return relative
	}
	return root
}

// currentName returns the name that a file of the base has, or would have, in the current version.
func (b *Base) currentName(file string) string {
	if b.root == "" {
		return file
	}
	return path.Join(b.currentRoot, relativePath(b.root, file))
}

// file returns the name of the file that defines the node.
func (n *node) file() string {
	if n.isPropertiesFile() {
		return n.src.Path
	}
	return n.src.Deployment.File
}

// A position is the place of a node's file, in terms that are equal for both versions. It is
// the zero value unless the base is a directory.
type position struct {
	file    string // relative to the root of the version
	dirName string // the name of the file's directory; the base's root has that of the current root
}

// setPositions sets the position of each node of the version in root.
func (b *Base) setPositions(nodes []*node, root string) {
	if root == "" {
		return
	}
	currentRoot := absolutePath(b.currentRoot)
	for _, n := range nodes {
		file := relativePath(root, n.file())
		n.position = position{file: file, dirName: path.Base(path.Join(currentRoot, path.Dir(file)))}
	}
}

// namespaces returns the sorted namespaces to which the node is deployed. An unknown one is "".
func (n *node) namespaces() []string {
	container := n.src.Container
	names := []string{container.Workload.Namespace}
	if len(container.Overlays) > 0 {
		names = sliceutil.Map(container.Overlays, func(o manifest.Overlay) string {
			return cmp.Or(o.Namespace, container.Workload.Namespace)
		})
	}

	for i, name := range names {
		if strings.Contains(name, "$") || manifest.TemplateMarker(name) != "" {
			names[i] = ""
		}
	}
	return sortedSet(names)
}

// qualify completes a location with the facts that are outside of the node's manifest.
func (n *node) qualify(location manifest.Location) manifest.Location {
	switch {
	case location.Kind == manifest.Claim:
		location.Scope = "" // [comparison.checkNamespaces] compares several namespaces
		if namespaces := n.namespaces(); len(namespaces) == 1 {
			location.Scope = namespaces[0]
		}
	case !n.src.Container.InPod && n.position.file != "":
		return location.InDirectory(path.Dir(n.position.file), n.position.dirName)
	}
	return location
}

// locations returns the locations of the data directories that are not ephemeral.
func (n *node) locations() []manifest.Location {
	return sliceutil.Map(n.persistentDirs(), n.locationOf)
}

// locationOf returns where the data in a directory of the node persists.
func (n *node) locationOf(dir string) manifest.Location {
	unknown := manifest.Location{Kind: manifest.UnknownLocation}

	// A stray backslash joins the next line, which may be a secret, to the directory.
	hasJoinedLine := strings.Contains(dir, "=")
	if dir == "" || hasJoinedLine || strings.Contains(dir, "$") || manifest.TemplateMarker(dir) != "" {
		return unknown
	}

	if !n.isPropertiesFile() {
		volume, isKnown := n.src.Container.Storage[dir]
		if !isKnown {
			return unknown
		}
		return n.qualify(volume.Location)
	}

	if isVolatile(dir) {
		return manifest.Location{}
	}
	return manifest.Location{Kind: manifest.HostDirectory, Name: dir}
}

// dataDirs returns the log directories and the metadata directory.
func (n *node) dataDirs() []string {
	if slices.Contains(n.LogDirs, n.MetadataLogDir) {
		return n.LogDirs
	}
	return append(slices.Clone(n.LogDirs), n.MetadataLogDir)
}

// keepsData reports whether the node may have data that outlives a restart.
func (n *node) keepsData() bool {
	if !n.isPropertiesFile() && !n.src.Container.HasPersistentMount {
		return false
	}
	return slices.ContainsFunc(n.dataDirs(), func(dir string) bool {
		return n.locationOf(dir).Kind != manifest.Ephemeral
	})
}
