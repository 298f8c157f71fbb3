package restore_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/restore"
	"github.com/kraftctl/kraftctl/source/archive"
)

func TestTextOfDryRun(t *testing.T) {
	plan := newPlan(t, dynamicQuorum, nil, asNode(2, ""))
	text := plan.Text()
	wantParts := []string{
		"Would restore into /data\n\n",
		"node ID       2 (the backup is from node 1)",
		"directory ID  will be generated during the restore",
		"observer, because its directory ID is not the one in the voter set; " +
			"voters: node 1 (directory ID " + directoryID1 +
			"), node 2 (directory ID " + directoryID2 + "), node 3 (directory ID " + directoryID3 + ")",
		"rewritten with the backup's epoch plus one and no leader or vote, because the node's identity changes",
		"  " + segmentPath + "  ",
		"generated",
		"\nwarnings\n",
		"\nnext steps\n",
	}

	for _, want := range wantParts {
		if !strings.Contains(text, want) {
			t.Errorf("the text lacks %q:\n%s", want, text)
		}
	}
}

func TestTextDescribesDecisions(t *testing.T) {
	withoutDirectoryID := func(files map[string]string, details *backup.Details) {
		keepFirstVoter(files, details)
		removeDirectoryID(files, details)
	}
	withoutMetadataVersion := func(_ map[string]string, details *backup.Details) { details.MetadataVersion = "" }
	withoutQuorumState := func(files map[string]string, _ *backup.Details) { delete(files, quorumStatePath) }
	asBroker := func(_ map[string]string, details *backup.Details) { details.Voters = details.Voters[1:] }

	tests := []struct {
		name    string
		change  backupEditor
		options func(*restore.Options)
		want    string
	}{
		{name: "directory ID kept", want: "\ndirectory ID  " + directoryID1 + ", as in the backup\n"},
		{
			name:    "directory ID given, same as in the backup",
			options: asNode(1, directoryID1),
			want:    "\ndirectory ID  " + directoryID1 + ", as in the backup\n",
		},
		{
			name:    "directory ID given",
			options: asNode(5, directoryID2),
			want:    "\ndirectory ID  " + directoryID2 + " (the backup has " + directoryID1 + ")\n",
		},
		{
			name:    "directory ID given, none in the backup",
			change:  withoutDirectoryID,
			options: asNode(1, directoryID2),
			want:    "\ndirectory ID  " + directoryID2 + "\n",
		},
		{
			name:    "directory ID kept, none in the backup",
			change:  withoutDirectoryID,
			options: asNode(1, restore.KeepDirectoryID),
			want:    "\ndirectory ID  none; Kafka 3.7 and later generate one on startup\n",
		},
		{
			name:    "directory ID generated",
			options: asNode(1, restore.NewDirectoryID),
			want:    "\ndirectory ID  will be generated during the restore\n",
		},
		{
			name:   "unknown metadata.version",
			change: withoutMetadataVersion,
			want:   "epoch 4, metadata.version unknown, kraft.version 0",
		},
		{
			name: "a voter's vote",
			want: "\nquorum-state  as in the backup; the node's vote is preserved\n",
		},
		{name: "no vote", change: asBroker, want: "\nquorum-state  as in the backup\n"},
		{
			name:   "no quorum-state",
			change: withoutQuorumState,
			want:   "\nquorum-state  not in the backup; Kafka uses the last epoch in the log\n",
		},
		{
			name: "voters",
			want: "\nquorum role   voter in a static quorum; voters: node 1, node 2, node 3\n",
		},
		{
			name: "the files",
			want: "\n  meta.properties                                                  generated\n\nwarnings",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := newPlan(t, staticQuorum, test.change, test.options).Text()
			if !strings.Contains(text, test.want) {
				t.Errorf("the text lacks %q:\n%s", test.want, text)
			}
		})
	}
}

// TestTextEscapesManifest checks that a newline in the manifest cannot start a new line in
// the text of the plan.
func TestTextEscapesManifest(t *testing.T) {
	files, details := node1Backup(dynamicQuorum, func(_ map[string]string, details *backup.Details) {
		details.MetadataVersion = "x\nforged"
		details.Voters[1].DirectoryID = "y\nforged"
	})

	plan, err := restore.NewPlan(packArchive(t, archive.Backup, files, details), newOptions(nil))
	if err != nil {
		t.Fatal(err)
	}
	if text := plan.Text(); strings.Contains(text, "\nforged") {
		t.Errorf("the text has a line that was injected through the manifest:\n%s", text)
	}
}
