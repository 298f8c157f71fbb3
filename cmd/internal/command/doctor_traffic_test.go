package command_test

import (
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/cluster/remote"
)

// TestDoctorDownloadsLogOnce compares the traffic of doctor, which reads the leader's log several
// times, with that of a command that reads every file once.
func TestDoctorDownloadsLogOnce(t *testing.T) {
	t.Parallel()
	var sent atomic.Int64
	address := remote.Scheme + serveController(t, listenOnLoopback(t), func(_ kmsg.Request, resp kmsg.Response) {
		switch resp := resp.(type) {
		case *kmsg.FetchResponse:
			sent.Add(int64(len(resp.Topics[0].Partitions[0].RecordBatches)))
		case *kmsg.FetchSnapshotResponse:
			for _, topic := range resp.Topics {
				sent.Add(int64(len(topic.Partitions[0].Bytes)))
			}
		}
	})

	runWithDeadline(t, "inspect", "verify", address)
	want := sent.Swap(0)

	// The two arguments are known to be one cluster only after both have been queried.
	report, _ := runWithDeadline(t, "doctor", address, address, "--timeout", "20s")
	if got := sent.Load(); got == 0 || got > want {
		t.Errorf("doctor fetched %d bytes, want between 1 and %d; it printed:\n%s", got, want, report)
	}
}
