package recovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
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

	quorum := newQuorum{mode: mode, seedNode: seedNode}
	for _, log := range e.logs.Ranked {
		// If the node has several logs, prefer the source log, and then the best-ranked log.
		isPreferred := quorum.seedNodeLog == nil || log == e.source
		if log.NodeID == seedNode && isPreferred {
			quorum.seedNodeLog = log
		}
	}
	if err := checkEndpoints(e.opts.Endpoints, quorum, e.logs.Voters); err != nil {
		return newQuorum{}, err
	}
	return quorum, nil
}

// describeQuorum returns the value of [Plan.Quorum].
func describeQuorum(logs *copies.Assessment, state *image.Image) Quorum {
	return Quorum{
		KRaftVersion:    state.KRaftVersion,
		MetadataVersion: release.MetadataVersionName(state.Features[image.MetadataVersionFeature]),
		Voters:          logs.Voters,
		Dead:            logs.Dead,
		Surviving:       logs.Surviving,
		Majority:        logs.Majority,
	}
}

// checkDeadIDs refuses an ID in --dead that the cluster does not have, because it is
// likely a typo.
func checkDeadIDs(e *evidence) error {
	for _, id := range e.opts.Dead {
		_, isConfigured := e.opts.Configs[id]
		isRegisteredBroker := e.state.Brokers[id] != nil
		if !isConfigured && !e.isVoter(id) && !isRegisteredBroker {
			return usageError("pass only the IDs of controllers and brokers of this cluster to --dead",
				"node %d in --dead is not a voter or a registered broker (voters %s, brokers %s)",
				id, text.IDList(e.logs.Voters), text.IDList(sliceutil.SortedKeys(e.state.Brokers)))
		}
	}

	for _, dir := range e.opts.DeadDirectories {
		if ownerOfDirectory(e.state, dir) < 0 {
			return usageError("remove that ID from --dead and pass the surviving log directories with "+
				"--broker-dir; the recovery plan then lists the IDs of the missing directories",
				"directory ID %s in --dead does not belong to any registered broker", dir)
		}
	}
	return nil
}

// ownerOfDirectory returns the broker that has registered a log directory, or -1.
func ownerOfDirectory(state *image.Image, dir clusterid.ID) int32 {
	for id, broker := range state.Brokers {
		if slices.Contains(broker.Directories, dir) {
			return id
		}
	}
	return -1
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
	if opts.isClone() {
		return decideCloneMode(opts.ClusterID, logs.ClusterID, isStatic)
	}

	majoritySurvives := len(logs.Surviving) >= logs.Majority
	isOnKubernetes := opts.Pods != nil
	changesAddresses := !isStatic && !opts.Standalone && len(opts.Endpoints) > 0

	var mode Mode
	switch {
	case majoritySurvives && !changesAddresses:
		return "", refuseSurvivingMajority(logs, isStatic)
	case isStatic:
		mode = Static
	case opts.Standalone:
		mode = Standalone
	case majoritySurvives:
		mode = Endpoints
	case isOnKubernetes:
		// Pods keep their addresses, so this is the only recovery of a dynamic quorum.
		mode = Standalone
	default:
		return "", conflictError(
			"pass --force-standalone to make one node the only voter; the other controllers can rejoin later",
			"the dynamic quorum (voters %s) has lost its majority with %s dead, so recovery requires "+
				"--force-standalone",
			text.IDList(logs.Voters), text.Nodes("node", logs.Dead))
	}
	return mode, checkSurvivorLogsGiven(logs)
}

// decideCloneMode returns the kind of recovery that creates a separate cluster. A clone does
// not affect the original cluster, so it does not matter which voters survive.
func decideCloneMode(cloneID, originalID string, isStatic bool) (Mode, error) {
	if cloneID == originalID {
		return "", usageError("generate a new cluster ID with 'kraftctl random-uuid'",
			"--cluster-id %s must differ from the ID of the original cluster", cloneID)
	}
	if isStatic {
		return Static, nil
	}
	return Standalone, nil
}

// refuseSurvivingMajority explains what to do instead of a recovery when enough voters survive
// to elect a leader. Starting them is not always safe.
func refuseSurvivingMajority(logs *copies.Assessment, isStatic bool) error {
	survived := fmt.Sprintf("%d of %d voters (%s) survived",
		len(logs.Surviving), len(logs.Voters), text.Nodes("node", logs.Surviving))
	const advice = "keep all nodes stopped and compare their metadata logs with 'kraftctl inspect compare'; then " +
		"select one log with --copy NODE and list all other voters in --dead"

	canStartAny := len(logs.Start) > 0
	switch {
	case logs.Conflict != nil:
		return withDetails(
			conflictError(advice, "%s, but do not start them because their metadata logs have diverged", survived),
			"More than one of the diverged logs may contain committed records.", logs.Conflict.Proofs[0])
	case !canStartAny && len(logs.Hold) == 0:
		return conflictError(advice, "%s. %s", survived, logs.StartAdvice())
	case !canStartAny:
		// The voters in logs.Hold have incomplete logs.
		hint := fmt.Sprintf("run the command again with --dead %s, and pass the log directories of all controllers "+
			"and brokers; kraftctl still reads the logs of nodes in --dead", joinIDs(union(logs.Dead, logs.Hold)))
		return withDetails(
			conflictError(hint, "%s, but do not start them because committed records could be lost", survived),
			"The survivors could elect a leader that lacks committed records, and the followers would then delete "+
				"those records.",
			fmt.Sprintf("The metadata log of node %d is incomplete: %s",
				logs.Hold[0], explainIncompleteLog(logs, logs.Hold[0])))
	}
	return refuseUnneededRecovery(logs, isStatic, survived)
}

// refuseUnneededRecovery tells the operator to start the surviving voters, which is safe.
// survived is the phrase that counts and lists them.
func refuseUnneededRecovery(logs *copies.Assessment, isStatic bool, survived string) error {
	refusal := conflictError("list the permanently lost voters in --dead. If no voter is lost, start all voters "+
		"instead. If only the voters' addresses changed, pass --set-endpoint (dynamic quorum) or update "+
		"controller.quorum.voters on every node (static quorum)",
		"nothing to recover: --dead does not list any of the voters %s", text.IDList(logs.Voters))
	if len(logs.Dead) > 0 {
		replace := "format the new disk with 'kraftctl format --no-initial-controllers', start the node, and run " +
			"'kraftctl quorum join' on it"
		if isStatic {
			replace = "keep the node ID and start the node with an empty, formatted log directory (static quorum)"
		}
		hint := fmt.Sprintf("start %s. Then, to replace %s, %s",
			text.Nodes("node", logs.Start), text.Nodes("node", logs.Dead), replace)
		refusal = conflictError(hint, "recovery is not needed: %s, which is a majority", survived)
		refusal.Details = []string{
			"The surviving voters can elect a leader. They have every committed record, unless a disk was rolled " +
				"back to an older state.",
			"A recovery would create a second quorum and cause a split brain.",
		}
	}

	for _, sentence := range logs.CorruptSnapshotAdvice() {
		refusal.Hint += ". " + strings.TrimSuffix(sentence, ".")
	}
	if len(logs.Hold) > 0 {
		refusal.Hint += fmt.Sprintf(
			". Start %s only after a leader is elected, because of an incomplete metadata log: %s",
			text.Nodes("node", logs.Hold), explainIncompleteLog(logs, logs.Hold[0]))
	}
	return refusal
}

// explainIncompleteLog returns the reason why the log of voter is incomplete.
func explainIncompleteLog(logs *copies.Assessment, voter int32) string {
	for _, log := range logs.Ranked {
		if log.NodeID == voter && !log.IsComplete() {
			return log.Findings[0].MessageWithEvidence()
		}
	}
	return "Kafka will truncate the log at the first corrupt batch on startup"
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
func chooseSeedNode(logs *copies.Assessment, source *copies.Copy, requested int32) (int32, error) {
	if requested >= 0 {
		return requested, nil
	}
	for _, log := range append([]*copies.Copy{source}, logs.Ranked...) {
		if slices.Contains(logs.Surviving, log.NodeID) {
			return log.NodeID, nil
		}
	}
	return 0, conflictError("pass --as-node ID to choose the node; a new machine can reuse the ID of a dead voter",
		"cannot choose a node for the recovered metadata log because no voter survived")
}

// decideVoters returns the voters of the new quorum. directoryID belongs to the seed node.
func decideVoters(e *evidence, quorum newQuorum, directoryID string) ([]Voter, error) {
	ids := []int32{quorum.seedNode}
	if quorum.mode != Standalone && !e.opts.isClone() {
		ids = union(ids, e.logs.Voters)
	}

	var voters []Voter
	for _, id := range ids {
		voter := Voter{ID: id, Endpoints: endpointsOf(e.opts.Endpoints, id)}
		if id == quorum.seedNode {
			voter.DirectoryID = directoryID
		}

		if quorum.mode == Endpoints {
			old := e.state.Voters[id]
			if old == nil {
				return nil, conflictError("treat voters with corrupt disks as dead: pass --dead IDS --force-standalone",
					"the valid part of the metadata log in %s does not list voter %d, but other metadata logs do",
					e.source.Name, id)
			}
			voter.DirectoryID = old.Directory.String()
		}

		// The addresses in the log of a clone belong to the original cluster.
		canReuseAddresses := quorum.mode != Static && !e.opts.isClone()
		if len(voter.Endpoints) == 0 && canReuseAddresses {
			voter.Endpoints = recordedEndpoints(e.state, id)
		}
		if err := checkVoter(voter, quorum.mode); err != nil {
			return nil, err
		}
		voters = append(voters, voter)
	}
	return voters, nil
}

// checkVoter refuses a voter that cannot be written to the voter set of a dynamic quorum.
func checkVoter(voter Voter, mode Mode) error {
	isInvalid := func(endpoint Endpoint) bool {
		const placeholder = "" // returned in place of an invalid address
		return config.AddressOrPlaceholder(endpoint.Address(), placeholder) == placeholder
	}
	flag := fmt.Sprintf("--set-endpoint %d=CONTROLLER://host:port", voter.ID)

	switch {
	case mode != Static && slices.ContainsFunc(voter.Endpoints, isInvalid):
		return usageError("pass the correct address with "+flag,
			"the metadata log contains an invalid listener address for node %d: %q",
			voter.ID, voter.Endpoints[0].Address())
	case mode == Standalone && voter.DirectoryID == "":
		return conflictError("start the node once with Kafka 3.7 or later, which adds a directory ID to "+
			"meta.properties",
			"node %d cannot become a voter because it has no directory ID", voter.ID)
	case mode == Standalone && len(voter.Endpoints) == 0:
		return usageError("pass the address with "+flag,
			"the controller address of the new voter (node %d) is unknown", voter.ID)
	}
	return nil
}
