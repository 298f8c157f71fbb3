package export_test

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/rescue/export"
)

// A value that is too long for kafka-topics.sh is set with kafka-configs.sh, and a value that
// is too long for any argument is piped to that tool.
func TestLongTopicConfigValues(t *testing.T) {
	const key = "follower.replication.throttled.replicas"
	tests := []struct {
		name       string
		length     int // of the value
		want       []string
		wantAbsent []string
	}{
		{
			name:       "longest value for kafka-topics.sh",
			length:     19_999,
			want:       []string{"--config " + key + "=x"},
			wantAbsent: []string{"kafka-configs.sh"},
		},
		{
			name:       "too long for kafka-topics.sh",
			length:     20_000,
			want:       []string{"--entity-type topics --entity-name t --add-config " + key + "=x"},
			wantAbsent: []string{"--config follower"},
		},
		{
			name:       "still fits in an argument",
			length:     90_000,
			want:       []string{"--add-config follower"},
			wantAbsent: []string{"/dev/stdin"},
		},
		{
			name:       "too long for an argument",
			length:     100_000,
			want:       []string{`printf '%s\n' ` + key + "=xxx", "| kafka-configs.sh", "--add-config-file /dev/stdin"},
			wantAbsent: []string{"--add-config follower"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			s := newState()
			s.topic("t", [][]int32{{1}}, key, strings.Repeat("x", test.length))
			script, _ := exportScript(t, s, export.Options{})
			checkContains(t, script, test.want...)
			checkOmits(t, script, test.wantAbsent...)
		})
	}
}

// Only the values that --add-config would alter are passed in a file.
func TestValuesThatNeedConfigFile(t *testing.T) {
	needsFile := map[string]bool{
		"x": false, "a,b": false, "a=b": false, "a b": false, "": false, "$x": false,
		" x": true, "x ": true, "x\t": true, "[x": true, "x]": true, "é": true, "a\nb": true, "a\x7fb": true,
	}
	for value, want := range needsFile {
		t.Run(strconv.Quote(value), func(t *testing.T) {
			s := newState()
			s.config(image.BrokerConfig, "1", "my.plugin", value)
			script, _ := exportScript(t, s, export.Options{ShowSecrets: true})
			if got := strings.Contains(script, "/dev/stdin"); got != want {
				t.Errorf("value %q: uses a file = %t, want %t\n%s", value, got, want, script)
			}
		})
	}
}

// Values that kafka-topics.sh --config would alter or reject are set with kafka-configs.sh.
func TestTopicValuesThatNeedConfigsTool(t *testing.T) {
	needsConfigsTool := map[string]bool{
		"x": false, "a,b": false, "[x]": false, "a b": false, "$x": false,
		"": true, "a=b": true, " x": true, "x ": true, "é": true, "a\nb": true, "a\x7fb": true,
	}
	for value, want := range needsConfigsTool {
		t.Run(strconv.Quote(value), func(t *testing.T) {
			s := newState()
			s.topic("t", [][]int32{{1}}, "cleanup.policy", value)
			script, result := exportScript(t, s, export.Options{})

			usesConfigsTool := strings.Contains(script, "kafka-configs.sh")
			usesConfigFlag := strings.Contains(script, " --config ")
			if usesConfigsTool != want {
				t.Errorf("value %q: uses kafka-configs.sh = %t, want %t\n%s", value, usesConfigsTool, want, script)
			}
			if wantFlag := !want; usesConfigFlag != wantFlag {
				t.Errorf("value %q: uses --config = %t, want %t\n%s", value, usesConfigFlag, wantFlag, script)
			}
			if len(result.Losses) != 1 {
				t.Errorf("value %q: losses = %v, want only the topic ID", value, result.Losses)
			}
		})
	}
}

func TestNamesCannotEscapeComments(t *testing.T) {
	s := newState()
	s.config(image.TopicConfig, "a\nrm -rf /\r\x1b[2K\x7f\x00", "retention.ms", "1")
	s.user("a\nrm -rf /", image.ScramSHA256)
	s.user("", image.ScramSHA256)
	s.token("a\nrm -rf /")
	script, result := exportScript(t, s, export.Options{Origin: "a\nb\x7f", Tool: "c\rd"})

	checkCommandCount(t, result, 0)
	checkOmits(t, script, "\r", "\x1b", "\x7f", "\x00", "if you know the password, run: ")
	for line := range strings.Lines(script) {
		isPreamble := line == "set -e\n" || strings.HasPrefix(line, ": ")
		isCommentOrBlank := strings.HasPrefix(line, "#") || line == "\n"
		if !isPreamble && !isCommentOrBlank {
			t.Errorf("got line %q, want only comments after the preamble", line)
		}
	}
}

func TestJSONHasOneUnescapedItemPerLine(t *testing.T) {
	s := newState()
	s.acl(topicResource, literal, "<a>&b", "User:a", "*", opRead, allow)
	s.acl(topicResource, literal, "t", "User:a", "*", opRead, allow)
	got := captureOutput(t, func(b *strings.Builder) error {
		return export.WriteJSON(b, s.Image, export.Options{Kinds: allKinds})
	})
	checkContains(t, got, "<a>&b")

	const opening = `{"apiVersion":"kraftctl/v1","kind":"List","items":[` + "\n"
	const closing = "\n]}\n"
	body, ok := strings.CutPrefix(got, opening)
	if !ok {
		t.Fatalf("WriteJSON wrote %q, want prefix %q", got, opening)
	}
	body, ok = strings.CutSuffix(body, closing)
	if !ok {
		t.Fatalf("WriteJSON wrote %q, want suffix %q", got, closing)
	}

	items := strings.Split(body, "\n")
	if len(items) != 3 {
		t.Fatalf("got items %q, want a header and 2 ACLs", items)
	}
	for i, line := range items {
		item, hasComma := strings.CutSuffix(line, ",")
		wantComma := i < len(items)-1
		if !json.Valid([]byte(item)) {
			t.Errorf("item %d = %q, want valid JSON", i, item)
		}
		if hasComma != wantComma {
			t.Errorf("item %d = %q, want trailing comma: %t", i, line, wantComma)
		}
	}
}

func TestQuotasHaveNoExponent(t *testing.T) {
	tests := []struct {
		value    float64
		want     string // in YAML and in the script
		wantJSON string
	}{
		{value: 1e15, want: "1000000000000000", wantJSON: "1000000000000000"},
		{value: 0.000001, want: "0.000001", wantJSON: "0.000001"},
		{value: math.Inf(1), want: "Infinity", wantJSON: `"Infinity"`},
		{value: math.Inf(-1), want: "-Infinity", wantJSON: `"-Infinity"`},
	}
	opts := export.Options{Kinds: allKinds}
	for _, test := range tests {
		t.Run(test.want, func(t *testing.T) {
			s := newState()
			s.quota("producer_byte_rate", test.value, "user", "u")
			yamlOutput := render(t, "yaml", s.Image, opts)
			jsonOutput := render(t, "json", s.Image, opts)
			script, _ := exportScript(t, s, opts)

			checkContains(t, yamlOutput, ": "+test.want+"\n")
			checkContains(t, jsonOutput, `":`+test.wantJSON+"}")
			checkContains(t, script, "="+test.want+"\n")
		})
	}
}

// Internal topics are always exported as documents, but created only on request.
func TestInternalTopics(t *testing.T) {
	isInternal := map[string]bool{
		"__consumer_offsets":    true,
		"__transaction_state":   true,
		"__share_group_state":   true,
		"__remote_log_metadata": true,
		"__cluster_metadata":    false,
		"_schemas":              false,
		"__my_own":              false,
		"consumer_offsets":      false,
	}
	for name, want := range isInternal {
		t.Run(name, func(t *testing.T) {
			s := newState()
			s.topic(name, [][]int32{{1}})

			doc := asYAML(t, s.Image, export.Options{Kinds: allKinds})[1] // after the header
			if got := field(doc, "spec", "internal"); got != want {
				t.Errorf("spec.internal = %v, want %t", got, want)
			}

			script, _ := exportScript(t, s, export.Options{})
			if want {
				checkContains(t, script, "# skipped internal topic "+name)
				checkOmits(t, script, "--topic "+name)
			} else {
				checkContains(t, script, "--topic "+name)
				checkOmits(t, script, "# skipped internal topic "+name)
			}

			script, _ = exportScript(t, s, export.Options{IncludeInternal: true})
			checkContains(t, script, "--topic "+name)
		})
	}
}

// A topic with more partitions than one request allows is created in several steps.
func TestLargeTopicIsCreatedInSteps(t *testing.T) {
	tests := []struct {
		name       string
		partitions int
		want       []string
		wantAbsent []string
	}{
		{name: "one step", partitions: 10_000, wantAbsent: []string{"If you rerun these", "--alter --if-exists"}},
		{
			name:       "two steps",
			partitions: 10_001,
			want: []string{
				"If you rerun these commands, skip those that succeeded.",
				"--partitions 10000 ",
				"--alter --if-exists --topic t --partitions 10001\n",
			},
			wantAbsent: []string{"--partitions 10002"},
		},
		{
			name:       "three steps",
			partitions: 20_001,
			want: []string{
				"--partitions 10000 ",
				"--topic t --partitions 20000\n",
				"--topic t --partitions 20001\n",
			},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			s := newState()
			s.topic("t", slices.Repeat([][]int32{{1}}, test.partitions))
			script, _ := exportScript(t, s, export.Options{FactorOnly: true})
			checkContains(t, script, test.want...)
			checkOmits(t, script, test.wantAbsent...)
		})
	}
}
