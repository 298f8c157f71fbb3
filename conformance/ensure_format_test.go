//go:build conformance

package conformance

import (
	"fmt"
	"strings"
	"testing"
)

// TestFormatInRunningCluster runs format while a leader answers. It must prepare the last node of a new
// cluster, a new broker and an added disk, and must not let a replaced voter start a second history.
func TestFormatInRunningCluster(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, newestVersion)
	voters := newNodes(t, k, combinedRoles, 1, 2, 3)
	broker := newNode(t, k, 11, "broker")
	dynamicQuorum(t, append(voters, broker)...)
	h := newHost(t, k)

	for _, n := range voters[:2] {
		n.format(t, "--initial-controllers", initialControllers(voters...))
	}
	h.start(t, voters[:2]...)
	waitForBroker(t, voters[0])
	mustFormatWithLeader(t, voters[2], "--initial-controllers", initialControllers(voters...))
	mustFormatWithLeader(t, broker)
	h.start(t, voters[2], broker)
	waitForBroker(t, voters[2])
	waitForBroker(t, broker)

	client := connect(t, voters[0].address())
	createAssignedTopic(t, client, "shared", nil, []int32{1, 2, 3, 11})
	createAssignedTopic(t, client, "single", nil, []int32{11})
	for i := range recordCount {
		produce(t, client, "shared", fmt.Sprint(i))
		produce(t, client, "single", fmt.Sprint(i))
	}

	// One disk is added while the broker is running, and one while it is stopped.
	broker.editConf(t, map[string]string{"log.dirs": broker.logDir + "," + broker.logDir + "2"})
	mustFormatWithLeader(t, broker, "--ignore-formatted")
	h.send(t, "stop 11")
	broker.editConf(t, map[string]string{"log.dirs": broker.property("log.dirs") + "," + broker.logDir + "3"})
	mustFormatWithLeader(t, broker, "--ignore-formatted")
	h.start(t, broker)
	waitForBroker(t, broker)

	replaced := voters[2]
	h.send(t, "stop 3")
	mustRemoveAll(t, replaced.logDir)
	eventually(t, "format finds the leader", func() error {
		if got := formatWithKraftctl(t, replaced, "--standalone", "--dry-run"); got.code != exitRefused {
			return fmt.Errorf("got %v", got)
		}
		return nil
	})
	got := formatWithKraftctl(t, replaced, "--standalone")
	if got.code != exitRefused || !strings.Contains(got.stderr, "--no-initial-controllers") || exists(replaced.logDir) {
		t.Fatalf("format --standalone must refuse, name the right flag and write nothing; got %v", got)
	}
	mustFormatWithLeader(t, replaced, "--no-initial-controllers")
	h.start(t, replaced)
	replaced.mustQuery(t, exitOK, "quorum", "add-controller", "--wait", "60s")

	waitForReplicas(t, client)
	mustHaveRecordCount(t, replaced, "shared", recordCount)
	mustHaveRecordCount(t, broker, "single", recordCount)
}

// TestFormatMigrationController formats the last controller of a migration while the others have a leader,
// first before and then after they have copied the metadata from ZooKeeper.
func TestFormatMigrationController(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := startZooKeeperCluster(t, fetchKafka(t, "3.9.2"))
	c.addTopicAndCheck(t, "zookeeper")
	zooKeeperID := "--cluster-id=" + c.broker.metaProperty(t, "cluster.id")

	controllers := append([]*node{c.controller}, newNodes(t, c.kafka, "controller", 3001, 3002)...)
	staticQuorum(t, controllers...)
	for _, n := range controllers {
		n.editConf(t, map[string]string{migrationKey: "true", "zookeeper.connect": c.zooKeeper})
	}
	for _, n := range controllers[:2] {
		n.format(t, zooKeeperID)
	}
	h := newHost(t, c.kafka)
	h.start(t, controllers[:2]...)
	c.waitForReport(t, func(r migrationReport) bool { return r.Stage == "pre-migration" })
	last := controllers[2]
	mustFormatWithLeader(t, last, zooKeeperID)
	h.start(t, last) // Kafka migrates only when every controller is running

	c.reconfigure(t, c.broker, map[string]string{
		migrationKey:                "true",
		"controller.listener.names": "CONTROLLER",
		"controller.quorum.voters":  c.controller.property("controller.quorum.voters"),
	})
	c.waitForReport(t, func(r migrationReport) bool { return r.Stage == "dual-write" })

	h.send(t, fmt.Sprint("stop ", last.id))
	mustRemoveAll(t, last.logDir)
	mustFormatWithLeader(t, last, zooKeeperID)
	h.start(t, last)
	last.mustQuery(t, exitOK, "ready", "--wait", "60s")
	c.addTopicAndCheck(t, "dual-write")
}

// mustFormatWithLeader formats a node with kraftctl, and checks that the command has connected to a controller.
func mustFormatWithLeader(t *testing.T, n *node, args ...string) {
	t.Helper()
	got := formatWithKraftctl(t, n, append(args, "--trace")...).mustSucceed(t, "format")
	if !strings.Contains(got.stderr, "connected to") {
		t.Fatalf("format reached no controller, so its checks did not run: %v", got)
	}
}

// TestMisreadLogDirectory makes a mistake in the log.dirs line of a node that has records. Even during
// the first deployment, ensure must not give the node another directory.
func TestMisreadLogDirectory(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, newestVersion), 1, combinedRoles)
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)
	client := connect(t, n.address())
	createTopic(t, client, "precious", 1)
	for i := range recordCount {
		produce(t, client, "precious", fmt.Sprint(i))
	}
	n.stop(t)

	for _, value := range []string{`"` + n.logDir + `"`, n.logDir + " # data disk", n.logDir + ";" + n.logDir + "2"} {
		n.editConf(t, map[string]string{"log.dirs": value})
		if got := n.ensure(t, "--first-deployment-until", nearDeadline()); got.code != exitUsage {
			t.Fatalf("ensure with log.dirs=%s: want exit code %d, got %v", value, exitUsage, got)
		}

		// Kafka does look in another directory, which ensure has left alone.
		n.start(t)
		waitForExit(t, n)
		if !n.logContains("No readable meta.properties files found") {
			t.Fatalf("Kafka with log.dirs=%s did not exit for lack of meta.properties", value)
		}
	}

	n.editConf(t, map[string]string{"log.dirs": n.logDir})
	n.ensure(t).mustSucceed(t, "ensure after the correction")
	startAll(t, n)
	mustHaveRecordCount(t, n, "precious", recordCount)
}
