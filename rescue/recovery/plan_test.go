package recovery

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/bundle"
)

// corpusLogs are the copies that real nodes of a scenario left.
func corpusLogs(t *testing.T, scenario, below string, nodes ...string) []*metalog.Log {
	t.Helper()
	files := corpus.Load(t, "../../testdata/corpus", scenario)
	var logs []*metalog.Log
	for _, name := range nodes {
		dir := path.Join(scenario, below, name, metalog.PartitionDir)
		log, err := metalog.OpenLog(files, dir, path.Join(name, metalog.PartitionDir))
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, log)
	}
	return logs
}

func load(t *testing.T, log *metalog.Log) *image.Image {
	t.Helper()
	img, err := image.Load(log, image.End, func(d *metalog.Damage) { t.Error(d) })
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// TestSeedOfRealClusters recovers what real clusters of three controllers left, from one, and holds the seed against the copy.
func TestSeedOfRealClusters(t *testing.T) {
	for _, one := range []struct {
		scenario, below string
		mode            Mode
		only            []string // the paths that may differ, in addition to producer IDs and epochs
	}{
		{"quorum-3c2b", "3.9.2", Static, []string{"/quorum"}},
		{"quorum-3c2b", "4.3.1", Static, []string{"/quorum"}},
		{"dynamic-initial-controllers", "4.1.2", Standalone, []string{"/quorum", "/voters/1", "/voters/3"}},
		{"dynamic-standalone", "4.3.1", Standalone, []string{"/quorum", "/voters/1", "/voters/3"}},
	} {
		t.Run(one.scenario+" "+one.below, func(t *testing.T) {
			logs := corpusLogs(t, one.scenario, one.below, "controller2")
			sources := copiesOfLogs(t, logs...)
			var dead []int32
			for _, id := range sources[0].Voters {
				if id != 2 {
					dead = append(dead, id)
				}
			}
			p, err := NewPlan(sources, Options{Dead: dead, Standalone: true, Node: -1})
			if err != nil {
				t.Fatal(err)
			}
			if p.Mode != one.mode || p.Loss.Safe || p.Seed.NodeID != 2 {
				t.Errorf("mode %s, safe %v, node %d", p.Mode, p.Loss.Safe, p.Seed.NodeID)
			}
			seed := madeLog(t, p)
			if report := verify.Log(seed); !report.Valid {
				t.Errorf("the seed does not verify: %+v", report)
			}
			for _, c := range image.Diff(load(t, logs[0]), load(t, seed)) {
				if !slices.Contains(one.only, c.Path) && !isAdvance(c) {
					t.Errorf("the seed's state differs at %s", c.Path)
				}
			}
			all, err := copies.Read([]*metalog.Log{seed})
			if err != nil {
				t.Fatal(err)
			}
			if c := all[0]; c.End != p.Seed.EndOffset || c.DirectoryID != p.Seed.DirectoryID || c.Quorum == nil || c.Quorum.LeaderEpoch != p.Seed.Epoch {
				t.Errorf("the seed is %+v, planned was %+v", c, p.Seed)
			}
			if p.Mode == Standalone && !slices.Equal(all[0].Voters, []int32{2}) {
				t.Errorf("the voters are %v", all[0].Voters)
			}
		})
	}
}

func quorumOfThree() []*node {
	a := newNode(1).elect(1, 1, 1, 2, 3).noop(1, 3)
	b := a.clone(2)
	c := a.noop(1, 1).clone(3)
	for _, n := range []*node{a, b, c} {
		n.heard(1, 1, -1, 1, 2, 3)
	}
	return []*node{a, b, c}
}

// dynamicOfThree is a quorum whose voters are in the log; node 2 lacks the last record.
func dynamicOfThree() []*node {
	a := newNode(1).elect(1, 1, 1, 2, 3).votes(1, 1, 2, 3).noop(1, 3)
	b := a.clone(2)
	c := a.noop(1, 1).clone(3)
	return []*node{a, b, c}
}

func TestRefusals(t *testing.T) {
	three, dynamic := quorumOfThree(), dynamicOfThree()
	for _, one := range []struct {
		name  string
		nodes []*node
		opts  Options
		want  string
	}{
		{"nobody is dead", three, Options{Node: -1}, "nothing to recover"},
		{"a majority lives", three, Options{Dead: []int32{2}, Node: -1}, "2 of 3 voters (nodes 1 and 3) survived"},
		{"a majority lives, forced", dynamic, Options{Dead: []int32{2}, Standalone: true, Node: -1}, "2 of 3 voters (nodes 1 and 3) survived"},
		{"not forced", dynamic[:1], Options{Dead: []int32{2, 3}, Node: -1}, "has lost its majority with nodes 2 and 3 dead, so recovery requires --force-standalone"},
		{"a surviving voter's copy is missing", dynamic[:2], Options{Endpoints: []Endpoint{{1, "C", "h", 1}}, Node: -1}, "missing the metadata log of surviving voter 3"},
		{"an address for a stranger", dynamic, Options{Endpoints: []Endpoint{{7, "C", "h", 1}}, Node: -1}, "not a voter"},
		{"an address for another than the only voter", dynamic[:1], Options{Endpoints: []Endpoint{{2, "C", "h", 1}}, Dead: []int32{2, 3}, Standalone: true, Node: -1}, "node 1 will be the only voter"},
		{"an address twice", three[:1], Options{Endpoints: []Endpoint{{1, "C", "h", 1}, {1, "C", "i", 1}}, Dead: []int32{2, 3}, Node: -1}, "sets a second address"},
		{"new addresses with an older log", append([]*node{dynamic[0].clone(1).noop(1, 1)}, dynamic[1:]...), Options{Endpoints: []Endpoint{{1, "C", "h", 1}}, Node: -1, From: "2"}, "all voters would replicate"},
		{"no voter is left", three[:1], Options{Dead: []int32{1, 2, 3}, Node: -1}, "no voter survived"},
		{"no such copy", three[:1], Options{Dead: []int32{2, 3}, Node: -1, From: "9"}, `invalid value "9" for --copy`},
		{"a bundle", []*node{newNode(1).elect(1, 1, 1, 2, 3).add(1, &metadata.ConfigRecord{ResourceType: 4, ResourceName: "", Name: "ssl.keystore.password", Value: metadata.NullString{String: bundle.Marker, Valid: true}})}, Options{Dead: []int32{2, 3}, Node: -1}, "secrets were removed (configuration ssl.keystore.password)"},
		{"nothing in it", []*node{newNode(1).heard(0, -1, -1, 1, 2, 3)}, Options{Dead: []int32{2, 3}, Node: -1}, "none of the given paths contains a usable metadata log"},
	} {
		t.Run(one.name, func(t *testing.T) {
			_, err := NewPlan(copiesOf(t, one.nodes...), one.opts)
			if err == nil || !strings.Contains(err.Error(), one.want) {
				t.Errorf("error %v, want %q", err, one.want)
			}
			var refusal *fault.Error
			if errors.As(err, &refusal) && refusal.Hint == "" {
				t.Error("there is no hint")
			}
		})
	}
}

func TestForeignCopiesAreRefused(t *testing.T) {
	a, b := newNode(1).elect(1, 1, 1, 2, 3), newNode(4).elect(1, 1, 1, 2, 3)
	b.files["meta.properties"] = &fstest.MapFile{Data: []byte("version=1\ncluster.id=other\nnode.id=4\n")}
	if _, err := NewPlan(copiesOf(t, a, b), Options{Dead: []int32{2, 3}, Node: -1}); !errors.Is(err, copies.ErrForeign) {
		t.Errorf("error %v", err)
	}
}

func TestEndpointsKeepTheVoters(t *testing.T) {
	nodes := dynamicOfThree()
	p := planned(t, Options{Node: -1, Endpoints: []Endpoint{{2, "CONTROLLER", "new", 1}, {2, "SECURE", "new", 2}}}, nodes...)
	if p.Mode != Endpoints || !p.Loss.Safe || p.Seed.NodeID != 1 || p.Chosen.Name != "node1" {
		t.Errorf("mode %s, safe %v, node %d from %s", p.Mode, p.Loss.Safe, p.Seed.NodeID, p.Chosen.Name)
	}
	voters := load(t, madeLog(t, p)).Voters
	for id, want := range map[int32]string{1: "[CONTROLLER://c1:9093]", 2: "[CONTROLLER://new:1 SECURE://new:2]", 3: "[CONTROLLER://c3:9093]"} {
		if v := voters[id]; v == nil || v.Directory != directoryOf(id) {
			t.Errorf("voter %d is %+v", id, v)
		} else if got := "[" + strings.Join(text.Strings(v.Endpoints), " ") + "]"; got != want {
			t.Errorf("voter %d listens at %s, want %s", id, got, want)
		}
	}
}

// TestUncommittedVoterSetDoesNotDecide has a voter set at the end of the log that may not have been committed: then the one before
// counts as well.
func TestUncommittedVoterSetDoesNotDecide(t *testing.T) {
	a := newNode(1).elect(1, 1, 1, 2, 3).votes(1, 1, 2, 3).noop(1, 3).votes(1, 1, 2)
	opts := Options{Dead: []int32{2}, Standalone: true, Node: -1}
	if p := planned(t, opts, a); p.Loss.Safe || !slices.Equal(p.Quorum.Voters, []int32{1, 2}) {
		t.Errorf("voters %v, safe %v: 2 and 3 may have gone on without 1", p.Quorum.Voters, p.Loss.Safe)
	}
	if p := planned(t, opts, a, a.clone(2)); !p.Loss.Safe {
		t.Errorf("of 1, 2 and 3 only 3 is missing, and it is said: %q", p.Loss.Words)
	}
	a = newNode(1).elect(1, 1, 1, 2, 3, 4).votes(1, 1, 2, 3, 4).noop(1, 3)
	b := a.clone(2)
	a.votes(1, 1, 2, 3)
	p := planned(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, a, b)
	if words := strings.Join(p.Loss.Words, "\n"); p.Loss.Safe || !strings.Contains(words, "the previous voters [1,2,3,4] also count") {
		t.Errorf("3 and 4 may have removed 1, and it is said: %s", words)
	}
}

// TestAllControllersGone makes a controller of what a broker has.
func TestAllControllersGone(t *testing.T) {
	broker := dynamicOfThree()[0].clone(9)
	opts := Options{Dead: []int32{1, 2, 3}, Standalone: true, Node: 1}
	p := planned(t, opts, broker)
	if !p.Seed.NewDirectoryID || p.Seed.DirectoryID == directoryOf(1).String() || p.Chosen.Name != "node9" {
		t.Errorf("seed %+v from %s", p.Seed, p.Chosen.Name)
	}
	if again := planned(t, opts, broker); again.Hash != p.Hash {
		t.Error("the same plan has another hash: the new directory ID differs")
	}
	c, err := copies.Read([]*metalog.Log{madeLog(t, p)})
	if err != nil || c[0].NodeID != 1 || c[0].ClusterID != labCluster {
		t.Errorf("the seed belongs to %+v, %v", c[0], err)
	}
}

func TestFromOverrides(t *testing.T) {
	nodes := quorumOfThree()
	nodes[2].noop(1, 2) // what 3 has more was given to nobody else
	p := planned(t, Options{Dead: []int32{2, 3}, Node: -1, From: "2"}, nodes...)
	if !p.Chosen.Overridden || p.Chosen.Name != "node2" || p.Loss.Safe || p.Loss.From != 4 || p.Loss.Until != 7 {
		t.Errorf("chosen %+v, loss %+v", p.Chosen, p.Loss)
	}
	if p.Seed.NodeID != 1 {
		t.Errorf("the seed is for node %d", p.Seed.NodeID)
	}
}

// TestDamageBehindASnapshot takes the snapshot and the log after the damage, as long as they join.
func TestDamageBehindASnapshot(t *testing.T) {
	a := newNode(1).elect(1, 1, 1, 2, 3).noop(1, 1)
	before := len(a.log)
	a.noop(1, 13).snapshot(6, 1)
	whole := len(a.log)
	a.flip(before + 65) // within the batch at offset 2
	p := planned(t, Options{Dead: []int32{2, 3}, Node: -1}, a)
	if p.Seed.StartOffset != 3 || p.Seed.EndOffset != 16 {
		t.Errorf("seed %+v", p.Seed)
	}
	seed := madeLog(t, p)
	if len(seed.Segments) != 1 || seed.Segments[0].Offset != 3 || len(seed.Snapshots) != 1 || seed.Snapshots[0].Offset != 6 {
		t.Errorf("segments %v, snapshots %v", seed.Segments, seed.Snapshots)
	}
	if p.Copies[0].Cut == 0 || p.Copies[0].Cut >= int64(whole) {
		t.Errorf("%d bytes are cut", p.Copies[0].Cut)
	}
}

func TestOpenTransactionIsReported(t *testing.T) {
	a := quorumOfThree()[0].add(1, &metadata.BeginTransactionRecord{}, &metadata.NoOpRecord{})
	p := planned(t, Options{Dead: []int32{2, 3}, Node: -1}, a)
	if !strings.Contains(strings.Join(p.Warnings, "\n"), "transaction that begins at offset 5") {
		t.Errorf("warnings %q", p.Warnings)
	}
}

// TestHashOfAnotherPlan changes what a plan rests on: its seed, the other copies, or what they have heard of.
func TestHashOfAnotherPlan(t *testing.T) {
	opts := Options{Dead: []int32{2, 3}, Node: -1, Out: "a"}
	copies := func() []*node {
		nodes := quorumOfThree()
		nodes[0].file("bootstrap.checkpoint", []byte("x")).snapshot(2, 1)
		return nodes
	}
	before := planned(t, opts, copies()...)
	opts.Out = "b"
	if planned(t, opts, copies()...).Hash != before.Hash {
		t.Error("the hash depends on where the seed is to be made")
	}
	for name, change := range map[string]func(nodes []*node){
		"a record":           func(nodes []*node) { nodes[1].noop(1, 1) },
		"a torn batch":       func(nodes []*node) { nodes[2].log = append(nodes[2].log, 1) },
		"an epoch":           func(nodes []*node) { nodes[2].heard(2, 3, -1, 1, 2, 3) },
		"bootstrap snapshot": func(nodes []*node) { nodes[0].file("bootstrap.checkpoint", []byte("y")) },
		"meta.properties": func(nodes []*node) {
			nodes[0].files["meta.properties"].Data = append(nodes[0].files["meta.properties"].Data, '\n')
		},
	} {
		nodes := copies()
		change(nodes)
		if planned(t, opts, nodes...).Hash == before.Hash {
			t.Errorf("%s changed, and the hash did not", name)
		}
	}
}

// TestSeedSurvivesPowerCuts cuts the power at every operation of making a seed, and runs the same plan again.
func TestSeedSurvivesPowerCuts(t *testing.T) {
	p := planned(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, dynamicOfThree()...)
	work := p.Work("/seed", "/seed")
	disk, states := crash.New(), 0
	disk.After = func(crash.Operation) {
		for state := range disk.States(6, 1) {
			states++
			if _, err := state.Stat("/seed/meta.properties"); err != nil {
				if err := stage.Make(t.Context(), state, work); err != nil {
					t.Fatalf("run again: %v", err)
				}
			}
			wholeSeed(t, state, p)
		}
	}
	if err := stage.Make(context.Background(), disk, work); err != nil {
		t.Fatal(err)
	}
	if states < 50 {
		t.Errorf("only %d states were tried", states)
	}
}

func wholeSeed(t *testing.T, disk *crash.Disk, p *Plan) {
	t.Helper()
	for _, f := range p.Files {
		data, err := disk.ReadFile("/seed/" + f.Path)
		if err != nil || int64(len(data)) != f.Size {
			t.Fatalf("%s: %d bytes, %v", f.Path, len(data), err)
		}
	}
}
