//go:build conformance

package conformance

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file starts and stops Kafka servers that have a JVM of their own.

// waitTimeout is how long a test waits for an asynchronous result, such as a node becoming
// ready on a busy machine.
const waitTimeout = 150 * time.Second

// A process is a JVM that runs Kafka.
type process struct {
	cmd    *exec.Cmd
	log    string        // path of the file that receives stdout and stderr
	exited chan struct{} // closed when the process has exited
}

// startJVM starts java in dir and redirects its output to logFile. The caller must stop
// the process.
func startJVM(t *testing.T, dir, logFile string, args []string) *process {
	t.Helper()
	return startProgram(t, dir, logFile, "java", args)
}

// startProgram is like startJVM for any program.
func startProgram(t *testing.T, dir, logFile, program string, args []string) *process {
	t.Helper()
	out, err := os.Create(logFile)
	if err != nil {
		t.Fatal(err)
	}

	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.SysProcAttr = killOnParentExit()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}

	p := &process{cmd: cmd, log: logFile, exited: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // the exit code remains in cmd.ProcessState
		_ = out.Close()
		close(p.exited)
	}()
	return p
}

// stop sends SIGTERM and waits for the process to exit. It sends SIGKILL after the grace
// period, because a controller that has lost its quorum never finishes shutting down.
func (p *process) stop(grace time.Duration) {
	if p.hasExited() {
		return
	}

	// Sending a signal fails only if the process has exited in the meantime.
	_ = p.cmd.Process.Signal(syscall.SIGTERM)
	select {
	case <-p.exited:
	case <-time.After(grace):
		_ = p.cmd.Process.Kill()
		<-p.exited
	}
}

// kill ends the process without leaving it time for a clean shutdown.
func (p *process) kill() {
	p.stop(0)
}

func (p *process) hasExited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

// start starts the node's server without waiting for it to become ready. The server is
// stopped when the test ends, and its log is printed if the test failed.
func (n *node) start(t *testing.T) {
	t.Helper()
	p := n.launch(t)
	t.Cleanup(func() {
		p.stop(10 * time.Second)
		if t.Failed() {
			n.printLog(t, p)
		}
	})
}

// launch is like start, but the caller is responsible for stopping the process.
func (n *node) launch(t *testing.T) *process {
	t.Helper()
	n.starts++
	logFile := filepath.Join(n.dir, fmt.Sprintf("server-%d.log", n.starts))

	args := slices.Concat(n.kafka.javaFlags(t, "info"), n.jvmFlags)
	args = append(args, "-cp", n.kafka.classpath, "kafka.Kafka", n.conf)
	if n.user == "" {
		n.proc = startJVM(t, n.dir, logFile, args)
		return n.proc
	}

	asUser := []string{"--reuid=" + n.user, "--regid=" + n.user, "--clear-groups", "--pdeathsig=keep", "java"}
	n.proc = startProgram(t, n.dir, logFile, "setpriv", append(asUser, args...))
	return n.proc
}

// stop shuts down the node's server gracefully and waits until it has exited.
func (n *node) stop(t *testing.T) {
	t.Helper()
	if n.proc != nil {
		n.proc.stop(60 * time.Second)
	}
}

// waitUntilReady waits until a broker serves metadata, or until a dedicated controller
// logs that it has started. It fails the test at once if the server exits.
func (n *node) waitUntilReady(t *testing.T) {
	t.Helper()
	name := fmt.Sprintf("node %d of Kafka %s", n.id, n.kafka.version)
	eventually(t, name+" is ready", func() error {
		if n.proc.hasExited() {
			t.Fatalf("%s exited with code %d", name, n.proc.cmd.ProcessState.ExitCode())
		}
		if n.isBroker() {
			return pingBroker(n.address())
		}
		if !n.logContains("Kafka Server started") {
			return errors.New("the log does not report a completed start")
		}
		return nil
	})
}

// startAll starts the nodes and waits until they are ready. Controllers go first, because
// on a busy machine a broker that starts before there is a leader may never register.
func startAll(t *testing.T, nodes ...*node) {
	t.Helper()
	controllers := sliceutil.Filter(nodes, (*node).isController)
	brokers := sliceutil.Reject(nodes, (*node).isController)

	for _, group := range [][]*node{controllers, brokers} {
		for _, n := range group {
			n.start(t)
		}
		for _, n := range group {
			n.waitUntilReady(t)
		}
	}
}

// stopAll shuts down the nodes in reverse order, so that brokers stop before the
// controllers that are listed ahead of them.
func stopAll(t *testing.T, nodes []*node) {
	t.Helper()
	for _, n := range slices.Backward(nodes) {
		n.stop(t)
	}
}

// killNodes kills the servers without a clean shutdown.
func killNodes(nodes ...*node) {
	for _, n := range nodes {
		n.proc.kill()
	}
}

// logContains reports whether the log of the node's most recent process contains text.
func (n *node) logContains(text string) bool {
	log, err := os.ReadFile(n.proc.log)
	return err == nil && bytes.Contains(log, []byte(text))
}

// waitForLog waits until the log of the node's most recent process contains text.
func (n *node) waitForLog(t *testing.T, text string) {
	t.Helper()
	eventually(t, fmt.Sprintf("node %d logs %q", n.id, text), func() error {
		if !n.logContains(text) {
			return errors.New("not in the log")
		}
		return nil
	})
}

// printLog prints the warnings, the errors and the last lines that a process of the node
// logged.
func (n *node) printLog(t *testing.T, p *process) {
	t.Helper()
	t.Logf("%s (node %d, Kafka %s), warnings and errors:\n%s\nlast lines:\n%s",
		p.log, n.id, n.kafka.version, logProblems(p.log, 40), lastLines(p.log, 30))
}

// logProblems returns the first warnings and errors of a log file, up to limit lines.
// Lines that differ only in their timestamp are returned once. If the file cannot be read,
// the result is the error text.
func logProblems(file string, limit int) []byte {
	text, err := os.ReadFile(file)
	if err != nil {
		return []byte(err.Error())
	}

	seen := map[string]bool{}
	var problems [][]byte
	followsFatalFault := false
	for line := range bytes.Lines(text) {
		if len(problems) == limit {
			break
		}
		message := problemMessage(line)
		if followsFatalFault {
			message = string(line) // the exception, which has no log level
		}
		followsFatalFault = bytes.Contains(line, []byte("Encountered fatal fault"))
		if message == "" || seen[message] {
			continue
		}
		seen[message] = true
		problems = append(problems, bytes.TrimSpace(line))
	}
	return bytes.Join(problems, []byte("\n"))
}

// problemMessage returns a log line without its timestamp if it is a warning, an error or a
// message of testdata/Multi.java. It returns "" for any other line.
func problemMessage(line []byte) string {
	message := ""
	for _, marker := range []string{" WARN ", " ERROR ", " FATAL ", "MULTI "} {
		if i := bytes.Index(line, []byte(marker)); i >= 0 {
			message = string(line[i:])
		}
	}
	return message
}

// lastLines returns the last count lines of a file, or the error text if the file cannot
// be read.
func lastLines(file string, count int) []byte {
	text, err := os.ReadFile(file)
	if err != nil {
		return []byte(err.Error())
	}
	lines := bytes.Split(text, []byte("\n"))
	return bytes.Join(lines[max(0, len(lines)-count):], []byte("\n"))
}
