//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A partitionImpact is the prediction of "kraftctl inspect impact" for one partition.
type partitionImpact struct {
	Topic  string
	Effect string
	Leader int32   // negative if the partition will be offline
	InSync []int32 `json:"isr"`
}

// Values of partitionImpact.Effect.
const (
	effectNone          = ""
	effectOffline       = "offline"
	effectRefusesWrites = "refuses-writes"
	effectLastCopy      = "last-copy"
)

// TestImpact stops, starts and kills brokers, and verifies after each of three outages
// that all 12 partitions are affected as predicted.
func TestImpact(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"4.3.1", "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			if version != "4.3.1" {
				requireFullSuite(t)
			}
			beginParallel(t)
			c := startImpactCluster(t, fetchKafka(t, version))

			c.checkOutage(t, "13", func() { c.broker13Host.send(t, "stop 13") })
			c.checkOutage(t, "12,13", func() { c.sharedHost.send(t, "stop 12") })

			c.sharedHost.start(t, c.brokers[12])
			c.broker13Host.start(t, c.brokers[13])
			waitForReplicas(t, c.client)
			clear(c.effects)

			c.checkOutage(t, "13", c.broker13Host.proc.kill)
		})
	}
}

// An impactCluster has a controller and brokers 11, 12 and 13. Broker 13 has its own JVM, so
// that it can be killed alone.
type impactCluster struct {
	controller               *node
	brokers                  map[int]*node // by node ID
	sharedHost, broker13Host *jvmHost
	client                   *kgo.Client

	// minISR is the value of min.insync.replicas by topic.
	minISR map[string]int

	// effects is the latest predicted effect by topic. It outlives a prediction, because
	// kraftctl does not list a partition that an earlier outage has already affected.
	effects map[string]string
}

// startImpactCluster starts the cluster and creates its topics.
func startImpactCluster(t *testing.T, k *kafkaRelease) *impactCluster {
	t.Helper()
	c := &impactCluster{
		controller: newNode(t, k, 1, "controller"),
		brokers:    map[int]*node{},
		effects:    map[string]string{},
	}
	brokers := newNodes(t, k, "broker", 11, 12, 13)
	for _, n := range brokers {
		c.brokers[n.id] = n
	}
	nodes := append([]*node{c.controller}, brokers...)
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.set("min.insync.replicas", "2") // not in the metadata log, so kraftctl must query a broker
		n.writeConf(t)
		n.format(t)
	}

	c.sharedHost = newHost(t, k)
	c.broker13Host = newHost(t, k)
	c.sharedHost.start(t, c.controller)
	waitForLeader(t, c.sharedHost)
	c.sharedHost.start(t, c.brokers[11], c.brokers[12])
	c.broker13Host.start(t, c.brokers[13])
	for _, n := range brokers {
		waitForBroker(t, n)
	}

	c.client = connect(t, c.brokers[11].address())
	c.minISR = createImpactTopics(t, c.client)
	waitForReplicas(t, c.client)
	return c
}

// checkOutage predicts an outage of the brokers in down, a comma-separated list of IDs. It
// then causes the outage and waits until the cluster matches the prediction.
func (c *impactCluster) checkOutage(t *testing.T, down string, causeOutage func()) {
	t.Helper()
	predictions := c.predict(t, down)
	for topic, prediction := range predictions {
		c.effects[topic] = prediction.Effect
	}

	causeOutage()
	eventually(t, "the cluster is as predicted while "+down+" is down", func() error {
		return c.compare(t, predictions)
	})
}

// createImpactTopics creates single-partition topics with various assignments, and returns
// their min.insync.replicas by topic name.
func createImpactTopics(t *testing.T, client *kgo.Client) map[string]int {
	t.Helper()
	topics := map[string]int{}
	assignments := []struct {
		minISR   int
		replicas []int32
	}{
		{minISR: 2, replicas: []int32{13, 11, 12}},
		{minISR: 3, replicas: []int32{13, 11, 12}},
		{minISR: 1, replicas: []int32{11, 12, 13}},
		{minISR: 2, replicas: []int32{13, 12}},
		{minISR: 1, replicas: []int32{13}},
		{minISR: 1, replicas: []int32{12, 13}},
		{minISR: 2, replicas: []int32{12, 11}},
		{minISR: 1, replicas: []int32{13, 11}},
		{minISR: 1, replicas: []int32{12}},
		{minISR: 2, replicas: []int32{11, 13}},
		{minISR: 1, replicas: []int32{11}},
	}
	for _, entry := range assignments {
		// For example, "13-11-min2".
		name := ""
		for _, id := range entry.replicas {
			name += fmt.Sprintf("%d-", id)
		}
		name += fmt.Sprintf("min%d", entry.minISR)
		createAssignedTopic(t, client, name, map[string]string{"min.insync.replicas": fmt.Sprint(entry.minISR)},
			entry.replicas)
		topics[name] = entry.minISR
	}
	createAssignedTopic(t, client, "default", nil, []int32{13, 11})
	topics["default"] = 2
	return topics
}

// predict runs "kraftctl inspect impact" and returns the affected partitions by topic.
func (c *impactCluster) predict(t *testing.T, down string) map[string]partitionImpact {
	t.Helper()
	got := runCommand(t, c.controller.dir, kraftctl(t), "inspect", "impact", c.controller.logDir, "--down", down,
		"-c", "kafka://"+c.brokers[11].address(), "--output", "json")
	if got.code != exitProblem {
		t.Fatalf("inspect impact --down %s: want exit code %d, got %v", down, exitProblem, got)
	}
	var report struct{ Partitions []partitionImpact }
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of inspect impact: %v\n%v", err, got)
	}

	predictions := map[string]partitionImpact{}
	for _, partition := range report.Partitions {
		predictions[partition.Topic] = partition
	}
	return predictions
}

// compare returns an error if the leaders, the ISRs or the results of writes with acks=all
// differ from the predictions.
func (c *impactCluster) compare(t *testing.T, predictions map[string]partitionImpact) error {
	t.Helper()
	details, err := kadm.NewClient(c.client).ListTopics(requestContext(t))
	if err != nil {
		return err
	}

	var mismatches []error
	for topic, minISR := range c.minISR {
		partition := details[topic].Partitions[0]
		effect := observedEffect(partition, minISR)
		if want := c.effects[topic]; effect != want {
			mismatches = append(mismatches, fmt.Errorf("%s: effect %q, predicted %q", topic, effect, want))
		}
		if effect != effectOffline {
			mismatches = append(mismatches, c.checkWrite(t, topic, effect))
		}
		if prediction, ok := predictions[topic]; ok {
			mismatches = append(mismatches, prediction.checkLeaderAndISR(partition))
		}
	}
	return errors.Join(mismatches...)
}

// observedEffect classifies the current state of a partition.
func observedEffect(partition kadm.PartitionDetail, minISR int) string {
	switch {
	case partition.Leader < 0:
		return effectOffline
	case len(partition.ISR) < minISR:
		return effectRefusesWrites
	case len(partition.ISR) == 1 && len(partition.Replicas) > 1:
		return effectLastCopy
	default:
		return effectNone
	}
}

// checkLeaderAndISR returns an error if the partition's leader or ISR is not as predicted.
func (p partitionImpact) checkLeaderAndISR(partition kadm.PartitionDetail) error {
	if partition.Leader != p.Leader {
		return fmt.Errorf("%s: leader %d, predicted %d", p.Topic, partition.Leader, p.Leader)
	}
	got := slices.Sorted(slices.Values(partition.ISR))
	want := slices.Sorted(slices.Values(p.InSync))
	if p.Leader >= 0 && !slices.Equal(got, want) {
		return fmt.Errorf("%s: ISR %v, predicted %v", p.Topic, got, want)
	}
	return nil
}

// checkWrite returns an error unless a write with acks=all has the result that the effect
// implies.
func (c *impactCluster) checkWrite(t *testing.T, topic, effect string) error {
	t.Helper()
	var want error
	if effect == effectRefusesWrites {
		want = kerr.NotEnoughReplicas
	}
	if got := writeOnce(t, c.client, topic); !errors.Is(got, want) {
		return fmt.Errorf("%s: a write returned %v, want %v", topic, got, want) //nolint:errorlint // either can be nil
	}
	return nil
}

// writeOnce produces a record with acks=all, without retries.
func writeOnce(t *testing.T, client *kgo.Client, topic string) error {
	t.Helper()
	once := connect(t, client.OptValue(kgo.SeedBrokers).([]string)[0], kgo.DisableIdempotentWrite(),
		kgo.RecordRetries(0), kgo.RecordDeliveryTimeout(10*time.Second))
	defer once.Close()
	return once.ProduceSync(requestContext(t), &kgo.Record{Topic: topic, Value: []byte("x")}).FirstErr()
}
