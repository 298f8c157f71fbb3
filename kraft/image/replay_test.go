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
	p := &testBuilder{}
	opts.OnProblem = func(problem image.Problem) { p.problems = append(p.problems, problem) }
	p.Builder = image.NewBuilder(opts)
	return p
}

func (p *testBuilder) apply(records ...metadata.Record) *testBuilder {
	for _, rec := range records {
		p.Apply(&metalog.Record{Offset: p.offset, Epoch: 1, Timestamp: 1000 + p.offset, Record: rec})
		p.offset++
	}
	return p
}

// replay applies records to a new builder for the newest release.
func replay(records ...metadata.Record) *testBuilder {
	return newTestBuilder(image.Options{Release: release.Newest()}).apply(records...)
}

func uuid(b byte) metadata.UUID { return metadata.UUID{15: b} }

// partition is the stored form of a [Partition]. There may be millions, so it is small
// and has no pointers for the garbage collector to scan. It refers to its lists by their
// numbers in a [listPool].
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

func broker(id int32, epoch int64) *metadata.RegisterBrokerRecord {
	r := metadata.NewRegisterBrokerRecord()
	r.BrokerId = id
	r.BrokerEpoch = epoch
	return r
}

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
		name    string
		records records
		kind    image.ProblemKind
		skipped bool
	}{
		{
			name:    "duplicate topic ID",
			records: records{foo, &metadata.TopicRecord{Name: "bar", TopicId: uuid(1)}},
			kind:    image.DuplicateTopicID,
		},
		{
			name:    "duplicate topic name",
			records: records{foo, &metadata.TopicRecord{Name: "foo", TopicId: uuid(2)}},
			kind:    image.DuplicateTopicName,
		},
		{
			name:    "remove unknown topic",
			records: records{&metadata.RemoveTopicRecord{TopicId: uuid(9)}},
			kind:    image.UnknownTopic,
			skipped: true,
		},
		{
			name:    "partition of unknown topic",
			records: records{partition(9, 0, 1)},
			kind:    image.UnknownTopic,
			skipped: true,
		},
		{
			name:    "change of unknown topic",
			records: records{foo, change(9, 0, noEdit)},
			kind:    image.UnknownTopic,
			skipped: true,
		},
		{
			name:    "unknown partition",
			records: records{foo, change(1, 0, noEdit)},
			kind:    image.UnknownPartition,
			skipped: true,
		},
		{
			name:    "duplicate partition",
			records: records{foo, partition(1, 0, 1), partition(1, 0, 1)},
			kind:    image.DuplicatePartition,
		},
		{
			name:    "leader is not a replica",
			records: records{foo, partition(1, 0, 1), change(1, 0, setLeader7)},
			kind:    image.LeaderNotReplica,
		},
		{
			name:    "too few directories",
			records: records{foo, change(1, 0, noEdit), oneDirectory},
			kind:    image.BadDirectories,
			skipped: true,
		},
		{
			name:    "invalid recovery state",
			records: records{foo, partition(1, 0, 1), change(1, 0, setRecovery5)},
			kind:    image.BadRecoveryState,
			skipped: true,
		},
		{
			name:    "fence unknown broker",
			records: records{&metadata.FenceBrokerRecord{Id: 1, Epoch: 1}},
			kind:    image.UnknownBroker,
			skipped: true,
		},
		{
			name:    "fence with old epoch",
			records: records{broker(1, 5), &metadata.FenceBrokerRecord{Id: 1, Epoch: 4}},
			kind:    image.WrongBrokerEpoch,
			skipped: true,
		},
		{
			name:    "change with wrong epoch",
			records: records{broker(1, 5), &metadata.BrokerRegistrationChangeRecord{BrokerId: 1, BrokerEpoch: 6}},
			kind:    image.WrongBrokerEpoch,
			skipped: true,
		},
		{
			name: "invalid fencing value",
			records: records{
				broker(1, 5),
				&metadata.BrokerRegistrationChangeRecord{BrokerId: 1, BrokerEpoch: 5, Fenced: 2},
			},
			kind:    image.BadRegistration,
			skipped: true,
		},
		{
			name:    "broker epoch decreases",
			records: records{broker(1, 5), broker(1, 4)},
			kind:    image.BrokerEpochBack,
		},
		{
			name:    "unregister unknown broker",
			records: records{&metadata.UnregisterBrokerRecord{BrokerId: 3}},
			kind:    image.UnknownBroker,
		},
		{
			name:    "unregister unknown controller",
			records: records{&metadata.UnregisterControllerRecord{ControllerId: 3}},
			kind:    image.UnknownController,
		},
		{
			name:    "unknown metadata version",
			records: records{&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 999}},
			kind:    image.UnknownFeatureLevel,
		},
		{
			name:    "unknown feature",
			records: records{&metadata.FeatureLevelRecord{Name: "odd.version", FeatureLevel: 1}},
			kind:    image.UnknownFeatureLevel,
		},
		{
			name:    "unknown ACL",
			records: records{&metadata.RemoveAccessControlEntryRecord{Id: uuid(1)}},
			kind:    image.UnknownACL,
			skipped: true,
		},
		{
			name:    "unknown migration state",
			records: records{&metadata.ZkMigrationStateRecord{ZkMigrationState: 9}},
			kind:    image.BadMigrationState,
			skipped: true,
		},
		{
			name:    "unknown record",
			records: records{&metadata.Unknown{Key: 126}},
			kind:    image.UnknownRecord,
			skipped: true,
		},
		{
			name:    "clear ELR of unknown topic",
			records: records{&metadata.ClearElrRecord{TopicName: "x"}},
			kind:    image.UnknownTopic,
			skipped: true,
		},
		{
			name:    "end without begin",
			records: records{&metadata.EndTransactionRecord{}},
			kind:    image.BadTransaction,
			skipped: true,
		},
		{
			name:    "abort without begin",
			records: records{&metadata.AbortTransactionRecord{}},
			kind:    image.BadTransaction,
			skipped: true,
		},
		{
			name:    "nested begin",
			records: records{&metadata.BeginTransactionRecord{}, &metadata.BeginTransactionRecord{}},
			kind:    image.BadTransaction,
			skipped: true,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			problems := replay(test.records...).problems
			if len(problems) == 0 {
				t.Fatalf("got no problem, want %s", test.kind)
			}

			got := problems[len(problems)-1]
			offset := int64(len(test.records)) - 1
			if got.Kind != test.kind || got.Skipped != test.skipped || got.Offset != offset || got.Consequence == "" {
				t.Errorf("got %+v, want %s at offset %d with a consequence and Skipped=%t",
					got, test.kind, offset, test.skipped)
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

	p := replay(broker(1, 5), begin, foo, partition(1, 0, 1))
	check := func(state string, wantTopics int, wantOffset int64) {
		t.Helper()
		topics := p.Image().Topics.Len()
		offset := p.Image().Provenance.Offset
		if topics != wantTopics || offset != wantOffset {
			t.Errorf("%s transaction: got %d topics at offset %d, want %d at offset %d",
				state, topics, offset, wantTopics, wantOffset)
		}
	}

	if start, open := p.InTransaction(); !open || start != 1 {
		t.Errorf("InTransaction() = %d, %t; want 1, true", start, open)
	}
	check("open", 0, 0)

	p.apply(&metadata.EndTransactionRecord{})
	check("ended", 1, 4)
	if got := p.Image().Topics.ByName("foo").Len(); got != 1 {
		t.Errorf("got %d partitions, want 1", got)
	}

	p.apply(begin, removeFoo, &metadata.AbortTransactionRecord{})
	check("aborted", 1, 7)

	p.apply(begin, removeFoo)
	p.Finish()
	check("unfinished", 1, 7)
	if len(p.problems) != 1 || p.problems[0].Kind != image.UnfinishedTransaction || p.problems[0].Offset != 8 {
		t.Errorf("got problems %+v, want an unfinished transaction at offset 8", p.problems)
	}
}

func TestPartitionChanges(t *testing.T) {
	p := replay(foo, partition(1, 0, 1, 2, 3),
		change(1, 0, func(r *metadata.PartitionChangeRecord) {
			r.Isr = []int32{2}
			r.Leader = 2
			r.EligibleLeaderReplicas = []int32{1, 3}
		}),
		change(1, 0, func(r *metadata.PartitionChangeRecord) {
			r.Replicas = []int32{1, 2, 3, 4}
			r.AddingReplicas = []int32{4}
		}))
	got, ok := p.Image().Topics.ByName("foo").Partition(0)
	if !ok || got.Leader != 2 || got.LeaderEpoch != 1 || got.Epoch != 2 {
		t.Errorf("got %+v, want leader 2, leader epoch 1 and epoch 2", got)
	}
	if !slices.Equal(got.ISR, []int32{2}) || !slices.Equal(got.ELR, []int32{1, 3}) {
		t.Errorf("got %+v, want ISR [2] and ELR [1 3]", got)
	}
	if !got.Reassigning() || !got.UnderReplicated() || got.Offline() || len(got.Directories) != 4 {
		t.Errorf("got %+v, want an online, under-replicated reassignment with 4 directories", got)
	}

	p.apply(&metadata.ClearElrRecord{})
	got, _ = p.Image().Topics.ByName("foo").Partition(0)
	if len(got.ELR) != 0 || got.Epoch != 3 {
		t.Errorf("after ClearElr: got %+v, want no ELR and epoch 3", got)
	}
	if len(p.problems) != 0 {
		t.Errorf("got problems %v and brokers %v, want none", p.problems, p.Image().Brokers)
	}
}

// Partitions may come in any order, and with any number.
func TestSparsePartitions(t *testing.T) {
	p := replay(foo, partition(1, 3, 1), partition(1, 1<<30, 1),
		partition(1, 0, 1), partition(1, 2, 1), partition(1, 1, 1))
	topic := p.Image().Topics.ByID(uuid(1))
	want := []int32{0, 1, 2, 3, 1 << 30}
	if got := topic.IDs(); !slices.Equal(got, want) {
		t.Errorf("IDs() = %v, want %v", got, want)
	}
	if topic.Len() != 5 || p.Image().Topics.Partitions() != 5 {
		t.Errorf("got %d partitions, %d in total; want 5", topic.Len(), p.Image().Topics.Partitions())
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

	p := replay(r)
	b := p.Image().Brokers[1]
	if b.State() != "fenced" || b.Directories[0][0] != 0x80 {
		t.Errorf("got %+v, want a fenced broker with directories in signed order", b)
	}

	p.apply(&metadata.UnfenceBrokerRecord{Id: 1, Epoch: 5})
	if b.State() != "active" {
		t.Errorf("State() = %q, want active", b.State())
	}

	p.apply(&metadata.BrokerRegistrationChangeRecord{
		BrokerId: 1, BrokerEpoch: 5, InControlledShutdown: 1,
		LogDirs:         []metadata.UUID{uuid(4)},
		CordonedLogDirs: []metadata.UUID{},
	})
	if b.State() != "shutting-down" || len(b.Directories) != 1 || b.Cordoned == nil {
		t.Errorf("got %+v, want a broker in shutdown with one directory and an empty Cordoned", b)
	}

	p.apply(&metadata.UnregisterBrokerRecord{BrokerId: 1, BrokerEpoch: 5})
	if len(p.Image().Brokers) != 0 || len(p.problems) != 0 {
		t.Errorf("got problems %v and brokers %v, want none", p.problems, p.Image().Brokers)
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

	p := replay(foo, set("a", "1"), set("b", "2"), quota)
	root := p.Image().Root()
	if len(root.Find("/configs/topic/foo").Names()) != 2 || root.Find("/configs/topic/foo/b").Fields()[0].Value != "2" {
		t.Errorf("got configs %v, want a, and b with the value 2", root.Find("/configs/topic/foo").Names())
	}
	if root.Find(`/quotas/client-id(a\(b\))_user(<default>)/k`) == nil {
		t.Errorf("got quotas %v, want one with an escaped client ID and the default user", root.Find("/quotas").Names())
	}

	removed := *quota
	removed.Remove = true
	p.apply(&removed,
		&metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "foo", Name: "a"},
		&metadata.RemoveTopicRecord{TopicId: uuid(1)})
	if len(p.Image().Configs) != 0 || len(p.Image().Quotas) != 0 {
		t.Errorf("got configs %v and quotas %v, want none", p.Image().Configs, p.Image().Quotas)
	}
}

// An unsupported feature level is reported, but is still applied.
func TestFeatureLevels(t *testing.T) {
	latest := &metadata.FeatureLevelRecord{
		Name:         image.MetadataVersionFeature,
		FeatureLevel: release.Newest().LatestMetadataVersion().Level,
	}

	p := newTestBuilder(image.Options{Release: release.V3_3}).apply(latest)
	if len(p.problems) != 1 || len(p.Image().Features) != 1 {
		t.Errorf("Kafka 3.3: got problems %v and features %v, want one of each", p.problems, p.Image().Features)
	}

	p = replay(latest, &metadata.FeatureLevelRecord{Name: "group.version", FeatureLevel: 1})
	if len(p.problems) != 0 || len(p.Image().Features) != 2 {
		t.Errorf("got problems %v and features %v, want only two features", p.problems, p.Image().Features)
	}
}
