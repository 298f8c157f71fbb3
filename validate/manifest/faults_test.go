package manifest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// kafkaPod is a pod of cp-kafka that starts, but for what a Service may add to it.
const kafkaPod = `apiVersion: v1
kind: Pod
metadata: {name: broker}
spec:
  #LINKS
  containers:
    - image: confluentinc/cp-kafka:7.9.0
      env:
        - {name: KAFKA_NODE_ID, value: "1"}
        - {name: KAFKA_PROCESS_ROLES, value: broker}
        - {name: KAFKA_ADVERTISED_LISTENERS, value: "X://broker:9092"}
        - {name: CLUSTER_ID, value: 4MXYyK7aQ0ybLjtrgZ0kMQ}
        #ENV
`

// deployment keeps its data in a claim, and has a probe.
const deployment = `apiVersion: apps/v1
kind: Deployment
metadata: {name: kafka}
spec:
  template:
    spec:
      securityContext: {fsGroup: 1000}
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
      containers:
        - image: apache/kafka:4.1.0
          readinessProbe: {tcpSocket: {port: 9092}}
          env: [{name: KAFKA_NODE_ID, value: "1"}, {name: KAFKA_PROCESS_ROLES, value: broker}, {name: KAFKA_LOG_DIRS, value: /data/kraft}]
          volumeMounts: [{name: data, mountPath: /data}]
`

func serviceOf(name, spec string) string {
	return "---\napiVersion: v1\nkind: Service\nmetadata: {name: " + name + "}\nspec: {" + spec + "}\n"
}

func composed(image, rest string) string {
	return "services:\n  k:\n    image: " + image + "\n" + rest
}

// The start scripts were read at the tags that faults.go names.
func TestFaults(t *testing.T) {
	const env = "    environment:\n      KAFKA_PROCESS_ROLES: broker\n      KAFKA_NODE_ID: 1\n"
	const heap = "      KAFKA_HEAP_OPTS: -Xmx256m -Xmx2g\n"
	const tooLarge = "heap-too-large KAFKA_HEAP_OPTS"
	for _, test := range []struct{ name, text, want string }{
		{"a Service named kafka", kafkaPod + serviceOf("kafka", "ports: [{port: 9092}]"), "container-exits KAFKA_PORT"},
		{"a large heap in an unknown image", composed("acme/kafka:1", "    mem_limit: 1g\n"+env+heap), tooLarge},
		{"the default heap of an unknown image", composed("acme/kafka:1", "    mem_limit: 1g\n"+env), ""},
		{"a fractional memory limit", composed("apache/kafka:4.1.0", "    mem_limit: 1.5g\n"+env+heap), tooLarge},
		{"a heap that fits", composed("apache/kafka:4.1.0", "    mem_limit: 2.5g\n"+env+heap), ""},
		{"a headless Service", kafkaPod + serviceOf("kafka", "clusterIP: None"), ""},
		{"a Service of another name", kafkaPod + serviceOf("my-kafka", ""), ""},
		{"no links", strings.Replace(kafkaPod, "#LINKS", "enableServiceLinks: false", 1) + serviceOf("kafka", ""), ""},
		{"a variable that hides the Service's", strings.Replace(kafkaPod, "#ENV", `- {name: KAFKA_PORT, value: ""}`, 1) + serviceOf("kafka", ""), ""},
		{"nothing advertised", composed("confluentinc/cp-kafka:7.9.0", env+"      CLUSTER_ID: x\n"), "container-exits KAFKA_ADVERTISED_LISTENERS"},
		{"apache/kafka advertises by itself", composed("apache/kafka:4.1.0", env), ""},
		{"Kafka 3.3 of Confluent", composed("confluentinc/cp-kafka:7.3.0", env+"      KAFKA_ADVERTISED_LISTENERS: X://k:1\n"), "container-exits KAFKA_ZOOKEEPER_CONNECT"},
		{"a controller that advertises", composed("apache/kafka:4.1.0", strings.Replace(env, "broker", "controller", 1)+"      KAFKA_ADVERTISED_LISTENERS: X://k:1\n"), "container-exits KAFKA_ADVERTISED_LISTENERS"},
		{"SASL without a login", composed("apache/kafka:4.1.0", env+"      KAFKA_ADVERTISED_LISTENERS: SASL_PLAINTEXT://k:1\n"), "container-exits KAFKA_OPTS"},
		{"a script of its own before", composed("confluentinc/cp-kafka:7.9.0", "    command: sh -c '/prepare.sh && /etc/confluent/docker/run'\n"+env), ""},
		{"Bitnami's variables elsewhere", composed("apache/kafka:4.1.0", "    environment: {KAFKA_CFG_PROCESS_ROLES: broker}\n"), "container-exits KAFKA_CFG_PROCESS_ROLES"},
		{"ZooKeeper and latest", composed("confluentinc/cp-kafka", "    environment: {KAFKA_ZOOKEEPER_CONNECT: 'zk:2181', KAFKA_ADVERTISED_LISTENERS: 'X://k:1'}\n"), "zookeeper-gone zookeeper.connect"},
		{"ZooKeeper and 7.9", composed("confluentinc/cp-kafka:7.9.0", "    environment: {KAFKA_ZOOKEEPER_CONNECT: 'zk:2181', KAFKA_ADVERTISED_LISTENERS: 'X://k:1'}\n"), ""},
		{"ZooKeeper and a tag that nobody knows", composed("confluentinc/cp-kafka:${TAG}", "    environment: {KAFKA_ZOOKEEPER_CONNECT: 'zk:2181', KAFKA_ADVERTISED_LISTENERS: 'X://k:1'}\n"), ""},
		{"a tag that nobody knows", composed("confluentinc/cp-kafka:${TAG}", env+"      KAFKA_ADVERTISED_LISTENERS: X://k:1\n"), ""},
		{"a cluster ID up to 3.6", composed("apache/kafka:3.6.0", env+"      CLUSTER_ID: mine\n"), "cluster-id-refused cluster.id"},
		{"any cluster ID from 3.7 on", composed("apache/kafka:3.7.0", env+"      CLUSTER_ID: mine\n"), ""},
		{"an image of a mirror", composed("mirror.example/bitnami/kafka:3.9", "    environment: {KAFKA_CFG_PROCESS_ROLES: broker, KAFKA_CFG_NODE_ID: 1}\n"), ""},
		{"quotes that belong to the options of Java", composed("apache/kafka:3.9.0", "    environment: [KAFKA_PROCESS_ROLES=broker, 'KAFKA_HEAP_OPTS=\"-Xmx1g -Xms1g\"']\n"), "container-exits KAFKA_HEAP_OPTS"},
		{"quotes around a variable", composed("apache/kafka:3.9.0", "    environment: [KAFKA_PROCESS_ROLES=broker, \"KAFKA_HEAP_OPTS=-Xmx1g -Xms1g\"]\n"), ""},
		{"an option that Java 17 does not have", composed("apache/kafka:4.1.0", env+"      KAFKA_OPTS: -XX:+PrintGCDateStamps\n"), "container-exits KAFKA_OPTS"},
		{"an option that Java may ignore", composed("apache/kafka:4.1.0", env+"      KAFKA_OPTS: -XX:+IgnoreUnrecognizedVMOptions -XX:+PrintGCDateStamps\n"), ""},
		{"an option of an older Java", composed("confluentinc/cp-kafka:7.9.0", env+"      KAFKA_OPTS: -XX:+UseConcMarkSweepGC\n      KAFKA_ADVERTISED_LISTENERS: X://k:1\n      CLUSTER_ID: x\n"), ""},
		{"a class of Confluent's elsewhere", composed("apache/kafka:4.1.0", env+"      KAFKA_METRIC_REPORTERS: io.confluent.metrics.reporter.ConfluentMetricsReporter\n"), "container-exits metric.reporters"},
		{"a class of Confluent's in its image", composed("confluentinc/cp-server:7.9.0", env+"      KAFKA_METRIC_REPORTERS: io.confluent.metrics.reporter.ConfluentMetricsReporter\n      KAFKA_ADVERTISED_LISTENERS: X://k:1\n      CLUSTER_ID: x\n"), ""},
		{"a Deployment whose new pod waits for the old one", deployment, "pods-never-ready strategy"},
		{"a Deployment that ends the old pod first", strings.Replace(deployment, "spec:", "spec:\n  strategy: {type: Recreate}", 1), ""},
		{"a volume where Kafka does not write", composed("apache/kafka:4.1.0", "    volumes: ['data:/var/lib/kafka/data']\n"+env), "data-not-on-volume log.dirs"},
		{"a volume where it does", composed("apache/kafka:4.1.0", "    volumes: ['data:/tmp']\n"+env), ""},
		{"a volume of an image that nobody knows", composed("corp/kafka:1", "    volumes: ['data:/srv']\n"+env), ""},
		{"a volume of an image that nobody knows, beside log.dirs", composed("corp/kafka:1", "    volumes: ['data:/srv']\n"+env+"      KAFKA_LOG_DIRS: /data\n"), "data-not-on-volume log.dirs"},
		{"a volume for secrets", composed("apache/kafka:4.1.0", "    volumes: ['secrets:/etc/kafka/secrets', './run.sh:/run.sh']\n"+env), ""},
		{"a volume above the image's own", composed("confluentinc/cp-kafka:7.9.0", "    volumes: ['data:/var/lib/kafka']\n"+env+"      KAFKA_ADVERTISED_LISTENERS: X://k:1\n      CLUSTER_ID: x\n"), "data-not-on-volume log.dirs"},
		{"a key twice", composed("apache/kafka:4.1.0", env+"      KAFKA_NODE_ID: 2\n"), "yaml-key-repeated KAFKA_NODE_ID"},
	} {
		t.Run(test.name, func(t *testing.T) {
			result := read(t, test.text)
			if len(result.Nodes) != 1 {
				t.Fatalf("%+v", result)
			}
			have := ""
			for _, f := range result.Nodes[0].Faults {
				have += f.Rule + " " + f.Key + "\n"
				if f.Line < 1 || f.Message == "" {
					t.Errorf("%+v", f)
				}
			}
			if strings.TrimSpace(have) != test.want {
				t.Errorf("faults %q, want %q", have, test.want)
			}
		})
	}
}

// Resources mean those of their own file, or else of the nearest directory; a copy for another environment is not meant.
func TestFilesTogether(t *testing.T) {
	workload := "apiVersion: v1\nkind: Pod\nmetadata: {name: p}\nspec: {containers: [{image: 'apache/kafka:4.1.0', envFrom: [{configMapRef: {name: c}}]}]}\n"
	configMap := func(id string) string {
		return "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\ndata: {KAFKA_NODE_ID: '" + id + "'}\n"
	}
	pool := func(role string) string {
		return "apiVersion: kafka.strimzi.io/v1\nkind: KafkaNodePool\nmetadata: {name: " + role + ", labels: {strimzi.io/cluster: my}}\nspec: {replicas: 1, roles: [" + role + "]}\n"
	}
	results := Read([]File{
		{"prod/kafka.yaml", []byte(workload)},
		{"prod/settings.yaml", []byte(configMap("1"))},
		{"dev/settings.yaml", []byte(configMap("2"))},
		{"base/kafka.yaml", []byte(workload)},
		{"strimzi/kafka.yaml", []byte("apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: {name: my}\nspec: {kafka: {version: 4.1.0}}\n")},
		{"strimzi/pools/a.yaml", []byte(pool("controller"))},
		{"strimzi/pools/b.yaml", []byte(pool("broker"))},
	}, Surroundings{})
	if n := results[0].Nodes; len(n) != 1 || !slices.Contains(n[0].lines(), "node.id=1") || n[0].Lines[1].File != "prod/settings.yaml" {
		t.Errorf("%+v", results[0])
	}
	if why := results[3].notes(); !strings.Contains(why, "defined in more than one file") {
		t.Errorf("%+v", results[3])
	}
	if len(results[4].Nodes) != 2 || !results[4].Scattered {
		t.Errorf("%+v", results[4])
	}
}

func TestInspect(t *testing.T) {
	result := readFile("-", `[{"Name": "/broker", "Config": {"Image": "confluentinc/cp-kafka:7.9.0", "Hostname": "ab12", "Cmd": ["/etc/confluent/docker/run"],
		"Env": ["KAFKA_NODE_ID=1", "KAFKA_PROCESS_ROLES=broker", "KAFKA_ADVERTISED_LISTENERS=X://b:1", "KAFKA_ZOOKEEPER_CONNECT=", "CLUSTER_ID=x"]},
		"Mounts": [{"Type": "volume", "Name": "data", "Destination": "/var/lib/kafka/data"}]}]`)
	if len(result.Nodes) != 1 {
		t.Fatalf("%+v", result)
	}
	n := result.Nodes[0]
	if n.Name != "container broker" || len(n.Faults) > 0 || n.Storage["/var/lib/kafka/data"].Source != "data" || strings.Contains(string(n.Text), "zookeeper") {
		t.Errorf("%+v\n%s", n, n.Text)
	}
	unknown := readFile("-", `[{"Name": "/k", "Config": {"Image": "apache/kafka:4.1.0", "Cmd": ["/start.sh"], "Env": ["KAFKA_PROCESS_ROLES=broker"]}}]`)
	if len(unknown.Nodes) > 0 || !strings.Contains(unknown.notes(), "uses an unknown start script") {
		t.Errorf("%+v", unknown)
	}
}

// A small file can ask for more containers than there is memory for.
func TestTooManyNodes(t *testing.T) {
	var text strings.Builder
	text.WriteString("services:\n  a: &a {image: 'apache/kafka:4.1.0', scale: 100, environment: {KAFKA_PROCESS_ROLES: broker}}\n")
	for i := range maxNodes / maxReplica {
		fmt.Fprintf(&text, "  s%d: *a\n", i)
	}
	if result := readFile("compose.yaml", text.String()); result.Err == nil {
		t.Errorf("%d nodes were read", len(result.Nodes))
	}
}
