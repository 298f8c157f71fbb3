package timeline_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

const keepsLeader = -2

var (
	otherTopicID = metadata.UUID{9}
	firstDisk    = metadata.UUID{1, 1}
	secondDisk   = metadata.UUID{1, 2}
)

func registerBroker(node *lab.Node, epoch, id int32, process byte, disks ...metadata.UUID) {
	node.AppendVersion(epoch, 3, &metadata.RegisterBrokerRecord{
		BrokerId: id, IncarnationId: metadata.UUID{process}, Fenced: true, LogDirs: disks,
	})
}

// idle appends a no-op record after a pause. Each batch also takes one second.
func idle(node *lab.Node, epoch int32, pause time.Duration) {
	node.DelayMillis += (pause - time.Second).Milliseconds()
	node.Append(epoch, &metadata.NoOpRecord{})
}

// newBusyLedger returns a node on which broker 1 leads ledger-0, and broker 2 follows it and leads other-0.
func newBusyLedger() *lab.Node {
	node := newLedger(1)
	for _, id := range []int32{1, 2} {
		registerBroker(node, epoch1, id, 1)
		node.Append(epoch1, &metadata.UnfenceBrokerRecord{Id: id})
	}
	node.Append(epoch1, &metadata.TopicRecord{Name: "other", TopicId: otherTopicID},
		&metadata.PartitionRecord{TopicId: otherTopicID, Replicas: []int32{2, 1}, Isr: []int32{2, 1}, Leader: 2})
	idle(node, epoch1, time.Minute)
	return node
}

// fenceSecondBroker appends the batch with which the controller fences broker 2.
func fenceSecondBroker(node *lab.Node, epoch int32, wasLeader bool) {
	records := []metadata.Record{changeLedger(0, keepsLeader, 1)}
	if wasLeader {
		move := metadata.NewPartitionChangeRecord()
		move.TopicId = otherTopicID
		move.PartitionId = 0
		move.Leader = 1
		move.Isr = []int32{1}
		records = append(records, move)
	}
	node.AppendVersion(epoch, 1, append(records, &metadata.BrokerRegistrationChangeRecord{BrokerId: 2, Fenced: 1})...)
}

func TestPeriodWithoutRecordsHasTheOutagesAroundIt(t *testing.T) {
	node := newLedger(1).Append(epoch1, changeLedger(0, image.NoLeader))
	node.DelayMillis += 60_000
	node.Elect(epoch2, 1, 1)
	whole := readOutages(t, timeline.DefaultOptions(), node.Log(t))

	opts := timeline.DefaultOptions()
	opts.FromTime = int64(whole[0].StartTime) + 10_000
	opts.ToTime = opts.FromTime + 20_000
	outages := readOutages(t, opts, node.Log(t))
	checkOutageTexts(t, outages,
		"partition ledger-0 was offline", "the quorum had no leader until controller 1 was elected in epoch 2")
	for _, o := range outages {
		if o.DurationMs != 20_000 || !o.BeganEarlier || o.Outcome != outage.EndUnknown {
			t.Errorf("got %+v, want an outage that lasts through the 20 seconds", o)
		}
	}
}

func TestMinISRFromTheBrokersFiles(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.Static.Defaults = map[string]string{topicconfig.MinISR: "2"}
	node := newLedger(1).Append(epoch1, changeLedger(0, 1, 1))
	checkOutageTexts(t, readOutages(t, opts, node.Log(t)), "partition ledger-0 was below min.insync.replicas=2")
}

func TestDirectoryIsUnavailableWhileItHasReplicas(t *testing.T) {
	moveReplica := metadata.NewPartitionChangeRecord()
	moveReplica.TopicId = ledgerID
	moveReplica.PartitionId = 0
	moveReplica.Directories = []metadata.UUID{firstDisk}

	failures := map[string]func(*lab.Node){
		"while running": func(n *lab.Node) {
			n.AppendVersion(epoch1, 2, &metadata.BrokerRegistrationChangeRecord{
				BrokerId: 1, LogDirs: []metadata.UUID{firstDisk},
			})
		},
		"at a restart": func(n *lab.Node) { registerBroker(n, epoch1, 1, 2, firstDisk) },
	}
	ends := []struct {
		end  func(*lab.Node)
		want outage.Outcome
	}{
		{func(*lab.Node) {}, outage.NotEnded},
		{func(n *lab.Node) { registerBroker(n, epoch1, 1, 3, firstDisk, secondDisk) }, outage.Recovered},
		{func(n *lab.Node) { n.AppendVersion(epoch1, 1, moveReplica) }, outage.Removed},
		{func(n *lab.Node) { n.Append(epoch1, &metadata.RemoveTopicRecord{TopicId: ledgerID}) }, outage.Removed},
	}
	for name, fail := range failures {
		for i, test := range ends {
			t.Run(fmt.Sprint(name, " ", i), func(t *testing.T) {
				node := newSingleVoter()
				registerBroker(node, epoch1, 1, 1, firstDisk, secondDisk)
				node.Append(epoch1, &metadata.TopicRecord{Name: "ledger", TopicId: ledgerID})
				node.AppendVersion(epoch1, 1, &metadata.PartitionRecord{
					TopicId: ledgerID, Replicas: []int32{1}, Isr: []int32{1}, Leader: image.NoLeader,
					Directories: []metadata.UUID{secondDisk},
				})
				fail(node)
				const afterFailure = 5
				node.Append(epoch1, &metadata.NoOpRecord{})
				test.end(node)

				for _, from := range []int64{0, afterFailure} {
					opts := timeline.DefaultOptions()
					opts.From = from
					opts.Kinds = []timeline.Kind{timeline.DirectoryFailed}
					got := readOutages(t, opts, node.Log(t))
					if len(got) != 1 || got[0].DirectoryID != secondDisk.String() || got[0].Outcome != test.want {
						t.Errorf("from offset %d: got %+v, want one outage with the outcome %s", from, got, test.want)
					}
				}
			})
		}
	}
}
