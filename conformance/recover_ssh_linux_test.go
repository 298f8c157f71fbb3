//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestJumpHostPrompts reads five hosts through a real jump host, whose key has a passphrase.
func TestJumpHostPrompts(t *testing.T) {
	lab := newSSHLab(t)
	lab.unpackCluster(t)
	command := func(hostPattern string) string {
		line := "kraftctl inspect verify --timeout 5s"
		for _, name := range []string{"controller1", "controller2", "controller3", "broker11", "broker12"} {
			line += fmt.Sprintf(" ssh://"+hostPattern+"%s/%s.properties", name, lab.dir, name)
		}
		return line
	}

	tests := []struct {
		name, hostPattern, answer   string
		firstDelay                  time.Duration
		wantCode                    int
		wantPrompts, wantFailLogins int
	}{
		{
			name: "slow user", hostPattern: "inner%s", answer: sshPassphrase, firstDelay: 7 * time.Second,
			wantPrompts: 5, wantFailLogins: 1,
		},
		{
			name: "ControlPersist", hostPattern: "innerpersist%s", answer: sshPassphrase,
			wantPrompts: 5, wantFailLogins: 1,
		},
		{
			name: "wrong passphrase", hostPattern: "inner%s", answer: "wrong-horse",
			wantCode: exitFailed, wantPrompts: 3, wantFailLogins: 2,
		},
		{name: "no passphrase", hostPattern: "inner%sopen"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			before := lab.countFailedLogins(t)
			screen, code := lab.runOnTerminal(t, command(test.hostPattern), test.answer, test.firstDelay)
			prompts := strings.Count(screen, passphrasePrompt)
			if code != test.wantCode || prompts != test.wantPrompts {
				t.Errorf("exit code %d after %d prompts, want %d after %d:\n%s",
					code, prompts, test.wantCode, test.wantPrompts, screen)
			}
			if strings.Contains(screen, "-horse") {
				t.Errorf("the terminal shows the passphrase:\n%s", screen)
			}
			lab.mustHaveFailedLogins(t, before+test.wantFailLogins)
		})
	}

	t.Run("no terminal", func(t *testing.T) {
		before := lab.countFailedLogins(t)
		lab.run(t, exitFailed, command("inner%s"), "the jump host of host inner", "needs a passphrase", "was skipped")
		lab.mustHaveFailedLogins(t, before+1)
	})
	t.Run("own SSH_ASKPASS", func(t *testing.T) {
		lab.write(t, "askpass", "#!/bin/sh\necho "+sshPassphrase+"\n")
		lab.run(t, exitOK, "SSH_ASKPASS_REQUIRE=force SSH_ASKPASS=$PWD/askpass "+command("inner%s"))
	})
}

const passphrasePrompt = "Enter passphrase"

// countFailedLogins returns the number of connections that ended during the authentication.
func (l *sshLab) countFailedLogins(t *testing.T) int {
	t.Helper()
	return strings.Count(mustReadFile(t, filepath.Join(l.dir, "sshd.log")), " by authenticating user ")
}

func (l *sshLab) mustHaveFailedLogins(t *testing.T, want int) {
	t.Helper()
	eventually(t, "sshd has logged the failed logins", func() error {
		if got := l.countFailedLogins(t); got != want {
			return fmt.Errorf("sshd has logged %d failed logins, want %d", got, want)
		}
		return nil
	})
}

// runOnTerminal runs a shell script on a new terminal, and types answer at each prompt, the first time
// after firstDelay. It returns what the terminal has shown, and the exit code.
func (l *sshLab) runOnTerminal(t *testing.T, script, answer string, firstDelay time.Duration) (string, int) {
	t.Helper()
	user, terminal := openTerminal(t)
	shell := exec.CommandContext(t.Context(), "sh", "-ec", script)
	shell.Dir = l.dir
	shell.Env = l.env
	shell.Stdin = terminal
	shell.Stdout = terminal
	shell.Stderr = terminal
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	_ = terminal.Close() // reading then fails once the script has ended

	var screen strings.Builder
	buffer := make([]byte, 4096)
	for answered := 0; ; {
		n, err := user.Read(buffer)
		screen.Write(buffer[:n])
		if err != nil {
			break
		}

		open := strings.Count(screen.String(), passphrasePrompt) - answered
		if open > 1 {
			t.Fatalf("%d prompts are open at once:\n%s", open, &screen)
		}
		if open == 1 {
			if answered == 0 {
				time.Sleep(firstDelay)
			}
			fmt.Fprintln(user, answer)
			answered++
		}
	}
	_ = shell.Wait() // the caller checks the exit code
	return screen.String(), shell.ProcessState.ExitCode()
}

// openTerminal returns both ends of a new pseudoterminal.
func openTerminal(t *testing.T) (user, terminal *os.File) {
	t.Helper()
	user, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("SKIPPED, NOT PROVEN: cannot open a terminal: %v", err)
	}
	t.Cleanup(func() { _ = user.Close() })

	if err := unix.IoctlSetPointerInt(int(user.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(int(user.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	terminal, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	return user, terminal
}
