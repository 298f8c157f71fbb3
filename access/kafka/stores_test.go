package kafka_test

// TestStoresOfJava in package conformance shows what Kafka does with stores like these.

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pavlo-v-chernykh/keystore-go/v4"

	"github.com/kraftctl/kraftctl/access/kafka"
)

// storeProperties returns the settings for a keystore and a truststore in testdata/stores.
func storeProperties(keys, trusted string) map[string]string {
	return map[string]string{
		"ssl.keystore.location":   filepath.Join("testdata", "stores", keys),
		"ssl.keystore.password":   password,
		"ssl.truststore.location": filepath.Join("testdata", "stores", trusted),
		"ssl.truststore.password": password,
	}
}

func TestTrustedCertificatesOfPKCS12(t *testing.T) {
	for trusted, wantTrust := range map[string]bool{
		"imported.p12": true, "unprotected.p12": true, "two-keys.p12": true, "chain.p12": false,
	} {
		stores, err := kafka.OpenStores(storeProperties("peer.p12", trusted), os.ReadFile)
		must(t, err)
		err = stores.VerifyPeer(stores, x509.ExtKeyUsageServerAuth, stores.Own[0].NotBefore)
		if (err == nil) != wantTrust {
			t.Errorf("VerifyPeer with %s = %v, want trust = %t", trusted, err, wantTrust)
		}
	}
}

func TestClientCertificateNeedsItsIssuerInTheTruststore(t *testing.T) {
	stores, err := kafka.OpenStores(storeProperties("peer.p12", "peer.p12"), os.ReadFile)
	must(t, err)

	now := stores.Own[0].NotBefore
	checkError(t, stores.VerifyPeer(stores, x509.ExtKeyUsageServerAuth, now), "")
	checkError(t, stores.VerifyPeer(stores, x509.ExtKeyUsageClientAuth, now), "unknown authority")
}

func TestChainOfPKCS12KeyHasOnlyItsIssuers(t *testing.T) {
	stores, err := kafka.OpenStores(storeProperties("imported.p12", "imported.p12"), os.ReadFile)
	must(t, err)

	var subjects string
	for _, cert := range stores.Own {
		subjects += cert.Subject.String() + " "
	}
	if want := "CN=node CN=ca "; subjects != want {
		t.Errorf("the chain is %q, want %q", subjects, want)
	}
}

// An error that is not ErrUnsupported makes preflight predict that Kafka will fail to start.
func TestOnlyCertainFailuresAreBlamedOnTheStore(t *testing.T) {
	truncate := func(name string) ([]byte, error) {
		data, err := os.ReadFile(name)
		return data[:len(data)/2], err
	}
	tests := []struct {
		keys, key, value string
		isTruncated      bool
		wantUnsupported  bool
	}{
		{keys: "two-keys.p12", wantUnsupported: true},
		{keys: "no-mac.p12", wantUnsupported: true},
		{keys: "rsa-pss.p12", wantUnsupported: true},
		{keys: "sha1.p12", wantUnsupported: true},
		{keys: "peer.p12", key: "ssl.keystore.type", value: "JCEKS", wantUnsupported: true},
		{keys: "peer.p12", key: "ssl.keystore.type", value: "p12"},
		{keys: "peer.p12", key: "ssl.keystore.password", value: "guess"},
		{keys: "peer.p12", key: "ssl.key.password", value: "guess"},
		{keys: "peer.p12", isTruncated: true},
		{keys: "README.md"},
	}
	for _, test := range tests {
		properties := storeProperties(test.keys, "imported.p12")
		properties[test.key] = test.value
		read := os.ReadFile
		if test.isTruncated {
			read = truncate
		}
		_, err := kafka.OpenStores(properties, read)
		if err == nil || errors.Is(err, kafka.ErrUnsupported) != test.wantUnsupported {
			t.Errorf("%+v: OpenStores = %v", test, err)
		}
	}
}

// Like Java, the client presents the key that the server's authorities have signed.
func TestConnectWithSeveralKeys(t *testing.T) {
	node := newIdentity(t, time.Now().Add(time.Hour))
	server := node.serveTLS(t, controller, tls.RequireAndVerifyClientCert)

	const latin1Password = "gr\xfc\xdfe-dich"
	otherCA := newIdentity(t, time.Now().Add(time.Hour))
	otherCA.cert.RawSubject = nil // makes issue use the changed name
	otherCA.cert.Subject.CommonName = "other"
	store := keystore.New()
	for alias, id := range map[string]identity{"a": otherCA.issue(t, otherCA.cert.NotAfter), "b": node} {
		chain := []keystore.Certificate{{Type: "X509", Content: id.cert.Raw}}
		entry := keystore.PrivateKeyEntry{PrivateKey: id.der, CertificateChain: chain}
		must(t, store.SetPrivateKeyEntry(alias, entry, []byte(latin1Password)))
	}
	file := filepath.Join(t.TempDir(), "keys.jks")
	must(t, os.WriteFile(file, encodeJKS(t, store), 0o600))

	options := trusting(t, node)
	options.Settings.Properties["ssl.keystore.location"] = file
	options.Settings.Properties["ssl.keystore.password"] = password
	options.Settings.Properties["ssl.key.password"] = "grüße-dich"
	_, err := describe(t, options, server)
	must(t, err)
}
