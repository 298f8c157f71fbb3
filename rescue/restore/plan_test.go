package restore_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/restore"
)

func TestRestoreSameNodeKeepsFiles(t *testing.T) {
	for _, dynamic := range []bool{false, true} {
		files, _ := node1Backup(dynamic, nil)
		plan := newPlan(t, dynamic, nil, nil)
		got := restoreFiles(t, plan)
		for name, text := range files {
			if name != metaprops.Name && got["/data/"+name] != text {
				t.Errorf("%s holds %q; want %q", name, got["/data/"+name], text)
			}
		}

		want := strings.Replace(files[metaprops.Name], "06:01:01", "12:00:00", 1)
		if got["/data/meta.properties"] != want {
			t.Errorf("meta.properties: %q; want %q", got["/data/meta.properties"], want)
		}
		if len(got) != len(files)+2 {
			t.Errorf("restored files = %v, want the %d files of the backup and 2 reports", sortedNames(got), len(files))
		}

		var report restore.Plan
		err := json.Unmarshal([]byte(got["/data.report.json"]), &report)
		if err != nil || !report.Restored || report.DirectoryID != directoryID1 {
			t.Errorf("JSON report = %+v, %v; want a completed restore with directory ID %s", report, err, directoryID1)
		}
		if text := got["/data.report.txt"]; !strings.Contains(text, "\n\nRestored into /data\n\n") {
			t.Errorf("text report lacks the headline \"Restored into /data\":\n%s", text)
		}
	}
}

// roleTest is a combination of a backup and restore options, with the expected decisions.
type roleTest struct {
	name    string
	dynamic bool
	change  backupEditor
	options func(*restore.Options)

	wantNodeID      int32
	wantDirectoryID string // an ID, "new" for a generated ID, or "" for none
	wantRole        restore.Role
	wantQuorumState string
	wantWarnings    []string // the beginning of each specific warning
}

// newerMetadataWarning is the beginning of the warning for a voter that is not the only
// one.
const newerMetadataWarning = "DO NOT START NODE %d IF ANOTHER VOTER (nodes "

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

var roleTests = []roleTest{
	{
		name:            "static",
		wantNodeID:      1,
		wantDirectoryID: directoryID1,
		wantRole:        restore.StaticVoter,
		wantQuorumState: "kept",
		wantWarnings:    []string{fmt.Sprintf(newerMetadataWarning, 1) + "2 and 3"},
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
		wantDirectoryID: "new",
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
		wantDirectoryID: "new",
		wantRole:        restore.StaticVoter,
		wantQuorumState: "next epoch",
		wantWarnings:    []string{fmt.Sprintf(newerMetadataWarning, 2) + "1 and 3"},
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
		wantWarnings:    []string{fmt.Sprintf(newerMetadataWarning, 1) + "2 and 3"},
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
		wantDirectoryID: "new",
		wantRole:        restore.FormerVoter,
		wantQuorumState: "next epoch",
		wantWarnings:    []string{"The only voter is node 1 with directory ID " + directoryID1},
	},
	{
		name:            "dynamic, new directory ID",
		dynamic:         true,
		options:         asNode(1, restore.NewDirectoryID),
		wantNodeID:      1,
		wantDirectoryID: "new",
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
		wantWarnings:    []string{fmt.Sprintf(newerMetadataWarning, 2) + "1 and 3"},
	},
	{
		name:            "dynamic as an observer",
		dynamic:         true,
		change:          keepFirstVoter,
		options:         asNode(2, ""),
		wantNodeID:      2,
		wantDirectoryID: "new",
		wantRole:        restore.Observer,
		wantQuorumState: "next epoch",
	},
	{
		name: "backup from an old release",
		change: func(files map[string]string, details *backup.Details) {
			files[metaprops.Name] = strings.Replace(files[metaprops.Name], "directory.id="+directoryID1+"\n", "", 1)
			details.DirectoryID = ""
			details.Voters = nil
			delete(files, quorumStatePath)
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
			details.Voters = details.Voters[1:]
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
			props, err := metaprops.Parse([]byte(got["/data/meta.properties"]))
			if err != nil {
				t.Fatal(err)
			}

			id := ""
			if props.DirectoryID != nil {
				id = props.DirectoryID.String()
			}
			hasWantedID := id == test.wantDirectoryID
			if test.wantDirectoryID == "new" {
				hasWantedID = id != "" && id != directoryID1
			}
			if !strings.Contains(got["/data.report.json"], id) {
				t.Errorf("JSON report lacks directory ID %s:\n%s", id, got["/data.report.json"])
			}
			if props.NodeID != test.wantNodeID || props.ClusterID != clusterID || !hasWantedID {
				t.Errorf("meta.properties = %s; want node %d and directory ID %q", props, test.wantNodeID,
					test.wantDirectoryID)
			}
			if plan.Role != test.wantRole || plan.QuorumState != test.wantQuorumState {
				t.Errorf("%s, quorum-state %s; want %s, %s", plan.Role, plan.QuorumState, test.wantRole,
					test.wantQuorumState)
			}

			checkQuorumState(t, test, files[quorumStatePath], got["/data/"+quorumStatePath])
			warnings := specificWarnings(t, plan)
			if len(warnings) != len(test.wantWarnings) {
				t.Fatalf("warnings %q; want %q", warnings, test.wantWarnings)
			}

			for i, want := range test.wantWarnings {
				if !strings.HasPrefix(warnings[i], want) {
					t.Errorf("warning %q; want %q", warnings[i], want)
				}
			}
			if len(plan.Steps) < 3 {
				t.Errorf("steps = %q, want at least 3", plan.Steps)
			}
		})
	}
}

// specificWarnings checks that plan has the general warnings about topic data and
// duplicate node IDs, and returns its other warnings.
func specificWarnings(t *testing.T, plan *restore.Plan) []string {
	t.Helper()
	warnings := plan.Warnings
	if plan.Role != restore.Observer {
		if len(warnings) == 0 || !strings.HasPrefix(warnings[0], "USE THIS RESTORE ONLY IF NO BROKER HAS TOPIC DATA") {
			t.Fatalf("warnings = %q, want the topic data warning first", warnings)
		}

		warnings = warnings[1:]
	}
	duplicateWarning := fmt.Sprintf("Never run two nodes with ID %d in cluster %s", plan.NodeID, clusterID)
	at := slices.IndexFunc(warnings, func(text string) bool { return strings.HasPrefix(text, duplicateWarning) })
	if at < 0 {
		t.Fatalf("warnings = %q, want one that begins with %q", warnings, duplicateWarning)
	}
	return slices.Delete(slices.Clone(warnings), at, at+1)
}

// checkQuorumState checks that quorum-state is either unchanged or in the next epoch
// without a leader or vote, as the test case expects.
func checkQuorumState(t *testing.T, test roleTest, before, after string) {
	t.Helper()
	if test.wantQuorumState != "next epoch" {
		if after != before {
			t.Errorf("quorum-state %q; want %q", after, before)
		}

		return
	}
	original, err := metalog.ParseQuorum([]byte(before))
	if err != nil {
		t.Fatal(err)
	}

	restored, err := metalog.ParseQuorum([]byte(after))
	if err != nil {
		t.Fatal(err)
	}

	isCleared := restored.LeaderID == -1 && restored.VotedID == -1
	if !isCleared || restored.LeaderEpoch != original.LeaderEpoch+1 ||
		restored.DataVersion != original.DataVersion || len(restored.Voters) != len(original.Voters) {
		t.Errorf("quorum-state = %s, want %s in the next epoch and without a leader or vote", after, before)
	}
}

func TestStepsRestoreOtherVoters(t *testing.T) {
	tests := []struct {
		dynamic bool
		options func(*restore.Options)
		want    string
	}{
		{
			want: "kraftctl restore node1.tar.zst DIR --as-node 2\nkraftctl restore node1.tar.zst DIR --as-node 3",
		},
		{
			options: asNode(2, ""),
			want:    "kraftctl restore node1.tar.zst DIR\nkraftctl restore node1.tar.zst DIR --as-node 3",
		},
		{
			dynamic: true,
			want: "kraftctl restore node1.tar.zst DIR --as-node 2 --directory-id " + directoryID2 +
				"\nkraftctl restore node1.tar.zst DIR --as-node 3 --directory-id " + directoryID3,
		},
	}

	for _, test := range tests {
		plan := newPlan(t, test.dynamic, nil, test.options)
		last := plan.Steps[len(plan.Steps)-1]
		if !strings.Contains(last.Text, "a majority of the 3 voters") ||
			strings.Join(last.Commands, "\n") != test.want {
			t.Errorf("step %q; want %s", last, test.want)
		}
	}
}

func TestTextOfDryRun(t *testing.T) {
	plan := newPlan(t, dynamicQuorum, nil, asNode(2, ""))
	text := plan.Text()
	for _, want := range []string{
		"Would restore into /data\n\n",
		"node ID       2 (the backup is from node 1)",
		"directory ID  will be generated during the restore",
		"observer, because its directory ID is not the one in the voter set; " +
			"voters: node 1 (directory ID " + directoryID1 +
			"), node 2 (directory ID " + directoryID2 + "), node 3 (directory ID " + directoryID3 + ")",
		"rewritten with the backup's epoch plus one and no leader or vote, because the node's identity changes",
		"  " + segmentPath + "  ", "generated", "\nwarnings\n", "\nnext steps\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the text lacks %q:\n%s", want, text)
		}
	}
}
