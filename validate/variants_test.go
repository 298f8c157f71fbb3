package validate_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

const (
	// saslBroker is a broker with a SASL listener. It ends in the middle of the JAAS
	// configuration, so that a test can append the options.
	saslBroker = broker + "listeners=CLIENT://b1:9092,PLAINTEXT://b1:9093\n" +
		"listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT\n" +
		"sasl.enabled.mechanisms=PLAIN\n" +
		"listener.name.client.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "

	// tlsBroker is a broker that uses TLS between brokers.
	tlsBroker = broker + "listeners=CLIENT://b1:9092,PLAIN://b1:9093\n" +
		"listener.security.protocol.map=CLIENT:SSL,PLAIN:PLAINTEXT,CONTROLLER:PLAINTEXT\n" +
		"ssl.keystore.location=/k\nssl.keystore.password=x\ninter.broker.listener.name=CLIENT\n"
)

// TestMistakesInOneFile verifies that one mistake in a file yields its finding and no others.
//
// The line numbers in want count from the start of the base configuration: broker has 5
// lines, controller has 6, saslBroker has 9 and tlsBroker has 10. A missing key is reported
// on line 1, which sets process.roles.
func TestMistakesInOneFile(t *testing.T) {
	tests := []struct {
		name    string
		release release.Release
		text    string
		want    string // the errors and warnings, each as "severity rule key:line"
	}{
		{name: "valid broker", release: release.V4_3, text: broker + "listeners=PLAINTEXT://b1:9092\n", want: ""},
		{name: "valid controller", release: release.V4_3, text: controller, want: ""},
		{
			name:    "voter that listens only on localhost",
			release: release.V4_3,
			text: strings.NewReplacer("1@c1:9093", "1@c1:9093,2@c2:9093,3@c3:9093", "//c1", "//localhost").
				Replace(controller),
			want: "error listener-unreachable listeners:6",
		},
		{
			name:    "controllers of one machine",
			release: release.V4_3,
			text: strings.NewReplacer(
				"1@c1:9093", "1@localhost:9093,2@localhost:9094,3@localhost:9095",
				"//c1", "//localhost",
			).Replace(controller),
			want: "",
		},
		{
			name:    "broker at localhost that is advertised elsewhere",
			release: release.V4_3,
			text:    broker + "listeners=PLAINTEXT://localhost:9092\nadvertised.listeners=PLAINTEXT://b1:9092\n",
			want:    "error listener-unreachable listeners:6",
		},

		// Syntax and values
		{
			name:    "comment after a number",
			release: release.V4_3,
			text:    broker + "num.io.threads=8 # many\n",
			want:    "error inline-comment num.io.threads:6",
		},
		{
			name:    "comment after an ID",
			release: release.V4_3,
			text:    strings.Replace(broker, "node.id=11", "node.id=11 # rack 3", 1),
			want:    "error inline-comment node.id:2",
		},
		{
			name:    "comment after controller listener names",
			release: release.V4_3,
			text:    strings.Replace(controller, "names=CONTROLLER", "names=CONTROLLER # the quorum", 1),
			want:    "error inline-comment controller.listener.names:4",
		},
		{
			name:    "a # that belongs to the value",
			release: release.V4_3,
			text:    broker + "broker.rack=a#1\n",
			want:    "",
		},
		{
			name:    "quotes around a number",
			release: release.V4_3,
			text:    broker + "num.io.threads=\"8\"\n",
			want:    "error quoted-value num.io.threads:6",
		},
		{
			name:    "byte order mark before process.roles",
			release: release.V4_3,
			text:    "\uFEFF" + broker,
			want:    "error byte-order-mark process.roles:1, error process-roles-missing process.roles:1",
		},
		{
			name:    "byte order mark before a comment",
			release: release.V4_3,
			text:    "\uFEFF# made elsewhere\n" + broker,
			want:    "",
		},
		{
			name:    "backslash that continues a list",
			release: release.V4_3,
			text:    strings.Replace(broker, "1@c1:9093", "1@c1:9093,\\\n  2@c2:9093,\\\n  3@c3:9093", 1),
			want:    "",
		},
		{
			name:    "backslash in a JAAS configuration",
			release: release.V4_3,
			text: broker + "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\\n" +
				"  username=\"a\" \\\n  password=\"b\";\n",
			want: "",
		},
		{
			name:    "backslash before a comment",
			release: release.V4_3,
			text:    strings.Replace(broker, "/data\n", "/data\\\n# the end\n", 1),
			want:    "error trailing-backslash log.dirs:5",
		},

		// JAAS and TLS settings
		{
			name:    "login without a semicolon",
			release: release.V4_3,
			text:    saslBroker + "a=\"b\"\n",
			want:    "error jaas-config-invalid listener.name.client.plain.sasl.jaas.config:9",
		},
		{
			name:    "login with a quotation mark in the password",
			release: release.V4_3,
			text:    saslBroker + "a=\"b\"c\";\n",
			want:    "error jaas-config-invalid listener.name.client.plain.sasl.jaas.config:9",
		},
		{name: "login with a # in the password", release: release.V4_3, text: saslBroker + "a=\"b # c\";\n", want: ""},
		{
			name:    "unused login",
			release: release.V4_3,
			text:    strings.ReplaceAll(saslBroker, "CLIENT:SASL_PLAINTEXT", "CLIENT:PLAINTEXT") + "a=b\n",
			want:    "warning jaas-config-invalid listener.name.client.plain.sasl.jaas.config:9",
		},
		{
			name:    "no value in a template",
			release: release.V4_3,
			text:    broker + "broker.rack=<no value>\n",
			want:    "warning null-value broker.rack:6",
		},
		{
			name:    "no authorizer in a template",
			release: release.V4_3,
			text:    broker + "authorizer.class.name=null\n",
			want:    "error null-value authorizer.class.name:6",
		},
		{
			name:    "no trust store in a template, without TLS",
			release: release.V4_3,
			text:    broker + "ssl.truststore.location=null\n",
			want:    "warning null-value ssl.truststore.location:6",
		},
		{
			name:    "no trust store in a template, with TLS",
			release: release.V4_3,
			text:    tlsBroker + "ssl.truststore.location=None\n",
			want:    "error null-value ssl.truststore.location:11",
		},
		{
			name:    "unknown endpoint identification algorithm",
			release: release.V4_3,
			text:    tlsBroker + "ssl.endpoint.identification.algorithm=null\n",
			want:    "error endpoint-identification-invalid ssl.endpoint.identification.algorithm:11",
		},
		{
			name:    "unknown endpoint identification algorithm on a client listener",
			release: release.V4_3,
			text: strings.Replace(tlsBroker, "name=CLIENT", "name=PLAIN", 1) +
				"ssl.endpoint.identification.algorithm=none\n",
			want: "",
		},

		// Log directories
		{
			name:    "Windows path",
			release: release.V4_3,
			text:    strings.Replace(broker, "/data", `C:\kafka\data`, 1),
			want:    "error windows-path log.dirs:5",
		},
		{
			name:    "Windows path with forward slashes",
			release: release.V4_3,
			text:    strings.Replace(broker, "/data", `C:/kafka/data`, 1),
			want:    "",
		},
		{
			name:    "relative directory",
			release: release.V4_3,
			text:    strings.Replace(broker, "/data", "data", 1),
			want:    "warning log-dir-relative log.dirs:5",
		},
		{
			name:    "URL of a directory",
			release: release.V4_3,
			text:    strings.Replace(broker, "/data", "file:/tmp/data", 1),
			want:    "error log-dir-relative log.dirs:5",
		},
		{
			name:    "a directory that only looks volatile",
			release: release.V4_3,
			text:    strings.Replace(broker, "/data", "/tmpfs", 1),
			want:    "",
		},
		{
			name:    "path that resolves to /tmp",
			release: release.V4_3,
			text:    strings.Replace(broker, "/data", "/var/../tmp/kafka", 1),
			want:    "warning log-dir-in-tmp log.dirs:5",
		},
		{
			name:    "empty entry in the directory list",
			release: release.V3_9,
			text:    strings.Replace(broker, "/data", "/data,,/more", 1),
			want:    "",
		},
		{
			name:    "unset directory",
			release: release.V4_3,
			text:    strings.Replace(broker, "log.dirs=/data\n", "", 1),
			want:    "warning log-dir-in-tmp log.dirs:1",
		},
		{
			name:    "nested directories",
			release: release.V4_3,
			text:    strings.Replace(broker, "/data", "/data,/data/a/b", 1),
			want:    "error log-dir-overlap log.dirs:5",
		},
		{
			name:    "nested in a directory of one character",
			release: release.V4_3,
			text:    strings.Replace(broker, "/data", "a,a/b", 1),
			want:    "error log-dir-overlap log.dirs:5, warning log-dir-relative log.dirs:5",
		},
		{
			name:    "metadata directory inside",
			release: release.V4_3,
			text:    broker + "metadata.log.dir=/data/m\n",
			want:    "error log-dir-overlap metadata.log.dir:6",
		},
		{
			name:    "one directory twice since 4.2",
			release: release.V4_3,
			text:    strings.Replace(broker, "/data", "/data,/data", 1),
			want:    "warning log-dir-overlap log.dirs:5",
		},
		{
			name:    "one directory twice before 4.2",
			release: release.V4_1,
			text:    strings.Replace(broker, "/data", "/data,/data", 1),
			want:    "error log-dir-overlap log.dirs:5",
		},

		// Keys and placeholders
		{
			name:    "key in another case",
			release: release.V4_3,
			text:    broker + "LOG.RETENTION.HOURS=1\n",
			want:    "error unknown-key LOG.RETENTION.HOURS:6",
		},
		{
			name:    "key with underscores",
			release: release.V4_3,
			text:    broker + "log_retention_hours=1\n",
			want:    "error unknown-key log_retention_hours:6",
		},
		{
			name:    "secret key without a successor set",
			release: release.V4_0,
			text:    broker + "delegation.token.master.key=x\n",
			want:    "warning removed-key delegation.token.master.key:6",
		},
		{
			name:    "shell variable",
			release: release.V4_3,
			text:    broker + "broker.rack=${RACK}\n",
			want:    "warning unresolved-placeholder broker.rack:6",
		},
		{
			name:    "template",
			release: release.V4_3,
			text:    broker + "broker.rack={{ rack }}\n",
			want:    "warning unresolved-placeholder broker.rack:6",
		},

		// Addresses
		{
			name:    "advertised wildcard, in IPv6 notation",
			release: release.V4_3,
			text:    broker + "advertised.listeners=PLAINTEXT://[::]:9092\n",
			want:    "warning advertised-unroutable advertised.listeners:6",
		},
		{
			name:    "advertised wildcard",
			release: release.V4_3,
			text:    broker + "advertised.listeners=PLAINTEXT://0.0.0.0:9092\n",
			want:    "error advertised-unroutable advertised.listeners:6",
		},
		{
			name:    "voter at 0.0.0.0:0 up to 3.7",
			release: release.V3_7,
			text:    strings.Replace(broker, "c1:9093", "0.0.0.0:0", 1),
			want:    "",
		},
		{
			name:    "voter without host, 3.9",
			release: release.V3_9,
			text:    strings.Replace(broker, "c1:9093", ":9093", 1),
			want:    "warning voter-unroutable controller.quorum.voters:3",
		},
		{
			name:    "voter without host, 4.x",
			release: release.V4_0,
			text:    strings.Replace(broker, "c1:9093", ":9093", 1),
			want:    "error voter-unroutable controller.quorum.voters:3",
		},
		{
			name:    "port of a voter",
			release: release.V4_3,
			text:    strings.Replace(broker, "9093", "99930", 1),
			want:    "error port-out-of-range controller.quorum.voters:3",
		},
		{
			name:    "port of a listener",
			release: release.V4_3,
			text:    strings.Replace(controller, "CONTROLLER://c1:9093", "CONTROLLER://c1:90930", 1),
			want:    "error port-out-of-range listeners:6",
		},
		{
			name:    "listener without host and port 0",
			release: release.V4_3,
			text:    broker + "listeners=PLAINTEXT://:0\nadvertised.listeners=PLAINTEXT://b1:9092\n",
			want:    "",
		},

		// Roles and listeners
		{
			name:    "combined node with the controller listener only",
			release: release.V4_3,
			text: strings.Replace(controller, "roles=controller", "roles=broker,controller", 1) +
				singleBrokerFactors,
			want: "error controller-port-shared listeners:6",
		},
		{
			name:    "controller without listeners",
			release: release.V4_3,
			text:    strings.Replace(controller, "listeners=CONTROLLER://c1:9093\n", "", 1),
			want:    "error controller-listener-not-listed controller.listener.names:4",
		},
		{
			name:    "role with a typo",
			release: release.V4_3,
			text:    strings.Replace(controller, "roles=controller", "roles=controler", 1),
			want:    "error kafka-rejects process.roles:1",
		},
		{
			name:    "controller listener names missing",
			release: release.V4_3,
			text:    strings.Replace(controller, "controller.listener.names=CONTROLLER\n", "", 1),
			want:    "error controller-listener-names-missing controller.listener.names:1",
		},
		{
			name:    "broker lists its only listener as the controllers'",
			release: release.V4_3,
			text:    strings.Replace(broker, "CONTROLLER", "PLAINTEXT", 1) + "listeners=PLAINTEXT://b1:9092\n",
			want:    "error broker-exposes-controller-listener listeners:6",
		},
		{
			name:    "listener not mapped",
			release: release.V4_3,
			text: broker + "listeners=PLAINTEXT://b1:9092,EXT://b1:9094\n" +
				"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT\n",
			want: "error listener-unmapped listener.security.protocol.map:7",
		},
		{
			name:    "inter-broker listener with a typo",
			release: release.V4_3,
			text: broker + "listeners=INT://b1:9092\n" +
				"listener.security.protocol.map=INT:PLAINTEXT,CONTROLLER:PLAINTEXT\n" +
				"inter.broker.listener.name=ITN\n",
			want: "error inter-broker-listener-missing inter.broker.listener.name:8",
		},
		{
			name:    "IPv6 voter without brackets",
			release: release.V4_3,
			text:    strings.Replace(broker, "c1:9093", "fd00::1:9093", 1),
			want:    "warning ipv6-unbracketed controller.quorum.voters:3",
		},

		// Other settings
		{
			name:    "distinguished names of super users",
			release: release.V4_3,
			text:    broker + "super.users=User:CN=a,OU=b,O=c;User:CN=d,O=e\n",
			want:    "",
		},
		{
			name:    "key store of another listener",
			release: release.V4_3,
			text: broker + "listeners=PLAINTEXT://b1:9092,EXT://b1:9094\n" +
				"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,EXT:SSL\n" +
				"listener.name.plaintext.ssl.keystore.location=/k\n",
			want: "error ssl-keystore-missing listeners:6",
		},
		{
			name:    "key store of this listener",
			release: release.V4_3,
			text: broker + "listeners=PLAINTEXT://b1:9092,EXT://b1:9094\n" +
				"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,EXT:SSL\n" +
				"listener.name.ext.ssl.keystore.location=/k\n" +
				"ssl.keystore.password=x\n",
			want: "",
		},
		{
			name:    "ID of a provider",
			release: release.V4_3,
			text: strings.Replace(broker, "node.id=11", "node.id=${env:NODE}\n"+
				"config.providers=env\n"+
				"config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider", 1),
			want: "",
		},
		{
			name:    "ZooKeeper broker by itself",
			release: release.V3_9,
			text:    "broker.id=1\nzookeeper.connect=zk1:2181\nlog.dirs=/data\n",
			want:    "",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := []exampleFile{{Name: "server.properties", Text: test.text}}
			report := checkFiles(t, files, validate.Options{Release: test.release, Partial: true})
			if got := strings.Join(summarizeFindings(report), ", "); got != test.want {
				t.Errorf("got findings %q, want %q\nall findings: %+v", got, test.want, report.Findings)
			}
		})
	}
}
