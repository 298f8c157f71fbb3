package image_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// testBuilder applies records at consecutive offsets and collects the problems.
type testBuilder struct {
	*image.Builder
	problems []image.Problem
	offset   int64
}

func newTestBuilder(opts image.Options) *testBuilder {
	builder := &testBuilder{}
	opts.OnProblem = func(problem image.Problem) { builder.problems = append(builder.problems, problem) }
	builder.Builder = image.NewBuilder(opts)
	return builder
}

// apply applies the records and returns b.
func (b *testBuilder) apply(records ...metadata.Record) *testBuilder {
	for _, rec := range records {
		b.Apply(&metalog.Record{Offset: b.offset, Epoch: 1, Timestamp: 1000 + b.offset, Record: rec})
		b.offset++
	}
	return b
}

// replay applies records to a new builder for the newest release.
func replay(records ...metadata.Record) *testBuilder {
	return newTestBuilder(image.Options{Release: release.Newest()}).apply(records...)
}

// uuid returns the UUID whose last byte is b and whose other bytes are zero.
func uuid(b byte) metadata.UUID { return metadata.UUID{15: b} }

// partition returns a PartitionRecord for the topic uuid(topic). All replicas are in sync,
// and the first replica is the leader.
func partition(topic byte, id int32, replicas ...int32) *metadata.PartitionRecord {
	r := metadata.NewPartitionRecord()
	r.TopicId = uuid(topic)
	r.PartitionId = id
	r.Replicas = replicas
	r.Isr = replicas
	r.Leader = replicas[0]
	r.LeaderEpoch = 0
	r.PartitionEpoch = 0
	return r
}

// change returns a PartitionChangeRecord for the topic uuid(topic), modified by edit.
func change(topic byte, id int32, edit func(*metadata.PartitionChangeRecord)) *metadata.PartitionChangeRecord {
	r := metadata.NewPartitionChangeRecord()
	r.TopicId = uuid(topic)
	r.PartitionId = id
	edit(r)
	return r
}

// broker returns the record that registers a broker with the given broker epoch.
func broker(id int32, epoch int64) *metadata.RegisterBrokerRecord {
	r := metadata.NewRegisterBrokerRecord()
	r.BrokerId = id
	r.BrokerEpoch = epoch
	return r
}

// Topic IDs, as arguments of uuid, partition and change.
const (
	fooID     = 1
	unknownID = 9 // no test creates this topic
)

// foo creates the topic "foo".
var foo = &metadata.TopicRecord{Name: "foo", TopicId: uuid(fooID)}

func TestReplayReportsInvalidRecords(t *testing.T) {
	type records = []metadata.Record
	noEdit := func(*metadata.PartitionChangeRecord) {}
	setLeader7 := func(r *metadata.PartitionChangeRecord) { r.Leader = 7 }
	setRecovery5 := func(r *metadata.PartitionChangeRecord) { r.LeaderRecoveryState = 5 }
	oneDirectory := partition(fooID, 0, 1, 2)
	oneDirectory.Directories = []metadata.UUID{uuid(3)}

	// The last record of each case causes the problem.
	tests := []struct {
		name        string
		records     records
		wantKind    image.ProblemKind
		wantSkipped bool
	}{
		{
			name:     "duplicate topic ID",
			records:  records{foo, &metadata.TopicRecord{Name: "bar", TopicId: foo.TopicId}},
			wantKind: image.DuplicateTopicID,
		},
		{
			name:     "duplicate topic name",
			records:  records{foo, &metadata.TopicRecord{Name: "foo", TopicId: uuid(2)}},
			wantKind: image.DuplicateTopicName,
		},
		{
			name:        "remove unknown topic",
			records:     records{&metadata.RemoveTopicRecord{TopicId: uuid(unknownID)}},
			wantKind:    image.UnknownTopic,
			wantSkipped: true,
		},
		{
			name:        "partition of unknown topic",
			records:     records{partition(unknownID, 0, 1)},
			wantKind:    image.UnknownTopic,
			wantSkipped: true,
		},
		{
			name:        "change of unknown topic",
			records:     records{foo, change(unknownID, 0, noEdit)},
			wantKind:    image.UnknownTopic,
			wantSkipped: true,
		},
		{
			name:        "unknown partition",
			records:     records{foo, change(fooID, 0, noEdit)},
			wantKind:    image.UnknownPartition,
			wantSkipped: true,
		},
		{
			name:     "duplicate partition",
			records:  records{foo, partition(fooID, 0, 1), partition(fooID, 0, 1)},
			wantKind: image.DuplicatePartition,
		},
		{
			name:     "leader is not a replica",
			records:  records{foo, partition(fooID, 0, 1), change(fooID, 0, setLeader7)},
			wantKind: image.LeaderNotReplica,
		},
		{
			name:        "too few directories",
			records:     records{foo, change(fooID, 0, noEdit), oneDirectory},
			wantKind:    image.BadDirectories,
			wantSkipped: true,
		},
		{
			name:        "invalid recovery state",
			records:     records{foo, partition(fooID, 0, 1), change(fooID, 0, setRecovery5)},
			wantKind:    image.BadRecoveryState,
			wantSkipped: true,
		},
		{
			name:        "fence unknown broker",
			records:     records{&metadata.FenceBrokerRecord{Id: 1, Epoch: 1}},
			wantKind:    image.UnknownBroker,
			wantSkipped: true,
		},
		{
			name:        "fence with old epoch",
			records:     records{broker(1, 5), &metadata.FenceBrokerRecord{Id: 1, Epoch: 4}},
			wantKind:    image.WrongBrokerEpoch,
			wantSkipped: true,
		},
		{
			name:        "change with wrong epoch",
			records:     records{broker(1, 5), &metadata.BrokerRegistrationChangeRecord{BrokerId: 1, BrokerEpoch: 6}},
			wantKind:    image.WrongBrokerEpoch,
			wantSkipped: true,
		},
		{
			name: "invalid fencing value",
			records: records{
				broker(1, 5),
				&metadata.BrokerRegistrationChangeRecord{BrokerId: 1, BrokerEpoch: 5, Fenced: 2},
			},
			wantKind:    image.BadRegistration,
			wantSkipped: true,
		},
		{
			name:     "broker epoch decreases",
			records:  records{broker(1, 5), broker(1, 4)},
			wantKind: image.BrokerEpochBack,
		},
		{
			name:     "unregister unknown broker",
			records:  records{&metadata.UnregisterBrokerRecord{BrokerId: 3}},
			wantKind: image.UnknownBroker,
		},
		{
			name:     "unregister unknown controller",
			records:  records{&metadata.UnregisterControllerRecord{ControllerId: 3}},
			wantKind: image.UnknownController,
		},
		{
			name:     "unknown metadata version",
			records:  records{&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 999}},
			wantKind: image.UnknownFeatureLevel,
		},
		{
			name:     "unknown feature",
			records:  records{&metadata.FeatureLevelRecord{Name: "odd.version", FeatureLevel: 1}},
			wantKind: image.UnknownFeatureLevel,
		},
		{
			name:        "unknown ACL",
			records:     records{&metadata.RemoveAccessControlEntryRecord{Id: uuid(1)}},
			wantKind:    image.UnknownACL,
			wantSkipped: true,
		},
		{
			name:        "unknown migration state",
			records:     records{&metadata.ZkMigrationStateRecord{ZkMigrationState: 9}},
			wantKind:    image.BadMigrationState,
			wantSkipped: true,
		},
		{
			name:        "obsolete record",
			records:     records{&metadata.AccessControlRecord{}},
			wantKind:    image.UnknownRecord,
			wantSkipped: true,
		},
		{
			name:        "clear ELR of unknown topic",
			records:     records{&metadata.ClearElrRecord{TopicName: "x"}},
			wantKind:    image.UnknownTopic,
			wantSkipped: true,
		},
		{
			name:        "end without begin",
			records:     records{&metadata.EndTransactionRecord{}},
			wantKind:    image.BadTransaction,
			wantSkipped: true,
		},
		{
			name:        "abort without begin",
			records:     records{&metadata.AbortTransactionRecord{}},
			wantKind:    image.BadTransaction,
			wantSkipped: true,
		},
		{
			name:        "nested begin",
			records:     records{&metadata.BeginTransactionRecord{}, &metadata.BeginTransactionRecord{}},
			wantKind:    image.BadTransaction,
			wantSkipped: true,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			problems := replay(test.records...).problems
			if len(problems) == 0 {
				t.Fatalf("got no problem, want %s", test.wantKind)
			}

			got := problems[len(problems)-1]
			offset := int64(len(test.records)) - 1
			if got.Kind != test.wantKind {
				t.Errorf("Kind = %s, want %s", got.Kind, test.wantKind)
			}
			if got.Skipped != test.wantSkipped {
				t.Errorf("Skipped = %t, want %t", got.Skipped, test.wantSkipped)
			}
			if got.Offset != offset {
				t.Errorf("Offset = %d, want %d", got.Offset, offset)
			}
			if got.Consequence == "" {
				t.Errorf("problem = %+v, want a consequence", got)
			}

			text := got.Error()
			if !strings.HasPrefix(text, "offset ") {
				t.Errorf("Error() = %q, want it to start with the offset", text)
			}
			if strings.Contains(text, "%!") {
				t.Errorf("Error() = %q, want no formatting errors", text)
			}
		})
	}
}

func TestTransactionAppliesOnlyWhenEnded(t *testing.T) {
	begin := &metadata.BeginTransactionRecord{}
	removeFoo := &metadata.RemoveTopicRecord{TopicId: foo.TopicId}

	// The index of a record is its offset.
	records := []metadata.Record{
		0: broker(1, 5),
		1: begin,
		2: foo,
		3: partition(fooID, 0, 1),
		4: &metadata.EndTransactionRecord{},
		5: begin,
		6: removeFoo,
		7: &metadata.AbortTransactionRecord{},
		8: begin,
		9: removeFoo,
	}

	type state struct {
		topics     int
		lastOffset int64
	}
	checkState := func(t *testing.T, img *image.Image, want state) {
		t.Helper()
		if got := img.Topics.Len(); got != want.topics {
			t.Errorf("got %d topics, want %d", got, want.topics)
		}
		if got := img.Provenance.Offset; got != want.lastOffset {
			t.Errorf("Provenance.Offset = %d, want %d", got, want.lastOffset)
		}
	}

	t.Run("open", func(t *testing.T) {
		builder := replay(records[:4]...)
		checkState(t, builder.Image(), state{topics: 0, lastOffset: 0})
		if start, open := builder.InTransaction(); !open || start != 1 {
			t.Errorf("InTransaction() = %d, %t; want 1, true", start, open)
		}
	})

	t.Run("ended", func(t *testing.T) {
		img := replay(records[:5]...).Image()
		checkState(t, img, state{topics: 1, lastOffset: 4})
		if got := img.Topics.ByName("foo").Len(); got != 1 {
			t.Errorf("got %d partitions, want 1", got)
		}
	})

	t.Run("aborted", func(t *testing.T) {
		checkState(t, replay(records[:8]...).Image(), state{topics: 1, lastOffset: 7})
	})

	t.Run("unfinished", func(t *testing.T) {
		builder := replay(records...)
		builder.Finish()
		checkState(t, builder.Image(), state{topics: 1, lastOffset: 7})

		if len(builder.problems) != 1 {
			t.Fatalf("problems = %+v, want exactly one", builder.problems)
		}
		problem := builder.problems[0]
		if problem.Kind != image.UnfinishedTransaction {
			t.Errorf("problem kind = %v, want %v", problem.Kind, image.UnfinishedTransaction)
		}
		if problem.Offset != 8 {
			t.Errorf("problem offset = %v, want 8", problem.Offset)
		}
	})
}

// replayElectionAndReassignment creates partition foo-0 on brokers 1 to 3, elects broker 2
// as the only in-sync replica, and starts adding a replica on broker 4.
func replayElectionAndReassignment() *testBuilder {
	election := change(fooID, 0, func(r *metadata.PartitionChangeRecord) {
		r.Isr = []int32{2}
		r.Leader = 2
		r.EligibleLeaderReplicas = []int32{1, 3}
	})
	reassignment := change(fooID, 0, func(r *metadata.PartitionChangeRecord) {
		r.Replicas = []int32{1, 2, 3, 4}
		r.AddingReplicas = []int32{4}
	})
	return replay(foo, partition(fooID, 0, 1, 2, 3), election, reassignment)
}

// firstPartitionOfFoo returns partition foo-0, which must exist.
func firstPartitionOfFoo(t *testing.T, img *image.Image) image.Partition {
	t.Helper()
	p, ok := img.Topics.ByName(foo.Name).Partition(0)
	if !ok {
		t.Fatalf("Partition(0) of topic %s was not found", foo.Name)
	}
	return p
}

// TestPartitionChanges applies an election and a reassignment. Each one increments the
// partition epoch, and only the election increments the leader epoch.
func TestPartitionChanges(t *testing.T) {
	got := firstPartitionOfFoo(t, replayElectionAndReassignment().Image())
	if got.Leader != 2 {
		t.Errorf("Leader = %v, want 2", got.Leader)
	}
	if got.LeaderEpoch != 1 {
		t.Errorf("LeaderEpoch = %v, want 1", got.LeaderEpoch)
	}
	if got.Epoch != 2 {
		t.Errorf("Epoch = %v, want 2", got.Epoch)
	}
	if want := []int32{2}; !slices.Equal(got.ISR, want) {
		t.Errorf("ISR = %v, want %v", got.ISR, want)
	}
	if want := []int32{1, 3}; !slices.Equal(got.ELR, want) {
		t.Errorf("ELR = %v, want %v", got.ELR, want)
	}

	if !got.Reassigning() {
		t.Errorf("Reassigning() = false for %+v, want true", got)
	}
	if !got.UnderReplicated() {
		t.Errorf("UnderReplicated() = false for %+v, want true", got)
	}
	if got.Offline() {
		t.Errorf("Offline() = true for %+v, want false", got)
	}
	if len(got.Directories) != 4 {
		t.Errorf("Directories = %v, want one for each of the 4 replicas", got.Directories)
	}
}

// TestClearELR checks that a ClearElrRecord empties the ELR and increments the partition
// epoch, which is 2 after the election and the reassignment.
func TestClearELR(t *testing.T) {
	builder := replayElectionAndReassignment()
	builder.apply(&metadata.ClearElrRecord{})

	got := firstPartitionOfFoo(t, builder.Image())
	if len(got.ELR) != 0 {
		t.Errorf("ELR = %v, want none", got.ELR)
	}
	if got.Epoch != 3 {
		t.Errorf("Epoch = %d, want 3", got.Epoch)
	}
	if len(builder.problems) != 0 {
		t.Errorf("problems = %v, want none", builder.problems)
	}
}

// TestSparsePartitions verifies that partition IDs may arrive in any order and have gaps.
func TestSparsePartitions(t *testing.T) {
	builder := replay(foo)
	for _, id := range []int32{3, 1 << 30, 0, 2, 1} {
		builder.apply(partition(fooID, id, 1))
	}

	topic := builder.Image().Topics.ByID(foo.TopicId)
	want := []int32{0, 1, 2, 3, 1 << 30}
	if got := topic.IDs(); !slices.Equal(got, want) {
		t.Errorf("IDs() = %v, want %v", got, want)
	}
	if got := topic.Len(); got != len(want) {
		t.Errorf("Len() = %d, want %d", got, len(want))
	}
	if got := builder.Image().Topics.Partitions(); got != len(want) {
		t.Errorf("Topics.Partitions() = %d, want %d", got, len(want))
	}

	n := 0
	for range topic.Partitions() {
		n++
	}
	if n != len(want) {
		t.Errorf("Partitions() yielded %d partitions, want %d", n, len(want))
	}
	if got, ok := topic.Partition(7); ok {
		t.Errorf("Partition(7) = %+v, want no partition", got)
	}
}

func TestBrokerLifecycle(t *testing.T) {
	r := broker(1, 5)
	negativeID := metadata.UUID{0: 0x80}
	positiveID := metadata.UUID{0: 0x01}
	r.LogDirs = []metadata.UUID{negativeID, positiveID}

	builder := replay(r)
	b := builder.Image().Brokers[1] // later records modify b in place
	if b.State() != "fenced" {
		t.Errorf("after registering: State() = %q, want fenced", b.State())
	}
	// Directories are sorted as signed numbers.
	if want := []metadata.UUID{negativeID, positiveID}; !slices.Equal(b.Directories, want) {
		t.Errorf("Directories = %v, want %v", b.Directories, want)
	}

	builder.apply(&metadata.UnfenceBrokerRecord{Id: 1, Epoch: 5})
	if b.State() != "up" {
		t.Errorf("after unfencing: State() = %q, want up", b.State())
	}

	builder.apply(&metadata.BrokerRegistrationChangeRecord{
		BrokerId:             1,
		BrokerEpoch:          5,
		InControlledShutdown: 1, // 1 sets the flag, and 0 leaves it unchanged
		LogDirs:              []metadata.UUID{uuid(4)},
		CordonedLogDirs:      []metadata.UUID{},
	})
	if b.State() != "shutting-down" {
		t.Errorf("after the registration change: State() = %q, want shutting-down", b.State())
	}
	if len(b.Directories) != 1 {
		t.Errorf("Directories = %v, want one", b.Directories)
	}
	if b.Cordoned == nil {
		t.Errorf("Cordoned = nil for %+v, want an empty list", b)
	}

	builder.apply(&metadata.UnregisterBrokerRecord{BrokerId: 1, BrokerEpoch: 5})
	if got := builder.Image().Brokers; len(got) != 0 {
		t.Errorf("brokers after unregistering = %v, want none", got)
	}
	if len(builder.problems) != 0 {
		t.Errorf("problems = %v, want none", builder.problems)
	}
}

func TestConfigsAndQuotasAreSetAndRemoved(t *testing.T) {
	set := func(name, value string) *metadata.ConfigRecord {
		return &metadata.ConfigRecord{
			ResourceType: image.TopicConfig, ResourceName: "foo", Name: name, Value: metadata.Str(value),
		}
	}

	quota := &metadata.ClientQuotaRecord{
		Entity: []metadata.QuotaEntity{
			{EntityType: "user"},
			{EntityType: "client-id", EntityName: metadata.Str("a(b)")},
		},
		Key:   "k",
		Value: 2,
	}

	builder := replay(foo, set("a", "1"), set("b", "2"), quota)
	root := tree.Root(builder.Image())
	if got := root.Find("/configs/topic/foo").Names(); len(got) != 2 {
		t.Errorf("configs of topic foo = %v, want a and b", got)
	}
	if got := root.Find("/configs/topic/foo/b").Fields()[0].Value; got != "2" {
		t.Errorf("config b = %v, want 2", got)
	}
	if root.Find(`/quotas/client-id(a\(b\))_user(<default>)/k`) == nil {
		t.Errorf("got quotas %v, want one with an escaped client ID and the default user",
			root.Find("/quotas").Names())
	}

	// Config a is deleted by a null value, and config b together with its topic.
	removed := *quota
	removed.Remove = true
	builder.apply(&removed,
		&metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "foo", Name: "a"},
		&metadata.RemoveTopicRecord{TopicId: foo.TopicId})
	if got := builder.Image().Configs; len(got) != 0 {
		t.Errorf("configs after removal = %v, want none", got)
	}
	if got := builder.Image().Quotas; len(got) != 0 {
		t.Errorf("quotas after removal = %v, want none", got)
	}
}

// TestFeatureLevels verifies that an unsupported feature level is reported, but is still
// applied.
func TestFeatureLevels(t *testing.T) {
	latest := &metadata.FeatureLevelRecord{
		Name:         image.MetadataVersionFeature,
		FeatureLevel: release.Newest().LatestMetadataVersion().Level,
	}

	t.Run("unsupported in Kafka 3.3", func(t *testing.T) {
		builder := newTestBuilder(image.Options{Release: release.V3_3}).apply(latest)
		if len(builder.problems) != 1 {
			t.Errorf("problems = %v, want one", builder.problems)
		}
		if got := builder.Image().Features; len(got) != 1 {
			t.Errorf("features = %v, want one", got)
		}
	})

	t.Run("supported in the newest Kafka version", func(t *testing.T) {
		builder := replay(latest, &metadata.FeatureLevelRecord{Name: "group.version", FeatureLevel: 1})
		if len(builder.problems) != 0 {
			t.Errorf("problems = %v, want none", builder.problems)
		}
		if got := builder.Image().Features; len(got) != 2 {
			t.Errorf("features = %v, want two", got)
		}
	})
}
