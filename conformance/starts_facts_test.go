//go:build conformance

package conformance

import (
	"context"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/decisions"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// This file collects what the broker of a cell can see, and saves that as a scenario.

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

// saveScenario writes the cell's facts and the decision that real Kafka has just judged.
func (c *cellCluster) saveScenario(t *testing.T, seen ensure.Result, outcome string) {
	t.Helper()
	encoded := strings.ReplaceAll(scenario.Record(t, seen.Facts), c.dir, "/kafka") // without this machine's paths
	archive := &txtar.Archive{
		Comment: []byte("Recorded by 'make starts' from Kafka " + c.cell.version + ": " + outcome + ".\n"),
		Files: []txtar.File{
			{Name: "facts.yaml", Data: []byte(encoded)},
			{Name: "decision", Data: []byte(decisions.Summarize(seen.Decision))},
		},
	}
	mustWriteFile(t, filepath.Join(recordedStarts, c.cell.String()+".txtar"), string(txtar.Format(archive)), 0o644)
}
