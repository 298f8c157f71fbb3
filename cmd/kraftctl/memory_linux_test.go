package main

import (
	"encoding/binary"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// compressedLog returns the files of a metadata log that has one compressed batch for each list of values.
func compressedLog(batchCount int, values func(batch int) [][]byte) map[string]string {
	var segment []byte
	var offset int64
	for i := range batchCount {
		var records []record.Record
		for delta, value := range values(i) {
			records = append(records, record.Record{OffsetDelta: int64(delta), Value: value})
		}
		header := record.NewBatch(offset, 1, 0)
		header.Attributes = int16(record.Zstd)
		segment = record.AppendBatch(segment, header, records)
		offset += int64(len(records))
	}
	return map[string]string{metalog.PartitionDir + "/" + metalog.SegmentName(0): string(segment)}
}

// longConfigs returns records that add 16 MB to the state.
func longConfigs(batch int) [][]byte {
	const count, length = 500, 32_000
	var values [][]byte
	for i := range count {
		name := fmt.Sprint("key-", batch, "-", i)
		value := metadata.Str(name + strings.Repeat("x", length))
		config := &metadata.ConfigRecord{ResourceType: image.BrokerConfig, Name: name, Value: value}
		values = append(values, metadata.AppendFramed(nil, config, 0))
	}
	return values
}

// endlessEndpoints returns the registration of a broker with 8 million endpoints of 7 bytes each.
func endlessEndpoints(int) [][]byte {
	const count = 8_000_000
	const frameSize, fixedSize = 3, 4 + 16 + 8 // the ID, incarnation ID and epoch precede the endpoints
	value := metadata.AppendFramed(nil, metadata.NewRegisterBrokerRecord(), 0)[:frameSize+fixedSize]
	value = binary.AppendUvarint(value, count+1)
	return [][]byte{append(value, strings.Repeat("\x01\x01\x00\x00\x00\x00\x00", count)...)}
}

// TestCompressedLog checks that a small log cannot make the process run out of memory.
func TestCompressedLog(t *testing.T) {
	kraftctl := buildBinary(t)
	tests := []struct {
		name     string
		files    map[string]string
		wantCode int
		want     string
	}{
		{
			name:     "large state",
			files:    compressedLog(40, longConfigs),
			wantCode: 4,
			want:     "out of memory: the input needs more than the limit of 512.0 MiB",
		},
		{
			name:     "long array",
			files:    compressedLog(1, endlessEndpoints),
			wantCode: 4,
			want:     "the record exceeds the limit of 100000 array elements",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dir := newWorkspace(t, test.files)
			cmd := exec.Command("sh", "-c", `ulimit -d 524288 && exec "$@"`, "sh", kraftctl, "inspect", "verify", dir)
			out, err := cmd.CombinedOutput()
			if code := exitCode(t, err); code != test.wantCode || !strings.Contains(string(out), test.want) {
				t.Errorf("got exit code %d and\n%.2000s\nwant exit code %d and %q", code, out, test.wantCode, test.want)
			}
		})
	}
}
