package source

import (
	"context"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file lists names for a shell's completion. Errors are ignored, because they would garble the
// command line.

// completionTimeout is how long the shell waits for names from Kubernetes.
const completionTimeout = 5 * time.Second

// CompleteAddress returns the candidates for a word that begins a saved cluster or a k8s:// address.
// ok is false for any other word. isPartial means that the candidates are only namespaces.
func (o *Opener) CompleteAddress(typed string) (candidates []string, isPartial, ok bool) {
	if strings.HasPrefix(typed, savedPrefix) {
		return o.SavedNames(), false, true
	}
	if !IsKubernetes(typed) {
		return nil, false, false
	}

	namespace, _ := splitNamespace(typed)
	if prefix := namespaceAddress(namespace, ""); strings.HasPrefix(typed, prefix) {
		names := o.Kubernetes.ClusterNames(namespace)
		return sliceutil.Map(names, func(name string) string { return prefix + name }), false, true
	}
	namespaces := o.Kubernetes.NamespaceNames()
	return sliceutil.Map(namespaces, func(name string) string { return namespaceAddress(name, "") }), true, true
}

// NamespaceNames returns the Kubernetes namespaces, or nil if they cannot be listed.
func (k *Kubernetes) NamespaceNames() []string {
	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	names, _ := k.Client.ListNamespaces(ctx)
	return names
}

// ClusterNames returns the Kafka clusters in a namespace, or nil if they cannot be listed.
func (k *Kubernetes) ClusterNames(namespace string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	names, _ := k.Client.ListClusters(ctx, namespace)
	return names
}
