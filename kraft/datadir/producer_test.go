package datadir_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/datadir"
)

// emptyProducerState is a producer snapshot without entries.
var emptyProducerState = []byte{
	0, 1, // version
	0x48, 0x67, 0x4b, 0xc7, // CRC
	0, 0, 0, 0, // entry count
}

func TestParseProducerState(t *testing.T) {
	entries, err := datadir.ParseProducerState(emptyProducerState)
	if err != nil {
		t.Fatalf("ParseProducerState(%x): %v", emptyProducerState, err)
	}
	if len(entries) != 0 {
		t.Errorf("ParseProducerState(%x) = %v, want no entries", emptyProducerState, entries)
	}
}

func TestParseProducerStateErrors(t *testing.T) {
	tests := map[string]struct {
		data []byte
		want string
	}{
		"truncated header":     {data: []byte{0, 1, 0x48, 0x67, 0x4b}, want: "too short"},
		"unknown version":      {data: []byte{0, 2, 0x48, 0x67, 0x4b, 0xc7, 0, 0, 0, 0}, want: "version 2"},
		"modified entry count": {data: []byte{0, 1, 0x48, 0x67, 0x4b, 0xc7, 0, 0, 0, 1}, want: "CRC"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := datadir.ParseProducerState(test.data)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("ParseProducerState(%x): error = %v, want %q", test.data, err, test.want)
			}
		})
	}
}
