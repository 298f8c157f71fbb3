//go:build conformance

package conformance

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// crashingBrokerID is the broker that has a JVM of its own, so that it can be killed alone.
const crashingBrokerID = 13

// A restartCase is a rolling restart or upgrade of a cluster.
type restartCase struct {
	name      string
	program   string // program that restarts a node
	from, to  string // Kafka versions before and after the restart
	dedicated bool   // three controllers and three brokers instead of three combined nodes
	crash     bool   // broker 13 is killed some time after the first step, and starts again later
}

// TestRestartNext restarts all nodes with the loop in docs/how-to/upgrade.md while a
// producer writes with acks=all. Every write must be accepted and readable afterwards.
func TestRestartNext(t *testing.T) {
	t.Parallel()
	tests := []restartCase{
		{name: "combined", program: "ssh", from: "4.3.1", to: "4.3.1"},
		{name: "containers that are killed", program: "docker", from: "4.3.1", to: "4.3.1", dedicated: true},
		{name: "a broker crashes", program: "kubectl", from: "4.3.1", to: "4.3.1", dedicated: true, crash: true},
		{name: "upgrade", program: "ansible", from: "3.9.2", to: "4.3.1", dedicated: true},
	}
	for _, c := range tests {
		t.Run(c.name, func(t *testing.T) {
			if c.name != "combined" {
				requireFullSuite(t)
			}
			beginParallel(t)
			c.run(t)
		})
	}
}

// formatNodes returns the formatted nodes of the case.
func (c restartCase) formatNodes(t *testing.T, k *kafkaRelease) []*node {
	t.Helper()
	var nodes []*node
	for id := 1; id <= 3; id++ {
		if c.dedicated {
			nodes = append(nodes, newNode(t, k, id, "controller"), newNode(t, k, id+10, "broker"))
		} else {
			nodes = append(nodes, newNode(t, k, id, combinedRoles))
		}
	}

	allowAging(nodes...)
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	return nodes
}

// run starts the cluster and the producer, and follows the guide.
func (c restartCase) run(t *testing.T) {
	oldKafka := fetchKafka(t, c.from)
	nodes := c.formatNodes(t, oldKafka)
	hosts := startForRestart(t, oldKafka, nodes)

	brokers, stopProducer := startOrderTraffic(t, nodes)

	// A restarted node runs in the JVM of node 1, or in a new JVM after an upgrade.
	isUpgrade := c.to != c.from
	restartHost := hosts[1]
	if isUpgrade {
		restartHost = newHost(t, fetchKafka(t, c.to))
		restartHost.send(t, "list") // wait until the JVM listens
	}

	guide := newGuideSession(t, nodes, restartHost.kafka)
	guide.writeRestartPrograms(t, nodes, hosts, restartHost)
	if c.crash {
		broker13 := nodes[len(nodes)-1]
		go guide.crashDuringLoop(t, broker13, hosts[broker13.id], restartHost)
	}

	if isUpgrade {
		for _, n := range nodes {
			guide.run(t, strings.ReplaceAll(guide.blocks[checkBlock], "/etc/kafka/server.properties", n.conf))
		}
		guide.run(t, guide.blocks[backupBlock])
	}

	// The loop records its start time in whole seconds, and the metadata log must reach
	// back to that time.
	time.Sleep(3 * time.Second)
	follows(t, procedures.RestartNode)
	guide.run(t, guide.restartLoop(t, c.program))
	order := guide.restartedNodes()
	if !c.crash && len(order) != len(nodes) {
		t.Errorf("restarted %v, want each of the %d nodes once", order, len(nodes))
	}

	if isUpgrade {
		guide.run(t, guide.blocks[finalizeBlock])
		if level := finalizedFeatures(t, brokers[0])["metadata.version"]; level != metadataLevel43 {
			t.Errorf("metadata.version is %d, want %d", level, metadataLevel43)
		}
	}

	mustHaveVoters(t, brokers[0], 1, 2, 3)
	sent := stopProducer()
	t.Logf("%v restarted in this order; %d records were written meanwhile", order, sent)
	if got := countDistinctRecords(t, brokers, "orders", sent); got != sent {
		t.Errorf("read %d distinct records, want the %d that were written", got, sent)
	}
}

// startForRestart starts the nodes and returns their JVMs by node ID. All nodes but the
// crashing broker share one JVM.
func startForRestart(t *testing.T, k *kafkaRelease, nodes []*node) map[int]*jvmHost {
	t.Helper()
	sharedHost := newHost(t, k)
	separateHost := newHost(t, k)
	hosts := map[int]*jvmHost{}
	for _, n := range nodes {
		hosts[n.id] = sharedHost
		if n.id == crashingBrokerID {
			hosts[n.id] = separateHost
		}
		hosts[n.id].start(t, n)
	}
	return hosts
}

// startOrderTraffic waits for the brokers, creates the topic "orders" on all of them and
// starts a producer. It returns the brokers' addresses and the result of startProducer.
func startOrderTraffic(t *testing.T, nodes []*node) (brokers []string, stopProducer func() int) {
	t.Helper()
	for _, n := range sliceutil.Filter(nodes, (*node).isBroker) {
		waitForBroker(t, n)
		brokers = append(brokers, n.address())
	}
	client := connect(t, brokers[0], kgo.SeedBrokers(brokers...))
	forceSnapshot(t, client, nodes...)
	createAssignedTopic(t, client, "orders", map[string]string{"min.insync.replicas": "2"}, brokerNodeIDs(nodes))
	mustBeNewerThanSnapshots(t, client, "orders", nodes...)
	waitForReplicas(t, client)
	return brokers, startProducer(t, client, "orders")
}

// Indexes of the shell blocks in docs/how-to/upgrade.md.
const (
	checkBlock = iota
	backupBlock
	restartLoopBlock
	finalizeBlock
	guideBlockCount
)

// guideSession runs the shell blocks of docs/how-to/upgrade.md against a test cluster.
type guideSession struct {
	dir       string            // working directory, which is also on the PATH
	text      string            // Markdown source of the guide
	blocks    []string          // shell blocks in text
	addresses *strings.Replacer // maps the guide's addresses to those of the cluster
}

// newGuideSession reads the guide and prepares a directory with Kafka's tools.
func newGuideSession(t *testing.T, nodes []*node, k *kafkaRelease) *guideSession {
	t.Helper()
	text, err := os.ReadFile("../docs/how-to/upgrade.md")
	if err != nil {
		t.Fatal(err)
	}

	s := &guideSession{dir: t.TempDir(), text: string(text)}
	for _, block := range strings.Split(s.text, "\n```sh\n")[1:] {
		block, _, _ = strings.Cut(block, "```")
		s.blocks = append(s.blocks, block)
	}
	if len(s.blocks) != guideBlockCount {
		t.Fatalf("the guide has %d shell blocks, want %d", len(s.blocks), guideBlockCount)
	}

	var addresses []string
	for _, n := range nodes {
		if n.isController() {
			addresses = append(addresses, fmt.Sprintf("controller%d:9093", n.id), n.controllerAddress())
		}
	}
	broker := nodes[1] // has the broker role in both layouts of formatNodes
	addresses = append(addresses, "broker1:9092", broker.address())
	s.addresses = strings.NewReplacer(addresses...)

	writeTools(t, k, s.dir)
	return s
}

// run runs a shell block with the test cluster's addresses in place of the guide's.
func (s *guideSession) run(t *testing.T, block string) {
	t.Helper()
	script := fmt.Sprintf("PATH=%s:%s:$PATH\n%s", s.dir, filepath.Dir(kraftctl(t)), s.addresses.Replace(block))
	got := runCommand(t, s.dir, "bash", "-ec", script)
	t.Logf("%s\n%s%s", block, got.stdout, got.stderr)
	if got.code != 0 {
		t.Errorf("this block of the guide exited with %d, want 0:\n%s", got.code, block)
	}
}

// restartLoop returns the guide's restart loop, with the command that the guide gives for
// program.
func (s *guideSession) restartLoop(t *testing.T, program string) string {
	t.Helper()
	loop := s.blocks[restartLoopBlock]

	// This matches the part of the loop that restarts a node: "ssh ... || exit".
	sshCommand := regexp.MustCompile(`ssh .* \|\| exit`)
	if !sshCommand.MatchString(loop) {
		t.Fatalf("the guide's loop does not restart nodes with ssh:\n%s", loop)
	}
	if program == "ssh" {
		return loop
	}

	// The alternatives are in a table, in cells such as "| `kubectl delete pod ...`".
	cellPattern := regexp.MustCompile("\\| `([^`]*\\b" + program + " [^`]*)`")
	match := cellPattern.FindStringSubmatch(s.text)
	if match == nil {
		t.Fatalf("the guide has no restart command with %s", program)
	}
	command := match[1]
	return sshCommand.ReplaceAllLiteralString(loop, command+" || exit")
}

// restartProgramHeader begins the script that stands in for ssh, ansible, kubectl and docker.
// The script fails unless it was called with one of the guide's restart commands. It
// appends the node's ID to the file "steps", and ends in an open case statement that needs
// one branch per node. "ask PORT COMMAND" sends a command to a jvmHost.
const restartProgramHeader = `#!/usr/bin/env bash
ask() { exec 3<>"/dev/tcp/127.0.0.1/$1" && echo "$2" >&3 && cat <&3 >&2; exec 3>&-; }
node=$(grep -o 'kafka-[0-9]*' <<<"$*")
case "${0##*/} ${*/$node/NODE}" in
"ssh NODE sudo systemctl restart kafka") ;;
"ansible NODE -b -m systemd -a name=kafka state=restarted") ;;
"kubectl delete pod NODE") ;;
"docker compose up -d --no-deps --force-recreate NODE") killed=$node ;;
*) exit 1 ;;
esac
echo "${node#kafka-}" >>"${0%/*}/steps"
case $node in
`

// writeRestartPrograms writes stand-ins for ssh, ansible, kubectl and docker that stop a
// node in its JVM in hosts and start it in restartHost. The docker stand-in kills the
// crashing broker instead of stopping it.
func (s *guideSession) writeRestartPrograms(t *testing.T, nodes []*node, hosts map[int]*jvmHost,
	restartHost *jvmHost,
) {
	t.Helper()
	script := restartProgramHeader
	for _, n := range nodes {
		from := hosts[n.id]
		stop := fmt.Sprintf("ask %d 'stop %d'", from.port, n.id)
		if n.id == crashingBrokerID {
			stop = fmt.Sprintf("if [ -n \"$killed\" ]; then kill -9 %d; else %s; fi", from.proc.cmd.Process.Pid, stop)
		}
		script += fmt.Sprintf("kafka-%d) %s; ask %d 'start %s' ;;\n", n.id, stop, restartHost.port, n.conf)
	}
	for _, program := range []string{"ssh", "ansible", "kubectl", "docker"} {
		mustWriteFile(t, filepath.Join(s.dir, program), script+"esac\n", 0o755)
	}
}

// restartedNodes returns the IDs of the nodes that were restarted so far, in order.
func (s *guideSession) restartedNodes() []string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "steps")) // does not exist before the first restart
	return strings.Fields(string(text))
}

// crashDuringLoop kills a node's JVM at a random time after the first restart, and later
// starts the node in restartHost.
func (s *guideSession) crashDuringLoop(t *testing.T, n *node, host, restartHost *jvmHost) {
	for len(s.restartedNodes()) == 0 && t.Context().Err() == nil {
		time.Sleep(time.Second)
	}
	time.Sleep(rand.N(20 * time.Second))
	host.proc.kill()
	time.Sleep(15 * time.Second)
	restartHost.start(t, n)
}

// brokerNodeIDs returns the IDs of the brokers among nodes.
func brokerNodeIDs(nodes []*node) (all []int32) {
	for _, n := range nodes {
		if n.isBroker() {
			all = append(all, int32(n.id))
		}
	}
	return all
}

// startProducer produces records in the background until stop is called, which returns
// their number. A rejected write fails the test.
func startProducer(t *testing.T, client *kgo.Client, topic string) (stop func() int) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	sent := 0
	var done sync.WaitGroup
	done.Go(func() {
		for ctx.Err() == nil {
			record := &kgo.Record{Topic: topic, Value: fmt.Append(nil, sent)}
			if err := client.ProduceSync(context.Background(), record).FirstErr(); err != nil {
				t.Errorf("cannot produce record %d: %v", sent, err)
				return
			}
			sent++
			time.Sleep(20 * time.Millisecond)
		}
	})
	return func() int {
		cancel()
		done.Wait()
		return sent
	}
}

// countDistinctRecords returns the number of distinct records in a topic. It stops reading
// at enough records or after a timeout.
func countDistinctRecords(t *testing.T, seeds []string, topic string, enough int) int {
	t.Helper()
	client := connect(t, seeds[0], kgo.SeedBrokers(seeds...), kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	seen := map[string]bool{}
	for ctx := requestContext(t); len(seen) < enough && ctx.Err() == nil; {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { seen[string(r.Value)] = true })
	}
	return len(seen)
}

// TestRestartNextStops checks the reasons for which "restart-order --next" prints no node: a
// min.insync.replicas that only the brokers' files set, and a dedicated controller whose
// restart leaves no record. It then finishes the rolling restart with the printed flags.
func TestRestartNextStops(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "3.7.2")
	controller := newNode(t, k, 1, "controller")
	brokers := newNodes(t, k, "broker", 11, 12)
	for _, n := range brokers {
		n.set("min.insync.replicas", "2")
	}
	nodes := append([]*node{controller}, brokers...)
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t, "--release-version", "3.6")
	}
	h := newHost(t, k)
	h.start(t, nodes...)
	for _, n := range brokers {
		waitForBroker(t, n)
	}
	createAssignedTopic(t, connect(t, brokers[0].address()), "orders", nil, brokerNodeIDs(nodes))

	started := time.Now().UTC().Format(time.RFC3339Nano)
	next := func(flags ...string) commandResult {
		args := []string{"restart-order", "--next", controllersURL(controller), "--from", started, "--wait", "2m"}
		got := runCommand(t, "", kraftctl(t), append(args, flags...)...)
		t.Log(got)
		return got
	}
	mustStop := func(got commandResult, reason string) {
		if got.code != exitProblem || got.stdout != "" || !strings.Contains(got.stderr, reason) {
			t.Fatalf("restart-order --next must stop with %q, got %v", reason, got)
		}
	}
	mustStop(next(), "pass --skip 1 ")
	mustStop(next("--skip", "1"), "min.insync.replicas is 2")

	for _, n := range brokers {
		if got := next("--skip", "1", "--allow-impact"); got.stdout != fmt.Sprintln(n.id) {
			t.Fatalf("want node %d, got %v", n.id, got)
		}
		h.send(t, fmt.Sprintf("stop %d", n.id))
		h.start(t, n)
	}
	if got := next("--skip", "1"); got.code != exitOK || got.stdout != "" {
		t.Errorf("the rolling restart must be complete, got %v", got)
	}
}
