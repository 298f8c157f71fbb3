package recovery

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestLostProtectionWarnings(t *testing.T) {
	const (
		authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
		enableSASL = "sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN\n"

		replicationFails  = "REPLICATION WILL FAIL on broker 1"
		registrationFails = "REGISTRATION WILL FAIL on broker 1"
		everyoneAllowed   = "EVERY CLIENT WILL HAVE FULL ACCESS"
		everyoneDenied    = "will deny everyone except super users"
		cannotTell        = "cannot tell whether"
	)
	specific := []string{replicationFails, registrationFails, everyoneAllowed, everyoneDenied, cannotTell}

	tests := map[string]struct {
		settings string
		brokers  []int32 // in addition to broker 1
		want     []string
	}{
		"defaults": {
			want: []string{"min.insync.replicas of your topics falls back to 1. ", "enable falls back to false."},
		},
		"safety settings in the file": {
			settings: "min.insync.replicas=2\nunclean.leader.election.enable=true\n",
			want:     []string{"falls back to 2, the value in", "falls back to true, the value on controller 1"},
		},
		"a broker without a file": {
			settings: "min.insync.replicas=2\n",
			brokers:  []int32{2},
			want:     []string{cannotTell, "of broker 2 depends", "files, which is 1 by default"},
		},
		"SCRAM between brokers": {
			settings: enableSASL + "listener.security.protocol.map=B:SASL_PLAINTEXT,C:PLAINTEXT\n" +
				"sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\n",
			want: []string{replicationFails},
		},
		"SCRAM to the controllers": {
			settings: enableSASL + "listener.security.protocol.map=B:PLAINTEXT,C:SASL_PLAINTEXT\n" +
				"sasl.mechanism.controller.protocol=SCRAM-SHA-512\n",
			want: []string{registrationFails},
		},
		"a SCRAM mechanism for a listener without SASL": {
			settings: enableSASL + "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\n",
		},
		"an authorizer that allows everyone": {
			settings: authorizer + "allow.everyone.if.no.acl.found=true\n",
			want:     []string{everyoneAllowed},
		},
		"an authorizer that denies by default":    {settings: authorizer, want: []string{everyoneDenied}},
		"allowing everyone without an authorizer": {settings: "allow.everyone.if.no.acl.found=true\n"},
		"an unresolved reference": {
			settings: authorizer + "config.providers=vault\nconfig.providers.vault.class=example.Vault\n" +
				"allow.everyone.if.no.acl.found=${vault:kafka:allow}\n",
			want: []string{cannotTell},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			configs := map[int32]config.Node{1: combinedNodeWith(t, test.settings)}
			got := strings.Join(lostProtectionWarnings(configs, nil, append(test.brokers, 1)), "\n")

			for _, want := range test.want {
				if !strings.Contains(got, want) {
					t.Errorf("the warnings lack %q:\n%s", want, got)
				}
			}
			for _, warning := range specific {
				if strings.Contains(got, warning) && !strings.Contains(fmt.Sprint(test.want), warning) {
					t.Errorf("the warnings include %q, which does not apply:\n%s", warning, got)
				}
			}
		})
	}
}

// combinedNodeWith returns the configuration of node 1, which has both roles and the extra settings.
func combinedNodeWith(t *testing.T, settings string) config.Node {
	t.Helper()
	const base = `process.roles=broker,controller
node.id=1
listeners=B://host:9092,C://host:9093
listener.security.protocol.map=B:PLAINTEXT,C:PLAINTEXT
inter.broker.listener.name=B
controller.listener.names=C
controller.quorum.voters=1@host:9093
`
	verdict := config.Check([]byte(base+settings), config.Options{File: "node1", Release: release.V4_3})
	if verdict.Node == nil {
		t.Fatalf("Kafka rejects the settings %q: %v", settings, verdict.Problems)
	}
	return *verdict.Node
}
