// Package topiclog generates small random metadata logs for the tests of commands that select a
// topic. A log has everything that such a selection could get wrong:
//
//   - names that are deleted and created again, and IDs that are used twice;
//   - configurations and ACLs, which refer to topics by name;
//   - a snapshot, and transactions that end, are aborted or stay open;
//   - records that are malformed or from a newer version, and batches with a wrong CRC;
//   - elections, and a clock that sometimes goes backward.
package topiclog

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Names are the names of the topics in every log.
var Names = []string{"orders", "orders-eu", "payments", "logs"}

// Patterns select one, several, all and none of the names.
var Patterns = append([]string{"orders*", "?a*", "*", "missing"}, Names...)

const (
	batchCount    = 80
	maxPartitions = 3
	brokerCount   = 3
	startTime     = 1795000000000 // in Unix milliseconds
)

// ID returns the ID of the nth topic that a log creates, counting from 1. Different IDs can
// have the same last byte, as in a large cluster.
func ID(n int) metadata.UUID { return metadata.UUID{0: 1, 1: byte(n), 15: byte(n % 3)} }

// A generator holds the state of one call of [New].
type generator struct {
	*rand.Rand
	out  metalog.BatchBuilder
	time int64 // of the last batch, in Unix milliseconds

	created       int            // the number of topics so far
	live          map[string]int // the number of each existing topic, by name
	inTransaction bool
}

// New returns the log for a seed.
func New(tb testing.TB, seed uint64) *metalog.Log {
	tb.Helper()
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), time: startTime, live: map[string]int{}}
	files := fstest.MapFS{}
	if g.oneIn(2) {
		const endOffset, epoch = 100, 1
		files[metalog.PartitionDir+"/"+metalog.SnapshotName(endOffset, epoch)] = &fstest.MapFile{Data: g.snapshot()}
		g.out = metalog.BatchBuilder{Next: endOffset, Epoch: epoch}
	}

	segmentName := metalog.SegmentName(g.out.Next)
	g.elect()
	for range batchCount {
		g.appendBatch()
	}
	files[metalog.PartitionDir+"/"+segmentName] = &fstest.MapFile{Data: g.out.Data}

	log, err := metalog.OpenLog(files, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		tb.Fatal(err)
	}
	return log
}

// Range returns the range of a log that a test selects for a seed. It is often the whole log.
func Range(seed uint64) metalog.Range {
	r := rand.New(rand.NewPCG(seed, 1))
	selected := metalog.Whole()
	switch r.IntN(4) {
	case 0:
		selected.From = 100 + r.Int64N(50)
		selected.To = selected.From + r.Int64N(100)
	case 1:
		selected.FromTime = startTime + r.Int64N(20_000)
		selected.ToTime = selected.FromTime + r.Int64N(40_000)
	}
	return selected
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func (g *generator) name() string { return Names[g.IntN(len(Names))] }

// snapshot returns a snapshot with some of the topics.
func (g *generator) snapshot() []byte {
	g.out.Control(g.time, &metadata.SnapshotHeaderRecord{LastContainedLogTimestamp: g.time})
	for _, name := range Names {
		if !g.oneIn(3) {
			g.out.Values(g.time, g.encodeAll(g.createTopic(name))...)
		}
	}
	g.out.Control(g.time, &metadata.SnapshotFooterRecord{})
	return g.out.Data
}

// elect begins a new epoch.
func (g *generator) elect() {
	g.out.Epoch++
	g.time += g.Int64N(3000)
	g.out.Control(g.time, &metadata.LeaderChangeMessage{LeaderId: g.Int32N(brokerCount)})
}

// appendBatch appends an election or a batch of metadata records.
func (g *generator) appendBatch() {
	if g.oneIn(15) {
		g.elect()
		return
	}

	g.time += g.Int64N(1500)
	if g.oneIn(10) {
		g.time -= g.Int64N(3000)
	}
	header := record.NewBatch(g.out.Next, g.out.Epoch, g.time)

	var records []record.Record
	var timeDelta int64
	for range 1 + g.IntN(3) {
		for _, value := range g.encodeAll(g.nextChange()) {
			records = append(records,
				record.Record{OffsetDelta: int64(len(records)), TimestampDelta: timeDelta, Value: value})
			if g.oneIn(8) {
				timeDelta += g.Int64N(1500)
			}
		}
	}
	g.time += records[len(records)-1].TimestampDelta
	header.MaxTimestamp = g.time
	g.out.Data = record.AppendBatch(g.out.Data, header, records)
	g.out.Next += int64(len(records))

	if hasWrongCRC := g.oneIn(60); hasWrongCRC {
		g.out.Data[len(g.out.Data)-2] ^= 1
	}
}

// nextChange returns the records of a random change to the cluster.
func (g *generator) nextChange() []metadata.Record {
	name := g.name()
	number, exists := g.live[name]
	if !exists && g.oneIn(2) {
		return g.createTopic(name)
	}

	// If the topic does not exist, the records that have its ID contradict the state.
	var rec metadata.Record
	switch g.IntN(16) {
	case 0:
		delete(g.live, name)
		rec = &metadata.RemoveTopicRecord{TopicId: ID(number)}
	case 1:
		rec = g.partition(ID(number), g.Int32N(maxPartitions+1))
	case 2:
		rec = g.config(name)
	case 3:
		const literal, prefixed, read, allow = 3, 4, 3, 3
		rec = &metadata.AccessControlEntryRecord{
			Id: metadata.UUID{0: 2, 1: byte(g.Uint32())}, Principal: "User:alice", Host: "*",
			ResourceType: topicResource, ResourceName: name, PatternType: []int8{literal, prefixed}[g.IntN(2)],
			Operation: read, PermissionType: allow,
		}
	case 4:
		rec = g.transactionMarker()
	case 5:
		rec = &metadata.ClearElrRecord{TopicName: []string{name, ""}[g.IntN(2)]}
	case 6:
		rec = &metadata.NoOpRecord{}
	case 7:
		rec = &metadata.ProducerIdsRecord{NextProducerId: g.Int64()}
	default:
		rec = g.partitionChange(ID(number))
	}
	return []metadata.Record{rec}
}

// topicResource is the resource type of a topic in both configurations and ACLs.
const topicResource = 2

// createTopic returns the records of a new topic, in the order in which a controller writes them.
func (g *generator) createTopic(name string) []metadata.Record {
	if reusesID := g.created > 0 && g.oneIn(15); !reusesID {
		g.created++
	}
	g.live[name] = g.created

	id := ID(g.created)
	records := []metadata.Record{&metadata.TopicRecord{Name: name, TopicId: id}}
	if g.oneIn(2) {
		records = append(records, g.config(name))
	}
	for number := range 1 + g.Int32N(maxPartitions) {
		records = append(records, g.partition(id, number))
	}
	return records
}

func (g *generator) config(topic string) metadata.Record {
	value := metadata.NullString{String: []string{"1000", "2000"}[g.IntN(2)], Valid: true}
	return &metadata.ConfigRecord{ResourceType: topicResource, ResourceName: topic, Name: "retention.ms", Value: value}
}

// brokers returns at least one broker ID, in random order.
func (g *generator) brokers() []int32 {
	ids := []int32{0, 1, 2}
	g.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	return ids[:1+g.IntN(brokerCount)]
}

func (g *generator) partition(topic metadata.UUID, number int32) metadata.Record {
	replicas := g.brokers()
	return &metadata.PartitionRecord{
		TopicId: topic, PartitionId: number, Replicas: replicas, Isr: replicas, Leader: replicas[0],
	}
}

func (g *generator) partitionChange(topic metadata.UUID) metadata.Record {
	change := metadata.NewPartitionChangeRecord()
	change.TopicId = topic
	change.PartitionId = g.Int32N(maxPartitions)
	change.Isr = g.brokers()
	if g.oneIn(2) {
		change.Leader = g.Int32N(brokerCount+1) - 1
	}
	if g.oneIn(5) {
		change.Replicas = g.brokers()
	}
	if g.oneIn(5) {
		change.EligibleLeaderReplicas = g.brokers()
	}
	if g.oneIn(50) {
		change.UnknownTags = []metadata.Tag{{Number: 20 + g.Uint32N(5), Data: []byte{1}}}
	}
	return change
}

func (g *generator) transactionMarker() metadata.Record {
	g.inTransaction = !g.inTransaction
	switch {
	case g.inTransaction:
		return &metadata.BeginTransactionRecord{}
	case g.oneIn(3):
		return &metadata.AbortTransactionRecord{}
	default:
		return &metadata.EndTransactionRecord{}
	}
}

// encodeAll encodes records at random versions, and alters a few of the results.
func (g *generator) encodeAll(records []metadata.Record) [][]byte {
	const keyIndex, versionIndex = 1, 2
	const unknown, continuationBit = 99, 0x80

	var values [][]byte
	for _, rec := range records {
		recordType, _ := metadata.TypeOf(rec.APIKey())
		value := metadata.AppendFramed(nil, rec, int16(g.IntN(int(recordType.Highest())+1)))
		switch g.IntN(150) {
		case 0:
			value = value[:len(value)-1]
		case 1:
			value[keyIndex] = unknown
		case 2:
			value[versionIndex] = unknown
		case 3, 4:
			// A varint with a redundant byte is valid.
			value[keyIndex] |= continuationBit
			value = slices.Insert(value, keyIndex+1, 0)
		}
		values = append(values, value)
	}
	return values
}
