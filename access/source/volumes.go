package source

import (
	"context"
	"slices"

	"github.com/kraftctl/kraftctl/access/source/kube"
)

// ExpandWorkloads replaces each k8s://NAMESPACE/NAME in args with the addresses of the volumes that
// a command needs. implied lists the pods that the user has not named individually. Those have been
// fetched, so that the caller can leave out the pods without data.
func (o *Opener) ExpandWorkloads(args []string, volumes Volumes) (expanded, implied []string, err error) {
	switch volumes {
	case SinglePodVolumes:
		expanded, err = o.Kubernetes.resolveSinglePods(args)
		return expanded, nil, err
	case AllVolumes:
		expanded, implied, err = o.Kubernetes.resolveAllPods(args)
		if len(implied) > 0 {
			err = o.FetchHosts(context.Background(), expanded)
		}
		return expanded, implied, err
	default:
		return args, nil, nil
	}
}

// resolveSinglePods returns a copy of args in which each k8s://NAMESPACE/NAME that names a
// pod is replaced with k8s://NAMESPACE/pod/NAME, the address of the pod's volumes. A suffix
// @POINT, which selects a point in the log, is kept.
func (k *Kubernetes) resolveSinglePods(args []string) ([]string, error) {
	resolved := slices.Clone(args)
	for i, arg := range args {
		if !isWorkload(arg) {
			continue
		}
		address, point := SplitPoint(arg)
		workload, err := k.FindWorkload(address)
		if err != nil {
			return nil, err
		}
		if workload.Kind == kube.SinglePod {
			resolved[i] = withPoint(workload.Members[0].Address.String(), point)
		}
	}
	return resolved, nil
}

// resolveAllPods replaces each k8s://NAMESPACE/NAME in args with its pods, which implied also lists.
func (k *Kubernetes) resolveAllPods(args []string) (expanded, implied []string, err error) {
	for _, arg := range args {
		if !isWorkload(arg) {
			expanded = append(expanded, arg)
			continue
		}
		workload, err := k.FindWorkload(arg)
		if err != nil {
			return nil, nil, err
		}
		pods := podAddresses(workload)
		expanded = append(expanded, pods...)
		implied = append(implied, pods...)
	}
	return expanded, implied, nil
}
