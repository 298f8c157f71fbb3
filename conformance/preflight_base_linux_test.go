//go:build conformance && linux

package conformance

// This file deploys the changes that "validate --base" reports. Other tests cover another cluster
// ID (TestBrokerIdentities) and added static voters (TestAddStaticVoters).

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// reviewChange returns the report of validate --base for two versions of the same files.
func reviewChange(t *testing.T, extension string, before, after []string) string {
	t.Helper()

	// The nodes of a test store their data in /tmp, which validate does not consider persistent.
	paths := strings.NewReplacer("=/", "=/srv/", ",/", ",/srv/")
	write := func(files []string) string {
		dir := t.TempDir()
		for i, text := range files {
			mustWriteFile(t, filepath.Join(dir, fmt.Sprint("node", i, extension)), paths.Replace(text), 0o644)
		}
		return dir
	}
	args := []string{"validate", "--kafka-version", "4.3", "--base", write(before), write(after)}
	return runCommand(t, "", kraftctl(t), args...).stdout
}

// mustReportChange checks that a report has one finding about a change, or none if headline is empty.
func mustReportChange(t *testing.T, report, headline string) {
	t.Helper()
	want := min(len(headline), 1)
	if strings.Count(report, "To accept this change") != want || !strings.Contains(report, headline) {
		t.Errorf("got the report\n%s\nwant %d findings about a change: %q", report, want, headline)
	}
}

// mustExit starts a node, and waits until it has exited with a message that matches pattern.
func mustExit(t *testing.T, h *jvmHost, n *node, pattern string) {
	t.Helper()
	mustWriteFile(t, n.conf+".log", "", 0o644)
	h.start(t, n)
	eventually(t, "the node exits with "+pattern, func() error {
		log := mustReadFile(t, n.conf+".log")
		if !exitPattern.MatchString(log) || !regexp.MustCompile(pattern).MatchString(log) {
			return fmt.Errorf("the log ends with:\n%s", lastLines(n.conf+".log", 10))
		}
		return nil
	})
	h.send(t, fmt.Sprint("stop ", n.id))
}

// TestChangesToOneNode changes the identity, storage, quorum and version of a node that has a topic.
func TestChangesToOneNode(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	staticQuorum(t, n)
	n.format(t)
	h := newHost(t, n.kafka)
	h.start(t, n)
	waitForBroker(t, n)
	createTopic(t, connect(t, n.address()), "orders", 1)
	h.send(t, "stop 1")

	base := mustReadFile(t, n.conf)
	change := func(headline string, replacements ...string) {
		t.Helper()
		head := strings.NewReplacer(replacements...).Replace(base)
		mustReportChange(t, reviewChange(t, ".properties", []string{base}, []string{head}), headline)
		mustWriteFile(t, n.conf, head, 0o644)
	}
	hasTopic := func() bool {
		t.Helper()
		h.start(t, n)
		defer h.send(t, "stop 1")
		waitForBroker(t, n)
		topics, err := kadm.NewClient(connect(t, n.address())).ListTopics(requestContext(t))
		if err != nil {
			t.Fatal(err)
		}
		return topics.Has("orders")
	}

	change("node.id changes from 1 to 2", "node.id=1", "node.id=2", "=1@", "=2@")
	mustExit(t, h, n, "Stored node id 1 doesn't match")

	change("the node's storage changes", "log.dirs="+n.logDir, "log.dirs="+filepath.Join(n.dir, "other"))
	n.format(t)
	if hasTopic() {
		t.Error("the node has the topic in a new log directory, want no topic")
	}

	change("", "log.dirs="+n.logDir, "log.dirs="+n.logDir+","+secondDisk(n))
	n.format(t, "--ignore-formatted")
	if !hasTopic() {
		t.Error("the node has no topic after a disk was added, want the topic")
	}

	bothDisks := "log.dirs=" + n.logDir + "," + secondDisk(n)
	base = mustReadFile(t, n.conf)
	change("the metadata directory changes", bothDisks, "log.dirs="+secondDisk(n)+","+n.logDir)
	mustExit(t, h, n, "unexpected metadata location")

	// The fix keeps the new order.
	change("", bothDisks, "log.dirs="+secondDisk(n)+","+n.logDir+"\nmetadata.log.dir="+n.logDir)
	if !hasTopic() {
		t.Error("the node has no topic with metadata.log.dir, want the topic")
	}

	change("the quorum changes from static", "controller.quorum.voters=1@", "controller.quorum.bootstrap.servers=")
	h.start(t, n)
	time.Sleep(20 * time.Second)
	if err := pingBroker(n.address()); err == nil {
		t.Error("the broker responds without voters, want no leader")
	}
	h.proc.kill()

	const service = `services:
  kafka:
    image: apache/kafka:%s
    volumes: [data:/var/lib/kafka/data]
    environment: {KAFKA_NODE_ID: 1, KAFKA_PROCESS_ROLES: controller, KAFKA_LOG_DIRS: /var/lib/kafka/data,
      KAFKA_CONTROLLER_LISTENER_NAMES: C, KAFKA_LISTENERS: "C://:9093", KAFKA_CONTROLLER_QUORUM_VOTERS: "1@kafka:9093"}
`
	older := fetchKafka(t, "4.1.2")
	report := reviewChange(t, ".yaml",
		[]string{fmt.Sprintf(service, n.kafka.version)}, []string{fmt.Sprintf(service, older.version)})
	mustReportChange(t, report, "downgraded from Kafka 4.3 to 4.1")
	mustWriteFile(t, n.conf, base, 0o644)
	mustExit(t, newHost(t, older), n, "UnsupportedVersionException")
}

// portOf returns the port of a node's listener, with the preceding colon.
func portOf(n *node, listener string) string {
	return regexp.MustCompile(listener + `://\w+(:\d+)`).FindStringSubmatch(n.property("listeners"))[1]
}

// beginRollout changes the files of all nodes, restarts only the first node, and writes. The write must
// fail if and only if validate reports the change.
func (c *namedCluster) beginRollout(t *testing.T, first *node, headline string, replacements ...string) {
	t.Helper()
	t.Logf("replacing %q", replacements)
	var before, after []string
	for i, n := range c.nodes {
		before = append(before, mustReadFile(t, n.conf))
		after = append(after, strings.NewReplacer(replacements...).Replace(before[i]))
		mustWriteFile(t, n.conf, after[i], 0o644)
	}
	mustReportChange(t, reviewChange(t, ".properties", before, after), headline)

	c.restart(t, first)
	if headline == "" {
		c.mustWrite(t)
	} else if c.write(t) == nil {
		t.Errorf("%q: the writes succeeded during the rolling restart, want a failure", replacements)
	}
}

// TestChangesToBrokerListener changes the port, the protocol and the name of the inter-broker listener.
func TestChangesToBrokerListener(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := startNamedCluster(t, false)
	c.mustWrite(t)

	roll := func(headline string, replacements ...string) {
		t.Helper()
		c.beginRollout(t, c.nodes[2], headline, replacements...)

		// Only the transition is harmful.
		c.restart(t, c.nodes[3])
		c.mustWrite(t)
	}
	roll("", portOf(c.nodes[2], "PLAINTEXT"), fmt.Sprint(":", freePort(t)))
	roll("the protocol of listener PLAINTEXT changes", "PLAINTEXT:SASL_PLAINTEXT", "PLAINTEXT:PLAINTEXT")
	roll("the inter-broker listener changes",
		"PLAINTEXT://", "INNER://", ",PLAINTEXT:", ",INNER:", "name=PLAINTEXT", "name=INNER")
}

// TestChangesToControllerListener follows the fix, which replaces the listener in three rolling restarts.
// It then changes the port in one restart.
func TestChangesToControllerListener(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := startNamedCluster(t, false)
	c.mustWrite(t)

	roll := func(replacements ...string) {
		t.Helper()
		c.beginRollout(t, c.nodes[1], "", replacements...)
		c.restart(t, c.nodes[0])
		c.mustWrite(t)
		c.restart(t, c.nodes[2:]...)
		c.mustWrite(t)
	}
	oldPort := portOf(c.nodes[0], "CONTROLLER")
	newPort := fmt.Sprint(":", freePort(t))
	roll("CONTROLLER://kafka1", "NEW://kafka1"+newPort+",CONTROLLER://kafka1",
		"CONTROLLER://kafka2", "NEW://kafka2"+newPort+",CONTROLLER://kafka2",
		"names=CONTROLLER", "names=CONTROLLER,NEW", "map=", "map=NEW:PLAINTEXT,")
	roll("CONTROLLER,NEW", "NEW,CONTROLLER", "@kafka1"+oldPort, "@kafka1"+newPort, "@kafka2"+oldPort, "@kafka2"+newPort)
	roll(",CONTROLLER://kafka1"+oldPort, "", ",CONTROLLER://kafka2"+oldPort, "", "NEW,CONTROLLER", "NEW")

	c.beginRollout(t, c.nodes[0], "the port of controller listener NEW changes", newPort, oldPort)
}
