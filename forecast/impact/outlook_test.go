package impact

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

var (
	workingDisk = metadata.UUID{0: 1}
	failedDisk  = metadata.UUID{0: 2}
)

// TestOutlook: what it says of each node, after any restarts, is what a look at all partitions says.
func TestOutlook(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b, offset := image.NewBuilder(image.Options{}), int64(0)
		apply := func(r metadata.Record) {
			b.Apply(&metalog.Record{Offset: offset, Record: r})
			offset++
		}
		brokers := rapid.IntRange(1, 5).Draw(t, "brokers")
		for id := range int32(brokers) {
			r := metadata.NewRegisterBrokerRecord()
			r.BrokerId, r.Fenced = id, rapid.IntRange(0, 3).Draw(t, "fenced") == 0
			r.LogDirs = []metadata.UUID{workingDisk}
			apply(r)
		}
		topic := metadata.UUID{15: 1}
		apply(&metadata.TopicRecord{Name: "t", TopicId: topic})
		for _, key := range []string{MinISR, Unclean} {
			if value := rapid.SampledFrom([]string{"", "1", "2", "true"}).Draw(t, key); value != "" {
				apply(&metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "t", Name: key, Value: metadata.NullString{String: value, Valid: true}})
			}
		}
		all := []int32{}
		for id := range int32(brokers) {
			all = append(all, id)
		}
		for p := range int32(rapid.IntRange(1, 6).Draw(t, "partitions")) {
			r := metadata.NewPartitionRecord()
			r.PartitionId, r.TopicId = p, topic
			r.Replicas = rapid.Permutation(all).Draw(t, "replicas")[:rapid.IntRange(1, brokers).Draw(t, "factor")]
			r.Isr = slices.Clone(r.Replicas)[:rapid.IntRange(0, len(r.Replicas)).Draw(t, "in sync")]
			disk := rapid.SampledFrom([]metadata.UUID{workingDisk, workingDisk, workingDisk, failedDisk})
			r.Directories = rapid.SliceOfN(disk, len(r.Replicas), len(r.Replicas)).Draw(t, "disks")
			if r.Leader = image.NoLeader; len(r.Isr) > 0 {
				r.Leader = r.Isr[0]
			}
			apply(r)
		}
		c := &Cluster{State: b.Image(), Voters: []int32{0, 7}, Silent: rapid.SliceOfNDistinct(rapid.SampledFrom(all), 0, 1, rapid.ID).Draw(t, "silent")}
		o := c.outlook()
		for _, node := range rapid.Permutation(all).Draw(t, "order") {
			for _, s := range c.Nodes() {
				got, want := o.without(s.Node), c.Of([]int32{s.Node})
				if counted := o.lossesWithout(s.Node); counted != want.losses() {
					t.Fatalf("losses of node %d after %v: %+v, want %+v", s.Node, c.restarted, counted, want.losses())
				}
				got.Assumed, want.Assumed = nil, nil // Of also names settings of partitions that this node does not have
				if !reflect.DeepEqual(got, want) {
					t.Fatalf("node %d after %v:\n%+v, want\n%+v", s.Node, c.restarted, got, want)
				}
			}
			c.restarted = append(c.restarted, node)
			o.restart(node)
		}
	})
}

// wideCluster returns a cluster in which every restart blocks writes, so that the search for a
// harmless node never ends early. Every third partition is under-replicated if isDegraded is true.
func wideCluster(brokers, partitions int32, isDegraded bool) *Cluster {
	state := image.New()
	for id := range brokers {
		state.Brokers[id] = &image.Broker{ID: id}
	}

	var all []image.Partition
	for id := range partitions {
		replicas := []int32{id % brokers, (id + 1) % brokers, (id + 2) % brokers}
		partition := image.Partition{ID: id, Leader: replicas[0], Replicas: replicas, ISR: replicas}
		if isDegraded && id/brokers%3 == 0 {
			partition.ISR = replicas[:2]
		}
		all = append(all, partition)
	}
	state.Topics.Put(metadata.UUID{15: 1}, "t", all)
	return &Cluster{State: state, Defaults: map[string]string{MinISR: "3"}, evaluations: new(int)}
}

func TestWorkPerPartitionDoesNotGrowWithBrokers(t *testing.T) {
	const brokers, partitions = 100, 3000
	for _, test := range []struct {
		name       string
		isDegraded bool
		plan       func(*Cluster)
		limit      int // evaluations per partition
	}{
		{name: "Rolling", isDegraded: true, plan: func(c *Cluster) { c.Rolling() }, limit: 9},
		{name: "Next", plan: func(c *Cluster) { c.Next(nil, false) }, limit: 4},
		{name: "Parallel", plan: func(c *Cluster) { c.Parallel() }, limit: 4},
	} {
		cluster := wideCluster(brokers, partitions, test.isDegraded)
		test.plan(cluster)
		if got := *cluster.evaluations; got < partitions || got > test.limit*partitions {
			t.Errorf("%s with %d brokers and %d partitions: %d evaluations, want 1 to %d per partition",
				test.name, brokers, partitions, got, test.limit)
		}
	}
}
