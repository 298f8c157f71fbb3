package metalog_test

import (
	"path"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

func TestParseQuorum(t *testing.T) {
	tests := []struct {
		name  string
		input string
		want  metalog.Quorum
	}{
		{
			name: "version 0",
			input: `{"clusterId":"","leaderId":1,"leaderEpoch":4,"votedId":-1,"appliedOffset":0,` +
				`"currentVoters":[{"voterId":1}],"data_version":0}`,
			want: metalog.Quorum{LeaderID: 1, LeaderEpoch: 4, VotedID: -1, Voters: []int32{1}},
		},
		{
			name: "version 1",
			input: `{"leaderId":2,"leaderEpoch":3,"votedId":5,` +
				`"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAQ","data_version":1}`,
			want: metalog.Quorum{
				DataVersion:      1,
				LeaderID:         2,
				LeaderEpoch:      3,
				VotedID:          5,
				VotedDirectoryID: clusterid.ID{15: 1},
			},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, err := metalog.ParseQuorum([]byte(test.input))
			if err != nil {
				t.Fatalf("ParseQuorum(%s): %v", test.input, err)
			}
			if !reflect.DeepEqual(got, test.want) {
				t.Errorf("ParseQuorum(%s) = %+v, want %+v", test.input, got, test.want)
			}
		})
	}
}

func TestParseQuorumErrors(t *testing.T) {
	tests := []struct {
		name    string
		input   string
		wantErr string // part of the error message
	}{
		{name: "invalid JSON", input: `{`, wantErr: "invalid quorum-state JSON"},
		{name: "no version", input: `{}`, wantErr: "data_version"},
		{name: "unknown version", input: `{"data_version":2}`, wantErr: "data_version 2"},
		{name: "missing fields", input: `{"data_version":1,"leaderId":1}`, wantErr: "missing"},
		{
			name: "directory ID too long",
			input: `{"leaderId":2,"leaderEpoch":3,"votedId":5,` +
				`"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAQA","data_version":1}`,
			wantErr: "votedDirectoryId",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := metalog.ParseQuorum([]byte(test.input))
			if err == nil || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("ParseQuorum(%q): error = %v, want %q", test.input, err, test.wantErr)
			}
		})
	}
}

// TestQuorumMarshalMatchesKafka verifies that every quorum-state file in the corpus is
// reproduced byte for byte.
func TestQuorumMarshalMatchesKafka(t *testing.T) {
	filesByVersion := map[int16]int{}
	for name, file := range corpus.Load(t, corpusDir) {
		if path.Base(name) != "quorum-state" {
			continue
		}

		q, err := metalog.ParseQuorum(file.Data)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}

		filesByVersion[q.DataVersion]++
		if got := q.Marshal(); string(got) != string(file.Data) {
			t.Errorf("%s:\n got %s\nwant %s", name, got, file.Data)
		}
	}

	// Make sure that the corpus covers both formats.
	if got := filesByVersion[0]; got < 10 {
		t.Errorf("compared %d files of version 0, want at least 10", got)
	}
	if got := filesByVersion[1]; got < 4 {
		t.Errorf("compared %d files of version 1, want at least 4", got)
	}
}

func TestQuorumRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		number := rapid.Int32Range(-1, 1<<30)
		q := metalog.Quorum{
			LeaderID:    number.Draw(t, "leader"),
			LeaderEpoch: number.Draw(t, "epoch"),
			VotedID:     number.Draw(t, "voted"),
		}
		if rapid.Bool().Draw(t, "dynamic") {
			q.DataVersion = 1
			idSize := len(q.VotedDirectoryID)
			idBytes := rapid.SliceOfN(rapid.Byte(), idSize, idSize).Draw(t, "directory")
			copy(q.VotedDirectoryID[:], idBytes)
		} else {
			q.ClusterID = rapid.StringMatching(`[A-Za-z0-9_-]{0,22}`).Draw(t, "cluster")
			q.AppliedOffset = rapid.Int64Range(0, 1<<40).Draw(t, "applied")
			q.Voters = rapid.SliceOfN(number, 1, 5).Draw(t, "voters")
		}

		encoded := q.Marshal()
		parsed, err := metalog.ParseQuorum(encoded)
		if err != nil {
			t.Fatalf("ParseQuorum(%s): %v", encoded, err)
		}
		if got := parsed.Marshal(); string(got) != string(encoded) {
			t.Fatalf("Marshal() after ParseQuorum = %s, want %s", got, encoded)
		}
	})
}
