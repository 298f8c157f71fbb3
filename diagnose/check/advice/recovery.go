// This file has the steps that plan the recovery of a quorum.

package advice

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// QuorumRecovery holds what the arguments of "kraftctl recover plan" depend on.
type QuorumRecovery struct {
	Sources           []string // the arguments for the nodes, followed by the flags to reach them
	LostVoters        []int32
	HasSurvivingVoter bool // if false, the first lost voter is recreated

	// Copy is the node whose metadata log the plan must use. It is nil if the newest log is right.
	Copy *int32

	// Nodes are the nodes among whose metadata logs the plan chooses, as far as they were read.
	Nodes []*facts.Node

	// needsImage is true if the plan cannot read the volumes without an image that the user must name.
	needsImage bool
}

// NewQuorumRecovery returns the recovery of a quorum that has lost some of its voters. It passes the
// nodes of cluster as the user has passed them. That includes the brokers, whose replicas the plan
// needs, and the lost nodes, which 'recover apply' prepares.
func NewQuorumRecovery(cluster *facts.Cluster, voters, lost []int32) QuorumRecovery {
	survives := func(id int32) bool { return !slices.Contains(lost, id) }
	recovery := QuorumRecovery{LostVoters: lost, HasSurvivingVoter: slices.ContainsFunc(voters, survives)}

	for _, n := range cluster.Nodes {
		settings := n.Settings()
		if n.MayHaveOtherDirectories && !n.HasMetadataRecords() && len(n.BrokerDirectories()) == 0 {
			continue // the plan has nothing to read, and only a configuration file can be prepared
		}

		arguments := n.PresentArguments()
		// The plan takes only the settings from the file of a lost controller.
		isLostController := !survives(settings.NodeID) && !settings.IsBroker()
		hasLogAndConfig := n.HasMetadataRecords() && n.HasConfigFile()
		if isLostController && hasLogAndConfig && !slices.Contains(arguments, settings.MetadataLogDir) {
			arguments = append(slices.Clip(arguments), settings.MetadataLogDir)
		}
		recovery.Sources = append(recovery.Sources, arguments...)
		if survives(settings.NodeID) {
			recovery.Nodes = append(recovery.Nodes, n)
		}
	}
	recovery.Sources = slices.Concat(recovery.Sources, cluster.Access.UnreadHosts, cluster.Access.Flags)

	// On Kubernetes, the plan finds the nodes through their workloads.
	if pods := cluster.AllPods(); len(pods) > 0 {
		workloads := slices.Compact(sliceutil.Map(pods, func(pod *facts.Pod) string { return pod.Workload }))
		recovery.Sources = slices.Concat(workloads, pods[0].ClusterFlags)

		// Strimzi's pods have no kraftctl image with which a helper could read their volumes.
		recovery.needsImage = cluster.Strimzi() != nil && !slices.Contains(pods[0].ClusterFlags, "--image")
	}
	return recovery
}

// PlanStep returns the step that runs 'recover plan' with further arguments. instruction introduces it.
func (r QuorumRecovery) PlanStep(instruction string, arguments ...string) finding.Fix {
	command := recoverCommand.With(r.Sources...).With("--dead", strings.Join(text.Strings(r.LostVoters), ","))
	if !r.HasSurvivingVoter {
		command = command.With("--as-node", fmt.Sprint(r.LostVoters[0]))
	}
	if r.Copy != nil {
		command = command.With("--copy", fmt.Sprint(*r.Copy))
	}
	command = command.With(arguments...)
	if r.needsImage {
		instruction = "Replace IMAGE with a kraftctl image that the cluster can pull. " + instruction
		command = command.With("--image", "IMAGE")
	}
	return finding.Fixf("%s", instruction).Run(command)
}

// FollowPlan introduces the command 'recover plan'.
const FollowPlan = "Follow the plan printed by:"

// Advice returns the steps that plan the recovery.
func (r QuorumRecovery) Advice() finding.Fix {
	inconsistent, firstOffset, hasOtherLog := r.findInconsistentLogs()
	switch {
	case len(inconsistent) == 0:
		return r.PlanStep(FollowPlan)
	case hasOtherLog:
		return r.PlanStep(fmt.Sprintf("No controller can replay the metadata log of %s. If the plan selects that "+
			"log, select another with --copy. %s", text.Nodes("node", inconsistent), FollowPlan))
	default:
		return finding.Fixf("No controller can replay the metadata log of %s from offset %d on, so prefer an intact "+
			"log or a recent backup.", text.Nodes("node", inconsistent), firstOffset).
			Casef("To discard the metadata changes from that offset on instead").
			Thenf("Stop all brokers.").Does(finding.Stop()).
			Then(r.PlanStep(FollowPlan, "--end-offset", fmt.Sprint(firstOffset)))
	}
}

// findInconsistentLogs returns the nodes whose metadata log stops a controller, and the lowest offset
// at which one does. hasOtherLog reports whether another node has metadata records.
func (r QuorumRecovery) findInconsistentLogs() (ids []int32, firstOffset int64, hasOtherLog bool) {
	firstOffset = metalog.End
	for _, n := range r.Nodes {
		if !n.MetadataLog.Known() {
			continue
		}
		log := n.MetadataLog.Value
		if log.InconsistentOffset != nil {
			ids = append(ids, n.Settings().NodeID)
			firstOffset = min(firstOffset, *log.InconsistentOffset)
		} else if log.EndOffset > 0 {
			hasOtherLog = true
		}
	}
	return ids, firstOffset, hasOtherLog
}

var recoverCommand = finding.NewCommand("kraftctl", "recover", "plan")

// PlansRecovery reports whether the fix of f has the command of [QuorumRecovery.Advice].
func PlansRecovery(f finding.Finding) bool {
	return slices.ContainsFunc(f.Commands(), isRecoveryPlan)
}

func isRecoveryPlan(command finding.Command) bool {
	return len(command.Args) >= len(recoverCommand.Args) &&
		slices.Equal(command.Args[:len(recoverCommand.Args)], recoverCommand.Args)
}
