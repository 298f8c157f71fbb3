package ondisk

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestReplicasOfRunningBrokerAreUnknown(t *testing.T) {
	for _, isRunning := range []bool{false, true} {
		dir := &facts.Directory{
			Path: "/data",
			Meta: facts.Observe(
				facts.Meta{State: facts.Formatted, ClusterID: "cluster", NodeID: new(int32(5))},
			),
			UsedByBroker: true,
			Contents:     facts.Observe(&facts.Contents{}),
		}
		stored := facts.NodeOfDirectories([]*facts.Directory{dir}, release.Newest(), nil)
		stored.Running = isRunning
		disks := &Disks{Name: "broker5.tar.zst", NodeID: 5, Backup: &Backup{Node: stored}}

		node, _ := disks.Read(release.Newest(), Options{Kinds: facts.KindDirectories | facts.KindReplicas})
		certainty, reason := new(facts.Cluster).Certainty(node, facts.KindReplicas)
		switch {
		case !isRunning && certainty != facts.Observed:
			t.Errorf("the replicas of a stopped broker are unknown: %s", reason)
		case isRunning && (certainty != facts.Unknown || reason.Subject != "the replicas of broker 5"):
			t.Errorf("running broker: got certainty %d for %q, want unknown replicas", certainty, reason.Subject)
		}
	}
}
