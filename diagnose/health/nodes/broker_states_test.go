package nodes_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/status"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// observed describes broker 5 of a cluster in which controller 1 and broker 4 are healthy.
type observed struct {
	isVoter, hasReplicas, isFenced, isShuttingDown, hasStopped, isBehind, refuses, isFrozen, isNew bool
}

func (o observed) cluster() *facts.Cluster {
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

	contact := &facts.Contact{NodeID: 5, Address: "kafka5:9092", WasFenced: o.isFenced}
	switch {
	case o.refuses:
		contact.Failure = &facts.Reason{Cause: facts.NoAnswer, Message: "refused"}
	case o.isFrozen:
		contact.Progress = facts.NotApplying
	default:
		contact.Progress = facts.Applying
	}

	cluster := &facts.Cluster{
		Version:      facts.Observe(release.Newest()),
		LiveMetadata: facts.Observe(&facts.Metadata{Image: state}),
	}
	cluster.Quorums = []*facts.QuorumQuery{{Address: "kafka://kafka1:9093", Status: facts.Observe(leader)}}
	cluster.Quorums[0].Progress.State = quorum.Advancing
	settings := facts.Observe(map[string]kafka.BrokerConfig{"offsets.topic.replication.factor": {Value: new("2")}})
	cluster.RemoteConfigs = facts.BrokerConfigs{4: settings, 5: settings}
	cluster.Contacts = []*facts.Contact{{NodeID: 4, Address: "kafka4:9092", Progress: facts.Applying}, contact}
	return cluster
}

// TestStatusAndDoctorAgree tries every combination of observations about one broker.
func TestStatusAndDoctorAgree(t *testing.T) {
	const signs = 9
	seen := map[verdict.Verdict]bool{}
	for bits := range 1 << signs {
		has := func(bit int) bool { return bits&(1<<bit) != 0 }
		o := observed{has(0), has(1), has(2), has(3), has(4), has(5), has(6), has(7), has(8)}
		clusters := []*facts.Cluster{o.cluster()}
		node := nodestate.Of(clusters[0]).Node(5)
		summary := status.Summarize(clusters)
		diagnosis := health.Diagnose(clusters)

		clientsFail := o.hasReplicas && (o.isFenced || o.refuses || o.isFrozen)
		if clientsFail && summary.Verdict == verdict.Healthy {
			t.Errorf("%+v: the verdict is healthy, although clients cannot use the leader", o)
		}
		seen[summary.Verdict] = true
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
	if len(seen) != 4 {
		t.Errorf("the verdicts were %v, want all four", seen)
	}
}
