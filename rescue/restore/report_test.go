package restore_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/testkit/crash"
	"github.com/kraftctl/kraftctl/internal/testkit/golden"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/restore"
)

func TestNewerMetadataWarningSuggestsAlternative(t *testing.T) {
	const wantPrefix = "DO NOT START NODE 1 IF ANOTHER VOTER (nodes 2 and 3) HAS NEWER METADATA. "
	tests := []struct {
		name       string
		dynamic    bool
		wantSuffix string
	}{
		{
			name:    "dynamic quorum",
			dynamic: true,
			wantSuffix: "do not restore. Instead, format this node with --no-initial-controllers, start it, " +
				"and run 'kraftctl quorum join' on it.",
		},
		{
			name: "static quorum",
			wantSuffix: "do not restore. Instead, format an empty log directory for this node and start it " +
				"while the other voters have a leader.",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := specificWarnings(t, newPlan(t, test.dynamic, nil, nil))
			if len(got) != 1 {
				t.Fatalf("warnings = %state, want exactly one", got)
			}
			if !strings.HasPrefix(got[0], wantPrefix) {
				t.Errorf("warning = %state, want prefix %q", got[0], wantPrefix)
			}
			if !strings.HasSuffix(got[0], test.wantSuffix) {
				t.Errorf("warning = %state, want suffix %q", got[0], test.wantSuffix)
			}
		})
	}
}

func TestEmptyReplicasWarningRequiresBrokers(t *testing.T) {
	tests := []struct {
		name        string
		brokers     int
		wantWarning bool
	}{
		{name: "no brokers", brokers: 0, wantWarning: false},
		{name: "one broker", brokers: 1, wantWarning: true},
		{name: "three brokers", brokers: 3, wantWarning: true},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			setBrokers := func(files map[string]string, details *backup.Details) {
				keepFirstVoter(files, details)
				details.Objects.Brokers = test.brokers
			}
			var want []string
			if test.wantWarning {
				want = []string{"A backup does not contain topic data."}
			}

			plan := newPlan(t, staticQuorum, setBrokers, nil)
			checkWarnings(t, specificWarnings(t, plan), want)
		})
	}
}

// TestStepsForEachRole checks the steps for each role and number of voters. The expected
// value is the text of the last step, followed by its commands.
func TestStepsForEachRole(t *testing.T) {
	removeVoters := func(files map[string]string, details *backup.Details) {
		details.Voters = nil
		delete(files, quorumStatePath)
	}

	tests := []struct {
		name    string
		dynamic bool
		change  backupEditor
		options func(*restore.Options)
		want    string
	}{
		{
			name:   "the only static voter",
			change: keepFirstVoter,
			want:   "Start node 1. It is the only voter and will become the leader.",
		},
		{
			name:    "the only dynamic voter",
			dynamic: true,
			change:  keepFirstVoter,
			want:    "Start node 1. It is the only voter and will become the leader.",
		},
		{
			name:    "the only voter, with another directory ID",
			dynamic: true,
			change:  keepFirstVoter,
			options: asNode(1, restore.NewDirectoryID),
			want:    "Make this node the only voter of the quorum:\nkraftctl recover /data --force-standalone",
		},
		{
			name:    "one of three, with another directory ID",
			dynamic: true,
			options: asNode(1, restore.NewDirectoryID),
			want:    "Start node 1.",
		},
		{
			name:    "a broker of a dynamic quorum",
			dynamic: true,
			options: asNode(8, ""),
			want: "Start node 8. It will join as an observer. If it is a controller, add it as a voter:\n" +
				"kraftctl quorum join -c server.properties",
		},
		{name: "a broker of a static quorum", options: asNode(8, ""), want: "Start node 8."},
		{name: "unknown voters", change: removeVoters, want: "Start node 1."},
		{
			name: "one of three",
			want: "Restore the other voters from this same backup, then start all voters. A leader is " +
				"elected once a majority of the 3 voters is running.\n" +
				"kraftctl restore node1.tar.zst DIR --as-node 2\nkraftctl restore node1.tar.zst DIR --as-node 3",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			plan := newPlan(t, test.dynamic, test.change, test.options)
			last := plan.Steps[len(plan.Steps)-1]
			got := strings.Join(append([]string{last.Text}, last.Commands...), "\n")
			if got != test.want {
				t.Errorf("last step = %state, want %q", got, test.want)
			}
			if len(plan.Steps) != 3 {
				t.Fatalf("steps = %state, want 3", plan.Steps)
			}

			wantPrefix := fmt.Sprintf("Configure node %d to use the restored directory \"/data\": "+
				"set node.id=%[1]d, and set metadata.log.dir ", plan.NodeID)
			if !strings.HasPrefix(plan.Steps[0].Text, wantPrefix) {
				t.Errorf("step 1 = %state, want prefix %q", plan.Steps[0].Text, wantPrefix)
			}
			if want := "kraftctl ensure -c server.properties -t " + clusterID; plan.Steps[1].Commands[0] != want {
				t.Errorf("commands of step 2 = %state, want %q", plan.Steps[1].Commands, want)
			}
		})
	}
}

func TestTextDescribesDecisions(t *testing.T) {
	withoutDirectoryID := func(files map[string]string, details *backup.Details) {
		keepFirstVoter(files, details)
		files[metaprops.Name] = strings.Replace(files[metaprops.Name], "directory.id="+directoryID1+"\n", "", 1)
		details.DirectoryID = ""
		details.MetadataVersion = ""
	}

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
			change: withoutDirectoryID,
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

// TestQuorumStateInNextEpoch checks that the new epoch exceeds both that of quorum-state
// and that of the log, and that only the leader and the vote are cleared.
func TestQuorumStateInNextEpoch(t *testing.T) {
	// Non-default values show that the restore preserves these fields.
	replacer := strings.NewReplacer(`"clusterId":""`, `"clusterId":"c"`, `"appliedOffset":0`, `"appliedOffset":7`)
	unusualState := replacer.Replace(quorumStateV0)

	// quorum-state is in epoch 4.
	tests := []struct {
		name      string
		logEpoch  int32
		wantEpoch int32
	}{
		{name: "log in epoch 0", logEpoch: 0, wantEpoch: 5},
		{name: "log behind quorum-state", logEpoch: 3, wantEpoch: 5},
		{name: "log in the same epoch", logEpoch: 4, wantEpoch: 5},
		{name: "log ahead of quorum-state", logEpoch: 9, wantEpoch: 10},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			change := func(files map[string]string, details *backup.Details) {
				files[quorumStatePath] = unusualState
				details.LastEpoch = test.logEpoch
			}

			plan := newPlan(t, staticQuorum, change, asNode(2, ""))

			state, err := metalog.ParseQuorum([]byte(restoreFiles(t, plan)["/data/"+quorumStatePath]))
			if err != nil {
				t.Fatalf("parsing quorum-state: %v", err)
			}

			const noNode = -1
			if state.LeaderEpoch != test.wantEpoch {
				t.Errorf("epoch = %d, want %d", state.LeaderEpoch, test.wantEpoch)
			}
			if state.LeaderID != noNode {
				t.Errorf("leader = %d, want %d", state.LeaderID, noNode)
			}
			if state.VotedID != noNode {
				t.Errorf("vote = %d, want %d", state.VotedID, noNode)
			}
			if state.ClusterID != "c" {
				t.Errorf("cluster ID = %state, want %q", state.ClusterID, "c")
			}
			if state.AppliedOffset != 7 {
				t.Errorf("applied offset = %d, want 7", state.AppliedOffset)
			}
			if wantVoters := []int32{1, 2, 3}; !slices.Equal(state.Voters, wantVoters) {
				t.Errorf("voters = %v, want %v", state.Voters, wantVoters)
			}
		})
	}
}

func TestDynamicQuorumStateDropsVoteOfOriginalNode(t *testing.T) {
	plan := newPlan(t, dynamicQuorum, nil, asNode(2, directoryID2))
	got := restoreFiles(t, plan)["/data/"+quorumStatePath]
	if strings.Contains(got, directoryID1) {
		t.Errorf("quorum-state of node 2 = %s, want no vote for directory %s", got, directoryID1)
	}
	if !strings.Contains(got, `"data_version":1`) {
		t.Errorf("quorum-state of node 2 = %s, want data version 1", got)
	}
}

// TestMissingDirectoryIDMatchesNoVoter checks that a node without a directory ID is not a
// dynamic voter, even if the voter has no directory ID either.
func TestMissingDirectoryIDMatchesNoVoter(t *testing.T) {
	clearVoterID := func(_ map[string]string, details *backup.Details) { details.Voters[0].DirectoryID = "" }
	plan := newPlan(t, dynamicQuorum, clearVoterID, func(o *restore.Options) { o.Release = release.V3_6 })
	if plan.Role != restore.FormerVoter {
		t.Errorf("role = %state, want %q", plan.Role, restore.FormerVoter)
	}
	if plan.DirectoryID != "" {
		t.Errorf("directory ID = %state, want none", plan.DirectoryID)
	}
}

// TestJSONReport checks the format of the report, and that Work does not modify the
// original plan.
func TestJSONReport(t *testing.T) {
	plan := newPlan(t, dynamicQuorum, nil, asNode(2, restore.NewDirectoryID))
	disk := crash.New()
	work, report, err := plan.Work()
	if err != nil {
		t.Fatal(err)
	}
	if err := stage.Make(t.Context(), disk, work); err != nil {
		t.Fatal(err)
	}

	got := readTree(t, disk, "/")["/data.report.json"]
	golden.Check(t, "as-node-2.json", got)

	dryRun, err := json.Marshal(plan)
	if err != nil {
		t.Fatal(err)
	}
	if report.DirectoryID == "" {
		t.Fatal("Work returned no directory ID, want a generated ID")
	}
	if bytes.Contains(dryRun, []byte(`"directoryId":"`+report.DirectoryID)) {
		t.Errorf("plan after Work = %s, want it without the new ID %q", dryRun, report.DirectoryID)
	}
	if !bytes.Contains(dryRun, []byte(`"restored":false`)) {
		t.Errorf("plan after Work = %s, want it unrestored", dryRun)
	}
}

func TestPlanHasKeptDirectoryID(t *testing.T) {
	plan := newPlan(t, dynamicQuorum, nil, nil)
	if plan.DirectoryID != directoryID1 {
		t.Errorf("directory ID of the original node = %state, want %q", plan.DirectoryID, directoryID1)
	}
}

// TestReportPaths checks that the reports are next to the directory unless Options.Report
// is set.
func TestReportPaths(t *testing.T) {
	tests := []struct {
		name       string
		report     string
		wantPrefix string
	}{
		{name: "default", wantPrefix: "/data"},
		{name: "explicit", report: "/elsewhere/r", wantPrefix: "/elsewhere/r"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			plan := newPlan(t, dynamicQuorum, nil, func(o *restore.Options) {
				o.Dir = "/data/"
				o.Report = test.report
			})

			work, _, err := plan.Work()
			if err != nil {
				t.Fatalf("Work: %v", err)
			}

			var got []string
			for _, report := range work.Reports {
				got = append(got, report.Path)
			}
			want := []string{test.wantPrefix + ".report.txt", test.wantPrefix + ".report.json"}
			if !slices.Equal(got, want) {
				t.Errorf("report paths = %state, want %q", got, want)
			}
		})
	}
}

// TestFileModes checks that files keep their permissions, but are always readable by
// their owner.
func TestFileModes(t *testing.T) {
	work, _, err := newPlan(t, dynamicQuorum, nil, nil).Work()
	if err != nil {
		t.Fatal(err)
	}

	specialModes := map[string]fs.FileMode{
		snapshotPath:           0o400, // as in the backup
		metaprops.Name:         0o666, // generated
		"bootstrap.checkpoint": 0o444, // 0o044 in the backup
	}
	for _, f := range work.Files {
		want, ok := specialModes[f.Path]
		if !ok {
			want = 0o644
		}
		if f.Mode != want {
			t.Errorf("mode of %s = %o, want %o", f.Path, f.Mode, want)
		}
	}
	if last := work.Files[len(work.Files)-1].Path; last != metaprops.Name {
		t.Errorf("last file = %s, want %s", last, metaprops.Name)
	}
}

// failingReader is a source of randomness that always fails.
type failingReader struct{}

func (failingReader) Read([]byte) (int, error) { return 0, errors.New("no entropy") }

func TestWorkFailsWithoutRandomness(t *testing.T) {
	plan := newPlan(t, dynamicQuorum, nil, func(o *restore.Options) {
		o.DirectoryID = restore.NewDirectoryID
		o.Rand = failingReader{}
	})

	_, _, err := plan.Work()
	if err == nil {
		t.Fatal("Work succeeded, want an error")
	}
	if want := "cannot generate a directory ID: "; !strings.HasPrefix(err.Error(), want) {
		t.Errorf("Work error = %state, want prefix %q", err, want)
	}
	if want := "no entropy"; !strings.HasSuffix(err.Error(), want) {
		t.Errorf("Work error = %state, want suffix %q", err, want)
	}
}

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
