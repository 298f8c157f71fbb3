package source

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/cluster/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// This file provides the details for the commands that kraftctl suggests in its messages.

// Arguments returns the shell-quoted arguments for a command that kraftctl suggests to the
// user. They consist of argument, which is a path or an address, and the flags with which the
// current command reaches it.
func (o *Opener) Arguments(argument string) string {
	return finding.Command{Args: o.argumentList(argument)}.String()
}

// argumentList returns the words of [Opener.Arguments] without quoting.
func (o *Opener) argumentList(argument string) []string {
	words := []string{argument}
	if IsKubernetes(argument) {
		words = append(words, o.Kubernetes.connectionFlags()...)
	}
	if IsCluster(argument) {
		for _, file := range []clientFile{
			{flag: commonConfigFlag, name: o.Connection.ClientFile},
			{flag: brokerConfigFlag, name: o.Connection.BrokerClientFile},
			{flag: controllerConfigFlag, name: o.Connection.ControllerClientFile},
		} {
			if file.name != "" {
				words = append(words, file.flag, PrintableFlagValue(file.flag, file.name))
			}
		}
		for _, mapping := range o.Connection.Resolve {
			words = append(words, "--resolve", mapping)
		}
	}
	return words
}

// OriginOf returns how the quorum at address was reached and, for a k8s:// address, which of
// its voters should have a pod and which were removed by a scale-down. [Opener.ClusterOptions]
// must have succeeded for the address.
func (o *Opener) OriginOf(address string, status *quorum.Status) quorum.Origin {
	origin := quorum.Origin{Arguments: o.argumentList(address)}
	if !IsKubernetes(address) {
		return origin
	}
	workload, err := o.FindWorkload(address)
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
func (o *Opener) suggestVolume(address string, err error) error {
	// An unreachable node counts too, because a follower may name a leader whose pod is down.
	hasNoLeader := remote.IsLeaderless(err) || remote.IsUnreachable(err)
	if !IsKubernetes(address) || !hasNoLeader {
		return err
	}
	workload, findErr := o.FindWorkload(address)
	if findErr != nil {
		return err
	}

	// Suggest a controller's pod if there is one.
	member := workload.Members[0]
	if controllers := workload.ControllerListeners(); len(controllers) > 0 {
		member = controllers[0].Member
	}
	hint := fmt.Sprintf("to read a pod's volume instead, pass %s; to diagnose the cluster, run 'kraftctl doctor %s'",
		member.Address, o.Arguments(address))
	return &fault.Error{Code: fault.Failure, Err: err, Hint: hint}
}
