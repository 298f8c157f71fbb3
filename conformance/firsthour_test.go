//go:build conformance

package conformance

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

// TestFirstHour follows docs/getting-started.md: it pastes what "init --local" prints,
// then the shell block.
func TestFirstHour(t *testing.T) {
	beginParallel(t)
	home := kafkaHome(t, fetchKafka(t, "4.3.1"))
	work := durableDir(t)
	shell := func(script string) commandResult {
		t.Helper()
		bin := filepath.Dir(kraftctl(t))
		return runCommand(t, work, "sh", "-ec", "PATH="+text.ShellQuote(bin)+":$PATH\n"+script)
	}
	printed := shell("kraftctl init --local demo --kafka-home "+text.ShellQuote(home)).mustSucceed(t, "init").stdout
	_, lines, _ := strings.Cut(printed, "wait for the nodes:\n")
	t.Cleanup(func() { killByPIDFiles(t, filepath.Join(work, "demo")) })
	if r := shell(lines); r.code != 0 || strings.Count(r.stdout, "ready") < 3 {
		t.Fatalf("%s\nexit %d\n%s%s", printed, r.code, r.stdout, r.stderr)
	}

	page, err := os.ReadFile("../docs/getting-started.md")
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(page), "\n```sh\n")
	block, _, _ = strings.Cut(block, "```")
	config, err := os.ReadFile(filepath.Join(work, "demo/kafka-1.properties"))
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := strings.Cut(string(config), "CONTROLLER://localhost:")
	port, _, _ = strings.Cut(port, "\n")
	// init may have chosen another port, because Kafka's default can be in use.
	r := shell(strings.ReplaceAll(block, "localhost:9093", "localhost:"+port))
	if r.code != 0 || !strings.Contains(r.stdout, "leader") || !strings.Contains(r.stdout, "No problems found") {
		t.Errorf("%s\nexit %d\n%s%s", block, r.code, r.stdout, r.stderr)
	}
	if _, err := os.Stat(filepath.Join(work, "metadata.tar.zst")); err != nil {
		t.Error(err)
	}
}

// durableDir returns a new directory outside /tmp, because kraftctl warns about log
// directories there.
func durableDir(t *testing.T) string {
	t.Helper()
	dir, err := cacheDir()
	if err == nil {
		dir, err = os.MkdirTemp(dir, "first-hour-")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// kafkaHome returns a minimal stand-in for an unpacked Kafka archive. Its start script
// writes a PID file.
func kafkaHome(t *testing.T, k *kafkaRelease) string {
	t.Helper()
	home := t.TempDir()
	script := fmt.Sprintf(`#!/bin/sh
test "$1" = -daemon && mkdir -p "$LOG_DIR" || exit 2
nohup java $KAFKA_HEAP_OPTS %s -cp %s kafka.Kafka "$2" >"$LOG_DIR/server.log" 2>&1 </dev/null &
echo $! >"$LOG_DIR/pid"
`, strings.Join(k.loggingFlags(t, "info"), " "), text.ShellQuote(k.classpath))
	for name, data := range map[string]string{
		"bin/kafka-server-start.sh":                script,
		"libs/kafka-clients-" + k.version + ".jar": "",
	} {
		name = filepath.Join(home, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(data), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return home
}

// killByPIDFiles kills the nodes that have a PID file below dir and waits for them to
// exit.
func killByPIDFiles(t *testing.T, dir string) {
	t.Helper()
	pidFiles, _ := filepath.Glob(filepath.Join(dir, "*/logs/pid"))
	for _, pidFile := range pidFiles {
		data, _ := os.ReadFile(pidFile)
		pid, err := strconv.Atoi(strings.TrimSpace(string(data)))
		if err != nil {
			t.Error(err)
			continue
		}
		if t.Failed() {
			t.Logf("%s\n%s", pidFile, lastLines(filepath.Join(filepath.Dir(pidFile), "server.log"), 20))
		}
		_ = syscall.Kill(pid, syscall.SIGKILL)
		for syscall.Kill(pid, 0) == nil {
			time.Sleep(100 * time.Millisecond)
		}
	}
}
