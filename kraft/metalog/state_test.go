package metalog_test

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestSmallFilesOfCorpus reads every small file that real clusters wrote.
func TestSmallFilesOfCorpus(t *testing.T) {
	seen := map[metalog.Kind]int{}
	for path, f := range corpus.Load(t, corpusDir, validScenarios...) {
		n := metalog.ParseName(path)
		var err error
		switch n.Kind {
		case metalog.QuorumState:
			_, err = metalog.ParseQuorum(f.Data)
		case metalog.EpochCheckpoint:
			_, err = metalog.ParseEpochs(f.Data)
		case metalog.PartitionMetadata:
			_, err = metalog.ParsePartitionMetadata(f.Data)
		case metalog.ProducerState:
			_, err = metalog.ParseProducerState(f.Data)
		case metalog.OffsetIndex, metalog.TimeIndex:
			for _, e := range metalog.ReadIndex(bytes.NewReader(f.Data), n.Kind, n.Offset) {
				err = e
			}
		default:
			continue
		}

		seen[n.Kind]++
		if err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
	if len(seen) != 6 {
		t.Errorf("files by kind = %v, want all 6 kinds", seen)
	}
}

func TestParseQuorum(t *testing.T) {
	v0 := `{"clusterId":"","leaderId":1,"leaderEpoch":4,"votedId":-1,"appliedOffset":0,` +
		`"currentVoters":[{"voterId":1}],"data_version":0}`
	got, err := metalog.ParseQuorum([]byte(v0))
	want := metalog.Quorum{LeaderID: 1, LeaderEpoch: 4, VotedID: -1, Voters: []int32{1}}
	if err != nil {
		t.Fatalf("ParseQuorum(%s): %v", v0, err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("ParseQuorum(%s) = %+v, want %+v", v0, got, want)
	}

	v1 := `{"leaderId":2,"leaderEpoch":3,"votedId":5,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAQ","data_version":1}`
	got, err = metalog.ParseQuorum([]byte(v1))
	want = metalog.Quorum{
		DataVersion:      1,
		LeaderID:         2,
		LeaderEpoch:      3,
		VotedID:          5,
		VotedDirectoryID: clusterid.ID{15: 1},
	}
	if err != nil {
		t.Fatalf("ParseQuorum(%s): %v", v1, err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("ParseQuorum(%s) = %+v, want %+v", v1, got, want)
	}

	wantErrors := map[string]string{
		`{`:                                     "invalid quorum-state JSON",
		`{}`:                                    "data_version",
		`{"data_version":2}`:                    "data_version 2",
		`{"data_version":1,"leaderId":1}`:       "missing",
		strings.Replace(v1, "AQ\"", "AQA\"", 1): "votedDirectoryId",
	}
	for text, want := range wantErrors {
		_, err := metalog.ParseQuorum([]byte(text))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ParseQuorum(%q): error = %v, want %q", text, err, want)
		}
	}
}

func TestParseEpochs(t *testing.T) {
	got, err := metalog.ParseEpochs([]byte("0\n2\n1 0\n4 412\n"))
	if err != nil {
		t.Fatalf("ParseEpochs: %v", err)
	}
	want := []metalog.EpochStart{{Epoch: 1}, {Epoch: 4, Offset: 412}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("ParseEpochs = %v, want %v", got, want)
	}

	wantErrors := map[string]string{
		"\n":          "line 1",
		"1\n0\n":      "version \"1\"",
		"0\nx\n":      "line 2",
		"0\n-1\n":     "line 2",
		"0\n2\n1 0\n": "the entry count is 2, but the file contains 1",
		"0\n1\n1\n":   "line 3",
		"0\n1\nx 1\n": "line 3",
		"0\n1\n1 y\n": "line 3",
	}
	for text, want := range wantErrors {
		_, err := metalog.ParseEpochs([]byte(text))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ParseEpochs(%q): error = %v, want %q", text, err, want)
		}
	}
}

func TestParsePartitionMetadata(t *testing.T) {
	id, err := metalog.ParsePartitionMetadata([]byte("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ"))
	if err != nil {
		t.Fatalf("ParsePartitionMetadata: %v", err)
	}
	if want := (clusterid.ID{15: 1}); id != want {
		t.Errorf("ParsePartitionMetadata = %v, want %v", id, want)
	}

	wantErrors := map[string]string{
		"":                        "line 1",
		"version: 1\n":            "line 1",
		"version: 0\nx":           "line 2",
		"version: 0\ntopic_id: x": "line 2",
	}
	for text, want := range wantErrors {
		_, err := metalog.ParsePartitionMetadata([]byte(text))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ParsePartitionMetadata(%q): error = %v, want %q", text, err, want)
		}
	}
}

func TestParseProducerState(t *testing.T) {
	// Version 1, the CRC, and an entry count of 0.
	empty := []byte{0, 1, 0x48, 0x67, 0x4b, 0xc7, 0, 0, 0, 0}
	entries, err := metalog.ParseProducerState(empty)
	if err != nil {
		t.Fatalf("ParseProducerState(%x): %v", empty, err)
	}
	if len(entries) != 0 {
		t.Errorf("ParseProducerState(%x) = %v, want no entries", empty, entries)
	}

	tests := map[string]struct {
		data []byte
		want string
	}{
		"short": {
			data: empty[:5],
			want: "too short",
		},
		"version": {
			data: append([]byte{0, 2}, empty[2:]...),
			want: "version 2",
		},
		"crc": {
			data: append(bytes.Clone(empty[:9]), 1),
			want: "CRC",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := metalog.ParseProducerState(test.data)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("ParseProducerState(%x): error = %v, want %q", test.data, err, test.want)
			}
		})
	}
}

func TestReadOffsetIndex(t *testing.T) {
	data := []byte{
		0, 0, 0, 5, 0, 0, 0, 100, // relative offset and position
		0, 0, 0, 9, 0, 0, 1, 0,
		0, 0, 0, 0, 0, 0, 0, 0, // preallocated space
	}

	var got []metalog.IndexEntry
	for e, err := range metalog.ReadIndex(bytes.NewReader(data), metalog.OffsetIndex, 1000) {
		if err != nil {
			t.Fatal(err)
		}

		got = append(got, e)
	}

	want := []metalog.IndexEntry{{Offset: 1005, Position: 100}, {Offset: 1009, Position: 256}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("offset index = %+v, want %+v", got, want)
	}
}

func TestReadTruncatedIndex(t *testing.T) {
	data := []byte{0, 0, 0, 5, 0, 0, 0, 100, 0, 0, 0, 9, 0}

	var lastErr error
	for _, err := range metalog.ReadIndex(bytes.NewReader(data), metalog.OffsetIndex, 0) {
		lastErr = err
	}

	const want = "entry is truncated (5 of 8"
	if lastErr == nil || !strings.Contains(lastErr.Error(), want) {
		t.Errorf("ReadIndex(%x): error = %v, want %q", data, lastErr, want)
	}
}

func TestReadTimeIndex(t *testing.T) {
	data := []byte{
		0, 0, 0, 0, 0, 0, 1, 0, // timestamp
		0, 0, 0, 3, // relative offset
	}

	var got []metalog.IndexEntry
	for entry, err := range metalog.ReadIndex(bytes.NewReader(data), metalog.TimeIndex, 10) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, entry)
	}

	want := []metalog.IndexEntry{{Timestamp: 256, Offset: 13}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("ReadIndex(%x) = %+v, want %+v", data, got, want)
	}
}
