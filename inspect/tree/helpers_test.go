package tree_test

import (
	"io/fs"
	"path"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// corpusDir holds the corpus: the data directories of real Kafka clusters.
const corpusDir = "../../testdata/corpus"

// openLog opens the log of a node of the corpus.
func openLog(t testing.TB, files fs.FS, node string) *metalog.Log {
	t.Helper()
	log, err := metalog.OpenLog(files, path.Join(node, metalog.PartitionDir), node)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// load returns the state before the offset end. Any damage in the log fails the test.
func load(t testing.TB, log *metalog.Log, end int64) *image.Image {
	t.Helper()
	img, damage, err := image.LoadSkippingDamage(log, end)
	if len(damage) > 0 {
		t.Errorf("damaged log: %v", damage)
	}
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// corpusNodes returns the node directories in files, except those with deliberate damage.
func corpusNodes(t testing.TB, files fs.FS) []string {
	t.Helper()
	var nodes []string
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isMetadataLog := entry.IsDir() && entry.Name() == metalog.PartitionDir
		if isMetadataLog && !strings.HasPrefix(name, "damage") {
			nodes = append(nodes, path.Dir(name))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return nodes
}

// replay returns the state after the records.
func replay(records ...metadata.Record) *image.Image {
	builder := image.NewBuilder(image.Options{})
	for offset, rec := range records {
		builder.Apply(&metalog.Record{Offset: int64(offset), Epoch: 1, Record: rec})
	}
	return builder.Image()
}

// uuid returns the UUID whose last byte is b and whose other bytes are zero.
func uuid(b byte) metadata.UUID { return metadata.UUID{15: b} }

// partition returns a PartitionRecord for the topic uuid(topic). All replicas are in sync,
// and the first replica is the leader.
func partition(topic byte, id int32, replicas ...int32) *metadata.PartitionRecord {
	r := metadata.NewPartitionRecord()
	r.TopicId = uuid(topic)
	r.PartitionId = id
	r.Replicas = replicas
	r.Isr = replicas
	r.Leader = replicas[0]
	r.LeaderEpoch = 0
	r.PartitionEpoch = 0
	return r
}

// change returns a PartitionChangeRecord for the topic uuid(topic), modified by edit.
func change(topic byte, id int32, edit func(*metadata.PartitionChangeRecord)) *metadata.PartitionChangeRecord {
	r := metadata.NewPartitionChangeRecord()
	r.TopicId = uuid(topic)
	r.PartitionId = id
	edit(r)
	return r
}

// broker returns the record that registers a broker with the given broker epoch.
func broker(id int32, epoch int64) *metadata.RegisterBrokerRecord {
	r := metadata.NewRegisterBrokerRecord()
	r.BrokerId = id
	r.BrokerEpoch = epoch
	return r
}

// fooID is the ID of the topic foo, as an argument of uuid, partition and change.
const fooID = 1

// foo creates the topic "foo".
var foo = &metadata.TopicRecord{Name: "foo", TopicId: uuid(fooID)}
