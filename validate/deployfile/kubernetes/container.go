package kubernetes

import (
	"cmp"
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/validate/deployfile/container"
	"github.com/kraftctl/kraftctl/validate/deployfile/deployed"
	"github.com/kraftctl/kraftctl/validate/deployfile/images"
	"github.com/kraftctl/kraftctl/validate/deployfile/keyval"
	"github.com/kraftctl/kraftctl/validate/deployfile/limits"
	"github.com/kraftctl/kraftctl/validate/deployfile/sniff"
	"github.com/kraftctl/kraftctl/validate/deployfile/yamltree"
)

// podContainer is a container together with its source. It implements [container.PodLookups].
type podContainer struct {
	*container.Container
	owner pod
	spec  *yamltree.Node // the container's entry in the pod specification
}

// readPodOptions returns what the pod and its workload add to the container.
func (c podContainer) readPodOptions(earlier func() []container.InitContainer) *container.Pod {
	p := c.owner
	options := &container.Pod{
		PodLookups:      c,
		CommandValues:   slices.Concat(c.spec.List("command"), c.spec.List("args")),
		MayRunAsRoot:    mayRunAsRoot(p.spec, c.spec),
		HasFSGroup:      p.spec.Get("securityContext", "fsGroup") != nil,
		InitContainers:  earlier,
		UnmountedClaims: func() []*yamltree.Node { return unmountedClaims(p.Node, p.spec) },
	}
	options.User, options.IsUserSet = runAsUser(p.spec, c.spec)
	_, options.IsFromBitnamiChart = bitnamiFirstNodeID(p.spec)

	mayStopOldPodFirst := p.Get("spec", "strategy", "rollingUpdate", "maxUnavailable") != nil ||
		p.Text("spec", "strategy", "type") == "Recreate"
	hasProbe := c.spec.Get("readinessProbe") != nil || c.spec.Get("startupProbe") != nil
	if p.Text("kind") == "Deployment" && !mayStopOldPodFirst && hasProbe {
		options.RollingUpdate = p.Get("spec")
	}
	return options
}

// addUnreadSource records a source of envFrom that usually has only a few additional variables.
func (c podContainer) addUnreadSource(source string) {
	c.UnreadSources = append(c.UnreadSources, source)
	c.WhyEnvIncomplete = cmp.Or(c.WhyEnvIncomplete, "the container loads variables from "+source)
}

func (c podContainer) addUnexpanded(reference container.UnexpandedReference) {
	if len(c.Unexpanded) <= limits.MaxVariables { // a longer list fails the file of a node
		name := sniff.ReferencedName(reference.Text)
		reference.IsDeclared = name != reference.Variable && declaresVariable(c.spec, name)
		c.Unexpanded = append(c.Unexpanded, reference)
	}
}

// recordConfigMapReferences records the references in a variable from a ConfigMap, none of which is expanded.
func (c podContainer) recordConfigMapReferences(v keyval.Setting) {
	for _, reference := range sniff.ReferencesIn(v.Value) {
		c.addUnexpanded(container.UnexpandedReference{
			Text: reference, Variable: v.Name, Place: v.Place, InConfigMap: true,
		})
	}
}

// ConfigMapFile implements [container.PodLookups].
func (c podContainer) ConfigMapFile(name string) *yamltree.Node {
	_, file := configMapEntry(c.owner, c.MountOf(name), name)
	return file
}

// ServerProperties implements [container.PodLookups].
func (c podContainer) ServerProperties(name string, hasRolesVariable bool) *images.ConfigFile {
	p := c.owner

	// In Bitnami's Helm chart, an init container copies the file, so the ConfigMap may be
	// in any volume of the pod.
	firstID, isBitnamiChart := bitnamiFirstNodeID(p.spec)
	configMap, file := configMapEntry(c.owner, c.MountOf(name), name)
	if isBitnamiChart {
		configMap, file = findServerProperties(p.Resource, p.spec)
	}
	if file.Text() == "" || !IsServerProperties(file) && !hasRolesVariable {
		return nil
	}

	mounted := &images.ConfigFile{
		Text:      []byte(file.Value),
		Lines:     p.Lines.TextLines(file),
		Sources:   []*yamltree.Node{file},
		ConfigMap: configMap.Name(),
	}
	if isBitnamiChart {
		p.completeLikeBitnamiChart(mounted, firstID)
	}
	return mounted
}

// MountsNodeConfigMap implements [container.PodLookups].
func (c podContainer) MountsNodeConfigMap() bool {
	for _, volume := range c.owner.spec.List("volumes") {
		configMap, problem := c.owner.findResource("ConfigMap", volume.Text("configMap", "name"))
		if problem == "" && slices.ContainsFunc(configMap.Pairs("data"), isNodeConfigEntry) {
			return true
		}
	}
	return false
}

// ServiceThatSets implements [container.PodLookups]. Only the Services in the directory of the pod's
// file count. Kubernetes sets more variables than NAME_PORT, but no image rejects those.
func (c podContainer) ServiceThatSets(variable string) string {
	p := c.owner
	if p.spec.Text("enableServiceLinks") == "false" {
		return ""
	}
	for _, service := range p.services.byLink[localName{path.Dir(p.File), variable}] {
		if service.mayBeIn(p.Namespace()) && service.overlayEffect().Affixes.Prefix == "" {
			return service.Name()
		}
	}
	return ""
}

// IsBehind implements [container.PodLookups].
func (c podContainer) IsBehind(service *deployed.Service) bool {
	return c.owner.isSelectedBy(definitionOf(service))
}
