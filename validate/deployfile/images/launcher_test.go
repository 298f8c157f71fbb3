package images

import (
	"io/fs"
	"strings"
	"testing"
)

func TestGenerateReadsPasswordFiles(t *testing.T) {
	environ := []string{
		"KAFKA_ADVERTISED_LISTENERS=SSL://kafka:9092",
		"KAFKA_SSL_CLIENT_AUTH=required",
		"KAFKA_SSL_KEYSTORE_FILENAME=keystore.jks",
		"KAFKA_SSL_KEYSTORE_CREDENTIALS=missing",
		"KAFKA_SSL_KEY_CREDENTIALS=key",
		"KAFKA_SSL_TRUSTSTORE_FILENAME=truststore.jks",
		"KAFKA_SSL_TRUSTSTORE_CREDENTIALS=trust",
	}
	files := map[string]string{"/etc/kafka/secrets/key": "first\n", "/etc/kafka/secrets/trust": "second"}
	readFile := func(name string) ([]byte, error) {
		if content, exists := files[name]; exists {
			return []byte(content), nil
		}
		return nil, fs.ErrNotExist
	}

	const want = `ssl.key.password=mounted
advertised.listeners=SSL://kafka:9092
ssl.client.auth=required
listeners=SSL://0.0.0.0:9092
ssl.keystore.location=/etc/kafka/secrets/keystore.jks
ssl.truststore.location=/etc/kafka/secrets/truststore.jks
ssl.key.password=first
ssl.truststore.password=second`
	got, unread := Launchers[0].Generate(environ, []byte("ssl.key.password=mounted"), readFile)
	if string(got) != want {
		t.Errorf("Generate(%q) =\n%s\nwant:\n%s", environ, got, want)
	}
	if len(unread) != 1 || !strings.Contains(unread[0].Error(), "KAFKA_SSL_KEYSTORE_CREDENTIALS") {
		t.Errorf("Generate(%q) reported %v, want one error about KAFKA_SSL_KEYSTORE_CREDENTIALS", environ, unread)
	}
}
