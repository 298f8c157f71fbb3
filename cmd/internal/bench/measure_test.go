//go:build unix

package main

import (
	"bytes"
	"os"
	"runtime"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	runLauncherIfRequested()
	os.Exit(m.Run())
}

func TestMemoryExcludesTheBenchmark(t *testing.T) {
	const ballastSize = 128 << 20
	ballast := bytes.Repeat([]byte{1}, ballastSize)

	used, err := new(job).run(t.TempDir(), []string{"true"}, 0)
	if err != nil {
		t.Fatal(err)
	}
	if used.Memory == 0 || used.Memory > ballastSize/2 {
		t.Errorf("'true' used %d bytes, want far less than the %d bytes of the benchmark", used.Memory, ballastSize)
	}
	runtime.KeepAlive(ballast)
}

func TestOtherBuildIsStoppedAtItsLimit(t *testing.T) {
	b := benchmark{build: "true", other: "sleep", otherLimit: 50 * time.Millisecond, runs: 2}
	r, err := b.runJob(&job{args: "600"}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if len(r.ours) != 2 || len(r.other) != 0 || r.otherProblem == "" || r.otherProblem == "failed" {
		t.Errorf("got %+v, want 2 runs of our build, and the other build stopped", r)
	}
}

func TestUnexpectedExitCodeIsAnError(t *testing.T) {
	if _, err := new(job).run(t.TempDir(), []string{"false"}, 0); err == nil {
		t.Error("'false' was measured, want an error")
	}
}
