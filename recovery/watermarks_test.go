package recovery

import (
	"reflect"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

func TestReadHighWatermarks(t *testing.T) {
	current := clusterid.ID{4}
	running := func(id clusterid.ID, number int32, committed, end int64) reconcile.Inventory {
		replicas := facts.NewReplicaList(facts.Replica{
			Name: metadata.PartitionName("orders", number), Topic: "orders", TopicID: id, Partition: number,
			EndOffset: end, Checkpoint: facts.Checkpoint{HighWatermark: committed},
		})
		dir := &facts.Directory{Contents: facts.Observe(&facts.Contents{Replicas: replicas})}
		return reconcile.Inventory{Running: true, Directories: []*facts.Directory{dir}}
	}
	data := &TopicData{
		Adoptions: []reconcile.Adoption{{Topic: "orders", TopicID: current.String(), Count: 4}},
		Losses: []reconcile.Loss{
			{Risk: reconcile.Risk{Cause: reconcile.SetAside, RequiresConsent: true}, Partitions: []string{"orders-0"}},
			{Risk: reconcile.Risk{Cause: reconcile.Diverged, RequiresConsent: true}, Partitions: []string{"orders-2"}},
		},
	}

	got, err := readHighWatermarks(image.New(), data, []reconcile.Inventory{
		running(current, 0, 90, 100),
		running(current, 0, 80, 100),
		running(current, 1, 90, 50),          // the checkpoint is ahead of the log
		running(current, 2, 90, 100),         // an accepted loss
		running(clusterid.ID{8}, 3, 90, 100), // an older topic of the same name
	})
	if want := (HighWatermarks{"orders": {90, 50, -1, -1}}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v and error %v, want %v", got, err, want)
	}
}
