//go:build unix

package cli

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// TestRunBeforeSignal runs itself in a child process, which the signal must end after the cleanup.
func TestRunBeforeSignal(t *testing.T) {
	const childVariable = "KRAFTCTL_TEST_SIGNAL_CHILD"
	if os.Getenv(childVariable) != "" {
		runBeforeSignal(func() { fmt.Print("erased") })
		if err := signalSelf(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		return
	}

	child := exec.Command(os.Args[0], "-test.run=^TestRunBeforeSignal$")
	child.Env = append(os.Environ(), childVariable+"=1")
	out, err := child.Output()
	if got, want := fmt.Sprintf("%s, %v", out, err), "erased, signal: terminated"; got != want {
		t.Errorf("got the output and error %q, want %q", got, want)
	}
}
