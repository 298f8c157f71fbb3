//go:build unix

// Package peakmemory measures the peak memory of a command in a test.
//
// On Linux, a child starts with the peak memory of its parent, and a test process can be larger
// than the command that it measures. The command therefore runs as the child of a new, small
// process: the test binary, which acts as a wrapper instead of running its tests.
package peakmemory

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
)

// wrapperArgument is the first argument of a test binary that runs as the wrapper. The path of
// the report and the command follow it.
const wrapperArgument = "peak-memory-wrapper"

// Every test binary that imports this package can run as the wrapper.
func init() {
	if len(os.Args) > 3 && os.Args[1] == wrapperArgument {
		os.Exit(runWrapped(os.Args[2], os.Args[3:]))
	}
}

// Wrap returns a command line that runs the given one with the same output and exit code.
// After it has ended, peakKiB returns the largest resident set size of the command on Linux.
func Wrap(t *testing.T, commandLine []string) (wrapped []string, peakKiB func() int) {
	t.Helper()
	testBinary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	report := filepath.Join(t.TempDir(), "peak")

	peakKiB = func() int {
		t.Helper()
		text, err := os.ReadFile(report)
		if err != nil {
			t.Fatalf("the memory of %q was not measured: %v", commandLine, err)
		}
		peak, err := strconv.Atoi(string(text))
		if err != nil {
			t.Fatal(err)
		}
		return peak
	}
	return append([]string{testBinary, wrapperArgument, report}, commandLine...), peakKiB
}

// runWrapped runs a command, writes its peak memory to the file report, and returns its exit code.
func runWrapped(report string, commandLine []string) int {
	cmd := exec.Command(commandLine[0], commandLine[1:]...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr

	// The Makefile or the developer may have set these for the compiler.
	cmd.Env = append(cmd.Environ(), "GOGC=", "GOMEMLIMIT=")
	if err := cmd.Run(); cmd.ProcessState == nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}

	peak := cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss
	if err := os.WriteFile(report, fmt.Append(nil, peak), 0o600); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return cmd.ProcessState.ExitCode()
}
