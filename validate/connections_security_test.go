package validate_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

const (
	controllerLoginKey = "listener.name.controller.plain.sasl.jaas.config"
	brokerLoginKey     = "listener.name.internal.plain.sasl.jaas.config"
)

// plainLogin returns a JAAS entry that accepts the user kafka with the password first-secret.
func plainLogin(user, password string) string {
	return fmt.Sprintf("=org.apache.kafka.common.security.plain.PlainLoginModule required "+
		"username=%q password=%q user_kafka=\"first-secret\";", user, password)
}

// securedCluster returns the files of controllers 1 to 3 and brokers 4 and 5, which use TLS, PLAIN and
// the authorizer. On the nodes in ids, each of edits replaces the line with its key, or removes it if the
// edit is only a key.
func securedCluster(ids string, edits []string) []exampleFile {
	var files []exampleFile
	for _, id := range strings.Split("12345", "") {
		lines := []string{
			"node.id=" + id,
			"controller.quorum.voters=1@kafka1:9093,2@kafka2:9093,3@kafka3:9093",
			"controller.listener.names=CONTROLLER",
			"listener.security.protocol.map=CONTROLLER:SASL_SSL,INTERNAL:SASL_SSL",
			"log.dirs=/data",
			"sasl.enabled.mechanisms=PLAIN",
			"sasl.mechanism.controller.protocol=PLAIN",
			controllerLoginKey + plainLogin("kafka", "first-secret"),
			"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
			"super.users=User:kafka",
			"ssl.enabled.protocols=TLSv1.3",
		}
		if id <= "3" {
			lines = append(lines, "process.roles=controller", "listeners=CONTROLLER://kafka"+id+":9093",
				"ssl.keystore.location=/tls/node.p12", "ssl.keystore.password=example")
		} else {
			lines = append(lines, "process.roles=broker", "listeners=INTERNAL://kafka"+id+":9092",
				"inter.broker.listener.name=INTERNAL", "sasl.mechanism.inter.broker.protocol=PLAIN",
				"listener.name.internal.ssl.keystore.location=/tls/node.p12",
				"listener.name.internal.ssl.keystore.password=example",
				brokerLoginKey+plainLogin("kafka", "first-secret"))
		}

		for _, edit := range edits {
			if !strings.Contains(ids, id) {
				break
			}
			key, _, hasValue := strings.Cut(edit, "=")
			lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, key+"=") })
			if hasValue {
				lines = append(lines, edit)
			}
		}
		files = append(files, exampleFile{Name: id + ".properties", Text: strings.Join(lines, "\n") + "\n"})
	}
	return files
}

// TestSecuredConnections verifies that one fault gives one finding on each node that is to blame.
func TestSecuredConnections(t *testing.T) {
	const otherUser = `=org.apache.kafka.common.security.plain.PlainLoginModule required username="other" ` +
		`password="second-secret" user_other="second-secret";`
	tests := map[string]struct {
		ids     string
		edits   []string
		want    string // the severity and the rule
		blamed  string
		wantFix string
	}{
		"no edit":    {},
		"JAAS files": {ids: "12345", edits: []string{controllerLoginKey, brokerLoginKey}},
		"no common TLS version": {
			ids: "4", edits: []string{"listener.name.controller.ssl.enabled.protocols=TLSv1.2"},
			want: "error security-protocol-differs", blamed: "4", wantFix: "Add TLSv1.3",
		},
		"no client certificate": {
			ids: "123", edits: []string{"listener.name.controller.ssl.client.auth=required"},
			want: "error ssl-keystore-missing", blamed: "45", wantFix: "listener.name.controller.",
		},
		"a mechanism that the controllers lack": {
			ids: "45", edits: []string{"sasl.mechanism.controller.protocol=SCRAM-SHA-512"},
			want: "error sasl-mechanism-differs", blamed: "45", wantFix: "--add-scram",
		},
		"a mechanism that the broker itself lacks": {
			ids: "4", edits: []string{"sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512"},
			want: "error sasl-mechanism-not-enabled", blamed: "4", wantFix: "internal.scram-sha-512.sasl.jaas.config",
		},
		"a mechanism without a JAAS entry": {
			ids: "2", edits: []string{"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512"},
			want: "error jaas-config-missing", blamed: "2", wantFix: "controller.scram-sha-512.sasl.jaas.config",
		},
		"a broker without a JAAS entry for the controllers": {
			ids: "5", edits: []string{controllerLoginKey},
			want: "error jaas-config-missing", blamed: "5", wantFix: controllerLoginKey,
		},
		"another password": {
			ids: "5", edits: []string{controllerLoginKey + plainLogin("kafka", "second-secret")},
			want: "error sasl-credentials-differ", blamed: "5", wantFix: "user_kafka",
		},
		"a controller that rejects all others": {
			ids: "2", edits: []string{controllerLoginKey + otherUser},
			want: "error sasl-credentials-differ", blamed: "2", wantFix: controllerLoginKey,
		},
		"followers that are not super users": {
			ids: "45", edits: []string{brokerLoginKey + otherUser},
			want: "error not-authorized", blamed: "45", wantFix: "User:other",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			report := checkFiles(t, securedCluster(test.ids, test.edits), validate.Options{Release: release.V4_3})

			var blamed string
			for _, f := range report.Findings {
				// The layout keeps the default replication factors.
				if f.Severity == finding.Info || strings.Contains(f.Key, "replication.factor") {
					continue
				}
				blamed += strings.TrimSuffix(f.File, ".properties")
				if f.Severity.String()+" "+f.Rule != test.want || !strings.Contains(f.Fix.Text, test.wantFix) {
					t.Errorf("got %v with fix %q, want %q with %q", f, f.Fix.Text, test.want, test.wantFix)
				}
				if printed := f.MessageWithEvidence() + f.Fix.Text; strings.Contains(printed, "-secret") {
					t.Errorf("finding shows a password: %s", printed)
				}
			}
			if blamed != test.blamed {
				t.Errorf("got findings on nodes %q, want %q: %v", blamed, test.blamed, report.Findings)
			}
		})
	}
}
