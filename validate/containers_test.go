package validate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// composeRules returns the errors and warnings in a Compose file as a comma-separated list
// of distinct "severity rule" entries.
func composeRules(t *testing.T, text string) string {
	t.Helper()

	files := []exampleFile{{Name: "compose.yaml", Text: text}}
	report := checkFiles(t, files, validate.Options{Release: release.V4_1})

	var rules []string
	for _, summary := range summarizeFindings(report) {
		severity, afterSeverity, _ := strings.Cut(summary, " ")
		rule, _, _ := strings.Cut(afterSeverity, " ")
		rules = append(rules, severity+" "+rule)
	}
	return strings.Join(slices.Compact(rules), ", ")
}

// TestPublishedPorts varies the ports of a node that advertises localhost:9092.
func TestPublishedPorts(t *testing.T) {
	const notPublished = "warning advertised-port-not-published"

	tests := []struct {
		name   string
		ports  string // the value of the service's ports field
		suffix string // YAML to append to the Compose file
		want   string // the result of composeRules; empty if the file is valid
	}{
		{name: "with address and protocol", ports: "['127.0.0.1:9092:9092/tcp']"},
		{name: "port range", ports: "['9090-9094:9090-9094']"},
		{name: "published twice", ports: "['29092:9092', '9092:9092']"},
		{name: "unknown host port", ports: "['${PORT}:9092']"},
		{name: "only an unrelated port", ports: "['9101:9101']"},
		{
			name:   "published by a proxy",
			ports:  "['29092:9092']",
			suffix: "  proxy: {image: example/proxy, ports: ['9092:80']}\n",
		},
		{name: "different host port", ports: "['29092:9092']", want: notPublished},
		{name: "different default host port", ports: "['${PORT:-29092}:9092']", want: notPublished},
		{name: "long syntax", ports: "[{target: 9092, published: 29092}]", want: notPublished},
		{name: "random host port", ports: "['9092']", want: notPublished},
		{name: "different container port", ports: "['9092:29092']", want: notPublished},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := strings.Replace(singleNodeCompose, "['9092:9092']", test.ports, 1) + test.suffix
			if got := composeRules(t, text); got != test.want {
				t.Errorf("got findings %q, want %q for:\n%s", got, test.want, text)
			}
		})
	}
}

// TestHealthChecks verifies that a health check that can never pass is a warning, or an
// error if another service waits for the check.
func TestHealthChecks(t *testing.T) {
	const (
		checkFails   = "warning health-check-fails"
		listTopics   = "kafka-topics.sh --bootstrap-server localhost:9092 --list"
		dependentApp = "  app: {image: example/app, depends_on: {kafka: {condition: service_healthy}}}\n"
	)
	bindToHostName := []string{"PLAINTEXT://:9092", "PLAINTEXT://kafka:9092", "//localhost:", "//kafka:"}

	tests := []struct {
		name         string
		command      string
		replacements []string // pairs of old and new text in singleNodeCompose
		suffix       string   // YAML to append to the Compose file
		want         string   // the result of composeRules; empty if the file is valid
	}{
		{name: "open port", command: "nc -z localhost 9092", suffix: dependentApp},
		{
			name:         "not bound to localhost",
			command:      "nc -z localhost 9092",
			replacements: bindToHostName,
			want:         checkFails,
		},
		{
			name:         "failure blocks another service",
			command:      "nc -z localhost 9092 || exit 1",
			replacements: bindToHostName,
			suffix:       dependentApp,
			want:         "error health-check-fails",
		},
		{
			name:         "failure is ignored",
			command:      "nc -z localhost 9092 || exit 0",
			replacements: bindToHostName,
			suffix:       dependentApp,
		},
		{name: "bound host name", command: "nc -z kafka 9092", replacements: bindToHostName, suffix: dependentApp},
		{
			name:         "bash redirection",
			command:      "echo > /dev/tcp/127.0.0.1/9092",
			replacements: bindToHostName,
			want:         checkFails,
		},
		{name: "port without a listener", command: "nc -z localhost 29092", want: checkFails},
		{name: "JMX port", command: "nc -z localhost 9999", suffix: "      JMX_PORT: 9999\n"},
		{name: "tool is not in PATH", command: listTopics, want: checkFails},
		{name: "tool with an absolute path", command: "/opt/kafka/bin/" + listTopics},
		{
			name:         "tool in the native image",
			command:      "/opt/kafka/bin/" + listTopics,
			replacements: []string{"apache/kafka", "apache/kafka-native"},
			want:         checkFails,
		},
		{
			name:         "advertised port exists only on the host",
			command:      "/opt/kafka/bin/" + listTopics,
			replacements: []string{"localhost:9092", "localhost:29092", "9092:9092", "29092:9092"},
			want:         checkFails,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := strings.NewReplacer(test.replacements...).Replace(singleNodeCompose) + test.suffix
			text = strings.Replace(text, "    ports:", "    healthcheck: {test: '"+test.command+"'}\n    ports:", 1)

			if got := composeRules(t, text); got != test.want {
				t.Errorf("got findings %q, want %q for:\n%s", got, test.want, text)
			}
		})
	}
}

// TestPatchInImageTag verifies that the patch version of the image is taken into account.
// A controller listener on 0.0.0.0 is an error for 3.9.0, but not for 3.9.1.
func TestPatchInImageTag(t *testing.T) {
	tests := []struct {
		tag  string
		want string
	}{
		{tag: "3.9.0", want: "error advertised-unroutable"},
		{tag: "3.9.1"},
		{tag: "3.9"},
	}

	for _, test := range tests {
		t.Run(test.tag, func(t *testing.T) {
			text := strings.Replace(singleNodeCompose, "4.1.0", test.tag, 1)
			text = strings.Replace(text, "CONTROLLER://:", "CONTROLLER://0.0.0.0:", 1)

			if got := composeRules(t, text); got != test.want {
				t.Errorf("got findings %q, want %q for:\n%s", got, test.want, text)
			}
		})
	}
}

// TestNodeWithoutIDIsComparedWithNothing has a YAML anchor under services, which Compose starts too.
func TestNodeWithoutIDIsComparedWithNothing(t *testing.T) {
	const compose = `services:
  base:
    image: apache/kafka:4.1.0
    environment: &env
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@k1:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
  k1:
    image: apache/kafka:4.1.0
    environment:
      <<: *env
      KAFKA_NODE_ID: 1
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093,EXTERNAL://:9094
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://k1:9092,EXTERNAL://k1:9094
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT
`
	report := checkFiles(t, []exampleFile{{Name: "compose.yaml", Text: compose}}, validate.Options{})
	faults := sliceutil.Filter(report.Findings, func(f finding.Finding) bool { return f.Severity > finding.Info })
	if len(faults) != 1 || faults[0].Key != "node.id" || faults[0].Severity != finding.Error {
		t.Errorf("got %v, want only an error about node.id", faults)
	}
}

// TestUnknownImageMaySpellLoginsItself verifies that no JAAS entry is missed where its variable is a guess.
func TestUnknownImageMaySpellLoginsItself(t *testing.T) {
	const compose = `services:
  k1:
    image: IMAGE
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@k1:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093,SASL_PLAINTEXT://:9094
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_SASL_JAAS_CONFIG: org.apache.kafka.common.security.plain.PlainLoginModule required;
`
	for image, want := range map[string]bool{"apache/kafka:4.1.0": true, "corp/kafka": false} {
		files := []exampleFile{{Name: "compose.yaml", Text: strings.Replace(compose, "IMAGE", image, 1)}}
		report := checkFiles(t, files, validate.Options{Release: release.V4_1})
		if got := hasFinding(report, "jaas-config-missing"); got != want {
			t.Errorf("%s: jaas-config-missing is reported: %t, want %t", image, got, want)
		}
	}
}

// TestOtherProgramsWithTheNodesVariables verifies that a shared anchor does not make a node.
func TestOtherProgramsWithTheNodesVariables(t *testing.T) {
	const compose = `services:
  kafka:
    image: apache/kafka:4.1.0
    environment: &env
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  ui: {image: tchiotludo/akhq, environment: *env}
  app: {build: ., environment: *env}
  registry: {image: confluentinc/cp-schema-registry, environment: {KAFKA_PROCESS_ROLES: broker}}
`
	report := checkFiles(t, []exampleFile{{Name: "compose.yaml", Text: compose}}, validate.Options{})
	if len(report.Files) != 1 || len(report.NotChecked) > 0 {
		t.Errorf("got %d nodes and the unchecked items %v, want only one node", len(report.Files), report.NotChecked)
	}
}
