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

// batchOf is a batch of records, all of version 0.
func batchOf(base int64, records ...metadata.Record) []byte {
	var all []record.Record
	for i, r := range records {
		all = append(all, record.Record{OffsetDelta: int64(i), Value: metadata.AppendFramed(nil, r, 0)})
	}
	return record.AppendBatch(nil, record.NewBatch(base, 1, 1_000), all)
}

func controlOf(base int64, body metadata.Control) []byte {
	b := record.NewBatch(base, 1, 1_000)
	b.Attributes |= 1 << 5
	return record.AppendBatch(nil, b, []record.Record{{Key: record.ControlKey(body.ControlType()), Value: body.Append(nil, metadata.ControlVersion)}})
}

// drawRecord is a change of one of a few topics, configurations and quotas.
func drawRecord(t *rapid.T, step int) metadata.Record {
	id := metadata.UUID{15: byte(rapid.IntRange(1, 5).Draw(t, "topic"))}
	switch rapid.IntRange(0, 3).Draw(t, "kind") {
	case 0:
		r := metadata.NewTopicRecord()
		r.TopicId, r.Name = id, string(rune('a'+id[15]))
		return r
	case 1:
		r := metadata.NewRemoveTopicRecord()
		r.TopicId = id
		return r
	case 2:
		r := metadata.NewConfigRecord()
		r.ResourceType, r.ResourceName, r.Name, r.Value = 4, "1", "log.cleaner.threads", metadata.Str(strings.Repeat("1", step%7+1))
		return r
	}
	r := metadata.NewPartitionRecord()
	r.TopicId, r.PartitionId, r.Replicas, r.Isr, r.Leader = id, int32(step%3), []int32{1}, []int32{1}, 1
	return r
}

// drawNode is the log directory of a node: a log of a few segments, and perhaps a snapshot of what is before some offset of it.
func drawNode(t *rapid.T) fstest.MapFS {
	level := metadata.NewFeatureLevelRecord()
	level.Name, level.FeatureLevel = "metadata.version", 21
	history := []metadata.Record{level}
	for i := range rapid.IntRange(0, 20).Draw(t, "records") {
		history = append(history, drawRecord(t, i))
	}
	roll := rapid.IntRange(1, len(history)).Draw(t, "roll")
	cut := rapid.IntRange(0, len(history)).Draw(t, "snapshot")
	head, tail := controlOf(0, metadata.NewLeaderChangeMessage()), []byte(nil)
	for i, r := range history {
		if i < roll {
			head = append(head, batchOf(int64(i+1), r)...)
			continue
		}
		tail = append(tail, batchOf(int64(i+1), r)...)
	}
	node := fstest.MapFS{
		metaprops.Name: {Data: []byte("#\nnode.id=1\ndirectory.id=" + first + "\nversion=1\ncluster.id=" + cluster + "\n")},
		state:          {Data: []byte(stateV0)}, logName: {Data: head},
	}
	if len(tail) > 0 {
		node[fmt.Sprintf("%s/%020d.log", metalog.PartitionDir, roll+1)] = &fstest.MapFile{Data: tail}
	}
	if cut > 0 {
		// A snapshot may be any list of records that leads to the same state, such as those of the log.
		data := append(controlOf(0, metadata.NewSnapshotHeaderRecord()), batchOf(1, history[:cut]...)...)
		data = append(data, controlOf(int64(cut+1), metadata.NewSnapshotFooterRecord())...)
		node[metalog.PartitionDir+"/"+metalog.SnapshotName(int64(cut+1), 1)] = &fstest.MapFile{Data: data}
	}
	return node
}

// loaded is the state that the log of a directory leads to.
func loaded(t *rapid.T, dir fs.FS) *image.Image {
	log, err := metalog.OpenLog(dir, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}
	img, err := image.Load(log, image.End, func(d *metalog.Damage) { t.Fatalf("damage: %v", d) })
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// backUp returns a backup of a node's log directory.
func backUp(t *rapid.T, node fs.FS, tempDir string) *archive.Archive {
	var packed bytes.Buffer
	take := backup.Options{Whole: rapid.Bool().Draw(t, "whole")}
	err := backup.Take(node, metalog.PartitionDir, "node1", take, func(p *backup.Plan) error {
		_, err := p.Write(&packed, "kraftctl test", created)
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
	p, err := restore.NewPlan(a, options(change))
	if err != nil {
		rt.Fatal(err)
	}
	dir := fstest.MapFS{}
	for name, text := range made(t, p) {
		if name, ok := strings.CutPrefix(name, "/data/"); ok {
			dir[name] = &fstest.MapFile{Data: []byte(text)}
		}
	}
	return dir
}

// A node that does not vote gets exactly the state of the backup.
func TestObserverIsRestoredUnchanged(t *testing.T) {
	temp := t.TempDir()
	rapid.Check(t, func(rt *rapid.T) {
		node := drawNode(rt)
		before := loaded(rt, node)
		after := loaded(rt, restoredDir(t, rt, backUp(rt, node, temp), as(9, third)))
		if changes := image.Diff(before, after); len(changes) > 0 || before.Provenance.Offset != after.Provenance.Offset {
			rt.Fatalf("offset %d, then %d; %v", before.Provenance.Offset, after.Provenance.Offset, changes)
		}
	})
}

// All voters get the same log, which differs from the backup only in producer IDs and epochs.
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

		before, after := loaded(rt, node), loaded(rt, dir)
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

		q, err := metalog.ParseQuorum(dir[state].Data)
		if err != nil || q.LeaderEpoch != after.Provenance.Epoch || q.LeaderEpoch <= 1e6 || q.LeaderID != -1 || q.VotedID != -1 {
			rt.Fatalf("quorum-state = %+v, %v; want the new epoch %d without a leader or vote", q, err, after.Provenance.Epoch)
		}
	})
}
