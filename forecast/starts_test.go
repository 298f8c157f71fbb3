package forecast_test

import (
	"bytes"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/testkit/starts"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// byChance are situations in which it is a matter of chance which controller or broker comes first. Kafka was lucky when they were recorded.
var byChance = map[string]string{
	"4.1.2-7c59f8e016": "two of three controllers lost their logs",
	"4.3.1-a525f14a4e": "the metadata is put back to a moment at which another broker was in sync, too",
	"4.3.1-ec70f30fca": "a controller with a new disk starts before the others have elected a leader",
}

// knownDifferences are situations in which the forecast disagrees with the recorded outcome.
var knownDifferences = map[string]string{
	"4.3.1-8b59cda89b": "5.log hides records, but the recorder measures only the size of the segments",
	"3.9.2-6ec8a70503": "5.log hides records, but the recorder measures only the size of the segments",
	"4.3.1-f1f4a2a3f8": "two controllers with the same ID start, but count as one voter",
	"3.9.2-ed34725951": "the directories that become stray are empty, and another broker has the records",
	"4.3.1-9ebd9f531e": "not predicted: a future replica in the same log directory as the current one",
}

// TestStarts compares the forecast with what Kafka did.
func TestStarts(t *testing.T) {
	bases, situations := starts.Load(t, "../testdata/starts")
	situations = append(situations, starts.LoadHandMade(t, "../testdata/starts")...)
	for _, s := range situations {
		t.Run(s.ID, func(t *testing.T) {
			t.Parallel()
			r := forecast.Run(facts(t, s, bases), forecast.Preflight)
			isScored := s.Free == "" && byChance[s.ID] == "" && knownDifferences[s.ID] == ""
			if fine := s.Outcome == "starts"; r.OK() != fine && isScored {
				t.Errorf("%s starts what %s wrote; %s\n Kafka: %s: %s\n forecast: %+v %+v", s.Release, s.Base, strings.Join(s.Changes, "; "), s.Outcome, s.Message, r.Nodes, r.Findings)
			}
		})
	}
}

// facts lays a situation out in memory.
func facts(t *testing.T, s *starts.Situation, bases starts.Bases) *collect.Cluster {
	r, err := release.Parse(s.Release)
	if err != nil {
		t.Fatal(err)
	}
	files := s.Files(bases)
	var configs []*collect.Config
	for _, n := range s.Nodes {
		text := bytes.ReplaceAll(files[n+".properties"].Data, []byte("@DIR@"), nil)
		configs = append(configs, collect.ParseConfig(text, config.Options{File: n + ".properties", Release: r, Disk: memory{files: files}}))
	}
	return collectFacts(r, configs...)
}

// collectFacts collects what preflight would, apart from the state of the network.
func collectFacts(version release.Release, configs ...*collect.Config) *collect.Cluster {
	request := collect.Request{
		Kinds:             forecast.Needs(forecast.Preflight) &^ collect.KindNetwork,
		Version:           collect.Observe(version),
		VerifyAllSegments: true,
	}
	for _, c := range configs {
		request.Nodes = append(request.Nodes, collect.NodeRequest{
			Config:       collect.Observe(c),
			UsesJAASFile: collect.Observe(false),
			ClassPath:    collect.Observe([]string{}), // the situations were recorded without plugins
		})
	}
	return collect.Collect(request)
}

// memory is a disk whose files are only read.
type memory struct {
	fsx.FS
	files fstest.MapFS
}

func inner(name string) string { return strings.TrimPrefix(path.Clean(name), "/") }

func (m memory) Writable(string) error                      { return nil }
func (m memory) Stat(name string) (fs.FileInfo, error)      { return m.files.Stat(inner(name)) }
func (m memory) ReadFile(name string) ([]byte, error)       { return m.files.ReadFile(inner(name)) }
func (m memory) ReadDir(name string) ([]fs.DirEntry, error) { return m.files.ReadDir(inner(name)) }
func (m memory) Open(name string) (io.ReadCloser, error)    { return m.files.Open(inner(name)) }

// TestTopicIDAgain: without its partition.metadata, a replica is put aside. What to write into the file is known.
func TestTopicIDAgain(t *testing.T) {
	bases, situations := starts.Load(t, "../testdata/starts")
	tried := 0
	for _, s := range situations {
		if len(s.Changes) != 1 || !strings.HasSuffix(s.Changes[0], "partition.metadata is missing") {
			continue
		}
		tried++
		r := forecast.Run(facts(t, s, bases), forecast.Preflight)
		if !slices.ContainsFunc(r.Findings, func(f finding.Finding) bool {
			return f.Rule == "replica-put-aside" && strings.Contains(f.Fix, `printf 'version: 0\ntopic_id: `) && strings.HasSuffix(f.Fix, "/partition.metadata")
		}) {
			t.Errorf("%s: no finding says how to write partition.metadata: %+v", s.ID, r.Findings)
		}
	}
	if tried == 0 {
		t.Error("there is no such situation")
	}
}
