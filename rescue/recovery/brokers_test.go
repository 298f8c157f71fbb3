package recovery

import (
	"fmt"
	"maps"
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

	inventories := inventoriesOf(collectDirectory(t, "broker4", dir))
	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode, Inventories: inventories}, a)
	broker := p.Brokers[0]
	got := map[string]disks.Danger{}
	for _, e := range broker.Endangered {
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
	if p.TopicData.OutdatedCount != 1 {
		t.Errorf("outdated partitions = %d, want 1", p.TopicData.OutdatedCount)
	}
	if p.TopicData.MetadataLoss != reconcile.Certain {
		t.Errorf("metadata loss = %v, want %v", p.TopicData.MetadataLoss, reconcile.Certain)
	}

	want := map[string]disks.Danger{"foo-1": disks.NotReplica}
	if !maps.Equal(got, want) {
		t.Errorf("endangered %v, want %v", got, want)
	}
	if broker.NodeID != 4 {
		t.Errorf("broker ID = %d, want 4", broker.NodeID)
	}
	if broker.Partitions != 7 {
		t.Errorf("partitions = %d, want 7", broker.Partitions)
	}
	if len(broker.Unreadable) != 1 {
		t.Errorf("unreadable partitions = %d, want 1", len(broker.Unreadable))
	}
	if broker.Registered {
		t.Error("Registered = true, want false")
	}

	message := strings.Join(p.Warnings, "\n")
	wantParts := []string{"foo-1", ") is not registered in the metadata", "Broker 4 ("}
	for _, text := range wantParts {
		if !strings.Contains(message, text) {
			t.Errorf("the warnings lack %q:\n%s", text, message)
		}
	}
	if !strings.Contains(Text(p), "1 partition had a leader election that the log does not contain") {
		t.Errorf("the text does not report the newer leader epoch:\n%s", Text(p))
	}
}

func TestUnformattedBrokerDirIsRejected(t *testing.T) {
	unformatted := collectDirectory(t, "x", fstest.MapFS{})
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode, Inventories: inventoriesOf(unformatted)}
	_, err := NewPlan(copiesOf(t, staticQuorumOfThree()[0]), opts)
	if want := `cannot use "x" as a broker's log directory: `; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("NewPlan error = %v, want %q", err, want)
	}
}
