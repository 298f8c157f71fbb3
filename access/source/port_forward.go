package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// This file reaches Kafka nodes that run in Kubernetes, through kubectl port-forward.

// MaxConcurrentForwards limits the port-forwards that one task of a command starts at once. Each is a
// kubectl process.
const MaxConcurrentForwards = 16

// forwardTo returns the connection options for the controllers or a broker at address, and opens their
// port-forwards. Without a client file for the role, the options may have the identity of the Strimzi
// operator. The restrictions of [Opener.ClusterOptions] apply.
func (k *Kubernetes) forwardTo(address string, role kafka.Role, hasClientFile bool) (kafka.Options, error) {
	workload, err := k.FindWorkload(address)
	if err != nil {
		return kafka.Options{}, err
	}
	servers, err := serversOf(workload, address, role)
	if err != nil {
		return kafka.Options{}, err
	}

	options := kafka.Options{Servers: servers, Role: role}
	if !hasClientFile && workload.NeedsOperatorIdentity() {
		if options.Properties, err = k.operatorIdentity(workload); err != nil {
			return kafka.Options{}, err
		}
	}

	if k.forwarder == nil {
		k.forwarder = k.Client.NewForwarder()
		k.stopWatching = k.env.CloseOnSignal(k.forwarder)
	}

	// Only the first call for a workload opens port-forwards in advance.
	if !slices.Contains(k.prepared, workload.Address) {
		if err := workload.Prepare(k.forwarder, servers); err != nil {
			return kafka.Options{}, err
		}
		k.prepared = append(k.prepared, workload.Address)
		k.noteAssumedPort(workload)
	}
	options.Dial = workload.Dialer(k.forwarder)
	options.Tunnel = workload.Address.String()
	return options, nil
}

// serversOf returns one running broker, or all controllers, of the workload at address.
func serversOf(workload *kube.Workload, address string, role kafka.Role) ([]string, error) {
	if role == kafka.Broker {
		for _, listener := range workload.BrokerListeners() {
			if listener.Member.IsKafkaRunning() {
				return []string{listener.Server}, nil
			}
		}
		return nil, fault.New(fault.Failure, "pass a broker's server.properties file instead of this address",
			"cannot find a running broker with a known listener address in %s", address)
	}

	servers := workload.ControllerServers()
	if len(servers) == 0 {
		return nil, fault.AsUsage(fmt.Errorf("%s has no controllers", address),
			"pass the k8s:// address of the StatefulSet that runs the controllers")
	}
	return servers, nil
}

// operatorIdentity returns the client properties for a Strimzi cluster. It asks for the user's
// consent and reads the Secrets only once for each workload.
func (k *Kubernetes) operatorIdentity(workload *kube.Workload) (map[string]string, error) {
	if k.identities == nil {
		k.identities = map[kube.Address]func() (map[string]string, error){}
	}
	if k.identities[workload.Address] == nil {
		k.identities[workload.Address] = sync.OnceValues(func() (map[string]string, error) {
			return k.readOperatorIdentity(workload)
		})
	}
	return k.identities[workload.Address]()
}

// readOperatorIdentity is [kube.Workload.OperatorIdentity] with the user's consent.
func (k *Kubernetes) readOperatorIdentity(workload *kube.Workload) (map[string]string, error) {
	ctx, stop := k.env.Interruptible(context.Background())
	defer stop()

	caSecret, identitySecret, err := workload.IdentitySecrets()
	if err != nil {
		return nil, err
	}
	secrets := caSecret + " and " + identitySecret

	isAllowed := k.AllowsIdentity
	if !isAllowed && k.env.Console.IsInteractive() {
		k.env.Console.Note("to connect to the cluster, kraftctl will read the Secrets " + secrets)
		const explanation = "They have the identity of the Strimzi operator, which is a super user.\n" +
			"kraftctl keeps the private key only in memory."
		isAllowed = k.env.Console.Confirm(ctx.Done(), explanation)
	}
	if !isAllowed {
		return nil, fault.AsUsage(
			errors.New("the internal listeners of a Strimzi cluster require TLS with a client certificate"),
			"pass "+kube.IdentityFlag+" to read the Secrets "+secrets+
				" and connect as the operator, which is a super user, or pass --command-config")
	}
	return workload.OperatorIdentity(ctx)
}

// ForwardToBrokers returns the addresses of the running brokers of a workload by node ID. It opens
// the first [MaxConcurrentForwards] port-forwards, and the others open when they are needed.
// [Opener.ClusterOptions] must have succeeded for the workload.
func (k *Kubernetes) ForwardToBrokers(workload *kube.Workload) map[int32]string {
	addresses := map[int32]string{}
	var servers []string
	for _, listener := range workload.BrokerListeners() {
		if listener.Member.IsKafkaRunning() {
			addresses[listener.NodeID] = listener.Server
			servers = append(servers, listener.Server)
		}
	}

	// If a port-forward cannot be opened, the first request to that broker reports the error.
	_ = workload.Prepare(k.forwarder, servers[:min(len(servers), MaxConcurrentForwards)])
	return addresses
}

// noteAssumedPort prints a note if the port of a controller had to be guessed.
func (k *Kubernetes) noteAssumedPort(workload *kube.Workload) {
	for _, listener := range workload.ControllerListeners() {
		if listener.Assumption != "" {
			k.env.Console.Note(fmt.Sprintf("cannot determine the listeners of pod %s; assuming that %s",
				listener.Member.Name(), listener.Assumption))
			return
		}
	}
}

// closeForwards stops the kubectl processes of all port-forwards.
func (k *Kubernetes) closeForwards() {
	if k.forwarder != nil {
		_ = k.forwarder.Close() // never fails
		k.stopWatching()
	}
}
