package remote_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"maps"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/xdg-go/scram"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/remote"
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

// issue returns a new identity whose certificate id has signed. The zero identity issues a
// self-signed certificate.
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

// Keystores and truststores work in every format that Kafka supports.
func TestStores(t *testing.T) {
	node := newIdentity(t, time.Now().Add(time.Hour))
	server := node.serveTLS(t, controller, tls.RequireAndVerifyClientCert)
	keys, trusted := node.stores(t)

	// The format of these stores is detected, so their type is not set.
	for _, storeType := range []string{"JKS", "PKCS12"} {
		t.Run(storeType, func(t *testing.T) {
			properties := map[string]string{
				"security.protocol":       "SSL",
				"ssl.keystore.location":   keys[storeType],
				"ssl.keystore.password":   password,
				"ssl.truststore.location": trusted[storeType],
				"ssl.truststore.password": password,
			}
			if _, err := describe(t, remote.Options{Properties: properties}, server); err != nil {
				t.Errorf("with the correct password: got error %v, want none", err)
			}

			properties["ssl.keystore.password"] = "guess"
			_, err := describe(t, remote.Options{Properties: properties}, server)
			checkError(t, err, "ssl.keystore.location: ")
		})
	}

	t.Run("PEM", func(t *testing.T) {
		properties := map[string]string{
			"security.protocol":       "SSL",
			"ssl.keystore.location":   keys["PEM"],
			"ssl.keystore.type":       "PEM",
			"ssl.truststore.location": trusted["PEM"],
			"ssl.truststore.type":     "PEM",
		}
		if _, err := describe(t, remote.Options{Properties: properties}, server); err != nil {
			t.Errorf("got error %v, want none", err)
		}
	})
}

// trusting returns options for TLS with the certificate of id as the only trusted one.
func trusting(t *testing.T, id identity) remote.Options {
	t.Helper()
	_, trusted := id.stores(t)
	return remote.Options{Properties: map[string]string{
		"security.protocol":       "SSL",
		"ssl.truststore.type":     "PEM",
		"ssl.truststore.location": trusted["PEM"],
	}}
}

func TestTLSErrors(t *testing.T) {
	future := time.Now().Add(time.Hour)
	past := time.Now().Add(-time.Minute)
	valid := newIdentity(t, future)
	expired := newIdentity(t, past)
	serveAs := func(id identity) string { return id.serveTLS(t, controller, tls.NoClientCert) }

	tests := []struct {
		name, server string
		trusted      identity
		want, hint   string // parts of the error and of its hint; empty for success
	}{
		{name: "trusted", server: serveAs(valid), trusted: valid},
		{
			name: "untrusted", server: serveAs(valid), trusted: expired,
			want: "certificate that is not trusted", hint: "ssl.truststore.location",
		},
		// Java ignores the validity period of the certificates in the truststore.
		{name: "expired but in the truststore", server: serveAs(expired), trusted: expired},
		{name: "expired authority", server: serveAs(expired.issue(t, future)), trusted: expired},
		{
			name: "expired", server: serveAs(valid.issue(t, past)), trusted: valid,
			want: "the certificate of CN=node is only valid from", hint: "renew",
		},
		{
			name: "mutual TLS", server: valid.serveTLS(t, controller, tls.RequireAndVerifyClientCert), trusted: valid,
			want: "requires a client certificate", hint: "ssl.keystore.location",
		},
		{
			name: "plaintext server", server: serve(t, controller.Serve), trusted: valid,
			want: "did not accept a TLS handshake", hint: "security.protocol",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := describe(t, trusting(t, test.trusted), test.server)
			checkFault(t, err, test.want, test.hint)
		})
	}

	t.Run("plaintext client", func(t *testing.T) {
		_, err := describe(t, remote.Options{}, serveAs(valid))
		checkError(t, err, "closed the connection")
	})
}

func TestServerNameThroughTunnel(t *testing.T) {
	node := newIdentity(t, time.Now().Add(time.Hour))
	server := node.serveTLS(t, controller, tls.NoClientCert)
	options := trusting(t, node)
	options.Dial = func(context.Context, string) (net.Conn, error) { return net.Dial("tcp", server) }

	if _, err := describe(t, options, "127.0.0.1:1"); err != nil {
		t.Errorf("the name in the certificate: got %v, want no error", err)
	}
	_, err := describe(t, options, "controller:9093")
	if err == nil || !strings.Contains(err.Error(), "does not match its host name") {
		t.Errorf("another name: got %v, want a mismatch of the host name", err)
	}
}

// The certificate must match the advertised name rather than the address that is dialed,
// unless host name verification is disabled.
func TestServerName(t *testing.T) {
	node := newIdentity(t, time.Now().Add(time.Hour))
	server := node.serveTLS(t, controller, tls.NoClientCert)
	untrustedServer := newIdentity(t, time.Now().Add(time.Hour)).serveTLS(t, controller, tls.NoClientCert)

	tests := []struct {
		name          string
		server        string
		skipHostCheck bool
		wantErr       string
	}{
		{name: "matching name", server: "127.0.0.1:1"},
		{name: "other name", server: "controller:9093", wantErr: "does not match its host name"},
		{name: "other name, not verified", server: "controller:9093", skipHostCheck: true},
		{name: "issuer is still verified", server: untrustedServer, skipHostCheck: true, wantErr: "not trusted"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			options := trusting(t, node)
			options.Resolve = map[string]string{"controller:9093": server, "127.0.0.1:1": server}
			if test.skipHostCheck {
				options.Properties["ssl.endpoint.identification.algorithm"] = ""
			}
			_, err := describe(t, options, test.server)
			checkError(t, err, test.wantErr)
		})
	}
}

// newSASLServer returns a controller that accepts the token "the.to.ken" and the user alice,
// whose password has a quotation mark to test escaping.
func newSASLServer(t *testing.T) simulate.Server {
	t.Helper()
	client, err := scram.SHA256.NewClient("alice", "won\"der", "")
	must(t, err)
	credentials, err := client.GetStoredCredentialsWithError(scram.KeyFactors{Salt: "salt", Iters: 4096})
	must(t, err)
	users, err := scram.SHA256.NewServer(func(string) (scram.StoredCredentials, error) { return credentials, nil })
	must(t, err)

	// The handshake sets this state, so the server supports one login at a time.
	var login *scram.ServerConversation
	var mechanism string
	server := simulate.Server{
		int16(kmsg.SASLHandshake): func(req kmsg.Request) kmsg.Response {
			resp := kmsg.NewPtrSASLHandshakeResponse()
			mechanism = req.(*kmsg.SASLHandshakeRequest).Mechanism
			login = users.NewConversation()
			resp.SupportedMechanisms = []string{"PLAIN", "SCRAM-SHA-256"}
			if mechanism == "SCRAM-SHA-512" {
				resp.ErrorCode = kerr.UnsupportedSaslMechanism.Code
			}
			return resp
		},

		int16(kmsg.SASLAuthenticate): func(req kmsg.Request) kmsg.Response {
			resp := kmsg.NewPtrSASLAuthenticateResponse()
			message := string(req.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes)
			isPlainLogin := message == "\x00alice\x00won\"der"             // RFC 4616
			hasToken := strings.Contains(message, "Bearer the.to.ken\x01") // RFC 7628
			ok := isPlainLogin || hasToken
			if strings.HasPrefix(mechanism, "SCRAM") {
				answer, err := login.Step(message)
				resp.SASLAuthBytes = []byte(answer)
				ok = err == nil
			}
			if !ok {
				resp.ErrorCode = kerr.SaslAuthenticationFailed.Code
				resp.ErrorMessage = kmsg.StringPtr("Authentication failed: invalid credentials")
			}
			return resp
		},
	}
	maps.Copy(server, controller)
	return server
}

func TestLogin(t *testing.T) {
	server := serve(t, newSASLServer(t).Serve)
	token := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(token, []byte("the.to.ken\n"), 0o600))
	const module = "org.apache.kafka.common.security.plain.PlainLoginModule required"
	const alice = module + ` username="alice" password="won\"der";`
	const wrongPassword = module + ` username="alice" password="Won\"der";`

	const passwordSuffix = "der" // appears in both passwords, however they are escaped

	tests := []struct {
		name      string
		mechanism string
		jaas      string
		wantErr   string
	}{
		{name: "PLAIN", mechanism: "PLAIN", jaas: alice},
		{name: "other quoting", mechanism: "PLAIN", jaas: module + ` username=alice password='won"der';`},
		{name: "SCRAM", mechanism: "SCRAM-SHA-256", jaas: alice},
		{name: "token from a file", mechanism: "OAUTHBEARER"},
		{
			name: "wrong PLAIN password", mechanism: "PLAIN", jaas: wrongPassword,
			wantErr: "rejected the PLAIN credentials: Authentication failed: invalid credentials",
		},
		{
			name: "wrong SCRAM password", mechanism: "SCRAM-SHA-256", jaas: wrongPassword,
			wantErr: "rejected the SCRAM-SHA-256 credentials",
		},
		{
			name: "mechanism not enabled", mechanism: "SCRAM-SHA-512", jaas: alice,
			wantErr: "does not support SASL mechanism SCRAM-SHA-512; it supports PLAIN, SCRAM-SHA-256",
		},
		{name: "no username", mechanism: "PLAIN", jaas: module + ";", wantErr: "the username option is missing"},
		{name: "default mechanism", jaas: alice, wantErr: "GSSAPI is not supported"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			properties := map[string]string{
				"security.protocol":                   "SASL_PLAINTEXT",
				"sasl.mechanism":                      test.mechanism,
				"sasl.jaas.config":                    test.jaas,
				"sasl.oauthbearer.token.endpoint.url": "file://" + token,
			}
			_, err := describe(t, remote.Options{Properties: properties}, server)
			checkError(t, err, test.wantErr)
			if err != nil && strings.Contains(err.Error(), passwordSuffix) {
				t.Errorf("error %q reveals the password", err)
			}
		})
	}
}
