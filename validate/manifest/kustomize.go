package manifest

import (
	"bytes"
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate/render"
)

// This file judges the effect of overlays without building them. A patch is not a complete
// resource, so it is not checked. A base is checked, but an error in a base is certain only
// if some overlay deploys the faulty setting unchanged.

// kustomization is a kustomization file of an overlay, a base or a component.
type kustomization struct {
	file     string
	includes []string // the paths of its resources, bases and components
	changes  []change
}

// change is a modification that a kustomization makes to the resources that it includes.
type change struct {
	kind, name string // patterns for the target; empty for any
	// only lists the keys, variables and rules that the change affects, unless affectsAll is true.
	only       []string
	affectsAll bool
}

// overlays are the kustomizations among some files.
type overlays struct {
	byDir     map[string]*kustomization
	patchedBy map[string]string // the kustomization file that refers to each patch file
	data      map[string][]byte // the content of the YAML files that were read so far
	readFile  func(path string) ([]byte, error)
}

// IsKustomization reports whether a file has one of the names of a kustomization file.
func IsKustomization(name string) bool {
	return slices.Contains(render.KustomizationNames, path.Base(name))
}

// content returns the content of a file, or nil if the file cannot be read.
func (o *overlays) content(file string) []byte {
	data, isRead := o.data[file]
	if !isRead && o.readFile != nil {
		data, _ = o.readFile(file) // the callers expect missing files
		o.data[file] = data
	}
	return data
}

// readOverlays reads the kustomizations among the files, and those next to a Kafka manifest.
func readOverlays(files []File, around Surroundings) *overlays {
	o := &overlays{
		byDir:     map[string]*kustomization{},
		patchedBy: map[string]string{},
		data:      map[string][]byte{},
		readFile:  around.ReadFile,
	}
	dirs := map[string]bool{}
	for _, f := range files {
		if IsYAML(f.Name) && bytes.Contains(f.Data, []byte("apiVersion")) && MentionsKafka(f.Data) {
			dirs[path.Dir(f.Name)] = true
		}
	}
	if len(dirs) == 0 {
		return o
	}

	for _, f := range files {
		o.data[path.Clean(f.Name)] = f.Data
		if IsKustomization(f.Name) {
			dirs[path.Dir(f.Name)] = true
		}
	}
	for _, name := range around.Kustomizations {
		dirs[path.Dir(name)] = true
	}
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		for _, name := range render.KustomizationNames {
			file := path.Join(dir, name)
			data := o.content(file)
			if parsed, err := render.ParseKustomization(data); err == nil && len(data) > 0 {
				o.add(file, parsed)
				break
			}
		}
	}
	return o
}

// documentsOf returns the documents of a YAML text, or nil if the text is malformed.
func documentsOf(file string, data []byte) []*node {
	if _, err := decode(data); err != nil {
		return nil // spares the search for the broken line
	}
	d, err := parse(file, data)
	if err != nil {
		return nil
	}
	return d.docs
}

// add records the kustomization in file with the changes that it makes.
func (o *overlays) add(file string, parsed render.Kustomization) {
	dir := path.Dir(file)
	k := &kustomization{file: file}
	o.byDir[dir] = k
	for _, name := range parsed.Resources {
		k.includes = append(k.includes, path.Join(dir, name))
	}

	for _, patch := range parsed.Patches {
		content := []byte(patch.Inline)
		if patch.Path != "" {
			patchFile := path.Join(dir, patch.Path)
			o.patchedBy[patchFile] = cmp.Or(o.patchedBy[patchFile], file)
			content = o.content(patchFile)
		}
		k.changes = append(k.changes, changesOfPatch(documentsOf(file, content), patch.Target)...)
	}

	for _, name := range parsed.Scaled {
		k.changes = append(k.changes, change{name: name, affectsAll: true})
	}
	for _, name := range parsed.ConfigMaps {
		k.changes = append(k.changes, change{kind: "ConfigMap", name: name, affectsAll: true})
	}
	for _, image := range parsed.Images {
		if strings.Contains(image.Name, "kafka") || strings.Contains(image.Name, "cp-server") {
			k.changes = append(k.changes, change{only: versionDependent, affectsAll: image.NewName != ""})
		}
	}
	if parsed.SetsNamespace {
		k.changes = append(k.changes, change{only: []string{"voter-unreachable"}})
	}
	if parsed.Renames {
		k.changes = append(k.changes, change{only: serviceDependent})
	}
	if parsed.Transforms {
		k.changes = append(k.changes, change{affectsAll: true})
	}
}

var (
	// versionDependent are the findings that another tag of the same image can fix.
	versionDependent = []string{ContainerExits, ZooKeeperGone, ClusterIDRefused, "advertised-unroutable"}

	// serviceDependent are the findings that a change to a Service can fix.
	serviceDependent = []string{"voter-unreachable", NeverReady, "KAFKA_PORT"}

	// inertFields do not influence any error.
	inertFields = strings.Fields(`apiVersion kind metadata name resources affinity tolerations nodeSelector
		topologySpreadConstraints priorityClassName imagePullPolicy imagePullSecrets serviceAccountName`)

	// interdependent are parts of the variables whose values Kafka checks against other variables.
	interdependent = strings.Fields("ROLES _ID QUORUM LISTENER PROTOCOL SSL SASL ZOOKEEPER OPTS DIR PROVIDERS")
)

// changesOfPatch returns what a strategic merge patch or a JSON 6902 patch changes.
func changesOfPatch(docs []*node, target *render.Target) []change {
	if len(docs) == 0 { // the patch cannot be read
		target = cmp.Or(target, &render.Target{})
		return []change{{kind: target.Kind, name: target.Name, affectsAll: true}}
	}

	var changes []change
	for _, doc := range docs {
		c := change{kind: doc.text("kind"), name: doc.text("metadata", "name")}
		if target != nil {
			c = change{kind: target.Kind, name: target.Name}
		}
		for _, operation := range doc.items {
			c.addOperation(operation)
		}
		c.addFields(doc)
		if c.kind == "Service" {
			c.only = serviceDependent
			c.affectsAll = false
		}
		changes = append(changes, c)
	}
	return changes
}

// addOperation records the effect of one operation of a JSON 6902 patch.
func (c *change) addOperation(operation *node) {
	steps := strings.Split(operation.text("path"), "/")
	isInert := func(step string) bool { return step != "name" && slices.Contains(inertFields, step) }
	switch {
	case slices.ContainsFunc(steps, isInert):
		// The operation cannot affect a finding.
	case operation.text("op") == "add" && strings.HasSuffix(operation.text("path"), "/env/-"):
		c.addVariable(operation.text("value", "name"))
	default:
		c.affectsAll = true
	}
}

// addFields records the effect of the fields of a strategic merge patch.
func (c *change) addFields(patch *node) {
	for _, f := range patch.pairs() {
		name := f.key.value
		switch {
		case slices.Contains(inertFields, name):
			// The field cannot affect a finding.
		case name == "spec" || name == "template" || name == "containers":
			for _, part := range f.value.list() {
				c.addFields(part)
			}
		case name == "env":
			for _, variable := range f.value.list() {
				c.addVariable(variable.text("name"))
			}
		case name == "image" && isKnownImage(f.value.value):
			c.only = append(c.only, versionDependent...)
		default:
			c.affectsAll = true
		}
	}
}

func isKnownImage(reference string) bool {
	_, known := familyOf(parseImage(reference), nil)
	return known
}

// addVariable records that a patch sets an environment variable.
func (c *change) addVariable(name string) {
	isPart := func(part string) bool { return strings.Contains(name, part) }
	if !strings.HasPrefix(name, "KAFKA_") || slices.ContainsFunc(interdependent, isPart) {
		c.affectsAll = true
	}
	c.only = append(c.only, name, scriptKey(name), bitnamiKey(name))
}

// reaches reports whether the change may apply to a node that is defined in a file.
func (c change) reaches(n *Node, file []byte) bool {
	kind, name, _ := strings.Cut(n.Name, "/")
	name, _, _ = strings.Cut(name, "[")
	switch c.kind {
	case "Service":
		return true
	case "Kafka", "KafkaNodePool":
		return kind == "KafkaNodePool"
	case "ConfigMap":
		return regexp.QuoteMeta(c.name) != c.name || bytes.Contains(file, []byte(c.name))
	}
	return matchesTarget(c.kind, kind) && matchesTarget(c.name, name)
}

// matchesTarget reports whether a pattern of a Kustomize target may select a value.
func matchesTarget(pattern, value string) bool {
	if regexp.QuoteMeta(pattern) == pattern {
		// A base may have added a prefix or a suffix to the name.
		return pattern == "" || pattern == value || strings.HasSuffix(pattern, "-"+value)
	}
	matches, err := regexp.MatchString("^(?:"+pattern+")$", value)
	return matches || err != nil
}

// build is what "kustomize build" reads for an overlay that no other kustomization includes.
type build struct {
	file    string
	paths   map[string]bool
	changes []change
}

// builds returns a build for each top-level overlay, ordered by directory.
func (o *overlays) builds() []build {
	included := map[string]bool{}
	for _, k := range o.byDir {
		for _, name := range k.includes {
			included[name] = true
		}
	}

	var builds []build
	for _, dir := range slices.Sorted(maps.Keys(o.byDir)) {
		if !included[dir] {
			b := build{file: o.byDir[dir].file, paths: map[string]bool{}}
			o.include(&b, dir)
			builds = append(builds, b)
		}
	}
	return builds
}

// include adds a file, or a kustomization with everything that it includes, to b.
func (o *overlays) include(b *build, name string) {
	if b.paths[name] {
		return
	}
	b.paths[name] = true
	if k := o.byDir[name]; k != nil {
		b.changes = append(b.changes, k.changes...)
		for _, included := range k.includes {
			o.include(b, included)
		}
	}
}

// leaveOutPatch reports whether a file is a patch, and lists it as not checked if it concerns Kafka.
func (o *overlays) leaveOutPatch(r *Result) bool {
	by := o.patchedBy[path.Clean(r.File)]
	if by == "" {
		return false
	}
	r.PatchOf = by
	if IsAboutKafka(r.Data) {
		r.LeftOut = append(r.LeftOut, finding.Skipped{
			File:    r.File,
			What:    "the Kustomize patch",
			Because: "a patch is not a complete resource",
			Fix:     "Pass --render and the directory of the overlay to check the result.",
		})
	}
	return true
}

// markPatchedNodes adds an assumption to each node that all of its overlays modify.
func (o *overlays) markPatchedNodes(results []Result) {
	builds := o.builds()
	for _, r := range results {
		for i := range r.Nodes {
			if assumption, ok := assumeUnpatched(&r.Nodes[i], &r, builds); ok {
				r.Nodes[i].Assumptions = append(r.Nodes[i].Assumptions, assumption)
			}
		}
	}
}

// assumeUnpatched returns the assumption on which findings about n rest. It returns false
// if no build includes the node, or if some build deploys the node unchanged.
func assumeUnpatched(n *Node, r *Result, builds []build) (assumption Assumption, ok bool) {
	affectsAll := false
	for _, b := range builds {
		if !b.paths[path.Clean(r.File)] {
			continue
		}

		isModified := false
		for _, c := range b.changes {
			if (c.affectsAll || len(c.only) > 0) && c.reaches(n, r.Data) {
				isModified = true
				affectsAll = affectsAll || c.affectsAll
				assumption.Only = append(assumption.Only, c.only...)
			}
		}
		if !isModified {
			return Assumption{}, false // this overlay deploys the node as it is
		}
		assumption.Text = cmp.Or(assumption.Text, "the changes that "+b.file+" applies do not fix the problem")
	}

	if affectsAll {
		assumption.Only = nil
	}
	return assumption, assumption.Text != ""
}
