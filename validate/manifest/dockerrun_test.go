package manifest

import (
	"fmt"
	"strings"
	"testing"
)

const localRun = "docker run -d --name k -e KAFKA_NODE_ID="

// startedContainers are scripts and CI files with their expected nodes. Each node is written
// as NAME=ID:LINE, where ID is the node.id ("?" if unknown) and LINE is where it is set.
var startedContainers = []struct{ file, text, want string }{
	{
		file: "a.sh",
		text: localRun + "7 " + confluentLocal,
		want: "container k=7:1",
	},
	{
		file: "a.sh",
		text: "ID=7\nsudo podman run -itp 9092:9092 --rm \\\n --env=KAFKA_NODE_ID=$ID " + confluentLocal,
		want: "container at line 2=7:3",
	},
	{
		file: "a.sh",
		text: "for i in 1 2; do docker run --name k$i -e KAFKA_NODE_ID=$i " + confluentLocal + "; done",
		want: "container k1=1:1, container k2=2:1",
	},
	{
		file: "a.sh",
		text: "up() { " + localRun + "$1 " + confluentLocal + "; }\ncase $1 in up) up 7;; esac",
		want: "container k=7:1",
	},
	{
		file: "a.sh",
		text: localRun + "$1 " + confluentLocal,
		want: "container k=?:1",
	},
	{
		file: "a.sh",
		text: "echo KAFKA_NODE_ID=7 > e\ndocker run --name k --env-file e " + confluentLocal,
		want: "container k=7:2",
	},
	{
		file: "a.sh",
		text: "export KAFKA_NODE_ID=7\ndocker run --name k -e KAFKA_NODE_ID " + confluentLocal,
		want: "container k=7:2",
	},
	{
		file: "a.sh",
		text: "docker run --name k $MORE " + confluentLocal,
		want: "not checked",
	},
	{
		file: "a.sh",
		text: "docker run --name k --env-file absent " + confluentLocal,
		want: "not checked",
	},
	{
		file: "a.sh",
		text: "docker run -e KAFKA_PROCESS_ROLES='broker apache/kafka",
		want: "not checked",
	},
	{
		file: "a.sh",
		text: "docker run --rm apache/kafka /opt/kafka/bin/kafka-topics.sh --list",
		want: "",
	},
	{
		file: "a.sh",
		text: "docker run --name k --new-switch -e KAFKA_NODE_ID=7 " + confluentLocal,
		want: "container k=7:1",
	},
	{
		file: "a.sh",
		text: "docker create --name k apache/kafka\ndocker cp config k:/mnt/shared",
		want: "not checked",
	},
	{
		file: "ci.yml",
		text: "jobs: {a: {steps: [{run: KAFKA_PROCESS_ROLES=broker ./start}]}}",
		want: "not checked",
	},
	{
		file: "a.sh",
		text: "echo docker run apache/kafka",
		want: "",
	},
	{
		file: "ci.yml",
		text: "jobs: {a: {services: {k: {image: " + confluentLocal + ", options: -e KAFKA_NODE_ID=7}}}}",
		want: "service a.k=7:1",
	},
	{
		file: "ci.yml",
		text: "jobs: {a: {services: {k: {image: " + confluentLocal + ", env: {KAFKA_NODE_ID: '${{ x }}'}}}}}",
		want: "service a.k=?:1",
	},
	{
		file: "ci.yml",
		text: "jobs: {a: {container: apache/kafka, steps: [{run: make}]}}",
		want: "",
	},
	{
		file: "ci.yml",
		text: "jobs: {a: {container: " + confluentLocal + ", steps: [{run: /etc/confluent/docker/run}]}}",
		want: "container a=1:1",
	},
	{
		file: "ci.yml",
		text: "env: {ID: 7}\njobs:\n a:\n  steps:\n  - run: |\n     true\n     " +
			localRun + "$ID " + confluentLocal,
		want: "container k=7:7",
	},
	{
		file: ".gitlab-ci.yml",
		text: "variables: {ID: 7}\n.base: {services: [postgres, " + confluentLocal + "]}\n" +
			"a: {extends: .base, variables: {KAFKA_NODE_ID: $ID, KAFKA_PROCESS_ROLES: 'broker,controller'}}",
		want: "service a.confluent-local=7:3",
	},
	{
		file: ".gitlab-ci.yml",
		text: "services: [" + confluentLocal + "]\na: {script: x}\nb: {script: y}",
		want: "service a.confluent-local=1:1",
	},
	{
		file: ".gitlab-ci.yml",
		text: "a: {extends: .elsewhere, services: [" + confluentLocal + "]}",
		want: "not checked",
	},
	{
		file: ".gitlab-ci.yml",
		text: "a:\n script:\n - ID=7\n - " + localRun + "$ID " + confluentLocal,
		want: "container k=7:4",
	},
}

func TestStartedContainers(t *testing.T) {
	for _, test := range startedContainers {
		result := readFile(test.file, test.text)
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
		if got := strings.Join(found, ", "); got != test.want || result.Err != nil {
			t.Errorf("%s\ngot  %q, %v\nwant %q", test.text, got, result.Err, test.want)
		}
	}
}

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
