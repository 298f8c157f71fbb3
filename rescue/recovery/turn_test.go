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

// machineOf is the machine of a node with a configuration.
func machineOf(t *testing.T, id string, roles string, disk Disk, runs bool) *Machine {
	t.Helper()
	text := "process.roles=" + roles + "\nnode.id=" + id + "\nlog.dirs=/data\ncontroller.listener.names=C\nlisteners="
	if strings.Contains(roles, roleController) {
		text += "C://c:9093"
	}
	if strings.Contains(roles, roleBroker) {
		text = strings.Replace(text, "listeners=", "listeners=PLAINTEXT://c:9092,", 1)
	}
	text = strings.TrimSuffix(text, ",") + "\nlistener.security.protocol.map=C:PLAINTEXT,PLAINTEXT:PLAINTEXT\ncontroller.quorum.voters=1@c1:9093,2@c2:9093,3@c3:9093\n"
	verdict := config.Check([]byte(text), config.Options{File: "node" + id, Release: release.V3_9})
	if verdict.Refusal != nil {
		t.Fatal(verdict.Refusal.Message)
	}
	return &Machine{Node: verdict.Node, Disk: disk, Runs: runs}
}

// ledBy is a cluster in which so many voters and observers follow the leader.
func ledBy(t *testing.T, p *Plan, leader int32, voters, observers []int32) *Cluster {
	t.Helper()
	c := &Cluster{Status: &quorum.Status{LeaderID: leader, LeaderEpoch: p.Seed.Epoch + 1}, State: load(t, madeLog(t, p)), Since: time.Hour}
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

// TestTurnsOfBrokers has brokers that all failed at once. Those with their disks start at any time, and the one without waits for them.
func TestTurnsOfBrokers(t *testing.T) {
	log := quorumOfThree()[0]
	for id := int32(4); id <= 6; id++ {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId, broker.Fenced = id, true
		log.newest(1, broker)
	}
	addReplicatedTopic(log, 4, 5, 6)
	p := planned(t, Options{Dead: []int32{2, 3, 5}, Node: -1}, log)
	c := ledBy(t, p, 1, []int32{1, 2, 3}, nil)
	for id, want := range map[string]Task{"4": Start, "5": Wait, "6": Start} {
		disk := Before
		if id == "5" {
			disk = Blank
		}
		turn, err := p.Turn(machineOf(t, id, roleBroker, disk, false), c, false)
		if err != nil || turn.Task != want {
			t.Errorf("broker %s: %+v, %v", id, turn, err)
		}
	}
	turn, err := p.Turn(machineOf(t, "5", roleBroker, Blank, false), c, false)
	if err != nil || turn.Reason != OtherBrokersFirst || !slices.Equal(turn.Others, []int32{4, 6}) {
		t.Errorf("%q, %v", turn.Next, err)
	}
	// Who waited on the machine of node 1 would wait without end.
	turn, err = p.Turn(machineOf(t, "1", roleController, Recovered, true), c, false)
	if err != nil || turn.Task != Continue || !slices.Equal(turn.Others, []int32{4, 6}) {
		t.Errorf("node 1: %+v, %v", turn, err)
	}
}

// TestBrokersThatTheLeaderTakesForRunning has three brokers that were not fenced when everything failed, of which one runs again.
func TestBrokersThatTheLeaderTakesForRunning(t *testing.T) {
	nodes := dynamicOfThree()
	for id := int32(4); id <= 6; id++ {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId, broker.Fenced = id, false
		nodes[0].add(1, broker)
	}
	addReplicatedTopic(nodes[0], 4, 5, 6)
	p := planned(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, nodes[0])
	c := ledBy(t, p, 1, []int32{1}, []int32{4})
	turn, err := p.Turn(machineOf(t, "4", roleBroker, Recovered, true), c, false)
	if err != nil || turn.Task == Finished || !slices.Equal(turn.Others, []int32{2, 3, 5, 6}) {
		t.Errorf("%+v, %v", turn, err)
	}
}

// TestBrokersThatCopyTheLog has two brokers that follow a new leader, which knows them from before its election. One of them may have a new process
// that the leader does not register yet: when it fences the old one, an empty replica could lead.
func TestBrokersThatCopyTheLog(t *testing.T) {
	log := quorumOfThree()[0]
	for id := int32(4); id <= 6; id++ {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId, broker.Fenced = id, false
		log.newest(1, broker)
	}
	addReplicatedTopic(log, 4, 5, 6)
	p := planned(t, Options{Dead: []int32{2, 3, 5}, Node: -1}, log)
	c := ledBy(t, p, 1, []int32{1, 2, 3}, []int32{4, 6})
	c.Since = time.Second
	for _, want := range []Task{Wait, Start} {
		turn, err := p.Turn(machineOf(t, "5", roleBroker, Blank, false), c, false)
		if err != nil || turn.Task != want {
			t.Errorf("%+v, %v", turn, err)
		}
		for _, id := range []int32{4, 6} { // they register
			c.State.Brokers[id].Epoch = c.State.Leader.Offset + int64(id)
		}
	}
}

// TestOtherLeaders has controllers that were started while somebody recovers: those that counted as dead, with their old disks, or with empty ones.
func TestOtherLeaders(t *testing.T) {
	nodes := quorumOfThree()
	p := planned(t, Options{Dead: []int32{2, 3}, Node: -1}, nodes[0])
	old := newNode(2)
	old.log, old.next = slices.Clone(nodes[0].log), nodes[0].next
	for log, want := range map[*node]string{
		old.elect(9, 2, 1, 2, 3): "recovery is no longer needed", newNode(3).elect(1, 3, 1, 2, 3): "elected leader without the recovered metadata log",
	} {
		if _, err := p.See(&quorum.Status{LeaderID: log.id}, log.open(t)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("node %d: %v", log.id, err)
		}
	}
}

// TestSnapshotOfLeader has a leader that has made a snapshot since the recovery began, as it does each hour. Its log is read from there on.
func TestSnapshotOfLeader(t *testing.T) {
	p := planned(t, Options{Dead: []int32{2, 3}, Node: -1}, quorumOfThree()[0])
	for epoch, want := range map[int32]bool{p.Seed.Epoch + 1: true, 9: false} {
		leader := newNode(1).snapshot(p.Seed.EndOffset+5, epoch)
		leader.base, leader.next = p.Seed.EndOffset+5, p.Seed.EndOffset+5
		leader.noop(epoch, 2)
		if c, err := p.See(&quorum.Status{LeaderID: 1}, leader.open(t)); (err == nil) != want {
			t.Errorf("epoch %d: %+v, %v", epoch, c, err)
		}
	}
}

// TestAnotherSeed has a second plan of the same copies, which also names a dead broker, and a node that leads with the seed of the first one.
func TestAnotherSeed(t *testing.T) {
	log := quorumOfThree()[0]
	broker := metadata.NewRegisterBrokerRecord()
	broker.BrokerId, broker.Fenced = 5, false
	log.newest(1, broker)
	first, second := planned(t, Options{Dead: []int32{2, 3}, Node: -1}, log), planned(t, Options{Dead: []int32{2, 3, 5}, Node: -1}, log)
	data, err := fs.ReadFile(made(t, first), metadataFolder+metalog.SegmentName(0))
	if err != nil {
		t.Fatal(err)
	}
	leader := newNode(1)
	leader.log, leader.next = data, first.Seed.EndOffset
	leader.elect(first.Seed.Epoch+1, 1, 1, 2, 3)
	for p, want := range map[*Plan]string{first: "", second: "the quorum leader (node 1) uses the metadata log of a different recovery"} {
		if _, err := p.See(&quorum.Status{LeaderID: 1}, leader.open(t)); fmt.Sprint(err) != cmp.Or(want, "<nil>") {
			t.Errorf("%v, want %q", err, want)
		}
		machine := machineOf(t, "1", roleController, Before, false)
		machine.Node.MetadataLogDir = t.TempDir()
		if err := os.CopyFS(machine.Node.MetadataLogDir, leader.files); err != nil {
			t.Fatal(err)
		}
		if _, err := p.Look(machine.Node, fsx.OS{}); (err == nil) != (want == "") {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// TestDiskThatIsNotMounted has a broker that survives by the plan, and an empty directory where its disk should be.
func TestDiskThatIsNotMounted(t *testing.T) {
	p := planned(t, Options{Dead: []int32{2, 3}, Node: -1}, quorumOfThree()[0])
	m := machineOf(t, "1", "broker,controller", Blank, false)
	m.Bare = true
	if _, err := p.Turn(m, nil, false); err == nil || !strings.Contains(err.Error(), "/data is empty, but the recovery plan expects node 1 to have its data") {
		t.Errorf("%v", err)
	}
	m.Bare = false // another disk is there
	if turn, err := p.Turn(m, nil, false); err != nil || turn.Task != PlaceSeed {
		t.Errorf("%+v, %v", turn, err)
	}
	if _, err := p.Turn(m, nil, true); err == nil || !strings.Contains(err.Error(), "was rolled back to an older state") {
		t.Errorf("%v", err)
	}
}

// TestLeaderAlone has a static quorum in which a person let the seed's node lead alone until a second machine was there.
func TestLeaderAlone(t *testing.T) {
	p := planned(t, Options{Dead: []int32{2, 3}, Node: -1}, quorumOfThree()[0])
	one, two := machineOf(t, "1", roleController, Recovered, true), machineOf(t, "2", roleController, Recovered, true)
	for _, step := range []struct {
		m         *Machine
		observers []int32
		task      Task
		next      []int32
	}{{one, nil, Continue, []int32{2}}, {two, []int32{2}, Continue, []int32{1}}, {one, []int32{2}, Restart, []int32{}}} {
		turn, err := p.Turn(step.m, ledBy(t, p, 1, []int32{1}, step.observers), false)
		if err != nil || turn.Task != step.task || !slices.Equal(turn.Others, step.next) {
			t.Errorf("node %d: %+v, %v", step.m.Node.NodeID, turn, err)
		}
	}
}

// TestRemovedVoter has a controller that was removed from the voters before the disaster. It gets its vote back only if that was another recovery.
func TestRemovedVoter(t *testing.T) {
	for epoch, want := range map[int32]Task{1: Continue, epochStep: Join} {
		log := newNode(1).elect(epoch, 1, 1, 2).votes(epoch, 1, 2)
		p := planned(t, Options{Dead: []int32{2}, Standalone: true, Node: -1, Configs: configs()}, log)
		turn, err := p.Turn(machineOf(t, "3", roleController, Recovered, true), ledBy(t, p, 1, []int32{1}, []int32{3}), false)
		if err != nil || turn.Task != want {
			t.Errorf("epoch %d: %+v, %v", epoch, turn, err)
		}
	}
}

// TestOtherDirectory has a machine whose directory ID is not the one that votes by the seed.
func TestOtherDirectory(t *testing.T) {
	p := planned(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, dynamicOfThree()[0])
	m := machineOf(t, "1", roleController, Empty, false)
	m.DirectoryID = p.Seed.DirectoryID
	if turn, err := p.Turn(m, nil, false); err != nil || turn.Task != PlaceSeed {
		t.Errorf("its own: %+v, %v", turn, err)
	}
	m.DirectoryID = directoryOf(9).String()
	if _, err := p.Turn(m, nil, false); err == nil || !strings.Contains(err.Error(), "the node would not be a voter") {
		t.Errorf("another: %v", err)
	}
}

// TestOldAddresses has a node whose configuration still names the controllers where they were.
func TestOldAddresses(t *testing.T) {
	p := planned(t, Options{Node: -1, Endpoints: []Endpoint{{1, "C", "new", 1}, {2, "C", "new", 2}, {3, "C", "new", 3}}}, dynamicOfThree()...)
	m := machineOf(t, "2", roleController, Before, false)
	for servers, want := range map[string]bool{"old:1": true, "new:1": false} {
		m.Node.BootstrapServers = []string{servers}
		turn, err := p.Turn(m, nil, false)
		if err != nil || turn.Task != Wait || strings.Contains(strings.Join(turn.Next, " "), "controller.quorum.bootstrap.servers=new:1,new:2,new:3") != want {
			t.Errorf("%s: %+v, %v", servers, turn, err)
		}
	}
}

func TestPlaceRefusesADamagedChecksum(t *testing.T) {
	for _, digits := range []int{0, 63, 66} {
		p := &Plan{Files: []stage.File{{Path: "meta.properties", SHA256: strings.Repeat("a", digits)}}}
		if err := p.Place(t.Context(), &Machine{}, "seed"); err == nil || !strings.Contains(err.Error(), "the recovery plan is corrupt") {
			t.Errorf("%d digits: %v", digits, err)
		}
	}
}
