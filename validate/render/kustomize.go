package render

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

var kustomizationNames = []string{"kustomization.yaml", "kustomization.yml", "Kustomization"}

// A kustomization is what a kustomization file refers to. Paths are as written in the file.
type kustomization struct {
	inputs      []string // patches and other files that change resources
	resources   []string // files and directories
	changes     bool     // it does more than list and label resources
	isComponent bool
	unsafeField string // a field that can run plugins or download files

	usesHelm      bool
	hasKafkaChart bool
}

// parseKustomization reads the references in a kustomization file. A field that is not
// known here could load a URL in a future Kustomize version, so it counts as unsafe.
func parseKustomization(data []byte) (kustomization, error) {
	var fields map[string]any
	if err := yaml.Unmarshal(data, &fields); err != nil {
		return kustomization{}, err
	}

	var k kustomization
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		value := fields[field]
		if list, isList := value.([]any); value == nil || isList && len(list) == 0 {
			continue
		}
		switch foldCase(field) {
		case "apiversion", "metadata", "namespace", "labels", "commonlabels", "commonannotations", "sortoptions",
			"buildmetadata", "generatoroptions":
			continue
		case "kind":
			k.isComponent = value == "Component"
			continue
		case "resources", "bases":
			k.resources = append(k.resources, stringsIn(value)...)
			continue
		case "components":
			k.resources = slices.Concat(stringsIn(value), k.resources)
		case "crds", "configurations":
			k.inputs = append(k.inputs, stringsIn(value)...)
		case "patchesstrategicmerge":
			isInline := func(patch string) bool { return strings.Contains(patch, "\n") && !isURL(patch) }
			k.inputs = append(k.inputs, slices.DeleteFunc(stringsIn(value), isInline)...)
		case "patches", "patchesjson6902", "replacements", "openapi":
			k.inputs = append(k.inputs, stringsIn(value)...) // an old form of "patches"
			k.inputs = append(k.inputs, stringsAt(value, "path")...)
		case "configmapgenerator", "secretgenerator":
			k.inputs = slices.Concat(k.inputs, stringsAt(value, "envs"), stringsAt(value, "env"))
			for _, source := range stringsAt(value, "files") {
				k.inputs = append(k.inputs, source[strings.Index(source, "=")+1:]) // [KEY=]PATH
			}
		case "nameprefix", "namesuffix", "images", "imagetags", "replicas", "vars":
		case "helmcharts":
			k.usesHelm = true
			k.hasKafkaChart = slices.ContainsFunc(stringsAt(value, "name"), kafkaChartName().MatchString)
			k.unsafeField = field
		default:
			k.unsafeField = field
		}
		k.changes = true
	}
	return k, nil
}

// foldCase normalizes a field name. Kustomize matches field names regardless of case.
func foldCase(field string) string { return strings.ToLower(strings.ToUpper(field)) }

func listOf(value any) []any {
	if list, ok := value.([]any); ok {
		return list
	}
	return []any{value}
}

func stringsIn(value any) []string {
	var all []string
	for _, item := range listOf(value) {
		if s, ok := item.(string); ok && s != "" {
			all = append(all, s)
		}
	}
	return all
}

// stringsAt returns the strings in a field of a mapping, or of each mapping in a list.
func stringsAt(value any, field string) []string {
	var all []string
	for _, item := range listOf(value) {
		// A mapping with a key that is not a string has a different type.
		fields := map[string]any{}
		switch mapping := item.(type) {
		case map[string]any:
			fields = mapping
		case map[any]any:
			for key, inner := range mapping {
				fields[fmt.Sprint(key)] = inner
			}
		}
		for _, key := range slices.Sorted(maps.Keys(fields)) {
			if foldCase(key) == field {
				all = append(all, stringsIn(fields[key])...)
			}
		}
	}
	return all
}

func isURL(reference string) bool {
	reference = strings.ToLower(reference)
	return strings.HasPrefix(reference, "http:") || strings.HasPrefix(reference, "https:")
}

// isRemote reports whether Kustomize might download a reference. It does so even if a
// local directory has the same name.
func isRemote(reference string) bool {
	return strings.ContainsAny(reference, ":@") || strings.HasPrefix(strings.ToLower(reference), "github.com")
}

func isRemoteKafka(reference string) bool {
	return isRemote(reference) && strings.Contains(strings.ToLower(reference), "kafka")
}

// An overlay is a kustomization together with its bases.
type overlay struct {
	fsys fsx.FS
	// read reads a file that the kustomization in dir refers to.
	read func(dir, name string) ([]byte, error)
	// include is called for each such file that is not a kustomization.
	include func(dir, name string) error

	files       []string // in order of precedence: patches come before their bases
	seen        map[string]bool
	changes     bool
	isComponent bool
	problem     *Problem // the first reason not to render the overlay

	usesHelm       bool
	hasRemoteKafka bool // a remote base or chart is named after Kafka
}

// load adds a kustomization file and everything that it refers to.
func (o *overlay) load(file string) {
	if o.seen[file] {
		return
	}
	if len(o.files) > maxFiles {
		o.refuse("it has more than %d files", maxFiles)
		return
	}
	dir := path.Dir(file)
	o.add(file)

	data, err := o.read(dir, file)
	if err != nil {
		o.refuse("%v", err)
		return
	}
	k, err := parseKustomization(data)
	if err != nil {
		o.refuse("%s is not valid YAML", file)
		return
	}
	if k.unsafeField != "" {
		o.refuse("%s uses the field %q, which may run plugins or download files", file,
			text.Shortened(k.unsafeField, 40))
	}
	o.hasRemoteKafka = o.hasRemoteKafka || k.hasKafkaChart || slices.ContainsFunc(k.resources, isRemoteKafka)
	o.usesHelm = o.usesHelm || k.usesHelm
	o.changes = o.changes || k.changes
	o.isComponent = o.isComponent || k.isComponent && len(o.files) == 1

	slices.Reverse(k.inputs) // the last patch wins
	for _, reference := range slices.Concat(k.inputs, k.resources) {
		o.follow(file, reference)
	}
}

// follow adds the file or base that a kustomization file refers to.
func (o *overlay) follow(file, reference string) {
	// The reference is not printed, because a URL can contain credentials.
	if isRemote(reference) {
		o.refuse("%s refers to a remote resource, and kraftctl does not download files", file)
		return
	}
	if path.IsAbs(reference) {
		o.refuse("%s refers to an absolute path", file)
		return
	}

	dir := path.Dir(file)
	if climbsAboveRoot(dir, reference) {
		o.refuse("%s refers to a path above the root directory", file)
		return
	}
	name := path.Join(dir, reference)
	info, err := o.fsys.Stat(name)
	switch {
	case err != nil:
		o.refuse("%s refers to a file that is missing or unreadable", file)
	case !info.IsDir():
		o.add(name)
		if err := o.include(dir, name); err != nil {
			o.refuse("%v", err)
		}
	default:
		for _, base := range kustomizationNames {
			if _, err := o.fsys.Stat(path.Join(name, base)); err == nil {
				o.load(path.Join(name, base))
				return
			}
		}
		o.refuse("directory %s has no kustomization.yaml", name)
	}
}

// climbsAboveRoot reports whether a reference has more ".." elements than dir has parents.
// Such a reference would lead out of the copy that Kustomize runs on.
func climbsAboveRoot(dir, reference string) bool {
	return !filepath.IsLocal(filepath.Join(CopyPath(dir), reference))
}

func (o *overlay) add(name string) {
	if !o.seen[name] {
		o.seen[name] = true
		o.files = append(o.files, name)
	}
}

func (o *overlay) refuse(format string, args ...any) {
	o.problem = cmp.Or(o.problem, &Problem{Reason: fmt.Sprintf(format, args...)})
}

func discoverOverlays(fsys fsx.FS, names []string) []Project {
	read := func(_, name string) ([]byte, error) { return fsys.ReadFile(name) }
	ignore := func(_, _ string) error { return nil }

	var overlays []*overlay
	usedBy := map[string][]*overlay{}
	for _, name := range names {
		if !slices.Contains(kustomizationNames, path.Base(name)) {
			continue
		}
		o := &overlay{fsys: fsys, read: read, include: ignore, seen: map[string]bool{}}
		o.load(path.Clean(name))
		overlays = append(overlays, o)
		for _, file := range o.files[1:] {
			usedBy[file] = append(usedBy[file], o)
		}
	}

	isUnlisted := func(name string) bool {
		_, found := slices.BinarySearch(names, name)
		return !found
	}
	var projects []Project
	for _, o := range overlays {
		// Kustomizations that refer to each other are kept, so that the failure is reported.
		isBase := slices.ContainsFunc(usedBy[o.files[0]], func(user *overlay) bool { return !o.seen[user.files[0]] })
		if isBase || o.isComponent || !o.hasRemoteKafka && !anyDeploysKafka(fsys, o.files) {
			continue
		}
		projects = append(projects, Project{
			Tool:     Kustomize,
			File:     o.files[0],
			Members:  o.files,
			usesHelm: o.usesHelm,
			Plain:    !o.changes && o.problem == nil && !slices.ContainsFunc(o.files, isUnlisted),
		})
	}
	return projects
}
