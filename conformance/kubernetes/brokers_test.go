//go:build kubernetes

package kubernetes

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The blocks that concern additional brokers.
var (
	applyBrokersBlock = guideBlock{page: deployGuide, heading: "Add brokers", number: 1}
	undoScalingBlock  = guideBlock{page: deployGuide, heading: "Undo scaling the voters", number: 1}

	bothAddressesBlock = guideBlock{
		page:    "docs/how-to/connect.md",
		heading: "If the brokers have their own StatefulSet",
		number:  1,
	}
)

// scaleVotersByAccident checks that a fourth pod of the voters' StatefulSet does not start Kafka.
func scaleVotersByAccident(t *testing.T, ns *namespace) {
	ns.kubectl("scale", "statefulset/kafka", "--replicas=4").mustSucceed(t)
	eventually(t, "kafka-3 is blocked", func() error {
		const messages = "--output=jsonpath={.status.initContainerStatuses[*]..message}"
		if got := ns.kubectl("get", "pod/kafka-3", messages); !strings.Contains(got.stdout, "scale kafka-broker") {
			return got.unexpected()
		}
		return nil
	})

	ns.runDocumented(t, undoScalingBlock)
	ns.awaitBrokers(t, 0, 1, 2)
}

// addAndRemoveBrokers adds brokers 100 and 101, and removes broker 101. The short run does not
// move replicas to them, because each of Kafka's tools takes several seconds to start.
func addAndRemoveBrokers(t *testing.T, ns *namespace) {
	ns.addBrokers(t)
	ns.awaitVoters(t, 0, 1, 2)
	ns.checkBothStatefulSets(t)

	if !testing.Short() {
		ns.moveReplicas(t, "0,1,2,100,101")
		if replicas := ns.awaitBrokers(t, 0, 1, 2, 100, 101); replicas[101] == 0 {
			t.Fatalf("the replica counts by broker are %v, want replicas on broker 101", replicas)
		}
		ns.checkVotersAddress(t)
		ns.moveReplicas(t, "0,1,2,100")
	}

	ns.scaleBrokers(t, 1)
	ns.kubectl("wait", "pod/kafka-broker-101", "--for=delete", "--timeout=5m").mustSucceed(t)
	if replicas := ns.awaitBrokers(t, 0, 1, 2, 100, 101); replicas[101] != 0 {
		t.Fatalf("the replica counts by broker are %v, want no replicas on broker 101", replicas)
	}
	ns.runKafkaTools("kafka-cluster.sh unregister --bootstrap-server localhost:9092 --id 101").mustSucceed(t)
	ns.kubectl("delete", "persistentvolumeclaim/data-kafka-broker-101").mustSucceed(t)
	ns.awaitBrokers(t, 0, 1, 2, 100)

	// Applying the manifest again must keep the replica count, whatever it is.
	if !testing.Short() {
		ns.scaleBrokers(t, 2)
		ns.runDocumented(t, applyBrokersBlock)
		count := ns.kubectl("get", "statefulset/kafka-broker", "--output=jsonpath={.spec.replicas}").mustSucceed(t)
		if count != "2" {
			t.Errorf("after applying brokers.yaml again, the replica count is %s, want 2", count)
		}
	}
}

// TestBrokersBootBeforeVoters restarts all pods, and lets the voters return only once the brokers' init
// containers are waiting for them.
func TestBrokersBootBeforeVoters(t *testing.T) {
	skipIfShort(t)
	ns := startExample(t)
	ns.addBrokers(t)
	ns.writeRecords(t, 500)
	ns.awaitReplicated(t)

	ns.stopNow(t)
	ns.replacePods(t, "--selector=app=kafka-broker", "--now")
	eventually(t, "ensure waits for a leader", func() error {
		logs := ns.kubectl("logs", "kafka-broker-100", "--container=ensure")
		if !strings.Contains(logs.stdout, "the quorum has no reachable leader") {
			return logs.unexpected()
		}
		return nil
	})

	ns.kubectl("scale", "statefulset/kafka", fmt.Sprintf("--replicas=%d", exampleReplicas)).mustSucceed(t)
	ns.awaitReady(t, exampleReplicas)
	ns.scaleBrokers(t, 2)
	ns.awaitReplicated(t)
	ns.checkRecords(t)
}

// addBrokers starts brokers 100 and 101.
func (ns *namespace) addBrokers(t *testing.T) {
	t.Helper()
	ns.runDocumented(t, applyBrokersBlock)
	ns.scaleBrokers(t, 2)
	ns.awaitBrokers(t, 0, 1, 2, 100, 101)
}

// scaleBrokers sets the number of pods of the StatefulSet in brokers.yaml, and waits until they are ready.
func (ns *namespace) scaleBrokers(t *testing.T, count int) {
	t.Helper()
	ns.kubectl("scale", "statefulset/kafka-broker", fmt.Sprintf("--replicas=%d", count)).mustSucceed(t)
	ns.kubectl("rollout", "status", "statefulset/kafka-broker").mustSucceed(t)
}

// brokersAddress returns the k8s:// address of the StatefulSet in brokers.yaml.
func (ns *namespace) brokersAddress() string {
	return "k8s://" + ns.name + "/kafka-broker"
}

// checkBothStatefulSets waits until the documented status and doctor commands report no problems.
func (ns *namespace) checkBothStatefulSets(t *testing.T) {
	t.Helper()
	eventually(t, "status and doctor report no problems", func() error {
		got := ns.paste(t, ns.runbookCommand(t, bothAddressesBlock))
		t.Log(got)
		return got.err()
	})
}

// checkVotersAddress checks that the address of the voters' StatefulSet is enough for the commands
// that must cover the brokers of the other StatefulSet.
func (ns *namespace) checkVotersAddress(t *testing.T) {
	t.Helper()
	archive := filepath.Join(t.TempDir(), "backup.tar.zst")
	kraftctl("backup", ns.address(), "--out", archive).mustSucceed(t)

	for _, args := range [][]string{
		{"inspect", "brokers", archive},
		{"quorum", "status", ns.address()},
		{"restart-order", ns.address()},
	} {
		got := kraftctl(args...)
		if got.code != 0 || !mentionsBroker101.MatchString(got.stdout) {
			t.Errorf("%s\nwant exit code 0 and a mention of broker 101", got)
		}
	}
}

var mentionsBroker101 = regexp.MustCompile(`\b101\b`)

// runKafkaTools runs a shell script in kafka-0, with Kafka's tools on the PATH. The tools do not
// inherit the broker's heap size and logging options.
func (ns *namespace) runKafkaTools(script string) result {
	return ns.kubectl("exec", "kafka-0", "--container=kafka", "--",
		"env", "KAFKA_HEAP_OPTS=-Xmx256m", "KAFKA_LOG4J_OPTS=", "sh", "-ec", "PATH=/opt/kafka/bin:$PATH\n"+script)
}

// listTopicsScript writes all topics to /tmp/topics.json, as kafka-reassign-partitions.sh expects them.
const listTopicsScript = `
topics=$(kafka-topics.sh --bootstrap-server localhost:9092 --list | sed 's/.*/{"topic":"&"}/' | paste -sd, -)
echo "{\"version\":1,\"topics\":[$topics]}" > /tmp/topics.json
`

// moveReplicas reassigns all partitions to a comma-separated list of brokers, and waits until
// that has finished.
func (ns *namespace) moveReplicas(t *testing.T, brokers string) {
	t.Helper()
	const reassign = "kafka-reassign-partitions.sh --bootstrap-server localhost:9092 "

	ns.runKafkaTools(listTopicsScript + reassign + "--generate --topics-to-move-json-file /tmp/topics.json " +
		"--broker-list " + brokers + " | tail -n 1 > /tmp/plan.json").mustSucceed(t)
	ns.runKafkaTools(reassign + "--execute --reassignment-json-file /tmp/plan.json").mustSucceed(t)
	eventually(t, "the reassignment has finished", func() error {
		got := ns.runKafkaTools(reassign + "--verify --reassignment-json-file /tmp/plan.json")
		if strings.Count(got.stdout, " is completed") != topicPartitions {
			return got.unexpected()
		}
		return nil
	})
}

// awaitBrokers waits until exactly the given brokers, in ascending order, are registered. It
// returns the number of replicas by broker ID.
func (ns *namespace) awaitBrokers(t *testing.T, want ...int) map[int]int {
	t.Helper()
	replicas := map[int]int{}
	eventually(t, fmt.Sprintf("the registered brokers are %v", want), func() error {
		printed := ns.kraftctlIn("kafka-1", "inspect", "brokers", "kafka://localhost:9093", "--output=json")
		var brokers struct {
			Rows []struct{ NodeID, ReplicaCount int }
		}
		if err := json.Unmarshal([]byte(printed.stdout), &brokers); err != nil {
			return printed.unexpected()
		}

		clear(replicas)
		for _, broker := range brokers.Rows {
			replicas[broker.NodeID] = broker.ReplicaCount
		}
		if !slices.Equal(slices.Sorted(maps.Keys(replicas)), want) {
			return printed.unexpected()
		}
		return nil
	})
	return replicas
}
