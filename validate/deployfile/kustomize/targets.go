package kustomize

// This file finds the resources that a target selects by their labels, or by a name without a kind.

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/deployfile/yamltree"
)

// anyLabel stands for the key of every label.
const anyLabel = "*"

// A resource is what a target can select in a document of a manifest.
type resource struct {
	kind, name string
	labels     map[string]string
}

// resourcesIn returns the resources of a file, and none for a directory.
func (o *Overlays) resourcesIn(file string) []resource {
	resources, isParsed := o.resources[file]
	if isParsed || o.byDir[file] != nil {
		return resources
	}

	for _, doc := range yamltree.DocumentsOf(file, o.content(file)) {
		for _, item := range append([]*yamltree.Node{doc}, doc.List("items")...) {
			labels := map[string]string{}
			for _, label := range item.Pairs("metadata", "labels") {
				labels[label.Key.Value] = label.Value.Text()
			}
			resources = append(resources,
				resource{kind: item.Text("kind"), name: item.Text("metadata", "name"), labels: labels})
		}
	}
	o.resources[file] = resources
	return resources
}

// resolveTargets returns the changes of b in the form that [change.mayApplyTo] can judge. A change
// whose target has a label selector or no kind becomes one change for each selected resource.
func (o *Overlays) resolveTargets(b build) []change {
	var changedLabels []string
	for _, c := range b.changes {
		changedLabels = append(changedLabels, c.labelKeys...)
	}

	var resolved []change
	for _, c := range b.changes {
		needsResources := c.target != nil && (c.target.LabelSelector != "" || c.kind == "" && c.name != "")
		if !needsResources {
			resolved = append(resolved, c)
			continue
		}

		for _, file := range sliceutil.SortedKeys(b.paths) {
			for _, r := range o.resourcesIn(file) {
				isNamed := matchesTarget(c.kind, r.kind) && b.maySelect(c.name, r.name)
				if isNamed && r.name != "" && mayMatchLabels(c.target.LabelSelector, r.labels, changedLabels) {
					selected := c
					selected.kind = r.kind
					selected.name = r.name
					resolved = append(resolved, selected)
				}
			}
		}
	}
	return resolved
}

// labelsOfPatch returns the keys of the labels that a patch changes on the resource itself.
func labelsOfPatch(patch *yamltree.Node) []string {
	var keys []string
	for _, label := range patch.Pairs("metadata", "labels") {
		keys = append(keys, label.Key.Value)
	}
	for _, operation := range patch.Items {
		path := operation.Text("path")
		if key, isLabel := strings.CutPrefix(path, "/metadata/labels/"); isLabel {
			keys = append(keys, strings.ReplaceAll(key, "~1", "/"))
		} else if path == "/metadata" || path == "/metadata/labels" {
			keys = append(keys, anyLabel)
		}
	}
	return keys
}

var (
	// selectorPart matches the text between the commas of a label selector.
	selectorPart = text.LazyRegexp(`(?:\([^)]*\)|[^,])+`)
	// labelRequirement captures the negation, the key, the operator and the values of such a part.
	labelRequirement = text.LazyRegexp(`^(!?)\s*([\w./-]+)(?:\s*(==?|!=|\bin\b|\bnotin\b)\s*\(?([\w.,\s-]*)\)?)?$`)
)

// mayMatchLabels reports whether a label selector may select a resource. Nothing is ruled out by the
// labels that a kustomization changes, or by a requirement that cannot be parsed.
func mayMatchLabels(selector string, labels map[string]string, changed []string) bool {
	for _, part := range selectorPart().FindAllString(selector, -1) {
		match := labelRequirement().FindStringSubmatch(strings.TrimSpace(part))
		if match == nil || slices.Contains(changed, match[2]) || slices.Contains(changed, anyLabel) {
			continue
		}

		value, matches := labels[match[2]]
		operator := match[3]
		if operator != "" {
			values := sliceutil.Map(strings.Split(match[4], ","), strings.TrimSpace)
			matches = matches && slices.Contains(values, value)
		}
		if isNegated := match[1] == "!" || operator == "!=" || operator == "notin"; matches == isNegated {
			return false
		}
	}
	return true
}
