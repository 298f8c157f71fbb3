package explain_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/explain"
)

func readRecordedLog(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join("testdata", "logs", name+".log"))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// checkBlame verifies that a log yields exactly one blame, whose quote contains wantQuote.
// If wantQuote is empty, the log must yield no blame.
func checkBlame(t *testing.T, log, wantQuote string, wantFatal bool) {
	t.Helper()
	parsed := explain.Parse(log)
	blames := explain.Blames(parsed)
	isLog := parsed.IsLog()
	if !isLog {
		t.Fatal("Blames() did not recognize the text as a log")
	}
	if wantQuote == "" {
		if len(blames) > 0 {
			t.Errorf("Blames() = %+v, want no blame", blames)
		}
		return
	}

	if len(blames) != 1 {
		t.Fatalf("Blames() = %+v, want one blame that quotes %q", blames, wantQuote)
	}
	if got := blames[0].Quote; !strings.Contains(got, wantQuote) {
		t.Errorf("Quote = %q, want it to contain %q", got, wantQuote)
	}
	if got := blames[0].Fatal; got != wantFatal {
		t.Errorf("Fatal = %t, want %t", got, wantFatal)
	}
}

func TestRecordedFatalErrors(t *testing.T) {
	const wantFatal = true
	tests := []struct {
		name      string // of the log in testdata/logs
		wantQuote string // a part of the quoted entry
		wantCause string // a part of the explanation
	}{
		{"full-disk-4.3.1", "No space left on device", "disk is full"},
		{"heap-4.3.1", "Java heap space", "heap memory"},
		{"io-threads-4.3.1", "num.io.threads", "below the minimum"},
		{"jaas-3.9.2", "entry in the JAAS configuration", "JAAS file"},
		{"keystore-4.3.1", "NoSuchFileException: /mnt/kafka/missing.jks", "cannot load the keystore"},
		{"lost-directory-4.3.1", "Not a directory", "log directory offline"},
		{"metric-reporter-4.3.1", "no.such.Class", "classpath"},
		{"no-controller-4.3.1", "could not be established", "Nothing is accepting connections"},
		{"no-super-users-4.3.1", "AuthorizerNotReadyException", "only super users"},
		{"port-in-use-4.3.1", "127.0.0.1:9094", "using the port"},
		{"quorum-state-4.3.1", "JsonEOFException", "quorum-state"},
		{"wrong-plugin-4.3.1", "ClassCastException", "The exception is: java.lang.ClassCastException"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			log := readRecordedLog(t, test.name)
			checkBlame(t, log, test.wantQuote, wantFatal)

			blames := explain.Blames(explain.Parse(log))
			if got := blames[0].Explanation().Cause; !strings.Contains(got, test.wantCause) {
				t.Errorf("Explanation().Cause = %q, want it to contain %q", got, test.wantCause)
			}
		})
	}
}

func TestRecordedSurvivedErrors(t *testing.T) {
	// The node in this log starts, has heartbeats time out, and then resigns as the leader.
	lostQuorum := readRecordedLog(t, "lost-quorum-4.3.1")
	_, afterStart, _ := strings.Cut(lostQuorum, "Kafka Server started")
	beforeResignation, _, _ := strings.Cut(lostQuorum, "Completed transition to ResignedState")

	const wantFatal = false
	tests := []struct{ name, log, wantQuote string }{
		{name: "no blame after SIGTERM", log: readRecordedLog(t, "sigterm-4.3.1")},
		{name: "no blame after SIGKILL", log: readRecordedLog(t, "sigkill-3.9.2")},
		{name: "lost quorum", log: lostQuorum, wantQuote: "Connection to node 2"},
		{name: "lost quorum, without the start", log: afterStart, wantQuote: "Connection to node 2"},
		{name: "still overloaded", log: beforeResignation, wantQuote: "Timed out heartbeat"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			checkBlame(t, test.log, test.wantQuote, wantFatal)
		})
	}
}

func TestBlameSelectsEntry(t *testing.T) {
	// at returns a log entry with a timestamp.
	at := func(clock, message string) string { return "[2026-03-02 " + clock + ",000] " + message + "\n" }

	// The messages from which the logs are assembled.
	const (
		started      = "INFO [KafkaRaftServer nodeId=1] Kafka Server started"
		routineInfo  = "INFO Rolled new log segment"
		accessDenied = "ERROR Error for partition a-0 at offset 3\n" +
			"a.TopicAuthorizationException: Topic authorization failed."
		noController = "ERROR Unexpected error handling request\n" +
			"a.NotControllerException: No controller appears to be active."
		diskFull = "ERROR Error while appending records to a-0 in dir /d\n" +
			"java.io.IOException: No space left on device"
		allDirsFailed = "ERROR Shutdown broker because all log dirs in /d have failed"
		unknownFatal  = "ERROR Fatal error during broker startup. Prepare to shutdown\n" +
			"a.OuterException: x\nCaused by: a.Boom: y"
		wrongClusterID = "INFO Unable to register broker 1 because the controller returned error " +
			"INCONSISTENT_CLUSTER_ID"
		registrationFatal = "ERROR Shutting down because we were unable to register with the controller quorum."
		outOfHeap         = "ERROR unhandled exception caught in InterBrokerSendThread\n" +
			"java.lang.OutOfMemoryError: Java heap space"
		threadExit = "ERROR Stopped due to fatal error with exit code 1\n" +
			"org.apache.kafka.common.internals.FatalExitError"
		sigterm = "INFO Terminating process due to signal SIGTERM"

		processStart = "INFO Registered kafka:type=kafka.Log4jController MBean"
		topicExists  = "INFO [QuorumController id=1] CreateTopics result(s): CreatableTopic(name='a'): " +
			"TOPIC_ALREADY_EXISTS (Topic 'a' already exists.)"
		refused = "WARN [RaftManager id=1] Connection to node 2 (kafka2/10.0.0.2:9093) could not be established. " +
			"Node may not be available."
		catchingUp = "INFO [MetadataLoader id=1] initializeNewPublishers: the loader is still catching up " +
			"because we still don't know the high water mark yet."
		portScan = "ERROR Closing socket for 10.0.0.1:9092-10.0.0.9:4711-0 because of error\n" +
			"org.apache.kafka.common.errors.InvalidRequestException: Error parsing request header."
	)

	tests := []struct {
		name      string
		log       string
		wantQuote string // empty if no entry must be blamed
		wantFatal bool
	}{
		{
			name:      "full disk",
			log:       at("10:00:00", accessDenied) + at("10:00:46", diskFull) + at("10:00:46", allDirsFailed),
			wantQuote: "No space left",
			wantFatal: true,
		},
		{
			name:      "unknown fatal error",
			log:       at("10:00:00", noController) + at("10:00:00", accessDenied) + at("10:00:01", unknownFatal),
			wantQuote: "Boom: y",
			wantFatal: true,
		},
		{
			name:      "rejected registration",
			log:       at("10:00:00", wrongClusterID) + at("10:00:20", registrationFatal),
			wantQuote: "INCONSISTENT_CLUSTER_ID",
			wantFatal: true,
		},
		{
			name:      "thread exits",
			log:       at("10:00:00", outOfHeap) + at("10:00:01", threadExit),
			wantQuote: "Java heap space",
			wantFatal: true,
		},
		{
			name:      "restart without INFO",
			log:       at("09:00:00", allDirsFailed) + at("10:00:00", unknownFatal),
			wantQuote: "Boom: y",
			wantFatal: true,
		},
		{
			name: "error during shutdown",
			log:  at("10:00:00", started) + at("10:00:01", sigterm) + at("10:00:02", unknownFatal),
		},
		{
			name:      "current error",
			log:       at("10:00:00", started) + at("10:05:00", accessDenied) + at("10:05:20", routineInfo),
			wantQuote: "authorization",
		},
		{
			name: "old error",
			log:  at("10:00:00", started) + at("10:01:00", accessDenied) + at("10:05:00", routineInfo),
		},
		{
			name:      "old failed disk",
			log:       at("10:00:00", started) + at("10:01:00", diskFull) + at("11:00:00", routineInfo),
			wantQuote: "No space left",
		},
		{name: "routine INFO in controller.log", log: at("10:00:00", topicExists)},
		{name: "one warning in a rotated log", log: at("10:00:00", refused) + at("10:00:01", routineInfo)},
		{name: "one invalid request in a rotated log", log: at("10:00:00", portScan) + at("10:00:01", routineInfo)},
		{
			name:      "fatal error in a rotated log",
			log:       at("10:00:00", topicExists) + at("10:00:01", unknownFatal),
			wantQuote: "Boom: y",
			wantFatal: true,
		},
		{
			name:      "unfinished start",
			log:       at("10:00:00", processStart) + at("10:00:01", refused),
			wantQuote: "Connection to node 2",
		},
		{
			name:      "tail of an unfinished start",
			log:       at("10:00:00", refused) + at("10:00:01", catchingUp),
			wantQuote: "Connection to node 2",
		},
		{
			name: "tail of a finished start",
			log:  at("10:00:00", refused) + at("10:00:01", catchingUp) + at("10:00:02", started),
		},
		{
			name:      "start script",
			log:       at("10:00:00", unknownFatal) + "===> User\n/configure: line 18: !1: unbound variable\n",
			wantQuote: "!1",
			wantFatal: true,
		},
		{
			name: "Bitnami",
			log: "kafka 05:36:36.38 ERROR ==> Kafka requires at least one process role to be set.\n" +
				"/opt/bitnami/scripts/libkafka.sh: line 357: KAFKA_CFG_PROCESS_ROLES: unbound variable\n",
			wantQuote: "process role",
			wantFatal: true,
		},
		{
			name: "nested causes in JSON",
			log: `{"level":"ERROR","message":"Exiting Kafka due to fatal exception",` +
				`"thrown":{"name":"a.OuterException","message":"x","cause":{"name":"a.Boom","message":"y"}}}`,
			wantQuote: "a.Boom: y",
			wantFatal: true,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			checkBlame(t, test.log, test.wantQuote, test.wantFatal)
		})
	}
}
