package kafka_test

import (
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// loadShared returns the end offset of the state in a new view that uses downloads.
func loadShared(servers []string, downloads *kafka.Downloads) (int64, error) {
	cluster, err := kafka.Connect(kafka.Options{Servers: servers})
	if err != nil {
		return 0, err
	}
	view, err := kafka.OpenView(cluster, kafka.ViewOptions{Downloads: downloads, OnlyState: true})
	if err != nil {
		return 0, err
	}
	defer view.Close()

	log, err := metalog.OpenLog(view, metalog.PartitionDir, view.Name)
	if err != nil {
		return 0, err
	}
	state, _, err := image.LoadSkippingDamage(log, image.End)
	if err != nil {
		return 0, err
	}
	return state.Provenance.Offset + 1, nil
}

// Views that share their downloads are always current, and fetch a snapshot only if they must.
func TestSharedDownloads(t *testing.T) {
	q, _, servers := newQuorum(t)
	var downloads kafka.Downloads
	defer downloads.Close()

	steps := []struct {
		name          string
		snapshot      int64
		end           int64
		leader        int32
		wantSnapshots int
	}{
		{"first read", snapshotEnds[1], snapshotEnds[1], leaderID, 1},
		{"new records", snapshotEnds[1], olderSnapshotEnd, leaderID, 0},
		{"unread records were deleted", newestSnapshotEnd, q.HighWatermark, leaderID, 1},
		{"second leader in the same epoch", newestSnapshotEnd, newestSnapshotEnd, 3, 1},
	}
	for _, step := range steps {
		snapshots := 0
		simulate.Do(func() {
			q.KeepOnlySnapshot(step.snapshot)
			q.HighWatermark = step.end
			q.Leader = step.leader
			q.Lie = func(req kmsg.Request, _ kmsg.Response) {
				if req.Key() == int16(kmsg.FetchSnapshot) {
					snapshots++
				}
			}
		})

		var group sync.WaitGroup
		for range 3 {
			group.Go(func() {
				if end, err := loadShared(servers, &downloads); err != nil || end != step.end {
					t.Errorf("%s: got end offset %d, %v; want %d", step.name, end, err, step.end)
				}
			})
		}
		group.Wait()
		simulate.Do(func() {
			if snapshots != step.wantSnapshots {
				t.Errorf("%s: %d snapshots were fetched, want %d", step.name, snapshots, step.wantSnapshots)
			}
		})
	}
}
