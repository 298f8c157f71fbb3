package ondisk

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"testing"
)

// legacyMessage returns a message of format v0 at offset 0, with a null key and a null value.
func legacyMessage() string {
	const (
		magicAndAttributes = "\x00\x00"
		nullLength         = "\xff\xff\xff\xff"
		body               = magicAndAttributes + nullLength + nullLength
	)
	header := binary.BigEndian.AppendUint64(nil, 0) // the offset
	header = binary.BigEndian.AppendUint32(header, uint32(crc32.Size+len(body)))
	header = binary.BigEndian.AppendUint32(header, crc32.ChecksumIEEE([]byte(body)))
	return string(header) + body
}

func TestValidateUnflushed(t *testing.T) {
	// corrupt changes the last byte of a batch, so that its CRC no longer matches.
	corrupt := func(data string) string { return data[:len(data)-1] + "Z" }

	// Offsets 0 and 1 are in leader epoch 3, and offsets 2 and 3 are in epoch 4.
	first := batch(0, 3, nil)
	second := batch(1, 3, nil)
	third := batch(2, 4, nil)
	fourth := batch(3, 4, nil)
	legacy := legacyMessage()

	const latestEpoch = 4 // in the leader-epoch-checkpoint of brokerFiles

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
			dir := ReadDirectory(disk, "/data")
			ExamineStopped(dir, disk)

			got, _ := dir.Contents.Value.Replicas.Find("orders-0")
			if got.EndOffset != test.wantEnd {
				t.Errorf("EndOffset = %d, want %d", got.EndOffset, test.wantEnd)
			}
			if got.LastBatchEpoch != test.wantEpoch {
				t.Errorf("LastBatchEpoch = %d, want %d", got.LastBatchEpoch, test.wantEpoch)
			}
			if got.TrailingGap != 0 {
				t.Errorf("TrailingGap = %d, want 0", got.TrailingGap)
			}
			if want := test.wantEpoch > 0; got.HasRecords != want {
				t.Errorf("HasRecords = %t, want %t", got.HasRecords, want)
			}
			if got.LatestEpoch != latestEpoch {
				t.Errorf("LatestEpoch = %d, want %d", got.LatestEpoch, latestEpoch)
			}
		})
	}
}
