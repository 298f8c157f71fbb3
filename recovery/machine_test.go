package recovery

import (
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// newTestMachine returns the machine of a node of a static quorum with the given ID and
// process.roles.
func newTestMachine(t *testing.T, id, roles string, disk Disk) *Machine {
	t.Helper()
	var listeners []string
	if strings.Contains(roles, RoleBroker) {
		listeners = append(listeners, "PLAINTEXT://c:9092")
	}
	if strings.Contains(roles, RoleController) {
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
	return &Machine{Node: verdict.Node, Disk: disk}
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

	tests := []struct {
		name    string
		epoch   int32
		wantErr bool
	}{
		{name: "epoch after the seed", epoch: p.Seed.Epoch + 1, wantErr: false},
		{name: "epoch before the recovery", epoch: 9, wantErr: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			leader := newNode(1).snapshot(snapshotEnd, test.epoch)
			leader.base = snapshotEnd
			leader.next = snapshotEnd
			leader.addNoOps(test.epoch, 2)

			_, err := p.ReadCluster(&quorum.Status{LeaderID: 1}, leader.open(t))
			if gotErr := err != nil; gotErr != test.wantErr {
				t.Errorf("ReadCluster error = %v, want an error = %t", err, test.wantErr)
			}
		})
	}
}

// TestSeedOfAnotherPlanIsRejected uses two plans for the same logs, and a leader that has
// the seed of the first plan.
func TestSeedOfAnotherPlanIsRejected(t *testing.T) {
	log := staticQuorumOfThree()[0].registerBrokers(brokersUnfenced, 5)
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

	machine := newTestMachine(t, "1", RoleController, PreRecovery)
	machine.Node.MetadataLogDir = t.TempDir()
	if err := os.CopyFS(machine.Node.MetadataLogDir, leader.files); err != nil {
		t.Fatal(err)
	}
	status := &quorum.Status{LeaderID: 1}

	if _, err := first.ReadCluster(status, leaderLog); err != nil {
		t.Errorf("first plan: ReadCluster failed: %v", err)
	}
	if _, err := first.Rollout().ReadMachine(machine.Node, fsx.OS{}); err != nil {
		t.Errorf("first plan: ReadMachine failed: %v", err)
	}

	const want = "the quorum leader (node 1) uses the metadata log of a different recovery"
	if _, err := second.ReadCluster(status, leaderLog); err == nil || err.Error() != want {
		t.Errorf("second plan: ReadCluster error = %v, want %q", err, want)
	}
	if _, err := second.Rollout().ReadMachine(machine.Node, fsx.OS{}); err == nil {
		t.Error("second plan: ReadMachine succeeded, want an error")
	}
}
