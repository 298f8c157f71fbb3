//go:build conformance

package conformance

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// alice is a SCRAM user in the syntax of --add-scram. The salt is fixed so that every tool
// computes the same keys.
const alice = `SCRAM-SHA-256=[name=alice,password=wonderland,` +
	`salt="MWx2NHBkbnc0ZndxN25vdGN4bTB5eTFrN3E=",iterations=5000]`

// aliceAsDescribed is the entry for alice in the result of describeFeaturesAndUsers.
const aliceAsDescribed = "alice SCRAM-SHA-256 5000"

// TestStaticQuorum verifies that three dedicated controllers, configured with
// controller.quorum.voters, and a broker form a working cluster.
func TestStaticQuorum(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"3.9.2", "4.3.1"} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			nodes := []*node{
				newNode(t, k, 1, "controller"),
				newNode(t, k, 2, "controller"),
				newNode(t, k, 3, "controller"),
				newNode(t, k, 4, "broker"),
			}
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.format(t, "--add-scram", alice)
			}
			startAll(t, nodes...)

			broker := nodes[3]
			mustHaveVoters(t, broker.address(), 1, 2, 3)
			mustRoundTripRecord(t, broker.address())
			runCommand(t, broker.dir, kraftctl(t), "status", broker.conf, "--wait", "1m").mustSucceed(t, "status")
			mustLogIn(t, broker)
		})
	}
}

// TestStandaloneThenJoin verifies that a controller formatted with --no-initial-controllers
// can join a quorum that was bootstrapped with --standalone, either through AddRaftVoter
// or automatically.
func TestStandaloneThenJoin(t *testing.T) {
	t.Parallel()
	tests := []struct {
		version  string
		autoJoin bool
	}{
		{version: "4.1.2", autoJoin: false},
		{version: "4.3.1", autoJoin: true},
	}
	for _, tt := range tests {
		t.Run(tt.version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, tt.version)
			first := newNode(t, k, 1, combinedRoles)
			second := newNode(t, k, 2, "controller")
			if tt.autoJoin {
				second.set("controller.quorum.auto.join.enable", "true")
			}
			dynamicQuorum(t, first, second)
			first.format(t, "--standalone", "--add-scram", alice)
			second.format(t, "--no-initial-controllers")

			startAll(t, first)
			mustHaveVoters(t, first.address(), 1)

			second.start(t)
			if !tt.autoJoin {
				addVoter(t, first, second)
			}
			mustHaveVoters(t, first.address(), 1, 2)
			mustRoundTripRecord(t, first.address())
			mustLogIn(t, first)
		})
	}
}

// TestRemoveAutoJoiningControllers follows both refusals to remove a running controller that has
// auto-join enabled: with a voter to spare, and without one.
func TestRemoveAutoJoiningControllers(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	follows(t, risky.RemoveVoter)
	k := fetchKafka(t, "4.3.1")
	first := newNode(t, k, 1, combinedRoles)
	second := newNode(t, k, 2, "controller")
	third := newNode(t, k, 3, "controller")
	nodes := []*node{first, second, third}
	for _, n := range nodes {
		n.set("controller.quorum.auto.join.enable", "true")
	}
	allowAging(nodes...)
	dynamicQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t, "--initial-controllers", initialControllers(nodes...))
	}
	startAll(t, nodes...)
	ageCluster(t, nodes...)

	remove := func(wantCode int, wantOutput string, args ...string) {
		t.Helper()
		r := runCommand(t, first.dir, kraftctl(t), append([]string{"quorum", "remove-controller"}, args...)...)
		if r.code != wantCode || !strings.Contains(r.stdout+r.stderr, wantOutput) {
			t.Fatalf("remove-controller %v: got %v, want exit %d and %q", args, r, wantCode, wantOutput)
		}
	}

	remove(exitRefused, "stop controller 3, wait 5 seconds", "-c", third.conf)
	remove(exitRefused, "stop controller 3, wait 5 seconds", controllersURL(first), "--node", "3")
	third.stop(t)
	time.Sleep(5 * time.Second)
	remove(exitOK, "remove voter 3", "-c", third.conf)
	mustHaveVoters(t, first.address(), 1, 2)

	// Editing the file is not enough, because the running process keeps its setting.
	second.set("controller.quorum.auto.join.enable", "false")
	second.writeConf(t)
	remove(exitRefused, "=false on controller 2, restart it", "-c", second.conf)
	second.stop(t)
	startAll(t, second)
	remove(exitOK, "remove voter 2", "-c", second.conf)
	second.stop(t)
	mustHaveVoters(t, first.address(), 1)
	mustHaveRecentRecords(t, first)
	mustRoundTripRecord(t, first.address())
}

// TestInitialControllers verifies that three controllers formatted with
// --initial-controllers form a working cluster, and that status follows the cluster through
// the crash of a node.
func TestInitialControllers(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"4.1.2", "4.3.1"} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			nodes := []*node{
				newNode(t, k, 1, combinedRoles),
				newNode(t, k, 2, combinedRoles),
				newNode(t, k, 3, "controller"),
			}
			dynamicQuorum(t, nodes...)
			for _, n := range nodes {
				n.format(t, "--initial-controllers", initialControllers(nodes...), "--add-scram", alice)
			}
			startAll(t, nodes...)

			broker := nodes[0]
			mustHaveVoters(t, broker.address(), 1, 2, 3)
			if version == "4.3.1" || sampling.IsFullSuite() {
				mustFollowCrashInStatus(t, broker, nodes[1])
			}
			mustRoundTripRecord(t, broker.address())
			mustLogIn(t, broker)
		})
	}
}

// initialControllers returns the value of --initial-controllers for the controllers among
// nodes. The directory IDs are derived from the node IDs, so every call agrees on them.
func initialControllers(nodes ...*node) string {
	var voters []string
	for _, n := range nodes {
		if n.isController() {
			// 22 base64 characters, such as "bbbbbbbbbbbbbbbbbbbbbA" for node 1.
			directoryID := strings.Repeat(string(rune('a'+n.id)), 21) + "A"
			voters = append(voters, fmt.Sprintf("%d@%s:%s", n.id, n.controllerAddress(), directoryID))
		}
	}
	return strings.Join(voters, ",")
}

// addVoter sends AddRaftVoter for joiner to broker. It retries until joiner has caught up
// and is a voter.
func addVoter(t *testing.T, broker, joiner *node) {
	t.Helper()
	client := connect(t, broker.address())

	listener := kmsg.NewAddRaftVoterRequestListener()
	listener.Name = "CONTROLLER"
	listener.Host = "127.0.0.1"
	listener.Port = uint16(joiner.controllerPort)

	request := kmsg.NewPtrAddRaftVoterRequest()
	request.TimeoutMillis = 30_000
	request.VoterID = int32(joiner.id)
	request.VoterDirectoryID = parseDirectoryID(t, joiner.metaProperty(t, "directory.id"))
	request.Listeners = append(request.Listeners, listener)

	eventually(t, fmt.Sprintf("node %d is added as a voter", joiner.id), func() error {
		response, err := request.RequestWith(requestContext(t), client)
		if err != nil {
			return err
		}
		if response.ErrorCode == kerr.DuplicateVoter.Code {
			return nil
		}
		return kerr.ErrorForCode(response.ErrorCode)
	})
}

// mustLogIn verifies that the node's SASL listener accepts alice's password and rejects a
// wrong one.
func mustLogIn(t *testing.T, n *node) {
	t.Helper()
	address := loopback(n.saslPort)
	client := connect(t, address, scramLogin("alice", "wonderland"))
	eventually(t, "alice authenticates", func() error { return client.Ping(requestContext(t)) })

	impostor := connect(t, address, scramLogin("alice", "looking-glass"),
		kgo.RequestRetries(0), kgo.RetryTimeout(5*time.Second))
	if impostor.Ping(requestContext(t)) == nil {
		t.Error("alice authenticated with a wrong password")
	}
}
