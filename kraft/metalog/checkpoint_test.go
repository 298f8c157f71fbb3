package metalog_test

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestParsePartitionOffsets(t *testing.T) {
	// A nil result means that the input is invalid.
	tests := map[string]map[string]int64{
		"":                   {},
		"0\n":                {},
		"0\n1\na-b 3 17\n":   {"a-b-3": 17},
		"1\n0\n":             nil,
		"\x00\x00\x00":       nil,
		"0\n1\norders 3\n":   nil,
		"0\n2\norders 3 1\n": nil,
	}

	for input, want := range tests {
		got, err := metalog.ParsePartitionOffsets([]byte(input))
		wantErr := want == nil
		if !maps.Equal(got, want) || (err != nil) != wantErr || errors.Is(err, metalog.ErrCheckpointNumber) {
			t.Errorf("ParsePartitionOffsets(%q) = %v, %v; want %v", input, got, err, want)
		}
	}
}

// TestParseEpochsReportsInvalidNumbers uses inputs for which Kafka 4.3.1 throws a
// NumberFormatException.
func TestParseEpochsReportsInvalidNumbers(t *testing.T) {
	for _, input := range []string{"0\n2\nx 1\n", "0\n1\n99999999999 1\n"} {
		if _, err := metalog.ParseEpochs([]byte(input)); !errors.Is(err, metalog.ErrCheckpointNumber) {
			t.Errorf("ParseEpochs(%q) returned %v, want %v", input, err, metalog.ErrCheckpointNumber)
		}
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
		if (err == nil) == (offsets == nil) || len(offsets) > lines {
			t.Errorf("ParsePartitionOffsets(%q) = %v, %v; want an error or at most %d entries",
				input, offsets, err, lines)
		}

		epochs, err := metalog.ParseEpochs([]byte(input))
		if err != nil && epochs != nil || len(epochs) > lines {
			t.Errorf("ParseEpochs(%q) = %v, %v; want an error or at most %d entries", input, epochs, err, lines)
		}
	})
}
