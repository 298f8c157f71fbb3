package validate_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// singleNodeCompose is a combined node that advertises localhost and publishes its port.
const singleNodeCompose = `services:
  kafka:
    image: apache/kafka:4.1.0
    ports: ['9092:9092']
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
`

// checkCompose returns the errors and warnings in a Compose file as a comma-separated list
// of "severity rule key:line" entries. line is the line of the finding in the Compose file.
func checkCompose(t *testing.T, text string) string {
	t.Helper()

	files := []exampleFile{{Name: "compose.yaml", Text: text}}
	report := checkFiles(t, files, validate.Options{Release: release.V4_1})
	return strings.Join(summarizeFindings(report), ", ")
}

func TestComposeReplicasShareANodeID(t *testing.T) {
	withReplicas := func(count string) string {
		return strings.Replace(singleNodeCompose, "    ports:", "    deploy: {replicas: "+count+"}\n    ports:", 1)
	}

	if got := checkCompose(t, withReplicas("1")); got != "" {
		t.Errorf("with 1 replica: got findings %q, want none", got)
	}

	const want = "error duplicate-node-id node.id:7"
	if got := checkCompose(t, withReplicas("2")); !strings.Contains(got, want) {
		t.Errorf("with 2 replicas: got findings %q, want them to include %q", got, want)
	}
}

// TestOAuthURL follows the observed behavior of Kafka 4.3.1, which exits at startup unless
// a JVM option allows the URL of the JWKS endpoint.
func TestOAuthURL(t *testing.T) {
	const (
		oauthVariables = "      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: " +
			"CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT\n" +
			"      KAFKA_LISTENER_NAME_LOGIN_OAUTHBEARER_SASL_SERVER_CALLBACK_HANDLER_CLASS: " +
			"org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler\n" +
			"      KAFKA_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL: https://idp.example/jwks\n" +
			"      KAFKA_SASL_ENABLED_MECHANISMS: OAUTHBEARER\n" +
			"      KAFKA_LISTENER_NAME_LOGIN_OAUTHBEARER_SASL_JAAS_CONFIG: " +
			"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;\n"
		refused = "error value-rejected-at-startup sasl.oauthbearer.jwks.endpoint.url:16"
	)
	text := strings.Replace(singleNodeCompose, "KAFKA_LISTENERS: ", "KAFKA_LISTENERS: LOGIN://:9094,", 1)
	text += oauthVariables

	tests := []struct {
		name string
		text string
		want string // the result of checkCompose; empty if the file is valid
	}{
		{name: "URL is not allowed", text: text, want: refused},
		{
			name: "URL is allowed",
			text: text + "      KAFKA_OPTS: " +
				"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=https://idp.example/jwks\n",
		},
		{name: "JVM options are unknown", text: text + "      KAFKA_OPTS: ${OPTS}\n"},
		{name: "Kafka 3.9", text: strings.Replace(text, "4.1.0", "3.9.0", 1)},
		{name: "only informational for an unknown version", text: strings.Replace(text, "4.1.0", "${TAG}", 1)},
		{
			name: "custom callback handler",
			text: strings.Replace(text, "org.apache.kafka.common.security.oauthbearer.", "com.example.", 1),
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := checkCompose(t, test.text); got != test.want {
				t.Errorf("got findings %q, want %q for:\n%s", got, test.want, test.text)
			}
		})
	}
}

// TestComposeNetwork verifies the findings about addresses that clients cannot reach or
// that the container cannot bind.
func TestComposeNetwork(t *testing.T) {
	const (
		sentToLocalhost = "warning clients-sent-to-localhost advertised.listeners:12"
		ports           = "ports: ['9092:9092']"
		listeners       = "PLAINTEXT://:9092,CONTROLLER://:9093"
	)

	tests := []struct {
		name string
		from string // text to replace in singleNodeCompose
		to   string
		app  string // definition of an additional service, if any
		want string // the result of checkCompose
	}{
		{name: "no client", want: ""},
		{name: "a client", app: "environment: ['BROKERS=PLAINTEXT://kafka:9092']", want: sentToLocalhost},
		{name: "a client at another port", app: "environment: {JMX: 'kafka:9999'}", want: ""},
		{name: "a tool", app: "command: kafka-topics.sh --bootstrap-server kafka:9092 --list", want: sentToLocalhost},
		{name: "a script that waits for the port", app: "command: ./wait-for-it.sh kafka:9092", want: ""},
		{
			name: "a client on the network of the host",
			app:  "{network_mode: host, environment: {BROKERS: 'kafka:9092'}}",
			want: "",
		},
		{
			name: "a client that uses a network alias",
			from: ports,
			to:   "networks: {default: {aliases: [broker]}}",
			app:  "environment: {BROKERS: 'broker:9092'}",
			want: sentToLocalhost,
		},
		{
			name: "a client that uses the advertised name",
			from: "PLAINTEXT://localhost",
			to:   "PLAINTEXT://kafka",
			app:  "environment: {BROKERS: 'kafka:9092'}",
			want: "",
		},
		{
			name: "the address of the host",
			from: "PLAINTEXT://:9092",
			to:   "PLAINTEXT://192.0.2.1:9092",
			want: "error listener-unreachable listeners:13",
		},
		{
			name: "the address of the host, on its network",
			from: listeners,
			to:   "PLAINTEXT://192.0.2.1:9092,CONTROLLER://:9093\n    network_mode: host",
			want: "",
		},
		{
			name: "an address of the container",
			from: "localhost:9092\n      KAFKA_LISTENERS: " + listeners,
			to: "192.0.2.1:9092\n      KAFKA_LISTENERS: " +
				"PLAINTEXT://192.0.2.1:9092,CONTROLLER://:9093\n    networks: {default: {ipv4_address: 192.0.2.1}}",
			want: "",
		},
		{
			name: "localhost behind a published port",
			from: "PLAINTEXT://:9092",
			to:   "PLAINTEXT://localhost:9092",
			want: "warning listener-unreachable listeners:13",
		},
		{
			name: "localhost behind another port",
			from: "PLAINTEXT://:9092",
			to:   "PLAINTEXT://localhost:9094",
			want: "",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := strings.Replace(singleNodeCompose, test.from, test.to, 1)
			if test.app != "" {
				text += "  app:\n    " + test.app + "\n"
			}

			if got := checkCompose(t, text); got != test.want {
				t.Errorf("got findings %q, want %q for:\n%s", got, test.want, text)
			}
		})
	}
}

func TestVariablesWithAnotherImagesPrefix(t *testing.T) {
	const (
		ignored = "error unknown-key"
		add     = "&kafka => &kafka\n      "
		bitnami = "apache/kafka:4.1.0 => bitnamilegacy/kafka:4.0.0 | KAFKA_ => KAFKA_CFG_ | "
	)
	runAddressTests(t, composeWithClient, []addressTest{
		{"Apache", "KAFKA_ADV => KAFKA_CFG_ADV", ignored, "to KAFKA_ADVERTISED_LISTENERS."},
		{"other value", add + "KAFKA_CFG_NODE_ID: 2", "warning unknown-key", "Remove KAFKA_CFG_NODE_ID"},
		{"same value", add + "KAFKA_CFG_NODE_ID: 1", "", ""},
		{"log directory", add + "KAFKA_CFG_LOG_DIRS: /data", ignored, "move-log-directory"},
		{"unknown image", "apache/ => example/ | KAFKA_ADV => KAFKA_CFG_ADV", "", ""},
		{"Bitnami", bitnami + add + "KAFKA_BROKER_RACK: a", ignored, "to KAFKA_CFG_BROKER_RACK."},
		{"Bitnami's alias", bitnami + "KAFKA_CFG_ADV => KAFKA_ADV", "", ""},
		{"Bitnami's own variable", bitnami + add + "KAFKA_LOG_DIR: /logs", "", ""},
	})
}

func TestMetadataFixUsesTheMountedVolume(t *testing.T) {
	const edits = "#broker => volumes: ['data:/var/lib/kafka/data'] | &kafka => &kafka\n" +
		"      KAFKA_LOG_DIRS: /var/lib/kafka/data\n      KAFKA_METADATA_LOG_DIR: '/tmp/m'"
	runAddressTests(t, composeWithClient, []addressTest{
		{"outside of the volume", edits, "error data-in-pod", "Set KAFKA_METADATA_LOG_DIR=/var/lib/kafka/data,"},
	})
}
