package reconcile_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

func TestGapsBetweenAdoptedPartitionsAreLimited(t *testing.T) {
	tests := map[string]struct {
		topicCount int
		number     int32  // of the only partition of each topic
		want       string // a part of the error; empty for success
	}{
		"within the limits":     {topicCount: 2, number: 10_000},
		"too many in one topic": {topicCount: 1, number: 10_001, want: "10001 lower-numbered partitions are missing"},
		"too many in total":     {topicCount: 101, number: 10_000, want: "more than 1000000 partitions are missing"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var replicas []facts.Replica
			for i := range test.topicCount {
				topic := fmt.Sprintf("t%d", i)
				replicas = append(replicas, facts.Replica{
					Name:      fmt.Sprintf("%s-%d", topic, test.number),
					Topic:     topic,
					Partition: test.number,
					TopicID:   clusterid.ID{0: 2, 15: byte(i)},
				})
			}
			contents := &facts.Contents{Replicas: facts.NewReplicaList(replicas...)}
			dirs := []*facts.Directory{{Contents: facts.Observe(contents)}}

			_, err := reconcile.Reconcile(&reconcile.Input{
				Metadata:    metadataWithTopic("ledger", clusterid.ID{0: 1, 15: 9}, "delete"),
				Inventories: []reconcile.Inventory{{BrokerID: 1, Directories: dirs}},
			})
			if (err == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(err), test.want) {
				t.Errorf("Reconcile: error = %v, want %q", err, test.want)
			}
		})
	}
}
