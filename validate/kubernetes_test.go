package validate_test

import (
	"os"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// inPods is a cluster that starts. Kubernetes 1.34 and CoreDNS 1.8.4 made and named pods as these tests say; that brokers open their port no
// sooner than there is a quorum, and controllers at once, was seen on Kafka 4.3.1.
const inPods = `apiVersion: v1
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
            - {name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: '0@kafka-0.kafka:9093,1@kafka-1.kafka:9093,2@kafka-2.kafka:9093'}
            - {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/kraft}
          readinessProbe: {tcpSocket: {port: client}}
          volumeMounts: [{name: data, mountPath: /var/lib/kafka/data}]
      securityContext: {fsGroup: 1000}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
`

func TestKubernetes(t *testing.T) {
	const (
		parallel  = "  podManagementPolicy: Parallel\n"
		early     = "  publishNotReadyAddresses: true\n"
		headless  = "  clusterIP: None\n"
		probe     = "readinessProbe: {tcpSocket: {port: client}}"
		mount     = "          volumeMounts: [{name: data, mountPath: /var/lib/kafka/data}]\n"
		dirs      = "            - {name: KAFKA_LOG_DIRS"
		factors   = "            - {name: KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR, value: 1}\n            - {name: KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR, value: 1}\n"
		command   = "exec: {command: [sh, -c, 'kafka-topics --bootstrap-server localhost:9092 --list']}"
		tcp       = "tcpSocket: {port: client}"
		inOrder   = "error pods-never-ready podManagementPolicy:14"
		notByName = "error pods-never-ready controller.quorum.voters:"
		noSuch    = "error voter-unreachable controller.quorum.voters:"
	)
	single := func(voter string, change ...string) []string {
		const voters = "0@kafka-0.kafka:9093,1@kafka-1.kafka:9093,2@kafka-2.kafka:9093"
		return append([]string{"replicas: 3", "replicas: 1", voters, voter, dirs, factors + dirs}, change...)
	}
	for _, test := range []struct {
		name   string
		change []string // old and new, by turns
		want   string
	}{
		{"a cluster that starts", nil, ""},
		{"one pod after the other", []string{parallel, ""}, inOrder},
		{"one pod after the other, without a probe", []string{parallel, "", probe, ""}, ""},
		{"one pod after the other, with a probe of the controllers' port", []string{parallel, "", tcp, "tcpSocket: {port: 9093}"}, ""},
		{"one pod after the other, with a probe that runs a tool", []string{parallel, "", tcp, command}, inOrder},
		{"one pod after the other, with a startup probe", []string{parallel, "", "readinessProbe", "startupProbe"}, inOrder},
		{"names of ready pods only", []string{early, ""}, notByName + "27"},
		{"names of ready pods only, without a probe", []string{early, "", probe, ""}, ""},
		{"names below a Service with an address", []string{early, "", headless, ""}, notByName + "26"},
		{"names below a Service with an address, without a probe", []string{headless, "", probe, ""}, "warning voter-unreachable controller.quorum.voters:27"},
		{"names below another Service", []string{"serviceName: kafka", "serviceName: brokers"}, noSuch + "28"},
		{"fewer replicas than voters", []string{"replicas: 3", "replicas: 1", dirs, factors + dirs}, noSuch + "28"},
		{"one node behind a Service", single("0@kafka:9093", headless+early, ""), notByName + "26"},
		{"one node behind a Service that leads to it at once", single("0@kafka:9093", headless, ""), ""},
		{"one node behind a Service without the port", single("0@kafka:9093", headless, "", ", {name: controller, port: 9093}", ""), noSuch + "27"},
		{"one node by its short name", single("0@kafka-0.kafka:9093", early, ""), notByName + "27"},
		{"one node by the name in its hosts file", single("0@kafka-0.kafka.dev.svc.cluster.local:9093", early, ""), ""},
		{"one node at localhost", single("0@localhost:9093", early, ""), ""},
		{"data on an emptyDir", []string{"- metadata: {name: data}", "- metadata: {name: other}", "  volumeClaimTemplates:", "      volumes: [{name: data, emptyDir: {}}]\n  volumeClaimTemplates:"}, "warning data-in-pod log.dirs:33"},
		{"data on no volume", []string{mount, ""}, "warning data-in-pod log.dirs:20"},
	} {
		t.Run(test.name, func(t *testing.T) {
			text := inPods
			for i := 0; i < len(test.change); i += 2 {
				if !strings.Contains(text, test.change[i]) {
					t.Fatalf("there is no %q to change", test.change[i])
				}
				text = strings.Replace(text, test.change[i], test.change[i+1], 1)
			}
			report := checkFiles(t, []exampleFile{{Name: "kafka.yaml", Text: text}}, validate.Options{Release: release.V4_1})
			got := strings.Join(findingsOf(report), ", ")
			if got != test.want {
				t.Errorf("got  %s\nwant %s\n%+v", got, test.want, report.Findings)
			}
		})
	}
}

func TestDeployExample(t *testing.T) {
	data, err := os.ReadFile("../deploy/kubernetes/kafka.yaml")
	if err != nil {
		t.Fatal(err)
	}
	check := func(text string) *validate.Report {
		return checkFiles(t, []exampleFile{{Name: "kafka.yaml", Text: text}}, validate.Options{Release: release.V4_3})
	}

	report := check(string(data))
	if problems := findingsOf(report); len(report.Files) != 3 || len(problems) > 0 {
		t.Errorf("got %d nodes and findings %q, want 3 nodes and no errors or warnings", len(report.Files), problems)
	}

	// The overrides are part of the checked configuration.
	report = check(strings.ReplaceAll(string(data), "node.id=$(NODE_ID)", "node.id=0"))
	if !strings.Contains(strings.Join(findingsOf(report), "\n"), "error ") {
		t.Errorf("with the same node.id in all pods: got findings %q, want an error", findingsOf(report))
	}
}
