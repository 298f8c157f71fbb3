package recovery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// Node is a node of the cluster and its part in the recovery.
type Node struct {
	ID int32 `json:"nodeId"`
	// Roles has "broker", "controller" or both.
	Roles []string `json:"roles"`
	// Dead is true if all disks of the node are permanently lost.
	Dead bool `json:"dead"`
	// PartlyLost is true if the node is in --dead, but the plan has seen some of its disks.
	PartlyLost bool `json:"partlyLost,omitzero"`
	// DeadDirectories are the IDs of the broker's log directories that are in --dead.
	DeadDirectories []string `json:"deadDirectoryIds,omitempty"`
	// FormerDirectories are the IDs that the metadata has for the directories of a dead node.
	FormerDirectories []string `json:"formerDirectoryIds,omitempty"`
	// Decommissioned is true for a fenced broker without replicas. It is still registered
	// because Kafka never removes a registration by itself.
	Decommissioned bool `json:"decommissioned,omitzero"`
	// Running is true if a process holds the lock of the node's log directory.
	Running bool `json:"running"`
	// Unseen are the IDs of the log directories that were not passed, although others of the
	// same broker were. They may be lost.
	Unseen []string `json:"unseenDirectories"`
	// Task describes what happens to the node, in words.
	Task string `json:"task"`
	// FoundAt are the ssh:// arguments at which the plan found the node or its replacement.
	FoundAt []string `json:"foundAt,omitempty"`
}

// hasLostDisks reports whether --dead lists the node or any of its log directories.
func (n *Node) hasLostDisks() bool {
	return n.Dead || n.PartlyLost || len(n.DeadDirectories) > 0
}

// listNodes returns all nodes of the recovered cluster, sorted by ID. assigned are the
// brokers to which a partition is assigned.
func listNodes(e *evidence, seedNode int32, assigned []int32, comparisons []replicadiff.Comparison) []Node {
	registered := sliceutil.SortedKeys(e.state.Brokers)
	configured := sliceutil.SortedKeys(e.opts.Configs)
	ids := union([]int32{seedNode}, e.logs.Voters, registered, configured, assigned)

	var nodes []Node
	for _, id := range ids {
		registration := e.state.Brokers[id]
		isFenced := registration != nil && registration.Fenced
		node := Node{
			ID:             id,
			Roles:          rolesOf(e, id, seedNode, assigned),
			Dead:           slices.Contains(e.opts.Dead, id) && !hasSurvivingDirectory(e, id),
			Running:        hasLogInUse(e, id),
			Unseen:         unseenDirectories(e, id, comparisons),
			FoundAt:        slices.Sorted(slices.Values(e.opts.FoundAt[id])),
			Decommissioned: isFenced && !slices.Contains(assigned, id),
		}
		node.PartlyLost = slices.Contains(e.opts.Dead, id) && !node.Dead
		if node.Dead {
			node.FormerDirectories = directoryIDs(e.state, id)
		}
		for _, dir := range e.opts.DeadDirectories {
			if registration != nil && slices.Contains(registration.Directories, dir) {
				node.DeadDirectories = append(node.DeadDirectories, dir.String())
			}
		}
		node.Task = describeTask(e, &node, seedNode)
		nodes = append(nodes, node)
	}
	return nodes
}

// hasLogInUse reports whether a process uses a metadata log of the given node.
func hasLogInUse(e *evidence, nodeID int32) bool {
	return slices.ContainsFunc(e.logs.Ranked, func(log *copies.Copy) bool {
		return log.NodeID == nodeID && log.InUse != ""
	})
}

// isAheadOfSource reports whether a metadata log of the given node has records that are not
// in the log from which the recovery starts.
func isAheadOfSource(e *evidence, nodeID int32) bool {
	for _, log := range e.logs.Ranked {
		if log.NodeID != nodeID || log == e.source || !isUsableLog(log) {
			continue
		}
		if copies.Agree(e.source, log).Until < log.End {
			return true
		}
	}
	return false
}

// isObserverAhead reports whether a surviving observer has metadata records that the recovered log
// lacks. Such a node cannot follow the new leader without a restart.
func isObserverAhead(e *evidence, node *Node) bool {
	if e.isVoter(node.ID) {
		return false
	}
	if node.Dead {
		return false // it returns with an empty disk
	}
	return isAheadOfSource(e, node.ID)
}

// describeTask returns the text of the ACTION column for node in the plan.
func describeTask(e *evidence, node *Node, seedNode int32) string {
	isStoppedBroker := slices.ContainsFunc(e.opts.Inventories, func(inventory reconcile.Inventory) bool {
		return inventory.BrokerID == node.ID && !inventory.Running
	})

	switch {
	case node.Dead:
		return "is formatted and receives the recovered log"
	case node.ID == seedNode || e.isVoter(node.ID):
		return "receives the recovered metadata log"
	case isObserverAhead(e, node):
		return "has newer metadata, which the recovered log replaces"
	case node.Decommissioned:
		return "is fenced and has no replicas, so the recovery does not need it"
	case isStoppedBroker:
		return "keeps its data and receives the recovered log"
	default:
		return "keeps running, or receives the log if it is stopped"
	}
}

// rolesOf returns a node's roles. Its configuration takes precedence over the metadata, because
// an unfinished earlier recovery may have removed the node from the voters.
func rolesOf(e *evidence, id, seedNode int32, assigned []int32) []string {
	if configured := e.opts.Configs[id].Roles.Names(); len(configured) > 0 {
		return configured
	}

	isBroker := e.state.Brokers[id] != nil || hasInventory(e.opts.Inventories, id) || slices.Contains(assigned, id)
	isController := e.isVoter(id) || id == seedNode || e.state.Controllers[id] != nil

	switch {
	case isBroker && isController:
		return []string{RoleBroker, RoleController}
	case isBroker:
		return []string{RoleBroker}
	default:
		return []string{RoleController}
	}
}

// hasSurvivingDirectory reports whether the operator passed a log directory that a broker used
// before the disaster. A node in --dead that has one has lost only its other disks.
func hasSurvivingDirectory(e *evidence, brokerID int32) bool {
	return slices.ContainsFunc(directoriesOf(e.opts.Inventories), func(dir *facts.Directory) bool {
		meta := dir.Meta.Value
		if *meta.NodeID != brokerID {
			return false
		}
		if meta.DirectoryID != nil {
			owner, isRegistered := ownerOfDirectory(e.state, *meta.DirectoryID)
			if isRegistered && owner == brokerID {
				return true
			}
		}
		return dir.Contents.Value.Summary().Count > 0
	})
}

// unseenDirectories returns the IDs of the log directories that a surviving broker has
// registered, but that were neither examined nor reported as lost. The result is empty, and
// not nil, if none of the broker's directories was examined.
func unseenDirectories(e *evidence, brokerID int32, comparisons []replicadiff.Comparison) []string {
	seen := map[string]bool{}
	for _, comparison := range comparisons {
		if comparison.NodeID == brokerID && comparison.DirectoryID != "" {
			seen[comparison.DirectoryID] = true
		}
	}

	unseen := []string{}
	registration := e.state.Brokers[brokerID]
	if registration == nil || !hasInventory(e.opts.Inventories, brokerID) || slices.Contains(e.opts.Dead, brokerID) {
		return unseen
	}
	for _, dir := range registration.Directories {
		if !seen[dir.String()] && !slices.Contains(e.opts.DeadDirectories, dir) {
			unseen = append(unseen, dir.String())
		}
	}
	return unseen
}

// checkNoNewDisks refuses a replacement disk that was passed as if it had survived. The broker
// would remain in the ISRs of the lost disk's partitions, and could lead them with empty logs.
func checkNoNewDisks(e *evidence, comparisons []replicadiff.Comparison) error {
	for _, comparison := range comparisons {
		id, err := clusterid.Parse(comparison.DirectoryID)
		if err != nil {
			continue // a directory without an ID cannot be compared with the registration
		}
		_, isRegistered := ownerOfDirectory(e.state, id)
		isNew := comparison.Partitions == 0 && !isRegistered
		unseen := unseenDirectories(e, comparison.NodeID, comparisons)
		if !isNew || len(unseen) == 0 {
			continue
		}

		dead := slices.Concat(text.Strings(e.opts.Dead), text.Strings(e.opts.DeadDirectories), unseen)
		hint := fmt.Sprintf("if log directory %s of broker %d is permanently lost, use --dead %s; "+
			"otherwise also pass that directory",
			strings.Join(unseen, ","), comparison.NodeID, strings.Join(dead, ","))
		return conflictError(hint, "directory %s is a new disk: it contains no replicas, and broker %d has "+
			"not registered it",
			comparison.Directory, comparison.NodeID)
	}
	return nil
}
