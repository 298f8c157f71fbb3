package manifest

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

// serverPod runs kafka-server-start with a file from a ConfigMap.
const serverPod = `apiVersion: v1
kind: ConfigMap
metadata: {name: kafka}
data:
  kafka.conf: |
    process.roles=broker
    num.partitions=3
  start.sh: |
    #!/bin/sh
    cp /config/kafka.conf /tmp/server.properties
    echo "node.id=$((ID + 1))" >> /tmp/server.properties
    exec kafka-server-start /tmp/server.properties
---
apiVersion: v1
kind: Pod
metadata: {name: kafka-4}
spec:
  volumes: [{name: config, configMap: {name: kafka}}]
  initContainers: []
  containers:
    - image: example.com/streaming:1
      env:
        - {name: ID, value: "7"}
        - {name: RACK, valueFrom: {secretKeyRef: {name: s, key: rack}}}
      volumeMounts: [{name: config, mountPath: /config}]
      command: COMMAND
`

const directCommand = `[/opt/kafka/bin/kafka-server-start.sh, /config/kafka.conf, --override, "node.id=$(ID)"]`

// readServerPod reads serverPod with a command, after applying pairs of old and new
// strings.
func readServerPod(t *testing.T, command string, replacements ...string) Result {
	t.Helper()
	manifest := strings.Replace(serverPod, "COMMAND", command, 1)
	return mustRead(t, strings.NewReplacer(replacements...).Replace(manifest))
}

// effectiveSettings returns the last value of each key as KEY=VALUE, separated by spaces.
func effectiveSettings(n Node) string {
	props, _ := java.ParseProperties(n.Text)
	var all []string
	for _, entry := range props.EffectiveEntries() {
		all = append(all, entry.Key+"="+entry.Value)
	}
	return strings.Join(all, " ")
}

func TestServerStart(t *testing.T) {
	const base = "process.roles=broker num.partitions=3 "
	tests := []struct {
		name         string
		command      string
		replacements []string
		want         string
		wantUnknown  []string
	}{
		{name: "direct", command: directCommand, want: base + "node.id=7"},
		{
			name:         "known image, whose variables do not apply",
			command:      directCommand,
			replacements: []string{"example.com/streaming:1", "confluentinc/cp-kafka:8.0.0", "RACK", "KAFKA_RACK"},
			want:         base + "node.id=7",
		},
		{
			name:         "subPath",
			command:      directCommand,
			replacements: []string{"/config}", "/k, subPath: kafka.conf}", "/config/kafka.conf", "/k"},
			want:         base + "node.id=7",
		},
		{
			name:    "items",
			command: directCommand,
			replacements: []string{
				"configMap: {name: kafka}", "configMap: {name: kafka, items: [{key: kafka.conf, path: a/b}]}",
				"/config/kafka.conf", "/config/a/b",
			},
			want: base + "node.id=7",
		},
		{
			name: "shell with unknown overrides",
			command: `[sh, -c, 'exec kafka-server-start.sh /config/kafka.conf --override node.id=${HOSTNAME##*-}` +
				` --override broker.rack=$RACK --override=num.partitions=$(nproc)']`,
			want:        "process.roles=broker node.id=4 broker.rack=${unknown} num.partitions=${unknown}",
			wantUnknown: []string{"broker.rack", "num.partitions"},
		},
		{name: "script in a ConfigMap", command: "[/config/start.sh]", want: base + "node.id=8"},
		{
			name: "here-document",
			command: `[sh, -c, "cat > /tmp/k <<EOF\nprocess.roles=broker\nnode.id=$ID\nbroker.rack=$RACK\nEOF\n` +
				`kafka-server-start.sh /tmp/k --override broker.rack=a"]`,
			replacements: []string{"process.roles=broker\n    num", "num"},
			want:         "process.roles=broker node.id=7 broker.rack=a",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			result := readServerPod(t, test.command, test.replacements...)
			if len(result.Nodes) != 1 || len(result.LeftOut) > 0 {
				t.Fatalf("got %d nodes and skipped %v, want 1 node", len(result.Nodes), result.LeftOut)
			}
			n := result.Nodes[0]
			if got := effectiveSettings(n); got != test.want {
				t.Errorf("got settings %q, want %q", got, test.want)
			}
			if !slices.Equal(n.Unknown, test.wantUnknown) || len(n.Faults) > 0 {
				t.Errorf("got unknown keys %q and faults %v, want only %q", n.Unknown, n.Faults, test.wantUnknown)
			}
		})
	}
}

func TestServerStartNotChecked(t *testing.T) {
	for script, want := range map[string]string{
		"cp /config/kafka.conf /k; /prepare; kafka-server-start.sh /k":         "has no node.id",
		"kafka-server-start.sh /config/missing":                                "content of the file",
		"kafka-server-start.sh /config/kafka.conf $MORE":                       "argument that is unknown",
		"kafka-server-start.sh /config/kafka.conf --override process.roles=$R": "process.roles is unknown",
		"cat /config/kafka.conf /more > /k; kafka-server-start.sh /k":          "adds unknown lines",
		"if check; then kafka-server-start /a; else kafka-server-start /b; fi": "depend on a condition",
		"kafka-server-start.sh /config/kafka.conf; fi":                         "not a valid shell script",
	} {
		result := readServerPod(t, "[sh, -c, '"+script+"']")
		if len(result.Nodes) > 0 || !strings.Contains(result.notes(), want) {
			t.Errorf("script %q: got %d nodes and notes %q, want %q", script, len(result.Nodes), result.notes(), want)
		}
	}
}

func TestServerStartPlaces(t *testing.T) {
	n := readServerPod(t, `
        - sh
        - -c
        - >-
          kafka-server-start.sh /config/kafka.conf
          --override advertised.listeners=A://a:1
          --override listeners=A://:1
          --override node.id=1 --override "sasl.jaas.config=M required password=\"hunter2\";"`).Nodes[0]

	props, _ := java.ParseProperties(n.Text)
	for key, want := range map[string]int{"num.partitions": 7, "advertised.listeners": 31, "listeners": 32} {
		entry, _ := props.Lookup(key)
		if got := n.Lines[entry.KeyPos.Line-1].Line; got != want {
			t.Errorf("%s: got line %d, want %d", key, got, want)
		}
	}
	for _, at := range n.Lines {
		if strings.Contains(at.Excerpt, "hunter2") {
			t.Errorf("line %d shows a password: %q", at.Line, at.Excerpt)
		}
	}
}

func TestClusterIDOfEnsure(t *testing.T) {
	for initContainer, want := range map[string]string{
		"args: [ensure, --cluster-id, abc]":                              "abc",
		"command: [sh, -c, '/tools/kraftctl ensure --cluster-id=abc']":   "abc",
		"args: [ensure, --cluster-id, $(C)], env: [{name: C, value: x}]": "x",
		"args: [ensure, --cluster-id, $(C)]":                             "",
		"args: [ensure, --cluster-id, auto]":                             "",
		"args: [other, --cluster-id, abc]":                               "",
	} {
		result := readServerPod(t, directCommand, "initContainers: []", "initContainers: [{"+initContainer+"}]")
		if got := result.Nodes[0].ClusterID; got != want {
			t.Errorf("init container %q: got cluster ID %q, want %q", initContainer, got, want)
		}
	}
}
