package source

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/source/kube"
)

// RejectVolumeAddress returns an error for k8s://NAMESPACE/pod/NAME, for commands that
// require a running cluster.
func RejectVolumeAddress(argument string) error {
	if !IsPod(argument) {
		return nil
	}
	return fault.AsUsage(
		fmt.Errorf("%s refers to the volumes of a pod, but this command requires a running cluster", argument),
		"to connect to Kafka in that pod, omit pod/ from the address: "+strings.Replace(argument, "/pod/", "/", 1))
}

// ClusterOptions returns the connection options for the cluster at address. For a k8s://
// address, the servers are the controllers, and the first call opens port-forwards to them.
// That first call must precede [Opener.StartDeadline], and must not run concurrently with
// another call.
func (o *Opener) ClusterOptions(address string) (remote.Options, error) {
	if !IsKubernetes(address) {
		servers, err := remote.ParseAddress(address)
		if err != nil {
			return remote.Options{}, err
		}
		return remote.Options{Servers: servers}, nil
	}

	workload, err := o.FindWorkload(address)
	if err != nil {
		return remote.Options{}, err
	}
	servers := workload.ControllerServers()
	if len(servers) == 0 {
		return remote.Options{}, fault.AsUsage(fmt.Errorf("%s has no controllers", address),
			"pass the k8s:// address of the StatefulSet that runs the controllers")
	}
	return o.ForwardTo(workload, remote.Controller, servers)
}

// BrokerOptions is like [Opener.ClusterOptions], but selects one running broker of a k8s:// address.
func (o *Opener) BrokerOptions(address string) (remote.Options, error) {
	if !IsKubernetes(address) {
		return o.ClusterOptions(address)
	}

	workload, err := o.FindWorkload(address)
	if err != nil {
		return remote.Options{}, err
	}
	for _, listener := range workload.BrokerListeners() {
		if listener.Member.IsKafkaRunning() {
			return o.ForwardTo(workload, remote.Broker, []string{listener.Server})
		}
	}
	return remote.Options{}, fault.New(fault.Failure, "pass a broker's server.properties file instead of this address",
		"cannot find a running broker with a known listener address in %s", address)
}

// RefreshCluster reads the pods of a k8s:// address again. It does nothing for other addresses.
func (o *Opener) RefreshCluster(address string) error {
	if !IsKubernetes(address) {
		return nil
	}
	parsed, err := kube.ParseAddress(address)
	if err != nil {
		return err
	}
	_, err = o.RefreshWorkload(parsed)
	return err
}
