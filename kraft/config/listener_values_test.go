package config

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestListenerValues compares Check and LateFailures with Kafka's verdicts on every key behind
// a listener's prefix. testdata/README.md describes the tables.
func TestListenerValues(t *testing.T) {
	base := readListenerValuesFile(t, "server.properties")
	for _, version := range []release.Release{release.V3_9, release.V4_4} {
		table := readListenerValuesFile(t, version.Observed()+".tsv")
		rows := strings.Split(strings.TrimSuffix(table, "\n"), "\n")
		prefixes := strings.Split(rows[0], "\t")[1:]
		values := strings.Split(rows[1], "\t")[1:]
		rows = rows[2:]
		if want := len(release.ConfigKeys(version)); len(rows) != want {
			t.Errorf("the table of Kafka %s has %d keys, want %d", version, len(rows), want)
		}

		for i, value := range values {
			for j, prefix := range prefixes {
				got := judgeListenerValues(version, base, prefix, value)
				for _, row := range rows {
					cells := strings.Split(row, "\t")
					key := cells[0]
					want := cells[i+1][j : j+1]

					// A class is judged only by its name, and "true" could be on the class path.
					definition, _ := release.LookupConfigKey(version, key)
					if definition.Type == release.TypeClass && value == "true" {
						want = "-"
					}
					if letters := cmp.Or(got[prefix+key], "-"); letters != want {
						t.Errorf("Kafka %s, %s=%s: got %s, want %s", version, prefix+key, value, letters, want)
					}
				}
			}
		}
	}
}

func readListenerValuesFile(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile("testdata/listener-values/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// judgeListenerValues adds every key behind prefix to the file base, and returns the letter of the
// tables for each key that is reported. A key that is reported twice gets two letters.
func judgeListenerValues(version release.Release, base, prefix, value string) map[string]string {
	lines := []string{base}
	for _, definition := range release.ConfigKeys(version) {
		lines = append(lines, prefix+definition.Name+"="+value)
	}
	verdict := Check([]byte(strings.Join(lines, "\n")), Options{Release: version})

	letters := map[string]string{}
	for _, problem := range verdict.Problems {
		key := problem.Key
		if problem.Code == SASLMechanismDisabled {
			key = prefix + EnabledMechanismsKey // the problem is reported at the mechanism that the list lacks
		}
		letters[key] += "C"
	}
	for _, failure := range verdict.Node.LateFailures() {
		letters[failure.Key] += "L"
	}
	return letters
}

// TestListenerValueSources covers what the tables lack: other nodes, and values that are not in the file.
func TestListenerValueSources(t *testing.T) {
	const (
		key      = "listener.name.controller.max.connections"
		provider = "config.providers=env\nconfig.providers.env.class=" + envProvider + "\n"
		secret   = "hunter2"
		broker   = "process.roles=broker\nnode.id=2\ncontroller.quorum.voters=1@c1:9093\n" +
			"listeners=PLAINTEXT://b1:9092\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,B:SSL\n"
	)
	env := func(name string) (string, bool) { return secret, name == "SET" }

	tests := []struct {
		name    string
		text    string
		unknown []string
		fails   bool
	}{
		{name: "broker", text: broker + "controller.listener.names=CONTROLLER,B\n" + key + "=x", fails: true},
		{name: "second controller listener", text: broker + "controller.listener.names=B,CONTROLLER\n" + key + "=x"},
		{name: "upper-case prefix", text: combined + "listener.name.CONTROLLER.max.connections=x"},
		{name: "resolved reference", text: combined + provider + key + "=${env:SET}", fails: true},
		{name: "unresolved reference", text: combined + provider + key + "=${env:UNSET}"},
		{name: "unknown value", text: combined + key + "=x", unknown: []string{key}},
		{name: "joined secret", text: combined + key + "=1\\\nssl.key.password=" + secret, fails: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			verdict := Check([]byte(test.text), Options{Release: release.V4_4, Env: env, Unknown: test.unknown})
			if verdict.Refusal != nil {
				t.Fatalf("Check(%q) refuses the file: %v", test.text, verdict.Refusal)
			}

			failures := verdict.Node.LateFailures()
			if got := len(failures) > 0; got != test.fails {
				t.Fatalf("LateFailures of %q = %v, want a failure: %t", test.text, failures, test.fails)
			}
			for _, failure := range failures {
				if failure.Key != key || !slices.Contains(strings.Fields(failure.Hint), key) {
					t.Errorf("key = %s, hint = %q, want both to name %s", failure.Key, failure.Hint, key)
				}
				if text := failure.Message + failure.Hint; strings.Contains(text, secret) {
					t.Errorf("the failure reveals the secret: %s", text)
				}
			}
		})
	}
}
