package status_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check/conditions"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/diagnose/status"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// longAgo is an age in milliseconds at which a replica no longer counts as running.
const longAgo = 60_000

// fixture gives a test access to the parts of a cluster.
type fixture struct {
	*facts.Cluster
	leader *quorum.Status
	state  *image.Image
}

// summarize returns the summary of a healthy cluster after change has modified it. The cluster has
// the voters 1 to 3 and the brokers 3 and 4.
func summarize(change func(fixture)) *status.Summary {
	leader := &quorum.Status{
		LeaderID:  1,
		Voters:    []quorum.Replica{{ID: 1}, {ID: 2}, {ID: 3}},
		Observers: []quorum.Replica{{ID: 4}},
	}
	state := image.New()
	state.Provenance.Offset = 100
	state.Brokers[3] = &image.Broker{ID: 3}
	state.Brokers[4] = &image.Broker{ID: 4}
	cluster := &facts.Cluster{LiveMetadata: facts.Observe(&facts.Metadata{Image: state})}
	cluster.Quorums = []*facts.QuorumQuery{{Address: "kafka://a:9093", Status: facts.Observe(leader)}}
	cluster.Quorums[0].Progress.State = quorum.Advancing
	cluster.Contacts = []*facts.Contact{{NodeID: 3, Address: "c:9092"}, {NodeID: 4, Address: "d:9092"}}
	usable := fileSettings("offsets.topic.replication.factor", "2")
	cluster.RemoteConfigs = facts.BrokerConfigs{3: usable, 4: usable}

	change(fixture{Cluster: cluster, leader: leader, state: state})
	return status.Summarize([]*facts.Cluster{cluster})
}

// fileSettings returns what a broker reports whose file has the given keys and values.
func fileSettings(keysAndValues ...string) facts.Fact[map[string]kafka.BrokerConfig] {
	settings := map[string]kafka.BrokerConfig{}
	for pair := range slices.Chunk(keysAndValues, 2) {
		settings[pair[0]] = kafka.BrokerConfig{Value: &pair[1], File: &pair[1]}
	}
	return facts.Observe(settings)
}

func withSetting(key, value string) func(fixture) {
	return func(f fixture) {
		if slices.Contains(conditions.ConfigKeys(), key) { // the command requests no other keys
			f.RemoteConfigs[3] = fileSettings(key, value)
		}
	}
}

func failSettings(cause facts.Cause) func(fixture) {
	return func(f fixture) {
		f.RemoteConfigs[4] = facts.NotKnown[map[string]kafka.BrokerConfig](facts.Reason{Cause: cause})
	}
}

func denyTopicSettings(f fixture) {
	f.BrokerView = &facts.BrokerView{TopicConfigsFailure: &facts.Reason{Cause: facts.ClientSettings}}
}

func stopBroker(f fixture) {
	f.leader.Observers[0].FetchedAgo = longAgo
	f.Contacts[1].Failure = &facts.Reason{Cause: facts.NoAnswer}
}

func all(changes ...func(fixture)) func(fixture) {
	return func(f fixture) {
		for _, change := range changes {
			change(f)
		}
	}
}

func unchanged(fixture) {}

func stopVoter(f fixture) { f.leader.Voters[1].FetchedAgo = longAgo }

func forgetMetadata(f fixture) { f.LiveMetadata = facts.Fact[*facts.Metadata]{} }

func failQuery(cause facts.Cause) func(fixture) {
	return func(f fixture) {
		forgetMetadata(f)
		f.Quorums[0].Progress = quorum.Progress{}
		f.Quorums[0].Status = facts.NotKnown[*quorum.Status](facts.Reason{Cause: cause, Message: "failed"})
	}
}

func withProgress(state quorum.ProgressState) func(fixture) {
	return func(f fixture) { f.Quorums[0].Progress = quorum.Progress{State: state, Reason: "no commits"} }
}

func withPartition(p image.Partition) func(fixture) {
	return func(f fixture) { f.state.Topics.Put(metadata.UUID{1}, "orders", []image.Partition{p}) }
}

func TestSummarize(t *testing.T) {
	tests := []struct {
		name    string
		change  func(fixture)
		want    verdict.Verdict
		problem string
	}{
		{"healthy", unchanged, verdict.Healthy, ""},
		{"stopped voter", stopVoter, verdict.Degraded, "node 2 is down"},
		{"no leader", failQuery(facts.NoLeader), verdict.Unhealthy, "no active controller responded"},
		{
			"only silence", all(failQuery(facts.NoLeader), func(f fixture) { f.Quorums[0].MayBeCutOff = true }),
			verdict.Unknown, "",
		},
		{"idle quorum", withProgress(quorum.Idle), verdict.Healthy, ""},
		{"unproved progress", withProgress(quorum.Unproved), verdict.Unknown, ""},
		{"stalled quorum", withProgress(quorum.Stalled), verdict.Unhealthy, "no commits"},
		{
			"voter that has just stopped", func(f fixture) { f.Quorums[0].Progress.SilentVoters = []int32{2} },
			verdict.Degraded, "node 2 is down",
		},
		{
			"lagging voter", func(f fixture) { f.leader.Voters[1].CaughtUpAgo = longAgo },
			verdict.Degraded, "node 2 is lagging",
		},
		{
			"voter with a new disk",
			func(f fixture) {
				stopVoter(f)
				f.leader.Observers = append(f.leader.Observers, quorum.Replica{ID: 2})
			},
			verdict.Degraded, "node 2 is down",
		},
		{
			"broker with a new disk",
			func(f fixture) {
				oldDisk := quorum.Replica{ID: 4, FetchedAgo: longAgo}
				f.leader.Observers = []quorum.Replica{oldDisk, {ID: 4}, oldDisk}
			},
			verdict.Healthy, "",
		},
		{
			"removed node that the leader still lists",
			func(f fixture) {
				f.state.Controllers[9] = &image.Controller{ID: 9}
				f.leader.Observers = append(f.leader.Observers, quorum.Replica{ID: 9, FetchedAgo: longAgo})
			},
			verdict.Healthy, "",
		},
		{
			"no registered broker", func(f fixture) { clear(f.state.Brokers) },
			verdict.Unhealthy, "no broker is available",
		},
		{"stopped broker", stopBroker, verdict.Degraded, "node 4 is down"},
		{"new leader without observers", func(f fixture) { f.leader.Observers = nil }, verdict.Healthy, ""},
		{"fenced", func(f fixture) { f.state.Brokers[3].Fenced = true }, verdict.Degraded, "node 3 is fenced"},
		{
			"newly registered",
			func(f fixture) {
				f.state.Brokers[3] = &image.Broker{ID: 3, Fenced: true, IsNew: true}
				f.Contacts = f.Contacts[1:]
			},
			verdict.Degraded, "node 3 is starting",
		},
		{
			"controlled shutdown", func(f fixture) { f.state.Brokers[4].InControlledShutdown = true },
			verdict.Degraded, "node 4 is shutting down",
		},
		{
			"offline partition", withPartition(image.Partition{Leader: -1, Replicas: []int32{3}, ISR: []int32{3}}),
			verdict.Unhealthy, "1 partition is offline",
		},
		{
			"small ISR", withPartition(image.Partition{Leader: 3, Replicas: []int32{3, 4}, ISR: []int32{3}}),
			verdict.Degraded, "1 partition is under-replicated",
		},
		{
			"reassignment",
			withPartition(image.Partition{Leader: 3, Replicas: []int32{3, 4}, ISR: []int32{3}, Adding: []int32{4}}),
			verdict.Healthy, "",
		},
		{
			"small ISR with a minimum in a file",
			all(withPartition(image.Partition{Leader: 3, Replicas: []int32{3, 4}, ISR: []int32{3}}),
				withSetting("min.insync.replicas", "2")),
			verdict.Unhealthy, "1 partition is below min.insync.replicas; 1 partition is under-replicated",
		},
		{
			"leader that has just crashed",
			all(stopBroker, withPartition(image.Partition{Leader: 4, Replicas: []int32{4}, ISR: []int32{4}})),
			verdict.Unhealthy, "1 partition is led by a broker that is down; node 4 is down",
		},
		{
			"stalled broker", func(f fixture) { f.Contacts[1].Progress = facts.NotApplying },
			verdict.Degraded, "node 4 is stalled (not applying metadata)",
		},
		{
			"isolated broker",
			all(withPartition(image.Partition{Leader: 3, Replicas: []int32{4, 3}, ISR: []int32{3}}), func(f fixture) {
				f.leader.Observers[0].FetchedAgo = longAgo
				f.state.Brokers[4].Fenced = true
			}),
			verdict.Degraded, "node 4 is cut off from the quorum leader; 1 partition is under-replicated",
		},
		{
			"broker that stopped after its answer",
			func(f fixture) {
				f.leader.Observers[0].FetchedAgo = longAgo
				f.SecondLook = &facts.SecondLook{Quorum: facts.Observe(f.leader), StoppedBrokers: []int32{4}}
			},
			verdict.Degraded, "node 4 is down",
		},
		{
			"no offsets topic", withSetting("offsets.topic.replication.factor", "3"), verdict.Unhealthy,
			"consumer groups cannot work, because offsets.topic.replication.factor is 3, but the cluster has only " +
				"2 brokers",
		},
		{"denied settings", failSettings(facts.ClientSettings), verdict.Healthy, ""},

		{
			"last replica with a denied minimum",
			all(denyTopicSettings, withPartition(image.Partition{Leader: 3, Replicas: []int32{3, 4}, ISR: []int32{3}})),
			verdict.Degraded, "1 partition is under-replicated",
		},
		{
			"two replicas with a denied minimum",
			all(denyTopicSettings,
				withPartition(image.Partition{Leader: 3, Replicas: []int32{3, 4, 5}, ISR: []int32{3, 4}})),
			verdict.Degraded, "1 partition is under-replicated",
		},
		{"problem without metadata", all(stopVoter, forgetMetadata), verdict.Degraded, "node 2 is down"},
		{"late settings", failSettings(facts.TimedOut), verdict.Unknown, ""},
		{"settings that were not requested", func(f fixture) { f.RemoteConfigs = nil }, verdict.Unknown, ""},
		{"unwatched quorum", withProgress(""), verdict.Unknown, ""},
		{
			"late broker", func(f fixture) { f.Contacts[1].Failure = &facts.Reason{Cause: facts.TimedOut} },
			verdict.Unknown, "",
		},
		{"unknown metadata", forgetMetadata, verdict.Unknown, ""},
		{"empty metadata", func(f fixture) { f.state.Provenance.Offset = -1 }, verdict.Unknown, ""},
		{"refused login", failQuery(facts.LoginRefused), verdict.Unknown, ""},
		{"timeout", failQuery(facts.TimedOut), verdict.Unknown, ""},
		{"no query", func(f fixture) { f.Quorums = nil }, verdict.Unknown, ""},
		{
			"unusable input", func(f fixture) { f.UnusableInputs = []facts.UnusableInput{{Name: "ssh://b/data"}} },
			verdict.Unknown, "",
		},
		{
			"only files",
			func(f fixture) {
				f.StoredMetadata = facts.Observe(facts.StoredMetadata{State: f.LiveMetadata.Value})
				f.Quorums = nil
				forgetMetadata(f)
			},
			verdict.NoStoredProblems, "",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got := summarize(tt.change)
			if got.Verdict != tt.want || strings.Join(got.Problems, "; ") != tt.problem {
				t.Errorf("got %s with problems %q, want %s with %q", got.Verdict, got.Problems, tt.want, tt.problem)
			}
		})
	}
}

func TestChanges(t *testing.T) {
	tests := []struct {
		name          string
		before, after func(fixture)
		want          []string
	}{
		{"only the lag", unchanged, func(f fixture) { f.leader.Voters[1].Lag = 5 }, nil},
		{
			"crash", unchanged, stopVoter,
			[]string{"node 2 is down (was up)", "the cluster is degraded: node 2 is down"},
		},
		{
			"election", unchanged, func(f fixture) { f.leader.LeaderEpoch = 8 },
			[]string{"node 1 is the active controller (epoch 8)"},
		},
		{
			"removed voter", unchanged, func(f fixture) { f.leader.Voters = slices.Delete(f.leader.Voters, 1, 2) },
			[]string{"node 2 is no longer part of the cluster"},
		},
		{
			"lost leader", unchanged, failQuery(facts.NoLeader),
			[]string{"the cluster is unhealthy: no active controller responded"},
		},
		{"still no leader", failQuery(facts.NoLeader), failQuery(facts.NoLeader), nil},
		{
			"recovery", failQuery(facts.NoLeader), unchanged,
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

func TestMissingEvidenceIsNeverHealthy(t *testing.T) {
	skipBroker := func(f fixture) { f.Contacts = f.Contacts[:1] }
	denySettings := func(f fixture) {
		denied := facts.NotKnown[map[string]kafka.BrokerConfig](facts.Reason{Cause: facts.ClientSettings})
		f.RemoteConfigs = facts.BrokerConfigs{3: denied, 4: denied}
		denyTopicSettings(f)
	}
	addOffsetsTopic := func(f fixture) { f.state.Topics.Put(metadata.UUID{2}, "__consumer_offsets", nil) }

	addThirdBroker := func(f fixture) {
		f.state.Brokers[2] = &image.Broker{ID: 2}
		f.Contacts = append(f.Contacts, &facts.Contact{NodeID: 2, Address: "b:9092"})
		f.RemoteConfigs[2] = f.RemoteConfigs[3]
	}
	refuseAll := func(f fixture) {
		for _, contact := range f.Contacts {
			contact.Failure = &facts.Reason{Cause: facts.NoAnswer, Message: "refused"}
		}
	}

	const healthy, unknown = "the cluster is healthy", "cannot tell whether the cluster is healthy: "
	tests := []struct {
		name   string
		change func(fixture)
		want   string
	}{
		{"the offsets topic exists", all(denySettings, addOffsetsTopic), healthy},
		{"enough brokers for the default factor", all(denySettings, addThirdBroker), healthy},
		{"too few brokers for the default factor", denySettings, unknown + "__consumer_offsets does not exist yet"},
		{"a broker was not contacted", skipBroker, unknown + "broker 4 was not contacted"},
		{"no broker answers", refuseAll, unknown + "no broker answers at its advertised address"},
		{"a problem outweighs the gap", all(skipBroker, stopVoter), "the cluster is degraded: node 2 is down"},
	}
	for _, tt := range tests {
		if got := summarize(tt.change).Conclusion(); !strings.HasPrefix(got, tt.want) {
			t.Errorf("%s: got %q, want prefix %q", tt.name, got, tt.want)
		}
	}
}

func TestSilentBrokerLeavesTheNodesUnknown(t *testing.T) {
	summary := summarize(func(f fixture) { f.Contacts[1].Failure = &facts.Reason{Cause: facts.TimedOut} })

	var got []verdict.Type
	for _, condition := range summary.Conditions {
		if condition.Status == verdict.Undecided {
			got = append(got, condition.Type)
		}
	}
	want := []verdict.Type{verdict.Nodes}
	if !slices.Equal(got, want) {
		t.Errorf("got the unknown conditions %v, want %v", got, want)
	}
}

// Before the copy, the controllers know only the ZooKeeper brokers that have enabled the migration.
func TestVerdictIsUnknownBeforeMigration(t *testing.T) {
	preMigration := func(f fixture) { f.state.Migration = new(image.StatePreMigration) }
	for name, change := range map[string]func(fixture){
		"enough brokers":  unchanged,
		"too few brokers": withSetting("offsets.topic.replication.factor", "3"),
		"no brokers":      func(f fixture) { clear(f.state.Brokers) },
	} {
		summary := summarize(all(preMigration, change))
		refersToMigration := len(summary.NotChecked) == 1 &&
			strings.Contains(summary.NotChecked[0].Fix.String(), "kraftctl migration")
		if summary.Verdict != verdict.Unknown || !refersToMigration {
			t.Errorf("%s: got %q with the gaps %+v, want an unknown verdict that refers to 'kraftctl migration'",
				name, summary.Conclusion(), summary.NotChecked)
		}
	}
}

func TestVerdictNamesTheListenersThatItCovers(t *testing.T) {
	const limited = "the cluster is healthy on listener INTERNAL, " +
		"but no broker is reachable from here on listener CLIENT"
	tests := []struct {
		name   string
		client facts.AdvertisedHost
		want   string
	}{
		{"accepts", facts.AdvertisedHost{AcceptsConnections: true}, "the cluster is healthy"},
		{"refuses", facts.AdvertisedHost{Resolves: facts.Observe(true), Unreachable: "connection refused"}, limited},
		{"does not resolve", facts.AdvertisedHost{Resolves: facts.Observe(false)}, limited},
	}
	for _, test := range tests {
		summary := summarize(func(f fixture) {
			for id, host := range map[int32]string{3: "c", 4: "d"} {
				client := test.client
				client.NodeID = id
				client.Listener = "CLIENT"
				client.Host = "public-" + host
				f.AdvertisedHosts = append(f.AdvertisedHosts, &client, &facts.AdvertisedHost{
					NodeID: id, Listener: "INTERNAL", Host: host, Port: 9092, AcceptsConnections: true,
				})
			}
		})
		if got := summary.Conclusion(); got != test.want {
			t.Errorf("the client listener %s: got %q, want %q", test.name, got, test.want)
		}
	}
}
