package timeline_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// cutLog returns overlapping or adjacent copies that together have all segments of log, in random order.
func cutLog(t *testing.T, log *metalog.Log, random *rand.Rand) []*metalog.Log {
	t.Helper()
	var logs []*metalog.Log
	for covered := 0; covered < len(log.Segments); {
		first := max(covered-random.IntN(2), 0)
		covered = min(covered+1+random.IntN(6), len(log.Segments))
		snapshots := sliceutil.Filter(log.Snapshots, func(name metalog.Name) bool {
			isInside := covered == len(log.Segments) || name.Offset <= log.Segments[covered].Offset
			isKept := name == log.Snapshots[0] || random.IntN(2) == 0 // the oldest makes the log complete
			return log.Segments[first].Offset <= name.Offset && isInside && isKept
		})
		logs = append(logs, copyFiles(t, log, slices.Concat(log.Segments[first:covered], snapshots)...))
	}
	random.Shuffle(len(logs), func(i, j int) { logs[i], logs[j] = logs[j], logs[i] })
	return logs
}

func TestContiguousCopiesEqualCompleteLog(t *testing.T) {
	for seed := range uint64(3) {
		complete := randomLog(t, seed)
		all := readEvents(t, timeline.DefaultOptions(), complete).Events
		random := rand.New(rand.NewPCG(seed, 0))
		for i := range 8 {
			logs := cutLog(t, complete, random)
			opts := timeline.DefaultOptions()
			if i > 1 {
				opts = randomSelection(random, all)
				opts.Fold = time.Second
			}

			// A text can have more details if the replay starts from an older snapshot.
			describe := func(logs ...*metalog.Log) []string {
				events := slices.DeleteFunc(readEvents(t, opts, logs...).Events,
					func(e timeline.Event) bool { return e.Kind == timeline.SnapshotTaken })
				lines := outline(events)
				for j, e := range events {
					if opts.Range == metalog.Whole() || admitsIgnorance.MatchString(e.Text) {
						lines[j] += fmt.Sprintln(e.Controller, e.Text)
					}
				}
				return append(lines, "the end")
			}
			got := describe(logs...)
			for j, want := range describe(complete) {
				if got[j] != want {
					t.Fatalf("options %+v, copies %s:\ngot  %s\nwant %s", opts, describeFiles(logs), got[j], want)
				}
			}
		}
	}
}

func TestTransactionSpansCopies(t *testing.T) {
	topic := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	old := newSingleVoter().Append(epoch1, &metadata.BeginTransactionRecord{}, topic)
	recent := lab.NewNode(2).StartAt(3).Append(epoch1, &metadata.EndTransactionRecord{}).Snapshot(4, epoch1)
	checkContains(t, readEvents(t, timeline.DefaultOptions(), old.Log(t), recent.Log(t)).String(),
		"topic orders was created")
}

func TestNoFilterHidesGap(t *testing.T) {
	complete := randomLog(t, 1)
	segments := slices.Delete(slices.Clone(complete.Segments), 3, 4)
	log := copyFiles(t, complete, slices.Concat(segments, complete.Snapshots)...)

	opts := timeline.DefaultOptions()
	opts.From = complete.Segments[3].Offset + 2
	opts.To = opts.From + 2
	opts.Kinds = []timeline.Kind{timeline.ACLAdded}
	opts.Topic = selector.NewTopic("orders")
	events := readEvents(t, opts, log)
	checkCount(t, events, timeline.Damage, 1)
	checkContains(t, events.String(), " are missing before file ")

	// A gap that precedes the range still affects the state.
	opts.From = complete.Segments[4].Offset + 1
	opts.To = opts.From
	events = readEvents(t, opts, copyFiles(t, complete, append(segments, complete.Snapshots[0])...))
	checkCount(t, events, timeline.Damage, 0)
	checkContains(t, strings.Join(events.UnlistedDamage, "\n"), " are missing before file ")
}

func TestKindSelectsPossibleEvents(t *testing.T) {
	change := &metadata.PartitionChangeRecord{
		TopicId: metadata.UUID{1}, Leader: 2, Isr: []int32{2}, LeaderRecoveryState: -1,
	}
	log := lab.NewNode(1).StartAt(10).Append(epoch1, change).Snapshot(11, epoch1).Log(t)
	for kind, want := range map[timeline.Kind]string{
		timeline.LeaderUnclean: "whether the election was clean",
		timeline.ISRShrunk:     "the previous ISR is unknown",
	} {
		opts := timeline.DefaultOptions()
		opts.Kinds = []timeline.Kind{kind}
		events := readEvents(t, opts, log)
		if len(events.Events) != 1 || !strings.Contains(events.String(), want) {
			t.Errorf("%s selects:\n%s", kind, events.String())
		}
	}
}

func TestDamageBeforeFirstRecord(t *testing.T) {
	log := lab.NewNode(1).StartAt(10).Append(epoch1, &metadata.NoOpRecord{}).Log(t)
	got := renderText(t, readEvents(t, timeline.DefaultOptions(), log), 0)
	checkContains(t, got, "offsets 0 to 9 are missing before file ")
	for _, unwanted := range []string{"1970-", " e-1 ", "damaged at byte"} {
		if strings.Contains(got, unwanted) {
			t.Errorf("the output contains %q:\n%s", unwanted, got)
		}
	}
}
