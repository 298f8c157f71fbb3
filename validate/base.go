package validate

// This file reads the previous version of the configuration, and pairs its nodes with the current
// ones. changes.go compares the pairs.

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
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

	current fsx.Reader // the files of the current version

	oldSettings, newSettings settingsFile // the settings files in root and currentRoot
}

// settingsFile is a [SettingsName] file. Its text is empty if the file cannot be read.
type settingsFile struct {
	name string
	text []byte
}

func readSettingsFile(fsys fsx.Reader, dir string) settingsFile {
	name := path.Join(dir, SettingsName)
	text, _, _ := readFile(fsys, nil, name) // the file is optional
	return settingsFile{name: name, text: text}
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
// A directory that contains any of the paths is a copy of the working directory, and only those paths
// are read from it. current is the file system of paths. For env, see [Find].
//
// An empty file or directory is a base without nodes. FindBase fails if name cannot be read.
func FindBase(fsys, current fsx.Reader, env func(string) (string, bool), name string, paths []string) (*Base, error) {
	info, err := fsys.Stat(name)
	if err != nil {
		return nil, withoutPath(err)
	}

	base := &Base{current: current}
	basePaths := []string{name}
	if info.IsDir() && !slices.Contains(paths, Stdin) {
		base.root = name
		base.currentRoot = "."
		if copies := copiesIn(fsys, name, sliceutil.Map(paths, relativeToWorkingDir)); len(copies) > 0 {
			basePaths = copies
		} else {
			base.currentRoot = commonRoot(current, paths)
		}
		base.oldSettings = readSettingsFile(fsys, base.root)
		base.newSettings = readSettingsFile(current, base.currentRoot)
	}

	found, err := Find(fsys, env, nil, basePaths)
	if err != nil {
		return nil, err
	}
	for _, source := range found.Sources {
		if source.Path == name && source.Err != nil && !errors.Is(source.Err, errEmpty) {
			return nil, source.Err
		}
	}

	found.Sources = sliceutil.Filter(found.Sources, func(s Source) bool { return s.Err == nil })
	found.Sources = append(found.Sources, found.outdated...)
	base.Found = *found
	return base, nil
}

// relativeToWorkingDir returns an absolute path relative to the working directory. It returns any
// other path unchanged.
func relativeToWorkingDir(name string) string {
	workingDir, err := filepath.Abs(".")
	if err != nil || !filepath.IsAbs(name) {
		return name
	}
	relative, err := filepath.Rel(workingDir, name)
	if err != nil {
		return name // on another drive
	}
	return relative
}

// copiesIn returns the files and directories below dir that the relative paths and patterns match.
func copiesIn(fsys fsx.Reader, dir string, paths []string) []string {
	var copies []string
	for _, p := range sliceutil.Filter(paths, filepath.IsLocal) {
		name := path.Join(dir, filepath.ToSlash(p))
		if _, err := fsys.Stat(name); err == nil {
			copies = append(copies, name)
			continue
		}

		entries, _ := fsys.ReadDir(path.Dir(name)) // the path may be new
		for _, entry := range entries {
			if matches, _ := path.Match(path.Base(name), entry.Name()); matches {
				copies = append(copies, path.Join(path.Dir(name), entry.Name()))
			}
		}
	}
	return copies
}

// commonRoot returns the deepest directory that contains all paths.
func commonRoot(fsys fsx.Reader, paths []string) string {
	var root string
	for i, p := range paths {
		dir := path.Clean(filepath.ToSlash(p))
		if info, err := fsys.Stat(p); err != nil || !info.IsDir() {
			dir = path.Dir(dir)
		}
		if i == 0 {
			root = dir
		}
		root = commonPath(root, dir)
	}
	return root
}

// file returns the name of the file that defines the node.
func (n *node) file() string {
	if n.isPropertiesFile() {
		return n.src.Path
	}
	return n.src.Deployment.File
}

// relativeFile returns the file of a node relative to root, or "" if root is empty.
func relativeFile(n *node, root string) string {
	if root == "" {
		return ""
	}
	file := n.file()
	if !filepath.IsAbs(root) {
		file = relativeToWorkingDir(file)
	}
	relative, err := filepath.Rel(root, file)
	if err != nil {
		return n.file()
	}
	return filepath.ToSlash(relative)
}

// A nodePair is one node before and after a change.
type nodePair struct{ before, after *node }

// marks are the properties by which a node can be recognized in another version.
type marks struct {
	platform  string // nodes on different platforms are never the same
	file, dir string // relative to the root of the version
	name      string // the service, or the replica of a workload or pool; empty for a properties file
	namespace string
	cluster   string // the Kafka resource of Strimzi
	id        string // the node ID; for Strimzi, the roles and the position in the pool
	hosts     string
	quorum    string
	disk      string // the location of the metadata log
}

// marksOf returns the marks of a node whose version is below root.
func marksOf(n *node, root string) marks {
	container := n.src.Container
	m := marks{
		platform:  fmt.Sprint(n.isPropertiesFile(), container.InPod, container.IsStrimzi),
		file:      relativeFile(n, root),
		name:      container.Name,
		namespace: container.Workload.Namespace,
		cluster:   container.Workload.Cluster,
		disk:      n.locationOf(n.MetadataLogDir).FullName(),
	}
	m.dir = path.Dir(m.file)

	if container.IsStrimzi {
		m.id = fmt.Sprint(n.broker, n.controller, container.Workload.Index)
		return m
	}
	if n.hasID {
		m.id = fmt.Sprint(n.id)
	}
	m.hosts = strings.Join(n.hosts(), ",")
	m.quorum = quorumOf(n)
	return m
}

// pairingKeys each select the marks that two nodes must share to be the same node, from the
// strongest evidence to the weakest. A key is nil if it does not apply to the node.
var pairingKeys = []func(m marks) []string{
	// The node has kept its identity, in the same file or in a renamed one.
	func(m marks) []string { return []string{m.file, m.namespace, m.cluster, m.name, m.id, m.hosts, m.disk} },
	func(m marks) []string { return []string{m.dir, m.namespace, m.cluster, m.name, m.id, m.hosts, m.disk} },

	// The node has kept its name or its machine.
	func(m marks) []string { return keyIf(m.name != "", m.file, m.namespace, m.cluster, m.name) },
	func(m marks) []string { return keyIf(m.name != "", m.dir, m.namespace, m.cluster, m.name) },
	func(m marks) []string { return keyIf(m.hosts != "", m.dir, m.name, m.hosts, m.disk) },
	func(m marks) []string { return keyIf(m.hosts != "", m.dir, m.name, m.hosts, m.id) },

	// The file was moved to another directory. Unrelated examples use the same names and IDs, so
	// more marks must agree.
	func(m marks) []string {
		return []string{path.Base(m.dir), m.namespace, m.cluster, m.name, m.id, m.hosts, m.quorum, m.disk}
	},
	func(m marks) []string {
		return []string{m.namespace, m.cluster, m.name, m.id, m.hosts, m.quorum, m.disk}
	},
	func(m marks) []string { return keyIf(m.name == "" && m.hosts != "", m.hosts, m.id) },
	func(m marks) []string { return keyIf(m.name == "" && m.hosts != "", m.hosts, m.quorum, m.disk) },
	func(m marks) []string { return keyIf(m.namespace != "", m.namespace, m.cluster, m.name) },

	// The node has another name, namespace or host.
	func(m marks) []string { return keyIf(m.name != "" && m.disk != "", m.file, m.disk) },
	func(m marks) []string { return []string{m.file, m.cluster, m.name} },
	func(m marks) []string { return keyIf(m.id != "", m.file, m.namespace, m.cluster, m.id) },
	func(m marks) []string { return keyIf(m.id != "" && m.quorum != "", m.dir, m.quorum, m.id) },
	func(m marks) []string { return keyIf(m.cluster != "", m.file, m.namespace, m.name) },
}

func keyIf(applies bool, parts ...string) []string {
	if !applies {
		return nil
	}
	return parts
}

// pair returns the node of the current version for each node of the base that still exists. Nodes are
// paired only if a key is unique in both versions, because a wrong pair would cause false findings.
func (b *Base) pair(before, after []*node) map[*node]*node {
	marked := map[*node]marks{}
	for _, n := range before {
		marked[n] = marksOf(n, b.root)
	}
	for _, n := range after {
		marked[n] = marksOf(n, b.currentRoot)
	}

	// If one pool shrinks while another grows, neither has been renamed.
	isOtherPool := func(old, current *node) bool {
		isInOldPool := func(n *node) bool { return poolOf(n) == poolOf(old) }
		return !isInOldPool(current) && slices.ContainsFunc(current.peers, isInOldPool)
	}

	successors := map[*node]*node{}
	isPaired := map[*node]bool{}
	for _, keyOf := range pairingKeys {
		index := func(nodes []*node) map[string][]*node {
			byKey := map[string][]*node{}
			for _, n := range nodes {
				if parts := keyOf(marked[n]); parts != nil && !isPaired[n] {
					key := marked[n].platform + strings.Join(parts, "\x00")
					byKey[key] = append(byKey[key], n)
				}
			}
			return byKey
		}

		candidates := index(after)
		for key, old := range index(before) {
			current := candidates[key]
			if len(old) != 1 || len(current) != 1 {
				continue
			}
			if !isReplacement(old[0], current[0]) && !isOtherPool(old[0], current[0]) {
				successors[old[0]] = current[0]
				isPaired[old[0]] = true
				isPaired[current[0]] = true
			}
		}
	}
	return successors
}

// poolOf returns the name of the node's Strimzi pool, or "" if it has none.
func poolOf(n *node) string {
	if !n.src.Container.IsStrimzi {
		return ""
	}
	return n.src.Container.Workload.Name
}

// isReplacement reports whether a properties file now describes another node on another machine.
func isReplacement(before, after *node) bool {
	oldHosts := before.hosts()
	newHosts := after.hosts()
	if !before.isPropertiesFile() || before.id == after.id || len(oldHosts) == 0 || len(newHosts) == 0 {
		return false
	}
	return !slices.ContainsFunc(oldHosts, func(old string) bool {
		return slices.ContainsFunc(newHosts, func(host string) bool { return !hostsDiffer(old, host) })
	})
}

// isRemoved reports whether a node of the base that has no successor is certainly gone, rather than
// unchecked. peers are the current nodes of its cluster.
func (b *Base) isRemoved(old *node, peers []*node, opts Options) bool {
	mayHideNodes := func(n *node) bool {
		return n.src.Container.Workload.HasUnknownReplicas || !n.isPropertiesFile() && n.src.Deployment.LeftOut
	}
	if slices.ContainsFunc(peers, mayHideNodes) {
		return false
	}

	file := relativeFile(old, b.root)
	isInSameFile := func(n *node) bool { return relativeFile(n, b.currentRoot) == file }
	if !old.isPropertiesFile() && slices.ContainsFunc(peers, isInSameFile) {
		return true
	}

	// A file that still exists may have become a template, or may not be among the paths.
	_, err := b.current.Stat(path.Join(b.currentRoot, file))
	return !opts.Partial && (err != nil || slices.ContainsFunc(peers, isInSameFile))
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
		return volume.Location
	}

	if slices.ContainsFunc(volatileDirs, func(volatile string) bool { return fsx.Within(dir, volatile) }) {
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
