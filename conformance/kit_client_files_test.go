//go:build conformance

package conformance

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"software.sslmate.com/src/go-pkcs12"
)

// This file creates the keystores, certificates and listeners of TestClientProperties.

// runKeytool runs keytool once for each line of arguments. All runs share one JVM.
func runKeytool(t *testing.T, dir string, lines []string) {
	t.Helper()
	source, err := filepath.Abs(filepath.Join("testdata", "Keytool.java"))
	if err != nil {
		t.Fatal(err)
	}
	exports := []string{"--add-exports", "java.base/sun.security.tools.keytool=ALL-UNNAMED"}
	runCommand(t, dir, "java", slices.Concat(smallJVM, exports, []string{source}, lines)...).mustSucceed(t, "keytool")
}

// selfSignedKeys are the keys for which certificates and truststores are exported.
var selfSignedKeys = []string{"server", "common", "client", "other", "old"}

// keytoolCommands returns the keytool invocations that create all keystores, truststores
// and certificates.
func keytoolCommands() []string {
	var lines []string
	// In format, PW stands for storePassword.
	add := func(format string, args ...any) {
		lines = append(lines, strings.ReplaceAll(fmt.Sprintf(format, args...), "PW", storePassword))
	}

	keyOptions := map[string]string{
		"server":  "-dname CN=localhost -ext SAN=dns:localhost -ext bc:c",
		"common":  "-dname CN=localhost",
		"client":  "-dname CN=client",
		"other":   "-dname CN=other -ext SAN=dns:other",
		"old":     "-dname CN=localhost -ext SAN=dns:localhost -ext bc:c -startdate -3d -validity 1",
		"signed":  "-dname CN=signed",
		"expired": "-dname CN=expired",
	}
	for name, options := range keyOptions {
		add("-genkeypair -alias node -keyalg EC -storetype PKCS12 -storepass PW -keystore %s.p12 %s", name, options)
	}

	// "signed" is a valid certificate of an expired authority, and "expired" is an expired
	// certificate of a valid authority.
	signedKeys := []struct{ name, issuer, options string }{
		{name: "signed", issuer: "old.p12"},
		{name: "expired", issuer: "server.p12", options: " -startdate -3d -validity 1"},
	}
	for _, key := range signedKeys {
		add("-certreq -alias node -storepass PW -keystore %s.p12 -file request", key.name)
		add("-gencert -alias node -storepass PW -infile request -outfile answer "+
			"-ext SAN=dns:localhost -keystore %s%s", key.issuer, key.options)
		add("-exportcert -alias node -storepass PW -file issuer -keystore %s", key.issuer)
		add("-importcert -noprompt -alias issuer -storepass PW -file issuer -keystore %s.p12", key.name)
		add("-importcert -noprompt -alias node -storepass PW -file answer -keystore %s.p12", key.name)
	}

	for _, name := range selfSignedKeys {
		add("-exportcert -rfc -alias node -storepass PW -file %[1]s.pem -keystore %[1]s.p12", name)
		add("-importcert -noprompt -alias node -storetype PKCS12 -storepass PW "+
			"-file %[1]s.pem -keystore %[1]s.trusted.p12", name)
		add("-importcert -noprompt -alias node -storetype JKS -storepass PW "+
			"-file %[1]s.pem -keystore %[1]s.trusted.jks", name)
		add("-importkeystore -srcstorepass PW -srckeystore %[1]s.p12 "+
			"-deststoretype JKS -deststorepass PW -destkeystore %[1]s.jks", name)
	}

	// In own.jks, the key has a different password than the store.
	add("-importkeystore -alias node -srcstorepass PW -srckeystore client.p12 " +
		"-deststoretype JKS -deststorepass PW -destkeystore own.jks -destkeypass own-PW")
	return lines
}

// writeClientFiles creates the listeners' keystores and the files that the clientCases refer
// to. It returns the certificates and private keys of the selfSignedKeys in PEM format.
func writeClientFiles(t *testing.T, dir string) (certs, keys map[string]string) {
	t.Helper()
	read := func(name string) string { return mustReadFile(t, filepath.Join(dir, name)) }
	write := func(name, content string) { mustWriteFile(t, filepath.Join(dir, name), content, 0o600) }
	runKeytool(t, dir, keytoolCommands())

	certs = map[string]string{}
	keys = map[string]string{}
	for _, name := range selfSignedKeys {
		key, _, _, err := pkcs12.DecodeChain([]byte(read(name+".p12")), storePassword)
		if err != nil {
			t.Fatal(err)
		}
		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			t.Fatal(err)
		}
		certs[name] = strings.ReplaceAll(read(name+".pem"), "\r", "")
		keys[name] = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
		write(name+".key.pem", keys[name]+certs[name])
	}
	write("client.after.pem", certs["client"]+keys["client"])
	write("both.pem", certs["other"]+certs["server"])
	write("text.pem", "Bag Attributes\n    friendlyName: node\nsubject=CN = localhost\n\n"+certs["server"])

	conversions := map[string]string{
		"client.encrypted.pem":   "pkcs8 -topk8 -passout pass:" + storePassword,
		"client.3des.pem":        "pkcs8 -topk8 -v1 PBE-SHA1-3DES -passout pass:" + storePassword,
		"client.traditional.pem": "pkey -traditional",
	}
	for file, command := range conversions {
		line := command + " -in client.key.pem -out " + file
		runCommand(t, dir, "openssl", strings.Fields(line)...).mustSucceed(t, line)
		write(file, read(file)+certs["client"])
	}

	// The file and directory config providers read bob's password from here.
	write("secrets.properties", "password=builder\n")
	if err := os.Mkdir(filepath.Join(dir, "secrets"), 0o700); err != nil {
		t.Fatal(err)
	}
	write("secrets/password", "builder")
	return certs, keys
}

// addClientListeners configures the listeners that the clientCases use, with the keystores
// in dir. It returns their addresses by listener name.
func addClientListeners(t *testing.T, n *node, dir string) map[string]string {
	t.Helper()
	added := []struct {
		name, protocol string
		keystore       string // empty without TLS
	}{
		{name: "SASL", protocol: "SASL_PLAINTEXT"},
		{name: "BOTH", protocol: "SASL_SSL", keystore: "server.p12"},
		{name: "TLS", protocol: "SSL", keystore: "server.p12"},
		{name: "COMMON", protocol: "SSL", keystore: "common.p12"},
		{name: "OTHER", protocol: "SSL", keystore: "other.p12"},
		{name: "OLD", protocol: "SSL", keystore: "old.p12"},
		{name: "SIGNED", protocol: "SSL", keystore: "signed.p12"},
		{name: "EXPIRED", protocol: "SSL", keystore: "expired.p12"},
		{name: "MUTUAL", protocol: "SSL", keystore: "server.p12"},
	}

	// The certificates are issued for localhost, and SASL replaces the default SASL listener.
	listeners := strings.ReplaceAll(n.property("listeners"), "127.0.0.1", "localhost")
	listeners = strings.Replace(listeners, fmt.Sprintf(",SASL_PLAINTEXT://localhost:%d", n.saslPort), "", 1)
	protocols := "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"
	addresses := map[string]string{"PLAINTEXT": fmt.Sprintf("localhost:%d", n.brokerPort)}
	for _, listener := range added {
		address := fmt.Sprintf("localhost:%d", freePort(t))
		addresses[listener.name] = address
		listeners += "," + listener.name + "://" + address
		protocols += "," + listener.name + ":" + listener.protocol
		if listener.keystore != "" {
			n.useStore(strings.ToLower(listener.name), "keystore", filepath.Join(dir, listener.keystore))
		}
	}
	n.set("listeners", listeners)
	n.set("listener.security.protocol.map", protocols)

	n.set("listener.name.mutual.ssl.client.auth", "required")
	n.useStore("mutual", "truststore", filepath.Join(dir, "client.trusted.p12"))
	enableSASLMechanisms(n, "sasl", "both")
	return addresses
}

// enableSASLMechanisms enables PLAIN for the user bob, SCRAM and OAUTHBEARER on listeners,
// whose names must be in lower case.
func enableSASLMechanisms(n *node, listeners ...string) {
	const security = "org.apache.kafka.common.security."
	jaasByMechanism := map[string]string{
		"plain":         security + `plain.PlainLoginModule required user_bob="builder";`,
		"scram-sha-256": security + "scram.ScramLoginModule required;",
		"scram-sha-512": security + "scram.ScramLoginModule required;",
		"oauthbearer":   security + `oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="x";`,
	}
	n.set("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER")
	for _, listener := range listeners {
		for mechanism, jaas := range jaasByMechanism {
			n.set("listener.name."+listener+"."+mechanism+".sasl.jaas.config", jaas)
		}
	}
}
