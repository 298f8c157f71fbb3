package backup_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery/backup"
)

// liveStats counts the outcomes of the backups of a running node.
type liveStats struct {
	backups      int // all backups, including abandoned ones
	abandoned    int // backups that failed because the files changed during every attempt
	withSnapshot int // backups that contain a snapshot
	withCut      int // backups that omit an incomplete last batch
	retries      int // repeated attempts, over all backups
}

// TestBackupOfRunningNode takes backups while a node changes its files far more often
// than a real node does. Each backup must contain a state that the node really had.
func TestBackupOfRunningNode(t *testing.T) {
	const (
		seed        = 42
		minDuration = 2 * time.Second
		minBackups  = 20
	)
	node := newLiveNode(t, seed)
	stop := node.start()
	defer stop()

	var stats liveStats
	deadline := time.Now().Add(minDuration)
	for time.Now().Before(deadline) || stats.backups < minBackups {
		backUpLiveNode(t, node, &stats)
	}
	stop()

	t.Logf("%+v; the node ended with %d topics in epoch %d", stats, len(node.topics), node.epoch)
	if stats.abandoned > stats.backups/2 {
		t.Errorf("%d of %d backups were abandoned, want at most half", stats.abandoned, stats.backups)
	}
	if stats.withSnapshot == 0 {
		t.Errorf("none of %d backups had a snapshot, want at least 1", stats.backups)
	}
}

// backUpLiveNode takes and checks one backup of node, and adds its outcome to stats.
func backUpLiveNode(t *testing.T, node *liveNode, stats *liveStats) {
	t.Helper()
	round := stats.backups
	stats.backups++

	// Vary the options: every third backup is of the whole log, and the pause before a
	// retry cycles from 0 to 4 ms.
	pause := time.Duration(round%5) * time.Millisecond
	opts := backup.Options{
		Whole: round%3 == 0,
		Pause: func(int) {
			stats.retries++
			time.Sleep(pause)
		},
	}

	got, err := takeBackup(t, os.DirFS(filepath.Dir(node.dir)), metalog.PartitionDir, opts)
	if err != nil {
		if !strings.Contains(err.Error(), "changed during each of") {
			t.Fatalf("backup %d: %v", round, err)
		}
		stats.abandoned++
		return
	}

	if got.details.Snapshot != "" {
		stats.withSnapshot++
	}
	if got.details.Cut != nil {
		stats.withCut++
	}
	checkLiveBackup(t, node, got)
}

// checkLiveBackup checks that a backup has the topics that node had at the same offset and
// epoch.
func checkLiveBackup(t *testing.T, node *liveNode, got *openBackup) {
	t.Helper()
	if !got.details.HasIntactLog() {
		t.Fatalf("problems = %q, want none", got.details.Problems)
	}

	names := loadImage(t, got.FS, metalog.PartitionDir, image.End).Topics.Names()
	slices.Sort(names)

	end := logEnd{offset: got.details.EndOffset, epoch: int64(got.details.LastEpoch)}
	want, found := node.topicsAt(end)
	if !found {
		t.Errorf("the backup ends at %+v, where the node's log never ended", end)
	} else if !slices.Equal(names, want) {
		t.Errorf("topics at %+v = %q, want %q", end, names, want)
	}

	if got.details.NodeID != liveNodeID {
		t.Errorf("node ID = %d, want %d", got.details.NodeID, liveNodeID)
	}
	if got.details.Objects.Topics != len(names) {
		t.Errorf("number of topics = %d, want %d", got.details.Objects.Topics, len(names))
	}
}
