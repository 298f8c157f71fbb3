package pods

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
)

// Prepare implements [recovery.Pods]. A workload starts all of its pods, so each pod must either
// receive the recovered metadata log or be harmless without it.
func (s *Set) Prepare(plan *recovery.Plan, mustStop []int32) *recovery.Obstacle {
	var obstacle *recovery.Obstacle
	if s.IsStrimzi() {
		obstacle = s.checkStrimzi(plan)
	} else {
		obstacle = s.checkStatefulSets(plan, mustStop)
	}
	return cmp.Or(obstacle, s.checkVolumes(), s.checkClaims(plan), s.checkVoters(plan))
}

// newObstacle returns an obstacle whose fix is one sentence.
func newObstacle(problem, advice string) *recovery.Obstacle {
	return &recovery.Obstacle{Problem: problem, Fix: finding.Advice(text.Sentence(problem) + " " + advice)}
}

func (s *Set) checkStrimzi(plan *recovery.Plan) *recovery.Obstacle {
	const seeLimits = "See the limits in 'kraftctl help strimzi-recovery'."
	cluster := s.Nodes[0].Workload

	switch {
	case !s.isStrimziStopped:
		return &recovery.Obstacle{Problem: "the Strimzi cluster is not paused and stopped", Fix: cluster.StopStrimzi()}
	case plan.Mode != recovery.Static || plan.Rebuild != nil:
		return newObstacle("on Strimzi, kraftctl can recover only a static quorum that has a metadata log", seeLimits)
	case cluster.Strimzi.Kafka == nil:
		return newObstacle("the Kafka resource "+cluster.Strimzi.Name+" does not exist", seeLimits)
	case strings.EqualFold(strings.TrimSpace(cluster.StrimziSetting(facts.Unclean)), "true"):
		return newObstacle(uncleanProblem, "Set "+facts.Unclean+" to false in spec.kafka.config.")
	}

	for _, node := range s.Nodes {
		if _, isReset := plan.FindReset(node.id); isReset && node.Config == nil {
			return unknownConfiguration(node.id)
		}
	}
	return nil
}

const uncleanProblem = "an unclean election could make a replica on an empty volume the leader"

func unknownConfiguration(id int32) *recovery.Obstacle {
	return newObstacle(fmt.Sprintf("the pod or the configuration of node %d is unknown", id),
		"Pass the k8s:// address of its workload, and check that you can read its ConfigMap.")
}

func (s *Set) checkStatefulSets(plan *recovery.Plan, mustStop []int32) *recovery.Obstacle {
	// The kubelet restarts a crashing node at any time. When a saved plan is resumed, pods may already
	// run with the recovered log, which only their volumes show.
	mustBeStopped := slices.Concat(plan.Quorum.Voters, plan.TopicData.StoppedBrokers)
	running := sliceutil.Filter(s.Nodes, func(node *Node) bool {
		if slices.Contains(mustStop, node.id) {
			return true
		}
		mayRestart := s.hasReadVolumes && node.HasStartedKafka()
		if !mayRestart {
			return false
		}
		return node.isController || slices.Contains(mustBeStopped, node.id)
	})
	if len(running) > 0 {
		var steps finding.Fix
		for _, workload := range workloadsOf(running) {
			steps = steps.Then(workload.RetainClaimsFix()).
				Thenf("Stop the pods of %s. Their claims are kept.", workload.Address.Name).
				Run(workload.ScaleCommand(0)).Does(finding.Stop(s.idsIn(workload)...))
		}
		return &recovery.Obstacle{Problem: "Kafka is running in pod " + running[0].Name(), Fix: steps}
	}

	if slices.ContainsFunc(s.Nodes, func(n *Node) bool { return n.isController && n.Config.Bool(facts.Unclean) }) {
		return newObstacle(uncleanProblem, "Set "+facts.Unclean+"=false in the controllers' configuration.")
	}
	return nil
}

// checkVolumes finds a node that would start with whatever its volume contains.
func (s *Set) checkVolumes() *recovery.Obstacle {
	for _, node := range s.Nodes {
		if node.readErr != nil && !node.isEmpty {
			return newObstacle("the volumes of pod "+node.Name()+" cannot be read",
				"Make the volumes available, or delete the claim of a volume that is permanently lost.")
		}
	}
	return nil
}

// needsSeed reports whether a node must receive the recovered metadata log even if it has no volume
// yet. Otherwise, it is better to let the node's own pod decide where the volume is created.
func (s *Set) needsSeed(plan *recovery.Plan, id int32) bool {
	isVoter := slices.Contains(plan.Quorum.Voters, id)
	switch {
	case id == plan.Seed.NodeID:
		return true
	case s.IsStrimzi():
		return isVoter
	case slices.Contains(plan.Replicas.DeadBrokers, id) && len(plan.AcceptedLosses()) > 0:
		return true // ensure must find the accepted losses on the volume
	case !isVoter:
		return false
	case plan.Mode != recovery.Standalone:
		return true // it remains a voter, and could vote with an empty log
	}

	for _, node := range s.Nodes {
		if !node.mayBeController() {
			continue
		}

		// After the deadline, ensure makes an empty controller wait for the leader.
		deadline := node.Workload.FirstDeploymentDeadline(node.Member)
		if deadline.IsZero() || deadline.After(s.env.Now()) {
			return true
		}
	}
	return false
}

// Targets returns the nodes on whose volumes plan is carried out.
func (s *Set) Targets(plan *recovery.Plan) []*Node {
	return sliceutil.Filter(s.Nodes, func(node *Node) bool {
		// A scale-down leaves the claim of a removed node behind.
		isLeftover := node.id != noNodeID && !plan.HasNode(node.id) && !node.HasPod
		if isLeftover {
			return false
		}
		return !node.HasNoVolume() || s.needsSeed(plan, node.id)
	})
}

// checkClaims finds the nodes that need the recovered metadata log, but have no claim.
func (s *Set) checkClaims(plan *recovery.Plan) *recovery.Obstacle {
	var steps finding.Fix
	for _, place := range s.place(plan) {
		if !s.needsSeed(plan, place.id) {
			continue
		}
		var commands []finding.Command
		if s.IsStrimzi() {
			commands = place.workload.StrimziClaimCommands(s.find(place.id).Member)
		} else {
			commands = place.workload.ClaimCommands(place.replicas)
		}
		for _, command := range commands {
			steps = steps.Thenf("Create a claim for node %d.", place.id).Run(command)
		}
	}
	if steps.IsEmpty() {
		return nil
	}
	return &recovery.Obstacle{Problem: "a node has no PersistentVolumeClaim", Fix: steps, KeepsPlan: true}
}

// checkVoters finds a voter that needs the recovered metadata log, but cannot be located.
func (s *Set) checkVoters(plan *recovery.Plan) *recovery.Obstacle {
	for _, id := range slices.Concat(plan.Quorum.Voters, []int32{plan.Seed.NodeID}) {
		// A survivor's volume shows its ID and its directories.
		node := s.find(id)
		if slices.Contains(plan.Quorum.Surviving, id) {
			if node == nil && s.hasReadVolumes {
				return unknownConfiguration(id)
			}
			continue
		}

		if node != nil && node.Config != nil {
			continue
		}
		hasOldData := node != nil && s.hasReadVolumes && !node.isEmpty
		if hasOldData || s.needsSeed(plan, id) {
			return unknownConfiguration(id)
		}
	}
	return nil
}

// StartSteps implements [recovery.Pods].
func (s *Set) StartSteps(plan *recovery.Plan) finding.Fix {
	var steps finding.Fix
	for _, places := range sliceutil.GroupBy(s.place(plan), func(p placement) *kube.Workload { return p.workload }) {
		workload := places[0].workload
		ids := sliceutil.Map(places, func(p placement) int32 { return p.id })
		switch {
		case s.IsStrimzi():
			steps = workload.StartStrimzi(ids)
		case workload.Replicas() == 0:
			replicas := slices.Max(sliceutil.Map(places, func(p placement) int { return p.replicas }))
			steps = steps.Thenf("Start the pods of %s.", workload.Address.Name).
				Run(workload.ScaleCommand(replicas)).Does(finding.Start(ids...))
		}
	}

	// The pods may already exist, and be held back by their init containers.
	return steps.Or(finding.Advice("Wait for the pods to start."))
}

// placement is where a node runs.
type placement struct {
	id       int32
	workload *kube.Workload
	replicas int // the smallest replica count with which a StatefulSet runs the node
}

// place locates the nodes that the recovered cluster needs.
func (s *Set) place(plan *recovery.Plan) []placement {
	var places []placement
	var previous recovery.Node // the node of the last placement
	for _, planned := range plan.Nodes {
		isVoter := slices.Contains(plan.Quorum.Voters, planned.ID) || planned.ID == plan.Seed.NodeID
		isActiveBroker := !planned.Decommissioned && slices.Contains(planned.Roles, recovery.RoleBroker)
		if !isVoter && !isActiveBroker {
			continue
		}

		place := placement{id: planned.ID}
		switch node := s.find(planned.ID); {
		case node != nil && s.IsStrimzi():
			place.workload = node.Workload
		case node != nil:
			place.workload = node.Workload
			place.replicas = node.Workload.ReplicasToInclude(node.Member)
		case len(places) > 0 && !s.IsStrimzi() && isLostSuccessor(planned, previous):
			place.workload = places[len(places)-1].workload
			place.replicas = places[len(places)-1].replicas + 1
		default:
			continue
		}
		places = append(places, place)
		previous = planned
	}
	return places
}

// isLostSuccessor reports whether node is assumed to run in the pod after that of previous.
// A lost node may have no volume claim left that shows its pod. It is assumed to be next if
// it has the next ID, and either both nodes are controllers or neither is.
func isLostSuccessor(node, previous recovery.Node) bool {
	isController := func(n recovery.Node) bool { return slices.Contains(n.Roles, recovery.RoleController) }
	return node.Dead && node.ID == previous.ID+1 && isController(node) == isController(previous)
}

// workloadsOf returns the distinct workloads of nodes, in which the members of a workload are adjacent.
func workloadsOf(nodes []*Node) []*kube.Workload {
	return slices.Compact(sliceutil.Map(nodes, func(node *Node) *kube.Workload { return node.Workload }))
}

// idsIn returns the known node IDs in a workload.
func (s *Set) idsIn(workload *kube.Workload) []int32 {
	members := sliceutil.Filter(s.Nodes, func(n *Node) bool { return n.Workload == workload && n.id != noNodeID })
	return sliceutil.Map(members, func(n *Node) int32 { return n.id })
}
