// This file checks that ensure and preflight judge the history on a disk in the same way.

package command_test

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// drawHistory returns the log of node 1 in a cluster that was bootstrapped delayMillis after the first.
// All such logs have the same offsets and epochs, as two young clusters do. length is in batches.
func drawHistory(random *rand.Rand, delayMillis int64, length int) *lab.Node {
	n := lab.NewNode(1)
	n.DelayMillis = delayMillis
	epoch := int32(1)
	records := []metadata.Record{&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}}
	n.Elect(epoch, 2, 1, 2, 3).Append(epoch, records...)

	const firstOffset = 2
	for i := range length {
		switch random.IntN(6) {
		case 0:
			epoch++
			n.Elect(epoch, 2, 1, 2, 3)
		case 1:
			id := metadata.UUID{1, byte(i), byte(delayMillis)}
			topic := &metadata.TopicRecord{Name: fmt.Sprint("t", i), TopicId: id}
			records = append(records, topic)
			n.Append(epoch, topic)
		case 2:
			n.Append(epoch, &metadata.NoOpRecord{}).SnapshotOf(records, int64(firstOffset+i+1), epoch)
		default:
			n.Append(epoch, &metadata.NoOpRecord{})
		}
	}
	return n
}

func logDirOf(t *testing.T, n *lab.Node) fs.FS {
	t.Helper()
	files, err := fs.Sub(n.Files(), n.Dir())
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// mountFormatted is like mount, and gives the disk the meta.properties of node 1 in the leader's cluster.
func mountFormatted(t *testing.T, files fs.FS, leader string) mountedDisk {
	t.Helper()
	disk := recordedQuorums[0].mount(t, files, leader)
	writeFile(t, disk.meta, []byte("version=1\nnode.id=1\ncluster.id="+ownClusterID+"\n"))
	return disk
}

// TestHistoryAgreement mounts disks of the running cluster, and of an earlier cluster with the same ID.
// Both commands must accept the former, and refuse the latter.
func TestHistoryAgreement(t *testing.T) {
	t.Parallel()
	const (
		seeds        = 40
		leaderLength = 12
	)
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			newRandom := func() *rand.Rand { return rand.New(rand.NewPCG(seed, 1)) }
			history := drawHistory(newRandom(), 0, leaderLength)
			history.Extra = nil // without a snapshot, the leader serves its whole log
			leader := serveLeader(t, logDirOf(t, history))
			length := int(seed % leaderLength)

			own := mountFormatted(t, logDirOf(t, drawHistory(newRandom(), 0, length)), leader)
			own.check(t, "preflight", outcome{text: "will start"})
			own.check(t, "ensure -t "+ownClusterID, outcome{text: "already formatted"})

			// The earlier cluster may also have run for longer.
			length += int(seed%2) * leaderLength
			earlier := mountFormatted(t, logDirOf(t, drawHistory(newRandom(), 1, length)), leader)
			for command, code := range map[string]int{"preflight": 1, "ensure -t " + ownClusterID: 3} {
				output := earlier.check(t, command, outcome{code: code, text: "[metadata-lost]"})
				for _, choice := range []string{"lost their logs by accident", "running quorum has the right history"} {
					if !strings.Contains(output, choice) {
						t.Errorf("%s does not offer the case %q:\n%s", command, choice, output)
					}
				}
			}
		})
	}
}

// TestHistoryWithCommonOrigin covers logs that Kafka would truncate, and forks that it would not notice.
func TestHistoryWithCommonOrigin(t *testing.T) {
	t.Parallel()
	version := &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}
	begin := func(epoch int32) *lab.Node { return lab.NewNode(1).Elect(epoch, 2, 1, 2, 3).Append(epoch, version) }

	// grow appends an epoch with count records, which begins delayMillis later than in another history.
	grow := func(n *lab.Node, epoch int32, delayMillis int64, count int) *lab.Node {
		n.DelayMillis = delayMillis
		n.Elect(epoch, 2, 1, 2, 3)
		for range count {
			n.Append(epoch, &metadata.NoOpRecord{})
		}
		return n
	}

	tests := []struct {
		name         string
		leader, disk *lab.Node
		isRefused    bool
	}{
		{"uncommitted tail", grow(begin(1), 2, 1, 3), begin(1).Append(1, &metadata.NoOpRecord{}), false},
		{"first leader crashed alone", begin(2), grow(lab.NewNode(1), 1, 1, 0).Append(1, version), false},
		{"uncommitted epoch", grow(begin(1), 3, 1, 3), grow(begin(1), 2, 0, 2), false},
		{"reused epoch before a later one", grow(grow(begin(1), 2, 1, 2), 3, 1, 5), grow(begin(1), 2, 0, 5), true},
		{"reused epoch", grow(begin(1), 2, 1, 5), grow(begin(1), 2, 0, 2), true},
		{"reused epoch and a longer log", grow(begin(1), 2, 1, 2), grow(begin(1), 2, 0, 5), true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			disk := mountFormatted(t, logDirOf(t, test.disk), serveLeader(t, logDirOf(t, test.leader)))
			preflight, ensure := outcome{text: "will start"}, outcome{text: "already formatted"}
			if test.isRefused {
				preflight = outcome{code: 1, text: "[snapshot-diverged]"}
				ensure = outcome{code: 3, text: "[snapshot-diverged]"}
			}
			disk.check(t, "preflight", preflight)
			disk.check(t, "ensure -t "+ownClusterID, ensure)
		})
	}
}

// The records that a former leader keeps do not vouch for its snapshot, which has a topic of another history.
func TestUncommittedRecordsDoNotHideForeignSnapshot(t *testing.T) {
	t.Parallel()
	version := &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}
	foreign := &metadata.TopicRecord{Name: "foreign", TopicId: metadata.UUID{0: 1, 15: 1}}
	begin := func() *lab.Node { return lab.NewNode(1).Elect(1, 2, 1, 2, 3).Append(1, version) }

	const snapshotEnd = 2
	former := begin().SnapshotOf([]metadata.Record{version, foreign}, snapshotEnd, 1).Append(1, &metadata.NoOpRecord{})
	leader := serveLeader(t, logDirOf(t, begin().Elect(2, 2, 1, 2, 3).Append(2, &metadata.NoOpRecord{})))

	disk := mountFormatted(t, logDirOf(t, former), leader)
	replica := filepath.Join(filepath.Dir(disk.meta), "foreign-0")
	if err := os.Mkdir(replica, 0o700); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(replica, "00000000000000000000.log"), nil)
	topicID := "version: 0\ntopic_id: " + foreign.TopicId.String()
	writeFile(t, filepath.Join(replica, "partition.metadata"), []byte(topicID))

	const combined = " --set process.roles=broker,controller" +
		" --set listeners=CONTROLLER://127.0.0.1:1,PLAINTEXT://127.0.0.1:3"
	disk.check(t, "ensure -t "+ownClusterID+combined, outcome{code: 3, text: "[metadata-lost]"})
}

// TestOtherClusterIDGetsNoRecoveryAdvice passes the ID of the disk, so that only the leader reveals the fault.
func TestOtherClusterIDGetsNoRecoveryAdvice(t *testing.T) {
	t.Parallel()
	q := recordedQuorums[0]
	leader := serveLeader(t, loadRecordedDir(t, q.dir+"/controller2"))
	disk := q.mount(t, loadRecordedDir(t, q.foreign), leader)
	writeFile(t, disk.meta, []byte("version=1\nnode.id=1\ncluster.id="+otherClusterID+"\n"))

	for command, code := range map[string]int{
		"preflight": 1, "ensure -t " + otherClusterID: 3, "ensure -t " + ownClusterID: 3, "ensure -t auto": 3,
	} {
		output := disk.check(t, command, outcome{code: code, text: "[cluster-id-differs]"})
		if strings.Contains(output, "[metadata-lost]") || strings.Contains(output, "recover plan") {
			t.Errorf("%s advises a recovery from the disk of another cluster:\n%s", command, output)
		}
	}
}

// TestRoutineStartDoesNotDownloadLog starts real disks, with and without snapshots, next to a leader
// that has the same log.
func TestRoutineStartDoesNotDownloadLog(t *testing.T) {
	t.Parallel()
	for _, dir := range []string{
		"quorum-3c2b/3.9.2/controller1", "quorum-3c2b/4.3.1/controller1", "snapshots/4.3.1/node1",
		"last-week/4.3.1/controller1", "last-week/4.3.1/controller2",
	} {
		t.Run(dir, func(t *testing.T) {
			t.Parallel()
			files := loadRecordedDir(t, dir)
			quorum, err := simulate.NewQuorum(files, metalog.PartitionDir)
			if err != nil {
				t.Fatal(err)
			}
			quorum.Leader = 2
			quorum.ClusterID = ownClusterID

			var fetches, downloads atomic.Int64
			quorum.Lie = func(req kmsg.Request, _ kmsg.Response) {
				const maxProbeBytes = 64 << 10
				fetch, isFetch := req.(*kmsg.FetchRequest)
				if isFetch {
					fetches.Add(1)
				}
				if req.Key() == kmsg.FetchSnapshot.Int16() || isFetch && fetch.MaxBytes > maxProbeBytes {
					downloads.Add(1)
				}
			}
			listener := listenOnLoopback(t)
			go quorum.ServeController(quorum.Leader, listener)

			// Only the metadata log is wanted, and its record of the voters would differ from the configuration.
			disk := mountFormatted(t, files, listener.Addr().String())
			quorumState := filepath.Join(filepath.Dir(disk.meta), metalog.PartitionDir, "quorum-state")
			if err := os.Remove(quorumState); err != nil {
				t.Fatal(err)
			}
			output := disk.check(t, "ensure -t "+ownClusterID, outcome{text: "already formatted"})
			if fetches.Load() == 0 || downloads.Load() > 0 {
				t.Errorf("ensure sent %d fetches, and %d requests for a download; want some and 0:\n%s",
					fetches.Load(), downloads.Load(), output)
			}
		})
	}
}
