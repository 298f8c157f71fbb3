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

// corpusLogs opens the metadata logs of real nodes in the directory scenario/below of the
// corpus.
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

// loadImage returns the metadata at the end of log, and fails the test if the log is
// damaged.
func loadImage(t *testing.T, log *metalog.Log) *image.Image {
	t.Helper()
	img, err := image.Load(log, image.End, func(d *metalog.Damage) { t.Error(d) })
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// TestSeedOfRealClusters recovers real three-controller clusters from the log of
// controller 2, and compares the seed with that log.
func TestSeedOfRealClusters(t *testing.T) {
	tests := []struct {
		scenario, below string
		mode            Mode
		only            []string // the paths that may differ, in addition to producer IDs and epochs
	}{
		{scenario: "quorum-3c2b", below: "3.9.2", mode: Static, only: []string{"/quorum"}},
		{scenario: "quorum-3c2b", below: "4.3.1", mode: Static, only: []string{"/quorum"}},
		{
			scenario: "dynamic-initial-controllers",
			below:    "4.1.2",
			mode:     Standalone,
			only:     []string{"/quorum", "/voters/1", "/voters/3"},
		},
		{
			scenario: "dynamic-standalone",
			below:    "4.3.1",
			mode:     Standalone,
			only:     []string{"/quorum", "/voters/1", "/voters/3"},
		},
	}

	for _, test := range tests {
		t.Run(test.scenario+" "+test.below, func(t *testing.T) {
			logs := corpusLogs(t, test.scenario, test.below, "controller2")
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
			if p.Mode != test.mode || p.Loss.Safe || p.Seed.NodeID != 2 {
				t.Errorf("got mode %s, safe %t, node %d; want %s, false, 2", p.Mode, p.Loss.Safe, p.Seed.NodeID,
					test.mode)
			}

			seed := seedLog(t, p)
			if report := verify.Log(seed); !report.Valid {
				t.Errorf("the seed does not verify: %+v", report)
			}
			for _, c := range image.Diff(loadImage(t, logs[0]), loadImage(t, seed)) {
				if !slices.Contains(test.only, c.Path) && !isAdvance(c) {
					t.Errorf("the seed's state differs at %s", c.Path)
				}
			}

			all, err := copies.Read([]*metalog.Log{seed})
			if err != nil {
				t.Fatal(err)
			}
			if c := all[0]; c.End != p.Seed.EndOffset || c.DirectoryID != p.Seed.DirectoryID || c.Quorum == nil ||
				c.Quorum.LeaderEpoch != p.Seed.Epoch {
				t.Errorf("seed = %+v, want the planned %+v", c, p.Seed)
			}
			if p.Mode == Standalone && !slices.Equal(all[0].Voters, []int32{2}) {
				t.Errorf("voters = %v, want [2]", all[0].Voters)
			}
		})
	}
}

// staticQuorumOfThree returns the voters of a static quorum. Node 2 lacks the last
// record.
func staticQuorumOfThree() []*node {
	a := newNode(1).elect(1, 1, 1, 2, 3).addNoOps(1, 3)
	b := a.clone(2)
	c := a.addNoOps(1, 1).clone(3)
	for _, n := range []*node{a, b, c} {
		n.setQuorumState(1, 1, -1, 1, 2, 3)
	}
	return []*node{a, b, c}
}

// dynamicQuorumOfThree returns the voters of a dynamic quorum. Node 2 lacks the last
// record.
func dynamicQuorumOfThree() []*node {
	a := newNode(1).elect(1, 1, 1, 2, 3).addVoterSet(1, 1, 2, 3).addNoOps(1, 3)
	b := a.clone(2)
	c := a.addNoOps(1, 1).clone(3)
	return []*node{a, b, c}
}

func TestNewPlanErrors(t *testing.T) {
	three := staticQuorumOfThree()
	dynamic := dynamicQuorumOfThree()
	tests := []struct {
		name  string
		nodes []*node
		opts  Options
		want  string
	}{
		{name: "no voter is dead", nodes: three, opts: Options{Node: -1}, want: "nothing to recover"},
		{
			name:  "a majority survives",
			nodes: three,
			opts:  Options{Dead: []int32{2}, Node: -1},
			want:  "2 of 3 voters (nodes 1 and 3) survived",
		},
		{
			name:  "a majority survives, forced",
			nodes: dynamic,
			opts:  Options{Dead: []int32{2}, Standalone: true, Node: -1},
			want:  "2 of 3 voters (nodes 1 and 3) survived",
		},
		{
			name:  "not forced",
			nodes: dynamic[:1],
			opts:  Options{Dead: []int32{2, 3}, Node: -1},
			want:  "has lost its majority with nodes 2 and 3 dead, so recovery requires --force-standalone",
		},
		{
			name:  "a surviving voter's copy is missing",
			nodes: dynamic[:2],
			opts:  Options{Endpoints: []Endpoint{newEndpoint(1, "C", "h", 1)}, Node: -1},
			want:  "missing the metadata log of surviving voter 3",
		},
		{
			name:  "an address for a non-voter",
			nodes: dynamic,
			opts:  Options{Endpoints: []Endpoint{newEndpoint(7, "C", "h", 1)}, Node: -1},
			want:  "not a voter",
		},
		{
			name:  "an address for a voter that is removed",
			nodes: dynamic[:1],
			opts: Options{
				Endpoints:  []Endpoint{newEndpoint(2, "C", "h", 1)},
				Dead:       []int32{2, 3},
				Standalone: true,
				Node:       -1,
			},
			want: "node 1 will be the only voter",
		},
		{
			name:  "an address twice",
			nodes: three[:1],
			opts: Options{
				Endpoints: []Endpoint{newEndpoint(1, "C", "h", 1), newEndpoint(1, "C", "i", 1)},
				Dead:      []int32{2, 3},
				Node:      -1,
			},
			want: "sets a second address",
		},
		{
			name:  "new addresses with an older log",
			nodes: append([]*node{dynamic[0].clone(1).addNoOps(1, 1)}, dynamic[1:]...),
			opts:  Options{Endpoints: []Endpoint{newEndpoint(1, "C", "h", 1)}, Node: -1, From: "2"},
			want:  "all voters would replicate",
		},
		{
			name:  "no voter is left",
			nodes: three[:1],
			opts:  Options{Dead: []int32{1, 2, 3}, Node: -1},
			want:  "no voter survived",
		},
		{
			name:  "no such copy",
			nodes: three[:1],
			opts:  Options{Dead: []int32{2, 3}, Node: -1, From: "9"},
			want:  `invalid value "9" for --copy`,
		},
		{
			name: "a bundle",
			nodes: []*node{
				newNode(1).elect(1, 1, 1, 2, 3).add(1,
					&metadata.ConfigRecord{
						ResourceType: 4,
						ResourceName: "",
						Name:         "ssl.keystore.password",
						Value:        metadata.NullString{String: bundle.Marker, Valid: true},
					}),
			},
			opts: Options{Dead: []int32{2, 3}, Node: -1},
			want: "secrets were removed (configuration ssl.keystore.password)",
		},
		{
			name:  "empty log",
			nodes: []*node{newNode(1).setQuorumState(0, -1, -1, 1, 2, 3)},
			opts:  Options{Dead: []int32{2, 3}, Node: -1},
			want:  "none of the given paths contains a usable metadata log",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := NewPlan(copiesOf(t, test.nodes...), test.opts)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("error %v, want %q", err, test.want)
			}

			var refusal *fault.Error
			if errors.As(err, &refusal) && refusal.Hint == "" {
				t.Errorf("error %q has no hint", err)
			}
		})
	}
}

func TestForeignCopiesAreRefused(t *testing.T) {
	a := newNode(1).elect(1, 1, 1, 2, 3)
	b := newNode(4).elect(1, 1, 1, 2, 3)
	b.files["meta.properties"] = &fstest.MapFile{Data: []byte("version=1\ncluster.id=other\nnode.id=4\n")}
	if _, err := NewPlan(copiesOf(t, a, b),
		Options{Dead: []int32{2, 3}, Node: -1}); !errors.Is(err, copies.ErrDifferentClusters) {
		t.Errorf("NewPlan error = %v, want %v", err, copies.ErrDifferentClusters)
	}
}

func TestEndpointsKeepTheVoters(t *testing.T) {
	nodes := dynamicQuorumOfThree()
	p := mustPlan(t,
		Options{
			Node:      -1,
			Endpoints: []Endpoint{newEndpoint(2, "CONTROLLER", "new", 1), newEndpoint(2, "SECURE", "new", 2)},
		},
		nodes...)
	if p.Mode != Endpoints || !p.Loss.Safe || p.Seed.NodeID != 1 || p.Chosen.Name != "node1" {
		t.Errorf("got mode %s, safe %t, node %d, source %s; want endpoints, true, 1, node1", p.Mode, p.Loss.Safe,
			p.Seed.NodeID, p.Chosen.Name)
	}

	voters := loadImage(t, seedLog(t, p)).Voters
	tests := map[int32]string{
		1: "[CONTROLLER://c1:9093]",
		2: "[CONTROLLER://new:1 SECURE://new:2]",
		3: "[CONTROLLER://c3:9093]",
	}

	for id, want := range tests {
		if v := voters[id]; v == nil || v.Directory != directoryOf(id) {
			t.Errorf("voter %d = %+v, want directory ID %s", id, v, directoryOf(id))
		} else if got := "[" + strings.Join(text.Strings(v.Endpoints), " ") + "]"; got != want {
			t.Errorf("voter %d listens at %s, want %s", id, got, want)
		}
	}
}

// TestUncommittedVoterSetDoesNotDecide checks that the previous voter set also counts if
// the last one may not have been committed.
func TestUncommittedVoterSetDoesNotDecide(t *testing.T) {
	a := newNode(1).elect(1, 1, 1, 2, 3).addVoterSet(1, 1, 2, 3).addNoOps(1, 3).addVoterSet(1, 1, 2)
	opts := Options{Dead: []int32{2}, Standalone: true, Node: -1}
	if p := mustPlan(t, opts, a); p.Loss.Safe || !slices.Equal(p.Quorum.Voters, []int32{1, 2}) {
		t.Errorf("got voters %v, safe %t; want [1 2], false, since 2 and 3 were a majority", p.Quorum.Voters,
			p.Loss.Safe)
	}
	if p := mustPlan(t, opts, a, a.clone(2)); !p.Loss.Safe {
		t.Errorf("with the logs of 1 and 2: loss = %q, want none", p.Loss.Words)
	}

	a = newNode(1).elect(1, 1, 1, 2, 3, 4).addVoterSet(1, 1, 2, 3, 4).addNoOps(1, 3)
	b := a.clone(2)
	a.addVoterSet(1, 1, 2, 3)
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, a, b)
	message := strings.Join(p.Loss.Words, "\n")
	if p.Loss.Safe || !strings.Contains(message, "the previous voters [1,2,3,4] also count") {
		t.Errorf("want a possible loss that mentions the previous voters, got: %s", message)
	}
}

// TestSeedFromBrokerLog checks that a controller can be recovered from a broker's copy of
// the log.
func TestSeedFromBrokerLog(t *testing.T) {
	broker := dynamicQuorumOfThree()[0].clone(9)
	opts := Options{Dead: []int32{1, 2, 3}, Standalone: true, Node: 1}
	p := mustPlan(t, opts, broker)
	if !p.Seed.NewDirectoryID || p.Seed.DirectoryID == directoryOf(1).String() || p.Chosen.Name != "node9" {
		t.Errorf("got seed %+v from %s, want a new directory ID and source node9", p.Seed, p.Chosen.Name)
	}
	if again := mustPlan(t, opts, broker); again.Hash != p.Hash {
		t.Errorf("hash of the repeated plan = %s, want %s", again.Hash, p.Hash)
	}

	c, err := copies.Read([]*metalog.Log{seedLog(t, p)})
	if err != nil || c[0].NodeID != 1 || c[0].ClusterID != labCluster {
		t.Errorf("seed = %+v, %v; want node 1 of cluster %s", c[0], err, labCluster)
	}
}

func TestFromOverridesBestCopy(t *testing.T) {
	nodes := staticQuorumOfThree()
	nodes[2].addNoOps(1, 2) // records that only node 3 has
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1, From: "2"}, nodes...)
	hasWantedLoss := !p.Loss.Safe && p.Loss.From == 4 && p.Loss.Until == 7
	if !p.Chosen.Overridden || p.Chosen.Name != "node2" || !hasWantedLoss {
		t.Errorf("chosen = %+v, loss = %+v; want node2 by override and a loss in [4, 7)", p.Chosen, p.Loss)
	}
	if p.Seed.NodeID != 1 {
		t.Errorf("the seed is for node %d, want node 1", p.Seed.NodeID)
	}
}

// TestDamageCoveredBySnapshot checks that the seed consists of the snapshot and the log
// after the damage.
func TestDamageCoveredBySnapshot(t *testing.T) {
	a := newNode(1).elect(1, 1, 1, 2, 3).addNoOps(1, 1)
	before := len(a.log)
	a.addNoOps(1, 13).snapshot(6, 1)
	whole := len(a.log)
	a.corruptByte(before + 65) // within the batch at offset 2
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1}, a)
	if p.Seed.StartOffset != 3 || p.Seed.EndOffset != 16 {
		t.Errorf("seed = %+v, want offsets [3, 16)", p.Seed)
	}

	seed := seedLog(t, p)
	if len(seed.Segments) != 1 || seed.Segments[0].Offset != 3 || len(seed.Snapshots) != 1 ||
		seed.Snapshots[0].Offset != 6 {
		t.Errorf("segments = %v, snapshots = %v; want one each, at offsets 3 and 6", seed.Segments, seed.Snapshots)
	}
	if p.Copies[0].Cut == 0 || p.Copies[0].Cut >= int64(whole) {
		t.Errorf("%d bytes are unusable, want more than 0 and fewer than %d", p.Copies[0].Cut, whole)
	}
}

func TestOpenTransactionIsReported(t *testing.T) {
	a := staticQuorumOfThree()[0].add(1, &metadata.BeginTransactionRecord{}, &metadata.NoOpRecord{})
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: -1}, a)
	if !strings.Contains(strings.Join(p.Warnings, "\n"), "transaction that begins at offset 5") {
		t.Errorf("warnings = %q, want one about the transaction at offset 5", p.Warnings)
	}
}

// TestHashCoversInputs checks that the hash depends on the files of every copy, but not
// on the output directory.
func TestHashCoversInputs(t *testing.T) {
	opts := Options{Dead: []int32{2, 3}, Node: -1, Out: "a"}
	copies := func() []*node {
		nodes := staticQuorumOfThree()
		nodes[0].file("bootstrap.checkpoint", []byte("x")).snapshot(2, 1)
		return nodes
	}

	before := mustPlan(t, opts, copies()...)
	opts.Out = "b"
	if mustPlan(t, opts, copies()...).Hash != before.Hash {
		t.Error("the hash depends on where the seed is to be made")
	}

	tests := map[string]func(nodes []*node){
		"a record":           func(nodes []*node) { nodes[1].addNoOps(1, 1) },
		"a torn batch":       func(nodes []*node) { nodes[2].log = append(nodes[2].log, 1) },
		"an epoch":           func(nodes []*node) { nodes[2].setQuorumState(2, 3, -1, 1, 2, 3) },
		"bootstrap snapshot": func(nodes []*node) { nodes[0].file("bootstrap.checkpoint", []byte("y")) },
		"meta.properties": func(nodes []*node) {
			nodes[0].files["meta.properties"].Data = append(nodes[0].files["meta.properties"].Data, '\n')
		},
	}

	for name, change := range tests {
		nodes := copies()
		change(nodes)
		if mustPlan(t, opts, nodes...).Hash == before.Hash {
			t.Errorf("%s changed, and the hash did not", name)
		}
	}
}

// TestSeedSurvivesPowerCuts simulates a power failure after every disk operation. The
// seed must then be complete, or be completed by applying the plan again.
func TestSeedSurvivesPowerCuts(t *testing.T) {
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Standalone: true, Node: -1}, dynamicQuorumOfThree()...)
	work := p.Work("/seed", "/seed")
	disk := crash.New()
	states := 0
	disk.After = func(crash.Operation) {
		for state := range disk.States(6, 1) {
			states++
			if _, err := state.Stat("/seed/meta.properties"); err != nil {
				if err := stage.Make(t.Context(), state, work); err != nil {
					t.Fatalf("run again: %v", err)
				}
			}

			checkSeedComplete(t, state, p)
		}
	}
	if err := stage.Make(context.Background(), disk, work); err != nil {
		t.Fatal(err)
	}
	if states < 50 {
		t.Errorf("tested %d crash states, want at least 50", states)
	}
}

// checkSeedComplete checks that /seed has every file of the plan with the planned size.
func checkSeedComplete(t *testing.T, disk *crash.Disk, p *Plan) {
	t.Helper()
	for _, f := range p.Files {
		data, err := disk.ReadFile("/seed/" + f.Path)
		if err != nil || int64(len(data)) != f.Size {
			t.Fatalf("%s has %d bytes (error %v), want %d", f.Path, len(data), err, f.Size)
		}
	}
}
