package command_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// TestDumpResolvesTopicName checks --topic on a share group partition. Its records identify
// topics only by ID, so the name must come from the metadata log in the same log directory.
func TestDumpResolvesTopicName(t *testing.T) {
	const (
		segmentName = "00000000000000000000.log"
		topicID     = "h6SiBCRtRyiOY4IF597XVw"
	)
	shareLog, err := corpus.Load(t, repoPath("compat/testdata"), "coordinators").
		ReadFile("logs/share/4.3.1-written-0/" + segmentName)
	if err != nil {
		t.Fatal(err)
	}
	id, err := clusterid.Parse(topicID)
	if err != nil {
		t.Fatal(err)
	}

	logDir := t.TempDir()
	shareDir := filepath.Join(logDir, "__share_group_state-0")
	metadataDir := filepath.Join(logDir, "__cluster_metadata-0")
	writeFile(t, filepath.Join(shareDir, segmentName), shareLog)

	// A broker may keep its metadata log elsewhere, and have no segments here.
	writeFile(t, filepath.Join(metadataDir, "partition.metadata"), nil)
	const wantHint = "pass the ID to --topic"
	stdout, stderr := dumpTopic(shareDir, "orders")
	if stdout != "" || !strings.Contains(stderr, wantHint) {
		t.Errorf("without a metadata log: stdout = %q, stderr = %q, want only the hint %q", stdout, stderr, wantHint)
	}

	topic := record.Record{Value: metadata.AppendFramed(nil, &metadata.TopicRecord{Name: "orders", TopicId: id}, 0)}
	metadataLog := record.AppendBatch(nil, record.NewBatch(0, 1, 1), []record.Record{topic})
	writeFile(t, filepath.Join(metadataDir, segmentName), metadataLog)

	const want = `"topicId":"` + topicID + `"`
	for _, path := range []string{shareDir, filepath.Join(shareDir, segmentName)} {
		stdout, stderr := dumpTopic(path, "orders")
		if !strings.Contains(stdout, want) || stderr != "" {
			t.Errorf("dump of %s: stdout = %q, stderr = %q, want %s and no errors", path, stdout, stderr, want)
		}
	}
}

func dumpTopic(path, topic string) (stdout, stderr string) {
	app, out, errOut := newCapturingApp()
	command.Main([]string{"kraftctl", "inspect", "dump", path, "--topic", topic}, app)
	return out.String(), errOut.String()
}
