//go:build unix

package cli

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"
	"time"
)

// TestHangupInterrupts checks that closing the terminal lets a command remove its partial files.
func TestHangupInterrupts(t *testing.T) {
	const childVariable = "KRAFTCTL_TEST_HANGUP_CHILD"
	if os.Getenv(childVariable) != "" {
		ctx, stop := Interruptible()
		defer stop()
		if err := signalSelf(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		<-ctx.Done()
		return
	}
	if signal.Ignored(syscall.SIGHUP) {
		t.Skip("SIGHUP is ignored, as under nohup")
	}

	child := exec.Command(os.Args[0], "-test.run=^TestHangupInterrupts$", "-test.timeout=1m")
	child.Env = append(os.Environ(), childVariable+"=1")
	if out, err := child.CombinedOutput(); err != nil {
		t.Errorf("the process ended with %v, want it to see the interrupt; output:\n%s", err, out)
	}
}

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
