//go:build conformance

package conformance

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file has the starts that use the cluster of a cell, but do not fit the table.

// startCellCluster runs a dedicated controller and two brokers, with one write in t-0. settings has
// pairs of keys and values for all nodes.
func startCellCluster(t *testing.T, version string, disk cellDisk, settings ...string) *cellCluster {
	t.Helper()
	cell := startCell{disk: disk, place: unfencedLeader, version: version, replicas: 2, command: "ensure"}
	cell.quorum = quorumLeads
	cell.peer = peerStopped
	c := newCellCluster(t, newSharedHost(t, version), cell)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(mustReadFile(t, c.path("history.txt")))
		}
	})

	for _, n := range c.nodes {
		for pair := range slices.Chunk(settings, 2) {
			n.set(pair[0], pair[1])
		}
		n.writeConf(t)
	}
	c.format(t)
	c.bootstrap(t, c.nodes...)
	c.createTopic(t)
	c.writeRecords(t)
	return c
}

// addTopic creates a topic with one partition and as many records as t-0.
func (c *cellCluster) addTopic(t *testing.T, name string, replicas ...*node) {
	t.Helper()
	client := connect(t, replicas[0].address())
	defer client.Close()
	createAssignedTopic(t, client, name, map[string]string{"min.insync.replicas": "2"}, assignmentOf(replicas...))
	for i := range c.acknowledged {
		produce(t, client, name, strconv.Itoa(i))
	}
	c.awaitHighWatermark(t, name)
}

// TestBrokersLackEachOthersRecords follows the steps for two brokers that have each lost records of the
// partition that they led.
func TestBrokersLackEachOthersRecords(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	tests := []struct {
		name      string
		version   string
		isDeleted bool // the records are lost after a clean stop, so neither broker may start first
	}{
		{"deleted segments", "3.9.2", true},
		{"deleted segments", newestVersion, true},
		{"unflushed records", newestVersion, false},
	}
	for _, test := range tests {
		t.Run(test.name+" on "+test.version, func(t *testing.T) {
			beginParallel(t)
			c := startCellCluster(t, test.version, withoutTail)
			peer := c.peers[0]
			c.addTopic(t, "u", peer, c.broker)

			segments := []string{
				filepath.Join(c.broker.logDir, cellTopic+"-0", metalog.SegmentName(0)),
				filepath.Join(peer.logDir, "u-0", metalog.SegmentName(0)),
			}
			if test.isDeleted {
				c.abort(t, c.nodes...)
				c.launchUntil(t, loadedMetadata, c.controllers...)
			} else {
				c.crashAllBrokers(t)
			}
			for _, segment := range segments {
				if test.isDeleted {
					mustRemoveAll(t, segment)
				} else {
					cutSegment(t, segment, recordsPerWrite/2)
				}
			}

			follows(t, risky.CopyReplica, risky.ElectUncleanLeader)
			c.isPeerDamaged = true
			c.passEnsure(t, c.broker)
			if lost := c.startAndCountLost(t); lost > 0 || !c.wasPeerRefused {
				t.Errorf("t-0 has lost %d records, and the peer was refused = %t; want 0 and true",
					lost, c.wasPeerRefused)
			}
			mustReadIndexes(t, peer.address(), "u", 1, c.acknowledged)
		})
	}
}

// TestBrokersReturnLongAfterController is the opposite of an old snapshot: all nodes crash, and the
// controller then runs for ten minutes without fencing a broker.
func TestBrokersReturnLongAfterController(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := startCellCluster(t, "3.9.2", intactAfterKill)
	c.crash(t, c.nodes...)
	c.launchUntil(t, loadedMetadata, c.controllers...)

	time.Sleep(10 * time.Minute)
	if err := c.checkPartition(c.broker, c.replicas()...); err != nil {
		t.Fatalf("the controller has fenced a broker: %v", err)
	}
	c.passEnsure(t, c.peers[0])
	c.passEnsure(t, c.broker)
	if lost := c.startAndCountLost(t); lost > 0 {
		t.Errorf("t-0 has lost %d records", lost)
	}
}

// TestOnlyControllerGetsOldDisk restores the disk of the only controller while its brokers are running,
// and follows the printed recovery. The same controller must start after a crash, and after that recovery.
func TestOnlyControllerGetsOldDisk(t *testing.T) {
	t.Parallel()
	tests := []struct {
		version, evidence string
		addsTopic         bool // otherwise, only the leader of t-0 changes
	}{
		{newestVersion, "topics that node 1 lacks: u", true},
		{"3.9.2", "topics that node 1 lacks: u", true},
		{newestVersion, "later leader epoch: t-0", false},
		{"3.9.2", "later leader epoch: t-0", false},
	}
	for i, test := range tests {
		t.Run(fmt.Sprint(test.version, " ", test.evidence), func(t *testing.T) {
			if i > 0 {
				requireFullSuite(t)
			}
			beginParallel(t)
			c := startCellCluster(t, test.version, intactAfterKill)
			controller := c.controllers[0]
			c.captureDisks(t, earlierImage)

			topics := []string{cellTopic}
			if test.addsTopic {
				topics = append(topics, "u")
				c.addTopic(t, "u", c.replicas()...)
			} else {
				c.stop(t, "shutdown", c.broker)
				c.resumeLeadership(t)
			}
			drill := "log.dirs=" + c.path(earlierImage, controller.name(), filepath.Base(controller.logDir))
			c.ensure(t, controller, "--set", drill).mustSucceed(t, "ensure on a copy while the original is running")

			c.crash(t, controller)
			c.ensure(t, controller).mustSucceed(t, "ensure after a crash")

			c.restoreDisks(t, earlierImage, controller)
			mustBlock(t, c.ensure(t, controller), exitRefused, test.evidence)
			for _, command := range []string{"preflight", "doctor"} {
				got := c.run(t, command, controller.conf, "--kafka-version", test.version)
				if got.code != exitProblem || !strings.Contains(got.stdout, test.evidence) {
					t.Errorf("%s does not report %q: %v", command, test.evidence, got)
				}
			}

			_, fixes := c.runOn(t, controller)
			steps := operator{cases: []string{"Otherwise"}}.selectSteps(t, fixes[0].Options)
			c.abort(t, c.brokers...)
			args := steps[len(steps)-1].Command.Args[3:]
			at := slices.Index(args, "SOURCES")
			args = slices.Replace(args, at, at+1, sliceutil.Map(c.brokers, func(n *node) string { return n.conf })...)
			requestPlanIn(t, c.path(operatorDir), args).apply(t, c.nodes...)

			c.ensure(t, controller).mustSucceed(t, "ensure after the recovery")
			c.startAndAwait(t, c.nodes...)
			for _, topic := range topics {
				mustReadIndexes(t, c.broker.address(), topic, 1, c.acknowledged)
			}

			c.crash(t, controller)
			c.ensure(t, controller).mustSucceed(t, "ensure beside the recovered brokers")
		})
	}
}

// TestOnlyControllerStartsBesideStaleBroker is the opposite of a new topic: a broker has stopped applying
// metadata, and still lists a topic that the controller has deleted.
func TestOnlyControllerStartsBesideStaleBroker(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, version := range cellVersions {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			c := startCellCluster(t, version, intactAfterKill)
			controller := c.controllers[0]
			c.host.send(t, "stall "+c.broker.conf)

			client := connect(t, c.peers[0].address())
			defer client.Close()
			if _, err := kadm.NewClient(client).DeleteTopic(requestContext(t), cellTopic); err != nil {
				t.Fatal(err)
			}
			c.crash(t, controller)

			stale := connect(t, c.broker.address())
			defer stale.Close()
			listed, err := kmsg.NewPtrMetadataRequest().RequestWith(requestContext(t), stale.SeedBrokers()[0])
			if err != nil || len(listed.Topics) != 1 {
				t.Fatalf("the stalled broker has answered %+v, %v; want the deleted topic", listed, err)
			}
			c.ensure(t, controller).mustSucceed(t, "ensure")
			c.launchUntil(t, loadedMetadata, controller)
		})
	}
}

// TestBrokersMayNotReadTopics restores a broker's disk while the quorum is down. The brokers' principal may
// replicate, which does not require the permissions with which ensure compares the replicas.
func TestBrokersMayNotReadTopics(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	const unchecked = "lacks the Describe or Read permission"
	tests := []struct {
		allowed  kadm.ACLOperation
		wantCode int
		wantText string
	}{
		{kadm.OpDescribeConfigs, exitOK, unchecked},
		{kadm.OpDescribe, exitOK, unchecked},
		{kadm.OpRead, exitProblem, "is missing committed topic records"}, // Read implies Describe
	}
	for _, test := range tests {
		t.Run(test.allowed.String(), func(t *testing.T) {
			beginParallel(t)
			c := startCellCluster(t, newestVersion, earlierSnapshot,
				"allow.everyone.if.no.acl.found", "true", "super.users", "User:admin",
				"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
			c.captureDisks(t, earlierImage)
			c.writeRecords(t)

			c.crashAllBrokers(t)
			c.startAndAwait(t, c.peers...)

			// Once a resource has an ACL, it allows only the listed operations.
			admin := kadm.NewClient(connect(t, c.peers[0].address()))
			anonymous := func() *kadm.ACLBuilder {
				return kadm.NewACLs().ResourcePatternType(kadm.ACLPatternLiteral).Allow("User:ANONYMOUS")
			}
			for _, acl := range []*kadm.ACLBuilder{
				anonymous().Topics(cellTopic).Operations(test.allowed),
				anonymous().Clusters().Operations(kadm.OpClusterAction),
			} {
				if created, err := admin.CreateACLs(requestContext(t), acl); err != nil || created[0].Err != nil {
					t.Fatalf("cannot create an ACL: %+v, %v", created, err)
				}
			}
			c.await(t, "the peer enforces the ACLs", func() error {
				if _, err := admin.DescribeBrokerLogDirs(requestContext(t), int32(c.peers[0].id), nil); err == nil {
					return errors.New("it still describes its log directories")
				}
				return nil
			})
			c.crash(t, c.controllers...)
			c.restoreDisks(t, earlierImage, c.broker)

			if got := c.ensure(t, c.broker); got.code != test.wantCode || !strings.Contains(got.stderr, test.wantText) {
				t.Errorf("ensure: want exit code %d and %q, got %v", test.wantCode, test.wantText, got)
			}
		})
	}
}

// TestLastCopyIsGivenUp verifies that preflight judges a previous leader by the running cluster. The broker's
// own metadata log still has the replica that the operator has since removed.
func TestLastCopyIsGivenUp(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, how := range []string{"reassigned", "deleted"} {
		t.Run(how, func(t *testing.T) {
			beginParallel(t)
			c := startClusterWithLastCopy(t)
			client := connect(t, c.peers[0].address())
			defer client.Close()
			if how == "reassigned" {
				reassignPartition(t, client, cellTopic, 0, assignmentOf(c.peers...)...)
			} else if _, err := kadm.NewClient(client).DeleteTopic(requestContext(t), cellTopic); err != nil {
				t.Fatal(err)
			}
			got := c.run(t, "preflight", "-c", c.broker.conf, "--kafka-version", c.cell.version)
			got.mustSucceed(t, "preflight after the replica was "+how)
		})
	}
}

// TestLeaderHasForgottenEpochOfLastCopy deletes the new leader's records, as retention does. Its answer about
// the previous leader's epoch then looks as if it had had all records.
func TestLeaderHasForgottenEpochOfLastCopy(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := startClusterWithLastCopy(t)

	client := connect(t, c.peers[0].address())
	defer client.Close()
	var highWatermark kadm.Offsets
	highWatermark.AddOffset(cellTopic, 0, -1, -1)
	deleted, err := kadm.NewClient(client).DeleteRecords(requestContext(t), highWatermark)
	if err := cmp.Or(err, deleted.Error()); err != nil {
		t.Fatal(err)
	}

	got := c.run(t, "preflight", "-c", c.broker.conf, "--kafka-version", c.cell.version)
	if got.code != 1 || !strings.Contains(got.stdout, "not checked: whether the start") {
		t.Errorf("preflight has not kept its doubt: %v", got)
	}
}

// startClusterWithLastCopy returns a cluster whose stopped broker has records that an unclean election gave up.
func startClusterWithLastCopy(t *testing.T) *cellCluster {
	t.Helper()
	cell := startCell{
		disk: intactAfterStop, place: afterLossyElection, peer: peerRunning, quorum: quorumLeads,
		version: newestVersion, replicas: 2,
	}
	c := newCellCluster(t, newSharedHost(t, cell.version), cell)
	c.liveThroughHistory(t)
	if answer := c.preflight(t, c.broker); !answer.forbidsStart {
		t.Fatalf("preflight has answered %+v for the last copy of some records", answer)
	}
	return c
}
