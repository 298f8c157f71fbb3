//go:build conformance

package conformance

import (
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/testkit/golden"
)

// TestListenerValues lets Kafka judge values of every key behind a listener's prefix, and compares
// the verdicts with the tables in kraft/config. With -update, it writes the tables.
func TestListenerValues(t *testing.T) {
	beginParallel(t)
	source, err := filepath.Abs(filepath.Join("testdata", "ListenerValues.java"))
	if err != nil {
		t.Fatal(err)
	}

	// golden.Check takes a path relative to testdata.
	const tables = "../../kraft/config/testdata/listener-values"
	base, err := filepath.Abs(filepath.Join("testdata", tables, "server.properties"))
	if err != nil {
		t.Fatal(err)
	}

	for _, version := range sample(1, []string{newestVersion, "3.9.2"}) {
		t.Run(version, func(t *testing.T) {
			got := fetchKafka(t, version).tool(t, source, base).mustSucceed(t, "ListenerValues.java")
			golden.Check(t, filepath.Join(tables, version+".tsv"), got.stdout)
		})
	}
}

// TestListenerValueStarts starts nodes with an invalid value behind a prefix, to verify which
// listeners a node reads. The nodes can be formatted, and preflight must predict each outcome.
func TestListenerValueStarts(t *testing.T) {
	beginParallel(t)
	tests := []struct {
		name     string
		roles    string
		listener string
		starts   bool
	}{
		{name: "controller listener of a broker", roles: "broker", listener: "controller"},
		{name: "broker listener", roles: combinedRoles, listener: "plaintext"},
		{name: "controller listener", roles: "controller", listener: "controller"},
		{name: "inter-broker listener of a controller", roles: "controller", listener: "plaintext", starts: true},
	}

	for _, version := range sample(1, []string{newestVersion, "3.9.2"}) {
		for _, tt := range sample(2, tests) {
			t.Run(version+"/"+tt.name, func(t *testing.T) {
				k := fetchKafka(t, version)
				n := newNode(t, k, 1, tt.roles)
				n.set("listener.name."+tt.listener+".ssl.client.auth", "true")
				nodes := []*node{n}
				if !n.isController() {
					nodes = append(nodes, newNode(t, k, 2, "controller"))
				}
				staticQuorum(t, nodes...)
				n.format(t)

				if !tt.starts {
					checkRefusal(t, n, predictRefusal(t, n, "--kafka-version", version))
					return
				}
				runCommand(t, n.dir, kraftctl(t), "preflight", n.conf, "--kafka-version", version).
					mustSucceed(t, "preflight")
				n.start(t)
				n.waitUntilReady(t)
			})
		}
	}
}
