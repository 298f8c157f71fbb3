// This file derives the Kafka configuration of a pod from its specification and its
// ConfigMaps, and converts these objects to manifests for the linter.

package kube

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// strimziConfigKey is the key of server.properties in the ConfigMap that Strimzi creates for
// each pod.
const strimziConfigKey = "server.config"

// essentialSettings must be known before a configuration can be used to read a node's disks.
var essentialSettings = []string{"process.roles", "node.id", "log.dirs", "log.dir", "metadata.log.dir"}

// readConfigurations reads the ConfigMaps of the pods, and sets [Member.Config].
func (w *Workload) readConfigurations(ctx context.Context) {
	names := map[string]bool{}
	if w.set != nil {
		findConfigMapNames(decodeObject(w.set.Spec.Template), names)
	}
	for _, member := range w.Members {
		findConfigMapNames(decodeObject(member.pod.raw), names)
	}

	// Kubernetes mounts this ConfigMap in every pod that has a service account token.
	delete(names, "kube-root-ca.crt")
	if len(names) > 0 {
		args := append([]string{"configmaps"}, slices.Sorted(maps.Keys(names))...)
		w.configMaps, w.configMapError = getAll[configMap](ctx, w.client, w.Address.Namespace, args...)
	}

	for _, member := range w.Members {
		parsed, err := member.deriveConfig(w.configMaps)
		if err != nil {
			// If the ConfigMaps could not be read, report that as the underlying cause.
			cause := err
			if w.configMapError != nil {
				cause = w.configMapError
			}
			member.Config = collect.NotKnown[*collect.Config](collect.ReasonOf(collect.NotAvailable, cause))
			continue
		}
		member.Config = collect.Assume(parsed, "Kafka was started with the current content of its ConfigMaps")
	}
}

// decodeObject decodes an object that is known to be valid JSON.
func decodeObject(data json.RawMessage) map[string]any {
	var object map[string]any
	_ = json.Unmarshal(data, &object) // leaves the map nil if the value is not an object
	return object
}

// findConfigMapNames walks a decoded JSON value, and adds to names each ConfigMap that a
// field such as configMap, configMapRef or configMapKeyRef refers to.
func findConfigMapNames(value any, names map[string]bool) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			findConfigMapNames(item, names)
		}
	case map[string]any:
		for key, field := range value {
			fields, _ := field.(map[string]any)
			name, _ := fields["name"].(string)
			if strings.HasPrefix(key, "configMap") && objectName().MatchString(name) {
				names[name] = true
			}
			findConfigMapNames(field, names)
		}
	}
}

// deriveConfig returns the configuration that Kafka reads in the member's pod.
func (m *Member) deriveConfig(configMaps []*configMap) (*collect.Config, error) {
	node, err := m.findNode(configMaps)
	if err != nil {
		return nil, err
	}

	version := release.Newest()
	if node.Release != nil {
		version = *node.Release
	}
	parsed := collect.ParseConfig(node.Text, config.Options{
		File:    m.Address.String(),
		Release: version,
		Unknown: node.Unknown,
	})

	unknown := slices.Clone(node.Unknown)
	for _, reference := range parsed.Unresolved {
		unknown = append(unknown, reference.Key)
	}
	for _, key := range essentialSettings {
		if slices.Contains(unknown, key) {
			return nil, errors.New("the value of " + key + " is known only inside the container")
		}
	}
	if parsed.Node.NodeID < 0 || len(parsed.Node.Roles.Names()) == 0 {
		return nil, errors.New("node.id or process.roles is missing or invalid")
	}
	return parsed, nil
}

// findNode derives the text of the member's server.properties. Strimzi stores it in a
// ConfigMap with the name of the pod. For other pods, it follows from the arguments,
// variables and mounts, according to the conventions of the container image.
func (m *Member) findNode(configMaps []*configMap) (*manifest.Node, error) {
	for _, cm := range configMaps {
		belongsToPod := m.IsStrimzi() && cm.Metadata.Name == m.Name()
		if properties, ok := cm.Data[strimziConfigKey]; ok && belongsToPod {
			return &manifest.Node{Text: []byte(properties)}, nil
		}
	}

	// Read returns one result for each file, and the pod is the first file.
	files := append([]manifest.File{m.manifestFile()}, configMapFiles(configMaps)...)
	result := manifest.Read(files, manifest.Surroundings{})[0]
	switch {
	case len(result.Nodes) > 0:
		return &result.Nodes[0], nil
	case len(result.LeftOut) > 0:
		return nil, errors.New(result.LeftOut[0].Because)
	default:
		return nil, errors.New("the pod's specification does not show how Kafka is configured")
	}
}

// manifestFile returns the pod as a manifest in which the fields of the downward API have
// been replaced by their values.
func (m *Member) manifestFile() manifest.File {
	spec, _ := decodeObject(m.pod.raw)["spec"].(map[string]any)
	m.pod.resolveFields(spec)
	return newManifestFile("v1", "Pod", m.pod.Metadata, map[string]any{"spec": spec})
}

// resolveFields replaces each "valueFrom: {fieldRef: ...}" whose value is known.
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
func configMapFiles(configMaps []*configMap) []manifest.File {
	var files []manifest.File
	for _, cm := range configMaps {
		files = append(files, newManifestFile("v1", "ConfigMap", cm.Metadata, map[string]any{"data": cm.Data}))
	}
	return files
}

// newManifestFile encodes an object as YAML, so that a finding can quote a single line of it.
// The annotations are left out, because one of them repeats the whole object on one line.
func newManifestFile(apiVersion, kind string, metadata objectMeta, fields map[string]any) manifest.File {
	object := map[string]any{
		"apiVersion": apiVersion,
		"kind":       kind,
		"metadata":   map[string]any{"name": metadata.Name, "namespace": metadata.Namespace},
	}
	maps.Copy(object, fields)

	var data strings.Builder
	encoder := yaml.NewEncoder(&data)
	encoder.SetIndent(2)
	_ = encoder.Encode(object) // cannot fail for values that were decoded from JSON

	name := Scheme + metadata.Namespace + "/" + strings.ToLower(kind) + "/" + metadata.Name
	return manifest.File{Name: name, Data: []byte(data.String())}
}

// Manifests returns the objects that define the workload, for the linter. For a StatefulSet,
// that is its template instead of its pods, because the template is where a fault is fixed.
// The error is set if the ConfigMaps could not be read.
func (w *Workload) Manifests(ctx context.Context) ([]manifest.File, error) {
	files := configMapFiles(w.configMaps)
	if w.set == nil {
		for _, member := range w.Members {
			files = append(files, member.manifestFile())
		}
		return files, w.configMapError
	}

	// A StatefulSet without replicas would have no nodes to check.
	spec, _ := decodeObject(w.set.raw)["spec"].(map[string]any)
	if spec != nil && w.set.Spec.Replicas == 0 {
		lastMember := w.Members[len(w.Members)-1]
		spec["replicas"] = w.ReplicasToInclude(lastMember)
	}
	files = append(files, newManifestFile("apps/v1", "StatefulSet", w.set.Metadata, map[string]any{"spec": spec}))

	if file, ok := w.readService(ctx); ok {
		files = append(files, file)
	}
	return files, w.configMapError
}

// readService returns the manifest of the StatefulSet's Service, and sets w.lacksService.
// ok is false if the Service does not exist or cannot be read.
func (w *Workload) readService(ctx context.Context) (file manifest.File, ok bool) {
	name := w.set.Spec.ServiceName
	if !objectName().MatchString(name) {
		return manifest.File{}, false
	}

	type service struct {
		Metadata objectMeta     `json:"metadata"`
		Spec     map[string]any `json:"spec"`
	}
	// The linter reports nothing about a Service that it is not given, so an error is harmless.
	found, err := getOne[service](ctx, w.client, w.Address.Namespace, "services", name)
	w.lacksService = found == nil && err == nil
	if found == nil {
		return manifest.File{}, false
	}
	return newManifestFile("v1", "Service", found.Metadata, map[string]any{"spec": found.Spec}), true
}

// MissingService returns the name of the StatefulSet's Service if it does not exist although a
// member's configuration uses DNS names under it. [Workload.Manifests] must have been called.
func (w *Workload) MissingService(member *Member) string {
	if !w.lacksService || !member.Config.Known() {
		return ""
	}
	name := w.set.Spec.ServiceName

	// Look for a host name such as "kafka-0.SERVICE", followed by a domain or a port.
	podHost := regexp.MustCompile(regexp.QuoteMeta(w.Address.Name) + `-\d+\.` + regexp.QuoteMeta(name) + `[.:]`)
	if !podHost.Match(member.Config.Value.StorageSettings().Text) {
		return ""
	}
	return name
}
