package copies_test

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// voting is the directory of a running node that votes after its quorum-state was read for the first time.
type voting struct {
	fstest.MapFS
	reads int
}

func (v *voting) Open(name string) (fs.File, error) {
	if strings.HasSuffix(name, "quorum-state") {
		if v.reads++; v.reads > 1 {
			name += ".later"
		}
	}
	return v.MapFS.Open(name)
}

// TestVoteWhileReading reads running nodes: 2 votes for 1 between the reading of its own files and that of the log of 1.
func TestVoteWhileReading(t *testing.T) {
	state := func(epoch int32) *fstest.MapFile {
		return &fstest.MapFile{Data: metalog.Quorum{LeaderID: -1, LeaderEpoch: epoch, VotedID: -1, Voters: []int32{1, 2, 3}}.Marshal()}
	}
	dir := &voting{MapFS: fstest.MapFS{
		"meta.properties":                               {Data: []byte("version=1\ncluster.id=" + lab.ClusterID + "\nnode.id=2\n")},
		"__cluster_metadata-0/quorum-state":             state(1),
		"__cluster_metadata-0/quorum-state.later":       state(2),
		"__cluster_metadata-0/partition.metadata":       {},
		"__cluster_metadata-0/00000000000000000000.log": {},
	}}
	second, err := metalog.OpenLog(dir, "__cluster_metadata-0", "node2/__cluster_metadata-0")
	if err != nil {
		t.Fatal(err)
	}
	first := lab.NewNode(1).ElectBy(2, 1, []int32{1, 2}, 1, 2, 3).Heard(2, 1, 1).Log(t)
	all, err := copies.Read([]*metalog.Log{second, first})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := copies.Assess(all, nil); err != nil {
		t.Fatal(err)
	}
	for _, f := range all[0].Findings {
		if f.Rule == copies.Outdated.Slug {
			t.Errorf("node 2 runs, and it is said: %s", f.Message)
		}
	}
	if dir.reads < 2 {
		t.Error("quorum-state was read once: the test shows nothing")
	}
}

// TestVoteInDamagedEpoch puts the disk of a voter back to before an election that it decided. The one log that proves it has a damaged
// epoch there. In the second case, the voter has heard of an epoch between, in which nobody was elected.
func TestVoteInDamagedEpoch(t *testing.T) {
	for _, c := range []struct{ before, heard, elected, damaged int32 }{{3, 3, 4, 5}, {1, 2, 3, 259}} {
		node := func(id int32) *lab.Node { return lab.NewNode(id).ElectBy(c.before, 1, []int32{1, 2}, 1, 2, 3) }
		all, err := copies.Read([]*metalog.Log{
			node(1).ElectBy(c.damaged, 1, []int32{1, 2}, 1, 2, 3).Heard(c.elected, 1, 1).Log(t), node(2).Heard(c.heard, 1, 1).Log(t), node(3).Heard(c.heard, 1, 1).Log(t),
		})
		if err != nil {
			t.Fatal(err)
		}
		a, err := copies.Assess(all, nil)
		if err != nil {
			t.Fatal(err)
		}
		if forgot := slices.ContainsFunc(all[1].Findings, func(f finding.Finding) bool { return f.Rule == copies.Outdated.Slug }); !forgot || a.Complete {
			t.Errorf("%+v: complete: %v, node 2: %v", c, a.Complete, all[1].Findings)
		}
	}
}

// TestDisksOfLastWeek puts the disks of two of three voters back. Neither has forgotten a vote, and the log of the third proves that both had read
// further: their brokers were let in.
func TestDisksOfLastWeek(t *testing.T) {
	old := func(id int32) *lab.Node {
		return lab.NewNode(id).ElectBy(1, 3, []int32{2, 3}, 1, 2, 3).Append(1, &metadata.NoOpRecord{})
	}
	last := old(3)
	for _, id := range []int32{1, 2} {
		last.Append(1, &metadata.RegisterBrokerRecord{BrokerId: id, BrokerEpoch: int64(id) * 2}).Append(1, &metadata.BrokerRegistrationChangeRecord{BrokerId: id, BrokerEpoch: int64(id) * 2, Fenced: -1})
	}
	for _, test := range []struct {
		name   string
		second *lab.Node
		start  []int32
	}{{"both", old(2), nil}, {"one", last.Clone(2), []int32{2, 3}}} {
		all, err := copies.Read([]*metalog.Log{old(1).Heard(1, 3, -1).Log(t), test.second.Heard(1, 3, 3).Log(t), last.Heard(1, 3, 3).Log(t)})
		if err != nil {
			t.Fatal(err)
		}
		a, err := copies.Assess(all, nil)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(a.Start, test.start) || all[0].Whole() || !all[2].Whole() {
			t.Errorf("%s: start %v, want %v; %v", test.name, a.Start, test.start, all[0].Findings)
		}
	}
}
