package timeline_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/lifetime"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// eventsByOffset returns the descriptions of the unfolded events of log, by their first offset.
func eventsByOffset(t *testing.T, log *metalog.Log) map[int64][]string {
	t.Helper()
	events, err := timeline.Read([]*metalog.Log{log}, timeline.Options{Range: metalog.Whole()})
	if err != nil {
		t.Fatal(err)
	}
	texts := map[int64][]string{}
	for e, err := range events.Events() {
		if err != nil {
			t.Fatal(err)
		}
		if e.Kind != timeline.SnapshotTaken {
			texts[e.Offset] = append(texts[e.Offset], e.Text)
		}
	}
	return texts
}

// applyRetention deletes all snapshots but the newest, and some of the segments before that.
func applyRetention(t *testing.T, dir string, log *metalog.Log, random *rand.Rand) *metalog.Log {
	t.Helper()
	newest := log.Snapshots[len(log.Snapshots)-1]
	early := slices.IndexFunc(log.Segments, func(segment metalog.Name) bool { return segment.Offset >= newest.Offset })
	if early < 3 {
		t.Fatalf("%d segments precede the snapshot, want at least 3", early)
	}
	for _, name := range slices.Concat(log.Snapshots[:len(log.Snapshots)-1], log.Segments[:1+random.IntN(early-1)]) {
		if err := os.Remove(filepath.Join(dir, metalog.PartitionDir, name.Base)); err != nil {
			t.Fatal(err)
		}
	}
	pruned, err := log.Reopen()
	if err != nil {
		t.Fatal(err)
	}
	return pruned
}

// admitsIgnorance matches the parts of a description that state or imply an unknown previous state.
var admitsIgnorance = regexp.MustCompile(`unknown|(was|were) set|no longer in the log|started for broker|` +
	`does not show|^(broker|controller) \d+ registered|^ACL removed: \S+$|issued or renewed`)

// TestEventsAfterRetention compares random logs with what remains of them after Kafka's retention.
func TestEventsAfterRetention(t *testing.T) {
	for seed := range uint64(6) {
		dir := t.TempDir()
		opts := simulate.Options{Size: 600 << 10, SegmentSize: 40 << 10, Seed: seed, Partitions: 200, Brokers: 5}
		if err := simulate.Write(dir, opts); err != nil {
			t.Fatal(err)
		}
		complete, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
		if err != nil {
			t.Fatal(err)
		}
		want := eventsByOffset(t, complete)
		lifetimes, err := lifetime.Read(complete)
		if err != nil {
			t.Fatal(err)
		}
		var idsAndNames []string
		for _, topic := range lifetimes {
			idsAndNames = append(idsAndNames, topic.ID.String(), topic.Name)
		}
		withNames := strings.NewReplacer(idsAndNames...)

		pruned := applyRetention(t, dir, complete, rand.New(rand.NewPCG(seed, 0)))
		got := eventsByOffset(t, pruned)
		for offset, texts := range want {
			if offset >= pruned.Segments[0].Offset && len(got[offset]) == 0 {
				t.Fatalf("seed %d: offset %d has no event, want %q", seed, offset, texts)
			}
		}

		// An event may omit details, which follow its main statement.
		for offset, texts := range got {
			for _, text := range texts {
				statement := strings.TrimSuffix(withNames.Replace(text), ")")
				agrees := func(full string) bool { return strings.HasPrefix(full, statement) }
				isNewTopic := strings.Contains(text, "was created with") && len(want[offset]) > 0
				if !slices.ContainsFunc(want[offset], agrees) && !admitsIgnorance.MatchString(text) && !isNewTopic {
					t.Fatalf("seed %d: offset %d has the event %q, want one of %q", seed, offset, text, want[offset])
				}
			}
		}
		compareDeletions(t, lifetimes, pruned)
	}
}

// compareDeletions checks that log shows each of the deletions in want that it has the record of.
func compareDeletions(t *testing.T, want lifetime.Lifetimes, log *metalog.Log) {
	t.Helper()
	got, err := lifetime.Read(log)
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range want {
		if topic.Deleted == nil || topic.Deleted.Offset < log.Segments[0].Offset {
			continue
		}
		found := got.Select(topic.ID.String())
		if len(found) != 1 || found[0].Deleted == nil || *found[0].Deleted != *topic.Deleted {
			t.Fatalf("the lifetimes of %s are %v, want a deletion at offset %d", topic.ID, found, topic.Deleted.Offset)
		}
		if !found[0].IsUnnamed && found[0].Name != topic.Name {
			t.Errorf("topic %s is named %q, want %q", topic.ID, found[0].Name, topic.Name)
		}
	}
}

// TestEveryRecordTypeHasAnEvent fails for a new record type until it has an event or a reason to have none.
func TestEveryRecordTypeHasAnEvent(t *testing.T) {
	topic := metadata.UUID{1}
	ignored := map[int16]string{
		(*metadata.NoOpRecord)(nil).APIKey():             "it changes nothing",
		(*metadata.ProducerIdsRecord)(nil).APIKey():      "brokers allocate IDs routinely",
		(*metadata.BeginTransactionRecord)(nil).APIKey(): "the records of the transaction have the events",
		(*metadata.EndTransactionRecord)(nil).APIKey():   "the records of the transaction have the events",
		(*metadata.ClearElrRecord)(nil).APIKey():         "only the timeline of a partition shows its effect",
		(*metadata.AccessControlRecord)(nil).APIKey():    "no Kafka version has written it",
	}
	samples := map[int16]metadata.Record{}
	for _, sample := range []metadata.Record{
		&metadata.PartitionRecord{TopicId: topic, PartitionId: 5},
		&metadata.PartitionChangeRecord{TopicId: topic, Leader: 2, LeaderRecoveryState: -1},
		&metadata.RemoveTopicRecord{TopicId: topic},
		brokerSetting("", "2"),
		&metadata.UnfenceBrokerRecord{Id: 1},
		&metadata.BrokerRegistrationChangeRecord{Fenced: 1},
	} {
		samples[sample.APIKey()] = sample
	}

	for _, recordType := range metadata.Types() {
		record := samples[recordType.APIKey]
		if record == nil {
			record = recordType.New()
		}
		node := newSingleVoter().
			Append(epoch1, &metadata.RegisterBrokerRecord{}, &metadata.RegisterBrokerRecord{BrokerId: 1, Fenced: true}).
			Append(epoch1, &metadata.TopicRecord{Name: "orders", TopicId: topic},
				&metadata.PartitionRecord{TopicId: topic, Leader: 1})
		const offset = 5 // after the election and the records above

		hasEvent := len(eventsByOffset(t, node.Append(epoch1, record).Log(t))[offset]) > 0
		if reason, isIgnored := ignored[recordType.APIKey]; hasEvent == isIgnored {
			t.Errorf("%T has an event: %t; the reason to ignore it is %q", record, hasEvent, reason)
		}
	}
}
