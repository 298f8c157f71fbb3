package recovery

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ordersID is the ID of the topic "orders".
var ordersID = metadata.UUID{0: 1, 15: 1}

// voterWithTopic returns voter 1 of a static quorum of three, with the topic "orders".
func voterWithTopic(records ...metadata.Record) *node {
	n := newNode(1).elect(1, 1, 1, 2, 3).add(1, &metadata.TopicRecord{Name: "orders", TopicId: ordersID})

	// Unlimited retention keeps the recovery from adding records that suspend it.
	n.add(1, &metadata.ConfigRecord{
		ResourceType: image.TopicConfig,
		ResourceName: "orders",
		Name:         "retention.ms",
		Value:        metadata.Str(unlimitedRetention),
	})
	for _, r := range records {
		n.addLatestVersion(1, r)
	}
	return n.setQuorumState(1, 1, noNode, 1, 2, 3)
}

// ordersPartition returns a partition of "orders" that broker 4 leads.
func ordersPartition(id, leaderEpoch, partitionEpoch int32) *metadata.PartitionRecord {
	return &metadata.PartitionRecord{
		TopicId:        ordersID,
		PartitionId:    id,
		Replicas:       []int32{4, 5, 6},
		Isr:            []int32{4, 5},
		Leader:         4,
		LeaderEpoch:    leaderEpoch,
		PartitionEpoch: partitionEpoch,
	}
}

// withoutVoters2And3 recovers a quorum of which only voter 1 survives.
var withoutVoters2And3 = Options{Dead: []int32{2, 3}, Node: defaultSeedNode}

// loadStrictly returns the state of a log, and fails the test on any record that does not fit.
func loadStrictly(t *testing.T, log *metalog.Log) *image.Image {
	t.Helper()
	states := image.States{Log: log, Options: image.Options{
		Release:   release.Newest(),
		OnProblem: func(p image.Problem) { t.Errorf("replay problem: %+v", p) },
		Damaged:   func(d *metalog.Damage) { t.Errorf("damage: %v", d) },
	}}
	state, err := states.Before(image.End)
	if err != nil {
		t.Fatal(err)
	}
	return state
}

// counters are the next producer ID and the epochs of orders-0.
type counters struct {
	producerID                  int64
	leaderEpoch, partitionEpoch int32
}

// countersOf returns the counters at the end of log.
func countersOf(t *testing.T, log *metalog.Log) counters {
	t.Helper()
	state := loadStrictly(t, log)
	part, ok := state.Topics.ByID(ordersID).Partition(0)
	if !ok {
		t.Fatal("the log has no partition orders-0")
	}
	return counters{producerID: nextProducerID(state), leaderEpoch: part.LeaderEpoch, partitionEpoch: part.Epoch}
}

// TestSeedAdvancesCounters checks that the seed (the recovered metadata log) advances the
// producer IDs by 1e12 and the epochs by 1e6, or by half of the range that remains.
func TestSeedAdvancesCounters(t *testing.T) {
	producerIDs := func(next int64) metadata.Record { return &metadata.ProducerIdsRecord{NextProducerId: next} }
	tests := []struct {
		name        string
		records     []metadata.Record
		want        counters
		wantLimited int   // the number of counters that cannot advance by the whole margin
		wantAdded   int64 // the number of records after the LeaderChange
	}{
		{
			name:      "usual",
			records:   []metadata.Record{producerIDs(3000), ordersPartition(0, 3, 5)},
			want:      counters{producerID: 1e12 + 3000, leaderEpoch: 1e6 + 3, partitionEpoch: 1e6 + 5},
			wantAdded: 2,
		},
		{
			name:      "no ProducerIdsRecord",
			records:   []metadata.Record{ordersPartition(0, 0, 0)},
			want:      counters{producerID: 1e12, leaderEpoch: 1e6, partitionEpoch: 1e6},
			wantAdded: 2,
		},
		{
			name: "open transaction",
			records: []metadata.Record{
				ordersPartition(0, 3, 5),
				&metadata.BeginTransactionRecord{},
				ordersPartition(1, 0, 0),
			},
			want:      counters{producerID: 1e12, leaderEpoch: 1e6 + 3, partitionEpoch: 1e6 + 5},
			wantAdded: 3,
		},
		{
			name:    "near the limit",
			records: []metadata.Record{producerIDs(math.MaxInt64 - 10_000), ordersPartition(0, math.MaxInt32-100, 5)},
			want: counters{
				producerID:     math.MaxInt64 - 5000,
				leaderEpoch:    math.MaxInt32 - 50,
				partitionEpoch: 1e6 + 5,
			},
			wantLimited: 2,
			wantAdded:   2,
		},
		{
			name: "at the limit",
			records: []metadata.Record{
				producerIDs(math.MaxInt64),
				ordersPartition(0, math.MaxInt32, math.MaxInt32),
			},
			want:        counters{producerID: math.MaxInt64, leaderEpoch: math.MaxInt32, partitionEpoch: math.MaxInt32},
			wantLimited: 3,
			wantAdded:   0,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			plan := mustPlan(t, withoutVoters2And3, voterWithTopic(test.records...))
			if got := countersOf(t, seedLog(t, plan)); got != test.want {
				t.Errorf("counters = %+v, want %+v", got, test.want)
			}
			if added := plan.Seed.EndOffset - plan.Loss.Kept - 1; added != test.wantAdded {
				t.Errorf("the seed adds %d metadata records, want %d", added, test.wantAdded)
			}

			if plan.Advance.Limited != test.wantLimited {
				t.Errorf("Advance.Limited = %d, want %d", plan.Advance.Limited, test.wantLimited)
			}
			warned := strings.Contains(PlanText(plan), "would overflow")
			if want := test.wantLimited > 0; warned != want {
				t.Errorf("warns of an overflow = %t, want %t", warned, want)
			}
		})
	}
}

func TestRepeatedRecoveriesAdvanceFurther(t *testing.T) {
	want := counters{producerID: 2e12, leaderEpoch: 2e6 + 3, partitionEpoch: 2e6 + 5}

	t.Run("from the first seed", func(t *testing.T) {
		first := mustPlan(t, withoutVoters2And3, voterWithTopic(ordersPartition(0, 3, 5)))
		second := mustPlanCopies(t, copiesOfLogs(t, seedLog(t, first)), withoutVoters2And3)
		if got := countersOf(t, seedLog(t, second)); got != want {
			t.Errorf("counters = %+v, want %+v", got, want)
		}
	})

	t.Run("from the old log of a node that voted after the first recovery", func(t *testing.T) {
		voter := voterWithTopic(ordersPartition(0, 3, 5)).setQuorumState(EpochStep+4, noNode, 1, 1, 2, 3)
		second := mustPlan(t, withoutVoters2And3, voter)
		if got := countersOf(t, seedLog(t, second)); got != want {
			t.Errorf("counters = %+v, want %+v", got, want)
		}
	})
}

func TestAdvanceKeepsPartitionStateInOldestVersion(t *testing.T) {
	reassigning := ordersPartition(0, 3, 5)
	reassigning.AddingReplicas = []int32{6}
	reassigning.RemovingReplicas = []int32{5}
	reassigning.LeaderRecoveryState = image.Recovering

	jbod := ordersPartition(1, 3, 5)
	jbod.Directories = []metadata.UUID{diskOf(4, 0), diskOf(5, 1), {}}

	elr := ordersPartition(2, 3, 5)
	elr.EligibleLeaderReplicas = []int32{6}

	offline := ordersPartition(3, 3, 5)
	offline.Leader = image.NoLeader
	offline.Isr = nil
	offline.LastKnownElr = []int32{4}

	source := voterWithTopic(reassigning, jbod, elr, offline)
	p := mustPlan(t, withoutVoters2And3, source)
	seed := seedLog(t, p)
	for _, change := range tree.Diff(loadStrictly(t, source.open(t)), loadStrictly(t, seed)) {
		if change.Path != "/quorum" && !isAdvance(change) {
			t.Errorf("unexpected change: %+v", change)
		}
	}

	var versions []int16
	for r, err := range seed.Records(metalog.Since(0), metalog.AllNoOps()) {
		if err != nil {
			t.Fatal(err)
		}
		if _, ok := r.Record.(*metadata.PartitionRecord); ok && r.Epoch == p.Seed.Epoch {
			versions = append(versions, r.Version)
		}
	}
	want := []int16{
		0, // reassigning
		1, // jbod, which has log directories
		2, // elr, which has eligible leader replicas
		2, // offline, which has last known eligible leader replicas
	}
	if !slices.Equal(versions, want) {
		t.Errorf("PartitionRecord versions = %v, want %v", versions, want)
	}
}

// isAdvance reports whether a change affects only producer IDs or the epochs of a partition.
func isAdvance(change tree.Change) bool {
	isOther := func(f tree.FieldChange) bool { return f.Name != "leaderEpoch" && f.Name != "partitionEpoch" }
	return change.Path == "/producerIds" || !slices.ContainsFunc(change.Fields, isOther)
}

func TestTailBatchesAreBounded(t *testing.T) {
	// With this many replicas, a batch reaches its size limit before its record limit.
	manyReplicas := make([]int32, 150)
	for i := range manyReplicas {
		manyReplicas[i] = 4 + int32(i)
	}

	const maxBatchSize = 1 << 20
	tests := map[string][]int32{"many records": {4}, "large records": manyReplicas}
	for name, replicas := range tests {
		t.Run(name, func(t *testing.T) {
			const partitions = maxBatchRecords + 200
			source := voterWithTopic()
			for id := range int32(partitions) {
				r := ordersPartition(id, 0, 0)
				r.Replicas = replicas
				r.Isr = replicas
				source.add(1, r)
			}

			plan := mustPlan(t, withoutVoters2And3, source)
			seed := seedLog(t, plan)
			for batch, err := range seed.Batches(plan.Loss.Kept) {
				if err != nil {
					t.Fatal(err)
				}
				if batch.Count > maxBatchRecords {
					t.Errorf("batch at offset %d has %d records, want at most %d",
						batch.BaseOffset, batch.Count, maxBatchRecords)
				}
				if batch.Size() > maxBatchSize {
					t.Errorf("batch at offset %d has %d bytes, want at most %d",
						batch.BaseOffset, batch.Size(), maxBatchSize)
				}
			}
			if same, err := plan.continuesSeed(seed); !same || err != nil {
				t.Errorf("continuesSeed(seed) = %t, %v; want true", same, err)
			}

			for _, part := range loadStrictly(t, seed).Topics.All() {
				if part.LeaderEpoch != epochMargin {
					t.Fatalf("partition %d has leader epoch %d, want %d", part.ID, part.LeaderEpoch, epochMargin)
				}
			}
		})
	}
}

func TestLogWithoutMetadataStaysEmpty(t *testing.T) {
	p := mustPlan(t, withoutVoters2And3, newNode(1).elect(1, 1, 1, 2, 3))
	if added := p.Seed.EndOffset - p.Loss.Kept; added != 1 {
		t.Errorf("the seed adds %d records, want only a LeaderChange", added)
	}
}
