// Package starts provides recorded experiments in which Kafka nodes were started on
// modified files.
//
// Each [Situation] begins with a healthy cluster, its base. A list of operations then
// imitates an operator's mistake, a hardware fault or a power failure. The situation also
// records what a released Kafka version did when it was started on the result.
// testdata/starts/ORIGIN.md describes the data.
package starts

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// Situation is one experiment.
type Situation struct {
	ID string
	// Release is the Kafka version that was started.
	Release string
	// Base is the key of the healthy cluster in [Bases].
	Base string
	// Nodes are the names of the nodes.
	Nodes []string

	// Changes describe in words what happened to the cluster.
	Changes []string
	// Ops are the effects of those changes on the files.
	Ops []Op

	// Outcome classifies what Kafka did: "starts", "refuses", "waits", "loses" or "varies".
	Outcome string
	// Message is what Kafka logged, or a description of what was lost.
	Message string
	// Free is set if Kafka started but a warning about the files would be justified, and
	// then gives the reason. Tests accept either prediction for such a situation.
	Free string
}

// Bases holds the files of each healthy cluster. The keys have the form TOPOLOGY-RELEASE.
type Bases map[string]fstest.MapFS

// Load reads the healthy clusters and the generated situations. dir is the path of
// testdata/starts.
func Load(tb testing.TB, dir string) (Bases, []*Situation) {
	tb.Helper()
	bases := Bases{}
	for path, file := range corpus.Load(tb, dir, "bases") {
		// Each top-level directory of the archive is one base.
		base, name, _ := strings.Cut(path, "/")
		if bases[base] == nil {
			bases[base] = fstest.MapFS{}
		}
		bases[base][name] = file
	}
	return bases, readSituations(tb, filepath.Join(dir, "cases.jsonl.gz"))
}

// LoadHandMade reads the situations that were chosen by hand. They use the bases of [Load].
func LoadHandMade(tb testing.TB, dir string) []*Situation {
	tb.Helper()
	return readSituations(tb, filepath.Join(dir, "handmade.jsonl.gz"))
}

// readSituations reads a gzip-compressed file with one JSON object per line.
func readSituations(tb testing.TB, path string) []*Situation {
	tb.Helper()
	file, err := os.Open(path)
	if err != nil {
		tb.Fatal(err)
	}
	defer file.Close()

	decompressed, err := gzip.NewReader(file)
	if err != nil {
		tb.Fatalf("%s: %v", path, err)
	}

	var situations []*Situation
	decoder := json.NewDecoder(decompressed)
	for {
		situation := &Situation{}
		err := decoder.Decode(situation)
		if errors.Is(err, io.EOF) {
			return situations
		}
		if err != nil {
			tb.Fatalf("%s: %v", path, err)
		}
		situations = append(situations, situation)
	}
}

// Files returns the files on which the nodes were started: the configuration of each node
// as NODE.properties, and its log directories as NODE/DIRECTORY.
func (s *Situation) Files(bases Bases) fstest.MapFS {
	base := bases[s.Base]

	// A base has the configurations at its root, and the latest state of the disks in now/.
	files := fstest.MapFS{}
	for path, file := range base {
		isConfig := strings.HasSuffix(path, ".properties") && !strings.Contains(path, "/")
		if name, ok := strings.CutPrefix(path, "now/"); ok {
			files[name] = file
		} else if isConfig {
			files[path] = file
		}
	}

	for _, op := range s.Ops {
		op.apply(files, base)
	}
	return files
}
