//go:build conformance

package conformance

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"software.sslmate.com/src/go-pkcs12"
)

// client is a client.properties, and the listener that it is for. differs says why kraftctl may connect where Kafka does not, or the other way
// around: docs/guides/live.md lists these reasons.
type client struct{ name, listener, properties, differs string }

const (
	plainModule = "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
	scramModule = "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
	trusted     = "\nssl.truststore.type=PEM\nssl.truststore.location=server.pem"
	overTLS     = "security.protocol=SSL" + trusted
	asPlain     = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
	asScram     = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
	trustedP12  = "security.protocol=SSL\nssl.truststore.location=server.trusted.p12\nssl.truststore.password=" + storePassword
	trustedJKS  = "security.protocol=SSL\nssl.truststore.location=server.trusted.jks\nssl.truststore.password=" + storePassword
	keyP12      = "\nssl.keystore.location=client.p12\nssl.keystore.password=" + storePassword
	bob         = `username="bob" password="builder"`
)

// The first must be one that can connect: see Clients.java.
var clients = []client{
	{"nothing", "PLAINTEXT", "", ""},
	{"plain text", "PLAINTEXT", "security.protocol=plaintext", ""},
	{"plain text to a TLS listener", "TLS", "", ""},
	{"TLS to a plain listener", "PLAINTEXT", overTLS, ""},

	{"PKCS12", "TLS", trustedP12 + "\nssl.truststore.type=PKCS12", ""},
	{"PKCS12 without a type", "TLS", trustedP12, ""},
	{"PKCS12 as PEM", "TLS", "security.protocol=SSL\nssl.truststore.location=server.trusted.p12\nssl.truststore.type=PEM", ""},
	{"PKCS12 without a password", "TLS", "security.protocol=SSL\nssl.truststore.location=server.trusted.p12", ""},
	{"PKCS12 with a wrong password", "TLS", trustedP12 + "x", ""},
	{"JKS", "TLS", trustedJKS, ""},
	{"JKS as PKCS12", "TLS", trustedJKS + "\nssl.truststore.type=PKCS12", ""},
	{"JKS without a password", "TLS", "security.protocol=SSL\nssl.truststore.location=server.trusted.jks", ""},
	{"JKS with a wrong password", "TLS", trustedJKS + "x", ""},
	{"a keystore as truststore", "TLS", strings.Replace(trustedP12, ".trusted", "", 1), ""},
	{"a type in lower case", "TLS", trustedP12 + "\nssl.truststore.type=pkcs12", ""},
	{"an unknown type", "TLS", trustedP12 + "\nssl.truststore.type=P12", ""},

	{"PEM", "TLS", overTLS, ""},
	{"PEM without a type", "TLS", "security.protocol=SSL\nssl.truststore.location=server.pem", ""},
	{"pem in lower case", "TLS", "security.protocol=SSL\nssl.truststore.type=pem\nssl.truststore.location=server.pem", ""},
	{"PEM with a password", "TLS", overTLS + "\nssl.truststore.password=x", ""},
	{"PEM with text before it", "TLS", "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=text.pem", ""},
	{"PEM with a key in it", "TLS", "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=server.key.pem", ""},
	{"PEM in the file", "TLS", "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.certificates=$CONTINUED", ""},
	{"PEM on one line", "TLS", "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.certificates=$ONELINE", ""},
	{"PEM in the file and beside it", "TLS", overTLS + "\nssl.truststore.certificates=$ONELINE", ""},
	{"two certificates on one line", "TLS", "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.certificates=$ONELINE $OTHERLINE", ""},
	{"no truststore", "TLS", "security.protocol=SSL", ""},
	{"another truststore", "TLS", strings.Replace(overTLS, "server.pem", "client.pem", 1), ""},
	{"two authorities", "TLS", strings.Replace(overTLS, "server.pem", "both.pem", 1), ""},
	{"a truststore that is missing", "TLS", strings.Replace(overTLS, "server.pem", "none.pem", 1), ""},
	{"a password for no truststore", "TLS", overTLS + "\nssl.keystore.password=x", ""},

	{"the name in CN", "COMMON", strings.Replace(overTLS, "server.pem", "common.pem", 1), ""},
	{"another name", "OTHER", strings.Replace(overTLS, "server.pem", "other.pem", 1), ""},
	{"another name, unchecked", "OTHER", strings.Replace(overTLS, "server.pem", "other.pem", 1) + "\nssl.endpoint.identification.algorithm=", ""},
	{"names checked by HTTPS", "TLS", overTLS + "\nssl.endpoint.identification.algorithm=HTTPS", ""},
	{"names checked by null", "TLS", overTLS + "\nssl.endpoint.identification.algorithm=null", ""},
	{"an expired certificate in the truststore", "OLD", strings.Replace(overTLS, "server.pem", "old.pem", 1), ""},
	{"an expired authority", "SIGNED", strings.Replace(overTLS, "server.pem", "old.pem", 1), ""},
	{"an expired certificate", "EXPIRED", overTLS, ""},
	{"an older TLS", "TLS", overTLS + "\nssl.enabled.protocols=TLSv1.2\nssl.protocol=TLSv1.2", ""},

	{"no key", "MUTUAL", overTLS, ""},
	{"a key in PKCS12", "MUTUAL", overTLS + keyP12, ""},
	{"a key in JKS", "MUTUAL", overTLS + strings.Replace(keyP12, "p12", "jks", 1), ""},
	{"a key without a password", "MUTUAL", overTLS + "\nssl.keystore.location=client.p12", ""},
	{"a key in PKCS12 with another password", "MUTUAL", overTLS + keyP12 + "\nssl.key.password=own-" + storePassword, ""},
	{"a key with a password of its own", "MUTUAL", overTLS + strings.Replace(keyP12, "client.p12", "own.jks", 1) + "\nssl.key.password=own-" + storePassword, ""},
	{"another key", "MUTUAL", overTLS + strings.Replace(keyP12, "client", "other", 1), ""},
	{"a key in PEM", "MUTUAL", overTLS + "\nssl.keystore.type=PEM\nssl.keystore.location=client.key.pem", ""},
	{"a key in PEM after its certificate", "MUTUAL", overTLS + "\nssl.keystore.type=PEM\nssl.keystore.location=client.after.pem", ""},
	{"a key in PEM without a type", "MUTUAL", overTLS + "\nssl.keystore.location=client.key.pem", ""},
	{"a key in the file", "MUTUAL", overTLS + "\nssl.keystore.type=PEM\nssl.keystore.key=$KEY\nssl.keystore.certificate.chain=$CLIENT", ""},
	{"a key in the file without its certificate", "MUTUAL", overTLS + "\nssl.keystore.type=PEM\nssl.keystore.key=$KEY", ""},
	{"an encrypted key in PEM", "MUTUAL", overTLS + "\nssl.keystore.type=PEM\nssl.keystore.location=client.encrypted.pem\nssl.key.password=" + storePassword, "PBES2 on Java 17"},
	{"an encrypted key without its password", "MUTUAL", overTLS + "\nssl.keystore.type=PEM\nssl.keystore.location=client.encrypted.pem", ""},
	{"an encrypted key in PEM (3DES)", "MUTUAL", overTLS + "\nssl.keystore.type=PEM\nssl.keystore.location=client.3des.pem\nssl.key.password=" + storePassword, ""},
	{"a key that is not encrypted, with a password", "MUTUAL", overTLS + "\nssl.keystore.type=PEM\nssl.keystore.location=client.key.pem\nssl.key.password=" + storePassword, ""},
	{"a key of OpenSSL's own form", "MUTUAL", overTLS + "\nssl.keystore.type=PEM\nssl.keystore.location=client.traditional.pem", ""},

	{"PLAIN", "SASL", asPlain + plainModule + bob + ";", ""},
	{"a wrong password", "SASL", asPlain + plainModule + `username="bob" password="Builder";`, ""},
	{"no semicolon", "SASL", asPlain + plainModule + bob, ""},
	{"a quote that is not escaped", "SASL", asPlain + plainModule + `username="bob" password="bui"lder";`, ""},
	{"escapes", "SASL", asPlain + plainModule + `username="\\142ob" password="b\\u\\ilder";`, ""},
	{"single quotes", "SASL", asPlain + plainModule + `username='bob' password='builder';`, ""},
	{"no quotes", "SASL", asPlain + plainModule + `username=bob password=builder;`, ""},
	{"comments", "SASL", asPlain + "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required /* password=\"x\"; */ \\\n   " + bob + "; // end", ""},
	{"two modules", "SASL", asPlain + plainModule + bob + "; a.B required;", ""},
	{"no login", "SASL", asPlain, ""},
	{"no user", "SASL", asPlain + plainModule + `password="builder";`, ""},
	{"an unknown module", "SASL", asPlain + "sasl.jaas.config=a.B required " + bob + ";", ""},
	{"the module of SCRAM", "SASL", asPlain + scramModule + bob + ";", ""},
	{"a mechanism in lower case", "SASL", strings.ToLower(asPlain) + plainModule + bob + ";", ""},
	{"no mechanism", "SASL", "security.protocol=SASL_PLAINTEXT\n" + plainModule + bob + ";", ""},
	{"no SASL", "SASL", "", ""},
	{"SASL to a plain listener", "PLAINTEXT", asPlain + plainModule + bob + ";", ""},
	{"SCRAM-SHA-256", "SASL", asScram + scramModule + `username="alice" password="wonderland";`, ""},
	{"SCRAM-SHA-512", "SASL", strings.Replace(asScram, "256", "512", 1) + scramModule + `username="alice" password="wonderland";`, ""},
	{"SCRAM with a wrong password", "SASL", asScram + scramModule + `username="alice" password="Wonderland";`, ""},
	{"SCRAM over TLS", "BOTH", strings.Replace(asScram, "PLAINTEXT", "SSL", 1) + scramModule + `username="alice" password="wonderland";` + trusted, ""},
	{"an unsecured token", "SASL", "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n" +
		`sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="bob";`, "an unsecured token"},

	{"a reference to a file", "SASL", "$PROVIDERS\n" + asPlain + plainModule + `username="bob" password="${file:secrets.properties:password}";`, ""},
	{"a reference to a directory", "SASL", "$PROVIDERS\n" + asPlain + plainModule + `username="bob" password="${dir:secrets:password}";`, ""},
	{"a reference to the environment", "TLS", "$PROVIDERS\n" + strings.Replace(overTLS, "server.pem", "${env:PWD}/server.pem", 1), ""},
	{"a reference to nothing", "SASL", "$PROVIDERS\n" + asPlain + plainModule + `username="bob" password="${file:secrets.properties:none}";`, ""},
	{"a reference to a missing file", "SASL", "$PROVIDERS\n" + asPlain + plainModule + `username="bob" password="${file:none.properties:password}";`, ""},
	{"a reference without providers", "SASL", asPlain + plainModule + `username="bob" password="${file:secrets.properties:password}";`, ""},
	{"an unknown provider", "SASL", "config.providers=x\nconfig.providers.x.class=a.B\n" + asPlain + plainModule + bob + ";", "a class of Java"},
}

const providers = `config.providers=file,dir,env
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider`

// runKeytool runs keytool for each of some lines of arguments, in one JVM.
func runKeytool(t *testing.T, dir string, lines []string) {
	t.Helper()
	source, err := filepath.Abs(filepath.Join("testdata", "Keytool.java"))
	if err != nil {
		t.Fatal(err)
	}
	args := append(append([]string{}, smallJVM...), "--add-exports", "java.base/sun.security.tools.keytool=ALL-UNNAMED", source)
	runCommand(t, dir, "java", append(args, lines...)...).mustSucceed(t, "keytool")
}

// clientFiles makes the files that the clients name, and the keystores of the listeners.
func clientFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	var lines []string
	run := func(line string) { lines = append(lines, strings.ReplaceAll(line, "PW", storePassword)) }
	for name, how := range map[string]string{
		"server": "-dname CN=localhost -ext SAN=dns:localhost -ext bc:c", "common": "-dname CN=localhost", "client": "-dname CN=client", "other": "-dname CN=other -ext SAN=dns:other",
		"old": "-dname CN=localhost -ext SAN=dns:localhost -ext bc:c -startdate -3d -validity 1", "signed": "-dname CN=signed", "expired": "-dname CN=expired",
	} {
		run("-genkeypair -alias node -keyalg EC -storetype PKCS12 -storepass PW -keystore " + name + ".p12 " + how)
	}
	for name, how := range map[string]string{"signed": "old.p12", "expired": "server.p12 -startdate -3d -validity 1"} {
		run("-certreq -alias node -storepass PW -keystore " + name + ".p12 -file request")
		run("-gencert -alias node -storepass PW -infile request -outfile answer -ext SAN=dns:localhost -keystore " + how)
		issuer, _, _ := strings.Cut(how, " ")
		run("-exportcert -alias node -storepass PW -file issuer -keystore " + issuer)
		run("-importcert -noprompt -alias issuer -storepass PW -file issuer -keystore " + name + ".p12")
		run("-importcert -noprompt -alias node -storepass PW -file answer -keystore " + name + ".p12")
	}
	text := map[string]string{}
	read := func(name string) string {
		t.Helper()
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	write := func(name, content string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	names := []string{"server", "common", "client", "other", "old"}
	for _, name := range names {
		run("-exportcert -rfc -alias node -storepass PW -file " + name + ".pem -keystore " + name + ".p12")
		run("-importcert -noprompt -alias node -storetype PKCS12 -storepass PW -file " + name + ".pem -keystore " + name + ".trusted.p12")
		run("-importcert -noprompt -alias node -storetype JKS -storepass PW -file " + name + ".pem -keystore " + name + ".trusted.jks")
		run("-importkeystore -srcstorepass PW -srckeystore " + name + ".p12 -deststoretype JKS -deststorepass PW -destkeystore " + name + ".jks")
	}
	run("-importkeystore -alias node -srcstorepass PW -srckeystore client.p12 -deststoretype JKS -deststorepass PW -destkeystore own.jks -destkeypass own-PW")
	runKeytool(t, dir, lines)
	for _, name := range names {
		key, _, _, err := pkcs12.DecodeChain([]byte(read(name+".p12")), storePassword)
		if err != nil {
			t.Fatal(err)
		}
		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			t.Fatal(err)
		}
		text[name], text[name+" key"] = strings.ReplaceAll(read(name+".pem"), "\r", ""), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
		write(name+".key.pem", text[name+" key"]+text[name])
	}
	write("client.after.pem", text["client"]+text["client key"])
	write("both.pem", text["other"]+text["server"])
	write("text.pem", "Bag Attributes\n    friendlyName: node\nsubject=CN = localhost\n\n"+text["server"])
	for name, how := range map[string]string{
		"encrypted": "pkcs8 -topk8 -passout pass:PW", "3des": "pkcs8 -topk8 -v1 PBE-SHA1-3DES -passout pass:PW", "traditional": "pkey -traditional",
	} {
		line := strings.ReplaceAll(how, "PW", storePassword) + " -in client.key.pem -out client." + name + ".pem"
		runCommand(t, dir, "openssl", strings.Fields(line)...).mustSucceed(t, line)
		write("client."+name+".pem", read("client."+name+".pem")+text["client"])
	}
	write("secrets.properties", "password=builder\n")
	if err := os.Mkdir(filepath.Join(dir, "secrets"), 0o700); err != nil {
		t.Fatal(err)
	}
	write("secrets/password", "builder")
	return text
}

// Whatever client.properties Kafka's own client connects with, kraftctl connects with, and no others.
func TestClientProperties(t *testing.T) {
	begin(t)
	k := theKafka(t, "4.3.1")
	n := newNode(t, k, 1, "broker,controller")
	dir := t.TempDir()
	text := clientFiles(t, dir)
	listeners, protocols := n.property("listeners"), "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT,BOTH:SASL_SSL"
	servers := map[string]string{"PLAINTEXT": fmt.Sprintf("localhost:%d", n.broker)}
	for name, keys := range map[string]string{
		"TLS": "server", "COMMON": "common", "OTHER": "other", "OLD": "old", "SIGNED": "signed", "EXPIRED": "expired", "MUTUAL": "server", "BOTH": "server", "SASL": "",
	} {
		servers[name] = fmt.Sprintf("localhost:%d", freePort(t))
		listeners += "," + name + "://" + servers[name]
		if keys != "" {
			n.useStore(strings.ToLower(name), "keystore", filepath.Join(dir, keys+".p12"))
		}
		if !strings.Contains(protocols, name+":") {
			protocols += "," + name + ":SSL"
		}
	}
	n.set("listeners", strings.Replace(strings.ReplaceAll(listeners, "127.0.0.1", "localhost"), fmt.Sprintf(",SASL_PLAINTEXT://localhost:%d", n.secure), "", 1))
	n.set("listener.security.protocol.map", protocols)
	n.set("listener.name.mutual.ssl.client.auth", "required")
	n.useStore("mutual", "truststore", filepath.Join(dir, "client.trusted.p12"))
	n.set("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER")
	n.set("listener.name.sasl.plain.sasl.jaas.config", `org.apache.kafka.common.security.plain.PlainLoginModule required user_bob="builder";`)
	n.set("listener.name.both.plain.sasl.jaas.config", `org.apache.kafka.common.security.plain.PlainLoginModule required user_bob="builder";`)
	for _, listener := range []string{"sasl", "both"} {
		for _, mechanism := range []string{"scram-sha-256", "scram-sha-512"} {
			n.set("listener.name."+listener+"."+mechanism+".sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required;")
		}
		n.set("listener.name."+listener+".oauthbearer.sasl.jaas.config",
			`org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="x";`)
	}
	dynamicQuorum(t, n)
	n.format(t, "--standalone", "--add-scram", alice, "--add-scram", strings.Replace(alice, "256", "512", 1))
	startAll(t, n)

	line := func(pem string) string { return strings.ReplaceAll(strings.TrimSpace(pem), "\n", " ") }
	fill := strings.NewReplacer("$PROVIDERS", providers, "$CONTINUED", strings.ReplaceAll(strings.TrimSpace(text["server"]), "\n", "\\n\\\n"),
		"$ONELINE", line(text["server"]), "$OTHERLINE", line(text["other"]), "$KEY", line(text["client key"]), "$CLIENT", line(text["client"]))
	source, err := filepath.Abs(filepath.Join("testdata", "Clients.java"))
	if err != nil {
		t.Fatal(err)
	}
	args := append(append([]string{}, smallJVM...), append(k.logging(t, "off"), "-cp", k.classpath, source)...)
	for i, c := range clients {
		file := fmt.Sprintf("%d.properties", i)
		if err := os.WriteFile(filepath.Join(dir, file), []byte(fill.Replace(c.properties)), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, servers[c.listener], file)
	}
	verdicts := strings.Split(runCommand(t, dir, "java", args...).mustSucceed(t, "Clients.java").stdout, "\n")
	for i, c := range clients {
		ours := runCommand(t, dir, kraftctl(t), "quorum", "status", "kafka://"+servers[c.listener], "--command-config", fmt.Sprintf("%d.properties", i), "--timeout", "20s")
		same := (ours.code == 0) == (verdicts[i] == "yes")
		t.Logf("%s: %t, %d\n%s\n%s", c.name, same, ours.code, verdicts[i], ours.stderr)
		if same != (c.differs == "") {
			t.Errorf("%s: Kafka says %s; kraftctl exits with %d: %s", c.name, verdicts[i], ours.code, ours.stderr)
		}
	}
}
