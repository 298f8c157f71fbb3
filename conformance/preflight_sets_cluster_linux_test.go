//go:build conformance && linux

package conformance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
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
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file starts the sets of TestSets and classifies their outcomes.

// A setCluster runs the files of a set. Only the ports, the log directories, the timeouts and
// the lightweightSettings differ from the files that validate checks.
type setCluster struct {
	edit     setEdit
	names    hostTable
	ports    *strings.Replacer // replaces the ports in the files with free ones
	nodes    []*node           // in the order of their machines
	attempts int

	// Controller 1 is the first leader, and has its own JVM so that it can be killed. A leader that
	// shuts down still votes for its successor, which hides a controller that is unreachable.
	leaderHost, sharedHost *jvmHost
}

func newSetCluster(t *testing.T, edit setEdit, files setFiles) *setCluster {
	t.Helper()
	var ports []string
	for _, port := range []string{":9092", ":9093", ":9094", ":9095"} {
		ports = append(ports, port, fmt.Sprint(":", freePort(t)))
	}
	c := &setCluster{edit: edit, names: newSetHostTable(), ports: strings.NewReplacer(ports...)}

	k := fetchKafka(t, newestVersion)
	for id := 1; id <= len(files); id++ {
		c.nodes = append(c.nodes, newSetNode(t, k, id, c.ports.Replace(files[id])))
	}
	c.leaderHost = newHost(t, k, c.names.jvmFlag(t))
	c.sharedHost = newHost(t, k, c.names.jvmFlag(t))
	return c
}

// newSetHostTable returns the names that the sets use. Nothing listens on the machines of the
// other environment, or on machines 7 and 8.
func newSetHostTable() hostTable {
	names := hostTable{}
	for id := 1; id <= 8; id++ {
		names.addMachine(id, setHostName(id), fmt.Sprint("kafka", id))
		names.addMachine(10+id, fmt.Sprintf("kafka%d.stage.example.net", id))
	}
	names.addMachine(4, "kafka.prod.example.net") // a load balancer that always selects broker 4
	return names
}

// newSetNode writes the configuration with which a machine runs. The node has the number of the
// machine as its id, whatever node.id the file has.
func newSetNode(t *testing.T, k *kafkaRelease, id int, text string) *node {
	t.Helper()
	dir := t.TempDir()
	n := &node{
		kafka:  k,
		id:     id,
		dir:    dir,
		conf:   filepath.Join(dir, "server.properties"),
		logDir: filepath.Join(dir, "data"),
		props:  strings.Split(strings.TrimSpace(text), "\n"),
	}
	n.roles = n.property("process.roles")
	n.set("log.dirs", n.logDir)

	// A broker that waits must not exit.
	n.set("initial.broker.registration.timeout.ms", "3600000")

	// Many outcomes depend on the leader. Controller 1 starts the first election, and leads until it
	// is killed, even on a busy machine.
	switch {
	case id == 1:
		n.set("controller.quorum.fetch.timeout.ms", "3600000")
	case n.isController():
		n.set("controller.quorum.fetch.timeout.ms", "8000")
		n.set("controller.quorum.election.timeout.ms", "5000")
	}
	n.writeConf(t)
	return n
}

// observe starts and uses the cluster. It returns the outcome, and the cause of a failure.
func (c *setCluster) observe(t *testing.T) (outcome string, cause error) {
	t.Helper()
	if err := c.format(t); err != nil {
		return outcomeRefuses, err
	}

	// Dedicated brokers start when there is a leader, so that only the edit can keep them from finding it.
	controllers := c.nodes[:len(onControllers)]
	brokers := c.nodes[len(onControllers):]
	c.startControllers(t, controllers)
	err := c.await(t, outcomeWaits, func() error { return checkStarted(t, controllers) })
	if err == nil {
		c.sharedHost.start(t, brokers...)
		err = c.await(t, outcomeWaits, func() error { return checkStarted(t, c.nodes) })
	}
	if errors.Is(err, errNodeExited) {
		return outcomeRefuses, err
	}
	if err != nil {
		return outcomeWaits, err
	}

	if err := c.await(t, outcomeUnusable, func() error { return c.checkUsable(t, c.nodes) }); err != nil {
		return outcomeUnusable, err
	}
	if err := c.checkDefaults(t); err != nil {
		return outcomeDefaults, err
	}

	if c.edit.layout.isDynamic {
		awaitAdvertisedVoters(t, controllers)
	}
	c.killLeader(t)
	if err := c.await(t, outcomeFailover, func() error { return c.checkUsable(t, c.nodes[1:]) }); err != nil {
		return outcomeFailover, err
	}
	return outcomeWorks, nil
}

// format formats every node, and returns an error if Kafka rejects a file. The initial
// controllers of a dynamic quorum always have the addresses of the healthy set.
func (c *setCluster) format(t *testing.T) error {
	t.Helper()
	var voters []string
	for _, id := range onControllers {
		voters = append(voters, fmt.Sprintf("%d@%s:9093:bbbbbbbbbbbbbbbbbbbb%[1]dA", id, setHostName(id)))
	}

	for _, n := range c.nodes {
		var args []string
		if c.edit.layout.isDynamic && n.isController() {
			args = []string{"--initial-controllers", c.ports.Replace(strings.Join(voters, ","))}
		}

		// kraftctl is much faster, but only Kafka can decide that a file is invalid.
		if formatterUnderTest()(t, n, args...).code == exitOK {
			continue
		}
		if got := formatWithKafka(t, n, args...); got.code != exitOK {
			return fmt.Errorf("kafka-storage rejects the file of node %d: %v", n.id, got)
		}
	}
	return nil
}

// startControllers gives controller 1 a head start for the first election.
func (c *setCluster) startControllers(t *testing.T, controllers []*node) {
	t.Helper()
	c.leaderHost.start(t, controllers[0])
	eventually(t, "controller 1 has a Raft role or has exited", func() error {
		log := mustReadFile(t, controllers[0].conf+".log")
		if role, _ := lastTransition(log); role == "" && exitReason(log) == "" {
			return errors.New("the node is starting")
		}
		return nil
	})
	c.sharedHost.start(t, controllers[1:]...)
}

// awaitAdvertisedVoters waits until every controller has the addresses that the voters advertise.
// A voter replaces its address from --initial-controllers only some seconds after it has started.
func awaitAdvertisedVoters(t *testing.T, controllers []*node) {
	t.Helper()
	for _, voter := range controllers {
		host := textBetween(voter.property("advertised.listeners"), "CONTROLLER://", ":")
		entry := regexp.MustCompile(fmt.Sprintf(`Latest set of voters .*\b%d=VoterNode\([^{]*\{[^=]*=%s`,
			voter.id, regexp.QuoteMeta(host)))
		for _, n := range controllers {
			eventually(t, fmt.Sprintf("controller %d has the address of voter %d", n.id, voter.id), func() error {
				if !entry.MatchString(mustReadFile(t, n.conf+".log")) {
					return fmt.Errorf("its log does not match %q", entry)
				}
				return nil
			})
		}
	}
}

func (c *setCluster) killLeader(t *testing.T) {
	t.Helper()
	if role, _ := lastTransition(mustReadFile(t, c.nodes[0].conf+".log")); role != "Leader" {
		t.Fatalf("controller 1 has the role %s, want Leader", role)
	}
	c.leaderHost.proc.kill()
}

// await repeats a check until it passes, a node exits, or the failure is final. The outcome is
// what a final failure would mean.
//
// Time alone never makes a failure final, because the machine may be busy. The check must fail ten
// times as the edit predicts, each time with a new symptom in the logs. That shows that Kafka
// does get to run, tries again, and fails for the expected reason. A timeout fails the test.
func (c *setCluster) await(t *testing.T, outcome string, check func() error) error {
	t.Helper()
	const (
		requiredFailures = 10
		timeout          = 2 * waitTimeout
	)
	failure := regexp.MustCompile(c.edit.failure)
	deadline := time.Now().Add(timeout)
	symptoms := c.countSymptoms(t)
	for failures := 0; ; time.Sleep(time.Second) {
		err := check()
		if err == nil || errors.Is(err, errNodeExited) {
			return err
		}

		earlierSymptoms := symptoms
		symptoms = c.countSymptoms(t)
		hasSymptom := c.edit.symptom == "" || symptoms > earlierSymptoms
		isPredicted := outcome == c.edit.outcome && c.edit.failure != "" && failure.MatchString(err.Error())
		if isPredicted && hasSymptom {
			failures++
			deadline = time.Now().Add(timeout)
		}
		if failures == requiredFailures {
			return err
		}
		if time.Now().After(deadline) {
			t.Errorf("for %v, no check has passed, or has failed with %q and the symptom %q",
				timeout, c.edit.failure, c.edit.symptom)
			return err
		}
	}
}

func (c *setCluster) countSymptoms(t *testing.T) int {
	t.Helper()
	if c.edit.symptom == "" {
		return 0
	}
	logs := mustReadFile(t, c.leaderHost.proc.log) + mustReadFile(t, c.sharedHost.proc.log)
	return len(regexp.MustCompile(c.edit.symptom).FindAllStringIndex(logs, -1))
}

var errNodeExited = errors.New("the node has exited")

// checkStarted returns an error unless one of the nodes leads, the others follow it, and all have
// finished starting.
func checkStarted(t *testing.T, nodes []*node) error {
	t.Helper()
	var starting []int
	leaderEpoch := ""
	followedEpochs := map[*node]string{}
	for _, n := range nodes {
		log := mustReadFile(t, n.conf+".log")
		if reason := exitReason(log); reason != "" {
			return fmt.Errorf("node %d: %w: %s", n.id, errNodeExited, reason)
		}
		if !strings.Contains(log, "Kafka Server started") {
			starting = append(starting, n.id)
		}

		role, epoch := lastTransition(log)
		if role == "Leader" {
			leaderEpoch = epoch
		}
		if role == "Leader" || role == "Follower" {
			followedEpochs[n] = epoch
		}
	}

	var leaderless []int
	for _, n := range nodes {
		if followedEpochs[n] != leaderEpoch {
			leaderless = append(leaderless, n.id)
		}
	}
	switch {
	case leaderEpoch == "":
		return errors.New("no controller leads")
	case len(leaderless) > 0:
		return fmt.Errorf("nodes %v have not found the leader", leaderless)
	case len(starting) > 0:
		return fmt.Errorf("nodes %v have not finished starting", starting)
	}
	return nil
}

// defaultsTopic is the topic that is created without any settings.
const defaultsTopic = "defaults"

// connect returns a client whose seed is the last broker, which never stops.
func (c *setCluster) connect(t *testing.T) *kgo.Client {
	t.Helper()
	return connectByName(t, c.names, c.ports.Replace(setHostName(len(c.nodes))+":9094"))
}

// checkUsable returns an error unless a new client can use the running nodes: it reaches every
// broker, creates topics, writes through every broker with acks=all, and commits an offset.
func (c *setCluster) checkUsable(t *testing.T, running []*node) error {
	t.Helper()
	if err := checkStarted(t, running); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	client := c.connect(t)
	defer client.Close()
	admin := kadm.NewClient(client)

	var brokers []int32
	for _, n := range sliceutil.Filter(running, (*node).isBroker) {
		id, err := strconv.ParseInt(n.property("node.id"), 10, 32)
		if err != nil {
			t.Fatal(err)
		}
		brokers = append(brokers, int32(id))
	}

	advertised, err := admin.ListBrokers(ctx)
	if err != nil {
		return fmt.Errorf("cannot list the brokers: %w", err)
	}
	for _, broker := range advertised {
		if !slices.Contains(brokers, broker.NodeID) {
			continue // killed, but not fenced yet
		}
		if err := c.checkAddress(ctx, t, broker); err != nil {
			return fmt.Errorf("cannot reach broker %d: %w", broker.NodeID, err)
		}
	}

	// A broker can lead a new partition only if it has the metadata of the active controller.
	c.attempts++
	if err := writeThroughEachBroker(ctx, client, fmt.Sprint("attempt-", c.attempts), brokers...); err != nil {
		return fmt.Errorf("cannot write through brokers %v: %w", brokers, err)
	}

	_, err = admin.CreateTopic(ctx, -1, -1, nil, defaultsTopic)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("cannot create a topic with the defaults: %w", err)
	}
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: defaultsTopic}).FirstErr(); err != nil {
		return fmt.Errorf("cannot write to a topic with the defaults: %w", err)
	}

	var offsets kadm.Offsets
	offsets.AddOffset(defaultsTopic, 0, 1, -1)
	if err := admin.CommitAllOffsets(ctx, "group", offsets); err != nil {
		return fmt.Errorf("cannot commit an offset: %w", err)
	}
	return nil
}

// checkAddress returns an error unless the address that a broker advertises leads to that broker.
// Any other broker rejects the request for its configuration. The address is the client's seed,
// because the client would otherwise retry a wrong address until it times out (KIP-1242).
func (c *setCluster) checkAddress(ctx context.Context, t *testing.T, broker kadm.BrokerDetail) error {
	t.Helper()
	client := connectByName(t, c.names, net.JoinHostPort(broker.Host, fmt.Sprint(broker.Port)))
	defer client.Close()

	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(broker.NodeID)},
	}
	response, err := request.RequestWith(ctx, client.SeedBrokers()[0])
	if err != nil {
		return err
	}
	return responseError(response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage)
}

// checkDefaults returns an error unless a new topic would get the defaults in the brokers' files.
func (c *setCluster) checkDefaults(t *testing.T) error {
	t.Helper()
	admin := kadm.NewClient(c.connect(t))
	var topic kadm.CreateTopicResponse
	eventually(t, "the controller describes a new topic", func() error {
		topics, err := admin.ValidateCreateTopics(requestContext(t), -1, -1, nil, "new")
		topic = topics["new"]
		return errors.Join(err, topic.Err)
	})

	minimum := topic.Configs["min.insync.replicas"]
	got := map[string]string{
		"num.partitions":             fmt.Sprint(topic.NumPartitions),
		"default.replication.factor": fmt.Sprint(topic.ReplicationFactor),
		"min.insync.replicas":        minimum.MaybeValue(),
	}
	broker := c.nodes[len(c.nodes)-1]
	for _, key := range slices.Sorted(maps.Keys(got)) {
		if want := broker.property(key); got[key] != want {
			return fmt.Errorf("a new topic gets %s=%s, but the brokers' files have %s", key, got[key], want)
		}
	}
	return nil
}
