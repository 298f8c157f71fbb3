//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// recordCount is the number of records that a diskLossCluster must not lose.
const recordCount = 20

// diskLossCluster is a cluster in which broker 13 loses a disk.
type diskLossCluster struct {
	lostDir    string // the deleted log directory
	kafka      *kafkaRelease
	controller *node
	others     []*node // brokers 11 and 12
	doomed     *node   // broker 13
	cluster    string  // cluster ID
}

// newDiskLossCluster starts the controller, brokers 11 and 12, and broker 13 in the given
// hosts, and writes 20 records to a topic that all brokers replicate. disks is the number
// of log directories of broker 13.
func newDiskLossCluster(t *testing.T, version string, disks int, controller, others, doomed *jvmHost) *diskLossCluster {
	t.Helper()
	k := fetchKafka(t, version)
	e := &diskLossCluster{
		kafka:      k,
		controller: newNode(t, k, 1, "controller"),
		doomed:     newNode(t, k, 13, "broker"),
		others:     []*node{newNode(t, k, 11, "broker"), newNode(t, k, 12, "broker")},
	}
	nodes := append([]*node{e.controller, e.doomed}, e.others...)
	staticQuorum(t, nodes...)
	if disks == 2 {
		e.doomed.set("log.dirs", e.doomed.logDir+","+e.doomed.logDir+"2")
	}
	for _, n := range nodes {
		n.writeConf(t)
		n.format(t)
	}

	controller.start(t, e.controller)
	eventually(t, "the controller leads", func() error { return checkLeaderElected(controller) })
	others.start(t, e.others...)
	doomed.start(t, e.doomed)
	for _, n := range nodes[1:] {
		waitForBroker(t, n)
	}

	client := connect(t, e.doomed.address())
	createAssignedTopic(t, client, "precious", map[string]string{"min.insync.replicas": "1"}, []int32{13, 11, 12})
	waitForReplicas(t, client)
	for i := range recordCount {
		produce(t, client, "precious", fmt.Sprint(i))
	}
	e.cluster = e.doomed.metaProperty(t, "cluster.id")
	return e
}

// loseDisk deletes broker 13's log directory that holds the topic.
func (e *diskLossCluster) loseDisk(t *testing.T) {
	t.Helper()
	e.lostDir = e.doomed.logDir
	if !exists(filepath.Join(e.lostDir, "precious-0")) {
		e.lostDir += "2"
	}
	if err := os.RemoveAll(e.lostDir); err != nil {
		t.Fatal(err)
	}
}

// startOthers starts brokers 11 and 12 in h and waits for them.
func (e *diskLossCluster) startOthers(t *testing.T, h *jvmHost) {
	t.Helper()
	h.start(t, e.others...)
	for _, n := range e.others {
		waitForBroker(t, n)
	}
}

// ensure runs "kraftctl ensure" for broker 13, after the end of the first deployment.
func (e *diskLossCluster) ensure(t *testing.T) commandResult {
	t.Helper()
	return runCommand(t, e.doomed.dir, kraftctl(t), "ensure", "-c", e.doomed.conf, "-t", e.cluster,
		"--kafka-version", e.kafka.version,
		"--first-deployment-until", "2026-01-01")
}

// runPrintedElection runs the leader election command that a refusal of ensure printed,
// and verifies that ensure then succeeds.
func (e *diskLossCluster) runPrintedElection(t *testing.T, got commandResult) {
	t.Helper()
	_, command, ok := strings.Cut(got.stderr, ": echo ")
	if got.code != 3 || !ok || exists(e.lostDir) {
		t.Fatalf("ensure: exit %d: %s", got.code, got.stderr)
	}
	command, _, _ = strings.Cut(command, "\n")
	runScript(t, e.kafka, "echo "+command, "")
	e.ensure(t).mustSucceed(t, "ensure, when another replica leads")
}

// mustHaveAllRecords starts broker 13 on its new disk and verifies that the 20 records are
// intact.
func (e *diskLossCluster) mustHaveAllRecords(t *testing.T) {
	t.Helper()
	newHost(t, e.kafka).start(t, e.doomed)
	waitForBroker(t, e.doomed)
	client := connect(t, e.doomed.address(), kgo.ConsumeTopics("precious"),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	waitForReplicas(t, client)

	ctx := requestContext(t)
	for i := 0; i < recordCount; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			t.Fatalf("LOST: record %d: %v", i, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if string(r.Value) != fmt.Sprint(i) {
				t.Errorf("record %d is %q, want its index", i, r.Value)
			}
			i++
		})
	}
}

// TestEmptyDisk verifies that doctor and ensure protect a partition whose last in-sync
// replica has lost its disk. Kafka would elect the new, empty replica, and the other
// replicas would delete their records.
func TestEmptyDisk(t *testing.T) {
	for version, disks := range map[string]int{"4.3.1": 1, "3.9.2": 2} {
		t.Run(version, func(t *testing.T) {
			if version != "3.9.2" {
				requireFullSuite(t)
			}
			beginParallel(t)
			survivingHost := newHost(t, fetchKafka(t, version))
			doomedHost := newHost(t, fetchKafka(t, version))
			e := newDiskLossCluster(t, version, disks, survivingHost, survivingHost, doomedHost)
			survivingHost.send(t, "stop 11")
			survivingHost.send(t, "stop 12")
			produce(t, connect(t, e.doomed.address()), "precious", "only on 13")
			doomedHost.proc.stop(0)
			e.loseDisk(t)
			e.startOthers(t, survivingHost)

			got := runCommand(t, e.doomed.dir, kraftctl(t), "doctor", e.doomed.conf)
			if first, _, _ := strings.Cut(got.stdout, "\n"); !strings.HasSuffix(first, "[last-replica]") {
				t.Errorf("doctor does not begin with the danger:\n%s", got.stdout)
			}
			e.runPrintedElection(t, e.ensure(t))
			e.mustHaveAllRecords(t)
		})
	}
}

// TestEmptyDiskAfterOutage stops all nodes at once and deletes one disk. The broker
// without a disk has no log to recover, so it returns first, while the controller still
// has it in the ISR. On Kafka 3.9.2 that erased every partition, even though all replicas
// had been in sync.
func TestEmptyDiskAfterOutage(t *testing.T) {
	beginParallel(t)
	all := newHost(t, fetchKafka(t, "3.9.2"))
	e := newDiskLossCluster(t, "3.9.2", 1, all, all, all)
	all.proc.stop(0)
	e.loseDisk(t)
	got := e.ensure(t)
	if got.code != 1 || exists(e.lostDir) {
		t.Fatalf("ensure without a cluster: exit %d\n%s", got.code, got.stderr)
	}

	again := newHost(t, e.kafka)
	again.start(t, e.controller)

	// The restarted controller still has broker 13 in the ISR. Either the broker is not fenced
	// yet (exit code 1), or it was fenced last (exit code 3).
	eventually(t, "ensure gets the metadata from the controller", func() error {
		got = e.ensure(t)
		if strings.Contains(got.stderr, "[empty-disk]") {
			return errors.New(got.stderr)
		}
		return nil
	})
	t.Logf("ensure: exit %d\n%s", got.code, got.stderr)

	waits := got.code == 1 && strings.Contains(got.stderr, "make sure that brokers 11 and 12 are running")
	refuses := got.code == 3 && strings.Contains(got.stderr, "first start brokers 11 and 12")
	if !waits && !refuses || exists(e.lostDir) {
		t.Fatal("ensure did not ask for brokers 11 and 12 to be started before it formats the disk")
	}

	e.startOthers(t, again)
	eventually(t, "the controller fences broker 13", func() error {
		got = e.ensure(t)
		if got.code == 1 {
			return errors.New(got.stderr)
		}
		return nil
	})
	if got.code != 0 { // the broker was the last in-sync replica
		e.runPrintedElection(t, got)
	}
	e.mustHaveAllRecords(t)
}
