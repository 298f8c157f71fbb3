package timeline_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// newLedger returns a node whose topic "ledger" has partitions with the replicas [1,2].
func newLedger(partitions int32) *lab.Node {
	records := []metadata.Record{&metadata.TopicRecord{Name: "ledger", TopicId: ledgerID}}
	for id := range partitions {
		records = append(records, &metadata.PartitionRecord{
			TopicId: ledgerID, PartitionId: id, Replicas: []int32{1, 2}, Isr: []int32{1, 2}, Leader: 1,
		})
	}
	return newSingleVoter().Append(epoch1, records...)
}

func changeLedger(partition, leader int32, isr ...int32) *metadata.PartitionChangeRecord {
	r := metadata.NewPartitionChangeRecord()
	r.TopicId = ledgerID
	r.PartitionId = partition
	r.Leader = leader
	r.Isr = isr
	return r
}

func checkOutageTexts(t *testing.T, outages []listedOutage, want ...string) {
	t.Helper()
	got := sliceutil.Map(outages, func(o listedOutage) string { return o.Text })
	if !slices.Equal(got, want) {
		t.Errorf("got the outages %q, want %q", got, want)
	}
}

func TestOutagesOfRealCluster(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.Topic = selector.NewTopic("t-rf1")
	opts.Partition = new(int32(0))
	opts.Kinds = []timeline.Kind{timeline.PartitionOffline}
	checkContains(t, renderText(t, readEvents(t, opts, quorumLog(t)), 1), `
# 3 outages, longest first
#   START                     END                       DURATION  OUTAGE
#   2026-11-21T06:20:22.235Z  2026-11-21T06:20:40.856Z  18.6s     partition t-rf1-0 was offline`,
		"not ended                 4.5s      partition t-rf1-0 was offline (controlled shutdown of broker 12)\n")

	opts = timeline.DefaultOptions()
	opts.Broker = selector.NewBroker(11)
	opts.Kinds = []timeline.Kind{timeline.BrokerFenced}
	checkOutageTexts(t, readOutages(t, opts, quorumLog(t)),
		"broker 11 was unavailable (controlled shutdown)", "broker 11 was unavailable (fencing)")
}

func TestPartitionsShareAnOutageOnlyWithTheSameStartAndEnd(t *testing.T) {
	const none = image.NoLeader
	node := newLedger(4).
		Append(epoch1, changeLedger(0, none), changeLedger(1, none), changeLedger(2, none)).
		Append(epoch1, changeLedger(3, none)).
		Append(epoch1, changeLedger(0, 1)).
		Append(epoch1, changeLedger(1, 1), changeLedger(3, 1)). // one second later
		Append(epoch1, changeLedger(2, 1))

	checkOutageTexts(t, readOutages(t, timeline.DefaultOptions(), node.Log(t)),
		"partition ledger-2 was offline", "2 partitions (ledger-0, ledger-1) were offline",
		"partition ledger-3 was offline")
}

func TestPartitionsShareAnOutageAfterABlackout(t *testing.T) {
	const partitions = 6
	node := newLedger(partitions)
	for _, id := range []int32{1, 2, 3} {
		registerBroker(node, epoch1, id, 1)
		node.Append(epoch1, &metadata.UnfenceBrokerRecord{Id: id}).Append(epoch1, &metadata.FenceBrokerRecord{Id: id})
	}

	// The absent replica alternates between the partitions.
	var offline, elected, complete []metadata.Record
	for id := range int32(partitions) {
		r := changeLedger(id, image.NoLeader, 1)
		r.Replicas = []int32{1, 2 + id%2}
		offline = append(offline, r)
		elected = append(elected, changeLedger(id, 1, 1))
		complete = append(complete, changeLedger(id, 1, r.Replicas...))
	}
	node.Append(epoch1, offline...).Append(epoch1, elected...).Append(epoch1, complete...)

	opts := timeline.DefaultOptions()
	opts.Static.Defaults = map[string]string{"min.insync.replicas": "2"}
	opts.Kinds = []timeline.Kind{timeline.UnderMinISR}
	checkOutageTexts(t, readOutages(t, opts, node.Log(t)),
		"6 partitions (ledger-0, ledger-1, ledger-2, ...) were below min.insync.replicas=2")
}

func TestHeadlineIsNoBoundWithoutMinISR(t *testing.T) {
	node := newLedger(2).Append(epoch1, changeLedger(0, image.NoLeader))
	text := renderText(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), 0)
	checkContains(t, text, "up to 0s in 1 incident; ")

	node.Append(epoch1, changeLedger(1, 1, 1))
	text = renderText(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), 0)
	checkContains(t, text, "up to 1s in 1 incident, plus any time below an unknown min.insync.replicas; ")
}

func TestUnknownMinISRIsNotAssumed(t *testing.T) {
	const note = "the log does not show min.insync.replicas for topic ledger"
	node := newLedger(1)
	if text := renderText(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)), 0); strings.Contains(text, note) {
		t.Errorf("got a note although all replicas are in sync:\n%s", text)
	}

	node.Append(epoch1, changeLedger(0, 1, 1))
	events := readEvents(t, timeline.DefaultOptions(), node.Log(t))
	checkCount(t, events, timeline.UnderMinISR, 0)
	checkContains(t, renderText(t, events, 0), note)

	// The brokers' files may have had the same value.
	node.Append(epoch1, &metadata.ConfigRecord{
		ResourceType: image.BrokerConfig, Name: "min.insync.replicas", Value: metadata.Str("2"),
	})
	outages := readOutages(t, timeline.DefaultOptions(), node.Log(t))
	if len(outages) != 1 || !outages[0].BeganEarlier {
		t.Errorf("got %+v, want one outage that began earlier", outages)
	}
}

func TestOutageDoesNotSpanUnreadableRecords(t *testing.T) {
	const bytesFromEnd = 3
	node := newLedger(1).Append(epoch1, changeLedger(0, image.NoLeader)).Append(epoch1, &metadata.NoOpRecord{})
	node.Append(epoch1, changeLedger(0, 1)).FlipBit(bytesFromEnd)

	for range 2 { // the damage is first at the end, and then in the middle of the log
		outages := readOutages(t, timeline.DefaultOptions(), node.Log(t))
		if len(outages) != 1 || outages[0].Outcome != outage.EndUnknown || outages[0].DurationMs != 1000 {
			t.Errorf("got %+v, want one outage of at least 1s whose end is unknown", outages)
		}
		node.Append(epoch1, &metadata.NoOpRecord{}).Append(epoch1, changeLedger(0, 2))
	}
}

func TestOutageContinuesAcrossASnapshotAndCopies(t *testing.T) {
	const first, start, snapshotEnd, end = 2, 3, 5, 7
	noOp := &metadata.NoOpRecord{}
	records := []metadata.Record{
		&metadata.TopicRecord{Name: "ledger", TopicId: ledgerID},
		&metadata.PartitionRecord{TopicId: ledgerID, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
		noOp, changeLedger(0, image.NoLeader), noOp, noOp, noOp, changeLedger(0, 1),
	}
	pruned := func(first int64) *lab.Node {
		return chaoticNode(records, first).SnapshotOf(records[:snapshotEnd], snapshotEnd, epoch1)
	}
	other := pruned(snapshotEnd)
	other.ID = 2

	for name, logs := range map[string][]*metalog.Log{
		"early records": {pruned(first).Log(t)},
		"two copies":    {other.Log(t), chaoticNode(records[:snapshotEnd+1], 0).Log(t)},
	} {
		got := readOutages(t, timeline.DefaultOptions(), logs...)
		if len(got) != 1 || got[0].FirstOffset != start || got[0].EndOffset != end || got[0].BeganEarlier {
			t.Errorf("%s: got %+v, want one outage from offset %d to %d", name, got, start, end)
		}
	}
}

func TestOutageInARangeWithoutEvents(t *testing.T) {
	node := newLedger(1).Append(epoch1, changeLedger(0, image.NoLeader))
	for range 10 {
		node.Append(epoch1, &metadata.NoOpRecord{})
	}
	opts := timeline.DefaultOptions()
	opts.From = 6
	opts.To = 9
	checkContains(t, renderText(t, readEvents(t, opts, node.Log(t)), 1), "#   before 2026-", "  after 2026-",
		" 4s        partition ledger-0 was offline\n")

	opts.To = 1000
	checkContains(t, renderText(t, readEvents(t, opts, node.Log(t)), 1), "  not ended  ")
}

func TestOnlyTheLongestOutagesAreKept(t *testing.T) {
	const count, kept = 25_000, 10_000
	node := newLedger(1)
	for i := range int64(count) {
		node.Append(epoch1, changeLedger(0, image.NoLeader))
		node.DelayMillis += i * 7919 % count // a permutation of all values below count
		node.Append(epoch1, changeLedger(0, 1))
	}

	events := readEvents(t, timeline.DefaultOptions(), node.Log(t))
	outages := events.Outages().Outages(count)
	omitted := events.Outages().OutageCount - len(outages)
	if len(outages) != kept || omitted != count-kept {
		t.Fatalf("got %d outages and %d omitted ones, want %d and %d", len(outages), omitted, kept, count-kept)
	}
	for i, o := range outages {
		if got, want := o.Duration().Milliseconds(), int64(1000+count-1-i); got != want {
			t.Fatalf("outage %d lasted %d ms, want %d", i, got, want)
		}
	}
	checkContains(t, renderVerboseText(t, events, 1), "# 25000 outages; the longest of each kind (24990 omitted)\n")

	// The totals include the outages that are not kept.
	want := (count*1000 + count*(count-1)/2) * time.Millisecond
	report := events.Outages()
	if report.IncidentCount != count || report.UpTo != want || report.Topics[0].UpTo != want {
		t.Errorf("got %d incidents of %v and the topics %+v, want %d of %v",
			report.IncidentCount, report.UpTo, report.Topics, count, want)
	}
}

func TestOverviewCountsItemsRegardlessOfFolding(t *testing.T) {
	node := newLedger(3).Append(epoch1, changeLedger(0, 1, 1), changeLedger(1, 1, 1), changeLedger(2, 1, 1))
	for i := range 30 {
		node.Append(epoch1, &metadata.TopicRecord{Name: "t" + string(rune('A'+i)), TopicId: metadata.UUID{1, byte(i)}})
	}

	for _, opts := range []timeline.Options{timeline.DefaultOptions(), {Range: metalog.Whole()}} {
		// There are 31 topics, 3 changes of an ISR, and the election.
		text := renderText(t, readEvents(t, opts, node.Log(t)), 1)
		if !strings.Contains(text, ", with 35 changes\n") && !strings.Contains(text, "# 35 events from") {
			t.Errorf("got\n%s\nwant 35 changes", text)
		}
	}
}

func TestQuotaEntityIsNotEscaped(t *testing.T) {
	node := newSingleVoter().Append(epoch1, &metadata.ClientQuotaRecord{
		Entity: []metadata.QuotaEntity{
			{EntityType: "user", EntityName: metadata.Str("CN=etl/host1 (test)")}, {EntityType: "client-id"},
		},
		Key: "producer_byte_rate",
	})
	checkContains(t, readEvents(t, timeline.DefaultOptions(), node.Log(t)).String(),
		"for client-id(<default>)_user(CN=etl/host1 (test)) changed")
}
