//go:build conformance

package conformance

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestDoctorSickCluster verifies that doctor is silent after a rolling restart. It then causes
// faults during which every process keeps running, and expects each as the first finding. The
// faults remain, so each one ranks above the one before.
func TestDoctorSickCluster(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controllers := newNodes(t, k, "controller", 1, 2, 3)
	brokers := newNodes(t, k, "broker", 11, 12)
	nodes := slices.Concat(controllers, brokers)
	for _, n := range nodes {
		n.set("broker.heartbeat.interval.ms", "500")
		n.set("broker.session.timeout.ms", "6000")

		// doctor needs the time of day, which Kafka's own Log4j configuration also prints.
		n.jvmFlags = []string{"-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss"}
	}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}

	// The brokers have their own JVMs, so that each has a server log and can be suspended.
	h := newHost(t, k)
	h.start(t, controllers...)
	waitForLeader(t, h)
	startAll(t, brokers...)
	steady := brokers[0]
	paused := brokers[1]
	client := connect(t, steady.address())
	createTopic(t, client, "orders", 2)
	produce(t, client, "orders", "one")

	restartOneByOne(t, h, nodes, client)
	waitForCleanReport(t, nodes)

	stopLogins := keepFailingLogins(t, steady)
	refused := waitForFirstFinding(t, nodes, "repeated-log-message: node 11: the username or password is wrong")
	if refused.Severity != "info" {
		t.Errorf("the finding in a healthy cluster is %+v, want the severity info", refused)
	}
	stopLogins()

	for range 3 {
		suspendUntilFenced(t, paused, client)
	}
	waitForFirstFinding(t, nodes, "repeated-fencing: broker 12 was fenced")
}

// restartOneByOne performs a rolling restart. The controllers run in h, and the brokers in their own JVMs.
func restartOneByOne(t *testing.T, h *jvmHost, nodes []*node, client *kgo.Client) {
	for _, n := range nodes {
		if n.isBroker() {
			n.stop(t)
			startAll(t, n)
			waitForReplicas(t, client)
			continue
		}
		h.send(t, "stop "+n.property("node.id"))
		h.start(t, n)
		eventually(t, "the controller is ready", func() error {
			if got := runCommand(t, "", kraftctl(t), "ready", "-c", n.conf); got.code != exitOK {
				return fmt.Errorf("%v", got)
			}
			return nil
		})
	}
}

// keepFailingLogins authenticates to a broker with unknown credentials until stop is called.
func keepFailingLogins(t *testing.T, broker *node) (stop func()) {
	client := connect(t, loopback(broker.saslPort), scramLogin("nobody", "wrong"))
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		for ctx.Err() == nil {
			_ = client.Ping(ctx) // it is meant to fail
			time.Sleep(500 * time.Millisecond)
		}
	}()
	return cancel
}

// suspendUntilFenced suspends a broker as a long garbage collection would, and waits until the
// controller has fenced and unfenced it.
func suspendUntilFenced(t *testing.T, broker *node, client *kgo.Client) {
	signalAndWait := func(signal syscall.Signal, wantBrokers int) {
		if err := broker.proc.cmd.Process.Signal(signal); err != nil {
			t.Fatal(err)
		}
		eventually(t, fmt.Sprintf("%d brokers are unfenced", wantBrokers), func() error {
			// The seed broker is the one that keeps running.
			metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(requestContext(t), client.SeedBrokers()[0])
			if err == nil && len(metadata.Brokers) != wantBrokers {
				return fmt.Errorf("the brokers are %v", metadata.Brokers)
			}
			return err
		})
	}
	signalAndWait(syscall.SIGSTOP, 1)
	signalAndWait(syscall.SIGCONT, 2)
}

// TestDoctorCrashLoop restarts a broker three times cleanly and three times with SIGKILL. It leads
// partitions only before the first stop of each series.
func TestDoctorCrashLoop(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	steady := newNode(t, k, 1, combinedRoles)
	victim := newNode(t, k, 2, "broker")
	nodes := []*node{steady, victim}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	startAll(t, nodes...)
	client := connect(t, steady.address())

	restartThreeTimes := func(topic string, stop func()) string {
		request := newCreateTopicRequest(topic, nil, []int32{2, 1})
		if _, err := request.RequestWith(requestContext(t), client); err != nil {
			t.Fatal(err)
		}
		for range 3 {
			waitForReplicas(t, client)
			stop()
			startAll(t, victim)
		}
		waitForReplicas(t, client)
		return runCommand(t, "", kraftctl(t), "doctor", "kafka://"+steady.controllerAddress(), "--verbose").stdout
	}

	if got := restartThreeTimes("orders", func() { victim.stop(t) }); strings.Contains(got, "repeated-fencing") {
		t.Errorf("after clean restarts, doctor reports repeated fencing:\n%s", got)
	}
	got := restartThreeTimes("payments", func() {
		if err := victim.proc.cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		victim.stop(t) // waits for the exit
	})
	if want := "broker 2 was fenced 3 times"; !strings.Contains(got, want) {
		t.Errorf("after crashes, doctor does not report %q:\n%s", want, got)
	}
}
