package recovery

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Restoring a backup is a recovery whose source log is that backup. This file has the few
// differences: a backup may lack the cluster ID, and it does not show which nodes are lost or
// still running.

// resolveClusterID returns the ID of the cluster that logs belong to, or "" if the ID is unknown.
//
// A backup that was taken over the network lacks the ID if the controller did not report it. The
// ID then comes from --cluster-id or from a broker's disk.
func resolveClusterID(logs *copies.Assessment, opts Options) (string, error) {
	isRestore := hasBackup(logs) || len(opts.Dead) > 0
	dirs := directoriesOf(opts.Inventories)

	switch {
	case identity.ClustersDiffer(logs.ClusterID, opts.ClusterID):
		return "", usageError("correct or remove --cluster-id",
			"the metadata log belongs to cluster %s, but --cluster-id is %s", logs.ClusterID, opts.ClusterID)
	case logs.ClusterID != "":
		return logs.ClusterID, nil
	case opts.ClusterID != "" && !isRestore:
		return "", usageError("pass log directories that include meta.properties",
			"--cluster-id requires a backup or --dead")
	case opts.ClusterID != "":
		return opts.ClusterID, nil
	case len(dirs) > 0:
		return dirs[0].Meta.Value.ClusterID, nil // checkInventories compares the other directories
	}
	return "", nil
}

// hasBackup reports whether any of the logs is a backup.
func hasBackup(logs *copies.Assessment) bool {
	return slices.ContainsFunc(logs.Ranked, func(log *copies.Copy) bool { return log.Backup })
}

// isSavedBackup reports whether log is a backup, and not the log of a node that is running now.
func isSavedBackup(log *copies.Copy) bool {
	return log.Backup && log.InUse == ""
}

// checkLostNodesDeclared refuses to restore a backup until the operator has stated which nodes
// are lost. Only the operator can tell a lost controller from a stopped one.
func checkLostNodesDeclared(e *evidence) error {
	opts := &e.opts
	if len(opts.Dead) > 0 {
		return nil
	}
	if len(opts.Endpoints) > 0 {
		return nil // the operator has stated where the voters are now
	}
	isOnlyBackup := len(e.logs.Ranked) == 1 && isSavedBackup(e.source)
	if !isOnlyBackup {
		return nil
	}
	if len(e.logs.Voters) == 0 {
		return nil // the error would have no voters to list
	}

	brokers := knownBrokers(e.state)
	nodes := text.Nodes("controller", e.logs.Voters)
	if len(brokers) > 0 {
		nodes += ", and " + text.Nodes("broker", brokers)
	}
	hint := "pass the log directories of all nodes that still have their disks, and list the other nodes in --dead. " +
		"If no disk survives, add --dead " + joinIDs(union(e.logs.Voters, brokers))
	return withDetails(
		conflictError(hint, "cannot restore %s because --dead does not list the lost nodes", e.source.Name),
		fmt.Sprintf("The backup lists %s.", nodes), keepSurvivingMajority)
}

// keepSurvivingMajority is the advice for an operator who has a backup but does not need it.
const keepSurvivingMajority = "If a majority of the controllers have their disks, do not restore a backup. " +
	"Start those controllers, and replace the lost disks as described in 'kraftctl help lost-controller-disk' " +
	"for a controller and in 'kraftctl help lost-disk' for a broker."

// adviseAgainstRestore adds [keepSurvivingMajority] to a refusal if the operator has passed a backup.
func adviseAgainstRestore(refusal error, logs *copies.Assessment) error {
	explained, isExplained := errors.AsType[*fault.Error](refusal)
	if !isExplained || !slices.ContainsFunc(logs.Ranked, isSavedBackup) {
		return refusal
	}
	return withDetails(explained, keepSurvivingMajority)
}

// knownBrokers returns the sorted IDs of the brokers that are registered or have a replica. An
// unregistered broker keeps its replicas until they are reassigned.
func knownBrokers(state *image.Image) []int32 {
	isKnown := map[int32]bool{}
	for id := range state.Brokers {
		isKnown[id] = true
	}
	for _, partition := range state.Topics.All() {
		for _, id := range partition.Replicas {
			isKnown[id] = true
		}
	}
	return sliceutil.SortedKeys(isKnown)
}

// restoreWarnings returns the warnings for a plan whose source log is a backup.
func restoreWarnings(e *evidence) Sentences {
	var warnings Sentences
	if isSavedBackup(e.source) && len(e.opts.Inventories) == 0 {
		// With the brokers' disks, findEarlierRecoveries would detect an earlier use of the backup.
		warnings.Addf("Take a new backup as soon as the cluster is running. If you restore this backup again, " +
			"the cluster can reuse producer IDs and leader epochs.")
	}
	return warnings
}

// OriginalQuorum is what a plan that restores a backup knows about the quorum that was backed up.
type OriginalQuorum struct {
	// Addresses are the sorted HOST:PORT addresses of the controllers. There are none before
	// metadata.version 3.7, in which controllers began to register (KIP-919).
	Addresses []string

	clusterID string
}

// OriginalQuorum returns the quorum that must be down before the plan is applied. The result is
// nil unless the plan restores a backup. In other plans, the locks of the log directories show
// whether the controllers are running. It is also nil for a plan that was read from a file.
func (p *Plan) OriginalQuorum() *OriginalQuorum {
	return p.originalQuorum
}

// findOriginalQuorum returns the value of [Plan.OriginalQuorum].
func findOriginalQuorum(e *evidence, plan *Plan) *OriginalQuorum {
	// A plan for pods or for running controllers has its own steps to stop them.
	hasStopSteps := e.opts.Pods != nil || len(plan.ControllerLogsInUse()) > 0
	if !isSavedBackup(e.source) || hasStopSteps {
		return nil
	}
	return &OriginalQuorum{Addresses: plan.ControllerAddresses, clusterID: plan.ClusterID}
}

// controllerAddresses returns the sorted addresses with which the controllers have registered.
func controllerAddresses(state *image.Image) []string {
	var addresses []string
	for _, controller := range state.Controllers {
		for _, endpoint := range controller.Endpoints {
			// A listener without a host binds every interface and has no address to connect to.
			address := endpoint.Address()
			if endpoint.Host != "" && endpoint.Port != 0 && text.AddressOrPlaceholder(address, "") == address {
				addresses = append(addresses, address)
			}
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// CheckIsNot returns a conflict if running, which answered at one of the addresses, is the original
// quorum. The recovered log ends in a higher Raft epoch than that quorum's log, so it would win the
// next election, and the other voters would truncate their newer records.
func (q *OriginalQuorum) CheckIsNot(running *quorum.Status) error {
	// A quorum that does not report its cluster ID is assumed to be the original one.
	isOtherCluster := running.ClusterID != "" && !identity.SameCluster(running.ClusterID, q.clusterID)
	if isOtherCluster {
		return nil
	}

	return conflictError("to replace the disk of one controller, follow 'kraftctl help lost-controller-disk'. "+
		"To start a recovery again, stop every controller first",
		"cannot restore a backup while the quorum is running (leader: controller %d at %s); nothing was written",
		running.LeaderID, running.Answered)
}
