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

// TestRestartNext restarts all nodes in the loop of docs/guides/upgrade.md, while a producer writes with acks=all: each write is taken, and read again.
func TestRestartNext(t *testing.T) {
	for _, c := range []struct {
		name, by string // by is the program that restarts a node
		from, to string
		apart    bool // three controllers and three brokers instead of three nodes that are both
		crash    bool // broker 13 is killed some time after the first step, and starts again later
	}{
		{"combined", "ssh", "4.3.1", "4.3.1", false, false},
		{"containers that are killed", "docker", "4.3.1", "4.3.1", true, false},
		{"apart with a crash", "kubectl", "4.3.1", "4.3.1", true, true},
		{"upgrade", "ansible", "3.9.2", "4.3.1", true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.name != "combined" {
				onlyInFull(t)
			}
			begin(t)
			before := theKafka(t, c.from)
			var nodes []*node
			for id := 1; id <= 3; id++ {
				if c.apart {
					nodes = append(nodes, newNode(t, before, id, "controller"), newNode(t, before, id+10, "broker"))
				} else {
					nodes = append(nodes, newNode(t, before, id, "broker,controller"))
				}
			}
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.format(t)
			}
			old, fragile := newHost(t, before), newHost(t, before)
			hosts := map[int]*host{}
			for _, n := range nodes {
				if hosts[n.id] = old; n.id == 13 {
					hosts[n.id] = fragile
				}
				hosts[n.id].start(t, n)
			}
			var seeds []string
			for _, n := range nodes {
				if n.isBroker() {
					eventually(t, "the broker answers", func() error { return answers(n.address()) })
					seeds = append(seeds, n.address())
				}
			}
			client := connect(t, seeds[0], kgo.SeedBrokers(seeds...))
			makeTopic(t, client, "orders", map[string]string{"min.insync.replicas": "2"}, ids(nodes))
			waitForReplicas(t, client)
			written := produceUntil(t, client, "orders")

			after := old
			if c.to != c.from {
				after = newHost(t, theKafka(t, c.to))
				after.ask(t, "list") // it listens
			}
			page := newSession(t, nodes, after.kafka)
			page.restarters(t, nodes, hosts, after)
			if c.crash {
				go func() {
					for page.steps() == nil && t.Context().Err() == nil {
						time.Sleep(time.Second)
					}
					time.Sleep(rand.N(20 * time.Second))
					fragile.proc.stop(0)
					time.Sleep(15 * time.Second)
					after.start(t, nodes[len(nodes)-1])
				}()
			}
			if c.to != c.from {
				for _, n := range nodes {
					page.run(t, strings.ReplaceAll(page.blocks[0], "/etc/kafka/server.properties", n.conf))
				}
				page.run(t, page.blocks[1])
			}
			time.Sleep(3 * time.Second) // the loop notes the time in whole seconds, and the log has to reach back to it
			page.run(t, page.loop(t, c.by))
			order := page.steps()
			if len(order) != len(nodes) && !c.crash {
				t.Errorf("it restarted %v", order)
			}
			if c.to != c.from {
				page.run(t, page.blocks[3])
				if level := featuresOf(t, seeds[0])["metadata.version"]; level != 30 {
					t.Errorf("metadata.version is %d", level)
				}
			}
			sent := written()
			t.Logf("%v restarted in this order; %d records were written meanwhile", order, sent)
			if got := count(t, seeds, "orders", sent); got != sent {
				t.Errorf("%d of %d records are left", got, sent)
			}
		})
	}
}

// session is what docs/guides/upgrade.md has to type, for a cluster of the test.
type session struct {
	dir, text string
	blocks    []string
	addresses *strings.Replacer
}

func newSession(t *testing.T, nodes []*node, k *kafka) *session {
	t.Helper()
	text, err := os.ReadFile("../docs/guides/upgrade.md")
	if err != nil {
		t.Fatal(err)
	}
	s := &session{dir: t.TempDir(), text: string(text)}
	for _, block := range strings.Split(s.text, "\n```sh\n")[1:] {
		block, _, _ = strings.Cut(block, "```")
		s.blocks = append(s.blocks, block)
	}
	if len(s.blocks) != 4 {
		t.Fatalf("the page has %d blocks to type", len(s.blocks))
	}
	var addresses []string
	for _, n := range nodes {
		if n.isController() {
			addresses = append(addresses, fmt.Sprintf("controller%d:9093", n.id), fmt.Sprintf("127.0.0.1:%d", n.control))
		}
	}
	s.addresses = strings.NewReplacer(append(addresses, "broker1:9092", nodes[1].address())...)
	writeTools(t, k, s.dir)
	return s
}

// run types a block.
func (s *session) run(t *testing.T, block string) {
	t.Helper()
	r := runCommand(t, s.dir, "bash", "-ec", fmt.Sprintf("PATH=%s:%s:$PATH\n%s", s.dir, filepath.Dir(kraftctl(t)), s.addresses.Replace(block)))
	t.Logf("%s\n%s%s", block, r.stdout, r.stderr)
	if r.code != 0 {
		t.Errorf("exit %d", r.code)
	}
}

// loop is the loop of the page with the line for nodes that a program restarts.
func (s *session) loop(t *testing.T, program string) string {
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

// restarters writes programs that restart a node where the page would do it elsewhere. Docker kills the one that is alone in its JVM.
func (s *session) restarters(t *testing.T, nodes []*node, before map[int]*host, after *host) {
	t.Helper()
	script := `#!/usr/bin/env bash
ask() { exec 3<>"/dev/tcp/127.0.0.1/$1" && echo "$2" >&3 && cat <&3 >&2; exec 3>&-; }
node=$(grep -o 'kafka-[0-9]*' <<<"$*")
case "${0##*/} ${*/$node/NODE}" in
"ssh NODE sudo systemctl restart kafka" | "ansible NODE -b -m systemd -a name=kafka state=restarted" | "kubectl delete pod NODE") ;;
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

// steps are the nodes that were restarted so far.
func (s *session) steps() []string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "steps"))
	return strings.Fields(string(text))
}

// ids are the IDs of the brokers.
func ids(nodes []*node) (all []int32) {
	for _, n := range nodes {
		if n.isBroker() {
			all = append(all, int32(n.id))
		}
	}
	return all
}

// produceUntil writes records one after the other until the function that it returns is called, which gives their number. A refused write
// fails the test.
func produceUntil(t *testing.T, client *kgo.Client, topic string) (stop func() int) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	n := 0
	var done sync.WaitGroup
	done.Go(func() {
		for ; ctx.Err() == nil; n++ {
			if err := client.ProduceSync(context.Background(), &kgo.Record{Topic: topic, Value: fmt.Append(nil, n)}).FirstErr(); err != nil {
				t.Errorf("record %d is refused: %v", n, err)
				return
			}
			time.Sleep(20 * time.Millisecond)
		}
	})
	return func() int { cancel(); done.Wait(); return n }
}

// count reads a topic until it has seen enough different records, or no more come.
func count(t *testing.T, seeds []string, topic string, enough int) int {
	t.Helper()
	client := connect(t, seeds[0], kgo.SeedBrokers(seeds...), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	seen := map[string]bool{}
	for ctx := limited(t); len(seen) < enough && ctx.Err() == nil; {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { seen[string(r.Value)] = true })
	}
	return len(seen)
}
