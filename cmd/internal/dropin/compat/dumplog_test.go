package compat_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io/fs"
	"math"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/cmd/internal/dropin/compat"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

const (
	corpusDir   = "../../../../testdata/corpus"
	segmentName = "00000000000000000000.log"
)

// dumpResult is the outcome of a run of DumpLog.
type dumpResult struct {
	stdout    string
	stderr    string // includes the returned error
	succeeded bool
}

// dumpFiles runs the tool on the named files, which are relative to dir.
func dumpFiles(tool compat.DumpLog, files fstest.MapFS, dir string, names []string) dumpResult {
	var stdout, stderr bytes.Buffer
	tool.FS = func(name string) (fs.FS, string) { return files, path.Join(dir, name) }
	tool.Dir = "/work"
	tool.Out = &stdout
	tool.Err = &stderr

	isCorrupt, err := tool.Run(names)
	if err != nil {
		stderr.WriteString(err.Error())
	}
	return dumpResult{stdout: stdout.String(), stderr: stderr.String(), succeeded: !isCorrupt && err == nil}
}

// dumpSegment runs the tool on a segment with the given content.
func dumpSegment(tool compat.DumpLog, data []byte) dumpResult {
	return dumpFiles(tool, fstest.MapFS{segmentName: {Data: data}}, "", []string{segmentName})
}

// metadataDecoder returns the tool as "kafka-dump-log --cluster-metadata-decoder" configures it.
func metadataDecoder(workers int) compat.DumpLog {
	return compat.DumpLog{
		Release:   release.V4_3,
		Topic:     "__cluster_metadata",
		PrintData: true,
		MaxBytes:  math.MaxInt32,
		Workers:   workers,
	}
}

// repeatRealSegment repeats the metadata log of a real node until it exceeds minSize bytes.
func repeatRealSegment(t *testing.T, minSize int) []byte {
	t.Helper()
	const name = "combined-1node/4.3.1/node1/__cluster_metadata-0/" + segmentName
	data := corpus.Load(t, corpusDir, "combined-1node")[name].Data
	if len(data) == 0 {
		t.Fatalf("%s is empty", name)
	}
	return bytes.Repeat(data, minSize/len(data)+1)
}

func TestOutputDoesNotDependOnWorkers(t *testing.T) {
	const minSize = 2 << 20 // large enough to be split among the workers

	tests := []struct {
		name        string
		corrupt     func(data []byte)
		wantSuccess bool
	}{
		{name: "valid", corrupt: func([]byte) {}, wantSuccess: true},
		{
			// Like Kafka, the tool prints "isvalid: false" for a wrong checksum and succeeds.
			name: "flipped bits",
			corrupt: func(data []byte) {
				data[len(data)/2] ^= 0xff
				data[len(data)/3] ^= 0x01
			},
			wantSuccess: true,
		},
		{name: "second half zeroed", corrupt: func(data []byte) { clear(data[len(data)/2:]) }},
		{
			name: "wrong batch length",
			corrupt: func(data []byte) {
				const lengthPosition = 8 // in the header of the first batch
				binary.BigEndian.PutUint32(data[lengthPosition:], 2<<20)
			},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			data := repeatRealSegment(t, minSize)
			test.corrupt(data)

			sequential := dumpSegment(metadataDecoder(1), data)
			if sequential.succeeded != test.wantSuccess {
				t.Errorf("success = %t, want %t; stderr: %s", sequential.succeeded, test.wantSuccess, sequential.stderr)
			}
			if parallel := dumpSegment(metadataDecoder(3), data); parallel != sequential {
				t.Errorf("3 workers: %d bytes of output, stderr %q, success %t\nwant as with 1 worker: %d, %q, %t",
					len(parallel.stdout), parallel.stderr, parallel.succeeded,
					len(sequential.stdout), sequential.stderr, sequential.succeeded)
			}
		})
	}
}

// The batches of a topic can be larger than any batch of a metadata log.
func TestLargeBatch(t *testing.T) {
	const valueSize = 40 << 20
	records := []record.Record{{Key: []byte("k"), Value: make([]byte, valueSize)}}
	data := record.AppendBatch(nil, record.Batch{Magic: record.Magic, ProducerID: -1}, records)
	tool := compat.DumpLog{Release: release.V4_3, Deep: true, MaxBytes: math.MaxInt32, Workers: 1}

	got := dumpSegment(tool, data)
	if !got.succeeded {
		t.Fatalf("the run failed: %s", got.stderr)
	}
	if got.stderr != "" {
		t.Errorf("stderr = %q, want none", got.stderr)
	}
	for _, want := range []string{"isvalid: true\n| offset: 0 ", fmt.Sprintf("valueSize: %d", valueSize)} {
		if !strings.Contains(got.stdout, want) {
			t.Errorf("stdout = %q, want it to contain %q", got.stdout, want)
		}
	}
}

func TestWrongDecoderFailsAtTheFirstRecord(t *testing.T) {
	tool := metadataDecoder(2)
	tool.Topic = "__consumer_offsets"

	got := dumpSegment(tool, repeatRealSegment(t, 1))

	want := segmentName + ": the record at offset 1 has no key, but records of __consumer_offsets must have one; " +
		"choose another decoder"
	if got.succeeded {
		t.Error("the run succeeded, want a failure")
	}
	if got.stderr != want {
		t.Errorf("stderr = %q, want %q", got.stderr, want)
	}
}

// FuzzRun checks that a successful run never ends in the middle of a line. The selector
// chooses the decoder and the Kafka version.
func FuzzRun(f *testing.F) {
	const maxSeedSize = 10_000
	for name, file := range corpus.Load(f, "testdata", "coordinators", "formats") {
		if strings.HasSuffix(name, ".log") && len(file.Data) < maxSeedSize {
			f.Add(file.Data, uint8(len(name))) // an arbitrary selector that varies between seeds
		}
	}

	topics := []string{
		"", "__cluster_metadata", "__consumer_offsets", "__transaction_state", "__share_group_state",
		"__remote_log_metadata",
	}
	releases := release.All()
	f.Fuzz(func(t *testing.T, data []byte, selector uint8) {
		tool := metadataDecoder(1)
		tool.Topic = topics[int(selector)%len(topics)]
		tool.Release = releases[int(selector)%len(releases)]

		got := dumpSegment(tool, data)
		if got.succeeded && !strings.HasSuffix(got.stdout, "\n") {
			t.Errorf("the output ends with %q, want a final newline", got.stdout[max(0, len(got.stdout)-100):])
		}
	})
}

func TestMergedStreamsKeepTheirOrder(t *testing.T) {
	const laterSegment = "00000000000000000100.log"
	files := fstest.MapFS{laterSegment: {Data: repeatRealSegment(t, 1)}}

	for _, name := range []string{laterSegment, "unknown.txt"} {
		tool := metadataDecoder(1)
		tool.MaxBytes = 1000 // so that the output fits into the buffer
		separate := dumpFiles(tool, files, "", []string{name})
		if separate.stderr == "" {
			t.Fatalf("dumping %s printed nothing on standard error", name)
		}

		var merged strings.Builder
		tool.FS = func(name string) (fs.FS, string) { return files, name }
		tool.Dir = "/work"
		tool.Out = &merged
		tool.Err = &merged
		if _, err := tool.Run([]string{name}); err != nil {
			t.Fatal(err)
		}
		if want := separate.stdout + separate.stderr; merged.String() != want {
			t.Errorf("dumping %s printed %q at byte %d, want it at the end, at byte %d",
				name, separate.stderr, strings.Index(merged.String(), separate.stderr), len(separate.stdout))
		}
	}
}
