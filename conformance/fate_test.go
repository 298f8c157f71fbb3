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

// keep lets a node keep its old records, and small index files.
const keep = "log.retention.ms=-1\nlog.index.size.max.bytes=65536\nbackground.threads=1\n"

// started is a node that was started, as its log shows it.
type started struct {
	*config.Node
	name, conf string
	// epoch is the last one that it heard of, and leads whether it is its leader; ready is set when it knows the leader and, as a broker, is unfenced.
	epoch        string
	leads, ready bool
}

// startTrials starts the nodes of all trials in one JVM and waits until it is clear what becomes of them.
func startTrials(t *testing.T, version string, trials []*trial) {
	t.Helper()
	h := newHost(t, theKafka(t, version))
	for _, c := range trials {
		for _, n := range c.nodes {
			h.ask(t, "start "+n.conf)
		}
	}
	for slices.ContainsFunc(trials, func(c *trial) bool { return c.Outcome == "" }) {
		time.Sleep(500 * time.Millisecond)
		if h.proc.hasExited() {
			t.Fatal("the JVM has ended")
		}
		for _, c := range trials {
			if c.Outcome == "" {
				c.watch(t)
			}
		}
	}
	h.proc.stop(0)
}

// watch notes the outcome when it is clear, in the words of testdata/starts/ORIGIN.md.
func (c *trial) watch(t *testing.T) {
	t.Helper()
	ended, ready := c.look(t)
	if now := time.Now(); c.since.IsZero() || ready != c.ready {
		c.since, c.ready = now, ready
	}
	if c.begun.IsZero() {
		c.begun = c.since
	}
	enough := 5 * time.Second // followers delete what a leader lacks
	if !ready && c.fine {
		enough = patience
	} else if !ready {
		enough = 30 * time.Second
	}
	switch {
	case len(ended) > 0:
		c.Outcome, c.Message = "refuses", strings.Join(ended, "; ")
	case ready && c.lost(t) != "":
		c.Outcome, c.Message = "loses", c.lost(t)
	case time.Since(c.begun) > 2*patience: // a node that is refused again and again comes and goes
		c.Outcome = "waits"
	case time.Since(c.since) < enough:
	case ready:
		c.Outcome = "starts"
	default:
		c.Outcome = "waits"
	}
}

var (
	transition = regexp.MustCompile(`Completed transition to (\w+?)(?:State)?\(.*?[( ]epoch=(\d+)`)
	ending     = regexp.MustCompile(`(?m)^MULTI (?:HALT|EXIT|.* failed to start).*$`)
	exception  = regexp.MustCompile(`(?m)^(?:Caused by: )?(?:[\w$]+\.)+([\w$]*(?:Exception|Error|Fault)\b.*)$`)
)

// look reads the logs of the nodes: which have ended, each with the last exception before, and whether all are ready.
func (c *trial) look(t *testing.T) (ended []string, ready bool) {
	t.Helper()
	leader := ""
	for _, n := range c.nodes {
		log, err := os.ReadFile(n.conf + ".log")
		if err != nil {
			t.Fatal(err)
		}
		role := ""
		if all := transition.FindAllSubmatch(log, -1); len(all) > 0 {
			role, n.epoch = string(all[len(all)-1][1]), string(all[len(all)-1][2])
		} else {
			c.since = time.Now() // it has not come far yet
		}
		n.leads = role == "Leader"
		n.ready = (n.leads || role == "Follower") && (!n.IsBroker() || bytes.Contains(log, []byte("from RECOVERY to RUNNING")))
		if at := ending.FindIndex(log); at != nil {
			why := log[at[0]:at[1]]
			if all := exception.FindAllSubmatch(log[:at[0]], -1); len(all) > 0 {
				why = all[len(all)-1][1]
			}
			ended = append(ended, fmt.Sprintf("%s: %s", n.name, why))
		}
		if n.leads {
			leader = n.epoch
		}
	}
	// A node that hears from nobody may still follow the leader that it remembers.
	return ended, leader != "" && !slices.ContainsFunc(c.nodes, func(n *started) bool { return !n.ready || n.epoch != leader })
}

// lost is what the start cost so far; "" for nothing. It sets Free when the cluster had lost something before.
func (c *trial) lost(t *testing.T) string {
	t.Helper()
	if now := contentsOf(os.DirFS(c.dir), "."); now.aside > c.before.aside {
		return fmt.Sprintf("%d replicas were put aside", now.aside-c.before.aside)
	}
	records := map[string]int64{}
	for _, n := range c.nodes {
		for _, dir := range n.LogDirs {
			for name, size := range contentsOf(os.DirFS(dir), ".").records {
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

// contents are what the disks of a cluster hold.
type contents struct {
	// records are the partitions, each with the bytes of records in its largest replica.
	records map[string]int64
	// topics are the topics with replicas, and metadata all that the metadata logs say.
	topics   map[metadata.UUID]string
	metadata []byte
	// aside are the replicas with records that were put aside.
	aside int
}

var partitionDir = regexp.MustCompile(`^([a-z]+)-\d$`)

func contentsOf(fsys fs.FS, dir string) *contents {
	c, sizes := &contents{records: map[string]int64{}, topics: map[metadata.UUID]string{}}, map[string]int64{}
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
				c.aside++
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

// sizeOf is the size of a file; 0 when it is gone.
func sizeOf(e fs.DirEntry) int64 {
	info, err := e.Info()
	if err != nil {
		return 0
	}
	return info.Size()
}
