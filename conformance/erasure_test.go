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

// emptied is a cluster in which broker 13 lost a disk.
type emptied struct {
	// lost is the log directory that was on it.
	lost       string
	kafka      *kafka
	controller *node
	others     []*node
	doomed     *node
	cluster    string
}

// newEmptied starts a controller in one host and the brokers in others, and writes 20 records into a topic that all brokers have. Broker 13 has so
// many disks.
func newEmptied(t *testing.T, version string, disks int, controller, others, doomed *host) *emptied {
	t.Helper()
	k := theKafka(t, version)
	e := &emptied{
		kafka: k, controller: newNode(t, k, 1, "controller"), doomed: newNode(t, k, 13, "broker"),
		others: []*node{newNode(t, k, 11, "broker"), newNode(t, k, 12, "broker")},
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
	eventually(t, "the controller leads", func() error { return leads(controller) })
	others.start(t, e.others...)
	doomed.start(t, e.doomed)
	for _, n := range nodes[1:] {
		eventually(t, "the broker answers", func() error { return answers(n.address()) })
	}
	client := connect(t, e.doomed.address())
	makeTopic(t, client, "precious", map[string]string{"min.insync.replicas": "1"}, []int32{13, 11, 12})
	waitForReplicas(t, client)
	for i := range 20 {
		produce(t, client, "precious", fmt.Sprint(i))
	}
	e.cluster = e.doomed.metaProperty(t, "cluster.id")
	return e
}

// loseDisk removes the log directory that has the topic.
func (e *emptied) loseDisk(t *testing.T) {
	t.Helper()
	if e.lost = e.doomed.logDir; !exists(filepath.Join(e.lost, "precious-0")) {
		e.lost += "2"
	}
	if err := os.RemoveAll(e.lost); err != nil {
		t.Fatal(err)
	}
}

// startOthers starts the brokers that have their disks.
func (e *emptied) startOthers(t *testing.T, h *host) {
	t.Helper()
	h.start(t, e.others...)
	for _, n := range e.others {
		eventually(t, "the broker answers", func() error { return answers(n.address()) })
	}
}

func (e *emptied) ensure(t *testing.T) result {
	t.Helper()
	return runCommand(t, e.doomed.dir, kraftctl(t), "ensure", "-c", e.doomed.conf, "-t", e.cluster, "--kafka-version", e.kafka.version,
		"--first-deployment-until", "2026-01-01")
}

// elect types the command that ensure prints, after which it formats the disk, and starts the broker. All 20 records are there.
func (e *emptied) elect(t *testing.T, said result) {
	t.Helper()
	_, command, ok := strings.Cut(said.stderr, ": echo ")
	if said.code != 3 || !ok || exists(e.lost) {
		t.Fatalf("ensure: exit %d: %s", said.code, said.stderr)
	}
	command, _, _ = strings.Cut(command, "\n")
	replay(t, e.kafka, "echo "+command, "")
	e.ensure(t).mustSucceed(t, "ensure, when another replica leads")
}

// mustBeWhole starts the broker on its new disk and reads all records.
func (e *emptied) mustBeWhole(t *testing.T) {
	t.Helper()
	newHost(t, e.kafka).start(t, e.doomed)
	eventually(t, "the broker answers", func() error { return answers(e.doomed.address()) })
	client := connect(t, e.doomed.address(), kgo.ConsumeTopics("precious"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	waitForReplicas(t, client)
	for i, ctx := 0, limited(t); i < 20; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			t.Fatalf("LOST: record %d: %v", i, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if string(r.Value) != fmt.Sprint(i) {
				t.Errorf("record %d is %q", i, r.Value)
			}
			i++
		})
	}
}

// A broker that had the last replica in sync loses its disk. Kafka would make the new, empty replica the leader, and the others would delete
// their records.
func TestEmptyDisk(t *testing.T) {
	for version, disks := range map[string]int{"4.3.1": 1, "3.9.2": 2} {
		t.Run(version, func(t *testing.T) {
			if version != "3.9.2" {
				onlyInFull(t)
			}
			begin(t)
			stay, gone := newHost(t, theKafka(t, version)), newHost(t, theKafka(t, version))
			e := newEmptied(t, version, disks, stay, stay, gone)
			stay.ask(t, "stop 11")
			stay.ask(t, "stop 12")
			produce(t, connect(t, e.doomed.address()), "precious", "only on 13")
			gone.proc.stop(0)
			e.loseDisk(t)
			e.startOthers(t, stay)
			said := runCommand(t, e.doomed.dir, kraftctl(t), "doctor", e.doomed.conf)
			if first, _, _ := strings.Cut(said.stdout, "\n"); !strings.HasSuffix(first, "[last-replica]") {
				t.Errorf("doctor does not begin with the danger:\n%s", said.stdout)
			}
			e.elect(t, e.ensure(t))
			e.mustBeWhole(t)
		})
	}
}

// All nodes fail at once, and one disk is lost. The broker without it has no log to recover, so it is the first to return, while the
// controllers still count it as in sync. On 3.9.2 that erased every partition, with all replicas in sync before.
func TestEmptyDiskAfterOutage(t *testing.T) {
	begin(t)
	all := newHost(t, theKafka(t, "3.9.2"))
	e := newEmptied(t, "3.9.2", 1, all, all, all)
	all.proc.stop(0)
	e.loseDisk(t)
	said := e.ensure(t)
	if said.code != 1 || exists(e.lost) {
		t.Fatalf("ensure without a cluster: exit %d\n%s", said.code, said.stderr)
	}

	again := newHost(t, e.kafka)
	again.start(t, e.controller)

	// The restarted controller still has broker 13 in the ISR. Either the broker is not fenced
	// yet (exit code 1), or it was fenced last (exit code 3).
	eventually(t, "ensure gets the metadata from the controller", func() error {
		if said = e.ensure(t); strings.Contains(said.stderr, "[empty-disk]") {
			return errors.New(said.stderr)
		}
		return nil
	})
	t.Logf("ensure: exit %d\n%s", said.code, said.stderr)

	waits := said.code == 1 && strings.Contains(said.stderr, "make sure that brokers 11 and 12 are running")
	refuses := said.code == 3 && strings.Contains(said.stderr, "first start brokers 11 and 12")
	if !waits && !refuses || exists(e.lost) {
		t.Fatal("ensure did not ask for brokers 11 and 12 to be started before it formats the disk")
	}

	e.startOthers(t, again)
	eventually(t, "the controller fences broker 13", func() error {
		if said = e.ensure(t); said.code == 1 {
			return errors.New(said.stderr)
		}
		return nil
	})
	if said.code != 0 { // the broker was the last in-sync replica
		e.elect(t, said)
	}
	e.mustBeWhole(t)
}
