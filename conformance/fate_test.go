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

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file starts the clusters of TestStarts and classifies the outcome of each start.

// retentionSettings holds settings that disable retention, so that old records survive,
// and keep index files small.
const retentionSettings = "log.retention.ms=-1\nlog.index.size.max.bytes=65536\nbackground.threads=1\n"

// trialNode is a node of a trial, with the state that its log shows.
type trialNode struct {
	*config.Node
	name, conf string
	epoch      string // most recent leader epoch in the log
	leads      bool   // the node is the leader of epoch
	ready      bool   // the node knows the leader and, if it is a broker, is unfenced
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

	for slices.ContainsFunc(trials, func(c *trial) bool { return c.Outcome == "" }) {
		time.Sleep(500 * time.Millisecond)
		if h.proc.hasExited() {
			t.Fatal("the JVM has ended")
		}
		for _, c := range trials {
			if c.Outcome == "" {
				c.updateOutcome(t)
			}
		}
	}
	h.proc.stop(0)
}

// updateOutcome sets c.Outcome once it is certain. testdata/starts/ORIGIN.md defines the
// outcomes.
func (c *trial) updateOutcome(t *testing.T) {
	t.Helper()
	ended, ready := c.readLogs(t)
	if c.since.IsZero() || ready != c.ready {
		c.since = time.Now()
		c.ready = ready
	}
	if c.begun.IsZero() {
		c.begun = c.since
	}

	settleTime := 5 * time.Second // time for followers to truncate to the leader
	if !ready && c.predictsSuccess {
		settleTime = waitTimeout
	} else if !ready {
		settleTime = 30 * time.Second
	}

	switch {
	case len(ended) > 0:
		c.Outcome = "refuses"
		c.Message = strings.Join(ended, "; ")
	case ready && c.describeLoss(t) != "":
		c.Outcome = "loses"
		c.Message = c.describeLoss(t)
	case time.Since(c.begun) > 2*waitTimeout: // a repeatedly rejected node never settles
		c.Outcome = "waits"
	case time.Since(c.since) < settleTime:
		// Too early to tell.
	case ready:
		c.Outcome = "starts"
	default:
		c.Outcome = "waits"
	}
}

// Patterns in the log of a node: a change of its Raft role, the report of
// testdata/Multi.java that it has exited, and a Java exception.
var (
	transitionPattern = regexp.MustCompile(`Completed transition to (\w+?)(?:State)?\(.*?[( ]epoch=(\d+)`)
	exitPattern       = regexp.MustCompile(`(?m)^MULTI (?:HALT|EXIT|.* failed to start).*$`)
	exceptionPattern  = regexp.MustCompile(
		`(?m)^(?:Caused by: )?(?:[\w$]+\.)+([\w$]*(?:Exception|Error|Fault)\b.*)$`)
)

// readLogs reads the nodes' logs. It returns the nodes that have exited, each with its last
// exception, and whether all nodes are ready.
func (c *trial) readLogs(t *testing.T) (ended []string, ready bool) {
	t.Helper()
	leader := ""
	for _, n := range c.nodes {
		log, err := os.ReadFile(n.conf + ".log")
		if err != nil {
			t.Fatal(err)
		}
		role := ""
		if all := transitionPattern.FindAllSubmatch(log, -1); len(all) > 0 {
			role = string(all[len(all)-1][1])
			n.epoch = string(all[len(all)-1][2])
		} else {
			c.since = time.Now() // the node is still starting
		}

		n.leads = role == "Leader"
		n.ready = (n.leads || role == "Follower") &&
			(!n.IsBroker() || bytes.Contains(log, []byte("from RECOVERY to RUNNING")))

		if at := exitPattern.FindIndex(log); at != nil {
			why := log[at[0]:at[1]]
			if all := exceptionPattern.FindAllSubmatch(log[:at[0]], -1); len(all) > 0 {
				why = all[len(all)-1][1]
			}
			ended = append(ended, fmt.Sprintf("%s: %s", n.name, why))
		}
		if n.leads {
			leader = n.epoch
		}
	}
	// An isolated node may still follow the leader of an old epoch, so the epochs must match.
	return ended, leader != "" && !slices.ContainsFunc(c.nodes, func(n *trialNode) bool {
		return !n.ready || n.epoch != leader
	})
}

// describeLoss describes the data that the start has lost so far, or returns "" if there
// is none. It sets c.Free if the cluster had already lost records before the start.
func (c *trial) describeLoss(t *testing.T) string {
	t.Helper()
	if now := scanContents(os.DirFS(c.dir), "."); now.strayCount > c.before.strayCount {
		return fmt.Sprintf("%d replicas were put aside", now.strayCount-c.before.strayCount)
	}

	records := map[string]int64{}
	for _, n := range c.nodes {
		for _, dir := range n.LogDirs {
			for name, size := range scanContents(os.DirFS(dir), ".").records {
				records[name] = max(records[name], size)
			}
		}

		if !n.leads {
			continue
		}
		log, err := metalog.OpenLog(os.DirFS(n.MetadataLogDir), metalog.PartitionDir, n.MetadataLogDir)
		if err != nil {
			t.Fatal(err)
		}
		state, err := image.Load(log, image.End, func(*metalog.Damage) {})
		if err != nil {
			t.Fatal(err)
		}

		for id, name := range c.healthy.topics {
			if state.Topics.ByID(id) == nil && bytes.Contains(c.before.metadata, id[:]) {
				return fmt.Sprintf("topic %s is forgotten", name)
			}
		}
	}

	for name, size := range c.healthy.records {
		switch {
		case records[name] < c.before.records[name]:
			return fmt.Sprintf("%s has %d bytes of %d", name, records[name], c.before.records[name])
		case records[name] < size:
			c.Free = "no disk had all records of " + name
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

// partitionDir matches the directory name of a partition and captures the topic.
var partitionDir = regexp.MustCompile(`^([a-z]+)-\d$`)

// scanContents scans all files below dir.
func scanContents(fsys fs.FS, dir string) *diskContents {
	c := &diskContents{records: map[string]int64{}, topics: map[metadata.UUID]string{}}
	sizes := map[string]int64{}
	_ = fs.WalkDir(fsys, dir, func(name string, e fs.DirEntry, err error) error {
		if err != nil { // a running broker renames and removes files
			return nil //nolint:nilerr // the next look finds them
		}
		in := path.Dir(name)
		partition := partitionDir.FindStringSubmatch(path.Base(in))

		switch {
		case path.Base(in) == metalog.PartitionDir && corpus.IsRecords(name):
			data, _ := fs.ReadFile(fsys, name)
			c.metadata = append(c.metadata, data...)
		case strings.HasSuffix(name, ".log"):
			if strings.HasSuffix(in, "-stray") && sizes[in] == 0 && sizeOf(e) > 0 {
				c.strayCount++
			}
			sizes[in] += sizeOf(e)
			if partition != nil {
				c.records[partition[0]] = max(c.records[partition[0]], sizes[in])
			}
		case partition == nil:
		case path.Base(name) == "partition.metadata":
			data, _ := fs.ReadFile(fsys, name)
			if id, err := metalog.ParsePartitionMetadata(data); err == nil {
				c.topics[id] = partition[1]
			}
		}
		return nil
	})
	return c
}

// sizeOf returns the size of a file, or 0 if it no longer exists.
func sizeOf(e fs.DirEntry) int64 {
	info, err := e.Info()
	if err != nil {
		return 0
	}
	return info.Size()
}
