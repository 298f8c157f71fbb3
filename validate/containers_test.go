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
	for _, f := range findingsOf(report) {
		rules = append(rules, strings.Join(strings.Fields(f)[:2], " "))
	}
	return strings.Join(slices.Compact(rules), ", ")
}

func TestPublishedPorts(t *testing.T) {
	const found = "warning advertised-port-not-published"
	for _, test := range []struct{ ports, other, want string }{
		{"['127.0.0.1:9092:9092/tcp']", "", ""},
		{"['9090-9094:9090-9094']", "", ""},
		{"['29092:9092', '9092:9092']", "", ""},
		{"['${PORT}:9092']", "", ""},
		{"['9101:9101']", "", ""},
		{"['29092:9092']", "  proxy: {image: example/proxy, ports: ['9092:80']}\n", ""},
		{"['29092:9092']", "", found},
		{"['${PORT:-29092}:9092']", "", found},
		{"[{target: 9092, published: 29092}]", "", found},
		{"['9092']", "", found},
		{"['9092:29092']", "", found},
	} {
		text := strings.Replace(composed, "['9092:9092']", test.ports, 1) + test.other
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
	for _, test := range []struct {
		check       string
		changes     []string
		other, want string
	}{
		{"nc -z localhost 9092", nil, waiting, ""},
		{"nc -z localhost 9092", bound, "", found},
		{"nc -z localhost 9092 || exit 1", bound, waiting, "error health-check-fails"},
		{"nc -z localhost 9092 || exit 0", bound, waiting, ""},
		{"nc -z kafka 9092", bound, waiting, ""},
		{"echo > /dev/tcp/127.0.0.1/9092", bound, "", found},
		{"nc -z localhost 29092", nil, "", found},
		{"nc -z localhost 9999", nil, "      JMX_PORT: 9999\n", ""},
		{topics, nil, "", found},
		{"/opt/kafka/bin/" + topics, nil, "", ""},
		{"/opt/kafka/bin/" + topics, []string{"apache/kafka", "apache/kafka-native"}, "", found},
		{
			"/opt/kafka/bin/" + topics,
			[]string{"localhost:9092", "localhost:29092", "9092:9092", "29092:9092"},
			"", found,
		},
	} {
		text := strings.NewReplacer(test.changes...).Replace(composed) + test.other
		text = strings.Replace(text, "    ports:", "    healthcheck: {test: '"+test.check+"'}\n    ports:", 1)
		if got := rulesIn(t, "compose.yaml", text); got != test.want {
			t.Errorf("%s\ngot %q, want %q", text, got, test.want)
		}
	}
}

func TestPatchInImageTag(t *testing.T) {
	for tag, want := range map[string]string{"3.9.0": "error advertised-unroutable", "3.9.1": "", "3.9": ""} {
		text := strings.NewReplacer("4.1.0", tag, "CONTROLLER://:", "CONTROLLER://0.0.0.0:").Replace(composed)
		if got := rulesIn(t, "compose.yaml", text); got != want {
			t.Errorf("tag %s: got %q, want %q", tag, got, want)
		}
	}
}
