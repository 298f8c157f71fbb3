//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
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

// TestFormatNodeByNodeWithSASL formats and starts each node of a new cluster before the next one, from the
// last voter to the first, and then adds a broker. The controllers require a login.
func TestFormatNodeByNodeWithSASL(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	const module = "org.apache.kafka.common.security.plain.PlainLoginModule required "

	t.Run("JAAS file", func(t *testing.T) {
		beginParallel(t)
		jaasFile := filepath.Join(t.TempDir(), "jaas.conf")
		mustWriteFile(t, jaasFile,
			"KafkaServer { "+module+`username="admin" password="secret" user_admin="secret"; };`, 0o600)
		option := "-Djava.security.auth.login.config=" + jaasFile

		nodes := newSASLCluster(t, fetchKafka(t, newestVersion))
		for _, n := range nodes {
			n.jvmFlags = append(n.jvmFlags, option)
		}
		startNodeByNode(t, nodes, "KAFKA_OPTS", func(n *node) commandResult {
			return runCommand(t, n.dir, "env", "KAFKA_OPTS="+option, kraftctl(t),
				"format", "-c", n.conf, "-t", clusterID, "--kafka-version", n.kafka.version)
		})
	})

	t.Run("plugin", func(t *testing.T) {
		beginParallel(t)
		k := *fetchKafka(t, newestVersion)
		classes := t.TempDir()
		source := filepath.Join(classes, "PluginLogin.java")
		mustWriteFile(t, source, mustReadFile(t, filepath.Join("testdata", "PluginLogin.java")), 0o644)
		k.tool(t, "com.sun.tools.javac.Main", "-proc:none", "-d", classes, source).mustSucceed(t, "javac")
		k.classpath += string(os.PathListSeparator) + classes

		nodes := newSASLCluster(t, &k)
		for _, n := range nodes {
			n.editConf(t, map[string]string{
				"listener.name.controller.plain.sasl.jaas.config": module + `user_admin="secret";`,
				"sasl.client.callback.handler.class":              "PluginLogin",
			})
		}
		startNodeByNode(t, nodes, "PluginLogin", func(n *node) commandResult {
			return k.dropInStorageTool(t, "format", "-c", n.conf, "-t", clusterID)
		})
	})
}

// newSASLCluster returns three voters and a broker whose controller listener requires PLAIN, in the
// order of their starts.
func newSASLCluster(t *testing.T, k *kafkaRelease) []*node {
	t.Helper()
	nodes := append(newNodes(t, k, "controller", 3, 2, 1), newNode(t, k, 11, "broker"))
	for _, n := range nodes {
		n.set("listener.security.protocol.map",
			"PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT")
		n.set("listener.name.controller.sasl.enabled.mechanisms", "PLAIN")
		n.set("sasl.mechanism.controller.protocol", "PLAIN")
	}
	staticQuorum(t, nodes...)
	return nodes
}

// startNodeByNode formats and starts one node after another. Once a controller is listening, the shortest
// command must name what the login lacks, and followHint must then format the node.
func startNodeByNode(t *testing.T, nodes []*node, lacking string, followHint func(*node) commandResult) {
	t.Helper()
	formatWithKraftctl(t, nodes[0]).mustSucceed(t, "format while no controller is listening")
	nodes[0].start(t)
	eventually(t, "the first controller is listening", func() error {
		if got := formatWithKraftctl(t, nodes[1], "--dry-run"); got.code != exitUsage {
			return fmt.Errorf("got %v", got)
		}
		return nil
	})

	for _, n := range nodes[1:] {
		got := formatWithKraftctl(t, n)
		hasHints := strings.Contains(got.stderr, lacking) && strings.Contains(got.stderr, "kafka-storage format")
		if got.code != exitUsage || !hasHints || exists(n.logDir) {
			t.Fatalf("format of node %d must name %s and the drop-in, and write nothing; got %v", n.id, lacking, got)
		}
		t.Log(got.stderr)
		followHint(n).mustSucceed(t, "the advised command")
		n.start(t)
		n.waitUntilReady(t)
	}

	broker := nodes[len(nodes)-1]
	client := connect(t, broker.address())
	createTopic(t, client, "first", 1)
	produce(t, client, "first", "record")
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
