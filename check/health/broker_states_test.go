package health_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/check/health"
	"github.com/kraftctl/kraftctl/check/nodestate"
	"github.com/kraftctl/kraftctl/check/status"
	"github.com/kraftctl/kraftctl/check/verdict"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// observed describes broker 5 of a cluster in which controller 1 and broker 4 are healthy.
type observed struct {
	isVoter, hasReplicas, isFenced, isShuttingDown, hasStopped, isBehind, refuses, isFrozen, isNew bool
}

func (o observed) cluster() *collect.Cluster {
	const longAgo = 60_000
	replica := quorum.Replica{ID: 5}
	if o.hasStopped {
		replica.FetchedAgo = longAgo
	}
	if o.hasStopped || o.isBehind {
		replica.CaughtUpAgo = longAgo
	}
	leader := &quorum.Status{LeaderID: 1, Voters: []quorum.Replica{{ID: 1}}, Observers: []quorum.Replica{{ID: 4}}}
	if o.isVoter {
		leader.Voters = append(leader.Voters, replica)
	} else {
		leader.Observers = append(leader.Observers, replica)
	}

	state := image.New()
	state.Provenance.Offset = 100
	state.Brokers[4] = &image.Broker{ID: 4}
	state.Brokers[5] = &image.Broker{ID: 5, Fenced: o.isFenced, InControlledShutdown: o.isShuttingDown, IsNew: o.isNew}
	if o.hasReplicas {
		partition := image.Partition{Leader: 5, Replicas: []int32{5, 4}, ISR: []int32{5, 4}}
		state.Topics.Put(metadata.UUID{1}, "orders", []image.Partition{partition})
	}

	contact := &collect.Contact{NodeID: 5, Address: "kafka5:9092", WasFenced: o.isFenced}
	switch {
	case o.refuses:
		contact.Failure = &collect.Reason{Cause: collect.NoAnswer, Message: "refused"}
	case o.isFrozen:
		contact.Progress = collect.NotApplying
	default:
		contact.Progress = collect.Applying
	}

	cluster := &collect.Cluster{
		Version:      collect.Observe(release.Newest()),
		LiveMetadata: collect.Observe(&collect.Metadata{Image: state}),
	}
	cluster.Quorums = []*collect.QuorumQuery{{Address: "kafka://kafka1:9093", Status: collect.Observe(leader)}}
	cluster.Contacts = []*collect.Contact{{NodeID: 4, Address: "kafka4:9092", Progress: collect.Applying}, contact}
	return cluster
}

// TestStatusAndDoctorAgree tries every combination of observations about one broker.
func TestStatusAndDoctorAgree(t *testing.T) {
	const signs = 9
	for bits := range 1 << signs {
		has := func(bit int) bool { return bits&(1<<bit) != 0 }
		o := observed{has(0), has(1), has(2), has(3), has(4), has(5), has(6), has(7), has(8)}
		clusters := []*collect.Cluster{o.cluster()}
		node := nodestate.Of(clusters[0]).Node(5)
		summary := status.Summarize(clusters)
		diagnosis := health.Diagnose(clusters)

		clientsFail := o.hasReplicas && (o.isFenced || o.refuses || o.isFrozen)
		if clientsFail && summary.Verdict == verdict.Healthy {
			t.Errorf("%+v: the verdict is healthy, although clients cannot use the leader", o)
		}
		if node.State == nodestate.Unreachable && !o.hasReplicas {
			continue // doctor also reports an address that no client needs yet
		}
		if diagnosis.Verdict != summary.Verdict {
			t.Errorf("%+v: status has the verdict %s, but doctor has %s", o, summary.Verdict, diagnosis.Verdict)
		}
		if summary.Verdict == verdict.Healthy || len(diagnosis.Findings) == 0 {
			continue
		}

		first := diagnosis.Findings[0]
		if !strings.Contains(first.Message, " is "+node.State.Phrase()) {
			t.Errorf("%+v: the state is %s, but the first finding is %q", o, node.State, first.Message)
		}
		if node.State == nodestate.Starting && !o.isNew {
			t.Errorf("%+v: the broker is called starting, although it has no new registration", o)
		}
		isRunning := node.Fetches || node.State == nodestate.CutOff
		if isRunning && strings.Contains(first.Fix.Text, "Start broker") {
			t.Errorf("%+v: the broker is running, but the fix is %q", o, first.Fix.Text)
		}
	}
}
