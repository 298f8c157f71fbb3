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
)

// A restartCase is a rolling restart or upgrade of a cluster.
type restartCase struct {
	name      string
	program   string // program that restarts a node
	from, to  string // Kafka versions before and after the restart
	dedicated bool   // three controllers and three brokers instead of three combined nodes
	crash     bool   // broker 13 is killed some time after the first step, and starts again later
}

// TestRestartNext restarts all nodes with the loop in docs/guides/upgrade.md while a
// producer writes with acks=all. Every write must be accepted and readable afterwards.
func TestRestartNext(t *testing.T) {
	tests := []restartCase{
		{name: "combined", program: "ssh", from: "4.3.1", to: "4.3.1"},
		{name: "containers that are killed", program: "docker", from: "4.3.1", to: "4.3.1", dedicated: true},
		{name: "apart with a crash", program: "kubectl", from: "4.3.1", to: "4.3.1", dedicated: true, crash: true},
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

	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	return nodes
}

// run starts the cluster and the producer, and follows the guide.
func (c restartCase) run(t *testing.T) {
	before := fetchKafka(t, c.from)
	nodes := c.formatNodes(t, before)

	// Broker 13 has a JVM of its own, so that it can be killed alone.
	oldHost := newHost(t, before)
	broker13Host := newHost(t, before)
	hosts := map[int]*jvmHost{}
	for _, n := range nodes {
		hosts[n.id] = oldHost
		if n.id == 13 {
			hosts[n.id] = broker13Host
		}
		hosts[n.id].start(t, n)
	}

	var seeds []string
	for _, n := range nodes {
		if n.isBroker() {
			waitForBroker(t, n)
			seeds = append(seeds, n.address())
		}
	}

	client := connect(t, seeds[0], kgo.SeedBrokers(seeds...))
	createAssignedTopic(t, client, "orders", map[string]string{"min.insync.replicas": "2"},
		brokerNodeIDs(nodes))
	waitForReplicas(t, client)
	stopProducer := startProducer(t, client, "orders")

	after := oldHost
	if c.to != c.from {
		after = newHost(t, fetchKafka(t, c.to))
		after.send(t, "list") // wait until the JVM listens
	}

	guide := newGuideSession(t, nodes, after.kafka)
	guide.writeRestartPrograms(t, nodes, hosts, after)

	if c.crash {
		go func() {
			for guide.restartedNodes() == nil && t.Context().Err() == nil {
				time.Sleep(time.Second)
			}
			time.Sleep(rand.N(20 * time.Second))
			broker13Host.proc.stop(0)
			time.Sleep(15 * time.Second)
			after.start(t, nodes[len(nodes)-1])
		}()
	}

	if c.to != c.from {
		for _, n := range nodes {
			guide.run(t, strings.ReplaceAll(guide.blocks[0], "/etc/kafka/server.properties", n.conf))
		}
		guide.run(t, guide.blocks[1])
	}

	// The loop records its start time in whole seconds, and the metadata log must reach
	// back to that time.
	time.Sleep(3 * time.Second)
	guide.run(t, guide.restartLoop(t, c.program))
	order := guide.restartedNodes()
	if len(order) != len(nodes) && !c.crash {
		t.Errorf("restarted %v, want each of the %d nodes once", order, len(nodes))
	}

	if c.to != c.from {
		guide.run(t, guide.blocks[3])
		if level := finalizedFeatures(t, seeds[0])["metadata.version"]; level != 30 {
			t.Errorf("metadata.version is %d, want 30", level)
		}
	}

	sent := stopProducer()
	t.Logf("%v restarted in this order; %d records were written meanwhile", order, sent)
	if got := countDistinctRecords(t, seeds, "orders", sent); got != sent {
		t.Errorf("%d of %d records are left", got, sent)
	}
}

// guideSession runs the shell blocks of docs/guides/upgrade.md against a test cluster.
type guideSession struct {
	dir       string            // working directory, which is also on the PATH
	text      string            // Markdown source of the guide
	blocks    []string          // shell blocks of the guide; the third is the restart loop
	addresses *strings.Replacer // maps the guide's addresses to those of the cluster
}

// newGuideSession reads the guide and prepares a directory with Kafka's tools.
func newGuideSession(t *testing.T, nodes []*node, k *kafkaRelease) *guideSession {
	t.Helper()
	text, err := os.ReadFile("../docs/guides/upgrade.md")
	if err != nil {
		t.Fatal(err)
	}
	s := &guideSession{dir: t.TempDir(), text: string(text)}
	for _, block := range strings.Split(s.text, "\n```sh\n")[1:] {
		block, _, _ = strings.Cut(block, "```")
		s.blocks = append(s.blocks, block)
	}
	if len(s.blocks) != 4 {
		t.Fatalf("the guide has %d shell blocks, want 4", len(s.blocks))
	}

	var addresses []string
	for _, n := range nodes {
		if n.isController() {
			addresses = append(addresses, fmt.Sprintf("controller%d:9093",
				n.id), fmt.Sprintf("127.0.0.1:%d", n.controllerPort))
		}
	}
	s.addresses = strings.NewReplacer(append(addresses, "broker1:9092", nodes[1].address())...)
	writeTools(t, k, s.dir)
	return s
}

// run runs a shell block with the test cluster's addresses in place of the guide's.
func (s *guideSession) run(t *testing.T, block string) {
	t.Helper()
	r := runCommand(t, s.dir, "bash",
		"-ec", fmt.Sprintf("PATH=%s:%s:$PATH\n%s", s.dir, filepath.Dir(kraftctl(t)), s.addresses.Replace(block)))
	t.Logf("%s\n%s%s", block, r.stdout, r.stderr)
	if r.code != 0 {
		t.Errorf("exit %d", r.code)
	}
}

// restartLoop returns the guide's restart loop, with the command that the guide gives for
// program.
func (s *guideSession) restartLoop(t *testing.T, program string) string {
	t.Helper()
	command := regexp.MustCompile("\\| `([^`]*\\b" + program + " [^`]*)`").FindStringSubmatch(s.text)
	overSSH := regexp.MustCompile(`ssh .* \|\| exit`)
	if program != "ssh" && command == nil || !overSSH.MatchString(s.blocks[2]) {
		t.Fatalf("the page does not restart nodes with %s", program)
	}
	if program == "ssh" {
		return s.blocks[2]
	}
	return overSSH.ReplaceAllLiteralString(s.blocks[2], command[1]+" || exit")
}

// writeRestartPrograms writes stand-ins for ssh, ansible, kubectl and docker that move a
// node from its JVM in before to the JVM after. The docker stand-in kills broker 13, which
// has its own JVM.
func (s *guideSession) writeRestartPrograms(t *testing.T, nodes []*node, before map[int]*jvmHost, after *jvmHost) {
	t.Helper()
	script := `#!/usr/bin/env bash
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
	for _, n := range nodes {
		from := before[n.id]
		stop := fmt.Sprintf("ask %d 'stop %d'", from.port, n.id)
		if n.id == 13 {
			stop = fmt.Sprintf("if [ -n \"$killed\" ]; then kill -9 %d; else %s; fi", from.proc.cmd.Process.Pid, stop)
		}
		script += fmt.Sprintf("kafka-%d) %s; ask %d 'start %s' ;;\n", n.id, stop, after.port, n.conf)
	}
	for _, program := range []string{"ssh", "ansible", "kubectl", "docker"} {
		if err := os.WriteFile(filepath.Join(s.dir, program), []byte(script+"esac\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

// restartedNodes returns the IDs of the nodes that were restarted so far, in order.
func (s *guideSession) restartedNodes() []string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "steps"))
	return strings.Fields(string(text))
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
	n := 0
	var done sync.WaitGroup
	done.Go(func() {
		for ; ctx.Err() == nil; n++ {
			err := client.ProduceSync(context.Background(),
				&kgo.Record{Topic: topic, Value: fmt.Append(nil, n)}).FirstErr()
			if err != nil {
				t.Errorf("record %d is refused: %v", n, err)
				return
			}
			time.Sleep(20 * time.Millisecond)
		}
	})
	return func() int {
		cancel()
		done.Wait()
		return n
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
