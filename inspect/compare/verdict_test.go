package compare_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

func TestUnreadNodeIsNeverSafeToStart(t *testing.T) {
	report := compareLogs(t, compare.Options{}, newNode(1).Log(t), newNode(2).Log(t))
	assertTextContains(t, report, "A leader elected by nodes 1 and 2 ", "No metadata log was read from node 3.")

	// The unread node cannot stand in for a voter with an empty log.
	report = compareLogs(t, compare.Options{}, newNode(1).Log(t), lab.NewNode(2).Log(t))
	assertTextContains(t, report, "Do not start nodes 1, 2 and 3 yet", "No metadata log was read from node 3.")
	if len(report.Verdict.Start) > 0 {
		t.Errorf("Start = %v, want no nodes", report.Verdict.Start)
	}
}

// Voters with empty disks have elected a leader in a later epoch than the last one of node 1.
func TestLogsWithoutCommonRecords(t *testing.T) {
	old := newNode(1).Append(firstEpoch, topic("orders"), &metadata.UnfenceBrokerRecord{Id: 11, Epoch: 1})
	empty := lab.NewNode(2).ElectBy(9, 2, []int32{2, 3}, allVoters...)

	report := compareLogs(t, compare.Options{}, old.Log(t), empty.Log(t), empty.Clone(3).Log(t))
	assertTextContains(t, report, "have no record in common", "Do not start nodes 1, 2 and 3")
}

func TestVerdictWithRunningMajority(t *testing.T) {
	orders := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	late := &metadata.TopicRecord{Name: "late", TopicId: metadata.UUID{2}}
	shared := func(id int32) *lab.Node {
		return newNode(id).Append(firstEpoch, orders).SetQuorumState(firstEpoch, 1, -1)
	}
	member := func(id int32) *lab.Node { return shared(id).Append(firstEpoch, &metadata.NoOpRecord{}) }
	startedEmpty := func(id int32) *lab.Node {
		return lab.NewNode(id).Elect(9, 1, allVoters...).SetQuorumState(9, 1, -1)
	}
	// This log has another record than the members at the same offset and epoch.
	diverged := func() *lab.Node { return shared(3).Append(firstEpoch, &metadata.FenceBrokerRecord{Id: 3}) }

	const isReplaceable = "The running voters need no repair for that node"
	tests := []struct {
		name     string
		running  []*lab.Node
		caughtUp []int32 // as reported by the first running node
		stopped  *lab.Node
		want     []string
	}{
		{
			name:    "leader has every topic",
			running: []*lab.Node{member(1), member(2)},
			stopped: diverged(),
			want:    []string{isReplaceable, "from offset 2 onward"},
		},
		{
			name:     "leader reports its followers",
			running:  []*lab.Node{member(1)},
			caughtUp: allVoters,
			stopped:  member(3).FlipBit(1).Append(firstEpoch, &metadata.NoOpRecord{}),
			want:     []string{isReplaceable, "(nodes 1 and 2) is running"},
		},
		{
			name:    "leader lacks a topic",
			running: []*lab.Node{member(1), member(2)},
			stopped: diverged().Append(firstEpoch, late),
			want:    []string{"Do not start node 3", "lacks topic late"},
		},
		{
			name:    "majority started empty",
			running: []*lab.Node{startedEmpty(1), startedEmpty(2)},
			stopped: shared(3),
			want:    []string{"Do not start node 3", "lacks topic orders"},
		},
		{
			name:    "leader was not read",
			running: []*lab.Node{member(2)},
			stopped: diverged(),
			want:    []string{"Do not start node 3", "the leader (node 1) was not read"},
		},
		{
			name:    "no majority is running",
			running: []*lab.Node{member(1)},
			stopped: diverged(),
			want:    []string{"Do not start these nodes together"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var logs []*metalog.Log
			for _, n := range append(test.running, test.stopped) {
				logs = append(logs, n.Log(t))
			}
			all, err := copies.Read(logs)
			if err != nil {
				t.Fatal(err)
			}
			for _, c := range all[:len(test.running)] {
				c.InUse = "by a running node"
			}
			all[0].CaughtUpVoters = test.caughtUp

			report, err := compare.Copies(all, compare.Options{})
			if err != nil {
				t.Fatal(err)
			}
			assertTextContains(t, report, test.want...)
			assertAgreement(t, report, wantDisagreement)
			if strings.Contains(textOf(report), "mv ") || strings.Contains(textOf(report), "kraftctl recover") {
				t.Errorf("the report has repair steps:\n%s", textOf(report))
			}
		})
	}
}
