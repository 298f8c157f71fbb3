package status_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/check/status"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// longAgo is an age in milliseconds at which a replica no longer counts as running.
const longAgo = 60_000

// facts gives a test access to the parts of a cluster.
type facts struct {
	*collect.Cluster
	leader *quorum.Status
	state  *image.Image
}

// summarize returns the summary of a healthy cluster after change has modified it. The cluster has
// the voters 1 to 3 and the brokers 3 and 4.
func summarize(change func(facts)) *status.Summary {
	leader := &quorum.Status{
		LeaderID:  1,
		Voters:    []quorum.Replica{{ID: 1}, {ID: 2}, {ID: 3}},
		Observers: []quorum.Replica{{ID: 4}},
	}
	state := image.New()
	state.Provenance.Offset = 100
	state.Brokers[3] = &image.Broker{ID: 3}
	state.Brokers[4] = &image.Broker{ID: 4}
	cluster := &collect.Cluster{LiveMetadata: collect.Observe(&collect.Metadata{Image: state})}
	cluster.Quorums = []*collect.QuorumQuery{{Address: "kafka://a:9093", Status: collect.Observe(leader)}}

	change(facts{Cluster: cluster, leader: leader, state: state})
	return status.Summarize([]*collect.Cluster{cluster})
}

func unchanged(facts) {}

func stopVoter(f facts) { f.leader.Voters[1].FetchedAgo = longAgo }

func forgetMetadata(f facts) { f.LiveMetadata = collect.Fact[*collect.Metadata]{} }

func failQuery(cause collect.Cause) func(facts) {
	return func(f facts) {
		forgetMetadata(f)
		f.Quorums[0].Status = collect.NotKnown[*quorum.Status](collect.Reason{Cause: cause, Message: "failed"})
	}
}

func withProgress(state quorum.ProgressState) func(facts) {
	return func(f facts) { f.Quorums[0].Progress = quorum.Progress{State: state, Reason: "no commits"} }
}

func withPartition(p image.Partition) func(facts) {
	return func(f facts) { f.state.Topics.Put(metadata.UUID{1}, "orders", []image.Partition{p}) }
}

func TestSummarize(t *testing.T) {
	tests := []struct {
		name    string
		change  func(facts)
		want    status.Verdict
		problem string
	}{
		{"healthy", unchanged, status.Healthy, ""},
		{"stopped voter", stopVoter, status.Unhealthy, "node 2 is down"},
		{"no leader", failQuery(collect.NoLeader), status.Unhealthy, "no active controller responded"},
		{"idle quorum", withProgress(quorum.Idle), status.Healthy, ""},
		{"unproved progress", withProgress(quorum.Unproved), status.Unknown, ""},
		{"stalled quorum", withProgress(quorum.Stalled), status.Unhealthy, "no commits"},
		{
			"voter that has just stopped", func(f facts) { f.Quorums[0].Progress.SilentVoters = []int32{2} },
			status.Unhealthy, "node 2 is down",
		},
		{
			"lagging voter", func(f facts) { f.leader.Voters[1].CaughtUpAgo = longAgo },
			status.Unhealthy, "node 2 is lagging",
		},
		{
			"voter with a new disk",
			func(f facts) {
				stopVoter(f)
				f.leader.Observers = append(f.leader.Observers, quorum.Replica{ID: 2})
			},
			status.Unhealthy, "node 2 is down",
		},
		{
			"broker with a new disk",
			func(f facts) {
				oldDisk := quorum.Replica{ID: 4, FetchedAgo: longAgo}
				f.leader.Observers = []quorum.Replica{oldDisk, {ID: 4}, oldDisk}
			},
			status.Healthy, "",
		},
		{
			"removed node that the leader still lists",
			func(f facts) {
				f.state.Controllers[9] = &image.Controller{ID: 9}
				f.leader.Observers = append(f.leader.Observers, quorum.Replica{ID: 9, FetchedAgo: longAgo})
			},
			status.Healthy, "",
		},
		{"broker without contact", func(f facts) { f.leader.Observers[0].ID = 5 }, status.Unhealthy, "node 4 is down"},
		{"new leader without observers", func(f facts) { f.leader.Observers = nil }, status.Healthy, ""},
		{"fenced", func(f facts) { f.state.Brokers[3].Fenced = true }, status.Unhealthy, "node 3 is fenced"},
		{
			"newly registered", func(f facts) { f.state.Brokers[3] = &image.Broker{ID: 3, Fenced: true, IsNew: true} },
			status.Unhealthy, "node 3 is starting",
		},
		{
			"controlled shutdown", func(f facts) { f.state.Brokers[4].InControlledShutdown = true },
			status.Unhealthy, "node 4 is shutting down",
		},
		{
			"offline partition", withPartition(image.Partition{Leader: -1, Replicas: []int32{3}, ISR: []int32{3}}),
			status.Unhealthy, "1 partition is offline",
		},
		{
			"small ISR", withPartition(image.Partition{Leader: 3, Replicas: []int32{3, 4}, ISR: []int32{3}}),
			status.Unhealthy, "1 partition is under-replicated",
		},
		{
			"reassignment",
			withPartition(image.Partition{Leader: 3, Replicas: []int32{3, 4}, ISR: []int32{3}, Adding: []int32{4}}),
			status.Healthy, "",
		},
		{
			"a problem outweighs an unknown fact",
			func(f facts) {
				stopVoter(f)
				forgetMetadata(f)
			},
			status.Unhealthy, "node 2 is down",
		},

		{"unknown metadata", forgetMetadata, status.Unknown, ""},
		{"empty metadata", func(f facts) { f.state.Provenance.Offset = -1 }, status.Unknown, ""},
		{"refused login", failQuery(collect.LoginRefused), status.Unknown, ""},
		{"timeout", failQuery(collect.TimedOut), status.Unknown, ""},
		{"no query", func(f facts) { f.Quorums = nil }, status.Unknown, ""},
		{
			"unusable input", func(f facts) { f.UnusableInputs = []collect.UnusableInput{{Name: "ssh://b/data"}} },
			status.Unknown, "",
		},
		{
			"only files",
			func(f facts) {
				f.StoredMetadata = collect.Observe(collect.StoredMetadata{State: f.LiveMetadata.Value})
				f.Quorums = nil
				forgetMetadata(f)
			},
			status.NoStoredProblems, "",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var wantProblems []string
			if tt.problem != "" {
				wantProblems = []string{tt.problem}
			}
			if got := summarize(tt.change); got.Verdict != tt.want || !slices.Equal(got.Problems, wantProblems) {
				t.Errorf("got %s with problems %q, want %s with %q", got.Verdict, got.Problems, tt.want, wantProblems)
			}
		})
	}
}

func TestChanges(t *testing.T) {
	tests := []struct {
		name          string
		before, after func(facts)
		want          []string
	}{
		{"only the lag", unchanged, func(f facts) { f.leader.Voters[1].Lag = 5 }, nil},
		{
			"crash", unchanged, stopVoter,
			[]string{"node 2 is down (was up)", "the cluster is unhealthy: node 2 is down"},
		},
		{
			"election", unchanged, func(f facts) { f.leader.LeaderEpoch = 8 },
			[]string{"node 1 is the active controller (epoch 8)"},
		},
		{
			"removed voter", unchanged, func(f facts) { f.leader.Voters = slices.Delete(f.leader.Voters, 1, 2) },
			[]string{"node 2 is no longer part of the cluster"},
		},
		{
			"lost leader", unchanged, failQuery(collect.NoLeader),
			[]string{"the cluster is unhealthy: no active controller responded"},
		},
		{"still no leader", failQuery(collect.NoLeader), failQuery(collect.NoLeader), nil},
		{
			"recovery", failQuery(collect.NoLeader), unchanged,
			[]string{
				"node 1 is the active controller (epoch 0)",
				"partitions: 0 offline, 0 under-replicated",
				"the cluster is healthy",
			},
		},
	}
	for _, tt := range tests {
		if got := status.Changes(summarize(tt.before), summarize(tt.after)); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got changes %q, want %q", tt.name, got, tt.want)
		}
	}
}
