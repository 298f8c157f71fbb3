package kafka_test

import (
	"errors"
	"os"
	"testing"

	"github.com/kraftctl/kraftctl/access/kafka"
)

// readPEM returns the content of a PEM file in testdata/keys.
func readPEM(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile("testdata/keys/" + name + ".pem")
	must(t, err)
	return string(data)
}

func TestEncryptedKeys(t *testing.T) {
	tests := []struct {
		name              string
		keyFile           string
		password          string
		wantErr           string // empty if the key must be usable
		wantDependsOnJava bool   // whether OpenStores must return ErrDependsOnJava
	}{
		{name: "3DES", keyFile: "3des", password: password},
		{name: "AES-256", keyFile: "aes256", password: password, wantDependsOnJava: true},
		{name: "AES-128 with SHA-1", keyFile: "aes128-sha1", password: password, wantDependsOnJava: true},
		{name: "3DES, wrong password", keyFile: "3des", password: "guess", wantErr: "cannot decrypt the private key"},
		{name: "AES, wrong password", keyFile: "aes256", password: "guess", wantErr: "cannot decrypt the private key"},
		{name: "no password", keyFile: "aes256", wantErr: "ssl.key.password is not set"},
		{
			name: "unsupported algorithm", keyFile: "scrypt", password: password,
			wantErr: "algorithm (OID 1.3.6.1.4.1.11591.4.11) that is not supported",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			properties := map[string]string{
				"security.protocol":              "SSL",
				"ssl.keystore.type":              "PEM",
				"ssl.keystore.key":               readPEM(t, test.keyFile),
				"ssl.keystore.certificate.chain": readPEM(t, "certificate"),
				"ssl.key.password":               test.password,
			}

			// Connect reports invalid settings, and Unusable reports unsupported ones.
			settings := kafka.Settings{Properties: properties}
			cluster, err := kafka.Connect(kafka.Options{Servers: []string{"localhost:1"}, Settings: settings})
			if err == nil {
				err = cluster.Unusable()
			}
			checkError(t, err, test.wantErr)

			_, err = kafka.OpenStores(properties, os.ReadFile)
			if got := errors.Is(err, kafka.ErrDependsOnJava); got != test.wantDependsOnJava {
				t.Errorf("errors.Is(%v, ErrDependsOnJava) = %t, want %t", err, got, test.wantDependsOnJava)
			}
		})
	}
}

// TestOnePEMTextForKeyAndChain follows Kafka, which takes only the key from one setting, and only the
// certificates from the other.
func TestOnePEMTextForKeyAndChain(t *testing.T) {
	both := readPEM(t, "3des") + readPEM(t, "certificate")
	_, err := kafka.OpenStores(map[string]string{
		"security.protocol":              "SSL",
		"ssl.keystore.type":              "PEM",
		"ssl.keystore.key":               both,
		"ssl.keystore.certificate.chain": both,
		"ssl.key.password":               password,
	}, os.ReadFile)
	if err != nil {
		t.Errorf("OpenStores: %v", err)
	}
}
