//go:build conformance

package conformance

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/internal/testkit/starts"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var (
	firstSeed  = flag.Uint64("seed", 1, "the first of the random situations of TestStarts")
	situations = flag.Int("n", 0, "the number of situations of TestStarts; 0 means 15, or 300 with "+fullSuiteEnv)
)

// trialsPerHost is how many clusters start side by side in one JVM.
const trialsPerHost = 5

// TestStarts generates random situations, and compares preflight's prediction for each
// with what happens when Kafka starts.
func TestStarts(t *testing.T) {
	requireKafka(t)
	n := *situations
	if n == 0 {
		n = 15
		if isFullSuite() {
			n = 300
		}
	}

	bases, recorded := starts.Load(t, filepath.Join("..", "testdata", "starts"))
	for first := *firstSeed; first < *firstSeed+uint64(n); first += trialsPerHost {
		release := []string{"4.3.1", "3.9.2", "4.1.2", "4.4.0"}[first/trialsPerHost%4]
		t.Run(fmt.Sprintf("%s/%d", release, first), func(t *testing.T) {
			beginParallel(t)
			var trials []*trial
			for seed := range uint64(trialsPerHost) {
				trials = append(trials, newTrial(t, generateSituation(first+seed, release, recorded), bases))
			}
			startTrials(t, release, trials)
			for _, c := range trials {
				c.compare(t)
			}
		})
	}
}

// generateSituation returns the situation for a seed. It combines the changes of one or
// two recorded situations with the same kind of cluster, and moves their damage to random
// positions.
func generateSituation(seed uint64, release string, recorded []*starts.Situation) *starts.Situation {
	r := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // the seed decides
	s := &starts.Situation{ID: fmt.Sprint(seed), Release: release}
	remaining := 1 + r.IntN(2)

	for _, i := range r.Perm(len(recorded)) {
		source := recorded[i]
		if s.Base == "" && source.Release == release {
			s.Base = source.Base
		}
		kind, _, _ := strings.Cut(s.Base, "-")
		if remaining == 0 || s.Base == "" || !strings.HasPrefix(source.Base, kind+"-") {
			continue
		}

		remaining--
		s.Changes = append(s.Changes, source.Changes...)
		for _, n := range source.Nodes {
			if !slices.Contains(s.Nodes, n) {
				s.Nodes = append(s.Nodes, n)
			}
		}

		for _, op := range source.Ops {
			if at, ok := op[len(op)-1].(float64); ok && op[0] != "meta" {
				op = append(slices.Clone(op[:len(op)-1]), float64(r.IntN(2*int(at)+1)))
			}
			s.Ops = append(s.Ops, op)
		}
	}
	return s
}

// trial is a situation that was written to disk, with kraftctl's prediction and the
// observed outcome.
type trial struct {
	*starts.Situation
	dir   string
	nodes []*trialNode
	// predictsSuccess is set if kraftctl predicts that all nodes start without losing data.
	predictsSuccess bool
	prediction      struct {
		Findings []struct{ Rule, Severity, Message string }
	}
	// healthy is the data before the damage, and before is the data just before the start.
	healthy, before *diskContents
	// ready is set while all nodes are ready, since is the time of its last change, and
	// begun is the time of the first observation.
	ready        bool
	since, begun time.Time
}

// newTrial writes the files of a situation and records the prediction of preflight.
func newTrial(t *testing.T, s *starts.Situation, bases starts.Bases) *trial {
	t.Helper()
	c := &trial{Situation: s, dir: t.TempDir()}
	address := nextAddress()
	base := withAddress(bases[s.Base], address)
	files := s.Files(starts.Bases{s.Base: base})
	args := []string{"preflight", "--kafka-version", s.Release, "--output", "json"}
	for _, n := range s.Nodes {
		text := strings.NewReplacer("@DIR@", c.dir, "127.0.0.1",
			address).Replace(string(files[n+".properties"].Data)) + lightweightSettings + retentionSettings
		files[n+".properties"] = &fstest.MapFile{Data: []byte(text), Mode: 0o644}
		node := config.Check([]byte(text), config.Options{Release: release.Newest(), Disk: fsx.OS{}}).Node
		c.nodes = append(c.nodes, &trialNode{Node: node, name: n, conf: filepath.Join(c.dir, n+".properties")})
		args = append(args, "-c", c.nodes[len(c.nodes)-1].conf)
	}
	if err := os.CopyFS(c.dir, files); err != nil {
		t.Fatal(err)
	}
	c.healthy = scanContents(base, "now")
	c.before = scanContents(os.DirFS(c.dir), ".")

	got := runCommand(t, c.dir, kraftctl(t), args...)
	if err := json.Unmarshal([]byte(got.stdout), &c.prediction); err != nil || got.code > 1 {
		t.Fatalf("exit %d, %v: %s%s\n%s", got.code, err, got.stdout, got.stderr, c.Changes)
	}
	c.predictsSuccess = got.code == 0
	return c
}

// compare fails the test if the outcome contradicts the prediction.
func (c *trial) compare(t *testing.T) {
	var found strings.Builder
	dependsOnRace := false
	for _, f := range c.prediction.Findings {
		fmt.Fprintf(&found, "\n  %s %s: %s", f.Severity, f.Rule, f.Message)
		dependsOnRace = dependsOnRace || slices.Contains(raceRules, f.Rule) ||
			f.Rule == "never-joins" && strings.Contains(f.Message, "will not join the cluster if ")
	}
	t.Logf("seed %s: %v of %s: %s\n Kafka: %s: %s\n kraftctl: fine %t%s",
		c.ID, c.Nodes, c.Base, strings.Join(c.Changes, "; "), c.Outcome, c.Message, c.predictsSuccess, found.String())
	if c.predictsSuccess != (c.Outcome == "starts") && c.Free == "" && (c.predictsSuccess || !dependsOnRace) {
		t.Errorf("seed %s: kraftctl and Kafka do not agree", c.ID)
	}
}

// raceRules lists the rules that predict a race, such as which node is elected first. A
// start can succeed in spite of them.
var raceRules = []string{"last-replica", "leader-lacks-metadata", "quorum-state-contradicts"}

// addressCounter counts the addresses that nextAddress has returned.
var addressCounter atomic.Uint32

// nextAddress returns a loopback address for one cluster. It has the same length as
// 127.0.0.1, so that it can replace that address inside metadata records.
func nextAddress() string {
	at := addressCounter.Add(1)
	return fmt.Sprintf("127.%d.%d.%d", 1+os.Getpid()%9, at/10%10, at%10)
}

// withAddress returns a copy of base in whose metadata records address replaces 127.0.0.1.
func withAddress(base fstest.MapFS, address string) fstest.MapFS {
	base = maps.Clone(base)
	for name, file := range base {
		if !corpus.IsRecords(name) || !bytes.Contains(file.Data, []byte("127.0.0.1")) {
			continue
		}
		data := bytes.ReplaceAll(file.Data, []byte("127.0.0.1"), []byte(address))
		// Recompute the CRC of each batch, which is at byte 17.
		for rest := data; len(rest) > 0; {
			batch, err := record.ParseHeader(rest)
			if err != nil {
				break // the unwritten end of the file
			}
			binary.BigEndian.PutUint32(rest[17:], record.Checksum(rest[:batch.Size()]))
			rest = rest[batch.Size():]
		}
		base[name] = &fstest.MapFile{Data: data, Mode: file.Mode}
	}
	return base
}
