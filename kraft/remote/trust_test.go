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

// TestCertificates finds what keeps others from accepting a node's certificate.
func TestCertificates(t *testing.T) {
	open := func(own, trusts identity) (*remote.Stores, error) {
		keys, _ := own.stores(t)
		_, trusted := trusts.stores(t)
		return remote.OpenStores(map[string]string{
			"ssl.keystore.location": keys["PKCS12"], "ssl.keystore.password": password, "ssl.truststore.type": "PEM", "ssl.truststore.location": trusted["PEM"],
		}, os.ReadFile)
	}
	a, old := newIdentity(t, time.Now().Add(time.Hour)), newIdentity(t, time.Now().Add(-time.Minute))
	node, err := open(a, old)
	must(t, err)
	other, err := open(old, old)
	must(t, err)
	if err := node.Trust(other, x509.ExtKeyUsageServerAuth, time.Time{}); err != nil {
		t.Errorf("an old certificate is trusted when it is in the truststore itself: %v", err)
	}
	if node.Trust(node, x509.ExtKeyUsageServerAuth, time.Time{}) == nil {
		t.Error("the node trusts an authority that is not in its truststore")
	}
	for host, want := range map[string]bool{"127.0.0.1": true, "10.0.0.1": false, "node": true, "broker1": false} {
		if node.Names(host) != want {
			t.Errorf("the certificate is for %s: %v", host, !want)
		}
	}
	keys, _ := identity{cert: a.cert, key: old.key, der: old.der}.stores(t)
	for form, file := range keys {
		properties := map[string]string{"ssl.keystore.location": file, "ssl.keystore.password": password}
		if form == "PEM" {
			properties = map[string]string{"ssl.keystore.location": file, "ssl.keystore.type": form}
		}
		_, err := remote.OpenStores(properties, os.ReadFile)
		if err == nil || !strings.Contains(err.Error(), "does not match") {
			t.Errorf("%s with the key of another certificate: %v", form, err)
		}
	}
}

// TestNames has the verdicts of HostnameChecker, of Java 17.
func TestNames(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	for _, c := range []struct {
		common string
		names  []string
		want   string
	}{
		{"*.example.com", nil, "kafka-12.example.com KAFKA.example.com"},
		{"localhost", nil, "localhost"},
		{"localhost", []string{"x.com"}, "x.com"},
		{"10.0.0.1", nil, ""},
		{"x", []string{"kafka-*.example.com"}, "kafka-12.example.com"},
		{"x", []string{"*.*.example.com"}, "a.b.example.com"},
		{"x", []string{"kafka-0.*.svc"}, "kafka-0.kafka.svc"},
		{"x", []string{"*.com"}, "x.com"},
		{"x", []string{"*", "a.*"}, ""},
	} {
		template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: c.common}, DNSNames: c.names}
		raw, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
		must(t, err)
		cert, err := x509.ParseCertificate(raw)
		must(t, err)
		var got []string
		for _, host := range []string{"localhost", "kafka-0.kafka.svc", "a.b.example.com", "x.com", "kafka-12.example.com", "KAFKA.example.com", "10.0.0.1"} {
			if (&remote.Stores{Own: []*x509.Certificate{cert}}).Names(host) {
				got = append(got, host)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s %q is for %q, want %s", c.common, c.names, got, c.want)
		}
	}
}
