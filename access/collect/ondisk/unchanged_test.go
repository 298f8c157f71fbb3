package ondisk

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

const segmentsPerReplica = 5

// Values for the last argument of writeBroker.
const (
	afterCrash         = true
	afterCleanShutdown = false
)

// Values for the last argument of collectBroker.
const (
	skipUnchangedReplicas = true
	readAllReplicas       = false
)

// countingDisk counts the files and listings that are opened, by the directory that they are in.
type countingDisk struct {
	fsx.OS
	mu     sync.Mutex
	opened map[string]int
}

func (d *countingDisk) count(dir string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.opened[filepath.Clean(dir)]++
}

func (d *countingDisk) ReadDir(name string) ([]fs.DirEntry, error) {
	d.count(name)
	return d.OS.ReadDir(name)
}

func (d *countingDisk) ReadFile(name string) ([]byte, error) {
	d.count(filepath.Dir(name))
	return d.OS.ReadFile(name)
}

func (d *countingDisk) Open(name string) (io.ReadCloser, error) {
	d.count(filepath.Dir(name))
	return d.OS.Open(name)
}

// writeBroker writes the log directories of a simulated broker that has crashed or was
// shut down cleanly.
func writeBroker(t *testing.T, crashed bool) *simulate.Broker {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no change time, so all replicas are read")
	}

	broker, err := simulate.WriteBroker(t.TempDir(), simulate.BrokerOptions{
		Log:      simulate.Options{Size: 4 << 10, SegmentSize: 1 << 20, Seed: 1, Partitions: 1000},
		Segments: segmentsPerReplica,
		Crashed:  crashed,
	})
	if err != nil {
		t.Fatal(err)
	}
	const minReplicas = 20
	if len(broker.Replicas) < minReplicas {
		t.Fatalf("the broker has %d replicas, want at least %d", len(broker.Replicas), minReplicas)
	}
	return broker
}

// collectBroker returns the facts, and the number of files opened in each directory.
func collectBroker(t *testing.T, broker *simulate.Broker, skipUnchanged bool) (*facts.Node, map[string]int) {
	t.Helper()
	disk := &countingDisk{opened: map[string]int{}}
	node, options := brokerInputs(t, broker, disk, skipUnchanged)
	ReadConfigured(node, options)
	return node, disk.opened
}

// brokerInputs returns the arguments of ReadConfigured for reading a broker's files through disk.
func brokerInputs(t *testing.T, broker *simulate.Broker, disk fsx.FS, skipUnchanged bool) (*facts.Node, Options) {
	t.Helper()
	text, err := os.ReadFile(broker.ConfigFile)
	if err != nil {
		t.Fatal(err)
	}

	settings := facts.ParseConfig(text, config.Options{File: broker.ConfigFile, Release: release.Newest(), Disk: disk})
	return &facts.Node{Config: facts.Observe(settings)}, Options{
		Kinds:                 facts.KindDirectories | facts.KindReplicas | facts.KindMetadataLog,
		Now:                   time.Now,
		SkipUnchangedReplicas: skipUnchanged,
	}
}

func allReplicas(node *facts.Node) []*facts.Replica {
	var replicas []*facts.Replica
	for _, dir := range node.Directories {
		for replica := range dir.Contents.Value.Replicas.All() {
			replicas = append(replicas, &replica)
		}
	}
	return replicas
}

func TestFilesOpenedPerPartition(t *testing.T) {
	tests := []struct {
		name          string
		crashed       bool
		skipUnchanged bool
		want          int
	}{
		{name: "clean shutdown", skipUnchanged: true, want: 0},
		// The listing, partition.metadata, leader-epoch-checkpoint and the last segment.
		{name: "crash", crashed: true, skipUnchanged: true, want: 4},
		// Also the last time index.
		{name: "clean shutdown without skipping", want: 5},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			broker := writeBroker(t, test.crashed)
			_, opened := collectBroker(t, broker, test.skipUnchanged)
			for _, replica := range broker.Replicas {
				if opened[replica] != test.want {
					t.Fatalf("opened %d files in %s, want %d", opened[replica], replica, test.want)
				}
			}
		})
	}
}

func TestWasShutDownCleanly(t *testing.T) {
	broker := writeBroker(t, afterCleanShutdown)
	node, _ := collectBroker(t, broker, skipUnchangedReplicas)
	if !WasShutDownCleanly(node.Settings()) {
		t.Error("WasShutDownCleanly() = false after a clean shutdown, want true")
	}

	marker := filepath.Join(broker.LogDirs[1], cleanShutdownFile)
	if err := os.Remove(marker); err != nil {
		t.Fatal(err)
	}
	if WasShutDownCleanly(node.Settings()) {
		t.Errorf("WasShutDownCleanly() = true without %s, want false", marker)
	}
}

func TestSkippedReplicasMatchTheDisk(t *testing.T) {
	broker := writeBroker(t, afterCleanShutdown)
	complete, _ := collectBroker(t, broker, readAllReplicas)
	want := allReplicas(complete)

	node, _ := collectBroker(t, broker, skipUnchangedReplicas)
	inferred := allReplicas(node)
	if len(inferred) != len(want) {
		t.Fatalf("got %d inferred replicas, want %d", len(inferred), len(want))
	}
	for i, replica := range inferred {
		gotFields := inferableFields(replica)
		wantFields := inferableFields(want[i])
		if !reflect.DeepEqual(gotFields, wantFields) {
			t.Errorf("inferred replica = %+v, want %+v", gotFields, wantFields)
		}
	}

	ReadSkippedReplicas(node)
	reread := allReplicas(node)
	if len(reread) != len(want) {
		t.Fatalf("got %d replicas after ReadSkippedReplicas, want %d", len(reread), len(want))
	}
	for i, got := range reread {
		if !reflect.DeepEqual(got, want[i]) {
			t.Errorf("replica after ReadSkippedReplicas = %+v, want %+v", got, want[i])
		}
	}
}

// inferableFields returns the fields of a replica that are known without reading it.
func inferableFields(r *facts.Replica) facts.Replica {
	return facts.Replica{Name: r.Name, TopicID: r.TopicID, EndOffset: r.EndOffset, HasRecords: r.HasRecords}
}

func TestChangeAfterShutdownIsExamined(t *testing.T) {
	// marker returns the path of the clean shutdown file in the log directory of a replica.
	marker := func(replica string) string { return filepath.Join(filepath.Dir(replica), cleanShutdownFile) }

	// Each change receives the path of a replica's directory.
	changes := map[string]func(replica string) error{
		"segment deleted": func(replica string) error {
			return os.Remove(filepath.Join(replica, "00000000000000000004.log"))
		},
		"file deleted and modification time restored": func(replica string) error {
			past := time.Now().Add(-time.Hour)
			return errors.Join(os.Remove(filepath.Join(replica, facts.TopicIDFile)), os.Chtimes(replica, past, past))
		},
		"directory renamed back": func(replica string) error {
			return errors.Join(os.Rename(replica, replica+".x-stray"), os.Rename(replica+".x-stray", replica))
		},

		"marker created by hand": func(replica string) error {
			return os.WriteFile(marker(replica), nil, 0o600)
		},
		"marker of another run of the broker": func(replica string) error {
			return os.WriteFile(marker(replica), []byte(`{"version":0,"brokerEpoch":999999}`), 0o600)
		},
		"marker of an earlier run of the broker": func(replica string) error {
			return os.WriteFile(marker(replica), []byte(`{"version":0,"brokerEpoch":0}`), 0o600)
		},
		"marker copied long after the shutdown": func(replica string) error {
			past := time.Now().Add(-time.Hour)
			return os.Chtimes(filepath.Join(filepath.Dir(replica), recoveryPointFile), past, past)
		},

		"clock set back": func(replica string) error {
			future := time.Now().Add(time.Hour)
			return os.Chtimes(marker(replica), future, future)
		},
		"checkpoints lost": func(replica string) error {
			return os.Remove(filepath.Join(filepath.Dir(replica), recoveryPointFile))
		},
	}

	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			broker := writeBroker(t, afterCleanShutdown)
			changed := broker.Replicas[0]
			if err := change(changed); err != nil {
				t.Fatal(err)
			}

			node, opened := collectBroker(t, broker, skipUnchangedReplicas)
			complete, _ := collectBroker(t, broker, readAllReplicas)
			got := node.Directory(filepath.Dir(changed)).Contents.Value
			if want := complete.Directory(filepath.Dir(changed)).Contents.Value; !reflect.DeepEqual(got, want) {
				t.Errorf("the contents of the changed log directory are %+v, want %+v", got, want)
			}

			// The last replica is in another log directory, which has not changed.
			if other := broker.Replicas[len(broker.Replicas)-1]; opened[other] != 0 {
				t.Errorf("opened %d files in %s on an unchanged disk, want 0", opened[other], other)
			}
		})
	}
}

// TestLastInSyncReplicaIsAlwaysRead checks that the last in-sync replica is never inferred,
// because a file that is truncated in place does not change its directory.
func TestLastInSyncReplicaIsAlwaysRead(t *testing.T) {
	broker := writeBroker(t, afterCleanShutdown)
	node, _ := collectBroker(t, broker, skipUnchangedReplicas)
	replica := allReplicas(node)[0]
	parsed, ok := datadir.ParsePartitionDirectory(replica.Name)
	if !ok {
		t.Fatalf("parsePartitionDirectory(%q) failed", replica.Name)
	}
	checkpoints := map[string]facts.Checkpoint{replica.Name: replica.Checkpoint}

	tests := []struct {
		name     string
		isr, elr []int32
		wantRead bool
	}{
		{name: "only ISR member", isr: []int32{0}, wantRead: true},
		{name: "only ISR member, with an ELR", isr: []int32{0}, elr: []int32{1}, wantRead: true},
		{name: "ELR member, empty ISR", elr: []int32{0, 1}, wantRead: true},
		{name: "one of two ISR members", isr: []int32{0, 1}, wantRead: false},
		{name: "out of sync", isr: []int32{1}, wantRead: false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			own := brokerMetadata{nodeID: 0, state: stateWithISR(t, replica, test.isr, test.elr)}
			if isRead := own.inferReplica(parsed, checkpoints) == nil; isRead != test.wantRead {
				t.Errorf("the replica of broker 0 is read: %t, want %t", isRead, test.wantRead)
			}
		})
	}
}

// stateWithISR returns metadata in which brokers 0 and 1 host the replica's partition.
func stateWithISR(t *testing.T, replica *facts.Replica, isr, elr []int32) *image.Image {
	t.Helper()
	const (
		topicRecordVersion     = 0
		partitionRecordVersion = 2 // the first version with an ELR
	)
	topic := &metadata.TopicRecord{Name: replica.Topic, TopicId: replica.TopicID}
	partition := &metadata.PartitionRecord{
		TopicId:                replica.TopicID,
		PartitionId:            replica.Partition,
		Replicas:               []int32{0, 1},
		Leader:                 image.NoLeader,
		Isr:                    isr,
		EligibleLeaderReplicas: elr,
	}
	var batches metalog.BatchBuilder
	batches.Values(0,
		metadata.AppendFramed(nil, topic, topicRecordVersion),
		metadata.AppendFramed(nil, partition, partitionRecordVersion))

	files := fstest.MapFS{"log/00000000000000000000.log": {Data: batches.Data}}
	log, err := metalog.OpenLog(files, "log", "log")
	if err != nil {
		t.Fatal(err)
	}
	state, _, err := image.LoadSkippingDamage(log, image.End)
	if err != nil {
		t.Fatal(err)
	}
	return state
}

func TestBadFilesAreInTheOrderOfPartitions(t *testing.T) {
	broker := writeBroker(t, afterCrash)
	for _, replica := range broker.Replicas {
		if err := os.Truncate(filepath.Join(replica, facts.TopicIDFile), 0); err != nil {
			t.Fatal(err)
		}
	}

	node, _ := collectBroker(t, broker, skipUnchangedReplicas)
	for _, dir := range node.Directories {
		contents := dir.Contents.Value
		isOfReplica := func(file facts.BadFile, name string) bool {
			return strings.HasSuffix(file.Path, filepath.Join(name, facts.TopicIDFile))
		}
		if !slices.EqualFunc(contents.BadFiles, slices.Collect(contents.Replicas.Names()), isOfReplica) {
			t.Errorf("%s has bad files %v, want one for each replica, in order", dir.Path, contents.BadFiles)
		}
	}
}
