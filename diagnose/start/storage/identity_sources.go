// This file gathers what each source states about a node's IDs. The checks in identity.go
// turn the disagreements into findings.

package storage

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// storedClaims returns an ID according to each log directory for which idOf returns true.
func storedClaims[T comparable](n *facts.Node, idOf func(facts.Meta) (T, bool)) identity.Claims[T] {
	var all identity.Claims[T]
	for _, dir := range n.Directories {
		if id, isSet := idOf(dir.Meta.Value); isSet {
			stored := identity.Claim[T]{Value: id, Origin: dir.Path}
			if dir.HasData {
				stored.Authority = identity.UsedDisk
			}
			all = append(all, stored)
		}
	}
	return all
}

func storedNodeIDs(n *facts.Node) identity.Claims[int32] {
	return storedClaims(n, func(meta facts.Meta) (int32, bool) {
		if meta.NodeID == nil {
			return 0, false
		}
		return *meta.NodeID, true
	})
}

func storedClusterIDs(n *facts.Node) identity.Claims[string] {
	return storedClaims(n, func(meta facts.Meta) (string, bool) { return meta.ClusterID, meta.HasClusterID() })
}

// reportedClusterIDs returns the cluster ID according to the running controllers of a node.
func reportedClusterIDs(p *check.Pass, n *check.Node) identity.Claims[string] {
	var all identity.Claims[string]
	add := func(id, server string) {
		all = append(all, identity.Claim[string]{
			Value:     id,
			Origin:    "controller " + server,
			Authority: identity.RunningController,
		})
	}

	if leader := p.Cluster.LeaderQuery(); leader != nil && leader.Status.Value.ClusterID != "" {
		add(leader.Status.Value.ClusterID, leader.Status.Value.Answered)
	}
	for _, reported := range p.Cluster.ReportedClusterIDs.Value {
		// Of several nodes, only one has provided the addresses for the query.
		if len(p.AllNodes) == 1 || slices.Contains(controllerServers(n), reported.Server) {
			add(reported.ClusterID, reported.Server)
		}
	}
	return all
}

// peerClusterIDs returns the cluster IDs of the nodes that share a controller with n, including n.
func peerClusterIDs(p *check.Pass, n *check.Node) identity.Claims[string] {
	servers := controllerServers(n)
	isShared := func(server string) bool { return slices.Contains(servers, server) }

	// The controllers come first, so that they win a tie.
	var all identity.Claims[string]
	brokers := sliceutil.Reject(p.AllNodes, (*check.Node).IsController)
	for _, peer := range slices.Concat(p.Controllers(), brokers) {
		stored := storedClusterIDs(peer.Facts)
		if len(stored) == 0 || !slices.ContainsFunc(controllerServers(peer), isShared) {
			continue
		}
		stated := identity.Claim[string]{Value: stored.Prevailing(), Origin: peer.Title()}
		if peer.HasMetadataRecords() {
			stated.Authority = identity.UsedDisk
			if peer.IsController() {
				stated.Authority = identity.UsedController
			}
		}
		all = append(all, stated)
	}
	return all
}

// controllerServers returns the controllers in a node's configuration file, as HOST:PORT.
func controllerServers(n *check.Node) []string {
	if !n.Facts.HasConfigFile() {
		return nil // the addresses in a layout are placeholders
	}
	return quorum.ControllerServers(n.Node)
}
