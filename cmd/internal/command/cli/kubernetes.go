package cli

import (
	"errors"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/source"
)

// kubernetesState holds the flags for k8s:// arguments, and the workloads and port-forwards
// that a command is using. All scopes of an [App] share it.
type kubernetesState struct {
	client kube.Client

	// These fields control the helper containers that access the volumes of pods.
	image        string        // --image
	allowHelpers bool          // the user has agreed to helpers, with a flag or at a prompt
	startTimeout time.Duration // zero for the default

	workloads map[kube.Address]*kube.Workload // the last state that was read from each address

	forwarder    *kube.Forwarder // nil until a running cluster is queried
	stopWatching func()          // removes the signal handler that closes forwarder
	prepared     []kube.Address  // the workloads whose first port-forwards have been opened
}

// RegisterKubernetes adds the flags that select a Kubernetes cluster.
func (app *App) RegisterKubernetes(flags *pflag.FlagSet) {
	client := &app.kubernetes.client
	flags.StringVar(&client.Context, "context", "", "kubeconfig `context` for k8s:// addresses")
	flags.StringVar(&client.Kubeconfig, "kubeconfig", "", "kubeconfig `file` for k8s:// addresses")
}

// FindWorkload returns the workload, such as a StatefulSet, that a k8s:// address refers to.
// The result is cached; use [App.RefreshWorkload] to read it again.
func (app *App) FindWorkload(argument string) (*kube.Workload, error) {
	address, err := kube.ParseAddress(argument)
	if err != nil {
		return nil, err
	}
	if cached := app.kubernetes.workloads[address]; cached != nil {
		return cached, nil
	}
	return app.RefreshWorkload(address)
}

// RefreshWorkload reads the current state of a workload.
func (app *App) RefreshWorkload(address kube.Address) (*kube.Workload, error) {
	ctx, stop := Interruptible()
	defer stop()

	state := app.kubernetes
	if state.workloads == nil { // the first use of the client
		state.workloads = map[kube.Address]*kube.Workload{}
		state.client.OnRun = app.logCommand
	}
	workload, err := state.client.Find(ctx, address)
	if err != nil {
		return nil, err
	}
	state.workloads[address] = workload
	return workload, nil
}

// findMember returns the Kafka node in the pod at podAddress. It first searches the cached
// workloads, so that the pods of a StatefulSet do not need one request each.
func (app *App) findMember(podAddress string) (*kube.Member, error) {
	for _, workload := range app.kubernetes.workloads {
		for _, member := range workload.Members {
			if member.Address.String() == podAddress {
				return member, nil
			}
		}
	}
	workload, err := app.FindWorkload(podAddress)
	if err != nil {
		return nil, err
	}
	return workload.Members[0], nil
}

// PodAddresses returns the address of each member of a workload.
func PodAddresses(workload *kube.Workload) []string {
	return text.FormatEach(workload.Members, func(member *kube.Member) string { return member.Address.String() })
}

// ExpandWorkloads replaces each k8s://NAMESPACE/NAME in args with the addresses of its pods,
// and reads their volumes. It leaves out the pods without data, with a warning.
func (app *App) ExpandWorkloads(args []string) ([]string, error) {
	var expanded []string
	var workloadPods []string // the pods that the user has not named individually
	for _, arg := range args {
		if !source.IsWorkload(arg) {
			expanded = append(expanded, arg)
			continue
		}
		workload, err := app.FindWorkload(arg)
		if err != nil {
			return nil, err
		}
		pods := PodAddresses(workload)
		expanded = append(expanded, pods...)
		workloadPods = append(workloadPods, pods...)
	}
	if len(workloadPods) == 0 {
		return args, nil
	}

	if err := app.FetchHosts(expanded); err != nil {
		return nil, err
	}
	return app.dropEmptyPods(expanded, workloadPods)
}

// dropEmptyPods returns addresses without those of optionalPods that have no Kafka data, and
// warns about each of these pods. It returns a usage error if no address remains.
func (app *App) dropEmptyPods(addresses, optionalPods []string) ([]string, error) {
	var kept []string
	for _, address := range addresses {
		if slices.Contains(optionalPods, address) && app.IsEmptyPod(address) {
			app.Warn(errors.New(address+" has no volume with a formatted log directory"),
				"Continuing without this pod.")
			continue
		}
		kept = append(kept, address)
	}
	if len(kept) == 0 {
		return nil, UsageError(errors.New("none of the pods has a volume with a formatted log directory"),
			"run 'kraftctl doctor' with the same address to find out why")
	}
	return kept, nil
}

// IsEmptyPod reports whether a pod that has been fetched is known to have no Kafka data.
func (app *App) IsEmptyPod(address string) bool {
	if opened := app.archives[address]; opened != nil && opened.err == nil {
		return opened.collection.Node.IsUnformatted()
	}
	if errors.Is(app.HostError(address), kube.ErrEmptyVolume) {
		return true
	}

	// The pod could not be read for another reason, which may be that it has no volume.
	member, err := app.findMember(address)
	return err == nil && member.HasNoVolume()
}
