package timeline_test

// The tests in this file compare the outages with the state after every record of a log. They check the
// bookkeeping. Only real producers can judge what the state means for clients; see package incident.

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// A listedOutage is the JSON form of an outage.
type listedOutage struct {
	Kind                    timeline.Kind
	StartTime, EndTime      image.Timestamp
	DurationMs              int64
	BeganEarlier, Estimated bool
	Outcome                 outage.Outcome
	Cause                   outage.Cause
	FirstOffset, EndOffset  int64
	NodeID                  int32
	DirectoryID             string
	Partitions              []timeline.TopicPartition
	Text                    string
}

// readOutages returns the outages of the timeline of logs.
func readOutages(t *testing.T, opts timeline.Options, logs ...*metalog.Log) []listedOutage {
	t.Helper()
	source, err := timeline.Read(logs, opts)
	if err != nil {
		t.Fatal(err)
	}
	if err := timeline.WriteJSONLines(io.Discard, source); err != nil {
		t.Fatal(err)
	}

	var lines bytes.Buffer
	outages := source.Outages().Outages(outage.MaxListed)
	if err := timeline.WriteOutageLines(&lines, outages); err != nil {
		t.Fatal(err)
	}
	var listed []listedOutage
	for line := range bytes.Lines(lines.Bytes()) {
		var o listedOutage
		if err := json.Unmarshal(line, &o); err != nil {
			t.Fatal(err)
		}
		listed = append(listed, o)
	}
	return listed
}

// A fault is the unavailability of one partition, broker or log directory.
type fault struct {
	kind      timeline.Kind
	topic     string
	number    int32 // of the partition or the broker
	directory string
}

func (o *listedOutage) faults() []fault {
	if len(o.Partitions) == 0 {
		return []fault{{kind: o.Kind, number: o.NodeID, directory: o.DirectoryID}}
	}
	return sliceutil.Map(o.Partitions, func(p timeline.TopicPartition) fault {
		return fault{kind: o.Kind, topic: p.Topic, number: p.Partition}
	})
}

// A truth has the faults of the state after each record of a log, and the records' times, by offset.
type truth struct {
	faults []map[fault]bool
	times  []int64
}

// readTruth replays a complete log. The rule for the minimum ISR is the one that status and doctor use.
func readTruth(t *testing.T, log *metalog.Log) truth {
	t.Helper()
	var result truth
	builder := image.NewBuilder(image.Options{})
	hasServed := map[int32]bool{}
	for r, err := range log.Records(metalog.Span{To: metalog.End, Known: true}, metalog.NoOps{}) {
		if err != nil {
			t.Fatal(err)
		}
		state := builder.Image()
		builder.Apply(r)

		faults := partitionFaults(state)
		maps.DeleteFunc(hasServed, func(id int32, _ bool) bool { return state.Brokers[id] == nil })
		for id, broker := range state.Brokers {
			hasServed[id] = hasServed[id] || !broker.Fenced
			if broker.Fenced && hasServed[id] {
				faults[fault{kind: timeline.BrokerFenced, number: id}] = true
			}
		}
		result.faults = append(result.faults, faults)
		result.times = append(result.times, r.Timestamp)
	}
	return result
}

func partitionFaults(state *image.Image) map[fault]bool {
	faults := map[fault]bool{}
	configs := topicconfig.NewResolver(state, topicconfig.StaticConfigs{})
	for topic, p := range state.Topics.All() {
		required, isAssumed := configs.MinISR(topic.Name, &p)
		if p.Offline() {
			faults[fault{kind: timeline.PartitionOffline, topic: topic.Name, number: p.ID}] = true
		} else if !isAssumed && len(p.ISR) < required {
			faults[fault{kind: timeline.UnderMinISR, topic: topic.Name, number: p.ID}] = true
		}
	}
	return faults
}

// faultsAt returns the faults that outages claim for the state after the record at offset.
func faultsAt(outages []listedOutage, offset int64) map[fault]bool {
	faults := map[fault]bool{}
	for _, o := range outages {
		if !o.Estimated && o.FirstOffset <= offset && offset < o.EndOffset {
			for _, f := range o.faults() {
				faults[f] = true
			}
		}
	}
	return faults
}

// checkEveryOffset checks that outages claim exactly the faults that selects accepts, at the given offsets.
func (truth truth) checkEveryOffset(t *testing.T, outages []listedOutage, from, to int64, selects func(fault) bool) {
	t.Helper()
	for offset := from; offset < to; offset++ {
		got := faultsAt(outages, offset)
		want := maps.Clone(truth.faults[offset])
		for _, faults := range []map[fault]bool{got, want} {
			maps.DeleteFunc(faults, func(f fault, _ bool) bool { return !selects(f) })
		}
		if !maps.Equal(got, want) {
			t.Fatalf("offset %d: got faults %v, want %v", offset, got, want)
		}
	}
}

// checkBounds checks what outages claim about their ends. It allows for outages that share a row.
// from is the first selected offset.
func (truth truth) checkBounds(t *testing.T, outages []listedOutage, from int64) {
	t.Helper()
	hasAt := func(o listedOutage, offset int64) bool {
		return offset >= 0 && !slices.ContainsFunc(o.faults(), func(f fault) bool { return !truth.faults[offset][f] })
	}
	for i, o := range outages {
		if o.Estimated {
			continue // no state shows it
		}
		hasStart := !o.BeganEarlier || o.Cause != "" && o.FirstOffset > from
		if hasStart && (int64(o.StartTime) != truth.times[o.FirstOffset] || hasAt(o, o.FirstOffset-1)) {
			t.Errorf("%+v does not start there", o)
		}
		if o.EndTime > 0 && (int64(o.EndTime) != truth.times[o.EndOffset] || hasAt(o, o.EndOffset)) {
			t.Errorf("%+v does not end there", o)
		}
		if o.EndTime > 0 && o.DurationMs != int64(o.EndTime-o.StartTime) {
			t.Errorf("%+v has the wrong duration", o)
		}
		if o.Outcome == outage.NotEnded && o.EndOffset != int64(len(truth.faults)) {
			t.Errorf("%+v has not ended, but the log continues", o)
		}
		if i > 0 && o.DurationMs > outages[i-1].DurationMs {
			t.Errorf("%+v follows a shorter outage", o)
		}
	}
}

// A chaoticCluster writes random records that affect availability, each in its own batch.
type chaoticCluster struct {
	random  *rand.Rand
	records []metadata.Record
	topics  map[string]*chaoticTopic
	brokers map[int32]*metadata.RegisterBrokerRecord
	lastID  byte
}

type chaoticTopic struct {
	id       metadata.UUID
	replicas [][]int32 // by partition
}

// chaoticRecords returns at least count records.
func chaoticRecords(seed uint64, count int) []metadata.Record {
	c := chaoticCluster{
		random:  rand.New(rand.NewPCG(seed, 0)),
		topics:  map[string]*chaoticTopic{},
		brokers: map[int32]*metadata.RegisterBrokerRecord{},
	}
	for len(c.records) < count {
		switch choice := c.random.IntN(20); {
		case choice < 4:
			c.changeBroker(c.random.Int32N(3))
		case choice < 6:
			c.changeMinISR()
		case choice < 7:
			c.add(&metadata.NoOpRecord{})
		default:
			c.changeTopic(c.randomTopicName())
		}
	}
	return c.records
}

func (c *chaoticCluster) add(r metadata.Record) { c.records = append(c.records, r) }

func (c *chaoticCluster) newID() metadata.UUID {
	c.lastID++
	return metadata.UUID{0: 1, 14: byte(len(c.records) >> 8), 15: c.lastID}
}

func (c *chaoticCluster) randomTopicName() string { return fmt.Sprint("t", c.random.IntN(3)) }

// someOf returns a subset of ids that is not empty.
func (c *chaoticCluster) someOf(ids []int32) []int32 {
	ids = slices.Clone(ids)
	c.random.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	return ids[:1+c.random.IntN(len(ids))]
}

func (c *chaoticCluster) changeBroker(id int32) {
	old := c.brokers[id]
	switch choice := c.random.IntN(12); {
	case old == nil || choice < 2:
		// Some brokers are too old to cap the minimum.
		newest := release.LevelCappedISR - int16(c.random.IntN(2))
		c.brokers[id] = &metadata.RegisterBrokerRecord{
			BrokerId:      id,
			BrokerEpoch:   int64(len(c.records)),
			IncarnationId: c.newID(),
			Fenced:        true,
			Features:      []metadata.BrokerFeature{{Name: image.MetadataVersionFeature, MaxSupportedVersion: newest}},
		}
		c.add(c.brokers[id])
	case choice < 3:
		delete(c.brokers, id)
		c.add(&metadata.UnregisterBrokerRecord{BrokerId: id, BrokerEpoch: old.BrokerEpoch})
	case choice < 8:
		c.add(&metadata.FenceBrokerRecord{Id: id, Epoch: old.BrokerEpoch})
	default:
		c.add(&metadata.UnfenceBrokerRecord{Id: id, Epoch: old.BrokerEpoch})
	}
}

func (c *chaoticCluster) changeMinISR() {
	r := &metadata.ConfigRecord{ResourceType: image.BrokerConfig, Name: "min.insync.replicas"}
	if value := c.random.IntN(5); value > 1 {
		r.Value = metadata.Str(strconv.Itoa(value - 1))
	}
	switch name := c.randomTopicName(); c.random.IntN(4) {
	case 0:
		r.ResourceName = strconv.Itoa(c.random.IntN(3))
	case 1, 2:
		if c.topics[name] != nil {
			r.ResourceType = image.TopicConfig
			r.ResourceName = name
		}
	}
	c.add(r)
}

func (c *chaoticCluster) changeTopic(name string) {
	brokers := []int32{0, 1, 2}
	topic := c.topics[name]
	switch choice := c.random.IntN(30); {
	case topic == nil:
		c.topics[name] = &chaoticTopic{id: c.newID()}
		c.add(&metadata.TopicRecord{Name: name, TopicId: c.topics[name].id})
	case choice == 0:
		delete(c.topics, name)
		c.add(&metadata.RemoveTopicRecord{TopicId: topic.id})
	case len(topic.replicas) == 0 || choice < 3:
		replicas := c.someOf(brokers)
		isr := c.someOf(replicas)
		c.add(&metadata.PartitionRecord{
			TopicId: topic.id, PartitionId: int32(len(topic.replicas)), Replicas: replicas, Isr: isr, Leader: isr[0],
		})
		topic.replicas = append(topic.replicas, replicas)
	default:
		r := metadata.NewPartitionChangeRecord()
		r.TopicId = topic.id
		r.PartitionId = c.random.Int32N(int32(len(topic.replicas)))
		if choice < 6 {
			r.Replicas = c.someOf(brokers)
			topic.replicas[r.PartitionId] = r.Replicas
		}
		r.Isr = c.someOf(topic.replicas[r.PartitionId])
		r.Leader = r.Isr[0]
		if choice > 20 {
			// Only a record that sets the replicas repeats a missing leader.
			r.Leader = image.NoLeader
			r.Replicas = topic.replicas[r.PartitionId]
		}
		c.add(r)
	}
}

// chaoticNode returns a node whose log has the records from the offset first on.
func chaoticNode(records []metadata.Record, first int64) *lab.Node {
	node := lab.NewNode(1).StartAt(first)
	for _, r := range records[first:] {
		appendChaotic(node, r)
	}
	return node
}

func appendChaotic(node *lab.Node, r metadata.Record) {
	switch r.(type) {
	case *metadata.RegisterBrokerRecord, *metadata.BrokerRegistrationChangeRecord:
		node.AppendVersion(epoch1, 3, r)
	default:
		node.Append(epoch1, r)
	}
}

// snapshotRecords returns the records that recreate the state of log before the offset end.
func snapshotRecords(t *testing.T, log *metalog.Log, end int64) []metadata.Record {
	t.Helper()
	state, err := image.Load(log, end)
	if err != nil {
		t.Fatal(err)
	}

	var records []metadata.Record
	for r := range state.RecordsWithoutPartitions() {
		records = append(records, r)
	}
	for topic, p := range state.Topics.All() {
		r, _ := p.Record(topic.ID)
		records = append(records, &r)
	}
	return records
}

func everyFault(fault) bool { return true }

func isPartitionFault(f fault) bool { return f.topic != "" }

const chaoticLength = 400

func TestOutagesMatchTheStateAtEveryOffset(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(sampling.Repetitions(40)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			log := chaoticNode(chaoticRecords(seed, chaoticLength), 0).Log(t)
			truth := readTruth(t, log)

			outages := readOutages(t, timeline.Options{Range: metalog.Whole()}, log)
			truth.checkEveryOffset(t, outages, 0, chaoticLength, everyFault)
			truth.checkBounds(t, outages, 0)
			truth.checkEvents(t, readEvents(t, timeline.Options{Range: metalog.Whole()}, log).Events)
			for _, o := range outages {
				if !o.Estimated {
					seen[fmt.Sprint(o.Kind, " ", o.Outcome)] = true
				}
			}
		})
	}

	// Partitions can end in 5 ways from each of 2 states, except that an offline partition's end is never
	// unknown. Brokers can end in 3 ways.
	if want := 2*5 - 1 + 3; len(seen) != want {
		t.Errorf("got the outcomes %q, want %d different ones", sliceutil.SortedKeys(seen), want)
	}
}

// checkEvents checks the events that report the minimum ISR and the return of partitions.
func (truth truth) checkEvents(t *testing.T, events []timeline.Event) {
	t.Helper()
	reported := map[string]bool{}
	for _, e := range events {
		for _, p := range e.Partitions {
			reported[fmt.Sprint(e.Offset, e.Kind, p.Topic, p.Partition)] = true

			under := fault{kind: timeline.UnderMinISR, topic: p.Topic, number: p.Partition}
			offline := fault{kind: timeline.PartitionOffline, topic: p.Topic, number: p.Partition}
			before, after := truth.faults[max(e.Offset-1, 0)], truth.faults[e.Offset]
			isTrue := map[timeline.Kind]bool{
				timeline.UnderMinISR:     !before[under] && after[under],
				timeline.MinISRRestored:  before[under] && !after[under] && !after[offline],
				timeline.PartitionOnline: before[offline] && !after[offline],
			}
			if isTrue, isChecked := isTrue[e.Kind]; isChecked && !isTrue {
				t.Errorf("offset %d: the state contradicts %q", e.Offset, e.Text)
			}
		}
	}

	for offset := 1; offset < len(truth.faults); offset++ {
		has := func(kind timeline.Kind, f fault) bool { return reported[fmt.Sprint(offset, kind, f.topic, f.number)] }
		for f := range truth.faults[offset] {
			if f.kind == timeline.UnderMinISR && !truth.faults[offset-1][f] && !has(f.kind, f) {
				t.Errorf("offset %d: no event begins %v", offset, f)
			}
		}
		for f := range truth.faults[offset-1] {
			isBack := f.kind == timeline.PartitionOffline && !truth.faults[offset][f]
			if isBack && !has(timeline.PartitionOnline, f) && !has(timeline.TopicDeleted, f) {
				t.Errorf("offset %d: no event ends %v", offset, f)
			}
		}
	}
}

func TestSelectedOutagesMatchTheState(t *testing.T) {
	for seed := range uint64(sampling.Repetitions(40)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			log := chaoticNode(chaoticRecords(seed, chaoticLength), 0).Log(t)
			truth := readTruth(t, log)
			random := rand.New(rand.NewPCG(seed, 1))
			from := random.Int64N(chaoticLength / 2)
			to := from + random.Int64N(chaoticLength/2)

			byOffset := timeline.Options{Range: metalog.Whole()}
			byOffset.From = from
			byOffset.To = to
			byTime := timeline.Options{Range: metalog.Whole()}
			byTime.FromTime = truth.times[from]
			byTime.ToTime = truth.times[to]

			for _, opts := range []timeline.Options{byOffset, byTime} {
				outages := readOutages(t, opts, log)
				truth.checkEveryOffset(t, outages, from, to+1, isPartitionFault)
				truth.checkBounds(t, outages, from)

				opts.Topic = selector.NewTopic("t1")
				opts.Partition = new(int32(0))
				opts.Kinds = []timeline.Kind{timeline.MinISRRestored}
				selected := readOutages(t, opts, log)
				want := fault{kind: timeline.UnderMinISR, topic: "t1"}
				truth.checkEveryOffset(t, selected, from, to+1, func(f fault) bool { return f == want })
				for _, o := range selected {
					if !slices.Equal(o.faults(), []fault{want}) {
						t.Errorf("got %+v, want only outages of %v", o, want)
					}
				}
			}
		})
	}
}

// TestOutagesAroundASnapshot reads a log whose first records no snapshot precedes.
func TestOutagesAroundASnapshot(t *testing.T) {
	const first, snapshotEnd = 100, 250
	for seed := range uint64(sampling.Repetitions(40)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			records := chaoticRecords(seed, chaoticLength)
			complete := chaoticNode(records, 0).Log(t)
			truth := readTruth(t, complete)

			snapshot := snapshotRecords(t, complete, snapshotEnd)
			pruned := chaoticNode(records, first).SnapshotOf(snapshot, snapshotEnd, epoch1).Log(t)
			for _, from := range []int64{0, (first + snapshotEnd) / 2} {
				opts := timeline.Options{Range: metalog.Whole()}
				opts.From = from
				opts.Kinds = []timeline.Kind{timeline.PartitionOffline, timeline.UnderMinISR}
				outages := readOutages(t, opts, pruned)
				truth.checkEveryOffset(t, outages, snapshotEnd, chaoticLength, isPartitionFault)

				// An early outage may be missing or lack its topic's name, but must not be invented.
				outages = sliceutil.Reject(outages, func(o listedOutage) bool {
					return slices.ContainsFunc(o.faults(), func(f fault) bool { return len(f.topic) > len("t0") })
				})
				truth.checkBounds(t, outages, from)
				for offset := int64(first); offset < snapshotEnd; offset++ {
					for f := range faultsAt(outages, offset) {
						if !truth.faults[offset][f] {
							t.Fatalf("from offset %d: got the fault %v at offset %d, want none", from, f, offset)
						}
					}
				}
			}
		})
	}
}

// TestSharedOutagesOfRealCluster checks that each fault lies within a row whose bounds are close to its own.
func TestSharedOutagesOfRealCluster(t *testing.T) {
	log := quorumLog(t)
	truth := readTruth(t, log)
	exact := readOutages(t, timeline.Options{Range: metalog.Whole()}, log)
	shared := readOutages(t, timeline.DefaultOptions(), log)
	truth.checkBounds(t, shared, 0)

	// The records of a batch have the same time, so they share a row even without folding.
	for offset := range int64(len(truth.times)) - 1 {
		if truth.times[offset] != truth.times[offset+1] {
			truth.checkEveryOffset(t, exact, offset, offset+1, everyFault)
		}
	}

	for _, o := range exact {
		for _, f := range o.faults() {
			covers := func(row listedOutage) bool {
				isWithin := row.FirstOffset <= o.FirstOffset && o.EndOffset <= row.EndOffset
				isClose := row.DurationMs-o.DurationMs <= 2*time.Second.Milliseconds()
				return isWithin && isClose && slices.Contains(row.faults(), f)
			}
			if !slices.ContainsFunc(shared, covers) {
				t.Errorf("no row covers %v of %+v", f, o)
			}
		}
	}
}
