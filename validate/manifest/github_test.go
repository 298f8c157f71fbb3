package manifest

import (
	"fmt"
	"strings"
	"testing"
)

// startedContainers are GitHub workflows with their expected nodes. Each node is written
// as NAME=ID:LINE, where ID is the node.id ("?" if unknown) and LINE is where it is set.
// A node that is left out is written as "not checked".
var startedContainers = []struct{ name, text, want string }{
	{
		name: "GitHub step with an unknown program",
		text: "jobs: {a: {steps: [{run: KAFKA_PROCESS_ROLES=broker ./start}]}}",
		want: "not checked",
	},
	{
		name: "GitHub service with options",
		text: "jobs: {a: {services: {k: {image: " + confluentLocal + ", options: -e KAFKA_NODE_ID=7}}}}",
		want: "service a.k=7:1",
	},
	{
		name: "GitHub service with an expression",
		text: "jobs: {a: {services: {k: {image: " + confluentLocal + ", env: {KAFKA_NODE_ID: '${{ x }}'}}}}}",
		want: "service a.k=?:1",
	},
	{
		name: "GitHub job container without a node",
		text: "jobs: {a: {container: apache/kafka, steps: [{run: make}]}}",
		want: "",
	},
	{
		name: "GitHub job container that starts a node",
		text: "jobs: {a: {container: " + confluentLocal + ", steps: [{run: /etc/confluent/docker/run}]}}",
		want: "container a=1:1",
	},
}

// summarizeContainers returns result in the format of the want field of startedContainers.
func summarizeContainers(result Result) string {
	var found []string
	for _, n := range result.Nodes {
		for i, line := range strings.Split(string(n.Text), "\n") {
			if id, ok := strings.CutPrefix(line, "node.id="); ok {
				id = strings.ReplaceAll(id, unknownValue, "?")
				found = append(found, fmt.Sprintf("%s=%s:%d", n.Name, id, n.Lines[i].Line))
			}
		}
	}
	for range result.LeftOut {
		found = append(found, "not checked")
	}
	return strings.Join(found, ", ")
}

func TestReadFindsStartedContainers(t *testing.T) {
	for _, test := range startedContainers {
		t.Run(test.name, func(t *testing.T) {
			result := readFile("ci.yml", test.text)
			if result.Err != nil {
				t.Fatalf("Read(%q) failed: %v", test.text, result.Err)
			}
			if got := summarizeContainers(result); got != test.want {
				t.Errorf("Read(%q) found %q, want %q", test.text, got, test.want)
			}
		})
	}
}

// FuzzStartedContainers verifies that no workflow causes a panic, and that every
// node has source positions.
func FuzzStartedContainers(f *testing.F) {
	for _, test := range startedContainers {
		f.Add(test.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, n := range readFile("ci.yml", text).Nodes {
			if len(n.Lines) == 0 {
				t.Errorf("%q: %s has no lines", text, n.Name)
			}
		}
	})
}
