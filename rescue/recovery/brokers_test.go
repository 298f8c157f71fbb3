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
	replica("new-0", other, 0)
	dir["odd-0/00000000000000000000.log"] = &fstest.MapFile{}
	dir["__cluster_metadata-0/quorum-state"] = &fstest.MapFile{}

	p := planned(t, Options{Dead: []int32{2, 3}, Node: -1, Brokers: []*collect.Directory{collected(t, "broker4", dir)}}, a)
	got := map[string]disks.Danger{}
	for _, e := range p.Brokers[0].Endangered {
		got[e.Partition] = e.Danger
	}
	want := map[string]disks.Danger{"foo-1": disks.NotReplica, "foo-2": disks.LaterLeaderEpoch, "foo-3": disks.UnknownTopic, "bar-0": disks.OtherTopicID, "new-0": disks.UnknownTopic}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("endangered %v, want %v", got, want)
	}
	if b := p.Brokers[0]; b.NodeID != 4 || b.Registered || b.Partitions != 7 || len(b.Unreadable) != 1 {
		t.Errorf("%+v", b)
	}
	words := strings.Join(p.Warnings, "\n")
	for _, text := range []string{"foo-3, new-0", "foo-2. The newer epoch proves that committed metadata records are missing", ") is not registered in the metadata", "Broker 4 ("} {
		if !strings.Contains(words, text) {
			t.Errorf("%q is not said in %s", text, words)
		}
	}
	if !strings.Contains(Text(p), "foo-2") {
		t.Error("the text does not name it")
	}
}

func TestBrokerDirOfNobodyIsRefused(t *testing.T) {
	_, err := NewPlan(copiesOf(t, quorumOfThree()[0]), Options{Dead: []int32{2, 3}, Node: -1, Brokers: []*collect.Directory{collected(t, "x", fstest.MapFS{})}})
	if err == nil || !strings.Contains(err.Error(), `cannot use "x" as a broker's log directory: `) {
		t.Errorf("error %v", err)
	}
}
