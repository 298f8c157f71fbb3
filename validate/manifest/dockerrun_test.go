package manifest

import (
	"fmt"
	"strings"
	"testing"
)

// runWithNodeID is the start of a command line. The node ID and the image must follow.
const runWithNodeID = "docker run -d --name k -e KAFKA_NODE_ID="

// startedContainers are scripts and CI files with their expected nodes. Each node is written
// as NAME=ID:LINE, where ID is the node.id ("?" if unknown) and LINE is where it is set.
// A node that is left out is written as "not checked".
var startedContainers = []struct{ name, file, text, want string }{
	{
		name: "literal ID",
		file: "a.sh",
		text: runWithNodeID + "7 " + confluentLocal,
		want: "container k=7:1",
	},
	{
		name: "podman with sudo and continued lines",
		file: "a.sh",
		text: "ID=7\nsudo podman run -itp 9092:9092 --rm \\\n --env=KAFKA_NODE_ID=$ID " + confluentLocal,
		want: "container at line 2=7:3",
	},
	{
		name: "loop",
		file: "a.sh",
		text: "for i in 1 2; do docker run --name k$i -e KAFKA_NODE_ID=$i " + confluentLocal + "; done",
		want: "container k1=1:1, container k2=2:1",
	},
	{
		name: "function called from a case",
		file: "a.sh",
		text: "up() { " + runWithNodeID + "$1 " + confluentLocal + "; }\ncase $1 in up) up 7;; esac",
		want: "container k=7:1",
	},
	{
		name: "ID from a script argument",
		file: "a.sh",
		text: runWithNodeID + "$1 " + confluentLocal,
		want: "container k=?:1",
	},
	{
		name: "generated env file",
		file: "a.sh",
		text: "echo KAFKA_NODE_ID=7 > e\ndocker run --name k --env-file e " + confluentLocal,
		want: "container k=7:2",
	},
	{
		name: "inherited variable",
		file: "a.sh",
		text: "export KAFKA_NODE_ID=7\ndocker run --name k -e KAFKA_NODE_ID " + confluentLocal,
		want: "container k=7:2",
	},
	{
		name: "unknown options",
		file: "a.sh",
		text: "docker run --name k $MORE " + confluentLocal,
		want: "not checked",
	},
	{
		name: "missing env file",
		file: "a.sh",
		text: "docker run --name k --env-file absent " + confluentLocal,
		want: "not checked",
	},
	{
		name: "unclosed quote",
		file: "a.sh",
		text: "docker run -e KAFKA_PROCESS_ROLES='broker apache/kafka",
		want: "not checked",
	},
	{
		name: "tool instead of a node",
		file: "a.sh",
		text: "docker run --rm apache/kafka /opt/kafka/bin/kafka-topics.sh --list",
		want: "",
	},
	{
		name: "unrecognized switch",
		file: "a.sh",
		text: "docker run --name k --new-switch -e KAFKA_NODE_ID=7 " + confluentLocal,
		want: "container k=7:1",
	},
	{
		name: "configuration copied into the container",
		file: "a.sh",
		text: "docker create --name k apache/kafka\ndocker cp config k:/mnt/shared",
		want: "not checked",
	},
	{
		name: "GitHub step with an unknown program",
		file: "ci.yml",
		text: "jobs: {a: {steps: [{run: KAFKA_PROCESS_ROLES=broker ./start}]}}",
		want: "not checked",
	},
	{
		name: "command that is only printed",
		file: "a.sh",
		text: "echo docker run apache/kafka",
		want: "",
	},
	{
		name: "GitHub service with options",
		file: "ci.yml",
		text: "jobs: {a: {services: {k: {image: " + confluentLocal + ", options: -e KAFKA_NODE_ID=7}}}}",
		want: "service a.k=7:1",
	},
	{
		name: "GitHub service with an expression",
		file: "ci.yml",
		text: "jobs: {a: {services: {k: {image: " + confluentLocal + ", env: {KAFKA_NODE_ID: '${{ x }}'}}}}}",
		want: "service a.k=?:1",
	},
	{
		name: "GitHub job container without a node",
		file: "ci.yml",
		text: "jobs: {a: {container: apache/kafka, steps: [{run: make}]}}",
		want: "",
	},
	{
		name: "GitHub job container that starts a node",
		file: "ci.yml",
		text: "jobs: {a: {container: " + confluentLocal + ", steps: [{run: /etc/confluent/docker/run}]}}",
		want: "container a=1:1",
	},
	{
		name: "GitHub step with docker run",
		file: "ci.yml",
		text: "env: {ID: 7}\njobs:\n a:\n  steps:\n  - run: |\n     true\n     " +
			runWithNodeID + "$ID " + confluentLocal,
		want: "container k=7:7",
	},
	{
		name: "GitLab job that extends a template",
		file: ".gitlab-ci.yml",
		text: "variables: {ID: 7}\n.base: {services: [postgres, " + confluentLocal + "]}\n" +
			"a: {extends: .base, variables: {KAFKA_NODE_ID: $ID, KAFKA_PROCESS_ROLES: 'broker,controller'}}",
		want: "service a.confluent-local=7:3",
	},
	{
		name: "GitLab service shared by two jobs",
		file: ".gitlab-ci.yml",
		text: "services: [" + confluentLocal + "]\na: {script: x}\nb: {script: y}",
		want: "service a.confluent-local=1:1",
	},
	{
		name: "GitLab job that extends a missing template",
		file: ".gitlab-ci.yml",
		text: "a: {extends: .elsewhere, services: [" + confluentLocal + "]}",
		want: "not checked",
	},
	{
		name: "GitLab script with docker run",
		file: ".gitlab-ci.yml",
		text: "a:\n script:\n - ID=7\n - " + runWithNodeID + "$ID " + confluentLocal,
		want: "container k=7:4",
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
			result := readFile(test.file, test.text)
			if result.Err != nil {
				t.Fatalf("Read(%q) failed: %v", test.text, result.Err)
			}
			if got := summarizeContainers(result); got != test.want {
				t.Errorf("Read(%q) found %q, want %q", test.text, got, test.want)
			}
		})
	}
}

// FuzzStartedContainers verifies that no script or CI file causes a panic, and that every
// node has source positions.
func FuzzStartedContainers(f *testing.F) {
	for _, test := range startedContainers {
		f.Add(test.text, IsScript(test.file))
	}
	f.Fuzz(func(t *testing.T, text string, isScript bool) {
		name := ".gitlab-ci.yml"
		if isScript {
			name = "a.sh"
		}
		for _, n := range readFile(name, text).Nodes {
			if len(n.Lines) == 0 {
				t.Errorf("%q: %s has no lines", text, n.Name)
			}
		}
	})
}
