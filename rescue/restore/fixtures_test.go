package restore_test

import (
	"bytes"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/restore"
	"github.com/kraftctl/kraftctl/source/archive"
)

const (
	clusterID    = "XcZZOzUqS4yHOjhMQB6JLQ"
	directoryID1 = "MvDxzVmcRsaTz33bUuRU6A"
	directoryID2 = "2YCBrjbPQqWml7riuS2vYQ"
	directoryID3 = "0qDZFFUDuUFsSBMN9XH_2Q"

	// The quorum-state of node 1 as the leader of epoch 4, in a static quorum (data
	// version 0) and in a dynamic quorum (data version 1).
	quorumStateV0 = `{"clusterId":"","leaderId":1,"leaderEpoch":4,"votedId":1,"appliedOffset":0,` +
		`"currentVoters":[{"voterId":1},{"voterId":2},{"voterId":3}],"data_version":0}`
	quorumStateV1 = `{"leaderId":1,"leaderEpoch":4,"votedId":1,"votedDirectoryId":"` + directoryID1 +
		`","data_version":1}`

	segmentPath     = "__cluster_metadata-0/00000000000000000000.log"
	snapshotPath    = "__cluster_metadata-0/00000000000000000007-0000000001.checkpoint"
	quorumStatePath = "__cluster_metadata-0/quorum-state"
)

// Values of the dynamic parameter of node1Backup and newPlan.
const (
	staticQuorum  = false
	dynamicQuorum = true
)

// A backupEditor modifies the files and the details of a backup before it is packed.
type backupEditor func(files map[string]string, details *backup.Details)

// node1Backup returns the files and the details of a backup of node 1, one of three
// voters, after applying change if it is not nil. The segment and the snapshot hold
// placeholder text, so a restore appends no records. For valid logs, see image_test.go.
func node1Backup(dynamic bool, change backupEditor) (map[string]string, *backup.Details) {
	files := map[string]string{
		"meta.properties": "#\n#Sat Nov 21 06:01:01 UTC 2026\nnode.id=1\ndirectory.id=" + directoryID1 +
			"\nversion=1\ncluster.id=" + clusterID + "\n",
		"bootstrap.checkpoint": "bootstrap",
		segmentPath:            "batches",
		snapshotPath:           "state",
		quorumStatePath:        quorumStateV0,
	}

	details := &backup.Details{
		NodeID:          1,
		ClusterID:       clusterID,
		DirectoryID:     directoryID1,
		MetadataVersion: "3.9-IV0",
		EndOffset:       42,
		LastEpoch:       4,
		Voters:          []backup.Voter{{ID: 1}, {ID: 2}, {ID: 3}},
		Warnings:        []string{},
	}
	if dynamic {
		files[quorumStatePath] = quorumStateV1
		details.KRaftVersion = 1
		details.Voters = []backup.Voter{
			{ID: 1, DirectoryID: directoryID1},
			{ID: 2, DirectoryID: directoryID2},
			{ID: 3, DirectoryID: directoryID3},
		}
	}
	if change != nil {
		change(files, details)
	}
	return files, details
}

// asNode returns a function that sets the node ID and the directory ID in the options.
func asNode(node int32, directory string) func(*restore.Options) {
	return func(o *restore.Options) {
		o.Node = node
		o.DirectoryID = directory
	}
}

// keepFirstVoter is a backupEditor that makes node 1 the only voter.
func keepFirstVoter(_ map[string]string, details *backup.Details) {
	details.Voters = details.Voters[:1]
}

// removeVoters is a backupEditor for a backup that does not list the voters.
func removeVoters(files map[string]string, details *backup.Details) {
	details.Voters = nil
	delete(files, quorumStatePath)
}

// removeDirectoryID is a backupEditor for a node that has no directory ID.
func removeDirectoryID(files map[string]string, details *backup.Details) {
	files[metaprops.Name] = strings.Replace(files[metaprops.Name], "directory.id="+directoryID1+"\n", "", 1)
	details.DirectoryID = ""
}

// restoreTime is the time of the test restores.
var restoreTime = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

// backupTime is the creation time of the test backups.
var backupTime = time.Date(2026, 11, 21, 6, 1, 1, 0, time.UTC)

// archivedMode returns the permissions of the named file in a test backup. Two files have
// unusual permissions for the sake of TestFileModes.
func archivedMode(name string) fs.FileMode {
	switch name {
	case snapshotPath:
		return 0o400 // read-only
	case "bootstrap.checkpoint":
		return 0o044 // not readable by its owner
	default:
		return 0o644
	}
}

// packArchive writes files to an archive of the given kind and opens it.
func packArchive(t *testing.T, kind archive.Kind, files map[string]string, details any) *archive.Archive {
	t.Helper()
	var entries archive.Files
	for _, name := range sortedNames(files) {
		content := inputfs.Bytes([]byte(files[name]), time.Unix(0, 0))
		entries = append(entries, archive.File{Name: name, Mode: archivedMode(name), Content: content})
	}

	var out bytes.Buffer
	if _, err := archive.Write(&out, kind, "kraftctl test", backupTime, entries, details); err != nil {
		t.Fatal(err)
	}

	a, err := archive.Read(&out, "node1.tar.zst", inputfs.Options{TempDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	})
	return a
}

func sortedNames(files map[string]string) []string { return slices.Sorted(maps.Keys(files)) }

// countingReader is a deterministic source of randomness that yields the bytes 1, 2, 3
// and so on.
type countingReader byte

func (r *countingReader) Read(buf []byte) (int, error) {
	for i := range buf {
		*r++
		buf[i] = byte(*r)
	}
	return len(buf), nil
}

// newOptions returns the options that restore the original node into /data, after
// applying change if it is not nil.
func newOptions(change func(*restore.Options)) restore.Options {
	opts := restore.Options{
		File:    "node1.tar.zst",
		Dir:     "/data",
		Node:    restore.SameNode,
		Release: release.Newest(),
		Tool:    "kraftctl test",
		Now:     restoreTime,
		Rand:    new(countingReader),
	}
	if change != nil {
		change(&opts)
	}
	return opts
}

// restoreFiles applies plan to an empty disk, and returns the content of each file by its
// absolute path.
func restoreFiles(t *testing.T, plan *restore.Plan) map[string]string {
	t.Helper()
	disk := crash.New()
	work, _, err := plan.Work()
	if err != nil {
		t.Fatal(err)
	}
	if err := stage.Make(t.Context(), disk, work); err != nil {
		t.Fatal(err)
	}
	return readTree(t, disk, "/")
}

// readTree returns the content of each file below dir by its path.
func readTree(t *testing.T, disk fsx.FS, dir string) map[string]string {
	t.Helper()
	found := map[string]string{}
	entries, err := disk.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}

	for _, entry := range entries {
		child := path.Join(dir, entry.Name())
		if entry.IsDir() {
			maps.Copy(found, readTree(t, disk, child))
			continue
		}

		data, err := disk.ReadFile(child)
		if err != nil {
			t.Fatal(err)
		}
		found[child] = string(data)
	}
	return found
}

// newPlan plans the restore of a backup of node 1. See node1Backup and newOptions for the
// parameters.
func newPlan(t *testing.T, dynamic bool, change backupEditor, changeOpts func(*restore.Options)) *restore.Plan {
	t.Helper()
	files, details := node1Backup(dynamic, change)
	plan, err := restore.NewPlan(packArchive(t, archive.Backup, files, details), newOptions(changeOpts))
	if err != nil {
		t.Fatal(err)
	}
	return plan
}
