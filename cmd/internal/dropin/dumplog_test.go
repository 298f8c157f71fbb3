package dropin_test

import (
	"strings"
	"testing"
)

func dumpLog(version string) tool { return tool{name: "kafka-dump-log.sh", version: version} }

// Like Kafka's tool, the replacement exits with code 1 for --help as well as for invalid arguments.
func TestDumpLogPrintsUsageToStderr(t *testing.T) {
	commandLines := []string{
		"",
		"--help --version",
		"--cluster-metadata-decoder",
		"--files x --max-bytes y",
		"--files x --files y",
		"--nonsense",
	}
	for _, args := range commandLines {
		t.Run(args, func(t *testing.T) {
			got := dumpLog("4.3").run(strings.Fields(args)...)
			checkFailed(t, got, "--") // Both the help and the errors name an option.
			if got.Stdout != "" {
				t.Errorf("stdout = %q, want none", got.Stdout)
			}
		})
	}
}

func TestDumpLogHelpListsTheOptionsOfTheVersion(t *testing.T) {
	help := dumpLog("3.7").run("--help").Stderr
	if !strings.Contains(help, "--offsets-decoder") {
		t.Errorf("help of Kafka 3.7 = %q, want it to list --offsets-decoder", help)
	}
	if strings.Contains(help, "share-group") {
		t.Errorf("help of Kafka 3.7 = %q, want no share group decoder", help)
	}
}

func TestDumpLogVersion(t *testing.T) {
	// For a minor version, the tool prints the patch release whose behavior was recorded.
	wantByVersion := map[string]string{"3.3": "3.3.2\n", "3.5": "3.5.2\n", "4.3.1": "4.3.1\n"}
	for version, wantStdout := range wantByVersion {
		want := result{Stdout: wantStdout}
		if got := dumpLog(version).run("--version"); got != want {
			t.Errorf("--version for Kafka %s = %+v, want %+v", version, got, want)
		}
	}
}

func TestDumpLogRejectsUnknownKafkaVersion(t *testing.T) {
	got := dumpLog("9.9").run("--version")
	checkFailed(t, got, "KRAFTCTL_KAFKA_VERSION")
}

// A custom decoder is a Java class, which only Kafka's own tool can load.
func TestDumpLogRejectsDecoderClass(t *testing.T) {
	got := dumpLog("4.3").run("--value-decoder-class", "my.Decoder", "--files", "x.txt")
	checkFailed(t, got, "my.Decoder")
}

// checkFailed checks that a tool exited with code 1 and that stderr contains wantStderr.
func checkFailed(t *testing.T, got result, wantStderr string) {
	t.Helper()
	if got.ExitCode != 1 {
		t.Errorf("exit code = %d, want 1", got.ExitCode)
	}
	if !strings.Contains(got.Stderr, wantStderr) {
		t.Errorf("stderr = %q, want it to contain %q", got.Stderr, wantStderr)
	}
}
