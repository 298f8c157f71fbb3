// This file implements recover for k8s:// addresses. The plan is created from the pods'
// volumes and written back to them, and each pod's init container then carries it out.
// The seed node is the controller that receives the recovered metadata log.

package rescue

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// podNode is a node that was passed to recover as part of a k8s:// address.
type podNode struct {
	*kube.Member
	workload *kube.Workload

	id           int32 // -1 if neither the configuration nor the volume shows it
	isController bool
	logDir       string // the metadata log directory; empty if it is unknown
	isEmpty      bool   // the node has no volume, or an empty one

	// deadline is the --first-deployment-until of the pod's ensure command. Unless it is
	// known to have passed, the node may bootstrap a new cluster on an empty disk.
	deadline     kube.Deadline
	mayBootstrap bool
}

// podNodes implements [recovery.Pods].
type podNodes []*podNode

// openPods reads the volumes of all k8s:// arguments. It returns args with those arguments
// replaced by the addresses of the pods that have data.
func (o *recoverOptions) openPods(app *cli.App, args []string) (podNodes, []string, error) {
	var nodes podNodes
	var addresses, others []string
	for _, arg := range args {
		if !kube.IsAddress(arg) {
			others = append(others, arg)
			continue
		}
		workload, err := awaitTermination(app, arg)
		if err != nil {
			return nil, nil, err
		}
		for _, member := range workload.Members {
			if address := member.Address.String(); !slices.Contains(addresses, address) {
				addresses = append(addresses, address)
				nodes = append(nodes, &podNode{Member: member, workload: workload, id: -1})
			}
		}
	}
	if err := app.FetchHosts(addresses); err != nil {
		return nil, nil, err
	}

	var withData []string
	var failures []error
	for i, node := range nodes {
		address := addresses[i]
		if err := node.identify(app); err != nil {
			return nil, nil, err
		}

		// A volume that may hold the best log or replica must not be skipped by accident.
		isDead := node.id >= 0 && slices.Contains(o.Dead, node.id)
		readErr := app.HostError(address)
		switch {
		case node.isEmpty:
			if !isDead {
				app.Warn(errors.New(address+" has no formatted volume"),
					"If its data is lost, add its node ID to --dead.")
			}
		case readErr != nil && !isDead:
			failures = append(failures, readErr)
		default:
			withData = append(withData, address)
		}
	}
	return nodes, append(withData, others...), cli.JoinErrors(failures)
}

// awaitTermination returns a workload once none of its pods is terminating. kubectl scale
// returns immediately, but a node without a quorum uses its whole grace period to stop.
func awaitTermination(app *cli.App, address string) (*kube.Workload, error) {
	// The kubelet needs some time to report that it has killed a container.
	const afterGracePeriod = 30 * time.Second
	const pollInterval = 2 * time.Second

	workload, err := app.FindWorkload(address)
	for isFirst := true; err == nil; isFirst = false {
		names, deadline := workload.Stopping()
		switch {
		case len(names) == 0:
			return workload, nil
		case !deadline.IsZero() && app.Now().After(deadline.Add(afterGracePeriod)):
			return workload, nil // its Kubernetes node may be lost; the pod is reported as unreadable
		case isFirst:
			fmt.Fprintf(app.Err, "kraftctl: note: waiting for %s to terminate\n", text.And(names))
		}

		time.Sleep(pollInterval)
		workload, err = app.RefreshWorkload(workload.Address)
	}
	return nil, err
}

// identify sets the node's ID, role and log directory from its configuration and its volume.
func (n *podNode) identify(app *cli.App) error {
	if n.Config.Known() {
		settings := n.Config.Value.Node
		n.id = settings.NodeID
		n.isController = settings.IsController()
		n.logDir = settings.MetadataLogDir
	}

	n.deadline = n.workload.FirstDeploymentDeadline(n.Member)
	n.mayBootstrap = n.deadline.Time.IsZero() || n.deadline.Time.After(app.Now())

	address := n.Address.String()
	n.isEmpty = app.IsEmptyPod(address)
	if app.HostError(address) != nil {
		return nil //nolint:nilerr // the caller reports the error
	}
	target, err := cli.OpenCollection(app, address)
	if err != nil {
		return err
	}

	collected := target.Collection.Node
	if id := collected.StoredNodeID(); id >= 0 {
		n.id = id
		n.logDir = collected.Settings().MetadataLogDir
	}

	// Between two crashes, no process holds the lock, but the kubelet is about to start one.
	mayBeController := n.isController || !n.Config.Known()
	if mayBeController && n.HasStartedKafka() {
		collected.Running = true
	}
	return nil
}

// canApply reports whether the pods can be stopped with kubectl scale and carry out a plan.
func (nodes podNodes) canApply() bool {
	isOutsideOfSet := func(n *podNode) bool { return n.workload.Kind != kube.StatefulSet }
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, isOutsideOfSet)
}

// workloadsOf returns the workloads that have any of the given nodes.
func (nodes podNodes) workloadsOf(nodeIDs []int32) []*kube.Workload {
	var workloads []*kube.Workload
	for _, node := range nodes {
		if slices.Contains(nodeIDs, node.id) && !slices.Contains(workloads, node.workload) {
			workloads = append(workloads, node.workload)
		}
	}
	return workloads
}

// StopCommands returns the kubectl commands that stop the workloads of the given nodes.
func (nodes podNodes) StopCommands(nodeIDs []int32) []string {
	return text.FormatEach(nodes.workloadsOf(nodeIDs), func(w *kube.Workload) string { return w.ScaleCommand(0) })
}

// StartCommands returns the kubectl commands that scale up the stopped workloads of the
// needed nodes.
func (nodes podNodes) StartCommands(needed []recovery.Node) []string {
	var ids []int32
	for _, node := range needed {
		ids = append(ids, node.ID)
	}

	var commands []string
	for _, workload := range nodes.workloadsOf(ids) {
		if workload.Replicas() == 0 {
			commands = append(commands, workload.ScaleCommand(nodes.replicasToRun(workload, needed)))
		}
	}
	return commands
}

// replicasToRun reconstructs the replica count of a StatefulSet that was scaled to zero.
// needed is sorted by ID.
func (nodes podNodes) replicasToRun(workload *kube.Workload, needed []recovery.Node) int {
	replicas := 0
	var last recovery.Node // the node in the last pod so far
	for _, planned := range needed {
		node := nodes.find(planned.ID)
		switch {
		case node != nil && node.workload == workload:
			replicas = max(replicas, workload.ReplicasToInclude(node.Member))
			last = planned
		case node == nil && replicas > 0 && isLostSuccessor(planned, last):
			replicas++
			last = planned
		}
	}
	return replicas
}

// isLostSuccessor reports whether node is assumed to run in the pod after that of previous.
// A lost node may have no volume claim left that shows its pod. It is assumed to be next if
// it has the next ID, and either both nodes are controllers or neither is.
func isLostSuccessor(node, previous recovery.Node) bool {
	hasSameRole := slices.Contains(node.Roles, "controller") == slices.Contains(previous.Roles, "controller")
	return node.Dead && node.ID == previous.ID+1 && hasSameRole
}

// CheckCommand returns the doctor command that checks the workloads after the recovery.
func (nodes podNodes) CheckCommand() string {
	words := []string{"kraftctl", "doctor"}
	for _, node := range nodes {
		if address := node.workload.Address.String(); !slices.Contains(words, address) {
			words = append(words, address)
		}
	}
	words = append(words, nodes[0].workload.ClusterFlags()...)
	return strings.Join(sliceutil.Map(words, text.ShellQuote), " ")
}

// find returns the node with the given ID, or nil.
func (nodes podNodes) find(id int32) *podNode {
	node, _ := sliceutil.Find(nodes, func(node *podNode) bool { return node.id == id })
	return node
}

// checkCanApply returns an error unless --apply can write to the pods.
func (nodes podNodes) checkCanApply() error {
	switch {
	case slices.ContainsFunc(nodes, func(n *podNode) bool { return n.IsStrimzi() }):
		return fault.New(fault.Usage,
			"run the command without --apply to see the plan, or diagnose the cluster with 'kraftctl doctor'",
			"cannot apply a recovery plan to a Strimzi cluster, because its pods do not run 'kraftctl ensure'")
	case !nodes.canApply():
		return fault.New(fault.Usage, "pass the address of the StatefulSet, so that every node receives the plan",
			"cannot apply a recovery plan to individual pods")
	default:
		return nil
	}
}

// isControllerIn reports whether the node is a controller by its configuration or by plan.
func (n *podNode) isControllerIn(plan *recovery.Plan) bool {
	return n.isController || n.id == plan.Seed.NodeID || slices.Contains(plan.Quorum.Voters, n.id)
}

// FindObstacle returns the first reason why the pods cannot carry out plan, or nil.
func (nodes podNodes) FindObstacle(plan *recovery.Plan) *fault.Error {
	required := append([]int32{plan.Seed.NodeID}, plan.Quorum.Surviving...)
	for _, id := range required {
		if nodes.find(id) == nil {
			return fault.New(fault.Usage, "also pass the address of that node's StatefulSet",
				"controller %d needs the plan, but is not one of the pods", id)
		}
	}

	for _, node := range nodes {
		if !node.isControllerIn(plan) {
			continue
		}
		if node.HasStartedKafka() {
			return fault.New(fault.Conflict, "stop the controllers with: "+node.workload.ScaleCommand(0),
				"the controller in pod %s is running", node.Name())
		}
		if _, err := node.LocatePlan(node.logDir); err != nil {
			return fault.New(fault.Conflict,
				"add an init container that mounts the whole claim and runs 'kraftctl ensure', as in "+
					"deploy/kubernetes/kafka.yaml, while the StatefulSet has no replicas",
				"pod %s cannot carry out a plan, because %w", node.Name(), err)
		}
	}
	return nodes.findBootstrapRisk(plan)
}

// findBootstrapRisk returns an error if a voter could bootstrap a second cluster. A controller
// without a volume claim cannot receive the plan. If it starts before the seed node is
// reachable, only the deadline for the first deployment tells it that the cluster exists.
func (nodes podNodes) findBootstrapRisk(plan *recovery.Plan) *fault.Error {
	seed := nodes.find(plan.Seed.NodeID)
	for _, id := range plan.Quorum.Voters {
		node := nodes.find(id)
		if node != nil && !node.HasNoVolume() {
			continue
		}
		if node == nil {
			// The missing pod is assumed to have the same deadline as the seed's pod.
			node = seed
		}
		if !node.mayBootstrap {
			continue
		}

		hint := "set --first-deployment-until in the arguments of 'kraftctl ensure' to a time in the past"
		if command := node.deadline.ExpireCommand; command != "" {
			hint = "move the deadline for the first deployment to the past: " + command
		}
		return fault.New(fault.Conflict, hint,
			"controller %d has no claim to store the plan on, and could bootstrap a second cluster", id)
	}
	return nil
}

// explainUndeclaredLosses replaces a refusal with a more helpful error if controllers with
// empty volumes are missing from --dead, and were therefore counted as survivors.
func (nodes podNodes) explainUndeclaredLosses(refusal error, dead []int32) error {
	var lost []int32
	for _, node := range nodes {
		if node.isEmpty && node.isController && !slices.Contains(dead, node.id) {
			lost = append(lost, node.id)
		}
	}
	if len(lost) == 0 || fault.KindOf(refusal) != fault.Conflict {
		return refusal
	}

	allDead := slices.Concat(dead, lost)
	slices.Sort(allDead)
	flagValue := strings.Join(text.Strings(allDead), ",")
	return fault.New(fault.Usage, "restore the original volumes if you can; otherwise, pass --dead "+flagValue,
		"the data of %s is missing, but --dead does not include it", text.Nodes("controller", lost))
}
