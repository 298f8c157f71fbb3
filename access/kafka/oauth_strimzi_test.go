package kafka_test

import (
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/kafka"
)

func strimziOptions(moduleOptions string) kafka.Options {
	const module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
	return kafka.Options{Settings: kafka.Settings{Properties: map[string]string{
		"security.protocol":                 "SASL_PLAINTEXT",
		"sasl.mechanism":                    "OAUTHBEARER",
		"sasl.login.callback.handler.class": "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler",
		"sasl.jaas.config":                  module + " required " + moduleOptions + ";",
	}}}
}

func TestStrimziOAuthGrants(t *testing.T) {
	requests := make(chan string, 1)
	endpoint := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id, secret, _ := r.BasicAuth()
		body, _ := io.ReadAll(r.Body) // an incomplete body fails the comparison
		requests <- fmt.Sprintf("%s:%s %s", id, secret, body)
		fmt.Fprintf(w, `{"access_token": %q}`, validToken)
	}))
	defer endpoint.Close()
	server := serve(t, newSASLServer(t).Serve)

	truststore := filepath.Join(t.TempDir(), "ca.pem")
	certificate := &pem.Block{Type: "CERTIFICATE", Bytes: endpoint.Certificate().Raw}
	must(t, os.WriteFile(truststore, pem.EncodeToMemory(certificate), 0o600))
	tokenFile := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(tokenFile, []byte(validToken+"\n"), 0o600))
	common := fmt.Sprintf(`oauth.token.endpoint.uri=%q oauth.client.id="app" oauth.ssl.truststore.type="pem" `+
		`oauth.ssl.truststore.location=%q oauth.ssl.truststore.password="unused" `, endpoint.URL, truststore)

	// The value is the request to the token endpoint.
	tests := map[string]string{
		`oauth.client.secret="a+b" oauth.scope="x y" oauth.audience="kafka"`: "app:a%2Bb " +
			"audience=kafka&grant_type=client_credentials&scope=x+y",
		`oauth.refresh.token="r" oauth.password.grant.username="u"`: ": " +
			"client_id=app&grant_type=refresh_token&refresh_token=r",
		`oauth.password.grant.username="u" oauth.password.grant.password="p"`: "app: " +
			"grant_type=password&password=p&username=u",
		`oauth.client.assertion="j" oauth.client.assertion.type="t"`: ": " +
			"client_assertion=j&client_assertion_type=t&client_id=app&grant_type=client_credentials",
		fmt.Sprintf(`oauth.access.token=%q oauth.client.secret="s"`, validToken):          "",
		fmt.Sprintf(`oauth.access.token="old" oauth.access.token.location=%q`, tokenFile): "",
	}
	for options, want := range tests {
		if _, err := describe(t, strimziOptions(common+options), server); err != nil {
			t.Errorf("%s: %v", options, err)
		}
		got := ""
		if len(requests) > 0 {
			got = <-requests
		}
		if got != want {
			t.Errorf("%s: got the request %q, want %q", options, got, want)
		}
	}
}

func TestStrimziOAuthErrors(t *testing.T) {
	server := serve(t, newSASLServer(t).Serve)
	const client = `oauth.token.endpoint.uri="https://127.0.0.1:1" oauth.client.id="app" `
	const withSecret = client + `oauth.client.secret="hunter2" `
	tests := map[string]string{
		``:         "missing option oauth.token.endpoint.uri or oauth.access.token",
		client:     "missing option oauth.client.secret",
		withSecret: "sasl.jaas.config: cannot get a token from 127.0.0.1:1",
		withSecret + `oauth.ssl.truststore.location="a" oauth.ssl.truststore.type="BCFKS"`: "BCFKS is not supported",
	}
	for options, want := range tests {
		_, err := describe(t, strimziOptions(options), server)
		checkError(t, err, want)
		if message := err.Error(); strings.Contains(message, "plugin") || strings.Contains(message, "hunter") {
			t.Errorf("%s: the error %q blames the plugin or reveals the secret", options, message)
		}
	}
}
