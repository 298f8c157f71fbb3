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

// collected returns the facts about a log directory that has the given path and files.
func collected(t *testing.T, path string, files fstest.MapFS) *collect.Directory {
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

// TestBrokersAreHeldAgainstTheSeed has a partition of every fate on a broker's disk.
func TestBrokersAreHeldAgainstTheSeed(t *testing.T) {
	foo, bar, other := clusterid.ID{1}, clusterid.ID{2}, clusterid.ID{3}
	partition := func(topic clusterid.ID, id int32, epoch int32, replicas ...int32) *metadata.PartitionRecord {
		r := metadata.NewPartitionRecord()
		r.TopicId, r.PartitionId, r.Replicas, r.Isr, r.Leader, r.LeaderEpoch = topic, id, replicas, replicas, replicas[0], epoch
		return r
	}
	a := newNode(1).elect(1, 1, 1, 2, 3).add(1,
		&metadata.TopicRecord{Name: "foo", TopicId: foo}, &metadata.TopicRecord{Name: "bar", TopicId: bar},
		partition(foo, 0, 5, 4, 5), partition(foo, 1, 5, 5), partition(foo, 2, 5, 4), partition(bar, 0, 0, 4),
	)
	dir := fstest.MapFS{"meta.properties": &fstest.MapFile{Data: []byte("version=1\ncluster.id=" + labCluster + "\nnode.id=4\n")}}
	replica := func(name string, topic clusterid.ID, epoch int) {
		dir[name+"/partition.metadata"] = &fstest.MapFile{Data: []byte("version: 0\ntopic_id: " + topic.String())}
		dir[name+"/leader-epoch-checkpoint"] = &fstest.MapFile{Data: fmt.Appendf(nil, "0\n1\n%d 0\n", epoch)}
	}
	replica("foo-0", foo, 5)
	replica("foo-1", foo, 5)
	replica("foo-2", foo, 6)
	replica("foo-3", foo, 0)
	replica("bar-0", other, 0)
	replica("new-0", clusterid.ID{4}, 0)
	dir["odd-0/00000000000000000000.log"] = &fstest.MapFile{}
	dir["__cluster_metadata-0/quorum-state"] = &fstest.MapFile{}

	p := planned(t, Options{Dead: []int32{2, 3}, Node: -1, Inventories: inventoriesOf(collected(t, "broker4", dir))}, a)
	got := map[string]disks.Danger{}
	for _, e := range p.Brokers[0].Endangered {
		got[e.Partition] = e.Danger
	}

	// The plan adopts foo-3, new-0 and the recreated bar, and advances the epoch of foo-2.
	var adopted []string
	for _, adoption := range p.TopicData.Adoptions {
		adopted = append(adopted, fmt.Sprintf("%s:%d", adoption.Topic, adoption.Count))
	}
	if got, want := strings.Join(adopted, " "), "bar:1 foo:4 new:1"; got != want {
		t.Errorf("adopted %q, want %q", got, want)
	}
	if data := p.TopicData; data.OutdatedCount != 1 || data.MetadataLoss != reconcile.Certain {
		t.Errorf("got %+v, want one outdated partition and a certain loss of metadata", data)
	}

	want := map[string]disks.Danger{"foo-1": disks.NotReplica}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("endangered %v, want %v", got, want)
	}
	if b := p.Brokers[0]; b.NodeID != 4 || b.Registered || b.Partitions != 7 || len(b.Unreadable) != 1 {
		t.Errorf("%+v", b)
	}
	words := strings.Join(p.Warnings, "\n")
	for _, text := range []string{"foo-1", ") is not registered in the metadata", "Broker 4 ("} {
		if !strings.Contains(words, text) {
			t.Errorf("%q is not said in %s", text, words)
		}
	}
	if !strings.Contains(Text(p), "1 partition had a leader election that the log does not contain") {
		t.Errorf("the text does not report the newer leader epoch:\n%s", Text(p))
	}
}

func TestBrokerDirOfNobodyIsRefused(t *testing.T) {
	_, err := NewPlan(copiesOf(t, quorumOfThree()[0]), Options{Dead: []int32{2, 3}, Node: -1, Inventories: inventoriesOf(collected(t, "x", fstest.MapFS{}))})
	if err == nil || !strings.Contains(err.Error(), `cannot use "x" as a broker's log directory: `) {
		t.Errorf("error %v", err)
	}
}
