//go:build conformance

package conformance

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

// A jvmHost is one JVM that runs several real Kafka servers, which lets a small machine run
// clusters for which it could not afford one JVM per node. The JVM runs testdata/Multi.java
// and accepts commands such as "start CONFIG", "stop ID" and "list" over TCP.
type jvmHost struct {
	kafka *kafkaRelease
	port  int // loopback port for commands
	proc  *process
}

// compilerMutex guards the directories that compileHost writes.
var compilerMutex sync.Mutex

// compileHost compiles testdata/Multi.java once for each Kafka version, and returns the directory
// with the classes.
func compileHost(t *testing.T, k *kafkaRelease) string {
	t.Helper()
	compilerMutex.Lock()
	defer compilerMutex.Unlock()
	classes := filepath.Join(scratchDir, "host-"+k.version)
	if exists(filepath.Join(classes, "Multi.class")) {
		return classes
	}

	source := mustReadFile(t, filepath.Join("testdata", "Multi.java"))
	if k.atLeast("4.4") {
		// Kafka 4.4 moved the Exit class to another package.
		source = strings.Replace(source,
			"org.apache.kafka.common.utils.Exit", "org.apache.kafka.common.utils.internals.Exit", 1)
	}
	sourceFile := filepath.Join(t.TempDir(), "Multi.java")
	mustWriteFile(t, sourceFile, source, 0o644)
	k.tool(t, "com.sun.tools.javac.Main", "-proc:none", "-d", classes, sourceFile).mustSucceed(t, "javac")
	return classes
}

// newHost starts a JVM without any servers. The JVM is killed when the test ends.
func newHost(t *testing.T, k *kafkaRelease, jvmFlags ...string) *jvmHost {
	t.Helper()
	dir := t.TempDir()
	port := freePort(t)
	classpath := k.classpath + string(os.PathListSeparator) + compileHost(t, k)

	args := append(k.javaFlags(t, "info"), "-Xmx1g")
	args = append(args, jvmFlags...)
	args = append(args, "-cp", classpath, "Multi", fmt.Sprint(port))
	p := startJVM(t, dir, filepath.Join(dir, "host.log"), args)

	t.Cleanup(func() {
		p.kill()
		if t.Failed() {
			t.Logf("%s (Kafka %s), warnings and errors:\n%s\nlast lines:\n%s",
				p.log, k.version, logProblems(p.log, 40), lastLines(p.log, 30))
		}
	})
	return &jvmHost{kafka: k, port: port, proc: p}
}

// send sends a command to the JVM and returns the response. It retries until the JVM is
// listening.
func (h *jvmHost) send(t *testing.T, command string) string {
	t.Helper()
	var response []byte
	eventually(t, "the JVM accepts "+command, func() error {
		conn, err := net.DialTimeout("tcp", loopback(h.port), time.Second)
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()

		if _, err := fmt.Fprintln(conn, command); err != nil {
			return err
		}
		response, err = io.ReadAll(conn)
		return err
	})
	return strings.TrimSpace(string(response))
}

// start starts the servers of the nodes in the JVM without waiting for them to be ready.
func (h *jvmHost) start(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		h.send(t, "start "+n.conf)
	}
}

// checkLeaderElected returns an error unless the log of one of the hosts shows that a
// controller was elected leader.
func checkLeaderElected(hosts ...*jvmHost) error {
	for _, h := range hosts {
		log, err := os.ReadFile(h.proc.log)
		if err == nil && bytes.Contains(log, []byte("Completed transition to Leader")) {
			return nil
		}
	}
	return errors.New("no log reports an elected leader")
}

// waitForLeader waits until a controller in one of the hosts has been elected leader.
func waitForLeader(t *testing.T, hosts ...*jvmHost) {
	t.Helper()
	eventually(t, "a controller is elected leader", func() error {
		return checkLeaderElected(hosts...)
	})
}

// exitCause matches a line that tells why a server ended, and the next one, which can be the exception.
var exitCause = regexp.MustCompile(`.*(MULTI (HALT|EXIT)|failed to start|(?i:fatal)).*\n.*`)

// exitCauses returns the reasons for which a hosted server ended, or the error text if its log cannot
// be read. The last lines of that log show only the shutdown that followed.
func exitCauses(file string) []byte {
	text, err := os.ReadFile(file)
	if err != nil {
		return []byte(err.Error())
	}
	return bytes.Join(exitCause.FindAll(text, -1), []byte("\n"))
}
