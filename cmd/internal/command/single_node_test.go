package command_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// smallFiles are the files that an operator may delete from the node in testdata/starts/bases.tar.gz.
// The last topic of that node is newer than the snapshots before offset 70.
var smallFiles = []struct{ name, pattern string }{
	{"meta.properties", "n1/*/meta.properties"},
	{"topic IDs", "n1/*/[a-z]*/partition.metadata"},
	{"segments", "n1/a/__cluster_metadata-0/*.log"},
	{"first snapshot", "n1/a/__cluster_metadata-0/*-0000000000.checkpoint"},
	{"older snapshots", "n1/a/__cluster_metadata-0/*-000000000[12].checkpoint"},
	{"newest snapshot", "n1/a/__cluster_metadata-0/*-0000000003.checkpoint"},
	{"metadata log", "n1/a/__cluster_metadata-0"},
}

// TestSingleNodeHasAWayOut deletes every subset of a single node's small files, and follows the printed
// commands. No command may be refused, and the node must be able to start with all of its replicas.
func TestSingleNodeHasAWayOut(t *testing.T) {
	bases := corpus.Load(t, repoPath("testdata/starts"), "bases")
	for _, base := range []struct{ quorum, dir, version string }{
		{"static", "combined-3.9.2", "3.9"},
		{"dynamic", "dynamic-4.3.1", "4.3"},
	} {
		files := map[string][]byte{}
		for path, file := range bases {
			if name, isInBase := strings.CutPrefix(path, base.dir+"/now/"); isInBase {
				files[name] = file.Data
			}
		}

		// Different subsets can leave the same files, as the metadata log contains the segments.
		seen := map[string]bool{}
		for subset := range 1 << len(smallFiles) {
			deleted, kept := deleteSubset(files, subset)
			key := strings.Join(kept, "\n")
			if seen[key] {
				continue
			}
			seen[key] = true

			// The name becomes part of a path in log.dirs, so it must not have a comma.
			t.Run(base.quorum+" without "+strings.Join(deleted, "+"), func(t *testing.T) {
				t.Parallel()
				node := singleNode{t: t, dir: t.TempDir(), version: base.version}
				for _, name := range kept {
					writeFile(t, filepath.Join(node.dir, name), files[name])
				}
				settings := string(bases[base.dir+"/n1.properties"].Data)
				writeFile(t, node.config(), []byte(strings.ReplaceAll(settings, "@DIR@", node.dir)))
				node.followAdvice()
			})
		}
	}
}

// deleteSubset returns the names of the smallFiles whose bits are set in subset, and the sorted paths of
// the files that remain.
func deleteSubset(files map[string][]byte, subset int) (deleted, kept []string) {
	kept = sliceutil.SortedKeys(files)
	for i, group := range smallFiles {
		if subset&(1<<i) == 0 {
			continue
		}
		deleted = append(deleted, group.name)
		kept = sliceutil.Reject(kept, func(path string) bool {
			isMatch, _ := filepath.Match(group.pattern, path) // the patterns are valid
			return isMatch || strings.HasPrefix(path, group.pattern+"/")
		})
	}
	return deleted, kept
}

// singleNode runs commands on a node whose files are in dir.
type singleNode struct {
	t       *testing.T
	dir     string
	version string
}

const singleNodeClusterID = "4MXYyK7aQ0ybLjtrgZ0kMQ"

func (n singleNode) config() string { return filepath.Join(n.dir, "server.properties") }

// followAdvice follows the fixes of preflight until the node can start.
func (n singleNode) followAdvice() {
	const maxRounds = 3
	ensure := []string{"ensure", n.config(), "-t", singleNodeClusterID, "--kafka-version", n.version}
	for range maxRounds {
		var report struct {
			Findings []finding.Finding
			Elected  struct{ EndOffset int64 }
		}
		n.decode(&report, "preflight", n.config(), "--kafka-version", n.version)
		errs := sliceutil.Filter(report.Findings, func(f finding.Finding) bool { return f.Severity == finding.Error })
		if len(errs) == 0 {
			if report.Elected.EndOffset == 0 {
				n.t.Fatal("preflight passes, but the node has no metadata records")
			}
			if code, output := n.run(ensure...); code != 0 {
				n.t.Fatalf("preflight passes, but ensure exits with code %d:\n%s", code, output)
			}
			return
		}

		if slices.ContainsFunc(errs[0].Commands(), isRecoveryPlan) {
			n.checkAgreement(errs, append(ensure, "--dry-run", "--no-initial-controllers"))
		}
		if len(errs[0].Commands()) == 0 {
			n.t.Fatalf("the fix of %q has no command: %s", errs[0].Message, errs[0].Fix)
		}
		for _, printed := range errs[0].Commands() {
			n.paste(printed)
		}
	}
	n.t.Fatalf("preflight still fails after %d rounds of fixes", maxRounds)
}

// checkAgreement checks that a lost metadata log is one finding with one plan, which ensure reports too.
func (n singleNode) checkAgreement(errs []finding.Finding, ensure []string) {
	if plans := sliceutil.Filter(errs[0].Commands(), isRecoveryPlan); len(errs) != 1 || len(plans) != 1 {
		n.t.Errorf("preflight prints %d errors and %d plans, want one of each: %+v", len(errs), len(plans), errs)
	}
	if settings, _ := os.ReadFile(n.config()); strings.Contains(string(settings), "controller.quorum.voters") {
		ensure = ensure[:len(ensure)-1] // a static quorum takes no quorum flag
	}
	if _, output := n.run(ensure...); !strings.Contains(output, errs[0].Message) {
		n.t.Errorf("ensure does not report %q:\n%s", errs[0].Message, output)
	}
}

func isRecoveryPlan(printed finding.Command) bool {
	return strings.HasPrefix(printed.String(), "kraftctl recover plan ")
}

// paste runs a printed command, and fails the test if the command is refused. It applies a recovery plan.
func (n singleNode) paste(printed finding.Command) {
	printed = printed.MapArguments(strings.NewReplacer("CLUSTER_ID", singleNodeClusterID).Replace)
	n.t.Log("running", printed)
	switch {
	case isRecoveryPlan(printed):
		var plan struct{ NextSteps finding.Fix }
		n.decode(&plan, append(printed.Args[1:], "--out", filepath.Join(n.dir, "seed"))...)
		if len(plan.NextSteps.Commands()) == 0 {
			n.t.Fatalf("%s prints no command: %s", printed, plan.NextSteps)
		}
		for _, next := range plan.NextSteps.Commands() {
			n.paste(next)
		}
	case printed.Args[0] == "kraftctl":
		if code, output := n.run(printed.Args[1:]...); code != 0 {
			n.t.Fatalf("%s exits with code %d:\n%s", printed, code, output)
		}
	default:
		shell := exec.CommandContext(n.t.Context(), "sh", "-c", printed.String())
		if output, err := shell.CombinedOutput(); err != nil {
			n.t.Fatalf("%s: %v\n%s", printed, err, output)
		}
	}
}

// decode runs a command that may report findings, and parses its JSON output.
func (n singleNode) decode(result any, args ...string) {
	app, stdout, stderr := newCapturingApp()
	code := command.Main(slices.Concat([]string{"kraftctl"}, args, []string{"--output", "json"}), app)
	if err := json.Unmarshal(stdout.Bytes(), result); err != nil || code > 1 {
		n.t.Fatalf("kraftctl %s exits with code %d (%v):\n%s%s", strings.Join(args, " "), code, err, stdout, stderr)
	}
}

func (n singleNode) run(args ...string) (code int, output string) {
	app, stdout, stderr := newCapturingApp()
	code = command.Main(append([]string{"kraftctl"}, args...), app)
	return code, stdout.String() + stderr.String()
}
