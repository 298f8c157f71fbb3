//go:build conformance

package conformance

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// growthRecords is the number of records in the topic that must survive.
const growthRecords = 10

// A growingQuorum is a static quorum whose only voter, node 1, is being joined by nodes 2 and 3.
type growingQuorum struct {
	host  *jvmHost
	nodes []*node
	first *node
	added []*node

	oldVoters, newVoters string // values of controller.quorum.voters
}

// TestAddStaticVoters brings a quorum into each state that can arise while it grows from one
// voter to three, and follows the advice of doctor. The cluster must end with one leader
// and all records.
func TestAddStaticVoters(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name          string
		run           func(*growingQuorum, *testing.T)
		fullSuiteOnly bool
	}{
		{name: "new voters never ran", run: (*growingQuorum).fixUnstartedChange, fullSuiteOnly: true},
		{name: "leader has the records", run: (*growingQuorum).fixCaughtUpLeader},
		{name: "leader has the whole log", run: (*growingQuorum).fixIdleHandOver, fullSuiteOnly: true},
		{name: "leader lacks the records", run: (*growingQuorum).fixEmptyLeader, fullSuiteOnly: true},
		{name: "two leaders", run: (*growingQuorum).fixTwoLeaders, fullSuiteOnly: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if test.fullSuiteOnly {
				requireFullSuite(t)
			}
			beginParallel(t)
			q := startGrowingQuorum(t)
			test.run(q, t)
			q.checkResult(t)
		})
	}
}

// startGrowingQuorum starts node 1 as the only voter and writes the records. It formats the
// other nodes with the new voters.
func startGrowingQuorum(t *testing.T) *growingQuorum {
	t.Helper()
	k := fetchKafka(t, "3.7.2")
	nodes := newNodes(t, k, combinedRoles, 1, 2, 3)
	q := &growingQuorum{host: newHost(t, k), nodes: nodes, first: nodes[0], added: nodes[1:]}
	allowAging(nodes...)
	staticQuorum(t, nodes...)
	q.newVoters = q.first.property("controller.quorum.voters")
	q.oldVoters, _, _ = strings.Cut(q.newVoters, ",")
	q.setVoters(t, q.oldVoters)
	for _, n := range nodes {
		n.format(t)
	}

	q.start(t, q.first)
	writeOrders(t, q.first, 1)
	ageCluster(t, q.first)
	return q
}

// writeOrders creates the topic "orders" on the given brokers, and writes growthRecords records.
func writeOrders(t *testing.T, broker *node, replicas ...int32) {
	t.Helper()
	client := connect(t, broker.address())
	createAssignedTopic(t, client, "orders", nil, replicas)
	for i := range growthRecords {
		produce(t, client, "orders", fmt.Sprint(i))
	}
}

// setVoters changes the voters in the configuration of node 1.
func (q *growingQuorum) setVoters(t *testing.T, voters string) {
	t.Helper()
	q.first.set("controller.quorum.voters", voters)
	q.first.writeConf(t)
}

// start starts nodes together, and waits for their brokers.
func (q *growingQuorum) start(t *testing.T, nodes ...*node) {
	t.Helper()
	q.host.start(t, nodes...)
	for _, n := range nodes {
		waitForBroker(t, n)
	}
}

func (q *growingQuorum) stop(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		q.host.send(t, fmt.Sprintf("stop %d", n.id))
	}
}

// awaitFix waits until the first finding of doctor for nodes has the rule and a fix that
// contains want, and returns that finding.
func (q *growingQuorum) awaitFix(t *testing.T, nodes []*node, rule, want string) doctorFinding {
	t.Helper()
	var found doctorFinding
	eventually(t, fmt.Sprintf("doctor reports %s with the fix %q", rule, want), func() error {
		report := runDoctor(t, nodes, "--kafka-version", "3.7")
		if len(report.Findings) == 0 {
			return fmt.Errorf("doctor: %s", noFindings)
		}
		f := report.Findings[0]
		if f.Rule != rule || f.Severity != "error" || !strings.Contains(f.Fix, want) {
			return fmt.Errorf("the first finding is %+v", f)
		}
		found = f
		return nil
	})
	return found
}

// awaitRejoinFix waits until doctor advises that a stopped node replace its metadata log with that of
// the leader at address, and returns that fix.
func awaitRejoinFix(t *testing.T, n *node, address string) finding.Fix {
	t.Helper()
	var found finding.Fix
	eventually(t, "doctor advises replacing the metadata log", func() error {
		fixes := printedFixes(t, n.kafka, "doctor", n.logDir, address)
		var isFound bool
		found, isFound = sliceutil.Find(fixes, func(fix finding.Fix) bool {
			return slices.Contains(fix.Procedures, risky.CopyLeaderMetadataLog.Name) ||
				slices.Contains(fix.Procedures, risky.RefetchMetadataLog.Name)
		})
		if !isFound {
			return fmt.Errorf("the fixes are %v", fixes)
		}
		return nil
	})
	return found
}

// rejoinOperator returns an operator who has a copy of the log of the running voters' leader.
func rejoinOperator(t *testing.T, voters ...*node) operator {
	t.Helper()
	leaderID := queryQuorumStatus(t, controllersURL(voters...)).LeaderID
	leader, found := sliceutil.Find(voters, func(n *node) bool { return n.id == leaderID })
	if !found {
		t.Fatalf("the leader is node %d, want one of the running voters", leaderID)
	}
	log := filepath.Join(leader.logDir, metalog.PartitionDir)
	return operator{kafka: leader.kafka, placeholders: map[string]string{"LEADER_LOG": log}}
}

// handOver starts the new voters one at a time while node 1 leads, then stops node 1 and gives
// it the new voters. These are the printed steps for adding voters.
func (q *growingQuorum) handOver(t *testing.T) {
	t.Helper()
	for _, n := range q.added {
		q.start(t, n)
		eventually(t, fmt.Sprintf("node %d has no lag", n.id), func() error {
			status := queryQuorumStatus(t, "-c", q.first.conf)
			if !slices.Contains(status.Observers, replicaLag{NodeID: n.id}) {
				return fmt.Errorf("the status is %+v", status)
			}
			return nil
		})
	}
	q.stop(t, q.first)
	q.setVoters(t, q.newVoters)
}

// fixCaughtUpLeader lets the new voters take over, and follows the fix for node 1. The fix
// replaces the whole log if node 1 wrote records during its shutdown that no voter has fetched.
func (q *growingQuorum) fixCaughtUpLeader(t *testing.T) {
	q.handOver(t)
	const firstStep = "Keep the new controller.quorum.voters. "
	f := q.awaitFix(t, q.nodes[:1], "voters-changed", firstStep)

	// The other commands must give the same advice. Only doctor judges the health of the running quorum,
	// and it adds a prohibition once the leader has missed node 1 for several seconds.
	advice := strings.Replace(f.Fix, "Do not stop another controller until all voters have caught up. ", "", 1)
	checkPrintsFix(t, q.first, advice, "preflight")

	// ensure does not block a node that will exit by itself, so it omits a prohibition to start it.
	_, laterSteps, _ := strings.Cut(advice, firstStep)
	checkPrintsFix(t, q.first, firstStep+laterSteps, "ensure", "-t", "auto")

	rejoinOperator(t, q.added...).follow(t, f.FixOptions)
	q.start(t, q.first)
}

// checkPrintsFix checks that a command prints a fix that contains want for the configuration of a node.
func checkPrintsFix(t *testing.T, n *node, want string, args ...string) {
	t.Helper()
	got := printedFixes(t, n.kafka, append(args, "-c", n.conf)...)
	if !slices.ContainsFunc(got, func(fix finding.Fix) bool { return strings.Contains(fix.Text, want) }) {
		t.Errorf("%s does not print the fix %q: %v", args[0], want, got)
	}
}

// fixIdleHandOver is like fixCaughtUpLeader, but node 1 writes no periodic records. The new voters
// then have its whole log, so the fix must move only quorum-state.
func (q *growingQuorum) fixIdleHandOver(t *testing.T) {
	q.stop(t, q.first)
	q.first.set("metadata.max.idle.interval.ms", "0")
	q.first.writeConf(t)
	q.start(t, q.first)
	q.handOver(t)

	follows(t, risky.AcceptNewVoters)
	fix := followProcedure(t, q.first.kafka, risky.AcceptNewVoters, "doctor", q.first.conf)
	logDir := filepath.Join(q.first.logDir, metalog.PartitionDir)
	if exists(filepath.Join(logDir, "quorum-state")) || !exists(filepath.Join(logDir, metalog.SegmentName(0))) {
		t.Fatalf("the fix must move quorum-state and keep the segments: %s", fix)
	}
	q.start(t, q.first)
}

// fixUnstartedChange gives node 1 the new voters before they have run.
func (q *growingQuorum) fixUnstartedChange(t *testing.T) {
	q.stop(t, q.first)
	q.setVoters(t, q.newVoters)
	q.awaitFix(t, q.nodes[:1], "voters-changed", "If nodes 2 and 3 have never run")
	f := q.awaitFix(t, q.nodes, "voters-changed", "To undo the change")

	follows(t, risky.RestoreOldVoters)
	q.restoreOldVoters(t, f, "To undo the change")
	q.fixCaughtUpLeader(t)
}

// restoreOldVoters follows a fix that ends with node 1 running as the only voter.
func (q *growingQuorum) restoreOldVoters(t *testing.T, f doctorFinding, cases ...string) {
	t.Helper()
	operator{
		kafka:  q.first.kafka,
		cases:  cases,
		byHand: map[string]func(){"to the old voters [1]": func() { q.setVoters(t, q.oldVoters) }},
		nodes:  []*node{q.first},
		start:  q.start,
	}.follow(t, f.FixOptions)
}

// fixEmptyLeader lets the new voters elect a leader without the records of node 1.
func (q *growingQuorum) fixEmptyLeader(t *testing.T) {
	q.stop(t, q.first)
	q.setVoters(t, q.newVoters)
	q.start(t, q.added...)
	createAssignedTopic(t, connect(t, q.added[0].address()), "scratch", nil, []int32{2, 3})

	advice := compareConclusion(t, q.first.logDir, controllersURL(q.added...))
	if !strings.Contains(advice, "Do not start node 1") {
		t.Errorf("inspect compare must keep node 1 stopped, got: %s", advice)
	}

	q.awaitFix(t, q.nodes[:1], "voters-changed", "keep its quorum-state. Stop nodes 2 and 3")
	f := q.awaitFix(t, q.nodes, "voters-changed", "including topic scratch")

	// The JVM is killed, because the last voter would have no quorum for its controlled shutdown.
	q.host.proc.kill()
	q.host = newHost(t, q.first.kafka)
	follows(t, risky.DiscardDivergedLog, risky.RestoreOldVoters)
	q.restoreOldVoters(t, f)
	q.fixCaughtUpLeader(t)
}

// fixTwoLeaders restores the old voters on node 1 after the new voters have taken over.
func (q *growingQuorum) fixTwoLeaders(t *testing.T) {
	q.handOver(t)
	q.awaitFix(t, q.nodes[:1], "voters-changed", "Keep the new controller.quorum.voters")
	q.setVoters(t, q.oldVoters)
	q.start(t, q.first)
	createAssignedTopic(t, connect(t, q.first.address()), "scratch", nil, []int32{1})

	for _, nodes := range [][]*node{q.nodes[1:2], q.nodes} {
		q.awaitFix(t, nodes, "two-leaders", "including topic scratch")
	}
	f := q.awaitFix(t, q.nodes[:1], "two-leaders", "Set controller.quorum.voters on node 1 to voters [1,2,3]")

	follows(t, risky.DiscardDivergedLog)
	o := rejoinOperator(t, q.added...)
	o.nodes = q.nodes
	o.stop = q.stop
	o.byHand = map[string]func(){"to voters [1,2,3]": func() { q.setVoters(t, q.newVoters) }}
	o.follow(t, f.FixOptions)
	q.start(t, q.first)
}

// checkResult checks that all nodes follow one leader, and that no record was lost.
func (q *growingQuorum) checkResult(t *testing.T) {
	t.Helper()
	checkOneLeader(t, q.nodes)
	checkOrders(t, q.first)
	mustHaveRecentRecords(t, q.first)

	topics, err := kadm.NewClient(connect(t, q.first.address())).ListTopics(requestContext(t))
	if err != nil || !slices.Equal(topics.Names(), []string{"orders", recentTopic}) {
		t.Errorf("the topics are %v (error: %v), want orders and %s", topics.Names(), err, recentTopic)
	}
}

// checkOneLeader waits until every node reports the same leader, and three voters without lag.
func checkOneLeader(t *testing.T, nodes []*node) {
	t.Helper()
	eventually(t, "all nodes follow one leader", func() error {
		leaders := map[int]bool{}
		for _, n := range nodes {
			status := queryQuorumStatus(t, "kafka://"+n.address())
			if len(status.Voters) != 3 || len(status.Findings) > 0 {
				return fmt.Errorf("node %d reports %+v", n.id, status)
			}
			leaders[status.LeaderID] = true
		}
		if len(leaders) != 1 {
			return fmt.Errorf("the leaders are %v", leaders)
		}
		return nil
	})
}

// checkOrders checks that all records of writeOrders can be read.
func checkOrders(t *testing.T, broker *node) {
	t.Helper()
	if got := countDistinctRecords(t, []string{broker.address()}, "orders", growthRecords); got != growthRecords {
		t.Errorf("read %d records, want %d", got, growthRecords)
	}
}

// replicaLag is a voter or observer in the output of "kraftctl quorum status".
type replicaLag struct{ NodeID, Lag int }

// printedQuorum is the output of "kraftctl quorum status".
type printedQuorum struct {
	LeaderID          int
	Voters, Observers []replicaLag
	Findings          []doctorFinding
}

// queryQuorumStatus runs "kraftctl quorum status". The result is empty if no leader answers.
func queryQuorumStatus(t *testing.T, args ...string) printedQuorum {
	t.Helper()
	got := runCommand(t, "", kraftctl(t), append([]string{"quorum", "status", "--output", "json"}, args...)...)
	var status printedQuorum
	_ = json.Unmarshal([]byte(got.stdout), &status) // there is no output after an error
	return status
}

// compareConclusion returns the conclusion of "kraftctl inspect compare", which must find a problem.
func compareConclusion(t *testing.T, args ...string) string {
	t.Helper()
	args = append([]string{"inspect", "compare"}, args...)
	t.Log(runCommand(t, "", kraftctl(t), args...))

	got := runCommand(t, "", kraftctl(t), append(args, "--output", "json")...)
	var report struct {
		Assessment struct{ Explanation []string }
	}
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil || got.code != exitProblem {
		t.Fatalf("want a report and exit code %d, got %v", exitProblem, got)
	}
	return strings.Join(report.Assessment.Explanation, "\n")
}

// TestCompareWithRunningMajority corrupts the metadata log of one of three voters, and follows
// the advice of doctor while the other voters keep running.
func TestCompareWithRunningMajority(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	nodes := newNodes(t, k, combinedRoles, 1, 2, 3)
	allowAging(nodes...)
	dynamicQuorum(t, nodes...)
	nodes[0].format(t, "--standalone")
	for _, n := range nodes[1:] {
		n.format(t, "--no-initial-controllers")
	}
	h := newHost(t, k)
	h.start(t, nodes...)
	for _, n := range nodes {
		waitForBroker(t, n)
		n.mustQuery(t, exitOK, "quorum", "add-controller")
	}
	bad := nodes[2]
	client := connect(t, bad.address())
	forceSnapshot(t, client, nodes...)
	writeOrders(t, bad, int32(bad.id))
	mustBeNewerThanSnapshots(t, client, "orders", nodes...)
	h.send(t, fmt.Sprintf("stop %d", bad.id))

	segment := filepath.Join(bad.logDir, "__cluster_metadata-0", "00000000000000000000.log")
	data := []byte(mustReadFile(t, segment))
	data[strings.Index(string(data), "orders")] ^= 1
	mustWriteFile(t, segment, string(data), 0o644)

	if advice := compareConclusion(t, bad.logDir, nodes[1].logDir); !strings.Contains(advice, "was not read") {
		t.Errorf("without the leader's log, node 3 must stay stopped, got: %s", advice)
	}
	advice := compareConclusion(t, bad.logDir, nodes[0].logDir, nodes[1].logDir)
	if !strings.Contains(advice, "The running voters need no repair") {
		t.Errorf("the directories of the running voters must show that the leader has the history, got: %s", advice)
	}
	follows(t, risky.CopyLeaderMetadataLog)
	rejoinOperator(t, nodes[:2]...).follow(t, awaitRejoinFix(t, bad, controllersURL(nodes[0])).Options)

	h.start(t, bad)
	waitForBroker(t, bad)
	checkOneLeader(t, nodes)
	checkOrders(t, bad)
}
