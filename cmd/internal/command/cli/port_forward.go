package cli

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// This file reaches Kafka nodes that run in Kubernetes, through kubectl port-forward.

// ForwardTo returns the connection options for some servers of a workload, and opens their
// port-forwards. The restrictions of [App.ClusterOptions] apply.
func (app *App) ForwardTo(workload *kube.Workload, role remote.Role, servers []string) (remote.Options, error) {
	hasClientFile := app.remote.clientFileFor(role).name != ""
	if workload.Members[0].IsStrimzi() && !hasClientFile {
		return remote.Options{}, UsageError(
			errors.New("the internal listeners of a Strimzi cluster require TLS with a client certificate"),
			"pass --command-config with a client properties file that sets a keystore and truststore for this cluster")
	}

	state := app.kubernetes
	if state.forwarder == nil {
		state.forwarder = state.client.NewForwarder()
		state.stopWatching = closeOnSignal(state.forwarder)
	}

	// Only the first call for a workload opens port-forwards in advance.
	if !slices.Contains(state.prepared, workload.Address) {
		if err := workload.Prepare(state.forwarder, servers); err != nil {
			return remote.Options{}, err
		}
		state.prepared = append(state.prepared, workload.Address)
		app.noteAssumedPort(workload)
	}
	return remote.Options{Servers: servers, Role: role, Dial: workload.Dialer(state.forwarder)}, nil
}

// ForwardToBrokers opens port-forwards to at most limit running brokers of a workload, and
// returns their addresses by node ID. [App.ForwardTo] must have succeeded for the workload.
func (app *App) ForwardToBrokers(workload *kube.Workload, limit int) map[int32]string {
	addresses := map[int32]string{}
	var servers []string
	for _, listener := range workload.BrokerListeners() {
		if listener.Member.IsKafkaRunning() && len(servers) < limit {
			addresses[listener.NodeID] = listener.Server
			servers = append(servers, listener.Server)
		}
	}

	// If a port-forward cannot be opened, the first request to that broker reports the error.
	_ = workload.Prepare(app.kubernetes.forwarder, servers)
	return addresses
}

// noteAssumedPort prints a note if the port of a controller had to be guessed.
func (app *App) noteAssumedPort(workload *kube.Workload) {
	for _, listener := range workload.ControllerListeners() {
		if listener.Assumption != "" {
			app.Logf("kraftctl: note: cannot determine the listeners of pod %s; assuming that %s\n",
				listener.Member.Name(), listener.Assumption)
			return
		}
	}
}

// closeForwards stops the kubectl processes of all port-forwards.
func (state *kubernetesState) closeForwards() {
	if state.forwarder != nil {
		_ = state.forwarder.Close() // never fails
		state.stopWatching()
	}
}
