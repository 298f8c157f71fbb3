package timeline_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// failOver elects a controller after a pause, and lets it write its first record a second later.
func failOver(node *lab.Node, epoch int32, pause time.Duration) {
	node.DelayMillis += (pause - time.Second).Milliseconds()
	node.Elect(epoch, 1, 1).Append(epoch, &metadata.NoOpRecord{})
}

// dropFollower appends the record with which the leader of ledger-0 removes broker 2 from the ISR.
func dropFollower(node *lab.Node, epoch int32) { node.Append(epoch, changeLedger(0, keepsLeader, 1)) }

func TestStalls(t *testing.T) {
	const session, lag = 11_250, 45_000 // the windows for Kafka's defaults
	tests := []struct {
		name    string
		history func(*lab.Node)
		options func(*timeline.Options)
		want    []int64 // the lengths of the stalls of ledger-0, in milliseconds
	}{
		{
			name:    "a leader is fenced",
			history: func(n *lab.Node) { fenceSecondBroker(n, epoch1, true) },
			want:    []int64{session},
		},
		{
			name:    "a broker that leads nothing is fenced",
			history: func(n *lab.Node) { fenceSecondBroker(n, epoch1, false) },
			want:    []int64{session},
		},
		{
			name:    "another session timeout",
			history: func(n *lab.Node) { fenceSecondBroker(n, epoch1, true) },
			options: func(o *timeline.Options) { o.Timeouts.Session = 20 * time.Second },
			want:    []int64{25_000},
		},
		{
			name: "a controlled shutdown",
			history: func(n *lab.Node) {
				shutdown := &metadata.BrokerRegistrationChangeRecord{BrokerId: 2, InControlledShutdown: 1}
				n.AppendVersion(epoch1, 1, shutdown)
				fenceSecondBroker(n, epoch1, true)
			},
		},
		{
			name: "the fencing is divided into batches",
			history: func(n *lab.Node) {
				dropFollower(n, epoch1)
				n.DelayMillis -= 900
				n.Append(epoch1, &metadata.FenceBrokerRecord{Id: 2})
			},
			want: []int64{session},
		},
		{
			name: "the leader removes the broker shortly before the controller fences it",
			history: func(n *lab.Node) {
				dropFollower(n, epoch1)
				idle(n, epoch1, 100*time.Millisecond)
				n.DelayMillis -= 900
				n.Append(epoch1, &metadata.FenceBrokerRecord{Id: 2})
			},
			want: []int64{lag},
		},
		{
			name: "a quiet hour follows",
			history: func(n *lab.Node) {
				dropFollower(n, epoch1)
				idle(n, epoch1, time.Hour)
				n.Append(epoch1, &metadata.FenceBrokerRecord{Id: 2})
			},
			want: []int64{lag},
		},
		{
			name:    "a follower falls behind",
			history: func(n *lab.Node) { dropFollower(n, epoch1) },
			want:    []int64{lag},
		},
		{
			name:    "another lag time",
			history: func(n *lab.Node) { dropFollower(n, epoch1) },
			options: func(o *timeline.Options) { o.Timeouts.Lag = 10 * time.Second },
			want:    []int64{15_000},
		},
		{
			name: "a reassignment removes the follower",
			history: func(n *lab.Node) {
				r := changeLedger(0, keepsLeader, 1)
				r.Replicas = []int32{1}
				n.Append(epoch1, r)
			},
		},
		{
			name:    "a clean failover",
			history: func(n *lab.Node) { failOver(n, epoch2, time.Minute) },
		},
		{
			name: "the window reaches the first record of the controller",
			history: func(n *lab.Node) {
				failOver(n, epoch2, time.Minute)
				idle(n, epoch2, 10*time.Second)
				fenceSecondBroker(n, epoch2, true)
			},
			want: []int64{session + 61_000 + 11_000},
		},
		{
			name: "the window does not reach the first record of the controller",
			history: func(n *lab.Node) {
				failOver(n, epoch2, time.Minute)
				idle(n, epoch2, 11*time.Second)
				fenceSecondBroker(n, epoch2, true)
			},
			want: []int64{session},
		},
		{
			name: "the controller becomes active long after its election",
			history: func(n *lab.Node) {
				n.Elect(epoch2, 1, 1)
				idle(n, epoch2, time.Minute)
				fenceSecondBroker(n, epoch2, true)
			},
			want: []int64{session + 62_000},
		},
		{
			name: "an earlier controller was active only briefly",
			history: func(n *lab.Node) {
				failOver(n, epoch2, time.Minute)
				failOver(n, epoch2+1, time.Minute)
				dropFollower(n, epoch2+1)
			},
			want: []int64{lag + 2*61_000 + 1000},
		},
		{
			name: "a new process registers, and the ISR stays the same",
			history: func(n *lab.Node) {
				registerBroker(n, epoch1, 2, 2)
				idle(n, epoch1, 20*time.Second)
				n.Append(epoch1, &metadata.UnfenceBrokerRecord{Id: 2})
				idle(n, epoch1, time.Minute)
			},
			want: []int64{session + 21_000},
		},
		{
			name: "the leader removes the new process",
			history: func(n *lab.Node) {
				registerBroker(n, epoch1, 2, 2)
				dropFollower(n, epoch1)
				idle(n, epoch1, time.Minute)
			},
			want: []int64{session + 1000},
		},
		{
			name: "the range begins before the new process is unfenced",
			history: func(n *lab.Node) {
				registerBroker(n, epoch1, 2, 2)
				idle(n, epoch1, 20*time.Second)
				n.Append(epoch1, &metadata.UnfenceBrokerRecord{Id: 2})
			},
			options: func(o *timeline.Options) { o.From = 11 }, // the record after the registration
			want:    []int64{21_000},
		},
		{
			name: "a new process registers after the fencing",
			history: func(n *lab.Node) {
				fenceSecondBroker(n, epoch1, true)
				registerBroker(n, epoch1, 2, 2)
			},
			want: []int64{session},
		},
		{
			name:    "the range ends before the fencing",
			history: func(n *lab.Node) { fenceSecondBroker(n, epoch1, true) },
			options: func(o *timeline.Options) { o.To = 9 }, // the record after the idle minute
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			node := newBusyLedger()
			test.history(node)
			opts := timeline.DefaultOptions()
			opts.Topic = selector.NewTopic("ledger")
			opts.Kinds = []timeline.Kind{timeline.PartitionStalled}
			if test.options != nil {
				test.options(&opts)
			}

			var got []int64
			for _, o := range readOutages(t, opts, node.Log(t)) {
				got = append(got, o.DurationMs)
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("got stalls of %v ms, want %v:\n%s",
					got, test.want, renderText(t, readEvents(t, opts, node.Log(t)), 0))
			}
		})
	}
}

// TestTotalsMatchTheOutages compares the running totals with the seconds that the single outages cover.
func TestTotalsMatchTheOutages(t *testing.T) {
	for seed := range uint64(sampling.Repetitions(20)) {
		opts := timeline.Options{Range: metalog.Whole()}
		opts.Timeouts = outage.Timeouts{Session: 4 * time.Second, Lag: 4 * time.Second} // whole seconds in each window
		node := lab.NewNode(1)
		for _, r := range chaoticRecords(seed, chaoticLength) {
			node.DelayMillis += 1000 // the totals can join outages that are only a second apart
			appendChaotic(node, r)
		}
		report := readEvents(t, opts, node.Log(t)).Outages()

		const allTopics = ""
		seconds := map[string]map[int64]bool{} // true if recorded
		for _, o := range report.Outages(outage.MaxListed) {
			for name := range o.Partitions() {
				for _, topic := range []string{name, allTopics} {
					if seconds[topic] == nil {
						seconds[topic] = map[int64]bool{}
					}
					for at := o.Start; at < o.End; at += 1000 {
						seconds[topic][at] = seconds[topic][at] || !o.IsUpperBound()
					}
				}
			}
		}

		overall := outage.TopicTotal{Topic: allTopics, UpTo: report.UpTo, Recorded: report.Recorded}
		for _, got := range append(report.Topics, overall) {
			upTo := time.Duration(len(seconds[got.Topic])) * time.Second
			levels := slices.Collect(maps.Values(seconds[got.Topic]))
			recorded := time.Duration(sliceutil.CountTrue(levels...)) * time.Second
			if got.UpTo != upTo || got.Recorded != recorded {
				t.Errorf("seed %d: got %+v, want up to %v, of which %v are recorded", seed, got, upTo, recorded)
			}
		}
	}
}
