//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A clientCase is a client.properties file and the listener to which it connects.
type clientCase struct {
	name     string
	listener string // name of a listener of addClientListeners

	// properties is the content of the file. Paths refer to the files of writeClientFiles,
	// and placeholders such as $KEY are replaced by clientPlaceholders.
	properties string

	// knownDifference, if set, is the reason why only one of kraftctl and Kafka's client
	// connects. docs/how-to/connect.md lists these reasons.
	knownDifference string
}

// Fragments of client.properties.
const (
	plainJAAS     = "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
	scramJAAS     = "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
	pemTrustProps = "\nssl.truststore.type=PEM\nssl.truststore.location=server.pem"
	tlsProps      = "security.protocol=SSL" + pemTrustProps
	plainProps    = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
	scramProps    = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
	p12TrustProps = "security.protocol=SSL\nssl.truststore.location=server.trusted.p12\n" +
		"ssl.truststore.password=" + storePassword
	jksTrustProps = "security.protocol=SSL\nssl.truststore.location=server.trusted.jks\n" +
		"ssl.truststore.password=" + storePassword
	bobLogin = `username="bob" password="builder"`
)

// tlsTrusting returns the properties of a TLS client that trusts the certificates in a PEM
// file.
func tlsTrusting(pemFile string) string {
	return "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=" + pemFile
}

// keystoreProps returns the properties that add a JKS or PKCS12 keystore to a TLS client.
func keystoreProps(file string) string {
	return "\nssl.keystore.location=" + file + "\nssl.keystore.password=" + storePassword
}

// clientCases are the configurations that TestClientProperties compares.
// testdata/Clients.java requires that the first one can connect.
var clientCases = []clientCase{
	// Security protocols.
	{name: "an empty file", listener: "PLAINTEXT"},
	{name: "plain text", listener: "PLAINTEXT", properties: "security.protocol=plaintext"},
	{name: "plain text to a TLS listener", listener: "TLS"},
	{name: "TLS to a plain listener", listener: "PLAINTEXT", properties: tlsProps},

	// Binary truststores.
	{name: "PKCS12", listener: "TLS", properties: p12TrustProps + "\nssl.truststore.type=PKCS12"},
	{name: "PKCS12 without a type", listener: "TLS", properties: p12TrustProps},
	{
		name:     "PKCS12 as PEM",
		listener: "TLS",
		properties: "security.protocol=SSL\n" +
			"ssl.truststore.location=server.trusted.p12\n" +
			"ssl.truststore.type=PEM",
	},
	{
		name:       "PKCS12 without a password",
		listener:   "TLS",
		properties: "security.protocol=SSL\nssl.truststore.location=server.trusted.p12",
	},
	{name: "PKCS12 with a wrong password", listener: "TLS", properties: p12TrustProps + "x"},
	{name: "JKS", listener: "TLS", properties: jksTrustProps},
	{name: "JKS as PKCS12", listener: "TLS", properties: jksTrustProps + "\nssl.truststore.type=PKCS12"},
	{
		name:       "JKS without a password",
		listener:   "TLS",
		properties: "security.protocol=SSL\nssl.truststore.location=server.trusted.jks",
	},
	{name: "JKS with a wrong password", listener: "TLS", properties: jksTrustProps + "x"},
	{
		name:     "a keystore as truststore",
		listener: "TLS",
		properties: "security.protocol=SSL\n" +
			"ssl.truststore.location=server.p12\n" +
			"ssl.truststore.password=" + storePassword,
	},
	{name: "a type in lower case", listener: "TLS", properties: p12TrustProps + "\nssl.truststore.type=pkcs12"},
	{name: "an unknown type", listener: "TLS", properties: p12TrustProps + "\nssl.truststore.type=P12"},

	// PEM truststores.
	{name: "PEM", listener: "TLS", properties: tlsProps},
	{
		name:       "PEM without a type",
		listener:   "TLS",
		properties: "security.protocol=SSL\nssl.truststore.location=server.pem",
	},
	{
		name:       "pem in lower case",
		listener:   "TLS",
		properties: "security.protocol=SSL\nssl.truststore.type=pem\nssl.truststore.location=server.pem",
	},
	{name: "PEM with a password", listener: "TLS", properties: tlsProps + "\nssl.truststore.password=x"},
	{
		name:       "PEM with text before it",
		listener:   "TLS",
		properties: "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=text.pem",
	},
	{
		name:     "PEM with a key in it",
		listener: "TLS",
		properties: "security.protocol=SSL\n" +
			"ssl.truststore.type=PEM\n" +
			"ssl.truststore.location=server.key.pem",
	},
	{
		name:     "inline PEM",
		listener: "TLS",
		properties: "security.protocol=SSL\n" +
			"ssl.truststore.type=PEM\n" +
			"ssl.truststore.certificates=$CONTINUED",
	},
	{
		name:       "PEM on one line",
		listener:   "TLS",
		properties: "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.certificates=$ONELINE",
	},
	{
		name:       "inline PEM and a PEM file",
		listener:   "TLS",
		properties: tlsProps + "\nssl.truststore.certificates=$ONELINE",
	},
	{
		name:     "two certificates on one line",
		listener: "TLS",
		properties: "security.protocol=SSL\n" +
			"ssl.truststore.type=PEM\n" +
			"ssl.truststore.certificates=$ONELINE $OTHERLINE",
	},
	{name: "no truststore", listener: "TLS", properties: "security.protocol=SSL"},
	{
		name:       "another truststore",
		listener:   "TLS",
		properties: tlsTrusting("client.pem"),
	},
	{
		name:       "two authorities",
		listener:   "TLS",
		properties: tlsTrusting("both.pem"),
	},
	{
		name:       "a truststore that is missing",
		listener:   "TLS",
		properties: tlsTrusting("none.pem"),
	},
	{name: "a password without a keystore", listener: "TLS", properties: tlsProps + "\nssl.keystore.password=x"},

	// Host name verification, expiry and TLS versions.
	{
		name:       "the name in CN",
		listener:   "COMMON",
		properties: tlsTrusting("common.pem"),
	},
	{
		name:       "a host name mismatch",
		listener:   "OTHER",
		properties: tlsTrusting("other.pem"),
	},
	{
		name:     "a host name mismatch without verification",
		listener: "OTHER",
		properties: tlsTrusting("other.pem") +
			"\nssl.endpoint.identification.algorithm=",
	},
	{
		name:       "names checked by HTTPS",
		listener:   "TLS",
		properties: tlsProps + "\nssl.endpoint.identification.algorithm=HTTPS",
	},
	{
		name:       "names checked by null",
		listener:   "TLS",
		properties: tlsProps + "\nssl.endpoint.identification.algorithm=null",
	},
	{
		name:       "an expired certificate in the truststore",
		listener:   "OLD",
		properties: tlsTrusting("old.pem"),
	},
	{
		name:       "an expired authority",
		listener:   "SIGNED",
		properties: tlsTrusting("old.pem"),
	},
	{name: "an expired certificate", listener: "EXPIRED", properties: tlsProps},
	{
		name:       "an older TLS",
		listener:   "TLS",
		properties: tlsProps + "\nssl.enabled.protocols=TLSv1.2\nssl.protocol=TLSv1.2",
	},

	// Client certificates.
	{name: "no key", listener: "MUTUAL", properties: tlsProps},
	{name: "a key in PKCS12", listener: "MUTUAL", properties: tlsProps + keystoreProps("client.p12")},
	{
		name:       "a key in JKS",
		listener:   "MUTUAL",
		properties: tlsProps + keystoreProps("client.jks"),
	},
	{
		name:       "a key without a password",
		listener:   "MUTUAL",
		properties: tlsProps + "\nssl.keystore.location=client.p12",
	},
	{
		name:       "a key in PKCS12 with another password",
		listener:   "MUTUAL",
		properties: tlsProps + keystoreProps("client.p12") + "\nssl.key.password=own-" + storePassword,
	},
	{
		name:     "a key with a password of its own",
		listener: "MUTUAL",
		properties: tlsProps + keystoreProps("own.jks") +
			"\nssl.key.password=own-" + storePassword,
	},
	{
		name:       "another key",
		listener:   "MUTUAL",
		properties: tlsProps + keystoreProps("other.p12"),
	},
	{
		name:       "a key in PEM",
		listener:   "MUTUAL",
		properties: tlsProps + "\nssl.keystore.type=PEM\nssl.keystore.location=client.key.pem",
	},
	{
		name:       "a key in PEM after its certificate",
		listener:   "MUTUAL",
		properties: tlsProps + "\nssl.keystore.type=PEM\nssl.keystore.location=client.after.pem",
	},
	{
		name:       "a key in PEM without a type",
		listener:   "MUTUAL",
		properties: tlsProps + "\nssl.keystore.location=client.key.pem",
	},
	{
		name:     "an inline key",
		listener: "MUTUAL",
		properties: tlsProps + "\nssl.keystore.type=PEM\n" +
			"ssl.keystore.key=$KEY\n" +
			"ssl.keystore.certificate.chain=$CLIENT",
	},
	{
		name:       "an inline key without its certificate",
		listener:   "MUTUAL",
		properties: tlsProps + "\nssl.keystore.type=PEM\nssl.keystore.key=$KEY",
	},
	{
		name:     "an encrypted key in PEM",
		listener: "MUTUAL",
		properties: tlsProps + "\nssl.keystore.type=PEM\n" +
			"ssl.keystore.location=client.encrypted.pem\n" +
			"ssl.key.password=" + storePassword,
		knownDifference: "PBES2 on Java 17",
	},
	{
		name:       "an encrypted key without its password",
		listener:   "MUTUAL",
		properties: tlsProps + "\nssl.keystore.type=PEM\nssl.keystore.location=client.encrypted.pem",
	},
	{
		name:     "an encrypted key in PEM (3DES)",
		listener: "MUTUAL",
		properties: tlsProps + "\nssl.keystore.type=PEM\n" +
			"ssl.keystore.location=client.3des.pem\n" +
			"ssl.key.password=" + storePassword,
	},
	{
		name:     "a key that is not encrypted, with a password",
		listener: "MUTUAL",
		properties: tlsProps + "\nssl.keystore.type=PEM\n" +
			"ssl.keystore.location=client.key.pem\n" +
			"ssl.key.password=" + storePassword,
	},
	{
		name:       "a key in OpenSSL's traditional format",
		listener:   "MUTUAL",
		properties: tlsProps + "\nssl.keystore.type=PEM\nssl.keystore.location=client.traditional.pem",
	},

	// SASL.
	{name: "PLAIN", listener: "SASL", properties: plainProps + plainJAAS + bobLogin + ";"},
	{
		name:       "a wrong password",
		listener:   "SASL",
		properties: plainProps + plainJAAS + `username="bob" password="Builder";`,
	},
	{name: "no semicolon", listener: "SASL", properties: plainProps + plainJAAS + bobLogin},
	{
		name:       "a quote that is not escaped",
		listener:   "SASL",
		properties: plainProps + plainJAAS + `username="bob" password="bui"lder";`,
	},
	{
		name:       "escapes",
		listener:   "SASL",
		properties: plainProps + plainJAAS + `username="\\142ob" password="b\\u\\ilder";`,
	},
	{
		name:       "single quotes",
		listener:   "SASL",
		properties: plainProps + plainJAAS + `username='bob' password='builder';`,
	},
	{
		name:       "no quotes",
		listener:   "SASL",
		properties: plainProps + plainJAAS + `username=bob password=builder;`,
	},
	{
		name:     "comments",
		listener: "SASL",
		properties: plainProps +
			"sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule " +
			"required /* password=\"x\"; */ \\\n   " + bobLogin + "; // end",
	},
	{name: "two modules", listener: "SASL", properties: plainProps + plainJAAS + bobLogin + "; a.B required;"},
	{name: "no login", listener: "SASL", properties: plainProps},
	{name: "no user", listener: "SASL", properties: plainProps + plainJAAS + `password="builder";`},
	{
		name:       "an unknown module",
		listener:   "SASL",
		properties: plainProps + "sasl.jaas.config=a.B required " + bobLogin + ";",
	},
	{name: "the module of SCRAM", listener: "SASL", properties: plainProps + scramJAAS + bobLogin + ";"},
	{
		name:       "a mechanism in lower case",
		listener:   "SASL",
		properties: strings.ToLower(plainProps) + plainJAAS + bobLogin + ";",
	},
	{
		name:       "no mechanism",
		listener:   "SASL",
		properties: "security.protocol=SASL_PLAINTEXT\n" + plainJAAS + bobLogin + ";",
	},
	{name: "no SASL", listener: "SASL"},
	{
		name:       "SASL to a plain listener",
		listener:   "PLAINTEXT",
		properties: plainProps + plainJAAS + bobLogin + ";",
	},
	{
		name:       "SCRAM-SHA-256",
		listener:   "SASL",
		properties: scramProps + scramJAAS + `username="alice" password="wonderland";`,
	},
	{
		name:     "SCRAM-SHA-512",
		listener: "SASL",
		properties: "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n" + scramJAAS +
			`username="alice" password="wonderland";`,
	},
	{
		name:       "SCRAM with a wrong password",
		listener:   "SASL",
		properties: scramProps + scramJAAS + `username="alice" password="Wonderland";`,
	},
	{
		name:     "SCRAM over TLS",
		listener: "BOTH",
		properties: "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-256\n" + scramJAAS +
			`username="alice" password="wonderland";` + pemTrustProps,
	},
	{
		name:     "an unsecured token",
		listener: "SASL",
		properties: "security.protocol=SASL_PLAINTEXT\n" +
			"sasl.mechanism=OAUTHBEARER\n" +
			`sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ` +
			`unsecuredLoginStringClaim_sub="bob";`,
		knownDifference: "an unsecured token",
	},

	// Config providers.
	{
		name:     "a reference to a file",
		listener: "SASL",
		properties: "$PROVIDERS\n" +
			plainProps + plainJAAS + `username="bob" password="${file:secrets.properties:password}";`,
	},
	{
		name:     "a reference to a directory",
		listener: "SASL",
		properties: "$PROVIDERS\n" +
			plainProps + plainJAAS + `username="bob" password="${dir:secrets:password}";`,
	},
	{
		name:       "a reference to the environment",
		listener:   "TLS",
		properties: "$PROVIDERS\n" + tlsTrusting("${env:PWD}/server.pem"),
	},
	{
		name:     "a reference to a missing key",
		listener: "SASL",
		properties: "$PROVIDERS\n" +
			plainProps + plainJAAS + `username="bob" password="${file:secrets.properties:none}";`,
	},
	{
		name:     "a reference to a missing file",
		listener: "SASL",
		properties: "$PROVIDERS\n" +
			plainProps + plainJAAS + `username="bob" password="${file:none.properties:password}";`,
	},
	{
		name:     "a reference without providers",
		listener: "SASL",
		properties: plainProps + plainJAAS +
			`username="bob" password="${file:secrets.properties:password}";`,
	},
	{
		name:     "an unknown provider",
		listener: "SASL",
		properties: "config.providers=x\n" +
			"config.providers.x.class=a.B\n" +
			plainProps + plainJAAS + bobLogin + ";",
		knownDifference: "a config provider that is a Java class",
	},
}

// configProviders enables the config providers that ship with Kafka.
const configProviders = `config.providers=file,dir,env
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider`

// clientPlaceholders returns the replacer for the placeholders in clientCase.properties.
func clientPlaceholders(certs, keys map[string]string) *strings.Replacer {
	joinLines := func(text, separator string) string {
		return strings.ReplaceAll(strings.TrimSpace(text), "\n", separator)
	}
	return strings.NewReplacer(
		"$PROVIDERS", configProviders,
		"$CONTINUED", joinLines(certs["server"], "\\n\\\n"), // an escaped newline and a line continuation
		"$ONELINE", joinLines(certs["server"], " "),
		"$OTHERLINE", joinLines(certs["other"], " "),
		"$KEY", joinLines(keys["client"], " "),
		"$CLIENT", joinLines(certs["client"], " "),
	)
}

// TestClientProperties verifies that kraftctl connects with a client.properties file if and
// only if Kafka's Java client does, apart from the documented differences.
func TestClientProperties(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	n := newNode(t, k, 1, combinedRoles)
	dir := t.TempDir()
	certs, keys := writeClientFiles(t, dir)
	addresses := addClientListeners(t, n, dir)
	dynamicQuorum(t, n)
	n.format(t, "--standalone", "--add-scram", alice, "--add-scram", strings.Replace(alice, "256", "512", 1))
	startAll(t, n)

	kafkaVerdicts := connectWithJavaClient(t, k, dir, addresses, clientPlaceholders(certs, keys))

	for i, c := range clientCases {
		t.Run(c.name, func(t *testing.T) {
			got := runCommand(t, dir, kraftctl(t), "quorum", "status", "kafka://"+addresses[c.listener],
				"--command-config", clientCaseFile(i), "--timeout", "20s")
			t.Logf("Kafka's client: %s\nkraftctl: exit %d\n%s", kafkaVerdicts[i], got.code, got.stderr)

			kraftctlConnects := got.code == exitOK
			kafkaConnects := kafkaVerdicts[i] == "yes"
			agree := kraftctlConnects == kafkaConnects
			if wantAgree := c.knownDifference == ""; agree != wantAgree {
				t.Errorf("kraftctl connects: %t, Kafka's client connects: %t; want agreement: %t",
					kraftctlConnects, kafkaConnects, wantAgree)
			}
		})
	}
}

// clientCaseFile returns the name of the properties file of clientCases[i].
func clientCaseFile(i int) string {
	return fmt.Sprintf("%d.properties", i)
}

// connectWithJavaClient writes the file of each of the clientCases to dir, and has Kafka's
// client connect with it. addresses maps listener names to addresses. The result has one
// line per case: "yes", or "no" and the reason.
func connectWithJavaClient(t *testing.T, k *kafkaRelease, dir string, addresses map[string]string,
	placeholders *strings.Replacer,
) []string {
	t.Helper()
	source, err := filepath.Abs(filepath.Join("testdata", "Clients.java"))
	if err != nil {
		t.Fatal(err)
	}

	// Clients.java takes pairs of address and file.
	args := slices.Concat(k.javaFlags(t, "off"), []string{"-cp", k.classpath, source})
	for i, c := range clientCases {
		file := clientCaseFile(i)
		mustWriteFile(t, filepath.Join(dir, file), placeholders.Replace(c.properties), 0o600)
		args = append(args, addresses[c.listener], file)
	}
	got := runCommand(t, dir, "java", args...).mustSucceed(t, "Clients.java")
	return strings.Split(got.stdout, "\n")
}
