package recovery

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The values of the last argument of newTestMachine.
const (
	kafkaRunning = true
	kafkaStopped = false
)

// The values of the last argument of Plan.Turn, which reports whether a controller already
// runs in the epoch of the seed (the recovered metadata log).
const (
	seedStarted    = true
	seedNotStarted = false
)

// newTestMachine returns the machine of a node of a static quorum with the given ID and
// process.roles.
func newTestMachine(t *testing.T, id, roles string, disk Disk, isRunning bool) *Machine {
	t.Helper()
	var listeners []string
	if strings.Contains(roles, roleBroker) {
		listeners = append(listeners, "PLAINTEXT://c:9092")
	}
	if strings.Contains(roles, roleController) {
		listeners = append(listeners, "C://c:9093")
	}

	text := fmt.Sprintf(`process.roles=%s
node.id=%s
log.dirs=/data
controller.listener.names=C
listeners=%s
listener.security.protocol.map=C:PLAINTEXT,PLAINTEXT:PLAINTEXT
controller.quorum.voters=1@c1:9093,2@c2:9093,3@c3:9093
`, roles, id, strings.Join(listeners, ","))
	verdict := config.Check([]byte(text), config.Options{File: "node" + id, Release: release.V3_9})
	if verdict.Refusal != nil {
		t.Fatal(verdict.Refusal.Message)
	}
	return &Machine{Node: verdict.Node, Disk: disk, Running: isRunning}
}

// clusterLedBy returns a cluster that runs with the seed of p, and whose voters and
// observers have caught up with leader.
func clusterLedBy(t *testing.T, p *Plan, leader int32, voters, observers []int32) *Cluster {
	t.Helper()
	cluster := &Cluster{
		Status: &quorum.Status{LeaderID: leader, LeaderEpoch: p.Seed.Epoch + 1},
		State:  loadImage(t, seedLog(t, p)),
		Since:  time.Hour,
	}

	for _, id := range voters {
		cluster.Voters = append(cluster.Voters, quorum.Replica{ID: id})
	}
	for _, id := range observers {
		cluster.Observers = append(cluster.Observers, quorum.Replica{ID: id})
	}
	return cluster
}

// mustTurn returns the turn of machine, and fails the test if the plan refuses the machine.
func mustTurn(t *testing.T, p *Plan, machine *Machine, cluster *Cluster) *Turn {
	t.Helper()
	turn, err := p.Turn(machine, cluster, seedNotStarted)
	if err != nil {
		t.Fatalf("Turn of node %d failed: %v", machine.Node.NodeID, err)
	}
	return turn
}

// checkErrorContains checks that the named call failed with an error that contains want.
func checkErrorContains(t *testing.T, call string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s error = %v, want it to contain %q", call, err, want)
	}
}

// addReplicatedTopic appends a topic with one partition whose replicas are all in sync.
func addReplicatedTopic(log *node, brokers ...int32) {
	id := metadata.UUID{0: 1}
	log.add(1, &metadata.TopicRecord{Name: "orders", TopicId: id},
		&metadata.PartitionRecord{TopicId: id, Replicas: brokers, Isr: brokers, Leader: brokers[0]})
}

// TestEmptyBrokerWaitsForOthers checks that brokers with data may start at any time, and
// that a broker without data waits for them.
func TestEmptyBrokerWaitsForOthers(t *testing.T) {
	log := staticQuorumOfThree()[0]
	for id := int32(4); id <= 6; id++ {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId = id
		broker.Fenced = true
		log.addLatestVersion(1, broker)
	}

	addReplicatedTopic(log, 4, 5, 6)
	p := mustPlan(t, Options{Dead: []int32{2, 3, 5}, Node: defaultSeedNode}, log)
	cluster := clusterLedBy(t, p, 1, []int32{1, 2, 3}, nil)

	tests := []struct {
		broker string
		disk   Disk
		want   Task
	}{
		{broker: "4", disk: Before, want: Start},
		{broker: "5", disk: Blank, want: Wait},
		{broker: "6", disk: Before, want: Start},
	}
	for _, test := range tests {
		turn := mustTurn(t, p, newTestMachine(t, test.broker, roleBroker, test.disk, kafkaStopped), cluster)
		if turn.Task != test.want {
			t.Errorf("broker %s: task = %s, want %s", test.broker, turn.Task, test.want)
		}
	}

	turn := mustTurn(t, p, newTestMachine(t, "5", roleBroker, Blank, kafkaStopped), cluster)
	if turn.Reason != OtherBrokersFirst {
		t.Errorf("broker 5: reason = %s, want %s", turn.Reason, OtherBrokersFirst)
	}
	if want := []int32{4, 6}; !slices.Equal(turn.Others, want) {
		t.Errorf("broker 5: other nodes = %v, want %v", turn.Others, want)
	}

	// Waiting on node 1 would never end, so the operator is sent to the brokers.
	turn = mustTurn(t, p, newTestMachine(t, "1", roleController, Recovered, kafkaRunning), cluster)
	if turn.Task != Continue {
		t.Errorf("node 1: task = %s, want %s", turn.Task, Continue)
	}
	if want := []int32{4, 6}; !slices.Equal(turn.Others, want) {
		t.Errorf("node 1: other nodes = %v, want %v", turn.Others, want)
	}
}

// TestUnfencedBrokersAreNotAssumedRunning uses three brokers that were unfenced at the
// time of the failure, of which only one has restarted.
func TestUnfencedBrokersAreNotAssumedRunning(t *testing.T) {
	nodes := dynamicQuorumOfThree()
	for id := int32(4); id <= 6; id++ {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId = id
		broker.Fenced = false
		nodes[0].add(1, broker)
	}

	addReplicatedTopic(nodes[0], 4, 5, 6)
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: defaultSeedNode}, nodes[0])
	cluster := clusterLedBy(t, p, 1, []int32{1}, []int32{4})
	turn := mustTurn(t, p, newTestMachine(t, "4", roleBroker, Recovered, kafkaRunning), cluster)
	if turn.Task == Finished {
		t.Errorf("task = %s, want an unfinished recovery", turn.Task)
	}
	if want := []int32{2, 3, 5, 6}; !slices.Equal(turn.Others, want) {
		t.Errorf("pending nodes = %v, want %v", turn.Others, want)
	}
}

// TestEmptyBrokerWaitsForRegistrations uses brokers that follow the new leader but have
// not registered with it yet. If the leader fenced their old registrations, an empty
// replica could be elected.
func TestEmptyBrokerWaitsForRegistrations(t *testing.T) {
	log := staticQuorumOfThree()[0]
	for id := int32(4); id <= 6; id++ {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId = id
		broker.Fenced = false
		log.addLatestVersion(1, broker)
	}

	addReplicatedTopic(log, 4, 5, 6)
	p := mustPlan(t, Options{Dead: []int32{2, 3, 5}, Node: defaultSeedNode}, log)
	cluster := clusterLedBy(t, p, 1, []int32{1, 2, 3}, []int32{4, 6})
	cluster.Since = time.Second
	emptyBroker := newTestMachine(t, "5", roleBroker, Blank, kafkaStopped)

	if turn := mustTurn(t, p, emptyBroker, cluster); turn.Task != Wait {
		t.Errorf("before the registrations: task = %s, want %s", turn.Task, Wait)
	}

	// A broker's epoch is the offset of its registration.
	cluster.State.Brokers[4].Epoch = cluster.State.Leader.Offset + 4
	cluster.State.Brokers[6].Epoch = cluster.State.Leader.Offset + 6
	if turn := mustTurn(t, p, emptyBroker, cluster); turn.Task != Start {
		t.Errorf("after the registrations: task = %s, want %s", turn.Task, Start)
	}
}

// TestReadClusterRejectsLeaderWithoutSeed uses supposedly dead controllers that were
// started with their old disks or with empty ones.
func TestReadClusterRejectsLeaderWithoutSeed(t *testing.T) {
	nodes := staticQuorumOfThree()
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, nodes[0])
	old := nodes[0].clone(2)
	tests := []struct {
		name   string
		leader *node
		want   string
	}{
		{name: "old disk", leader: old.elect(9, 2, 1, 2, 3), want: "recovery is no longer needed"},
		{
			name:   "empty disk",
			leader: newNode(3).elect(1, 3, 1, 2, 3),
			want:   "elected leader without the recovered metadata log",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := p.ReadCluster(&quorum.Status{LeaderID: test.leader.id}, test.leader.open(t))
			checkErrorContains(t, "ReadCluster", err, test.want)
		})
	}
}

// TestReadClusterReadsLeaderSnapshot uses a leader whose log starts at a snapshot that was taken
// after the recovery began.
func TestReadClusterReadsLeaderSnapshot(t *testing.T) {
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, staticQuorumOfThree()[0])
	snapshotEnd := p.Seed.EndOffset + 5
	const epochBeforeRecovery = 9
	isAcceptedByEpoch := map[int32]bool{p.Seed.Epoch + 1: true, epochBeforeRecovery: false}

	for epoch, want := range isAcceptedByEpoch {
		leader := newNode(1).snapshot(snapshotEnd, epoch)
		leader.base = snapshotEnd
		leader.next = snapshotEnd
		leader.addNoOps(epoch, 2)

		_, err := p.ReadCluster(&quorum.Status{LeaderID: 1}, leader.open(t))
		if isAccepted := err == nil; isAccepted != want {
			t.Errorf("epoch %d: ReadCluster error = %v, want success = %t", epoch, err, want)
		}
	}
}

// TestSeedOfAnotherPlanIsRejected uses two plans for the same logs, and a leader that has
// the seed of the first plan.
func TestSeedOfAnotherPlanIsRejected(t *testing.T) {
	log := staticQuorumOfThree()[0]
	broker := metadata.NewRegisterBrokerRecord()
	broker.BrokerId = 5
	broker.Fenced = false
	log.addLatestVersion(1, broker)
	first := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, log)
	second := mustPlan(t, Options{Dead: []int32{2, 3, 5}, Node: defaultSeedNode}, log)
	data, err := fs.ReadFile(seedFiles(t, first), metadataFolder+metalog.SegmentName(0))
	if err != nil {
		t.Fatal(err)
	}

	leader := newNode(1)
	leader.log = data
	leader.next = first.Seed.EndOffset
	leader.elect(first.Seed.Epoch+1, 1, 1, 2, 3)
	leaderLog := leader.open(t) // also adds the segment to leader.files

	machine := newTestMachine(t, "1", roleController, Before, kafkaStopped)
	machine.Node.MetadataLogDir = t.TempDir()
	if err := os.CopyFS(machine.Node.MetadataLogDir, leader.files); err != nil {
		t.Fatal(err)
	}
	status := &quorum.Status{LeaderID: 1}

	if _, err := first.ReadCluster(status, leaderLog); err != nil {
		t.Errorf("first plan: ReadCluster failed: %v", err)
	}
	if _, err := first.ReadMachine(machine.Node, fsx.OS{}); err != nil {
		t.Errorf("first plan: ReadMachine failed: %v", err)
	}

	const want = "the quorum leader (node 1) uses the metadata log of a different recovery"
	if _, err := second.ReadCluster(status, leaderLog); err == nil || err.Error() != want {
		t.Errorf("second plan: ReadCluster error = %v, want %q", err, want)
	}
	if _, err := second.ReadMachine(machine.Node, fsx.OS{}); err == nil {
		t.Error("second plan: ReadMachine succeeded, want an error")
	}
}

// TestUnmountedDiskIsRejected uses a surviving node whose log directory is empty.
func TestUnmountedDiskIsRejected(t *testing.T) {
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, staticQuorumOfThree()[0])
	machine := newTestMachine(t, "1", "broker,controller", Blank, kafkaStopped)
	machine.Bare = true
	_, err := p.Turn(machine, nil, seedNotStarted)
	checkErrorContains(t, "Turn", err, "/data is empty, but the recovery plan expects node 1 to have its data")

	machine.Bare = false // a different disk is mounted
	if turn := mustTurn(t, p, machine, nil); turn.Task != PlaceSeed {
		t.Errorf("task = %s, want %s", turn.Task, PlaceSeed)
	}

	_, err = p.Turn(machine, nil, seedStarted)
	checkErrorContains(t, "Turn", err, "was rolled back to an older state")
}

// TestTemporarySoleVoterRestarts uses a static quorum in which the seed's node was
// configured as the only voter until a second machine became available.
func TestTemporarySoleVoterRestarts(t *testing.T) {
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, staticQuorumOfThree()[0])
	one := newTestMachine(t, "1", roleController, Recovered, kafkaRunning)
	two := newTestMachine(t, "2", roleController, Recovered, kafkaRunning)
	tests := []struct {
		name       string
		machine    *Machine
		observers  []int32
		wantTask   Task
		wantOthers []int32
	}{
		{name: "node 1 alone", machine: one, wantTask: Continue, wantOthers: []int32{2}},
		{name: "node 2 follows", machine: two, observers: []int32{2}, wantTask: Continue, wantOthers: []int32{1}},
		{name: "node 1 with a follower", machine: one, observers: []int32{2}, wantTask: Restart},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			turn := mustTurn(t, p, test.machine, clusterLedBy(t, p, 1, []int32{1}, test.observers))
			if turn.Task != test.wantTask {
				t.Errorf("task = %s, want %s", turn.Task, test.wantTask)
			}
			if !slices.Equal(turn.Others, test.wantOthers) {
				t.Errorf("other nodes = %v, want %v", turn.Others, test.wantOthers)
			}
		})
	}
}

// TestRemovedVoterRejoinsOnlyAfterRecovery checks that a controller that was removed from
// the voter set rejoins it only if an earlier recovery removed it.
func TestRemovedVoterRejoinsOnlyAfterRecovery(t *testing.T) {
	// Only a recovery advances the epoch to epochStep.
	taskByEpoch := map[int32]Task{1: Continue, epochStep: Join}
	for epoch, want := range taskByEpoch {
		log := newNode(1).elect(epoch, 1, 1, 2).addVoterSet(epoch, 1, 2)
		opts := Options{Dead: []int32{2}, Standalone: true, Node: defaultSeedNode, Configs: controllerConfigs()}
		p := mustPlan(t, opts, log)
		machine := newTestMachine(t, "3", roleController, Recovered, kafkaRunning)
		turn := mustTurn(t, p, machine, clusterLedBy(t, p, 1, []int32{1}, []int32{3}))
		if turn.Task != want {
			t.Errorf("epoch %d: task = %s, want %s", epoch, turn.Task, want)
		}
	}
}

// TestWrongDirectoryIDIsRejected uses a machine whose directory ID differs from that of
// the voter in the seed.
func TestWrongDirectoryIDIsRejected(t *testing.T) {
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: defaultSeedNode}, dynamicQuorumOfThree()[0])
	machine := newTestMachine(t, "1", roleController, Empty, kafkaStopped)
	machine.DirectoryID = p.Seed.DirectoryID
	if turn := mustTurn(t, p, machine, nil); turn.Task != PlaceSeed {
		t.Errorf("task = %s, want %s", turn.Task, PlaceSeed)
	}

	machine.DirectoryID = directoryOf(9).String()
	_, err := p.Turn(machine, nil, seedNotStarted)
	checkErrorContains(t, "Turn", err, "the node would not be a voter")
}

// TestOutdatedBootstrapServers checks that a node is told to update a configuration that
// has the old controller addresses.
func TestOutdatedBootstrapServers(t *testing.T) {
	p := mustPlan(t,
		Options{
			Node: defaultSeedNode,
			Endpoints: []Endpoint{
				newEndpoint(1, "C", "new", 1),
				newEndpoint(2, "C", "new", 2),
				newEndpoint(3, "C", "new", 3),
			},
		},
		dynamicQuorumOfThree()...)
	machine := newTestMachine(t, "2", roleController, Before, kafkaStopped)

	const newSetting = "controller.quorum.bootstrap.servers=new:1,new:2,new:3"
	isOutdated := map[string]bool{"old:1": true, "new:1": false}
	for servers, want := range isOutdated {
		machine.Node.BootstrapServers = []string{servers}
		turn := mustTurn(t, p, machine, nil)
		if turn.Task != Wait {
			t.Errorf("servers %s: task = %s, want %s", servers, turn.Task, Wait)
		}
		if got := strings.Contains(strings.Join(turn.Next, " "), newSetting); got != want {
			t.Errorf("servers %s: %q has the new setting = %t, want %t", servers, turn.Next, got, want)
		}
	}
}

func TestInstallSeedRejectsDamagedChecksum(t *testing.T) {
	invalidLengths := []int{0, 63, 66} // a SHA-256 checksum has 64 digits
	for _, digits := range invalidLengths {
		p := &Plan{Files: []stage.File{{Path: "meta.properties", SHA256: strings.Repeat("a", digits)}}}
		err := p.InstallSeed(t.Context(), &Machine{}, "seed")
		checkErrorContains(t, fmt.Sprintf("InstallSeed with %d digits", digits), err, "the recovery plan is corrupt")
	}
}
