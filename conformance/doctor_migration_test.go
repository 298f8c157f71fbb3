//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/risky"
)

const migrationKey = "zookeeper.metadata.migration.enable"

// migratingCluster has ZooKeeper, controller 3000 and broker 1, each in its own JVM.
type migratingCluster struct {
	kafka              *kafkaRelease
	zooKeeper          string // its address
	controller, broker *node
	added              *node    // a broker that was formatted during the migration, or nil
	topics             []string // each has one record, whose value is the topic's name
}

// migrationStep is a list of instructions in the report of "kraftctl migration".
type migrationStep struct {
	Actions, Notes []string
	RiskyProcedure string
}

// migrationReport is the output of "kraftctl migration --output json".
type migrationReport struct {
	Stage                    string
	NextStage, PreviousStage migrationStep
	Blockers                 []struct{ Rule, Fix string }
}

// TestMigrationFixes takes a cluster from ZooKeeper to KRaft, back, and to KRaft again. It
// creates a topic in each stage, and every later stage must have all of them.
func TestMigrationFixes(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := startZooKeeperCluster(t, fetchKafka(t, "3.9.2"))
	c.addTopicAndCheck(t, "zookeeper")

	// By mistake, the controller first starts without the migration.
	c.formatController(t)
	startAll(t, c.controller)
	c.controller.waitForLog(t, "Performing controller activation")
	c.checkUnmigratedDiskIsRefused(t)
	follows(t, risky.ReformatMigrationControllers)
	c.controller.stop(t)
	got := c.runMigrate(t)
	if !strings.Contains(got.stdout, `"`+risky.ReformatMigrationControllers.Name+`"`) {
		t.Fatalf("migration does not advise reformatting the controller: %v", got)
	}
	c.moveControllerAside(t, "unused")
	c.migrateToKRaft(t)
	c.addRecentTopicAndCheck(t, "dual-write")

	c.rollBack(t)
	c.addTopicAndCheck(t, "rolled-back")

	c.migrateToKRaft(t)
	c.addRecentTopicAndCheck(t, "migrated-again")
	follows(t, risky.FinalizeMigration)
	c.waitForReport(t, func(r migrationReport) bool {
		return r.NextStage.RiskyProcedure == risky.FinalizeMigration.Name
	})
	c.reconfigure(t, c.controller, nil, migrationKey, "zookeeper.connect")
	c.waitForReport(t, func(r migrationReport) bool { return r.Stage == "finalised" })
	c.reconfigure(t, c.broker, nil)
	c.addTopicAndCheck(t, "finalized")
	if version := c.broker.metaProperty(t, "version"); version != "0" {
		t.Errorf("meta.properties has version %s after the migration, want 0", version)
	}
	mustHaveVoters(t, c.broker.address(), int32(c.controller.id))
}

// TestRollbackWithFormattedBroker formats a second broker during a migration, and rolls back (KAFKA-20762).
func TestRollbackWithFormattedBroker(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "3.9.2")
	c := startZooKeeperCluster(t, k)
	c.addTopicAndCheck(t, "zookeeper")
	c.migrateToKRaft(t)

	added := newNode(t, k, 2, "broker")
	added.editConf(t, map[string]string{
		"controller.quorum.voters":   c.controller.property("controller.quorum.voters"),
		"controlled.shutdown.enable": "false",
	})
	runCommand(t, added.dir, kraftctl(t), "format", "-c", added.conf, "--kafka-version", "3.9",
		"--cluster-id="+c.broker.metaProperty(t, "cluster.id")).mustSucceed(t, "format")
	startAll(t, added)
	createAssignedTopic(t, connect(t, added.address()), "added", nil, []int32{2})
	produce(t, connect(t, added.address()), "added", "added")
	c.topics = append(c.topics, "added")

	c.added = added
	c.rollBack(t)
	waitForBroker(t, added)
	c.addTopicAndCheck(t, "rolled-back")
}

// TestZooKeeperBrokerOnKRaftDisk compares preflight with a ZooKeeper broker whose meta.properties has
// version 1, and follows the fix.
func TestZooKeeperBrokerOnKRaftDisk(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	for _, version := range []string{"3.6.2", "3.7.2", "3.9.2"} {
		t.Run(version, func(t *testing.T) { startOnKRaftDisk(t, fetchKafka(t, version)) })
	}
}

func startOnKRaftDisk(t *testing.T, k *kafkaRelease) {
	c := startZooKeeperCluster(t, k)
	c.addTopicAndCheck(t, "before")
	n := c.broker
	n.stop(t)
	n.replaceInFile(t, "data/meta.properties", "version=0", "version=1")
	n.replaceInFile(t, "data/meta.properties", "broker.id=", "node.id=")
	kraftFile := mustReadFile(t, filepath.Join(n.logDir, "meta.properties"))

	const rejection = "Found unexpected version in"
	check := func(situation string, wantRejected bool) {
		t.Helper()
		got := runCommand(t, n.dir, kraftctl(t), "preflight", n.conf, "--kafka-version", k.version)
		n.start(t)
		eventually(t, "the broker has read meta.properties", func() error {
			if !n.logContains(rejection) && !n.logContains("Loading logs from log dirs") {
				return errors.New("the broker has not loaded its logs")
			}
			return nil
		})
		isPredicted := strings.Contains(got.stdout, "meta-properties-invalid")
		if isRejected := n.logContains(rejection); isRejected != wantRejected || isPredicted != wantRejected {
			t.Errorf("%s: Kafka rejects the file: %t, want %t; preflight: %v", situation, isRejected, wantRejected, got)
		}
		n.stop(t)
	}
	check("without the migration", true)

	follows(t, risky.ConvertMetaProperties)
	operator{kafka: k}.follow(t, awaitProcedure(t, risky.ConvertMetaProperties, "preflight", n).FixOptions)
	c.reconfigure(t, n, nil)
	c.addTopicAndCheck(t, "after")
	n.stop(t)

	separate := t.TempDir()
	mustWriteFile(t, filepath.Join(separate, "meta.properties"),
		regexp.MustCompile(`directory\.id=.*`).ReplaceAllString(kraftFile, ""), 0o644)
	n.editConf(t, map[string]string{"metadata.log.dir": separate})
	check("only in metadata.log.dir", false)

	mustWriteFile(t, filepath.Join(n.logDir, "meta.properties"), kraftFile, 0o644)
	n.editConf(t, c.brokerMigrationSettings(), "metadata.log.dir")
	check("with the migration", !k.atLeast("3.7"))
}

// startZooKeeperCluster starts ZooKeeper and the broker. The controller is only configured.
func startZooKeeperCluster(t *testing.T, k *kafkaRelease) *migratingCluster {
	t.Helper()
	c := &migratingCluster{
		kafka:      k,
		zooKeeper:  startZooKeeper(t, k),
		controller: newNode(t, k, 3000, "controller"),
		broker:     newNode(t, k, 1, "broker"),
	}
	allowAging(c.controller)
	staticQuorum(t, c.controller, c.broker)

	c.broker.set("controlled.shutdown.enable", "false") // there is no other broker to take over
	c.reconfigure(t, c.broker, c.zooKeeperMode(c.broker),
		"process.roles", "node.id", "controller.listener.names", "controller.quorum.voters")
	return c
}

// startZooKeeper starts a ZooKeeper server, and returns its address.
func startZooKeeper(t *testing.T, k *kafkaRelease) string {
	t.Helper()
	dir := t.TempDir()
	port := freePort(t)
	settings := filepath.Join(dir, "zookeeper.properties")
	mustWriteFile(t, settings, fmt.Sprintf(
		"dataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n", dir, port), 0o644)
	server := startJVM(t, dir, filepath.Join(dir, "zookeeper.log"), slices.Concat(k.javaFlags(t, "warn"),
		[]string{"-cp", k.classpath, "org.apache.zookeeper.server.ZooKeeperServerMain", settings}))
	t.Cleanup(server.kill)
	return loopback(port)
}

// zooKeeperMode returns the settings that a broker has only in ZooKeeper mode.
func (c *migratingCluster) zooKeeperMode(n *node) map[string]string {
	return map[string]string{
		"broker.id":                     strconv.Itoa(n.id),
		"zookeeper.connect":             c.zooKeeper,
		"inter.broker.protocol.version": c.kafka.version,
	}
}

// reconfigure stops a node if it is running, sets and removes some settings, and starts the node.
func (c *migratingCluster) reconfigure(t *testing.T, n *node, set map[string]string, remove ...string) {
	t.Helper()
	n.stop(t)
	n.editConf(t, set, remove...)
	n.start(t)

	// During the migration, a broker gets no metadata until the controller is active.
	n.waitForLog(t, "Kafka startTimeMs")
}

// editConf sets and removes some settings, and writes server.properties.
func (n *node) editConf(t *testing.T, set map[string]string, remove ...string) {
	t.Helper()
	for key, value := range set {
		n.set(key, value)
	}
	n.props = slices.DeleteFunc(n.props, func(line string) bool {
		key, _, _ := strings.Cut(line, "=")
		return slices.Contains(remove, key)
	})
	n.writeConf(t)
}

// formatController formats the controller with the broker's cluster ID.
func (c *migratingCluster) formatController(t *testing.T) {
	t.Helper()
	runCommand(t, c.controller.dir, kraftctl(t), "format", "-c", c.controller.conf, "--kafka-version", "3.9",
		"--cluster-id="+c.broker.metaProperty(t, "cluster.id")).mustSucceed(t, "format")
}

func (c *migratingCluster) moveControllerAside(t *testing.T, suffix string) {
	t.Helper()
	if err := os.Rename(c.controller.logDir, c.controller.logDir+"."+suffix); err != nil {
		t.Fatal(err)
	}
}

// migrateToKRaft formats and starts the controller, and restarts the broker twice, until it runs
// in KRaft mode.
func (c *migratingCluster) migrateToKRaft(t *testing.T) {
	t.Helper()
	c.formatController(t)
	c.enableMigration(t)

	report := c.waitForReport(t, func(r migrationReport) bool { return r.Stage == "dual-write" })
	if report.NextStage.RiskyProcedure != "" {
		t.Errorf("migration advises %s while the broker runs in ZooKeeper mode", report.NextStage.RiskyProcedure)
	}
	c.restartControllerAfterEnsure(t)
	c.runInKRaftMode(t, "ensure").mustSucceed(t, "ensure for a broker that is finishing its migration")
	c.runInKRaftMode(t, "format", "--ignore-formatted").mustSucceed(t, "format for the same broker")
	c.reconfigure(t, c.broker, map[string]string{"process.roles": "broker", "node.id": "1"},
		"broker.id", "zookeeper.connect", "inter.broker.protocol.version", migrationKey)
	waitForBroker(t, c.broker)
	c.restartControllerAfterEnsure(t)
}

// restartControllerAfterEnsure verifies that the running broker does not make the only controller's disk
// look outdated.
func (c *migratingCluster) restartControllerAfterEnsure(t *testing.T) {
	t.Helper()
	c.controller.stop(t)
	runCommand(t, c.controller.dir, kraftctl(t), "ensure", "-c", c.controller.conf, "--kafka-version", "3.9",
		"--cluster-id="+c.broker.metaProperty(t, "cluster.id")).mustSucceed(t, "ensure for the controller")
	c.reconfigure(t, c.controller, nil)
	c.controller.waitForLog(t, "Performing controller activation")
}

// enableMigration restarts the controller and the broker with the migration enabled.
func (c *migratingCluster) enableMigration(t *testing.T) {
	t.Helper()
	c.reconfigure(t, c.controller, map[string]string{migrationKey: "true", "zookeeper.connect": c.zooKeeper})
	c.reconfigure(t, c.broker, c.brokerMigrationSettings())
}

// brokerMigrationSettings returns the settings that make a ZooKeeper broker take part in the migration.
func (c *migratingCluster) brokerMigrationSettings() map[string]string {
	return map[string]string{
		migrationKey:                "true",
		"controller.listener.names": "CONTROLLER",
		"controller.quorum.voters":  c.controller.property("controller.quorum.voters"),
	}
}

// runInKRaftMode stops the broker, and runs ensure or format as if the broker were configured for KRaft.
func (c *migratingCluster) runInKRaftMode(t *testing.T, command ...string) commandResult {
	t.Helper()
	c.broker.stop(t)
	return runCommand(t, c.broker.dir, kraftctl(t), append(command, "-c", c.broker.conf, "--kafka-version", "3.9",
		"--cluster-id="+c.broker.metaProperty(t, "cluster.id"), "--set", "process.roles=broker", "--set", "node.id=1",
		"--set", "controller.listener.names=CONTROLLER", "--set", migrationKey+"=false",
		"--set", "controller.quorum.voters="+c.controller.property("controller.quorum.voters"))...)
}

// checkUnmigratedDiskIsRefused requires a running controller that has not copied the metadata. It
// then follows the fix, by starting the broker in ZooKeeper mode again.
func (c *migratingCluster) checkUnmigratedDiskIsRefused(t *testing.T) {
	t.Helper()
	got := c.runInKRaftMode(t, "ensure")
	if got.code != exitRefused || !strings.Contains(got.stderr, "has a disk from ZooKeeper mode") {
		t.Fatalf("ensure does not refuse a broker that was not migrated: %v", got)
	}
	got = c.runInKRaftMode(t, "format", "--ignore-formatted")
	if got.code != exitRefused || !strings.Contains(got.stderr, "has a disk from ZooKeeper mode") {
		t.Fatalf("format does not refuse a broker that was not migrated: %v", got)
	}
	c.reconfigure(t, c.broker, nil)
}

// rollBack follows the section ROLLBACK of the report, while the broker runs in KRaft mode.
func (c *migratingCluster) rollBack(t *testing.T) {
	t.Helper()
	follows(t, risky.RollBackMigration)
	actions := c.waitForReport(t, func(r migrationReport) bool {
		return r.PreviousStage.RiskyProcedure == risky.RollBackMigration.Name
	}).PreviousStage.Actions

	brokers := []*node{c.broker}
	if c.added != nil {
		brokers = append(brokers, c.added)
	}
	for _, action := range actions {
		t.Log("rollback:", action)
		switch {
		case c.added != nil && strings.HasPrefix(action, "on broker 2: in the meta.properties"):
			c.added.replaceInFile(t, "data/meta.properties", "version=1", "version=0")
			c.added.replaceInFile(t, "data/meta.properties", "node.id", "broker.id")
		case strings.Contains(action, ": remove process.roles"):
			for _, n := range brokers {
				settings := c.zooKeeperMode(n)
				settings[migrationKey] = "true"
				c.reconfigure(t, n, settings, "process.roles", "node.id")
			}
		case strings.HasPrefix(action, "stop the KRaft controllers"):
			c.controller.stop(t)
			c.moveControllerAside(t, "rolled-back")
		case strings.Contains(action, "set /controller_epoch"):
			raiseControllerEpoch(t, c.kafka, c.zooKeeper, action)
		case strings.Contains(action, "zookeeper-shell.sh"):
			runZooKeeperCommands(t, c.kafka, c.zooKeeper, action)
		case strings.HasPrefix(action, "remove "+migrationKey):
			for _, n := range brokers {
				c.reconfigure(t, n, nil, migrationKey, "controller.listener.names", "controller.quorum.voters")
			}
		case strings.Contains(action, "move __cluster_metadata-0 out of the log directories"):
			moveMetadataLogsAside(t, brokers...)
		default:
			t.Fatalf("the test cannot follow the instruction %q", action)
		}
	}
}

// moveMetadataLogsAside moves the metadata log of each broker out of its log directory.
func moveMetadataLogsAside(t *testing.T, brokers ...*node) {
	t.Helper()
	for _, n := range brokers {
		err := os.Rename(filepath.Join(n.logDir, "__cluster_metadata-0"), filepath.Join(n.dir, "rolled-back"))
		if err != nil {
			t.Fatal(err)
		}
	}
}

const zooKeeperShell = "org.apache.zookeeper.ZooKeeperMain"

// runZooKeeperCommands runs the quoted commands of an instruction for zookeeper-shell.sh, except those
// that take a value. It returns their output.
func runZooKeeperCommands(t *testing.T, k *kafkaRelease, address, action string) string {
	t.Helper()
	var output strings.Builder
	for _, quoted := range regexp.MustCompile(`'(\w+) (/\w+)'`).FindAllStringSubmatch(action, -1) {
		got := k.tool(t, zooKeeperShell, "-server", address, quoted[1], quoted[2])
		got.mustSucceed(t, quoted[0])
		output.WriteString(got.stdout)
	}
	return output.String()
}

// raiseControllerEpoch follows the instruction about /controller_epoch, and reports whether the
// znode had to be changed.
func raiseControllerEpoch(t *testing.T, k *kafkaRelease, address, action string) bool {
	t.Helper()
	output := runZooKeeperCommands(t, k, address, action)
	kraftEpoch := findNumber(t, output, `"kraftControllerEpoch":(-?\d+)`)
	zooKeeperEpoch := findNumber(t, output, `(?m)^(\d+)$`)
	t.Logf("kraftControllerEpoch is %d, and /controller_epoch is %d", kraftEpoch, zooKeeperEpoch)
	if kraftEpoch <= zooKeeperEpoch {
		return false
	}

	k.tool(t, zooKeeperShell, "-server", address, "set", "/controller_epoch", strconv.Itoa(kraftEpoch)).
		mustSucceed(t, "set /controller_epoch")
	return true
}

// findNumber returns the number that the first group of pattern matches in text.
func findNumber(t *testing.T, text, pattern string) int {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if match == nil {
		t.Fatalf("no match for %s in:\n%s", pattern, text)
	}
	number, err := strconv.Atoi(match[1])
	if err != nil {
		t.Fatal(err)
	}
	return number
}

func (c *migratingCluster) runMigrate(t *testing.T) commandResult {
	t.Helper()
	args := []string{"migration", c.controller.logDir, c.controller.conf, c.broker.conf}
	if c.added != nil {
		args = append(args, c.added.logDir)
	}
	return runCommand(t, c.controller.dir, kraftctl(t), append(args, "--kafka-version", "3.9", "--output", "json")...)
}

// waitForReport repeats "kraftctl migration" until isDone accepts the report, and returns that report.
func (c *migratingCluster) waitForReport(t *testing.T, isDone func(migrationReport) bool) migrationReport {
	t.Helper()
	var report migrationReport
	eventually(t, "migration reports the next stage", func() error {
		report = migrationReport{}
		got := c.runMigrate(t)
		if json.Unmarshal([]byte(got.stdout), &report) != nil || !isDone(report) {
			time.Sleep(time.Second)
			return errors.New(got.String())
		}
		return nil
	})
	return report
}

// addRecentTopicAndCheck is like addTopicAndCheck, for a topic that is newer than the
// controller's snapshot. The broker must run in KRaft mode.
func (c *migratingCluster) addRecentTopicAndCheck(t *testing.T, topic string) {
	t.Helper()
	waitForBroker(t, c.broker)
	client := connect(t, c.broker.address())
	defer client.Close()
	forceSnapshot(t, client, c.controller)
	c.addTopicAndCheck(t, topic)
	mustBeNewerThanSnapshots(t, client, topic, c.controller)
}

// addTopicAndCheck creates a topic, which needs an active controller. It then checks that the
// cluster has exactly the topics that were created, and their records.
func (c *migratingCluster) addTopicAndCheck(t *testing.T, topic string) {
	t.Helper()
	waitForBroker(t, c.broker)
	client := connect(t, c.broker.address(), kgo.UnknownTopicRetries(-1))
	createTopic(t, client, topic, 1)
	produce(t, client, topic, topic)
	c.topics = append(c.topics, topic)

	listed, err := kadm.NewClient(client).ListTopics(requestContext(t))
	if want := slices.Sorted(slices.Values(c.topics)); err != nil || !slices.Equal(listed.Names(), want) {
		t.Fatalf("LOST: the topics are %v, want %v (error: %v)", listed.Names(), want, err)
	}
	for _, name := range c.topics {
		if got := consume(t, c.broker.address(), name); got != name {
			t.Errorf("LOST: consumed %q from topic %s, want its name", got, name)
		}
	}
	client.Close()
}
