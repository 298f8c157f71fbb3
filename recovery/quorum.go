package recovery

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// newQuorum describes how the quorum is formed again.
type newQuorum struct {
	mode Mode
	// seedNode receives the seed (the recovered metadata log) and becomes the leader.
	seedNode int32
	// seedNodeLog is the old metadata log of seedNode, or nil if it was not passed.
	seedNodeLog *copies.Copy
}

// decideQuorum chooses the kind of recovery and the seed node. It returns an error if the
// cluster must not be recovered, or if the arguments do not fit it.
func decideQuorum(e *evidence) (newQuorum, error) {
	if err := checkDeadIDs(e); err != nil {
		return newQuorum{}, err
	}
	if err := checkLostNodesDeclared(e); err != nil {
		return newQuorum{}, err
	}
	mode, err := decideMode(e.logs, e.state.KRaftVersion, &e.opts)
	if err != nil {
		return newQuorum{}, err
	}
	seedNode, err := chooseSeedNode(e.logs, e.source, e.opts.Node)
	if err != nil {
		return newQuorum{}, err
	}
	if mode == Endpoints && !e.isVoter(seedNode) {
		return newQuorum{}, usageError("remove --as-node",
			"invalid value %d for --as-node: node %d is not a voter", seedNode, seedNode)
	}

	quorum := newQuorum{mode: mode, seedNode: seedNode, seedNodeLog: findLogOfNode(e, seedNode)}
	if err := checkEndpoints(e.opts.Endpoints, quorum, e.logs.Voters); err != nil {
		return newQuorum{}, err
	}
	return quorum, nil
}

// findLogOfNode returns the metadata log of a node, or nil if none was passed. If the node
// has several, it prefers the source log, and then the best-ranked log.
func findLogOfNode(e *evidence, nodeID int32) *copies.Copy {
	if e.source.NodeID == nodeID {
		return e.source
	}
	for _, log := range e.logs.Ranked {
		if log.NodeID == nodeID {
			return log
		}
	}
	return nil
}

// describeQuorum returns the value of [Plan.Quorum].
func describeQuorum(logs *copies.Assessment, state *image.Image) Quorum {
	return Quorum{
		KRaftVersion:    state.KRaftVersion,
		MetadataVersion: state.MetadataVersionName(),
		Voters:          logs.Voters,
		Dead:            logs.Dead,
		Surviving:       logs.Surviving,
		Majority:        logs.Majority,
	}
}

// checkDeadIDs refuses an ID in --dead that the cluster does not have, because it is
// likely a typo.
func checkDeadIDs(e *evidence) error {
	brokers := knownBrokers(e.state)
	for _, id := range e.opts.Dead {
		_, isConfigured := e.opts.Configs[id]
		if !isConfigured && !e.isVoter(id) && !slices.Contains(brokers, id) {
			return usageError("pass only the IDs of controllers and brokers of this cluster to --dead",
				"node %d in --dead is not a voter or a known broker (voters %s, brokers %s)",
				id, text.IDList(e.logs.Voters), text.IDList(brokers))
		}
	}

	for _, dir := range e.opts.DeadDirectories {
		if _, isRegistered := ownerOfDirectory(e.state, dir); !isRegistered {
			return usageError("remove that ID from --dead and pass the surviving log directories; "+
				"the recovery plan then lists the IDs of the missing directories",
				"directory ID %s in --dead does not belong to any registered broker", dir)
		}
	}
	return nil
}

// ownerOfDirectory returns the broker that has registered a log directory, if any.
func ownerOfDirectory(state *image.Image, dir clusterid.ID) (brokerID int32, isRegistered bool) {
	for id, broker := range state.Brokers {
		if slices.Contains(broker.Directories, dir) {
			return id, true
		}
	}
	return 0, false
}

// decideMode returns the kind of recovery, or an error if the surviving voters and the
// options do not allow one.
func decideMode(logs *copies.Assessment, kraftVersion int16, opts *Options) (Mode, error) {
	if len(logs.Voters) == 0 {
		return "", usageError(
			"pass the log directory of a controller; a broker's metadata log does not always list the voters",
			"cannot determine the quorum voters from the given metadata logs")
	}

	isStatic := kraftVersion == 0
	majoritySurvives := len(logs.Surviving) >= logs.Majority
	changesAddresses := !isStatic && len(opts.Endpoints) > 0

	var mode Mode
	switch {
	case majoritySurvives && !changesAddresses:
		return "", adviseAgainstRestore(refuseSurvivingMajority(logs, isStatic, opts), logs)
	case isStatic:
		mode = Static
	case majoritySurvives:
		mode = Endpoints
	default:
		// The remaining voters cannot commit a change of the voter set, so the seed replaces it.
		mode = Standalone
	}

	if err := checkSurvivorLogsGiven(logs); err != nil {
		return "", err
	}
	return mode, nil
}

// checkSurvivorLogsGiven refuses to plan without the log of a surviving voter. That log is
// available, and it may be the most recent one.
func checkSurvivorLogsGiven(logs *copies.Assessment) error {
	for _, id := range logs.Surviving {
		if logs.HasCopyOf(id) {
			continue
		}
		hint := fmt.Sprintf("also pass the log directory of voter %d, or use --dead %s if its disk is permanently lost",
			id, joinIDs(union(logs.Dead, []int32{id})))
		return conflictError(hint,
			"missing the metadata log of surviving voter %d, which may be more recent than the given logs", id)
	}
	return nil
}

// chooseSeedNode returns requested unless it is negative. Otherwise, it returns the owner of the
// source log if that is a surviving voter, or else the surviving voter with the most recent log.
// If no voter survives, it returns a voter whose backup was passed.
func chooseSeedNode(logs *copies.Assessment, source *copies.Copy, requested int32) (int32, error) {
	if requested >= 0 {
		return requested, nil
	}

	candidates := append([]*copies.Copy{source}, logs.Ranked...)
	for _, log := range candidates {
		if slices.Contains(logs.Surviving, log.NodeID) {
			return log.NodeID, nil
		}
	}
	for _, log := range candidates {
		if log.Backup && slices.Contains(logs.Voters, log.NodeID) {
			return log.NodeID, nil
		}
	}
	return 0, conflictError("pass --as-node ID to choose the node; a new machine can reuse the ID of a dead voter",
		"cannot choose a node for the recovered metadata log because no voter survived")
}
