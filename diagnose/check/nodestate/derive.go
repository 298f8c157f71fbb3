package nodestate

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// inputs are the facts from which a table is derived.
type inputs struct {
	*facts.Cluster
	leader   *quorum.Status // nil if no quorum leader has answered
	metadata *image.Image   // empty if it is unknown

	isSecondLook bool // leader is the answer after a pause
}

// Of returns the states of the nodes of a cluster. It prefers the answers of a second look. If the
// cluster is not running, the states are those at the end of the stored metadata.
func Of(cluster *facts.Cluster) Table {
	f := inputs{Cluster: cluster, metadata: image.New()}
	if query := cluster.LeaderQuery(); query != nil {
		f.leader = query.Status.Value
	}
	switch live := cluster.LiveMetadata; {
	case live.Known():
		f.metadata = live.Value.Image
	case f.leader == nil && cluster.StoredMetadata.Known():
		f.metadata = cluster.StoredMetadata.Value.State.Image
	}

	if look := cluster.SecondLook; look != nil {
		if look.Metadata.Known() {
			f.metadata = look.Metadata.Value.Image
		}
		if look.Quorum.Known() {
			f.leader = look.Quorum.Value
			f.isSecondLook = true
		}
	}
	return f.table()
}

func (f inputs) table() Table {
	voters := f.voters()
	replicas := f.replicas()
	ids := slices.Concat(voters, slices.Collect(maps.Keys(replicas)), slices.Collect(maps.Keys(f.metadata.Brokers)))
	slices.Sort(ids)

	table := Table{Nodes: []Node{}}
	for _, id := range slices.Compact(ids) {
		table.Nodes = append(table.Nodes, f.node(id, slices.Contains(voters, id), replicas[id]))
	}
	table.NoContact = f.noContact(table.Nodes)
	if len(f.answeringBrokers()) > 0 {
		table.SilentListeners = f.silentListeners()
		table.AnsweringListeners = f.answeringListeners()
	}
	table.IsInTransition = slices.ContainsFunc(table.Nodes, f.isInTransition)
	f.markUnusedBrokers(table.Nodes)
	return table
}

// voters returns the IDs of the voters, as far as they are known.
func (f inputs) voters() []int32 {
	if f.leader != nil {
		return f.leader.VoterIDs()
	}
	return f.metadata.VoterIDs(f.StoredMetadata.Value.QuorumState)
}

// replicas returns the quorum leader's entry for each node.
func (f inputs) replicas() map[int32]*quorum.Replica {
	replicas := map[int32]*quorum.Replica{}
	if f.leader == nil {
		return replicas
	}

	// The leader lists an observer for some minutes after it has stopped, and lists a node twice
	// if its disk was replaced. Only the voter's own entry counts toward the majority.
	for i, observer := range f.leader.Observers {
		isFirstOfBroker := f.metadata.Brokers[observer.ID] != nil && replicas[observer.ID] == nil
		if isFirstOfBroker || !observer.HasStopped() {
			replicas[observer.ID] = &f.leader.Observers[i]
		}
	}
	for i, voter := range f.leader.Voters {
		replicas[voter.ID] = &f.leader.Voters[i]
	}
	return replicas
}

// node returns the row of one node. replica is nil if no quorum leader lists the node.
func (f inputs) node(id int32, isVoter bool, replica *quorum.Replica) Node {
	broker := f.metadata.Brokers[id]
	node := Node{ID: id, Roles: []string{}, IsVoter: isVoter, IsNeeded: isVoter || broker != nil}
	if broker != nil {
		node.Roles = append(node.Roles, BrokerRole)
	}
	if isVoter || f.metadata.Controllers[id] != nil {
		node.Roles = append(node.Roles, ControllerRole)
	}
	if replica != nil && replica.LogEndOffset >= 0 {
		node.Lag = &replica.Lag
	}

	contact := f.Contact(id)
	if f.SecondLook != nil && slices.Contains(f.SecondLook.StoppedBrokers, id) {
		contact = facts.Contact{} // its answer is outdated
	}

	// A new leader does not list an observer until its first fetch, but current metadata proves
	// that the observer has fetched.
	isCurrentObserver := f.leader != nil && !isVoter && contact.Progress == facts.Applying
	node.Fetches = f.fetches(replica) || isCurrentObserver

	node.IsLocallyDown = f.isLocallyDown(id)

	// A leader that lists no observer at all may have just been elected, so the absence of an
	// unfenced broker proves nothing. Unless it answers, its state is then Unknown: the only evidence is
	// a heartbeat within broker.session.timeout.ms.
	isUnlistedByNewLeader := replica == nil && f.leader != nil && len(f.leader.Observers) == 0 &&
		broker != nil && !broker.Fenced && !node.Fetches

	route, isUnreachable := f.failedRoute(id)
	node.State = decide(signs{
		broker:        broker,
		isStored:      f.LeaderQuery() == nil && !f.LiveMetadata.Known(),
		hasQuorum:     f.leader != nil && !isUnlistedByNewLeader,
		fetches:       node.Fetches,
		isBehind:      f.fetches(replica) && !replica.IsCaughtUp(),
		hasOtherDisk:  isVoter && f.leader != nil && !node.Fetches && !f.leader.IsSilent(id) && !f.hasJustStopped(id),
		answers:       contact.HasAnswered(),
		progress:      contact.Progress,
		isUnreachable: isUnreachable,
		isLocallyDown: node.IsLocallyDown,
	})

	// A port-forward accepts connections for a node that is stopped.
	node.IsSilent = contact.Failure != nil && contact.Failure.IsSilent && !contact.IsForwarded
	node.WasShutDown = broker != nil && broker.InControlledShutdown
	node.RunsWithoutServing = (node.State == Starting || node.State == Fenced) && node.Fetches && !contact.HasAnswered()

	switch {
	case node.State == Unreachable:
		node.Address = route.address
		node.SharesAddress = route.isShared
		node.FailedHandshake = route.failedHandshake
		node.Evidence = route.evidence
	case (node.State == Down || node.State == Fenced && node.Fetches) && contact.Failure != nil:
		node.Evidence = []string{contact.Failure.Message}
	case contact.Progress == facts.NotApplying:
		node.Evidence = []string{fmt.Sprintf(
			"the metadata of broker %d did not advance from offset %d, while the cluster is at offset %d or later",
			id, contact.AppliedOffset, f.metadata.Provenance.Offset)}
	}
	return node
}

// signs are the observations about one node.
type signs struct {
	broker   *image.Broker // nil unless the node is a registered broker
	isStored bool          // no cluster was queried, so the state is that at the end of a stored log

	// The next three fields are the view of the quorum leader, and are false unless hasQuorum is true.
	hasQuorum    bool
	fetches      bool
	isBehind     bool
	hasOtherDisk bool // the voter does not fetch, but an observer with its node ID does

	// These fields are what this machine has seen. They are zero if it has not contacted the node.
	answers       bool
	progress      facts.Progress
	isUnreachable bool // an advertised address fails, although it works for other brokers
	isLocallyDown bool // the node is on this machine, and none of its listeners is open
}

// decide returns the state of a node.
func decide(s signs) State {
	isFenced := s.broker != nil && s.broker.Fenced
	isShuttingDown := s.broker != nil && s.broker.InControlledShutdown
	hasStopped := s.hasQuorum && !s.fetches

	switch {
	case s.hasOtherDisk:
		return ReplacedDisk
	case hasStopped && s.answers:
		return CutOff
	case hasStopped, !s.hasQuorum && s.isLocallyDown:
		return Down

	// Only a broker that misses its heartbeats is fenced while it serves clients.
	case isFenced && !s.hasQuorum && s.progress == facts.NotApplying:
		return CutOff
	// The flag stays set after the fencing that ends a controlled shutdown, until a new process
	// registers. A fenced broker that only fetches may be such a process, whose registration fails.
	case isShuttingDown && (!isFenced || s.fetches && s.answers):
		return ShuttingDown
	// A broker opens its listeners only after it has recovered its logs and was unfenced. A broker
	// that hangs or cannot register does not answer either, so only a new registration proves a start.
	case isFenced && s.fetches && !s.answers && s.broker.IsNew:
		return Starting
	case isFenced:
		return Fenced

	case s.isBehind:
		return Lagging
	case s.progress == facts.NotApplying:
		return Stalled
	case s.isUnreachable:
		return Unreachable
	case s.hasQuorum:
		return Up
	// Without a leader, no controller fences a broker that has stopped, so the metadata alone describes
	// only the past.
	case s.broker != nil && (s.answers || s.isStored):
		return Up
	default:
		return Unknown
	}
}

func (f inputs) isInTransition(node Node) bool {
	switch node.State {
	case Down:
		return node.IsBroker() && !f.metadata.Brokers[node.ID].Fenced
	case Starting, ShuttingDown, Lagging, Unreachable, CutOff:
		return node.IsBroker()
	case Fenced:
		return node.RunsWithoutServing
	default:
		return false
	}
}

// fetches reports whether the quorum leader hears from a replica, which may be nil.
func (f inputs) fetches(replica *quorum.Replica) bool {
	if replica == nil || replica.HasStopped() || f.hasJustStopped(replica.ID) {
		return false
	}

	// A node that stopped just before the first look has been silent for the whole pause.
	return !f.isSecondLook || replica.FetchedAgo < facts.SettlingTime.Milliseconds()
}

// hasJustStopped reports whether a voter stopped fetching after the answer in f.leader, in which its
// last fetch is still recent.
func (f inputs) hasJustStopped(id int32) bool {
	query := f.LeaderQuery()
	if query == nil || f.leader != query.Status.Value || !slices.Contains(query.Progress.SilentVoters, id) {
		return false
	}
	voter := f.leader.Voter(id)
	return voter != nil && !voter.HasStopped()
}

func (f inputs) isLocallyDown(id int32) bool {
	isDown := func(n *facts.Node) bool { return n.Settings().NodeID == id && n.IsDown() }
	return slices.ContainsFunc(f.localNodes(), isDown)
}

// localNodes returns the nodes whose files were passed. The view of a local broker is a cluster
// without nodes, and shares its query with the cluster that has the files.
func (f inputs) localNodes() []*facts.Node {
	isShared := func(query *facts.QuorumQuery) bool {
		return query.IsViaLocalBroker && slices.ContainsFunc(f.Quorums, func(own *facts.QuorumQuery) bool {
			return own.IsViaLocalBroker && own.Address == query.Address
		})
	}
	for _, other := range f.Premises.OtherClusters {
		if f.BrokerView != nil && slices.ContainsFunc(other.Quorums, isShared) {
			return other.Nodes
		}
	}
	return f.Nodes
}

// markUnusedBrokers clears IsNeeded for the stopped brokers that have no replicas. They stay
// registered until an operator unregisters them.
func (f inputs) markUnusedBrokers(nodes []Node) {
	hasLiveBroker := slices.ContainsFunc(nodes, func(n Node) bool { return n.IsBroker() && !n.HasStopped() })
	mayHideReplicas := len(f.BrokerView.Doubts()) > 0
	if !hasLiveBroker || mayHideReplicas {
		return
	}

	for i, node := range nodes {
		// Until the broker is fenced, the controller can still assign replicas to it.
		isFenced := node.IsBroker() && f.metadata.Brokers[node.ID].Fenced
		if isFenced && node.HasStopped() && !node.IsVoter && !f.metadata.Topics.HasReplicaOn(node.ID) {
			nodes[i].IsNeeded = false
		}
	}
}
