package manifest

import (
	"path"
	"slices"
)

// reportDuplicateKeys adds the duplicate YAML keys of a file to the faults of its first node.
//
// Compose and Kustomize reject a duplicate key. kubectl 1.32 converts a manifest to JSON and
// keeps the last value, so even strict field validation on the server never sees the duplicate.
func (r *Result) reportDuplicateKeys(o *overlays) {
	if len(r.Nodes) == 0 || r.parsed == nil || len(r.parsed.repeated) == 0 {
		return
	}
	first := &r.Nodes[0]
	first.Faults = append(first.Faults, r.parsed.repeated...)

	isManifest := slices.ContainsFunc(r.parsed.docs, func(doc *node) bool { return doc.get("apiVersion") != nil })
	if isManifest && !o.includesFile(r.File) {
		first.Assumptions = append(first.Assumptions, Assumption{
			Text: "a tool that rejects duplicate keys, such as Kustomize, reads the manifest",
			Only: []string{YAMLKeyRepeated},
		})
	}
}

// includesFile reports whether a kustomization lists a file among its resources.
func (o *overlays) includesFile(file string) bool {
	for _, k := range o.byDir {
		if slices.Contains(k.includes, path.Clean(file)) {
			return true
		}
	}
	return false
}
