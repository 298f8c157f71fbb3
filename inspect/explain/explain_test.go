package explain_test

import (
	"compress/gzip"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

func templatesOf(messages []*explain.Message) []string {
	return sliceutil.Map(messages, func(m *explain.Message) string { return m.Text })
}

// fillWildcards turns a template into a message that Kafka could print.
func fillWildcards(template string) string { return strings.ReplaceAll(template, "…", "x1") }

func TestEachMessageIsUniqueAndFindsItself(t *testing.T) {
	seen := map[string]bool{}
	for _, message := range explain.Messages() {
		if seen[message.Text] {
			t.Errorf("the catalog has %q twice", message.Text)
		}
		seen[message.Text] = true

		line := "[2026-01-02 03:04:05,678] ERROR " + fillWildcards(message.Text) + " (kafka.server.Server)"
		if got := templatesOf(explain.Explain(line)); !slices.Contains(got, message.Text) {
			t.Errorf("Explain(%q) = %q, want a list with %q", line, got, message.Text)
		}
	}
}

func TestExplainPastedLines(t *testing.T) {
	tests := []struct{ name, text, wantRule string }{
		{
			name: "log entry",
			text: "[2024-05-01 10:00:00,000] ERROR [RaftManager id=2] Unexpected error INCONSISTENT_CLUSTER_ID " +
				"in FETCH response: InboundResponse(correlationId=1) (org.apache.kafka.raft.KafkaRaftClient)",
			wantRule: "cluster-id-differs",
		},
		{
			name: "exception",
			text: "java.lang.RuntimeException: Stored node id 1 doesn't match previous node id 2 in " +
				"/var/lib/kafka/meta.properties. If you moved your data, make sure your configured node id matches.",
			wantRule: "meta-node-id-differs",
		},
		{
			name: "stack trace",
			text: `Exception in thread "main" java.lang.IllegalArgumentException: Error creating broker listeners ` +
				"from 'PLAINTEXT://:9092,CONTROLLER://:9093': No security protocol defined for listener CONTROLLER\n" +
				"\tat kafka.utils.CoreUtils$.listenerListToEndPoints(CoreUtils.scala:257)\n" +
				"Caused by: java.lang.IllegalArgumentException: No security protocol defined for listener CONTROLLER",
			wantRule: "listener-unmapped",
		},
		{
			name: "failed requirement",
			text: "java.lang.IllegalArgumentException: requirement failed: advertised.listeners cannot use the " +
				"nonroutable meta-address 0.0.0.0. Use a routable IP address.",
			wantRule: "advertised-unroutable",
		},
		{
			name: "entry without a timestamp",
			text: "[BrokerLifecycleManager id=3] Shutting down because we were unable to register with the " +
				"controller quorum. (kafka.server.BrokerLifecycleManager)",
			wantRule: "voters-differ",
		},
		{
			name: "TLS handshake on a plaintext listener",
			text: "org.apache.kafka.common.network.InvalidReceiveException: " +
				"Invalid receive (size = 369296129 larger than 104857600)",
			wantRule: "security-protocol-differs",
		},
		{
			name:     "TLS alert on a plaintext listener",
			text:     "Invalid receive (size = 352518912 larger than 104857600)",
			wantRule: "security-protocol-differs",
		},
		{
			name:     "fragment with a typographic apostrophe",
			text:     "doesn’t match previous node id",
			wantRule: "meta-node-id-differs",
		},
		{
			name:     "upper case and line breaks",
			text:     "STORED NODE ID\n  7 doesn't match\n previous node id 8",
			wantRule: "meta-node-id-differs",
		},
		{
			name: "port in use",
			text: "org.apache.kafka.common.KafkaException: Socket server failed to bind to 0.0.0.0:9092: " +
				"Address already in use.",
			wantRule: "port-conflict",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			found := explain.Explain(test.text)
			if len(found) == 0 {
				t.Fatalf("Explain(%q) found nothing, want a message of rule %s", test.text, test.wantRule)
			}
			if got := found[0].Rules; !slices.Contains(got, test.wantRule) {
				t.Errorf("Explain(%q)[0].Rules = %q, want a list with %s", test.text, got, test.wantRule)
			}
		})
	}
}

// Messages that differ only in a detail, such as an error code, must get different advice.
func TestAdviceFitsTheDetails(t *testing.T) {
	const heartbeat = "Broker 1 sent a heartbeat request but received error "

	tests := []struct {
		message  string
		want     string // a phrase that the advice must contain
		unwanted string // a phrase from the advice for a similar message
	}{
		{
			message:  heartbeat + "BROKER_ID_NOT_REGISTERED.",
			want:     "no registration",
			unwanted: "cannot reach",
		},
		{
			message:  heartbeat + "STALE_BROKER_EPOCH.",
			want:     "same node.id",
			unwanted: "cannot reach",
		},
		{
			message:  heartbeat + "CLUSTER_AUTHORIZATION_FAILED.",
			want:     "super.users",
			unwanted: "cannot reach",
		},
		{
			message:  heartbeat + "REQUEST_TIMED_OUT.",
			want:     "cannot reach",
			unwanted: "no registration",
		},
		{
			message:  "RegistrationResponseHandler: controller returned error UNSUPPORTED_VERSION",
			want:     "feature level",
			unwanted: "cannot connect",
		},
		{
			message:  "Invalid value 0 for configuration num.io.threads: Value must be at least 1",
			want:     "minimum",
			unwanted: "segment.bytes",
		},
		{
			message:  "Invalid value 9 for configuration log.segment.bytes: Value must be at least 1048576",
			want:     "Kafka 4.0",
			unwanted: "metadata.",
		},
		{
			message:  "Invalid value x for configuration num.io.threads: Not a number of type INT",
			want:     "number",
			unwanted: "node.id",
		},
		{
			message:  "port is deprecated. Please use KAFKA_ADVERTISED_LISTENERS instead.",
			want:     "enableServiceLinks",
			unwanted: "KAFKA_HOST",
		},
		{
			message:  "advertised.port is deprecated. Please use KAFKA_ADVERTISED_LISTENERS instead.",
			want:     "ADVERTISED_PORT",
			unwanted: "Service",
		},
		{
			message:  "Command [/usr/local/bin/dub ensure CLUSTER_ID] FAILED !",
			want:     "random-uuid",
			unwanted: "named in the message",
		},
		{
			message:  "/etc/kafka/docker/configure: line 18: !1: unbound variable",
			want:     "KAFKA_OPTS",
			unwanted: "named in the message",
		},
	}
	for _, test := range tests {
		var advice string
		for _, found := range explain.Explain(test.message) {
			advice += found.Cause + " " + found.Fix.Text + " "
		}
		if !strings.Contains(advice, test.want) {
			t.Errorf("Explain(%q) advises %q, want it to contain %q", test.message, advice, test.want)
		}
		if strings.Contains(advice, test.unwanted) {
			t.Errorf("Explain(%q) advises %q, want it not to contain %q", test.message, advice, test.unwanted)
		}
	}
}

func TestExplainIgnoresUnrelatedText(t *testing.T) {
	texts := []string{"", "   ", "hello", "the quick brown fox jumps over the lazy dog", strings.Repeat("*", 50)}
	for _, text := range texts {
		if found := explain.Explain(text); len(found) > 0 {
			t.Errorf("Explain(%q) = %q, want nothing", text, templatesOf(found))
		}
	}
}

func TestClosest(t *testing.T) {
	const limit = 3
	wantRuleByText := map[string]string{
		"cluster id inconsistent, expected cluster ID": "cluster-id-differs",
		"the node id stored on disk doesn't match":     "meta-node-id-differs",
		"replication factor larger than brokers":       "replication-factor-exceeds-brokers",
	}
	for text, wantRule := range wantRuleByText {
		found := explain.Closest(text, limit)
		if !slices.ContainsFunc(found, func(m *explain.Message) bool { return slices.Contains(m.Rules, wantRule) }) {
			t.Errorf("Closest(%q) = %q, want a message of rule %s", text, templatesOf(found), wantRule)
		}
	}

	if found := explain.Closest("zzz", limit); len(found) > 0 {
		t.Errorf(`Closest("zzz") = %q, want nothing`, templatesOf(found))
	}
}

// recordedConfigErrors returns the errors with which real Kafka versions rejected configurations.
func recordedConfigErrors(t *testing.T) []string {
	t.Helper()
	file, err := os.Open("../../kraft/config/testdata/verdicts.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	decompressed, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	var messages []string
	decoder := json.NewDecoder(decompressed)
	for decoder.More() {
		var verdict struct {
			Stage string `json:"stage"`
			Error string `json:"error"`
		}
		if err := decoder.Decode(&verdict); err != nil {
			t.Fatal(err)
		}
		isConfigStage := verdict.Stage == "config" || verdict.Stage == "load"
		if isConfigStage && verdict.Error != "" {
			messages = append(messages, verdict.Error)
		}
	}
	return messages
}

func TestCatalogCoversConfigErrors(t *testing.T) {
	const (
		minRecorded = 1000 // guards against a filter that selects too few errors
		maxUnknown  = 10   // the number of distinct errors that may lack an explanation
	)
	recorded := recordedConfigErrors(t)
	if len(recorded) < minRecorded {
		t.Fatalf("got %d recorded errors, want at least %d", len(recorded), minRecorded)
	}

	unknown := map[string]bool{}
	for _, message := range recorded {
		if len(explain.Explain(message)) == 0 {
			unknown[message] = true
		}
	}
	if len(unknown) > maxUnknown {
		t.Errorf("%d distinct errors have no explanation, want at most %d:\n%s",
			len(unknown), maxUnknown, strings.Join(sliceutil.SortedKeys(unknown), "\n"))
	}
}

// Each message that was extracted from the newest Kafka version (see testdata/ORIGIN.md) must be
// either explained or listed as deliberately unexplained.
func TestCatalogCoversNewestKafka(t *testing.T) {
	unexplained := readTestdataLines(t, "unexplained.txt")
	for _, template := range readTestdataLines(t, "kafka.txt") {
		isExplained := len(explain.Explain(fillWildcards(template))) > 0
		isListed := slices.Contains(unexplained, template)
		switch {
		case !isExplained && !isListed:
			t.Errorf("%q has no explanation; add it to messages.txt or testdata/unexplained.txt", template)
		case isExplained && isListed:
			t.Errorf("%q has an explanation; remove it from testdata/unexplained.txt", template)
		}
	}
}

func readTestdataLines(t *testing.T, name string) []string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(data)), "\n")
}

func FuzzExplain(f *testing.F) {
	for i, message := range explain.Messages() {
		if sampling.Includes(i, 20) {
			f.Add(message.Text)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		if slices.Contains(explain.Explain(text), nil) {
			t.Errorf("Explain(%q) returned a nil message", text)
		}

		const limit = 3
		if found := explain.Closest(text, limit); len(found) > limit {
			t.Errorf("Closest(%q) returned %d messages, want at most %d", text, len(found), limit)
		}
	})
}
