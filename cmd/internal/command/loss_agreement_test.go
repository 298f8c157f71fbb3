// This file checks that all commands agree on whether a start loses metadata.

package command_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// A recordedNode is a node whose log directory is in a corpus.
type recordedNode struct {
	id   int
	role string
	dir  string
}

// TestCommandsAgreeOnLoss damages the metadata log of one node at a random place.
// TestRandomDamageOfOnlyVoter in package conformance starts Kafka on the only voter's disks.
func TestCommandsAgreeOnLoss(t *testing.T) {
	const (
		seeds       = 200
		threeVoters = "1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3"
	)
	single := corpus.Load(t, repoPath("inspect/verify/testdata"), "startup-damage")
	cluster := corpus.Load(t, repoPath("testdata/corpus"), "quorum-3c2b")
	voter1 := recordedNode{id: 1, role: "controller", dir: "quorum-3c2b/3.9.2/controller1"}
	voter2 := recordedNode{id: 2, role: "controller", dir: "quorum-3c2b/3.9.2/controller2"}
	voter3 := recordedNode{id: 3, role: "controller", dir: "quorum-3c2b/3.9.2/controller3"}
	broker := recordedNode{id: 12, role: "broker", dir: "quorum-3c2b/3.9.2/broker12"}

	tests := []struct {
		name    string
		files   fstest.MapFS
		voters  string
		nodes   []recordedNode // the first one is damaged
		canLose bool
	}{
		{
			name: "only voter", files: single, voters: "1@127.0.0.1:1", canLose: true,
			nodes: []recordedNode{{id: 1, role: "controller", dir: "node"}},
		},
		{
			name: "one of three voters", files: cluster, voters: threeVoters,
			nodes: []recordedNode{voter2, voter1, voter3},
		},
		{name: "broker", files: cluster, voters: threeVoters, nodes: []recordedNode{broker, voter1, voter2, voter3}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			outcomes := map[bool]int{}

			// A cluster takes several times as long to write, and has only one outcome.
			sampleInterval := 50
			if tt.canLose {
				sampleInterval = 10
			}
			for seed := range seeds {
				if !sampling.Includes(seed, sampleInterval) {
					continue
				}
				files, fault := corpus.DamageAtRandom(tt.files, tt.nodes[0].dir+"/"+metalog.PartitionDir, uint64(seed))
				verdicts := askAboutLoss(t, writeNodes(t, files, tt.voters, tt.nodes))

				loses := verdicts["ensure"]
				outcomes[loses]++
				for _, verdict := range verdicts {
					if verdict != loses || (loses && !tt.canLose) {
						t.Errorf("seed %d (%s): the commands predict a loss: %v", seed, fault, verdicts)
						break
					}
				}
			}
			if outcomes[false] == 0 || (tt.canLose && outcomes[true] == 0) {
				t.Errorf("an outcome is missing: %d losses, %d safe starts", outcomes[true], outcomes[false])
			}
		})
	}
}

// writeNodes writes the nodes' directories and configuration files, and returns the paths of the latter.
func writeNodes(t *testing.T, files fstest.MapFS, voters string, nodes []recordedNode) []string {
	t.Helper()
	root := t.TempDir()
	return sliceutil.Map(nodes, func(n recordedNode) string {
		dir := filepath.Join(root, fmt.Sprint(n.id))
		nodeFiles, err := files.Sub(n.dir)
		if err == nil {
			err = os.CopyFS(dir, nodeFiles)
		}
		if err != nil {
			t.Fatal(err)
		}

		listener := map[string]string{"controller": "CONTROLLER", "broker": "PLAINTEXT"}[n.role]
		const settings = "process.roles=%s\nnode.id=%d\nlisteners=%s://127.0.0.1:%[2]d\nlog.dirs=%[4]s\n" +
			"controller.listener.names=CONTROLLER\ncontroller.quorum.voters=%s\n"
		config := fmt.Appendf(nil, settings, n.role, n.id, listener, filepath.ToSlash(dir), voters)
		writeFile(t, dir+".properties", config)
		return dir + ".properties"
	})
}

// askAboutLoss returns, by command, whether starting the nodes loses metadata. ensure sees only
// the first node.
func askAboutLoss(t *testing.T, configs []string) map[string]bool {
	t.Helper()
	ensure := askForReport(t, "ensure", "-t", "auto", "-c", configs[0])
	preflight := askForReport(t, "preflight", configs...)
	verdicts := map[string]bool{
		"ensure":    ensure.Decision == "refuse" && ensure.predictsLoss(),
		"preflight": preflight.predictsLoss(),
		"doctor":    askForReport(t, "doctor", configs...).predictsLoss(),
	}

	// recover plan also advises against a start that would only fail.
	if preflight.Nodes[0].Verdict == "refuses" && !preflight.predictsLoss() {
		return verdicts
	}
	app, _, stderr := newCapturingApp()
	command.Main(append([]string{"kraftctl", "recover", "plan"}, configs...), app)
	switch advice := stderr.String(); {
	case strings.Contains(advice, "do not start node"):
		verdicts["recover plan"] = true
	case strings.Contains(advice, "If no voter is lost, start all voters"):
		verdicts["recover plan"] = false
	default:
		t.Errorf("recover plan does not say whether the voters can start: %s", advice)
	}
	return verdicts
}

// A startReport has the parts of a JSON report that concern a start.
type startReport struct {
	Decision string
	Nodes    []struct{ Verdict string }
	Findings []struct{ Rule, Severity string }
}

func (r startReport) predictsLoss() bool {
	return slices.Contains(r.Findings, struct{ Rule, Severity string }{"leader-lacks-metadata", "error"})
}

func askForReport(t *testing.T, name string, args ...string) startReport {
	t.Helper()
	app, stdout, stderr := newCapturingApp()
	words := slices.Concat([]string{"kraftctl", name, "--kafka-version", "4.3", "--output", "json"}, args)
	code := command.Main(words, app)

	var report startReport
	if err := json.Unmarshal(stdout.Bytes(), &report); err != nil {
		t.Fatalf("%s exited with %d and printed no report: %s", name, code, stderr)
	}
	return report
}
