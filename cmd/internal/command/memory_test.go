//go:build linux

package command_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
)

// readers are the commands that read a metadata log. None may take more than 256 MiB. A lower limit for a small log would fail by chance: Linux
// counts the memory that this test has when it starts them.
var readers = []struct {
	line string
	// always means that it runs in every test, as it goes through all records.
	always bool
}{
	{line: "backup DIR --out DIR.tar.zst", always: true},
	{line: "doctor DIR"},
	{line: "export all DIR", always: true},
	{line: "inspect DIR"},
	{line: "inspect acls DIR"},
	{line: "inspect brokers DIR"},
	{line: "inspect bundle DIR --out DIR-bundle.tar.zst"},
	{line: "inspect compare DIR DIR", always: true},
	{line: "inspect configs DIR"},
	{line: "inspect controllers DIR"},
	{line: "inspect diff DIR 2026-01-01T06:00:00Z 2026-01-02T00:00:00Z", always: true},
	{line: "inspect diff DIR 2026-01-01T06:00:00Z 2026-01-02T00:00:00Z -o json"},
	{line: "inspect disks DIR"},
	{line: "inspect dump DIR", always: true},
	{line: "inspect features DIR"},
	{line: "inspect history DIR /brokers/1", always: true},
	{line: "inspect impact DIR --rolling"},
	{line: "inspect impact DIR --rolling -o json"},
	{line: "inspect ls DIR", always: true},
	{line: "inspect partitions DIR"},
	{line: "inspect quotas DIR"},
	{line: "inspect reassignments DIR"},
	{line: "inspect shell DIR ls /"},
	{line: "inspect state DIR /topics", always: true},
	{line: "inspect timeline DIR", always: true},
	{line: "inspect tokens DIR"},
	{line: "inspect topics DIR"},
	{line: "inspect users DIR"},
	{line: "inspect verify DIR --replay", always: true},
	{line: "inspect voters DIR"},
	{line: "migrate DIR", always: true},
	{line: "preflight DIR --kafka-version 4.3", always: true},
	{line: "recover DIR --dead 100,102 --out DIR-seed"},
}

// TestMemoryIsBounded runs the commands that read a metadata log on a large one, and looks at the most memory that each had. With
// KRAFTCTL_BIG_LOG, as in 'make conformance-all', the cluster has a million partitions.
func TestMemoryIsBounded(t *testing.T) {
	dir, big := filepath.Join(t.TempDir(), "node"), os.Getenv("KRAFTCTL_BIG_LOG") != ""
	kraftctl := filepath.Join(filepath.Dir(dir), "kraftctl")
	// What is made and printed elsewhere takes no memory here: a child begins with that of its parent.
	generate := exec.Command("go", "run", "../gen/biglog", "--size", "32MiB", dir)
	if big {
		generate.Args = append(generate.Args[:3], "--partitions", "1000000", dir)
	}
	for _, cmd := range []*exec.Cmd{generate, exec.Command("go", "build", "-o", kraftctl, "../../kraftctl")} {
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	known := map[string]bool{}
	for _, r := range readers {
		known[strings.Join(strings.Fields(r.line)[:2], " ")] = true
		if !big && !r.always {
			continue
		}
		t.Run(strings.ReplaceAll(r.line, "DIR", ""), func(t *testing.T) {
			checkMemory(t, exec.Command(kraftctl, strings.Fields(strings.ReplaceAll(r.line, "DIR", dir))...))
		})
	}
	inspect, _, err := command.Tree().Find([]string{"inspect"})
	if err != nil {
		t.Fatal(err)
	}
	for _, sub := range inspect.Commands() {
		if name := "inspect " + sub.Name(); !sub.Hidden && !known[name] {
			t.Errorf("%s is missing here", name)
		}
	}
}

// checkMemory runs a command, and reports an error if its peak memory exceeds 256 MiB.
func checkMemory(t *testing.T, child *exec.Cmd) {
	t.Helper()
	var errs bytes.Buffer
	child.Stderr = &errs
	if err := child.Run(); err != nil && child.ProcessState.ExitCode() != 1 {
		t.Fatalf("%v: %s", err, errs.Bytes())
	}

	state := child.ProcessState
	used := state.SysUsage().(*syscall.Rusage).Maxrss >> 10
	t.Logf("%d MiB, %v", used, state.UserTime()+state.SystemTime())
	if used > 256 {
		t.Errorf("peak memory = %d MiB, want at most 256 MiB", used)
	}
}

// TestRecoverMemoryIsBounded plans and applies a recovery of a million partitions, with a
// 'kraftctl collect' archive of each of 60 brokers. It takes several minutes.
func TestRecoverMemoryIsBounded(t *testing.T) {
	if os.Getenv("KRAFTCTL_BIG_LOG") == "" {
		t.Skip("set KRAFTCTL_BIG_LOG=1 to run this test")
	}
	kraftctl := filepath.Join(t.TempDir(), "kraftctl")
	if out, err := exec.Command("go", "build", "-o", kraftctl, "../../kraftctl").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	// After a backup is restored, the replicas have later leader epochs than the metadata.
	for _, epochsAhead := range []string{"0", "2"} {
		t.Run("epochs ahead "+epochsAhead, func(t *testing.T) {
			dir := t.TempDir()
			node := filepath.Join(dir, "node")
			generate := exec.Command("go", "run", "../gen/biglog",
				"--partitions", "1000000", "--collections", dir, "--epochs-ahead", epochsAhead, node)
			if out, err := generate.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			archives, err := filepath.Glob(filepath.Join(dir, "*.tar.zst"))
			if err != nil || len(archives) != 60 {
				t.Fatalf("found %d archives, want 60: %v", len(archives), err)
			}

			seed := filepath.Join(dir, "seed")
			args := slices.Concat([]string{"recover", node}, archives,
				[]string{"--dead", "100,101,102", "--as-node", "100", "--force-standalone", "--out", seed})
			var plan bytes.Buffer
			review := exec.Command(kraftctl, args...)
			review.Stdout = &plan
			checkMemory(t, review)

			// Without --allow-unseen-brokers, --apply succeeds only if every archive was used.
			hash := regexp.MustCompile(`(?m)^Plan (\w+)$`).FindStringSubmatch(plan.String())
			if hash == nil {
				t.Fatalf("the plan has no hash:\n%s", &plan)
			}
			checkMemory(t, exec.Command(kraftctl, append(args, "--apply", hash[1], "--output", "json")...))
			if _, err := os.Stat(seed + ".report.json"); err != nil {
				t.Error(err)
			}
		})
	}
}
