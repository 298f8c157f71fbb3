//go:build conformance

package conformance

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// A startScript describes how the start script of a public image or playbook calls
// kafka-storage.
type startScript struct {
	name    string // GitHub repository of the script
	version string // Kafka version to test with
	dynamic bool   // the quorum is dynamic

	// calls holds the arguments of each call. CONF stands for the configuration file, ID for
	// the cluster ID, and SCRAM for a user's credential.
	calls []string
}

// startScripts reflects the repositories as of December 2026.
var startScripts = []startScript{
	// This script treats "already formatted" in the output as success.
	{name: "confluentinc/cp-kafka", version: "3.9.2", calls: []string{"format --cluster-id=ID -c CONF"}},
	{
		name:    "confluentinc/cp-ansible",
		version: "3.9.2",
		calls:   []string{"info -c CONF", "format -t=ID -c CONF --add-scram SCRAM --ignore-formatted"},
	},
	{
		name:    "strimzi/strimzi-kafka-operator",
		version: "4.1.2",
		calls:   []string{"format -t=ID -r=4.0-IV3 -c=CONF -g"},
	},
	{
		name:    "testcontainers/testcontainers-java",
		version: "4.1.2",
		calls:   []string{"format --ignore-formatted -t ID -c CONF"},
	},
	{
		name:    "bitnami/containers",
		version: "4.3.1",
		dynamic: true,
		calls: []string{
			"format --config CONF --ignore-formatted --cluster-id=ID --feature=kraft.version=1 --standalone",
		},
	},
}

// alreadyFormatted is the only text on stderr that the scripts look for.
const alreadyFormatted = "already formatted"

// TestStartScripts verifies that the startScripts get the same output and files from
// kraftctl as from kafka-storage, both at the first start and at the second.
func TestStartScripts(t *testing.T) {
	t.Parallel()
	for _, script := range startScripts {
		t.Run(script.name, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, script.version)
			n := newNode(t, k, 1, combinedRoles)
			if script.dynamic {
				dynamicQuorum(t, n)
			} else {
				staticQuorum(t, n)
			}

			gotResults := script.runTwice(t, n, k.dropInStorageTool)
			gotFiles := normalizedFiles(t, n.logDir)

			// Both tools use the same log directory, because its path appears in the output.
			mustRemoveAll(t, n.logDir)
			wantResults := script.runTwice(t, n, k.storageTool)
			wantFiles := normalizedFiles(t, n.logDir)

			if !slices.Equal(gotResults, wantResults) {
				t.Errorf("the results of %q differ\nkraftctl: %v\nKafka: %v", script.calls, gotResults, wantResults)
			}
			if !maps.Equal(gotFiles, wantFiles) {
				t.Errorf("the files after %q differ\nkraftctl: %q\nKafka:    %q", script.calls, gotFiles, wantFiles)
			}
		})
	}
}

// A storageRunner runs an implementation of kafka-storage.
type storageRunner func(t *testing.T, args ...string) commandResult

// runTwice makes the script's calls for a first and a second start of the node, and returns
// the normalized result of each call.
func (s startScript) runTwice(t *testing.T, n *node, run storageRunner) []commandResult {
	t.Helper()
	placeholders := strings.NewReplacer(
		"CONF", n.conf,
		"ID", "MkU3OEVBNTcwNTJENDM2Qk",
		"SCRAM", alice,
	)

	var results []commandResult
	for range 2 {
		for _, call := range s.calls {
			args := strings.Fields(placeholders.Replace(call))
			results = append(results, normalizeStorageResult(run(t, args...)))
		}
	}
	return results
}

// normalizeStorageResult masks the random directory ID on stdout, and removes everything
// from stderr that the scripts ignore, such as Kafka's log messages.
func normalizeStorageResult(result commandResult) commandResult {
	normalized := commandResult{
		code:   result.code,
		stdout: directoryIDLine.ReplaceAllString(result.stdout, "directory.id=RANDOM"),
	}
	if strings.Contains(result.stderr, alreadyFormatted) {
		normalized.stderr = alreadyFormatted
	}
	return normalized
}
