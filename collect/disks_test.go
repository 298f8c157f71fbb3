package collect

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestReplicasOfRunningBrokerAreUnknown(t *testing.T) {
	for _, isRunning := range []bool{false, true} {
		dir := &Directory{
			Path:         "/data",
			Meta:         Observe(Meta{State: Formatted, ClusterID: "cluster", NodeID: new(int32(5))}),
			UsedByBroker: true,
			Contents:     Observe(&Contents{}),
		}
		stored := NodeOfDirectories([]*Directory{dir}, release.Newest(), nil)
		stored.Running = isRunning
		disks := &nodeDisks{name: "broker5.tar.zst", nodeID: 5, collection: &Collection{Node: stored}}

		node, _ := disks.read(release.Newest(), readOptions{Kinds: KindDirectories | KindReplicas})
		certainty, reason := new(Cluster).Certainty(node, KindReplicas)
		switch {
		case !isRunning && certainty != Observed:
			t.Errorf("the replicas of a stopped broker are unknown: %s", reason)
		case isRunning && (certainty != Unknown || reason.Subject != "the replicas of broker 5"):
			t.Errorf("running broker: got certainty %d for %q, want unknown replicas", certainty, reason.Subject)
		}
	}
}
