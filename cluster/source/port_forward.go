package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/cluster/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// This file reaches Kafka nodes that run in Kubernetes, through kubectl port-forward.

// MaxForwardedServers limits the brokers, and the TLS listeners, that a command queries through
// port-forwards. Each port-forward is a kubectl process.
const MaxForwardedServers = 16

// ForwardTo returns the connection options for some servers of a workload, and opens their
// port-forwards. The restrictions of [Opener.ClusterOptions] apply.
func (o *Opener) ForwardTo(workload *kube.Workload, role remote.Role, servers []string) (remote.Options, error) {
	options := remote.Options{Servers: servers, Role: role}
	hasClientFile := o.Connection.clientFileFor(role).name != ""
	if !hasClientFile && workload.NeedsOperatorIdentity() {
		var err error
		if options.Properties, err = o.operatorIdentity(workload); err != nil {
			return remote.Options{}, err
		}
	}

	state := o.Kubernetes
	if state.forwarder == nil {
		state.forwarder = state.Client.NewForwarder()
		state.stopWatching = o.env.CloseOnSignal(state.forwarder)
	}

	// Only the first call for a workload opens port-forwards in advance.
	if !slices.Contains(state.prepared, workload.Address) {
		if err := workload.Prepare(state.forwarder, servers); err != nil {
			return remote.Options{}, err
		}
		state.prepared = append(state.prepared, workload.Address)
		o.noteAssumedPort(workload)
	}
	options.Dial = workload.Dialer(state.forwarder)
	options.Tunnel = workload.Address.String()
	return options, nil
}

// operatorIdentity returns the client properties for a Strimzi cluster. It asks for the user's
// consent and reads the Secrets only once for each workload.
func (o *Opener) operatorIdentity(workload *kube.Workload) (map[string]string, error) {
	state := o.Kubernetes
	if state.identities == nil {
		state.identities = map[kube.Address]func() (map[string]string, error){}
	}
	if state.identities[workload.Address] == nil {
		state.identities[workload.Address] = sync.OnceValues(func() (map[string]string, error) {
			return o.readOperatorIdentity(workload)
		})
	}
	return state.identities[workload.Address]()
}

// readOperatorIdentity is [kube.Workload.OperatorIdentity] with the user's consent.
func (o *Opener) readOperatorIdentity(workload *kube.Workload) (map[string]string, error) {
	ctx, stop := o.env.Interruptible(context.Background())
	defer stop()

	caSecret, identitySecret, err := workload.IdentitySecrets()
	if err != nil {
		return nil, err
	}
	if !o.env.Console.ConfirmIdentity(ctx.Done(), []string{caSecret, identitySecret}) {
		return nil, fault.AsUsage(
			errors.New("the internal listeners of a Strimzi cluster require TLS with a client certificate"),
			"pass "+kube.IdentityFlag+" to read the Secrets "+caSecret+" and "+identitySecret+
				" and connect as the operator, which is a super user, or pass --command-config")
	}
	return workload.OperatorIdentity(ctx)
}

// ForwardToBrokers opens port-forwards to at most [MaxForwardedServers] running brokers of a
// workload, and returns their addresses by node ID. [Opener.ForwardTo] must have succeeded for
// the workload.
func (o *Opener) ForwardToBrokers(workload *kube.Workload) map[int32]string {
	addresses := map[int32]string{}
	var servers []string
	for _, listener := range workload.BrokerListeners() {
		if listener.Member.IsKafkaRunning() && len(servers) < MaxForwardedServers {
			addresses[listener.NodeID] = listener.Server
			servers = append(servers, listener.Server)
		}
	}

	// If a port-forward cannot be opened, the first request to that broker reports the error.
	_ = workload.Prepare(o.Kubernetes.forwarder, servers)
	return addresses
}

// noteAssumedPort prints a note if the port of a controller had to be guessed.
func (o *Opener) noteAssumedPort(workload *kube.Workload) {
	for _, listener := range workload.ControllerListeners() {
		if listener.Assumption != "" {
			o.env.Console.Note(fmt.Sprintf("cannot determine the listeners of pod %s; assuming that %s",
				listener.Member.Name(), listener.Assumption))
			return
		}
	}
}

// closeForwards stops the kubectl processes of all port-forwards.
func (state *Kubernetes) closeForwards() {
	if state.forwarder != nil {
		_ = state.forwarder.Close() // never fails
		state.stopWatching()
	}
}
