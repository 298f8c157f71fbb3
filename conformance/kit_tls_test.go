//go:build conformance

package conformance

import (
	"path/filepath"
	"testing"
)

// storePassword is the password of every keystore and truststore that the tests create.
const storePassword = "correct-horse"

// useTLS configures mutual TLS on the controller listener. All nodes share one certificate.
func useTLS(t *testing.T, nodes []*node) {
	t.Helper()
	keystore, truststore := keyStores(t)
	for _, n := range nodes {
		n.set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SSL")
		n.set("listener.name.controller.ssl.client.auth", "required")
		n.useStore("controller", "keystore", keystore)
		n.useStore("controller", "truststore", truststore)
	}
}

// useStore configures a PKCS12 file for a listener, whose name must be in lower case. The
// kind is "keystore" or "truststore".
func (n *node) useStore(listener, kind, file string) {
	prefix := "listener.name." + listener + ".ssl." + kind
	n.set(prefix+".location", file)
	n.set(prefix+".password", storePassword)
	n.set(prefix+".type", "PKCS12")
}

// keyStores creates a PKCS12 keystore with a self-signed certificate for localhost and a
// truststore that contains the certificate, and returns their paths. The genKeyArgs are
// added to "keytool -genkeypair".
func keyStores(t *testing.T, genKeyArgs ...string) (keystore, truststore string) {
	t.Helper()
	dir := t.TempDir()
	keystore = filepath.Join(dir, "keys.p12")
	truststore = filepath.Join(dir, "trusted.p12")
	certificate := filepath.Join(dir, "certificate")

	keytool := func(args ...string) {
		t.Helper()
		args = append(args, "-storetype", "PKCS12", "-storepass", storePassword)
		runCommand(t, dir, "keytool", args...).mustSucceed(t, "keytool")
	}
	genKey := []string{
		"-genkeypair", "-alias", "node", "-keyalg", "RSA", "-dname", "CN=localhost",
		"-ext", "SAN=dns:localhost,ip:127.0.0.1", "-keystore", keystore,
	}
	keytool(append(genKey, genKeyArgs...)...)
	keytool("-exportcert", "-alias", "node", "-keystore", keystore, "-file", certificate)
	keytool("-importcert", "-noprompt", "-alias", "node", "-keystore", truststore, "-file", certificate)
	return keystore, truststore
}
