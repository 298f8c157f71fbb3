package remote_test

import (
	"context"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

func oauthOptions(endpoint, moreOptions string) remote.Options {
	return remote.Options{Properties: map[string]string{
		"security.protocol":                   "SASL_PLAINTEXT",
		"sasl.mechanism":                      "OAUTHBEARER",
		"sasl.oauthbearer.token.endpoint.url": endpoint,
		"sasl.jaas.config": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required " +
			`clientId="node" clientSecret="hunter+2" scope="kafka" ` + moreOptions + ";",
	}}
}

func TestTokenEndpoint(t *testing.T) {
	var requests atomic.Int32
	endpoint := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		id, secret, _ := r.BasicAuth()
		got := strings.Join([]string{id, secret, r.PostFormValue("grant_type"), r.PostFormValue("scope")}, " ")
		if want := "node hunter+2 client_credentials kafka"; got != want {
			t.Errorf("got the request %q, want %q", got, want)
		}
		fmt.Fprint(w, `{"access_token": "the.to.ken", "expires_in": "3600"}`)
	}))
	defer endpoint.Close()
	server := serve(t, newSASLServer(t).Serve)

	_, err := describe(t, oauthOptions(endpoint.URL, ""), server)
	if !remote.IsUnusable(err) || !strings.Contains(err.Error(), "certificate") || requests.Load() != 0 {
		t.Errorf("without a truststore: got %v after %d requests, want a certificate error", err, requests.Load())
	}

	truststore := filepath.Join(t.TempDir(), "ca.pem")
	certificate := &pem.Block{Type: "CERTIFICATE", Bytes: endpoint.Certificate().Raw}
	must(t, os.WriteFile(truststore, pem.EncodeToMemory(certificate), 0o600))
	options := oauthOptions(endpoint.URL, fmt.Sprintf("ssl.truststore.type=PEM ssl.truststore.location=%q", truststore))
	for range 3 {
		_, err := describe(t, options, server)
		must(t, err)
	}
	if got := requests.Load(); got != 1 {
		t.Errorf("got %d token requests for 3 connections, want 1", got)
	}
}

// A failure of the token endpoint reveals no secret, and never counts as one of Kafka.
func TestTokenEndpointFailures(t *testing.T) {
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		must(t, r.ParseForm())
		switch r.URL.Path {
		case "/rejects":
			http.Error(w, `{"error": "invalid_client", "error_description": "hunter+2"}`, http.StatusUnauthorized)
		case "/redirects":
			http.Redirect(w, r, "/rejects", http.StatusTemporaryRedirect)
		case "/hangs":
			<-r.Context().Done()
		default:
			fmt.Fprint(w, "hunter+2")
		}
	}))
	defer endpoint.Close()
	server := serve(t, newSASLServer(t).Serve)

	for address, want := range map[string]string{
		endpoint.URL + "/rejects":        "returned HTTP status 401 (invalid_client)",
		endpoint.URL + "/redirects":      "returned HTTP status 307",
		endpoint.URL + "/hangs":          "did not respond before the timeout expired",
		endpoint.URL + "/other":          "returned no access_token",
		"http://127.0.0.1:1/?key=hunter": "cannot get a token from 127.0.0.1:1",
	} {
		options := oauthOptions(address, "")
		options.Servers = []string{server}
		options.Timeout = 2 * time.Second
		cluster, err := remote.Connect(options)
		must(t, err)

		_, err = cluster.Versions(context.Background(), server)
		if !remote.IsUnusable(err) || !remote.IsClientError(err) || remote.IsUnreachable(err) {
			t.Fatalf("%s: got %v, want an error that counts only as unusable settings", address, err)
		}
		if !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%s: got %q, want %q without the secret", address, err, want)
		}
	}
}
