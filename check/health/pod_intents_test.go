package health

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

func TestApplyPodIntents(t *testing.T) {
	tests := []struct {
		intent         podstatus.Intent
		affectsClients bool
		wantFix        string // the start of the fix; empty if the finding must be removed
	}{
		{intent: podstatus.Wanted, wantFix: "Start broker 3."},
		{intent: podstatus.Replacing},
		{intent: podstatus.Replacing, affectsClients: true, wantFix: "Wait until pod kafka-3 is ready."},
		{intent: podstatus.Removed, wantFix: "If the cluster still needs the node"},
	}
	for _, test := range tests {
		down := brokerDown.At(finding.Place{}, "broker 3 is down")
		down.NodeID = new(int32(3))
		down.Fix = startFix("broker", 3).Casef("If the broker is permanently lost").Thenf("Reassign its partitions.")
		down.AddTopics("orders")
		if test.affectsClients {
			down.Severity = finding.Error
		}
		pod := &podstatus.NodePod{Name: "kafka-3", Intent: test.intent}
		table := nodestate.Table{Nodes: []nodestate.Node{{ID: 3, Pod: pod}}}

		var got string
		if kept, _ := applyPodIntents([]finding.Finding{down}, table); len(kept) > 0 {
			got = kept[0].Fix.Text
		}
		isUnwantedStart := test.intent != podstatus.Wanted && strings.Contains(got, "Start")
		if !strings.HasPrefix(got, test.wantFix) || (got == "") != (test.wantFix == "") || isUnwantedStart {
			t.Errorf("%s: the fix is %q, want one that begins with %q", test.intent, got, test.wantFix)
		}
	}
}
