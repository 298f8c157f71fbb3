package config

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestHints verifies that a hint proposes only values that the user wrote or that Kafka
// needs, and only removals that lead to a working node.
func TestHints(t *testing.T) {
	const (
		wholeHours = "set log.retention.hours to a whole number (a 32-bit integer), with digits only"
		digitsOnly = "set log.retention.hours to a number with digits only, such as "
		nodeID     = "set node.id to the node's numeric ID, which must be unique in the cluster"
	)
	tests := []struct {
		lines string // override those of a valid node
		want  string
	}{
		{"log.retention.hours=1.5", wholeHours},
		{"log.retention.hours=1,5", wholeHours},
		{"log.retention.hours=168.0", wholeHours},
		{"log.retention.hours=1.000", wholeHours},
		{"log.retention.hours=0,125", wholeHours},
		{"log.retention.hours=24,48", wholeHours},
		{"log.retention.hours=3,000,000,000", wholeHours},
		{"log.retention.hours=1,000", digitsOnly + "1000"},
		{"log.retention.hours=1_000", digitsOnly + "1000"},
		{"log.retention.hours=1.000.000", digitsOnly + "1000000"},
		{"log.retention.hours=", "set a value for log.retention.hours, or remove the line to use the default"},
		{"log.retention.ms=0", "set log.retention.ms to 1 or more, or to -1 for unlimited retention"},
		{"log.roll.ms=0", "set log.roll.ms to 1 or more"},
		{
			"log.cleaner.io.max.bytes.per.second=10MB",
			"convert the value of log.cleaner.io.max.bytes.per.second to bytes per second, and write only the number",
		},
		{
			"log.cleaner.min.cleanable.ratio=50%",
			"convert the value of log.cleaner.min.cleanable.ratio to a fraction, such as 0.25 for 25%",
		},
		{
			"log.flush.interval.messages=10k",
			"set log.flush.interval.messages to a 64-bit integer, with all digits written out",
		},
		{"node.id=", nodeID},
		{"node.id=100,101", nodeID},
		{"node.id=10.0.0.1", nodeID},
		{"broker.id=", "remove broker.id and keep only node.id"},
		{"process.roles=", "set process.roles=broker,controller"},
		{"process.roles=\nlisteners=CONTROLLER://:9093", "set process.roles=controller"},
		{"process.roles=\nlisteners=IN://:9092", "set process.roles=broker"},
		{"process.roles=\nlisteners=${L}", `set process.roles to "broker", "controller" or "broker,controller"`},
		{"listeners=", "set a value for listeners"},
		{"log.dirs=", "set a value for log.dirs"},
		{
			"remote.log.storage.system.enable=true\nremote.log.storage.manager.class.name=",
			"set a value for remote.log.storage.manager.class.name",
		},
		{
			"log.message.timestamp.type=CreatedTime",
			"did you mean CreateTime? Valid values for log.message.timestamp.type are CreateTime, LogAppendTime",
		},
		{
			"log.cleaner.threads=2\nlog.cleaner.dedupe.buffer.size=1000",
			"set log.cleaner.dedupe.buffer.size to 2097154 or more",
		},
		{"log.cleaner.threads=2\nlog.cleaner.dedupe.buffer.size=2097154", ""},
		{
			"listeners=EXT://b1:9094,CONTROLLER://c1:9093\nadvertised.listeners=IN://b1:9092",
			"add IN://:9092 to listeners",
		},
		{
			"process.roles=broker\nnode.id=2\nlisteners=CONTROLLER://:9093",
			"replace CONTROLLER in listeners with a broker listener; only controllers use CONTROLLER",
		},
		{
			"process.roles=controller\nlisteners=IN://:9092\ncontroller.quorum.voters=1@c1:9092\n" +
				"controller.listener.names=CONTROLLER,OTHER",
			"set listeners to a controller listener, and put its name in controller.listener.names",
		},
		{
			"listener.security.protocol.map=CONTROLLER:PLAINTEXT,IN:PLAINTEXT,EXT:SSL\n" +
				"listener.name.ext.ssl.keystore.password=secret",
			"set listener.name.ext.ssl.keystore.location, or remove listener.name.ext.ssl.keystore.password",
		},
	}
	for _, test := range tests {
		text := twoListenerNode("PLAINTEXT", "PLAINTEXT") + test.lines
		if got := firstHint(text, release.V4_3); got != test.want {
			t.Errorf("hint for %q = %q, want %q", test.lines, got, test.want)
		}
	}
}

func TestHintNamesTheUnit(t *testing.T) {
	tests := map[string]string{
		"log.retention.ms=7d":                                  "milliseconds",
		"sasl.kerberos.min.time.before.relogin=1m":             "milliseconds",
		"quota.window.size.seconds=1m":                         "seconds",
		"offsets.retention.minutes=1 week":                     "minutes",
		"log.retention.hours=1.5d":                             "hours",
		"log.retention.bytes=1.5GB":                            "bytes",
		"log.cleaner.dedupe.buffer.size=128M":                  "bytes",
		"metadata.log.max.record.bytes.between.snapshots=20MB": "bytes",
	}
	for line, unit := range tests {
		got := firstHint(twoListenerNode("PLAINTEXT", "PLAINTEXT")+line, release.V4_3)
		if key, _, _ := strings.Cut(line, "="); !strings.HasPrefix(got, "convert the value of "+key+" to "+unit+",") {
			t.Errorf("hint for %q = %q, want a conversion to %s", line, got, unit)
		}
	}
}

func TestHintForEmptyNodeID(t *testing.T) {
	for _, version := range release.All() {
		hint := firstHint(twoListenerNode("PLAINTEXT", "PLAINTEXT")+"node.id=", version)
		if !strings.HasPrefix(hint, "set node.id") || strings.Contains(hint, "remove") {
			t.Errorf("hint for Kafka %s = %q, want one that only sets node.id", version, hint)
		}
	}
}

func TestHintKeepsOneInterBrokerKey(t *testing.T) {
	text := strings.Replace(twoListenerNode("PLAINTEXT", "SSL"),
		"inter.broker.listener.name=IN", "security.inter.broker.protocol=SSL", 1)
	const want = "to one of IN, EXT, and remove security.inter.broker.protocol"
	if got := firstHint(text, release.V4_3); !strings.HasSuffix(got, want) {
		t.Errorf("hint = %q, want the suffix %q for:\n%s", got, want, text)
	}
}

// firstHint returns the hint for the first problem that stops a node, or "". It omits the note about synonyms.
func firstHint(text string, version release.Release) string {
	verdict := Check([]byte(text), Options{Release: version})
	if verdict.Refusal != nil {
		hint, _, _ := strings.Cut(verdict.Refusal.Hint, " (Kafka copies")
		return hint
	}
	if failures := verdict.Node.LateFailures(); len(failures) > 0 {
		return failures[0].Hint
	}
	return ""
}
