package impact_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// topicID is the ID of orders, the only topic in these tests.
var topicID = metadata.UUID{15: 9}

// newCluster returns a cluster with controllers 1 to 3, brokers 11 to 13, and a topic that
// has the given configs and a single partition. The brokers in fenced are fenced.
func newCluster(partition *metadata.PartitionRecord, configs map[string]string, fenced ...int32) *impact.Cluster {
	records := []metadata.Record{&metadata.TopicRecord{Name: "orders", TopicId: topicID}}
	for id := int32(11); id <= 13; id++ {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId = id
		broker.Fenced = slices.Contains(fenced, id)
		records = append(records, broker)
	}

	records = append(records, partition)
	for key, value := range configs {
		records = append(records, &metadata.ConfigRecord{
			ResourceType: image.TopicConfig,
			ResourceName: "orders",
			Name:         key,
			Value:        metadata.Str(value),
		})
	}

	builder := image.NewBuilder(image.Options{})
	for i, record := range records {
		builder.Apply(&metalog.Record{Offset: int64(i), Record: record})
	}
	builder.Image().AddStaticVoters([]int32{1, 2, 3})
	return &impact.Cluster{State: builder.Image()}
}

// newPartition returns a partition of the test topic, led by the first replica in isr.
func newPartition(replicas, isr []int32) *metadata.PartitionRecord {
	partition := metadata.NewPartitionRecord()
	partition.TopicId = topicID
	partition.Replicas = replicas
	partition.Isr = isr
	partition.Leader = isr[0]
	return partition
}

// newInSyncCluster returns a cluster whose partition has the given replicas, all in sync.
func newInSyncCluster(replicas ...int32) *impact.Cluster {
	return newCluster(newPartition(replicas, slices.Clone(replicas)), nil)
}

// The conformance test TestImpact checks the same situations against real brokers.
func TestEffectOfOutageOnPartition(t *testing.T) {
	minISR2 := map[string]string{facts.MinISR: "2"}
	minISR3 := map[string]string{facts.MinISR: "3"}
	unclean := map[string]string{facts.Unclean: "true"}

	tests := []struct {
		name          string
		replicas, isr []int32
		elr           []int32 // eligible leader replicas
		configs       map[string]string
		fenced        []int32 // brokers that are already fenced
		down          []int32 // brokers that stop
		want          impact.Effect
		wantLeader    int32 // checked only if the partition is affected
	}{
		{
			name:       "enough replicas",
			replicas:   []int32{13, 11, 12},
			isr:        []int32{13, 11, 12},
			configs:    minISR2,
			down:       []int32{13},
			want:       impact.None,
			wantLeader: 11,
		},
		{
			name:       "minimum not met",
			replicas:   []int32{13, 11, 12},
			isr:        []int32{13, 11, 12},
			configs:    minISR3,
			down:       []int32{13},
			want:       impact.RefusesWrites,
			wantLeader: 11,
		},
		{
			name:       "minimum above replicas",
			replicas:   []int32{13, 11},
			isr:        []int32{13, 11},
			configs:    minISR3,
			down:       []int32{13},
			want:       impact.RefusesWrites,
			wantLeader: 11,
		},
		{
			name:       "only replica",
			replicas:   []int32{13},
			isr:        []int32{13},
			down:       []int32{13},
			want:       impact.Offline,
			wantLeader: image.NoLeader,
		},
		{
			name:       "last copy",
			replicas:   []int32{12, 13},
			isr:        []int32{12, 13},
			down:       []int32{13},
			want:       impact.LastCopy,
			wantLeader: 12,
		},
		{
			name:       "out of sync",
			replicas:   []int32{12, 13},
			isr:        []int32{12},
			down:       []int32{12},
			want:       impact.Offline,
			wantLeader: image.NoLeader,
		},
		{
			name:       "unclean election",
			replicas:   []int32{12, 13},
			isr:        []int32{12},
			configs:    unclean,
			down:       []int32{12},
			want:       impact.LosesRecords,
			wantLeader: 13,
		},
		{
			name:       "unclean election without a candidate",
			replicas:   []int32{12, 13},
			isr:        []int32{12},
			configs:    unclean,
			fenced:     []int32{13},
			down:       []int32{12},
			want:       impact.Offline,
			wantLeader: image.NoLeader,
		},
		{
			name:       "eligible leader",
			replicas:   []int32{12, 13},
			isr:        []int32{12},
			elr:        []int32{13},
			down:       []int32{12},
			want:       impact.None,
			wantLeader: 13,
		},
		{
			name:       "broker has no replica",
			replicas:   []int32{11, 12},
			isr:        []int32{11, 12},
			configs:    minISR2,
			down:       []int32{13},
			want:       impact.None,
			wantLeader: 11,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			partition := newPartition(test.replicas, test.isr)
			partition.EligibleLeaderReplicas = test.elr
			report := newCluster(partition, test.configs, test.fenced...).PredictOutage(test.down)

			// The report omits an unaffected partition, whose effect is the zero value None.
			var got impact.Partition
			if len(report.Partitions) > 0 {
				got = report.Partitions[0]
			}
			if got.Effect != test.want {
				t.Errorf("effect = %v, want %v", got.Effect, test.want)
			}
			if got.Effect > impact.None && got.Leader != test.wantLeader {
				t.Errorf("leader = %d, want %d", got.Leader, test.wantLeader)
			}
			if wantLoss := test.want > impact.LastCopy; report.Loss() != wantLoss {
				t.Errorf("Loss() = %t, want %t", report.Loss(), wantLoss)
			}
		})
	}
}

// A file that omits a key, such as a controller's, must not reset a broker's value.
func TestConfigureKeepsEarlierValues(t *testing.T) {
	cluster := newCluster(newPartition([]int32{11, 12}, []int32{11}), nil)
	for _, properties := range []string{"process.roles=broker\nmin.insync.replicas=2", "process.roles=controller"} {
		cluster.Configure(config.Check([]byte(properties), config.Options{Release: release.Newest()}).Node)
	}

	got := cluster.CurrentDamage().Partitions
	if len(got) != 1 {
		t.Fatalf("CurrentDamage().Partitions = %+v, want 1 partition", got)
	}
	if got[0].Effect != impact.RefusesWrites {
		t.Errorf("Effect = %v, want %v", got[0].Effect, impact.RefusesWrites)
	}
}

func TestQuorumMajority(t *testing.T) {
	tests := []struct {
		name         string
		down         []int32
		wantMajority bool
	}{
		{name: "one of three voters down", down: []int32{3}, wantMajority: true},
		{name: "two of three voters down", down: []int32{2, 3}, wantMajority: false},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := newInSyncCluster(11).PredictOutage(test.down)
			if report.Quorum.Majority != test.wantMajority {
				t.Errorf("Majority = %t, want %t", report.Quorum.Majority, test.wantMajority)
			}
			if wantLoss := !test.wantMajority; report.Loss() != wantLoss {
				t.Errorf("Loss() = %t, want %t", report.Loss(), wantLoss)
			}
		})
	}
}

// The last in-sync replica can restart safely only after the fenced broker has returned.
func TestRollingRestartsFencedBrokerFirst(t *testing.T) {
	const fencedBroker = 13
	cluster := newCluster(newPartition([]int32{11, fencedBroker}, []int32{11}), nil, fencedBroker)
	cluster.ConfirmDefaultMinISR()

	var order []int32
	for _, step := range cluster.Rolling(impact.AllReports) {
		order = append(order, step.Node)
		if step.Report.Loss() {
			t.Errorf("restarting node %d affects %+v, want no loss", step.Node, step.Report.Partitions)
		}
	}
	if want := []int32{fencedBroker, 1, 2, 3, 11, 12}; !slices.Equal(order, want) {
		t.Errorf("order = %v, want %v", order, want)
	}
}

func TestRollingRestartsOnlyReplicaLast(t *testing.T) {
	steps := newInSyncCluster(11).Rolling(impact.AllReports)
	last := steps[len(steps)-1]
	if last.Node != 11 {
		t.Errorf("the last step restarts node %d, want 11", last.Node)
	}
	if !last.Report.Loss() {
		t.Errorf("the last step has the report %+v, want a loss", last.Report)
	}
}

// No node may stop while a replica or a voter is missing. Otherwise, the restart with the
// smallest loss comes first.
func TestNextChoosesSafestNodeOrWaits(t *testing.T) {
	const allRestarted = "all nodes have restarted"

	inSync := newInSyncCluster(11, 12)
	singleReplica := newInSyncCluster(11)
	underReplicated := newCluster(newPartition([]int32{11, 12}, []int32{11}), nil)

	const unusedBroker = 13
	unusedBrokerFenced := newCluster(newPartition([]int32{11, 12}, []int32{11, 12}), nil, unusedBroker)

	unreachableVoter := newInSyncCluster(11, 12)
	unreachableVoter.Silent = []int32{3}

	removedController := newInSyncCluster(11, 12)
	removedController.State.Controllers[4] = &image.Controller{ID: 4}
	removedController.Silent = []int32{4}

	tests := []struct {
		name       string
		cluster    *impact.Cluster
		restarted  []int32
		wantNodes  []int32
		wantReason string // a part of the reason
		wantDone   bool
	}{
		{
			name:       "a controller restarts first",
			cluster:    inSync,
			wantNodes:  []int32{1},
			wantReason: "node 1 (controller) next",
		},
		{
			name:       "the last controller",
			cluster:    inSync,
			restarted:  []int32{1, 2},
			wantNodes:  []int32{3},
			wantReason: "node 3",
		},
		{
			name:       "a replica is missing",
			cluster:    underReplicated,
			wantReason: "broker 12 is not in the ISR of 1 partition",
		},
		{name: "a voter is unreachable", cluster: unreachableVoter, wantReason: "node 3 is down"},
		{
			name:       "a former controller is skipped",
			cluster:    removedController,
			restarted:  []int32{1, 2, 3, 11, 12, 13},
			wantReason: allRestarted,
			wantDone:   true,
		},
		{
			name:       "a fenced broker without replicas is skipped",
			cluster:    unusedBrokerFenced,
			restarted:  []int32{1, 2, 3, 11, 12},
			wantReason: allRestarted,
			wantDone:   true,
		},
		{
			name:       "the broker with the only replica is postponed",
			cluster:    singleReplica,
			restarted:  []int32{1, 2, 3},
			wantNodes:  []int32{12},
			wantReason: "node 12",
		},
		{
			name:       "a loss is accepted if no other node is left",
			cluster:    singleReplica,
			restarted:  []int32{1, 2, 3, 12, 13},
			wantNodes:  []int32{11},
			wantReason: "will affect availability: 1 partition will go offline",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			restarted := map[int32]bool{}
			for _, id := range test.restarted {
				restarted[id] = true
			}

			next := test.cluster.Next(restarted, impact.ByNode)
			if !slices.Equal(next.Nodes, test.wantNodes) {
				t.Errorf("Nodes = %v, want %v", next.Nodes, test.wantNodes)
			}
			if !strings.Contains(next.Reason, test.wantReason) {
				t.Errorf("Reason = %q, want it to contain %q", next.Reason, test.wantReason)
			}
			if next.Done != test.wantDone {
				t.Errorf("Done = %t, want %t", next.Done, test.wantDone)
			}
		})
	}
}

// The brokers of a rack restart together, unless that takes a partition offline.
func TestParallelGroupsBrokersByRack(t *testing.T) {
	tests := []struct {
		name  string
		racks map[int32]string // by broker ID
		want  [][]int32
	}{
		{
			name:  "replicas in different racks",
			racks: map[int32]string{11: "a", 12: "b", 13: "b"},
			want:  [][]int32{{1}, {2}, {3}, {11}, {12, 13}},
		},
		{
			name:  "both replicas in one rack",
			racks: map[int32]string{11: "a", 12: "a", 13: "b"},
			want:  [][]int32{{1}, {2}, {3}, {13}, {11}, {12}},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := newInSyncCluster(11, 12)
			cluster.ConfirmDefaultMinISR()
			for id, rack := range test.racks {
				cluster.State.Brokers[id].Rack = metadata.Str(rack)
			}

			var got [][]int32
			for _, step := range cluster.Parallel() {
				got = append(got, step.Nodes)
			}
			if !reflect.DeepEqual(got, test.want) {
				t.Errorf("racks %v: steps = %v, want %v", test.racks, got, test.want)
			}
		})
	}
}

func TestRestartedDetectsNewRegistrations(t *testing.T) {
	before := newInSyncCluster(11).State
	after := newInSyncCluster(11).State
	after.Brokers[12].Incarnation = metadata.UUID{1}
	after.Controllers[1] = &image.Controller{ID: 1}

	got := impact.Restarted(before, after)
	want := map[int32]bool{1: true, 11: false, 12: true, 13: false}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("Restarted() = %v, want %v", got, want)
	}
}

// newLargeCluster returns a cluster with three racks in which every partition needs both
// of its replicas, so that every restart of a broker blocks some writes.
func newLargeCluster(brokers, partitions int32) *impact.Cluster {
	const rackCount = 3
	builder := image.NewBuilder(image.Options{})
	builder.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "orders", TopicId: topicID}})
	for id := range brokers {
		rack := metadata.Str(fmt.Sprint(id % rackCount))
		builder.Apply(&metalog.Record{Record: &metadata.RegisterBrokerRecord{BrokerId: id, Rack: rack}})
	}

	for id := range partitions {
		replicas := []int32{id % brokers, (id + 1) % brokers}
		partition := newPartition(replicas, replicas)
		partition.PartitionId = id
		builder.Apply(&metalog.Record{Record: partition})
	}
	cluster := &impact.Cluster{State: builder.Image()}
	cluster.AddDefaults(map[string]string{facts.MinISR: "2"})
	return cluster
}

// If every step causes a loss, Parallel must return the same steps as repeated calls of
// Next, with a fraction of the work. Allocations serve as the measure of work.
func TestParallelIsCheaperThanRepeatedNext(t *testing.T) {
	const (
		brokers    = 60
		partitions = 1000
	)
	cluster := newLargeCluster(brokers, partitions)

	var steps []*impact.Next
	parallelAllocs := testing.AllocsPerRun(1, func() { steps = cluster.Parallel() })
	if len(steps) != brokers {
		t.Fatalf("got %d steps, want %d", len(steps), brokers)
	}

	nextAllocs := testing.AllocsPerRun(1, func() { assertStepsMatchNext(t, cluster, steps) })
	if parallelAllocs > nextAllocs/3 {
		t.Errorf("Parallel made %.0f allocations, want at most a third of %.0f", parallelAllocs, nextAllocs)
	}
}

// assertStepsMatchNext checks that each step is the result of Next for a rack or for a
// single node, whichever affects fewer partitions.
func assertStepsMatchNext(t *testing.T, cluster *impact.Cluster, steps []*impact.Next) {
	t.Helper()
	restarted := map[int32]bool{}
	for i, step := range steps {
		want := cluster.Next(restarted, impact.ByRack)
		nodeStep := cluster.Next(restarted, impact.ByNode)
		if len(nodeStep.Report.Partitions) < len(want.Report.Partitions) {
			want = nodeStep
		}
		if !reflect.DeepEqual(step, want) {
			t.Fatalf("step %d = %q, want %q", i, step.Reason, want.Reason)
		}
		restarted[step.Nodes[0]] = true
	}
}

func BenchmarkParallel(b *testing.B) {
	const (
		brokers    = 60
		partitions = 100_000
	)
	cluster := newLargeCluster(brokers, partitions)
	for b.Loop() {
		cluster.Parallel()
	}
}

func TestOnlyRegisteredELRMemberIsPossibleLeader(t *testing.T) {
	const fenced, unregistered = 12, 14
	partition := newPartition([]int32{11, fenced, unregistered}, []int32{11})
	partition.EligibleLeaderReplicas = []int32{fenced, unregistered}

	got := newCluster(partition, nil, fenced).PredictOutage([]int32{11}).Text()
	const want = "no leader until node 11 or 12 is back (node 12 is already unavailable); which one depends on"
	if !strings.Contains(got, want) {
		t.Errorf("with ELR %v: got %q, want %q", partition.EligibleLeaderReplicas, got, want)
	}
}

func TestStallLastsWhileQuorumIsLost(t *testing.T) {
	tests := []struct {
		hasMajority bool
		want        string
	}{
		{hasMajority: true, want: "will stall until its session expires"},
		{hasMajority: false, want: "will stall until the majority is restored"},
	}
	for _, test := range tests {
		report := impact.Report{Down: []int32{1}, Pausing: 1, Quorum: &impact.Quorum{Majority: test.hasMajority}}
		if got := report.Text(); !strings.Contains(got, test.want) {
			t.Errorf("with a majority: %t, Text() = %q, want %q", test.hasMajority, got, test.want)
		}
	}
}

func TestUnknownMinISRMattersOnlyForALastCopy(t *testing.T) {
	tests := []struct {
		name        string
		replicas    []int32
		isConfirmed bool
		want        bool
	}{
		{name: "two replicas", replicas: []int32{11, 12}, want: true},
		{name: "two replicas and a known minimum", replicas: []int32{11, 12}, isConfirmed: true},
		{name: "three replicas", replicas: []int32{11, 12, 13}},
		{name: "a certain loss", replicas: []int32{11}},
	}
	for _, test := range tests {
		cluster := newInSyncCluster(test.replicas...)
		if test.isConfirmed {
			cluster.ConfirmDefaultMinISR()
		}
		answers := map[string]bool{
			"PredictOutage": cluster.PredictOutage([]int32{11}).MayRejectWrites(),
			"Rolling":       slices.ContainsFunc(cluster.Rolling(impact.LossReports), impact.Step.MayRejectWrites),
			"Parallel":      slices.ContainsFunc(cluster.Parallel(), (*impact.Next).MayRejectWrites),
		}
		for method, got := range answers {
			if got != test.want {
				t.Errorf("%s: %s may reject writes: %t, want %t", test.name, method, got, test.want)
			}
		}
	}
}
