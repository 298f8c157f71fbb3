package command_test

import (
	"fmt"
	"os"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// countLogBytes adds the size of the records and snapshots in each response to sent.
func countLogBytes(sent *atomic.Int64) simulate.Lie {
	return func(_ kmsg.Request, resp kmsg.Response) {
		switch resp := resp.(type) {
		case *kmsg.FetchResponse:
			sent.Add(int64(len(resp.Topics[0].Partitions[0].RecordBatches)))
		case *kmsg.FetchSnapshotResponse:
			for _, topic := range resp.Topics {
				sent.Add(int64(len(topic.Partitions[0].Bytes)))
			}
		}
	}
}

// BenchmarkDoctorTraffic measures how much of the log of an idle week doctor fetches from a simulated
// controller. The log is that of 'biglog --partitions 1000 --hours 324'.
func BenchmarkDoctorTraffic(b *testing.B) {
	dir := b.TempDir()
	if err := simulate.WriteAged(dir, simulate.AgedOptions{Partitions: 1000, Hours: 324, Seed: 1}); err != nil {
		b.Fatal(err)
	}
	quorum, err := simulate.NewQuorum(os.DirFS(dir), metalog.PartitionDir)
	if err != nil {
		b.Fatal(err)
	}
	var sent atomic.Int64
	quorum.Leader = 1
	quorum.ClusterID = lab.ClusterID
	quorum.Lie = countLogBytes(&sent)
	listener := listenOnLoopback(b)
	go quorum.ServeController(1, listener)

	// The generated brokers do not exist, and their names must not be looked up.
	args := []string{"kraftctl", "doctor", kafka.Scheme + listener.Addr().String(), "--verbose"}
	const brokers = 6
	for id := range brokers {
		args = append(args, "--resolve", fmt.Sprintf("broker-%d.example.org:9092=127.0.0.1:1", id))
	}

	for b.Loop() {
		app, stdout, stderr := newCapturingApp()
		command.Main(args, app)
		if !strings.Contains(stdout.String(), "events of the last hour") {
			b.Fatalf("doctor did not check the recent events:\n%s%s", stdout, stderr)
		}
	}
	b.ReportMetric(float64(sent.Load())/1e6/float64(b.N), "MB-fetched/op")
}

// TestDoctorDownloadsLogOnce compares the traffic of doctor, which reads the leader's log several
// times, with that of a command that reads every file once.
func TestDoctorDownloadsLogOnce(t *testing.T) {
	t.Parallel()
	var sent atomic.Int64
	address := kafka.Scheme + serveController(t, listenOnLoopback(t), countLogBytes(&sent))

	runWithDeadline(t, "inspect", "verify", address)
	want := sent.Swap(0)

	// The two arguments are known to be one cluster only after both have been queried.
	report, _ := runWithDeadline(t, "doctor", address, address, "--timeout", "20s")
	if got := sent.Load(); got == 0 || got > want {
		t.Errorf("doctor fetched %d bytes, want between 1 and %d; it printed:\n%s", got, want, report)
	}
}

// serveIdleCluster serves the log of a cluster that has been idle for six hours, apart from one change to
// partition orders-0 half an hour ago. The newest snapshot follows that change. It returns the address.
func serveIdleCluster(t *testing.T, change *metadata.PartitionChangeRecord, lie simulate.Lie) string {
	t.Helper()
	const (
		epoch    = 1
		end      = 6 * 60 * 60 // each offset is one second
		changed  = end - 30*60
		snapshot = end - 10*60
	)
	topicID := metadata.UUID{0: 1, 15: 1}
	stateWith := func(leader int32) []metadata.Record {
		return []metadata.Record{
			&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 7},
			&metadata.TopicRecord{Name: "orders", TopicId: topicID},
			&metadata.PartitionRecord{TopicId: topicID, Replicas: []int32{4, 5}, Isr: []int32{leader}, Leader: leader},
			&metadata.ConfigRecord{
				ResourceType: image.TopicConfig, ResourceName: "orders",
				Name: "unclean.leader.election.enable", Value: metadata.Str("true"),
			},
		}
	}
	change.TopicId = topicID
	change.PartitionId = 0

	node := lab.NewNode(1)
	node.DelayMillis = time.Now().UnixMilli() - lab.BaseTimestamp - 1000*end
	node.Elect(epoch, 1, 1).Append(epoch, stateWith(4)...)
	for offset := 1 + len(stateWith(4)); offset < end; offset++ {
		if offset == changed {
			node.Append(epoch, change)
		} else {
			node.Append(epoch, &metadata.NoOpRecord{})
		}
	}
	node.SnapshotOf(stateWith(change.Leader), snapshot, epoch)

	quorum, err := simulate.NewQuorum(node.Files(), path.Join(node.Dir(), metalog.PartitionDir))
	if err != nil {
		t.Fatal(err)
	}
	quorum.Leader = 1
	quorum.ClusterID = lab.ClusterID
	quorum.Lie = lie
	listener := listenOnLoopback(t)
	go quorum.ServeController(1, listener)
	return kafka.Scheme + listener.Addr().String()
}

func TestDoctorDownloadsOlderRecordsOnlyIfInDoubt(t *testing.T) {
	t.Parallel()
	const (
		lastHours = 2 * 60 * 60 // no earlier offset is needed for the last hour
		unclean   = "partition orders-0 had an unclean leader election"
	)
	tests := []struct {
		name             string
		isr              []int32 // the ISR that the election sets; nil if it is unchanged
		failsOlder       bool    // the responses lack the older records
		wantOlderRecords bool
		want             string
	}{
		{name: "clean election", want: "events of the last hour"},
		{name: "unclean election", isr: []int32{5}, wantOlderRecords: true, want: unclean},
		{
			name: "failed download", isr: []int32{5}, failsOlder: true,
			wantOlderRecords: true, want: "may have been unclean",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			change := metadata.NewPartitionChangeRecord()
			change.Leader = 4
			if test.isr != nil {
				change.Leader = test.isr[0]
				change.Isr = test.isr
			}

			var hasOlderRecords atomic.Bool
			address := serveIdleCluster(t, change, func(req kmsg.Request, resp kmsg.Response) {
				fetch, isFetch := req.(*kmsg.FetchRequest)
				if !isFetch {
					return
				}
				// A fetch from offset 0 only asks for the newest snapshot.
				if offset := fetch.Topics[0].Partitions[0].FetchOffset; offset > 0 && offset < lastHours {
					hasOlderRecords.Store(true)
					if test.failsOlder {
						resp.(*kmsg.FetchResponse).Topics[0].Partitions[0].RecordBatches = nil
					}
				}
			})

			report, _ := runWithDeadline(t, "doctor", address, "--output", "json", "--timeout", "20s")
			if got := hasOlderRecords.Load(); got != test.wantOlderRecords || !strings.Contains(report, test.want) {
				t.Errorf("doctor fetched older records: %t, want %t; it printed:\n%s\nwant %q",
					got, test.wantOlderRecords, report, test.want)
			}
		})
	}
}
