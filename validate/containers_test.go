package validate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// rulesIn returns the severity and rule of each finding in one file.
func rulesIn(t *testing.T, name, text string) string {
	t.Helper()
	report := checkFiles(t, []exampleFile{{Name: name, Text: text}}, validate.Options{Release: release.V4_1})
	var rules []string
	for _, f := range summarizeFindings(report) {
		rules = append(rules, strings.Join(strings.Fields(f)[:2], " "))
	}
	return strings.Join(slices.Compact(rules), ", ")
}

func TestPublishedPorts(t *testing.T) {
	const found = "warning advertised-port-not-published"

	tests := []struct{ ports, other, want string }{
		{ports: "['127.0.0.1:9092:9092/tcp']", want: ""},
		{ports: "['9090-9094:9090-9094']", want: ""},
		{ports: "['29092:9092', '9092:9092']", want: ""},
		{ports: "['${PORT}:9092']", want: ""},
		{ports: "['9101:9101']", want: ""},
		{ports: "['29092:9092']", other: "  proxy: {image: example/proxy, ports: ['9092:80']}\n", want: ""},
		{ports: "['29092:9092']", want: found},
		{ports: "['${PORT:-29092}:9092']", want: found},
		{ports: "[{target: 9092, published: 29092}]", want: found},
		{ports: "['9092']", want: found},
		{ports: "['9092:29092']", want: found},
	}

	for _, test := range tests {
		text := strings.Replace(singleNodeCompose, "['9092:9092']", test.ports, 1) + test.other
		if got := rulesIn(t, "compose.yaml", text); got != test.want {
			t.Errorf("ports %s %s: got %q, want %q", test.ports, test.other, got, test.want)
		}
	}
}

func TestHealthChecks(t *testing.T) {
	const (
		found   = "warning health-check-fails"
		topics  = "kafka-topics.sh --bootstrap-server localhost:9092 --list"
		waiting = "  app: {image: example/app, depends_on: {kafka: {condition: service_healthy}}}\n"
	)
	bound := []string{"PLAINTEXT://:9092", "PLAINTEXT://kafka:9092"}

	tests := []struct {
		check       string
		changes     []string
		other, want string
	}{
		{check: "nc -z localhost 9092", other: waiting, want: ""},
		{check: "nc -z localhost 9092", changes: bound, want: found},
		{
			check:   "nc -z localhost 9092 || exit 1",
			changes: bound,
			other:   waiting,
			want:    "error health-check-fails",
		},
		{check: "nc -z localhost 9092 || exit 0", changes: bound, other: waiting, want: ""},
		{check: "nc -z kafka 9092", changes: bound, other: waiting, want: ""},
		{check: "echo > /dev/tcp/127.0.0.1/9092", changes: bound, want: found},
		{check: "nc -z localhost 29092", want: found},
		{check: "nc -z localhost 9999", other: "      JMX_PORT: 9999\n", want: ""},
		{check: topics, want: found},
		{check: "/opt/kafka/bin/" + topics, want: ""},
		{check: "/opt/kafka/bin/" + topics, changes: []string{"apache/kafka", "apache/kafka-native"}, want: found},
		{
			check:   "/opt/kafka/bin/" + topics,
			changes: []string{"localhost:9092", "localhost:29092", "9092:9092", "29092:9092"},
			want:    found,
		},
	}

	for _, test := range tests {
		text := strings.NewReplacer(test.changes...).Replace(singleNodeCompose) + test.other
		text = strings.Replace(text, "    ports:", "    healthcheck: {test: '"+test.check+"'}\n    ports:", 1)
		if got := rulesIn(t, "compose.yaml", text); got != test.want {
			t.Errorf("%s\ngot %q, want %q", text, got, test.want)
		}
	}
}

func TestPatchInImageTag(t *testing.T) {
	for tag, want := range map[string]string{"3.9.0": "error advertised-unroutable", "3.9.1": "", "3.9": ""} {
		text := strings.NewReplacer("4.1.0", tag, "CONTROLLER://:", "CONTROLLER://0.0.0.0:").Replace(singleNodeCompose)
		if got := rulesIn(t, "compose.yaml", text); got != want {
			t.Errorf("tag %s: got %q, want %q", tag, got, want)
		}
	}
}
