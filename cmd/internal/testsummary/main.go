// Command testsummary runs "go test -json". It prints the result of each package and the
// output of the failed tests, and ends with the skipped tests and the totals:
//
//	go run ./cmd/internal/testsummary go test -json ./...
//
// It starts the command itself, because a pipeline in sh would lose the exit code.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
)

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "testsummary:", err)
		os.Exit(1)
	}
}

// run reports the events that a command prints. It returns an error if the command fails.
func run(args []string, out io.Writer) error {
	if len(args) == 0 {
		return errors.New("missing command, such as: go test -json")
	}

	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	return errors.Join(printReport(events, out), cmd.Wait())
}
