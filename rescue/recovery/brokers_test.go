package recovery

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// collectDirectory returns the facts about a log directory that has the given path and files.
func collectDirectory(t *testing.T, path string, files fstest.MapFS) *collect.Directory {
	t.Helper()
	root := t.TempDir()
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}

	dir := collect.ReadDirectory(fsx.OS{}, root, true)
	dir.Path = path
	return dir
}

// inventoriesOf returns the inventories of the stopped brokers that own dirs.
func inventoriesOf(dirs ...*collect.Directory) []reconcile.Inventory {
	var inventories []reconcile.Inventory
	for _, dir := range dirs {
		inventories = reconcile.AddDirectory(inventories, dir, false)
	}
	return inventories
}

// TestBrokerDiskIsComparedWithSeed uses a broker whose replicas differ from the metadata
// in every possible way.
func TestBrokerDiskIsComparedWithSeed(t *testing.T) {
	foo := clusterid.ID{1}
	bar := clusterid.ID{2}
	other := clusterid.ID{3}
	partition := func(topic clusterid.ID, id int32, epoch int32, replicas ...int32) *metadata.PartitionRecord {
		r := metadata.NewPartitionRecord()
		r.TopicId = topic
		r.PartitionId = id
		r.Replicas = replicas
		r.Isr = replicas
		r.Leader = replicas[0]
		r.LeaderEpoch = epoch
		return r
	}

	a := newNode(1).elect(1, 1, 1, 2, 3).add(1,
		&metadata.TopicRecord{Name: "foo", TopicId: foo}, &metadata.TopicRecord{Name: "bar", TopicId: bar},
		partition(foo, 0, 5, 4, 5), partition(foo, 1, 5, 5), partition(foo, 2, 5, 4), partition(bar, 0, 0, 4),
	)
	dir := fstest.MapFS{
		"meta.properties": &fstest.MapFile{Data: []byte("version=1\ncluster.id=" + labCluster + "\nnode.id=4\n")},
	}

	replica := func(name string, topic clusterid.ID, epoch int) {
		dir[name+"/partition.metadata"] = &fstest.MapFile{Data: []byte("version: 0\ntopic_id: " + topic.String())}
		dir[name+"/leader-epoch-checkpoint"] = &fstest.MapFile{Data: fmt.Appendf(nil, "0\n1\n%d 0\n", epoch)}
	}
	replica("foo-0", foo, 5)             // matches the metadata
	replica("foo-1", foo, 5)             // not assigned to this broker
	replica("foo-2", foo, 6)             // newer leader epoch
	replica("foo-3", foo, 0)             // unknown partition
	replica("bar-0", other, 0)           // different topic ID
	replica("new-0", clusterid.ID{4}, 0) // unknown topic
	dir["odd-0/00000000000000000000.log"] = &fstest.MapFile{}
	dir["__cluster_metadata-0/quorum-state"] = &fstest.MapFile{}

	p := mustPlan(t,
		Options{Dead: []int32{2, 3}, Node: -1, Inventories: inventoriesOf(collectDirectory(t, "broker4", dir))}, a)
	got := map[string]disks.Danger{}
	for _, e := range p.Brokers[0].Endangered {
		got[e.Partition] = e.Danger
	}

	// The plan adopts foo-3, new-0 and the recreated bar, and advances the epoch of foo-2.
	var adopted []string
	for _, adoption := range p.TopicData.Adoptions {
		adopted = append(adopted, fmt.Sprintf("%s:%d", adoption.Topic, adoption.Count))
	}
	const wantAdopted = "bar:1 foo:4 new:1"
	if got := strings.Join(adopted, " "); got != wantAdopted {
		t.Errorf("adopted %q, want %q", got, wantAdopted)
	}
	if data := p.TopicData; data.OutdatedCount != 1 || data.MetadataLoss != reconcile.Certain {
		t.Errorf("got %+v, want one outdated partition and a certain loss of metadata", data)
	}

	want := map[string]disks.Danger{"foo-1": disks.NotReplica}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("endangered %v, want %v", got, want)
	}
	if b := p.Brokers[0]; b.NodeID != 4 || b.Registered || b.Partitions != 7 || len(b.Unreadable) != 1 {
		t.Errorf("broker = %+v, want unregistered broker 4 with 7 partitions, 1 of them unreadable", b)
	}

	message := strings.Join(p.Warnings, "\n")
	for _, text := range []string{"foo-1", ") is not registered in the metadata", "Broker 4 ("} {
		if !strings.Contains(message, text) {
			t.Errorf("the warnings lack %q:\n%s", text, message)
		}
	}
	if !strings.Contains(Text(p), "1 partition had a leader election that the log does not contain") {
		t.Errorf("the text does not report the newer leader epoch:\n%s", Text(p))
	}
}

func TestUnformattedBrokerDirIsRejected(t *testing.T) {
	opts := Options{Dead: []int32{2, 3}, Node: -1, Inventories: inventoriesOf(collectDirectory(t, "x", fstest.MapFS{}))}
	_, err := NewPlan(copiesOf(t, staticQuorumOfThree()[0]), opts)
	if want := `cannot use "x" as a broker's log directory: `; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("NewPlan error = %v, want %q", err, want)
	}
}
