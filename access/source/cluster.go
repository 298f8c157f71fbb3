package source

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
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
		cluster.Workload, _ = o.Kubernetes.FindWorkload(argument) // ClusterOptions has cached it
	}
	return cluster, nil
}

// ConnectToBroker is like [Opener.ConnectTo], but selects the brokers of a k8s:// address.
func (o *Opener) ConnectToBroker(address string) (*kafka.Cluster, error) {
	options, err := o.optionsFor(address, kafka.Broker)
	if err != nil {
		return nil, err
	}
	return o.Kafka.Connect(options)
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
func (o *Opener) ClusterOptions(address string) (kafka.Options, error) {
	return o.optionsFor(address, kafka.Controller)
}

// optionsFor is like [Opener.ClusterOptions], but role selects the servers of a k8s:// address.
func (o *Opener) optionsFor(address string, role kafka.Role) (kafka.Options, error) {
	if IsKubernetes(address) {
		hasClientFile := o.Kafka.clientFileFor(role).name != ""
		return o.Kubernetes.forwardTo(address, role, hasClientFile)
	}
	servers, err := kafka.ParseAddress(address)
	if err != nil {
		return kafka.Options{}, err
	}
	return kafka.Options{Servers: servers}, o.Kafka.requireClientFileFor(address)
}

// ConnectTo is like [Kafka.Connect], but takes an address such as kafka://controller1:9093.
func (o *Opener) ConnectTo(address string) (*kafka.Cluster, error) {
	options, err := o.ClusterOptions(address)
	if err != nil {
		return nil, err
	}
	return o.Kafka.Connect(options)
}

// OpenClusterState returns those files of a running cluster's metadata log that a node loads: the newest
// snapshot and the later records. They stay open until the end of the [Opener.Scope].
func (o *Opener) OpenClusterState(address string) ([]*metalog.Log, error) {
	src, err := o.openClusterAddress(address, kafka.ViewOptions{OnlyState: true})
	if err != nil {
		return nil, err
	}
	target, err := o.findLogs(src, "")
	return target.Logs, err
}

// openClusterAddress opens the metadata log of the running cluster at address.
func (o *Opener) openClusterAddress(address string, viewOptions kafka.ViewOptions) (*inputfs.Source, error) {
	options, err := o.ClusterOptions(address)
	if err != nil {
		return nil, err
	}
	view, err := o.Kafka.openView(options, viewOptions)
	if err != nil {
		return nil, o.Kubernetes.suggestVolume(address, o.Arguments(address), err)
	}
	o.CloseWithScope(view)
	src := inputfs.FromFS(view, view.Name, view)

	// Behind a port-forward, the leader's own address is of no use on this machine.
	if options.Dial != nil {
		src.DisplayPath = address
	}
	return src, nil
}
