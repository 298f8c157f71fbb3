//go:build conformance

package conformance

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestInit verifies that Kafka accepts the configurations that init writes. "kafka-storage
// info" builds the whole KafkaConfig before it looks at the directories, so its only
// complaint must be that they do not exist.
func TestInit(t *testing.T) {
	t.Parallel()
	flagsByVersion := map[string][][]string{
		"3.3.2": {{"--brokers", "5"}, {"--combined", "--tls=false"}},
		"3.8.1": {{"--sasl", "scram", "--racks", "a,b,c"}, {"--combined", "--brokers", "4"}},
		"3.9.2": {{"--dynamic", "--sasl", "scram-sha-256"}, {"--combined", "--controllers", "1", "--brokers", "2"}},
		newestVersion: {
			{"--dynamic", "--sasl", "scram"},
			{"--combined", "--dynamic", "--brokers", "5"},
			{"--tls=false", "--sasl", "scram"},
		},
	}
	for version, flagSets := range flagsByVersion {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			for _, flags := range flagSets {
				dir := filepath.Join(t.TempDir(), "cluster")
				args := []string{
					"init", "--kafka-version", version,
					"--log-dir", "/no-such/data", "--metadata-dir", "/no-such/metadata", dir,
				}
				runCommand(t, ".", kraftctl(t), append(args, flags...)...).mustSucceed(t, "init")

				for _, file := range firstOfEachRole(t, dir) {
					result := k.storageTool(t, "info", "-c", file)
					if !reportsOnlyMissingDirectories(result) {
						t.Errorf("%s of init %v: Kafka must report only missing directories, got %v",
							filepath.Base(file), flags, result)
					}
				}
			}
		})
	}
}

// reportsOnlyMissingDirectories reports whether "kafka-storage info" accepted the
// configuration and then failed because the directories below /no-such do not exist.
func reportsOnlyMissingDirectories(info commandResult) bool {
	if info.code != 1 || strings.Contains(info.stdout+info.stderr, "Exception") {
		return false
	}
	return strings.Contains(info.stdout, "/no-such/") && strings.Contains(info.stdout, " does not exist")
}

// firstOfEachRole returns the configuration file of the first node of each role in dir.
func firstOfEachRole(t *testing.T, dir string) []string {
	t.Helper()
	names := globFiles(t, dir, "*-1.properties")
	if len(names) == 0 {
		t.Fatalf("init wrote no configuration file to %s", dir)
	}
	return names
}
