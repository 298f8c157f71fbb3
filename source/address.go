package source

import (
	"strings"

	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/source/kube"
	"github.com/kraftctl/kraftctl/source/transport"
)

// IsCluster reports whether an argument is the address of a running cluster:
// kafka://HOST:PORT or k8s://NAMESPACE/NAME. The address may still be invalid.
func IsCluster(argument string) bool {
	return strings.HasPrefix(argument, remote.Scheme) || IsWorkload(argument)
}

// IsHost reports whether an argument refers to the disks of another machine: ssh://HOST/PATH,
// or the volumes of a pod. The address may still be invalid.
func IsHost(argument string) bool {
	return strings.HasPrefix(argument, transport.Scheme) || IsPod(argument)
}

// IsKubernetes reports whether an argument refers to a workload or to a pod.
func IsKubernetes(argument string) bool {
	return strings.HasPrefix(argument, kube.Scheme)
}

// IsWorkload reports whether an argument has the form k8s://NAMESPACE/NAME.
func IsWorkload(argument string) bool {
	return IsKubernetes(argument) && !IsPod(argument)
}

// IsPod reports whether an argument has the form k8s://NAMESPACE/pod/NAME.
func IsPod(argument string) bool {
	_, resource, _ := strings.Cut(strings.TrimPrefix(argument, kube.Scheme), "/")
	return IsKubernetes(argument) && strings.HasPrefix(resource, kube.PodSegment)
}
