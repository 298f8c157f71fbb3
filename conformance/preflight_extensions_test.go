//go:build conformance

package conformance

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestStartUpOnExtensions appends a record of a fork or a later Kafka version to an intact log. It
// verifies that preflight predicts whether a controller starts, and that no command calls it damage.
func TestStartUpOnExtensions(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	files := corpus.Load(t, filepath.Join("..", "inspect", "verify", "testdata"), "startup-damage")

	// The end of the log in those files.
	const (
		activeSegment = 11277
		endOffset     = 11836
		epoch         = 1
	)
	topic := &metadata.TopicRecord{Name: "extended", TopicId: metadata.UUID{1, 2, 3}}
	tagged := *topic
	tagged.UnknownTags = []metadata.Tag{{Number: 100, Data: []byte("value")}}
	longer := &metadata.Unknown{Key: topic.APIKey(), Raw: append(topic.Append(nil, 0), 0)}

	tests := []struct {
		name    string
		record  metadata.Record
		version int16
		starts  bool
	}{
		{name: "unknown version with the same fields", record: topic, version: 9, starts: true},
		{name: "unknown version with another field", record: longer, version: 9},
		{name: "unknown tagged field", record: &tagged, starts: true},
		{name: "unknown type", record: &metadata.Unknown{Key: 501, Raw: []byte{0}}},
	}
	for _, tt := range sample(1, tests) {
		t.Run(tt.name, func(t *testing.T) {
			n := newNode(t, k, 1, "controller")
			staticQuorum(t, n)

			batch := metalog.BatchBuilder{Next: endOffset, Epoch: epoch}
			batch.Values(time.Now().UnixMilli(), metadata.AppendFramed(nil, tt.record, tt.version))
			for name, file := range files {
				data := file.Data
				if filepath.Base(name) == metalog.SegmentName(activeSegment) {
					data = slices.Concat(data, batch.Data)
				}
				to := filepath.Join(n.logDir, strings.TrimPrefix(name, "node/"))
				if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(to, data, 0o644); err != nil {
					t.Fatal(err)
				}
			}

			verified := runCommand(t, n.dir, kraftctl(t), "inspect", "verify", n.logDir)
			hasNote := strings.Contains(verified.stdout, "skipped unknown") ||
				strings.Contains(verified.stdout, "newer than this kraftctl")
			if verified.code != 0 || !hasNote {
				t.Errorf("inspect verify: want exit code 0 and a note about the record, got %v", verified)
			}
			predicted := runCommand(t, n.dir, kraftctl(t), "preflight", n.logDir, "--kafka-version", "4.3")
			if strings.Contains(predicted.stdout, "will fail to start") == tt.starts {
				t.Errorf("preflight: want a prediction that the log loads: %t, got %v", tt.starts, predicted)
			}

			n.start(t)
			if started := staysRunning(t, n); started != tt.starts {
				t.Errorf("the controller started: %t, want %t", started, tt.starts)
			}
		})
	}
}
