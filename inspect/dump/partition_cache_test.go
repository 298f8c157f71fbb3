package dump

import (
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/topiclog"
)

// repeatedPartitions returns a log in which each state of a partition recurs, in topics whose names
// are plain, need quotes, or are unknown.
func repeatedPartitions(t *testing.T) *metalog.Log {
	t.Helper()
	const epoch = 1
	names := []string{"orders", "two words", "null", "", "bell\a"}

	node := lab.NewNode(1)
	for i, name := range names {
		node.Append(epoch, &metadata.TopicRecord{Name: name, TopicId: topiclog.ID(i)})
	}
	for i := range len(names) + 1 { // the last ID has no name
		replicas := []int32{1, 2}
		created := &metadata.PartitionRecord{
			TopicId: topiclog.ID(i), PartitionId: int32(i), Replicas: replicas, Isr: replicas, Leader: 1,
		}
		change := metadata.NewPartitionChangeRecord()
		change.TopicId = created.TopicId
		change.PartitionId = created.PartitionId
		change.Leader = 2
		tagged := *change
		tagged.UnknownTags = []metadata.Tag{{Number: 99, Data: []byte{1}}}
		node.Append(epoch, created, change, &tagged)
	}
	return node.Log(t)
}

func TestPartitionCacheChangesNoOutput(t *testing.T) {
	query, err := NewQuery(".data.leader == 1")
	if err != nil {
		t.Fatal(err)
	}
	formats := map[string]Options{
		"text":                 {},
		"JSON":                 {JSON: true},
		"JSON with a query":    {JSON: true, Filter: Filter{Query: query}},
		"compact":              {Compact: true},
		"compact in reverse":   {Compact: true, Reverse: true},
		"compact with grep":    {Compact: true, Filter: Filter{Grep: regexp.MustCompile("leader=1")}},
		"compact with a query": {Compact: true, Filter: Filter{Query: query}},
	}
	logs := []*metalog.Log{repeatedPartitions(t)}
	for seed := range uint64(10) {
		logs = append(logs, topiclog.New(t, seed))
	}

	for name, opts := range formats {
		for i, log := range logs {
			opts.Filter.decodesAll = false
			got := dumpWithNotes(t, log, opts)
			opts.Filter.decodesAll = true
			if want := dumpWithNotes(t, log, opts); got != want {
				t.Fatalf("%s, log %d: got\n%s\nwant\n%s", name, i, got, want)
			}
		}
	}
}

func TestCompactDumpDoesNotDecodeRepeatedPartitions(t *testing.T) {
	const epoch, partitions = 1, 1000
	records := []metadata.Record{&metadata.TopicRecord{Name: "orders", TopicId: topiclog.ID(1)}}
	for id := range int32(partitions) {
		records = append(records, &metadata.PartitionRecord{TopicId: topiclog.ID(1), PartitionId: id})
	}
	log := lab.NewNode(1).Append(epoch, records...).Log(t)

	// Formatting a decoded record allocates at least the name of its partition.
	var out string
	allocations := testing.AllocsPerRun(1, func() { out = dumpWithNotes(t, log, Options{Compact: true}) })
	if got := strings.Count(out, " orders-"); got != partitions {
		t.Fatalf("the dump has %d partitions, want %d", got, partitions)
	}
	if allocations >= partitions {
		t.Errorf("dumping %d equal partitions takes %.0f allocations, want fewer", partitions, allocations)
	}
}
