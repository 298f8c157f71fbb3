// Package pods adapts a recovery to Kubernetes. It finds the nodes of k8s:// arguments, and supplies
// the kubectl commands that stop, prepare and start them. A workload is a StatefulSet, a single pod
// or a Strimzi cluster.
package pods

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
)

// noNodeID stands for a node ID that is not known.
const noNodeID = -1

// Env is what this package needs from the process that calls it.
type Env struct {
	Opener *source.Opener
	Now    func() time.Time
	After  func(time.Duration) <-chan time.Time
	Notes  Notes
}

// Notes receives what the user should learn while the pods are read.
type Notes interface {
	Note(message string, details ...string)
	WarnAbout(err error, consequence string)
}

// Node is the Kafka node of one pod, which need not exist.
type Node struct {
	*kube.Member
	Workload *kube.Workload

	id           int32 // noNodeID if neither the configuration nor the volume shows it
	isController bool
	isEmpty      bool  // the node has no volume, or an empty one
	readErr      error // why the node's volumes could not be read, or nil
}

// Set holds the nodes of all k8s:// arguments. It implements [recovery.Pods].
type Set struct {
	Nodes []*Node

	env              Env
	isStrimziStopped bool // the result of [kube.Workload.IsStrimziStopped]
	hasReadVolumes   bool
}

// Find returns the nodes of the k8s:// addresses among args, without reading their volumes.
func Find(ctx context.Context, env Env, args []string, dead []int32) (*Set, error) {
	s := &Set{env: env}
	for _, address := range sliceutil.Filter(args, source.IsKubernetes) {
		workload, err := awaitTermination(env, address, dead)
		if err != nil {
			return nil, err
		}
		for _, member := range workload.Members {
			if slices.ContainsFunc(s.Nodes, func(node *Node) bool { return node.Address == member.Address }) {
				continue
			}
			node := &Node{Member: member, Workload: workload, id: noNodeID}
			if member.Config != nil {
				node.id = member.Config.NodeID
				node.isController = member.Config.IsController()
			}
			s.Nodes = append(s.Nodes, node)
		}
	}

	var err error
	if s.IsStrimzi() {
		s.isStrimziStopped, err = s.Nodes[0].Workload.IsStrimziStopped(ctx)
	}
	return s, err
}

// OtherArguments returns the args that [Find] does not use.
func OtherArguments(args []string) []string {
	return sliceutil.Reject(args, source.IsKubernetes)
}

// awaitTermination returns a workload once none of its pods is terminating. kubectl scale
// returns immediately, but a node without a quorum uses its whole grace period to stop. It also
// sets [kube.Member.IsDeclaredLost].
func awaitTermination(env Env, address string, dead []int32) (*kube.Workload, error) {
	// The kubelet needs some time to report that it has killed a container.
	const afterGracePeriod = 30 * time.Second
	const pollInterval = 2 * time.Second

	workload, err := env.Opener.Kubernetes.FindWorkload(address)
	if err != nil {
		return nil, err
	}
	for isFirstPoll := true; ; isFirstPoll = false {
		for _, member := range workload.Members {
			member.IsDeclaredLost = member.Config != nil && slices.Contains(dead, member.Config.NodeID)
		}
		names, deadline := workload.Stopping()
		if len(names) == 0 {
			return workload, nil
		}

		// An overdue pod may be on a lost Kubernetes node. It is reported as unreadable later.
		isOverdue := !deadline.IsZero() && env.Now().After(deadline.Add(afterGracePeriod))
		if isOverdue {
			return workload, nil
		}

		if isFirstPoll {
			env.Notes.Note("waiting for " + text.And(names) + " to terminate")
		}
		<-env.After(pollInterval)
		workload, err = env.Opener.Kubernetes.RefreshWorkload(workload.Address)
		if err != nil {
			return nil, err
		}
	}
}

// Read reads the volumes, and returns the addresses of the pods to plan from.
func (s *Set) Read(backups *ondisk.Backups, dead []int32) ([]string, error) {
	addresses := sliceutil.Map(s.Nodes, func(node *Node) string { return node.Address.String() })
	if err := s.env.Opener.FetchHosts(context.Background(), addresses); err != nil {
		return nil, err
	}
	s.hasReadVolumes = true

	var withData []string
	var failures []error
	for i, node := range s.Nodes {
		if err := node.readVolume(backups); err != nil {
			return nil, err
		}

		// A volume that may hold the best log or replica must not be skipped by accident, so
		// it has to be readable unless its node was declared dead.
		isDead := slices.Contains(dead, node.id)
		switch {
		case node.isEmpty:
			if !isDead {
				s.env.Notes.WarnAbout(errors.New(addresses[i]+" has no volume with a formatted log directory"),
					"If this pod's data is permanently lost, add its node ID to --dead.")
			}
		case node.readErr != nil && !isDead:
			failures = append(failures, node.readErr)
		default:
			withData = append(withData, addresses[i])
		}
	}
	return withData, fault.Join(failures)
}

// readVolume fills in n from its volume. If Kafka may be running a controller in the pod, it also marks
// the volume's data as in use.
func (n *Node) readVolume(backups *ondisk.Backups) error {
	address := n.Address.String()
	n.isEmpty = backups.IsEmptyPod(address)
	n.readErr = backups.HostError(address)
	if n.readErr != nil {
		return nil //nolint:nilerr // the caller reports the error
	}
	opened, err := backups.Open(address)
	if err != nil {
		return err
	}
	if id := opened.Node.StoredNodeID(); id >= 0 {
		n.id = id
	}

	// Between two crashes, no process holds the lock, but the kubelet is about to start one.
	if n.mayBeController() && n.HasStartedKafka() {
		opened.Node.Running = true
	}
	return nil
}

// Identify records the node ID that was found on the node's volume.
func (n *Node) Identify(id int32) { n.id = id }

// mayBeController reports whether the node is a controller, or its roles are unknown.
func (n *Node) mayBeController() bool {
	return n.isController || n.Config == nil
}

// IsControllerIn reports whether the node is a controller by its configuration or by plan.
func (n *Node) IsControllerIn(plan *recovery.Plan) bool {
	return n.isController || n.id == plan.Seed.NodeID || slices.Contains(plan.Quorum.Voters, n.id)
}

// find returns the node with the given ID, or nil.
func (s *Set) find(id int32) *Node {
	node, _ := sliceutil.Find(s.Nodes, func(node *Node) bool { return node.id == id })
	return node
}

// IsStrimzi reports whether the nodes were passed by the address of one Strimzi cluster.
func (s *Set) IsStrimzi() bool {
	isElsewhere := func(n *Node) bool { return n.Workload != s.Nodes[0].Workload }
	return len(s.Nodes) > 0 && s.Nodes[0].Workload.Kind == kube.Strimzi && !slices.ContainsFunc(s.Nodes, isElsewhere)
}

// CheckWhole returns an error unless whole workloads were passed. Only they can be stopped and started.
func (s *Set) CheckWhole() error {
	isOutsideOfSet := func(n *Node) bool { return n.Workload.Kind != kube.StatefulSet }
	if s.IsStrimzi() || !slices.ContainsFunc(s.Nodes, isOutsideOfSet) {
		return nil
	}
	return fault.New(fault.Usage,
		"pass the k8s:// address of the StatefulSet or of one Strimzi cluster instead of individual pods",
		"cannot apply a recovery plan to individual pods")
}

// AdviseStoppingStrimzi notes the commands that stop a Strimzi cluster which has lost its majority.
// They cannot wait for the plan: the plan needs the survivor's volume, and the survivor's pod starts
// as soon as that volume is available.
func (s *Set) AdviseStoppingStrimzi(dead []int32) {
	controllers := sliceutil.Filter(s.Nodes, func(n *Node) bool { return n.isController })
	surviving := sliceutil.Reject(controllers, func(n *Node) bool { return slices.Contains(dead, n.id) })
	if !s.IsStrimzi() || s.isStrimziStopped || majority.Reached(len(surviving), len(controllers)) {
		return
	}
	s.env.Notes.Note("if the nodes in --dead have lost their volumes, stop all pools now, before a surviving "+
		"controller starts and truncates its metadata log. If the operator is down, start it only after the first "+
		"two commands:", text.Strings(s.Nodes[0].Workload.StopStrimzi().Commands())...)
}

// ExplainUndeclaredLosses replaces a refusal with a more helpful error if controllers with
// empty volumes are missing from --dead, and were therefore counted as survivors.
func (s *Set) ExplainUndeclaredLosses(refusal error, dead []int32) error {
	var lost []int32
	for _, node := range s.Nodes {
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
	return fault.New(fault.Usage,
		"restore the original volumes if you can. If the data is permanently lost, also list "+
			text.Nodes("controller", lost)+" as dead: pass --dead "+flagValue,
		"found no Kafka data for %s, which you did not list in --dead", text.Nodes("controller", lost))
}
