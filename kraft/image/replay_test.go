package image_test

import (
	"slices"
	"strings"
	"testing"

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

// foo creates the topic "foo" with the ID uuid(1).
var foo = &metadata.TopicRecord{Name: "foo", TopicId: uuid(1)}

func TestProblems(t *testing.T) {
	type records = []metadata.Record
	noEdit := func(*metadata.PartitionChangeRecord) {}
	setLeader7 := func(r *metadata.PartitionChangeRecord) { r.Leader = 7 }
	setRecovery5 := func(r *metadata.PartitionChangeRecord) { r.LeaderRecoveryState = 5 }
	oneDirectory := partition(1, 0, 1, 2)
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
			records:  records{foo, &metadata.TopicRecord{Name: "bar", TopicId: uuid(1)}},
			wantKind: image.DuplicateTopicID,
		},
		{
			name:     "duplicate topic name",
			records:  records{foo, &metadata.TopicRecord{Name: "foo", TopicId: uuid(2)}},
			wantKind: image.DuplicateTopicName,
		},
		{
			name:        "remove unknown topic",
			records:     records{&metadata.RemoveTopicRecord{TopicId: uuid(9)}},
			wantKind:    image.UnknownTopic,
			wantSkipped: true,
		},
		{
			name:        "partition of unknown topic",
			records:     records{partition(9, 0, 1)},
			wantKind:    image.UnknownTopic,
			wantSkipped: true,
		},
		{
			name:        "change of unknown topic",
			records:     records{foo, change(9, 0, noEdit)},
			wantKind:    image.UnknownTopic,
			wantSkipped: true,
		},
		{
			name:        "unknown partition",
			records:     records{foo, change(1, 0, noEdit)},
			wantKind:    image.UnknownPartition,
			wantSkipped: true,
		},
		{
			name:     "duplicate partition",
			records:  records{foo, partition(1, 0, 1), partition(1, 0, 1)},
			wantKind: image.DuplicatePartition,
		},
		{
			name:     "leader is not a replica",
			records:  records{foo, partition(1, 0, 1), change(1, 0, setLeader7)},
			wantKind: image.LeaderNotReplica,
		},
		{
			name:        "too few directories",
			records:     records{foo, change(1, 0, noEdit), oneDirectory},
			wantKind:    image.BadDirectories,
			wantSkipped: true,
		},
		{
			name:        "invalid recovery state",
			records:     records{foo, partition(1, 0, 1), change(1, 0, setRecovery5)},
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
			name:        "unknown record",
			records:     records{&metadata.Unknown{Key: 126}},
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
			isWantedProblem := got.Kind == test.wantKind && got.Skipped == test.wantSkipped
			if !isWantedProblem || got.Offset != offset || got.Consequence == "" {
				t.Errorf("got %+v, want %s at offset %d with a consequence and Skipped=%t",
					got, test.wantKind, offset, test.wantSkipped)
			}
			if text := got.Error(); !strings.HasPrefix(text, "offset ") || strings.Contains(text, "%!") {
				t.Errorf("Error() = %q, want an offset and a well-formed message", text)
			}
		})
	}
}

func TestTransactions(t *testing.T) {
	begin := &metadata.BeginTransactionRecord{}
	removeFoo := &metadata.RemoveTopicRecord{TopicId: foo.TopicId}

	builder := replay(broker(1, 5), begin, foo, partition(1, 0, 1))
	check := func(state string, wantTopics int, wantOffset int64) {
		t.Helper()
		topics := builder.Image().Topics.Len()
		offset := builder.Image().Provenance.Offset
		if topics != wantTopics || offset != wantOffset {
			t.Errorf("%s transaction: got %d topics at offset %d, want %d at offset %d",
				state, topics, offset, wantTopics, wantOffset)
		}
	}

	if start, open := builder.InTransaction(); !open || start != 1 {
		t.Errorf("InTransaction() = %d, %t; want 1, true", start, open)
	}
	check("open", 0, 0)

	builder.apply(&metadata.EndTransactionRecord{})
	check("ended", 1, 4)
	if got := builder.Image().Topics.ByName("foo").Len(); got != 1 {
		t.Errorf("got %d partitions, want 1", got)
	}

	builder.apply(begin, removeFoo, &metadata.AbortTransactionRecord{})
	check("aborted", 1, 7)

	builder.apply(begin, removeFoo)
	builder.Finish()
	check("unfinished", 1, 7)

	problems := builder.problems
	if len(problems) != 1 || problems[0].Kind != image.UnfinishedTransaction || problems[0].Offset != 8 {
		t.Errorf("got problems %+v, want an unfinished transaction at offset 8", problems)
	}
}

func TestPartitionChanges(t *testing.T) {
	builder := replay(foo, partition(1, 0, 1, 2, 3),
		change(1, 0, func(r *metadata.PartitionChangeRecord) {
			r.Isr = []int32{2}
			r.Leader = 2
			r.EligibleLeaderReplicas = []int32{1, 3}
		}),
		change(1, 0, func(r *metadata.PartitionChangeRecord) {
			r.Replicas = []int32{1, 2, 3, 4}
			r.AddingReplicas = []int32{4}
		}))
	got, ok := builder.Image().Topics.ByName("foo").Partition(0)
	if !ok || got.Leader != 2 || got.LeaderEpoch != 1 || got.Epoch != 2 {
		t.Errorf("got %+v, want leader 2, leader epoch 1 and epoch 2", got)
	}
	if !slices.Equal(got.ISR, []int32{2}) || !slices.Equal(got.ELR, []int32{1, 3}) {
		t.Errorf("got %+v, want ISR [2] and ELR [1 3]", got)
	}
	if !got.Reassigning() || !got.UnderReplicated() || got.Offline() || len(got.Directories) != 4 {
		t.Errorf("got %+v, want an online, under-replicated reassignment with 4 directories", got)
	}

	builder.apply(&metadata.ClearElrRecord{})
	got, _ = builder.Image().Topics.ByName("foo").Partition(0)
	if len(got.ELR) != 0 || got.Epoch != 3 {
		t.Errorf("after ClearElr: got %+v, want no ELR and epoch 3", got)
	}
	if len(builder.problems) != 0 {
		t.Errorf("got problems %v and brokers %v, want none", builder.problems, builder.Image().Brokers)
	}
}

// TestSparsePartitions verifies that partition IDs may arrive in any order and have gaps.
func TestSparsePartitions(t *testing.T) {
	builder := replay(foo, partition(1, 3, 1), partition(1, 1<<30, 1),
		partition(1, 0, 1), partition(1, 2, 1), partition(1, 1, 1))
	topic := builder.Image().Topics.ByID(uuid(1))
	want := []int32{0, 1, 2, 3, 1 << 30}
	if got := topic.IDs(); !slices.Equal(got, want) {
		t.Errorf("IDs() = %v, want %v", got, want)
	}
	if topic.Len() != 5 || builder.Image().Topics.Partitions() != 5 {
		t.Errorf("got %d partitions, %d in total; want 5", topic.Len(), builder.Image().Topics.Partitions())
	}

	n := 0
	for range topic.Partitions() {
		n++
	}
	if _, ok := topic.Partition(7); ok || n != 5 {
		t.Errorf("got %d partitions (partition 7 exists: %t), want 5 without partition 7", n, ok)
	}
}

func TestBrokers(t *testing.T) {
	r := broker(1, 5)
	r.LogDirs = []metadata.UUID{{0: 0x80}, {0: 0x01}}

	builder := replay(r)
	b := builder.Image().Brokers[1]
	if b.State() != "fenced" || b.Directories[0][0] != 0x80 {
		t.Errorf("got %+v, want a fenced broker with directories in signed order", b)
	}

	builder.apply(&metadata.UnfenceBrokerRecord{Id: 1, Epoch: 5})
	if b.State() != "active" {
		t.Errorf("State() = %q, want active", b.State())
	}

	builder.apply(&metadata.BrokerRegistrationChangeRecord{
		BrokerId: 1, BrokerEpoch: 5, InControlledShutdown: 1,
		LogDirs:         []metadata.UUID{uuid(4)},
		CordonedLogDirs: []metadata.UUID{},
	})
	if b.State() != "shutting-down" || len(b.Directories) != 1 || b.Cordoned == nil {
		t.Errorf("got %+v, want a broker in shutdown with one directory and an empty Cordoned", b)
	}

	builder.apply(&metadata.UnregisterBrokerRecord{BrokerId: 1, BrokerEpoch: 5})
	if len(builder.Image().Brokers) != 0 || len(builder.problems) != 0 {
		t.Errorf("got problems %v and brokers %v, want none", builder.problems, builder.Image().Brokers)
	}
}

func TestConfigsAndQuotas(t *testing.T) {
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
		Key: "k", Value: 2,
	}

	builder := replay(foo, set("a", "1"), set("b", "2"), quota)
	root := builder.Image().Root()
	if len(root.Find("/configs/topic/foo").Names()) != 2 || root.Find("/configs/topic/foo/b").Fields()[0].Value != "2" {
		t.Errorf("got configs %v, want a, and b with the value 2", root.Find("/configs/topic/foo").Names())
	}
	if root.Find(`/quotas/client-id(a\(b\))_user(<default>)/k`) == nil {
		t.Errorf("got quotas %v, want one with an escaped client ID and the default user",
			root.Find("/quotas").Names())
	}

	removed := *quota
	removed.Remove = true
	builder.apply(&removed,
		&metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "foo", Name: "a"},
		&metadata.RemoveTopicRecord{TopicId: uuid(1)})
	if len(builder.Image().Configs) != 0 || len(builder.Image().Quotas) != 0 {
		t.Errorf("got configs %v and quotas %v, want none", builder.Image().Configs, builder.Image().Quotas)
	}
}

// TestFeatureLevels verifies that an unsupported feature level is reported, but is still
// applied.
func TestFeatureLevels(t *testing.T) {
	latest := &metadata.FeatureLevelRecord{
		Name:         image.MetadataVersionFeature,
		FeatureLevel: release.Newest().LatestMetadataVersion().Level,
	}

	builder := newTestBuilder(image.Options{Release: release.V3_3}).apply(latest)
	if len(builder.problems) != 1 || len(builder.Image().Features) != 1 {
		t.Errorf("Kafka 3.3: got problems %v and features %v, want one of each",
			builder.problems, builder.Image().Features)
	}

	builder = replay(latest, &metadata.FeatureLevelRecord{Name: "group.version", FeatureLevel: 1})
	if len(builder.problems) != 0 || len(builder.Image().Features) != 2 {
		t.Errorf("got problems %v and features %v, want only two features",
			builder.problems, builder.Image().Features)
	}
}
