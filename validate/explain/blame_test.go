package explain_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/validate/explain"
)

func readRecordedLog(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", "logs", name+".log"))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// checkBlame fails unless a log yields one blame that quotes want, or none if want is empty.
func checkBlame(t *testing.T, name, log, want string, wantFatal bool) {
	t.Helper()
	blames, isLog := explain.ReadLog(log)
	switch {
	case !isLog:
		t.Errorf("%s: not recognized as a log", name)
	case want == "" && len(blames) == 0:
	case want == "" || len(blames) != 1:
		t.Errorf("%s: ReadLog() = %+v, want %q", name, blames, want)
	case !strings.Contains(blames[0].Quote, want) || blames[0].Fatal != wantFatal:
		t.Errorf("%s: blamed %q (fatal: %t), want %q (fatal: %t)",
			name, blames[0].Quote, blames[0].Fatal, want, wantFatal)
	}
}

func TestRecordedFatalErrors(t *testing.T) {
	// Each row has the name of a recorded log, a part of the quoted entry, and a part of the cause.
	tests := []struct{ name, quoted, cause string }{
		{"full-disk-4.3.1", "No space left on device", "disk is full"},
		{"heap-4.3.1", "Java heap space", "heap memory"},
		{"io-threads-4.3.1", "num.io.threads", "below the minimum"},
		{"jaas-3.9.2", "entry in the JAAS configuration", "JAAS file"},
		{"keystore-4.3.1", "NoSuchFileException: /mnt/kafka/missing.jks", "cannot load the keystore"},
		{"lost-directory-4.3.1", "Not a directory", "log directory offline"},
		{"metric-reporter-4.3.1", "no.such.Class", "classpath"},
		{"no-controller-4.3.1", "unable to register", "controller"},
		{"no-super-users-4.3.1", "AuthorizerNotReadyException", "only super users"},
		{"port-in-use-4.3.1", "127.0.0.1:9094", "using the port"},
		{"quorum-state-4.3.1", "JsonEOFException", "quorum-state"},
		{"wrong-plugin-4.3.1", "ClassCastException", "The exception is: java.lang.ClassCastException"},
	}
	for _, test := range tests {
		log := readRecordedLog(t, test.name)
		checkBlame(t, test.name, log, test.quoted, true)

		if found := explain.Pasted(log); len(found) != 1 || !strings.Contains(found[0].Cause, test.cause) {
			t.Errorf("%s: Pasted() = %q, want one message with the cause %q", test.name, templatesOf(found), test.cause)
		}
	}
}

func TestRecordedSurvivedErrors(t *testing.T) {
	checkBlame(t, "sigterm", readRecordedLog(t, "sigterm-4.3.1"), "", false)
	checkBlame(t, "sigkill", readRecordedLog(t, "sigkill-3.9.2"), "", false)

	log := readRecordedLog(t, "lost-quorum-4.3.1")
	checkBlame(t, "lost quorum", log, "Connection to node 2", false)

	_, tail, _ := strings.Cut(log, "Kafka Server started")
	checkBlame(t, "lost quorum, without the start", tail, "Connection to node 2", false)

	head, _, _ := strings.Cut(log, "Completed transition to ResignedState")
	checkBlame(t, "still overloaded", head, "Timed out heartbeat", false)
}

func TestBlameSelectsEntry(t *testing.T) {
	at := func(clock, message string) string { return "[2026-03-02 " + clock + ",000] " + message + "\n" }
	const (
		up     = "INFO [KafkaRaftServer nodeId=1] Kafka Server started"
		idle   = "INFO Rolled new log segment"
		denied = "ERROR Error for partition a-0 at offset 3\n" +
			"a.TopicAuthorizationException: Topic authorization failed."
		notActive = "ERROR Unexpected error handling request\n" +
			"a.NotControllerException: No controller appears to be active."
		diskFull = "ERROR Error while appending records to a-0 in dir /d\n" +
			"java.io.IOException: No space left on device"
		noDirs  = "ERROR Shutdown broker because all log dirs in /d have failed"
		unknown = "ERROR Fatal error during broker startup. Prepare to shutdown\n" +
			"a.OuterException: x\nCaused by: a.Boom: y"
		rejected  = "INFO Unable to register broker 1 because the controller returned error INCONSISTENT_CLUSTER_ID"
		gaveUp    = "ERROR Shutting down because we were unable to register with the controller quorum."
		outOfHeap = "ERROR unhandled exception caught in InterBrokerSendThread\n" +
			"java.lang.OutOfMemoryError: Java heap space"
		threadExit = "ERROR Stopped due to fatal error with exit code 1\n" +
			"org.apache.kafka.common.internals.FatalExitError"
		sigterm = "INFO Terminating process due to signal SIGTERM"
	)

	tests := []struct {
		name, log, want string
		isFatal         bool
	}{
		{
			name:    "full disk",
			log:     at("10:00:00", denied) + at("10:00:46", diskFull) + at("10:00:46", noDirs),
			want:    "No space left",
			isFatal: true,
		},
		{
			name:    "unknown fatal error",
			log:     at("10:00:00", notActive) + at("10:00:00", denied) + at("10:00:01", unknown),
			want:    "Boom: y",
			isFatal: true,
		},
		{
			name:    "rejected registration",
			log:     at("10:00:00", rejected) + at("10:00:20", gaveUp),
			want:    "INCONSISTENT_CLUSTER_ID",
			isFatal: true,
		},
		{
			name:    "thread exits",
			log:     at("10:00:00", outOfHeap) + at("10:00:01", threadExit),
			want:    "Java heap space",
			isFatal: true,
		},
		{
			name:    "restart without INFO",
			log:     at("09:00:00", noDirs) + at("10:00:00", unknown),
			want:    "Boom: y",
			isFatal: true,
		},
		{
			name: "error during shutdown",
			log:  at("10:00:00", up) + at("10:00:01", sigterm) + at("10:00:02", unknown),
		},
		{
			name: "current error",
			log:  at("10:00:00", up) + at("10:05:00", denied) + at("10:05:20", idle),
			want: "authorization",
		},
		{
			name: "old error",
			log:  at("10:00:00", up) + at("10:01:00", denied) + at("10:05:00", idle),
		},
		{
			name: "old failed disk",
			log:  at("10:00:00", up) + at("10:01:00", diskFull) + at("11:00:00", idle),
			want: "No space left",
		},
		{
			name:    "start script",
			log:     at("10:00:00", unknown) + "===> User\n/configure: line 18: !1: unbound variable\n",
			want:    "!1",
			isFatal: true,
		},
		{
			name: "Bitnami",
			log: "kafka 05:36:36.38 ERROR ==> Kafka requires at least one process role to be set.\n" +
				"/opt/bitnami/scripts/libkafka.sh: line 357: KAFKA_CFG_PROCESS_ROLES: unbound variable\n",
			want:    "process role",
			isFatal: true,
		},
		{
			name: "nested causes in JSON",
			log: `{"level":"ERROR","message":"Exiting Kafka due to fatal exception",` +
				`"thrown":{"name":"a.OuterException","message":"x","cause":{"name":"a.Boom","message":"y"}}}`,
			want:    "a.Boom: y",
			isFatal: true,
		},
	}
	for _, test := range tests {
		checkBlame(t, test.name, test.log, test.want, test.isFatal)
	}
}

func TestAdviceFitsTheDetails(t *testing.T) {
	const heartbeat = "Broker 1 sent a heartbeat request but received error "

	// Each row has a message, a phrase that its advice must contain, and one that it must not.
	tests := []struct{ message, want, unwanted string }{
		{heartbeat + "BROKER_ID_NOT_REGISTERED.", "no registration", "cannot reach"},
		{heartbeat + "STALE_BROKER_EPOCH.", "same node.id", "cannot reach"},
		{heartbeat + "CLUSTER_AUTHORIZATION_FAILED.", "super.users", "cannot reach"},
		{heartbeat + "REQUEST_TIMED_OUT.", "cannot reach", "no registration"},
		{
			"RegistrationResponseHandler: controller returned error UNSUPPORTED_VERSION",
			"feature level", "cannot connect",
		},
		{"Invalid value 0 for configuration num.io.threads: Value must be at least 1", "minimum", "segment.bytes"},
		{
			"Invalid value 9 for configuration log.segment.bytes: Value must be at least 1048576",
			"Kafka 4.0", "metadata.",
		},
		{"Invalid value x for configuration num.io.threads: Not a number of type INT", "number", "node.id"},
		{"port is deprecated. Please use KAFKA_ADVERTISED_LISTENERS instead.", "enableServiceLinks", "KAFKA_HOST"},
		{"advertised.port is deprecated. Please use KAFKA_ADVERTISED_LISTENERS instead.", "ADVERTISED_PORT", "Service"},
		{"Command [/usr/local/bin/dub ensure CLUSTER_ID] FAILED !", "random-uuid", "named in the message"},
		{"/etc/kafka/docker/configure: line 18: !1: unbound variable", "KAFKA_OPTS", "named in the message"},
	}
	for _, test := range tests {
		var advice string
		for _, found := range explain.Explain(test.message) {
			advice += found.Cause + " " + found.Fix + " "
		}
		if !strings.Contains(advice, test.want) || strings.Contains(advice, test.unwanted) {
			t.Errorf("Explain(%q) = %q, want %q and not %q", test.message, advice, test.want, test.unwanted)
		}
	}
}
