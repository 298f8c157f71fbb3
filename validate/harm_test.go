package validate_test

// This file tests the files that Kafka accepts, but that certainly do not do what they say.

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/model"
)

// faultsOf returns the errors and warnings of files, and their severities and rules as one text.
func faultsOf(t *testing.T, files memoryFS) (faults []finding.Finding, summary string) {
	t.Helper()
	var list []exampleFile
	for name, text := range files {
		list = append(list, exampleFile{name, text})
	}

	report := checkFiles(t, list, validate.Options{Release: release.V4_1})
	faults = sliceutil.Filter(report.Findings, func(f finding.Finding) bool { return f.Severity > finding.Info })
	rules := sliceutil.Map(faults, func(f finding.Finding) string { return f.Severity.String() + " " + f.Rule })
	return faults, strings.Join(slices.Compact(rules), ", ")
}

// A lineTest adds lines to a valid configuration.
type lineTest struct {
	lines string
	want  string // the only finding; empty if there is none
	fix   string // a part of its fix
}

func runLineTests(t *testing.T, valid string, tests []lineTest) {
	t.Helper()
	for _, test := range tests {
		faults, got := faultsOf(t, memoryFS{"server.properties": valid + test.lines + "\n"})
		if got != test.want || got != "" && !strings.Contains(faults[0].Fix.Text, test.fix) {
			t.Errorf("with %q: got %v, want %q with the fix %q", test.lines, faults, test.want, test.fix)
		}
	}
}

const (
	lostSetting  = "error unknown-key"
	harmlessTypo = "warning unknown-key"
	secureBroker = broker + "listeners=INTERNAL://b1:9092\ninter.broker.listener.name=INTERNAL\n" +
		"listener.security.protocol.map=CONTROLLER:PLAINTEXT,INTERNAL:SASL_SSL\n" +
		"sasl.enabled.mechanisms=PLAIN\nsasl.mechanism.inter.broker.protocol=PLAIN\nssl.keystore.location=/node.p12\n" +
		"ssl.keystore.password=secret\n"
	jaasEntry = `.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required ` +
		`username="a" password="b" user_a="b";` + "\n"
)

func TestIgnoredKeys(t *testing.T) {
	runLineTests(t, broker, []lineTest{
		{"log.retention.hour=8760", lostSetting, "to log.retention.hours."},
		{"log.retention.days=365", lostSetting, "with log.retention.hours=8760."},
		{"log.retention.seconds=90", lostSetting, "with log.retention.ms=90000."},
		{"log.retention.days=-1", lostSetting, "with log.retention.hours=-1."},
		{"log.retention.days=0.5", lostSetting, "convert the value"},
		{"log.retention.days=9223372036854775807", lostSetting, "convert the value"},
		{"log.retention.gb=2", lostSetting, "with log.retention.bytes=2147483648."},
		{"offsets.retention.days=30", lostSetting, "with offsets.retention.minutes=43200."},
		{"retention.hours=24", lostSetting, "to log.retention.hours."},
		{"retention.ms=-1", lostSetting, "to log.retention.ms."},
		{"cleanup.policy=compact", lostSetting, "to log.cleanup.policy."},
		{"max.message.bytes=9000000", lostSetting, "to message.max.bytes."},
		{"log.segment.ms=60000", lostSetting, "to log.roll.ms."},
		{"flush.ms=1000", lostSetting, "to log.flush.interval.ms."},
		{"advertised.listener=PLAINTEXT://b1:9092", lostSetting, "to advertised.listeners."},
		{"KAFKA_NUM_PARTITIONS=3", lostSetting, "to num.partitions."},
		{"log.retention.minute=5\nlog.retention.hours=1", lostSetting, "to log.retention.minutes."},

		{"retention.ms=-1\nlog.retention.hours=2", lostSetting, "to log.retention.ms."},
		{"authorizer.class=a.B", lostSetting, "to authorizer.class.name."},
		{"auto.create.topics=false", lostSetting, "to auto.create.topics.enable."},
		{"metadata.dir=/meta", lostSetting, "to metadata.log.dir."},
		{"kafka.log.retention.hours=720", lostSetting, "to log.retention.hours."},
		{"kafka.log.retention.days=30", lostSetting, "with log.retention.hours=720."},
		{"KAFKA_CFG_NUM_PARTITIONS=3", lostSetting, "to num.partitions."},

		{"log.retention=7d", lostSetting, "with log.retention.hours, and convert the value"},
		{"log.retention.time=8760", lostSetting, "with log.retention.hours, and convert the value"},
		{"log.retention=7d\nlog.retention.ms=5", harmlessTypo, "Check that log.retention.ms has"},

		// The lines of Kafka's sample file are no decisions.
		{"retention.ms=-1\nlog.retention.hours=168", lostSetting, "to log.retention.ms."},
		{"log.retention.days=30\nlog.retention.hours=168", lostSetting, "with log.retention.hours=720."},
		{"log.retention.hour=720\nlog.retention.hours=168", lostSetting, "Remove log.retention.hours, which"},
		{"num.partition=3\nnum.partitions=1", lostSetting, "Remove num.partitions, which"},

		{"log.retention.days=7\nlog.retention.hours=168", harmlessTypo, "Remove log.retention.days."},
		{"retention.ms=7200000\nlog.retention.hours=2", harmlessTypo, "Remove retention.ms."},
		{"retention.ms=-1\nlog.retention.hours=-1", harmlessTypo, "Remove retention.ms."},
		{"log.retention.hour=1\nlog.retention.hours=2", harmlessTypo, "Check that log.retention.hours has"},
		{
			"log.retention.hour=1\nlog.retention.hours=168\nlog.retention.ms=2",
			harmlessTypo, "that log.retention.ms has",
		},
		{"log.retention.hour=168", harmlessTypo, "Remove log.retention.hour."},
		{"log.retention.days=7", harmlessTypo, "Remove log.retention.days."},
		{"retention.ms=604800000", harmlessTypo, "Remove retention.ms."},
		{"auto.create.topics=TRUE", harmlessTypo, "Remove auto.create.topics."},
		{"num.partition=1", harmlessTypo, "Remove num.partition."},
		{"retention.ms=604800000\nlog.retention.hours=2", lostSetting, "to log.retention.ms."},
		{"brokr.id=11", harmlessTypo, "Remove brokr.id."},
		{"fetch.min.bytes=1", harmlessTypo, "look up the intended key"},

		{"acme.audit.retention.days=30", "", ""},
		{"rsm.config.retention.ms=1", "", ""},
		{"kafka.ssl.keystore.location=/client.p12\nkafka.request.timeout.ms=1\nkafka.retention.ms=1", "", ""},
		{"acme.authorizer.class=a.B", "", ""},
		{"kafka.logs.dir=/var/log/kafka", "", ""},
	})
}

func TestHiddenKeys(t *testing.T) {
	const year = "log.retention.hours=8760"
	runLineTests(t, broker, []lineTest{
		{"\u00a0" + year, "error non-ascii", "permanently delete records"},
		{"log.retention.hours\u00a0=8760", "error non-ascii", "no-break space"},
		{"log.retention.hours\u00a08760", "error non-ascii", "no-break space"},
		{"\ufeff" + year, "error non-ascii", "byte order mark"},
		{"\u200b" + year, "error non-ascii", ""},
		{"\u00a0log.retention.days=365", "error non-ascii", "no-break space"},
		{"\u00a0" + year + "\nlog.retention.hours=168", "error non-ascii", "Remove log.retention.hours, which"},
		{"broker.rack=a\\\n" + year, "error trailing-backslash", "Remove the backslash"},

		{"\u00a0" + year + "\n" + year, "warning non-ascii", ""},
		{"\u00a0" + year + "\nlog.retention.ms=5", "warning non-ascii", ""},
		{"\u00a0log.retention.hours=168", "warning non-ascii", ""},
		{"broker.rack=a\\\nnum.partitions=1", "warning trailing-backslash", ""},
		{"\u00a0acme.audit=true", "warning non-ascii", ""},
		{"broker.rack=a\u00a0b", "warning non-ascii", ""},
		{"broker.rack=a\\\n" + year + "\n" + year, "warning trailing-backslash", ""},
		{"acme.producer=acks=all,\\\n  compression.type=lz4", "warning trailing-backslash", ""},
	})

	for first, want := range map[string]string{
		year:               "error byte-order-mark",
		year + "\n" + year: "warning byte-order-mark",
		"num.partitions=1": "warning byte-order-mark",
		"acme.audit=true":  "warning byte-order-mark",
		"# one year":       "",
	} {
		if _, got := faultsOf(t, memoryFS{"server.properties": "\ufeff" + first + "\n" + broker}); got != want {
			t.Errorf("with a byte order mark before %q: got %q, want %q", first, got, want)
		}
	}
}

func TestForeignKeyOmitsUnknownKeys(t *testing.T) {
	files := filesOf(broker + "retention.ms=1\nlog.retention.days=1\n")
	report := checkFiles(t, files, validate.Options{Release: release.V4_1, Profile: model.Production})
	if got := findingsOfRule(report.Findings, "foreign-key"); len(got) > 0 {
		t.Errorf("got %v, want the keys to be reported only by unknown-key", got)
	}
}

func TestIgnoredSecuritySettings(t *testing.T) {
	const (
		login     = "listener.name.internal" + jaasEntry
		rename    = "to listener.name.internal.plain.sasl.jaas.config."
		unknown   = "listener-prefix-unknown"
		wrongCase = "listener-prefix-case"
	)
	runLineTests(t, secureBroker, []lineTest{
		{login, "", ""},
		{"listener.name.internl" + jaasEntry, "error " + unknown, rename},
		{"listener.name.sasl_ssl" + jaasEntry, "error " + unknown, rename},
		{"listener.name.INTERNAL" + jaasEntry, "error jaas-config-missing, error listener-prefix-case", ""},
		{login + "listener.name.external" + jaasEntry, "warning " + unknown, ""},
		{login + "listener.name.internal2.ssl.client.auth=required", "warning " + unknown, "Correct the listener"},
		{login + "listener.name.internal.ssl.client.aut=required", lostSetting, "internal.ssl.client.auth."},
		{login + "listener.name.internal.ssl.keystore.locaton=/node.p12", harmlessTypo, "keystore.location."},
		{login + "listener.name.internl.ssl.client.auth=required", "error " + unknown, "internal.ssl.client.auth."},
		{login + "listener.name.INTERNAL.ssl.client.auth=required", "error " + wrongCase, "internal.ssl.client.auth."},
		{login + "listener.name.INTERNL.ssl.client.auth=required", "error " + wrongCase, "internal.ssl.client.auth."},
		{login + "ssl.client.auth=required\nlistener.name.INTERNAL.ssl.client.auth=required", "error " + wrongCase, ""},
		{login + "listener.name.INTERNAL.ssl.client.auth=none", "warning " + wrongCase, ""},
		{login + "listener.name.INTERNAL.ssl.keystore.location=/node.p12", "warning " + wrongCase, ""},
		{login + "listener.name.CONTROLLER.ssl.client.auth=required", "warning " + wrongCase, ""},
		{login + "listener.name.INTERNAL.acme.timeout.ms=1", "warning " + wrongCase, ""},
		{login + "listener.name.internal.acme.timeout.ms=1", "", ""},

		{login + "ssl.truststore.location=/ca.p12 # the CA", "error inline-comment", ""},
		{login + `ssl.truststore.location="/ca.p12"`, "error quoted-value", ""},
		{login + "ssl.key.password=a # b", "warning inline-comment", ""},
		{
			login + "ssl.key.password=${file:/secrets:key}",
			"error unresolved-placeholder", "Add file to config.providers",
		},
		{login + "ssl.key.password=${vault:kafka/tls:key}", "error unresolved-placeholder", "config.providers"},
		{login + "broker.rack=${rack:a}", "warning unresolved-placeholder", ""},
		{login + "broker.rack=${RACK}", "warning unresolved-placeholder", ""},
	})

	// Kafka never reads these values.
	const (
		noHostCheck = `ssl.endpoint.identification.algorithm=""`
		clientTLS   = "listeners=PLAINTEXT://b1:9092,SSL://b1:9094\nssl.keystore.location=/node.p12\n" +
			"ssl.keystore.password=secret\n" +
			"listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL\n"
	)
	runLineTests(t, broker, []lineTest{
		{"ssl.keystore.location=/unused.p12 # later", "warning inline-comment", ""},
		{clientTLS + noHostCheck, "warning quoted-value", ""},
		{clientTLS + "listener.name.plaintext.ssl.truststore.location=/ca.p12 # later", "warning inline-comment", ""},
	})
}

func TestIgnoredAccessControl(t *testing.T) {
	const (
		tlsBroker = broker + "listeners=CLIENT://b1:9092\ninter.broker.listener.name=CLIENT\n" +
			"listener.security.protocol.map=CONTROLLER:PLAINTEXT,CLIENT:SSL,SSL:SSL,OTHER:SSL\n" +
			"ssl.keystore.location=/node.p12\nssl.keystore.password=secret\n"
		required = "listener.name.ssl.ssl.client.auth=required"
		rename   = "Rename the key to listener.name.client.ssl.client.auth."
		unknown  = " listener-prefix-unknown"
	)
	runLineTests(t, tlsBroker, []lineTest{
		{required, "error" + unknown, rename},
		{"listener.name.external.ssl.client.auth=required", "error" + unknown, rename},
		{"listener.name.SSL.ssl.client.auth=required", "error listener-prefix-case", rename},
		{"listener.name.client.ssl.client.auth=required", "", ""},
		{"listener.name.ssl.ssl.client.auth=requested", "warning" + unknown, ""},
		{"listener.name.other.ssl.client.auth=required", "warning" + unknown, ""}, // another node may have it
		{required + "\nssl.client.auth=required", "warning" + unknown, ""},
		{required + "\nlistener.name.client.ssl.client.auth=none", "warning" + unknown, ""},

		{"listener.name.external.authorizer.class.name=a.B", lostSetting, "to authorizer.class.name,"},
		{"listener.name.client.authorizer.class.name=a.B", lostSetting, "to authorizer.class.name,"},
		{"listener.name.CLIENT.authorizer.class.name=a.B", lostSetting, "to authorizer.class.name,"},
		{"listener.name.client.authorizer.class.name=a.B\nauthorizer.class.name=a.B", harmlessTypo, "Remove"},
	})
}

func TestAccessControlThatStrimziDrops(t *testing.T) {
	const (
		authorizer = "config: {authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer}"
		clientAuth = "config: {ssl.client.auth: required}"
		open       = "{name: tls, port: 9093, tls: true}"
		mutual     = "{name: mutual, port: 9094, tls: true, authentication: {type: tls}}"
		plain      = "{name: plain, port: 9092, tls: false}"
		requireTLS = "for listener tls in"
	)
	listeners := func(entries ...string) string { return "|listeners: [" + strings.Join(entries, ", ") + "]" }
	for fields, want := range map[string]string{
		authorizer: "set type: simple",
		authorizer + "|authorization: {type: simple}":                                             "",
		"config: {authorizer.class.name: a.B}":                                                    "set type: custom",
		"config: {authorizer.class.name: ''}":                                                     "",
		"config: {super.users: 'User:a'}":                                                         "",
		clientAuth + listeners(open, mutual):                                                      requireTLS,
		clientAuth + listeners(mutual, plain):                                                     "",
		"config: {ssl.client.auth: none}" + listeners(open):                                       "",
		"config: {listener.name.other.ssl.client.auth: required}" + listeners(open):               requireTLS,
		"config: {listener.name.mutual-9094.ssl.client.auth: required}" + listeners(open, mutual): "",
	} {
		const indent = "\n    "
		added := indent + strings.ReplaceAll(fields, "|", indent)
		faults, _ := faultsOf(t, strimziCluster.edit("version: 4.1.0", "version: 4.1.0"+added))
		got := findingsOfRule(faults, "strimzi-ignored-key")
		wantsError := want != ""
		if len(got) != 1 || (got[0].Severity == finding.Error) != wantsError ||
			!strings.Contains(got[0].Fix.Text, want) {
			t.Errorf("with %s: got %v, want one finding, which is an error only with the fix %q", fields, faults, want)
		}
	}
}

func TestPublishedPortOfAnotherBroker(t *testing.T) {
	const service = `  k%d:
    image: apache/kafka:4.1.0
    ports: [%s]
    environment:
      KAFKA_NODE_ID: %[1]d
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@k1:9093,2@k2:9093,3@k3:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: IN
      KAFKA_LISTENERS: IN://:19092,HOST://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: IN://k%[1]d:19092,HOST://%[3]s
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: IN:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
`
	tests := []struct {
		name             string
		mapping1, first  string // the port mapping and the advertised address of the first broker
		mapping2, second string
		want             string
	}{
		{"own ports", "9092:9092", "localhost:9092", "9094:9092", "localhost:9094", ""},
		{"copied address", "9092:9092", "localhost:9092", "9094:9092", "localhost:9092", badPublished},
		{"loopback mapping", "127.0.0.1:9092:9092", "localhost:9092", "9094:9092", "localhost:9092", badPublished},
		{"no mapping", "9092:9092", "localhost:9092", "", "localhost:9092", badPublished},
		{"swapped", "9092:9092", "10.0.0.5:9094", "9094:9092", "10.0.0.5:9092", badPublished},
		{"free port", "9092:9092", "localhost:9092", "9094:9092", "localhost:9095", doubtfulPublished},
		{"other machine", "9092:9092", "10.0.0.5:9092", "9094:9092", "10.0.0.6:9092", doubtfulPublished},
	}
	for _, test := range tests {
		text := "services:\n" + fmt.Sprintf(service, 1, test.mapping1, test.first) +
			fmt.Sprintf(service, 2, test.mapping2, test.second) +
			fmt.Sprintf(service, 3, "9096:9092", strings.Split(test.first, ":")[0]+":9096")
		if faults, got := faultsOf(t, memoryFS{"compose.yaml": text}); got != test.want {
			t.Errorf("%s: got %v, want %q", test.name, faults, test.want)
		}
	}
}

func TestMisreadDirectories(t *testing.T) {
	runLineTests(t, strings.Replace(broker, "log.dirs=/data\n", "", 1), []lineTest{
		{"log.dirs=/data # first disk", "error inline-comment", "own line"},
		{`log.dirs="/data"`, "error quoted-value", "Remove the quotes"},
		{"log.dirs=/data;/disk2", "error log-dir-relative", "only commas"},
		{"log.dirs=/data /disk2", "error log-dir-relative", "only commas"},
		{"log.dirs=~/data", "error log-dir-relative", "absolute"},
		{"log.dirs=file:///data", "error log-dir-relative", "absolute"},
		{"log.dirs=/data/${ID}", "error unresolved-placeholder", "template"},
		{"log.dirs=/data/$ID", "error unresolved-placeholder", "Replace the variable"},
		{`log.dirs=C:\kafka\data`, "error windows-path", "move-log-directory"},
		{"log.dirs=/data\u00a0", "error non-ascii", "move-log-directory"},
		{"log.dirs=/data\\\nnum.partitions=3", "error trailing-backslash", "Remove the backslash"},
		{"log.dirs=/data\nmetadata.log.dirs=/meta", lostSetting, "to metadata.log.dir."},
		{"log.dirs=/data\nmetadata.log.dir=/meta # SSD", "error inline-comment", "own line"},
		{"log.dirs=data", "warning log-dir-relative", ""},
		{"log.dirs=/Volumes/My Disk/kafka", "", ""},
	})

	// Compose keeps the quotes of a variable in a list.
	const quoted = "services:\n  kafka:\n    image: apache/kafka:4.1.0\n    environment:\n      - KAFKA_NODE_ID=1\n" +
		"      - KAFKA_PROCESS_ROLES=controller\n      - KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka:9093\n" +
		"      - KAFKA_LISTENERS=CONTROLLER://:9093\n      - KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER\n" +
		"      - KAFKA_LOG_DIRS=\"/tmp/data\"\n"
	if faults, got := faultsIn(t, quoted); got != "error quoted-value" || faults[0].Line != 10 {
		t.Errorf("got %v, want only the error quoted-value on line 10", faults)
	}
}

func TestDataBesideTheVolume(t *testing.T) {
	const (
		lost     = "error data-not-on-volume"
		doubtful = "warning data-not-on-volume"
		logDirs  = " | &kafka => &kafka\n      KAFKA_LOG_DIRS: "
	)
	for edits, want := range map[string]string{
		"['store:/var/lib/kafka/data']":                                                       lost,
		"['store:/bitnami/kafka']":                                                            lost,
		"['store:/tmp/kraft-combined-logs']":                                                  lost,
		"['kafka-data:/mnt/disk']":                                                            lost,
		"['store:/var/lib/kafka']" + logDirs + "/var/lib/kafka/data":                          lost,
		"['one:/tmp/data1', 'two:/tmp/data2']" + logDirs + "/tmp/data1,/tmp/date2":            lost,
		"['logs:/var/log/kafka']":                                                             doubtful,
		"['shared:/mnt/exchange']":                                                            doubtful,
		"['store:/var/lib/kafka/data', 'two:/backup/data']" + logDirs + "/var/lib/kafka/data": "",
	} {
		text := composeWithClient
		for edit := range strings.SplitSeq("#broker => volumes: "+edits, " | ") {
			from, to, _ := strings.Cut(edit, " => ")
			text = strings.Replace(text, from, to, 1)
		}

		faults, _ := faultsIn(t, text)
		got := ""
		for _, f := range findingsOfRule(faults, "data-not-on-volume") {
			got = f.Severity.String() + " " + f.Rule
		}
		if got != want {
			t.Errorf("with the volumes %s: got %v, want %q", edits, faults, want)
		}
	}
}

func TestPortPublishedAtAnotherAddress(t *testing.T) {
	const remote = "HOST://localhost => HOST://192.168.1.5 | "
	runAddressTests(t, composeWithClient, []addressTest{
		{"loopback", "'9092: => '127.0.0.1:9092:", "", ""},
		{"only loopback", remote + "'9092: => '127.0.0.1:9092:", badPublished, "with 192.168.1.5:9092:9092."},
		{"both addresses", remote + "'9092:9092' => '127.0.0.1:9092:9092', '192.168.1.5:9092:9092'", "", ""},
		{"NAT", remote + "'9092: => '10.0.0.5:9092:", "", ""},
		{"name", "HOST://localhost => HOST://kafka.test | '9092: => '127.0.0.1:9092:", "", ""},
		{"not on loopback", "'9092: => '10.0.0.5:9092:", badPublished, "as 127.0.0.1:9092:9092."},
	})
}

func TestOtherPortOnTheSameHost(t *testing.T) {
	const advertised = "\nadvertised.listeners=PLAINTEXT://b1:9094"
	runLineTests(t, broker, []lineTest{
		{"listeners=PLAINTEXT://b1:9095" + advertised, badPort, "advertised.listeners=PLAINTEXT://b1:9095."},
		{"listeners=PLAINTEXT://:9095" + advertised, "", ""},
		{"listeners=PLAINTEXT://10.0.0.1:9095" + advertised, "", ""},
	})
}

func TestOtherPortInAContainer(t *testing.T) {
	const (
		noClient = "BROKERS: 'kafka:29092' => A: b | "
		doubtful = "warning listener-address-mismatch"
		fix      = "KAFKA_ADVERTISED_LISTENERS=IN://kafka:29093"
	)
	runAddressTests(t, composeWithClient, []addressTest{
		{"same host", noClient + "IN://:29092 => IN://kafka:29093", badPort, fix},
		{"only listener", noClient + "IN://:29092,HOST://:9092 => IN://:29093 | " +
			",HOST://localhost:9092 => ", badPort, fix},
		{"spare listener", noClient + "IN://:29092 => IN://:29093", doubtful, fix},
	})
}

func TestUnmountedClaim(t *testing.T) {
	const (
		mount    = "volumeMounts: [{name: store, mountPath: /var/lib/kafka/data}]"
		template = "  volumeClaimTemplates:\n    - metadata: {name: store}"
		add      = "Add {name: store, mountPath: /var/lib/kafka/data, subPath: kraft} to"
	)
	tests := []struct {
		name  string
		edits []string
		want  string // a part of the fix; empty if there is no error
	}{
		{"mounted", nil, ""},
		{"no mount", []string{mount, ""}, add},
		{"existing claim", []string{
			mount, "", template, "      volumes: [{name: store, persistentVolumeClaim: {claimName: a}}]",
		}, add},
		{"emptyDir", []string{
			"name: store, mount", "name: tmp, mount", "data/kraft", "data",
			template, "      volumes: [{name: tmp, emptyDir: {}}]\n" + template,
		}, "Remove the mount of volume tmp. " + add},
		{"claim of a sidecar", []string{mount, "\n        - name: agent\n          " + mount}, ""},
	}
	for _, test := range tests {
		faults, _ := faultsOf(t, claimCluster.edit(test.edits...))
		got := findingsOfRule(faults, "data-not-on-volume")
		isReported := len(got) == 1 && got[0].Severity == finding.Error && strings.Contains(got[0].Fix.Text, test.want)
		if test.want == "" && len(got) > 0 || test.want != "" && !isReported {
			t.Errorf("%s: got %v, want data-not-on-volume with the fix %q", test.name, faults, test.want)
		}
	}
}

func TestFixForBrokerInVoters(t *testing.T) {
	cluster := propertiesCluster().edit("3@c3:9093", "3@c3:9093,4@c4:9093")
	tests := []struct {
		name  string
		edits []string
		want  string // the start of the fix
	}{
		{"own host", []string{"4@c4", "11@b11"}, "Remove voter 11 from controller.quorum.voters on every node."},
		{"other host", []string{"4@c4", "11@c4"}, "If the broker has never run, set node.id"},
	}
	for _, test := range tests {
		faults, _ := faultsOf(t, cluster.edit(test.edits...))
		got := findingsOfRule(faults, "broker-in-voters")
		if len(got) != 1 || !strings.HasPrefix(got[0].Fix.Text, test.want) {
			t.Errorf("%s: got %v, want broker-in-voters with the fix %q", test.name, faults, test.want)
		}
	}
}

// A broker whose roles are wrong is still meant to be a broker, so its peers keep their redundancy.
func TestBrokerWithoutRolesCounts(t *testing.T) {
	for _, roles := range []string{"", "process.roles=\n", "process.roles=brokr\n"} {
		files := propertiesCluster().edit("log.dirs=", "offsets.topic.replication.factor=2\nlog.dirs=")
		files["b12.properties"] = strings.Replace(files["b12.properties"], "process.roles=broker\n", roles, 1)

		faults, got := faultsOf(t, files)
		mentionsFactor := func(f finding.Finding) bool { return strings.Contains(f.String(), "replication.factor") }
		if !strings.HasPrefix(got, "error") || slices.ContainsFunc(faults, mentionsFactor) {
			t.Errorf("with %q: got %v, want only an error about the roles", roles, faults)
		}
	}
}
