// This file checks that the commands that read a metadata log agree on its leader, its voters, its
// transactions and the names of its topics.

package command_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// quorumAnswers has what each command reports about a quorum. It omits the commands that do not know.
type quorumAnswers struct {
	leaders map[string]int32
	voters  map[string]string // a list such as [1 2 3]
}

// quorumOutput has the keys about the quorum in the JSON of all commands.
type quorumOutput struct {
	Rows []struct {
		NodeID   int32
		IsLeader *bool
		State    string
	}
	Data     struct{ Leader *int32 }
	Quorum   struct{ VoterIDs []int32 }
	LeaderID *int32
	VoterIDs []int32
}

// readQuorumOutput runs a command. The result is empty if the command prints no report.
func readQuorumOutput(t *testing.T, args ...string) (output quorumOutput) {
	t.Helper()
	app, stdout, _ := newCapturingApp()
	command.Main(slices.Concat([]string{"kraftctl"}, args, []string{"--output", "json"}), app)
	if stdout.Len() > 0 {
		if err := json.Unmarshal(stdout.Bytes(), &output); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, stdout)
		}
	}
	return output
}

// askAboutQuorum runs the commands on dir. at is empty, or has the flag --at and its value.
func askAboutQuorum(t *testing.T, dir string, at ...string) quorumAnswers {
	t.Helper()
	answers := quorumAnswers{leaders: map[string]int32{}, voters: map[string]string{}}
	inspect := func(args ...string) quorumOutput {
		return readQuorumOutput(t, slices.Concat([]string{"inspect"}, args, at)...)
	}
	addLeader := func(name string, id *int32) {
		if id != nil && *id >= 0 {
			answers.leaders[name] = *id
		}
	}
	addVoters := func(name string, ids []int32) {
		if len(ids) > 0 {
			answers.voters[name] = fmt.Sprint(ids)
		}
	}

	leader := inspect("state", dir, "/quorum").Data.Leader
	addLeader("state", leader)
	checkNotLeader := func(name string, id int32) {
		if leader == nil || *leader < 0 || *leader == id {
			t.Errorf("%v: %s reports that node %d does not lead, but state names no other leader", at, name, id)
		}
	}

	var voters []int32
	for _, row := range inspect("voters", dir).Rows {
		voters = append(voters, row.NodeID)
		if row.IsLeader != nil && *row.IsLeader {
			addLeader("voters", &row.NodeID)
		} else if row.IsLeader != nil {
			checkNotLeader("voters", row.NodeID)
		}
	}
	addVoters("voters", voters)
	for _, row := range inspect("controllers", dir).Rows {
		switch row.State {
		case "active":
			addLeader("controllers", &row.NodeID)
		case "standby":
			checkNotLeader("controllers", row.NodeID)
		}
	}
	if len(voters) > 0 {
		addVoters("impact", inspect("impact", dir, "--down", fmt.Sprint(voters[0])).Quorum.VoterIDs)
	}

	if len(at) == 0 {
		addLeader("status", readQuorumOutput(t, "status", dir).LeaderID)

		twin := t.TempDir() // compare needs two logs
		if err := os.CopyFS(twin, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		addVoters("compare", inspect("compare", dir, twin).VoterIDs)
	}
	return answers
}

// check fails the test if two commands give different answers.
func (a quorumAnswers) check(t *testing.T, position string) {
	t.Helper()
	leaders := slices.Compact(slices.Sorted(maps.Values(a.leaders)))
	voters := slices.Compact(slices.Sorted(maps.Values(a.voters)))
	if len(leaders) > 1 || len(voters) > 1 {
		t.Errorf("at %s, the commands disagree: leaders %v, voters %v", position, a.leaders, a.voters)
	}
}

// loggedLeaders returns the leader that the timeline shows at the offset of each event, or nil.
func loggedLeaders(t *testing.T, dir string) map[int64]*int32 {
	t.Helper()
	app, stdout, _ := newCapturingApp()
	command.Main([]string{"kraftctl", "inspect", "timeline", dir, "--output", "jsonl"}, app)

	leaders := map[int64]*int32{}
	for line := range strings.Lines(stdout.String()) {
		var event struct {
			Offset       int64
			ControllerID *int32
		}
		if err := json.Unmarshal([]byte(line), &event); err != nil {
			t.Fatalf("timeline: %v\n%s", err, line)
		}
		leaders[event.Offset] = event.ControllerID
	}
	return leaders
}

func TestCommandsAgreeOnLeaderAndVoters(t *testing.T) {
	t.Parallel()
	files := corpus.Load(t, repoPath("testdata/corpus"))
	dirs := map[string]bool{}
	for name := range files {
		if dir, _, found := strings.Cut(name, "/"+metalog.PartitionDir+"/"); found {
			dirs[dir] = true
		}
	}
	if len(dirs) == 0 {
		t.Fatal("the test data has no metadata log")
	}

	for name := range dirs {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			partition, err := fs.Sub(files, path.Join(name, metalog.PartitionDir))
			if err != nil {
				t.Fatal(err)
			}
			if err := os.CopyFS(filepath.Join(dir, metalog.PartitionDir), partition); err != nil {
				t.Fatal(err)
			}
			if properties := files[path.Join(name, "meta.properties")]; properties != nil {
				writeFile(t, filepath.Join(dir, "meta.properties"), properties.Data)
			}
			askAboutQuorum(t, dir).check(t, "the end")

			logged := loggedLeaders(t, dir)
			offsets := slices.Sorted(maps.Keys(logged))
			if len(offsets) == 0 {
				return // the node was only formatted
			}
			for _, offset := range []int64{offsets[0], offsets[len(offsets)/2], offsets[len(offsets)-1]} {
				answers := askAboutQuorum(t, dir, "--at", fmt.Sprint(offset))
				if id := logged[offset]; id != nil && *id >= 0 {
					answers.leaders["timeline"] = *id
				}
				answers.check(t, fmt.Sprint("offset ", offset))
			}
		})
	}
}

// writeLabLogDir writes the log directory of n, and returns its path.
func writeLabLogDir(t *testing.T, n *lab.Node) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, logDirOf(t, n)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Agreement alone would allow every command to answer that it does not know.
func TestLeaderAndVotersAfterSnapshot(t *testing.T) {
	t.Parallel()
	const unknown = -1
	tests := []struct {
		name                    string
		fileEpoch, fileLeader   int32 // there is no quorum-state if the epoch is unknown
		wantAtOffset, wantAtEnd int32
	}{
		{"same epoch", 1, 2, 2, 2},
		{"newer epoch", 2, 3, unknown, 3},
		{"election in progress", 2, unknown, unknown, unknown},
		{"older epoch", 0, 1, unknown, unknown},
		{"no quorum-state", unknown, unknown, unknown, unknown},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			level := &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}
			n := lab.NewNode(1).Elect(1, 2, 1, 2, 3).Append(1, level).SnapshotOf([]metadata.Record{level}, 2, 1)
			n.Append(1, &metadata.NoOpRecord{}).Append(1, &metadata.NoOpRecord{})
			if test.fileEpoch != unknown {
				n.SetQuorumState(test.fileEpoch, test.fileLeader, unknown)
			}
			dir := writeLabLogDir(t, n)

			check := func(want int32, at ...string) {
				answers := askAboutQuorum(t, dir, at...)
				answers.check(t, fmt.Sprint(at))
				got, isKnown := answers.leaders["voters"]
				if !isKnown {
					got = unknown
				}
				hasVoters := answers.voters["impact"] == "[1 2 3]" && (len(at) > 0 || answers.voters["compare"] != "")
				if got != want || !hasVoters {
					t.Errorf("%v: got %+v, want leader %d and voters [1 2 3]", at, answers, want)
				}
			}
			check(test.wantAtOffset, "--at", "2")
			check(test.wantAtEnd)
		})
	}
}

func TestNewerQuorumStateReplacesLoggedLeader(t *testing.T) {
	t.Parallel()
	level := &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}
	dir := writeLabLogDir(t, lab.NewNode(1).Elect(1, 2, 1, 2, 3).Append(1, level).SetQuorumState(2, 3, 3))

	want := map[string]int32{"state": 3, "voters": 3, "status": 3}
	if got := askAboutQuorum(t, dir).leaders; !maps.Equal(got, want) {
		t.Errorf("leaders = %v, want %v", got, want)
	}
}

func TestTransactionIsUnfinishedOnlyAtEndOfLog(t *testing.T) {
	t.Parallel()
	n := lab.NewNode(1).Elect(1, 1, 1)
	n.Append(1, &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21})
	n.Append(1, &metadata.BeginTransactionRecord{}).Append(1, &metadata.NoOpRecord{}) // offsets 2 and 3
	vars := map[string]string{"OPEN": writeLabLogDir(t, n)}
	vars["ENDED"] = writeLabLogDir(t, n.Append(1, &metadata.EndTransactionRecord{}))
	vars["SEGMENT"] = filepath.Join(vars["ENDED"], metalog.PartitionDir, firstSegmentName)

	for invocation, want := range map[string]bool{
		"export $ENDED --at 3":           false,
		"inspect topics $ENDED --at 3":   false,
		"inspect topics $SEGMENT --at 3": false,
		"export $OPEN --at 3":            true,
		"export $OPEN":                   true,
	} {
		code, output := runExpanded(t, "kraftctl "+invocation, vars)
		if strings.Contains(output, "unfinished") != want || (code != 0) != want {
			t.Errorf("%s: exit code %d, want an unfinished transaction: %t\n%s", invocation, code, want, output)
		}
	}
}

func TestTopicIDHasItsNameOnlyWhileTheTopicExists(t *testing.T) {
	t.Parallel()
	oldID := metadata.UUID{1, 1}
	newID := metadata.UUID{2, 2}
	create := func(id metadata.UUID, key string) []metadata.Record {
		return []metadata.Record{
			&metadata.TopicRecord{Name: "orders", TopicId: id},
			&metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "orders", Name: key},
		}
	}
	n := lab.NewNode(1).Elect(1, 1, 1).Append(1, create(oldID, "retention.ms")...)
	n.SnapshotOf(create(oldID, "retention.ms"), 3, 1)
	n.Append(1, &metadata.RemoveTopicRecord{TopicId: oldID}).Append(1, create(newID, "segment.ms")...)
	n.SnapshotOf(create(newID, "segment.ms"), 6, 1)
	dir := writeLabLogDir(t, n)
	snapshots := filepath.Join(dir, metalog.PartitionDir, metalog.SnapshotName(3, 1)) + " " +
		filepath.Join(dir, metalog.PartitionDir, metalog.SnapshotName(6, 1))

	for _, arguments := range []string{dir, dir + " --reverse", snapshots} {
		for topic, want := range map[string][2]bool{
			oldID.String(): {true, false},
			newID.String(): {false, true},
			"orders":       {true, true},
		} {
			_, output := runExpanded(t, "kraftctl inspect dump --topic "+topic+" "+arguments, nil)
			got := [2]bool{strings.Contains(output, "retention.ms"), strings.Contains(output, "segment.ms")}
			if got != want {
				t.Errorf("--topic %s %s: has the old and the new setting: %v, want %v\n%s",
					topic, arguments, got, want, output)
			}
		}
	}
}
