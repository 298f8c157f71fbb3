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

// at returns a position in a file. Lines and columns start at 1.
func at(line, column int) java.Position { return java.Position{Line: line, Column: column} }

// load returns the Node of a file that Kafka accepts, or else the first problem.
func load(text []byte, opts Options) (*Node, *Problem) {
	verdict := Check(text, opts)
	if verdict.Refusal != nil {
		return nil, verdict.Refusal
	}
	return verdict.Node, nil
}

// TestFirstProblem checks the key, position, message and hint of the first problem.
func TestFirstProblem(t *testing.T) {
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
			key:     VotersKey,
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
			key:     ListenersKey,
			pos:     at(4, 38),
			message: "No security protocol defined for listener CTRL",
		},
		{
			name:    "advertised wildcard address",
			text:    combined + "advertised.listeners=PLAINTEXT://0.0.0.0:1\n",
			release: release.V4_4,
			key:     AdvertisedKey,
			pos:     at(7, 22),
			message: "0.0.0.0",
		},
		{
			name:    "missing key",
			text:    "node.id=1\n",
			release: release.V4_4,
			key:     RolesKey,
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
			name:    "two listeners on a port",
			text:    strings.Replace(combined, "CONTROLLER://localhost:9093", "CONTROLLER://localhost:9092", 1),
			release: release.V4_4,
			key:     ListenersKey,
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

// TestReportsEachMistakeOnce checks that a file with six mistakes has six problems, and
// none that only follows from another mistake.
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

	if verdict.Refusal != verdict.Problems[0] {
		t.Errorf("Refusal = %v, want the first problem, %v", verdict.Refusal, verdict.Problems[0])
	}

	got := sliceutil.Map(verdict.Problems, func(p *Problem) string { return p.Key })
	want := []string{
		"node.id", "process.roles", "num.partitions", "controller.quorum.voters",
		"log.retention.ms", "queued.max.request.bytes",
	}
	if !slices.Equal(got, want) {
		t.Errorf("keys of the problems = %q, want %q", got, want)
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
	// Each line causes exactly one problem in Kafka 3.9 and later.
	invalidLines := []string{
		"num.io.threads=0",
		"log.retention.ms=0",
		"queued.max.request.bytes=1",
		"compression.type=zip",
		"log.cleaner.threads=0",
		"group.consumer.session.timeout.ms=1",
		"auto.leader.rebalance.enable=yes",
		"max.connections.per.ip=0",
	}
	const maxLines = 5
	someLines := rapid.SliceOfNDistinct(rapid.SampledFrom(invalidLines), 1, maxLines, rapid.ID[string])
	someRelease := rapid.SampledFrom(sliceutil.Filter(release.All(), since39.Contains))

	rapid.Check(t, func(t *rapid.T) {
		lines := someLines.Draw(t, "lines")
		opts := Options{Release: someRelease.Draw(t, "release")}

		before := Check([]byte(combined+strings.Join(lines, "\n")), opts)
		if len(before.Problems) != len(lines) {
			t.Fatalf("problems of %q = %v, want one per line", lines, before.Problems)
		}
		if before.Refusal == nil {
			t.Fatalf("Check accepted %q", lines)
		}

		causesRefusal := func(line string) bool { return strings.HasPrefix(line, before.Refusal.Key+"=") }
		remaining := sliceutil.Reject(lines, causesRefusal)
		after := Check([]byte(combined+strings.Join(remaining, "\n")), opts)

		// An empty message means that the file is accepted.
		var got, want string
		if after.Refusal != nil {
			got = after.Refusal.Message
		}
		if len(remaining) > 0 {
			want = before.Problems[1].Message
		}
		if got != want {
			t.Fatalf("first problem of %q = %q, want %q", remaining, got, want)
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
			t.Skip("the number is not a Kafka version")
		}

		env := func(string) (string, bool) { return "v", true }
		verdict := Check(text, Options{Release: release.Release(r), Env: env})
		if verdict.Node == nil {
			t.Fatalf("Check(%q) returned no node", text)
		}
		for _, p := range verdict.Problems {
			if p.Message == "" {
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
	if problem == nil {
		t.Fatal("Check accepted node.id=kafka-0, want a problem")
	}
	if want := "pod-index"; !strings.Contains(problem.Hint, want) {
		t.Errorf("hint for node.id=kafka-0 = %q, want it to contain %q", problem.Hint, want)
	}
}
