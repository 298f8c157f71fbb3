package quorum_test

import (
	"errors"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// An endpoint that does not answer here is a problem of the cluster only if the leader misses that voter, too, or to another node.
func TestProblemsFromOutside(t *testing.T) {
	down, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(down.Addr().String())
	_ = down.Close()
	closed, _ := strconv.ParseUint(port, 10, 16)
	at := func(r simulate.Replica, host string) simulate.Replica {
		r.Host, r.Port = host, uint16(closed)
		return r
	}
	healthy := []simulate.Replica{node(1, 'a', 0), at(node(2, 'b', 0), "controller-2.invalid"), at(node(3, 'c', 0), "127.0.0.1")}
	ill := []simulate.Replica{node(1, 'a', 0), node(2, 'b', 0), at(node(3, 'c', 87_000), "127.0.0.1")}
	for _, c := range []struct {
		name              string
		voters            []simulate.Replica
		inside            bool
		findings, skipped int
	}{
		{"from outside", healthy, false, 0, 2},
		{"as another node", healthy, true, 2, 0},
		{"a voter is down", ill, false, 3, 0}, // it is behind, nothing listens, and no more may fail
	} {
		cluster := connect(t, (&simulate.Controllers{Leader: 1, Voters: c.voters}).Serve(t))
		status, err := quorum.Describe(t.Context(), cluster, cluster.Servers()...)
		if err != nil {
			t.Fatal(err)
		}
		probes := quorum.Probe(t.Context(), cluster, status)
		findings, skipped := quorum.Assess(status, probes, quorum.Origin{}, quorum.Place{}, c.inside)
		if len(findings) != c.findings || len(skipped) != c.skipped {
			t.Errorf("%s: %v, %q", c.name, findings, skipped)
		}
	}
}

// A follower that names a leader unknown here does not prove that there is none.
func TestLeaderElsewhere(t *testing.T) {
	leader := node(1, 'a', 0)
	leader.Host, leader.Port = "controller-1.invalid", 9093
	c := connect(t, (&simulate.Controllers{Voters: []simulate.Replica{leader}}).Serve(t))
	_, err := quorum.Describe(t.Context(), c, c.Servers()...)
	if known, ok := errors.AsType[*fault.Error](err); !ok || known.Code != fault.Failure || !strings.Contains(err.Error(), "node 1 as the quorum leader, but controller-1.invalid:9093 cannot be resolved") {
		t.Error(err)
	}
}

// All that is asked ends in time, however many servers accept connections and stay silent.
func TestUntil(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	start := time.Now()
	c, err := remote.Connect(remote.Options{Servers: []string{silent.Addr().String()}, Timeout: time.Minute, Until: start.Add(100 * time.Millisecond)})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for range 3 {
		if _, err := quorum.Describe(t.Context(), c, c.Servers()...); err == nil {
			t.Error("somebody answers")
		}
	}
	if _, err := remote.OpenView(c, start); err == nil || time.Since(start) > 10*time.Second {
		t.Error(err, time.Since(start))
	}
}

// After "quorum leave", the leader lists the removed controller as an observer.
func TestStoppedObserverNeedNotJoin(t *testing.T) {
	for fetchedAgo, want := range map[int64]int{500: 1, 45_000: 0} {
		status := &quorum.Status{
			LeaderID:  1,
			Voters:    []quorum.Replica{{ID: 1, DirectoryID: "a"}},
			Observers: []quorum.Replica{{ID: 2, DirectoryID: "b", FetchedAgo: fetchedAgo}},
		}
		probes := quorum.Probes{NonVoters: []int32{2}}
		findings, _ := quorum.Assess(status, probes, quorum.Origin{}, quorum.Place{}, false)
		if len(findings) != want {
			t.Errorf("last fetch %d ms ago: got %v, want %d findings", fetchedAgo, findings, want)
		}
	}
}
