package kafkatool

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestCommands(t *testing.T) {
	plain := Connection{Address: "c:1", IsController: true}
	secured := Connection{Address: "b:1", ConfigFile: "my file"}
	enable := func(topic string) finding.Command { return plain.EnableConfig(Topic(topic), "k") }
	const alter = "kafka-configs.sh --bootstrap-controller c:1 --alter "

	tests := []struct {
		name string
		got  finding.Command
		want string
	}{
		{
			"list", plain.AlterConfigs(Topic("t")).With(AddConfig(Setting("k", "a,b"))...),
			alter + "--topic t --add-config 'k=[a,b]'",
		},
		{"control character", plain.AddACL(ACL{ResourceType: "TOPIC", ResourceName: "t\n"}), ""},
		{"unknown resource type", plain.AddACL(ACL{ResourceType: "FUTURE"}), ""},
		{"one topic", ForEachTopic([]string{"a"}, enable), alter + "--add-config k=true --topic a"},
		{
			"two topics", ForEachTopic([]string{"a", "b"}, enable),
			"for topic in a b; do " + alter + `--add-config k=true --topic "$topic"; done`,
		},
		{
			"unregister", secured.UnregisterBroker(4),
			"kafka-cluster.sh unregister --bootstrap-server b:1 --config 'my file' --id 4",
		},
		{
			"election", secured.ElectUnclean([]Partition{{Topic: "t", Replicas: []int32{1}}}),
			`echo '{"partitions":[{"topic":"t","partition":0}]}' | kafka-leader-election.sh --election-type unclean ` +
				"--bootstrap-server b:1 --admin.config 'my file' --path-to-json-file /dev/stdin",
		},
	}
	for _, test := range tests {
		if got := test.got.String(); got != test.want {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestScriptLines(t *testing.T) {
	const server = ` --bootstrap-server "$BOOTSTRAP_SERVER" `
	acls := ACLSet{
		ResourceType: "TOPIC", PatternType: "LITERAL", Permission: "DENY", ResourceNames: []string{"a", "b"},
		Principals: []string{"User:u"}, Hosts: []string{"*"}, Operations: []string{"ALTER_CONFIGS"},
	}

	tests := []struct {
		call Call
		want string
	}{
		{
			AddACLs(acls),
			"kafka-acls.sh" + server + "--add --deny-principal User:u --operation AlterConfigs --topic a --topic b",
		},
		{
			CreateTopic("t", ByAssignment("1:2"), []string{"k=a b"}),
			"kafka-topics.sh" + server + "--create --if-not-exists --topic t --replica-assignment 1:2 --config 'k=a b'",
		},
		{
			ConfigureFromProperties(Topic("t"), "k=[a]"),
			`printf '%s\n' 'k=[a]' | kafka-configs.sh` + server + "--alter --topic t --add-config-file /dev/stdin",
		},
	}
	for _, test := range tests {
		if got := string(Connection{}.AppendScriptLine(nil, test.call)); got != test.want {
			t.Errorf("%+v: got %q, want %q", test.call, got, test.want)
		}
	}
}
