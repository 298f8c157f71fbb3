package rules

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestExplain(t *testing.T) {
	// Every password contains the word hunter. Later lines override earlier ones.
	const (
		plain  = "listener.name.ctl.plain.sasl.jaas.config=" + connection.PlainLoginModule + " required "
		useTLS = "listener.security.protocol.map=CTL:SSL\n"
		stores = "ssl.keystore.location=/node.p12\nssl.keystore.password=hunter0\n"
		common = "process.roles=controller\nnode.id=1\ncontroller.quorum.voters=1@c1:9093\n" +
			"controller.listener.names=CTL\nlisteners=CTL://c1:9093\n" +
			"listener.security.protocol.map=CTL:SASL_PLAINTEXT\n" +
			"sasl.enabled.mechanisms=PLAIN\nsasl.mechanism.controller.protocol=PLAIN\n" +
			plain + `username="kafka" password="hunter1" user_kafka="hunter1";` + "\n"
		useSCRAM = "sasl.enabled.mechanisms=SCRAM-SHA-256\nsasl.mechanism.controller.protocol=SCRAM-SHA-256\n" +
			"listener.name.ctl.scram-sha-256.sasl.jaas.config=" + connection.ScramLoginModule +
			` required username="kafka" password="hunter2";`
		authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
	)
	tests := []struct {
		name           string
		client, server string
		kind           connection.Kind
		detail, fix    string // parts of the explanation; a doubt has no fix
	}{
		{
			name: "listener", client: "controller.listener.names=OTHER",
			detail: "node 1 looks for controller listener OTHER", fix: "rename listener OTHER to CTL",
		},
		{
			name: "protocol", client: useTLS,
			detail: "node 1 connects with SSL, but node 2 expects SASL_PLAINTEXT", fix: config.ProtocolMapKey,
		},
		{
			name: "keystore", client: useTLS + stores, server: useTLS,
			detail: "node 2 has no certificate for listener CTL",
			fix:    "On node 2, set listener.name.ctl.ssl.keystore.location",
		},
		{
			name: "TLS version", client: useTLS + "ssl.enabled.protocols=TLSv1.2",
			server: useTLS + stores + "ssl.enabled.protocols=TLSv1.3",
			detail: "node 2 accepts only TLSv1.3", fix: "Add TLSv1.3 to ssl.enabled.protocols on node 1.",
		},
		{
			name: "client certificate", client: useTLS, server: useTLS + stores + "ssl.client.auth=required",
			detail: "node 2 has ssl.client.auth=required",
			fix:    "On node 1, set listener.name.ctl.ssl.keystore.location",
		},
		{
			name: "mechanism", client: useSCRAM, detail: "node 2 enables only PLAIN",
			fix: "On node 2, set listener.name.ctl.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256.\n" +
				"Unless a JAAS file has the entry, also set listener.name.ctl.scram-sha-256.sasl.jaas.config=",
		},
		{
			name: "SCRAM between voters", client: useSCRAM, server: useSCRAM, kind: connection.BetweenVoters,
			detail: "until a leader is elected", fix: "ctl.sasl.enabled.mechanisms=SCRAM-SHA-256,PLAIN.",
		},
		{
			name: "invalid entry", server: plain + `user_kafka="hunter1" hunter2;`,
			detail: "node 2 cannot parse", fix: "On node 2, set " + plain,
		},
		{
			name: "no user", client: plain + `password="hunter1";`,
			detail: "node 1 lacks the option username or password", fix: "On node 1, add the options",
		},
		{
			name: "unknown user", server: plain + `user_other="hunter2";`,
			detail: "user kafka, which is not defined on node 2", fix: "On node 2, add the option user_kafka",
		},
		{
			name: "password within the user", client: plain + `username="kafka password=hunter2" password="hunter1";`,
			detail: "which is not defined on node 2", fix: "On node 2, add the option user_kafka",
		},
		{
			name: "wrong password", server: plain + `user_kafka="hunter2";`,
			detail: "different passwords for user kafka", fix: "the same password on all nodes",
		},
		{
			name: "unknown SCRAM user", client: useSCRAM, server: useSCRAM,
			detail: "does not exist in the cluster metadata", fix: "SCRAM-SHA-256 user kafka",
		},
		{
			name: "super user", server: authorizer, kind: connection.BetweenVoters,
			detail: "node 1 connects as User:kafka", fix: "User:kafka",
		},
		{
			name: "reference", server: plain + `user_kafka="hunter${env:P}";`,
			detail: "listener.name.ctl.plain.sasl.jaas.config on node 2 is unknown",
		},
		{name: "plugin", server: config.AuthorizerKey + "=a.B", detail: "the plugin in " + config.AuthorizerKey},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			parse := func(lines string) *config.Node {
				return config.Check([]byte(common+lines), config.Options{Release: release.V4_0}).Node
			}
			client, server := connection.Ends(parse(tt.client), parse(tt.server), tt.kind)
			r := connection.Connect(client, server, tt.kind, connection.Facts{Metadata: image.New()})
			if r.Works() {
				t.Fatal("the connection works")
			}
			obstacle := r.Failure
			if obstacle == nil {
				obstacle = &r.Doubts[0]
			}

			got := Explain(r, *obstacle, "node 1", "node 2")
			hasFix := strings.Contains(got.Fix, tt.fix) && (got.Fix == "") == (tt.fix == "")
			if !strings.Contains(got.Detail, tt.detail) || !hasFix {
				t.Errorf("got %+v, want the detail %q and the fix %q", got, tt.detail, tt.fix)
			}
			if strings.Contains(got.Cause+got.Detail+got.Fix, "hunter") {
				t.Errorf("the explanation has a password: %+v", got)
			}
		})
	}
}
