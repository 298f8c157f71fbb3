//go:build conformance

package conformance

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestDoctorIsSilent verifies that doctor has no findings for healthy clusters: one with
// TLS on the controller listener, one with two Kafka versions, one behind a port-forward,
// and a single node, both right after its start and under load.
func TestDoctorIsSilent(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	older := fetchKafka(t, "3.9.2")
	h := newHost(t, k)
	olderHost := newHost(t, older)

	// A cluster with TLS on the controller listener.
	securedBrokers := newNodes(t, k, "broker", 11, 12)
	secured := append([]*node{newNode(t, k, 1, "controller")}, securedBrokers...)
	useTLS(t, secured)
	staticQuorum(t, secured...)

	// A cluster in the middle of an upgrade.
	oldController := newNode(t, older, 1, "controller")
	oldBroker := newNode(t, older, 11, "broker")
	newBroker := newNode(t, k, 12, "broker")
	mixed := []*node{oldController, oldBroker, newBroker}
	staticQuorum(t, mixed...)
	for _, n := range slices.Concat(mixed, secured) {
		n.format(t, "--release-version", "3.9")
	}

	// A single node with a cluster ID of its own.
	single := newNode(t, k, 21, combinedRoles)
	dynamicQuorum(t, single)
	single.format(t, "--standalone", "--cluster-id", "XcZZOzUqS4yHOjhMQB6JLQ")

	// A node whose advertised name does not resolve here, like a pod in Kubernetes.
	forwarded := newNode(t, k, 31, combinedRoles)
	forwarded.set("advertised.listeners", fmt.Sprintf("PLAINTEXT://kafka-0.kafka-.invalid:%d", forwarded.brokerPort))
	dynamicQuorum(t, forwarded)
	forwarded.format(t, "--standalone", "--cluster-id", "oTtBWhLTSMe1bJMcSBRCzQ")

	h.start(t, single)
	waitForBroker(t, single)
	mustBeSilent(t, "a node that has just started", []*node{single})
	checkIncidentPage(t, single)

	h.start(t, append(slices.Clone(secured), forwarded)...)
	olderHost.start(t, oldController, oldBroker)
	h.start(t, newBroker)
	for _, n := range slices.Concat(securedBrokers, []*node{oldBroker, newBroker, forwarded}) {
		waitForBroker(t, n)
	}
	mustBeSilent(t, "two clusters", append(slices.Clone(secured), single))
	mustBeSilent(t, "two releases", mixed)
	for _, target := range []string{forwarded.address(), forwarded.controllerAddress()} {
		address, _ := startPortForward(t, target)
		report := runDoctor(t, nil, "kafka://"+address)
		if len(report.Findings) > 0 || report.Verdict != "unknown" {
			t.Errorf("behind a port-forward: got %q, want no finding and the verdict unknown", report.firstFinding())
		}
	}

	putUnderLoad(t, single)
	mustBeSilent(t, "10,000 partitions and a producer", []*node{single})
}

// mustBeSilent checks that doctor has no findings for the nodes, or for the cluster at the
// given addresses.
func mustBeSilent(t *testing.T, description string, nodes []*node, addresses ...string) {
	t.Helper()
	report := runDoctor(t, nodes, addresses...)
	if len(report.Findings) > 0 {
		t.Errorf("%s: got the finding %q, want none", description, report.firstFinding())
	}

	// Checks may be skipped only when doctor is given an address instead of files.
	if len(addresses) == 0 && len(report.NotChecked) > 0 {
		t.Errorf("%s: doctor skipped the checks %v, want none", description, report.NotChecked)
	}
}

// checkIncidentPage checks that the page for a running node, which is the only voter, has all
// parts, whether the node is passed as a file or as an address.
func checkIncidentPage(t *testing.T, n *node) {
	t.Helper()
	wantRow := fmt.Sprintf("<td>%d</td><td>broker,controller</td><td>up</td>", n.id)
	wantEvent := fmt.Sprintf("broker %d was unfenced", n.id)
	for _, source := range []string{n.conf, "kafka://" + n.controllerAddress(), "kafka://" + n.address()} {
		got := runCommand(t, "", kraftctl(t), "doctor", source, "--html", "-")
		page, _, _ := strings.Cut(got.stdout, "const DATA")
		if !strings.Contains(page, wantRow) || !strings.Contains(page, wantEvent) {
			t.Errorf("doctor %s: got the page\n%s\nwant %q and %q", source, page, wantRow, wantEvent)
		}
	}
}

// putUnderLoad starts a producer that runs until the test ends, and creates 10,000
// partitions.
func putUnderLoad(t *testing.T, broker *node) {
	t.Helper()
	client := connect(t, broker.address())
	createTopic(t, client, "load", 1)
	go func() {
		for {
			record := &kgo.Record{Topic: "load", Value: make([]byte, 100_000)}
			if client.ProduceSync(t.Context(), record).FirstErr() != nil {
				return
			}
		}
	}()

	const (
		topics     = 10
		partitions = 1000
		replicas   = 1
	)
	admin := kadm.NewClient(client)
	for i := range topics {
		_, err := admin.CreateTopic(requestContext(t), partitions, replicas, nil, fmt.Sprint("many-", i))
		if err != nil {
			t.Fatal(err)
		}
	}
}
