package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// IsCluster reports whether an argument is the address of a running cluster:
// kafka://HOST:PORT or k8s://NAMESPACE/NAME.
func IsCluster(argument string) bool {
	isWorkload := kube.IsAddress(argument) && !kube.IsPodAddress(argument)
	return strings.HasPrefix(argument, remote.Scheme) || isWorkload
}

// RejectVolumeAddress returns an error for k8s://NAMESPACE/pod/NAME, for commands that
// require a running cluster.
func RejectVolumeAddress(argument string) error {
	if !kube.IsPodAddress(argument) {
		return nil
	}
	return UsageError(
		fmt.Errorf("%s refers to the volumes of a pod, but this command requires a running cluster", argument),
		"use "+strings.Replace(argument, "/pod/", "/", 1)+" to connect to the pod")
}

// ClusterOptions returns the connection options for the cluster at address. For a k8s://
// address, the servers are the controllers, and the first call opens port-forwards to them.
// That first call must precede [App.StartDeadline], and must not run concurrently with
// another call.
func (app *App) ClusterOptions(address string) (remote.Options, error) {
	if !kube.IsAddress(address) {
		servers, err := remote.ParseAddress(address)
		return remote.Options{Servers: servers}, err
	}

	workload, err := app.FindWorkload(address)
	if err != nil {
		return remote.Options{}, err
	}
	servers := workload.ControllerServers()
	if len(servers) == 0 {
		return remote.Options{}, UsageError(fmt.Errorf("%s has no controllers", address),
			"pass the k8s:// address of the StatefulSet that runs the controllers")
	}
	return app.ForwardTo(workload, remote.Controller, servers)
}

// BrokerOptions is like [App.ClusterOptions], but selects one running broker of a k8s:// address.
func (app *App) BrokerOptions(address string) (remote.Options, error) {
	if !kube.IsAddress(address) {
		return app.ClusterOptions(address)
	}

	workload, err := app.FindWorkload(address)
	if err != nil {
		return remote.Options{}, err
	}
	for _, listener := range workload.BrokerListeners() {
		if listener.Member.IsKafkaRunning() {
			return app.ForwardTo(workload, remote.Broker, []string{listener.Server})
		}
	}
	return remote.Options{}, fault.New(fault.Failure, "pass a broker's server.properties instead",
		"%s has no running broker whose listeners are known", address)
}

// ForwardTo returns the connection options for some servers of a workload, and opens their
// port-forwards. The restrictions of [App.ClusterOptions] apply.
func (app *App) ForwardTo(workload *kube.Workload, role remote.Role, servers []string) (remote.Options, error) {
	hasClientFile := app.remote.clientFileFor(role).name != ""
	if workload.Members[0].IsStrimzi() && !hasClientFile {
		return remote.Options{}, UsageError(
			errors.New("the internal listeners of a Strimzi cluster require TLS with a client certificate"),
			"pass --command-config with a keystore and a truststore that the cluster accepts")
	}

	state := app.kubernetes
	if state.forwarder == nil {
		state.forwarder = state.client.NewForwarder()
		state.stopWatching = closeOnSignal(state.forwarder)
	}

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
			fmt.Fprintf(app.Err, "kraftctl: note: the listeners of pod %s are not known; assuming that %s\n",
				listener.Member.Name(), text.Escape(listener.Assumption))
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

// RefreshCluster reads the pods of a k8s:// address again. It does nothing for other addresses.
func (app *App) RefreshCluster(address string) error {
	if !kube.IsAddress(address) {
		return nil
	}
	parsed, err := kube.ParseAddress(address)
	if err != nil {
		return err
	}
	_, err = app.RefreshWorkload(parsed)
	return err
}

// Arguments returns the shell-quoted arguments for a command that kraftctl suggests to the
// user. They consist of source, which is a path or an address, and the flags with which the
// current command reaches that source.
func (app *App) Arguments(source string) string {
	words := []string{source}
	if kube.IsAddress(source) {
		words = append(words, app.kubernetes.client.Flags()...)
	}
	if IsCluster(source) {
		if app.remote.config != "" {
			words = append(words, commonConfigFlag, app.remote.config)
		}
		for _, mapping := range app.remote.resolve {
			words = append(words, "--resolve", mapping)
		}
	}
	return strings.Join(text.FormatEach(words, text.ShellQuote), " ")
}

// OriginOf returns how the quorum at address was reached and, for a k8s:// address, which of
// its voters should have a pod and which were removed by a scale-down. [App.ClusterOptions]
// must have succeeded for the address.
func (app *App) OriginOf(address string, status *quorum.Status) quorum.Origin {
	origin := quorum.Origin{Arguments: app.Arguments(address)}
	if !kube.IsAddress(address) {
		return origin
	}
	workload, err := app.FindWorkload(address)
	if err != nil {
		return origin // not expected, because ClusterOptions has cached the workload
	}

	for _, voter := range status.Voters {
		var expectations []kube.PodExpectation
		for _, server := range voter.Servers() {
			expectations = append(expectations, workload.ExpectationFor(server))
		}
		switch {
		case slices.Contains(expectations, kube.PodExpected):
			origin.Expected = append(origin.Expected, voter.ID)
		case slices.Contains(expectations, kube.PodScaledDown):
			origin.ScaledDown = append(origin.ScaledDown, voter.ID)
		}
	}
	return origin
}

// suggestVolume adds a hint to read a pod's volume if err shows that the quorum at a k8s://
// address has no leader. It returns any other error, including nil, unchanged.
func (app *App) suggestVolume(address string, err error) error {
	// An unreachable node counts too, because a follower may name a leader whose pod is down.
	hasNoLeader := remote.IsLeaderless(err) || remote.IsUnreachable(err)
	if !kube.IsAddress(address) || !hasNoLeader {
		return err
	}
	workload, findErr := app.FindWorkload(address)
	if findErr != nil {
		return err
	}

	member := workload.Members[0]
	if controllers := workload.ControllerListeners(); len(controllers) > 0 {
		member = controllers[0].Member
	}
	hint := fmt.Sprintf("to read a pod's volume instead, pass %s; to find the cause, run 'kraftctl doctor %s'",
		member.Address, app.Arguments(address))
	return &ExitError{Code: ExitFailure, Err: err, Hint: hint}
}
