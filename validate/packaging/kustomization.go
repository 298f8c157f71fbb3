package packaging

import (
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// KustomizationNames are the file names that Kustomize looks for in a directory.
var KustomizationNames = []string{"kustomization.yaml", "kustomization.yml", "Kustomization"}

// MaxKustomizationSize limits the bytes of a kustomization. Decoding can take a hundred times that size.
const MaxKustomizationSize = 1 << 20

// A Kustomization is what a kustomization file refers to and changes. Paths are as written in the file.
type Kustomization struct {
	Resources  []string // the files and directories of its resources, bases and components
	Patches    []Patch
	Scaled     []string // the names of the workloads whose replica count it sets
	ConfigMaps []string // the names of the ConfigMaps that it generates
	Images     []ImageChange

	SelectorLabels []string // the keys of the labels that it sets in pod templates and in selectors
	TemplateLabels []string // the keys of the labels that it sets in pod templates, but not in selectors
	LabelKeys      []string // the keys of all labels that it sets in the metadata of resources

	Namespace  string // replaces the namespace of all resources, unless it is empty
	NamePrefix string
	NameSuffix string
	Transforms bool // it has variables or transformers, which can change any field

	Replaced         []Target // the resources that its inline replacements write to
	ReplacementFiles []string // see [ParseReplacements]

	inputs      []string // patches and other files that change resources
	components  []string // those of Resources that can change the other resources
	isComponent bool     // it can be rendered only as a part of another kustomization

	usesHelm      bool // it has the field helmCharts
	hasKafkaChart bool // one of those charts is named after Kafka
}

// A Patch is a strategic merge patch or a JSON 6902 patch.
type Patch struct {
	Path   string // empty for an inline patch
	Inline string
	Target *Target // nil if the patch itself names the resource
}

// A Target selects resources by patterns. An empty pattern selects all resources.
type Target struct{ Kind, Name, LabelSelector string }

func parseTarget(value any) Target {
	return Target{
		Kind: stringAt(value, "kind"), Name: stringAt(value, "name"), LabelSelector: stringAt(value, "labelselector"),
	}
}

// ParseReplacements returns the resources that the replacements in a file write to. If the file is
// invalid, the result selects all resources.
func ParseReplacements(data []byte) []Target {
	var replacements any
	if len(data) > MaxKustomizationSize || yaml.Unmarshal(data, &replacements) != nil {
		return []Target{{}}
	}
	return replacedBy(replacements)
}

// replacedBy returns the targets of a replacement or a list of them. It ignores their reject lists.
func replacedBy(replacements any) []Target {
	var targets []Target
	for _, list := range valuesAt(replacements, "targets") {
		for _, selected := range valuesAt(list, "select") {
			targets = append(targets, parseTarget(selected))
		}
	}
	if len(targets) == 0 {
		return []Target{{}}
	}
	return targets
}

// An ImageChange replaces the tag or the name of an image.
type ImageChange struct {
	Name    string
	NewName string // empty if only the tag or digest changes
}

// ParseKustomization reads the references in a kustomization file.
func ParseKustomization(data []byte) (Kustomization, error) {
	if len(data) > MaxKustomizationSize {
		return Kustomization{}, &fsx.TooLargeError{Subject: "the kustomization", Limit: MaxKustomizationSize}
	}

	var fields map[string]any
	if err := yaml.Unmarshal(data, &fields); err != nil {
		return Kustomization{}, err
	}

	var k Kustomization
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		value := fields[field]
		list, isList := value.([]any)
		isEmptyList := isList && len(list) == 0
		if value == nil || isEmptyList {
			continue
		}

		field = foldCase(field)
		k.addChanges(field, value)
		k.addReferences(field, value)
	}
	return k, nil
}

// addReferences records the files, directories and charts that a case-folded field refers to.
func (k *Kustomization) addReferences(field string, value any) {
	switch field {
	case "kind":
		k.isComponent = value == "Component"
	case "resources", "bases":
		k.Resources = append(k.Resources, stringsIn(value)...)
	case "components":
		// Components modify the other resources, so they take precedence.
		k.components = append(k.components, stringsIn(value)...)
		k.Resources = slices.Concat(stringsIn(value), k.Resources)
	case "crds", "configurations":
		k.inputs = append(k.inputs, stringsIn(value)...)
	case "patches", "patchesjson6902", "patchesstrategicmerge":
		k.addPatches(value)
	case "replacements", "openapi":
		k.inputs = slices.Concat(k.inputs, stringsIn(value), stringsAt(value, "path"))
	case "configmapgenerator", "secretgenerator":
		k.inputs = append(k.inputs, generatorInputs(value)...)
	case "helmchartinflationgenerator":
		k.hasKafkaChart = k.hasKafkaChart ||
			slices.ContainsFunc(stringsAt(value, "chartname"), kafkaChartName().MatchString)
	case "helmcharts":
		k.usesHelm = true
		k.hasKafkaChart = k.hasKafkaChart || slices.ContainsFunc(stringsAt(value, "name"), kafkaChartName().MatchString)
	}
}

// generatorInputs returns the paths of the files that ConfigMap or Secret generators read.
func generatorInputs(generators any) []string {
	paths := slices.Concat(stringsAt(generators, "envs"), stringsAt(generators, "env"))
	for _, source := range stringsAt(generators, "files") {
		// A source is PATH or KEY=PATH.
		if _, path, hasKey := strings.Cut(source, "="); hasKey {
			paths = append(paths, path)
		} else {
			paths = append(paths, source)
		}
	}
	return paths
}

// addChanges records how a case-folded field other than a patch modifies the resources.
func (k *Kustomization) addChanges(field string, value any) {
	switch field {
	case "namespace":
		k.Namespace, _ = value.(string)
	case "nameprefix":
		k.NamePrefix, _ = value.(string)
	case "namesuffix":
		k.NameSuffix, _ = value.(string)
	case "commonlabels":
		k.SelectorLabels = slices.AppendSeq(k.SelectorLabels, maps.Keys(mappingOf(value)))
		k.LabelKeys = slices.AppendSeq(k.LabelKeys, maps.Keys(mappingOf(value)))
	case "labels":
		for _, entry := range listOf(value) {
			k.addLabels(entry)
		}
	case "replacements":
		for _, entry := range listOf(value) {
			if file := stringAt(entry, "path"); file != "" {
				k.ReplacementFiles = append(k.ReplacementFiles, file)
			} else {
				k.Replaced = append(k.Replaced, replacedBy(entry)...)
			}
		}
	case "vars", "transformers":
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

// addLabels records an entry of labels. By default, an entry changes only the metadata of resources.
func (k *Kustomization) addLabels(entry any) {
	isSet := func(field string) bool { return slices.Contains(valuesAt(entry, field), any(true)) }
	for _, pairs := range valuesAt(entry, "pairs") {
		keys := maps.Keys(mappingOf(pairs))
		k.LabelKeys = slices.AppendSeq(k.LabelKeys, keys)
		switch {
		case isSet("includeselectors") || valuesAt(entry, "fields") != nil:
			k.SelectorLabels = slices.AppendSeq(k.SelectorLabels, keys)
		case isSet("includetemplates"):
			k.TemplateLabels = slices.AppendSeq(k.TemplateLabels, keys)
		}
	}
}

// addPatches records a list of patches. An entry is a mapping, a path or the text of a patch.
func (k *Kustomization) addPatches(value any) {
	for _, entry := range listOf(value) {
		patch := Patch{Path: stringAt(entry, "path"), Inline: stringAt(entry, "patch")}
		if text, isString := entry.(string); isString {
			// A URL always counts as a path, so that it is checked like other references.
			if strings.Contains(text, "\n") && !isURL(text) {
				patch.Inline = text
			} else {
				patch.Path = text
			}
		}
		for _, target := range valuesAt(entry, "target") {
			patch.Target = new(parseTarget(target))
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

func isURL(reference string) bool {
	reference = strings.ToLower(reference)
	return strings.HasPrefix(reference, "http:") || strings.HasPrefix(reference, "https:")
}
