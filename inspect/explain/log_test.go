package explain_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/explain"
)

// Entries from which the test logs are assembled.
const (
	processStart = "[2026-03-02 20:08:48,420] INFO Registered kafka:type=kafka.Log4jController MBean " +
		"(kafka.utils.Log4jControllerRegistration$)\n"
	serverStart = "[2026-03-02 20:08:51,000] INFO [KafkaRaftServer nodeId=1] Kafka Server started " +
		"(kafka.server.KafkaRaftServer)\n"

	nodeIDException = "java.lang.RuntimeException: Stored node id 1 doesn't match previous node id 2 " +
		"in /d/meta.properties."
	nodeIDTrace = nodeIDException + "\n\tat org.apache.kafka.metadata.properties.MetaPropertiesEnsemble" +
		".verify(MetaPropertiesEnsemble.java:503)\n"
	nodeIDExit = "[2026-03-02 20:08:49,344] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\n" + nodeIDTrace

	logDirsExit = "[2026-03-02 20:08:50,100] ERROR Shutdown broker because all log dirs in /d have failed " +
		"(kafka.log.LogManager)\n"

	// pluginError is not in the catalog.
	pluginError = "[2026-03-02 20:08:50,000] ERROR [BrokerServer id=1] Cannot load the shop (example.Shop)\n" +
		"example.shop.ShopException: it is closed\n\tat example.Shop.open(Shop.java:1)\n"

	registrationFailure = "[2026-03-02 20:08:49,400] INFO [BrokerLifecycleManager id=1] Unable to register " +
		"broker 1 because the controller returned error DUPLICATE_BROKER_REGISTRATION " +
		"(org.apache.kafka.server.BrokerLifecycleManager)\n"
	registrationSuccess = "[2026-03-02 20:08:49,900] INFO [BrokerLifecycleManager id=1] Successfully registered " +
		"broker 1 with broker epoch 459 (org.apache.kafka.server.BrokerLifecycleManager)\n"

	waitingForLeader = "[2026-03-02 20:08:50,000] INFO [MetadataLoader id=1] initializeNewPublishers: the loader " +
		"is still catching up because we still don't know the high water mark yet. " +
		"(org.apache.kafka.image.loader.MetadataLoader)\n"
	notControllerError = "[2026-03-02 20:08:52,000] ERROR [ControllerApis nodeId=1] Unexpected error handling " +
		"request RequestHeader(apiKey=CONTROLLER_REGISTRATION) (kafka.server.ControllerApis)\n" +
		"java.util.concurrent.CompletionException: org.apache.kafka.common.errors.NotControllerException: " +
		"The active controller appears to be node 2.\n"
)

// Parts of the catalog's templates for nodeIDExit and logDirsExit.
const (
	nodeIDTemplate  = "Stored node"
	logDirsTemplate = "Shutdown broker because all log dirs"
)

// expectedBlame describes an [explain.Blame]. Either template or quote is set.
type expectedBlame struct {
	source   string
	template string // a part of the catalog's template
	quote    string // a part of the quoted entry, if the catalog must not know the entry
}

func (want expectedBlame) matches(got explain.Blame) bool {
	if got.Source != want.source {
		return false
	}
	if want.template == "" {
		return got.Known == nil && strings.Contains(got.Quote, want.quote)
	}
	return got.Known != nil && strings.Contains(got.Known.Text, want.template)
}

// checkReadLog verifies that ReadLog recognizes log and returns exactly the wanted blames.
func checkReadLog(t *testing.T, log string, want ...expectedBlame) {
	t.Helper()
	parsed := explain.Parse(log)
	got := explain.Blames(parsed)
	isLog := parsed.IsLog()
	if !isLog {
		t.Errorf("ReadLog did not recognize this log:\n%s", log)
	}
	if len(got) != len(want) {
		t.Fatalf("Blames(%q) = %+v, want %+v", log, got, want)
	}
	for i := range want {
		if !want[i].matches(got[i]) {
			t.Errorf("Blames(%q)[%d] = %+v, want %+v", log, i, got[i], want[i])
		}
	}
}

// prefixLines adds a prefix to each line, as log collectors do.
func prefixLines(prefix, log string) string {
	var prefixed strings.Builder
	for line := range strings.Lines(log) {
		prefixed.WriteString(prefix + line)
	}
	return prefixed.String()
}

func TestReadLogSupportsEachFormat(t *testing.T) {
	tests := []struct{ name, log, wantSource string }{
		{name: "plain", log: processStart + nodeIDExit},
		{name: "colored", log: strings.Replace(nodeIDExit, "ERROR", "\x1b[31mERROR\x1b[0m", 1)},
		{name: "docker compose", log: prefixLines("kafka-1  | ", processStart+nodeIDExit), wantSource: "kafka-1"},
		{name: "kubectl", log: prefixLines("[pod/kafka-0/kafka] ", processStart+nodeIDExit), wantSource: "kafka-0"},
		{name: "stern", log: prefixLines("kafka-0 › broker ", nodeIDExit), wantSource: "kafka-0"},
		{name: "docker with timestamps", log: prefixLines("2026-03-02T20:08:49.344123456Z ", nodeIDExit)},
		{name: "journald", log: prefixLines("Mar  2 20:08:49 host kafka[123]: ", nodeIDExit)},
		{name: "file on a Kubernetes node", log: prefixLines("2026-03-02T20:08:49.34+01:00 stderr F ", nodeIDExit)},
		{name: "only the exception", log: nodeIDTrace},
		{
			name: "milliseconds since the start",
			log:  "839618 [main] ERROR kafka.Kafka$ - Exiting Kafka due to fatal exception\n" + nodeIDTrace,
		},
		{
			name: "JSON",
			log: `{"@timestamp":"2026-03-02T20:08:49.344Z","log.level":"ERROR",` +
				`"message":"Exiting Kafka due to fatal exception",` +
				`"error.stack_trace":"` + nodeIDException + `\n\tat x.Y.z(Y.java:1)\n"}`,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			checkReadLog(t, test.log, expectedBlame{source: test.wantSource, template: nodeIDTemplate})
		})
	}
}

func TestReadLogSeparatesNodes(t *testing.T) {
	checkReadLog(t, prefixLines("a  | ", nodeIDExit)+prefixLines("b  | ", logDirsExit),
		expectedBlame{source: "a", template: nodeIDTemplate},
		expectedBlame{source: "b", template: logDirsTemplate},
	)
}

func TestReadLogFindsTheCause(t *testing.T) {
	tests := []struct {
		name string
		log  string
		want expectedBlame
	}{
		{
			name: "error before a restart",
			log:  nodeIDExit + processStart + logDirsExit,
			want: expectedBlame{template: logDirsTemplate},
		},
		{
			name: "registration succeeded later",
			log:  registrationFailure + registrationSuccess + logDirsExit,
			want: expectedBlame{template: logDirsTemplate},
		},
		{
			name: "exit follows from an earlier error",
			log:  pluginError + logDirsExit,
			want: expectedBlame{quote: "it is closed"},
		},
		{
			name: "only a warning during a start",
			log:  processStart + strings.Replace(pluginError, "ERROR", "WARN", 1),
			want: expectedBlame{quote: "it is closed"},
		},
		{
			name: "still waiting",
			log:  processStart + waitingForLeader,
			want: expectedBlame{template: "the loader is still catching up because we still don't know"},
		},
		{
			name: "Java is too old",
			log: "Error: LinkageError occurred while loading main class kafka.Kafka\n" +
				"\tjava.lang.UnsupportedClassVersionError: kafka/Kafka has been compiled by a more recent " +
				"version of the Java Runtime\n",
			want: expectedBlame{template: "has been compiled by a more recent version of the Java Runtime"},
		},
		{
			name: "Java is missing",
			log:  "/opt/kafka/bin/kafka-run-class.sh: line 346: exec: java: not found\n",
			want: expectedBlame{template: "exec: java: not found"},
		},
		{
			name: "JVM cannot start",
			log:  "Error occurred during initialization of VM\nToo small maximum heap\n",
			want: expectedBlame{quote: "Too small maximum heap"},
		},
		{
			name: "JVM crashed",
			log: processStart + "#\n# A fatal error has been detected by the Java Runtime Environment:\n#\n" +
				"#  SIGBUS (0x7) at pc=0x00007f3b5c5d2c6e, pid=812, tid=845\n#\n",
			want: expectedBlame{template: "SIGBUS (0x7)"},
		},
		{
			name: "killed by the kernel",
			log: processStart + "Mar  2 20:08:49 host kernel: Memory cgroup out of memory: " +
				"Killed process 812 (java) total-vm:9123456kB\n" +
				"Mar  2 20:08:49 host systemd[1]: kafka.service: Failed with result 'oom-kill'.\n",
			want: expectedBlame{template: "Out of memory: Killed process"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			checkReadLog(t, test.log, test.want)
		})
	}
}

func TestReadLogIsSilentAfterANormalStart(t *testing.T) {
	t.Run("one failed request", func(t *testing.T) {
		checkReadLog(t, processStart+serverStart+notControllerError)
	})
	t.Run("wait for a leader that has ended", func(t *testing.T) {
		checkReadLog(t, processStart+waitingForLeader+serverStart)
	})
}

func TestReadLogIgnoresTheGivenClients(t *testing.T) {
	log := strings.Replace(pluginError, "the shop", "clientId=me, x", 1)
	if blames := explain.Blames(explain.Parse(log), "me"); len(blames) > 0 {
		t.Errorf(`Blames(%q, "me") = %+v, want nothing`, log, blames)
	}
}

func TestReadLogRejectsConfigurationFiles(t *testing.T) {
	texts := []string{
		"",
		"node.id=1\nlog4j.logger.kafka=INFO, stdout\n",
		"#Thu Dec 24 04:22:26 UTC 2026\nprocess.roles=broker\n",
	}
	for _, text := range texts {
		if explain.Parse(text).IsLog() {
			t.Errorf("Blames(%q) reported a log, want none", text)
		}
	}
}
