package validate_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// podVoters is the voter list of statefulSetCluster.
const podVoters = "0@kafka-0.kafka:9093,1@kafka-1.kafka:9093,2@kafka-2.kafka:9093"

// statefulSetCluster is a valid cluster. The expected pod order and DNS names were
// observed on Kubernetes 1.34 with CoreDNS 1.8.4. Kafka 4.3.1 was observed to open the
// controller port immediately, and the broker port only once there is a quorum.
const statefulSetCluster = `apiVersion: v1
kind: Service
metadata: {name: kafka, namespace: dev}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: kafka}
  ports: [{name: client, port: 9092}, {name: controller, port: 9093}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka, namespace: dev}
spec:
  podManagementPolicy: Parallel
  replicas: 3
  serviceName: kafka
  template:
    spec:
      containers:
        - name: kafka
          image: apache/kafka:4.1.0
          command: [sh, -c, 'export KAFKA_NODE_ID=${HOSTNAME##*-}; exec /etc/kafka/docker/run']
          ports: [{name: client, containerPort: 9092}]
          env:
            - {name: KAFKA_PROCESS_ROLES, value: 'broker,controller'}
            - {name: KAFKA_LISTENERS, value: 'PLAINTEXT://:9092,CONTROLLER://:9093'}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - {name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: '` + podVoters + `'}
            - {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/kraft}
          readinessProbe: {tcpSocket: {port: client}}
          volumeMounts: [{name: data, mountPath: /var/lib/kafka/data}]
      securityContext: {fsGroup: 1000}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
`

// TestKubernetes edits statefulSetCluster and verifies the findings about clusters that
// cannot form a quorum or keep their data. A finding is written "severity rule key:line".
func TestKubernetes(t *testing.T) {
	// Pieces of statefulSetCluster, and replacements for them.
	const (
		parallel        = "  podManagementPolicy: Parallel\n"
		publishNotReady = "  publishNotReadyAddresses: true\n"
		headless        = "  clusterIP: None\n"
		probe           = "readinessProbe: {tcpSocket: {port: client}}"
		mount           = "          volumeMounts: [{name: data, mountPath: /var/lib/kafka/data}]\n"
		logDirs         = "            - {name: KAFKA_LOG_DIRS"
		factors         = "            - {name: KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR, value: 1}\n" +
			"            - {name: KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR, value: 1}\n"
		toolProbe = "exec: {command: [sh, -c, 'kafka-topics --bootstrap-server localhost:9092 --list']}"
		tcpProbe  = "tcpSocket: {port: client}"
	)

	// Expected findings. The cases append the line number where it is missing.
	const (
		orderedDeadlock = "error pods-never-ready podManagementPolicy:14"
		dnsDeadlock     = "error pods-never-ready controller.quorum.voters:"
		unreachable     = "error voter-unreachable controller.quorum.voters:"
	)

	// singleNode returns the changes that reduce the cluster to one node with the given voter.
	singleNode := func(voter string, change ...string) []string {
		reduce := []string{
			"replicas: 3", "replicas: 1",
			podVoters, voter,
			logDirs, factors + logDirs,
		}
		return append(reduce, change...)
	}

	tests := []struct {
		name   string
		change []string // pairs of old and new text
		want   string
	}{
		{name: "a cluster that starts", want: ""},
		{name: "ordered pods", change: []string{parallel, ""}, want: orderedDeadlock},
		{name: "ordered pods, without a probe", change: []string{parallel, "", probe, ""}, want: ""},
		{
			name:   "ordered pods, with a probe of the controllers' port",
			change: []string{parallel, "", tcpProbe, "tcpSocket: {port: 9093}"},
			want:   "",
		},
		{
			name:   "ordered pods, with a probe that runs a tool",
			change: []string{parallel, "", tcpProbe, toolProbe},
			want:   orderedDeadlock,
		},
		{
			name:   "ordered pods, with a startup probe",
			change: []string{parallel, "", "readinessProbe", "startupProbe"},
			want:   orderedDeadlock,
		},
		{name: "names of ready pods only", change: []string{publishNotReady, ""}, want: dnsDeadlock + "27"},
		{name: "names of ready pods only, without a probe", change: []string{publishNotReady, "", probe, ""}, want: ""},
		{
			name:   "DNS names under a Service with an address",
			change: []string{publishNotReady, "", headless, ""},
			want:   dnsDeadlock + "26",
		},
		{
			name:   "DNS names under a Service with an address, without a probe",
			change: []string{headless, "", probe, ""},
			want:   "warning voter-unreachable controller.quorum.voters:27",
		},
		{
			name:   "DNS names under another Service",
			change: []string{"serviceName: kafka", "serviceName: brokers"},
			want:   unreachable + "28",
		},
		{
			name:   "fewer replicas than voters",
			change: []string{"replicas: 3", "replicas: 1", logDirs, factors + logDirs},
			want:   unreachable + "28",
		},
		{
			name:   "one node behind a Service",
			change: singleNode("0@kafka:9093", headless+publishNotReady, ""),
			want:   dnsDeadlock + "26",
		},
		{
			name:   "one node behind a Service that publishes unready pods",
			change: singleNode("0@kafka:9093", headless, ""),
			want:   "",
		},
		{
			name:   "one node behind a Service without the port",
			change: singleNode("0@kafka:9093", headless, "", ", {name: controller, port: 9093}", ""),
			want:   unreachable + "27",
		},
		{
			name:   "one node by its short name",
			change: singleNode("0@kafka-0.kafka:9093", publishNotReady, ""),
			want:   dnsDeadlock + "27",
		},
		{
			name:   "one node by the name in its hosts file",
			change: singleNode("0@kafka-0.kafka.dev.svc.cluster.local:9093", publishNotReady, ""),
			want:   "",
		},
		{name: "one node at localhost", change: singleNode("0@localhost:9093", publishNotReady, ""), want: ""},
		{
			name: "data on an emptyDir",
			change: []string{
				"- metadata: {name: data}", "- metadata: {name: other}",
				"  volumeClaimTemplates:", "      volumes: [{name: data, emptyDir: {}}]\n  volumeClaimTemplates:",
			},
			want: "warning data-in-pod log.dirs:33",
		},
		{name: "data on no volume", change: []string{mount, ""}, want: "warning data-in-pod log.dirs:20"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := statefulSetCluster
			for pair := range slices.Chunk(test.change, 2) {
				from := pair[0]
				to := pair[1]
				if !strings.Contains(text, from) {
					t.Fatalf("the manifest does not contain %q", from)
				}
				text = strings.Replace(text, from, to, 1)
			}

			report := checkFiles(t, []exampleFile{{Name: "kafka.yaml", Text: text}},
				validate.Options{Release: release.V4_1})
			got := strings.Join(summarizeFindings(report), ", ")
			if got != test.want {
				t.Errorf("got findings %q, want %q for:\n%s", got, test.want, text)
			}
		})
	}
}

// TestDeployExample checks the manifest that the project ships as an example.
func TestDeployExample(t *testing.T) {
	data, err := os.ReadFile("../deploy/kubernetes/kafka.yaml")
	if err != nil {
		t.Fatal(err)
	}
	opts := validate.Options{Release: release.V4_3}

	t.Run("is valid", func(t *testing.T) {
		report := checkFiles(t, []exampleFile{{Name: "kafka.yaml", Text: string(data)}}, opts)
		if got := len(report.Files); got != 3 {
			t.Errorf("got %d nodes, want 3", got)
		}
		if got := summarizeFindings(report); len(got) > 0 {
			t.Errorf("got findings %q, want no errors or warnings", got)
		}
	})

	t.Run("overrides are checked", func(t *testing.T) {
		sameIDs := strings.ReplaceAll(string(data), "node.id=$(NODE_ID)", "node.id=0")
		report := checkFiles(t, []exampleFile{{Name: "kafka.yaml", Text: sameIDs}}, opts)
		if errorCount, _, _ := report.Count(); errorCount == 0 {
			t.Errorf("with the same node.id in all pods: got findings %q, want an error", summarizeFindings(report))
		}
	})
}
