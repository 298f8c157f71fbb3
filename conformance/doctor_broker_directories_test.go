//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// TestChangedDirectories follows the fixes for a node that has run with other log directories.
func TestChangedDirectories(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)

	for _, quorum := range []string{"static", "dynamic"} {
		t.Run(quorum, func(t *testing.T) {
			lab := startDirectoryLab(t, quorum == "dynamic")
			lab.returnMetadataLog(t)
			lab.returnOfflineDisk(t)
			lab.removeDirectory(t)
		})
	}
}

// directoryLab is a cluster of three combined nodes. The first has two data disks and a metadata disk.
type directoryLab struct {
	kafka                    *kafkaRelease
	nodes                    []*node
	secondDisk, metadataDisk string
	topics                   []string // each has one record
}

func startDirectoryLab(t *testing.T, isDynamic bool) *directoryLab {
	t.Helper()
	k := fetchKafka(t, "4.3.1")
	nodes := newNodes(t, k, combinedRoles, 1, 2, 3)
	n := nodes[0]
	lab := &directoryLab{kafka: k, nodes: nodes, secondDisk: n.logDir + "2", metadataDisk: n.logDir + "-metadata"}
	n.set("log.dirs", n.logDir+","+lab.secondDisk)
	n.set("metadata.log.dir", lab.metadataDisk)

	for _, n := range nodes {
		n.set("metadata.log.max.record.bytes.between.snapshots", strconv.Itoa(bytesBetweenSnapshots))
	}

	var flags []string
	if isDynamic {
		dynamicQuorum(t, nodes...)
		flags = []string{"--initial-controllers", initialControllers(nodes...)}
	} else {
		staticQuorum(t, nodes...)
	}
	for _, n := range nodes {
		n.format(t, flags...)
	}
	startAll(t, nodes...)
	lab.addTopics(t, "orders", "payments")
	forceSnapshot(t, connect(t, n.address()), nodes...)
	return lab
}

func (lab *directoryLab) addTopics(t *testing.T, topics ...string) {
	t.Helper()
	for _, topic := range topics {
		client := connect(t, lab.nodes[1].address())
		createTopic(t, client, topic, 3)
		produce(t, client, topic, "record")
	}
	lab.topics = append(lab.topics, topics...)
}

// returnMetadataLog runs node 1 without its metadata disk, and follows the runbook that undoes that.
func (lab *directoryLab) returnMetadataLog(t *testing.T) {
	t.Helper()
	n := lab.nodes[0]
	n.stop(t)
	n.set("metadata.log.dir", n.logDir)
	n.writeConf(t)
	startAll(t, n)
	lab.addTopics(t, "later")
	eventually(t, "node 1 has caught up", func() error {
		status := queryQuorumStatus(t, "-c", n.conf)
		if !slices.Contains(slices.Concat(status.Voters, status.Observers), replicaLag{NodeID: n.id}) {
			return fmt.Errorf("the status is %+v", status)
		}
		return nil
	})
	runCommand(t, t.TempDir(), kraftctl(t), "inspect", "impact", n.conf, "--down", "1").mustSucceed(t, "impact")
	n.stop(t)

	n.set("metadata.log.dir", lab.metadataDisk)
	n.writeConf(t)
	lab.mustAdvise(t, "kraftctl help two-metadata-logs")

	follows(t, procedures.ReturnMetadataLog)
	const page = "../docs/runbooks/log-directories.md"
	script := documentedScript(t, page, procedures.ReturnMetadataLog, map[string]string{
		"current": n.logDir, "dedicated": lab.metadataDisk, "aside": filepath.Join(t.TempDir(), "aside"),
	})
	runCommand(t, t.TempDir(), "sh", "-c", script).mustSucceed(t, "move the logs")
	lab.startAndCheck(t)
}

// returnOfflineDisk starts node 1 with a disk that was offline during its last run, and that has
// the only replica of a partition.
func (lab *directoryLab) returnOfflineDisk(t *testing.T) {
	t.Helper()
	n := lab.nodes[0]
	client := connect(t, n.address())
	unreplicated := []string{"single-a", "single-b"}
	for _, topic := range unreplicated {
		createTopicOn(t, n, topic, nil)
		produce(t, client, topic, "record")
	}
	topicOn(t, lab.secondDisk, unreplicated)
	lab.topics = append(lab.topics, unreplicated...)
	n.stop(t)

	// Kafka takes a directory offline if it cannot read meta.properties.
	meta := filepath.Join(lab.secondDisk, "meta.properties")
	contents := mustReadFile(t, meta)
	mustRemoveAll(t, meta)
	if err := os.Mkdir(meta, 0o700); err != nil {
		t.Fatal(err)
	}
	startAll(t, n)
	n.stop(t)
	mustRemoveAll(t, meta)
	mustWriteFile(t, meta, contents, 0o644)

	// Only the operator knows that the disk was not restored, so preflight cannot pass it.
	expectExit(t, exitProblem, []string{"preflight", "--kafka-version", lab.kafka.version, n.conf},
		"[disk-outdated]", "was offline or the last start was aborted: Start node 1.")
	n.ensure(t).mustSucceed(t, "ensure")
	lab.startAndCountRecords(t)

	if _, err := kadm.NewClient(client).DeleteTopics(requestContext(t), unreplicated...); err != nil {
		t.Fatal(err)
	}
	lab.topics = lab.topics[:len(lab.topics)-len(unreplicated)]
}

// removeDirectory removes a directory from log.dirs while node 1 is running.
func (lab *directoryLab) removeDirectory(t *testing.T) {
	t.Helper()
	n := lab.nodes[0]
	n.set("log.dirs", n.logDir)
	n.writeConf(t)
	lab.mustAdvise(t, "Run this command again once the node has shut down")

	n.stop(t)
	lab.startAndCheck(t)
}

// mustAdvise checks that one of the fixes that preflight prints for node 1 contains phrase.
func (lab *directoryLab) mustAdvise(t *testing.T, phrase string) {
	t.Helper()
	fixes := printedFixes(t, lab.kafka, "preflight", lab.nodes[0].conf)
	if !slices.ContainsFunc(fixes, func(fix finding.Fix) bool { return strings.Contains(fix.Text, phrase) }) {
		t.Errorf("the fixes are %q, want one with %q", fixes, phrase)
	}
}

// startAndCheck starts node 1 if preflight allows that, and checks the cluster's health and records.
func (lab *directoryLab) startAndCheck(t *testing.T) {
	t.Helper()
	n := lab.nodes[0]
	runCommand(t, t.TempDir(), kraftctl(t), "preflight", "--kafka-version", lab.kafka.version, n.conf).
		mustSucceed(t, "preflight")
	lab.startAndCountRecords(t)
}

// startAndCountRecords starts node 1, and checks the cluster's health and records.
func (lab *directoryLab) startAndCountRecords(t *testing.T) {
	t.Helper()
	n := lab.nodes[0]
	startAll(t, n)
	runCommand(t, t.TempDir(), kraftctl(t), "status", n.address(), "--wait", "1m").mustSucceed(t, "status")
	for _, topic := range lab.topics {
		mustHaveRecordCount(t, n, topic, 1)
	}
}

// topicOn returns the first of the topics whose partition 0 is in a log directory.
func topicOn(t *testing.T, dir string, topics []string) string {
	t.Helper()
	topic, found := sliceutil.Find(topics, func(topic string) bool {
		_, err := os.Stat(filepath.Join(dir, topic+"-0"))
		return err == nil
	})
	if !found {
		t.Fatalf("%s has none of the topics %v", dir, topics)
	}
	return topic
}
