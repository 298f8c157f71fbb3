//go:build conformance

package conformance

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// expectOutput runs kraftctl until it has the exit code and its output matches the pattern.
func expectOutput(t *testing.T, code int, pattern string, args ...string) {
	t.Helper()
	eventually(t, args[0]+" prints "+pattern, func() error {
		got := runCommand(t, t.TempDir(), kraftctl(t), args...)
		t.Logf("%v: %v", args, got)
		output := strings.Join(strings.Fields(got.stdout+got.stderr), " ")
		if got.code != code || !regexp.MustCompile(pattern).MatchString(output) {
			return fmt.Errorf("got %v\nwant exit code %d", got, code)
		}
		return nil
	})
}

// TestReportedSettings verifies what a broker reports while its controller cannot be reached, and
// follows the fix for an offsets topic that cannot be created.
func TestReportedSettings(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	n.set("offsets.topic.replication.factor", "3")
	dynamicQuorum(t, n)
	n.format(t, "--standalone")
	startAll(t, n)

	direct := []string{"kafka://" + n.address()}
	onlyBroker := slices.Concat(direct, []string{"--resolve", n.controllerAddress() + "=" + loopback(freePort(t))})
	expect := func(command string, target []string, code int, pattern string) {
		t.Helper()
		expectOutput(t, code, pattern, slices.Concat(strings.Fields(command), target)...)
	}
	voterRow := "1 " + n.metaProperty(t, "directory.id") + " CONTROLLER://" + n.controllerAddress()
	for _, target := range [][]string{direct, onlyBroker} {
		expect("inspect features", target, 0, `kraft.version 1 .* metadata.version \d+ 4.3-IV`)
		expect("inspect voters", target, 0, voterRow)
		expect("doctor", target, 1, "offsets.topic.replication.factor is 3, .* Set offsets.topic.replication.factor=1")
	}

	hasCoordinator := func() error {
		client := connect(t, n.address())
		defer client.Close()
		return kadm.NewClient(client).FindGroupCoordinators(requestContext(t), "readers").Error()
	}
	if hasCoordinator() == nil {
		t.Fatal("Kafka has found a group coordinator although it has too few brokers")
	}
	n.stop(t)
	n.set("offsets.topic.replication.factor", "1")
	n.writeConf(t)
	startAll(t, n)
	expect("doctor", direct, 0, "No problems found")
	eventually(t, "a group has a coordinator", hasCoordinator)
}

// TestZooKeeperBroker passes the address of a broker in ZooKeeper mode, before and during a migration.
func TestZooKeeperBroker(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := startZooKeeperCluster(t, fetchKafka(t, "3.9.2"))
	broker := "kafka://" + c.broker.address()
	for _, command := range []string{"status", "doctor", "quorum status", "inspect topics", "restart-order"} {
		expectOutput(t, 2, "is a broker in ZooKeeper mode", append(strings.Fields(command), broker)...)
	}
	expectOutput(t, 0, "stage: none .* 1 broker ZooKeeper - ZooKeeper .* NEXT STEPS", "migration", broker)

	c.formatController(t)
	c.enableMigration(t)
	expectOutput(t, 2, "stage: unknown .* 1 broker ZooKeeper, migrating", "migration", broker)

	// With the broker's file, kraftctl does not send DescribeConfigs, and relies on ZkMigrationReady.
	expectOutput(t, 2, "stage: unknown .* 1 broker ZooKeeper, migrating", "migration", broker, c.broker.conf)
	expectOutput(t, 1, `stage: dual-write \(hybrid.* Rename broker.id to node.id \(kafka://`,
		"migration", broker, "kafka://"+c.controller.controllerAddress())
	expectOutput(t, 2, "is a broker in ZooKeeper mode", "status", broker)
}
