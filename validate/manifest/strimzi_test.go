package manifest

import (
	"fmt"
	"strings"
	"testing"
)

// strimziKafka is a Kafka resource named "my". The port of its first listener is invalid.
const strimziKafka = `apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: my}
spec: {kafka: {listeners: [{name: x, port: p}, {name: s, port: 9094, authentication: {type: oauth}}]}}
`

// nodePool returns a YAML document with a KafkaNodePool that has one replica.
func nodePool(name, cluster, roles string) string {
	return fmt.Sprintf(`---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: %s, labels: {strimzi.io/cluster: %s}}
spec: {replicas: 1, roles: [%s]}
`, name, cluster, roles)
}

func TestStrimziClusterIsLeftOut(t *testing.T) {
	t.Run("pool of another cluster", func(t *testing.T) {
		result := mustRead(t, strimziKafka+nodePool("p", "other", "controller"))
		checkNoNode(t, result, "its KafkaNodePool resources are not in the given files")
	})
	t.Run("ZooKeeper", func(t *testing.T) {
		kafka := strings.Replace(strimziKafka, "spec: {", "spec: {zookeeper: {}, ", 1)
		checkNoNode(t, mustRead(t, kafka+nodePool("p", "my", "broker")), "it uses ZooKeeper")
	})
}

func TestStrimziListeners(t *testing.T) {
	n := onlyNode(t, mustRead(t, strimziKafka+nodePool("p", "my", "broker, controller")))
	if n.Release != nil {
		t.Errorf("Release = %s, want nil for a resource without a version", n.Release)
	}

	properties := string(n.Text)
	if want := "S-9094:SASL_PLAINTEXT"; !strings.Contains(properties, want) {
		t.Errorf("properties do not contain %q:\n%s", want, properties)
	}
	if strings.Contains(properties, "X-p") {
		t.Errorf("properties contain the listener with an invalid port:\n%s", properties)
	}
}

func TestStrimziPoolsInOtherFiles(t *testing.T) {
	const kafka = `apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: my}
spec: {kafka: {version: 4.1.0}}
`
	result := Read([]File{
		{Name: "strimzi/kafka.yaml", Data: []byte(kafka)},
		{Name: "strimzi/pools/a.yaml", Data: []byte(nodePool("controller", "my", "controller"))},
		{Name: "strimzi/pools/b.yaml", Data: []byte(nodePool("broker", "my", "broker"))},
	}, Surroundings{})[0]

	if len(result.Nodes) != 2 {
		t.Errorf("got %d nodes, want 2 (one for each pool)", len(result.Nodes))
	}
	if !result.Scattered {
		t.Error("Scattered = false for pools in separate files, want true")
	}
}

func TestIsForbiddenByStrimzi(t *testing.T) {
	tests := map[string]bool{
		"controller.quorum.voters":           true,
		"controller.quorum.fetch.timeout.ms": false,
		"num.partitions":                     false,
	}
	for key, want := range tests {
		if got := isForbiddenByStrimzi(key); got != want {
			t.Errorf("isForbiddenByStrimzi(%q) = %t, want %t", key, got, want)
		}
	}
}
