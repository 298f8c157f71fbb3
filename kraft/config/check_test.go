package config

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// combined configures a combined broker and controller. Every Kafka version accepts it.
// It has six lines, so a setting that a test appends is on line 7.
const combined = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
log.dirs=/var/lib/kafka
`

func at(line, column int) java.Position { return java.Position{Line: line, Column: column} }

// load returns the Node of a file that Kafka accepts, or else the first problem.
func load(text []byte, opts Options) (*Node, *Problem) {
	verdict := Check(text, opts)
	if verdict.Refusal != nil {
		return nil, verdict.Refusal
	}
	return verdict.Node, nil
}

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
			if problem.Key != test.key {
				t.Errorf("problem %q: Key = %s, want %s", problem, problem.Key, test.key)
			}
			if problem.Pos != test.pos {
				t.Errorf("problem %q: Pos = %v, want %v", problem, problem.Pos, test.pos)
			}
			if !strings.Contains(problem.Error(), test.message) {
				t.Errorf("problem = %q, want it to contain %q", problem, test.message)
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
			if n.NodeID != noNodeID {
				t.Errorf("NodeID = %d, want %d", n.NodeID, noNodeID)
			}
			if want := (Roles{Broker: true}); n.Roles != want {
				t.Errorf("Roles = %+v, want %+v", n.Roles, want)
			}
			if want := []string{"/a", "/b"}; !slices.Equal(n.LogDirs, want) {
				t.Errorf("LogDirs = %q, want %q", n.LogDirs, want)
			}
			if _, ok := n.Int("num.partitions"); ok {
				t.Error("Int(num.partitions) succeeded for the value many, want a failure")
			}

			voterIDs := sliceutil.Map(n.Voters, func(v Voter) int32 { return v.ID })
			if want := []int32{1, 3}; !slices.Equal(voterIDs, want) {
				t.Errorf("IDs of Voters = %v, want %v", voterIDs, want)
			}

			// EXTERNAL is kept although the protocol map has no valid entry for it.
			listeners := sliceutil.Map(n.Listeners, func(e Endpoint) string {
				return e.String() + " protocol=" + e.Protocol
			})
			want := []string{"EXTERNAL://:9092 protocol=", "CONTROLLER://h:9093 protocol=SASL_SSL"}
			if !slices.Equal(listeners, want) {
				t.Errorf("Listeners = %q, want %q", listeners, want)
			}
		})
	}
}

func TestOverrides(t *testing.T) {
	overrides := []Property{
		{Key: "node.id", Value: "7"},
		{Key: votersKey, Value: "7@localhost:9093"},
		{Key: "log.dirs", Value: "/a, /b"},
	}
	node, problem := load([]byte(combined), Options{Release: release.V4_4, Overrides: overrides})
	if problem != nil {
		t.Fatal(problem)
	}

	if node.NodeID != 7 {
		t.Errorf("NodeID = %d, want 7", node.NodeID)
	}
	if want := []string{"/a", "/b"}; !slices.Equal(node.LogDirs, want) {
		t.Errorf("LogDirs = %q, want %q", node.LogDirs, want)
	}
	if node.MetadataLogDir != "/a" {
		t.Errorf("MetadataLogDir = %q, want /a", node.MetadataLogDir)
	}
	if pos := node.Pos("node.id"); !pos.IsZero() {
		t.Errorf("Pos(node.id) = %v, want none for an override", pos)
	}
}

func TestInvalidOverrideHasNoPosition(t *testing.T) {
	overrides := []Property{{Key: "num.io.threads", Value: "0"}}
	_, problem := load([]byte(combined), Options{Release: release.V4_4, Overrides: overrides})
	if problem == nil {
		t.Fatalf("Check accepted the overrides %v, want a problem", overrides)
	}
	if !problem.Pos.IsZero() {
		t.Errorf("problem %q: Pos = %v, want none", problem, problem.Pos)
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

	t.Run("explicit integer", func(t *testing.T) {
		const key = "num.io.threads"
		if got, ok := node.Int(key); !ok || got != 12 {
			t.Errorf("Int(%s) = %d, %t, want 12, true", key, got, ok)
		}
		if !node.IsSet(key) {
			t.Errorf("IsSet(%s) = false, want true", key)
		}
		want := at(7, 16)
		if got := node.Pos(key); got != want {
			t.Errorf("Pos(%s) = %v, want %v", key, got, want)
		}
	})

	t.Run("default integer", func(t *testing.T) {
		const key = "num.network.threads"
		if got, ok := node.Int(key); !ok || got != 3 {
			t.Errorf("Int(%s) = %d, %t, want 3, true", key, got, ok)
		}
		if node.IsSet(key) {
			t.Errorf("IsSet(%s) = true, want false", key)
		}
	})

	t.Run("Bool", func(t *testing.T) {
		if node.Bool("auto.create.topics.enable") {
			t.Error("Bool(auto.create.topics.enable) = true, want false as in the file")
		}
		if !node.Bool("delete.topic.enable") {
			t.Error("Bool(delete.topic.enable) = false, want the default true")
		}
	})

	t.Run("Text", func(t *testing.T) {
		if got, ok := node.Text("broker.rack"); !ok || got != "r1" {
			t.Errorf("Text(broker.rack) = %q, %t, want r1, true", got, ok)
		}
		if got, ok := node.Text("metadata.log.dir"); ok {
			t.Errorf("Text(metadata.log.dir) = %q, want no value", got)
		}
		if got, ok := node.Text("zookeeper.connect"); ok {
			t.Errorf("Text(zookeeper.connect) = %q, want no value, because Kafka 4.4 does not define the key", got)
		}
	})

	t.Run("List", func(t *testing.T) {
		want := []string{"compact", "delete"}
		if got := node.List("log.cleanup.policy"); !slices.Equal(got, want) {
			t.Errorf("List(log.cleanup.policy) = %q, want %q", got, want)
		}
	})
}

func TestCombinedNodeHasVoterAndRoles(t *testing.T) {
	node, problem := load([]byte(combined), Options{Release: release.V4_4})
	if problem != nil {
		t.Fatal(problem)
	}

	address := HostPort{Host: "localhost", Port: 9093}
	want := []Voter{{ID: 1, HostPort: address, Text: "localhost:9093", Pos: at(3, 26)}}
	if !slices.Equal(node.Voters, want) {
		t.Errorf("Voters = %#v, want %#v", node.Voters, want)
	}
	if !node.IsBroker() {
		t.Error("IsBroker() = false, want true")
	}
	if !node.IsController() {
		t.Error("IsController() = false, want true")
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
			t.Fatalf("ParseProperties(%q): %v", text, err)
		}
		if got := Anchor(props); got != want {
			t.Errorf("Anchor(%q) = %v, want %v", text, got, want)
		}
	}
}

// TestProblemsAreInKafkaOrder checks that fixing the first problem makes the second
// problem the one that Kafka reports.
func TestProblemsAreInKafkaOrder(t *testing.T) {
	invalidLines := []string{
		"num.io.threads=0", "log.retention.ms=0", "queued.max.request.bytes=1", "compression.type=zip",
		"log.cleaner.threads=0",
		"group.consumer.session.timeout.ms=1", "auto.leader.rebalance.enable=yes", "max.connections.per.ip=0",
	}
	rapid.Check(t, func(t *rapid.T) {
		lines := rapid.SliceOfNDistinct(rapid.SampledFrom(invalidLines), 1, 5, rapid.ID[string]).Draw(t, "lines")
		r := release.Release(rapid.IntRange(int(release.V3_9), int(release.Newest())).Draw(t, "release"))
		verdict := Check([]byte(combined+strings.Join(lines, "\n")), Options{Release: r})
		if got := len(verdict.Problems); verdict.Refusal == nil || got != len(lines) {
			t.Fatalf("got %d problems for %q, want one per line: %v", got, lines, verdict.Problems)
		}

		var unfixed []string
		for _, line := range lines {
			if !strings.HasPrefix(line, verdict.Refusal.Key+"=") {
				unfixed = append(unfixed, line)
			}
		}
		next := Check([]byte(combined+strings.Join(unfixed, "\n")), Options{Release: r})
		if len(unfixed) == 0 {
			if next.Refusal != nil {
				t.Fatalf("after fixing %q: got %v, want no problem", lines, next.Refusal)
			}
			return
		}
		if next.Refusal == nil || next.Refusal.Message != verdict.Problems[1].Message {
			t.Fatalf("first problem of %q = %v, want %v", unfixed, next.Refusal, verdict.Problems[1])
		}
	})
}

// FuzzCheck checks that any input yields a Node, and that every problem has a message.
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

// TestPodNameAsNodeID checks the hint for a node.id that is the name of a StatefulSet
// pod.
func TestPodNameAsNodeID(t *testing.T) {
	text := strings.Replace(combined, "node.id=1", "node.id=kafka-0", 1)
	_, problem := load([]byte(text), Options{Release: release.V4_4})
	if problem == nil || !strings.Contains(problem.Hint, "pod-index") {
		t.Errorf("node.id=kafka-0: got %#v, want a hint that mentions pod-index", problem)
	}
}
