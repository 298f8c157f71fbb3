package recovery

import (
	"cmp"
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

// newTestMachine returns the machine of a node of a static quorum with the given ID and
// process.roles.
func newTestMachine(t *testing.T, id string, roles string, disk Disk, runs bool) *Machine {
	t.Helper()
	text := "process.roles=" + roles + "\nnode.id=" + id + "\nlog.dirs=/data\ncontroller.listener.names=C\nlisteners="
	if strings.Contains(roles, roleController) {
		text += "C://c:9093"
	}
	if strings.Contains(roles, roleBroker) {
		text = strings.Replace(text, "listeners=", "listeners=PLAINTEXT://c:9092,", 1)
	}

	text = strings.TrimSuffix(text, ",") + "\nlistener.security.protocol.map=C:PLAINTEXT,PLAINTEXT:PLAINTEXT\n" +
		"controller.quorum.voters=1@c1:9093,2@c2:9093,3@c3:9093\n"
	verdict := config.Check([]byte(text), config.Options{File: "node" + id, Release: release.V3_9})
	if verdict.Refusal != nil {
		t.Fatal(verdict.Refusal.Message)
	}
	return &Machine{Node: verdict.Node, Disk: disk, Running: runs}
}

// clusterLedBy returns a cluster that runs with the seed of p, and whose voters and
// observers have caught up with leader.
func clusterLedBy(t *testing.T, p *Plan, leader int32, voters, observers []int32) *Cluster {
	t.Helper()
	c := &Cluster{
		Status: &quorum.Status{LeaderID: leader, LeaderEpoch: p.Seed.Epoch + 1},
		State:  loadImage(t, seedLog(t, p)),
		Since:  time.Hour,
	}

	for _, id := range voters {
		c.Voters = append(c.Voters, quorum.Replica{ID: id})
	}
	for _, id := range observers {
		c.Observers = append(c.Observers, quorum.Replica{ID: id})
	}
	return c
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
	p := mustPlan(t, Options{Dead: []int32{2, 3, 5}, Node: -1}, log)
	c := clusterLedBy(t, p, 1, []int32{1, 2, 3}, nil)
	for id, want := range map[string]Task{"4": Start, "5": Wait, "6": Start} {
		disk := Before
		if id == "5" {
			disk = Blank
		}

		turn, err := p.Turn(newTestMachine(t, id, roleBroker, disk, false), c, false)
		if err != nil || turn.Task != want {
			t.Errorf("broker %s: Turn = %+v, %v; want task %s", id, turn, err, want)
		}
	}

	turn, err := p.Turn(newTestMachine(t, "5", roleBroker, Blank, false), c, false)
	if err != nil || turn.Reason != OtherBrokersFirst || !slices.Equal(turn.Others, []int32{4, 6}) {
		t.Errorf("broker 5: Turn = %+v, %v; want to wait for brokers 4 and 6", turn, err)
	}
	// Waiting on node 1 would never end, so the operator is sent to the brokers.
	turn, err = p.Turn(newTestMachine(t, "1", roleController, Recovered, true), c, false)
	if err != nil || turn.Task != Continue || !slices.Equal(turn.Others, []int32{4, 6}) {
		t.Errorf("node 1: Turn = %+v, %v; want to continue on brokers 4 and 6", turn, err)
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
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, nodes[0])
	c := clusterLedBy(t, p, 1, []int32{1}, []int32{4})
	turn, err := p.Turn(newTestMachine(t, "4", roleBroker, Recovered, true), c, false)
	if err != nil || turn.Task == Finished || !slices.Equal(turn.Others, []int32{2, 3, 5, 6}) {
		t.Errorf("Turn = %+v, %v; want nodes 2, 3, 5 and 6 to be pending", turn, err)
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
	p := mustPlan(t, Options{Dead: []int32{2, 3, 5}, Node: -1}, log)
	c := clusterLedBy(t, p, 1, []int32{1, 2, 3}, []int32{4, 6})
	c.Since = time.Second
	for _, want := range []Task{Wait, Start} {
		turn, err := p.Turn(newTestMachine(t, "5", roleBroker, Blank, false), c, false)
		if err != nil || turn.Task != want {
			t.Errorf("Turn = %+v, %v; want task %s", turn, err, want)
		}

		for _, id := range []int32{4, 6} { // the brokers register
			c.State.Brokers[id].Epoch = c.State.Leader.Offset + int64(id)
		}
	}
}

// TestSeeRejectsLeaderWithoutSeed uses supposedly dead controllers that were started with
// their old disks or with empty ones.
func TestSeeRejectsLeaderWithoutSeed(t *testing.T) {
	nodes := staticQuorumOfThree()
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1}, nodes[0])
	old := newNode(2)
	old.log = slices.Clone(nodes[0].log)
	old.next = nodes[0].next
	tests := map[*node]string{
		old.elect(9, 2, 1, 2, 3):        "recovery is no longer needed",
		newNode(3).elect(1, 3, 1, 2, 3): "elected leader without the recovered metadata log",
	}

	for log, want := range tests {
		if _, err := p.ReadCluster(&quorum.Status{LeaderID: log.id}, log.open(t)); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("leader %d: See error = %v, want %q", log.id, err, want)
		}
	}
}

// TestSeeReadsLeaderSnapshot uses a leader whose log starts at a snapshot that was taken
// after the recovery began.
func TestSeeReadsLeaderSnapshot(t *testing.T) {
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1}, staticQuorumOfThree()[0])
	for epoch, want := range map[int32]bool{p.Seed.Epoch + 1: true, 9: false} {
		leader := newNode(1).snapshot(p.Seed.EndOffset+5, epoch)
		leader.base = p.Seed.EndOffset + 5
		leader.next = p.Seed.EndOffset + 5
		leader.addNoOps(epoch, 2)
		if c, err := p.ReadCluster(&quorum.Status{LeaderID: 1}, leader.open(t)); (err == nil) != want {
			t.Errorf("epoch %d: See = %+v, %v; want success = %t", epoch, c, err, want)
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
	first := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1}, log)
	second := mustPlan(t, Options{Dead: []int32{2, 3, 5}, Node: -1}, log)
	data, err := fs.ReadFile(seedFiles(t, first), metadataFolder+metalog.SegmentName(0))
	if err != nil {
		t.Fatal(err)
	}

	leader := newNode(1)
	leader.log = data
	leader.next = first.Seed.EndOffset
	leader.elect(first.Seed.Epoch+1, 1, 1, 2, 3)
	tests := map[*Plan]string{
		first:  "",
		second: "the quorum leader (node 1) uses the metadata log of a different recovery",
	}

	for p, want := range tests {
		if _, err := p.ReadCluster(
			&quorum.Status{LeaderID: 1},
			leader.open(t),
		); fmt.Sprint(
			err,
		) != cmp.Or(
			want,
			"<nil>",
		) {
			t.Errorf("See error = %v, want %q", err, want)
		}
		machine := newTestMachine(t, "1", roleController, Before, false)
		machine.Node.MetadataLogDir = t.TempDir()
		if err := os.CopyFS(machine.Node.MetadataLogDir, leader.files); err != nil {
			t.Fatal(err)
		}
		if _, err := p.ReadMachine(machine.Node, fsx.OS{}); (err == nil) != (want == "") {
			t.Errorf("Look error = %v, want failure = %t", err, want != "")
		}
	}
}

// TestUnmountedDiskIsRejected uses a surviving node whose log directory is empty.
func TestUnmountedDiskIsRejected(t *testing.T) {
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1}, staticQuorumOfThree()[0])
	m := newTestMachine(t, "1", "broker,controller", Blank, false)
	m.Bare = true
	if _, err := p.Turn(m, nil, false); err == nil ||
		!strings.Contains(err.Error(), "/data is empty, but the recovery plan expects node 1 to have its data") {
		t.Errorf("Turn error = %v, want an error about the empty directory", err)
	}

	m.Bare = false // a different disk is mounted
	if turn, err := p.Turn(m, nil, false); err != nil || turn.Task != PlaceSeed {
		t.Errorf("Turn = %+v, %v; want task %s", turn, err, PlaceSeed)
	}
	if _, err := p.Turn(m, nil, true); err == nil ||
		!strings.Contains(err.Error(), "was rolled back to an older state") {
		t.Errorf("Turn error = %v, want an error about a rollback", err)
	}
}

// TestTemporarySoleVoterRestarts uses a static quorum in which the seed's node was
// configured as the only voter until a second machine became available.
func TestTemporarySoleVoterRestarts(t *testing.T) {
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1}, staticQuorumOfThree()[0])
	one := newTestMachine(t, "1", roleController, Recovered, true)
	two := newTestMachine(t, "2", roleController, Recovered, true)
	tests := []struct {
		m         *Machine
		observers []int32
		task      Task
		next      []int32
	}{
		{m: one, task: Continue, next: []int32{2}},
		{m: two, observers: []int32{2}, task: Continue, next: []int32{1}},
		{m: one, observers: []int32{2}, task: Restart, next: []int32{}},
	}

	for _, step := range tests {
		turn, err := p.Turn(step.m, clusterLedBy(t, p, 1, []int32{1}, step.observers), false)
		if err != nil || turn.Task != step.task || !slices.Equal(turn.Others, step.next) {
			t.Errorf("node %d: Turn = %+v, %v; want task %s and nodes %v", step.m.Node.NodeID, turn, err, step.task,
				step.next)
		}
	}
}

// TestRemovedVoter checks that a controller that was removed from the voter set rejoins
// it only if an earlier recovery removed it.
func TestRemovedVoter(t *testing.T) {
	for epoch, want := range map[int32]Task{1: Continue, epochStep: Join} {
		log := newNode(1).elect(epoch, 1, 1, 2).addVoterSet(epoch, 1, 2)
		p := mustPlan(t, Options{Dead: []int32{2}, Standalone: true, Node: -1, Configs: controllerConfigs()}, log)
		turn, err := p.Turn(newTestMachine(t, "3", roleController, Recovered, true),
			clusterLedBy(t, p, 1, []int32{1}, []int32{3}), false)
		if err != nil || turn.Task != want {
			t.Errorf("epoch %d: Turn = %+v, %v; want task %s", epoch, turn, err, want)
		}
	}
}

// TestWrongDirectoryIDIsRejected uses a machine whose directory ID differs from that of
// the voter in the seed.
func TestWrongDirectoryIDIsRejected(t *testing.T) {
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, dynamicQuorumOfThree()[0])
	m := newTestMachine(t, "1", roleController, Empty, false)
	m.DirectoryID = p.Seed.DirectoryID
	if turn, err := p.Turn(m, nil, false); err != nil || turn.Task != PlaceSeed {
		t.Errorf("same directory ID: Turn = %+v, %v; want task %s", turn, err, PlaceSeed)
	}

	m.DirectoryID = directoryOf(9).String()
	if _, err := p.Turn(m, nil, false); err == nil || !strings.Contains(err.Error(), "the node would not be a voter") {
		t.Errorf("different directory ID: Turn error = %v, want \"would not be a voter\"", err)
	}
}

// TestOutdatedBootstrapServers checks that a node is told to update a configuration that
// has the old controller addresses.
func TestOutdatedBootstrapServers(t *testing.T) {
	p := mustPlan(t,
		Options{
			Node: -1,
			Endpoints: []Endpoint{
				newEndpoint(1, "C", "new", 1),
				newEndpoint(2, "C", "new", 2),
				newEndpoint(3, "C", "new", 3),
			},
		},
		dynamicQuorumOfThree()...)
	m := newTestMachine(t, "2", roleController, Before, false)
	for servers, want := range map[string]bool{"old:1": true, "new:1": false} {
		m.Node.BootstrapServers = []string{servers}
		turn, err := p.Turn(m, nil, false)
		if err != nil || turn.Task != Wait ||
			strings.Contains(strings.Join(turn.Next, " "),
				"controller.quorum.bootstrap.servers=new:1,new:2,new:3") != want {
			t.Errorf("servers %s: Turn = %+v, %v; want to wait, with new addresses = %t", servers, turn, err, want)
		}
	}
}

func TestPlaceRefusesADamagedChecksum(t *testing.T) {
	for _, digits := range []int{0, 63, 66} {
		p := &Plan{Files: []stage.File{{Path: "meta.properties", SHA256: strings.Repeat("a", digits)}}}
		if err := p.InstallSeed(t.Context(), &Machine{}, "seed"); err == nil ||
			!strings.Contains(err.Error(), "the recovery plan is corrupt") {
			t.Errorf("checksum of %d digits: Place error = %v, want a corrupt plan", digits, err)
		}
	}
}
