//go:build conformance

package conformance

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file contains the cluster of TestLifecycle. A block is a start that ensure prevents.
// It is justified if starting Kafka anyway causes harm; see judgeBlocks.

// lifecycle is the cluster of TestLifecycle, together with the state that the test expects
// it to have.
type lifecycle struct {
	binary string // path of kraftctl
	nodes  []*lifecycleNode
	topics []*lifecycleTopic
	client *kgo.Client

	// kafka applies to every node that starts from now on.
	kafka *kafkaRelease

	// firstDeploymentUntil is the value of ensure's --first-deployment-until flag.
	firstDeploymentUntil time.Time

	// isRepairing is true during the repair that follows a justified block.
	isRepairing bool

	seed       uint64 // seed of the random choices
	stepNumber int    // number of the current step; 0 is the bootstrap
	stepName   string

	// random makes the choices that the seed must reproduce, such as which node to restart.
	random *rand.Rand

	// noise makes the choices whose number depends on Kafka's timing. Drawing those from
	// random would change all of its later results.
	noise *rand.Rand

	began  time.Time
	totals lifecycleTotals
}

// lifecycleTotals counts the events of a run.
type lifecycleTotals struct {
	Starts            int // starts of a Kafka node
	Waits             int // starts that ensure delayed
	Warnings          int // starts that ensure allowed with a warning
	RestoredLogs      int // metadata logs that were copied from the leader, as ensure advised
	JustifiedBlocks   int
	UnjustifiedBlocks int
	UnexpectedExits   int
}

// lifecycleNode is a node with a JVM of its own, so that it can be killed alone.
type lifecycleNode struct {
	*node

	// directClient sends requests to this node only.
	directClient *kgo.Broker

	// metadataSizeAtStart is the size of each metadata log segment when the node last started.
	metadataSizeAtStart map[string]int64
}

// lifecycleSettings shorten Kafka's timeouts and intervals, so that a few seconds of traffic
// produce the checkpoints, segments and snapshots of a long-running cluster.
var lifecycleSettings = map[string]string{
	"auto.create.topics.enable":                       "false",
	"background.threads":                              "2",
	"broker.heartbeat.interval.ms":                    "400",
	"broker.session.timeout.ms":                       "3000",
	"log.flush.offset.checkpoint.interval.ms":         "1000",
	"log.index.size.max.bytes":                        "65536",
	"log.initial.task.delay.ms":                       "500",
	"log.roll.ms":                                     "60000",
	"metadata.log.max.record.bytes.between.snapshots": "30000",
	"replica.fetch.backoff.ms":                        "200",
	"replica.high.watermark.checkpoint.interval.ms":   "500",
	"replica.lag.time.max.ms":                         "10000",

	// If a broker on a new disk is unfenced before it has reported its new directory ID, it is
	// not elected leader right away (observed on 3.9.2). The harm then occurs only at the next
	// preferred leader election, which by default is up to five minutes later.
	"leader.imbalance.check.interval.seconds": "2",
}

// newLifecycle configures three combined nodes and one broker-only node without starting them.
func newLifecycle(t *testing.T, seed uint64) *lifecycle {
	t.Helper()
	c := &lifecycle{binary: os.Getenv(lifecycleBinaryVariable), seed: seed}
	if c.binary == "" {
		c.binary = kraftctl(t)
	}
	c.useKafka(t, lifecycleOldVersion)
	c.began = time.Now()

	var addresses []string
	for id := 1; id <= 3; id++ {
		n := c.addNode(t, id, combinedRoles)
		addresses = append(addresses, n.address())
	}
	c.addBrokerNode(t)
	c.client = connect(t, addresses[0], append(quickRetries(), kgo.SeedBrokers(addresses...))...)
	return c
}

// quickRetries returns client options that tolerate broker restarts and notice a new leader quickly.
func quickRetries() []kgo.Opt {
	return []kgo.Opt{
		kgo.MetadataMinAge(250 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 250 * time.Millisecond }),
		// A stopping broker can close a new connection before its first response. By default, kgo
		// then assumes that credentials are missing, and fails the buffered records.
		kgo.AlwaysRetryEOF(),
	}
}

// useKafka selects the Kafka version for all later starts.
func (c *lifecycle) useKafka(t *testing.T, version string) {
	t.Helper()
	c.kafka = fetchKafka(t, version)
}

// addNode adds a node that is neither formatted nor running.
func (c *lifecycle) addNode(t *testing.T, id int, roles string) *lifecycleNode {
	t.Helper()
	n := &lifecycleNode{node: newNode(t, c.kafka, id, roles)}
	n.directClient = connect(t, n.address()).SeedBrokers()[0]
	for _, key := range sliceutil.SortedKeys(lifecycleSettings) {
		n.set(key, lifecycleSettings[key])
	}
	c.nodes = append(c.nodes, n)

	// Rewrite every configuration, because the new node may be a voter.
	var all []*node
	for _, member := range c.nodes {
		all = append(all, member.node)
	}
	staticQuorum(t, all...)

	t.Cleanup(n.kill)
	return n
}

// addBrokerNode adds a broker-only node with the next unused ID.
func (c *lifecycle) addBrokerNode(t *testing.T) *lifecycleNode {
	t.Helper()
	const firstBrokerID = 11
	return c.addNode(t, firstBrokerID+len(c.brokerOnlyNodes()), "broker")
}

func (c *lifecycle) brokerOnlyNodes() []*lifecycleNode {
	return sliceutil.Reject(c.nodes, (*lifecycleNode).isController)
}

func (c *lifecycle) runningNodes() []*lifecycleNode {
	return sliceutil.Filter(c.nodes, (*lifecycleNode).isRunning)
}

func (c *lifecycle) runningVoters() []*node {
	voters := sliceutil.Filter(c.runningNodes(), (*lifecycleNode).isController)
	return sliceutil.Map(voters, func(n *lifecycleNode) *node { return n.node })
}

func (c *lifecycle) nodesExcept(excluded ...*lifecycleNode) []*lifecycleNode {
	return sliceutil.Reject(c.nodes, func(n *lifecycleNode) bool { return slices.Contains(excluded, n) })
}

// brokerIDs returns the IDs of nodes in the same order.
func brokerIDs(nodes []*lifecycleNode) []int32 {
	var list []int32
	for _, n := range nodes {
		list = append(list, int32(n.id))
	}
	return list
}

// bootstrap starts the cluster for the first time and creates two topics.
func (c *lifecycle) bootstrap(t *testing.T) {
	c.firstDeploymentUntil = time.Now().Add(time.Hour)
	c.start(t, c.nodes...)
	c.waitUntilHealthy(t)

	// Every later start happens after the first deployment has ended.
	c.firstDeploymentUntil = time.Now().Add(-time.Minute)

	c.createRandomTopic(t, c.unusedTopicName())
	c.createRandomTopic(t, c.unusedTopicName())
}

// beginStep records the current step and reseeds the random choices.
func (c *lifecycle) beginStep(t *testing.T, number int, name string) {
	t.Helper()
	c.stepNumber = number
	c.stepName = name

	// Each step has its own two random streams. Stream 0 belongs to planLifecycle.
	c.random = rand.New(rand.NewPCG(c.seed, uint64(2*number+1)))
	c.noise = rand.New(rand.NewPCG(c.seed, uint64(2*number+2)))
	c.logf(t, "begin")
}

// finishStep waits until the cluster is healthy and accepts writes, and then checks that
// it still has the acknowledged records.
func (c *lifecycle) finishStep(t *testing.T) {
	t.Helper()
	c.waitUntilHealthy(t)
	c.waitForTraffic(t)

	for _, topic := range c.topics {
		for _, loss := range topic.settleLosses(c.readTopic(t, topic)) {
			t.Errorf("%s: ensure allowed every start, but %s", c.position(), loss)
		}
	}
}

// position identifies the current step in a failure message.
func (c *lifecycle) position() string {
	return fmt.Sprintf("seed %d, step %d (%s)", c.seed, c.stepNumber, c.stepName)
}

func (c *lifecycle) logf(t *testing.T, format string, args ...any) {
	t.Helper()
	elapsed := time.Since(c.began).Round(time.Second)
	t.Logf("[%v] step %d (%s): %s", elapsed, c.stepNumber, c.stepName, fmt.Sprintf(format, args...))
}

// await retries condition until it returns nil. If that takes too long, await prints the
// nodes' logs and ends the test.
func (c *lifecycle) await(t *testing.T, description string, condition func(context.Context) error) {
	t.Helper()

	// eventually ends the test on a timeout, so only a deferred function can print the logs.
	succeeded := false
	defer func() {
		if succeeded {
			return
		}
		for _, n := range c.nodes {
			if n.proc != nil {
				n.printLog(t, n.proc)
			}
		}
	}()

	eventually(t, fmt.Sprintf("%s in %s", description, c.position()), func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		return condition(ctx)
	})
	succeeded = true
}

// waitUntilHealthy waits until checkHealth succeeds. Like a process supervisor, it restarts
// a node that exits in the meantime.
func (c *lifecycle) waitUntilHealthy(t *testing.T) {
	t.Helper()
	c.await(t, "the cluster is healthy", func(ctx context.Context) error {
		for _, n := range c.nodesExcept(c.runningNodes()...) {
			c.totals.UnexpectedExits++
			c.logf(t, "node %d exited unexpectedly:\n%s", n.id, lastLines(n.proc.log, 30))
			c.start(t, n)
		}
		return c.checkHealth(ctx)
	})
}

// checkHealth returns an error unless every node reports all brokers and exactly the
// expected topics, with every replica in sync. Each node is queried because one that lags
// still reports the healthy state from before the step.
func (c *lifecycle) checkHealth(ctx context.Context) error {
	for _, n := range c.nodes {
		metadata, err := n.metadata(ctx)
		if err != nil {
			return err
		}
		if len(metadata.Brokers) != len(c.nodes) || len(metadata.Topics) != len(c.topics) {
			return fmt.Errorf("node %d reports %d brokers and %d topics, want %d and %d",
				n.id, len(metadata.Brokers), len(metadata.Topics), len(c.nodes), len(c.topics))
		}
		for _, topic := range c.topics {
			if err := topic.checkInSync(metadata); err != nil {
				return fmt.Errorf("node %d: %w", n.id, err)
			}
		}
	}
	return nil
}

// metadata returns the node's view of the brokers and all topics.
func (n *lifecycleNode) metadata(ctx context.Context) (*kmsg.MetadataResponse, error) {
	response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, n.directClient)
	if err != nil {
		return nil, fmt.Errorf("node %d: %w", n.id, err)
	}
	return response, nil
}

// waitUntilFenced waits until the running nodes have stopped listing the given brokers.
func (c *lifecycle) waitUntilFenced(t *testing.T, fenced ...*lifecycleNode) {
	t.Helper()
	fencedIDs := brokerIDs(fenced)
	c.await(t, fmt.Sprintf("brokers %v are fenced", fencedIDs), func(ctx context.Context) error {
		for _, n := range c.runningNodes() {
			metadata, err := n.metadata(ctx)
			if err != nil {
				return err
			}
			for _, broker := range metadata.Brokers {
				if slices.Contains(fencedIDs, broker.NodeID) {
					return fmt.Errorf("node %d still lists broker %d", n.id, broker.NodeID)
				}
			}
		}
		return nil
	})
}

// metadataVersions returns the finalized metadata.version and the highest one that the
// node supports.
func (n *lifecycleNode) metadataVersions(ctx context.Context) (finalized, supported int16, err error) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName = "conformance"
	request.ClientSoftwareVersion = "1"
	response, err := request.RequestWith(ctx, n.directClient)
	if err != nil {
		return 0, 0, err
	}
	for _, feature := range response.FinalizedFeatures {
		if feature.Name == "metadata.version" {
			finalized = feature.MaxVersionLevel
		}
	}
	for _, feature := range response.SupportedFeatures {
		if feature.Name == "metadata.version" {
			supported = feature.MaxVersion
		}
	}
	return finalized, supported, kerr.ErrorForCode(response.ErrorCode)
}

// startKafka starts the node's JVM without running ensure.
func (c *lifecycle) startKafka(t *testing.T, n *lifecycleNode) {
	t.Helper()
	n.kafka = c.kafka
	n.metadataSizeAtStart = fileSizes(t, segmentFiles(t, n.metadataLogDir()))
	n.launch(t)
	c.totals.Starts++
}

func (n *lifecycleNode) isRunning() bool {
	return n.proc != nil && !n.proc.hasExited()
}

// kill sends SIGKILL and waits until the process has exited.
func (n *lifecycleNode) kill() {
	killTogether([]*lifecycleNode{n})
}

// killTogether sends SIGKILL to all nodes before it waits, so that no node can react to
// the failure of another.
func killTogether(nodes []*lifecycleNode) {
	running := sliceutil.Filter(nodes, (*lifecycleNode).isRunning)
	for _, n := range running {
		_ = n.proc.cmd.Process.Kill() // fails only if the process has just exited
	}
	for _, n := range running {
		<-n.proc.exited
	}
}

// stopCluster sends SIGTERM to all nodes at once. A broker cannot complete its controlled
// shutdown after the quorum is gone, so it is killed after a grace period, as on Kubernetes.
func (c *lifecycle) stopCluster() {
	var stopping sync.WaitGroup
	for _, n := range c.nodes {
		stopping.Go(func() { n.proc.stop(6 * time.Second) })
	}
	stopping.Wait()
}

// stopDuring shuts a node down gracefully and runs action while the shutdown is in progress.
func (c *lifecycle) stopDuring(n *lifecycleNode, action func()) {
	var stopping sync.WaitGroup
	defer stopping.Wait()
	stopping.Go(func() { n.proc.stop(time.Minute) })

	// A broker stops applying metadata right after it closes its listeners, but continues to
	// replicate the metadata log (BrokerServer.shutdown). A change in that interval is in the
	// node's log but not reflected in its partition directories. Three out of four actions
	// are therefore delayed until the listeners have closed.
	if waitsForListeners := c.random.IntN(4) > 0; waitsForListeners {
		for n.isRunning() && n.acceptsConnections() {
			time.Sleep(20 * time.Millisecond)
		}
	}
	action()
}

func (n *lifecycleNode) acceptsConnections() bool {
	connection, err := net.DialTimeout("tcp", n.address(), time.Second)
	if err != nil {
		return false
	}
	_ = connection.Close()
	return true
}

func (n *lifecycleNode) logDirs() []string {
	return strings.Split(n.property("log.dirs"), ",")
}

func (n *lifecycleNode) metadataLogDir() string {
	return filepath.Join(n.logDir, "__cluster_metadata-0")
}

// isFormatted reports whether every log directory has a meta.properties file.
func (n *lifecycleNode) isFormatted() bool {
	return !slices.ContainsFunc(n.logDirs(), func(dir string) bool {
		return !exists(filepath.Join(dir, "meta.properties"))
	})
}

// addDisk appends an empty directory to log.dirs.
func (n *lifecycleNode) addDisk(t *testing.T) {
	t.Helper()
	dirs := n.logDirs()
	dir := n.logDir + strconv.Itoa(len(dirs)+1)
	wipeDisk(t, dir)
	n.set("log.dirs", strings.Join(append(dirs, dir), ","))
	n.writeConf(t)
}
