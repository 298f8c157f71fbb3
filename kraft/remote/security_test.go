package remote_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/xdg-go/scram"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// identity is a key and its certificate, which signs itself and names 127.0.0.1.
type identity struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	der  []byte // of the key
}

func newIdentity(t *testing.T, until time.Time) identity {
	t.Helper()
	return identity{}.signs(t, until)
}

// signs makes a key with a certificate that the identity has signed, or itself for none.
func (id identity) signs(t *testing.T, until time.Time) identity {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "node"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: until,
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
	}
	parent, signer := id.cert, id.key
	if parent == nil {
		parent, signer = template, key
	}
	raw, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	must(t, err)
	cert, err := x509.ParseCertificate(raw)
	must(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	return identity{cert, key, der}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const password = "correct-horse"

// stores writes the identity in each form, as a keystore and as a truststore.
func (id identity) stores(t *testing.T) (keys, trusted map[string]string) {
	t.Helper()
	dir := t.TempDir()
	write := func(name string, data []byte, err error) string {
		t.Helper()
		must(t, err)
		path := filepath.Join(dir, name)
		must(t, os.WriteFile(path, data, 0o600))
		return path
	}
	jks := func(fill func(keystore.KeyStore) error) ([]byte, error) {
		var out strings.Builder
		store := keystore.New()
		err := errors.Join(fill(store), store.Store(&out, []byte(password)))
		return []byte(out.String()), err
	}
	cert := keystore.Certificate{Type: "X509", Content: id.cert.Raw}
	jksKey, err := jks(func(s keystore.KeyStore) error {
		entry := keystore.PrivateKeyEntry{PrivateKey: id.der, CertificateChain: []keystore.Certificate{cert}}
		return s.SetPrivateKeyEntry("node", entry, []byte(password))
	})
	must(t, err)
	jksCert, err := jks(func(s keystore.KeyStore) error {
		return s.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{Certificate: cert})
	})
	must(t, err)
	p12Key, err := pkcs12.Modern.Encode(id.key, id.cert, nil, password)
	must(t, err)
	p12Cert, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{id.cert}, password)
	must(t, err)
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: id.cert.Raw})
	keyPEM := append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: id.der}), certPEM...)
	return map[string]string{"JKS": write("key.jks", jksKey, nil), "PKCS12": write("key.p12", p12Key, nil), "PEM": write("key.pem", keyPEM, nil)},
		map[string]string{"JKS": write("ca.jks", jksCert, nil), "PKCS12": write("ca.p12", p12Cert, nil), "PEM": write("ca.pem", certPEM, nil)}
}

// serveTLS is controller behind TLS that requires a client certificate, if it may.
func (id identity) serveTLS(t *testing.T, server simulate.Server, clients tls.ClientAuthType) string {
	t.Helper()
	pool := x509.NewCertPool()
	pool.AddCert(id.cert)
	config := &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{id.cert.Raw}, PrivateKey: id.key}}, ClientAuth: clients, ClientCAs: pool,
	}
	return serve(t, func(l net.Listener) { server.Serve(tls.NewListener(l, config)) })
}

// TestStores reads keys and trusted certificates in every form that Kafka reads.
func TestStores(t *testing.T) {
	node := newIdentity(t, time.Now().Add(time.Hour))
	server := node.serveTLS(t, controller, tls.RequireAndVerifyClientCert)
	keys, trusted := node.stores(t)
	for form := range keys {
		properties := map[string]string{
			"security.protocol": "SSL", "ssl.keystore.location": keys[form], "ssl.keystore.password": password,
			"ssl.truststore.location": trusted[form], "ssl.truststore.password": password,
		}
		if form == "PEM" {
			properties = map[string]string{
				"security.protocol": "SSL", "ssl.keystore.location": keys[form], "ssl.keystore.type": form,
				"ssl.truststore.location": trusted[form], "ssl.truststore.type": form,
			}
		}
		if _, err := describe(t, remote.Options{Properties: properties}, server); err != nil {
			t.Errorf("%s: %v", form, err)
		}
		if form == "PEM" {
			continue
		}
		properties["ssl.keystore.password"] = "guess"
		if _, err := describe(t, remote.Options{Properties: properties}, server); err == nil || !strings.Contains(err.Error(), "ssl.keystore.location: ") {
			t.Errorf("%s with a wrong password: %v", form, err)
		}
	}
}

// TestTLSFaults says what is wrong with a certificate.
func TestTLSFaults(t *testing.T) {
	node, old := newIdentity(t, time.Now().Add(time.Hour)), newIdentity(t, time.Now().Add(-time.Minute))
	_, trusted := node.stores(t)
	_, trustedOld := old.stores(t)
	plain, any, own := serve(t, controller.Serve), node.serveTLS(t, controller, tls.NoClientCert), node.serveTLS(t, controller, tls.RequireAndVerifyClientCert)
	for _, c := range []struct{ server, trusted, want, hint string }{
		{any, trusted["PEM"], "", ""},
		{any, trustedOld["PEM"], "certificate that is not trusted", "ssl.truststore.location"},
		{old.serveTLS(t, controller, tls.NoClientCert), trustedOld["PEM"], "", ""}, // Java does not look at the dates of what is in the truststore
		{old.signs(t, time.Now().Add(time.Hour)).serveTLS(t, controller, tls.NoClientCert), trustedOld["PEM"], "", ""},
		{node.signs(t, time.Now().Add(-time.Minute)).serveTLS(t, controller, tls.NoClientCert), trusted["PEM"], "the certificate of CN=node is only valid from", "renew"},
		{own, trusted["PEM"], "requires a client certificate", "ssl.keystore.location"},
		{plain, trusted["PEM"], "did not accept a TLS handshake", "security.protocol"},
	} {
		_, err := describe(t, remote.Options{Properties: map[string]string{"security.protocol": "SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": c.trusted}}, c.server)
		known, _ := errors.AsType[*fault.Error](err)
		if c.want == "" && err == nil {
			continue
		}
		if known == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(known.Hint, c.hint) {
			t.Errorf("%v (%+v), want %q and %q", err, known, c.want, c.hint)
		}
	}
	if _, err := describe(t, remote.Options{}, any); err == nil || !strings.Contains(err.Error(), "closed the connection") {
		t.Errorf("in plain text: %v", err)
	}
}

func TestServerNameThroughTunnel(t *testing.T) {
	node := newIdentity(t, time.Now().Add(time.Hour))
	server := node.serveTLS(t, controller, tls.NoClientCert)
	_, trusted := node.stores(t)
	o := remote.Options{
		Properties: map[string]string{
			"security.protocol":       "SSL",
			"ssl.truststore.type":     "PEM",
			"ssl.truststore.location": trusted["PEM"],
		},
		Dial: func(context.Context, string) (net.Conn, error) { return net.Dial("tcp", server) },
	}

	if _, err := describe(t, o, "127.0.0.1:1"); err != nil {
		t.Errorf("the name in the certificate: got %v, want no error", err)
	}
	_, err := describe(t, o, "controller:9093")
	if err == nil || !strings.Contains(err.Error(), "does not match its host name") {
		t.Errorf("another name: got %v, want a mismatch of the host name", err)
	}
}

// TestServerName takes the certificate for the advertised name when the server is reached by another address, and any name where the
// check is switched off.
func TestServerName(t *testing.T) {
	node := newIdentity(t, time.Now().Add(time.Hour))
	server := node.serveTLS(t, controller, tls.NoClientCert)
	_, trusted := node.stores(t)
	o := remote.Options{
		Properties: map[string]string{"security.protocol": "SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": trusted["PEM"]},
		Resolve:    map[string]string{"controller:9093": server, "127.0.0.1:1": server},
	}
	if _, err := describe(t, o, "127.0.0.1:1"); err != nil {
		t.Error(err)
	}
	if _, err := describe(t, o, "controller:9093"); err == nil || !strings.Contains(err.Error(), "does not match its host name") {
		t.Error(err)
	}
	o.Properties["ssl.endpoint.identification.algorithm"] = ""
	if _, err := describe(t, o, "controller:9093"); err != nil {
		t.Error(err)
	}
	stranger := newIdentity(t, time.Now().Add(time.Hour)).serveTLS(t, controller, tls.NoClientCert)
	if _, err := describe(t, o, stranger); err == nil || !strings.Contains(err.Error(), "not trusted") {
		t.Error(err)
	}
}

// withLogin is controller for those who log in as alice.
func withLogin(t *testing.T) simulate.Server {
	t.Helper()
	client, err := scram.SHA256.NewClient("alice", "won\"der", "")
	must(t, err)
	known, err := client.GetStoredCredentialsWithError(scram.KeyFactors{Salt: "salt", Iters: 4096})
	must(t, err)
	users, err := scram.SHA256.NewServer(func(string) (scram.StoredCredentials, error) { return known, nil })
	must(t, err)
	var login *scram.ServerConversation
	mechanism := ""
	server := simulate.Server{
		int16(kmsg.SASLHandshake): func(req kmsg.Request) kmsg.Response {
			resp := kmsg.NewPtrSASLHandshakeResponse()
			mechanism, login = req.(*kmsg.SASLHandshakeRequest).Mechanism, users.NewConversation()
			if resp.SupportedMechanisms = []string{"PLAIN", "SCRAM-SHA-256"}; mechanism == "SCRAM-SHA-512" {
				resp.ErrorCode = 33
			}
			return resp
		},
		int16(kmsg.SASLAuthenticate): func(req kmsg.Request) kmsg.Response {
			resp := kmsg.NewPtrSASLAuthenticateResponse()
			said := string(req.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes)
			ok := said == "\x00alice\x00won\"der" || strings.Contains(said, "Bearer the.to.ken\x01")
			if strings.HasPrefix(mechanism, "SCRAM") {
				answer, err := login.Step(said)
				resp.SASLAuthBytes, ok = []byte(answer), err == nil
			}
			if !ok {
				resp.ErrorCode, resp.ErrorMessage = 58, kmsg.StringPtr("Authentication failed: invalid credentials")
			}
			return resp
		},
	}
	for key, handle := range controller {
		server[key] = handle
	}
	return server
}

func TestLogin(t *testing.T) {
	server := serve(t, withLogin(t).Serve)
	token := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(token, []byte("the.to.ken\n"), 0o600))
	alice := `org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="won\"der";`
	for _, c := range []struct{ mechanism, jaas, want string }{
		{"PLAIN", alice, ""},
		{"PLAIN", `org.apache.kafka.common.security.plain.PlainLoginModule required username=alice password='won"der';`, ""},
		{"SCRAM-SHA-256", alice, ""},
		{"OAUTHBEARER", "", ""},
		{"PLAIN", strings.Replace(alice, "won", "Won", 1), "rejected the PLAIN credentials: Authentication failed: invalid credentials"},
		{"SCRAM-SHA-256", strings.Replace(alice, "won", "Won", 1), "rejected the SCRAM-SHA-256 credentials"},
		{"SCRAM-SHA-512", alice, "does not support SASL mechanism SCRAM-SHA-512; it supports PLAIN, SCRAM-SHA-256"},
		{"PLAIN", "org.apache.kafka.common.security.plain.PlainLoginModule required;", "the username option is missing"},
		{"", alice, "GSSAPI is not supported"},
	} {
		properties := map[string]string{
			"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": c.mechanism, "sasl.jaas.config": c.jaas,
			"sasl.oauthbearer.token.endpoint.url": "file://" + token,
		}
		_, err := describe(t, remote.Options{Properties: properties}, server)
		if c.want == "" && err == nil {
			continue
		}
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "der") {
			t.Errorf("%s %s: %v, want %q", c.mechanism, c.jaas, err, c.want)
		}
	}
}
