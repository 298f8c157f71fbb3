package validate_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/fixes"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/model"
)

// filesWithDefaults returns a cluster with a file for each of names, in which c1 to c3 are controllers,
// k1 to k3 are combined nodes, and b1 to b3 are brokers. settings maps a prefix of those names to further
// lines, which are separated by spaces.
func filesWithDefaults(names string, settings map[string]string) []exampleFile {
	const format = "process.roles=%s\nnode.id=%s\nlisteners=%s\nlog.dirs=/data\n" +
		"controller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@h1:9093,2@h2:9093,3@h3:9093\n"

	var files []exampleFile
	for name := range strings.FieldsSeq(names) {
		id := name[1:]
		text := map[byte]string{
			'c': fmt.Sprintf(format, "controller", id, "CONTROLLER://h"+id+":9093"),
			'k': fmt.Sprintf(format, "broker,controller", id, "PLAINTEXT://h"+id+":9092,CONTROLLER://h"+id+":9093"),
			'b': fmt.Sprintf(format, "broker", "1"+id, "PLAINTEXT://"+name+":9092"),
		}[name[0]]
		for prefix, lines := range settings {
			if strings.HasPrefix(name, prefix) {
				text += strings.ReplaceAll(lines, " ", "\n") + "\n"
			}
		}
		files = append(files, exampleFile{Name: name + ".properties", Text: text})
	}
	return files
}

func TestTopicDefaults(t *testing.T) {
	const (
		dedicated = "c1 c2 c3 b1 b2 b3"
		combined  = "k1 k2 k3"
		factor    = "default.replication.factor=3"
		minimum   = "min.insync.replicas=2"
		offsets   = "offsets.topic.replication.factor=1"
	)
	type settings = map[string]string

	tests := []struct {
		name     string
		version  release.Release
		nodes    string
		settings settings
		want     string // the node and the rule of the only warning, or empty
		wantText string // a part of its evidence or fix
	}{
		{
			"factor only on brokers", release.V4_4, dedicated,
			settings{"b": factor},
			"c1 topic-defaults-differ", "also 1 in c2.properties and c3.properties",
		},
		{
			"factor on the first controller", release.V4_4, dedicated,
			settings{"b": factor, "c1": factor},
			"c2 topic-defaults-differ", "Set default.replication.factor=3 on all controllers.",
		},
		{
			"factor missing on a combined node", release.V4_2, combined,
			settings{"k1": factor, "k2": factor},
			"k3 topic-defaults-differ", "",
		},
		{
			"controllers disagree", release.V4_4, dedicated,
			settings{"c1": factor, "c2": factor},
			"c3 topic-defaults-differ", "3 on another controller",
		},
		{
			"one broker differs", release.V4_4, dedicated,
			settings{"c": factor, "b1": factor, "b2": factor, "b3": "default.replication.factor=2"},
			"b3 topic-defaults-differ", "2 on this broker",
		},
		{"only on controllers", release.V4_3, dedicated, settings{"c": factor + " " + minimum}, "", ""},
		{
			"only on controllers before 4.3", release.V4_2, dedicated,
			settings{"c": factor},
			"c1 topic-defaults-differ", "Set default.replication.factor=3 on all brokers",
		},
		{
			"no automatic creation before 4.3", release.V4_2, dedicated,
			settings{"c": factor, "b": "auto.create.topics.enable=false"},
			"", "",
		},
		{
			"unknown value", release.V4_4, dedicated,
			settings{"b": factor, "c": "default.replication.factor=${env:N} config.providers=env " +
				"config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider"},
			"", "",
		},

		{
			"deletion disabled on brokers", release.V4_4, dedicated,
			settings{"b": "delete.topic.enable=false"},
			"c1 topic-defaults-differ", "Set delete.topic.enable=false on all controllers.",
		},
		{
			"rebalancing enabled on one combined node", release.V3_9, combined,
			settings{"k1": "auto.leader.rebalance.enable=false", "k2": "auto.leader.rebalance.enable=FALSE"},
			"k3 topic-defaults-differ", "Set auto.leader.rebalance.enable=false on all controllers.",
		},
		{
			"deletion enabled on brokers", release.V4_4, dedicated,
			settings{"b": "delete.topic.enable=true", "c": "delete.topic.enable=false"},
			"c1 topic-defaults-differ", "to the same value",
		},
		{"switch only on controllers", release.V3_9, dedicated, settings{"c": "delete.topic.enable=false"}, "", ""},
		{"default on brokers", release.V3_9, dedicated, settings{"b": "delete.topic.enable=true"}, "", ""},

		{
			"minimum only on brokers", release.V4_4, dedicated,
			settings{"b": minimum},
			"c1 min-isr-from-controller",
			"--alter --entity-type brokers --entity-default --add-config min.insync.replicas=2",
		},
		{"minimum only on brokers before 4.1", release.V4_0, dedicated, settings{"b": minimum}, "", ""},
		{
			"minimum missing on a combined node", release.V4_4, combined,
			settings{"k1": minimum, "k2": minimum},
			"k3 min-isr-from-controller", "--add-config min.insync.replicas=2",
		},
		{
			"higher minimum on controllers", release.V4_4, dedicated,
			settings{"b": minimum, "c": "min.insync.replicas=3"},
			"c1 min-isr-from-controller", "--add-config min.insync.replicas=VALUE",
		},

		{
			"one offsets replica", release.V4_4, combined,
			settings{"k": factor + " " + offsets},
			"k1 offsets-replication-one", "to 3 on all brokers",
		},
		{
			"one offsets replica, factor on controllers", release.V4_4, dedicated,
			settings{"c": factor, "b": offsets},
			"b1 offsets-replication-one", "",
		},
		{"one replica for all topics", release.V4_4, combined, settings{"k": offsets}, "", ""},
		{
			"one offsets replica on the only broker", release.V4_4, "c1 c2 c3 b1",
			settings{"": factor, "b": offsets},
			"b1 replication-factor-exceeds-brokers", "",
		},
		{
			"offsets below the minimum", release.V3_6, "b1",
			settings{"b": minimum + " " + offsets},
			"b1 min-isr-exceeds-replication", "raise offsets.topic.replication.factor",
		},
		{"offsets below a capped minimum", release.V3_7, "b1", settings{"b": minimum + " " + offsets}, "", ""},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := filesWithDefaults(test.nodes, test.settings)
			report := checkFiles(t, files, validate.Options{Release: test.version})

			var got []string
			isSuggestion := func(f finding.Finding) bool { return f.Severity == finding.Info }
			for _, f := range slices.DeleteFunc(report.Findings, isSuggestion) {
				fixes.Check(t, f)
				got = append(got, strings.TrimSuffix(f.File, ".properties")+" "+f.Rule)
				if printed := f.MessageWithEvidence() + " " + f.Fix.Text; !strings.Contains(printed, test.wantText) {
					t.Errorf("got %q for %v, want it to contain %q", printed, test.settings, test.wantText)
				}
			}
			if strings.Join(got, ", ") != test.want {
				t.Errorf("got warnings %q for %v, want %q", got, test.settings, test.want)
			}
		})
	}
}

func TestDefaultReplicationOneOnLaterController(t *testing.T) {
	files := filesWithDefaults("c1 c2 c3 b1 b2 b3", map[string]string{"c1": "default.replication.factor=3"})
	report := checkFiles(t, files, validate.Options{Release: release.V4_4, Profile: model.Production})
	if got := lastFindingOfRule(t, report, "default-replication-one").File; got != "c2.properties" {
		t.Errorf("got a finding in %s, want c2.properties", got)
	}
}

func TestSafeguardsOnlyOnBrokers(t *testing.T) {
	const dedicated = "c1 c2 c3 b1 b2 b3"
	tests := []struct {
		version                     release.Release
		nodes, brokers, controllers string
		want                        string
	}{
		{release.V4_4, dedicated, "default.replication.factor=3", "", "error"},
		{release.V3_9, dedicated, "default.replication.factor=3", "default.replication.factor=2", "error"},
		{release.V4_4, dedicated, "default.replication.factor=2", "default.replication.factor=3", "warning"},
		{release.V4_4, "k1 k2 k3 b1", "default.replication.factor=3", "", "warning"},
		{release.V4_4, "b1 b2 b3", "default.replication.factor=3", "", ""},
		{release.V4_1, dedicated, "min.insync.replicas=2", "", "error"},
		{release.V4_0, dedicated, "min.insync.replicas=2", "", ""},
		{release.V4_4, dedicated, "delete.topic.enable=false", "", "error"},
		{release.V4_4, dedicated, "delete.topic.enable=true", "delete.topic.enable=false", "warning"},
		{release.V4_4, dedicated, "num.partitions=6", "", "warning"},
		{release.V4_4, dedicated, "broker.session.timeout.ms=18000", "", "warning"},
		{release.V4_4, dedicated, "broker.session.timeout.ms=9000", "", ""},
		{release.V4_4, dedicated, "", "broker.session.timeout.ms=18000", ""},
	}
	for _, test := range tests {
		files := filesWithDefaults(test.nodes, map[string]string{"b": test.brokers, "c": test.controllers})
		for _, isDeployed := range []bool{false, true} {
			got := ""
			report := checkFiles(t, files, validate.Options{Release: test.version, DescribesDeployed: isDeployed})
			for _, f := range report.Findings {
				if f.Rule == "topic-defaults-differ" || f.Rule == "min-isr-from-controller" {
					got += f.Severity.String()
				}
			}

			// A running cluster may have dynamic configs, and works in any case.
			want := test.want
			if isDeployed && want == "error" {
				want = "warning"
			}
			if got != want {
				t.Errorf("with %+v (deployed: %t): got %q, want %q", test, isDeployed, got, want)
			}
		}
	}
}

func TestCertainHarmBetweenNodes(t *testing.T) {
	const (
		dedicated = "c1 c2 c3 b1 b2 b3"
		combined  = "k1 k2 k3"
		acls      = "authorizer.class.name=a.B"
		allow     = "allow.everyone.if.no.acl.found="
		unclean   = "unclean.leader.election.enable="
		year      = "log.retention.hours=8760"

		openControllers = "c1 error authorizer-differs, c2 error authorizer-differs, c3 error authorizer-differs"
		onController    = " topic-defaults-differ"
		onBroker        = " broker-defaults-differ"
	)
	type settings = map[string]string
	withThird := func(hours string) settings {
		return settings{"k1": year, "k2": year, "k3": "log.retention.hours=" + hours}
	}

	tests := []struct {
		version  release.Release
		nodes    string
		settings settings
		want     string
	}{
		{release.V4_4, dedicated, settings{"": acls, "c": allow + "true"}, openControllers},
		{release.V3_9, dedicated, settings{"": acls, "c": allow + "TRUE", "b": allow + "false"}, openControllers},
		{release.V4_4, dedicated, settings{"": acls, "c2": allow + "true"}, "c2 error authorizer-differs"},
		{release.V4_4, dedicated, settings{"": acls + " " + allow + "true"}, ""},
		{release.V4_4, dedicated, settings{"": acls, "b": allow + "true"}, ""},
		{release.V4_4, dedicated, settings{"c": allow + "true"}, ""},
		{release.V4_4, "c1 c2 c3", settings{"": acls, "c": allow + "true"}, ""},

		{release.V3_9, dedicated, settings{"c": unclean + "true", "b": unclean + "false"}, "c1 error" + onController},
		{release.V3_8, dedicated, settings{"c": unclean + "true", "b": unclean + "false"}, ""},
		{release.V4_4, dedicated, settings{"c": unclean + "true"}, ""},
		{release.V4_4, dedicated, settings{"": unclean + "true"}, ""},

		{release.V4_4, combined, settings{"k1": year, "k2": year}, "k3 error" + onBroker},
		{
			release.V4_4, combined,
			settings{"k1": "log.retention.ms=-1"},
			"k2 error" + onBroker + ", k3 error" + onBroker,
		},
		{release.V4_4, combined, withThird("168"), "k3 error" + onBroker},
		{release.V4_4, combined, withThird("72"), "k3 warning" + onBroker},
		{release.V4_4, combined, settings{"k1": "log.retention.hours=72"}, "k1 warning" + onBroker},
		{release.V4_4, combined, settings{"k1": "log.retention.minutes=10080"}, ""},
		{release.V4_4, combined, settings{"": "log.cleanup.policy=compact", "k1": year}, "k1 warning" + onBroker},

		{release.V4_4, dedicated, settings{"c": year}, "c1 warning" + onController},
		{release.V4_4, dedicated, settings{"c": "log.retention.bytes=5000000"}, "c1 warning" + onController},
		{release.V4_4, dedicated, settings{"c": "log.retention.hours=168"}, ""},
		{release.V4_4, dedicated, settings{"c": year, "b": "log.retention.hours=72"}, ""},
		{release.V4_4, dedicated, settings{"b": year}, ""},
	}
	for _, test := range tests {
		files := filesWithDefaults(test.nodes, test.settings)
		for _, isDeployed := range []bool{false, true} {
			var got []string
			report := checkFiles(t, files, validate.Options{Release: test.version, DescribesDeployed: isDeployed})
			for _, f := range report.Findings {
				if f.Severity > finding.Info {
					fixes.Check(t, f)
					node := strings.TrimSuffix(f.File, ".properties")
					got = append(got, fmt.Sprint(node, " ", f.Severity, " ", f.Rule))
				}
			}

			// Nothing here keeps a node from starting.
			want := test.want
			if isDeployed {
				want = strings.ReplaceAll(want, "error", "warning")
			}
			if strings.Join(got, ", ") != want {
				t.Errorf("with %v (deployed: %t): got %q, want %q", test.settings, isDeployed, got, want)
			}
		}
	}
}

func TestFixForControllerRetentionDeletesNothing(t *testing.T) {
	for setting, want := range map[string]string{
		"log.retention.hours=8760":    "Set log.retention.hours=8760 on all brokers.",
		"log.retention.ms=-1":         "Set log.retention.ms=-1 on all brokers.",
		"log.retention.hours=1":       "Remove log.retention.hours from the controllers.",
		"log.retention.bytes=5000000": "Remove log.retention.bytes from the controllers.",
	} {
		files := filesWithDefaults("c1 c2 c3 b1 b2 b3", map[string]string{"c": setting})
		report := checkFiles(t, files, validate.Options{Release: release.V4_4})
		got := findingsOfRule(report.Findings, "topic-defaults-differ")
		if len(got) != 1 || !strings.HasPrefix(got[0].Fix.Text, want) {
			t.Errorf("with %s on the controllers: got %v, want the fix %q", setting, got, want)
		}
	}
}

func TestFixForFewerReplicasLowersTheMinimum(t *testing.T) {
	files := filesWithDefaults("c1 c2 c3 b1", map[string]string{"b": "min.insync.replicas=2"})
	for version, want := range map[release.Release]bool{release.V3_6: true, release.V3_7: false} {
		got := slices.ContainsFunc(checkFiles(t, files, validate.Options{Release: version}).Findings,
			func(f finding.Finding) bool {
				return f.Key == "offsets.topic.replication.factor" &&
					strings.Contains(f.Fix.Text, "Set min.insync.replicas to 1")
			})
		if got != want {
			t.Errorf("for Kafka %s, a fix lowers min.insync.replicas: got %t, want %t", version, got, want)
		}
	}
}
