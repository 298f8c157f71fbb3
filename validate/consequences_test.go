package validate_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// A replacement changes text in the files of some nodes of healthyCluster. nodes has one digit for each ID.
type replacement struct{ nodes, old, new string }

// editedCluster returns a healthy cluster with the replacements. A # in them stands for the node's ID.
func editedCluster(t *testing.T, shape string, replacements []replacement) []exampleFile {
	t.Helper()
	files := healthyCluster(shape)
	for _, r := range replacements {
		for _, id := range r.nodes {
			file := &files[id-'1']
			old := strings.ReplaceAll(r.old, "#", string(id))
			if !strings.Contains(file.Text, old) {
				t.Fatalf("%s does not contain %q", file.Name, old)
			}
			file.Text = strings.ReplaceAll(file.Text, old, strings.ReplaceAll(r.new, "#", string(id)))
		}
	}
	return files
}

// placesOf returns the errors and warnings as "severity rule key in NODES", with one digit for each node.
func placesOf(report *validate.Report) string {
	nodes := map[string]string{}
	for _, f := range report.Findings {
		if f.Severity > finding.Info {
			nodes[fmt.Sprintf("%s %s %s", f.Severity, f.Rule, f.Key)] += f.File[len("kafka"):][:1]
		}
	}

	var places []string
	for subject, ids := range nodes {
		places = append(places, subject+" in "+ids)
	}
	slices.Sort(places)
	return strings.Join(places, ", ")
}

// TestOneFindingPerMistake verifies that a mistake is reported once in each file that has it.
func TestOneFindingPerMistake(t *testing.T) {
	const enabled = "sasl.enabled.mechanisms="
	tests := map[string]struct {
		edits   []replacement
		ignored []string
		want    string
	}{
		"one server rejects all clients": {
			edits: []replacement{{"2", enabled + "PLAIN", enabled + "GSSAPI"}},
			want:  "error sasl-mechanism-differs sasl.enabled.mechanisms in 2",
		},
		"most servers reject all clients": {
			edits: []replacement{{"23", enabled + "PLAIN", enabled + "GSSAPI"}},
			want:  "error sasl-mechanism-differs sasl.enabled.mechanisms in 23",
		},
		"the first file has a copied ID": {
			edits: []replacement{{"4", "node.id=4", "node.id=5"}},
			want:  "error duplicate-node-id node.id in 4",
		},
		"a controller has a copied ID": {
			edits: []replacement{{"3", "node.id=3", "node.id=2"}},
			want:  "error duplicate-node-id node.id in 3",
		},
		"Kafka blames another key": {
			edits: []replacement{{"5", "PLAINTEXT://kafka5:9092,", ""}},
			want:  "error inter-broker-listener-missing advertised.listeners in 5",
		},
		"a wrong role": {
			edits: []replacement{{"5", "roles=broker", "roles=controller"}},
			want:  "error controller-listener-not-listed process.roles in 5",
		},
		"two files repeat a mistake": {
			edits: []replacement{{"45", "2@kafka2", "2@kafka3"}},
			want:  "error duplicate-voter-endpoint controller.quorum.voters in 45",
		},
		"two mistakes in one file": {
			edits: []replacement{{"4", "2@kafka2", "2@kafka3"}, {"4", "node.id=4", "node.id=5"}},
			want:  "error duplicate-node-id node.id in 4, error duplicate-voter-endpoint controller.quorum.voters in 4",
		},
		"an ignored finding hides no other": {
			edits:   []replacement{{"4", "2@kafka2", "2@kafka3"}},
			ignored: []string{"duplicate-voter-endpoint"},
			want:    "error voters-differ controller.quorum.voters in 4",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := editedCluster(t, "static dedicated wildcard", test.edits)
			report := checkFiles(t, files, validate.Options{Release: release.V4_3, Ignored: test.ignored})
			if got := placesOf(report); got != test.want {
				t.Errorf("after %q: got %q, want %q", test.edits, got, test.want)
			}
		})
	}
}

// TestRoutesToControllers verifies which addresses of a controller are accepted.
func TestRoutesToControllers(t *testing.T) {
	secondListener := []replacement{
		{"123", "names=CONTROLLER", "names=CONTROLLER,NEW"},
		{"123", "\nlisteners=", "\nlisteners=NEW://:9095,"},
		{"123", "advertised.listeners=", "advertised.listeners=NEW://kafka#:9095,"},
		{"123456", "map=", "map=NEW:PLAINTEXT,"},
	}
	newName := replacement{"4", "names=CONTROLLER", "names=NEW"}
	newPort := replacement{"4", ":9093", ":9095"}
	withSecond := func(edits ...replacement) []replacement { return slices.Concat(secondListener, edits) }

	tests := map[string]struct {
		quorum string
		edits  []replacement
		want   string
	}{
		"second listener":          {quorum: "static", edits: withSecond(newName, newPort)},
		"second listener, dynamic": {quorum: "dynamic", edits: withSecond(newName, newPort)},
		"a controller has moved": {
			quorum: "static",
			edits: withSecond(replacement{"2", "names=CONTROLLER,NEW", "names=NEW,CONTROLLER"},
				replacement{"2", "1:9093,2@kafka2:9093,3@kafka3:9093", "1:9095,2@kafka2:9095,3@kafka3:9095"}),
		},
		"new protocol on the old port": {
			quorum: "static",
			edits:  withSecond(newName),
			want:   "error security-protocol-differs controller.listener.names in 4",
		},
		"only one voter on the new port": {
			quorum: "static",
			edits:  withSecond(replacement{"4", "kafka2:9093", "kafka2:9095"}),
			want:   "error voters-differ controller.quorum.voters in 4",
		},
		"own entry on loopback": {quorum: "static", edits: []replacement{{"123", "#@kafka#", "#@localhost"}}},
		"another voter on loopback": {
			quorum: "static",
			edits:  []replacement{{"1", "2@kafka2", "2@localhost"}},
			want:   "error voters-differ controller.quorum.voters in 1",
		},
		"load balancer": {
			quorum: "static",
			edits:  []replacement{{"456", "@kafka", "@balancer"}},
			want:   "error voters-differ controller.quorum.voters in 456",
		},
		"all controller ports forwarded": {
			quorum: "static",
			edits: []replacement{
				{"123", "//:9093", "//:19093"}, {"123", "advertised.listeners=CONTROLLER://kafka#:9093\n", ""},
			},
			want: "error voter-endpoint-mismatch controller.quorum.voters in 123",
		},
		"all controllers behind proxies": {
			quorum: "static",
			edits:  []replacement{{"123", "//:9093", "//127.0.0.1:9093"}},
			want:   "error listener-unreachable listeners in 123",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := editedCluster(t, test.quorum+" dedicated wildcard", test.edits)
			if got := placesOf(checkFiles(t, files, validate.Options{Release: release.V4_3})); got != test.want {
				t.Errorf("after %q: got %q, want %q", test.edits, got, test.want)
			}
		})
	}
}
