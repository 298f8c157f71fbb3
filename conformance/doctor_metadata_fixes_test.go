//go:build conformance

package conformance

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// This file follows the risky fixes for the files of the metadata log and for meta.properties.

// A metadataLab is a cluster in one JVM. Its only broker has the only replica of each topic, so
// any loss of metadata or of the broker's identity also loses records.
type metadataLab struct {
	*jvmHost
	nodes  []*node
	broker *node
	topics []string // each has one acknowledged record, whose value is the name of the topic
}

// newMetadataLab configures nodes for quick restarts and forced snapshots. The broker must be
// the last node. The caller configures the quorum, and formats and starts the nodes.
func newMetadataLab(t *testing.T, nodes ...*node) *metadataLab {
	t.Helper()
	for _, n := range nodes {
		n.set("broker.heartbeat.interval.ms", "500")
		n.set("broker.session.timeout.ms", "4000")
	}
	allowAging(nodes...)
	return &metadataLab{jvmHost: newHost(t, nodes[0].kafka), nodes: nodes, broker: nodes[len(nodes)-1]}
}

// bootstrapDynamic starts a dynamic quorum in which every controller votes, and creates a topic.
func (l *metadataLab) bootstrapDynamic(t *testing.T) {
	t.Helper()
	dynamicQuorum(t, l.nodes...)
	for _, n := range l.nodes {
		n.format(t, "--initial-controllers", initialControllers(l.nodes...))
	}
	l.start(t, l.nodes...)
	l.checkAndWrite(t)
}

func (l *metadataLab) stop(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range slices.Backward(nodes) {
		l.send(t, fmt.Sprint("stop ", n.id))
	}
}

// checkAndWrite checks that all nodes are ready and follow one leader, and that no topic or
// record was lost. For the next check, it then writes a topic that is newer than every snapshot.
func (l *metadataLab) checkAndWrite(t *testing.T) {
	t.Helper()
	mustBeReady(t, l.nodes...)
	controllers := sliceutil.Filter(l.nodes, (*node).isController)
	eventually(t, "all controllers vote, and follow one leader", func() error {
		leaders := map[int]bool{}
		for _, n := range controllers {
			status := queryQuorumStatus(t, controllersURL(n))
			if len(status.Voters) != len(controllers) || len(status.Findings) > 0 {
				return fmt.Errorf("node %d reports %+v", n.id, status)
			}
			leaders[status.LeaderID] = true
		}
		if len(leaders) != 1 {
			return fmt.Errorf("the leaders are %v", leaders)
		}
		return nil
	})

	waitForBroker(t, l.broker)
	client := connect(t, l.broker.address())
	listed, err := kadm.NewClient(client).ListTopics(requestContext(t))
	if err != nil || !slices.Equal(listed.Names(), l.topics) {
		t.Fatalf("the topics are %v (error: %v), want %v", listed.Names(), err, l.topics)
	}
	for _, topic := range l.topics {
		if got := consume(t, l.broker.address(), topic); got != topic {
			t.Fatalf("the first record of topic %s is %q, want %q", topic, got, topic)
		}
	}
	l.writeNewestTopic(t, client)
}

// writeNewestTopic writes a record to a new topic that is newer than every snapshot.
func (l *metadataLab) writeNewestTopic(t *testing.T, client *kgo.Client) {
	t.Helper()
	topic := fmt.Sprintf("topic%02d", len(l.topics))
	forceSnapshot(t, client, l.nodes...)
	createTopic(t, client, topic, 1)
	mustBeNewerThanSnapshots(t, client, topic, l.nodes...)
	produce(t, client, topic, topic)
	l.topics = append(l.topics, topic)
}

// awaitProcedure waits until kraftctl reports a finding whose fix recommends procedure. command
// is "doctor" or "preflight", and gets the configuration files of nodes.
func awaitProcedure(t *testing.T, procedure *risky.Procedure, command string, nodes ...*node) doctorFinding {
	t.Helper()
	args := []string{command, "--kafka-version", nodes[0].kafka.version, "--output", "json"}
	for _, n := range nodes {
		args = append(args, "-c", n.conf)
	}

	var found doctorFinding
	eventually(t, command+" recommends "+procedure.Name, func() error {
		got := runCommand(t, t.TempDir(), kraftctl(t), args...)
		var report doctorReport
		if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
			t.Fatalf("cannot parse the output of %s: %v\n%v", command, err, got)
		}
		for _, f := range report.Findings {
			if slices.Contains(f.RiskyProcedures, procedure.Name) {
				found = f
				return nil
			}
		}
		return fmt.Errorf("the findings are %+v", report.Findings)
	})
	t.Logf("fix: %s", found.Fix)
	return found
}

// pasteLine runs a printed command line, with kraftctl and Kafka's tools on the PATH.
func (l *metadataLab) pasteLine(t *testing.T, line string) {
	t.Helper()
	runScript(t, l.kafka, fmt.Sprintf("PATH=%s:$PATH\n%s\n", filepath.Dir(kraftctl(t)), line), "")
}

// A fileFault writes garbage to a file of a stopped controller.
type fileFault struct {
	file      string // relative to the log directory
	content   string
	procedure *risky.Procedure
}

var fileFaults = []fileFault{
	{metalog.PartitionDir + "/quorum-state", "\x00\x00\x00", risky.RenameQuorumState},
	{metalog.PartitionDir + "/leader-epoch-checkpoint", "garbage\n", risky.RenameMetadataEpochs},
	{metalog.PartitionDir + "/partition.metadata", "", risky.RenameMetadataTopicID},
	{metalog.PartitionDir + "/dump.log", "text\n", risky.RenameForeignFile},
	{metalog.PartitionDir + "/old.checkpoint", "text\n", risky.RenameForeignFile},
	{metalog.BootstrapName, "", risky.RenameBootstrapCheckpoint},
	{"meta.properties", "", risky.RecreateMetaProperties},
	{"meta.properties", "version=1\nnode.id=x\n", risky.RecreateMetaProperties},
}

// repairFile causes a fault on a controller, follows the fix, and checks the cluster.
func (l *metadataLab) repairFile(t *testing.T, n *node, fault fileFault) {
	t.Helper()
	l.stop(t, n)
	mustWriteFile(t, filepath.Join(n.logDir, fault.file), fault.content, 0o644)

	f := awaitProcedure(t, fault.procedure, "preflight", n)
	if strings.Contains(f.Fix, "other controllers first") {
		waitForOtherLeader(t, l.broker, n)
	}
	operator{kafka: l.kafka, placeholders: map[string]string{"CLUSTER_ID": clusterID}}.follow(t, f.FixOptions)
	l.start(t, n)
	l.checkAndWrite(t)
}

// waitForOtherLeader waits until broker reports a quorum leader other than former.
func waitForOtherLeader(t *testing.T, broker, former *node) {
	t.Helper()
	eventually(t, "another controller leads", func() error {
		status := queryQuorumStatus(t, "-c", broker.conf)
		if len(status.Voters) == 0 || status.LeaderID == former.id {
			return fmt.Errorf("the status is %+v", status)
		}
		return nil
	})
}

// restoreDirectoryID removes the directory ID of a voter, and adds the printed line.
func (l *metadataLab) restoreDirectoryID(t *testing.T, n *node) {
	t.Helper()
	l.stop(t, n)
	file := filepath.Join(n.logDir, "meta.properties")
	withoutID := regexp.MustCompile(`directory\.id=.*\n`).ReplaceAllString(mustReadFile(t, file), "")
	mustWriteFile(t, file, withoutID, 0o644)

	follows(t, risky.RestoreDirectoryID)
	fix := awaitProcedure(t, risky.RestoreDirectoryID, "preflight", n).Fix
	mustWriteFile(t, file, withoutID+textBetween(fix, "add the line ", " to "+file)+"\n", 0o644)
	l.start(t, n)
	l.checkAndWrite(t)
}

// moveCorruptSnapshot corrupts the newest snapshot of a controller in a stopped cluster, and
// follows the advice of doctor.
func (l *metadataLab) moveCorruptSnapshot(t *testing.T, n *node) {
	t.Helper()
	l.stop(t, l.nodes...)
	newest := slices.Max(globFiles(t, filepath.Join(n.logDir, metalog.PartitionDir), "*.checkpoint"))
	content := []byte(mustReadFile(t, newest))
	content[len(content)/2] ^= 1
	mustWriteFile(t, newest, string(content), 0o644)

	follows(t, risky.MoveCorruptSnapshot)
	operator{kafka: l.kafka}.follow(t, awaitProcedure(t, risky.MoveCorruptSnapshot, "doctor", n).FixOptions)
	l.start(t, l.nodes...)
	l.checkAndWrite(t)
}

// renameCoveredSegments corrupts the oldest segment of the only voter, whose last topic is newer
// than its last snapshot.
func (l *metadataLab) renameCoveredSegments(t *testing.T, n *node) {
	t.Helper()
	l.stop(t, n)

	segment := filepath.Join(n.logDir, metalog.PartitionDir, metalog.SegmentName(0))
	content := []byte(mustReadFile(t, segment))
	content[len(content)-1] ^= 1
	mustWriteFile(t, segment, string(content), 0o644)

	follows(t, risky.RenameCoveredSegments)
	operator{kafka: l.kafka}.follow(t, awaitProcedure(t, risky.RenameCoveredSegments, "preflight", n).FixOptions)
	l.start(t, n)
	l.checkAndWrite(t)
}

// runInOrder runs a subtest, and ends the test if that fails, because the next subtest needs a
// working cluster.
func (l *metadataLab) runInOrder(t *testing.T, name string, subtest func(*testing.T)) {
	t.Helper()
	if !t.Run(name, subtest) {
		t.FailNow()
	}
}

// TestFileFixesOnOnlyVoter damages the files of a cluster's only node, which has no peer from
// which it could fetch the cluster ID or lost records.
func TestFileFixesOnOnlyVoter(t *testing.T) {
	t.Parallel()
	for _, version := range sample(1, []string{"4.3.1", "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			n.set("metadata.log.segment.ms", "5000")
			l := newMetadataLab(t, n)
			l.bootstrapDynamic(t)

			follows(t, risky.RenameQuorumState, risky.RenameMetadataEpochs, risky.RenameForeignFile,
				risky.RenameMetadataTopicID, risky.RenameBootstrapCheckpoint, risky.RecreateMetaProperties)
			inTopic := fileFault{"topic00-0/dump.log", "text\n", risky.RenameForeignFile}
			for _, fault := range sample(2, slices.Insert(slices.Clone(fileFaults), 1, inTopic)) {
				l.runInOrder(t, filepath.Base(fault.file), func(t *testing.T) { l.repairFile(t, n, fault) })
			}
			if sampling.IsFullSuite() {
				l.runInOrder(t, "directory ID", func(t *testing.T) { l.restoreDirectoryID(t, n) })
				l.runInOrder(t, "old segment", func(t *testing.T) { l.renameCoveredSegments(t, n) })
			}
		})
	}
}

// TestFileFixesOnLeader damages the files of whichever of three controllers is the leader.
func TestFileFixesOnLeader(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	l := startThreeVoters(t)
	leader := func(t *testing.T) *node { return l.nodes[queryQuorumStatus(t, "-c", l.broker.conf).LeaderID-1] }

	follows(t, risky.RenameQuorumState, risky.RenameMetadataEpochs, risky.RenameForeignFile,
		risky.RenameMetadataTopicID, risky.RenameBootstrapCheckpoint, risky.RecreateMetaProperties)
	for _, fault := range fileFaults {
		l.runInOrder(t, filepath.Base(fault.file), func(t *testing.T) { l.repairFile(t, leader(t), fault) })
	}
	l.runInOrder(t, "directory ID", func(t *testing.T) { l.restoreDirectoryID(t, leader(t)) })
	l.runInOrder(t, "snapshot", func(t *testing.T) { l.moveCorruptSnapshot(t, leader(t)) })
}

// startThreeVoters starts controllers 1, 2 and 3 in a dynamic quorum, and broker 11.
func startThreeVoters(t *testing.T) *metadataLab {
	t.Helper()
	k := fetchKafka(t, "4.3.1")
	l := newMetadataLab(t, append(newNodes(t, k, "controller", 1, 2, 3), newNode(t, k, 11, "broker"))...)
	l.bootstrapDynamic(t)
	return l
}
