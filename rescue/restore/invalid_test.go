package restore_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/restore"
	"github.com/kraftctl/kraftctl/source/archive"
)

// requireFault stops the test unless err, an error of NewPlan, is a *fault.Error.
func requireFault(t *testing.T, err error) *fault.Error {
	t.Helper()
	var faultErr *fault.Error
	if !errors.As(err, &faultErr) {
		t.Fatalf("NewPlan error = %v, want a *fault.Error", err)
	}
	return faultErr
}

func TestNewPlanRejectsInvalidInput(t *testing.T) {
	withProperties := func(text string) backupEditor {
		return func(files map[string]string, _ *backup.Details) { files[metaprops.Name] = text }
	}
	tests := []struct {
		name    string
		change  backupEditor
		options func(*restore.Options)
		want    string
	}{
		{
			name:   "no meta.properties",
			change: func(files map[string]string, _ *backup.Details) { delete(files, metaprops.Name) },
			want:   "node1.tar.zst does not contain meta.properties",
		},
		{
			name:   "invalid meta.properties",
			change: withProperties("version=1\n"),
			want:   "node1.tar.zst contains an invalid meta.properties file: Failed to find node.id",
		},
		{
			name:   "ZooKeeper mode",
			change: withProperties("version=0\nbroker.id=1\ncluster.id=" + clusterID + "\n"),
			want:   "cannot restore node1.tar.zst because it is from a broker that was created in ZooKeeper mode",
		},
		{
			name:   "details of another node",
			change: func(_ map[string]string, details *backup.Details) { details.NodeID = 9 },
			want:   "the manifest of node1.tar.zst lists node 9 ",
		},
		{
			name:   "details of another cluster",
			change: func(_ map[string]string, details *backup.Details) { details.ClusterID = "c" },
			want: "the manifest of node1.tar.zst lists node 1 of cluster c, " +
				"but its meta.properties has node 1 of cluster " + clusterID,
		},
		{
			name:   "invalid quorum-state",
			change: func(files map[string]string, _ *backup.Details) { files[quorumStatePath] = "{}" },
			want:   "node1.tar.zst: __cluster_metadata-0/quorum-state: the field data_version is missing",
		},
		{
			name:   "a file of a topic",
			change: func(files map[string]string, _ *backup.Details) { files["topic-0/00000000000000000000.log"] = "" },
			want:   `node1.tar.zst contains the unexpected file "topic-0/00000000000000000000.log"`,
		},
		{
			name:    "kept directory ID for another node",
			options: asNode(2, restore.KeepDirectoryID),
			want:    "directory ID " + directoryID1 + " already belongs to node 1; directory IDs must be unique",
		},
		{
			name:    "same directory ID for another node",
			options: asNode(2, directoryID1),
			want:    "directory ID " + directoryID1 + " already belongs to node 1; directory IDs must be unique",
		},
		{
			name:    "the directory ID of another voter",
			options: asNode(1, directoryID2),
			want:    "directory ID " + directoryID2 + " already belongs to voter 2",
		},
		{
			name:    "malformed directory ID",
			options: asNode(1, "fresh"),
			want:    `invalid value "fresh" for --directory-id`,
		},
		{
			name:    "a directory ID with padding",
			options: asNode(1, directoryID2+"=="),
			want:    `invalid value "` + directoryID2 + `==" for --directory-id`,
		},
		{
			name:    "a reserved directory ID",
			options: asNode(1, "AAAAAAAAAAAAAAAAAAAAAQ"),
			want:    "directory ID AAAAAAAAAAAAAAAAAAAAAQ is reserved by Kafka",
		},
		{
			name: "a new directory ID for an old release",
			options: func(o *restore.Options) {
				o.Release = release.V3_6
				o.DirectoryID = restore.NewDirectoryID
			},
			want: "Kafka 3.6 does not support directory IDs in meta.properties",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files, details := node1Backup(dynamicQuorum, test.change)
			_, err := restore.NewPlan(packArchive(t, archive.Backup, files, details), newOptions(test.options))

			faultErr := requireFault(t, err)
			if !strings.HasPrefix(err.Error(), test.want) {
				t.Errorf("NewPlan error = %q, want prefix %q", err, test.want)
			}
			if faultErr.Hint == "" {
				t.Errorf("NewPlan error %q has no hint, want one", err)
			}
		})
	}
}

func TestNewPlanRejectsBundle(t *testing.T) {
	const want = "incident bundle node1.tar.zst: " +
		"its SCRAM credentials and secret configuration values were replaced with (redacted)"
	bundle := packArchive(t, archive.Bundle, map[string]string{"node-1/meta.properties": ""}, struct{}{})

	_, err := restore.NewPlan(bundle, newOptions(nil))
	_ = requireFault(t, err)
	if !strings.Contains(err.Error(), want) {
		t.Errorf("NewPlan error = %q, want it to contain %q", err, want)
	}
}

// TestFilesInMetadataPartitionAreRestored checks that a backup may contain any file that
// is directly in the metadata partition.
func TestFilesInMetadataPartitionAreRestored(t *testing.T) {
	const content = "x"
	names := []string{
		"__cluster_metadata-0/leader-epoch-checkpoint",
		"__cluster_metadata-0/00000000000000000000.timeindex",
	}

	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			addFile := func(files map[string]string, _ *backup.Details) { files[name] = content }
			plan := newPlan(t, dynamicQuorum, addFile, nil)
			if got := restoreFiles(t, plan)["/data/"+name]; got != content {
				t.Errorf("restored %s = %q, want %q", name, got, content)
			}
		})
	}
}

func TestNewPlanRejectsUnexpectedFiles(t *testing.T) {
	names := []string{
		"__cluster_metadata-0/sub/file",
		"__cluster_metadata-1/file",
		"server.properties",
		"sub/bootstrap.checkpoint",
	}

	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			files, details := node1Backup(dynamicQuorum, nil)
			files[name] = "x"

			_, err := restore.NewPlan(packArchive(t, archive.Backup, files, details), newOptions(nil))
			_ = requireFault(t, err)
			if want := `contains the unexpected file "` + name + `"`; !strings.Contains(err.Error(), want) {
				t.Errorf("NewPlan error = %q, want it to contain %q", err, want)
			}
		})
	}
}
