package command_test

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A controller sends all records before its newest snapshot at once, which is too much for one cause.
func TestTimelineDoesNotDownloadOlderRecordsForACause(t *testing.T) {
	t.Parallel()
	change := metadata.NewPartitionChangeRecord()
	change.Leader = image.NoLeader
	var sent atomic.Int64
	address := serveIdleCluster(t, change, countLogBytes(&sent))

	const afterSnapshot = "21300"
	runWithDeadline(t, "inspect", "timeline", address, "--from", afterSnapshot, "--kind", "topic-created")
	want := sent.Swap(0)

	report, _ := runWithDeadline(t, "inspect", "timeline", address, "--from", afterSnapshot)
	if got := sent.Load(); got > want {
		t.Errorf("the timeline fetched %d bytes, want at most the %d bytes for its events", got, want)
	}
	for _, phrase := range []string{"orders-0 was offline", "the records before offset 21000 were not searched"} {
		if !strings.Contains(report, phrase) {
			t.Errorf("got\n%s\nwant %q", report, phrase)
		}
	}
}
