package start_test

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/starts"
)

// timingDependent lists the recorded situations whose outcome depends on which node starts
// first. The recording shows the harmless order, but the forecast has to assume the other.
var timingDependent = map[string]string{
	"4.1.2-7c59f8e016": "two of three controllers lost their logs",
	"4.3.1-a525f14a4e": "the metadata is rolled back to a time at which another broker was also in sync",
	"4.3.1-ec70f30fca": "a controller with a new disk starts before the others have elected a leader",
}

// knownDifferences are situations in which the forecast disagrees with the recorded outcome.
var knownDifferences = map[string]string{
	"4.3.1-8b59cda89b": "5.log hides records, but the recorder measures only the size of the segments",
	"3.9.2-6ec8a70503": "5.log hides records, but the recorder measures only the size of the segments",
	"4.3.1-f1f4a2a3f8": "two controllers with the same ID start, but count as one voter",
	"3.9.2-ed34725951": "the directories that become stray are empty, and another broker has the records",
	"4.3.1-9ebd9f531e": "not predicted: a future replica in the same log directory as the current one",
	"4.3.1-fc6bdc8e32": lostEndOfSingleNode,
	"3.9.2-07cec8ce8b": lostEndOfSingleNode,
	"4.1.2-ca572d7cca": lostEndOfSingleNode,
}

const lostEndOfSingleNode = "the only node starts without its last metadata records, which the recorder does not count"

// TestStarts compares the forecast with the recorded outcomes of starting real Kafka nodes
// on modified disks and configurations.
func TestStarts(t *testing.T) {
	bases, situations := starts.Load(t, "../../testdata/starts")
	situations = append(situations, starts.LoadHandMade(t, "../../testdata/starts")...)

	for _, s := range situations {
		t.Run(s.ID, func(t *testing.T) {
			t.Parallel()

			// Some situations have no single right answer, or are known to differ. The
			// forecast still runs for them, because it must not panic.
			report := check.Run(situationFacts(t, s, bases), start.ClusterChecks())
			allowsEitherResult := s.Free != "" || timingDependent[s.ID] != ""
			if allowsEitherResult || knownDifferences[s.ID] != "" {
				return
			}

			wantOK := s.Outcome == "starts"
			if report.OK() != wantOK {
				t.Errorf("Kafka %s on %s with changes %q: OK() = %t, want %t\n Kafka: %s: %s\n forecast: %+v %+v",
					s.Release, s.Base, s.Changes, report.OK(), wantOK,
					s.Outcome, s.Message, report.Nodes, report.Findings)
			}
		})
	}
}

// TestFixRecreatesPartitionMetadata checks the fix for a replica that would be marked as
// stray because its partition.metadata is missing: a command that recreates the file.
func TestFixRecreatesPartitionMetadata(t *testing.T) {
	bases, situations := starts.Load(t, "../../testdata/starts")
	situations = sliceutil.Filter(situations, func(s *starts.Situation) bool {
		return len(s.Changes) == 1 && strings.HasSuffix(s.Changes[0], "partition.metadata is missing")
	})
	if len(situations) == 0 {
		t.Fatal("no recorded situation has a missing partition.metadata")
	}

	recreatesFile := func(f finding.Finding) bool {
		return f.Rule == "stray-replica" &&
			strings.Contains(f.Fix.Text, `printf 'version: 0\ntopic_id: `) &&
			strings.HasSuffix(f.Fix.Text, "/partition.metadata")
	}
	for _, s := range situations {
		t.Run(s.ID, func(t *testing.T) {
			report := check.Run(situationFacts(t, s, bases), start.ClusterChecks())
			if !slices.ContainsFunc(report.Findings, recreatesFile) {
				t.Errorf("findings = %+v, want one whose fix writes partition.metadata", report.Findings)
			}
		})
	}
}

// situationFacts writes the files of a situation to memory and collects their facts.
func situationFacts(t *testing.T, s *starts.Situation, bases starts.Bases) *facts.Cluster {
	t.Helper()

	version, err := release.Parse(s.Release)
	if err != nil {
		t.Fatal(err)
	}

	files := s.Files(bases)
	var configs []*facts.Config
	for _, node := range s.Nodes {
		// The situation's directory is the root of the in-memory disk.
		name := node + ".properties"
		text := bytes.ReplaceAll(files[name].Data, []byte("@DIR@"), nil)
		options := config.Options{File: name, Release: version, Disk: memoryDisk{files: files}}
		configs = append(configs, facts.ParseConfig(text, options))
	}
	return collectFacts(version, configs...)
}

// collectFacts collects what preflight would, apart from the state of the network.
func collectFacts(version release.Release, configs ...*facts.Config) *facts.Cluster {
	needs := collect.Needs{
		Kinds:             start.ClusterChecks().Needs() &^ facts.KindNetwork,
		Version:           facts.Observe(version),
		UsesJAASFile:      facts.Observe(false),
		VerifyAllSegments: true,

		// The situations were recorded without plugins.
		ClassPath: func(string, release.Release) facts.Fact[[]string] { return facts.Observe([]string{}) },
	}
	set := &source.Set{}
	for _, c := range configs {
		set.Nodes = append(set.Nodes, c.AsSet().Nodes...)
	}
	return collect.Collect(context.Background(), set, needs).Clusters[0]
}

// memoryDisk is an in-memory disk. It implements only the methods of fsx.FS that read.
type memoryDisk struct {
	fsx.FS
	files fstest.MapFS
}

// toKey converts an absolute path to a key of fstest.MapFS.
func toKey(name string) string { return strings.TrimPrefix(path.Clean(name), "/") }

func (m memoryDisk) Writable(string) error { return nil }

func (m memoryDisk) Stat(name string) (fs.FileInfo, error) { return m.files.Stat(toKey(name)) }

func (m memoryDisk) ReadFile(name string) ([]byte, error) { return m.files.ReadFile(toKey(name)) }

func (m memoryDisk) ReadDir(name string) ([]fs.DirEntry, error) { return m.files.ReadDir(toKey(name)) }

func (m memoryDisk) Open(name string) (io.ReadCloser, error) { return m.files.Open(toKey(name)) }
