//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// impactReport is the output of "kraftctl inspect impact --output json".
type impactReport struct {
	Partitions []struct {
		Topic, Effect string
		Leader        int32
		InSync        []int32 `json:"isr"`
	}
}

// TestImpact stops, starts and kills brokers, and verifies after each of three outages
// that all 12 partitions are affected as predicted.
func TestImpact(t *testing.T) {
	for _, version := range []string{"4.3.1", "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			if version != "4.3.1" {
				requireFullSuite(t)
			}
			beginParallel(t)
			k := fetchKafka(t, version)
			controller := newNode(t, k, 1, "controller")
			nodes := []*node{
				controller,
				newNode(t, k, 11, "broker"),
				newNode(t, k, 12, "broker"),
				newNode(t, k, 13, "broker"),
			}
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.set("min.insync.replicas", "2") // not in the metadata log, so kraftctl must query a broker
				n.writeConf(t)
				n.format(t)
			}

			survivingHost := newHost(t, k)
			doomed := newHost(t, k)
			survivingHost.start(t, controller)
			eventually(t, "the controller leads", func() error { return checkLeaderElected(survivingHost) })
			survivingHost.start(t, nodes[1], nodes[2])
			doomed.start(t, nodes[3])
			for _, n := range nodes[1:] {
				waitForBroker(t, n)
			}
			client := connect(t, nodes[1].address())
			topics := createImpactTopics(t, client)
			waitForReplicas(t, client)

			effects := map[string]string{} // an effect that was there before is not predicted again
			check := func(down string, event func()) {
				t.Helper()
				predicted := predictImpact(t, controller, nodes[1], down)
				for _, entry := range predicted.Partitions {
					effects[entry.Topic] = entry.Effect
				}
				event()
				eventually(t, "the cluster is as predicted while "+down+" is down", func() error {
					return compareImpact(t, client, topics, effects, predicted)
				})
			}

			check("13", func() { doomed.send(t, "stop 13") })
			check("12,13", func() { survivingHost.send(t, "stop 12") })
			survivingHost.start(t, nodes[2])
			doomed.start(t, nodes[3])
			waitForReplicas(t, client)
			clear(effects)

			check("13", func() { doomed.proc.stop(0) })
		})
	}
}

// createImpactTopics creates single-partition topics with various assignments, and returns
// their min.insync.replicas by topic name.
func createImpactTopics(t *testing.T, client *kgo.Client) map[string]int {
	t.Helper()
	topics := map[string]int{}
	assignments := []struct {
		minimum  int
		replicas []int32
	}{
		{minimum: 2, replicas: []int32{13, 11, 12}},
		{minimum: 3, replicas: []int32{13, 11, 12}},
		{minimum: 1, replicas: []int32{11, 12, 13}},
		{minimum: 2, replicas: []int32{13, 12}},
		{minimum: 1, replicas: []int32{13}},
		{minimum: 1, replicas: []int32{12, 13}},
		{minimum: 2, replicas: []int32{12, 11}},
		{minimum: 1, replicas: []int32{13, 11}},
		{minimum: 1, replicas: []int32{12}},
		{minimum: 2, replicas: []int32{11, 13}},
		{minimum: 1, replicas: []int32{11}},
	}
	for _, entry := range assignments {
		name := strings.Trim(strings.ReplaceAll(fmt.Sprint(entry.replicas), " ", "-"), "[]") +
			fmt.Sprintf("-min%d", entry.minimum)
		createAssignedTopic(t, client, name, map[string]string{"min.insync.replicas": fmt.Sprint(entry.minimum)},
			entry.replicas)
		topics[name] = entry.minimum
	}
	createAssignedTopic(t, client, "default", nil, []int32{13, 11})
	topics["default"] = 2
	return topics
}

// predictImpact returns the prediction for an outage of the brokers in down, a
// comma-separated list of IDs.
func predictImpact(t *testing.T, controller, broker *node, down string) *impactReport {
	t.Helper()
	got := runCommand(t, controller.dir, kraftctl(t), "inspect", "impact", controller.logDir, "--down", down,
		"-c", "kafka://"+broker.address(), "--output", "json")
	var r impactReport
	if err := json.Unmarshal([]byte(got.stdout), &r); err != nil || got.code != 1 {
		t.Fatalf("exit %d, %v: %s%s", got.code, err, got.stdout, got.stderr)
	}
	return &r
}

// compareImpact returns an error if the leaders, the ISRs or the results of writes with
// acks=all differ from the prediction.
func compareImpact(t *testing.T, client *kgo.Client, topics map[string]int, effects map[string]string,
	predicted *impactReport,
) error {
	t.Helper()
	details, err := kadm.NewClient(client).ListTopics(requestContext(t))
	if err != nil {
		return err
	}
	var mismatches []error
	for name, minimum := range topics {
		p := details[name].Partitions[0]
		got := ""
		switch {
		case p.Leader < 0:
			got = "offline"
		case len(p.ISR) < minimum:
			got = "refuses-writes"
		case len(p.ISR) == 1 && len(p.Replicas) > 1:
			got = "last-copy"
		}

		wantWrite := got == "" || got == "last-copy"
		if p.Leader >= 0 {
			err := writeOnce(t, client, name)
			if (err == nil) != wantWrite || err != nil && !errors.Is(err, kerr.NotEnoughReplicas) {
				mismatches = append(mismatches, fmt.Errorf("%s: %s, but a record with acks=all: %w", name, got, err))
			}
		}

		want := effects[name]
		leader := p.Leader
		for _, entry := range predicted.Partitions {
			if entry.Topic == name {
				leader = entry.Leader
				if entry.Leader >= 0 &&
					!slices.Equal(slices.Sorted(slices.Values(p.ISR)), slices.Sorted(slices.Values(entry.InSync))) {
					mismatches = append(mismatches,
						fmt.Errorf("%s: in sync %v, predicted %v", name, p.ISR, entry.InSync))
				}
			}
		}
		if got != want || p.Leader != leader {
			mismatches = append(mismatches,
				fmt.Errorf("%s: %s, leader %d; predicted %s, leader %d", name, got, p.Leader, want, leader))
		}
	}
	return errors.Join(mismatches...)
}

// writeOnce produces a record with acks=all, without retries.
func writeOnce(t *testing.T, client *kgo.Client, topic string) error {
	t.Helper()
	once := connect(t, client.OptValue(kgo.SeedBrokers).([]string)[0], kgo.DisableIdempotentWrite(),
		kgo.RecordRetries(0), kgo.RecordDeliveryTimeout(10*time.Second))
	defer once.Close()
	return once.ProduceSync(requestContext(t), &kgo.Record{Topic: topic, Value: []byte("x")}).FirstErr()
}
