package kafka_test

import (
	"context"
	"crypto/tls"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
)

// Keystores and truststores work in every format that Kafka supports.
func TestStores(t *testing.T) {
	node := newIdentity(t, time.Now().Add(time.Hour))
	server := node.serveTLS(t, controller, tls.RequireAndVerifyClientCert)
	keys, trusted := node.stores(t)

	// The format of JKS and PKCS12 stores is detected, so their type is not set.
	binaryStores := func(storeType, keystorePassword string) map[string]string {
		return map[string]string{
			"security.protocol":       "SSL",
			"ssl.keystore.location":   keys[storeType],
			"ssl.keystore.password":   keystorePassword,
			"ssl.truststore.location": trusted[storeType],
			"ssl.truststore.password": password,
		}
	}
	pemStores := map[string]string{
		"security.protocol":       "SSL",
		"ssl.keystore.location":   keys["PEM"],
		"ssl.keystore.type":       "PEM",
		"ssl.truststore.location": trusted["PEM"],
		"ssl.truststore.type":     "PEM",
	}

	const keystoreError = "ssl.keystore.location: "
	tests := []struct {
		name       string
		properties map[string]string
		wantErr    string
	}{
		{name: "JKS", properties: binaryStores("JKS", password)},
		{name: "PKCS12", properties: binaryStores("PKCS12", password)},
		{name: "PEM", properties: pemStores},
		{name: "wrong JKS password", properties: binaryStores("JKS", "guess"), wantErr: keystoreError},
		{name: "wrong PKCS12 password", properties: binaryStores("PKCS12", "guess"), wantErr: keystoreError},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := describe(t, kafka.Options{Settings: kafka.Settings{Properties: test.properties}}, server)
			checkError(t, err, test.wantErr)
		})
	}
}

func TestTLSErrors(t *testing.T) {
	future := time.Now().Add(time.Hour)
	past := time.Now().Add(-time.Minute)
	valid := newIdentity(t, future)
	expired := newIdentity(t, past)
	serveAs := func(id identity) string { return id.serveTLS(t, controller, tls.NoClientCert) }

	tests := []struct {
		name     string
		server   string
		trusted  identity // the only certificate in the client's truststore
		wantErr  string   // part of the error; empty for success
		wantHint string
	}{
		{name: "trusted", server: serveAs(valid), trusted: valid},
		{
			name:     "untrusted",
			server:   serveAs(valid),
			trusted:  expired,
			wantErr:  "certificate that is not trusted",
			wantHint: "ssl.truststore.location",
		},
		// Java ignores the validity period of the certificates in the truststore.
		{name: "expired but in the truststore", server: serveAs(expired), trusted: expired},
		{name: "expired authority", server: serveAs(expired.issue(t, future)), trusted: expired},
		{
			name:     "expired",
			server:   serveAs(valid.issue(t, past)),
			trusted:  valid,
			wantErr:  "the certificate of CN=node is only valid from",
			wantHint: "renew",
		},
		{
			name:     "mutual TLS",
			server:   valid.serveTLS(t, controller, tls.RequireAndVerifyClientCert),
			trusted:  valid,
			wantErr:  "requires a client certificate",
			wantHint: "ssl.keystore.location",
		},
		{
			name:     "plaintext server",
			server:   serve(t, controller.Serve),
			trusted:  valid,
			wantErr:  "did not accept a TLS handshake",
			wantHint: "security.protocol",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := describe(t, trusting(t, test.trusted), test.server)
			checkFault(t, err, test.wantErr, test.wantHint)
			want := strings.Contains(test.wantErr, "certificate")
			if got := kafka.IsCertificateFailure(err); got != want {
				t.Errorf("IsCertificateFailure(%v) = %t, want %t", err, got, want)
			}
		})
	}
}

func TestPlaintextClientAtTLSListener(t *testing.T) {
	node := newIdentity(t, time.Now().Add(time.Hour))
	server := node.serveTLS(t, controller, tls.NoClientCert)
	_, err := describe(t, kafka.Options{}, server)
	checkError(t, err, "closed the connection")
}

// A tunnel does not disable host name verification. The certificate is for 127.0.0.1.
func TestServerNameThroughTunnel(t *testing.T) {
	node := newIdentity(t, time.Now().Add(time.Hour))
	server := node.serveTLS(t, controller, tls.NoClientCert)
	options := trusting(t, node)
	options.Dial = func(context.Context, string) (net.Conn, error) { return net.Dial("tcp", server) }

	t.Run("matching name", func(t *testing.T) {
		_, err := describe(t, options, "127.0.0.1:1")
		must(t, err)
	})
	t.Run("other name", func(t *testing.T) {
		_, err := describe(t, options, "controller:9093")
		checkError(t, err, "does not match its host name")
	})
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

// A truststore in place of the keystore must not be mistaken for a wrong password.
func TestKeystoreWithoutPrivateKey(t *testing.T) {
	_, trusted := newIdentity(t, time.Now().Add(time.Hour)).stores(t)
	for storeType, file := range trusted {
		t.Run(storeType, func(t *testing.T) {
			properties := map[string]string{
				"security.protocol":     "SSL",
				"ssl.keystore.location": file,
				"ssl.keystore.type":     storeType,
			}
			if storeType != "PEM" {
				properties["ssl.keystore.password"] = password
			}

			_, err := kafka.OpenStores(properties, os.ReadFile)
			checkFault(t, err, "the keystore contains no private key", "both the private key and its certificate chain")
		})
	}
}
