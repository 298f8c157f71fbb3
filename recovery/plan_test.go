package recovery

import (
	"errors"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/crash"
)

// In these tests, the "seed" is the recovered metadata log that a plan produces, and a "copy"
// is one node's replica of the metadata log.

// corpusLogs opens the metadata logs of real nodes in the directory scenario/version of the
// corpus.
func corpusLogs(t *testing.T, scenario, version string, nodes ...string) []*metalog.Log {
	t.Helper()
	files := corpus.Load(t, "../testdata/corpus", scenario)
	var logs []*metalog.Log
	for _, name := range nodes {
		dir := path.Join(scenario, version, name, metalog.PartitionDir)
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
	img, damage, err := image.LoadSkippingDamage(log, image.End)
	if len(damage) > 0 {
		t.Errorf("damaged log: %v", damage)
	}
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// TestSeedOfRealClusters recovers real three-controller clusters from the log of
// controller 2, and compares the seed with that log.
func TestSeedOfRealClusters(t *testing.T) {
	const unclean = "/configs/topic/t-unclean/unclean.leader.election.enable"
	tests := []struct {
		scenario, version string
		mode              Mode
		mayDiffer         []string // paths, in addition to producer IDs and epochs
	}{
		{scenario: "quorum-3c2b", version: "3.9.2", mode: Static, mayDiffer: []string{"/quorum", unclean}},
		{scenario: "quorum-3c2b", version: "4.3.1", mode: Static, mayDiffer: []string{"/quorum", unclean}},
		{
			scenario:  "dynamic-initial-controllers",
			version:   "4.1.2",
			mode:      Standalone,
			mayDiffer: []string{"/quorum", "/voters/1", "/voters/3"},
		},
		{
			scenario:  "dynamic-standalone",
			version:   "4.3.1",
			mode:      Standalone,
			mayDiffer: []string{"/quorum", "/voters/1", "/voters/3"},
		},
	}

	for _, test := range tests {
		t.Run(test.scenario+" "+test.version, func(t *testing.T) {
			logs := corpusLogs(t, test.scenario, test.version, "controller2")
			sources := copiesOfLogs(t, logs...)
			var dead []int32
			for _, id := range sources[0].Voters {
				if id != 2 {
					dead = append(dead, id)
				}
			}

			p := mustPlanCopies(t, sources, Options{Dead: dead, Node: defaultSeedNode})
			if p.Mode != test.mode {
				t.Errorf("mode = %s, want %s", p.Mode, test.mode)
			}
			if p.Seed.NodeID != 2 {
				t.Errorf("seed node = %d, want 2", p.Seed.NodeID)
			}
			if p.Loss.Safe {
				t.Error("Loss.Safe = true, want false")
			}

			seed := seedLog(t, p)
			if report := verify.Log(seed); !report.Valid {
				t.Errorf("the seed does not verify: %+v", report)
			}
			for _, c := range tree.Diff(loadImage(t, logs[0]), loadImage(t, seed)) {
				if !slices.Contains(test.mayDiffer, c.Path) && !isAdvance(c) && !isSuspension(p, c.Path) {
					t.Errorf("the seed's state differs at %s", c.Path)
				}
			}

			checkSeedMatchesPlan(t, seed, p)
		})
	}
}

// checkSeedMatchesPlan checks that seed has the end offset, the identity and the epoch that p
// announces, and that node 2 is the only voter of a dynamic quorum.
func checkSeedMatchesPlan(t *testing.T, seed *metalog.Log, p *Plan) {
	t.Helper()
	got := copiesOfLogs(t, seed)[0]
	if got.End != p.Seed.EndOffset {
		t.Errorf("end offset = %d, want %d", got.End, p.Seed.EndOffset)
	}
	if got.DirectoryID != p.Seed.DirectoryID {
		t.Errorf("directory ID = %q, want %q", got.DirectoryID, p.Seed.DirectoryID)
	}
	if got.Quorum == nil {
		t.Fatal("the seed has no quorum-state")
	}
	if got.Quorum.LeaderEpoch != p.Seed.Epoch {
		t.Errorf("epoch = %d, want %d", got.Quorum.LeaderEpoch, p.Seed.Epoch)
	}
	if p.Mode == Standalone && !slices.Equal(got.Voters, []int32{2}) {
		t.Errorf("voters = %v, want [2]", got.Voters)
	}
}

func TestNewPlanErrors(t *testing.T) {
	static := staticQuorumOfThree()
	dynamic := dynamicQuorumOfThree()
	tests := []struct {
		name  string
		nodes []*node
		opts  Options
		want  string
	}{
		{name: "no voter is dead", nodes: static, opts: Options{Node: defaultSeedNode}, want: "cannot plan a recovery"},
		{
			name:  "a majority survives",
			nodes: static,
			opts:  Options{Dead: []int32{2}, Node: defaultSeedNode},
			want:  "2 of 3 voters (nodes 1 and 3) survived",
		},
		{
			name:  "a majority of a dynamic quorum survives",
			nodes: dynamic,
			opts:  Options{Dead: []int32{2}, Node: defaultSeedNode},
			want:  "2 of 3 voters (nodes 1 and 3) survived",
		},
		{
			name:  "a surviving voter's copy is missing",
			nodes: dynamic[:2],
			opts:  Options{Endpoints: []Endpoint{newEndpoint(1, "C", "h", 1)}, Node: defaultSeedNode},
			want:  "missing the metadata log of surviving voter 3",
		},
		{
			name:  "an address for a non-voter",
			nodes: dynamic,
			opts:  Options{Endpoints: []Endpoint{newEndpoint(7, "C", "h", 1)}, Node: defaultSeedNode},
			want:  "not a voter",
		},
		{
			name:  "an address for a voter that is removed",
			nodes: dynamic[:1],
			opts: Options{
				Endpoints: []Endpoint{newEndpoint(2, "C", "h", 1)},
				Dead:      []int32{2, 3},
				Node:      defaultSeedNode,
			},
			want: "node 1 will be the only voter",
		},
		{
			name:  "an address twice",
			nodes: static[:1],
			opts: Options{
				Endpoints: []Endpoint{newEndpoint(1, "C", "h", 1), newEndpoint(1, "C", "i", 1)},
				Dead:      []int32{2, 3},
				Node:      defaultSeedNode,
			},
			want: "sets a second address",
		},
		{
			name:  "new addresses with an older log",
			nodes: append([]*node{dynamic[0].clone(1).addNoOps(1, 1)}, dynamic[1:]...),
			opts:  Options{Endpoints: []Endpoint{newEndpoint(1, "C", "h", 1)}, Node: defaultSeedNode, From: "2"},
			want:  "all voters would replicate",
		},
		{
			name:  "no voter is left",
			nodes: static[:1],
			opts:  Options{Dead: []int32{1, 2, 3}, Node: defaultSeedNode},
			want:  "no voter survived",
		},
		{
			name:  "no such copy",
			nodes: static[:1],
			opts:  Options{Dead: []int32{2, 3}, Node: defaultSeedNode, From: "9"},
			want:  `invalid value "9" for --copy`,
		},
		{
			name:  "empty log",
			nodes: []*node{newNode(1).setQuorumState(0, noNode, noNode, 1, 2, 3)},
			opts:  Options{Dead: []int32{2, 3}, Node: defaultSeedNode},
			want:  "none of the given paths contains a usable metadata log",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := NewPlan(copiesOf(t, test.nodes...), test.opts)
			checkErrorContains(t, "NewPlan", err, test.want)

			var refusal *fault.Error
			if errors.As(err, &refusal) && refusal.Hint == "" {
				t.Errorf("error %q has no hint", err)
			}
		})
	}
}

func TestForeignCopiesAreRefused(t *testing.T) {
	voter := newNode(1).elect(1, 1, 1, 2, 3)
	foreign := newNode(4).elect(1, 1, 1, 2, 3)
	foreign.files["meta.properties"] = &fstest.MapFile{Data: []byte("version=1\ncluster.id=other\nnode.id=4\n")}

	_, err := NewPlan(copiesOf(t, voter, foreign), Options{Dead: []int32{2, 3}, Node: defaultSeedNode})
	if !errors.Is(err, copies.ErrDifferentClusters) {
		t.Errorf("NewPlan error = %v, want %v", err, copies.ErrDifferentClusters)
	}
}

func TestEndpointsKeepTheVoters(t *testing.T) {
	nodes := dynamicQuorumOfThree()
	opts := Options{
		Node:      defaultSeedNode,
		Endpoints: []Endpoint{newEndpoint(2, "CONTROLLER", "new", 1), newEndpoint(2, "SECURE", "new", 2)},
	}
	p := mustPlan(t, opts, nodes...)
	if p.Mode != Endpoints {
		t.Errorf("mode = %s, want %s", p.Mode, Endpoints)
	}
	if p.Seed.NodeID != 1 {
		t.Errorf("seed node = %d, want 1", p.Seed.NodeID)
	}
	if p.Chosen.Name != "node1" {
		t.Errorf("source = %q, want %q", p.Chosen.Name, "node1")
	}
	if !p.Loss.Safe {
		t.Errorf("loss = %q, want none", p.Loss.Words)
	}

	voters := loadImage(t, seedLog(t, p)).Voters
	wantEndpoints := map[int32][]string{
		1: {"CONTROLLER://c1:9093"},
		2: {"CONTROLLER://new:1", "SECURE://new:2"},
		3: {"CONTROLLER://c3:9093"},
	}
	for id, want := range wantEndpoints {
		voter := voters[id]
		if voter == nil {
			t.Fatalf("voter %d is missing from the seed", id)
		}
		if voter.Directory != directoryOf(id) {
			t.Errorf("directory ID of voter %d = %s, want %s", id, voter.Directory, directoryOf(id))
		}
		if got := text.Strings(voter.Endpoints); !slices.Equal(got, want) {
			t.Errorf("voter %d listens at %s, want %s", id, got, want)
		}
	}
}

// TestUncommittedVoterSetDoesNotDecide checks that the previous voter set also counts if
// the last one may not have been committed.
func TestUncommittedVoterSetDoesNotDecide(t *testing.T) {
	node1 := newNode(1).elect(1, 1, 1, 2, 3).addVoterSet(1, 1, 2, 3).addNoOps(1, 3).addVoterSet(1, 1, 2)
	opts := Options{Dead: []int32{2}, Node: defaultSeedNode}
	p := mustPlan(t, opts, node1)
	if p.Loss.Safe {
		t.Error("Loss.Safe = true, want false because nodes 2 and 3 were a majority")
	}
	if want := []int32{1, 2}; !slices.Equal(p.Quorum.Voters, want) {
		t.Errorf("voters = %v, want %v", p.Quorum.Voters, want)
	}
	if loss := assessLoss(t, copiesOf(t, node1, node1.clone(2)), Options{}); !loss.Safe {
		t.Errorf("with the logs of 1 and 2: loss = %q, want none", loss.Words)
	}
}

// TestPreviousVotersAreExplained checks that the plan names the previous voter set if that
// set could have committed more records.
func TestPreviousVotersAreExplained(t *testing.T) {
	node1 := newNode(1).elect(1, 1, 1, 2, 3, 4).addVoterSet(1, 1, 2, 3, 4).addNoOps(1, 3)
	node2 := node1.clone(2)
	node1.addVoterSet(1, 1, 2, 3)
	loss := assessLoss(t, copiesOf(t, node1, node2), Options{Dead: []int32{3}})
	message := strings.Join(loss.Words, "\n")
	if loss.Safe {
		t.Error("Loss.Safe = true, want false")
	}
	if want := "the previous voters [1,2,3,4] also count"; !strings.Contains(message, want) {
		t.Errorf("explanation = %q, want it to contain %q", message, want)
	}
}

// TestSeedFromBrokerLog checks that a controller can be recovered from a broker's copy of
// the log.
func TestSeedFromBrokerLog(t *testing.T) {
	broker := dynamicQuorumOfThree()[0].clone(9)
	opts := Options{Dead: []int32{1, 2, 3}, Node: 1}
	p := mustPlan(t, opts, broker)
	if !p.Seed.NewDirectoryID {
		t.Error("Seed.NewDirectoryID = false, want true")
	}
	if p.Seed.DirectoryID == directoryOf(1).String() {
		t.Errorf("directory ID = %s as on the lost disk, want a new ID", p.Seed.DirectoryID)
	}
	if p.Chosen.Name != "node9" {
		t.Errorf("source = %q, want %q", p.Chosen.Name, "node9")
	}
	if again := mustPlan(t, opts, broker); again.Hash != p.Hash {
		t.Errorf("hash of the repeated plan = %s, want %s", again.Hash, p.Hash)
	}

	seed := copiesOfLogs(t, seedLog(t, p))[0]
	if seed.NodeID != 1 {
		t.Errorf("node ID = %d, want 1", seed.NodeID)
	}
	if seed.ClusterID != labCluster {
		t.Errorf("cluster ID = %s, want %s", seed.ClusterID, labCluster)
	}
}

func TestFromOverridesBestCopy(t *testing.T) {
	nodes := staticQuorumOfThree()
	nodes[2].addNoOps(1, 2) // records that only node 3 has
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode, From: "2"}, nodes...)
	if !p.Chosen.Overridden {
		t.Error("Chosen.Overridden = false, want true")
	}
	if p.Chosen.Name != "node2" {
		t.Errorf("source = %q, want %q", p.Chosen.Name, "node2")
	}
	if p.Loss.Safe {
		t.Error("Loss.Safe = true, want false")
	}
	// Node 2's log ends at offset 4, and node 3's at offset 7.
	if p.Loss.From != 4 {
		t.Errorf("Loss.From = %d, want 4", p.Loss.From)
	}
	if p.Loss.Until >= 0 {
		t.Errorf("Loss.Until = %d, want no bound because node 3 is dead", p.Loss.Until)
	}
	if until := assessLoss(t, copiesOf(t, nodes...), Options{From: "2"}).Until; until != 7 {
		t.Errorf("without dead voters, Loss.Until = %d, want 7", until)
	}
	if p.Seed.NodeID != 1 {
		t.Errorf("the seed is for node %d, want node 1", p.Seed.NodeID)
	}
}

// TestDamageCoveredBySnapshot checks that the seed consists of the snapshot and the log
// after the damage.
func TestDamageCoveredBySnapshot(t *testing.T) {
	const (
		corruptOffset  = 2
		snapshotOffset = 6
		wantStart      = corruptOffset + 1
	)
	voter := newNode(1).elect(1, 1, 1, 2, 3).addNoOps(1, corruptOffset-1)
	corruptBatch := voter.size()
	voter.addNoOps(1, 13).snapshot(snapshotOffset, 1)
	voter.corruptByte(corruptBatch + batchRecordByte)

	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, voter)
	if p.Seed.StartOffset != wantStart {
		t.Errorf("Seed.StartOffset = %d, want %d", p.Seed.StartOffset, wantStart)
	}
	if want := voter.next + 1; p.Seed.EndOffset != want { // the seed appends a LeaderChange
		t.Errorf("Seed.EndOffset = %d, want %d", p.Seed.EndOffset, want)
	}
	if cut := p.Copies[0].Cut; cut == 0 || cut >= int64(voter.size()) {
		t.Errorf("%d bytes are unusable, want more than 0 and fewer than %d", cut, voter.size())
	}

	seed := seedLog(t, p)
	if len(seed.Segments) != 1 || seed.Segments[0].Offset != wantStart {
		t.Errorf("segments = %v, want one at offset %d", seed.Segments, wantStart)
	}
	if len(seed.Snapshots) != 1 || seed.Snapshots[0].Offset != snapshotOffset {
		t.Errorf("snapshots = %v, want one at offset %d", seed.Snapshots, snapshotOffset)
	}
}

func TestOpenTransactionIsReported(t *testing.T) {
	voter := staticQuorumOfThree()[0].add(1, &metadata.BeginTransactionRecord{}, &metadata.NoOpRecord{})
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, voter)
	checkWarns(t, p, "transaction that begins at offset 5")
}

// TestHashCoversInputs checks that the hash depends on the files of every copy, but not
// on the output directory or the spelling of the arguments.
func TestHashCoversInputs(t *testing.T) {
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode, Out: "a"}
	newNodes := func() []*node {
		nodes := staticQuorumOfThree()
		nodes[0].file("bootstrap.checkpoint", []byte("x")).snapshot(2, 1)
		return nodes
	}

	before := mustPlan(t, opts, newNodes()...)
	otherOut := opts
	otherOut.Out = "b"
	otherOut.Arguments = []string{"--dead", "3,2"}
	if got := mustPlan(t, otherOut, newNodes()...).Hash; got != before.Hash {
		t.Errorf("hash with another output directory and arguments = %s, want %s", got, before.Hash)
	}

	tests := map[string]func(nodes []*node){
		"a record":           func(nodes []*node) { nodes[1].addNoOps(1, 1) },
		"a torn batch":       func(nodes []*node) { nodes[2].log = append(nodes[2].log, 1) },
		"an epoch":           func(nodes []*node) { nodes[2].setQuorumState(2, 3, noNode, 1, 2, 3) },
		"bootstrap snapshot": func(nodes []*node) { nodes[0].file("bootstrap.checkpoint", []byte("y")) },
		"meta.properties": func(nodes []*node) {
			nodes[0].files["meta.properties"].Data = append(nodes[0].files["meta.properties"].Data, '\n')
		},
	}

	for name, change := range tests {
		t.Run(name, func(t *testing.T) {
			nodes := newNodes()
			change(nodes)
			if got := mustPlan(t, opts, nodes...).Hash; got == before.Hash {
				t.Errorf("hash = %s before and after the change, want different hashes", got)
			}
		})
	}
}

// TestSeedSurvivesPowerCuts simulates a power failure after every disk operation. The
// seed must then be complete, or be completed by applying the plan again.
func TestSeedSurvivesPowerCuts(t *testing.T) {
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, dynamicQuorumOfThree()...)
	work := p.Work("/seed", "/seed", VerbosePlanText(p, 0))
	disk := crash.New()
	const (
		sampleCount = 6
		randomSeed  = 1
		minStates   = 50 // guards against a simulation that covers almost nothing
	)
	states := 0
	disk.After = func(crash.Operation) {
		for state := range disk.States(sampleCount, randomSeed) {
			states++
			// meta.properties is written last, so the seed is incomplete without it.
			if _, err := state.Stat("/seed/meta.properties"); err != nil {
				if err := stage.Make(t.Context(), state, work); err != nil {
					t.Fatalf("applying the plan again after a power failure: %v", err)
				}
			}

			checkSeedComplete(t, state, p)
		}
	}
	if err := stage.Make(t.Context(), disk, work); err != nil {
		t.Fatal(err)
	}
	if states < minStates {
		t.Errorf("tested %d crash states, want at least %d", states, minStates)
	}
}

// checkSeedComplete checks that /seed has every file of the plan with the planned size.
func checkSeedComplete(t *testing.T, disk *crash.Disk, p *Plan) {
	t.Helper()
	for _, f := range p.Files {
		data, err := disk.ReadFile("/seed/" + f.Path)
		if err != nil {
			t.Fatal(err)
		}
		if int64(len(data)) != f.Size {
			t.Fatalf("%s has %d bytes, want %d", f.Path, len(data), f.Size)
		}
	}
}

// isSuspension reports whether path is a retention setting that the plan lists as suspended.
func isSuspension(p *Plan, path string) bool {
	return slices.ContainsFunc(p.Retention.Topics(), func(topic string) bool {
		return strings.HasPrefix(path, "/configs/topic/"+topic+"/retention.")
	})
}
