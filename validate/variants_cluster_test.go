package validate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
)

// threeVoters is the voter list of the controllers that quorumFiles returns.
const threeVoters = "1@c1:9093,2@c2:9093,3@c3:9093"

// nodeFile returns the file NAME.properties of a node. settings start on line 5.
func nodeFile(name, role string, id int, settings string) exampleFile {
	const format = "process.roles=%s\nnode.id=%d\ncontroller.listener.names=CONTROLLER\nlog.dirs=/data\n%s"
	return exampleFile{Name: name + ".properties", Text: fmt.Sprintf(format, role, id, settings)}
}

// quorumFiles returns the files of the controllers in threeVoters. If edit is not nil, it
// changes the settings of each controller.
func quorumFiles(edit func(id int, settings string) string) []exampleFile {
	var files []exampleFile
	for id := 1; id <= 3; id++ {
		settings := fmt.Sprintf("controller.quorum.voters=%s\nlisteners=CONTROLLER://c%d:9093\n", threeVoters, id)
		if edit != nil {
			settings = edit(id, settings)
		}
		files = append(files, nodeFile(fmt.Sprintf("c%d", id), "controller", id, settings))
	}
	return files
}

// replaceOn returns an edit for quorumFiles that replaces text on one controller.
func replaceOn(target int, oldnew ...string) func(int, string) string {
	return func(id int, settings string) string {
		if id != target {
			return settings
		}
		return strings.NewReplacer(oldnew...).Replace(settings)
	}
}

// TestMistakesAcrossFiles verifies the comparison of nodes in separate files.
func TestMistakesAcrossFiles(t *testing.T) {
	const (
		voters      = "controller.quorum.voters=" + threeVoters + "\n"
		oneVoter    = "controller.quorum.voters=1@c1:9093\n" + singleBrokerFactors
		twoReplicas = voters + "offsets.topic.replication.factor=2\ntransaction.state.log.replication.factor=2\n"
		withAdmin   = twoReplicas +
			"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,ADMIN:PLAINTEXT,CONTROLLER:PLAINTEXT\n"
	)
	const fromEnvironment = `config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
process.roles=broker,controller
node.id=${env:ID}
controller.quorum.voters=${env:VOTERS}
listeners=${env:LISTENERS}
controller.listener.names=CONTROLLER
log.dirs=${env:DIRS}
`
	mapPort := func(id int, settings string) string {
		return strings.Replace(settings, fmt.Sprintf("//c%d:9093", id), "//:19093", 1) +
			fmt.Sprintf("advertised.listeners=CONTROLLER://c%d:9093\n", id)
	}
	shortenSession := func(_ int, settings string) string { return settings + "broker.session.timeout.ms=3000\n" }

	tests := []struct {
		name    string
		release release.Release
		files   []exampleFile
		want    string // the errors and warnings; empty for a valid cluster
	}{
		{name: "valid quorum", release: release.V4_3, files: quorumFiles(nil)},
		{
			name:    "voters in another order and case",
			release: release.V4_3,
			files:   quorumFiles(replaceOn(2, threeVoters, "3@C3:9093, 2@c2.:9093 ,1@c1:9093")),
		},
		{
			name:    "long names on one node",
			release: release.V4_3,
			files:   quorumFiles(replaceOn(2, ":9093", ".example.net:9093")),
		},
		{
			name:    "addresses on one node",
			release: release.V4_3,
			files:   quorumFiles(replaceOn(2, "@c1:", "@10.0.0.1:", "@c2:", "@10.0.0.2:", "@c3:", "@10.0.0.3:")),
		},
		{
			name:    "another port of one voter",
			release: release.V4_3,
			files: append(quorumFiles(nil),
				nodeFile("d1", "broker", 11,
					"controller.quorum.voters=1@c1:9093,2@c2:9094,3@c3:9093\n"+singleBrokerFactors)),
			want: "error voters-differ controller.quorum.voters:5",
		},
		{
			name:    "one voter omitted",
			release: release.V4_3,
			files: append(quorumFiles(nil),
				nodeFile("d1", "broker", 11, "controller.quorum.voters=1@c1:9093,2@c2:9093\n"+singleBrokerFactors)),
			want: "error voters-differ controller.quorum.voters:5",
		},
		{
			name:    "controllers on one machine, which a broker knows by name",
			release: release.V4_3,
			files: append(quorumFiles(func(id int, _ string) string {
				return "controller.quorum.voters=1@localhost:9191,2@localhost:9192,3@localhost:9193\n" +
					fmt.Sprintf("listeners=CONTROLLER://:919%d\n", id)
			}), nodeFile("d1", "broker", 11,
				"controller.quorum.voters=1@lab:9191,2@lab:9192,3@lab:9193\n"+singleBrokerFactors)),
		},
		{name: "port mapped and advertised", release: release.V4_0, files: quorumFiles(mapPort)},
		{
			name:    "port mapped and not advertised",
			release: release.V4_0,
			files:   quorumFiles(replaceOn(3, "//c3:9093", "//c3:19093")),
			want:    "error voter-endpoint-mismatch controller.quorum.voters:5",
		},

		// Brokers
		{
			name:    "brokers on loopback, each on its own machine",
			release: release.V4_3,
			files: append(quorumFiles(nil),
				nodeFile("d1", "broker", 11, withAdmin+"listeners=PLAINTEXT://d1:9092,ADMIN://127.0.0.1:9999\n"),
				nodeFile("d2", "broker", 12, withAdmin+"listeners=PLAINTEXT://d2:9092,ADMIN://127.0.0.1:9999\n")),
		},
		{
			name:    "brokers on loopback, possibly on one machine",
			release: release.V4_3,
			files: []exampleFile{
				nodeFile("d1", "broker", 11, oneVoter+"listeners=PLAINTEXT://localhost:9011\n"),
				nodeFile("d2", "broker", 12, oneVoter+"listeners=PLAINTEXT://localhost:9012\n"),
			},
			want: "warning advertised-localhost listeners:9, warning advertised-localhost listeners:9",
		},
		{
			name:    "unresolved hosts and IDs are not compared",
			release: release.V4_3,
			files: []exampleFile{
				{Name: "a.properties", Text: fromEnvironment},
				{Name: "b.properties", Text: fromEnvironment},
			},
		},
		{
			name:    "retention in other units",
			release: release.V4_3,
			files: []exampleFile{
				nodeFile("d1", "broker", 11, twoReplicas+"log.retention.hours=24\nlisteners=PLAINTEXT://d1:9092\n"),
				nodeFile("d2", "broker", 12, twoReplicas+"log.retention.ms=86400000\nlisteners=PLAINTEXT://d2:9092\n"),
			},
		},
		{
			name:    "session and heartbeat on different nodes",
			release: release.V4_3,
			files:   append(quorumFiles(shortenSession), nodeFile("d1", "broker", 11, voters+singleBrokerFactors)),
			want:    "warning session-timeout-too-short broker.heartbeat.interval.ms:1",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := checkFiles(t, test.files, validate.Options{Release: test.release})
			if got := strings.Join(summarizeFindings(report), ", "); got != test.want {
				t.Errorf("got findings %q, want %q\nall findings: %+v", got, test.want, report.Findings)
			}
		})
	}
}

// TestSuperUsersWithOnlyASeparator covers a template that joins an empty list, which leaves only
// the separator.
func TestSuperUsersWithOnlyASeparator(t *testing.T) {
	const node = "process.roles=broker\n" +
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n" +
		"super.users="
	sources := []find.Source{{Path: "a", Text: []byte(node + "User:admin")}, {Path: "b", Text: []byte(node + ";")}}
	report := validate.Check(sources, validate.Options{Release: release.V4_3, OneCluster: true})
	if !hasFinding(report, "super-users-differ") {
		t.Errorf("got findings %+v, want super-users-differ", report.Findings)
	}
}

// TestRulesReportAffectedNodes verifies in which files a rule reports its findings. In
// particular, the result for one node must not hide the nodes after it.
func TestRulesReportAffectedNodes(t *testing.T) {
	const (
		voters     = "controller.quorum.voters=" + threeVoters + "\n"
		authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
		allowAll   = authorizer + "super.users=User:ANONYMOUS\nallow.everyone.if.no.acl.found=true\n"
		tiered     = voters + "remote.log.storage.system.enable=true\n"
	)
	quorumWith := func(added ...string) []exampleFile {
		return quorumFiles(func(id int, settings string) string { return settings + added[id-1] })
	}
	bootstrapFrom := func(servers string) []exampleFile {
		const key = "controller.quorum.bootstrap.servers="
		return []exampleFile{
			nodeFile("c1", "controller", 1, key+"c1:9093\nlisteners=CONTROLLER://c1:9093\n"),
			nodeFile("d1", "broker", 11, key+servers+"\n"),
		}
	}

	const migrating = "zookeeper.metadata.migration.enable=true\nzookeeper.connect=zk1:2181\n"
	zooKeeperBroker := exampleFile{
		Name: "z1.properties",
		Text: "broker.id=11\nzookeeper.connect=zk1:2181\nlisteners=PLAINTEXT://z1:9092\n",
	}
	tests := map[string]struct {
		files []exampleFile
		rule  string
		want  string // the severity and the node of each finding
	}{
		"first controller has no authorizer": {
			files: quorumWith("", authorizer, authorizer),
			rule:  "not-authorized",
			want:  "error c2, error c3",
		},
		"only the last controller denies votes": {
			files: quorumWith(allowAll, allowAll, authorizer),
			rule:  "not-authorized",
			want:  "error c3",
		},
		"last controller does not migrate": {
			files: append(quorumWith(migrating, migrating, ""), zooKeeperBroker),
			rule:  "migration-inconsistent",
			want:  "error c3",
		},
		"controllers are added before the brokers migrate": {
			files: append(quorumWith(migrating, migrating, migrating), zooKeeperBroker),
			rule:  "migration-inconsistent",
		},
		"first controller is finalized": {
			files: append(quorumWith("", migrating, migrating), nodeFile("d1", "broker", 11, voters)),
			rule:  "migration-inconsistent",
		},
		"two controllers on one port": {
			files: quorumFiles(replaceOn(2, "//c2:", "//c1:")),
			rule:  "port-conflict",
			want:  "error c2",
		},
		"only the last broker has tiered storage": {
			files: append(quorumFiles(nil),
				nodeFile("d1", "broker", 11, voters+singleBrokerFactors),
				nodeFile("d2", "broker", 12, tiered+singleBrokerFactors)),
			rule: "replication-factor-exceeds-brokers",
			want: "warning d2",
		},
		"one bootstrap server is wrong": {
			files: bootstrapFrom("c1:9093,c1:9094"),
			rule:  "bootstrap-endpoint-mismatch",
			want:  "warning d1",
		},
		"every bootstrap server is wrong": {
			files: bootstrapFrom("c1:9094"),
			rule:  "bootstrap-endpoint-mismatch",
			want:  "error d1",
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			report := checkFiles(t, test.files, validate.Options{Release: release.V3_9, OneCluster: true})
			var found []string
			for _, f := range findingsOfRule(report.Findings, test.rule) {
				found = append(found, fmt.Sprintf("%s %s", f.Severity, strings.TrimSuffix(f.File, ".properties")))
			}
			if got := strings.Join(found, ", "); got != test.want {
				t.Errorf("got findings %q, want %q\nall findings: %q", got, test.want, summarizeFindings(report))
			}
		})
	}
}
