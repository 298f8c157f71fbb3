package recovery

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// collectDirectory writes files to a temporary log directory and reads it back. The result
// reports path as its location.
func collectDirectory(t *testing.T, path string, files fstest.MapFS) *facts.Directory {
	t.Helper()
	root := t.TempDir()
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}

	dir := ondisk.ReadDirectory(fsx.OS{}, root)
	ondisk.ExamineStopped(dir, fsx.OS{})
	dir.Path = path
	return dir
}

// inventoriesOf returns the inventories of the stopped brokers that own dirs.
func inventoriesOf(dirs ...*facts.Directory) []reconcile.Inventory {
	const isRunning = false
	var inventories []reconcile.Inventory
	for _, dir := range dirs {
		inventories = reconcile.AddDirectory(inventories, dir, isRunning)
	}
	return inventories
}

// planWithMismatchedBroker returns a plan that includes the disk of broker 4, whose replicas
// differ from the metadata in every possible way.
func planWithMismatchedBroker(t *testing.T) *Plan {
	t.Helper()
	foo := clusterid.ID{1}
	bar := clusterid.ID{2}
	recreatedBar := clusterid.ID{3}
	unknownTopic := clusterid.ID{4}
	const fooEpoch = 5

	partition := func(topic clusterid.ID, id, leaderEpoch int32, replicas []int32) *metadata.PartitionRecord {
		r := metadata.NewPartitionRecord()
		r.TopicId = topic
		r.PartitionId = id
		r.Replicas = replicas
		r.Isr = replicas
		r.Leader = replicas[0]
		r.LeaderEpoch = leaderEpoch
		return r
	}
	controller := newNode(1).elect(1, 1, 1, 2, 3).add(1,
		&metadata.TopicRecord{Name: "foo", TopicId: foo},
		&metadata.TopicRecord{Name: "bar", TopicId: bar},
		partition(foo, 0, fooEpoch, []int32{4, 5}),
		partition(foo, 1, fooEpoch, []int32{5}),
		partition(foo, 2, fooEpoch, []int32{4}),
		partition(bar, 0, 0, []int32{4}),
	)

	files := fstest.MapFS{
		"meta.properties":                   {Data: []byte("version=1\ncluster.id=" + labCluster + "\nnode.id=4\n")},
		"odd-0/00000000000000000000.log":    {}, // unreadable, because it has no partition.metadata
		"__cluster_metadata-0/quorum-state": {}, // not a replica
	}
	addReplica := func(name string, topic clusterid.ID, leaderEpoch int) {
		files[name+"/partition.metadata"] = topicIDFile(topic)
		files[name+"/leader-epoch-checkpoint"] = &fstest.MapFile{Data: fmt.Appendf(nil, "0\n1\n%d 0\n", leaderEpoch)}
	}
	addReplica("foo-0", foo, fooEpoch)   // matches the metadata
	addReplica("foo-1", foo, fooEpoch)   // not assigned to this broker
	addReplica("foo-2", foo, fooEpoch+1) // newer leader epoch
	addReplica("foo-3", foo, 0)          // unknown partition
	addReplica("bar-0", recreatedBar, 0) // different topic ID
	addReplica("new-0", unknownTopic, 0) // unknown topic

	inventories := inventoriesOf(collectDirectory(t, "broker4", files))
	return mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode, Inventories: inventories}, controller)
}

// TestNewerReplicasUpdateTheMetadata checks that the plan adds foo-3, new-0 and the recreated
// bar to the metadata, and reports the newer leader epoch of foo-2.
func TestNewerReplicasUpdateTheMetadata(t *testing.T) {
	plan := planWithMismatchedBroker(t)

	var adopted []string // TOPIC:PARTITION_COUNT
	for _, adoption := range plan.TopicData.Adoptions {
		adopted = append(adopted, fmt.Sprintf("%s:%d", adoption.Topic, adoption.Count))
	}
	const wantAdopted = "bar:1 foo:4 new:1"
	if got := strings.Join(adopted, " "); got != wantAdopted {
		t.Errorf("adopted topics = %q, want %q", got, wantAdopted)
	}
	if plan.TopicData.OutdatedCount != 1 {
		t.Errorf("outdated partitions = %d, want 1", plan.TopicData.OutdatedCount)
	}
	if plan.TopicData.MetadataLoss != reconcile.Certain {
		t.Errorf("metadata loss = %v, want %v", plan.TopicData.MetadataLoss, reconcile.Certain)
	}

	const want = "1 partition had a leader election that the log does not contain"
	if text := PlanText(plan); !strings.Contains(text, want) {
		t.Errorf("the plan lacks %q:\n%s", want, text)
	}
}

// TestBrokerDiskIsComparedWithSeed checks the differences that remain between the disk and
// the seed (the recovered metadata log).
func TestBrokerDiskIsComparedWithSeed(t *testing.T) {
	plan := planWithMismatchedBroker(t)
	broker := plan.Brokers[0]

	got := map[string]replicadiff.Danger{}
	for _, replica := range broker.Endangered {
		got[replica.Partition] = replica.Danger
	}
	want := map[string]replicadiff.Danger{"foo-1": replicadiff.NotReplica}
	if !maps.Equal(got, want) {
		t.Errorf("endangered replicas = %v, want %v", got, want)
	}

	if broker.NodeID != 4 {
		t.Errorf("broker ID = %d, want 4", broker.NodeID)
	}
	if broker.Partitions != 7 {
		t.Errorf("partitions = %d, want 7 (six replicas and odd-0)", broker.Partitions)
	}
	if len(broker.Unreadable) != 1 {
		t.Errorf("unreadable partitions = %d, want 1", len(broker.Unreadable))
	}
	if broker.Registered {
		t.Error("Registered = true, want false")
	}

	checkWarns(t, plan, "foo-1")
	checkWarns(t, plan, "Broker 4 (")
	checkWarns(t, plan, ") is not registered in the metadata")
}

func TestUnformattedBrokerDirIsRejected(t *testing.T) {
	unformatted := collectDirectory(t, "x", fstest.MapFS{})
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode, Inventories: inventoriesOf(unformatted)}
	_, err := NewPlan(copiesOf(t, staticQuorumOfThree()[0]), opts)
	checkErrorContains(t, "NewPlan", err, `cannot use "x" as a broker's log directory: `)
}

// TestReplacedBrokerDiskDoesNotSurvive checks that a newly formatted disk does not count
// as one of the broker's registered directories.
func TestReplacedBrokerDiskDoesNotSurvive(t *testing.T) {
	broker := metadata.NewRegisterBrokerRecord()
	broker.BrokerId = 9
	broker.LogDirs = []metadata.UUID{diskOf(9, 0), diskOf(9, 1)}
	voter := staticQuorumOfThree()[0].addLatestVersion(1, broker)
	newDisk := inventoriesOf(collectDirectory(t, "new", newNode(9).files))

	t.Run("old directories are not reported as lost", func(t *testing.T) {
		opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode, Inventories: newDisk}
		_, err := NewPlan(copiesOf(t, voter), opts)

		hint := mustRefusal(t, err).Hint
		if want := fmt.Sprintf("--dead 2,3,%s,%s", diskOf(9, 0), diskOf(9, 1)); !strings.Contains(hint, want) {
			t.Errorf("hint = %q, want it to contain %q", hint, want)
		}
	})

	t.Run("old directories are reported as lost", func(t *testing.T) {
		opts := Options{
			Dead:            []int32{2, 3},
			DeadDirectories: []clusterid.ID{diskOf(9, 0), diskOf(9, 1)},
			Node:            defaultSeedNode,
			Inventories:     newDisk,
		}
		if _, err := NewPlan(copiesOf(t, voter), opts); err != nil {
			t.Errorf("NewPlan failed: %v", err)
		}
	})
}
