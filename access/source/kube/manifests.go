// This file converts the objects of a workload to manifests, which the linter can check.

package kube

import (
	"context"
	"maps"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
)

// Manifests returns the objects that define the workload, for the linter. For a StatefulSet,
// that is its template instead of its pods, because the template is where a fault is fixed.
// If the ConfigMaps could not be read, it returns the other objects and an error.
//
// Manifests also records whether the Service exists, for [Workload.MissingService].
func (w *Workload) Manifests(ctx context.Context) ([]workspace.File, error) {
	if w.strimziName() != "" {
		return w.strimziManifests()
	}

	files := configMapFiles(w.configMaps)
	if w.set == nil {
		for _, member := range w.Members {
			files = append(files, member.manifestFile())
		}
		return files, w.configMapError
	}

	// A StatefulSet without replicas would have no nodes to check, so give it a replica count
	// that covers all members.
	spec := decodeSpec(w.set.raw)
	if spec != nil && w.set.Spec.Replicas == 0 {
		lastMember := w.Members[len(w.Members)-1]
		spec["replicas"] = w.ReplicasToInclude(lastMember)
	}
	files = append(files, newManifestFile("apps/v1", "StatefulSet", w.set.Metadata, map[string]any{"spec": spec}))

	// The linter reports nothing about a Service that it is not given, so a Service that
	// cannot be read is left out.
	if name := w.set.Spec.ServiceName; objectName().MatchString(name) {
		found, err := getOne[service](ctx, w.client, w.Address.Namespace, "services", name)
		w.lacksService = err == nil && found == nil
		if found != nil {
			files = append(files, newManifestFile("v1", "Service", found.Metadata, map[string]any{"spec": found.Spec}))
		}
	}
	return files, w.configMapError
}

// MissingService returns the name of the StatefulSet's Service if that Service does not exist
// but the member's configuration uses its DNS names. Otherwise, it returns "".
// [Workload.Manifests] must have been called.
func (w *Workload) MissingService(member *Member) string {
	if !w.lacksService || member.Config == nil {
		return ""
	}
	name := w.set.Spec.ServiceName

	// Look for a host name such as "kafka-0.SERVICE", followed by a domain or a port.
	podHost := regexp.MustCompile(regexp.QuoteMeta(w.Address.Name) + `-\d+\.` + regexp.QuoteMeta(name) + `[.:]`)
	if !podHost.Match(nodeconfig.StorageSettings(member.Config)) {
		return ""
	}
	return name
}

// manifestFile returns the pod as a manifest in which the fields of the downward API have
// been replaced by their values.
func (m *Member) manifestFile() workspace.File {
	spec := decodeSpec(m.pod.raw)
	m.pod.resolveFields(spec)
	return newManifestFile("v1", "Pod", m.pod.Metadata, map[string]any{"spec": spec})
}

// resolveFields walks a decoded JSON value, and replaces each "valueFrom: {fieldRef: ...}"
// with the value of that field of the pod, if it is known.
func (p *pod) resolveFields(value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			p.resolveFields(item)
		}
	case map[string]any:
		source, _ := value["valueFrom"].(map[string]any)
		fieldRef, _ := source["fieldRef"].(map[string]any)
		fieldPath, _ := fieldRef["fieldPath"].(string)
		if resolved := p.field(fieldPath); resolved != "" {
			delete(value, "valueFrom")
			value["value"] = resolved
		}
		for _, field := range value {
			p.resolveFields(field)
		}
	}
}

// configMapFiles converts ConfigMaps to manifests.
func configMapFiles(configMaps []*configMap) []workspace.File {
	var files []workspace.File
	for _, cm := range configMaps {
		files = append(files, newManifestFile("v1", "ConfigMap", cm.Metadata, map[string]any{"data": cm.Data}))
	}
	return files
}

// newManifestFile encodes an object as YAML, so that a finding can quote a single line of it.
// The annotations are left out, because one of them repeats the whole object on one line.
func newManifestFile(apiVersion, kind string, metadata objectMeta, fields map[string]any) workspace.File {
	identity := map[string]any{"name": metadata.Name, "namespace": metadata.Namespace}
	if cluster := metadata.Labels[strimziClusterLabel]; cluster != "" {
		identity["labels"] = map[string]string{strimziClusterLabel: cluster}
	}
	object := map[string]any{"apiVersion": apiVersion, "kind": kind, "metadata": identity}
	maps.Copy(object, fields)

	var data strings.Builder
	encoder := yaml.NewEncoder(&data)
	encoder.SetIndent(2)
	_ = encoder.Encode(object) // cannot fail for values that were decoded from JSON

	name := Scheme + metadata.Namespace + "/" + strings.ToLower(kind) + "/" + metadata.Name
	return workspace.File{Name: name, Data: []byte(data.String())}
}
