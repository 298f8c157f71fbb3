package source

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source/kube"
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
		words = append(words, o.Kafka.flags()...)
	}
	return words
}

// AccessFlags returns the flags with which a suggested command reaches the same hosts and servers.
func (o *Opener) AccessFlags() []string {
	flags := o.SSH.InheritedFlags()
	if o.SSH.Command != "" {
		flags = append(flags, "--remote-command", o.SSH.Command)
	}
	return append(flags, o.Kafka.flags()...)
}

// OriginOf returns how the quorum at address was reached and, for a k8s:// address, which of
// its voters should have a pod and which were removed by a scale-down. [Opener.ClusterOptions]
// must have succeeded for the address.
func (o *Opener) OriginOf(address string, status *quorum.Status) quorum.Origin {
	origin := quorum.Origin{Arguments: o.argumentList(address)}
	if IsKubernetes(address) {
		origin.Expected, origin.ScaledDown = o.Kubernetes.classifyVoters(address, status)
	}
	return origin
}

// classifyVoters returns the voters that should have a pod, and those that a scale-down has removed.
func (k *Kubernetes) classifyVoters(address string, status *quorum.Status) (expected, scaledDown []int32) {
	workload, err := k.FindWorkload(address)
	if err != nil {
		return nil, nil // not expected, because ClusterOptions has cached the workload
	}

	for _, voter := range status.Voters {
		var expectations []kube.PodExpectation
		for _, server := range voter.Servers() {
			expectations = append(expectations, workload.ExpectationFor(server))
		}
		switch {
		case slices.Contains(expectations, kube.PodExpected):
			expected = append(expected, voter.ID)
		case slices.Contains(expectations, kube.PodScaledDown):
			scaledDown = append(scaledDown, voter.ID)
		}
	}
	return expected, scaledDown
}

// suggestVolume adds a hint to read a pod's volume if err shows that the quorum at a k8s://
// address has no leader. It returns any other error unchanged. arguments are those of [Opener.Arguments].
func (k *Kubernetes) suggestVolume(address, arguments string, err error) error {
	// An unreachable node counts too, because a follower may name a leader whose pod is down.
	hasNoLeader := kafka.IsLeaderless(err) || kafka.IsUnreachable(err)
	if !IsKubernetes(address) || !hasNoLeader {
		return err
	}
	workload, findErr := k.FindWorkload(address)
	if findErr != nil {
		return err
	}

	// Suggest a controller's pod if there is one.
	member := workload.Members[0]
	if controllers := workload.ControllerListeners(); len(controllers) > 0 {
		member = controllers[0].Member
	}
	hint := fmt.Sprintf("to read a pod's volume instead, pass %s; to diagnose the cluster, run 'kraftctl doctor %s'",
		member.Address, arguments)
	return &fault.Error{Code: fault.Failure, Err: err, Hint: hint}
}
