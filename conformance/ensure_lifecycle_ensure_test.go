//go:build conformance

package conformance

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file starts the nodes of TestLifecycle through "kraftctl ensure". A block is a start
// that ensure refuses or delays for too long. A block is justified if starting Kafka anyway
// causes harm: acknowledged records are lost, or an assigned replica is marked as stray.

const (
	// ensureWaitCode is the exit code with which ensure asks to be run again later.
	ensureWaitCode = exitProblem

	// ensureWaitLimit is how long ensure may keep a node waiting after the other nodes have
	// started as far as they can. It is several times broker.session.timeout.ms.
	ensureWaitLimit = 20 * time.Second
)

// ensureRun is a node's ensure command and its latest result.
type ensureRun struct {
	node   *lifecycleNode
	args   []string
	result commandResult
}

func (r *ensureRun) String() string {
	return fmt.Sprintf("node %d: kraftctl %s\nexit code %d\n%s%s",
		r.node.id, strings.Join(r.args, " "), r.result.code, r.result.stdout, r.result.stderr)
}

// start starts nodes in random order, each one after its ensure command has succeeded. If
// ensure blocks a node, start checks that the block is justified. In either case, all the
// nodes are running when start returns, but they may not be ready.
func (c *lifecycle) start(t *testing.T, nodes ...*lifecycleNode) {
	t.Helper()
	var pending []*ensureRun
	for _, n := range shuffled(c.random, nodes) {
		pending = append(pending, &ensureRun{node: n, args: c.ensureArgs(n)})
	}

	began := time.Now()
	lastProgress := began
	for {
		notStarted := c.tryStartEach(t, pending)
		startedAny := len(notStarted) < len(pending)
		pending = notStarted
		if len(pending) == 0 {
			return
		}

		// A wait counts as a block only after the rest of the cluster has stopped making
		// progress. A refusal is a block at once.
		othersAreStarting := time.Since(began) < waitTimeout && c.nodesAreStarting(t)
		if startedAny || othersAreStarting {
			lastProgress = time.Now()
		}
		isRefused := slices.ContainsFunc(pending, func(run *ensureRun) bool {
			return run.result.code != ensureWaitCode
		})
		if isRefused || time.Since(lastProgress) > ensureWaitLimit {
			c.judgeBlocks(t, pending)
			return
		}
		time.Sleep(time.Second)
	}
}

// tryStartEach calls tryStart for each run, and returns the runs whose node did not start.
func (c *lifecycle) tryStartEach(t *testing.T, runs []*ensureRun) (notStarted []*ensureRun) {
	t.Helper()
	for _, run := range runs {
		if started := c.tryStart(t, run); !started {
			notStarted = append(notStarted, run)
		}
	}
	return notStarted
}

// ensureArgs returns the arguments of a node's ensure command. --kafka-version names the
// old version even after the upgrade, as in a manifest that pins it. For a node that is
// already formatted, the flag is omitted half of the time.
func (c *lifecycle) ensureArgs(n *lifecycleNode) []string {
	args := []string{
		"ensure", "-c", n.conf, "-t", clusterID,
		"--first-deployment-until", c.firstDeploymentUntil.UTC().Format(time.RFC3339),
	}
	passesVersion := c.random.IntN(2) == 0
	if passesVersion || !n.isFormatted() {
		args = append(args, "--kafka-version", lifecycleOldVersion)
	}
	return args
}

// tryStart runs ensure once, starts Kafka if ensure succeeds, and reports whether it did.
func (c *lifecycle) tryStart(t *testing.T, run *ensureRun) bool {
	t.Helper()
	wasWaiting := run.result.code == ensureWaitCode
	run.result = runCommand(t, run.node.dir, c.binary, run.args...)
	if run.lacksOnlyMetadataLog(t) {
		c.restoreMetadataLog(t, run)
		run.result = runCommand(t, run.node.dir, c.binary, run.args...)
	}
	if run.result.code == ensureWaitCode && !wasWaiting {
		c.totals.Waits++
		c.logf(t, "node %d is waiting: %s", run.node.id, strings.TrimSpace(run.result.stderr))
	}
	if run.result.code != exitOK {
		return false
	}

	c.logf(t, "starting node %d", run.node.id)
	if warnings := strings.TrimSpace(run.result.stderr); warnings != "" {
		c.totals.Warnings++
		t.Log(warnings)
	}
	c.startKafka(t, run.node)
	return true
}

// lacksOnlyMetadataLog reports whether a wiped disk or a power failure has left the node without
// metadata, and ensure refuses only because of the node's replicas.
func (r *ensureRun) lacksOnlyMetadataLog(t *testing.T) bool {
	t.Helper()
	tokens := allowToken.FindAllStringSubmatch(r.result.stderr, -1)
	isOnlyRefusal := len(tokens) == 1 && strings.HasPrefix(tokens[0][1], "replicas-without-metadata.")
	return r.result.code == exitRefused && isOnlyRefusal && !r.node.hasMetadata(t)
}

// restoreMetadataLog follows the fix for a broker without a metadata log. A forced start cannot judge
// this block, because the harm depends on a race in Kafka. TestBrokerWithoutMetadataLog forces that
// race and shows the loss.
func (c *lifecycle) restoreMetadataLog(t *testing.T, run *ensureRun) {
	t.Helper()
	c.logf(t, "following the fix of %s", run)
	got := runCommand(t, run.node.dir, c.binary, slices.Concat(run.args, []string{"--output", "json"})...)
	if got.code == exitOK {
		return // the leader has written a snapshot in the meantime
	}
	var report doctorReport
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil || len(report.Findings) == 0 {
		t.Fatalf("want a report with a finding, got error %v for %v", err, got)
	}

	rejoinOperator(t, c.runningVoters()...).follow(t, report.Findings[0].FixOptions)
	c.totals.RestoredLogs++
}

// nodesAreStarting reports whether a running node is not ready yet, but can become ready.
// Without a majority of the three controllers, no node can.
func (c *lifecycle) nodesAreStarting(t *testing.T) bool {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()

	controllers := 0
	allReady := true
	for _, n := range c.runningNodes() {
		if n.isController() {
			controllers++
		}
		if _, err := n.metadata(ctx); err != nil {
			allReady = false
		}
	}
	const majority = 2
	return controllers >= majority && !allReady
}

// judgeBlocks starts the blocked nodes anyway, and fails the test unless that causes harm.
//
// The cluster is copied first. The experiment then uses the running processes, because
// restarting them on the copy would change the leaders and ISRs on which ensure based its
// decision. After harm, the test discards the damaged files and continues with the copy.
func (c *lifecycle) judgeBlocks(t *testing.T, blocks []*ensureRun) {
	t.Helper()
	var blocked []*lifecycleNode
	var output string
	for _, run := range blocks {
		blocked = append(blocked, run.node)
		output += run.String()
	}
	c.logf(t, "ensure blocked nodes %v; starting Kafka anyway", brokerIDs(blocked))

	// The copy would lack any record that is acknowledged during the experiment.
	for _, topic := range c.topics {
		topic.stopTraffic()
	}
	savedDir := c.copyCluster(t)

	harm := c.startAnyway(t, blocks, savedDir, output)
	if len(harm) == 0 {
		return
	}
	c.totals.JustifiedBlocks++
	c.logf(t, "the block was justified: %s\n%s", strings.Join(harm, "; "), output)
	c.restoreCluster(t, savedDir)
	c.repair(t, blocked)
}

// startAnyway starts the blocked nodes and returns the harm that this caused. If there is
// none, it fails the test and keeps the evidence: savedDir, which holds the copy of the
// cluster, and output, which is what ensure printed.
func (c *lifecycle) startAnyway(t *testing.T, blocks []*ensureRun, savedDir, output string) (harm []string) {
	t.Helper()

	// The failure is deferred so that it is also reported if Kafka does not come up, which
	// ends the test. A node that merely fails to start is no reason to block.
	defer func() {
		if len(harm) == 0 {
			c.totals.UnjustifiedBlocks++
			t.Errorf("%s: ensure blocked a start, but starting Kafka anyway showed no harm\n%s", c.position(), output)
			c.keepEvidence(t, savedDir, output)
		}
	}()

	oldStrays := c.strayReplicas(t)
	for _, run := range blocks {
		c.overrideBlock(t, run)
		c.startKafka(t, run.node)
	}
	c.await(t, "the cluster is healthy after the forced start", c.checkHealth)

	for _, topic := range c.topics {
		harm = append(harm, topic.losses(c.readTopic(t, topic))...)
	}
	return append(harm, c.harmfulStrays(t, oldStrays)...)
}

// allowToken captures the value of each --allow flag that ensure suggests, in the form
// "--allow VALUE" or "--allow=VALUE" and without the punctuation that may follow it.
var allowToken = regexp.MustCompile(`--allow[ =]([\w:.@/-]*\w)`)

// overrideBlock prepares a blocked node's disks for a start. It uses the override that
// ensure printed, and falls back to Kafka's own tool.
func (c *lifecycle) overrideBlock(t *testing.T, run *ensureRun) {
	t.Helper()
	override := &ensureRun{node: run.node, args: slices.Clone(run.args)}
	for _, match := range allowToken.FindAllStringSubmatch(run.result.stderr, -1) {
		override.args = append(override.args, "--allow", match[1])
	}
	if hasOverride := len(override.args) > len(run.args); hasOverride {
		override.result = runCommand(t, run.node.dir, c.binary, override.args...)
		if override.result.code != exitOK {
			t.Errorf("%s: the override that ensure printed did not work\n%s", c.position(), override)
		}
	}

	if !run.node.isFormatted() {
		c.kafka.storageTool(t, "format", "-c", run.node.conf, "-t", clusterID, "--ignore-formatted").
			mustSucceed(t, "kafka-storage format")
	}
}

// harmfulStrays describes the new stray replicas that are still assigned to their broker.
// Kafka also marks the replicas of deleted topics and moved partitions as stray, which is
// harmless.
func (c *lifecycle) harmfulStrays(t *testing.T, old map[string]strayReplica) []string {
	t.Helper()
	var metadata *kmsg.MetadataResponse
	c.await(t, "the metadata is read", func(ctx context.Context) (err error) {
		metadata, err = c.nodes[0].metadata(ctx)
		return err
	})

	var harm []string
	for dir, stray := range c.strayReplicas(t) {
		if _, existed := old[dir]; existed {
			continue
		}
		if !stray.isAssigned(metadata) {
			c.logf(t, "ignoring %s (topic ID %s), which was deleted or moved", filepath.Base(dir), stray.topicID)
			continue
		}
		harm = append(harm, fmt.Sprintf("node %d marked %s as stray", stray.node.id, filepath.Base(dir)))
	}
	return harm
}

// isAssigned reports whether the cluster expects the stray replica's broker to have it.
func (stray strayReplica) isAssigned(metadata *kmsg.MetadataResponse) bool {
	for _, topic := range metadata.Topics {
		topicID := base64.RawURLEncoding.EncodeToString(topic.TopicID[:]) // as in partition.metadata
		hasOtherID := stray.topicID != "" && stray.topicID != topicID
		if *topic.Topic != stray.topic || hasOtherID {
			continue
		}
		for _, partition := range topic.Partitions {
			if partition.Partition == stray.partition {
				return slices.Contains(partition.Replicas, int32(stray.node.id))
			}
		}
	}
	return false
}

// repair does what an operator would do after a justified block. It starts the other nodes,
// elects leaders among the surviving replicas, and then starts the blocked nodes.
func (c *lifecycle) repair(t *testing.T, blocked []*lifecycleNode) {
	t.Helper()
	if c.isRepairing {
		t.Fatalf("%s: the repair did not make it safe to start nodes %v", c.position(), brokerIDs(blocked))
	}
	c.isRepairing = true
	defer func() { c.isRepairing = false }()

	c.start(t, c.nodesExcept(blocked...)...)
	c.waitUntilFenced(t, blocked...)
	c.await(t, "every partition has a leader", c.electUncleanLeaders)
	c.start(t, blocked...)
}

// electUncleanLeaders requests an unclean election for each partition that has no leader.
// It returns nil when no running node reports such a partition.
func (c *lifecycle) electUncleanLeaders(ctx context.Context) error {
	running := c.runningNodes()
	var leaderless kadm.TopicsSet
	for _, n := range running {
		metadata, err := n.metadata(ctx)
		if err != nil {
			return err
		}

		// An election while an in-sync replica is still starting could lose records.
		if len(metadata.Brokers) != len(running) {
			return fmt.Errorf("node %d reports %d brokers, want %d", n.id, len(metadata.Brokers), len(running))
		}
		for _, topic := range metadata.Topics {
			for _, partition := range topic.Partitions {
				if partition.Leader < 0 {
					leaderless.Add(*topic.Topic, partition.Partition)
				}
			}
		}
	}
	if len(leaderless) == 0 {
		return nil
	}

	// Return an error even if the request succeeds, so that the caller checks the leaders again.
	results, err := kadm.NewClient(c.client).ElectLeaders(ctx, kadm.ElectLiveReplica, leaderless)
	return errors.Join(fmt.Errorf("partitions had no leader; election results: %v", results), err)
}

// copyCluster copies every node's directory and returns the parent of the copies. The
// processes are suspended meanwhile, so the copy is what killing all of them would leave.
func (c *lifecycle) copyCluster(t *testing.T) string {
	t.Helper()
	for _, n := range c.runningNodes() {
		process := n.proc.cmd.Process
		if err := process.Signal(syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = process.Signal(syscall.SIGCONT) }()
	}

	savedDir := t.TempDir()
	for _, n := range c.nodes {
		if err := os.CopyFS(n.dirIn(savedDir), os.DirFS(n.dir)); err != nil {
			t.Fatal(err)
		}
	}
	return savedDir
}

// dirIn returns the path of the copy of the node's directory that copyCluster made.
func (n *lifecycleNode) dirIn(savedDir string) string {
	return filepath.Join(savedDir, fmt.Sprintf("node-%d", n.id))
}

// restoreCluster kills all nodes and replaces their log directories with those that
// copyCluster saved.
func (c *lifecycle) restoreCluster(t *testing.T, savedDir string) {
	t.Helper()
	killTogether(c.nodes)
	for _, n := range c.nodes {
		for _, dir := range n.logDirs() {
			source := filepath.Join(n.dirIn(savedDir), filepath.Base(dir))
			if err := errors.Join(os.RemoveAll(dir), os.Rename(source, dir)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// keepEvidence stores the saved cluster and ensure's output outside the test's temporary
// directory.
func (c *lifecycle) keepEvidence(t *testing.T, savedDir, output string) {
	t.Helper()
	parent := os.Getenv(lifecycleKeepVariable)
	if parent == "" {
		t.Logf("to keep the nodes' files, set %s to a directory", lifecycleKeepVariable)
		return
	}

	if err := os.MkdirAll(parent, 0o755); err != nil {
		t.Fatal(err)
	}
	dir, err := os.MkdirTemp(parent, fmt.Sprintf("seed-%d-step-%d-%s-", c.seed, c.stepNumber, c.stepName))
	if err != nil {
		t.Fatal(err)
	}
	err = errors.Join(
		os.CopyFS(dir, os.DirFS(savedDir)),
		os.WriteFile(filepath.Join(dir, "ensure.txt"), []byte(output), 0o644),
	)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the nodes' files are in %s", dir)
}
