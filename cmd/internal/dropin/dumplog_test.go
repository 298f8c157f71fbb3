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
		got := dumpLog("4.3").run(strings.Fields(args)...)
		if got.ExitCode != 1 || got.Stdout != "" || !strings.Contains(got.Stderr, "--") {
			t.Errorf("kafka-dump-log %s = %+v, want exit code 1 and an option named on stderr only", args, got)
		}
	}
}

func TestDumpLogHelpListsTheOptionsOfTheVersion(t *testing.T) {
	help := dumpLog("3.7").run("--help").Stderr
	if strings.Contains(help, "share-group") || !strings.Contains(help, "--offsets-decoder") {
		t.Errorf("help of Kafka 3.7 = %q, want --offsets-decoder but no share group decoder", help)
	}
}

func TestDumpLogVersion(t *testing.T) {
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
	if got.ExitCode != 1 || !strings.Contains(got.Stderr, "KRAFTCTL_KAFKA_VERSION") {
		t.Errorf("got %+v, want exit code 1 and an error that names KRAFTCTL_KAFKA_VERSION", got)
	}
}

// A custom decoder is a Java class, which only Kafka's own tool can load.
func TestDumpLogRejectsDecoderClass(t *testing.T) {
	got := dumpLog("4.3").run("--value-decoder-class", "my.Decoder", "--files", "x.txt")
	if got.ExitCode != 1 || !strings.Contains(got.Stderr, "my.Decoder") {
		t.Errorf("got %+v, want exit code 1 and an error that names my.Decoder", got)
	}
}
