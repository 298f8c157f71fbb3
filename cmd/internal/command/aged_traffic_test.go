package command_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// An agedCluster is a simulated leader whose log is old and nearly idle. Its newest snapshot is half an hour old.
type agedCluster struct {
	vars map[string]string // for runExpanded
	disk string            // the leader's log directory
	end  int64             // the time of the last record, in Unix milliseconds
	sent atomic.Int64      // the bytes of records and snapshots
}

// serveAgedCluster starts the leader, and writes two disks of controller 101. $CONFIG has that of the former
// leader, which has uncommitted records, and $OTHER_DISK is that of an earlier cluster with the same ID.
func serveAgedCluster(t *testing.T) *agedCluster {
	t.Helper()

	// At these ages, no topic is deleted in the 90 minutes before the newest snapshot. A dump needs the
	// whole log for the name of such a topic.
	options := simulate.AgedOptions{Partitions: 1000, Hours: 52, ClusterID: ownClusterID}
	if sampling.IsFullSuite() {
		options.Hours = 324 // retention has then deleted the start of the log
	}
	writeDisk := func(seed uint64) string {
		dir := t.TempDir()
		options.Seed = seed
		if err := simulate.WriteAged(dir, options); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	disk := writeDisk(1)

	quorum, err := simulate.NewQuorum(os.DirFS(disk), metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}
	c := &agedCluster{disk: disk}
	quorum.Leader = 100
	quorum.ClusterID = ownClusterID
	quorum.Lie = countLogBytes(&c.sent)
	const uncommittedBatches = 4
	if err := quorum.FailOver(uncommittedBatches); err != nil {
		t.Fatal(err)
	}
	end := quorum.LastTimestamp()
	c.end = end
	listener := listenOnLoopback(t)
	go quorum.ServeController(quorum.Leader, listener)

	config := filepath.Join(t.TempDir(), "server.properties")
	writeFile(t, config, fmt.Appendf(nil, "process.roles=controller\nnode.id=101\nlog.dirs=%s\n"+
		"controller.quorum.voters=100@%s,101@127.0.0.1:1,102@127.0.0.1:2\n"+
		"listeners=CONTROLLER://127.0.0.1:1\ncontroller.listener.names=CONTROLLER\n",
		filepath.ToSlash(disk), listener.Addr()))

	c.vars = map[string]string{
		"CLUSTER":     kafka.Scheme + listener.Addr().String(),
		"CONFIG":      config,
		"OTHER_DISK":  filepath.ToSlash(writeDisk(2)),
		"MINUTES_AGO": strconv.FormatInt(end-15*time.Minute.Milliseconds(), 10),
		"HOURS_AGO":   strconv.FormatInt(end-2*time.Hour.Milliseconds(), 10),
	}
	return c
}

// stoppedBroker returns the flags that make $CONFIG a broker whose copy of the log ends some time ago.
func (c *agedCluster) stoppedBroker(t *testing.T, ago time.Duration) string {
	t.Helper()
	source := filepath.Join(c.disk, metalog.PartitionDir)
	entries, err := os.ReadDir(source)
	if err != nil {
		t.Fatal(err)
	}
	read := func(path string) []byte {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}

	// The names are sorted by offset, so the segments before a snapshot have been copied by then.
	disk := t.TempDir()
	writeFile(t, filepath.Join(disk, "meta.properties"), read(filepath.Join(c.disk, "meta.properties")))
	var endOffset int64
	for _, entry := range entries {
		name := metalog.ParseName(entry.Name())
		isSnapshot := strings.HasSuffix(entry.Name(), ".checkpoint") && name.Offset <= endOffset
		if name.Kind != metalog.Segment && !isSnapshot {
			continue
		}
		data := read(filepath.Join(source, entry.Name()))
		size := 0
		for !isSnapshot && size < len(data) {
			batch, err := record.ParseHeader(data[size:])
			if err != nil || batch.MaxTimestamp > c.end-ago.Milliseconds() {
				data = data[:size]
				break
			}
			size += batch.Size()
			endOffset = batch.NextOffset()
		}
		if len(data) > 0 {
			writeFile(t, filepath.Join(disk, metalog.PartitionDir, entry.Name()), data)
		}
	}
	return " --set process.roles=broker --set listeners=PLAINTEXT://127.0.0.1:1" +
		" --set log.dirs=" + filepath.ToSlash(disk)
}

// run runs a command, checks its exit code and a part of its output, and returns the bytes that it has received.
func (c *agedCluster) run(t *testing.T, command string, wantCode int, wantText string) int64 {
	t.Helper()
	c.sent.Store(0)
	code, output := runExpanded(t, "kraftctl "+command, c.vars)
	if code != wantCode || !strings.Contains(output, wantText) {
		t.Errorf("%s exited with %d, want %d and %q in:\n%.2000s", command, code, wantCode, wantText, output)
	}
	return c.sent.Load()
}

// TestAgedLogTraffic bounds the bytes that commands receive from a cluster. The limits do not depend on the
// age of the log, which has at least 25 MB.
func TestAgedLogTraffic(t *testing.T) {
	t.Parallel()
	const (
		stateBytes = 1 << 20 // the newest snapshot and the later records
		ensure     = "ensure -c $CONFIG -t " + ownClusterID + " --kafka-version 4.4 --dry-run"
	)
	cluster := serveAgedCluster(t)

	tests := []struct {
		command  string
		want     string // a part of the output
		maxBytes int64
	}{
		{"inspect timeline $CLUSTER --from $MINUTES_AGO", "controller 100 was elected", stateBytes},
		{"inspect diff $CLUSTER --from $MINUTES_AGO", "selected offset", stateBytes},
		{"inspect topics $CLUSTER --at $MINUTES_AGO", "selected offset", stateBytes},
		{"inspect dump $CLUSTER --from $MINUTES_AGO", "leader-change", 2 * stateBytes},
		{"inspect dump $CLUSTER --from $HOURS_AGO", "leader-change", 2 * stateBytes},
		{"inspect dump $CLUSTER --from $MINUTES_AGO --watch --limit 1", "Dumping", stateBytes},
		{"inspect topics $CLUSTER", "PARTITIONS", stateBytes},
		{"inspect partitions $CLUSTER", "LEADER", stateBytes},
		{"inspect brokers $CLUSTER", "broker-0.example.org", stateBytes},
		{"inspect controllers $CLUSTER", "no controllers", stateBytes},
		{"inspect voters $CLUSTER", "100", stateBytes},
		{"export all $CLUSTER", "kind: Topic", stateBytes},
		{"preflight $CLUSTER --kafka-version 4.4", "4.4", stateBytes},
		{ensure, "already formatted", stateBytes},
	}
	for _, test := range tests {
		if got := cluster.run(t, test.command, 0, test.want); got == 0 || got > test.maxBytes {
			t.Errorf("%s received %d bytes, want between 1 and %d", test.command, got, test.maxBytes)
		}
	}

	// A broker's start needs the records that it has missed, as the broker itself will.
	for _, test := range []struct {
		ago                time.Duration
		minBytes, maxBytes int64
	}{
		{time.Minute, 8 << 10, 128 << 10},
		{time.Hour, 400 << 10, stateBytes},
		{24 * time.Hour, 10 << 20, 14 << 20},
	} {
		got := cluster.run(t, ensure+cluster.stoppedBroker(t, test.ago), 0, "already formatted")
		if got < test.minBytes || got > test.maxBytes {
			t.Errorf("ensure received %d bytes for a broker that stopped %s ago, want between %d and %d",
				got, test.ago, test.minBytes, test.maxBytes)
		}
	}

	// Only the whole log shows what the leader lacks, but one download is enough.
	wholeLog := cluster.run(t, "inspect ls $CLUSTER", 0, ".log")
	got := cluster.run(t, ensure+" --set log.dirs=$OTHER_DISK", 3, "[metadata-lost]")
	if limit := wholeLog + 2*stateBytes; got > limit {
		t.Errorf("ensure received %d bytes to refuse another history, want at most %d", got, limit)
	}
}
