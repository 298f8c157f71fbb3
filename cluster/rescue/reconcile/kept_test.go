package reconcile_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/rescue/reconcile"
	"github.com/kraftctl/kraftctl/clusterid"
)

// The planner does not search a broker for endangered replicas if all of them are kept.
func TestKeepsAllReplicas(t *testing.T) {
	topicID := clusterid.ID{0: 1, 15: 9}
	replica := func(name string, id clusterid.ID) facts.ReplicaList {
		return facts.NewReplicaList(facts.Replica{Name: name, TopicID: id})
	}
	assigned := replica("ledger-0", topicID)

	tests := []struct {
		name          string
		broker, owner int32 // owner is the node ID in meta.properties
		first, second facts.ReplicaList
		want          bool
	}{
		{name: "assigned", broker: 1, owner: 1, first: assigned, want: true},
		{name: "not assigned", broker: 7, owner: 7, first: assigned},
		{name: "disk of another broker", broker: 1, owner: 7, first: assigned},
		{name: "in two directories", broker: 1, owner: 1, first: assigned, second: assigned},
		{name: "no topic ID", broker: 1, owner: 1, first: replica("ledger-0", clusterid.Zero)},
		{name: "other topic ID", broker: 1, owner: 1, first: replica("ledger-0", clusterid.ID{0: 2, 15: 9})},
		{name: "copied by hand", broker: 1, owner: 1, first: assigned, second: replica("copy-0", topicID)},
		{name: "nonstandard name", broker: 1, owner: 1, first: replica("ledger-00", topicID)},
	}
	for _, test := range tests {
		inventory := reconcile.Inventory{BrokerID: test.broker}
		for _, list := range []facts.ReplicaList{test.first, test.second} {
			inventory.Directories = append(inventory.Directories, &facts.Directory{
				Meta:     facts.Observe(facts.Meta{NodeID: &test.owner}),
				Contents: facts.Observe(&facts.Contents{Replicas: list}),
			})
		}

		result, err := reconcile.Reconcile(&reconcile.Input{
			Metadata:           metadataWithTopic("ledger", topicID, "delete"),
			MetadataIsComplete: true,
			Inventories:        []reconcile.Inventory{inventory},
			FindDeletedTopics: func(unknown map[clusterid.ID]bool) (map[clusterid.ID]bool, error) {
				return unknown, nil
			},
		})
		if err != nil {
			t.Fatalf("%s: %v", test.name, err)
		}
		if got := result.KeepsAllReplicas(&inventory); got != test.want {
			t.Errorf("%s: KeepsAllReplicas() = %t, want %t", test.name, got, test.want)
		}
	}
}
