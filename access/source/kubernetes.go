package source

import (
	"context"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Kubernetes finds the workloads of k8s:// addresses, forwards ports to their nodes, and accesses the
// volumes of their pods.
type Kubernetes struct {
	*kubernetesState // shared by all scopes

	env      Env
	timeouts *Timeouts
}

// kubernetesState holds the flags for k8s:// addresses, and the workloads and port-forwards that a
// command is using.
type kubernetesState struct {
	Client kube.Client

	// These fields control the helper containers that access the volumes of pods.
	Image        string        // --image
	StartTimeout time.Duration // how long to wait for a helper; zero for the default

	// These fields hold the user's consent to the operator's identity and to helper containers.
	AllowsIdentity bool
	AllowsHelpers  bool
	confirmed      []string // the helpers that have been announced and allowed

	workloads map[kube.Address]*kube.Workload // the last state that was read from each address

	// identities return the client properties of Strimzi clusters, which contain a private key.
	identities map[kube.Address]func() (map[string]string, error)

	forwarder    *kube.Forwarder // nil until a running cluster is queried
	stopWatching func()          // removes the signal handler that closes forwarder
	prepared     []kube.Address  // the workloads whose first port-forwards have been opened
}

// connectionFlags returns the flags that a suggested command needs to connect to Kafka.
func (k *Kubernetes) connectionFlags() []string {
	flags := k.Client.Flags()
	if k.AllowsIdentity {
		flags = append(flags, kube.IdentityFlag)
	}
	return flags
}

// VolumeFlags returns the flags that a suggested command needs to connect and to read volumes.
func (k *Kubernetes) VolumeFlags() []string {
	flags := k.connectionFlags()
	if k.Image != "" {
		flags = append(flags, "--image", k.Image)
	}
	if k.AllowsHelpers {
		flags = append(flags, kube.ConsentFlag)
	}
	return flags
}

// FindWorkload returns the workload, such as a StatefulSet, that a k8s:// address refers to.
// The result is cached; use [Kubernetes.RefreshWorkload] to read it again.
func (k *Kubernetes) FindWorkload(argument string) (*kube.Workload, error) {
	address, err := kube.ParseAddress(argument)
	if err != nil {
		return nil, err
	}
	if cached := k.workloads[address]; cached != nil {
		return cached, nil
	}
	return k.RefreshWorkload(address)
}

// RefreshWorkload reads the current state of a workload.
func (k *Kubernetes) RefreshWorkload(address kube.Address) (*kube.Workload, error) {
	ctx, stop := k.env.Interruptible(context.Background())
	defer stop()

	if k.workloads == nil { // the first use of the client
		k.workloads = map[kube.Address]*kube.Workload{}
		k.Client.OnRun = k.env.Console.LogCommand
	}
	endStep := k.env.Console.BeginStep("Querying Kubernetes")
	defer endStep()
	workload, err := k.Client.Find(ctx, address)
	if err != nil {
		return nil, err
	}
	k.workloads[address] = workload
	return workload, nil
}

// findMember returns the Kafka node in the pod at podAddress. It first searches the cached
// workloads, so that the pods of a StatefulSet do not need one request each.
func (k *Kubernetes) findMember(podAddress string) (*kube.Member, error) {
	for _, workload := range k.workloads {
		for _, member := range workload.Members {
			if member.Address.String() == podAddress {
				return member, nil
			}
		}
	}
	workload, err := k.FindWorkload(podAddress)
	if err != nil {
		return nil, err
	}
	return workload.Members[0], nil
}

// podAddresses returns the address of each member of a workload.
func podAddresses(workload *kube.Workload) []string {
	return sliceutil.Map(workload.Members, func(member *kube.Member) string { return member.Address.String() })
}

// RefreshCluster reads the pods of a k8s:// address again. It does nothing for other addresses.
func (k *Kubernetes) RefreshCluster(address string) error {
	if !IsKubernetes(address) {
		return nil
	}
	parsed, err := kube.ParseAddress(address)
	if err != nil {
		return err
	}
	_, err = k.RefreshWorkload(parsed)
	return err
}

// IsManagedByStrimzi reports whether Kubernetes shows that Strimzi manages a running cluster. That
// requires a k8s:// address, but no connection to Kafka.
func (k *Kubernetes) IsManagedByStrimzi(argument string) (bool, error) {
	if !isWorkload(argument) {
		return false, nil
	}
	workload, err := k.FindWorkload(argument)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(workload.Members, (*kube.Member).IsStrimzi), nil
}
