package manifest

import (
	"fmt"
	"strings"
	"testing"
)

const localRun = "docker run -d --name k -e KAFKA_NODE_ID="

// startedContainers are files, each with the name, node.id and line of its nodes.
var startedContainers = []struct{ file, text, want string }{
	{"a.sh", localRun + "7 " + confluentLocal, "container k=7:1"},
	{
		"a.sh", "ID=7\nsudo podman run -itp 9092:9092 --rm \\\n --env=KAFKA_NODE_ID=$ID " + confluentLocal,
		"container at line 2=7:3",
	},
	{
		"a.sh", "for i in 1 2; do docker run --name k$i -e KAFKA_NODE_ID=$i " + confluentLocal + "; done",
		"container k1=1:1, container k2=2:1",
	},
	{"a.sh", "up() { " + localRun + "$1 " + confluentLocal + "; }\ncase $1 in up) up 7;; esac", "container k=7:1"},
	{"a.sh", localRun + "$1 " + confluentLocal, "container k=?:1"},
	{"a.sh", "echo KAFKA_NODE_ID=7 > e\ndocker run --name k --env-file e " + confluentLocal, "container k=7:2"},
	{"a.sh", "export KAFKA_NODE_ID=7\ndocker run --name k -e KAFKA_NODE_ID " + confluentLocal, "container k=7:2"},
	{"a.sh", "docker run --name k $MORE " + confluentLocal, "not checked"},
	{"a.sh", "docker run --name k --env-file absent " + confluentLocal, "not checked"},
	{"a.sh", "docker run -e KAFKA_PROCESS_ROLES='broker apache/kafka", "not checked"},
	{"a.sh", "docker run --rm apache/kafka /opt/kafka/bin/kafka-topics.sh --list", ""},
	{"a.sh", "docker run --name k --new-switch -e KAFKA_NODE_ID=7 " + confluentLocal, "container k=7:1"},
	{"a.sh", "docker create --name k apache/kafka\ndocker cp config k:/mnt/shared", "not checked"},
	{"ci.yml", "jobs: {a: {steps: [{run: KAFKA_PROCESS_ROLES=broker ./start}]}}", "not checked"},
	{"a.sh", "echo docker run apache/kafka", ""},
	{
		"ci.yml", "jobs: {a: {services: {k: {image: " + confluentLocal + ", options: -e KAFKA_NODE_ID=7}}}}",
		"service a.k=7:1",
	},
	{
		"ci.yml", "jobs: {a: {services: {k: {image: " + confluentLocal + ", env: {KAFKA_NODE_ID: '${{ x }}'}}}}}",
		"service a.k=?:1",
	},
	{"ci.yml", "jobs: {a: {container: apache/kafka, steps: [{run: make}]}}", ""},
	{
		"ci.yml", "jobs: {a: {container: " + confluentLocal + ", steps: [{run: /etc/confluent/docker/run}]}}",
		"container a=1:1",
	},
	{
		"ci.yml", "env: {ID: 7}\njobs:\n a:\n  steps:\n  - run: |\n     true\n     " + localRun + "$ID " + confluentLocal,
		"container k=7:7",
	},
	{
		".gitlab-ci.yml", "variables: {ID: 7}\n.base: {services: [postgres, " + confluentLocal + "]}\n" +
			"a: {extends: .base, variables: {KAFKA_NODE_ID: $ID, KAFKA_PROCESS_ROLES: 'broker,controller'}}",
		"service a.confluent-local=7:3",
	},
	{
		".gitlab-ci.yml", "services: [" + confluentLocal + "]\na: {script: x}\nb: {script: y}",
		"service a.confluent-local=1:1",
	},
	{".gitlab-ci.yml", "a: {extends: .elsewhere, services: [" + confluentLocal + "]}", "not checked"},
	{".gitlab-ci.yml", "a:\n script:\n - ID=7\n - " + localRun + "$ID " + confluentLocal, "container k=7:4"},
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
