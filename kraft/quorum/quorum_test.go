package quorum_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

func disk(letter byte) (id [16]byte) {
	for i := range id {
		id[i] = letter
	}
	return id
}

// node is a replica whose disk is a letter.
func node(id int32, letter byte, behind int64) simulate.Replica {
	return simulate.Replica{ID: id, Disk: disk(letter), Behind: behind}
}

func connect(t *testing.T, servers ...string) *remote.Cluster {
	t.Helper()
	c, err := remote.Connect(remote.Options{Servers: servers, Timeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

var three = []simulate.Replica{node(1, 'a', 0), node(2, 'b', 400), node(3, 'c', 87_000)}

func TestReady(t *testing.T) {
	leader := &simulate.Controllers{Leader: 1, HighWatermark: 9, Voters: three, Observers: []simulate.Replica{node(4, 'd', 0), node(11, 'k', 100), node(12, 'l', 4000)}}
	atLeader := leader.Serve(t)
	broker := &simulate.Controllers{Leader: 1, HighWatermark: 9, Voters: three, Observers: leader.Observers, Brokers: []int32{11, 12}}
	for _, c := range []struct {
		name string
		at   *simulate.Controllers
		id   int32
		disk byte
		want quorum.State
		says string
	}{
		{"leader", leader, 1, 'a', quorum.Ready, "node 1 is the quorum leader"},
		{"leader by address", leader, -1, 0, quorum.Ready, "node 1 is the quorum leader"},
		{"leader that loads", &simulate.Controllers{Leader: 1, HighWatermark: 9, Voters: three, Loading: true}, 1, 'a', quorum.NotReady, "is still loading metadata"},
		{"leader without a majority", &simulate.Controllers{Leader: 1, HighWatermark: -1, Voters: three}, 1, 'a', quorum.NotReady, "not been acknowledged by a majority"},
		{"follower", &simulate.Controllers{}, 2, 'b', quorum.Ready, "is caught up with the quorum leader (node 1)"},
		{"follower far behind", &simulate.Controllers{}, 3, 'c', quorum.NotReady, "87000 records behind and last caught up 1m27s ago"},
		{"follower with a new disk", &simulate.Controllers{}, 3, 'x', quorum.NotReady, "has not heard from node 3"},
		{"no voter", &simulate.Controllers{}, 4, 'd', quorum.NotReady, "kraftctl quorum join"},
		{"follower by address", &simulate.Controllers{}, -1, 0, quorum.Unclear, "its ID is unknown because no voter"},
		{"broker", broker, 11, 'k', quorum.Ready, "node 11 is caught up with the quorum leader (node 1)"},
		{"broker that is cut off", broker, 12, 'l', quorum.NotReady, "4000 records behind and last caught up 4s ago"},
		{"fenced broker", &simulate.Controllers{Leader: 1, Observers: leader.Observers, Voters: three, Brokers: []int32{12}}, 11, 'k', quorum.NotReady, "broker 11 is fenced"},
		{"broker without a leader", &simulate.Controllers{Silent: true, Brokers: []int32{11}}, 11, 'k', quorum.NotReady, "no quorum leader responded"},
		{"broker that may not say", &simulate.Controllers{Denied: true, Brokers: []int32{11}}, 11, 'k', quorum.Unclear, "lacks the Describe permission"},
		{"broker by address", broker, -1, 0, quorum.Unclear, "its ID is unknown because no broker"},
	} {
		server := c.at.Serve(t)
		member := quorum.Member{ID: c.id}
		if c.disk != 0 {
			member.DirectoryID = clusterid.ID(disk(c.disk)).String()
		}
		check, err := quorum.CheckListener(context.Background(), connect(t, server, atLeader), "", member)
		if err != nil || check.State != c.want || !strings.Contains(check.Reason, c.says) {
			t.Errorf("%s: %+v, %v; want %s: %s", c.name, check, err, c.want, c.says)
		}
	}
	down, _ := net.Listen("tcp", "127.0.0.1:0")
	_ = down.Close()
	if check, err := quorum.CheckListener(context.Background(), connect(t, down.Addr().String()), "broker", quorum.Member{ID: 1}); err != nil || check.State != quorum.NotReady {
		t.Errorf("%+v, %v", check, err)
	}
}

// TestJoinAndLeave changes the voters in the order that keeps the majority, once.
func TestJoinAndLeave(t *testing.T) {
	join := func(id int32, letter byte) func(context.Context, *remote.Cluster) (*quorum.Change, error) {
		return func(ctx context.Context, c *remote.Cluster) (*quorum.Change, error) {
			m := quorum.Member{ID: id, DirectoryID: clusterid.ID(disk(letter)).String(), ClusterID: "the-cluster", Endpoints: []config.Endpoint{{Name: "C", HostPort: config.HostPort{Host: "h", Port: 93}}}}
			return quorum.Join(ctx, c, m, false)
		}
	}
	leave := func(id int32) func(context.Context, *remote.Cluster) (*quorum.Change, error) {
		return func(ctx context.Context, c *remote.Cluster) (*quorum.Change, error) {
			return quorum.Leave(ctx, c, id, false)
		}
	}
	follows := []simulate.Replica{node(4, 'd', 0), node(3, 'x', 10), node(5, 'e', 9000), node(2, 'y', 0)}
	const same = "1a 2b 3c"
	for _, c := range []struct {
		name    string
		voters  []simulate.Replica
		do      func(context.Context, *remote.Cluster) (*quorum.Change, error)
		want    string
		problem string
	}{
		{"join", three, join(4, 'd'), "1a 2b 3c 4d", ""},
		{"join again", three, join(2, 'b'), same, ""},
		{"replace a disk", three, join(3, 'x'), "1a 2b 3x", ""},
		{"replace a disk without a majority", []simulate.Replica{node(1, 'a', 0), node(2, 'b', 9000), node(3, 'c', 9000)}, join(3, 'x'), same, "too few of the remaining voters"},
		{"two nodes with an ID", three, join(2, 'y'), same, "another node is running as voter 2"},
		{"join too early", three, join(5, 'e'), same, "timed out before the quorum change was complete: node 5 is still 9000 records behind"},
		{"join while down", three, join(6, 'f'), same, "check that the node is running"},
		{"join a static quorum", []simulate.Replica{node(1, 0, 0)}, join(4, 'd'), "1\x00", "voters of a static quorum"},
		{"leave", three, leave(3), "1a 2b", ""},
		{"leave again", three, leave(7), same, ""},
		{"leave two behind", three, leave(2), same, "too few of the remaining voters"},
		{"leave as the last", three[:1], leave(1), "1a", "only voter"},
	} {
		at := &simulate.Controllers{ClusterID: "the-cluster", Leader: 1, Voters: c.voters, Observers: follows}
		ctx, cancel := context.WithTimeout(context.Background(), 600*time.Millisecond)
		done, err := c.do(ctx, connect(t, at.Serve(t)))
		cancel()
		_, explained := errors.AsType[*fault.Error](err)
		var voters []string
		for _, voter := range at.Voters {
			voters = append(voters, fmt.Sprintf("%d%c", voter.ID, voter.Disk[0]))
		}
		got := strings.Join(voters, " ")
		if got != c.want || (err == nil) != (c.problem == "") || err != nil && (!explained || !strings.Contains(err.Error(), c.problem)) {
			t.Errorf("%s: %q, %v; want %q, %q", c.name, got, err, c.want, c.problem)
		}
		if done.Changed != (got != same && len(voters) > 1) {
			t.Errorf("%s: %+v", c.name, done)
		}
	}
}

// TestUpgrade makes a quorum dynamic once, and only where Kafka does what it says.
func TestUpgrade(t *testing.T) {
	for level, want := range map[int16]string{25: "4.0 or older", 27: ""} { // what 4.0 and 4.1 support
		voter := &simulate.Controllers{Level: level}
		host, port, _ := net.SplitHostPort(voter.Serve(t))
		number, _ := strconv.ParseUint(port, 10, 16)
		leader := &simulate.Controllers{Leader: 1, Voters: []simulate.Replica{{ID: 1, Host: host, Port: uint16(number)}}}
		c := connect(t, leader.Serve(t))
		done, err := quorum.MakeDynamic(t.Context(), c, false)
		if want != "" {
			if err == nil || !strings.Contains(err.Error(), want) || done.Changed || leader.Voters[0].Disk != [16]byte{} {
				t.Errorf("%+v, %v", done, err)
			}
			continue
		}
		if err != nil || !done.Changed || leader.Voters[0].Disk == [16]byte{} || len(done.Next) != 1 {
			t.Errorf("%+v, %v", done, err)
		}
		if done, err = quorum.MakeDynamic(t.Context(), c, false); err != nil || done.Changed {
			t.Errorf("again: %+v, %v", done, err)
		}
	}
}
