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
	"strings"
	"testing"
)

// This file runs short-lived programs, above all Kafka's command-line tools.

// smallJVM holds the JVM flags that make a node or tool small and quick to start.
var smallJVM = []string{"-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xshare:auto"}

// Exit codes of kraftctl.
const (
	exitOK      = 0
	exitProblem = 1 // a check found a problem, or the command must be run again later
	exitUsage   = 2 // the arguments or the security settings are invalid
	exitRefused = 3 // the operation is unsafe
	exitFailed  = 4 // a file or a server could not be accessed
)

// A commandResult is the output and exit code of a finished process.
type commandResult struct {
	stdout, stderr string
	code           int
}

// String formats the result for a failure message.
func (r commandResult) String() string {
	return fmt.Sprintf("exit code %d\nstdout:\n%s\nstderr:\n%s", r.code, r.stdout, r.stderr)
}

// mustSucceed fails the test unless the exit code is 0, and returns r. The description
// identifies the command in the failure message.
func (r commandResult) mustSucceed(t *testing.T, description string) commandResult {
	t.Helper()
	if r.code != 0 {
		t.Fatalf("%s failed with %v", description, r)
	}
	return r
}

// runCommand runs a program in dir and waits for it to exit. It fails the test if the
// program cannot be started, but not if the exit code is nonzero.
func runCommand(t *testing.T, dir, name string, args ...string) commandResult {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	cmd.SysProcAttr = killOnParentExit()

	err := cmd.Run()
	var exitErr *exec.ExitError
	if err != nil && !errors.As(err, &exitErr) {
		t.Fatalf("%s: %v", name, err)
	}
	return commandResult{stdout: stdout.String(), stderr: stderr.String(), code: cmd.ProcessState.ExitCode()}
}

// tool runs the Kafka command-line tool with the given main class.
func (k *kafkaRelease) tool(t *testing.T, mainClass string, args ...string) commandResult {
	t.Helper()
	javaArgs := slices.Concat(k.javaFlags(t, "off"), []string{"-cp", k.classpath, mainClass}, args)
	return runCommand(t, t.TempDir(), "java", javaArgs...)
}

// storageTool runs Kafka's kafka-storage.
func (k *kafkaRelease) storageTool(t *testing.T, args ...string) commandResult {
	t.Helper()
	return k.tool(t, "kafka.tools.StorageTool", args...)
}

// dumpTool runs Kafka's kafka-dump-log.
func dumpTool(t *testing.T, k *kafkaRelease, args ...string) commandResult {
	t.Helper()
	class := "kafka.tools.DumpLogSegments"
	if k.atLeast("4.3") {
		class = "org.apache.kafka.tools.DumpLogSegments"
	}
	return k.tool(t, class, args...)
}

// javaFlags returns the JVM flags for a server or tool that logs at the given level.
func (k *kafkaRelease) javaFlags(t *testing.T, level string) []string {
	t.Helper()
	flags := slices.Concat(smallJVM, k.loggingFlags(t, level))
	if k.archive != "" {
		flags = append(flags, "-XX:SharedArchiveFile="+k.archive)
	}
	return flags
}

// hostsFlag returns the JVM flag that resolves the given names and this machine's name to the loopback
// address. Any other name fails without a DNS query.
func hostsFlag(t *testing.T, names ...string) string {
	t.Helper()
	machine, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	hosts := hostTable{}
	for _, name := range append([]string{machine}, names...) {
		hosts[name] = "127.0.0.1"
	}
	return hosts.jvmFlag(t)
}

// loggingFlags returns the JVM flags that send log messages of at least the given level to
// stderr. Kafka 3.x ships with reload4j; for 4.x, pom/pom.xml adds slf4j-simple.
func (k *kafkaRelease) loggingFlags(t *testing.T, level string) []string {
	t.Helper()
	if k.major() != "3" {
		return []string{
			"-Dorg.slf4j.simpleLogger.defaultLogLevel=" + level,
			"-Dorg.slf4j.simpleLogger.showDateTime=true",
		}
	}

	config := "log4j.rootLogger=" + strings.ToUpper(level) + ", err\n" +
		"log4j.appender.err=org.apache.log4j.ConsoleAppender\n" +
		"log4j.appender.err.Target=System.err\n" +
		"log4j.appender.err.layout=org.apache.log4j.PatternLayout\n" +
		"log4j.appender.err.layout.ConversionPattern=[%d] %p %m (%c)%n\n"
	file := filepath.Join(t.TempDir(), "log4j.properties")
	mustWriteFile(t, file, config, 0o644)
	return []string{"-Dlog4j.configuration=file:" + file}
}

// A toolClass is the main class of one of Kafka's scripts.
type toolClass struct {
	name string

	// legacyName, if set, is the main class in Kafka versions before movedIn.
	legacyName string
	movedIn    string
}

// toolClasses maps the names of Kafka's scripts to their main classes.
var toolClasses = map[string]toolClass{
	"kafka-cluster.sh":         {name: "org.apache.kafka.tools.ClusterTool"},
	"kafka-transactions.sh":    {name: "org.apache.kafka.tools.TransactionsCommand"},
	"kafka-features.sh":        {name: "org.apache.kafka.tools.FeatureCommand"},
	"kafka-consumer-groups.sh": {name: "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"},
	"kafka-share-groups.sh":    {name: "org.apache.kafka.tools.consumer.group.ShareGroupCommand"},
	"kafka-leader-election.sh": {
		name:       "org.apache.kafka.tools.LeaderElectionCommand",
		legacyName: "kafka.admin.LeaderElectionCommand",
		movedIn:    "3.7",
	},
	"kafka-console-consumer.sh": {
		name:       "org.apache.kafka.tools.consumer.ConsoleConsumer",
		legacyName: "kafka.tools.ConsoleConsumer",
		movedIn:    "3.8",
	},
	"kafka-configs.sh": {
		name:       "org.apache.kafka.tools.ConfigCommand",
		legacyName: "kafka.admin.ConfigCommand",
		movedIn:    "4.4",
	},
	"kafka-topics.sh": {
		name:       "org.apache.kafka.tools.TopicCommand",
		legacyName: "kafka.admin.TopicCommand",
		movedIn:    "3.7",
	},
	"kafka-acls.sh": {
		name:       "org.apache.kafka.tools.AclCommand",
		legacyName: "kafka.admin.AclCommand",
		movedIn:    "4.0",
	},
	"kafka-reassign-partitions.sh": {
		name:       "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
		legacyName: "kafka.admin.ReassignPartitionsCommand",
		movedIn:    "3.7",
	},
}

// writeTools writes a wrapper script for each of the toolClasses into the directory bin.
func writeTools(t *testing.T, k *kafkaRelease, bin string) {
	t.Helper()
	for scriptName, class := range toolClasses {
		mainClass := class.name
		if class.legacyName != "" && !k.atLeast(class.movedIn) {
			mainClass = class.legacyName
		}

		flags := strings.Join(k.javaFlags(t, "off"), " ")
		script := fmt.Sprintf("#!/bin/sh\nexec java %s -cp '%s' %s \"$@\"\n", flags, k.classpath, mainClass)
		mustWriteFile(t, filepath.Join(bin, scriptName), script, 0o755)
	}
}

// runScript runs a shell script with Kafka's tools on the PATH and BOOTSTRAP_SERVER set to
// bootstrap. It fails the test if the script fails.
func runScript(t *testing.T, k *kafkaRelease, script, bootstrap string) {
	t.Helper()
	bin := t.TempDir()
	writeTools(t, k, bin)
	file := filepath.Join(bin, "export.sh")
	mustWriteFile(t, file, script, 0o644)

	path := "PATH=" + bin + ":" + os.Getenv("PATH")
	got := runCommand(t, bin, "env", path, "BOOTSTRAP_SERVER="+bootstrap, "LC_ALL=C", "sh", file)
	got.mustSucceed(t, "the script\n"+script+"\n")
	t.Logf("ran script:\n%s", script)
}
