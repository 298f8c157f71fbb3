package packaging

import (
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// maxFiles limits the files of one overlay that are examined.
const maxFiles = 10_000

// isRemote reports whether Kustomize might download a reference. It does so even if a
// local directory has the same name.
func isRemote(reference string) bool {
	return strings.ContainsAny(reference, ":@") || strings.HasPrefix(strings.ToLower(reference), "github.com")
}

// isRemoteKafka reports whether a remote resource may define a node. The release of an operator has none.
func isRemoteKafka(reference string) bool {
	reference = strings.ToLower(reference)
	isOperator := strings.Contains(path.Base(reference), "operator")
	return isRemote(reference) && strings.Contains(reference, "kafka") && !isOperator
}

// An overlay is a kustomization together with its bases.
type overlay struct {
	fsys fsx.Reader

	files        []string        // the first is the top-level kustomization
	seen         map[string]bool // the elements of files
	loaded       []string        // the kustomizations among files that have been examined
	resources    []string        // the manifests among files
	renames      bool            // some kustomization adds a prefix or a suffix to the names
	isComponent  bool            // the top-level kustomization is a component
	isIncomplete bool            // some resource, base or component is missing or invalid
	oversized    []string        // the kustomizations that exceed the size limit

	usesHelm       bool // some kustomization has helmCharts
	hasRemoteKafka bool // a remote base or chart is named after Kafka
	hasOutsideFile bool // a file that may deploy Kafka cannot be read; see fsx.ErrOutside
}

// load adds a kustomization file and everything that it refers to.
func (o *overlay) load(file string) {
	// A kustomization can already be among the files as plain data, such as a ConfigMap's input.
	if slices.Contains(o.loaded, file) {
		return
	}
	if len(o.files) > maxFiles {
		o.isIncomplete = true
		return
	}
	o.add(file)
	o.loaded = append(o.loaded, file)

	var k Kustomization
	data, err := o.fsys.ReadFile(file)
	if err == nil {
		k, err = ParseKustomization(data)
	}
	if err != nil {
		o.isIncomplete = true
		if errors.As(err, new(*fsx.TooLargeError)) {
			o.oversized = append(o.oversized, file)
		}
		return
	}

	if k.hasKafkaChart || slices.ContainsFunc(k.Resources, isRemoteKafka) {
		o.hasRemoteKafka = true
	}
	if k.usesHelm {
		o.usesHelm = true
	}
	if k.NamePrefix != "" || k.NameSuffix != "" {
		o.renames = true
	}
	if slices.ContainsFunc(k.components, isRemote) {
		o.isIncomplete = true // unlike a remote base, a component can change the local resources
	}
	if isTopLevel := len(o.files) == 1; isTopLevel {
		o.isComponent = k.isComponent
	}

	for _, reference := range k.inputs {
		o.follow(file, reference)
	}
	for _, reference := range k.Resources {
		manifest, exists := o.follow(file, reference)
		if manifest != "" {
			o.resources = append(o.resources, manifest)
		}
		if !exists && !isRemote(reference) {
			o.isIncomplete = true
		}
	}
}

// follow adds the file or base that a kustomization file refers to. It returns the path if that is a file.
func (o *overlay) follow(file, reference string) (added string, exists bool) {
	if isRemote(reference) || path.IsAbs(reference) {
		return "", false
	}

	name := path.Join(path.Dir(file), reference)
	info, err := o.fsys.Stat(name)
	switch {
	case err != nil:
		o.hasOutsideFile = o.hasOutsideFile || errors.Is(err, fsx.ErrOutside)
		return "", false
	case info.IsDir():
		o.loadBase(name)
		return "", true
	}
	o.add(name)
	return name, true
}

// loadBase adds the kustomization in dir, under each of the names that Kustomize accepts.
func (o *overlay) loadBase(dir string) {
	isFound := false
	for _, name := range KustomizationNames {
		file := path.Join(dir, name)
		if _, err := o.fsys.Stat(file); err == nil {
			o.load(file)
			isFound = true
		}
	}
	if !isFound {
		o.isIncomplete = true
	}
}

// root returns the path of the top-level kustomization file. It must be called after load.
func (o *overlay) root() string { return o.files[0] }

// add appends a file to o.files, unless it is already there.
func (o *overlay) add(name string) {
	if !o.seen[name] {
		o.seen[name] = true
		o.files = append(o.files, name)
	}
}

// discoverOverlays returns the top-level kustomizations that deploy Kafka.
// names must be sorted.
func discoverOverlays(fsys fsx.Reader, names []string) []Project {
	// The bases of an overlay are usually next to it, and not below it.
	if confined, ok := fsys.(*fsx.Confined); ok {
		fsys = confined.WithRepositories()
	}

	overlays := loadOverlays(fsys, names)
	usedBy := map[string][]*overlay{} // the overlays that refer to each file
	for _, o := range overlays {
		for _, file := range o.files[1:] { // all files except the overlay's root
			usedBy[file] = append(usedBy[file], o)
		}
	}

	var projects []Project
	for _, o := range overlays {
		if o.isComponent || o.isBaseOfAny(usedBy[o.root()]) {
			continue
		}
		if !o.hasRemoteKafka && !o.hasOutsideFile && o.oversized == nil && !anyDeploysKafka(fsys, o.files) {
			continue
		}
		projects = append(projects, Project{
			Tool:      Kustomize,
			File:      o.root(),
			Members:   o.files,
			Renames:   o.renames,
			Oversized: o.oversized,
			usesHelm:  o.usesHelm,

			HasAllResources: o.hasAllResources(names),
		})
	}
	return projects
}

// loadOverlays loads each kustomization file among names as an overlay. It reads only
// kustomization files, and not the resources and patches that they refer to.
func loadOverlays(fsys fsx.Reader, names []string) []*overlay {
	var overlays []*overlay
	for _, name := range names {
		if slices.Contains(KustomizationNames, path.Base(name)) {
			o := &overlay{fsys: fsys, seen: map[string]bool{}}
			o.load(path.Clean(name))
			overlays = append(overlays, o)
		}
	}
	return overlays
}

// isBaseOfAny reports whether o is a base of one of the overlays that refer to it. Overlays
// that refer to each other do not count as bases, so that they are still listed.
func (o *overlay) isBaseOfAny(referrers []*overlay) bool {
	for _, referrer := range referrers {
		if isCycle := o.seen[referrer.root()]; !isCycle {
			return true
		}
	}
	return false
}

// hasAllResources returns [Project.HasAllResources].
func (o *overlay) hasAllResources(sortedNames []string) bool {
	if o.isIncomplete || o.hasRemoteKafka || o.hasOutsideFile {
		return false
	}
	if anyDeploysKafka(o.fsys, o.loaded) {
		return false // an inline patch or a new image may turn any workload into a node
	}
	for _, file := range slices.Concat(o.loaded, o.resources) {
		if _, found := slices.BinarySearch(sortedNames, file); !found {
			return false
		}
	}
	return true
}
