package health

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/fixes"
)

func TestSixtyBrokersAreOneFinding(t *testing.T) {
	const brokers = 60
	for _, isFenced := range []bool{true, false} {
		state := image.New()
		for id := range int32(brokers) {
			state.Brokers[id] = &image.Broker{ID: id, Fenced: isFenced}
			partition := image.Partition{Leader: id, Replicas: []int32{id, (id + 1) % brokers}, ISR: []int32{id}}
			if isFenced {
				partition.Leader = -1
			}
			state.Topics.Put(metadata.UUID{1, byte(id)}, fmt.Sprint("topic", id), []image.Partition{partition})
		}
		cluster := &facts.Cluster{Version: facts.Observe(release.Newest())}
		cluster.StoredMetadata = facts.Observe(facts.StoredMetadata{State: &facts.Metadata{Image: state}})

		got := Diagnose([]*facts.Cluster{cluster}).Findings
		if len(got) != 1 || len(got[0].Topics) != brokers {
			t.Fatalf("with fenced brokers %t, the findings are %v, want one for all topics", isFenced, got)
		}
		fixes.Check(t, got[0])
	}
}

func TestGroupingKeepsEveryProhibition(t *testing.T) {
	var findings []finding.Finding
	for id := range int32(2 * advice.MaxSeparateFixes) {
		f := clusterrules.BrokerDown.At(finding.Place{}, "broker %d is down", id)
		f.NodeID = &id
		f.Fix = finding.Forbidf(finding.Format(id), "Do not format broker %d.", id).
			Then(advice.StartNodesFix("broker", id))
		findings = append(findings, f)
	}
	if got := groupSharedSymptoms(findings); len(got) != 1 || len(got[0].Forbids) != len(findings) {
		t.Errorf("groupSharedSymptoms() = %v with the fix %q, want one finding with all prohibitions", got, got[0].Fix)
	}
}
