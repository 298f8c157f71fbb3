package recovery

import (
	"cmp"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Reason identifies why a [Task] comes next. [Plan.Turn] turns it into sentences.
type Reason string

// The reasons to refuse a node.
const (
	NewerMetadataLog Reason = "newer-metadata-log"
	LongerReplica    Reason = "longer-replica"
	ShorterReplica   Reason = "shorter-replica"
	UnknownPartition Reason = "unknown-partition"

	PlanSuperseded          Reason = "plan-superseded"
	NotInPlan               Reason = "not-in-plan"
	OtherRecoveryUnfinished Reason = "other-recovery-unfinished"
	DiskNotMounted          Reason = "disk-not-mounted"
	WrongDirectoryID        Reason = "wrong-directory-id"
	DiskRolledBack          Reason = "disk-rolled-back"
)

// The reasons that apply before a node has joined the recovered cluster.
const (
	SeedNotInstalled       Reason = "recovered-log-not-installed"
	StaleMetadataLog       Reason = "stale-metadata-log"
	AbandonedMetadataLog   Reason = "abandoned-metadata-log"
	UncleanElectionEnabled Reason = "unclean-election-enabled"
	NoQuorumLeader         Reason = "no-quorum-leader"
	OtherVotersFirst       Reason = "other-voters-first"
	OtherBrokersFirst      Reason = "other-brokers-first"
	WouldErasePartitions   Reason = "would-erase-partitions"
	LeaderJustElected      Reason = "leader-just-elected"
	ReadyToStart           Reason = "ready-to-start"
)

// The reasons that apply to a running node.
const (
	ElectingItself      Reason = "electing-itself"
	NeedsVotes          Reason = "needs-votes"
	ElectionPending     Reason = "election-pending"
	BrokerKeepsRunning  Reason = "broker-keeps-running"
	CatchingUp          Reason = "catching-up"
	VotersNotConfigured Reason = "voters-not-configured"
	NotAVoter           Reason = "not-a-voter"
	VoterNotReported    Reason = "voter-not-reported"
	NotRegistered       Reason = "not-registered"
	LoadingLogs         Reason = "loading-logs"
	OtherNodesPending   Reason = "other-nodes-pending"
)

// The reasons that result from verifying the recovered cluster.
const (
	PartitionsOffline  Reason = "partitions-offline"
	ReplicasOutOfSync  Reason = "replicas-out-of-sync"
	OffsetsNotQueried  Reason = "offsets-not-queried"
	OffsetsNeedBroker  Reason = "offsets-need-broker"
	OffsetQueryFailed  Reason = "offset-query-failed"
	OffsetsBelowPlan   Reason = "offsets-below-plan"
	OnlyFollowersLeft  Reason = "only-followers-left"
	RecoveryIsVerified Reason = "verified"
)

// nextStep is the decision about one node. Only the details of its reason are set.
type nextStep struct {
	task   Task
	reason Reason

	nodes         []int32 // the nodes on which the recovery continues, or that must come first
	partitions    []string
	delay         time.Duration
	offsets       offsetCheck
	contradiction *contradiction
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

	// This comes next because it also applies to a broker that is newer than the source
	// log, and therefore not in the plan.
	if found := s.plan.findContradiction(s.machine, s.cluster); found != nil {
		return nextStep{task: refuseNode, reason: found.reason, contradiction: found}, true
	}

	switch {
	case s.node == nil:
		return nextStep{task: refuseNode, reason: NotInPlan}, true
	case s.machine.Disk == Unfinished && !s.isSeedNode():
		return nextStep{task: refuseNode, reason: OtherRecoveryUnfinished}, true
	case s.machine.Bare && s.machine.Node.IsBroker() && !s.node.Dead && s.plan.CopyOf == "":
		// The broker may still be in an ISR, and would then lead with an empty log.
		return nextStep{task: refuseNode, reason: DiskNotMounted}, true
	default:
		return nextStep{}, false
	}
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
	own := s.machine.Node

	// Without a leader, only controllers start, and only to vote for the seed node.
	if s.cluster == nil && (!s.seedIsRunning || !own.IsController()) {
		return nextStep{task: Wait, reason: NoQuorumLeader, nodes: []int32{s.plan.Seed.NodeID}}, true
	}

	if own.IsController() && s.plan.Mode == Static {
		first := s.plan.firstVoters(own.VoterIDs())
		firstHaveJoined := s.cluster != nil && len(s.notFollowing(first)) == 0
		if !slices.Contains(first, own.NodeID) && !firstHaveJoined {
			return nextStep{task: Wait, reason: OtherVotersFirst, nodes: first}, true
		}
	}

	switch {
	case !own.IsBroker():
		return nextStep{}, false
	case s.cluster == nil:
		erased := s.plan.partitionsErasedBy(own.NodeID)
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
	case other.Dead, !s.plan.canLeadPartitions(other.ID):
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
	switch {
	case len(pending.ready) > 0 && (pending.areRequired || !hasRejoined):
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
		if node == s.node || !isVoter && !hasReplicas || s.hasRejoined(node) {
			continue
		}
		pending.areRequired = pending.areRequired || isVoter || s.plan.canLeadPartitions(node.ID)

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
	return !s.machine.Node.IsController() || s.machine.Disk != Before || s.hasRejoined(s.node)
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

// findNode returns the plan's entry for a node, or nil.
func (p *Plan) findNode(id int32) *Node {
	index := slices.IndexFunc(p.Nodes, func(node Node) bool { return node.ID == id })
	if index < 0 {
		return nil
	}
	return &p.Nodes[index]
}

// isBroker is also true for a node that the metadata knows only from its replicas.
func (p *Plan) isBroker(node *Node) bool {
	return slices.Contains(node.Roles, roleBroker) || slices.Contains(p.TopicData.LeadingBrokers, node.ID)
}

// wasVoter reports whether a node was a voter before the disaster. Any other controller had
// been removed on purpose, unless an earlier recovery took its vote away.
func (p *Plan) wasVoter(node *Node) bool {
	wasRecoveredBefore := p.Seed.Epoch > epochStep && len(p.AbandonedEpochs) == 0 || p.chosen().LastEpoch >= epochStep
	isListed := slices.Contains(p.Quorum.Voters, node.ID)
	return slices.Contains(node.Roles, roleController) && (isListed || wasRecoveredBefore)
}

// canLeadPartitions reports whether a broker holds a replica that can become leader.
func (p *Plan) canLeadPartitions(brokerID int32) bool {
	if p.TopicData.RecordLoss != "" {
		return slices.Contains(p.TopicData.LeadingBrokers, brokerID)
	}

	// Plans of earlier builds have only the ISRs, and the replicas that they chose instead.
	for _, partitions := range p.InSync {
		for isr := range partitions.All() {
			if slices.Contains(isr, brokerID) {
				return true
			}
		}
	}
	return slices.ContainsFunc(p.Replicas.Stale, func(stale StalePartition) bool { return stale.Leader == brokerID })
}

// partitionsErasedBy returns the partitions that a lost broker would lead with an empty log.
// Only earlier builds applied a plan that leaves the leader of such a partition undecided.
func (p *Plan) partitionsErasedBy(brokerID int32) []string {
	var partitions []string
	for _, stale := range p.Replicas.Stale {
		if stale.Leader < 0 && slices.Contains(stale.InSync, brokerID) {
			partitions = append(partitions, stale.Partition)
		}
	}
	return partitions
}

// firstVoters returns the voters of a static quorum that start right after the seed node.
// They are one fewer than a majority, so they cannot elect a leader without it, whatever their
// disks contain. Surviving voters are preferred.
func (p *Plan) firstVoters(voters []int32) []int32 {
	rank := func(id int32) int {
		if slices.Contains(p.Quorum.Dead, id) {
			return 1
		}
		return 0
	}

	others := p.withoutSeedNode(voters)
	slices.SortFunc(others, func(a, b int32) int { return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a, b)) })
	return others[:min(len(voters)/2, len(others))]
}

func (p *Plan) withoutSeedNode(ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return id == p.Seed.NodeID })
}
