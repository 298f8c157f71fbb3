package quorum_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// changeFunc makes one change to a quorum.
type changeFunc func(context.Context, *kafka.Cluster) (*quorum.Change, error)

// join returns the change that adds node id with the disk that [diskID] derives from a letter.
func join(id int32, disk byte) changeFunc {
	member := quorum.Member{
		ID:          id,
		DirectoryID: clusterid.ID(diskID(disk)).String(),
		ClusterID:   "the-cluster",
		Endpoints:   []config.Endpoint{{Name: "C", HostPort: config.HostPort{Host: "h", Port: 93}}},
	}
	return func(ctx context.Context, c *kafka.Cluster) (*quorum.Change, error) {
		const dryRun = false
		return quorum.Join(ctx, c, member, dryRun)
	}
}

// leave returns the change that removes voter id.
func leave(id int32) changeFunc {
	return func(ctx context.Context, c *kafka.Cluster) (*quorum.Change, error) {
		const dryRun = false
		return quorum.Leave(ctx, c, id, nil, dryRun)
	}
}

// formatVoters returns the node ID and the disk letter of each voter, as in "1a 2b".
// The voters of a static quorum have no letter.
func formatVoters(voters []simulate.Replica) string {
	var words []string
	for _, voter := range voters {
		word := fmt.Sprint(voter.ID)
		if letter := voter.DirectoryID[0]; letter != 0 {
			word += string(rune(letter))
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

// Join and Leave are idempotent, and never make a change that loses the majority.
func TestJoinAndLeave(t *testing.T) {
	// The arguments of replica are the node ID, a letter that identifies the disk, and the lag.
	observers := []simulate.Replica{
		replica(4, 'd', 0),    // a new controller that has caught up
		replica(5, 'e', 9000), // a new controller that is far behind
		replica(3, 'x', 10),   // voter 3 with a new disk
		replica(2, 'y', 0),    // a second node with the ID of voter 2
	}
	twoLagging := []simulate.Replica{replica(1, 'a', 0), replica(2, 'b', 9000), replica(3, 'c', 9000)}
	static := []simulate.Replica{{ID: 1}} // the voters of a static quorum have no directory IDs

	tests := []struct {
		name        string
		voters      []simulate.Replica
		change      changeFunc
		wantVoters  string // see formatVoters
		wantChanged bool
		wantErr     string // part of the error; empty for success
	}{
		{
			name:        "join",
			voters:      threeVoters,
			change:      join(4, 'd'),
			wantVoters:  "1a 2b 3c 4d",
			wantChanged: true,
		},
		{
			name:       "join again",
			voters:     threeVoters,
			change:     join(2, 'b'),
			wantVoters: "1a 2b 3c",
		},
		{
			name:        "replace a disk",
			voters:      threeVoters,
			change:      join(3, 'x'),
			wantVoters:  "1a 2b 3x",
			wantChanged: true,
		},
		{
			name:       "replace a disk without a majority",
			voters:     twoLagging,
			change:     join(3, 'x'),
			wantVoters: "1a 2b 3c",
			wantErr:    "too few of the remaining voters",
		},
		{
			name:       "duplicate node ID",
			voters:     threeVoters,
			change:     join(2, 'y'),
			wantVoters: "1a 2b 3c",
			wantErr:    "another node is running as voter 2",
		},
		{
			name:       "join too early",
			voters:     threeVoters,
			change:     join(5, 'e'),
			wantVoters: "1a 2b 3c",
			wantErr:    "timed out before the quorum change was complete: node 5 is still 9000 records behind",
		},
		{
			name:       "join while down",
			voters:     threeVoters,
			change:     join(6, 'f'),
			wantVoters: "1a 2b 3c",
			wantErr:    "check that the node is running",
		},
		{
			name:       "join a static quorum",
			voters:     static,
			change:     join(4, 'd'),
			wantVoters: "1",
			wantErr:    "voters of a static quorum",
		},
		{
			name:        "leave",
			voters:      threeVoters,
			change:      leave(3),
			wantVoters:  "1a 2b",
			wantChanged: true,
		},
		{
			name:       "leave again",
			voters:     threeVoters,
			change:     leave(7),
			wantVoters: "1a 2b 3c",
		},
		{
			name:       "leave a minority",
			voters:     threeVoters,
			change:     leave(2),
			wantVoters: "1a 2b 3c",
			wantErr:    "too few of the remaining voters",
		},
		{
			name:       "leave as the last voter",
			voters:     threeVoters[:1],
			change:     leave(1),
			wantVoters: "1a",
			wantErr:    "only voter",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			leader := &simulate.Controllers{
				ClusterID: "the-cluster", Leader: 1, Voters: test.voters, Observers: observers,
			}
			cluster := connect(t, leader.Serve(t))

			// Join retries until the timeout if the node is down or behind.
			ctx, cancel := context.WithTimeout(t.Context(), 600*time.Millisecond)
			defer cancel()
			change, err := test.change(ctx, cluster)

			checkFault(t, err, test.wantErr)
			if got := formatVoters(leader.Voters); got != test.wantVoters {
				t.Errorf("got voters %q, want %q", got, test.wantVoters)
			}
			if change.Changed != test.wantChanged {
				t.Errorf("got change %+v, want Changed = %t", change, test.wantChanged)
			}
		})
	}
}

// If the controller does not report its settings, its configuration file decides.
func TestLeaveWithAutoJoin(t *testing.T) {
	file := "process.roles=controller\nnode.id=2\ncontroller.listener.names=C\nlisteners=C://localhost:9093\n" +
		"controller.quorum.bootstrap.servers=localhost:9093\ncontroller.quorum.auto.join.enable=true\n"
	local := config.Check([]byte(file), config.Options{Release: release.Newest()}).Node
	running := []simulate.Replica{replica(1, 'a', 0), replica(2, 'b', 0), replica(3, 'c', 0)}
	stopped := []simulate.Replica{replica(1, 'a', 0), replica(2, 'b', -1), replica(3, 'c', 0)}

	tests := []struct {
		name    string
		voters  []simulate.Replica
		id      int32
		wantErr string
	}{
		{name: "running", voters: running, id: 2, wantErr: "would become a voter again"},
		{name: "stopped", voters: stopped, id: 2},
		{name: "the file of another node", voters: running, id: 3},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			leader := &simulate.Controllers{Leader: 1, Voters: test.voters}
			const dryRun = true
			_, err := quorum.Leave(t.Context(), connect(t, leader.Serve(t)), test.id, local, dryRun)
			checkFault(t, err, test.wantErr)
		})
	}
}

func TestInterruptIsNotReportedAsTimeout(t *testing.T) {
	leader := &simulate.Controllers{Leader: 1, Voters: threeVoters}
	cluster := connect(t, leader.Serve(t))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	_, err := quorum.Leave(ctx, cluster, 3, nil, false)
	checkFault(t, err, "interrupted before the quorum change could start")
}

// checkFault verifies that err is a *fault.Error whose message contains want, or that err is
// nil if want is empty.
func checkFault(t *testing.T, err error, want string) {
	t.Helper()
	if want == "" {
		if err != nil {
			t.Errorf("got error %v, want none", err)
		}
		return
	}
	if _, ok := errors.AsType[*fault.Error](err); !ok {
		t.Errorf("got error %v of type %[1]T, want a *fault.Error", err)
		return
	}
	if !strings.Contains(err.Error(), want) {
		t.Errorf("got error %q, want it to contain %q", err, want)
	}
}
