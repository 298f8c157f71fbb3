//go:build linux

package command_test

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/testkit/peakmemory"
)

// maxMemoryMiB is the limit for the peak memory of every command.
const maxMemoryMiB = 256

// logReaders lists the commands that read a metadata log. DIR is the log directory.
var logReaders = []struct {
	line string
	// alwaysTested is set for the commands that visit all records. The others are tested
	// only if KRAFTCTL_BIG_LOG is set.
	alwaysTested bool
}{
	{line: "backup DIR --out DIR.tar.zst", alwaysTested: true},
	{line: "doctor DIR"},
	{line: "export all DIR", alwaysTested: true},
	{line: "info DIR"},
	{line: "inspect acls DIR"},
	{line: "inspect brokers DIR"},
	{line: "inspect compare DIR DIR", alwaysTested: true},
	{line: "inspect configs DIR"},
	{line: "inspect controllers DIR"},
	{line: "inspect diff DIR 2026-01-01T06:00:00Z 2026-01-02T00:00:00Z", alwaysTested: true},
	{line: "inspect diff DIR 2026-01-01T06:00:00Z 2026-01-02T00:00:00Z -o json"},
	{line: "inspect dump DIR", alwaysTested: true},
	{line: "inspect features DIR"},
	{line: "restart-order DIR -c DIR.properties"},
	{line: "restart-order DIR -c DIR.properties -o json"},
	{line: "inspect impact DIR --down 1"},
	{line: "inspect ls DIR", alwaysTested: true},
	{line: "inspect partitions DIR"},
	{line: "inspect quotas DIR"},
	{line: "inspect shell DIR ls /"},
	{line: "inspect state DIR /topics", alwaysTested: true},
	{line: "inspect timeline DIR", alwaysTested: true},
	{line: "inspect timeline DIR --broker 1 --verbose", alwaysTested: true},
	{line: "inspect tokens DIR"},
	{line: "inspect topics DIR"},
	{line: "inspect users DIR"},
	{line: "inspect verify DIR", alwaysTested: true},
	{line: "inspect voters DIR"},
	{line: "migration DIR", alwaysTested: true},
	{line: "preflight DIR --kafka-version 4.3", alwaysTested: true},
	{line: "status DIR", alwaysTested: true},
	{line: "recover plan DIR --dead 100,102 --out DIR-seed"},
}

// TestMemoryIsBounded checks the peak memory of the commands on a large metadata log. If
// KRAFTCTL_BIG_LOG is set, as in 'make conformance-all', the log has a million partitions.
func TestMemoryIsBounded(t *testing.T) {
	useBigLog := os.Getenv("KRAFTCTL_BIG_LOG") != ""
	kraftctl := buildKraftctl(t)

	dir := filepath.Join(t.TempDir(), "node")
	if useBigLog {
		runGo(t, "run", "../gen/biglog", "--partitions", "1000000", dir)
	} else {
		runGo(t, "run", "../gen/biglog", "--size", "32MiB", dir)
	}

	// Some partitions have one in-sync replica, so restart-order needs to know the minimum.
	if err := os.WriteFile(dir+".properties", []byte("min.insync.replicas=1\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, reader := range logReaders {
		if !useBigLog && !reader.alwaysTested {
			continue
		}
		t.Run(strings.ReplaceAll(reader.line, "DIR", ""), func(t *testing.T) {
			args := strings.Fields(strings.ReplaceAll(reader.line, "DIR", dir))
			checkMemory(t, nil, kraftctl, args)
		})
	}
}

func TestLogReadersAreComplete(t *testing.T) {
	listed := map[string]bool{}
	for _, reader := range logReaders {
		name, _, _ := strings.Cut(reader.line, " DIR")
		listed[name] = true
	}

	inspect, _, err := command.Tree().Find([]string{"inspect"})
	if err != nil {
		t.Fatal(err)
	}
	for _, sub := range inspect.Commands() {
		if !sub.Hidden && !listed[commandName(sub)] {
			t.Errorf("%s is missing from logReaders", commandName(sub))
		}
	}
}

// buildKraftctl builds the binary and returns its path.
func buildKraftctl(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kraftctl")
	runGo(t, "build", "-o", path, "../../kraftctl")
	return path
}

// runGo runs the go command, and stops the test if it fails.
func runGo(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.Command("go", args...).CombinedOutput(); err != nil {
		t.Fatalf("go %q failed: %v\n%s", args, err, out)
	}
}

// checkMemory runs a command, and reports an error if its peak memory exceeds the limit.
// The command may report findings, but must not fail otherwise. A nil stdout discards its output.
func checkMemory(t *testing.T, stdout io.Writer, kraftctl string, args []string) {
	t.Helper()
	wrapped, peakKiB := peakmemory.Wrap(t, append([]string{kraftctl}, args...))

	var stderr bytes.Buffer
	child := exec.Command(wrapped[0], wrapped[1:]...)
	child.Stdout = stdout
	child.Stderr = &stderr
	err := child.Run()
	state := child.ProcessState
	if err != nil && state.ExitCode() != int(cli.ExitFindings) {
		t.Fatalf("kraftctl %q failed: %v; stderr:\n%s", args, err, &stderr)
	}

	peakMiB := peakKiB() / 1024
	t.Logf("peak memory %d MiB, CPU time %v", peakMiB, state.UserTime()+state.SystemTime())
	if peakMiB > maxMemoryMiB {
		t.Errorf("peak memory = %d MiB, want at most %d MiB", peakMiB, maxMemoryMiB)
	}
}

// planHashLine captures the hash that "recover apply" needs from a printed plan.
var planHashLine = regexp.MustCompile(`(?m)^Plan (\w+)$`)

// TestRecoverMemoryIsBounded plans and applies a recovery of a million partitions, with a
// backup of each of 60 brokers. It takes several minutes.
func TestRecoverMemoryIsBounded(t *testing.T) {
	if os.Getenv("KRAFTCTL_BIG_LOG") == "" {
		t.Skip("set KRAFTCTL_BIG_LOG=1 to run this test")
	}
	kraftctl := buildKraftctl(t)

	// After a backup is restored, the replicas have later leader epochs than the metadata.
	for _, epochsAhead := range []string{"0", "2"} {
		t.Run("epochs ahead "+epochsAhead, func(t *testing.T) {
			logDir, archives := generateBigCluster(t, epochsAhead)

			// All three controllers are lost, and node 100 becomes the only voter. recover
			// writes the recovered metadata log to outDir, and its report next to it.
			outDir := filepath.Join(t.TempDir(), "seed")
			flags := []string{"--dead", "100,101,102", "--as-node", "100", "--out", outDir}
			planArgs := slices.Concat([]string{"recover", "plan", logDir}, archives, flags)
			hash := checkPlanMemory(t, kraftctl, planArgs)

			// Without --allow-unseen-brokers, recover apply succeeds only if every archive was used.
			applyArgs := slices.Concat([]string{"recover", "apply"}, planArgs[2:],
				[]string{"--hash", hash, "--output", "json"})
			checkMemory(t, nil, kraftctl, applyArgs)
			if _, err := os.Stat(outDir + ".report.json"); err != nil {
				t.Errorf("recover apply wrote no report: %v", err)
			}
		})
	}
}

// generateBigCluster writes a metadata log with a million partitions and an archive of each
// broker, whose replicas are epochsAhead leader epochs ahead of the log.
func generateBigCluster(t *testing.T, epochsAhead string) (logDir string, archives []string) {
	t.Helper()
	const brokerCount = 60 // in the cluster that biglog generates

	dir := t.TempDir()
	logDir = filepath.Join(dir, "node")
	runGo(t, "run", "../gen/biglog",
		"--partitions", "1000000", "--backups", dir, "--epochs-ahead", epochsAhead, logDir)

	archives, err := filepath.Glob(filepath.Join(dir, "*.tar.zst"))
	if err != nil {
		t.Fatal(err)
	}
	if len(archives) != brokerCount {
		t.Fatalf("found %d archives, want %d", len(archives), brokerCount)
	}
	return logDir, archives
}

// checkPlanMemory calls checkMemory for a command that prints a recovery plan, and returns
// the hash of the plan.
func checkPlanMemory(t *testing.T, kraftctl string, args []string) (hash string) {
	t.Helper()
	var plan bytes.Buffer
	checkMemory(t, &plan, kraftctl, args)

	match := planHashLine.FindStringSubmatch(plan.String())
	if match == nil {
		t.Fatalf("the plan has no hash:\n%s", &plan)
	}
	return match[1]
}
