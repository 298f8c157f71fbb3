package manifest

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

// preparedPod has an init container that shares an emptyDir with Kafka's container.
const preparedPod = `apiVersion: v1
kind: ConfigMap
metadata: {name: kafka}
data:
  server.properties: |
    process.roles=broker
    node.id=@ID@
    broker.rack=${RACK}
---
apiVersion: v1
kind: Pod
metadata: {name: kafka-4}
spec:
  volumes: [{name: template, configMap: {name: kafka}}, {name: shared, emptyDir: {}}]
  initContainers:
    - image: busybox
      env: [{name: RACK, valueFrom: {secretKeyRef: {name: s, key: rack}}}]
      volumeMounts: [{name: template, mountPath: /in}, {name: shared, mountPath: /out}]
      command: [sh, -c, INIT]
  containers:
    - image: apache/kafka:4.1.1
      volumeMounts: [{name: shared, mountPath: /mnt/shared/config}]
      MAIN
`

const (
	renderTemplate = `sed "s/@ID@/${HOSTNAME##*-}/" /in/server.properties | envsubst > /out/server.properties`
	startPrepared  = "command: [kafka-server-start.sh, /mnt/shared/config/server.properties]"
)

// preparedManifest returns preparedPod with the script of the init container and one more
// field of the main container.
func preparedManifest(initScript, mainContainer string) string {
	return strings.NewReplacer("INIT", strconv.Quote(initScript), "MAIN", mainContainer).Replace(preparedPod)
}

func TestInitContainerFiles(t *testing.T) {
	const rendered = "process.roles=broker node.id=4 broker.rack=${unknown}"
	for _, test := range []struct{ initScript, mainContainer, want string }{
		{renderTemplate, startPrepared, rendered},
		{renderTemplate, `env: [{name: KAFKA_NUM_PARTITIONS, value: "2"}]`, rendered + " num.partitions=2"},
		{
			renderTemplate + `; echo "export N=$((2 + 3))" > /out/env`,
			`command: [sh, -c, 'cd /mnt/shared/config; . ./env;` +
				` kafka-server-start.sh server.properties --override num.partitions=$N']`,
			rendered + " num.partitions=5",
		},
	} {
		result := mustRead(t, preparedManifest(test.initScript, test.mainContainer))
		if len(result.Nodes) != 1 || len(result.LeftOut) > 0 {
			t.Fatalf("%s: got %s, want 1 node", test.mainContainer, formatResult(result))
		}
		got := effectiveSettings(result.Nodes[0])
		if got != test.want || !strings.Contains(result.notes(), "Secret s") {
			t.Errorf("%s: got %q and notes %q, want %q", test.mainContainer, got, result.notes(), test.want)
		}
	}
}

func TestInitContainerNotFollowed(t *testing.T) {
	result := mustRead(t, preparedManifest(renderTemplate+"; perl -pi -e x /out/server.properties", startPrepared))
	if len(result.Nodes) > 0 || !strings.Contains(result.notes(), "perl") {
		t.Errorf("got %d nodes and notes %q, want a note that names perl", len(result.Nodes), result.notes())
	}
}

func TestKeysSetByBitnamiChart(t *testing.T) {
	manifest := strings.NewReplacer(
		"apache/kafka:4.1.1", "bitnamilegacy/kafka:4.0.0", "/mnt/shared/config", "/opt/bitnami/kafka/config",
		"env: [{", `env: [{name: KAFKA_MIN_ID, value: "100"}, {`, "node.id=@ID@", "", "broker.rack=${RACK}", "",
	).Replace(preparedManifest(`kafka_server_conf_set node.id $ID; kafka_server_conf_set "ssl.key.password" $P`, ""))

	const want = "process.roles=broker node.id=100 ssl.key.password=${unknown}"
	result := mustRead(t, manifest)
	if len(result.Nodes) != 1 || effectiveSettings(result.Nodes[0]) != want {
		t.Errorf("got %s, want one node with %q", formatResult(result), want)
	}
}

// scriptedService is a Compose file whose start scripts come from a bind mount and from
// configs. Tests replace COMMAND.
const scriptedService = `services:
  kafka:
    image: confluentinc/cp-kafka:7.3.0
    hostname: kafka-2
    environment: {KAFKA_PROCESS_ROLES: broker, KAFKA_NODE_ID: "1"}
    volumes: [./scripts:/scripts]
    configs: [{source: inline, target: /inline.sh}, from-file]
    command: COMMAND
configs:
  inline: {content: "export KAFKA_NODE_ID=$$((${BASE:-10} + $${HOSTNAME##*-}))"}
  from-file: {file: ./scripts/start.sh}
`

var serviceScripts = map[string]string{
	"d/scripts/start.sh": "#!/bin/sh\nexport KAFKA_NODE_ID=$(hostname | cut -d- -f2)\nexec /etc/confluent/docker/run\n",
	"d/scripts/kraft.sh": `sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
sed -i 's/cub zk-ready/true/' /etc/confluent/docker/ensure
echo "kafka-storage format -t $(kafka-storage random-uuid) -c /etc/kafka/kafka.properties" \
  >> /etc/confluent/docker/ensure`,
}

// TestComposeScripts checks, for each start script, the node.id of the resulting node or
// the reason why the node is left out.
func TestComposeScripts(t *testing.T) {
	const run = "; /etc/confluent/docker/run"
	for script, want := range map[string]string{
		"/scripts/start.sh":       "node.id=2",
		"sh /from-file":           "node.id=2",
		". /inline.sh" + run:      "node.id=12",
		"/scripts/kraft.sh" + run: "node.id=1",

		"/__cacert_entrypoint.sh /scripts/start.sh":                              "node.id=2",
		"rm -f /data/meta.properties; until nc -z db 1; do sleep 1; done" + run:  "node.id=1",
		"echo $$KAFKA_NODE_ID > /tmp/client.properties; chown 1 /data" + run:     "node.id=1",
		"sed -i s/a/b/ /etc/confluent/docker/configure" + run:                    "it runs sed",
		"echo 'export KAFKA_NODE_ID=2' >> /etc/confluent/docker/configure" + run: "it writes to",

		". /other.env" + run: "it sources /other.env",
		"exec /custom.sh":    "the start script custom.sh",
	} {
		command := "[sh, -c, " + strconv.Quote(script) + "]"
		result := readWith(t, strings.Replace(scriptedService, "COMMAND", command, 1), serviceScripts, nil)
		got := result.notes()
		for _, n := range result.Nodes {
			got += effectiveSettings(n)
			// Without the workaround, this image really exits.
			if strings.Contains(script, "kraft.sh") && len(n.Faults) > 0 {
				t.Errorf("script %q: got faults %v, want none", script, n.Faults)
			}
		}
		if !strings.Contains(got+" ", want+" ") && !strings.Contains(got, want+",") {
			t.Errorf("script %q: got %q, want %q", script, got, want)
		}
	}
}

func TestConnectWorkerIsNotANode(t *testing.T) {
	result := mustRead(t, `services: {connect: {image: confluentinc/cp-kafka-connect:7.8.0,
  command: [bash, -c, "/etc/confluent/docker/run & sleep infinity"]}}`)
	if len(result.Nodes)+len(result.LeftOut) > 0 {
		t.Errorf("got %s, want no node and no note", formatResult(result))
	}
}

func TestHostileScriptInManyReplicas(t *testing.T) {
	script := "echo " + strings.Repeat("$(echo ", 900) + strings.Repeat(")", 900) + "; kafka-server-start.sh /f"
	result := mustRead(t, `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: kafka}, spec: {replicas: 100,
  template: {spec: {containers: [{image: streaming, command: [sh, -c, "`+script+`"]}]}}}}`)
	if len(result.LeftOut) != 100 || result.scriptWork > 2*maxScriptWork {
		t.Errorf("got %d skipped nodes after %d units of work, want 100", len(result.LeftOut), result.scriptWork)
	}
}

// FuzzStartScripts checks that arbitrary scripts are interpreted quickly and yield valid
// positions.
func FuzzStartScripts(f *testing.F) {
	f.Add(renderTemplate, "kafka-server-start.sh /mnt/shared/config/server.properties")
	for _, script := range serviceScripts {
		f.Add(script, "/scripts/start.sh; . /inline.sh; /etc/confluent/docker/run")
	}

	f.Fuzz(func(t *testing.T, prepare, start string) {
		command := "[sh, -c, " + strconv.Quote(start) + "]"
		files := []File{
			{Name: "pod.yaml", Data: []byte(preparedManifest(prepare, "command: "+command))},
			{Name: "compose.yaml", Data: []byte(strings.Replace(scriptedService, "COMMAND", command, 1))},
		}

		started := time.Now()
		results := Read(files, Surroundings{ReadFile: func(string) ([]byte, error) { return []byte(prepare), nil }})
		if elapsed := time.Since(started); elapsed > 5*time.Second {
			t.Errorf("scripts %q and %q: took %s", prepare, start, elapsed)
		}

		for _, result := range results {
			for _, n := range result.Nodes {
				for _, at := range n.Lines {
					if at.Line < 1 {
						t.Errorf("scripts %q and %q: %s has the place %+v", prepare, start, n.Name, at)
					}
				}
			}
		}
	})
}
