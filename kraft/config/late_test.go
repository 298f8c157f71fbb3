package config

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// twoListenerNode configures a combined node with the given security protocols on its two
// broker listeners. IN is the inter-broker listener, and EXT is for clients.
func twoListenerNode(inProtocol, extProtocol string) string {
	return "process.roles=broker,controller\n" +
		"node.id=1\n" +
		"controller.quorum.voters=1@c1:9093\n" +
		"controller.listener.names=CONTROLLER\n" +
		"inter.broker.listener.name=IN\n" +
		"listeners=IN://b1:9092,EXT://b1:9094,CONTROLLER://c1:9093\n" +
		"listener.security.protocol.map=CONTROLLER:PLAINTEXT,IN:" + inProtocol + ",EXT:" + extProtocol + "\n"
}

// TestLateFailures uses settings that KafkaConfig accepts. The expected failures were
// observed by starting Kafka 4.4.0 and earlier versions, which TestRefusals in package
// conformance repeats.
func TestLateFailures(t *testing.T) {
	const (
		kafkaSecurity = "org.apache.kafka.common.security."
		keystore      = "ssl.keystore.location=k.p12\nssl.keystore.password=x\n"
		pem           = "ssl.keystore.type=PEM\n"
	)
	internalTLS := twoListenerNode("SSL", "PLAINTEXT")
	externalTLS := twoListenerNode("PLAINTEXT", "SSL")
	withLogin := func(jaasConfig string) string {
		return twoListenerNode("PLAINTEXT", "SASL_PLAINTEXT") +
			"sasl.enabled.mechanisms=PLAIN\n" +
			"listener.name.ext.plain.sasl.jaas.config=" + jaasConfig + "\n"
	}

	tests := []struct {
		name string
		text string
		key  string // empty if no setting fails
		want string // in the format of describeFailure
	}{
		{name: "keystore", text: internalTLS + keystore},
		{name: "no keystore", text: internalTLS},
		{
			name: "keystore without password",
			text: externalTLS + "ssl.keystore.location=k.p12\n",
			key:  "ssl.keystore.location",
			want: "stops: SSL key store is specified, but key store password is not specified.",
		},
		{
			name: "password without keystore",
			text: externalTLS + "ssl.keystore.password=x\n",
			key:  "ssl.keystore.password",
			want: "stops: SSL key store is not specified, but key store password is specified.",
		},
		{
			name: "PEM keystore with password",
			text: externalTLS + keystore + pem,
			key:  "ssl.keystore.password",
			want: "stops: SSL key store password cannot be specified with PEM format, only key password " +
				"may be specified",
		},
		{
			name: "PEM file with key password",
			text: externalTLS + pem + "ssl.keystore.location=k.pem\nssl.key.password=x\n",
		},
		{
			name: "key without chain",
			text: externalTLS + pem + "ssl.keystore.key=x\n",
			key:  "ssl.keystore.key",
			want: "stops: SSL private key is specified, but certificate chain is not specified.",
		},
		{
			name: "password without truststore",
			text: externalTLS + keystore + "ssl.truststore.password=\n",
			key:  "ssl.truststore.password",
			want: "stops: SSL trust store is not specified, but trust store password is specified.",
		},
		{
			name: "certificates without PEM",
			text: externalTLS + keystore + "listener.name.ext.ssl.truststore.certificates=x\n",
			key:  "listener.name.ext.ssl.truststore.certificates",
			want: "stops: SSL trust store certs can be specified only for PEM, but trust store type is JKS.",
		},
		{name: "no TLS listener", text: twoListenerNode("PLAINTEXT", "PLAINTEXT") + "ssl.keystore.password=x\n"},
		{
			name: "unknown context",
			text: externalTLS + keystore + "ssl.protocol=TLS1.3\n",
			key:  "ssl.protocol",
			want: "stops: TLS1.3 SSLContext not available",
		},
		{
			name: "valid protocols",
			text: externalTLS + keystore + "ssl.protocol=tlsv1.3\nssl.enabled.protocols=TLSv1.2, TLSv1.3\n",
		},
		{
			name: "unknown protocol between brokers",
			text: internalTLS + keystore + "ssl.enabled.protocols=TLS1.2\n",
			key:  "ssl.enabled.protocols",
			want: "stops: Unsupported protocolTLS1.2",
		},
		{
			name: "unknown protocol for clients",
			text: externalTLS + keystore + "ssl.enabled.protocols=TLS1.2\n",
			key:  "ssl.enabled.protocols",
			want: "EXT: Unsupported protocolTLS1.2",
		},
		{
			name: "OpenSSL cipher name",
			text: externalTLS + keystore + "ssl.cipher.suites=ECDHE-RSA-AES256-GCM-SHA384\n",
			key:  "ssl.cipher.suites",
			want: "EXT: Unsupported CipherSuite: ECDHE-RSA-AES256-GCM-SHA384",
		},
		{
			name: "incomplete mapping rule",
			text: externalTLS + keystore + "ssl.principal.mapping.rules=RULE:^CN=(.*?),.*\n",
			key:  "ssl.principal.mapping.rules",
			want: "stops: Invalid rule: `RULE:^CN=(.*?)`, unmatched substring: `RULE:^CN=(.*?)`",
		},
		{
			name: "valid mapping rules",
			text: externalTLS + keystore +
				"ssl.principal.mapping.rules=RULE:^CN=(.*?),.*$/$1/L, RULE:^OU=(.*?)$/$1/,DEFAULT\n",
		},
		{
			name: "invalid rule suffix",
			text: externalTLS + keystore + "ssl.principal.mapping.rules=RULE:^CN=(.*?),.*$/$1/lower\n",
			key:  "ssl.principal.mapping.rules",
			want: "stops: Invalid rule: `RULE:^CN=(.*?),.*$/$1/lower`, unmatched substring: `lower`",
		},
		{
			name: "mapping rules separated by a line break",
			text: externalTLS + keystore + `ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/\nDEFAULT` + "\n",
		},
		{
			name: "invalid mapping rule after a line break",
			text: externalTLS + keystore + `ssl.principal.mapping.rules=a\nb` + "\n",
			key:  "ssl.principal.mapping.rules",
			want: "stops: Invalid rule: `b`, unmatched substring: `b`",
		},
		{name: "valid login module", text: withLogin(kafkaSecurity + "plain.PlainLoginModule required user_a=\"b\";")},
		{
			name: "misspelled login module",
			text: withLogin(kafkaSecurity + "plain.PlainLogin required user_a=\"b\";"),
			key:  "listener.name.ext.plain.sasl.jaas.config",
			want: "stops: No LoginModule found for org.apache.kafka.common.security.plain.PlainLogin",
		},
		{
			name: "removed OAuth class",
			text: withLogin(kafkaSecurity+"plain.PlainLoginModule required;") +
				"listener.name.ext.oauthbearer.sasl.server.callback.handler.class=" +
				kafkaSecurity + "oauthbearer.secured.OAuthBearerValidatorCallbackHandler\n",
			key: "listener.name.ext.oauthbearer.sasl.server.callback.handler.class",
			want: "stops: Invalid value " + kafkaSecurity + "oauthbearer.secured.OAuthBearerValidatorCallbackHandler " +
				"for configuration sasl.server.callback.handler.class: Class " +
				kafkaSecurity + "oauthbearer.secured.OAuthBearerValidatorCallbackHandler could not be found.",
		},
		{
			name: "custom authorizer",
			text: internalTLS + keystore + "authorizer.class.name=com.example.Own\nsuper.users=admin\n",
		},
		{
			name: "super user without type",
			text: internalTLS + keystore +
				"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n" +
				"super.users=User:a;admin\n",
			key:  "super.users",
			want: "stops: expected a string in format principalType:principalName but got admin",
		},
		{
			name: "misspelled authorizer",
			text: internalTLS + keystore +
				"authorizer.class.name=org.apache.kafka.metadata.authorizer.Standard\n",
			key:  "authorizer.class.name",
			want: "stops: ClassNotFoundException: org.apache.kafka.metadata.authorizer.Standard",
		},
		{
			name: "tiered storage without plugin",
			text: internalTLS + keystore + "remote.log.storage.system.enable=true\n",
			key:  "remote.log.storage.system.enable",
			want: "stops: java.lang.NullPointerException",
		},
		{
			name: "tiered storage with plugin",
			text: internalTLS + keystore + "remote.log.storage.system.enable=true\n" +
				"remote.log.storage.manager.class.name=com.example.Own\n" +
				"rlmm.config.remote.log.metadata.common.client.bootstrap.servers=kafka1:9092\n",
		},
		{
			name: "tiered metadata on controller listener",
			text: internalTLS + keystore + "remote.log.storage.system.enable=true\n" +
				"remote.log.storage.manager.class.name=com.example.Own\n" +
				"remote.log.metadata.manager.listener.name=CONTROLLER\n",
			key:  "remote.log.metadata.manager.listener.name",
			want: "stops: Should be set as a listener name within valid broker listener name list",
		},
		{
			name: "tiered metadata on broker listener",
			text: internalTLS + keystore + "remote.log.metadata.manager.listener.name=IN\n" +
				"remote.log.storage.manager.class.name=com.example.Own\n" +
				"remote.log.storage.system.enable=true\n",
		},
		{
			name: "negative flush interval",
			text: internalTLS + keystore + "log.flush.interval.ms=-1\n",
			key:  "log.flush.interval.ms",
			want: "stops: Invalid value -1 for configuration flush.ms: Value must be at least 0",
		},
		{
			name: "zero receive buffer",
			text: internalTLS + keystore + "socket.send.buffer.bytes=-1\nsocket.receive.buffer.bytes=0\n",
			key:  "socket.receive.buffer.bytes",
			want: "stops: size cannot be 0 or negative",
		},
		{name: "lowercase recording level", text: internalTLS + keystore + "metrics.recording.level=debug\n"},
		{name: "reference", text: internalTLS + keystore + "metrics.recording.level=${LEVEL}\n"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			verdict := Check([]byte(test.text), Options{Release: release.V4_4})
			if verdict.Refusal != nil {
				t.Fatalf("Check rejected the file: %v\n%s", verdict.Refusal, test.text)
			}

			failures := verdict.Node.LateFailures()
			if test.want == "" {
				if len(failures) > 0 {
					t.Errorf("LateFailures() = %v, want none for:\n%s", failures, test.text)
				}
				return
			}
			if len(failures) != 1 {
				t.Fatalf("LateFailures() = %v, want one failure for:\n%s", failures, test.text)
			}

			failure := failures[0]
			if failure.Key != test.key {
				t.Errorf("key of the failure = %q, want %q", failure.Key, test.key)
			}
			if got := describeFailure(failure); got != test.want {
				t.Errorf("failure = %q, want %q for:\n%s", got, test.want, test.text)
			}
			if failure.Pos.IsZero() {
				t.Errorf("failure %q has no position", failure.Message)
			}
			if failure.Hint == "" {
				t.Errorf("failure %q has no hint", failure.Message)
			}
		})
	}
}

// describeFailure returns "stops: MESSAGE", or "LISTENER: MESSAGE" if the node keeps running.
func describeFailure(failure LateFailure) string {
	if failure.Stops {
		return "stops: " + failure.Message
	}
	return failure.Listener + ": " + failure.Message
}
