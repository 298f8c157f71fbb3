package restore_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"reflect"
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

// encodeBatch returns a batch at offset base that contains records, each in version 0.
func encodeBatch(base int64, records ...metadata.Record) []byte {
	var all []record.Record
	for i, r := range records {
		all = append(all, record.Record{OffsetDelta: int64(i), Value: metadata.AppendFramed(nil, r, 0)})
	}
	return record.AppendBatch(nil, record.NewBatch(base, 1, 1_000), all)
}

// encodeControlBatch returns a control batch at offset base that contains body.
func encodeControlBatch(base int64, body metadata.Control) []byte {
	b := record.NewBatch(base, 1, 1_000)
	b.Attributes |= record.ControlAttributes
	control := record.Record{
		Key:   record.ControlKey(body.ControlType()),
		Value: body.Append(nil, metadata.ControlVersion),
	}
	return record.AppendBatch(nil, b, []record.Record{control})
}

// drawRecord draws a record that changes one of five topics or a broker configuration.
// step is the position of the record in the log.
func drawRecord(t *rapid.T, step int) metadata.Record {
	id := metadata.UUID{15: byte(rapid.IntRange(1, 5).Draw(t, "topic"))}
	switch rapid.IntRange(0, 3).Draw(t, "kind") {
	case 0:
		r := metadata.NewTopicRecord()
		r.TopicId = id
		r.Name = string(rune('a' + id[15]))
		return r
	case 1:
		r := metadata.NewRemoveTopicRecord()
		r.TopicId = id
		return r
	case 2:
		r := metadata.NewConfigRecord()
		r.ResourceType = 4 // broker
		r.ResourceName = "1"
		r.Name = "log.cleaner.threads"
		r.Value = metadata.Str(strings.Repeat("1", step%7+1))
		return r
	}

	r := metadata.NewPartitionRecord()
	r.TopicId = id
	r.PartitionId = int32(step % 3)
	r.Replicas = []int32{1}
	r.Isr = []int32{1}
	r.Leader = 1
	return r
}

// drawNode draws the log directory of node 1, which has one or two segments and possibly
// a snapshot.
func drawNode(t *rapid.T) fstest.MapFS {
	level := metadata.NewFeatureLevelRecord()
	level.Name = "metadata.version"
	level.FeatureLevel = 21
	history := []metadata.Record{level}
	for i := range rapid.IntRange(0, 20).Draw(t, "records") {
		history = append(history, drawRecord(t, i))
	}

	firstSegmentRecords := rapid.IntRange(1, len(history)).Draw(t, "roll")
	snapshotRecords := rapid.IntRange(0, len(history)).Draw(t, "snapshot")
	firstSegment := encodeControlBatch(0, metadata.NewLeaderChangeMessage())
	var secondSegment []byte
	for i, r := range history {
		if i < firstSegmentRecords {
			firstSegment = append(firstSegment, encodeBatch(int64(i+1), r)...)
			continue
		}

		secondSegment = append(secondSegment, encodeBatch(int64(i+1), r)...)
	}
	node := fstest.MapFS{
		metaprops.Name: {
			Data: []byte("#\nnode.id=1\ndirectory.id=" + directoryID1 + "\nversion=1\ncluster.id=" + clusterID + "\n"),
		},
		quorumStatePath: {Data: []byte(quorumStateV0)},
		segmentPath:     {Data: firstSegment},
	}
	if len(secondSegment) > 0 {
		node[fmt.Sprintf("%s/%020d.log", metalog.PartitionDir,
			firstSegmentRecords+1)] = &fstest.MapFile{Data: secondSegment}
	}
	if snapshotRecords > 0 {
		// A snapshot may be any list of records that leads to the same state, such as those of the log.
		data := append(encodeControlBatch(0, metadata.NewSnapshotHeaderRecord()),
			encodeBatch(1, history[:snapshotRecords]...)...)
		data = append(data, encodeControlBatch(int64(snapshotRecords+1), metadata.NewSnapshotFooterRecord())...)
		node[metalog.PartitionDir+"/"+metalog.SnapshotName(int64(snapshotRecords+1), 1)] = &fstest.MapFile{Data: data}
	}
	return node
}

// loadImage returns the metadata at the end of the log in the log directory dir.
func loadImage(t *rapid.T, dir fs.FS) *image.Image {
	log, err := metalog.OpenLog(dir, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}

	img, err := image.Load(log, image.End,
		func(desecondSegments *metalog.Damage) { t.Fatalf("damage: %v", desecondSegments) })
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// backUp returns a backup of a node's log directory.
func backUp(t *rapid.T, node fs.FS, tempDir string) *archive.Archive {
	var packed bytes.Buffer
	take := backup.Options{Whole: rapid.Bool().Draw(t, "whole")}
	err := backup.Take(node, metalog.PartitionDir, "node1", take, func(plan *backup.Plan) error {
		_, err := plan.Write(&packed, "kraftctl test", created)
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
		if name, ok := strings.CutPrefix(name, "/data/"); ok {
			dir[name] = &fstest.MapFile{Data: []byte(text)}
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
		after := loadImage(rt, restoredDir(t, rt, backUp(rt, node, temp), asNode(9, directoryID3)))
		changes := image.Diff(before, after)
		if len(changes) > 0 || before.Provenance.Offset != after.Provenance.Offset {
			rt.Fatalf("restored log ends at offset %d with changes %v; want offset %d and no changes",
				after.Provenance.Offset, changes, before.Provenance.Offset)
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
		dir := restoredDir(t, rt, a, nil)

		other := restoredDir(t, rt, a, func(o *restore.Options) {
			o.Node = 2
			o.Now = o.Now.Add(time.Hour)
		})
		for name, file := range dir {
			if name != metaprops.Name && (other[name] == nil || !bytes.Equal(file.Data, other[name].Data)) {
				rt.Fatalf("%s differs between voters 1 and 2", name)
			}
		}

		before := loadImage(rt, node)
		after := loadImage(rt, dir)
		if after.ProducerIDs == nil || *after.ProducerIDs != 1e12 {
			rt.Fatalf("next producer ID = %v, want 1e12", after.ProducerIDs)
		}

		for topic, old := range before.Topics.All() {
			got, _ := after.Topics.ByID(topic.ID).Partition(old.ID)
			want := old
			want.LeaderEpoch += 1e6
			want.Epoch += 1e6
			if !reflect.DeepEqual(got, want) {
				rt.Fatalf("topic %s: partition = %+v, want %+v", topic.Name, got, want)
			}
		}

		for _, change := range image.Diff(before, after) {
			isPartition := strings.HasPrefix(change.Path, "/topics/") && change.Operation == "changed"
			if !isPartition && change.Path != "/producerIds" && change.Path != "/quorum" {
				rt.Fatalf("unexpected change: %+v", change)
			}
		}

		q, err := metalog.ParseQuorum(dir[quorumStatePath].Data)
		isNewEpoch := q.LeaderEpoch == after.Provenance.Epoch && q.LeaderEpoch > 1e6
		if err != nil || !isNewEpoch || q.LeaderID != -1 || q.VotedID != -1 {
			rt.Fatalf("quorum-state = %+v, %v; want the new epoch %d without a leader or vote", q, err,
				after.Provenance.Epoch)
		}
	})
}
