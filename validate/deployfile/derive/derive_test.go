package derive

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/validate/deployfile/container"
	"github.com/kraftctl/kraftctl/validate/deployfile/keyval"
	"github.com/kraftctl/kraftctl/validate/deployfile/workspace"
)

// derive returns what becomes of the replicas of one container.
func derive(replicas int, replica func(index int) *container.Container) (*workspace.Draft, container.Outcome) {
	w := workspace.New(workspace.Surroundings{})
	r := &w.NewDrafts([]workspace.File{{Name: "compose.yaml"}})[0]
	return r, AddContainers(w, r, container.ReplicaSet{Count: replicas, Replica: replica})
}

func TestAddContainers(t *testing.T) {
	const image = "apache/kafka:4.1.0"
	tests := []struct {
		name, image, script string
		wantLine            string // a line of the node's properties
		wantReason          string // why the node is left out
	}{
		{name: "default command", image: image, wantLine: "node.id=1"},
		{name: "export", image: image, script: "export KAFKA_NODE_ID=2; /etc/kafka/docker/run", wantLine: "node.id=2"},
		{name: "tool", image: image, script: "kafka-topics.sh --list"},
		{name: "unknown script", image: image, script: "/start.sh", wantReason: "start.sh is not in the given files"},
		{
			name: "unknown edit", image: image, script: "patch /etc/kafka/server.properties; /etc/kafka/docker/run",
			wantReason: "it runs patch on a configuration file",
		},
		{name: "old image", image: "confluentinc/cp-kafka:7.2.0", wantReason: "is older than Kafka 3.3"},
		{
			name: "own file", image: "team/broker", wantLine: "node.id=3",
			script: "echo process.roles=broker > /a; kafka-server-start.sh /a --override node.id=3",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			env := keyval.Settings{{Name: "KAFKA_PROCESS_ROLES", Value: "broker"}, {Name: "KAFKA_NODE_ID", Value: "1"}}
			c := &container.Container{Image: test.image, Env: env}
			if test.script != "" {
				c.Command = []string{"sh", "-c", test.script}
			}
			r, got := derive(1, func(int) *container.Container { return c })

			want := container.Outcome{HasNodes: test.wantLine != "", HasLeftOut: test.wantReason != ""}
			if got != want {
				t.Fatalf("outcome = %+v, want %+v; left out: %+v", got, want, r.LeftOut)
			}
			if got.HasNodes && !strings.Contains(string(r.Nodes[0].Text), "\n"+test.wantLine+"\n") {
				t.Errorf("properties = %q, want the line %q", r.Nodes[0].Text, test.wantLine)
			}
			if got.HasLeftOut && !strings.Contains(r.LeftOut[0].Because, test.wantReason) {
				t.Errorf("reason = %q, want %q", r.LeftOut[0].Because, test.wantReason)
			}
		})
	}
}

// Most containers of a repository do not run Kafka, and must stay cheap.
func TestOtherProgramIsOnlySampled(t *testing.T) {
	pod := &container.Pod{InitContainers: func() []container.InitContainer {
		t.Fatal("the init containers of another program were read")
		return nil
	}}
	const replicas = 1000
	read := 0
	r, got := derive(replicas, func(int) *container.Container {
		read++
		return &container.Container{Image: "app", Pod: pod}
	})
	if got != (container.Outcome{}) || r.Err != nil || read == replicas {
		t.Errorf("outcome = %+v and error = %v after %d replicas, want nothing after a sample", got, r.Err, read)
	}
}
