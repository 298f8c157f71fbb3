package kafka_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// identity is a private key with a certificate for 127.0.0.1. It can also act as a
// certificate authority.
type identity struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	der  []byte // the key in PKCS#8 format
}

// newIdentity returns an identity with a self-signed certificate.
func newIdentity(t *testing.T, notAfter time.Time) identity {
	t.Helper()
	return identity{}.issue(t, notAfter)
}

// issue returns a new identity whose certificate is signed by id. If id is the zero identity,
// the certificate is self-signed.
func (id identity) issue(t *testing.T, notAfter time.Time) identity {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: "node"},
		NotBefore:             time.Now().Add(-time.Hour),
		NotAfter:              notAfter,
		IPAddresses:           []net.IP{net.IPv4(127, 0, 0, 1)},
		IsCA:                  true,
		BasicConstraintsValid: true,
	}

	parent := id.cert
	signer := id.key
	if parent == nil {
		parent = template
		signer = key
	}
	raw, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	must(t, err)
	cert, err := x509.ParseCertificate(raw)
	must(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	return identity{cert: cert, key: key, der: der}
}

// password protects all keystores and keys in the tests.
const password = "correct-horse"

// stores writes id as a keystore and as a truststore, and returns their paths by store type.
func (id identity) stores(t *testing.T) (keys, trusted map[string]string) {
	t.Helper()
	dir := t.TempDir()
	write := func(name string, data []byte) string {
		t.Helper()
		path := filepath.Join(dir, name)
		must(t, os.WriteFile(path, data, 0o600))
		return path
	}

	cert := keystore.Certificate{Type: "X509", Content: id.cert.Raw}
	keyEntry := keystore.PrivateKeyEntry{PrivateKey: id.der, CertificateChain: []keystore.Certificate{cert}}
	jksKey := keystore.New()
	must(t, jksKey.SetPrivateKeyEntry("node", keyEntry, []byte(password)))
	jksCert := keystore.New()
	must(t, jksCert.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{Certificate: cert}))

	p12Key, err := pkcs12.Modern.Encode(id.key, id.cert, nil, password)
	must(t, err)
	p12Cert, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{id.cert}, password)
	must(t, err)
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: id.cert.Raw})
	keyPEM := append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: id.der}), certPEM...)

	keys = map[string]string{
		"JKS":    write("key.jks", encodeJKS(t, jksKey)),
		"PKCS12": write("key.p12", p12Key),
		"PEM":    write("key.pem", keyPEM),
	}
	trusted = map[string]string{
		"JKS":    write("ca.jks", encodeJKS(t, jksCert)),
		"PKCS12": write("ca.p12", p12Cert),
		"PEM":    write("ca.pem", certPEM),
	}
	return keys, trusted
}

func encodeJKS(t *testing.T, store keystore.KeyStore) []byte {
	t.Helper()
	var encoded bytes.Buffer
	must(t, store.Store(&encoded, []byte(password)))
	return encoded.Bytes()
}

// serveTLS runs server behind TLS with id as its certificate and its only trusted authority.
func (id identity) serveTLS(t *testing.T, server simulate.Server, clientAuth tls.ClientAuthType) string {
	t.Helper()
	pool := x509.NewCertPool()
	pool.AddCert(id.cert)
	config := &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{id.cert.Raw}, PrivateKey: id.key}},
		ClientAuth:   clientAuth,
		ClientCAs:    pool,
	}
	return serve(t, func(l net.Listener) { server.Serve(tls.NewListener(l, config)) })
}

// trusting returns options for TLS with the certificate of id as the only trusted one.
func trusting(t *testing.T, id identity) kafka.Options {
	t.Helper()
	_, trusted := id.stores(t)
	return kafka.Options{Settings: kafka.Settings{Properties: map[string]string{
		"security.protocol":       "SSL",
		"ssl.truststore.type":     "PEM",
		"ssl.truststore.location": trusted["PEM"],
	}}}
}
