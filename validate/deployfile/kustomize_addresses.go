package deployfile

// This file determines how Kustomize changes the names and labels through which pods are reached.

import (
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// overlayEffect is how Kustomize may change the addresses of the resources in a file.
type overlayEffect struct {
	changesNamespace bool
	changesServices  bool // Services are patched or renamed
	renames          bool // resources get a prefix or a suffix, but the addresses in variables do not

	labels        []string // the keys of the labels that pods get, whatever the file says
	addsSelectors bool     // each Service gets a selector

	affixes affixes // empty unless all overlays rename the resources in the same way
}

// plus returns the combined effect of two changes.
func (e overlayEffect) plus(other overlayEffect) overlayEffect {
	return overlayEffect{
		changesNamespace: e.changesNamespace || other.changesNamespace,
		changesServices:  e.changesServices || other.changesServices,
		renames:          e.renames || other.renames,
		labels:           sliceutil.SortedSet(slices.Concat(e.labels, other.labels)),
		addsSelectors:    e.addsSelectors || other.addsSelectors,
	}
}

// effectsOnAddresses returns the effect of the overlays on each file that they include.
func (o *overlays) effectsOnAddresses() map[string]overlayEffect {
	effects := map[string]overlayEffect{}
	for _, b := range o.builds() {
		var combined overlayEffect
		for _, c := range b.changes {
			combined = combined.plus(c.addresses)
		}
		for file := range b.paths {
			effects[file] = effects[file].plus(combined)
		}
	}

	known := map[string]affixes{}
	for file, effect := range effects {
		effect.affixes = o.affixesOf(file, known)
		effects[file] = effect
	}
	return effects
}

func (res resource) overlayEffect() overlayEffect { return res.overlayEffects[path.Clean(res.File)] }

// effectiveNamespace returns the namespace in which the resource is deployed, or "" if that is unknown.
func (res resource) effectiveNamespace() string {
	if res.overlayEffect().changesNamespace || !plainName().MatchString(res.namespace()) {
		return ""
	}
	return res.namespace()
}

// affixes are what namePrefix and nameSuffix add to the name of a resource.
type affixes struct {
	prefix, suffix string
	isAmbiguous    bool // several kustomizations include the resource, and they differ
}

// affixesOf returns what all kustomizations above a file or directory add. known caches the results.
func (o *overlays) affixesOf(name string, known map[string]affixes) affixes {
	if result, isKnown := known[name]; isKnown {
		return result
	}
	known[name] = affixes{isAmbiguous: true} // the answer within a cycle

	var result affixes
	for i, k := range o.includedBy[name] {
		outer := o.affixesOf(path.Dir(k.file), known)
		own := affixes{prefix: outer.prefix + k.affixes.prefix, suffix: k.affixes.suffix + outer.suffix}
		const maxName = 253
		if outer.isAmbiguous || i > 0 && own != result || len(own.prefix+own.suffix) > maxName {
			return known[name]
		}
		result = own
	}
	known[name] = result
	return result
}

// deployedName returns the name that the pod has once Kustomize has renamed its workload.
func (p pod) deployedName() string {
	added := p.overlayEffect().affixes
	workload := p.resource.name()
	return added.prefix + workload + added.suffix + p.name[len(workload):]
}
