//go:build unix

package main

import (
	"bytes"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"
)

// TestMain lets the test binary act as the launcher, because job.run starts the current
// executable to measure a command.
func TestMain(m *testing.M) {
	runLauncherIfRequested()
	os.Exit(m.Run())
}

// TestMemoryExcludesTheBenchmark checks that the peak memory of a command does not
// include the memory of the process that measures it.
func TestMemoryExcludesTheBenchmark(t *testing.T) {
	const ballastSize = 128 << 20
	ballast := bytes.Repeat([]byte{1}, ballastSize)

	used, err := new(job).run(t.TempDir(), []string{"true"}, noTimeLimit)
	if err != nil {
		t.Fatal(err)
	}
	if used.Memory == 0 {
		t.Error("'true' used 0 bytes, want a measurement")
	}
	if used.Memory > ballastSize/2 {
		t.Errorf("'true' used %d bytes, want far less than the %d bytes of the benchmark", used.Memory, ballastSize)
	}
	runtime.KeepAlive(ballast)
}

func TestOtherBuildIsStoppedAtItsLimit(t *testing.T) {
	// Both builds get the same arguments: "true 600" exits at once, and "sleep 600" does not.
	b := benchmark{build: "true", other: "sleep", otherLimit: 50 * time.Millisecond, runs: 2}
	r, err := b.runJob(&job{args: "600"}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	if len(r.ours) != b.runs {
		t.Errorf("got %d runs of our build, want %d", len(r.ours), b.runs)
	}
	if len(r.other) != 0 {
		t.Errorf("got %d finished runs of the other build, want 0", len(r.other))
	}
	if want := "stopped after"; !strings.HasPrefix(r.otherProblem, want) {
		t.Errorf("otherProblem = %q, want prefix %q", r.otherProblem, want)
	}
}

func TestUnexpectedExitCodeIsAnError(t *testing.T) {
	if _, err := new(job).run(t.TempDir(), []string{"false"}, noTimeLimit); err == nil {
		t.Error("'false' was measured, want an error")
	}
}
