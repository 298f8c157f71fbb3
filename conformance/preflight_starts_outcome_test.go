//go:build conformance

package conformance

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// This file starts the clusters of TestStarts and classifies the outcome of each start. A
// trial is one such cluster, whose files were modified before the start.

// The outcomes of a trial, as in testdata/starts/ORIGIN.md.
const (
	outcomeUnknown = ""        // too early to tell
	outcomeStarts  = "starts"  // a controller leads, all brokers are unfenced and nothing is lost
	outcomeRefuses = "refuses" // a node has exited
	outcomeWaits   = "waits"   // the nodes keep running, but do not all become ready
	outcomeLoses   = "loses"   // topics or records that a disk held are gone or marked as stray
)

// retentionSettings holds settings that disable retention, so that old records survive,
// and keep index files small.
const retentionSettings = "log.retention.ms=-1\nlog.index.size.max.bytes=65536\nbackground.threads=1\n"

// trialNode is a node of a trial, with the state that its log shows.
type trialNode struct {
	*config.Node
	name  string
	conf  string // path of the configuration file
	epoch string // most recent leader epoch in the log
	leads bool   // the node is the leader of epoch
	ready bool   // the node knows the leader and, if it is a broker, is unfenced
}

// startTrials starts the nodes of all trials in one JVM and waits until every trial has an
// outcome.
func startTrials(t *testing.T, version string, trials []*trial) {
	t.Helper()
	h := newHost(t, fetchKafka(t, version))
	for _, c := range trials {
		for _, n := range c.nodes {
			h.send(t, "start "+n.conf)
		}
	}

	for slices.ContainsFunc(trials, func(c *trial) bool { return c.Outcome == outcomeUnknown }) {
		time.Sleep(500 * time.Millisecond)
		if h.proc.hasExited() {
			t.Fatal("the JVM has ended")
		}
		for _, c := range trials {
			if c.Outcome == outcomeUnknown {
				c.updateOutcome(t)
			}
		}
	}
	h.proc.kill()
}

// updateOutcome sets c.Outcome once it is certain.
func (c *trial) updateOutcome(t *testing.T) {
	t.Helper()
	exits, ready := c.readLogs(t)
	if c.readyChangedAt.IsZero() || ready != c.ready {
		c.readyChangedAt = time.Now()
		c.ready = ready
	}
	if c.firstObservedAt.IsZero() {
		c.firstObservedAt = c.readyChangedAt
	}

	if len(exits) > 0 {
		c.Outcome = outcomeRefuses
		c.Message = strings.Join(exits, "; ")
		return
	}
	if ready {
		loss, earlierLoss := c.describeLoss(t)
		if earlierLoss != "" {
			c.Free = earlierLoss // kraftctl may warn about this, so either prediction is accepted
		}
		if loss != "" {
			c.Outcome = outcomeLoses
			c.Message = loss
			return
		}
	}

	switch {
	case time.Since(c.firstObservedAt) > 2*waitTimeout: // a repeatedly rejected node never settles
		c.Outcome = outcomeWaits
	case time.Since(c.readyChangedAt) < c.settleTime():
	// Too early to tell.
	case ready:
		c.Outcome = outcomeStarts
	default:
		c.Outcome = outcomeWaits
	}
}

// settleTime returns how long the readiness of the nodes must stay the same to count as the
// outcome.
func (c *trial) settleTime() time.Duration {
	switch {
	case c.ready:
		return 5 * time.Second // time for followers to truncate to the leader
	case c.predictsSuccess:
		return waitTimeout // a slow start must not fail the test
	default:
		return 30 * time.Second
	}
}

// Patterns in the log of a node.
var (
	// transitionPattern captures the Raft role and the epoch in a line such as
	// "Completed transition to FollowerState(fetchTimeoutMs=2000, epoch=3, ...".
	transitionPattern = regexp.MustCompile(`Completed transition to (\w+?)(?:State)?\(.*?[( ]epoch=(\d+)`)

	// exitPattern matches the report of testdata/Multi.java that the node has exited.
	exitPattern = regexp.MustCompile(`(?m)^MULTI (?:HALT|EXIT|.* failed to start).*$`)

	// exceptionPattern captures "IOException: message" in a line such as
	// "Caused by: java.io.IOException: message".
	exceptionPattern = regexp.MustCompile(
		`(?m)^(?:Caused by: )?(?:[\w$]+\.)+([\w$]*(?:Exception|Error|Fault)\b.*)$`)
)

// readLogs updates the nodes from their logs. It returns a description of each node that has
// exited, and whether all nodes are ready. While a node has no Raft role yet, it also resets
// c.readyChangedAt, so that a slow start does not count as settled.
func (c *trial) readLogs(t *testing.T) (exits []string, ready bool) {
	t.Helper()
	leaderEpoch := ""
	for _, n := range c.nodes {
		log := mustReadFile(t, n.conf+".log")
		role, epoch := lastTransition(log)
		if role == "" {
			c.readyChangedAt = time.Now() // the node is still starting
		} else {
			n.epoch = epoch
		}

		n.leads = role == "Leader"
		knowsLeader := n.leads || role == "Follower"
		isFenced := n.IsBroker() && !strings.Contains(log, "from RECOVERY to RUNNING")
		n.ready = knowsLeader && !isFenced

		if reason := exitReason(log); reason != "" {
			exits = append(exits, n.name+": "+reason)
		}
		if n.leads {
			leaderEpoch = n.epoch
		}
	}

	// An isolated node may still follow the leader of an old epoch, so the epochs must match.
	isLagging := func(n *trialNode) bool { return !n.ready || n.epoch != leaderEpoch }
	return exits, leaderEpoch != "" && !slices.ContainsFunc(c.nodes, isLagging)
}

// lastTransition returns the latest Raft role in a node's log and its epoch. Both are empty
// if the node has not taken a role yet.
func lastTransition(log string) (role, epoch string) {
	transitions := transitionPattern.FindAllStringSubmatch(log, -1)
	if len(transitions) == 0 {
		return "", ""
	}
	last := transitions[len(transitions)-1]
	return last[1], last[2]
}

// exitReason returns the last exception before a node exited, or the report of the exit if
// there was no exception. It returns "" if the node has not exited.
func exitReason(log string) string {
	location := exitPattern.FindStringIndex(log)
	if location == nil {
		return ""
	}
	start := location[0]
	end := location[1]
	exceptions := exceptionPattern.FindAllStringSubmatch(log[:start], -1)
	if len(exceptions) == 0 {
		return log[start:end]
	}
	return exceptions[len(exceptions)-1][1]
}

// describeLoss describes the data that the start has lost so far, and the records that no
// disk had even before the start. A result is "" if no such data was found.
func (c *trial) describeLoss(t *testing.T) (loss, earlierLoss string) {
	t.Helper()
	if now := scanContents(os.DirFS(c.dir), "."); now.strayCount > c.before.strayCount {
		return fmt.Sprintf("%d replicas were marked as stray", now.strayCount-c.before.strayCount), ""
	}

	records := map[string]int64{} // bytes in the largest replica, by partition name
	for _, n := range c.nodes {
		for _, dir := range n.LogDirs {
			for name, size := range scanContents(os.DirFS(dir), ".").records {
				records[name] = max(records[name], size)
			}
		}

		if !n.leads {
			continue
		}
		if topic := c.forgottenTopic(t, n); topic != "" {
			return fmt.Sprintf("topic %s is forgotten", topic), ""
		}
	}

	for name, size := range c.healthy.records {
		switch {
		case records[name] < c.before.records[name]:
			return fmt.Sprintf("%s has %d bytes of %d", name, records[name], c.before.records[name]), earlierLoss
		case records[name] < size:
			earlierLoss = "no disk had all records of " + name
		}
	}
	return "", earlierLoss
}

// forgottenTopic returns a topic that the leader's metadata lacks, although a metadata log
// had it before the start. It returns "" if there is none.
func (c *trial) forgottenTopic(t *testing.T, leader *trialNode) string {
	t.Helper()
	log, err := metalog.OpenLog(os.DirFS(leader.MetadataLogDir), metalog.PartitionDir, leader.MetadataLogDir)
	if err != nil {
		t.Fatal(err)
	}
	state, _, err := image.LoadSkippingDamage(log, image.End)
	if err != nil {
		t.Fatal(err)
	}

	for id, name := range c.healthy.topics {
		if state.Topics.ByID(id) == nil && bytes.Contains(c.before.metadata, id[:]) {
			return name
		}
	}
	return ""
}

// diskContents summarizes the data on the disks of a cluster.
type diskContents struct {
	records    map[string]int64         // bytes in the largest replica, by partition name
	topics     map[metadata.UUID]string // names of the topics that have replicas, by ID
	metadata   []byte                   // all metadata logs and snapshots, concatenated
	strayCount int                      // number of stray replicas that contain records
}

// partitionDir matches a directory name such as "orders-0" and captures the topic.
var partitionDir = regexp.MustCompile(`^([a-z]+)-\d$`)

// topicOfDir returns the topic of a partition directory, or false for any other directory.
func topicOfDir(name string) (topic string, ok bool) {
	match := partitionDir.FindStringSubmatch(name)
	if match == nil {
		return "", false
	}
	return match[1], true
}

// scanContents scans all files below root. It skips the files that it cannot read, because a
// running broker renames and removes files.
func scanContents(fsys fs.FS, root string) *diskContents {
	contents := &diskContents{records: map[string]int64{}, topics: map[metadata.UUID]string{}}
	sizeByDir := map[string]int64{}
	_ = fs.WalkDir(fsys, root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil //nolint:nilerr // the next scan finds the file
		}
		dir := path.Dir(name)
		dirName := path.Base(dir)
		topic, isReplica := topicOfDir(dirName)

		switch {
		case dirName == metalog.PartitionDir && corpus.IsRecords(name):
			data, _ := fs.ReadFile(fsys, name)
			contents.metadata = append(contents.metadata, data...)
		case strings.HasSuffix(name, ".log"):
			size := sizeOf(entry)

			// Count a stray replica once, at its first segment that has records.
			isFirstWithRecords := sizeByDir[dir] == 0 && size > 0
			if strings.HasSuffix(dir, "-stray") && isFirstWithRecords {
				contents.strayCount++
			}
			sizeByDir[dir] += size
			if isReplica {
				contents.records[dirName] = max(contents.records[dirName], sizeByDir[dir])
			}
		case isReplica && path.Base(name) == "partition.metadata":
			data, _ := fs.ReadFile(fsys, name)
			if id, err := metalog.ParsePartitionMetadata(data); err == nil {
				contents.topics[id] = topic
			}
		}
		return nil
	})
	return contents
}

// sizeOf returns the size of a file, or 0 if it no longer exists.
func sizeOf(e fs.DirEntry) int64 {
	info, err := e.Info()
	if err != nil {
		return 0
	}
	return info.Size()
}
