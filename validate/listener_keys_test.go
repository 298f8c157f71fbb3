package validate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestSeparatorsInListenerVariables(t *testing.T) {
	const compose = `services:
  kafka:
    image: apache/kafka:4.1.0
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_INTER_BROKER_LISTENER_NAME: IN
      KAFKA_LISTENERS: IN://kafka:9092,CONTROLLER://:9093,IN_SSL://kafka:9094,MY-APP://kafka:9095
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: IN:PLAINTEXT,CONTROLLER:PLAINTEXT,IN_SSL:PLAINTEXT,MY-APP:PLAINTEXT
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN,SCRAM-SHA-512
      KAFKA_LISTENER_NAME_%s: 1
`
	for written, want := range map[string]string{
		"IN_SCRAM_SHA_512_CONNECTIONS_MAX_REAUTH_MS":     "IN_SCRAM___SHA___512_CONNECTIONS_MAX_REAUTH_MS",
		"IN_SCRAM__SHA__512_CONNECTIONS_MAX_REAUTH_MS":   "IN_SCRAM___SHA___512_CONNECTIONS_MAX_REAUTH_MS",
		"MY_APP_SCRAM_SHA_512_CONNECTIONS_MAX_REAUTH_MS": "MY___APP_SCRAM___SHA___512_CONNECTIONS_MAX_REAUTH_MS",
		"MY_APP_MAX_CONNECTIONS":                         "MY___APP_MAX_CONNECTIONS",
		"IN_SSL_SSL_KEY_PASSWORD":                        "IN__SSL_SSL_KEY_PASSWORD",
		"IN_SSL_KEY_PASSWORD":                            "", // a setting of listener IN
		"IN_SSL_PLUGIN_OPTION":                           "",
	} {
		faults, got := faultsIn(t, fmt.Sprintf(compose, written))
		if want == "" {
			if got != "" {
				t.Errorf("%s: got findings %q, want none", written, got)
			}
			continue
		}

		wantFix := "Rename KAFKA_LISTENER_NAME_" + written + " to KAFKA_LISTENER_NAME_" + want + "."
		wantFinding := lostSetting
		if strings.HasSuffix(written, "_SSL_KEY_PASSWORD") {
			wantFinding = harmlessTypo // the listener does not use TLS
		}
		if got != wantFinding || faults[0].Fix.Text != wantFix {
			t.Errorf("%s: got findings %v, want only unknown-key with the fix %q", written, faults, wantFix)
		}
		if _, left := faultsIn(t, fmt.Sprintf(compose, want)); left != "" {
			t.Errorf("%s: got findings %q, want none", want, left)
		}
	}

	// Bitnami's image has no escapes, so no variable works.
	bitnami := strings.NewReplacer("apache/kafka:4.1.0", "bitnamilegacy/kafka:4.0.0", "KAFKA_", "KAFKA_CFG_")
	faults, got := faultsIn(t, bitnami.Replace(fmt.Sprintf(compose, "MY_APP_MAX_CONNECTIONS")))
	if got != "error unknown-key" || !strings.Contains(faults[0].Fix.Text, "mounted server.properties") {
		t.Errorf("Bitnami: got findings %v, want only unknown-key with the advice to mount a file", faults)
	}
}

// Kafka 3.9.2 exits with "Could not find a 'KafkaServer' ... entry" on properties files like the faulty rows.
func TestContainerWithoutJAASConfiguration(t *testing.T) {
	const compose = `services:
  kafka:
    image: apache/kafka:4.1.0
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_INTER_BROKER_LISTENER_NAME: IN
      KAFKA_LISTENERS: IN://kafka:9092,CONTROLLER://:9093,MY_APP://kafka:9094
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: IN:PLAINTEXT,CONTROLLER:PLAINTEXT,MY_APP:SASL_PLAINTEXT
`
	const (
		plain      = "KAFKA_SASL_ENABLED_MECHANISMS: PLAIN"
		jaas       = "KAFKA_LISTENER_NAME_MY__APP_PLAIN_SASL_JAAS_CONFIG: a.PlainLoginModule required;"
		misspelled = "KAFKA_LISTENER_NAME_MY_APP_PLAIN_SASL_JAAS_CONFIG: a.PlainLoginModule required;"
	)
	tests := []struct {
		variables []string
		wantRule  string
		wantFix   string
	}{
		{variables: []string{plain, jaas}},
		{variables: []string{plain, "KAFKA_OPTS: -Djava.security.auth.login.config=/etc/kafka/jaas.conf"}},
		{variables: []string{plain, "KAFKA_OPTS: ${OPTIONS}"}},
		{variables: []string{plain, "JAVA_TOOL_OPTIONS: ${OPTIONS}"}},
		{variables: []string{plain}, wantRule: "jaas-config-missing", wantFix: "MY__APP_PLAIN_SASL_JAAS_CONFIG"},
		{variables: []string{jaas}, wantRule: "jaas-config-missing", wantFix: "KAFKA_SASL_ENABLED_MECHANISMS"},
		{variables: []string{plain, misspelled}, wantRule: "unknown-key", wantFix: "MY__APP_PLAIN_SASL_JAAS_CONFIG"},
	}
	for _, test := range tests {
		faults, got := faultsIn(t, compose+"      "+strings.Join(test.variables, "\n      ")+"\n")
		if test.wantRule == "" {
			if got != "" {
				t.Errorf("%q: got findings %q, want none", test.variables, got)
			}
			continue
		}

		isExpected := len(faults) == 1 && faults[0].Rule == test.wantRule && faults[0].Severity == finding.Error
		if !isExpected || !strings.Contains(faults[0].Fix.Text, test.wantFix) {
			t.Errorf("%q: got findings %+v, want one error of %s whose fix names %s",
				test.variables, faults, test.wantRule, test.wantFix)
		}
	}
}

func TestRenamedListenerKeyIsRead(t *testing.T) {
	const compose = `services:
  kafka:
    image: apache/kafka:4.1.0
    command: /opt/kafka/bin/kafka-server-start.sh /etc/kafka/server.properties
    configs:
      - source: server
        target: /etc/kafka/server.properties
configs:
  server:
    content: |
      node.id=1
      process.roles=broker,controller
      controller.quorum.voters=1@localhost:9093
      controller.listener.names=CONTROLLER
      listeners=PLAINTEXT://kafka:9092,CONTROLLER://:9093
      offsets.topic.replication.factor=1
      listener.name.%s.sasl.login.refresh.buffer.seconds=60
`
	const wantFix = "Rename the key to listener.name.plaintext.scram-sha-512.sasl.login.refresh.buffer.seconds."
	for _, prefix := range []string{"PLAINTEXT.SCRAM-SHA-512", "plaintext.SCRAM-SHA-512", "PLAINTEXT.scram-sha-512"} {
		faults, got := faultsIn(t, fmt.Sprintf(compose, prefix))
		if got != "warning listener-prefix-case" || faults[0].Fix.Text != wantFix {
			t.Errorf("%s: got findings %v, want only listener-prefix-case with the fix %q", prefix, faults, wantFix)
		}
	}
}
