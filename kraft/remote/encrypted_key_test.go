package remote_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

func TestEncryptedKeys(t *testing.T) {
	read := func(name string) string {
		data, err := os.ReadFile("testdata/keys/" + name + ".pem")
		must(t, err)
		return string(data)
	}
	tests := []struct {
		key, password, wantError string
		dependsOnJava            bool
	}{
		{key: "3des", password: password},
		{key: "aes256", password: password, dependsOnJava: true},
		{key: "aes128-sha1", password: password, dependsOnJava: true},
		{key: "3des", password: "guess", wantError: "cannot decrypt the private key"},
		{key: "aes256", password: "guess", wantError: "cannot decrypt the private key"},
		{key: "aes256", wantError: "ssl.key.password is not set"},
		{key: "scrypt", password: password, wantError: "algorithm 1.3.6.1.4.1.11591.4.11, which is not supported"},
	}
	for _, test := range tests {
		properties := map[string]string{
			"security.protocol":              "SSL",
			"ssl.keystore.type":              "PEM",
			"ssl.keystore.key":               read(test.key),
			"ssl.keystore.certificate.chain": read("certificate"),
			"ssl.key.password":               test.password,
		}
		cluster, err := remote.Connect(remote.Options{Servers: []string{"localhost:1"}, Properties: properties})
		if err == nil {
			err = cluster.Unusable()
		}
		if (err == nil) != (test.wantError == "") || err != nil && !strings.Contains(err.Error(), test.wantError) {
			t.Errorf("%s with password %q: got error %v, want %q", test.key, test.password, err, test.wantError)
		}

		_, err = remote.OpenStores(properties, os.ReadFile)
		if got := errors.Is(err, remote.ErrDependsOnJava); got != test.dependsOnJava {
			t.Errorf("%s: OpenStores returned %v, want ErrDependsOnJava: %t", test.key, err, test.dependsOnJava)
		}
	}
}
