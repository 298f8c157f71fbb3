package config

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// combined is a configuration every release accepts.
const combined = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
log.dirs=/var/lib/kafka
`

func at(line, column int) java.Position { return java.Position{Line: line, Column: column} }

func TestProblemPlaces(t *testing.T) {
	tests := []struct {
		name, text string
		release    release.Release
		key        string
		pos        java.Position
		message    string // a part of it
	}{
		{"value of a key", combined + "num.io.threads = x\n", release.V4_4, "num.io.threads", at(7, 18), "Not a number of type INT"},
		{"item of a list", strings.Replace(combined, "broker,controller", "broker, ctrl", 1), release.V4_4, "process.roles", at(1, 23), "ctrl"},
		{"voter on a continued line", strings.Replace(combined, "1@localhost:9093", "1@localhost:9093,\\\n  2:x", 1), release.V3_9, votersKey, at(4, 3), "{id}@{host}:{port}"},
		{"synonym stands in the file", strings.Replace(combined, "node.id=1", "node.id=one", 1), release.V4_4, "node.id", at(2, 9), "configuration broker.id"},
		{"listener without protocol", strings.Replace(combined, "CONTROLLER://", "CTRL://", 1), release.V4_4, listenersKey, at(4, 38), "No security protocol defined for listener CTRL"},
		{"advertised nowhere", combined + "advertised.listeners=PLAINTEXT://0.0.0.0:1\n", release.V4_4, advertisedKey, at(7, 22), "0.0.0.0"},
		{"missing key", "node.id=1\n", release.V4_4, rolesKey, java.Position{}, "process.roles"},
		{"last of a duplicated key", combined + "node.id=2\nnode.id=3x\n", release.V4_4, "node.id", at(8, 9), "3x"},
		{"two listeners on a port", strings.Replace(combined, "localhost:9093\ncontroller.l", "localhost:9092\ncontroller.l", 1), release.V4_4, listenersKey, at(4, 38), "different port"},
		{"malformed escape", "log.dirs=C:\\users\n", release.V4_4, "log.dirs", at(1, 12), "Malformed"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, problem := load([]byte(test.text), Options{Release: test.release})
			if problem == nil {
				t.Fatal("accepted")
			}
			if problem.Key != test.key || problem.Pos != test.pos || !strings.Contains(problem.Error(), test.message) {
				t.Errorf("%s at %v: %s", problem.Key, problem.Pos, problem)
			}
			if problem.Hint == "" {
				t.Error("no hint")
			}
		})
	}
}

// TestOtherProblems wants every mistake reported once, and none that only follows from another.
func TestOtherProblems(t *testing.T) {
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
		t.Fatal("accepted")
	}
	keys := []string{verdict.Refusal.Key}
	for _, p := range verdict.Problems[1:] {
		keys = append(keys, p.Key)
	}
	want := "node.id process.roles num.partitions controller.quorum.voters log.retention.ms queued.max.request.bytes"
	if have := strings.Join(keys, " "); have != want {
		t.Errorf("problems of %s\nwant        %s", have, want)
	}
}

// TestRefusedNode reads what is right in a file that Kafka refuses for each of its lines.
func TestRefusedNode(t *testing.T) {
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
		n := Check([]byte(text), Options{Release: r}).Node
		if n.NodeID != -1 || n.Roles != (Roles{Broker: true}) || len(n.LogDirs) != 2 {
			t.Errorf("%s: node %d, roles %v, directories %q", r, n.NodeID, n.Roles, n.LogDirs)
		}
		if len(n.Voters) != 2 || n.Voters[1].ID != 3 {
			t.Errorf("%s: voters %v", r, n.Voters)
		}
		if len(n.Listeners) != 2 || n.Listeners[0].Port != 9092 || n.Listeners[0].Protocol != "" || n.Listeners[1].Protocol != "SASL_SSL" {
			t.Errorf("%s: listeners %v", r, n.Listeners)
		}
		if _, ok := n.Int("num.partitions"); ok {
			t.Errorf("%s: many partitions are a number", r)
		}
	}
}

func TestOverrides(t *testing.T) {
	node, problem := load([]byte(combined), Options{Release: release.V4_4, Overrides: []Property{
		{"node.id", "7"}, {votersKey, "7@localhost:9093"}, {"log.dirs", "/a, /b"},
	}})
	if problem != nil {
		t.Fatal(problem)
	}
	if node.NodeID != 7 || strings.Join(node.LogDirs, "|") != "/a|/b" || node.MetadataLogDir != "/a" {
		t.Errorf("node %d with %q", node.NodeID, node.LogDirs)
	}
	if !node.Pos("node.id").IsZero() {
		t.Error("an override has no place in the file")
	}
	_, problem = load([]byte(combined), Options{Release: release.V4_4, Overrides: []Property{{"num.io.threads", "0"}}})
	if problem == nil || !problem.Pos.IsZero() {
		t.Errorf("problem of an override: %+v", problem)
	}
}

func TestNodeGetters(t *testing.T) {
	text := combined + "num.io.threads=12\nauto.create.topics.enable=FALSE\nlog.cleaner.min.cleanable.ratio=.25\nbroker.rack= r1 \nlog.cleanup.policy=compact , delete\nzookeeper.connect=x\n"
	node, problem := load([]byte(text), Options{File: "s.properties", Release: release.V4_4})
	if problem != nil {
		t.Fatal(problem)
	}
	if n, ok := node.Int("num.io.threads"); !ok || n != 12 || !node.IsSet("num.io.threads") || node.Pos("num.io.threads") != at(7, 16) {
		t.Errorf("num.io.threads is %d at %v", n, node.Pos("num.io.threads"))
	}
	if n, ok := node.Int("num.network.threads"); !ok || n != 3 || node.IsSet("num.network.threads") {
		t.Errorf("the default of num.network.threads is %d", n)
	}
	if node.Bool("auto.create.topics.enable") || !node.Bool("delete.topic.enable") {
		t.Error("booleans")
	}
	if rack, ok := node.Text("broker.rack"); !ok || rack != "r1" {
		t.Errorf("rack %q", rack)
	}
	if _, ok := node.Text("metadata.log.dir"); ok {
		t.Error("metadata.log.dir has a value")
	}
	if _, ok := node.Text("zookeeper.connect"); ok {
		t.Error("4.4 does not know zookeeper.connect")
	}
	if got := node.List("log.cleanup.policy"); strings.Join(got, "|") != "compact|delete" {
		t.Errorf("policy %q", got)
	}
	if voter := node.Voters[0]; voter.ID != 1 || voter.Host != "localhost" || voter.Port != 9093 || voter.Pos != at(3, 26) {
		t.Errorf("voter %+v", voter)
	}
	if len(node.Voters) != 1 || !node.IsBroker() || !node.IsController() {
		t.Error("roles and voters")
	}
}

func TestAnchor(t *testing.T) {
	for text, want := range map[string]java.Position{
		"a=1\nnode.id=1\nprocess.roles=x\n": at(3, 1),
		"a=1\n node.id=1\n":                 at(2, 2),
		"a=1\nbroker.id=1\n":                at(2, 1),
		"":                                  at(1, 1),
	} {
		props, err := java.ParseProperties([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if have := Anchor(props); have != want {
			t.Errorf("%q: %v, want %v", text, have, want)
		}
	}
}

// TestFixingLeadsOn removes the line of each first problem: what Kafka says next is among the others reported before,
// or follows from the line being gone.
func TestFixingLeadsOn(t *testing.T) {
	bad := []string{
		"num.io.threads=0", "log.retention.ms=0", "queued.max.request.bytes=1", "compression.type=zip", "log.cleaner.threads=0",
		"group.consumer.session.timeout.ms=1", "auto.leader.rebalance.enable=yes", "max.connections.per.ip=0",
	}
	rapid.Check(t, func(t *rapid.T) {
		lines := rapid.SliceOfNDistinct(rapid.SampledFrom(bad), 1, 5, rapid.ID[string]).Draw(t, "lines")
		r := release.Release(rapid.IntRange(int(release.V3_9), int(release.Newest())).Draw(t, "release"))
		verdict := Check([]byte(combined+strings.Join(lines, "\n")), Options{Release: r})
		if got := len(verdict.Problems); verdict.Refusal == nil || got != len(lines) {
			t.Fatalf("%d problems of %q: %v, %v", got, lines, verdict.Refusal, verdict.Problems[1:])
		}
		var rest []string
		for _, line := range lines {
			if !strings.HasPrefix(line, verdict.Refusal.Key+"=") {
				rest = append(rest, line)
			}
		}
		next := Check([]byte(combined+strings.Join(rest, "\n")), Options{Release: r})
		if len(rest) == 0 != (next.Refusal == nil) || len(rest) > 0 && next.Refusal.Message != verdict.Problems[1].Message {
			t.Fatalf("next is %v, reported was %v", next.Refusal, verdict.Problems[1:])
		}
	})
}

func FuzzCheck(f *testing.F) {
	for _, seed := range []string{
		combined, "node.id=\\u12", "config.providers=a\nconfig.providers.a.class=x\nk=${a:b:c}", "listeners=://,::\ncontroller.listener.names=,\nprocess.roles=controller",
		"process.roles=broker\nlistener.security.protocol.map=:\nmax.connections.per.ip.overrides=a:b,", "controller.quorum.voters=1@[::1]:1,@,1@h:0",
	} {
		for _, r := range []release.Release{release.V3_3, release.V3_9, release.V4_1, release.V4_4} {
			f.Add([]byte(seed), int8(r))
		}
	}
	f.Fuzz(func(t *testing.T, text []byte, r int8) {
		if r < 0 || r > int8(release.Newest()) {
			t.Skip()
		}
		verdict := Check(text, Options{Release: release.Release(r), Env: func(string) (string, bool) { return "v", true }})
		if verdict.Node == nil {
			t.Fatal("no node")
		}
		for _, p := range verdict.Problems {
			if p != nil && p.Message == "" {
				t.Fatalf("incomplete problem %+v", p)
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

// A pod's name ends in the number that is wanted.
func TestPodNameForID(t *testing.T) {
	_, problem := load([]byte(strings.Replace(combined, "node.id=1", "node.id=kafka-0", 1)), Options{Release: release.V4_4})
	if problem == nil || !strings.Contains(problem.Hint, "pod-index") {
		t.Errorf("%+v", problem)
	}
}
