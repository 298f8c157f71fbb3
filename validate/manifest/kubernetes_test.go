package manifest

import (
	"slices"
	"strings"
	"testing"
)

// podOf is a StatefulSet with an environment.
func podOf(env string) string {
	return `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka}
spec:
  replicas: 1
  ordinals: {start: 5}
  template:
    spec:
      containers:
        - image: apache/kafka:4.1.0
` + env
}

func TestWorkloads(t *testing.T) {
	for _, test := range []struct {
		name, text string
		want       []string
		note       string
	}{
		{
			name: "ordinals", want: []string{"node.id=5", "broker.rack=kafka-5"},
			text: podOf(`          env:
            - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: KAFKA_BROKER_RACK, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
`),
		},
		{
			name: "no namespace", want: []string{"node.id=${unknown}"}, note: "the value comes from metadata.namespace of the running pod",
			text: podOf("          env: [{name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}]\n"),
		},
		{
			name: "resources", want: []string{"node.id=${unknown}"}, note: "known only in the running container",
			text: podOf("          env: [{name: KAFKA_NODE_ID, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}]\n"),
		},
		{
			name: "a ConfigMap's key", want: []string{"node.id=7", "x=-7-"},
			text: podOf(`          env:
            - {name: ID, valueFrom: {configMapKeyRef: {name: c, key: id}}}
            - {name: KAFKA_NODE_ID, value: $(ID)}
            - {name: KAFKA_X, value: -$(ID)-}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: c}
data: {id: "7"}
`),
		},
		{
			name: "a key of no ConfigMap", want: []string{"node.id=${unknown}"}, note: "the value comes from key id of ConfigMap c",
			text: podOf("          env: [{name: KAFKA_NODE_ID, valueFrom: {configMapKeyRef: {name: c, key: id}}}]\n"),
		},
		{
			name: "another file", note: "loads variables from ConfigMap c, which is not defined in the given files",
			text: podOf("          env: [{name: KAFKA_NODE_ID, value: '1'}]\n          envFrom: [{configMapRef: {name: c}}]\n"),
		},
		{
			name: "a prefix", want: []string{"x=1", "node.id=1"},
			text: podOf(`          env: [{name: KAFKA_NODE_ID, value: '1'}, {value: lost}, lost]
          envFrom: [{prefix: KAFKA_, configMapRef: {name: c}}]
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: c}, data: {X: "1"}}
`),
		},
		{
			name: "a script that does more", note: "the container's command modifies the configuration",
			text: podOf(`          command: [sh, -c]
          args: ["sed -i /node/d /opt/kafka/config/server.properties; exec /etc/kafka/docker/run"]
          env: [{name: KAFKA_PROCESS_ROLES, value: broker}]
`),
		},
		{
			name: "a condition and an unset", want: []string{"process.roles=broker", "node.id=1"},
			text: podOf(`          command: [sh, -c]
          args: ["if true; then export KAFKA_NODE_ID=1; fi; unset KAFKA_X; exec /etc/kafka/docker/run"]
          env: [{name: KAFKA_PROCESS_ROLES, value: broker}, {name: KAFKA_X, value: x}]
`),
		},
		{
			name: "a script that counts from 100", want: []string{"process.roles=broker", "advertised.listeners=X://pod-ip-kafka-5:9092", "node.id=105", "listeners=X://0.0.0.0:9092"},
			text: podOf(`          command:
            - bash
            - -ec
            - |
              # the pod's number
              ORDINAL=${HOSTNAME##*-}
              export KAFKA_NODE_ID=$((100 + ORDINAL)) \
                KAFKA_ADVERTISED_LISTENERS="X://${POD_IP}:9092"
              echo "node; $KAFKA_NODE_ID" && exec /etc/kafka/docker/run
          env: [{name: KAFKA_PROCESS_ROLES, value: broker}, {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
`),
		},
		{
			name: "a script that numbers the nodes", want: []string{"process.roles=broker", "node.id=5"},
			text: podOf(`          command: [sh, -c]
          args: ["export KAFKA_NODE_ID=${HOSTNAME##*-}; exec /etc/kafka/docker/run"]
          env: [{name: KAFKA_PROCESS_ROLES, value: broker}]
`),
		},
		{
			name: "a mounted file", note: "may be mounted at /opt/kafka/config/server.properties",
			text: podOf(`          volumeMounts: [{name: c, mountPath: /opt/kafka/config/server.properties, subPath: server.properties}]
          env: [{name: KAFKA_PROCESS_ROLES, value: broker}]
`),
		},
		{
			name: "an empty volume over the settings", want: []string{"process.roles=broker"},
			text: podOf(`          volumeMounts: [{name: c, mountPath: /opt/kafka/config}]
          env: [{name: KAFKA_PROCESS_ROLES, value: broker}]
      volumes: [{name: c, emptyDir: {}}]
`),
		},
		{
			name: "a volume that an init container fills", note: "may be mounted at /opt/kafka/config",
			text: podOf(`          volumeMounts: [{name: c, mountPath: /opt/kafka/config}]
          env: [{name: KAFKA_PROCESS_ROLES, value: broker}]
      initContainers: [{name: fill, image: busybox, volumeMounts: [{name: c, mountPath: /config}]}]
      volumes: [{name: c, emptyDir: {}}]
`),
		},
		{
			name: "a name nobody knows", want: []string{"node.id=${unknown}"}, note: "the value comes from metadata.name of the running pod",
			text: strings.Replace(podOf("          env: [{name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]\n"), "StatefulSet", "Deployment", 1),
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			result := read(t, test.text)
			notes := result.notes()
			if !strings.Contains(notes, test.note) || test.note == "" && notes != "" {
				t.Errorf("notes %q, want %q", notes, test.note)
			}
			if len(result.Nodes) != min(len(test.want), 1) {
				t.Fatalf("nodes %+v", result.Nodes)
			}
			if len(test.want) > 0 && !slices.Equal(result.Nodes[0].lines(), test.want) {
				t.Errorf("properties %q, want %q", result.Nodes[0].lines(), test.want)
			}
		})
	}
}

// TestVolumes wants the name of a volume for what two pods may have in common, and the root of a file system known.
func TestVolumes(t *testing.T) {
	for _, test := range []struct {
		volume, mount, source string
		root                  bool
	}{
		{"persistentVolumeClaim: {claimName: one}", "", "claim one", true},
		{"persistentVolumeClaim: {claimName: one}", ", subPath: a", "claim one/a", false},
		{"persistentVolumeClaim: {claimName: one}", ", subPathExpr: $(POD_NAME)", "claim one/kafka-5", false},
		{"nfs: {server: n, path: /kafka}", "", "n:/kafka", false},
		{"hostPath: {path: /srv}", "", "kafka-5/data", false},
		{"emptyDir: {}", "", "", false},
		{"other: {}", "", "", false},
	} {
		result := read(t, podOf(`          volumeMounts: [{name: data, mountPath: /data`+test.mount+`}]
          env: [{name: KAFKA_PROCESS_ROLES, value: broker}, {name: KAFKA_LOG_DIRS, value: /data}]
      volumes: [{name: data, `+test.volume+`}]
`))
		if have := result.Nodes[0].Storage["/data"]; have.Source != test.source || have.Root != test.root {
			t.Errorf("%s%s: %+v", test.volume, test.mount, have)
		}
	}
}

func TestManyReplicas(t *testing.T) {
	result := read(t, strings.Replace(podOf("          env: [{name: KAFKA_NODE_ID, value: '1'}]\n"), "replicas: 1", "replicas: 100000000", 1))
	if len(result.Nodes) != maxReplica || len(result.Notes) != 1 || !strings.Contains(result.Notes[0], "only the first") {
		t.Errorf("%d nodes, notes %q", len(result.Nodes), result.Notes)
	}
}

func TestConfigMapText(t *testing.T) {
	for text, why := range map[string]string{
		"process.roles=broker\nnode.id=1\n":                  "",
		"process.roles: broker\nbroker.id 1\n# ${x}\n":       "",
		"process.roles=broker\n":                             "the file has no node.id",
		"process.roles=broker\nnode.id=@@ID@@\n":             "the file is a template that contains @@",
		"process.roles=broker\nnode.id=1\nlog.dirs=$(D)/x\n": "the file is a template that contains $(",
	} {
		if have := (&Node{Text: []byte(text)}).incomplete(); !strings.HasPrefix(have, why) || why == "" && have != "" {
			t.Errorf("%q: %q, want %q", text, have, why)
		}
	}
	if (&node{value: "xprocess.roles=\nprocess.rolesx=\n"}).isServerProperties() || !(&node{value: " process.roles"}).isServerProperties() {
		t.Error("the key is found where it is not, or not where it is")
	}
}

func TestStrimziLeftOut(t *testing.T) {
	pool := func(cluster, role string) string {
		return "---\napiVersion: kafka.strimzi.io/v1\nkind: KafkaNodePool\nmetadata: {name: p, labels: {strimzi.io/cluster: " + cluster + "}}\n" +
			"spec: {replicas: 1, roles: [" + role + "]}\n"
	}
	kafka := "apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: {name: my}\nspec: {kafka: {listeners: [{name: x, port: p}, {name: s, port: 9094, authentication: {type: oauth}}]}}\n"
	for text, note := range map[string]string{
		kafka + pool("other", "controller"):                                                   "its KafkaNodePool resources are not in the given files",
		strings.Replace(kafka, "spec: {", "spec: {zookeeper: {}, ", 1) + pool("my", "broker"): "it uses ZooKeeper",
	} {
		result := read(t, text)
		if len(result.Nodes) > 0 || !strings.Contains(result.notes(), note) {
			t.Errorf("%+v, want %q", result, note)
		}
	}
	result := read(t, kafka+pool("my", "broker, controller"))
	if len(result.Nodes) != 1 || result.Nodes[0].Release != nil {
		t.Fatalf("%+v", result)
	}
	if text := string(result.Nodes[0].Text); !strings.Contains(text, "S-9094:SASL_PLAINTEXT") || strings.Contains(text, "X-p") {
		t.Errorf("text\n%s", text)
	}
	if strimziOwns("controller.quorum.fetch.timeout.ms") || !strimziOwns("controller.quorum.voters") || strimziOwns("num.partitions") {
		t.Error("keys of the operator")
	}
}

func TestIsYAML(t *testing.T) {
	for name, want := range map[string]bool{"a.yml": true, "b/c.YAML": true, "server.properties": false, "yaml": false} {
		if IsYAML(name) != want {
			t.Error(name)
		}
	}
}
