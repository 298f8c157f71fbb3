package kafka_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
)

// openStores returns the stores of a node that has the identity own and trusts only authority.
func openStores(t *testing.T, own, authority identity) *kafka.Stores {
	t.Helper()
	keystores, _ := own.stores(t)
	_, truststores := authority.stores(t)
	stores, err := kafka.OpenStores(map[string]string{
		"ssl.keystore.location":   keystores["PKCS12"],
		"ssl.keystore.password":   password,
		"ssl.truststore.type":     "PEM",
		"ssl.truststore.location": truststores["PEM"],
	}, os.ReadFile)
	must(t, err)
	return stores
}

func TestVerifyPeer(t *testing.T) {
	valid := newIdentity(t, time.Now().Add(time.Hour))
	expired := newIdentity(t, time.Now().Add(-time.Minute))
	node := openStores(t, valid, expired)
	expiredPeer := openStores(t, expired, expired)

	if err := node.VerifyPeer(expiredPeer, x509.ExtKeyUsageServerAuth, time.Time{}); err != nil {
		t.Errorf("VerifyPeer of an expired certificate in the truststore = %v, want nil", err)
	}
	if err := node.VerifyPeer(node, x509.ExtKeyUsageServerAuth, time.Time{}); err == nil {
		t.Error("VerifyPeer of a certificate that is not in the truststore = nil, want an error")
	}
}

func TestMatchesHostOfKeystore(t *testing.T) {
	// The certificate has the common name "node" and the IP address 127.0.0.1.
	id := newIdentity(t, time.Now().Add(time.Hour))
	node := openStores(t, id, id)

	wantByHost := map[string]bool{"127.0.0.1": true, "10.0.0.1": false, "node": true, "broker1": false}
	for host, want := range wantByHost {
		if got := node.MatchesHost(host); got != want {
			t.Errorf("MatchesHost(%q) = %t, want %t", host, got, want)
		}
	}
}

func TestOpenStoresRejectsKeyOfAnotherCertificate(t *testing.T) {
	certOwner := newIdentity(t, time.Now().Add(time.Hour))
	keyOwner := newIdentity(t, time.Now().Add(time.Hour))
	mismatched := identity{cert: certOwner.cert, key: keyOwner.key, der: keyOwner.der}
	keystores, _ := mismatched.stores(t)

	for storeType, file := range keystores {
		t.Run(storeType, func(t *testing.T) {
			properties := map[string]string{"ssl.keystore.location": file}
			if storeType == "PEM" {
				properties["ssl.keystore.type"] = storeType
			} else {
				properties["ssl.keystore.password"] = password
			}
			_, err := kafka.OpenStores(properties, os.ReadFile)
			checkError(t, err, "does not match")
		})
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
		name       string
		commonName string
		dnsNames   []string
		want       []string // the matching hosts
	}{
		{
			name: "wildcard in the common name", commonName: "*.example.com",
			want: []string{"kafka-12.example.com", "KAFKA.example.com"},
		},
		{name: "common name", commonName: "localhost", want: []string{"localhost"}},
		{name: "DNS name comes first", commonName: "localhost", dnsNames: []string{"x.com"}, want: []string{"x.com"}},
		{name: "IP address as the common name", commonName: "10.0.0.1"},
		{name: "partial wildcard", dnsNames: []string{"kafka-*.example.com"}, want: []string{"kafka-12.example.com"}},
		{name: "two wildcards", dnsNames: []string{"*.*.example.com"}, want: []string{"a.b.example.com"}},
		{name: "inner wildcard", dnsNames: []string{"kafka-0.*.svc"}, want: []string{"kafka-0.kafka.svc"}},
		{name: "wildcard below a top-level domain", dnsNames: []string{"*.com"}, want: []string{"x.com"}},
		{name: "wildcard in the last label", dnsNames: []string{"*", "a.*"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			template := &x509.Certificate{
				SerialNumber: big.NewInt(1),
				Subject:      pkix.Name{CommonName: test.commonName},
				DNSNames:     test.dnsNames,
			}
			raw, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
			must(t, err)
			cert, err := x509.ParseCertificate(raw)
			must(t, err)
			stores := &kafka.Stores{Own: []*x509.Certificate{cert}}

			var got []string
			for _, host := range hosts {
				if stores.MatchesHost(host) {
					got = append(got, host)
				}
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("MatchesHost is true for %q, want %q", got, test.want)
			}
		})
	}
}
