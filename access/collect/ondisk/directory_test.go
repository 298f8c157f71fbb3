package ondisk

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// testDisk holds the log directory /data. It counts how often each file is opened.
type testDisk struct {
	fsx.FS
	files    fstest.MapFS
	failures map[string]error // the error that opening a path returns
	mu       sync.Mutex
	opened   map[string]int
}

func newTestDisk(files map[string]string) *testDisk {
	disk := &testDisk{files: fstest.MapFS{}, failures: map[string]error{}, opened: map[string]int{}}
	for name, content := range files {
		disk.files["data/"+name] = &fstest.MapFile{Data: []byte(content)}
	}
	return disk
}

// openWith counts an access to a file, and then returns the injected failure or calls
// open.
func openWith[T any](d *testDisk, name string, open func(string) (T, error)) (T, error) {
	d.mu.Lock()
	d.opened[name]++
	d.mu.Unlock()
	if err := d.failures[name]; err != nil {
		var none T
		return none, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return open(strings.TrimPrefix(name, "/"))
}

func (d *testDisk) Writable(string) error { return nil }

func (d *testDisk) Stat(name string) (fs.FileInfo, error) {
	return d.files.Stat(strings.TrimPrefix(name, "/"))
}

func (d *testDisk) ReadFile(name string) ([]byte, error) { return openWith(d, name, d.files.ReadFile) }

func (d *testDisk) Open(name string) (io.ReadCloser, error) { return openWith(d, name, d.files.Open) }

func (d *testDisk) ReadDir(name string) ([]fs.DirEntry, error) {
	return openWith(d, name, d.files.ReadDir)
}

// batch returns a version 2 record batch with one record, whose value is shorter than 50 bytes.
func batch(offset uint64, epoch uint32, value []byte) string {
	// The fields of a batch header are at these positions.
	const (
		lengthAt     = 8
		epochAt      = 12
		magicAt      = 16
		crcAt        = 17
		attributesAt = 21 // the CRC covers everything from here on
		headerSize   = 61 // the header ends with the number of records
	)

	// Lengths in a record are zigzag varints, so n is encoded as 2n, and a null key as 1.
	const nullKey = 1
	prefix := []byte{0, 0, 0, nullKey} // attributes, timestamp delta, offset delta, key
	noHeaders := []byte{0}
	record := slices.Concat(prefix, []byte{byte(2 * len(value))}, value, noHeaders)
	data := slices.Concat(make([]byte, headerSize), []byte{byte(2 * len(record))}, record)

	binary.BigEndian.PutUint64(data, offset)
	binary.BigEndian.PutUint32(data[lengthAt:], uint32(len(data)-epochAt))
	binary.BigEndian.PutUint32(data[epochAt:], epoch)
	data[magicAt] = 2
	data[headerSize-1] = 1 // the number of records
	binary.BigEndian.PutUint32(data[crcAt:], crc32.Checksum(data[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
	return string(data)
}

var ordersID = clusterid.ID{1, 2, 3}

const firstSegment = "00000000000000000000"

// brokerFiles returns the files of a broker that was shut down cleanly. Its only replica,
// orders-0, has offsets 0 and 1 in leader epoch 3, and epoch 4 begins at offset 2. Each
// checkpoint file has a version, the number of entries, and then the entries.
func brokerFiles() map[string]string {
	return map[string]string{
		"meta.properties":                         "version=1\nnode.id=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\n",
		cleanShutdownFile:                         "",
		recoveryPointFile:                         "0\n1\norders 0 1\n",
		highWatermarkFile:                         "0\n1\norders 0 2\n",
		"orders-0/" + facts.TopicIDFile:           "version: 0\ntopic_id: " + ordersID.String(),
		"orders-0/" + facts.LeaderEpochFile:       "0\n2\n3 0\n4 2\n",
		"orders-0/" + firstSegment + ".log":       batch(0, 3, nil) + batch(1, 3, nil),
		"orders-0/" + firstSegment + ".timeindex": "",
	}
}

func TestMountPointWithCheckpoints(t *testing.T) {
	files := map[string]string{highWatermarkFile: "0\n1\norders 0 2\n"}
	if ReadDirectory(newTestDisk(files), "/data").UsedByBroker {
		t.Error("UsedByBroker = true without meta.properties, want false")
	}

	files["meta.properties"] = brokerFiles()["meta.properties"]
	if !ReadDirectory(newTestDisk(files), "/data").UsedByBroker {
		t.Error("UsedByBroker = false with meta.properties, want true")
	}
}

func TestReadDirectory(t *testing.T) {
	files := brokerFiles()
	files["lost+found/x"] = ""
	files["old-0.0123-delete/x"] = ""
	disk := newTestDisk(files)

	dir := ReadDirectory(disk, "/data")
	if dir.NeedsFormatting() {
		t.Error("NeedsFormatting() = true, want false")
	}
	if !dir.UsedByBroker {
		t.Error("UsedByBroker = false, want true")
	}
	if !dir.CleanShutdown {
		t.Error("CleanShutdown = false, want true")
	}
	if dir.HasMetadataLog {
		t.Error("HasMetadataLog = true, want false")
	}

	want := &facts.Contents{
		Replicas: facts.NewReplicaList(facts.Replica{
			Name: "orders-0", Topic: "orders", TopicID: ordersID,
			EndOffset: 2, HasRecords: true,
			HasNoIndex: true, LastBatchEpoch: 3, LatestEpoch: 4,
			Epochs:     []metalog.EpochStart{{Epoch: 3, Offset: 0}, {Epoch: 4, Offset: 2}},
			Checkpoint: facts.Checkpoint{RecoveryPoint: 1, HighWatermark: 2},
		}),
		Inactive: []facts.InactiveReplica{
			{Directory: "old-0.0123-delete", Partition: "old-0", Suffix: "delete"},
		},
		ForeignDirectories: []string{"lost+found"},
	}
	if got := dir.Contents.Value; !reflect.DeepEqual(got, want) {
		t.Errorf("Contents = %+v, want %+v", got, want)
	}

	for name := range brokerFiles() {
		if name == cleanShutdownFile {
			continue // only its existence matters
		}
		if count := disk.opened["/data/"+name]; count != 1 {
			t.Errorf("%s was opened %d times, want 1", name, count)
		}
	}
	if count := disk.opened["/data/orders-0"]; count != 1 {
		t.Errorf("the partition was listed %d times, want 1", count)
	}
}

func TestReadAbsentDirectory(t *testing.T) {
	dir := ReadDirectory(newTestDisk(nil), "/data")
	if !dir.Absent {
		t.Error("Absent = false, want true")
	}
	if !dir.NeedsFormatting() {
		t.Error("NeedsFormatting() = false, want true")
	}
	if !dir.Contents.Known() {
		t.Errorf("Contents = %+v, want a known fact", dir.Contents)
	}
}

func TestReadDirectoryReportsBadFiles(t *testing.T) {
	tests := []struct {
		name, file, content string
		want                facts.FileFault
	}{
		{
			name:    "wrong entry count",
			file:    highWatermarkFile,
			content: "0\n2\norders 0 2\n",
			want:    facts.CorruptCheckpoint,
		},
		{
			name:    "empty topic ID file",
			file:    "orders-0/" + facts.TopicIDFile,
			content: "",
			want:    facts.EmptyTopicIDFile,
		},
		{
			name:    "zeroed topic ID file",
			file:    "orders-0/" + facts.TopicIDFile,
			content: "\x00\x00",
			want:    facts.CorruptTopicIDFile,
		},
		{
			name:    "epoch is not a number",
			file:    "orders-0/" + facts.LeaderEpochFile,
			content: "0\n1\nx 0\n",
			want:    facts.NonNumericLeaderEpoch,
		},
		{
			name:    "segment name is not an offset",
			file:    "orders-0/dump.log",
			content: "text",
			want:    facts.InvalidSegmentName,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := brokerFiles()
			files[test.file] = test.content
			got := ReadDirectory(newTestDisk(files), "/data").Contents.Value.BadFiles
			if len(got) != 1 {
				t.Fatalf("BadFiles = %+v, want 1 file", got)
			}
			if got[0].Fault != test.want {
				t.Errorf("Fault = %s, want %s", got[0].Fault, test.want)
			}
			if want := "/data/" + test.file; got[0].Path != want {
				t.Errorf("Path = %s, want %s", got[0].Path, want)
			}
		})
	}
}

// contentsWithFailure reads a broker's directory in which opening one file fails with err.
func contentsWithFailure(err error) facts.Fact[*facts.Contents] {
	disk := newTestDisk(brokerFiles())
	disk.failures["/data/orders-0/"+facts.TopicIDFile] = err
	return ReadDirectory(disk, "/data").Contents
}

func TestIOErrorIsObservedDiskFailure(t *testing.T) {
	contents := contentsWithFailure(syscall.EIO)
	if !contents.Known() {
		t.Fatalf("Contents = %+v, want a known fact", contents)
	}
	badFiles := contents.Value.BadFiles
	if len(badFiles) != 1 {
		t.Fatalf("BadFiles = %+v, want 1 file", badFiles)
	}
	if got := badFiles[0].Fault; got != facts.ReadFailed {
		t.Errorf("Fault = %s, want %s", got, facts.ReadFailed)
	}
}

// Kafka may have permissions that kraftctl lacks.
func TestPermissionErrorLeavesContentsUnknown(t *testing.T) {
	contents := contentsWithFailure(fs.ErrPermission)
	if contents.Known() {
		t.Errorf("Contents = %+v, want an unknown fact", contents)
	}
	if got := contents.Reason.Cause; got != facts.PermissionDenied {
		t.Errorf("Cause = %s, want %s", got, facts.PermissionDenied)
	}
}

func TestEndOfReplica(t *testing.T) {
	tests := []struct {
		name, file, content string
		wantEnd             int64
		wantRecords         bool
		wantUntrimmed       string
	}{
		{
			name:          "rolled segment",
			file:          "00000000000000000007.log",
			content:       "",
			wantEnd:       7,
			wantRecords:   true,
			wantUntrimmed: "",
		},
		{
			name:          "no records",
			file:          firstSegment + ".log",
			content:       "",
			wantEnd:       0,
			wantRecords:   false,
			wantUntrimmed: "",
		},
		{
			name:          "torn batch",
			file:          firstSegment + ".log",
			content:       batch(0, 3, nil) + batch(1, 3, nil)[:30], // ends within the header
			wantEnd:       1,
			wantRecords:   true,
			wantUntrimmed: "",
		},
		{
			name:          "untrimmed index",
			file:          firstSegment + ".timeindex",
			content:       strings.Repeat("\x00", 24), // two zeroed entries
			wantEnd:       2,
			wantRecords:   true,
			wantUntrimmed: firstSegment,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := brokerFiles()
			files["orders-0/"+test.file] = test.content

			got, _ := ReadDirectory(newTestDisk(files), "/data").Contents.Value.Replicas.Find("orders-0")
			if got.EndOffset != test.wantEnd {
				t.Errorf("EndOffset = %d, want %d", got.EndOffset, test.wantEnd)
			}
			if got.HasRecords != test.wantRecords {
				t.Errorf("HasRecords = %t, want %t", got.HasRecords, test.wantRecords)
			}
			if got.UntrimmedSegment != test.wantUntrimmed {
				t.Errorf("UntrimmedSegment = %q, want %q", got.UntrimmedSegment, test.wantUntrimmed)
			}
		})
	}
}

func TestFindDeletedTopics(t *testing.T) {
	removal := func(id clusterid.ID) []byte {
		const (
			frameVersion      = 1
			removeTopicRecord = 9 // the API key
			recordVersion     = 0
			noTaggedFields    = 0
		)
		return slices.Concat([]byte{frameVersion, removeTopicRecord, recordVersion}, id[:], []byte{noTaggedFields})
	}
	unrequestedID := clusterid.ID{8}
	undeletedID := metadata.UUID{9}
	segment := batch(0, 1, removal(unrequestedID)) + batch(1, 1, removal(ordersID))
	files := fstest.MapFS{metalog.PartitionDir + "/" + firstSegment + ".log": {Data: []byte(segment)}}
	log, err := metalog.OpenLog(files, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}

	got, err := FindDeletedTopics(log, map[metadata.UUID]bool{ordersID: true, undeletedID: true})
	if err != nil {
		t.Fatalf("FindDeletedTopics() failed: %v", err)
	}
	if want := []clusterid.ID{ordersID}; !slices.Equal(got, want) {
		t.Errorf("FindDeletedTopics() = %v, want %v", got, want)
	}
}
