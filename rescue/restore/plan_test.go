package restore_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/restore"
)

func TestRestoreSameNodeKeepsFiles(t *testing.T) {
	t.Run("static quorum", func(t *testing.T) { checkRestoreKeepsFiles(t, staticQuorum) })
	t.Run("dynamic quorum", func(t *testing.T) { checkRestoreKeepsFiles(t, dynamicQuorum) })
}

// checkRestoreKeepsFiles restores the backup of node 1 with the default options, and checks
// the restored files and the reports.
func checkRestoreKeepsFiles(t *testing.T, dynamic bool) {
	t.Helper()
	files, _ := node1Backup(dynamic, nil)
	got := restoreFiles(t, newPlan(t, dynamic, nil, nil))

	for name, want := range files {
		if name == metaprops.Name {
			// The file is generated again, so its comment has the time of the restore.
			want = strings.Replace(want, backupTime.Format(time.TimeOnly), restoreTime.Format(time.TimeOnly), 1)
		}
		if content := got["/data/"+name]; content != want {
			t.Errorf("restored %s = %q, want %q", name, content, want)
		}
	}

	const reports = 2 // text and JSON
	if len(got) != len(files)+reports {
		t.Errorf("restored files = %v, want %d from the backup and %d reports", sortedNames(got), len(files), reports)
	}

	var report restore.Plan
	if err := json.Unmarshal([]byte(got["/data.report.json"]), &report); err != nil {
		t.Fatalf("parsing the JSON report: %v", err)
	}
	if !report.Restored {
		t.Error("JSON report: restored = false, want true")
	}
	if report.DirectoryID != directoryID1 {
		t.Errorf("JSON report: directory ID = %q, want %q", report.DirectoryID, directoryID1)
	}
	if text := got["/data.report.txt"]; !strings.Contains(text, "\n\nRestored into /data\n\n") {
		t.Errorf("text report lacks the headline \"Restored into /data\":\n%s", text)
	}
}

func TestPlanHasKeptDirectoryID(t *testing.T) {
	plan := newPlan(t, dynamicQuorum, nil, nil)
	if plan.DirectoryID != directoryID1 {
		t.Errorf("directory ID of the original node = %q, want %q", plan.DirectoryID, directoryID1)
	}
}

// anyNewDirectoryID is the expected directory ID if the restore must generate one.
const anyNewDirectoryID = "new"

// roleTest is a combination of a backup and restore options, with the expected decisions.
type roleTest struct {
	name    string
	dynamic bool // whether the backup is from a dynamic quorum
	change  backupEditor
	options func(*restore.Options)

	wantNodeID      int32
	wantDirectoryID string // an ID, anyNewDirectoryID, or "" for none
	wantRole        restore.Role
	wantQuorumState string
	wantWarnings    []string // the beginning of each warning that specificWarnings returns
}

// newerMetadataWarning returns the beginning of the warning for a voter that is not the
// only one. otherVoters lists the other node IDs, as in "2 and 3".
func newerMetadataWarning(nodeID int32, otherVoters string) string {
	return fmt.Sprintf("DO NOT START NODE %d IF ANOTHER VOTER (nodes %s", nodeID, otherVoters)
}

// roleTests restore a backup of node 1. Unless a case changes the backup, its voters are
// nodes 1, 2 and 3, and its log ends at offset 42.
var roleTests = []roleTest{
	{
		name:            "static",
		wantNodeID:      1,
		wantDirectoryID: directoryID1,
		wantRole:        restore.StaticVoter,
		wantQuorumState: "kept",
		wantWarnings:    []string{newerMetadataWarning(1, "2 and 3")},
	},
	{
		name:            "static, only voter",
		change:          keepFirstVoter,
		wantNodeID:      1,
		wantDirectoryID: directoryID1,
		wantRole:        restore.StaticVoter,
		wantQuorumState: "kept",
	},
	{
		name:            "static, new directory ID",
		change:          keepFirstVoter,
		options:         asNode(restore.SameNode, restore.NewDirectoryID),
		wantNodeID:      1,
		wantDirectoryID: anyNewDirectoryID,
		wantRole:        restore.StaticVoter,
		wantQuorumState: "kept",
	},
	{
		name:            "static, explicit node ID",
		change:          keepFirstVoter,
		options:         asNode(1, ""),
		wantNodeID:      1,
		wantDirectoryID: directoryID1,
		wantRole:        restore.StaticVoter,
		wantQuorumState: "kept",
	},
	{
		name:            "static as another voter",
		options:         asNode(2, ""),
		wantNodeID:      2,
		wantDirectoryID: anyNewDirectoryID,
		wantRole:        restore.StaticVoter,
		wantQuorumState: "next epoch",
		wantWarnings:    []string{newerMetadataWarning(2, "1 and 3")},
	},
	{
		name:            "static as a non-voter",
		options:         asNode(7, directoryID3),
		wantNodeID:      7,
		wantDirectoryID: directoryID3,
		wantRole:        restore.Observer,
		wantQuorumState: "next epoch",
		wantWarnings:    []string{"Node 7 is not a voter: controller.quorum.voters lists nodes 1, 2 and 3"},
	},
	{
		name:            "dynamic",
		dynamic:         true,
		wantNodeID:      1,
		wantDirectoryID: directoryID1,
		wantRole:        restore.DynamicVoter,
		wantQuorumState: "kept",
		wantWarnings:    []string{newerMetadataWarning(1, "2 and 3")},
	},
	{
		name:            "dynamic, only voter",
		dynamic:         true,
		change:          keepFirstVoter,
		wantNodeID:      1,
		wantDirectoryID: directoryID1,
		wantRole:        restore.DynamicVoter,
		wantQuorumState: "kept",
	},
	{
		name:            "dynamic, explicit directory ID",
		dynamic:         true,
		change:          keepFirstVoter,
		options:         asNode(1, directoryID1),
		wantNodeID:      1,
		wantDirectoryID: directoryID1,
		wantRole:        restore.DynamicVoter,
		wantQuorumState: "kept",
	},
	{
		name:            "dynamic, only voter, new directory ID",
		dynamic:         true,
		change:          keepFirstVoter,
		options:         asNode(1, restore.NewDirectoryID),
		wantNodeID:      1,
		wantDirectoryID: anyNewDirectoryID,
		wantRole:        restore.FormerVoter,
		wantQuorumState: "next epoch",
		wantWarnings:    []string{"The only voter is node 1 with directory ID " + directoryID1},
	},
	{
		name:            "dynamic, new directory ID",
		dynamic:         true,
		options:         asNode(1, restore.NewDirectoryID),
		wantNodeID:      1,
		wantDirectoryID: anyNewDirectoryID,
		wantRole:        restore.FormerVoter,
		wantQuorumState: "next epoch",
		wantWarnings:    []string{"Voter 1 is registered with directory ID " + directoryID1},
	},
	{
		name:            "dynamic as another voter",
		dynamic:         true,
		options:         asNode(2, directoryID2),
		wantNodeID:      2,
		wantDirectoryID: directoryID2,
		wantRole:        restore.DynamicVoter,
		wantQuorumState: "next epoch",
		wantWarnings:    []string{newerMetadataWarning(2, "1 and 3")},
	},
	{
		name:            "dynamic as an observer",
		dynamic:         true,
		change:          keepFirstVoter,
		options:         asNode(2, ""),
		wantNodeID:      2,
		wantDirectoryID: anyNewDirectoryID,
		wantRole:        restore.Observer,
		wantQuorumState: "next epoch",
	},
	{
		name: "backup from an old release",
		change: func(files map[string]string, details *backup.Details) {
			removeDirectoryID(files, details)
			removeVoters(files, details)
		},
		options:         asNode(4, ""),
		wantNodeID:      4,
		wantRole:        restore.Unknown,
		wantQuorumState: "none",
		wantWarnings:    []string{"The backup does not list the quorum voters"},
	},
	{
		name:            "restore for an old release",
		change:          keepFirstVoter,
		options:         func(o *restore.Options) { o.Release = release.V3_6 },
		wantNodeID:      1,
		wantRole:        restore.StaticVoter,
		wantQuorumState: "kept",
		wantWarnings: []string{
			"Directory ID " + directoryID1 + " is omitted because Kafka 3.6 does not support directory IDs",
		},
	},
	{
		name: "truncated backup of a broker",
		change: func(_ map[string]string, details *backup.Details) {
			details.Voters = details.Voters[1:] // node 1 is not a voter
			details.Objects.Brokers = 2
			details.Warnings = []string{"a snapshot was passed over"}
			details.Cut = &backup.Cut{Reason: backup.Damaged, Bytes: 9, Message: "bad CRC"}
		},
		wantNodeID:      1,
		wantDirectoryID: directoryID1,
		wantRole:        restore.Observer,
		wantQuorumState: "kept",
		wantWarnings: []string{
			"Node 1 is not a voter: controller.quorum.voters lists nodes 2 and 3",
			"A backup does not contain topic data",
			"The log in the backup has end offset 42. The last 9 bytes of the original log were omitted " +
				"(damage): bad CRC",
			"Warning from when the backup was created: a snapshot was passed over",
		},
	},
}

func TestIdentityRoleAndWarnings(t *testing.T) {
	for _, test := range roleTests {
		t.Run(test.name, func(t *testing.T) {
			files, _ := node1Backup(test.dynamic, test.change)
			plan := newPlan(t, test.dynamic, test.change, test.options)
			got := restoreFiles(t, plan)

			checkIdentity(t, test, got)
			if plan.Role != test.wantRole {
				t.Errorf("role = %q, want %q", plan.Role, test.wantRole)
			}
			if plan.QuorumState != test.wantQuorumState {
				t.Errorf("quorum-state decision = %q, want %q", plan.QuorumState, test.wantQuorumState)
			}
			checkQuorumState(t, test, files[quorumStatePath], got["/data/"+quorumStatePath])

			checkWarnings(t, specificWarnings(t, plan), test.wantWarnings)
			if len(plan.Steps) < stepCount {
				t.Errorf("steps = %q, want at least %d", plan.Steps, stepCount)
			}
		})
	}
}

// checkIdentity checks the IDs in the restored meta.properties and in the JSON report.
func checkIdentity(t *testing.T, test roleTest, restored map[string]string) {
	t.Helper()
	props, err := metaprops.Parse([]byte(restored["/data/meta.properties"]))
	if err != nil {
		t.Fatalf("parsing meta.properties: %v", err)
	}
	if props.NodeID != test.wantNodeID {
		t.Errorf("node.id = %d, want %d", props.NodeID, test.wantNodeID)
	}
	if props.ClusterID != clusterID {
		t.Errorf("cluster.id = %v, want %v", props.ClusterID, clusterID)
	}

	id := props.Directory()
	switch {
	case test.wantDirectoryID != anyNewDirectoryID:
		if id != test.wantDirectoryID {
			t.Errorf("directory.id = %q, want %q", id, test.wantDirectoryID)
		}
	case id == "":
		t.Error("directory.id is missing, want a newly generated ID")
	case id == directoryID1:
		t.Errorf("directory.id = %q as in the backup, want a newly generated ID", id)
	}
	if report := restored["/data.report.json"]; !strings.Contains(report, id) {
		t.Errorf("JSON report lacks directory ID %s:\n%s", id, report)
	}
}

// checkQuorumState checks that quorum-state is either unchanged or in the next epoch
// without a leader or vote, as the test case expects.
func checkQuorumState(t *testing.T, test roleTest, before, after string) {
	t.Helper()
	if test.wantQuorumState != "next epoch" {
		if after != before {
			t.Errorf("quorum-state = %q, want it unchanged: %q", after, before)
		}
		return
	}

	original := parseQuorumState(t, before)
	restored := parseQuorumState(t, after)
	checkNoLeaderOrVote(t, restored)
	if restored.LeaderEpoch != original.LeaderEpoch+1 {
		t.Errorf("quorum-state: epoch = %d, want %d", restored.LeaderEpoch, original.LeaderEpoch+1)
	}
	if restored.DataVersion != original.DataVersion {
		t.Errorf("quorum-state: data version = %d, want %d", restored.DataVersion, original.DataVersion)
	}
	if len(restored.Voters) != len(original.Voters) {
		t.Errorf("quorum-state: number of voters = %d, want %d", len(restored.Voters), len(original.Voters))
	}
}
