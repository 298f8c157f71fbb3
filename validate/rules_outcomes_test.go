package validate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// combined is a valid single-node cluster.
const combined = "process.roles=broker,controller\n" +
	"node.id=1\n" +
	"controller.quorum.voters=1@c1:9093\n" +
	"controller.listener.names=CONTROLLER\n" +
	"listeners=PLAINTEXT://c1:9092,CONTROLLER://c1:9093\n" +
	"log.dirs=/data\n" + singleBrokerFactors

// mustHaveSeverity checks the highest severity of a rule's findings in a directory. want is
// empty if the rule must not report anything.
func mustHaveSeverity(t *testing.T, files memoryFS, rule, want string) {
	t.Helper()
	found, err := find.Sources(files.fs(), nil, nil, []string{"."})
	if err != nil {
		t.Fatal(err)
	}

	got := ""
	report := validate.Check(found.Sources, validate.Options{Release: release.V4_3})
	if findings := findingsOfRule(report.Findings, rule); len(findings) > 0 {
		worst := slices.MaxFunc(findings, func(a, b finding.Finding) int { return int(a.Severity - b.Severity) })
		got = worst.Severity.String()
	}
	if got != want {
		t.Errorf("severity of %s = %q, want %q\nfiles: %v\nfindings: %v", rule, got, want, files, report.Findings)
	}
}

func TestNotAuthorized(t *testing.T) {
	const (
		authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n" +
			"super.users=User:admin\n"
		everyone  = "allow.everyone.if.no.acl.found=true\n"
		tls       = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL\n"
		mutualTLS = tls + "ssl.client.auth=required\n"
	)
	tests := map[string]string{
		combined + authorizer:                                          "error",
		combined + authorizer + tls:                                    "error",
		combined + authorizer + mutualTLS:                              "error",
		combined + authorizer + mutualTLS + "super.users=User:CN=c1\n": "",
		combined + authorizer + mutualTLS + "super.users=\n":           "error",
		combined + authorizer + everyone:                               "",
		combined + authorizer + "super.users=User:ANONYMOUS\n":         "",
		combined + authorizer + "super.users=${env:USERS}\n":           "",
		combined + authorizer + "principal.builder.class=acme.Own\n":   "",
		combined + authorizer + "authorizer.class.name=acme.Own\n":     "",
		controller + authorizer:                                        "error",
		broker + authorizer:                                            "warning",

		combined + authorizer + everyone + "controller.quorum.voters=1@c1:9093,2@c2:9093\n": "error",
	}
	for text, want := range tests {
		mustHaveSeverity(t, memoryFS{"server.properties": text}, "not-authorized", want)
	}
}

func TestTieredSettings(t *testing.T) {
	const tiered = combined + "remote.log.storage.system.enable=true\n" +
		"remote.log.storage.manager.class.name=com.example.Own\n"
	const listener = "remote.log.metadata.manager.listener.name=PLAINTEXT\n"
	tests := []struct{ settings, rule, want string }{
		{settings: "", rule: "value-rejected-at-startup", want: "error"},
		{settings: "remote.log.metadata.manager.class.name=com.example.Own\n", rule: "value-rejected-at-startup"},
		{settings: listener + "log.local.retention.ms=604800000\n", rule: "value-rejected-at-startup"},
		{settings: listener + "log.local.retention.ms=604800001\n", rule: "value-rejected-at-startup", want: "error"},
		{settings: listener + "log.local.retention.ms=-1\n", rule: "value-rejected-at-startup", want: "error"},
		{settings: listener + "log.local.retention.ms=-1\nlog.retention.hours=-1\n", rule: "value-rejected-at-startup"},
		{
			settings: listener + "log.local.retention.ms=60001\nlog.retention.minutes=1\n",
			rule:     "value-rejected-at-startup",
			want:     "error",
		},
		{settings: listener + "log.local.retention.bytes=9\n", rule: "value-rejected-at-startup"},
		{
			settings: listener + "log.local.retention.bytes=9\nlog.retention.bytes=8\n",
			rule:     "value-rejected-at-startup",
			want:     "error",
		},
		{settings: listener, rule: "replication-factor-exceeds-brokers", want: "warning"},
		{
			settings: listener + "rlmm.config.remote.log.metadata.topic.replication.factor=1\n",
			rule:     "replication-factor-exceeds-brokers",
		},
	}
	for _, test := range tests {
		mustHaveSeverity(t, memoryFS{"server.properties": tiered + test.settings}, test.rule, test.want)
	}
}

func TestListenerSettingsOnController(t *testing.T) {
	const rule = "listener-prefix-unknown"
	const withSetting = controller + "listener.name.client.ssl.client.auth=required\n"
	const mapped = "listener.security.protocol.map=CONTROLLER:PLAINTEXT,CLIENT:SSL\n"

	mustHaveSeverity(t, memoryFS{"c.properties": withSetting}, rule, "warning")
	mustHaveSeverity(t, memoryFS{"c.properties": withSetting + mapped}, rule, "")
	mustHaveSeverity(t, memoryFS{
		"c.properties": withSetting,
		"b.properties": broker + mapped + "listeners=CLIENT://b11:9092\n",
	}, rule, "")
}

func TestFileThatScriptEdits(t *testing.T) {
	const setID = `sed -i "s/^node\.id=.*/node.id=$ID/" `
	tests := []struct{ name, script, want string }{
		{name: "a/start.sh", script: setID + "/etc/kafka/server.properties", want: "warning"},
		{name: "bin/start.sh", script: "F=conf/server.properties\n" + setID + `"${F}"`, want: "warning"},
		{name: "start.sh", script: "cp server.properties k.properties\n" + setID + "k.properties", want: "warning"},
		{name: "a/start.sh", script: "cat >> server.properties <<END\nnode.id=1\nEND", want: "warning"},
		{name: "a/Dockerfile", script: "RUN " + setID + "server.properties", want: "warning"},
		{name: "a/start.sh", script: "kafka-server-start.sh server.properties --override node.id=1", want: "warning"},
		{name: "a/start.sh", script: "kafka-server-start.sh server.properties >> kafka.log", want: "error"},
		{name: "a/start.sh", script: "sed -n /node.id/p server.properties", want: "error"},
		{name: "a/start.sh", script: "echo num.partitions=3 >> server.properties", want: "error"},
		{name: "a/start.sh", script: "# " + setID + "server.properties", want: "error"},
		{name: "a/start.sh", script: setID + "other.properties", want: "error"},
		{name: "b/c/start.sh", script: setID + "server.properties", want: "error"},

		// A message edits nothing, but the commands around it may.
		{name: "a/start.sh", script: `echo "usage: $0 <server.properties> --override K=V" >&2`, want: "error"},
		{name: "a/start.sh", script: `[ "$1" ] || { printf 'try sed -i on server.properties'; exit; }`, want: "error"},
		{name: "a/start.sh", script: `echo "add it with >> server.properties"`, want: "error"},
		{name: "a/start.sh", script: "cat <<END\nusage: $0 server.properties [--override K=V]\nEND", want: "error"},
		{name: "a/start.sh", script: "echo editing && " + setID + "server.properties", want: "warning"},
		{name: "a/start.sh", script: `echo "$(sed -i s/0/1/ server.properties)"`, want: "warning"},
		{name: "a/start.sh", script: `echo "node.id=1" | tee -a server.properties`, want: "warning"},
		{name: "a/start.sh", script: `echo "start server.properties --override node.id=1" | sh`, want: "warning"},
	}
	for _, test := range tests {
		files := memoryFS{
			"a/server.properties": strings.Replace(combined, "node.id=1", "node.id=0", 1),
			test.name:             test.script,
		}
		mustHaveSeverity(t, files, "controller-not-a-voter", test.want)
	}
}

// TestRegisteredLocalListener covers brokers that each have a listener for the tools on their host.
func TestRegisteredLocalListener(t *testing.T) {
	metadata := &image.Image{Brokers: map[int32]*image.Broker{}}
	for id, host := range map[int32]string{1: "b1", 2: "b2"} {
		metadata.Brokers[id] = &image.Broker{ID: id, Endpoints: []image.Endpoint{
			{Name: "INTERNAL", Host: host, Port: 9092},
			{Name: "LOCAL", Host: "localhost", Port: 9094},
		}}
	}
	if faults := rules.CompareEndpoints(metadata, "INTERNAL"); len(faults) > 0 {
		t.Errorf("CompareEndpoints = %v, want no faults", faults)
	}
}

func TestPortConflictOnLoopback(t *testing.T) {
	const local = broker + "controller.quorum.voters=1@127.0.0.1:9093\nlisteners=PLAINTEXT://"
	tests := map[[2]string]string{
		{"127.0.0.1", "127.0.0.2"}: "",
		{"127.0.0.2", "127.0.0.2"}: "error",
		{"127.0.0.1", "localhost"}: "error",
		{"", "127.0.0.2"}:          "error",
		{"127.0.0.2", ""}:          "error",
		{"0.0.0.0", "127.0.0.2"}:   "error",
	}
	for hosts, want := range tests {
		mustHaveSeverity(t, memoryFS{
			"a.properties": local + hosts[0] + ":9092\n",
			"b.properties": local + hosts[1] + ":9092\nnode.id=12\n",
		}, "port-conflict", want)
	}
}

func TestUnbracketedIPv6(t *testing.T) {
	tests := map[string]string{
		"listeners=PLAINTEXT://fd00::1:9092":           "warning",
		"listeners=PLAINTEXT://fd00::1":                "warning",
		"listeners=PLAINTEXT://[fd00::1]:9092":         "",
		"listeners=PLAINTEXT:0.0.0.0:9092":             "",
		"controller.quorum.voters=1@c1:9093;2@c2:9093": "",
	}
	for line, want := range tests {
		mustHaveSeverity(t, memoryFS{"server.properties": broker + line}, "ipv6-unbracketed", want)
	}
}

func TestOverlapWithEitherLogDirKey(t *testing.T) {
	for _, key := range []string{"log.dirs", "log.dir"} {
		text := strings.Replace(combined, "log.dirs", key, 1) + "metadata.log.dir=/data/metadata\n"
		mustHaveSeverity(t, memoryFS{"server.properties": text}, "log-dir-overlap", "error")
	}
}

func TestSCRAMNeedsSeveralControllers(t *testing.T) {
	const scram = combined + "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT\n" +
		"sasl.mechanism.controller.protocol=SCRAM-SHA-256\n" +
		"controller.quorum.bootstrap.servers="
	for servers, want := range map[string]string{"c1:9093": "", "c1:9093,c2:9093": "error"} {
		mustHaveSeverity(t, memoryFS{"server.properties": scram + servers}, "scram-between-controllers", want)
	}
}

func TestDataInPodWithEitherQuorum(t *testing.T) {
	rule, _ := rules.Lookup("data-in-pod")
	static := filesOf(rule.Bad)[0].Text
	dynamic := strings.NewReplacer("QUORUM_VOTERS", "QUORUM_BOOTSTRAP_SERVERS", "0@", "", "1@", "", "2@", "").
		Replace(static)
	for _, text := range []string{static, dynamic} {
		mustHaveSeverity(t, memoryFS{"kafka.yaml": text}, rule.Slug, "warning")
	}
}

func TestSpellingsOfZooKeeperConnect(t *testing.T) {
	const migrating = "zookeeper.metadata.migration.enable=true\nzookeeper.connect="
	tests := map[string]bool{"ZK2, zk1/kafka/": false, "zk1,zk2": true, "zk1:2182,zk2/kafka": true}
	for connect, want := range tests {
		files := []exampleFile{
			{Name: "a.properties", Text: controller + migrating + "zk1:2181,zk2:2181/kafka"},
			{Name: "b.properties", Text: controller + "node.id=2\n" + migrating + connect},
		}
		report := checkFiles(t, files, validate.Options{Release: release.V3_9, OneCluster: true})
		if got := hasFinding(report, "migration-zookeeper-differs"); got != want {
			t.Errorf("zookeeper.connect=%s is reported = %t, want %t", connect, got, want)
		}
	}
}
