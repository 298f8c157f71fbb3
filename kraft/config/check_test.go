package config

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// combined configures a combined broker and controller. Every Kafka version accepts it.
const combined = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
log.dirs=/var/lib/kafka
`

func at(line, column int) java.Position { return java.Position{Line: line, Column: column} }

// TestProblemPlaces checks the key, position, message and hint of the first problem.
func TestProblemPlaces(t *testing.T) {
	tests := []struct {
		name    string
		text    string
		release release.Release
		key     string
		pos     java.Position
		message string // a substring of the message
	}{
		{
			name:    "value of a key",
			text:    combined + "num.io.threads = x\n",
			release: release.V4_4,
			key:     "num.io.threads",
			pos:     at(7, 18),
			message: "Not a number of type INT",
		},
		{
			name:    "item of a list",
			text:    strings.Replace(combined, "broker,controller", "broker, ctrl", 1),
			release: release.V4_4,
			key:     "process.roles",
			pos:     at(1, 23),
			message: "ctrl",
		},
		{
			name:    "voter on a continued line",
			text:    strings.Replace(combined, "1@localhost:9093", "1@localhost:9093,\\\n  2:x", 1),
			release: release.V3_9,
			key:     votersKey,
			pos:     at(4, 3),
			message: "{id}@{host}:{port}",
		},
		{
			name:    "error names a synonym of the key",
			text:    strings.Replace(combined, "node.id=1", "node.id=one", 1),
			release: release.V4_4,
			key:     "node.id",
			pos:     at(2, 9),
			message: "configuration broker.id",
		},
		{
			name:    "listener without protocol",
			text:    strings.Replace(combined, "CONTROLLER://", "CTRL://", 1),
			release: release.V4_4,
			key:     listenersKey,
			pos:     at(4, 38),
			message: "No security protocol defined for listener CTRL",
		},
		{
			name:    "advertised wildcard address",
			text:    combined + "advertised.listeners=PLAINTEXT://0.0.0.0:1\n",
			release: release.V4_4,
			key:     advertisedKey,
			pos:     at(7, 22),
			message: "0.0.0.0",
		},
		{
			name:    "missing key",
			text:    "node.id=1\n",
			release: release.V4_4,
			key:     rolesKey,
			pos:     java.Position{},
			message: "process.roles",
		},
		{
			name:    "last of a duplicated key",
			text:    combined + "node.id=2\nnode.id=3x\n",
			release: release.V4_4,
			key:     "node.id",
			pos:     at(8, 9),
			message: "3x",
		},
		{
			name: "two listeners on a port",
			text: strings.Replace(combined,
				"localhost:9093\ncontroller.l", "localhost:9092\ncontroller.l", 1),
			release: release.V4_4,
			key:     listenersKey,
			pos:     at(4, 38),
			message: "different port",
		},
		{
			name:    "malformed escape",
			text:    "log.dirs=C:\\users\n",
			release: release.V4_4,
			key:     "log.dirs",
			pos:     at(1, 12),
			message: "Malformed",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, problem := load([]byte(test.text), Options{Release: test.release})
			if problem == nil {
				t.Fatalf("Check accepted %q", test.text)
			}
			if problem.Key != test.key || problem.Pos != test.pos || !strings.Contains(problem.Error(), test.message) {
				t.Errorf("got %s at %v: %s\nwant %s at %v: %s",
					problem.Key, problem.Pos, problem, test.key, test.pos, test.message)
			}
			if problem.Hint == "" {
				t.Errorf("problem %q has no hint", problem)
			}
		})
	}
}

// TestReportsEachMistakeOnce also checks that follow-up errors are not reported.
func TestReportsEachMistakeOnce(t *testing.T) {
	text := `process.roles=broker,controler
node.id=1x
controller.quorum.voters=1@a:99999
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
controller.listener.names=CONTROLLER
log.dirs=/d
log.retention.ms=0
queued.max.request.bytes=1
num.partitions=many
`
	verdict := Check([]byte(text), Options{Release: release.V4_4})
	if verdict.Refusal == nil {
		t.Fatalf("Check accepted %q", text)
	}

	keys := []string{verdict.Refusal.Key}
	for _, p := range verdict.Problems[1:] {
		keys = append(keys, p.Key)
	}
	want := "node.id process.roles num.partitions controller.quorum.voters log.retention.ms queued.max.request.bytes"
	if got := strings.Join(keys, " "); got != want {
		t.Errorf("got problems for the keys %q, want %q", got, want)
	}
}

// TestRejectedFileKeepsValidValues uses a file with a mistake on almost every line.
func TestRejectedFileKeepsValidValues(t *testing.T) {
	text := `process.roles=broker,controler
node.id=7x
controller.quorum.voters=1@a:9093,2@b,3@c:9095
listeners=EXTERNAL://:9092,PLAINTEXT//:1,CONTROLLER://h:9093
listener.security.protocol.map=CONTROLLER:SASL_SSL,EXTERNAL,PLAINTEXT:PLAIN
controller.listener.names=CONTROLLER
log.dirs=/a,/b
num.partitions=many
`

	for _, r := range release.All() {
		t.Run(r.String(), func(t *testing.T) {
			n := Check([]byte(text), Options{Release: r}).Node
			if n.NodeID != -1 || n.Roles != (Roles{Broker: true}) || len(n.LogDirs) != 2 {
				t.Errorf("%s: got node %d, roles %v, directories %q; want -1, broker and 2 directories",
					r, n.NodeID, n.Roles, n.LogDirs)
			}

			if len(n.Voters) != 2 || n.Voters[1].ID != 3 {
				t.Errorf("%s: got voters %v, want [1,3]", r, n.Voters)
			}

			if len(n.Listeners) != 2 || n.Listeners[0].Port != 9092 ||
				n.Listeners[0].Protocol != "" || n.Listeners[1].Protocol != "SASL_SSL" {
				t.Errorf("%s: got listeners %v, want port 9092 without a protocol, then SASL_SSL", r, n.Listeners)
			}
			if _, ok := n.Int("num.partitions"); ok {
				t.Errorf("%s: Int(num.partitions) succeeded for the value many", r)
			}
		})
	}
}

func TestOverrides(t *testing.T) {
	node, problem := load([]byte(combined), Options{Release: release.V4_4, Overrides: []Property{
		{Key: "node.id", Value: "7"},
		{Key: votersKey, Value: "7@localhost:9093"},
		{Key: "log.dirs", Value: "/a, /b"},
	}})
	if problem != nil {
		t.Fatal(problem)
	}
	if node.NodeID != 7 || strings.Join(node.LogDirs, "|") != "/a|/b" || node.MetadataLogDir != "/a" {
		t.Errorf("got node %d with directories %q, want node 7 with /a and /b", node.NodeID, node.LogDirs)
	}
	if !node.Pos("node.id").IsZero() {
		t.Errorf("position of an override = %v, want none", node.Pos("node.id"))
	}

	invalid := []Property{{Key: "num.io.threads", Value: "0"}}
	_, problem = load([]byte(combined), Options{Release: release.V4_4, Overrides: invalid})
	if problem == nil || !problem.Pos.IsZero() {
		t.Errorf("invalid override: got %+v, want a problem without a position", problem)
	}
}

func TestNodeGetters(t *testing.T) {
	text := combined + "num.io.threads=12\n" +
		"auto.create.topics.enable=FALSE\n" +
		"log.cleaner.min.cleanable.ratio=.25\n" +
		"broker.rack= r1 \n" +
		"log.cleanup.policy=compact , delete\n" +
		"zookeeper.connect=x\n"
	node, problem := load([]byte(text), Options{File: "s.properties", Release: release.V4_4})
	if problem != nil {
		t.Fatal(problem)
	}

	if n, ok := node.Int("num.io.threads"); !ok || n != 12 {
		t.Errorf("Int(num.io.threads) = %d, %t, want 12", n, ok)
	}
	if pos := node.Pos("num.io.threads"); !node.IsSet("num.io.threads") || pos != at(7, 16) {
		t.Errorf("num.io.threads is at %v, want it set at 7:16", pos)
	}
	if n, ok := node.Int("num.network.threads"); !ok || n != 3 || node.IsSet("num.network.threads") {
		t.Errorf("num.network.threads = %d, want the unset default 3", n)
	}
	if node.Bool("auto.create.topics.enable") || !node.Bool("delete.topic.enable") {
		t.Error("want auto.create.topics.enable=false (explicit) and delete.topic.enable=true (default)")
	}

	if rack, ok := node.Text("broker.rack"); !ok || rack != "r1" {
		t.Errorf("broker.rack = %q, want r1", rack)
	}
	if _, ok := node.Text("metadata.log.dir"); ok {
		t.Error("metadata.log.dir has a value, want none")
	}
	if _, ok := node.Text("zookeeper.connect"); ok {
		t.Error("zookeeper.connect has a value, although Kafka 4.4 does not define it")
	}
	if got := node.List("log.cleanup.policy"); strings.Join(got, "|") != "compact|delete" {
		t.Errorf("log.cleanup.policy = %q, want compact and delete", got)
	}

	voter := node.Voters[0]
	if voter.ID != 1 || voter.Host != "localhost" || voter.Port != 9093 || voter.Pos != at(3, 26) {
		t.Errorf("got voter %+v, want 1@localhost:9093 at 3:26", voter)
	}
	if len(node.Voters) != 1 || !node.IsBroker() || !node.IsController() {
		t.Errorf("got %d voters and roles %+v, want 1 voter and both roles", len(node.Voters), node.Roles)
	}
}

func TestAnchor(t *testing.T) {
	tests := map[string]java.Position{
		"a=1\nnode.id=1\nprocess.roles=x\n": at(3, 1),
		"a=1\n node.id=1\n":                 at(2, 2),
		"a=1\nbroker.id=1\n":                at(2, 1),
		"":                                  at(1, 1),
	}
	for text, want := range tests {
		props, err := java.ParseProperties([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := Anchor(props); got != want {
			t.Errorf("Anchor(%q) = %v, want %v", text, got, want)
		}
	}
}

// TestProblemsAreInKafkaOrder checks that fixing the first problem makes the second
// problem the one that Kafka reports.
func TestProblemsAreInKafkaOrder(t *testing.T) {
	bad := []string{
		"num.io.threads=0", "log.retention.ms=0", "queued.max.request.bytes=1", "compression.type=zip",
		"log.cleaner.threads=0",
		"group.consumer.session.timeout.ms=1", "auto.leader.rebalance.enable=yes", "max.connections.per.ip=0",
	}
	rapid.Check(t, func(t *rapid.T) {
		lines := rapid.SliceOfNDistinct(rapid.SampledFrom(bad), 1, 5, rapid.ID[string]).Draw(t, "lines")
		r := release.Release(rapid.IntRange(int(release.V3_9), int(release.Newest())).Draw(t, "release"))
		verdict := Check([]byte(combined+strings.Join(lines, "\n")), Options{Release: r})
		if got := len(verdict.Problems); verdict.Refusal == nil || got != len(lines) {
			t.Fatalf("got %d problems for %q, want one per line: %v", got, lines, verdict.Problems)
		}

		var rest []string
		for _, line := range lines {
			if !strings.HasPrefix(line, verdict.Refusal.Key+"=") {
				rest = append(rest, line)
			}
		}
		next := Check([]byte(combined+strings.Join(rest, "\n")), Options{Release: r})
		if len(rest) == 0 {
			if next.Refusal != nil {
				t.Fatalf("after fixing %q: got %v, want no problem", lines, next.Refusal)
			}
			return
		}
		if next.Refusal == nil || next.Refusal.Message != verdict.Problems[1].Message {
			t.Fatalf("first problem of %q = %v, want %v", rest, next.Refusal, verdict.Problems[1])
		}
	})
}

func FuzzCheck(f *testing.F) {
	seeds := []string{
		combined,
		"node.id=\\u12",
		"config.providers=a\nconfig.providers.a.class=x\nk=${a:b:c}",
		"listeners=://,::\ncontroller.listener.names=,\nprocess.roles=controller",
		"process.roles=broker\nlistener.security.protocol.map=:\nmax.connections.per.ip.overrides=a:b,",
		"controller.quorum.voters=1@[::1]:1,@,1@h:0",
	}
	for _, seed := range seeds {
		for _, r := range []release.Release{release.V3_3, release.V3_9, release.V4_1, release.V4_4} {
			f.Add([]byte(seed), int8(r))
		}
	}
	f.Fuzz(func(t *testing.T, text []byte, r int8) {
		if r < 0 || r > int8(release.Newest()) {
			t.Skip()
		}

		env := func(string) (string, bool) { return "v", true }
		verdict := Check(text, Options{Release: release.Release(r), Env: env})
		if verdict.Node == nil {
			t.Fatalf("Check(%q) returned no node", text)
		}
		for _, p := range verdict.Problems {
			if p != nil && p.Message == "" {
				t.Fatalf("Check(%q) returned the problem %+v, want a message", text, p)
			}
		}
	})
}

func BenchmarkCheck(b *testing.B) {
	text := []byte(combined)
	for b.Loop() {
		Check(text, Options{Release: release.V4_4})
	}
}

// load returns the Node of a file that Kafka accepts, or else the first problem.
func load(text []byte, opts Options) (*Node, *Problem) {
	verdict := Check(text, opts)
	if verdict.Refusal != nil {
		return nil, verdict.Refusal
	}
	return verdict.Node, nil
}

// TestPodNameAsNodeID checks the hint for a node.id that is the name of a StatefulSet
// pod.
func TestPodNameAsNodeID(t *testing.T) {
	text := strings.Replace(combined, "node.id=1", "node.id=kafka-0", 1)
	_, problem := load([]byte(text), Options{Release: release.V4_4})
	if problem == nil || !strings.Contains(problem.Hint, "pod-index") {
		t.Errorf("node.id=kafka-0: got %#v, want a hint that mentions pod-index", problem)
	}
}
