package command_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// The records of a share group partition identify topics only by ID. For --topic NAME, dump
// must look up the ID in the metadata log in the same log directory.

const firstSegmentName = "00000000000000000000.log"

func TestDumpResolvesTopicName(t *testing.T) {
	const topicID = "h6SiBCRtRyiOY4IF597XVw" // a topic in the recorded partition
	id, err := clusterid.Parse(topicID)
	if err != nil {
		t.Fatal(err)
	}

	shareDir, metadataDir := writeSharePartition(t)
	topic := metadata.AppendFramed(nil, &metadata.TopicRecord{Name: "orders", TopicId: id}, 0)
	metadataLog := record.AppendBatch(nil, record.NewBatch(0, 1, 1), []record.Record{{Value: topic}})
	writeFile(t, filepath.Join(metadataDir, firstSegmentName), metadataLog)

	const want = `"topicId":"` + topicID + `"`
	for _, path := range []string{shareDir, filepath.Join(shareDir, firstSegmentName)} {
		stdout, stderr := dumpTopic(path, "orders")
		if !strings.Contains(stdout, want) {
			t.Errorf("dump of %s: stdout = %q, want it to contain %s", path, stdout, want)
		}
		if stderr != "" {
			t.Errorf("dump of %s: stderr = %q, want none", path, stderr)
		}
	}
}

// A broker may keep its metadata log in another directory, and have no segments here.
func TestDumpTopicNameWithoutMetadataLog(t *testing.T) {
	shareDir, _ := writeSharePartition(t)

	stdout, stderr := dumpTopic(shareDir, "orders")
	if stdout != "" {
		t.Errorf("stdout = %q, want none", stdout)
	}
	if want := "pass the ID to --topic"; !strings.Contains(stderr, want) {
		t.Errorf("stderr = %q, want it to contain %q", stderr, want)
	}
}

// writeSharePartition writes a log directory with a recorded share group partition and a
// metadata partition that has no segments. It returns the directories of the partitions.
func writeSharePartition(t *testing.T) (shareDir, metadataDir string) {
	t.Helper()
	recordings := corpus.Load(t, repoPath("cmd/internal/dropin/compat/testdata"), "coordinators")
	shareLog, err := recordings.ReadFile("logs/share/4.3.1-written-0/" + firstSegmentName)
	if err != nil {
		t.Fatal(err)
	}

	logDir := t.TempDir()
	shareDir = filepath.Join(logDir, "__share_group_state-0")
	metadataDir = filepath.Join(logDir, "__cluster_metadata-0")
	writeFile(t, filepath.Join(shareDir, firstSegmentName), shareLog)
	writeFile(t, filepath.Join(metadataDir, "partition.metadata"), nil)
	return shareDir, metadataDir
}

// dumpTopic runs "kraftctl inspect dump PATH --topic TOPIC" and returns its output.
func dumpTopic(path, topic string) (stdout, stderr string) {
	app, out, errOut := newCapturingApp()
	command.Main([]string{"kraftctl", "inspect", "dump", path, "--topic", topic, "--output", "kafka"}, app)
	return out.String(), errOut.String()
}
