package health_test

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// allocationsOfDiagnosis diagnoses a cluster in which every topic has an under-replicated partition.
func allocationsOfDiagnosis(t *testing.T, brokers, topics int32) float64 {
	t.Helper()

	state := image.New()
	for id := range brokers {
		state.Brokers[id] = &image.Broker{ID: id}
	}

	logDir := metadata.UUID{1}
	for i := range topics {
		name := fmt.Sprint("topic", i)
		replicas := []int32{i % brokers, (i + 1) % brokers, (i + 2) % brokers}
		partition := image.Partition{
			Leader:      replicas[0],
			Replicas:    replicas,
			ISR:         replicas[:2], // the third replica is out of sync
			Directories: []metadata.UUID{logDir, logDir, logDir},
		}

		// The last four bytes make the topic ID unique.
		var topicID metadata.UUID
		binary.BigEndian.PutUint32(topicID[12:], uint32(i))
		state.Topics.Put(topicID, name, []image.Partition{partition})
		state.Configs[image.Resource{Type: image.TopicConfig, Name: name}] = map[string]string{facts.MinISR: "2"}
	}

	cluster := &facts.Cluster{Version: facts.Observe(release.Newest())}
	cluster.StoredMetadata = facts.Observe(facts.StoredMetadata{State: &facts.Metadata{Image: state}})
	return testing.AllocsPerRun(1, func() {
		if len(health.Diagnose([]*facts.Cluster{cluster}).Findings) == 0 {
			t.Fatal("the under-replicated partitions were not reported")
		}
	})
}

func TestDiagnosisAllocatesLittlePerTopic(t *testing.T) {
	const (
		brokers = 100
		topics  = 2000
		limit   = 5 // allocations per topic
	)

	// Taking the difference between two cluster sizes cancels out the fixed costs.
	added := allocationsOfDiagnosis(t, brokers, 2*topics) - allocationsOfDiagnosis(t, brokers, topics)
	perTopic := added / topics
	t.Logf("%.1f allocations per topic", perTopic)
	if perTopic > limit {
		t.Errorf("with %d brokers, each topic costs %.1f allocations, want at most %d", brokers, perTopic, limit)
	}
}
