package command_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// TestDumpFindsTopicBesidePartition: records of share groups name topics by ID only, and the metadata log beside them has the name.
func TestDumpFindsTopicBesidePartition(t *testing.T) {
	const log = "00000000000000000000.log"
	share := corpus.Load(t, "../../../compat/testdata", "coordinators")["logs/share/4.3.1-written-0/"+log]
	id, err := clusterid.Parse("h6SiBCRtRyiOY4IF597XVw")
	if share == nil || err != nil {
		t.Fatal(share, err)
	}
	topic := metadata.AppendFramed(nil, &metadata.TopicRecord{Name: "orders", TopicId: id}, 0)
	write := func(path string, data []byte) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	partition := filepath.Join(dir, "__share_group_state-0")
	write(filepath.Join(partition, log), share.Data)
	write(filepath.Join(dir, "__cluster_metadata-0", "partition.metadata"), nil) // a broker may keep the log elsewhere
	dump := func(path string) (string, string) {
		var out, errs bytes.Buffer
		app := cli.System()
		app.In, app.Out, app.Err = strings.NewReader(""), &out, &errs
		command.Main([]string{"kraftctl", "inspect", "dump", path, "--topic", "orders"}, app)
		return out.String(), errs.String()
	}
	if out, errs := dump(partition); out != "" || !strings.Contains(errs, "pass the ID to --topic") {
		t.Errorf("without the metadata log: %q, %q", out, errs)
	}
	write(filepath.Join(dir, "__cluster_metadata-0", log), record.AppendBatch(nil, record.NewBatch(0, 1, 1), []record.Record{{Value: topic}}))
	for _, path := range []string{partition, filepath.Join(partition, log)} {
		if out, errs := dump(path); !strings.Contains(out, `"topicId":"h6SiBCRtRyiOY4IF597XVw"`) || errs != "" {
			t.Errorf("%s: %q, %q", path, out, errs)
		}
	}
}
