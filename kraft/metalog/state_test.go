package metalog_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// TestStateFilesOfCorpus parses every state file and index that real clusters wrote.
func TestStateFilesOfCorpus(t *testing.T) {
	seen := map[metalog.Kind]int{}
	for path, f := range corpus.Load(t, corpusDir, validScenarios...) {
		name := metalog.ParseName(path)
		var err error
		switch name.Kind {
		case metalog.QuorumState:
			_, err = metalog.ParseQuorum(f.Data)
		case metalog.EpochCheckpoint:
			_, err = metalog.ParseEpochs(f.Data)
		case metalog.PartitionMetadata:
			_, err = metalog.ParsePartitionMetadata(f.Data)
		case metalog.ProducerState:
			_, err = datadir.ParseProducerState(f.Data)
		case metalog.OffsetIndex, metalog.TimeIndex:
			_, err = readIndex(f.Data, name.Kind, name.Offset)
		default:
			continue
		}

		seen[name.Kind]++
		if err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}

	const wantKinds = 6 // the kinds in the switch above
	if len(seen) != wantKinds {
		t.Errorf("files by kind = %v, want %d kinds", seen, wantKinds)
	}
}

func TestParsePartitionMetadata(t *testing.T) {
	id, err := metalog.ParsePartitionMetadata([]byte("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ"))
	if err != nil {
		t.Fatalf("ParsePartitionMetadata: %v", err)
	}
	if id != metalog.TopicID {
		t.Errorf("ParsePartitionMetadata = %v, want %v", id, metalog.TopicID)
	}
}

func TestParsePartitionMetadataErrors(t *testing.T) {
	tests := []struct {
		name    string
		input   string
		wantErr string // part of the error message
	}{
		{name: "empty file", input: "", wantErr: "line 1"},
		{name: "unknown version", input: "version: 1\n", wantErr: "line 1"},
		{name: "no topic ID", input: "version: 0\nx", wantErr: "line 2"},
		{name: "invalid topic ID", input: "version: 0\ntopic_id: x", wantErr: "line 2"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := metalog.ParsePartitionMetadata([]byte(test.input))
			if err == nil || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("ParsePartitionMetadata(%q): error = %v, want %q", test.input, err, test.wantErr)
			}
		})
	}
}
