//go:build conformance

package conformance

import (
	"context"
	"errors"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/diff"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/decisions"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// This file collects what the broker of a cell can see, saves that as a scenario, and compares it with
// what the broker of the cell's twin can see.

// recordedStarts is the directory of the scenarios, which TestRecordedStarts reads.
var recordedStarts = filepath.Join("..", "diagnose", "start", "testdata", "starts")

// silentNotes is an [ensure.Notes] that discards everything.
type silentNotes struct{}

func (silentNotes) Note(string, ...string)  {}
func (silentNotes) Warn(string)             {}
func (silentNotes) Advise(string)           {}
func (silentNotes) WarningCount() int       { return 0 }
func (silentNotes) Diagnose(finding.Report) {}

// collectFacts returns the facts that ensure has before it waits or writes, and its decision about them.
func (c *cellCluster) collectFacts(t *testing.T) ensure.Result {
	t.Helper()
	version, err := release.Parse(c.cell.version)
	if err != nil {
		t.Fatal(err)
	}
	broker, err := ensure.LoadNode(ensure.Input{
		File:     &source.ConfigFile{Name: c.broker.conf, Text: []byte(mustReadFile(t, c.broker.conf))},
		Detected: kafkaversion.Result{Release: version, From: kafkaversion.Flag},
		Version:  facts.Observe(version),
	}, silentNotes{})
	if err != nil {
		t.Fatal(err)
	}

	noVariables := func(string) (string, bool) { return "", false }
	opener, end := source.NewOpener(source.Env{Now: time.Now, LookupEnv: noVariables})
	defer end()

	// Each look at the clock is an hour later, so every wait is over after the first query.
	now := time.Now()
	env := ensure.Env{
		Now:              func() time.Time { now = now.Add(time.Hour); return now },
		After:            time.After,
		Rand:             rand.NewChaCha8([32]byte{}),
		Connector:        opener.Kafka,
		Notes:            silentNotes{},
		Interruptible:    context.WithCancel,
		OverlapDiskReads: func() func() { return func() {} },
	}
	result, err := ensure.Run(t.Context(), ensure.Request{
		Env: env, Node: broker, Format: format.Request{ClusterID: clusterID}, FirstVoter: -1, DryRun: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// encodeFacts returns facts in the form of a scenario, without the paths of this machine.
func (c *cellCluster) encodeFacts(t *testing.T, cluster *facts.Cluster) string {
	t.Helper()
	return strings.ReplaceAll(scenario.Record(t, cluster), c.dir, "/kafka")
}

// saveScenario writes the cell's facts and the decision that real Kafka has just judged.
func (c *cellCluster) saveScenario(t *testing.T, seen ensure.Result, outcome string) {
	t.Helper()
	archive := &txtar.Archive{
		Comment: []byte("Recorded by 'make starts' from Kafka " + c.cell.version + ": " + outcome + ".\n"),
		Files: []txtar.File{
			{Name: "facts.yaml", Data: []byte(c.encodeFacts(t, seen.Facts))},
			{Name: "decision", Data: []byte(decisions.Summarize(seen.Decision))},
		},
	}
	mustWriteFile(t, filepath.Join(recordedStarts, c.cell.String()+".txtar"), string(txtar.Format(archive)), 0o644)
}

// mustLookLikeTwin turns the cluster into the cell's twin, in which the broker's disk is just as Kafka has
// left it, and verifies that the broker has the same facts as in the cell.
func (c *cellCluster) mustLookLikeTwin(t *testing.T, seen *facts.Cluster) {
	t.Helper()
	c.abort(t, c.nodes...)
	switch c.cell.twin() {
	case twinNewCluster:
		for _, n := range c.nodes {
			wipeDisk(t, n.logDir)
		}
	case twinNoLaterRun:
		c.restoreDisks(t, earlierImage, c.nodes...)
		c.resumeCell(t)
	case twinNoLaterRecords:
		c.restoreDisks(t, beforeCommandImage, c.nodes...)
		cutReplica(t, c.peer, 2*recordsPerWrite)
		c.resumeCell(t)
	}

	// A broker that has just started may not answer at once.
	inCell := c.encodeFacts(t, withoutQuorumPosition(seen))
	err := retryFor(time.Minute, func() error {
		inTwin := c.encodeFacts(t, withoutQuorumPosition(c.collectFacts(t).Facts))
		if inCell != inTwin {
			return errors.New(string(diff.Diff("cell", []byte(inCell), "twin", []byte(inTwin))))
		}
		return nil
	})
	if err != nil {
		c.errorf(t, "the broker can tell the cell from its twin, in which %s:\n%v", c.cell.twin(), err)
	}
}

// resumeCell starts the nodes that run in the cell.
func (c *cellCluster) resumeCell(t *testing.T) {
	t.Helper()
	running := sliceutil.Filter(c.nodes, c.runsInCell)
	if len(running) == 0 {
		return
	}

	// Even without a quorum, those nodes have once had a leader.
	others := sliceutil.Reject(c.controllers, func(n *node) bool { return n == c.broker })
	c.launchUntil(t, loadedMetadata, others...)
	c.startAndAwait(t, running...)
	c.abort(t, c.unwantedNodes()...)
	c.awaitQuorumState(t)
}

// withoutQuorumPosition removes what depends only on the quorum's own elections, and on the time for which
// it has been idle.
func withoutQuorumPosition(cluster *facts.Cluster) *facts.Cluster {
	stripped := *cluster
	node := *cluster.Nodes[0]
	stripped.Nodes = []*facts.Node{&node}
	if !cluster.LiveMetadata.Known() {
		// A controller without a majority may name its last leader, which is any of the stopped voters.
		if stripped.LiveMetadata.Reason.Cause != facts.Unreachable {
			stripped.LiveMetadata.Reason = facts.Reason{}
		}
		node.LeaderComparison.Reason = facts.Reason{}
		return &stripped
	}

	live := *cluster.LiveMetadata.Value.Image
	live.Provenance = image.Provenance{}
	live.Leader = image.Leader{}
	live.Controllers = nil // a restarted controller registers again
	stripped.LiveMetadata = facts.Observe(&facts.Metadata{Image: &live})
	return &stripped
}
