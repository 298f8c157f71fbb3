package timeline_test

// The tests in this file check that neither a selection, nor folding, nor another copy hides an event.

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/lifetime"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

func openLog(t *testing.T, dir string) *metalog.Log {
	t.Helper()
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, filepath.Join(dir, metalog.PartitionDir))
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// randomLog returns a complete log with several segments and snapshots.
func randomLog(t *testing.T, seed uint64) *metalog.Log {
	t.Helper()
	dir := t.TempDir()
	opts := simulate.Options{Size: 300 << 10, SegmentSize: 20 << 10, Seed: seed, Partitions: 100, Brokers: 5}
	if err := simulate.Write(dir, opts); err != nil {
		t.Fatal(err)
	}
	return openLog(t, dir)
}

// copyFiles returns a log that has only the given files of log.
func copyFiles(t *testing.T, log *metalog.Log, names ...metalog.Name) *metalog.Log {
	t.Helper()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, metalog.PartitionDir), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if err := os.Link(log.Path(name.Base), filepath.Join(dir, metalog.PartitionDir, name.Base)); err != nil {
			t.Fatal(err)
		}
	}
	return openLog(t, dir)
}

// randomSelection returns options without folding whose bounds are at or near some of the events.
func randomSelection(random *rand.Rand, events []timeline.Event) timeline.Options {
	pick := func() timeline.Event { return events[random.IntN(len(events))] }
	first, last := pick(), pick()
	if first.Offset > last.Offset {
		first, last = last, first
	}

	opts := timeline.Options{Range: metalog.Whole()}
	switch random.IntN(4) {
	case 0:
		opts.From = first.Offset + random.Int64N(2)
		opts.To = last.Offset + 1
	case 1:
		opts.From = first.Offset
		opts.To = first.Offset
	case 2:
		opts.FromTime = first.Time
		opts.ToTime = last.Time
	}
	switch e := pick(); random.IntN(5) {
	case 0:
		opts.Kinds = []timeline.Kind{e.Kind}
	case 1:
		if len(e.Topics) > 0 {
			opts.Topic = selector.NewTopic(e.Topics[0])
		}
	case 2:
		if len(e.Nodes) > 0 {
			opts.Broker = selector.NewBroker(e.Nodes[0])
		}
	}
	return opts
}

// outline describes events without their text, which has more details if the replay starts earlier.
func outline(events []timeline.Event) []string {
	return sliceutil.Map(events, func(e timeline.Event) string {
		return fmt.Sprintln(e.Offset, e.LastOffset, e.Kind, e.Count, e.Topics, e.Nodes)
	})
}

// checkFolding checks that folded events have the same bounds and counts as the unfolded ones.
func checkFolding(t *testing.T, folded, unfolded []timeline.Event) {
	t.Helper()
	counts := map[string]int{}
	tally := func(e timeline.Event, sign int) {
		counts[string(e.Kind)] += sign * e.PartitionChanges()
		if e.Kind == timeline.TopicCreated {
			counts["topics"] += sign * len(e.Topics)
		}
	}

	bounds := map[string]bool{}
	for _, e := range unfolded {
		tally(e, 1)
		bounds[fmt.Sprint(e.Kind, " from ", e.Offset)] = true
		bounds[fmt.Sprint(e.Kind, " to ", e.LastOffset)] = true
		covers := func(f timeline.Event) bool {
			return f.Offset <= e.Offset && e.LastOffset <= f.LastOffset && f.Kind == e.Kind
		}
		if !slices.ContainsFunc(folded, covers) {
			t.Fatalf("no folded event covers offset %d: %s", e.Offset, e.Text)
		}
	}
	for _, e := range folded {
		tally(e, -1)
		if !bounds[fmt.Sprint(e.Kind, " from ", e.Offset)] || !bounds[fmt.Sprint(e.Kind, " to ", e.LastOffset)] {
			t.Fatalf("offsets %d to %d exceed the unfolded events: %s", e.Offset, e.LastOffset, e.Text)
		}
	}

	maps.DeleteFunc(counts, func(_ string, count int) bool { return count == 0 })
	if len(counts) > 0 {
		t.Fatalf("folding has lost %v", counts)
	}
}

func TestSelectionPrecedesFolding(t *testing.T) {
	snapshots := lab.Logs(t, corpusDir, "snapshots", "4.3.1")
	logs := []*metalog.Log{snapshots["node1"], quorumLog(t), randomLog(t, 1), randomLog(t, 2)}
	for i, log := range logs {
		random := rand.New(rand.NewPCG(uint64(i), 0))
		all := readEvents(t, timeline.Options{Range: metalog.Whole()}, log).Events
		for range sampling.Repetitions(40) {
			opts := randomSelection(random, all)
			t.Run(fmt.Sprint("log ", i), func(t *testing.T) {
				t.Logf("options: %+v", opts)
				unfolded := readEvents(t, opts, log).Events

				whole := opts
				whole.Range = metalog.Whole()
				whole.Kinds = nil
				want := sliceutil.Filter(readEvents(t, whole, log).Events, func(e timeline.Event) bool {
					return opts.Contains(e.Offset, e.Time) && (opts.Kinds == nil || opts.Kinds[0] == e.Kind)
				})
				if got, want := outline(unfolded), outline(want); !slices.Equal(got, want) {
					t.Fatalf("got:\n%swant:\n%s", got, want)
				}

				for _, opts.Fold = range []time.Duration{time.Second, time.Hour} {
					checkFolding(t, readEvents(t, opts, log).Events, unfolded)
				}
			})
		}
	}
}

func TestOverviewShowsEndOfFoldedEvent(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.Kinds = []timeline.Kind{timeline.TopicCreated}
	opts.Fold = time.Hour
	events := readEvents(t, opts, lab.Logs(t, corpusDir, "snapshots", "4.3.1")["node1"])

	last := events.Events[len(events.Events)-1]
	if last.Time == last.LastTime {
		t.Fatalf("the last event is not folded: %+v", last)
	}
	checkContains(t, renderText(t, events, 0), " to "+text.FormatTime(last.LastTime)+", ")
}

// randomCopy returns consecutive segments of log, and some of the snapshots among them.
func randomCopy(t *testing.T, log *metalog.Log, random *rand.Rand) *metalog.Log {
	t.Helper()
	first := random.IntN(len(log.Segments) - 1)
	end := first + 1 + random.IntN(len(log.Segments)-1-first)
	snapshots := sliceutil.Filter(log.Snapshots, func(name metalog.Name) bool {
		return log.Segments[first].Offset <= name.Offset && name.Offset <= log.Segments[end].Offset &&
			random.IntN(3) > 0
	})
	return copyFiles(t, log, slices.Concat(log.Segments[first:end], snapshots)...)
}

// knowledgeOf returns the statements that the timeline of logs makes without a reservation, and a
// statement for each offset with an event and for each name in an event.
func knowledgeOf(t *testing.T, names map[string]bool, logs ...*metalog.Log) map[string]bool {
	t.Helper()
	known := map[string]bool{}
	for _, e := range readEvents(t, timeline.Options{Range: metalog.Whole()}, logs...).Events {
		// Without the previous state, a record that changes nothing has an event too.
		isCertain := !admitsIgnorance.MatchString(e.Text)
		if isCertain || e.Kind == timeline.TopicDeleted {
			known[fmt.Sprint(e.Offset, " ", e.Kind)] = true
		}
		if isCertain {
			known[fmt.Sprint(e.Offset, " ", e.Kind, " is certain")] = true
		}
		if e.Kind != timeline.Damage {
			known[fmt.Sprint(e.Offset, " has an event")] = true
		}
		for _, topic := range e.Topics {
			if names[topic] {
				known[fmt.Sprint(e.Offset, " names ", topic)] = true
			}
		}
	}
	return known
}

func TestAnotherCopyHidesNothing(t *testing.T) {
	for seed := range uint64(3) {
		complete := randomLog(t, seed)
		lifetimes, err := lifetime.Read(complete)
		if err != nil {
			t.Fatal(err)
		}
		names := map[string]bool{}
		for _, topic := range lifetimes {
			names[topic.Name] = true
		}
		truth := knowledgeOf(t, names, complete)

		random := rand.New(rand.NewPCG(seed, 0))
		for range sampling.Repetitions(5) {
			var logs []*metalog.Log
			want := map[string]bool{}
			for range 3 {
				log := randomCopy(t, complete, random)
				logs = append(logs, log)
				maps.Copy(want, knowledgeOf(t, names, log))

				got := knowledgeOf(t, names, logs...)
				for statement := range want {
					if truth[statement] && !got[statement] {
						t.Fatalf("seed %d: the copies %s lose %q", seed, describeFiles(logs), statement)
					}
				}
				maps.Copy(want, got)
			}
		}
	}
}

func TestIntactCopyReplacesDamagedRecords(t *testing.T) {
	const bytesFromEnd = 3
	topic := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	noOp := &metadata.NoOpRecord{}
	intact := lab.NewNode(2).Elect(epoch1, 1, 1).Append(epoch1, topic).Append(epoch1, noOp).Append(epoch1, noOp)
	damaged := newSingleVoter().Append(epoch1, topic)
	damaged.FlipBit(bytesFromEnd)
	damaged.Append(epoch1, noOp).Snapshot(3, epoch1).Append(epoch1, noOp).Append(epoch1, noOp)

	events := readEvents(t, timeline.DefaultOptions(), damaged.Log(t), intact.Log(t))
	checkContains(t, events.String(), "topic orders was created")
	checkCount(t, events, timeline.Damage, 1)
}

func describeFiles(logs []*metalog.Log) string {
	return strings.Join(sliceutil.Map(logs, func(log *metalog.Log) string {
		files := slices.Concat(log.Segments, log.Snapshots)
		slices.SortFunc(files, func(a, b metalog.Name) int { return cmp.Compare(a.Offset, b.Offset) })
		return fmt.Sprint(sliceutil.Map(files, func(name metalog.Name) string { return name.Base }))
	}), " and ")
}

func TestNameFromCopyThatEndsEarlier(t *testing.T) {
	id := metadata.UUID{1}
	old := newSingleVoter().Append(epoch1, &metadata.TopicRecord{Name: "orders", TopicId: id})
	recent := lab.NewNode(2).StartAt(10).Append(epoch1, &metadata.RemoveTopicRecord{TopicId: id}).Snapshot(11, epoch1)

	events := readEvents(t, timeline.DefaultOptions(), recent.Log(t), old.Log(t))
	checkContains(t, events.String(), "topic orders was created", "10 topic-deleted topic orders was deleted")
	checkContains(t, strings.Join(events.Notes, "\n"), "no copy has offsets 2 to 9")
}

func TestRegistrationAfterUnknownOneShowsAddress(t *testing.T) {
	endpoints := []metadata.BrokerEndpoint{{Name: "INTERNAL", Host: "kafka3", Port: 9092}}
	registration := &metadata.RegisterBrokerRecord{BrokerId: 3, EndPoints: endpoints}
	node := lab.NewNode(1).StartAt(10).Append(epoch1, registration).Snapshot(11, epoch1)
	checkContains(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)).String(), "listener INTERNAL at kafka3:9092")
}

func TestRenamedSegmentHasEarlyRecords(t *testing.T) {
	complete := randomLog(t, 1)
	segment := complete.Segments[2]
	log := copyFiles(t, complete, segment)
	want := len(readClaims(t, log, timeline.Options{}))

	if err := os.Rename(log.Path(segment.Base), log.Path("00000000000000000000.log")); err != nil {
		t.Fatal(err)
	}
	renamed, err := log.Reopen()
	if err != nil {
		t.Fatal(err)
	}
	if got := len(readClaims(t, renamed, timeline.Options{})); got != want || got == 0 {
		t.Errorf("got %d changes, want %d", got, want)
	}
}
