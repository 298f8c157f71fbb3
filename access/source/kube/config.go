// This file derives the Kafka configuration of a pod from its specification and its
// ConfigMaps.

package kube

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/deployfile"
	"github.com/kraftctl/kraftctl/validate/deployfile/deployed"
	"github.com/kraftctl/kraftctl/validate/deployfile/kubernetes"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
)

// readConfigurations reads the ConfigMaps of the pods, and sets [Member.Config].
func (w *Workload) readConfigurations(ctx context.Context) {
	if names := w.configMapNames(); len(names) > 0 {
		args := append([]string{"configmaps"}, names...)
		w.configMaps, w.configMapError = getAll[configMap](ctx, w.client, w.Address.Namespace, args...)
	}

	for _, member := range w.Members {
		member.Config = member.deriveConfig(w.configMaps)
	}
}

// configMapNames returns the sorted names of the ConfigMaps that the pods or their template
// refer to.
func (w *Workload) configMapNames() []string {
	names := map[string]bool{}
	if w.set != nil {
		addConfigMapNames(decodeObject(w.set.Spec.Template), names)
	}
	for _, member := range w.Members {
		addConfigMapNames(decodeObject(member.pod.raw), names)
	}

	// Kubernetes mounts this ConfigMap in every pod that has a service account token.
	delete(names, "kube-root-ca.crt")
	return slices.Sorted(maps.Keys(names))
}

// decodeObject decodes valid JSON. It returns nil if the value is not an object.
func decodeObject(data json.RawMessage) map[string]any {
	var object map[string]any
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	_ = decoder.Decode(&object) // the result is nil for anything but an object
	convertNumbers(object)
	return object
}

// convertNumbers replaces each json.Number in a decoded value. Whole numbers become integers,
// because a float64 loses digits and is printed with an exponent, which Kafka would reject.
func convertNumbers(value any) any {
	switch value := value.(type) {
	case json.Number:
		if whole, err := value.Int64(); err == nil {
			return whole
		}
		fraction, _ := value.Float64() // the decoder has checked the syntax
		return fraction
	case []any:
		for i, item := range value {
			value[i] = convertNumbers(item)
		}
	case map[string]any:
		for key, field := range value {
			value[key] = convertNumbers(field)
		}
	}
	return value
}

// decodeSpec returns the spec field of a Kubernetes object, or nil if it has none.
func decodeSpec(data json.RawMessage) map[string]any {
	spec, _ := decodeObject(data)["spec"].(map[string]any)
	return spec
}

// addConfigMapNames walks a decoded JSON value, and adds to names each ConfigMap that a
// field such as configMap, configMapRef or configMapKeyRef refers to.
func addConfigMapNames(value any, names map[string]bool) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			addConfigMapNames(item, names)
		}
	case map[string]any:
		for key, field := range value {
			fields, _ := field.(map[string]any)
			name, _ := fields["name"].(string)
			if strings.HasPrefix(key, "configMap") && objectName().MatchString(name) {
				names[name] = true
			}
			addConfigMapNames(field, names)
		}
	}
}

// deriveConfig returns the configuration that Kafka reads in the member's pod. It returns nil
// if one of [nodeconfig.IdentityKeys] is not known, because the node's disks cannot be read without it.
func (m *Member) deriveConfig(configMaps []*configMap) *config.Node {
	node := m.deriveNode(configMaps)
	if node == nil {
		return nil
	}

	version := release.Newest()
	if node.Release != nil {
		version = *node.Release
	}
	parsed := config.Check(node.Text, config.Options{
		File:    m.Address.String(),
		Release: version,
		Unknown: node.Unknown,
	})

	unknownKeys := slices.Clone(node.Unknown)
	for _, reference := range parsed.Unresolved {
		unknownKeys = append(unknownKeys, reference.Key)
	}
	for _, key := range nodeconfig.IdentityKeys {
		if slices.Contains(unknownKeys, key) {
			return nil
		}
	}
	if parsed.Node.NodeID < 0 || len(parsed.Node.Roles.Names()) == 0 {
		return nil
	}
	return parsed.Node
}

// deriveNode returns a node whose Text is the member's server.properties. Strimzi stores
// that file in a ConfigMap with the name of the pod. For other pods, the text follows from
// the arguments, variables and mounts, according to the conventions of the container image.
// It returns nil if they do not show how Kafka is configured.
func (m *Member) deriveNode(configMaps []*configMap) *deployed.Node {
	if m.IsStrimzi() {
		for _, cm := range configMaps {
			if properties, ok := cm.Data[kubernetes.StrimziConfigKey]; ok && cm.Metadata.Name == m.Name() {
				return &deployed.Node{Text: []byte(properties)}
			}
		}
	}

	// Read returns one result for each file, and the pod is the first file.
	files := append([]workspace.File{m.manifestFile()}, configMapFiles(configMaps)...)
	result := deployfile.Read(files, workspace.Surroundings{})[0]
	if len(result.Nodes) == 0 {
		return nil
	}
	return &result.Nodes[0]
}
