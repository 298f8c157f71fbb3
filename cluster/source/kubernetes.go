package source

import (
	"context"
	"errors"
	"time"

	"github.com/kraftctl/kraftctl/cluster/source/kube"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Kubernetes holds the settings for k8s:// arguments, and the workloads and port-forwards
// that a command is using. All scopes of an [Opener] share it.
type Kubernetes struct {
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
// The result is cached; use [Opener.RefreshWorkload] to read it again.
func (o *Opener) FindWorkload(argument string) (*kube.Workload, error) {
	address, err := kube.ParseAddress(argument)
	if err != nil {
		return nil, err
	}
	if cached := o.Kubernetes.workloads[address]; cached != nil {
		return cached, nil
	}
	return o.RefreshWorkload(address)
}

// RefreshWorkload reads the current state of a workload.
func (o *Opener) RefreshWorkload(address kube.Address) (*kube.Workload, error) {
	ctx, stop := o.env.Interruptible(context.Background())
	defer stop()

	state := o.Kubernetes
	if state.workloads == nil { // the first use of the client
		state.workloads = map[kube.Address]*kube.Workload{}
		state.Client.OnRun = o.env.Console.LogCommand
	}
	endStep := o.env.Console.BeginStep("Querying Kubernetes")
	defer endStep()
	workload, err := state.Client.Find(ctx, address)
	if err != nil {
		return nil, err
	}
	state.workloads[address] = workload
	return workload, nil
}

// findMember returns the Kafka node in the pod at podAddress. It first searches the cached
// workloads, so that the pods of a StatefulSet do not need one request each.
func (o *Opener) findMember(podAddress string) (*kube.Member, error) {
	for _, workload := range o.Kubernetes.workloads {
		for _, member := range workload.Members {
			if member.Address.String() == podAddress {
				return member, nil
			}
		}
	}
	workload, err := o.FindWorkload(podAddress)
	if err != nil {
		return nil, err
	}
	return workload.Members[0], nil
}

// podAddresses returns the address of each member of a workload.
func podAddresses(workload *kube.Workload) []string {
	return text.FormatEach(workload.Members, func(member *kube.Member) string { return member.Address.String() })
}

// IsEmptyPod reports whether a pod could not be fetched because it is known to have no Kafka
// data. If a pod was fetched, only the facts in its collection show whether it has data.
func (o *Opener) IsEmptyPod(address string) bool {
	fetchErr := o.HostError(address)
	if fetchErr == nil {
		return false
	}
	if errors.Is(fetchErr, kube.ErrEmptyVolume) {
		return true
	}

	// The pod could not be read for another reason, which may be that it has no volume.
	member, err := o.findMember(address)
	return err == nil && member.HasNoVolume()
}
