package copies_test

import (
	"errors"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestReadIfSupportedFindsFeatureInIntactLog(t *testing.T) {
	const epoch = 1
	enable := &metadata.FeatureLevelRecord{Name: "automq.version", FeatureLevel: 1}
	disable := &metadata.FeatureLevelRecord{Name: "automq.version"}
	newNode := func() *lab.Node { return lab.NewNode(1).Elect(epoch, 1, 1) }

	tests := []struct {
		name         string
		node         *lab.Node
		wantRejected bool
	}{
		{"no feature", newNode(), false},
		{"in a segment", newNode().Append(epoch, enable), true},
		{"only in a snapshot", newNode().SnapshotOf([]metadata.Record{enable}, 1, epoch), true},
		{"disabled again", newNode().Append(epoch, enable).Append(epoch, disable), false},
	}
	for _, test := range tests {
		_, err := copies.ReadIfSupported([]*metalog.Log{test.node.Log(t)})
		_, isRejected := errors.AsType[*distribution.Error](err)
		if isRejected != test.wantRejected || (err != nil && !isRejected) {
			t.Errorf("%s: got error %v, want a rejection: %t", test.name, err, test.wantRejected)
		}
	}
}
