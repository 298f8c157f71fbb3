//go:build conformance

package conformance

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// This file compares the findings about tiered storage settings with what Kafka does.

const (
	tieringKey          = "remote.log.storage.system.enable"
	metadataListenerKey = "remote.log.metadata.manager.listener.name"
	metadataCountKey    = "rlmm.config.remote.log.metadata.topic.num.partitions"
	metadataFactorKey   = "rlmm.config.remote.log.metadata.topic.replication.factor"
)

// newTieredNode returns a node whose broker role, if any, can use tiered storage on its own.
func newTieredNode(t *testing.T, k *kafkaRelease, id int, roles string) *node {
	t.Helper()
	n := newNode(t, k, id, roles)
	n.set(tieringKey, "true")
	n.set("rsm.config.dir", t.TempDir())
	for key, value := range tieredBrokerSettings {
		n.set(key, value)
	}
	n.set(metadataFactorKey, "1")
	return n
}

// mustReport fails unless the output of a kraftctl command for the nodes' files contains want.
func mustReport(t *testing.T, command, want string, nodes ...*node) {
	t.Helper()
	args := []string{command, "--kafka-version", nodes[0].kafka.version}
	for _, n := range nodes {
		args = append(args, n.conf)
	}
	if got := runCommand(t, "", kraftctl(t), args...); !strings.Contains(got.stdout, want) {
		t.Errorf("the output of %s does not contain %q: %v", command, want, got)
	}
}

// mustLog waits until a node has logged message, and checks whether the node then exits.
func mustLog(t *testing.T, n *node, message string, wantExit bool) {
	t.Helper()
	eventually(t, "the node has logged "+message, func() error {
		if !n.logContains(message) {
			return errors.New("not logged yet")
		}
		return nil
	})

	patience := 10 * time.Second
	if wantExit {
		patience = time.Minute
	}
	select {
	case <-n.proc.exited:
	case <-time.After(patience):
	}
	if got := n.proc.hasExited(); got != wantExit {
		t.Errorf("the node has exited = %t, want %t", got, wantExit)
	}
}

// TestTieredSettings starts a broker with one wrong setting for tiered storage.
func TestTieredSettings(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	const retentionMessage = "Invalid value 2592000000 for configuration local.retention.ms: " +
		"Value must not be more than retention.ms property value: 604800000"
	const unlimitedMessage = "Invalid value -1 for configuration local.retention.bytes: " +
		"Value must not be -1 as retention.bytes value is set as 5000000."
	tests := []struct {
		name, version string
		settings      []string // a key without a value is removed
		reported      string   // by validate
		logged        string
		exits         bool
	}{
		{
			name: "local retention time", version: "3.6.2",
			settings: []string{"log.local.retention.ms=2592000000"},
			reported: retentionMessage, logged: retentionMessage, exits: true,
		},
		{
			name: "unlimited local retention size", version: "4.3.1",
			settings: []string{"log.local.retention.bytes=-1", "log.retention.bytes=5000000"},
			reported: unlimitedMessage, logged: unlimitedMessage, exits: true,
		},
		{
			name: "no address", version: "4.1.2",
			settings: []string{metadataListenerKey},
			reported: "[tiered-metadata-unreachable]", logged: "bootstrap.controllers",
		},
		{
			name: "too few brokers", version: "4.1.2",
			settings: []string{
				metadataFactorKey,
				"rlmm.config.remote.log.metadata.initialization.retry.max.timeout.ms=3000",
			},
			reported: metadataFactorKey + " is 3 by default, but the cluster has only 1 broker",
			logged:   "Timed out in initializing the resources",
		},
	}
	for _, test := range tests {
		t.Run(test.name+" "+test.version, func(t *testing.T) {
			n := newTieredNode(t, fetchKafkaWithTieredStorage(t, test.version), 1, "broker,controller")
			for _, setting := range test.settings {
				key, value, hasValue := strings.Cut(setting, "=")
				n.set(key, value)
				if !hasValue {
					n.props = n.props[:len(n.props)-1]
				}
			}
			staticQuorum(t, n)
			n.format(t)

			n.start(t)
			mustLog(t, n, test.logged, test.exits)
			mustReport(t, "validate", test.reported, n)
		})
	}
}

// TestTieredPartitionCount changes the expected partition count of __remote_log_metadata after
// the broker has created the topic.
func TestTieredPartitionCount(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newTieredNode(t, fetchKafkaWithTieredStorage(t, "4.1.2"), 1, combinedRoles)
	staticQuorum(t, n)
	n.format(t)
	n.start(t)
	n.waitForLog(t, "Initialized topic-based RLMM resources successfully")
	n.stop(t)

	n.set(metadataCountKey, "3")
	n.writeConf(t)
	mustReport(t, "preflight", "Set "+metadataCountKey+"=2", n)
	n.start(t)
	mustLog(t, n, "is not same as the expected partition count", false)
}

// TestControllerWithoutTiering creates a tiered topic while only the broker has tiered storage.
func TestControllerWithoutTiering(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafkaWithTieredStorage(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newTieredNode(t, k, 11, "broker")
	staticQuorum(t, controller, broker)
	controller.format(t)
	broker.format(t)

	newHost(t, k).start(t, controller, broker)
	waitForBroker(t, broker)
	admin := kadm.NewClient(connect(t, broker.address()))
	configs := map[string]*string{"remote.storage.enable": new("true")}
	got, err := admin.CreateTopic(requestContext(t), 1, 1, configs, "orders")
	if want := "Tiered Storage functionality is disabled"; !strings.Contains(got.ErrMessage, want) {
		t.Errorf("CreateTopic = %+v, %v; want the message %q", got, err, want)
	}
	mustReport(t, "validate", "[controller-without-tiering]", controller, broker)
}
