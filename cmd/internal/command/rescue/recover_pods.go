// This file implements recover for k8s:// addresses. The plan is created from the pods'
// volumes and written back to them, and each pod's init container then carries it out.

package rescue

import (
	"errors"
	"fmt"
	"io"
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

	// mayBootstrap is true unless the deadline for the first deployment is known to have passed.
	mayBootstrap bool
	deadline     kube.Deadline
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
		switch err := app.HostError(address); {
		case node.isEmpty:
			if !isDead {
				app.Warn(errors.New(address+" has no formatted volume"),
					"If its data is lost, add its node ID to --dead.")
			}
		case err != nil && !isDead:
			failures = append(failures, err)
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
	collected.Running = collected.Running || mayBeController && n.HasStartedKafka()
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
		// A lost node may have no claim left. It is taken to be the next pod if it continues
		// the IDs and has the same roles.
		node := nodes.find(planned.ID)
		isNextPod := node == nil && replicas > 0 && planned.Dead && planned.ID == last.ID+1 &&
			slices.Contains(planned.Roles, "controller") == slices.Contains(last.Roles, "controller")

		switch {
		case node != nil && node.workload == workload:
			replicas = max(replicas, workload.ReplicasToInclude(node.Member))
			last = planned
		case isNextPod:
			replicas++
			last = planned
		}
	}
	return replicas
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

// delivery is the task that writes the plan to one node.
type delivery struct {
	*kube.Task
	isRequired bool // the recovery must not proceed without it
}

// isControllerIn reports whether the node is a controller by its configuration or by plan.
func (n *podNode) isControllerIn(plan *recovery.Plan) bool {
	return n.isController || n.id == plan.Seed.NodeID || slices.Contains(plan.Quorum.Voters, n.id)
}

// FindObstacle returns the first reason why the pods cannot carry out plan, or nil.
func (nodes podNodes) FindObstacle(plan *recovery.Plan) *fault.Error {
	for _, id := range append([]int32{plan.Seed.NodeID}, plan.Quorum.Surviving...) {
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

	// A controller without a claim cannot receive the plan. If it starts before the recovered
	// node is reachable, only the deadline tells it that the cluster already exists.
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

	all := strings.Join(text.Strings(slices.Sorted(slices.Values(slices.Concat(dead, lost)))), ",")
	return fault.New(fault.Usage, "restore the original volumes if you can; otherwise, pass --dead "+all,
		"the data of %s is missing, but --dead does not include it", text.Nodes("controller", lost))
}

// planDeliveries returns the deliveries for the seed node and for the others, and a warning for
// each broker that will not receive the plan. The plan must have no obstacle.
func (nodes podNodes) planDeliveries(plan *recovery.Plan) (seed delivery, others []delivery, skipped []error) {
	files := plan.Delivery()
	for _, node := range nodes {
		isSeed := node.id == plan.Seed.NodeID
		couldBootstrap := node.isControllerIn(plan) && node.mayBootstrap && !node.HasNoVolume()
		isRequired := isSeed || slices.Contains(plan.Quorum.Surviving, node.id) || couldBootstrap
		if node.HasNoVolume() && !isRequired {
			continue
		}

		location, err := node.LocatePlan(node.logDir)
		if err != nil {
			skipped = append(skipped, fmt.Errorf("pod %s will not receive the plan: %w", node.Name(), err))
			continue
		}

		task := kube.DeliverTask(node.Member, location, node.isControllerIn(plan), func() io.Reader {
			reader, writer := io.Pipe()
			go func() { writer.CloseWithError(files.Write(writer, node.id)) }()
			return reader
		})
		if isSeed {
			seed = delivery{Task: task, isRequired: true}
		} else {
			others = append(others, delivery{Task: task, isRequired: isRequired})
		}
	}
	return seed, others, skipped
}

// applyToPods writes the plan to the volumes of the pods.
func (o *recoverOptions) applyToPods(app *cli.App, nodes podNodes, plan *recovery.Plan) error {
	if obstacle := nodes.FindObstacle(plan); obstacle != nil {
		return fault.New(obstacle.Code, obstacle.Hint,
			"cannot apply the recovery plan: %s; nothing was written", obstacle.Error())
	}
	if err := plan.CheckApplicable(o.apply, o.consent); err != nil {
		return err
	}

	seed, others, skipped := nodes.planDeliveries(plan)
	for _, warning := range skipped {
		app.Warn(warning, "The broker's disks will not be checked against the plan when it starts.")
	}

	// The seed comes last. Until it is there, the plan only keeps the other nodes from starting
	// with their old logs, so an interrupted run cannot result in two quorums.
	var received []string
	for _, round := range [][]delivery{others, {seed}} {
		tasks := sliceutil.Map(round, func(d delivery) *kube.Task { return d.Task })
		if err := app.RunOnVolumes(tasks); err != nil {
			return err
		}

		for _, d := range round {
			name := d.Member.Name()
			switch {
			case d.Err == nil:
				received = append(received, name)
			case d.isRequired:
				return fmt.Errorf("cannot write the plan to the volume of %s, so do not start the pods yet: %w",
					name, d.Err)
			default:
				app.Warn(fmt.Errorf("cannot write the plan to the volume of %s: %w", name, d.Err),
					"If this node is in --dead, delete its claim before you start the pods. "+
						"With its old metadata log, a controller could form a second quorum.")
			}
		}
	}

	slices.Sort(received)
	summary := fmt.Sprintf("Wrote the recovered metadata log to the volume of %s, and the plan to the volumes of %s.\n",
		seed.Member.Name(), text.And(received))
	return app.Print(plan.Report(), cli.Text(summary+recovery.StepsText(plan.Steps[1:])))
}
