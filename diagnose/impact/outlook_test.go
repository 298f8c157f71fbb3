package impact

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/access/clusterstate"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Random brokers register only workingDisk, so a replica on failedDisk is offline.
var (
	workingDisk = metadata.UUID{0: 1}
	failedDisk  = metadata.UUID{0: 2}
)

// After any sequence of restarts, the incremental outlook must predict the same impact for
// each node as an evaluation of all partitions.
func TestOutlookMatchesFullEvaluation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var brokers []int32
		for id := range rapid.Int32Range(1, 5).Draw(t, "brokers") {
			brokers = append(brokers, id)
		}
		cluster := &Cluster{
			State:  drawImage(t, brokers),
			Silent: rapid.SliceOfNDistinct(rapid.SampledFrom(brokers), 0, 1, rapid.ID).Draw(t, "silent"),
		}
		cluster.State.AddStaticVoters([]int32{0, 7}) // a combined node and a dedicated controller

		cluster.restarted = map[int32]bool{}
		outlook := cluster.newOutlook()
		for _, next := range rapid.Permutation(brokers).Draw(t, "order") {
			for _, step := range cluster.Nodes() {
				checkOutlookForNode(t, outlook, cluster, step.Node)
			}

			cluster.restarted[next] = true
			outlook.restart(next)
		}
	})
}

// The text form omits the reports of harmless steps, and must not differ otherwise.
func TestRollingWithLossReports(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cluster := &Cluster{State: drawImage(t, []int32{0, 1, 2, 3})}
		cluster.State.AddStaticVoters([]int32{0, 1, 7})
		want := cluster.Rolling(AllReports)
		for i := range want {
			if !want[i].Loss() && !want[i].MayRejectWrites() {
				want[i].Report = nil
			}
		}
		if got := cluster.Rolling(LossReports); !reflect.DeepEqual(got, want) {
			t.Fatalf("steps = %+v, want %+v", got, want)
		}
	})
}

// checkOutlookForNode compares the outlook for stopping a node with a full evaluation.
func checkOutlookForNode(t *rapid.T, o *outlook, cluster *Cluster, node int32) {
	got := o.reportIfStopped(node)
	want := cluster.PredictOutage([]int32{node})
	if gotLosses := o.lossesIfStopped(node); gotLosses != want.losses() {
		t.Fatalf("losses of node %d after %v = %+v, want %+v", node, cluster.restarted, gotLosses, want.losses())
	}

	// The full evaluation also lists assumptions about partitions of other nodes.
	got.Assumed = nil
	want.Assumed = nil
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("impact of node %d after %v:\n%+v\nwant:\n%+v", node, cluster.restarted, got, want)
	}
}

// 'inspect partitions' must not import this package, but has to agree with it.
func TestWriteCheckMatchesPrediction(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cluster := &Cluster{State: drawImage(t, []int32{0, 1, 2, 3})}
		loader := &clusterstate.Loader{Broker: &online.BrokerState{}}
		writes, err := loader.NewWriteCheck(cluster.State)
		if err != nil {
			t.Fatal(err)
		}

		for topic, p := range cluster.State.Topics.All() {
			predicted := cluster.newScenario().predict(topic.Name, &p)
			isShort := len(p.ISR) < max(len(p.Replicas), predicted.MinISR)
			want := predicted.Effect == RefusesWrites && !p.Offline() && isShort
			if got := writes.IsUnderMinISR(topic.Name, &p); got != want {
				t.Fatalf("IsUnderMinISR(%+v) = %t, want %t", p, got, want)
			}
		}
	})
}

// drawImage draws the metadata of a cluster with the given brokers and one topic.
func drawImage(t *rapid.T, brokers []int32) *image.Image {
	var records []metadata.Record
	for _, id := range brokers {
		broker := metadata.NewRegisterBrokerRecord()
		broker.BrokerId = id
		broker.Fenced = rapid.IntRange(0, 3).Draw(t, "fenced") == 0 // one broker in four
		broker.LogDirs = []metadata.UUID{workingDisk}
		broker.Features = []metadata.BrokerFeature{{
			Name:                image.MetadataVersionFeature,
			MinSupportedVersion: 1,
			MaxSupportedVersion: rapid.SampledFrom([]int16{14, 19, 19}).Draw(t, "level"), // Kafka 3.6 or 3.7
		}}
		records = append(records, broker)
	}

	topicID := metadata.UUID{15: 1}
	records = append(records, &metadata.TopicRecord{Name: "t", TopicId: topicID})
	for _, key := range []string{facts.MinISR, facts.Unclean} {
		// Each key also gets values that are invalid for it. "" leaves the key unset.
		value := rapid.SampledFrom([]string{"", "1", "2", "true"}).Draw(t, key)
		if value == "" {
			continue
		}
		records = append(records, &metadata.ConfigRecord{
			ResourceType: image.TopicConfig,
			ResourceName: "t",
			Name:         key,
			Value:        metadata.Str(value),
		})
	}

	for id := range rapid.Int32Range(1, 6).Draw(t, "partitions") {
		partition := drawPartition(t, brokers)
		partition.TopicId = topicID
		partition.PartitionId = id
		records = append(records, partition)
	}

	builder := image.NewBuilder(image.Options{})
	for i, record := range records {
		builder.Apply(&metalog.Record{Offset: int64(i), Record: record})
	}
	return builder.Image()
}

// drawPartition draws the replicas, ISR, directories and leader of a partition.
func drawPartition(t *rapid.T, brokers []int32) *metadata.PartitionRecord {
	replicaCount := rapid.IntRange(1, len(brokers)).Draw(t, "replication factor")
	inSyncCount := rapid.IntRange(0, replicaCount).Draw(t, "in sync")
	// One replica in four is on the failed disk.
	disk := rapid.SampledFrom([]metadata.UUID{workingDisk, workingDisk, workingDisk, failedDisk})

	partition := metadata.NewPartitionRecord()
	partition.Replicas = rapid.Permutation(brokers).Draw(t, "replicas")[:replicaCount]
	partition.Isr = slices.Clone(partition.Replicas)[:inSyncCount]
	partition.Directories = rapid.SliceOfN(disk, replicaCount, replicaCount).Draw(t, "disks")
	partition.Leader = image.NoLeader
	if inSyncCount > 0 {
		partition.Leader = partition.Isr[0]
	}
	return partition
}

// wideCluster returns a cluster in which every restart blocks writes, so that the search
// for a harmless node never ends early. If isDegraded is true, a third of the partitions
// are under-replicated.
func wideCluster(brokers, partitions int32, isDegraded bool) *Cluster {
	state := image.New()
	for id := range brokers {
		state.Brokers[id] = &image.Broker{ID: id}
	}

	var all []image.Partition
	for id := range partitions {
		replicas := []int32{id % brokers, (id + 1) % brokers, (id + 2) % brokers}
		partition := image.Partition{ID: id, Leader: replicas[0], Replicas: replicas, ISR: replicas}
		round := id / brokers // each broker leads one partition per round
		if isDegraded && round%3 == 0 {
			partition.ISR = replicas[:2]
		}
		all = append(all, partition)
	}
	state.Topics.Put(metadata.UUID{15: 1}, "t", all)
	cluster := &Cluster{State: state, evaluations: new(int)}
	cluster.AddDefaults(map[string]string{facts.MinISR: "3"})
	return cluster
}

func TestWorkPerPartitionDoesNotGrowWithBrokers(t *testing.T) {
	const (
		brokers    = 100
		partitions = 3000
	)
	tests := []struct {
		name       string
		isDegraded bool
		plan       func(*Cluster)
		limit      int // evaluations per partition; far below the number of brokers
	}{
		{name: "Rolling", isDegraded: true, plan: func(c *Cluster) { c.Rolling(AllReports) }, limit: 9},
		{name: "Next", plan: func(c *Cluster) { c.Next(nil, ByNode) }, limit: 4},
		{name: "Parallel", plan: func(c *Cluster) { c.Parallel() }, limit: 4},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := wideCluster(brokers, partitions, test.isDegraded)
			test.plan(cluster)

			got := *cluster.evaluations
			if got < partitions {
				t.Errorf("%d evaluations for %d partitions, want at least 1 per partition", got, partitions)
			}
			if got > test.limit*partitions {
				t.Errorf("%d evaluations for %d partitions, want at most %d per partition", got, partitions, test.limit)
			}
		})
	}
}
