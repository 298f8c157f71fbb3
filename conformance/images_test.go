//go:build conformance

package conformance

import (
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

// startScripts lists how the start scripts of public images and playbooks call
// kafka-storage, according to their repositories in December 2026.
var startScripts = []struct {
	name, version string
	dynamic       bool
	calls         []string
}{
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

// alreadyFormatted matches the only text on stderr that the scripts look for.
var alreadyFormatted = regexp.MustCompile("already formatted")

// TestStartScripts verifies that the startScripts get the same output and files from
// kraftctl as from kafka-storage, both at the first start and at the second.
func TestStartScripts(t *testing.T) {
	for _, s := range startScripts {
		t.Run(s.name, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, s.version)
			n := newNode(t, k, 1, combinedRoles)
			if s.dynamic {
				dynamicQuorum(t, n)
			} else {
				staticQuorum(t, n)
			}

			start := func(tool func(*testing.T, ...string) commandResult) (answers []commandResult,
				files map[string]string,
			) {
				for range 2 {
					for _, call := range s.calls {
						args := strings.Fields(strings.NewReplacer("CONF", n.conf, "ID", "MkU3OEVBNTcwNTJENDM2Qk",
							"SCRAM", alice).Replace(call))
						r := tool(t, args...)
						r.stdout = directoryIDLine.ReplaceAllString(r.stdout, "directory.id=RANDOM")
						r.stderr = alreadyFormatted.FindString(r.stderr) // drop Kafka's log messages
						answers = append(answers, r)
					}
				}
				files = normalizedFiles(t, n.logDir)
				if err := os.RemoveAll(n.logDir); err != nil {
					t.Fatal(err)
				}
				return answers, files
			}

			ours, ourFiles := start(func(t *testing.T, args ...string) commandResult {
				return dropInStorageTool(t, k, args...)
			})
			theirs, theirFiles := start(k.storageTool)
			if !reflect.DeepEqual(ours, theirs) {
				t.Errorf("answers\nours:    %+v\nKafka's: %+v", ours, theirs)
			}
			if !reflect.DeepEqual(ourFiles, theirFiles) {
				t.Errorf("files\nours:    %q\nKafka's: %q", ourFiles, theirFiles)
			}
		})
	}
}
