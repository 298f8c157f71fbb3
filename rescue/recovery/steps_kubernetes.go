package recovery

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Pods describes nodes that run on Kubernetes. Unless they are [OfflinePods], their init containers
// perform the steps of recover continue, so the operator only stops and starts the pods.
type Pods interface {
	// StopCommands returns the commands that stop the given nodes. They may stop other
	// nodes too.
	StopCommands(nodeIDs []int32) []string
	// StartCommands returns the commands that start the given nodes after they were stopped.
	StartCommands(nodes []Node) []string
	// FindObstacle returns why the pods cannot safely carry out a plan, or nil. Its hint says
	// what to change.
	FindObstacle(plan *Plan) *fault.Error
	// CheckCommand returns the command that shows the state of the cluster.
	CheckCommand() string
}

// localCommands returns commands that the operator can run on any machine.
func localCommands(lines ...string) []Command {
	var commands []Command
	for _, line := range lines {
		commands = append(commands, Command{Node: anyMachine, Line: line})
	}
	return commands
}

// listPodSteps is [listSteps] for nodes on Kubernetes.
func listPodSteps(plan *Plan, opts *Options) []Step {
	mustStop := selectNodes(plan.Nodes, func(node *Node) bool {
		blocksRecovery := node.wasVoter || node.isAhead || node.ID == plan.Seed.NodeID
		return node.Running && blocksRecovery
	})
	if len(mustStop) > 0 {
		return []Step{
			newStep("Stop "+text.Nodes("node", mustStop),
				"A running controller can write records that would be missing from the recovered metadata log. "+
					"A broker must also stop if its metadata is newer than the recovered log, because that broker "+
					"cannot replicate the log. Scaling down does not delete the PersistentVolumeClaims.",
				localCommands(opts.Pods.StopCommands(mustStop)...)...),
			newStep("Create the plan again",
				"This command waits until the pods have stopped. It then prints a new recovery plan with the "+
					"remaining steps.",
				localCommands(planCommand(opts))...),
		}
	}

	if steps := podReplanSteps(plan, opts); len(steps) > 0 {
		return steps
	}

	apply := newStep("Write the recovery plan to the pods' volumes",
		fmt.Sprintf("This command stores the recovery plan next to each node's metadata log directory. "+
			"On node %d, it also stores the recovered metadata log. The command does not change existing files, "+
			"so you can run it again if it is interrupted.", plan.Seed.NodeID),
		localCommands(applyCommand(plan, opts))...)
	return slices.Concat(unseenBrokerSteps(plan, opts), []Step{apply}, podStartSteps(plan, opts.Pods))
}

// podReplanSteps returns the steps that lead to a new plan if the stopped pods cannot carry out
// plan, or nil.
func podReplanSteps(plan *Plan, opts *Options) []Step {
	if steps := replanSteps(plan, opts); len(steps) > 0 {
		// On Kubernetes, the operator does not run commands on the nodes.
		for _, step := range steps {
			for i := range step.Commands {
				step.Commands[i].Node = anyMachine
			}
		}
		return steps
	}

	if obstacle := opts.Pods.FindObstacle(plan); obstacle != nil {
		return []Step{
			newStep("Prepare the pods",
				fmt.Sprintf("This plan cannot be applied yet: %s. To fix that, %s", obstacle, obstacle.Hint)),
			newStep("Create the plan again", "The new plan lists the remaining steps.",
				localCommands(planCommand(opts))...),
		}
	}
	return nil
}

// podStartSteps returns the steps that follow recover apply.
func podStartSteps(plan *Plan, pods Pods) []Step {
	// Scaling down a StatefulSet leaves a PersistentVolumeClaim behind. The node of such a
	// claim must not be started again.
	var needed []Node
	for _, node := range plan.Nodes {
		isActiveBroker := !node.isDecommissioned && slices.Contains(node.Roles, roleBroker)
		if node.wasVoter || isActiveBroker {
			needed = append(needed, node)
		}
	}

	// The pods may already exist, and be held back by their init containers.
	title := "Start the pods"
	start := pods.StartCommands(needed)
	if len(start) == 0 {
		title = "Wait for the pods to start"
	}

	return []Step{
		newStep(title,
			fmt.Sprintf("In each pod, 'kraftctl ensure' applies the recovery plan before Kafka starts. "+
				"Node %d starts first. The other nodes wait, and then start automatically.", plan.Seed.NodeID),
			localCommands(start...)...),
		podCheckStep(plan, pods),
	}
}

// podCheckStep returns the last step of a recovery on Kubernetes.
func podCheckStep(plan *Plan, pods Pods) Step {
	check := "The recovery is complete when the command reports no problems."
	if plan.Mode == Standalone {
		check += fmt.Sprintf(" The recovered quorum starts with node %d as its only voter. "+
			"If controller.quorum.auto.join.enable is true, the other controllers join automatically. "+
			"Otherwise, add each controller with 'kraftctl quorum add-controller'.", plan.Seed.NodeID)
	}

	if len(plan.Retention.Suspended) > 0 {
		check += " Finally, set the retention of each topic for which the plan has suspended it."
	}
	return newStep("Check the cluster", check, localCommands(pods.CheckCommand())...)
}

// listOfflineSteps is [listSteps] for a Strimzi cluster.
func listOfflineSteps(plan *Plan, opts *Options, pods OfflinePods) []Step {
	replan := newStep("Create the plan again", "The new plan lists the remaining steps.",
		localCommands(planCommand(opts))...)

	if stop := pods.StopCommands(idsOf(plan.Nodes, func(node Node) int32 { return node.ID })); len(stop) > 0 {
		return []Step{newStep("Pause the operator and stop all pools",
			"The PersistentVolumeClaims are kept. If the operator is not running, start it only after the first two "+
				"commands. The wait can take 5 minutes, and must not be skipped, because an unfinished "+
				"reconciliation could start the pods again.",
			localCommands(stop...)...), replan}
	}
	if create := pods.ClaimCommands(plan.Quorum.Voters); len(create) > 0 {
		return []Step{newStep("Create the missing claims",
			"Every controller needs a volume for the recovered metadata log. Controllers that start with empty "+
				"volumes could form a new cluster.",
			localCommands(create...)...), replan}
	}
	if steps := podReplanSteps(plan, opts); len(steps) > 0 {
		return steps
	}

	apply := newStep("Install the recovered metadata log",
		fmt.Sprintf("This command installs the log on the volumes of %s. It renames the data that it replaces, and "+
			"deletes nothing. If it is interrupted, keep the pools stopped and create a new plan.",
			text.Nodes("controller", plan.Quorum.Voters)),
		localCommands(applyCommand(plan, opts))...)
	resume := newStep("Resume the operator", "The operator then starts all pods.",
		localCommands(pods.StartCommands(plan.Nodes)...)...)
	return slices.Concat(unseenBrokerSteps(plan, opts), []Step{apply, resume, podCheckStep(plan, pods)})
}
