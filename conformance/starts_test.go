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
	situations = flag.Int("n", 0, "the number of situations of TestStarts; 0 means 15, or 300 with "+everyDisaster)
)

// perHost is how many clusters start side by side in one JVM.
const perHost = 5

// TestStarts makes random situations, asks kraftctl what happens when the nodes start, and starts them.
func TestStarts(t *testing.T) {
	requireKafka(t)
	n := *situations
	if n == 0 {
		if n = 15; os.Getenv(everyDisaster) != "" {
			n = 300
		}
	}
	bases, recorded := starts.Load(t, filepath.Join("..", "testdata", "starts"))
	for first := *firstSeed; first < *firstSeed+uint64(n); first += perHost {
		release := []string{"4.3.1", "3.9.2", "4.1.2", "4.4.0"}[first/perHost%4]
		t.Run(fmt.Sprintf("%s/%d", release, first), func(t *testing.T) {
			begin(t)
			var trials []*trial
			for seed := range uint64(perHost) {
				trials = append(trials, layOut(t, draw(first+seed, release, recorded), bases))
			}
			startTrials(t, release, trials)
			for _, c := range trials {
				c.compare(t)
			}
		})
	}
}

// draw makes the situation that a seed stands for: what was done to one or two recorded clusters of a kind, with damage elsewhere.
func draw(seed uint64, release string, recorded []*starts.Situation) *starts.Situation {
	r := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // the seed decides
	s := &starts.Situation{ID: fmt.Sprint(seed), Release: release}
	more := 1 + r.IntN(2)
	for _, i := range r.Perm(len(recorded)) {
		one := recorded[i]
		if s.Base == "" && one.Release == release {
			s.Base = one.Base
		}
		if kind, _, _ := strings.Cut(s.Base, "-"); more == 0 || s.Base == "" || !strings.HasPrefix(one.Base, kind+"-") {
			continue
		}
		more--
		s.Changes = append(s.Changes, one.Changes...)
		for _, n := range one.Nodes {
			if !slices.Contains(s.Nodes, n) {
				s.Nodes = append(s.Nodes, n)
			}
		}
		for _, op := range one.Ops {
			if at, ok := op[len(op)-1].(float64); ok && op[0] != "meta" {
				op = append(slices.Clone(op[:len(op)-1]), float64(r.IntN(2*int(at)+1)))
			}
			s.Ops = append(s.Ops, op)
		}
	}
	return s
}

// trial is a situation on the disk of this machine, what kraftctl says of it, and what became of it.
type trial struct {
	*starts.Situation
	dir   string
	nodes []*started
	// fine is set when kraftctl says that all nodes start, and nothing is lost.
	fine bool
	said struct {
		Findings []struct{ Rule, Severity, Message string }
	}
	// healthy is what the cluster held before something was done to it, and before what it held when its nodes were started.
	healthy, before *contents
	// ready is set when all nodes are ready, since is how long this has been so, or not, and begun when somebody looked first.
	ready        bool
	since, begun time.Time
}

// layOut writes the files of a situation, and asks kraftctl.
func layOut(t *testing.T, s *starts.Situation, bases starts.Bases) *trial {
	t.Helper()
	c, address := &trial{Situation: s, dir: t.TempDir()}, nextAddress()
	base := moved(bases[s.Base], address)
	files, args := s.Files(starts.Bases{s.Base: base}), []string{"preflight", "--kafka-version", s.Release, "--output", "json"}
	for _, n := range s.Nodes {
		text := strings.NewReplacer("@DIR@", c.dir, "127.0.0.1", address).Replace(string(files[n+".properties"].Data)) + light + keep
		files[n+".properties"] = &fstest.MapFile{Data: []byte(text), Mode: 0o644}
		node := config.Check([]byte(text), config.Options{Release: release.Newest(), Disk: fsx.OS{}}).Node
		c.nodes = append(c.nodes, &started{Node: node, name: n, conf: filepath.Join(c.dir, n+".properties")})
		args = append(args, "-c", c.nodes[len(c.nodes)-1].conf)
	}
	if err := os.CopyFS(c.dir, files); err != nil {
		t.Fatal(err)
	}
	c.healthy, c.before = contentsOf(base, "now"), contentsOf(os.DirFS(c.dir), ".")
	got := runCommand(t, c.dir, kraftctl(t), args...)
	if err := json.Unmarshal([]byte(got.stdout), &c.said); err != nil || got.code > 1 {
		t.Fatalf("exit %d, %v: %s%s\n%s", got.code, err, got.stdout, got.stderr, c.Changes)
	}
	c.fine = got.code == 0
	return c
}

// compare fails when the nodes did not do what kraftctl said.
func (c *trial) compare(t *testing.T) {
	var found strings.Builder
	chance := false
	for _, f := range c.said.Findings {
		fmt.Fprintf(&found, "\n  %s %s: %s", f.Severity, f.Rule, f.Message)
		chance = chance || slices.Contains(byChance, f.Rule) || f.Rule == "never-joins" && strings.Contains(f.Message, "will not join the cluster if ")
	}
	t.Logf("seed %s: %v of %s: %s\n Kafka: %s: %s\n kraftctl: fine %t%s", c.ID, c.Nodes, c.Base, strings.Join(c.Changes, "; "), c.Outcome, c.Message, c.fine, found.String())
	if c.fine != (c.Outcome == "starts") && c.Free == "" && (c.fine || !chance) {
		t.Errorf("seed %s: kraftctl and Kafka do not agree", c.ID)
	}
}

// byChance are the findings about a race, such as who leads first, which Kafka can win.
var byChance = []string{"last-replica", "leader-lacks-metadata", "quorum-state-contradicts"}

var addresses atomic.Uint32

// nextAddress is an address of this machine for the nodes of one cluster, as long as 127.0.0.1.
func nextAddress() string {
	at := addresses.Add(1)
	return fmt.Sprintf("127.%d.%d.%d", 1+os.Getpid()%9, at/10%10, at%10)
}

// moved is a healthy cluster with another address in its metadata.
func moved(base fstest.MapFS, address string) fstest.MapFS {
	base = maps.Clone(base)
	for name, file := range base {
		if !corpus.IsRecords(name) || !bytes.Contains(file.Data, []byte("127.0.0.1")) {
			continue
		}
		data := bytes.ReplaceAll(file.Data, []byte("127.0.0.1"), []byte(address))
		for rest := data; len(rest) > 0; {
			batch, err := record.ParseHeader(rest)
			if err != nil {
				break // what is not written yet
			}
			binary.BigEndian.PutUint32(rest[17:], record.Checksum(rest[:batch.Size()]))
			rest = rest[batch.Size():]
		}
		base[name] = &fstest.MapFile{Data: data, Mode: file.Mode}
	}
	return base
}
