//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

// TestFirstHour follows docs/start/tutorial.md: it pastes what "init --local" prints,
// then the shell blocks that check the cluster and stop it, and starts the cluster again.
// The path of the working directory has a space and a non-ASCII letter.
func TestFirstHour(t *testing.T) {
	beginParallel(t)
	home := kafkaHome(t, fetchKafka(t, "4.3.1"))
	work := filepath.Join(durableDir(t), "José's projects")
	if err := os.Mkdir(work, 0o755); err != nil {
		t.Fatal(err)
	}
	shell := func(script string) commandResult {
		t.Helper()
		bin := filepath.Dir(kraftctl(t))
		return runCommand(t, work, "sh", "-ec", "PATH="+text.ShellQuote(bin)+":$PATH\n"+script)
	}

	// Create three nodes, and start them with the commands that init prints.
	created := shell("kraftctl init --local demo --kafka-home "+text.ShellQuote(home)).mustSucceed(t, "init")
	_, startCommands, _ := strings.Cut(created.stdout, "wait for the nodes:\n")
	t.Cleanup(func() { killByPIDFiles(t, filepath.Join(work, "demo")) })
	start := func() {
		t.Helper()
		started := shell(startCommands).mustSucceed(t, startCommands)
		if strings.Count(started.stdout, "ready") < 3 {
			t.Fatalf("%s\nwant 3 ready nodes, got %v", created.stdout, started)
		}
	}
	start()

	// init may have chosen another port than the page, because Kafka's default can be in use.
	page := mustReadFile(t, "../docs/start/tutorial.md")
	blockOf := func(heading string) string {
		return textBetween(textBetween(page, heading+"\n", "\n## "), "```sh\n", "```")
	}
	block := blockOf("Check the cluster") + blockOf("back up the metadata log")
	config := mustReadFile(t, filepath.Join(work, "demo/kafka-1.properties"))
	port := textBetween(config, "CONTROLLER://localhost:", "\n")
	got := shell(strings.ReplaceAll(block, "localhost:9093", "localhost:"+port)).mustSucceed(t, block)
	for _, want := range []string{"3 files", "is healthy", "No problems found", "was elected leader"} {
		if !strings.Contains(got.stdout, want) {
			t.Errorf("%s\nwant %q in the output, got %v", block, want, got)
		}
	}
	if strings.Contains(got.stdout+got.stderr, "warning: ") {
		t.Errorf("%s\nwant no warning, got %v", block, got)
	}
	if _, err := os.Stat(filepath.Join(work, "metadata.tar.zst")); err != nil {
		t.Error(err)
	}

	if _, err := exec.LookPath("lsof"); err != nil {
		t.Log("not stopping the nodes as the tutorial does, because lsof is not installed")
		return
	}
	stop := blockOf("Stop the nodes")
	shell(stop).mustSucceed(t, stop)

	// backup --stopped fails while Kafka holds its lock. A combined node releases the lock before
	// its controller closes its port, so also wait until the process has closed its output.
	const awaitExit = `for node in 1 2 3; do
		tries=0
		until kraftctl backup -c demo/kafka-$node.properties --stopped --dry-run &&
			! lsof -t demo/kafka-$node/logs/server.log; do
			[ $((tries += 1)) -lt 60 ] || exit 1
			sleep 1
		done
	done`
	shell(awaitExit).mustSucceed(t, "waiting for the nodes to exit")
	start()
}

// durableDir returns a new directory outside /tmp, because kraftctl warns about log
// directories there.
func durableDir(t *testing.T) string {
	t.Helper()
	parent, err := cacheDir()
	if err != nil {
		t.Fatal(err)
	}
	dir, err := os.MkdirTemp(parent, "first-hour-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// kafkaHome returns a minimal stand-in for an unpacked Kafka archive. Its start script
// writes a PID file. Like Kafka's script, it passes LOG_DIR to Java without quotes.
func kafkaHome(t *testing.T, k *kafkaRelease) string {
	t.Helper()
	home := t.TempDir()
	script := fmt.Sprintf(`#!/bin/sh
test "$1" = -daemon && mkdir -p "$LOG_DIR" || exit 2
nohup java $KAFKA_HEAP_OPTS -Dkafka.logs.dir=$LOG_DIR %s -cp %s kafka.Kafka "$2" \
  >"$LOG_DIR/server.log" 2>&1 </dev/null &
echo $! >"$LOG_DIR/pid"
`, strings.Join(k.javaFlags(t, "info"), " "), text.ShellQuote(k.classpath))

	// The name of the jar shows the Kafka version.
	files := map[string]string{
		"bin/kafka-server-start.sh":                script,
		"libs/kafka-clients-" + k.version + ".jar": "",
	}
	for name, content := range files {
		path := filepath.Join(home, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		mustWriteFile(t, path, content, 0o755)
	}
	return home
}

// killByPIDFiles kills the nodes that have a PID file below dir and waits for them to
// exit.
func killByPIDFiles(t *testing.T, dir string) {
	t.Helper()
	for _, pidFile := range globFiles(t, dir, "*/logs/pid") {
		data, err := os.ReadFile(pidFile)
		if err != nil {
			t.Error(err)
			continue
		}
		pid, err := strconv.Atoi(strings.TrimSpace(string(data)))
		if err != nil {
			t.Error(err)
			continue
		}
		if t.Failed() {
			t.Logf("%s\n%s", pidFile, lastLines(filepath.Join(filepath.Dir(pidFile), "server.log"), 20))
		}

		// The node may have exited already. Signal 0 only tests whether the process exists.
		_ = syscall.Kill(pid, syscall.SIGKILL)
		for syscall.Kill(pid, 0) == nil {
			time.Sleep(100 * time.Millisecond)
		}
	}
}
