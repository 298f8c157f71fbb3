package restore_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/restore"
)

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
			state := parseQuorumState(t, restoreFiles(t, plan)["/data/"+quorumStatePath])

			if state.LeaderEpoch != test.wantEpoch {
				t.Errorf("epoch = %d, want %d", state.LeaderEpoch, test.wantEpoch)
			}
			checkNoLeaderOrVote(t, state)
			if state.ClusterID != "c" {
				t.Errorf("cluster ID = %q, want %q", state.ClusterID, "c")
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
		t.Errorf("role = %q, want %q", plan.Role, restore.FormerVoter)
	}
	if plan.DirectoryID != "" {
		t.Errorf("directory ID = %q, want none", plan.DirectoryID)
	}
}

// parseQuorumState parses the content of a quorum-state file.
func parseQuorumState(t *testing.T, content string) metalog.Quorum {
	t.Helper()
	state, err := metalog.ParseQuorum([]byte(content))
	if err != nil {
		t.Fatalf("parsing quorum-state %q: %v", content, err)
	}
	return state
}

// noNode is the node ID in quorum-state when there is no leader or no vote.
const noNode = -1

// checkNoLeaderOrVote checks that state has neither a leader nor a vote.
func checkNoLeaderOrVote(t *testing.T, state metalog.Quorum) {
	t.Helper()
	if state.LeaderID != noNode {
		t.Errorf("quorum-state: leader = %d, want %d", state.LeaderID, noNode)
	}
	if state.VotedID != noNode {
		t.Errorf("quorum-state: vote = %d, want %d", state.VotedID, noNode)
	}
}
