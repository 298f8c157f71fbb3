package config

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestRejectedFileKeepsValidValues checks that the Node has every value that can be read
// from a file with a mistake on almost every line.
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

// TestDoubleWithTypeSuffix has the results of ConfigDef.parseType in Kafka 3.3.2 and 4.3.1.
func TestDoubleWithTypeSuffix(t *testing.T) {
	const key = "log.cleaner.min.cleanable.ratio"
	isValid := map[string]bool{
		"0.5f": true, "0.5D": true, ".5d": true, "1e-1f": true,
		"0.5ff": false, "0.5 f": false, "f": false, "NaNd": false,
	}
	for value, want := range isValid {
		problem := Check([]byte(key+"="+value), Options{Release: release.V4_3}).ProblemOf(key)
		if got := problem == nil; got != want {
			t.Errorf("%s=%s has the problem %v, want valid: %t", key, value, problem, want)
		}
	}
	if !SameValue(release.V4_3, key, "0.5d", "0.50") {
		t.Error(`SameValue("0.5d", "0.50") = false, want true`)
	}
}

func TestOverrides(t *testing.T) {
	overrides := []Property{
		{Key: "node.id", Value: "7"},
		{Key: VotersKey, Value: "7@localhost:9093"},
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
		// The key is on the first line after the six lines of combined.
		want := at(7, len(key+"=")+1)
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

func TestIsOnlyController(t *testing.T) {
	const base = `process.roles=controller
node.id=1
listeners=CONTROLLER://kafka1:9093
controller.listener.names=CONTROLLER
`
	for quorum, want := range map[string]bool{
		VotersKey + "=1@kafka1:9093":               true,
		VotersKey + "=1@kafka1:9093,2@kafka2:9093": false,
		BootstrapKey + "=kafka1:9093":              true,
		BootstrapKey + "=localhost:9093":           true,
		BootstrapKey + "=localhost:9094":           false,
		BootstrapKey + "=controllers:9093":         false,
		BootstrapKey + "=kafka1:9093,kafka2:9093":  false,
	} {
		node, problem := load([]byte(base+quorum), Options{Release: release.Newest()})
		if problem != nil {
			t.Fatalf("%s: %v", quorum, problem)
		}
		if got := node.IsOnlyController(); got != want {
			t.Errorf("%s: IsOnlyController() = %t, want %t", quorum, got, want)
		}
	}
}
