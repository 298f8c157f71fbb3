//go:build unix

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// launchArgument is the first argument of this program when it runs as the launcher.
const launchArgument = "--launch"

// usage describes one run of a program.
type usage struct {
	CPU      time.Duration // user and system time of all threads
	Elapsed  time.Duration
	Memory   int64 // peak resident set size, in bytes
	ExitCode int
	Stopped  bool // the program reached its time limit
}

// run runs command once and discards its output. It returns an error unless the exit code is that
// of the job. A limit of 0 means no time limit.
//
// On Linux, the peak memory of a process starts at the peak of the process that started it, and
// the benchmark is large after it has generated an input. So a new copy of the benchmark, the
// launcher, starts and measures the command. The launcher is smaller than kraftctl.
func (j *job) run(dir string, command []string, limit time.Duration) (usage, error) {
	if j.prepare != nil {
		if err := j.prepare(dir); err != nil {
			return usage{}, err
		}
	}
	self, err := os.Executable()
	if err != nil {
		return usage{}, err
	}

	var stderr bytes.Buffer
	launcher := exec.Command(self, slices.Concat([]string{launchArgument, limit.String()}, command)...)
	launcher.Stderr = &stderr
	report, err := launcher.Output()
	if err != nil {
		return usage{}, fmt.Errorf("cannot run %s: %w\n%s", command[0], err, &stderr)
	}

	var used usage
	if err := json.Unmarshal(report, &used); err != nil {
		return usage{}, err
	}
	if used.ExitCode != j.exitCode {
		return used, fmt.Errorf("%s exited with code %d, expected %d\n%s",
			command[0], used.ExitCode, j.exitCode, &stderr)
	}
	return used, nil
}

// runLauncherIfRequested acts as the launcher if [job.run] started this process, and
// otherwise returns at once. The launcher prints the usage of the command as JSON, and
// exits.
func runLauncherIfRequested() {
	if len(os.Args) < 4 || os.Args[1] != launchArgument {
		return
	}
	limit, err := time.ParseDuration(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	used, err := launch(os.Args[3:], limit)
	if err != nil {
		log.Fatal(err)
	}
	if err := json.NewEncoder(os.Stdout).Encode(used); err != nil {
		log.Fatal(err)
	}
	os.Exit(0)
}

// launch runs command and measures it. A limit of 0 means no time limit.
func launch(command []string, limit time.Duration) (usage, error) {
	ctx := context.Background()
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stderr = os.Stderr

	start := time.Now()
	err := cmd.Run()
	state := cmd.ProcessState
	if state == nil {
		return usage{}, err
	}

	// getrusage reports the peak in KiB, except on macOS, where it uses bytes.
	memoryUnit := int64(1 << 10)
	if runtime.GOOS == "darwin" {
		memoryUnit = 1
	}
	return usage{
		CPU:      state.UserTime() + state.SystemTime(),
		Elapsed:  time.Since(start),
		Memory:   memoryUnit * int64(state.SysUsage().(*syscall.Rusage).Maxrss), //nolint:unconvert // 32-bit systems
		ExitCode: state.ExitCode(),
		Stopped:  !state.Exited() && ctx.Err() != nil,
	}, nil
}

// countSystemCalls counts the system calls of all threads of command. It needs a separate run,
// because strace makes each call much slower.
func (b *benchmark) countSystemCalls(j *job, dir string, command []string) (int, error) {
	file, err := os.CreateTemp("", "kraftctl-strace")
	if err != nil {
		return 0, err
	}
	defer os.Remove(file.Name())
	defer file.Close()

	traced := slices.Concat([]string{b.strace, "-f", "-c", "-U", "calls,name", "-o", file.Name()}, command)
	if _, err := j.run(dir, traced, 0); err != nil {
		return 0, err
	}
	summary, err := os.ReadFile(file.Name())
	if err != nil {
		return 0, err
	}

	for line := range strings.Lines(string(summary)) {
		if calls, isTotal := strings.CutSuffix(line, " total\n"); isTotal {
			return strconv.Atoi(strings.TrimSpace(calls))
		}
	}
	return 0, fmt.Errorf("the summary of strace has no total:\n%s", summary)
}
