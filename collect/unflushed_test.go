package collect

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"testing"
)

func TestValidateUnflushed(t *testing.T) {
	corrupt := func(batch string) string { return batch[:len(batch)-1] + "Z" }
	first := batch(0, 3, nil)
	second := batch(1, 3, nil)
	third := batch(2, 4, nil)
	fourth := batch(3, 4, nil)

	// A message of format v0 at offset 0, with a null key and a null value.
	const body = "\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff"
	header := binary.BigEndian.AppendUint32(make([]byte, 8), uint32(crc32.Size+len(body)))
	legacy := string(binary.BigEndian.AppendUint32(header, crc32.ChecksumIEEE([]byte(body)))) + body

	tests := []struct {
		name          string
		older, active string // the segments with base offsets 0 and 2
		recoveryPoint int
		isClean       bool
		wantEnd       int64
		wantEpoch     int32 // 0 if no record is left
	}{
		{name: "valid", older: first + second, active: third + fourth, recoveryPoint: 0, wantEnd: 4, wantEpoch: 4},
		{
			name:          "older message format",
			older:         legacy + second,
			active:        third + fourth,
			recoveryPoint: 0,
			wantEnd:       4,
			wantEpoch:     4,
		},
		{
			name:          "wrong CRC",
			older:         first + corrupt(second),
			active:        third + fourth,
			recoveryPoint: 0,
			wantEnd:       1,
			wantEpoch:     3,
		},
		{
			name:          "zeros",
			older:         first + string(make([]byte, len(second))),
			active:        third + fourth,
			recoveryPoint: 0,
			wantEnd:       1,
			wantEpoch:     3,
		},
		{
			name:          "first batch of a segment",
			older:         first + second,
			active:        corrupt(third) + fourth,
			recoveryPoint: 2,
			wantEnd:       2,
			wantEpoch:     3,
		},
		{
			name:          "segment of the recovery point",
			older:         corrupt(first) + second,
			active:        third + fourth,
			recoveryPoint: 1,
			wantEnd:       0,
			wantEpoch:     0,
		},
		{
			name:          "flushed segment",
			older:         first + corrupt(second),
			active:        third + fourth,
			recoveryPoint: 2,
			wantEnd:       4,
			wantEpoch:     4,
		},
		{
			name:          "clean shutdown",
			older:         first + corrupt(second),
			active:        third + fourth,
			recoveryPoint: 0,
			isClean:       true,
			wantEnd:       4,
			wantEpoch:     4,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := brokerFiles()
			files["orders-0/"+firstSegment+".log"] = test.older
			files["orders-0/00000000000000000002.log"] = test.active
			files[recoveryPointFile] = fmt.Sprintf("0\n1\norders 0 %d\n", test.recoveryPoint)
			if !test.isClean {
				delete(files, cleanShutdownFile)
			}

			disk := newTestDisk(files)
			dir := ReadDirectory(disk, "/data", true)
			dir.ValidateUnflushed(disk)

			got := dir.Contents.Value.Replicas[0]
			hasEnd := got.EndOffset == test.wantEnd && got.LastBatchEpoch == test.wantEpoch && got.TrailingGap == 0
			if !hasEnd || got.HasRecords != (test.wantEpoch > 0) || got.LatestEpoch != 4 {
				t.Errorf("got %+v, want end offset %d in epoch %d, and latest epoch 4",
					got, test.wantEnd, test.wantEpoch)
			}
		})
	}
}
