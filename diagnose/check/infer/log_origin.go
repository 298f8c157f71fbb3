// This file decides which cluster a metadata log without meta.properties comes from.

package infer

import (
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/identity"
)

// A LogOrigin is what is known about the cluster that a node's metadata log comes from.
type LogOrigin int

// The results of [OriginOf].
const (
	OriginUncompared   LogOrigin = iota // no leader's log was available
	OriginUnproven                      // the leader's log neither contains nor rules out the history
	OriginForeign                       // the logs have nothing in common
	OriginOtherCluster                  // the leader has another cluster ID than the node would get
	OriginAccepted                      // meta.properties or the leader vouches for the log, or no peer could
)

// OriginOf decides where a log without meta.properties comes from. Equal epochs and offsets prove nothing, because
// every young cluster has the same ones; see [copies.CompareWithLeader].
func OriginOf(p *check.Pass, n *check.Node) LogOrigin {
	if !n.Facts.HasUnidentifiedLog() || !HasPeers(p, n) {
		return OriginAccepted
	}

	comparison := n.Facts.LeaderComparison
	switch {
	case !comparison.Known():
		return OriginUncompared
	case comparison.Value.Coverage == copies.OtherHistory:
		return OriginForeign
	case !comparison.Value.HasHistory():
		return OriginUnproven
	case identity.ClustersDiffer(n.MetadataDirectory().Meta.Value.ClusterID, comparison.Value.Leader.ClusterID):
		return OriginOtherCluster
	default:
		return OriginAccepted
	}
}

// HasRejectedLog reports whether a node stays without meta.properties, and the leader has not confirmed
// its log. No other check may then advise using that log. If there was no leader to compare with, the
// repair is still advised, because ensure makes the comparison itself.
func HasRejectedLog(p *check.Pass, n *check.Node) bool {
	origin := OriginOf(p, n)
	return !n.MetadataDirectory().WillBeFormatted && origin != OriginAccepted && origin != OriginUncompared
}
