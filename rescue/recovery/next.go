package recovery

import (
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file decides the next step of a recovery for one node. The "seed" is the recovered
// metadata log. It is installed on the "seed node", which becomes the first leader.

// nextStep is the decision about one node. The fields after reason are set only if they
// apply to that reason.
type nextStep struct {
	task   Task
	reason Reason

	nodes         []int32        // the nodes on which the recovery continues, or that must come first
	partitions    []string       // the affected partitions, as TOPIC-PARTITION
	delay         time.Duration  // how long to wait, for LeaderJustElected
	offsets       offsetCheck    // the result of verifying the end offsets
	contradiction *contradiction // why the node's disks are refused
}

// situation is everything that the next step is decided from. Its methods are pure.
type situation struct {
	plan    *Plan
	machine *Machine
	node    *Node // the plan's entry for the machine, or nil

	// cluster is nil while the quorum has no leader. In that case, seedIsRunning is true if a
	// controller has reached the epoch of the seed.
	cluster       *Cluster
	seedIsRunning bool

	health partitionHealth // zero if cluster is nil
}

// newSituation collects the inputs for deciding the next step. cluster is nil if the
// quorum has no leader.
func newSituation(plan *Plan, machine *Machine, cluster *Cluster, seedIsRunning bool) *situation {
	s := &situation{
		plan:          plan,
		machine:       machine,
		node:          plan.findNode(machine.Node.NodeID),
		cluster:       cluster,
		seedIsRunning: seedIsRunning,
	}
	if cluster != nil {
		s.health = plan.assessPartitions(cluster)
	}
	return s
}

// decide returns the next step for the node.
func (s *situation) decide() nextStep {
	if refusal, isRefused := s.checkNode(); isRefused {
		return refusal
	}

	// No leader can be elected until the seed is installed. An interrupted installation
	// leaves no usable log, so it is always completed first.
	needsSeed := s.isSeedNode() && s.cluster == nil && s.machine.Disk != Recovered
	if needsSeed || s.machine.Disk == Unfinished {
		return s.installSeed()
	}

	switch {
	case !s.machine.Running:
		return s.decideStopped()
	case s.hasAbandonedLog():
		// A running node exits instead of truncating records that it knows to be committed.
		return nextStep{task: Stop, reason: AbandonedMetadataLog}
	case s.isFollowingLeader():
		return s.decideFollower()
	default:
		return s.decideWithoutLeader()
	}
}

// checkNode returns a refusal if the node cannot take part in this plan.
func (s *situation) checkNode() (refusal nextStep, isRefused bool) {
	if s.machine.IsSuperseded {
		return nextStep{task: refuseNode, reason: PlanSuperseded}, true
	}

	// This precedes the NotInPlan check because it also applies to a broker that is newer
	// than the source log, and therefore not in the plan.
	if found := s.plan.findContradiction(s.machine, s.cluster); found != nil {
		return nextStep{task: refuseNode, reason: found.reason, contradiction: found}, true
	}

	switch {
	case s.node == nil:
		return nextStep{task: refuseNode, reason: NotInPlan}, true
	case s.machine.Disk == Unfinished && !s.isSeedNode():
		return nextStep{task: refuseNode, reason: OtherRecoveryUnfinished}, true
	case s.machine.Bare && s.expectsTopicData():
		// The broker may still be in an ISR, and would then lead with an empty log.
		return nextStep{task: refuseNode, reason: DiskNotMounted}, true
	default:
		return nextStep{}, false
	}
}

// expectsTopicData reports whether the node is a broker whose disks survived, according to
// the plan. A clone starts without topic data.
func (s *situation) expectsTopicData() bool {
	isClone := s.plan.CopyOf != ""
	return s.machine.Node.IsBroker() && !s.node.Dead && !isClone
}

// installSeed returns the next step for the seed's node while the seed is not installed.
func (s *situation) installSeed() nextStep {
	// The seed of a dynamic quorum identifies its voter by directory ID (KIP-853).
	directoryID := s.machine.DirectoryID
	isOtherDirectory := s.plan.Mode != Static && directoryID != "" && directoryID != s.plan.Seed.DirectoryID

	switch {
	case isOtherDirectory:
		return nextStep{task: refuseNode, reason: WrongDirectoryID}
	case s.machine.Running:
		return nextStep{task: Stop, reason: SeedNotInstalled}
	case s.seedIsRunning && s.machine.Disk != Unfinished:
		// Another controller has seen the seed's epoch, so the seed was here before.
		// Installing it again would let the node vote twice in the same epoch.
		return nextStep{task: refuseNode, reason: DiskRolledBack}
	default:
		return nextStep{task: PlaceSeed, reason: SeedNotInstalled}
	}
}

// decideStopped returns the next step for a node that is not running.
func (s *situation) decideStopped() nextStep {
	startsFirst := s.isSeedNode() && s.cluster == nil
	if !startsFirst {
		if wait, mustWait := s.checkStartOrder(); mustWait {
			return wait
		}
	}

	// A controller with its old log could vote for another stale controller and form a
	// second quorum. If only the addresses change, all voters keep their logs and votes.
	isController := s.machine.Node.IsController()
	hasStaleLog := isController && s.machine.Disk == Before && s.plan.Mode != Endpoints

	switch {
	case s.hasAbandonedLog():
		return nextStep{task: SetAside, reason: AbandonedMetadataLog}
	case hasStaleLog:
		return nextStep{task: SetAside, reason: StaleMetadataLog}
	case isController && s.machine.Node.Bool(impact.Unclean):
		return nextStep{task: Wait, reason: UncleanElectionEnabled}
	default:
		return nextStep{task: Start, reason: ReadyToStart}
	}
}

// checkStartOrder returns what a stopped node has to wait for, if anything.
func (s *situation) checkStartOrder() (wait nextStep, mustWait bool) {
	node := s.machine.Node

	// Without a leader, only controllers start, and only to vote for the seed node.
	canVoteForSeed := s.seedIsRunning && node.IsController()
	if s.cluster == nil && !canVoteForSeed {
		return nextStep{task: Wait, reason: NoQuorumLeader, nodes: []int32{s.plan.Seed.NodeID}}, true
	}

	if node.IsController() && s.plan.Mode == Static {
		first := s.plan.firstVoters(node.VoterIDs())
		firstHaveJoined := s.cluster != nil && len(s.notFollowing(first)) == 0
		if !slices.Contains(first, node.NodeID) && !firstHaveJoined {
			return nextStep{task: Wait, reason: OtherVotersFirst, nodes: first}, true
		}
	}

	switch {
	case !node.IsBroker():
		return nextStep{}, false
	case s.cluster == nil:
		erased := s.plan.partitionsErasedBy(node.NodeID)
		return nextStep{task: Wait, reason: WouldErasePartitions, partitions: erased}, len(erased) > 0
	case s.plan.Mode == Endpoints:
		return nextStep{}, false
	default:
		return s.checkBrokerOrder(s.node)
	}
}

// checkBrokerOrder returns what a broker has to wait for while the quorum has a leader.
// Brokers that have their data start before those with empty disks, which could otherwise
// become the only replica that is available.
func (s *situation) checkBrokerOrder(broker *Node) (wait nextStep, mustWait bool) {
	if delay := s.livenessDelay(); delay > 0 && broker.Dead {
		return nextStep{task: Wait, reason: LeaderJustElected, delay: delay}, true
	}

	var first []int32
	for i := range s.plan.Nodes {
		other := &s.plan.Nodes[i]
		if other != broker && s.mustStartBefore(other, broker) {
			first = append(first, other.ID)
		}
	}
	return nextStep{task: Wait, reason: OtherBrokersFirst, nodes: first}, len(first) > 0
}

// mustStartBefore reports whether broker must still wait for the node other.
func (s *situation) mustStartBefore(other, broker *Node) bool {
	switch {
	case other.Dead || !s.plan.canLeadPartitions(other.ID):
		return false
	case other.ID == s.plan.Seed.NodeID:
		// The broker on the seed node is already starting, so waiting for it costs little.
		return !s.cluster.hasRegisteredSince(other.ID, s.plan.Seed.EndOffset)
	default:
		// Other controllers have their own order, and may be waiting for this node.
		return broker.Dead && !slices.Contains(other.Roles, roleController) && !s.hasRejoined(other)
	}
}

// decideWithoutLeader returns the next step for a running node that follows no leader.
func (s *situation) decideWithoutLeader() nextStep {
	switch {
	case s.isSeedNode():
		if voters := s.votersNeededBySeed(); len(voters) > 0 {
			return nextStep{task: Continue, reason: NeedsVotes, nodes: voters}
		}
		return nextStep{task: Wait, reason: ElectingItself}
	case !s.machine.Node.IsController():
		return nextStep{task: Continue, reason: BrokerKeepsRunning, nodes: []int32{s.plan.Seed.NodeID}}
	case s.machine.Disk == Before && s.plan.Mode != Endpoints:
		return nextStep{task: Stop, reason: StaleMetadataLog}
	default:
		return nextStep{task: Wait, reason: ElectionPending}
	}
}

// votersNeededBySeed returns the voters that must start before the seed's node can be
// elected.
func (s *situation) votersNeededBySeed() []int32 {
	if s.plan.Mode == Endpoints {
		return s.plan.withoutSeedNode(s.plan.Quorum.Voters)
	}
	return s.plan.firstVoters(s.machine.Node.VoterIDs())
}

// decideFollower returns the next step for a running node while the quorum has a leader.
func (s *situation) decideFollower() nextStep {
	id := s.node.ID
	if s.cluster.Follower(id) == nil {
		return nextStep{task: Wait, reason: CatchingUp}
	}

	if s.machine.Node.IsController() {
		isStatic := s.plan.Mode == Static
		if isStatic && len(s.cluster.Voters) < len(s.plan.Seed.Voters) {
			return s.restoreStaticVoters()
		}
		if !isStatic && s.plan.wasVoter(s.node) && !s.cluster.isActiveVoter(id) {
			return nextStep{task: Join, reason: NotAVoter}
		}
	}

	// The other nodes can start while the broker on the seed node loads its logs.
	hasRejoined := s.hasRejoined(s.node)
	isLoading := s.isSeedNode() && s.cluster.hasRegisteredSince(id, s.plan.Seed.EndOffset)
	if !hasRejoined && !isLoading {
		return nextStep{task: Wait, reason: NotRegistered}
	}

	pending := s.findPendingNodes()
	canVerifyEarly := hasRejoined && !pending.areRequired
	switch {
	case len(pending.ready) > 0 && !canVerifyEarly:
		return nextStep{task: Continue, reason: OtherNodesPending, nodes: pending.ready}
	case !hasRejoined:
		return nextStep{task: Wait, reason: LoadingLogs}
	case len(pending.ready) > 0:
		return s.verifyWithout(pending.ready)
	case pending.blocked != nil:
		return *pending.blocked
	default:
		return s.verify()
	}
}

// restoreStaticVoters handles a leader whose controller.quorum.voters the operator has
// shortened, so that it could lead before a second machine was available.
func (s *situation) restoreStaticVoters() nextStep {
	voters := idsOf(s.plan.Seed.Voters, func(voter Voter) int32 { return voter.ID })
	missing := s.notFollowing(s.plan.firstVoters(voters))

	switch {
	case len(missing) > 0:
		return nextStep{task: Continue, reason: VotersNotConfigured, nodes: missing}
	case s.node.ID != s.cluster.LeaderID:
		return nextStep{task: Continue, reason: VotersNotConfigured, nodes: []int32{s.cluster.LeaderID}}
	default:
		return nextStep{task: Restart, reason: VotersNotConfigured}
	}
}

// pendingNodes describes the other nodes that have not rejoined yet.
type pendingNodes struct {
	ready   []int32   // the nodes that can start now
	blocked *nextStep // what one of the remaining nodes waits for, or nil

	// areRequired is true if any of them is a voter or can become a partition leader.
	areRequired bool
}

// findPendingNodes returns the other nodes that have yet to rejoin the cluster.
func (s *situation) findPendingNodes() pendingNodes {
	var pending pendingNodes
	for i := range s.plan.Nodes {
		node := &s.plan.Nodes[i]

		// Kafka keeps the registration of a decommissioned broker, which has no replicas.
		isVoter := s.plan.wasVoter(node)
		hasReplicas := s.health.assigned[node.ID]
		isNeeded := isVoter || hasReplicas
		if node == s.node || !isNeeded || s.hasRejoined(node) {
			continue
		}
		if !pending.areRequired {
			pending.areRequired = isVoter || s.plan.canLeadPartitions(node.ID)
		}

		if wait, mustWait := s.checkBrokerOrder(node); mustWait && s.plan.isBroker(node) {
			pending.blocked = &wait
		} else {
			pending.ready = append(pending.ready, node.ID)
		}
	}
	return pending
}

// verify checks the cluster after all nodes have rejoined.
func (s *situation) verify() nextStep {
	// Until this delay has passed, a partition's leader may be a broker that is down.
	delay := s.livenessDelay()

	switch {
	case len(s.health.offline) > 0:
		return nextStep{task: Wait, reason: PartitionsOffline, partitions: s.health.offline}
	case len(s.health.outOfSync) > 0:
		return nextStep{task: Wait, reason: ReplicasOutOfSync, partitions: s.health.outOfSync}
	case delay > 0:
		return nextStep{task: Wait, reason: LeaderJustElected, delay: delay}
	default:
		return s.verifyOffsets()
	}
}

// verifyWithout checks the cluster while only brokers with follower replicas are missing.
// The operator may never replace them, and still needs to know whether the records are there.
func (s *situation) verifyWithout(followers []int32) nextStep {
	proceed := nextStep{task: Continue, reason: OtherNodesPending, nodes: followers}
	if len(s.health.offline) > 0 || s.livenessDelay() > 0 {
		return proceed
	}

	result := s.verifyOffsets()
	if result.task == CheckOffsets || result.task == RecordsMissing {
		return result
	}
	proceed.reason = OnlyFollowersLeft
	proceed.offsets = result.offsets
	return proceed
}

// verifyOffsets compares the partitions' end offsets with those on the surviving disks.
func (s *situation) verifyOffsets() nextStep {
	queries := s.plan.OffsetQueries(s.cluster)
	switch {
	case len(queries) == 0:
		return nextStep{task: Finished, reason: RecoveryIsVerified}
	case !s.machine.Node.IsBroker():
		// A controller's configuration has no credentials for the brokers' listeners.
		unchecked := s.plan.compareOffsets(queries, &EndOffsets{})
		return nextStep{
			task:    Continue,
			reason:  OffsetsNeedBroker,
			nodes:   []int32{queries[0].Leader},
			offsets: unchecked,
		}
	case s.cluster.EndOffsets == nil:
		return nextStep{task: CheckOffsets, reason: OffsetsNotQueried}
	}

	check := s.plan.compareOffsets(queries, s.cluster.EndOffsets)
	switch {
	case len(check.short) > 0:
		return nextStep{task: RecordsMissing, reason: OffsetsBelowPlan, offsets: check}
	case len(check.unchecked) > 0:
		return nextStep{task: Unverified, reason: OffsetQueryFailed, offsets: check}
	default:
		return nextStep{task: Finished, reason: RecoveryIsVerified, offsets: check}
	}
}

func (s *situation) isSeedNode() bool {
	return s.machine.Node.NodeID == s.plan.Seed.NodeID
}

// hasAbandonedLog reports whether the machine has the log of a recovery that this plan
// replaces.
func (s *situation) hasAbandonedLog() bool {
	return s.machine.Disk == Before && s.plan.isAbandoned(s.machine.LogEnd.Epoch)
}

// isFollowingLeader reports whether a running node uses the leader's log, or is about to.
func (s *situation) isFollowingLeader() bool {
	if s.cluster == nil {
		return false
	}
	isStaleController := s.machine.Node.IsController() && s.machine.Disk == Before
	return !isStaleController || s.hasRejoined(s.node)
}

// hasRejoined reports whether a node performs all of its roles in the recovered cluster.
func (s *situation) hasRejoined(node *Node) bool {
	if s.plan.wasVoter(node) && !s.cluster.isActiveVoter(node.ID) {
		return false
	}
	if !s.plan.isBroker(node) {
		return true
	}

	// A new leader takes some time to fence the brokers that are down, but only running
	// brokers fetch its log.
	if s.cluster.isFenced(node.ID) || s.cluster.Follower(node.ID) == nil {
		return false
	}
	wasRestarted := node.Dead || slices.Contains(node.Roles, roleController)
	return !wasRestarted || s.cluster.hasRegisteredSince(node.ID, s.plan.Seed.EndOffset)
}

// notFollowing returns those of ids that have not caught up with the leader.
func (s *situation) notFollowing(ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return s.cluster.Follower(id) != nil })
}

// livenessDelay returns how much longer the leader may mistake a stopped broker for a
// running one, or 0.
func (s *situation) livenessDelay() time.Duration {
	return s.cluster.livenessDelay(brokerSessionTimeout(s.machine.Node))
}

// brokerSessionTimeout returns how long the controllers may take to fence a stopped broker.
func brokerSessionTimeout(node *config.Node) time.Duration {
	const kafkaDefault = 9 * time.Second

	if ms, ok := node.Int("broker.session.timeout.ms"); ok {
		return time.Duration(ms) * time.Millisecond
	}
	return kafkaDefault
}
