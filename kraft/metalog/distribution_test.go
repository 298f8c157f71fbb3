package metalog_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestPeekDistributionReadsOnlyTheBeginning(t *testing.T) {
	const epoch = 1
	feature := &metadata.FeatureLevelRecord{Name: "automq.version", FeatureLevel: 1}
	filler := &metadata.TopicRecord{Name: strings.Repeat("a", 20_000)}

	early := lab.NewNode(1).Append(epoch, feature)
	late := lab.NewNode(1)
	for late.Size() < 2<<20 {
		early.Append(epoch, filler)
		late.Append(epoch, filler)
	}
	late.Append(epoch, feature)

	if err := early.Log(t).PeekDistribution(); err == nil {
		t.Error("PeekDistribution missed a feature at the beginning of the log")
	}
	if err := late.Log(t).PeekDistribution(); err != nil {
		t.Errorf("PeekDistribution read the whole log: %v", err)
	}
	if err := late.Log(t).CheckDistribution(); err == nil {
		t.Error("CheckDistribution missed a feature at the end of the log")
	}
}
