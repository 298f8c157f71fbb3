package render

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// KustomizationNames are the file names that Kustomize looks for in a directory.
var KustomizationNames = []string{"kustomization.yaml", "kustomization.yml", "Kustomization"}

// A Kustomization is what a kustomization file refers to and changes. Paths are as written in the file.
type Kustomization struct {
	Resources  []string // the files and directories of its resources, bases and components
	Patches    []Patch
	Scaled     []string // the names of the workloads whose replica count it sets
	ConfigMaps []string // the names of the ConfigMaps that it generates
	Images     []ImageChange

	SetsNamespace bool
	Renames       bool // it adds a prefix or a suffix to names
	Transforms    bool // it has replacements, variables or transformers, which can change any field

	inputs      []string // patches and other files that change resources
	changes     bool     // it does more than list and label resources
	isComponent bool
	unsafeField string // a field that can run plugins or download files

	usesHelm      bool
	hasKafkaChart bool
}

// A Patch is a strategic merge patch or a JSON 6902 patch.
type Patch struct {
	Path   string // empty for an inline patch
	Inline string
	Target *Target // nil if the patch itself names the resource
}

// A Target selects resources by patterns. An empty pattern selects all resources.
type Target struct{ Kind, Name string }

// An ImageChange replaces the tag or the name of an image.
type ImageChange struct {
	Name    string
	NewName string // empty if only the tag or digest changes
}

// ParseKustomization reads the references in a kustomization file. A field that is not
// known here could load a URL in a future Kustomize version, so it counts as unsafe.
func ParseKustomization(data []byte) (Kustomization, error) {
	var fields map[string]any
	if err := yaml.Unmarshal(data, &fields); err != nil {
		return Kustomization{}, err
	}

	var k Kustomization
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		value := fields[field]
		list, isList := value.([]any)
		if value == nil || (isList && len(list) == 0) {
			continue
		}
		k.addChanges(foldCase(field), value)

		// The cases that continue the loop do not count as changes to the resources.
		switch foldCase(field) {
		case "apiversion", "metadata", "namespace", "labels", "commonlabels", "commonannotations", "sortoptions",
			"buildmetadata", "generatoroptions":
			continue
		case "kind":
			k.isComponent = value == "Component"
			continue
		case "resources", "bases":
			k.Resources = append(k.Resources, stringsIn(value)...)
			continue
		case "components":
			k.Resources = slices.Concat(stringsIn(value), k.Resources)
		case "crds", "configurations":
			k.inputs = append(k.inputs, stringsIn(value)...)
		case "patches", "patchesjson6902", "patchesstrategicmerge":
			k.addPatches(value)
		case "replacements", "openapi":
			k.inputs = slices.Concat(k.inputs, stringsIn(value), stringsAt(value, "path"))
		case "configmapgenerator", "secretgenerator":
			k.inputs = slices.Concat(k.inputs, stringsAt(value, "envs"), stringsAt(value, "env"))
			for _, source := range stringsAt(value, "files") {
				k.inputs = append(k.inputs, source[strings.Index(source, "=")+1:]) // [KEY=]PATH
			}
		case "nameprefix", "namesuffix", "images", "imagetags", "replicas", "vars":
			// These change resources without reading further files.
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

// addChanges records how a field other than a patch modifies the resources.
func (k *Kustomization) addChanges(field string, value any) {
	switch field {
	case "namespace":
		k.SetsNamespace = true
	case "nameprefix", "namesuffix":
		k.Renames = true
	case "replacements", "vars", "transformers":
		k.Transforms = true
	case "replicas":
		k.Scaled = append(k.Scaled, stringsAt(value, "name")...)
	case "configmapgenerator":
		k.ConfigMaps = append(k.ConfigMaps, stringsAt(value, "name")...)
	case "images", "imagetags":
		for _, entry := range listOf(value) {
			k.Images = append(k.Images, ImageChange{Name: stringAt(entry, "name"), NewName: stringAt(entry, "newname")})
		}
	}
}

// addPatches records a list of patches. An entry is a mapping, a path or the text of a patch.
func (k *Kustomization) addPatches(value any) {
	for _, entry := range listOf(value) {
		patch := Patch{Path: stringAt(entry, "path"), Inline: stringAt(entry, "patch")}
		if short, ok := entry.(string); ok && strings.Contains(short, "\n") && !isURL(short) {
			patch.Inline = short
		} else if ok {
			patch.Path = short
		}
		for _, target := range valuesAt(entry, "target") {
			patch.Target = &Target{Kind: stringAt(target, "kind"), Name: stringAt(target, "name")}
		}
		k.Patches = append(k.Patches, patch)

		// An entry can spell "path" in several ways, and Kustomize may load any of them.
		if paths := stringsAt(entry, "path"); len(paths) > 0 {
			k.inputs = append(k.inputs, paths...)
		} else if patch.Path != "" {
			k.inputs = append(k.inputs, patch.Path)
		}
	}
}

// foldCase normalizes a field name. Kustomize matches field names regardless of case.
func foldCase(field string) string { return strings.ToLower(strings.ToUpper(field)) }

// listOf returns value as a list. Any other value counts as a list with one element.
func listOf(value any) []any {
	if list, ok := value.([]any); ok {
		return list
	}
	return []any{value}
}

// stringsIn returns the non-empty strings in a value or a list.
func stringsIn(value any) []string {
	var all []string
	for _, item := range listOf(value) {
		if s, ok := item.(string); ok && s != "" {
			all = append(all, s)
		}
	}
	return all
}

// stringAt returns the first string in a field of a mapping, or "".
func stringAt(value any, field string) string { return cmp.Or(stringsAt(value, field)...) }

// stringsAt returns the strings in a field of a mapping, or of each mapping in a list.
func stringsAt(value any, field string) []string {
	var all []string
	for _, inner := range valuesAt(value, field) {
		all = append(all, stringsIn(inner)...)
	}
	return all
}

// valuesAt returns the values, other than null, of a field of a mapping or of each mapping in a list.
func valuesAt(value any, field string) []any {
	var all []any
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
			if foldCase(key) == field && fields[key] != nil {
				all = append(all, fields[key])
			}
		}
	}
	return all
}

func isURL(reference string) bool {
	reference = strings.ToLower(reference)
	return strings.HasPrefix(reference, "http:") || strings.HasPrefix(reference, "https:")
}
