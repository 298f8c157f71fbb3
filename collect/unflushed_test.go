package collect

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"testing"
)

func TestValidateUnflushed(t *testing.T) {
	corrupt := func(batch string) string { return batch[:len(batch)-1] + "Z" }
	first, second := batch(0, 3, nil), batch(1, 3, nil)
	third, fourth := batch(2, 4, nil), batch(3, 4, nil)

	// A message of format v0 at offset 0, with a null key and a null value.
	const body = "\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff"
	header := binary.BigEndian.AppendUint32(make([]byte, 8), uint32(crc32.Size+len(body)))
	legacy := string(binary.BigEndian.AppendUint32(header, crc32.ChecksumIEEE([]byte(body)))) + body

	for _, test := range []struct {
		name          string
		older, active string // the segments with base offsets 0 and 2
		recoveryPoint int
		isClean       bool
		wantEnd       int64
		wantEpoch     int32 // 0 if no record is left
	}{
		{"valid", first + second, third + fourth, 0, false, 4, 4},
		{"older message format", legacy + second, third + fourth, 0, false, 4, 4},
		{"wrong CRC", first + corrupt(second), third + fourth, 0, false, 1, 3},
		{"zeros", first + string(make([]byte, len(second))), third + fourth, 0, false, 1, 3},
		{"first batch of a segment", first + second, corrupt(third) + fourth, 2, false, 2, 3},
		{"segment of the recovery point", corrupt(first) + second, third + fourth, 1, false, 0, 0},
		{"flushed segment", first + corrupt(second), third + fourth, 2, false, 4, 4},
		{"clean shutdown", first + corrupt(second), third + fourth, 0, true, 4, 4},
	} {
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
			t.Errorf("%s: got %+v, want end offset %d in epoch %d, and latest epoch 4",
				test.name, got, test.wantEnd, test.wantEpoch)
		}
	}
}
