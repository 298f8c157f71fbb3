package restore_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/restore"
)

const (
	logEpoch       = 1     // the Raft epoch of every generated batch
	batchTimestamp = 1_000 // in milliseconds

	// A restore adds these margins to the counters in the backup.
	producerIDMargin = 1e12
	epochMargin      = 1e6
)

// encodeBatch returns a batch at offset base that contains records, each in version 0.
func encodeBatch(base int64, records ...metadata.Record) []byte {
	var all []record.Record
	for i, r := range records {
		all = append(all, record.Record{OffsetDelta: int64(i), Value: metadata.AppendFramed(nil, r, 0)})
	}
	return record.AppendBatch(nil, record.NewBatch(base, logEpoch, batchTimestamp), all)
}

// encodeControlBatch returns a control batch at offset base that contains body.
func encodeControlBatch(base int64, body metadata.Control) []byte {
	b := record.NewBatch(base, logEpoch, batchTimestamp)
	b.Attributes |= record.ControlAttributes
	control := record.Record{
		Key:   record.ControlKey(body.ControlType()),
		Value: body.Append(nil, metadata.ControlVersion),
	}
	return record.AppendBatch(nil, b, []record.Record{control})
}

// drawRecord draws a record that changes one of five topics or a broker configuration.
// position is the index of the record in the log, and varies the record's values.
func drawRecord(t *rapid.T, position int) metadata.Record {
	topicNumber := byte(rapid.IntRange(1, 5).Draw(t, "topic"))
	topicID := metadata.UUID{15: topicNumber}

	kinds := []string{"create topic", "remove topic", "set config", "create partition"}
	switch rapid.SampledFrom(kinds).Draw(t, "kind") {
	case "create topic":
		r := metadata.NewTopicRecord()
		r.TopicId = topicID
		r.Name = fmt.Sprintf("topic-%d", topicNumber)
		return r
	case "remove topic":
		r := metadata.NewRemoveTopicRecord()
		r.TopicId = topicID
		return r
	case "set config":
		const brokerResource = 4
		r := metadata.NewConfigRecord()
		r.ResourceType = brokerResource
		r.ResourceName = "1"
		r.Name = "log.cleaner.threads"
		r.Value = metadata.Str(strconv.Itoa(position + 1))
		return r
	default: // create partition
		const partitionsPerTopic = 3
		r := metadata.NewPartitionRecord()
		r.TopicId = topicID
		r.PartitionId = int32(position % partitionsPerTopic)
		r.Replicas = []int32{1}
		r.Isr = []int32{1}
		r.Leader = 1
		return r
	}
}

// drawHistory draws the metadata records of a log. The first one sets metadata.version.
func drawHistory(t *rapid.T) []metadata.Record {
	level := metadata.NewFeatureLevelRecord()
	level.Name = "metadata.version"
	level.FeatureLevel = 21 // 3.9-IV0

	history := []metadata.Record{level}
	for i := range rapid.IntRange(0, 20).Draw(t, "records") {
		history = append(history, drawRecord(t, i))
	}
	return history
}

// encodeBatches returns one batch for each record, starting at offset base.
func encodeBatches(base int64, records []metadata.Record) []byte {
	var data []byte
	for i, r := range records {
		data = append(data, encodeBatch(base+int64(i), r)...)
	}
	return data
}

// encodeSnapshot returns a snapshot that contains records.
func encodeSnapshot(records []metadata.Record) []byte {
	return slices.Concat(
		encodeControlBatch(0, metadata.NewSnapshotHeaderRecord()),
		encodeBatch(1, records...),
		encodeControlBatch(int64(len(records)+1), metadata.NewSnapshotFooterRecord()),
	)
}

// drawNode draws the log directory of node 1, which has one or two segments and possibly
// a snapshot.
func drawNode(t *rapid.T) fstest.MapFS {
	history := drawHistory(t)
	firstSegmentRecords := rapid.IntRange(1, len(history)).Draw(t, "roll")
	snapshotRecords := rapid.IntRange(0, len(history)).Draw(t, "snapshot")

	// A leader change is at offset 0, so history[i] is at offset i+1.
	leaderChange := encodeControlBatch(0, metadata.NewLeaderChangeMessage())
	properties := "#\nnode.id=1\ndirectory.id=" + directoryID1 + "\nversion=1\ncluster.id=" + clusterID + "\n"
	node := fstest.MapFS{
		metaprops.Name:  {Data: []byte(properties)},
		quorumStatePath: {Data: []byte(quorumStateV0)},
		segmentPath:     {Data: slices.Concat(leaderChange, encodeBatches(1, history[:firstSegmentRecords]))},
	}

	if firstSegmentRecords < len(history) {
		baseOffset := int64(firstSegmentRecords + 1)
		name := path.Join(metalog.PartitionDir, metalog.SegmentName(baseOffset))
		node[name] = &fstest.MapFile{Data: encodeBatches(baseOffset, history[firstSegmentRecords:])}
	}

	// A snapshot may be any list of records that leads to the same state, such as the
	// records of the log itself.
	if snapshotRecords > 0 {
		endOffset := int64(snapshotRecords + 1)
		name := path.Join(metalog.PartitionDir, metalog.SnapshotName(endOffset, logEpoch))
		node[name] = &fstest.MapFile{Data: encodeSnapshot(history[:snapshotRecords])}
	}
	return node
}

// loadImage returns the metadata at the end of the log in the log directory dir.
func loadImage(t *rapid.T, dir fs.FS) *image.Image {
	log, err := metalog.OpenLog(dir, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}

	failOnDamage := func(damage *metalog.Damage) { t.Fatalf("damage: %v", damage) }
	img, err := image.Load(log, image.End, failOnDamage)
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// backUp returns a backup of a node's log directory.
func backUp(t *rapid.T, node fs.FS, tempDir string) *archive.Archive {
	var packed bytes.Buffer
	opts := backup.Options{Whole: rapid.Bool().Draw(t, "whole")}
	err := backup.Take(node, metalog.PartitionDir, "node1", opts, func(plan *backup.Plan) error {
		_, err := plan.Write(&packed, "kraftctl test", backupTime)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	a, err := archive.Read(&packed, "node1.tar.zst", source.Options{TempDir: tempDir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close() })
	return a
}

// restoredDir returns the log directory that a restore creates.
func restoredDir(t *testing.T, rt *rapid.T, a *archive.Archive, change func(*restore.Options)) fstest.MapFS {
	plan, err := restore.NewPlan(a, newOptions(change))
	if err != nil {
		rt.Fatal(err)
	}

	dir := fstest.MapFS{}
	for name, text := range restoreFiles(t, plan) {
		if relative, ok := strings.CutPrefix(name, "/data/"); ok {
			dir[relative] = &fstest.MapFile{Data: []byte(text)}
		}
	}
	return dir
}

// TestObserverIsRestoredUnchanged checks that a node that does not vote gets exactly the
// state of the backup.
func TestObserverIsRestoredUnchanged(t *testing.T) {
	temp := t.TempDir()
	rapid.Check(t, func(rt *rapid.T) {
		node := drawNode(rt)
		before := loadImage(rt, node)
		observer := restoredDir(t, rt, backUp(rt, node, temp), asNode(9, directoryID3))
		after := loadImage(rt, observer)

		if changes := image.Diff(before, after); len(changes) > 0 {
			rt.Fatalf("changes after the restore = %v, want none", changes)
		}
		if got := after.Provenance.Offset; got != before.Provenance.Offset {
			rt.Fatalf("last offset of the restored log = %d, want %d", got, before.Provenance.Offset)
		}
	})
}

// TestVotersGetTheSameAdvancedLog checks that all voters get the same log, which differs
// from the backup only in producer IDs and epochs.
func TestVotersGetTheSameAdvancedLog(t *testing.T) {
	temp := t.TempDir()
	rapid.Check(t, func(rt *rapid.T) {
		node := drawNode(rt)
		a := backUp(rt, node, temp)
		voter1 := restoredDir(t, rt, a, nil)
		voter2 := restoredDir(t, rt, a, func(o *restore.Options) {
			o.Node = 2
			o.Now = o.Now.Add(time.Hour)
		})

		for name, file := range voter1 {
			if name == metaprops.Name {
				continue // contains the node ID
			}
			if voter2[name] == nil {
				rt.Fatalf("voter 2 lacks %s, which voter 1 has", name)
			}
			if !bytes.Equal(file.Data, voter2[name].Data) {
				rt.Fatalf("%s differs between voters 1 and 2", name)
			}
		}

		before := loadImage(rt, node)
		after := loadImage(rt, voter1)
		checkOnlyCountersAdvanced(rt, before, after)
		checkNewEpoch(rt, voter1[quorumStatePath].Data, after.Provenance.Epoch)
	})
}

// checkOnlyCountersAdvanced checks that producer IDs and partition epochs have advanced by
// their margins, and that no other metadata has changed except for the quorum.
func checkOnlyCountersAdvanced(t *rapid.T, before, after *image.Image) {
	if after.ProducerIDs == nil {
		t.Fatalf("next producer ID is not set, want %v", producerIDMargin)
	}
	if got := *after.ProducerIDs; got != producerIDMargin {
		t.Fatalf("next producer ID = %d, want %v", got, producerIDMargin)
	}

	for topic, original := range before.Topics.All() {
		got, _ := after.Topics.ByID(topic.ID).Partition(original.ID)
		want := original
		want.LeaderEpoch += epochMargin
		want.Epoch += epochMargin
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("topic %s: partition = %+v, want %+v", topic.Name, got, want)
		}
	}

	for _, change := range image.Diff(before, after) {
		isPartitionChange := strings.HasPrefix(change.Path, "/topics/") && change.Operation == "changed"
		isExpected := isPartitionChange || change.Path == "/producerIds" || change.Path == "/quorum"
		if !isExpected {
			t.Fatalf("unexpected change: %+v", change)
		}
	}
}

// checkNewEpoch checks that the quorum-state file in data is in wantEpoch, that the epoch
// has advanced, and that there is no leader and no vote.
func checkNewEpoch(t *rapid.T, data []byte, wantEpoch int32) {
	state, err := metalog.ParseQuorum(data)
	if err != nil {
		t.Fatalf("parsing quorum-state: %v", err)
	}

	if state.LeaderEpoch != wantEpoch {
		t.Errorf("quorum-state: epoch = %d, want %d", state.LeaderEpoch, wantEpoch)
	}
	if state.LeaderEpoch <= epochMargin {
		t.Errorf("quorum-state: epoch = %d, want more than %v", state.LeaderEpoch, epochMargin)
	}

	const noNode = -1
	if state.LeaderID != noNode {
		t.Errorf("quorum-state: leader = %d, want %d", state.LeaderID, noNode)
	}
	if state.VotedID != noNode {
		t.Errorf("quorum-state: vote = %d, want %d", state.VotedID, noNode)
	}
}
