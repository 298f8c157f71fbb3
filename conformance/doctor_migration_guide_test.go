//go:build conformance

package conformance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/risky"
)

const (
	aclAuthorizer      = "kafka.security.authorizer.AclAuthorizer"
	standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

	// The brokers' listener uses SCRAM. The controllers' listener uses PLAIN, because the
	// controllers have no SCRAM credentials until they have copied them from ZooKeeper.
	brokerJAASKey     = "listener.name.internal.scram-sha-256.sasl.jaas.config"
	controllerJAASKey = "listener.name.controller.plain.sasl.jaas.config"
	controllerJAAS    = `org.apache.kafka.common.security.plain.PlainLoginModule required ` +
		`username="kafka" password="secret" user_kafka="secret";`
	bothProtocols = "INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"

	// The blockers with which "kraftctl migration" lists the brokers that are still to be edited.
	brokerNotPrepared = "migration-broker-not-prepared"
	brokerOnZooKeeper = "migration-broker-on-zookeeper"

	// trafficTopic receives writes during every restart. Each broker is the preferred leader of one
	// of its partitions.
	trafficTopic      = "orders-traffic"
	trafficPartitions = 2
)

// guidedCluster is a cluster with SASL and ACLs whose operator follows docs/how-to/migrate.md.
// The nodes authenticate as the super user kafka. An ACL lets alice use the topics orders-*.
type guidedCluster struct {
	kafka       *kafkaRelease
	zooKeeper   string // its address
	clusterID   string
	brokers     []*node
	controllers []*node // empty before a migration and after a rollback
	topics      []string
	records     []string // the values of all acknowledged records
}

// TestMigrationGuide takes a secured cluster through a migration, a rollback, a second migration
// and the finalization. It edits only keys that "kraftctl migration" names, writes with
// acks=all during every restart, and checks the commands and the records afterwards.
func TestMigrationGuide(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := startGuidedCluster(t, fetchKafka(t, "3.9.2"))
	report := c.checkStep(t, "in ZooKeeper mode", "none")

	c.configureControllers(t, report)
	c.startControllerEarly(t)
	report = c.startControllers(t, c.controllers[1])
	report = c.enableMigration(t, report)
	report = c.convertBrokers(t, report)
	report = c.rollBack(t, report)

	c.configureControllers(t, report)
	report = c.startControllers(t, c.controllers...)
	report = c.enableMigration(t, report)
	c.finalizeTooEarly(t)
	report = c.convertBrokers(t, report)
	c.finalize(t, report)
}

// startGuidedCluster starts ZooKeeper and two brokers, and creates the users, the ACL and trafficTopic.
func startGuidedCluster(t *testing.T, k *kafkaRelease) *guidedCluster {
	t.Helper()
	c := &guidedCluster{kafka: k, zooKeeper: startZooKeeper(t, k), brokers: newNodes(t, k, "broker", 1, 2)}
	for _, user := range []string{"kafka", "alice"} {
		k.tool(t, "kafka.admin.ConfigCommand", "--zookeeper", c.zooKeeper, "--alter", "--entity-type", "users",
			"--entity-name", user, "--add-config", "SCRAM-SHA-256=[password=secret]").mustSucceed(t, "adding "+user)
	}

	for _, n := range c.brokers {
		n.props = nil
		n.editConf(t, c.zooKeeperMode(n))
		n.editConf(t, interBrokerSettings())
		n.editConf(t, map[string]string{
			"log.dirs":                       n.logDir,
			"listeners":                      "INTERNAL://" + n.address(),
			"listener.security.protocol.map": "INTERNAL:SASL_PLAINTEXT",
			"super.users":                    "User:kafka",
			"broker.heartbeat.interval.ms":   "500",
			"replica.fetch.backoff.ms":       "200",
		})
		n.start(t)
	}
	for _, n := range c.brokers {
		n.waitForLog(t, "Kafka startTimeMs")
	}
	c.clusterID = c.brokers[0].metaProperty(t, "cluster.id")

	client := c.connectAs(t, "kafka")
	defer client.Close()
	acl := kadm.NewACLs().Allow("User:alice").AllowHosts().Topics("orders-").
		ResourcePatternType(kadm.ACLPatternPrefixed).Operations(kadm.OpAll)
	created, err := kadm.NewClient(client).CreateACLs(requestContext(t), acl)
	if err != nil || created[0].Err != nil {
		t.Fatalf("cannot create the ACL: %+v (error: %v)", created, err)
	}

	eventually(t, "topic "+trafficTopic+" is created", func() error {
		_, err := kadm.NewClient(client).CreateTopic(requestContext(t), trafficPartitions, 2, nil, trafficTopic)
		return err
	})
	c.topics = []string{trafficTopic}
	return c
}

// zooKeeperMode returns the settings that a broker has only in ZooKeeper mode.
func (c *guidedCluster) zooKeeperMode(n *node) map[string]string {
	return map[string]string{
		"broker.id":                     strconv.Itoa(n.id),
		"zookeeper.connect":             c.zooKeeper,
		"inter.broker.protocol.version": "3.9",
		"authorizer.class.name":         aclAuthorizer,
	}
}

// interBrokerSettings returns the settings with which a node connects to a broker.
func interBrokerSettings() map[string]string {
	return map[string]string{
		"inter.broker.listener.name":           "INTERNAL",
		"sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-256",
		"sasl.enabled.mechanisms":              "SCRAM-SHA-256",
		brokerJAASKey:                          scramLoginModule("kafka", "secret"),
	}
}

// configureControllers writes the files of two new controllers. Each begins with the file of a
// controller that has nothing to do with a migration.
func (c *guidedCluster) configureControllers(t *testing.T, report migrationReport) {
	t.Helper()
	c.controllers = newNodes(t, c.kafka, "controller", 3000, 3001)
	staticQuorum(t, c.controllers...)
	for _, n := range c.controllers {
		n.editConf(t, map[string]string{
			"listener.security.protocol.map":                   "CONTROLLER:SASL_PLAINTEXT",
			"listener.name.controller.sasl.enabled.mechanisms": "PLAIN",
			"sasl.mechanism.controller.protocol":               "PLAIN",
			controllerJAASKey:                                  controllerJAAS,
		})
		editAsPrinted(t, n, report.NextStage.text(), interBrokerSettings())
		editAsPrinted(t, n, report.NextStage.text(), map[string]string{
			migrationKey:                     "true",
			"zookeeper.connect":              c.zooKeeper,
			"listener.security.protocol.map": bothProtocols,
			"authorizer.class.name":          standardAuthorizer,
			"super.users":                    "User:kafka",
		})
	}
}

// startControllerEarly starts only the first controller. Each of its failed elections increments the
// KRaft epoch, until that is above any epoch that ZooKeeper reaches before the rollback (KAFKA-20488).
func (c *guidedCluster) startControllerEarly(t *testing.T) {
	t.Helper()
	const wantEpoch = 12
	first := c.controllers[0]
	c.ensureAndStart(t, first)
	eventually(t, fmt.Sprintf("controller %d reaches epoch %d", first.id, wantEpoch), func() error {
		state, err := os.ReadFile(filepath.Join(first.logDir, "__cluster_metadata-0", "quorum-state"))
		if err != nil {
			return err
		}
		if epoch := findNumber(t, string(state), `"leaderEpoch":(\d+)`); epoch < wantEpoch {
			return fmt.Errorf("the epoch is %d", epoch)
		}
		return nil
	})
	c.checkCommand(t, "migration", "--kafka-version", "3.9", first.conf, first.logDir)
}

// startControllers starts the controllers that are not running yet, which leads to pre-migration.
func (c *guidedCluster) startControllers(t *testing.T, controllers ...*node) migrationReport {
	t.Helper()
	c.restart(t, controllers...)
	return c.checkStep(t, "controllers added", "pre-migration", brokerNotPrepared, brokerNotPrepared)
}

// enableMigration restarts each broker with the migration enabled, which leads to dual-write.
func (c *guidedCluster) enableMigration(t *testing.T, report migrationReport) migrationReport {
	t.Helper()
	enable := func(n *node) {
		editAsPrinted(t, n, report.NextStage.text(), map[string]string{
			migrationKey:                         "true",
			"controller.quorum.voters":           c.controllers[0].property("controller.quorum.voters"),
			"controller.listener.names":          "CONTROLLER",
			"listener.security.protocol.map":     bothProtocols,
			"sasl.mechanism.controller.protocol": "PLAIN",
			controllerJAASKey:                    controllerJAAS,
		})
		c.restart(t, n)
	}

	enable(c.brokers[0])
	report = c.checkStep(t, "migration enabled on broker 1", "pre-migration", brokerNotPrepared)
	enable(c.brokers[1])
	return c.checkStep(t, "migration enabled on broker 2", "dual-write", brokerOnZooKeeper, brokerOnZooKeeper)
}

// finalizeTooEarly disables the migration on a controller while the brokers run in ZooKeeper mode.
// ensure must refuse the start, and its fix must keep the cluster in dual-write.
func (c *guidedCluster) finalizeTooEarly(t *testing.T) {
	t.Helper()
	n := c.controllers[0]
	n.stop(t)
	n.editConf(t, nil, migrationKey, "zookeeper.connect")

	got := runCommand(t, n.dir, kraftctl(t),
		"ensure", "-c", n.conf, "--cluster-id="+c.clusterID, "--kafka-version", "3.9")
	if got.code == exitOK || !strings.Contains(got.stderr, "would end the migration") {
		t.Fatalf("ensure does not refuse the early finalization: %v", got)
	}

	editAsPrinted(t, n, got.stderr, map[string]string{migrationKey: "true", "zookeeper.connect": c.zooKeeper})
	c.ensureAndStart(t, n)
	c.checkStep(t, "early finalization undone", "dual-write", brokerOnZooKeeper, brokerOnZooKeeper)
}

// convertBrokers restarts each broker in KRaft mode, and compares the result with a backup.
func (c *guidedCluster) convertBrokers(t *testing.T, report migrationReport) migrationReport {
	t.Helper()
	backup := filepath.Join(t.TempDir(), "before.tar.zst")
	c.checkCommand(t, "backup", c.controllers[0].logDir, "--out", backup)

	for i, n := range c.brokers {
		editAsPrinted(t, n, report.Blockers[0].Fix, map[string]string{
			"process.roles":         "broker",
			"node.id":               strconv.Itoa(n.id),
			"authorizer.class.name": standardAuthorizer,
		}, "broker.id", "zookeeper.connect", "inter.broker.protocol.version", migrationKey)
		c.restart(t, n)

		remaining := slices.Repeat([]string{brokerOnZooKeeper}, len(c.brokers)-i-1)
		report = c.checkStep(t, fmt.Sprintf("broker %d in KRaft mode", n.id), "dual-write", remaining...)
	}
	c.checkCommand(t, slices.Concat([]string{"migration", "--compare", backup}, c.migrationInputs())...)
	return report
}

// rollBack follows the section ROLLBACK of the report, while all brokers run in KRaft mode.
func (c *guidedCluster) rollBack(t *testing.T, report migrationReport) migrationReport {
	t.Helper()
	follows(t, risky.RollBackMigration)
	rollback := report.PreviousStage
	for _, action := range rollback.Actions {
		switch {
		case strings.Contains(action, "remove process.roles"):
			for i, n := range c.brokers {
				settings := c.zooKeeperMode(n)
				settings[migrationKey] = "true"
				instructions := action + "\n" + strings.Join(rollback.Notes, "\n")
				editAsPrinted(t, n, instructions, settings, "process.roles", "node.id")
				c.restart(t, n)
				c.checkStep(t, fmt.Sprintf("broker %d back in ZooKeeper mode", n.id), "dual-write",
					slices.Repeat([]string{brokerOnZooKeeper}, i+1)...)
			}
		case strings.HasPrefix(action, "stop the KRaft controllers"):
			// ZooKeeper has the last topic, because the controller writes a change there before
			// it sends the change to brokers in ZooKeeper mode (KRaftMigrationDriver).
			for _, n := range c.controllers {
				n.stop(t)
				if err := os.Rename(n.logDir, n.logDir+".rolled-back"); err != nil {
					t.Fatal(err)
				}
			}
			c.controllers = nil
		case strings.Contains(action, "set /controller_epoch"):
			if !raiseControllerEpoch(t, c.kafka, c.zooKeeper, action) {
				t.Error("the KRaft epoch has not passed that of ZooKeeper, so the step was not tested")
			}
		case strings.Contains(action, "zookeeper-shell.sh"):
			runZooKeeperCommands(t, c.kafka, c.zooKeeper, action)
		case strings.HasPrefix(action, "remove "+migrationKey):
			for i, n := range c.brokers {
				editAsPrinted(t, n, action, nil, migrationKey, "controller.listener.names", "controller.quorum.voters")
				c.restart(t, n)

				// Without a controller, nothing shows whether a broker with the flag still migrates.
				stage := "unknown"
				if i == len(c.brokers)-1 {
					stage = "none"
				}
				report = c.checkStep(t, fmt.Sprintf("migration disabled on broker %d", n.id), stage)
			}
		case strings.Contains(action, "move __cluster_metadata-0 out of the log directories"):
			moveMetadataLogsAside(t, c.brokers...)
			report = c.checkStep(t, "old metadata logs moved", "none")
		default:
			t.Fatalf("the test cannot follow the instruction %q", action)
		}
	}
	return report
}

// finalize restarts each of the two controllers without the migration.
func (c *guidedCluster) finalize(t *testing.T, report migrationReport) {
	t.Helper()
	follows(t, risky.FinalizeMigration)
	first, second := c.controllers[0], c.controllers[1]

	// The election after the first restart decides the stage, so this step is checked before it.
	editAsPrinted(t, first, report.NextStage.text(), nil, migrationKey, "zookeeper.connect")
	c.checkStep(t, "migration disabled in the first controller's file", "dual-write")
	c.restart(t, first)
	c.checkRecords(t)
	c.checkFiles(t)

	editAsPrinted(t, second, report.NextStage.text(), nil, migrationKey, "zookeeper.connect")
	c.restart(t, second)
	c.checkStep(t, "finalized", "finalised")
}

// text returns the actions and the notes of a step.
func (s migrationStep) text() string {
	return strings.Join(slices.Concat(s.Actions, s.Notes), "\n")
}

// editAsPrinted edits a node's file, and reports each edited key that the instructions do not name.
func editAsPrinted(t *testing.T, n *node, instructions string, set map[string]string, remove ...string) {
	t.Helper()
	named := regexp.MustCompile(`\w+(\.\w+)+`).FindAllString(instructions, -1)
	for _, key := range slices.Concat(slices.Sorted(maps.Keys(set)), remove) {
		// The instructions can leave out the listener and the mechanism of a JAAS key.
		isNamed := slices.Contains(named, key) ||
			strings.HasSuffix(key, ".sasl.jaas.config") && strings.Contains(instructions, "sasl.jaas.config")
		if !isNamed {
			t.Errorf("node %d needs an edit of %s, which the instructions do not name:\n%s", n.id, key, instructions)
		}
	}
	n.editConf(t, set, remove...)
}

// restart stops each node if it is running, writes records while the node is down, and starts it.
func (c *guidedCluster) restart(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		c.waitForReplicas(t)
		n.stop(t)
		c.writeWhileStopped(t, n)
		c.ensureAndStart(t, n)
	}
	for _, n := range nodes {
		eventually(t, fmt.Sprintf("node %d has started", n.id), func() error {
			if n.proc.hasExited() {
				t.Fatalf("node %d exited with code %d", n.id, n.proc.cmd.ProcessState.ExitCode())
			}
			if !n.logContains("Kafka startTimeMs") {
				return errors.New("the log does not report a completed start")
			}
			return nil
		})
	}
}

// ensureAndStart starts a node as a service does that runs ensure first. A new controller gets a
// deadline, with which ensure also formats the log directory.
func (c *guidedCluster) ensureAndStart(t *testing.T, n *node) {
	t.Helper()
	args := []string{"ensure", "-c", n.conf, "--cluster-id=" + c.clusterID, "--kafka-version", "3.9"}
	if !exists(n.logDir) {
		args = append(args, "--first-deployment-until", nearDeadline())
	}
	c.checkCommand(t, args...)
	n.start(t)
}

// waitForReplicas waits until either broker can take over all partitions of trafficTopic.
func (c *guidedCluster) waitForReplicas(t *testing.T) {
	t.Helper()
	eventually(t, "the replicas of "+trafficTopic+" are in sync", func() error {
		client := c.connectAs(t, "alice")
		defer client.Close()
		topics, err := kadm.NewClient(client).ListTopics(requestContext(t), trafficTopic)
		if err != nil {
			return err
		}
		for id := range int32(trafficPartitions) {
			if isr := topics[trafficTopic].Partitions[id].ISR; len(isr) < len(c.brokers) {
				return fmt.Errorf("partition %d has the ISR %v", id, isr)
			}
		}
		return nil
	})
}

// writeWhileStopped writes to each partition of trafficTopic with acks=all. If the stopped node is a
// broker, that needs a controller that elects leaders and shrinks the ISRs. After the broker's
// start, the old leaders would serve again, and hide a controller that does neither.
func (c *guidedCluster) writeWhileStopped(t *testing.T, stopped *node) {
	t.Helper()
	// A producer ID would need a controller quorum, which has no majority during a controller's restart.
	producer := c.connectAs(t, "alice", kgo.RequiredAcks(kgo.AllISRAcks()), kgo.DisableIdempotentWrite(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	defer producer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()

	for id := range int32(trafficPartitions) {
		value := fmt.Sprintf("record %d", len(c.records))
		record := &kgo.Record{Topic: trafficTopic, Partition: id, Value: []byte(value)}
		if err := producer.ProduceSync(ctx, record).FirstErr(); err != nil {
			t.Fatalf("OUTAGE: a write to %s-%d was not acknowledged while node %d was stopped: %v",
				trafficTopic, id, stopped.id, err)
		}
		c.records = append(c.records, value)
	}
}

// checkStep checks the records and the commands after a step. "kraftctl migration" must report
// the stage, and only the given blockers. checkStep returns that report.
func (c *guidedCluster) checkStep(t *testing.T, step, stage string, blockers ...string) migrationReport {
	t.Helper()
	t.Logf("%s: %s", time.Now().Format(time.TimeOnly), step)
	c.checkRecords(t)

	// A restarted broker registers, and the metadata is copied, a few seconds after the start.
	var report migrationReport
	args := slices.Concat([]string{"migration", "--kafka-version", "3.9", "--output", "json"}, c.migrationInputs())
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(time.Second) {
		got := runCommand(t, c.brokers[0].dir, kraftctl(t), args...)
		report = migrationReport{}
		if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
			t.Fatalf("%s: migration printed no report: %v", step, got)
		}
		var rules []string
		for _, blocker := range report.Blockers {
			rules = append(rules, blocker.Rule)
		}
		if report.Stage == stage && slices.Equal(rules, blockers) {
			break
		}
		if time.Now().After(deadline) {
			t.Errorf("%s: the stage is %s with the blockers %+v, want %s with %v",
				step, report.Stage, report.Blockers, stage, blockers)
			break
		}
	}

	c.checkFiles(t)
	return report
}

// checkFiles runs validate and preflight on the files of all nodes.
func (c *guidedCluster) checkFiles(t *testing.T) {
	t.Helper()
	for _, command := range []string{"validate", "preflight"} {
		c.checkCommand(t, append([]string{command, "--kafka-version", "3.9"}, c.files()...)...)
	}
}

// checkCommand reports a kraftctl command that fails or prints an error.
func (c *guidedCluster) checkCommand(t *testing.T, args ...string) {
	t.Helper()
	got := runCommand(t, c.brokers[0].dir, kraftctl(t), args...)
	hasError := regexp.MustCompile(`(?m)(^|: )error: `).MatchString(got.stdout + "\n" + got.stderr)
	if got.code != exitOK || hasError {
		t.Errorf("kraftctl %s reports an error: %v", strings.Join(args, " "), got)
	}
}

// files returns the configuration files of all nodes.
func (c *guidedCluster) files() []string {
	var files []string
	for _, n := range slices.Concat(c.controllers, c.brokers) {
		files = append(files, n.conf)
	}
	return files
}

// migrationInputs returns the configuration files and the controllers' log directories.
func (c *guidedCluster) migrationInputs() []string {
	inputs := c.files()
	for _, n := range c.controllers {
		inputs = append(inputs, n.logDir)
	}
	return inputs
}

func (c *guidedCluster) connectAs(t *testing.T, user string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	defaults := []kgo.Opt{
		kgo.SeedBrokers(c.brokers[0].address(), c.brokers[1].address()),
		scramLogin(user, "secret"),
		kgo.MetadataMinAge(100 * time.Millisecond),
	}
	return connect(t, c.brokers[0].address(), append(defaults, options...)...)
}

// checkRecords acts as alice. It writes to a new topic on both brokers with a new producer, which
// needs a controller that reaches the brokers. It then reads every acknowledged record.
func (c *guidedCluster) checkRecords(t *testing.T) {
	t.Helper()
	topic := fmt.Sprintf("orders-%d", len(c.topics))
	c.topics = append(c.topics, topic)
	producer := c.connectAs(t, "alice", kgo.UnknownTopicRetries(-1))
	defer producer.Close()
	createTopic(t, producer, topic, 2)
	produce(t, producer, topic, topic)
	c.records = append(c.records, topic)

	_, err := kadm.NewClient(producer).CreateTopic(requestContext(t), 1, 1, nil, "payments")
	if !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("creating a topic without an ACL returned %v, want %v", err, kerr.TopicAuthorizationFailed)
	}

	consumer := c.connectAs(t, "alice", kgo.ConsumeTopics(c.topics...), kgo.FetchMaxWait(200*time.Millisecond))
	defer consumer.Close()
	ctx := requestContext(t)
	for unread := slices.Clone(c.records); len(unread) > 0; {
		fetches := consumer.PollFetches(ctx)
		if ctx.Err() != nil {
			t.Fatalf("LOST: cannot read the records %q", unread)
		}
		for _, record := range fetches.Records() {
			unread = slices.DeleteFunc(unread, func(value string) bool { return value == string(record.Value) })
		}
	}
}
