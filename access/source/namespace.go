package source

import (
	"context"
	"strings"

	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file handles the addresses that name only a Kubernetes namespace.

// namespaceAddress returns k8s://NAMESPACE/NAME. name may be empty.
func namespaceAddress(namespace, name string) string {
	return kube.Scheme + namespace + "/" + name
}

// splitNamespace returns the namespace of a k8s:// address, and the rest of the address.
func splitNamespace(address string) (namespace, name string) {
	namespace, name, _ = strings.Cut(strings.TrimPrefix(address, kube.Scheme), "/")
	return namespace, name
}

// mayBeWorkloadName reports whether an argument can be the NAME or pod/NAME of a k8s:// address. A
// file takes precedence, but a directory does not, because many are named after their cluster.
func mayBeWorkloadName(argument string) bool {
	name, _ := SplitPoint(argument)
	_, err := kube.ParseAddress(namespaceAddress("default", name))
	return err == nil && !isRegularFile(name) && !isPoint(name) && !strings.HasSuffix(name, "/")
}

// ExpandNamespace replaces k8s://NAMESPACE with the address of the only Kafka cluster in the
// namespace. It returns any other argument unchanged.
func (k *Kubernetes) ExpandNamespace(argument string) (string, error) {
	if !IsKubernetes(argument) {
		return argument, nil
	}
	address, point := SplitPoint(argument)
	namespace, name := splitNamespace(address)
	if name != "" {
		return argument, nil
	}

	ctx, stop := k.env.Interruptible(context.Background())
	defer stop()
	endStep := k.env.Console.BeginStep("Querying Kubernetes")
	defer endStep()

	client := &k.Client
	client.OnRun = k.env.Console.LogCommand
	names, err := client.ListClusters(ctx, namespace)
	if err != nil {
		return "", err
	}

	addresses := sliceutil.Map(names, func(name string) string { return namespaceAddress(namespace, name) })
	switch len(addresses) {
	case 0:
		list := client.ShellCommand(namespace, "get", "statefulsets,pods")
		return "", fault.New(fault.Usage,
			"pass "+namespaceAddress(namespace, "NAME")+"; list the names with '"+list.String()+"'",
			"no Kafka cluster was found in namespace %s", namespace)
	case 1:
		k.env.Console.Note("using " + addresses[0])
		return withPoint(addresses[0], point), nil
	default:
		return "", fault.New(fault.Usage, "pass "+text.Or(addresses),
			"namespace %s has %d StatefulSets or Strimzi clusters that run Kafka", namespace, len(addresses))
	}
}
