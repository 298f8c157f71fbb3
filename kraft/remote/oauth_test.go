package remote_test

import (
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

// oauthOptions returns options that obtain a token from endpoint. moreOptions is appended to
// the options of the login module.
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

	// Without a truststore, the credentials must not be sent.
	_, err := describe(t, oauthOptions(endpoint.URL, ""), server)
	checkError(t, err, "certificate")
	if !remote.IsUnusable(err) {
		t.Errorf("without a truststore: IsUnusable(%v) = false, want true", err)
	}
	if got := requests.Load(); got != 0 {
		t.Errorf("without a truststore: got %d token requests, want 0", got)
	}

	// With a truststore, all connections share one token.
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

// A failure of the token endpoint reveals no secret, and is never mistaken for a failure of
// the Kafka server.
func TestTokenEndpointFailures(t *testing.T) {
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The server notices a disconnect only after the body has been read.
		if err := r.ParseForm(); err != nil {
			t.Errorf("ParseForm: %v", err)
		}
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

	tests := []struct {
		name    string
		url     string
		wantErr string
	}{
		{name: "rejected", url: endpoint.URL + "/rejects", wantErr: "returned HTTP status 401 (invalid_client)"},
		{name: "redirect", url: endpoint.URL + "/redirects", wantErr: "returned HTTP status 307"},
		{name: "no response", url: endpoint.URL + "/hangs", wantErr: "did not respond before the timeout expired"},
		{name: "not JSON", url: endpoint.URL + "/other", wantErr: "returned no access_token"},
		{name: "secret in URL", url: "http://127.0.0.1:1/?key=hunter", wantErr: "cannot get a token from 127.0.0.1:1"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			options := oauthOptions(test.url, "")
			options.Servers = []string{server}
			options.Timeout = 2 * time.Second
			cluster, err := remote.Connect(options)
			must(t, err)
			defer cluster.Close()

			_, err = cluster.Versions(t.Context(), server)
			if !remote.IsUnusable(err) {
				t.Fatalf("IsUnusable(%v) = false, want true", err)
			}
			if !remote.IsClientError(err) {
				t.Errorf("IsClientError(%v) = false, want true", err)
			}
			if remote.IsUnreachable(err) {
				t.Errorf("IsUnreachable(%v) = true, want false", err)
			}
			checkError(t, err, test.wantErr)
			if strings.Contains(err.Error(), "hunter") {
				t.Errorf("error %q reveals the secret", err)
			}
		})
	}
}
