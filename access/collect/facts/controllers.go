package facts

import "slices"

// ReportedClusterID is the cluster ID according to one controller.
type ReportedClusterID struct {
	Server    string `json:"server"` // HOST:PORT, which several controllers can share
	ClusterID string `json:"clusterId"`
}

// HasAllControllers reports whether the nodes include every controller that their
// configurations refer to. It is false if there is no controller among them.
func (c *Cluster) HasAllControllers() bool {
	localIDs := c.ControllerIDs()
	for _, node := range c.Nodes {
		settings := node.Settings()

		// Without the configuration file, the other voters cannot be queried, so those of a
		// dynamic quorum are taken from the disk.
		if !node.Config.Known() && len(settings.Voters) == 0 {
			if voters, _ := node.lastVoters(); !ContainsAll(localIDs, voters) {
				return false
			}
		}

		// Bootstrap servers have no IDs, so only their number can be compared.
		hasUnknownServers := len(settings.Voters) == 0 && len(settings.BootstrapServers) > len(localIDs)
		if hasUnknownServers || !ContainsAll(localIDs, settings.VoterIDs()) {
			return false
		}
	}
	return len(localIDs) > 0
}

// ControllerIDs returns the set of the IDs of the nodes that are controllers, except those
// whose files were read while they were running.
func (c *Cluster) ControllerIDs() map[int32]bool {
	ids := map[int32]bool{}
	for _, node := range c.Nodes {
		if node.Settings().IsController() && !node.Running {
			ids[node.Settings().NodeID] = true
		}
	}
	return ids
}

// ContainsAll reports whether set has each of ids.
func ContainsAll(set map[int32]bool, ids []int32) bool {
	return !slices.ContainsFunc(ids, func(id int32) bool { return !set[id] })
}
