// This file has the decisions for a node that cannot be formatted, and that the checks therefore do not see.

package start

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start/metadatalog"
	"github.com/kraftctl/kraftctl/diagnose/start/storage"
)

// RefuseDefaultDirectory returns the refusal for the only node in cluster if formatting would move
// the node to an empty default directory that the operator may not have chosen. There is no token,
// because the operator can choose that directory in log.dirs.
//
// The decision precedes all checks, which would mistake the directory for a lost disk.
func RefuseDefaultDirectory(cluster *facts.Cluster) (decision Decision, isRefused bool) {
	return refuseIf(storage.DefaultDirectoryHazard(cluster))
}

// RefuseLostLog returns the decision for the only node in cluster if it cannot be formatted, and the
// loss of its metadata log is the cause. There is no override, because there is no plan to carry out.
func RefuseLostLog(cluster *facts.Cluster) (decision Decision, isLost bool) {
	return refuseIf(metadatalog.LostOnlyLogHazard(cluster))
}

// AwaitCluster returns the decision for the only node in cluster if it cannot be formatted until
// a controller reports the cluster, because the cluster ID or the voters are not known before
// then. For the same reason, there is no override. reason is why no controller has done so.
// The only voter is refused instead, because its wait would never end.
func AwaitCluster(cluster *facts.Cluster, reason facts.Reason) Decision {
	hazard, canWait := storage.MissingClusterHazard(cluster, reason)
	decision := Decision{Action: Refuse, Blockers: []Blocker{{Hazard: hazard}}}
	if canWait {
		decision.Action = Wait
	}
	return decision
}

// refuseIf returns a refusal without a token if a hazard was found.
func refuseIf(hazard check.Hazard, found bool) (decision Decision, isRefused bool) {
	if !found {
		return Decision{}, false
	}
	return Decision{Action: Refuse, Blockers: []Blocker{{Hazard: hazard}}}, true
}
