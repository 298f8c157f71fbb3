package config_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const dynamicTestFile = `process.roles=broker
node.id=2
controller.listener.names=CONTROLLER
controller.quorum.voters=1@kafka1:9093
log.dirs=/data
`

// parseSettings parses space-separated settings, such as "a=1 b=2".
func parseSettings(settings string) map[string]string {
	values := map[string]string{}
	for field := range strings.FieldsSeq(settings) {
		key, value, _ := strings.Cut(field, "=")
		values[key] = value
	}
	return values
}

// summarize lists the dynamic values in effect with their sources, followed by the keys in
// Rejection ("rejects"), Lost ("loses"), Returned ("returns") and Ignored ("ignores").
func summarize(effective *config.Effective) string {
	var parts []string
	for _, setting := range effective.Settings() {
		if setting.Source != config.FromFile {
			parts = append(parts, fmt.Sprintf("%s=%s (%s)", setting.Key, setting.Value, setting.Source))
		}
	}
	if effective.Rejection != nil {
		parts = append(parts, "rejects "+effective.Rejection.Key)
	}
	for _, setting := range effective.Lost {
		parts = append(parts, "loses "+setting.Key)
	}
	for _, setting := range effective.Returned {
		parts = append(parts, "returns "+setting.Key)
	}
	for _, setting := range effective.Ignored {
		parts = append(parts, "ignores "+setting.Key)
	}
	if effective.DependsOnOrder {
		parts = append(parts, "depends on the order")
	}
	return strings.Join(parts, ", ")
}

// TestResolve checks which dynamic values are in effect after a broker has started. Kafka
// at most doubles or halves a thread count. The cases rely on these defaults:
// num.replica.fetchers=1, background.threads=10 and remote.log.reader.threads=10.
func TestResolve(t *testing.T) {
	tests := []struct {
		name    string
		version release.Release // Kafka 4.4 if zero
		file    string          // appended to dynamicTestFile

		// The cluster-wide and per-broker dynamic settings, in the format of parseSettings.
		snapshotDefault string
		snapshotBroker  string
		currentDefault  string
		currentBroker   string

		want string // in the format of summarize
	}{
		{
			name:           "the broker's value wins",
			currentDefault: "log.retention.ms=1",
			currentBroker:  "log.retention.ms=2",
			want:           "log.retention.ms=2 (dynamic-broker)",
		},
		{
			name:           "a thread count is more than doubled",
			currentDefault: "num.replica.fetchers=4 log.retention.ms=-1",
			want:           "rejects num.replica.fetchers, loses log.retention.ms, loses num.replica.fetchers",
		},
		{
			name:           "a thread count drops below half",
			currentDefault: "background.threads=3",
			want:           "rejects background.threads, loses background.threads",
		},
		{
			name:           "a thread pool of tiered storage is more than doubled",
			currentDefault: "remote.log.reader.threads=21",
			want:           "rejects remote.log.reader.threads, loses remote.log.reader.threads",
		},
		{
			name:           "half of a thread count is rounded down",
			file:           "background.threads=5",
			currentDefault: "background.threads=2",
			want:           "background.threads=2 (dynamic-default)",
		},
		{
			name:            "the snapshot has the thread count",
			snapshotDefault: "num.replica.fetchers=4",
			currentDefault:  "num.replica.fetchers=4",
			want:            "num.replica.fetchers=4 (dynamic-default)",
		},
		{
			name:            "Kafka 4.0 does not load the snapshot",
			version:         release.V4_0,
			snapshotDefault: "num.replica.fetchers=4",
			snapshotBroker:  "log.retention.ms=1000",
			currentDefault:  "num.replica.fetchers=4",
			want:            "rejects num.replica.fetchers, loses num.replica.fetchers",
		},
		{
			name:           "a per-broker count hides a rejected default",
			currentDefault: "num.replica.fetchers=8",
			currentBroker:  "num.replica.fetchers=2",
			want:           "num.replica.fetchers=2 (dynamic-broker)",
		},
		{
			name:           "doubling twice works only if the default is applied first",
			currentDefault: "num.replica.fetchers=2",
			currentBroker:  "num.replica.fetchers=4",
			want:           "rejects num.replica.fetchers, loses num.replica.fetchers, depends on the order",
		},
		{
			name:           "deleting the last per-broker value keeps the snapshot's value",
			snapshotBroker: "log.retention.ms=1000",
			currentDefault: "log.retention.ms=-1",
			want:           "log.retention.ms=1000 (snapshot-broker), returns log.retention.ms",
		},
		{
			name:           "another per-broker value replaces the snapshot's values",
			snapshotBroker: "log.retention.ms=1000",
			currentBroker:  "num.io.threads=8",
			want:           "num.io.threads=8 (dynamic-broker)",
		},
		{
			name:           "a deleted value equals the file's",
			file:           "log.retention.ms=1000",
			snapshotBroker: "log.retention.ms=1000",
			want:           "log.retention.ms=1000 (snapshot-broker)",
		},
		{
			name:           "a key with a listener prefix is not loaded from the snapshot",
			snapshotBroker: "listener.name.tls.ssl.keystore.location=/old",
		},
		{
			name:          "a cordoned directory was removed",
			currentBroker: "cordoned.log.dirs=/gone",
			want:          "rejects cordoned.log.dirs, loses cordoned.log.dirs",
		},
		{
			name:           "invalid values do not affect valid ones",
			currentDefault: "log.segment.bytes=100000 log.dirs=/other log.retention.ms=-1",
			want:           "log.retention.ms=-1 (dynamic-default), ignores log.dirs, ignores log.segment.bytes",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			version := test.version
			if version == 0 {
				version = release.V4_4
			}
			file := config.Check([]byte(dynamicTestFile+test.file), config.Options{Release: version})
			if file.Refusal != nil {
				t.Fatal(file.Refusal)
			}

			got := summarize(config.Resolve(config.Startup{
				File: file,
				Snapshot: config.Dynamic{
					Default: parseSettings(test.snapshotDefault),
					Broker:  parseSettings(test.snapshotBroker),
				},
				Current: config.Dynamic{
					Default: parseSettings(test.currentDefault),
					Broker:  parseSettings(test.currentBroker),
				},
			}))
			if got != test.want {
				t.Errorf("Resolve(%+v)\n got: %s\nwant: %s", test, got, test.want)
			}
		})
	}
}

// TestResolveLeavesReferences checks that a dynamic setting cannot read
// a secret through the file's config providers.
func TestResolveLeavesReferences(t *testing.T) {
	const providers = `config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
ssl.key.password=${env:PASSWORD}
`
	file := config.Check([]byte(dynamicTestFile+providers), config.Options{
		Release: release.V4_4,
		Env:     func(string) (string, bool) { return "hunter2", true },
	})
	effective := config.Resolve(config.Startup{
		File:    file,
		Current: config.Dynamic{Broker: parseSettings("compression.type=${env:PASSWORD}")},
	})

	if password, _ := effective.Node.Text("ssl.key.password"); password != "hunter2" {
		t.Errorf("ssl.key.password = %q, want the value from the provider", password)
	}
	if value, _ := effective.Node.Text("compression.type"); value != "${env:PASSWORD}" {
		t.Errorf("compression.type = %q, want the unresolved reference", value)
	}
	if slices.ContainsFunc(effective.Settings(), func(s config.Setting) bool { return s.Value == "hunter2" }) {
		t.Errorf("Settings() = %v, want no resolved secret", effective.Settings())
	}
}
