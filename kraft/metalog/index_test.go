package metalog_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// readIndex returns the entries of an index up to the first error.
func readIndex(data []byte, kind metalog.Kind, baseOffset int64) ([]metalog.IndexEntry, error) {
	var entries []metalog.IndexEntry
	for entry, err := range metalog.ReadIndex(bytes.NewReader(data), kind, baseOffset) {
		if err != nil {
			return entries, err
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

func TestReadOffsetIndex(t *testing.T) {
	data := []byte{
		0, 0, 0, 5, 0, 0, 0, 100, // relative offset and position
		0, 0, 0, 9, 0, 0, 1, 0,
		0, 0, 0, 0, 0, 0, 0, 0, // preallocated space
	}

	const baseOffset = 1000
	got, err := readIndex(data, metalog.OffsetIndex, baseOffset)
	if err != nil {
		t.Fatalf("ReadIndex(%x): %v", data, err)
	}

	want := []metalog.IndexEntry{{Offset: 1005, Position: 100}, {Offset: 1009, Position: 256}}
	if !slices.Equal(got, want) {
		t.Errorf("ReadIndex(%x) = %+v, want %+v", data, got, want)
	}
}

func TestReadTruncatedIndex(t *testing.T) {
	data := []byte{
		0, 0, 0, 5, 0, 0, 0, 100, // a complete entry
		0, 0, 0, 9, 0, // five bytes of the next entry
	}

	_, err := readIndex(data, metalog.OffsetIndex, 0)
	const want = "entry is truncated (5 of 8"
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("ReadIndex(%x): error = %v, want %q", data, err, want)
	}
}

func TestReadTimeIndex(t *testing.T) {
	data := []byte{
		0, 0, 0, 0, 0, 0, 1, 0, // timestamp
		0, 0, 0, 3, // relative offset
	}

	const baseOffset = 10
	got, err := readIndex(data, metalog.TimeIndex, baseOffset)
	if err != nil {
		t.Fatalf("ReadIndex(%x): %v", data, err)
	}

	want := []metalog.IndexEntry{{Timestamp: 256, Offset: 13}}
	if !slices.Equal(got, want) {
		t.Errorf("ReadIndex(%x) = %+v, want %+v", data, got, want)
	}
}
