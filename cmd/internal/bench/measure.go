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

// noTimeLimit lets a command run until it exits.
const noTimeLimit time.Duration = 0

// usage describes one run of a program.
type usage struct {
	CPU      time.Duration // user and system time of all threads
	Elapsed  time.Duration
	Memory   int64 // peak resident set size, in bytes
	ExitCode int
	Stopped  bool // the program reached its time limit
}

// run runs command once, stops it after limit, and discards its output. It returns an
// error if j does not expect the exit code. The usage is valid even with that error.
//
// On Linux, a child process inherits the peak memory of its parent, and the benchmark is
// large after it has generated an input. The command is therefore started and measured by
// the launcher, a new process of this program that is smaller than kraftctl.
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
	hasAcceptedFindings := j.mayHaveFindings && used.ExitCode == 1
	if used.ExitCode != j.exitCode && !hasAcceptedFindings {
		return used, fmt.Errorf("%s exited with code %d, expected %d\n%s",
			command[0], used.ExitCode, j.exitCode, &stderr)
	}
	return used, nil
}

// runLauncherIfRequested acts as the launcher if [job.run] started this process, and
// otherwise returns at once. The launcher prints the usage of the command as JSON, and
// exits.
func runLauncherIfRequested() {
	// The command line of the launcher is: bench --launch LIMIT PROGRAM [ARGUMENT...]
	if len(os.Args) < 4 || os.Args[1] != launchArgument {
		return
	}
	limitText := os.Args[2]
	command := os.Args[3:]

	limit, err := time.ParseDuration(limitText)
	if err != nil {
		log.Fatal(err)
	}
	used, err := launch(command, limit)
	if err != nil {
		log.Fatal(err)
	}
	if err := json.NewEncoder(os.Stdout).Encode(used); err != nil {
		log.Fatal(err)
	}
	os.Exit(0)
}

// launch runs command and measures it. A nonzero exit code is not an error.
func launch(command []string, limit time.Duration) (usage, error) {
	ctx := context.Background()
	if limit > noTimeLimit {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stderr = os.Stderr

	start := time.Now()
	err := cmd.Run()
	state := cmd.ProcessState
	if state == nil { // the command did not start
		return usage{}, err
	}

	// getrusage reports the peak in KiB, except on macOS, where it uses bytes.
	memoryUnit := int64(1 << 10)
	if runtime.GOOS == "darwin" {
		memoryUnit = 1
	}
	maxRSS := int64(state.SysUsage().(*syscall.Rusage).Maxrss) //nolint:unconvert // int32 on 32-bit systems

	return usage{
		CPU:      state.UserTime() + state.SystemTime(),
		Elapsed:  time.Since(start),
		Memory:   maxRSS * memoryUnit,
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
	if _, err := j.run(dir, traced, noTimeLimit); err != nil {
		return 0, err
	}
	summary, err := os.ReadFile(file.Name())
	if err != nil {
		return 0, err
	}

	// The summary ends with a line such as "     1234 total".
	for line := range strings.Lines(string(summary)) {
		if calls, isTotal := strings.CutSuffix(line, " total\n"); isTotal {
			return strconv.Atoi(strings.TrimSpace(calls))
		}
	}
	return 0, fmt.Errorf("the summary of strace has no total:\n%s", summary)
}
