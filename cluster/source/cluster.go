package source

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/cluster/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// OpenCluster is for a command that needs a running cluster or a node's configuration file. It
// returns nil and no error if the argument is to be read as such a file. The restrictions of
// [Opener.ClusterOptions] apply.
func (o *Opener) OpenCluster(argument string) (*Cluster, error) {
	if !IsCluster(argument) {
		return nil, rejectVolumeAddress(argument)
	}
	options, err := o.ClusterOptions(argument)
	if err != nil {
		return nil, err
	}

	cluster := &Cluster{Address: argument, Options: options}
	if IsKubernetes(argument) {
		cluster.Workload, _ = o.FindWorkload(argument) // ClusterOptions has cached it
	}
	return cluster, nil
}

// ConnectToBroker is for a command that needs a running broker or its configuration file. It returns
// nil and no error if the argument is to be read as such a file.
func (o *Opener) ConnectToBroker(argument string) (*remote.Cluster, error) {
	if !IsCluster(argument) {
		return nil, nil
	}
	options, err := o.brokerOptions(argument)
	if err != nil {
		return nil, err
	}
	return o.Connect(options)
}

// IsManagedByStrimzi reports whether Kubernetes shows that Strimzi manages a running cluster. That
// requires a k8s:// address, but no connection to Kafka.
func (o *Opener) IsManagedByStrimzi(argument string) (bool, error) {
	if !isWorkload(argument) {
		return false, nil
	}
	workload, err := o.FindWorkload(argument)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(workload.Members, (*kube.Member).IsStrimzi), nil
}

// RequireCluster returns a usage error unless argument is the address of a running cluster.
func RequireCluster(argument string) error {
	if IsCluster(argument) {
		return nil
	}
	if err := rejectVolumeAddress(argument); err != nil {
		return err
	}
	return unusableArgumentError(argument, "the address of a running cluster",
		"pass a controller address as kafka://HOST:PORT, or a StatefulSet as k8s://NAMESPACE/NAME")
}

// rejectVolumeAddress returns an error for k8s://NAMESPACE/pod/NAME, for commands that
// require a running cluster.
func rejectVolumeAddress(argument string) error {
	if !IsPod(argument) {
		return nil
	}
	return fault.AsUsage(
		fmt.Errorf("%s refers to the volumes of a pod, but this command requires a running cluster", argument),
		"to connect to Kafka in that pod, omit pod/ from the address: "+strings.Replace(argument, "/pod/", "/", 1))
}

// ClusterOptions returns the connection options for the cluster at address. For a k8s://
// address, the servers are the controllers, and the first call opens port-forwards to them.
// That first call must not run concurrently with another call.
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

// brokerOptions is like [Opener.ClusterOptions], but selects one running broker of a k8s:// address.
func (o *Opener) brokerOptions(address string) (remote.Options, error) {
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
