package remote_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Stores detects an untrusted issuer, a wrong host name, and a key of another certificate.
func TestStoresVerification(t *testing.T) {
	open := func(own, trusts identity) (*remote.Stores, error) {
		keys, _ := own.stores(t)
		_, trusted := trusts.stores(t)
		return remote.OpenStores(map[string]string{
			"ssl.keystore.location":   keys["PKCS12"],
			"ssl.keystore.password":   password,
			"ssl.truststore.type":     "PEM",
			"ssl.truststore.location": trusted["PEM"],
		}, os.ReadFile)
	}
	valid := newIdentity(t, time.Now().Add(time.Hour))
	expired := newIdentity(t, time.Now().Add(-time.Minute))
	node, err := open(valid, expired)
	must(t, err)
	other, err := open(expired, expired)
	must(t, err)

	if err := node.VerifyPeer(other, x509.ExtKeyUsageServerAuth, time.Time{}); err != nil {
		t.Errorf("Trust of an expired certificate in the truststore = %v, want nil", err)
	}
	if node.VerifyPeer(node, x509.ExtKeyUsageServerAuth, time.Time{}) == nil {
		t.Error("the node trusts an authority that is not in its truststore")
	}

	for host, want := range map[string]bool{"127.0.0.1": true, "10.0.0.1": false, "node": true, "broker1": false} {
		if node.MatchesHost(host) != want {
			t.Errorf("Names(%q) = %t, want %t", host, !want, want)
		}
	}

	keys, _ := identity{cert: valid.cert, key: expired.key, der: expired.der}.stores(t)
	for storeType, file := range keys {
		properties := map[string]string{"ssl.keystore.location": file, "ssl.keystore.password": password}
		if storeType == "PEM" {
			properties = map[string]string{"ssl.keystore.location": file, "ssl.keystore.type": storeType}
		}
		_, err := remote.OpenStores(properties, os.ReadFile)
		if err == nil || !strings.Contains(err.Error(), "does not match") {
			t.Errorf("%s with the key of another certificate: got %v, want a mismatch", storeType, err)
		}
	}
}

// The expected results are those of HostnameChecker in Java 17.
func TestHostNameMatching(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	hosts := []string{
		"localhost", "kafka-0.kafka.svc", "a.b.example.com", "x.com", "kafka-12.example.com", "KAFKA.example.com",
		"10.0.0.1",
	}

	tests := []struct {
		commonName string
		names      []string
		want       string // the matching hosts
	}{
		{commonName: "*.example.com", want: "kafka-12.example.com KAFKA.example.com"},
		{commonName: "localhost", want: "localhost"},
		{commonName: "localhost", names: []string{"x.com"}, want: "x.com"},
		{commonName: "10.0.0.1"},
		{commonName: "x", names: []string{"kafka-*.example.com"}, want: "kafka-12.example.com"},
		{commonName: "x", names: []string{"*.*.example.com"}, want: "a.b.example.com"},
		{commonName: "x", names: []string{"kafka-0.*.svc"}, want: "kafka-0.kafka.svc"},
		{commonName: "x", names: []string{"*.com"}, want: "x.com"},
		{commonName: "x", names: []string{"*", "a.*"}},
	}
	for _, test := range tests {
		template := &x509.Certificate{
			SerialNumber: big.NewInt(1),
			Subject:      pkix.Name{CommonName: test.commonName},
			DNSNames:     test.names,
		}
		raw, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
		must(t, err)
		cert, err := x509.ParseCertificate(raw)
		must(t, err)

		var got []string
		for _, host := range hosts {
			if (&remote.Stores{Own: []*x509.Certificate{cert}}).MatchesHost(host) {
				got = append(got, host)
			}
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s %q is for %q, want %s", test.commonName, test.names, got, test.want)
		}
	}
}
