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

func TestComposeReplicas(t *testing.T) {
	for deploy, want := range map[string]string{
		"{replicas: 1}": "",
		"{replicas: 2}": "error duplicate-node-id node.id:7",
	} {
		text := strings.Replace(singleNodeCompose, "    ports:", "    deploy: "+deploy+"\n    ports:", 1)
		report := checkFiles(t, []exampleFile{{Name: "compose.yaml", Text: text}},
			validate.Options{Release: release.V4_1})
		got := strings.Join(summarizeFindings(report), ", ")
		if got != want && (want == "" || !strings.Contains(got, want)) {
			t.Errorf("%s: got %s, want %s", deploy, got, want)
		}
	}
}

// TestOAuthURL follows the observed behavior of Kafka 4.3.1, which exits without the JVM
// option and starts with it.
func TestOAuthURL(t *testing.T) {
	const (
		login = "      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: " +
			"CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT\n" +
			"      KAFKA_LISTENER_NAME_LOGIN_OAUTHBEARER_SASL_SERVER_CALLBACK_HANDLER_CLASS: " +
			"org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler\n" +
			"      KAFKA_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL: https://idp.example/jwks\n"
		found = "error refused-at-start sasl.oauthbearer.jwks.endpoint.url:16"
	)
	text := strings.Replace(singleNodeCompose, "KAFKA_LISTENERS: ", "KAFKA_LISTENERS: LOGIN://:9094,", 1) + login

	tests := []struct{ text, want string }{
		{text: text, want: found},
		{
			text: text + "      KAFKA_OPTS: " +
				"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=https://idp.example/jwks\n",
			want: "",
		},
		{text: text + "      KAFKA_OPTS: ${OPTS}\n", want: ""},
		{text: strings.Replace(text, "4.1.0", "3.9.0", 1), want: ""},
		{text: strings.Replace(text, "4.1.0", "${TAG}", 1), want: ""}, // the finding is only informational
		{
			text: strings.Replace(text, "org.apache.kafka.common.security.oauthbearer.O", "com.example.O", 1),
			want: "",
		},
	}

	for _, test := range tests {
		report := checkFiles(t, []exampleFile{{Name: "compose.yaml", Text: test.text}},
			validate.Options{Release: release.V4_1})
		if got := strings.Join(summarizeFindings(report), ", "); got != test.want {
			t.Errorf("%s\ngot  %s\nwant %s", test.text, got, test.want)
		}
	}
}

func TestComposeNetwork(t *testing.T) {
	const (
		sent  = "warning clients-sent-to-localhost advertised.listeners:12"
		ports = "ports: ['9092:9092']"

		listeners = "PLAINTEXT://:9092,CONTROLLER://:9093"
	)

	tests := []struct {
		name, change, to, app, want string
	}{
		{name: "no client", want: ""},
		{name: "a client", app: "environment: ['BROKERS=PLAINTEXT://kafka:9092']", want: sent},
		{name: "a client at another port", app: "environment: {BROKERS: 'kafka:9999'}", want: ""},
		{name: "a tool", app: "command: kafka-topics.sh --bootstrap-server kafka:9092 --list", want: sent},
		{name: "what waits for the port", app: "command: ./wait-for-it.sh kafka:9092", want: ""},
		{
			name: "a client on the network of the host",
			app:  "{network_mode: host, environment: {BROKERS: 'kafka:9092'}}",
			want: "",
		},
		{
			name:   "a client of another name",
			change: ports,
			to:     "networks: {default: {aliases: [broker]}}",
			app:    "environment: {BROKERS: 'broker:9092'}",
			want:   sent,
		},
		{
			name:   "a client of an advertised name",
			change: "PLAINTEXT://localhost",
			to:     "PLAINTEXT://kafka",
			app:    "environment: {BROKERS: 'kafka:9092'}",
			want:   "",
		},
		{
			name:   "the address of the host",
			change: "PLAINTEXT://:9092",
			to:     "PLAINTEXT://192.0.2.1:9092",
			want:   "error listener-unreachable listeners:13",
		},
		{
			name:   "the address of the host, on its network",
			change: listeners,
			to:     "PLAINTEXT://192.0.2.1:9092,CONTROLLER://:9093\n    network_mode: host",
			want:   "",
		},
		{
			name:   "an address of the container",
			change: listeners,
			to:     "PLAINTEXT://192.0.2.1:9092,CONTROLLER://:9093\n    networks: {default: {ipv4_address: 192.0.2.1}}",
			want:   "",
		},
		{
			name:   "localhost behind a published port",
			change: "PLAINTEXT://:9092",
			to:     "PLAINTEXT://localhost:9092",
			want:   "warning listener-unreachable listeners:13",
		},
		{
			name:   "localhost behind another port",
			change: "PLAINTEXT://:9092",
			to:     "PLAINTEXT://localhost:9094",
			want:   "",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := strings.Replace(singleNodeCompose, test.change, test.to, 1)
			if test.app != "" {
				text += "  app:\n    " + test.app + "\n"
			}

			report := checkFiles(t, []exampleFile{{Name: "compose.yaml", Text: text}},
				validate.Options{Release: release.V4_1})
			if got := strings.Join(summarizeFindings(report), ", "); got != test.want {
				t.Errorf("got  %s\nwant %s\n%+v", got, test.want, report.Findings)
			}
		})
	}
}
