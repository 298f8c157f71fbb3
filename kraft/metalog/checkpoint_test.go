package metalog_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestParsePartitionOffsets(t *testing.T) {
	// A checkpoint has a version line, a line with the entry count, and one line per entry.
	tests := []struct {
		name    string
		input   string
		want    map[string]int64
		wantErr bool
	}{
		{name: "empty file", input: ""},
		{name: "version only", input: "0\n"},
		{name: "topic name with a dash", input: "0\n1\na-b 3 17\n", want: map[string]int64{"a-b-3": 17}},
		{name: "unknown version", input: "1\n0\n", wantErr: true},
		{name: "zero bytes", input: "\x00\x00\x00", wantErr: true},
		{name: "entry without an offset", input: "0\n1\norders 3\n", wantErr: true},
		{name: "fewer entries than the count", input: "0\n2\norders 3 1\n", wantErr: true},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, err := metalog.ParsePartitionOffsets([]byte(test.input))
			if gotErr := err != nil; gotErr != test.wantErr {
				t.Fatalf("ParsePartitionOffsets(%q): error = %v, want error: %t", test.input, err, test.wantErr)
			}
			if errors.Is(err, metalog.ErrCheckpointNumber) {
				t.Errorf("ParsePartitionOffsets(%q): error = %v, want no ErrCheckpointNumber", test.input, err)
			}
			if !maps.Equal(got, test.want) {
				t.Errorf("ParsePartitionOffsets(%q) = %v, want %v", test.input, got, test.want)
			}
		})
	}
}

func TestParseEpochs(t *testing.T) {
	got, err := metalog.ParseEpochs([]byte("0\n2\n1 0\n4 412\n"))
	if err != nil {
		t.Fatalf("ParseEpochs: %v", err)
	}
	want := []metalog.EpochStart{{Epoch: 1, Offset: 0}, {Epoch: 4, Offset: 412}}
	if !slices.Equal(got, want) {
		t.Errorf("ParseEpochs = %v, want %v", got, want)
	}
}

func TestParseEpochsErrors(t *testing.T) {
	tests := []struct {
		name    string
		input   string
		wantErr string // part of the error message
	}{
		{name: "empty version", input: "\n", wantErr: "line 1"},
		{name: "unknown version", input: "1\n0\n", wantErr: `version "1"`},
		{name: "count is not a number", input: "0\nx\n", wantErr: "line 2"},
		{name: "negative count", input: "0\n-1\n", wantErr: "line 2"},
		{
			name:    "fewer entries than the count",
			input:   "0\n2\n1 0\n",
			wantErr: "the entry count is 2, but the file contains 1",
		},
		{name: "entry without an offset", input: "0\n1\n1\n", wantErr: "line 3"},
		{name: "epoch is not a number", input: "0\n1\nx 1\n", wantErr: "line 3"},
		{name: "offset is not a number", input: "0\n1\n1 y\n", wantErr: "line 3"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := metalog.ParseEpochs([]byte(test.input))
			if err == nil || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("ParseEpochs(%q): error = %v, want %q", test.input, err, test.wantErr)
			}
		})
	}
}

// TestParseEpochsReportsInvalidNumbers uses inputs for which Kafka 4.3.1 throws a
// NumberFormatException.
func TestParseEpochsReportsInvalidNumbers(t *testing.T) {
	tests := []struct {
		name  string
		input string
	}{
		{name: "epoch is not a number", input: "0\n2\nx 1\n"},
		{name: "epoch overflows int32", input: "0\n1\n99999999999 1\n"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := metalog.ParseEpochs([]byte(test.input))
			if !errors.Is(err, metalog.ErrCheckpointNumber) {
				t.Errorf("ParseEpochs(%q): error = %v, want %v", test.input, err, metalog.ErrCheckpointNumber)
			}
		})
	}
}

// FuzzParseCheckpoint verifies that the parsers return either an error or at most one
// entry per line.
func FuzzParseCheckpoint(f *testing.F) {
	f.Add("0\n1\norders 0 2\n")
	f.Add("0\n2\n3 0\n4 2\n")
	f.Fuzz(func(t *testing.T, input string) {
		lines := strings.Count(input, "\n")

		offsets, err := metalog.ParsePartitionOffsets([]byte(input))
		if err != nil && offsets != nil {
			t.Errorf("ParsePartitionOffsets(%q) = %v, %v; want no entries with an error", input, offsets, err)
		}
		if err == nil && offsets == nil {
			t.Errorf("ParsePartitionOffsets(%q) = nil, nil; want a map or an error", input)
		}
		if len(offsets) > lines {
			t.Errorf("ParsePartitionOffsets(%q) = %v, want at most %d entries", input, offsets, lines)
		}

		epochs, err := metalog.ParseEpochs([]byte(input))
		if err != nil && epochs != nil {
			t.Errorf("ParseEpochs(%q) = %v, %v; want no entries with an error", input, epochs, err)
		}
		if len(epochs) > lines {
			t.Errorf("ParseEpochs(%q) = %v, want at most %d entries", input, epochs, lines)
		}
	})
}
