package online

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/collect/ondisk"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// snapshotCounter counts how often snapshots are opened.
type snapshotCounter struct {
	fs.FS
	opened int
}

func (c *snapshotCounter) Open(name string) (fs.File, error) {
	if strings.HasSuffix(name, ".checkpoint") {
		c.opened++
	}
	return c.FS.Open(name)
}

// writeBusyLog writes a log directory with a single snapshot, and returns its path and the path of
// its segment.
func writeBusyLog(t *testing.T) (dir, segment string) {
	t.Helper()
	dir = t.TempDir()
	options := simulate.Options{Size: 1 << 20, SegmentSize: 1 << 30, Seed: 1, Partitions: 2000}
	if err := simulate.Write(dir, options); err != nil {
		t.Fatal(err)
	}

	logDir := filepath.Join(dir, metalog.PartitionDir)
	snapshots, _ := filepath.Glob(filepath.Join(logDir, "*.checkpoint"))
	segments, _ := filepath.Glob(filepath.Join(logDir, "*.log"))
	if len(snapshots) != 2 || len(segments) != 1 {
		t.Fatalf("got snapshots %v and segments %v, want 2 and 1", snapshots, segments)
	}
	if err := os.Remove(snapshots[0]); err != nil {
		t.Fatal(err)
	}
	return dir, segments[0]
}

// TestRecentChangesNeedNoSecondReplay verifies that the changes are found while an intact log is
// loaded, and that they always equal those from a separate replay.
func TestRecentChangesNeedNoSecondReplay(t *testing.T) {
	tests := []struct {
		name       string
		damage     func(segment []byte) []byte
		wantReplay bool
	}{
		{name: "intact", damage: func(segment []byte) []byte { return segment }},
		{
			name:       "incomplete last batch",
			damage:     func(segment []byte) []byte { return segment[:len(segment)-1] },
			wantReplay: true,
		},
		{
			name: "corrupt batch",
			damage: func(segment []byte) []byte {
				segment[len(segment)*3/4] ^= 0xff
				return segment
			},
			wantReplay: true,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dir, segment := writeBusyLog(t)
			data, err := os.ReadFile(segment)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(segment, test.damage(data), 0o600); err != nil {
				t.Fatal(err)
			}

			files := &snapshotCounter{FS: os.DirFS(dir)}
			log, err := metalog.OpenLog(files, metalog.PartitionDir, "log")
			if err != nil {
				t.Fatal(err)
			}
			node := facts.NodeOfDirectories([]*facts.Directory{{Path: dir}}, release.Newest(), nil)
			loaded, err := ondisk.ReadMetadataLog(node, log, &ondisk.Options{Changes: new(ondisk.ChangeFinder)})
			if err != nil {
				t.Fatal(err)
			}
			node.MetadataLog = facts.Observe(loaded)
			cluster := &Cluster{
				Facts: &facts.Cluster{Nodes: []*facts.Node{node}},
				Logs:  map[*facts.Node]*metalog.Log{node: log},
			}

			files.opened = 0
			got := new(Querier).readRecentChanges(cluster)
			if replayed := files.opened > 0; replayed != test.wantReplay {
				t.Errorf("got a second replay: %v, want %v", replayed, test.wantReplay)
			}

			want, err := timeline.ReadRecent(log, loaded.State.Provenance)
			if err != nil || len(want.Interruptions) == 0 {
				t.Fatalf("ReadRecent() = %+v, %v, want interruptions", want, err)
			}
			if !reflect.DeepEqual(got.Value, want) {
				t.Errorf("got changes %+v, want %+v", got, want)
			}
		})
	}
}

func TestChangesAreTrackedOnlyInANewerLog(t *testing.T) {
	dir, _ := writeBusyLog(t)
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, "log")
	if err != nil {
		t.Fatal(err)
	}
	node := facts.NodeOfDirectories([]*facts.Directory{{Path: dir}}, release.Newest(), nil)
	needs := &ondisk.Options{Changes: new(ondisk.ChangeFinder)}
	hasChanges := func() bool {
		loaded, err := ondisk.ReadMetadataLog(node, log, needs)
		if err != nil {
			t.Fatal(err)
		}
		return loaded.Recent != nil
	}

	if !hasChanges() {
		t.Fatal("the changes in the first log were not found")
	}
	if hasChanges() {
		t.Error("the changes were found again in an equally recent log")
	}
	needs.Changes.NewestEnd.Offset--
	if !hasChanges() {
		t.Error("the changes in a newer log were not found")
	}
}
