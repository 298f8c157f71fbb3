package validate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// Additions to singleNode. A later line overrides an earlier one.
const (
	withSASL = "listener.security.protocol.map=CONTROLLER:PLAINTEXT,INTERNAL:SASL_SSL,EXTERNAL:PLAINTEXT\n" +
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256\nsasl.mechanism.inter.broker.protocol=PLAIN\n"
	withTLS     = "listener.security.protocol.map=CONTROLLER:PLAINTEXT,INTERNAL:SSL,EXTERNAL:SSL\n"
	withJKS     = "ssl.keystore.location=/a.jks\nssl.keystore.password=example\n"
	withTiering = "remote.log.storage.system.enable=true\nremote.log.storage.manager.class.name=a.B\n"

	authorizerLine = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
	externalPrefix = "listener.name.external."
)

// TestFixTexts covers the fixes that once named a wrong value, omitted an edit, or offered an
// alternative that does not work.
func TestFixTexts(t *testing.T) {
	tests := []struct {
		name, rule string
		lines      string // override those of singleNode
		want       string
		unwanted   string
	}{
		{
			name: "super users with a comma", rule: "value-rejected-at-startup",
			lines: authorizerLine + "super.users=admin,broker", want: "semicolons", unwanted: "admin,broker",
		},
		{
			name: "no certificate subject", rule: "not-authorized",
			lines: withTLS + withJKS + authorizerLine + "ssl.client.auth=required\nsuper.users=User:kafka\n" +
				"listener.security.protocol.map=CONTROLLER:SSL,INTERNAL:SSL,EXTERNAL:SSL",
			want: "full subject", unwanted: "mapping.rules",
		},
		{name: "anonymous nodes", rule: "not-authorized", lines: authorizerLine, want: "kraftctl init"},
		{
			name: "quotation mark", rule: "jaas-config-invalid",
			lines: `sasl.jaas.config=M required a="\"";`, want: `\\"`,
		},
		{
			name: "own mechanism", rule: "jaas-config-missing",
			lines: withSASL + "listener.name.internal.scram-sha-256.sasl.jaas.config=M required;",
			want:  "Set listener.name.internal.plain.sasl.jaas.config.", unwanted: "sasl.enabled.mechanisms",
		},
		{
			name: "mechanism for clients", rule: "jaas-config-missing",
			lines: withSASL + "listener.name.internal.plain.sasl.jaas.config=M required;",
			want:  "or list only the mechanisms",
		},
		{
			name: "unknown listener", rule: "listener-prefix-unknown",
			lines: "listener.name.other.ssl.client.auth=none", want: "Correct", unwanted: "remove",
		},
		{name: "no keystore", rule: "ssl-keystore-missing", lines: withTLS, want: "truststore"},
		{
			name: "PEM inherits a password", rule: "value-rejected-at-startup",
			lines: withTLS + withJKS + externalPrefix + "ssl.keystore.type=PEM\n" +
				externalPrefix + "ssl.keystore.location=/a.pem",
			want: "Replace ssl.keystore.password with listener.name.internal.ssl.keystore.password, so",
		},
		{
			name: "inline key inherits a file", rule: "value-rejected-at-startup",
			lines: withTLS + withJKS + externalPrefix + "ssl.keystore.type=PEM\n" +
				externalPrefix + "ssl.keystore.key=k\n" + externalPrefix + "ssl.keystore.certificate.chain=c",
			want: "Replace ssl.keystore.location with listener.name.internal.ssl.keystore.location;",
		},
		{
			name: "no listener needs the password", rule: "value-rejected-at-startup",
			lines: withTLS + withJKS + "ssl.keystore.type=PEM", want: "Remove ssl.keystore.password",
		},
		{
			name: "password next to a general PEM store", rule: "value-rejected-at-startup",
			lines: withTLS + "ssl.keystore.type=PEM\nssl.keystore.location=/a.pem\n" +
				externalPrefix + "ssl.keystore.type=JKS\n" + externalPrefix + "ssl.keystore.location=/a.jks",
			want: "Set " + externalPrefix + "ssl.keystore.password.",
		},
		{
			name: "secured remote metadata", rule: "tiered-metadata-unreachable",
			lines: withSASL + withTiering, want: "rlmm.config.remote.log.metadata.common.client.sasl.jaas.config",
		},
		{
			name: "plain remote metadata", rule: "tiered-metadata-unreachable",
			lines: withTiering, want: "such as INTERNAL.", unwanted: "rlmm",
		},
		{
			name: "shared controller port", rule: "controller-port-shared",
			lines: "listeners=EXTERNAL://:9094,INTERNAL://:9092,CONTROLLER://:9092\n" +
				"controller.quorum.voters=1@kafka1:9092",
			want: "Move listener CONTROLLER",
		},
		{
			name: "shared broker port", rule: "kafka-rejects",
			lines: "listeners=EXTERNAL://:9092,INTERNAL://:9092,CONTROLLER://:9093\n" +
				"advertised.listeners=EXTERNAL://localhost:9092,INTERNAL://kafka1:9092",
			want: "both listeners and advertised.listeners",
		},
		{
			name: "only the controller is advertised", rule: "controller-port-shared",
			lines: "advertised.listeners=CONTROLLER://kafka1:9093", want: "broker listener to advertised.listeners",
		},
		{
			name: "undeclared provider", rule: "unresolved-placeholder", lines: "ssl.key.password=${file:/a:b}",
			want: "Add file to config.providers, and set config.providers.file.class=org.apache.",
		},
		{
			name: "provider without a class", rule: "unresolved-placeholder",
			lines: "config.providers=vault\nbroker.rack=${vault:a}",
			want:  "Set config.providers.vault.class", unwanted: "Add",
		},
		{
			name: "password like a reference", rule: "unresolved-placeholder",
			lines: "ssl.key.password=${hunter:2}", want: "config.providers.NAME.class", unwanted: "hunter",
		},
		{
			name: "shell variable", rule: "unresolved-placeholder",
			lines: "broker.rack=${rack:-a}", want: "Render", unwanted: "provider",
		},
		{
			name: "too few brokers", rule: "min-isr-exceeds-replication",
			lines: "min.insync.replicas=2\ndefault.replication.factor=1", want: "Lower", unwanted: "raise",
		},
		{
			name: "unknown number of brokers", rule: "min-isr-exceeds-replication",
			lines: "min.insync.replicas=2\ndefault.replication.factor=1\n" +
				"controller.quorum.voters=1@kafka1:9093,2@kafka2:9093,3@kafka3:9093",
			want: "raise default.replication.factor",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := checkFiles(t, filesOf(singleNode+test.lines+"\n"), validate.Options{Release: release.V4_0})
			got := lastFindingOfRule(t, report, test.rule).Fix.Text
			if !strings.Contains(got, test.want) || test.unwanted != "" && strings.Contains(got, test.unwanted) {
				t.Errorf("got the fix %q, want one with %q and without %q", got, test.want, test.unwanted)
			}
		})
	}
}

// TestFixTextsOfExamples is like TestFixTexts, for the incorrect example of a rule.
func TestFixTextsOfExamples(t *testing.T) {
	const procedure = "Security chapter of Kafka's documentation"
	tests := map[string]string{
		"authorizer-differs":               procedure,
		"authorizer-on-plaintext":          procedure,
		"broker-listener-plaintext":        procedure,
		"controller-listener-plaintext":    procedure,
		"sasl-without-tls":                 procedure,
		"cluster-id-differs":               "each formatted with their own ID",
		"combined-in-production":           "Add new nodes",
		"controller-listener-name-differs": "rename listener CTRL to CONTROLLER in all keys and values",
		"strimzi-ignored-key":              "spec.kafka.authorization.superUsers",
	}
	for slug, want := range tests {
		rule, _ := rules.Lookup(slug)
		report := checkFiles(t, filesOf(rule.Bad), validate.Options{Release: rule.Until, Profile: rule.Profile})
		if got := lastFindingOfRule(t, report, slug).Fix.Text; !strings.Contains(got, want) {
			t.Errorf("%s: got the fix %q, want one with %q", slug, got, want)
		}
	}
}

func TestFixDoesNotDuplicateANodeID(t *testing.T) {
	rule, _ := rules.Lookup("meta-node-id-differs")
	tests := map[string]string{
		rule.Bad: "Do not change node.id to 12",

		// Node 12 has the disk of node 13, so both nodes may have the wrong node.id.
		strings.TrimSuffix(rule.Bad, "12\n") + "13\n": "or correct node.id",
	}
	for example, want := range tests {
		report := checkFiles(t, filesOf(example), validate.Options{Release: release.V4_0})
		found := findingsOfRule(report.Findings, rule.Slug)
		if len(found) == 0 || !strings.Contains(found[0].Fix.Text, want) {
			t.Errorf("got %+v, want a fix with %q", found, want)
		}
	}
}

func TestFixNamesTheRolesOfTheListeners(t *testing.T) {
	withoutRoles := strings.NewReplacer("process.roles=broker,controller\n", "", "node.id=1", "node.id=2",
		",CONTROLLER://:9093", "", "//kafka1:9092", "//kafka2:9092").Replace(singleNode)
	files := []exampleFile{{Name: "a.properties", Text: singleNode}, {Name: "b.properties", Text: withoutRoles}}

	for _, version := range []release.Release{release.V3_9, release.V4_0} {
		for _, given := range [][]exampleFile{files, files[1:]} {
			report := checkFiles(t, given, validate.Options{Release: version})
			got := lastFindingOfRule(t, report, "process-roles-missing").Fix.Text
			if !strings.Contains(got, "process.roles=broker") || strings.Contains(got, "controller") {
				t.Errorf("Kafka %s: got the fix %q, want only the broker role", version, got)
			}
		}
	}
}

func TestMigratingBrokerNeedsTheControllerInItsMap(t *testing.T) {
	const broker = "broker.id=11\nzookeeper.connect=zk:2181\nzookeeper.metadata.migration.enable=true\n" +
		"controller.quorum.voters=1@c1:9093\ncontroller.listener.names=CONTROLLER\nlisteners=PLAINTEXT://b1:9092\n"
	problems := func(settings string) []finding.Finding {
		report := checkFiles(t, filesOf(settings), validate.Options{Release: release.V3_9})
		return slices.DeleteFunc(report.Findings, func(f finding.Finding) bool { return f.Severity != finding.Error })
	}

	for _, settings := range []string{broker, broker + "listener.security.protocol.map=PLAINTEXT:PLAINTEXT\n"} {
		found := problems(settings)
		if len(found) != 1 || found[0].Rule != "listener-unmapped" {
			t.Fatalf("got %+v, want only listener-unmapped for:\n%s", found, settings)
		}
		fixed, _ := applyFix(settings, found[0].Fix.Text, "")
		if left := problems(fixed); len(left) > 0 {
			t.Errorf("after %q, got %+v, want no error", found[0].Fix.Text, left)
		}
	}
}

// TestFixesThatAddAListener follows every step of the fixes for a broker that has only one listener.
func TestFixesThatAddAListener(t *testing.T) {
	const settings = "KAFKA_PROCESS_ROLES=broker,controller\nKAFKA_NODE_ID=1\n" +
		"KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka1:9093\nKAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER\n" +
		"KAFKA_LISTENERS=PLAINTEXT://:9094,CONTROLLER://:9093\nKAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1\n"
	tests := []struct {
		rule, host string
		lastStep   string
		before     string // the text that the last step replaces in the file
		after      string
	}{
		{
			rule: "client-address-has-no-broker", host: "localhost",
			lastStep: "to kafka1:29092", before: "'localhost:9094'", after: "'kafka1:29092'",
		},
		{
			rule: "advertised-port-not-published", host: "kafka1",
			lastStep: "Add 29092:29092", before: "'9094:9094'", after: "'9094:9094', '29092:29092'",
		},
	}
	for _, test := range tests {
		check := func(settings string, edit ...string) *validate.Report {
			files := deployAs("apache", settings)
			files[0].Text += "  app:\n    image: app\n    environment: {BOOTSTRAP_SERVERS: '" + test.host + ":9094'}\n"
			files[0].Text = strings.NewReplacer(edit...).Replace(files[0].Text)
			return checkFiles(t, files, validate.Options{Release: release.V4_0})
		}

		fixed := settings + "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://" + test.host + ":9094\n"
		fix := lastFindingOfRule(t, check(fixed), test.rule).Fix
		if !strings.Contains(fix.Text, test.lastStep) {
			t.Fatalf("got the fix %q, want one with %q", fix.Text, test.lastStep)
		}
		for _, step := range fix.Steps() {
			fixed, _ = applyFix(fixed, step.Text, "")
		}

		after := check(fixed, test.before, test.after)
		if left := summarizeFindings(after); hasFinding(after, test.rule) || len(left) > 0 {
			t.Errorf("after %q, got %+v, want no problem", fix.Text, after.Findings)
		}
	}
}

func TestFixPublishesTheListenerForTheHost(t *testing.T) {
	files := deployAs("apache", "KAFKA_PROCESS_ROLES=broker,controller\nKAFKA_NODE_ID=1\n"+
		"KAFKA_CONTROLLER_QUORUM_VOTERS=1@kafka1:9093\nKAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER\n"+
		"KAFKA_LISTENERS=PLAINTEXT://:9094,CONTROLLER://:9093,LOCAL://:9095\n"+
		"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka1:9094,LOCAL://localhost:9095\n"+
		"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,LOCAL:PLAINTEXT\n")

	report := checkFiles(t, files, validate.Options{Release: release.V4_0})
	const want = "Add 9095:9095 to the ports"
	if got := lastFindingOfRule(t, report, "advertised-port-not-published").Fix.Text; !strings.HasPrefix(got, want) {
		t.Errorf("got the fix %q, want the prefix %q", got, want)
	}
}
