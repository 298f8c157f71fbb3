package survey_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// Kafka truncates the log at a corrupt batch, whether or not it supports the earlier records.
func TestUnknownRecordDoesNotMakeDamageFatal(t *testing.T) {
	const epoch = 1
	node := lab.NewNode(1).Elect(epoch, 1, 1).
		Append(epoch, &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}).
		Append(epoch, &metadata.Unknown{Key: 501, Raw: []byte{0}}).
		Append(epoch, &metadata.TopicRecord{Name: "a"}).FlipBit(2).
		Append(epoch, &metadata.NoOpRecord{})

	result, _, err := survey.Take(node.Log(t), survey.Options{Release: release.Newest()})
	if err != nil {
		t.Fatal(err)
	}
	if !result.HasKind(survey.RecordType) || !result.HasKind(survey.DamagedFile) {
		t.Fatalf("Obstacles = %+v, want an unsupported record and a damaged file", result.Obstacles)
	}
	if result.CorruptionIsFatal {
		t.Error("CorruptionIsFatal = true, want false")
	}
}
