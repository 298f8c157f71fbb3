package kafka_test

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
)

const (
	// secretPrefix is the part of clientSecret that looks the same with and without URL encoding.
	secretPrefix = "hunter"
	clientSecret = secretPrefix + "+2"
)

// oauthOptions returns options that obtain a token from endpoint. moduleOptions are additional
// options of the login module, as KEY=VALUE.
func oauthOptions(endpoint string, moduleOptions ...string) kafka.Options {
	const module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
	jaas := fmt.Sprintf(`%s required clientId="node" clientSecret=%q scope="kafka" %s;`,
		module, clientSecret, strings.Join(moduleOptions, " "))
	return kafka.Options{Settings: kafka.Settings{Properties: map[string]string{
		"security.protocol":                   "SASL_PLAINTEXT",
		"sasl.mechanism":                      "OAUTHBEARER",
		"sasl.oauthbearer.token.endpoint.url": endpoint,
		"sasl.jaas.config":                    jaas,
	}}}
}

// serveTokens starts a token endpoint with TLS, and returns it with a counter of its requests.
func serveTokens(t *testing.T) (*httptest.Server, *atomic.Int32) {
	t.Helper()
	var requests atomic.Int32
	endpoint := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		id, secret, _ := r.BasicAuth() // Missing credentials fail the comparison below.
		got := []string{id, secret, r.PostFormValue("grant_type"), r.PostFormValue("scope")}
		want := []string{"node", clientSecret, "client_credentials", "kafka"}
		if !slices.Equal(got, want) {
			t.Errorf("got client ID, secret, grant type and scope %q, want %q", got, want)
		}
		fmt.Fprintf(w, `{"access_token": %q, "expires_in": "3600"}`, validToken)
	}))
	t.Cleanup(endpoint.Close)
	return endpoint, &requests
}

func TestUntrustedTokenEndpointReceivesNoCredentials(t *testing.T) {
	endpoint, requests := serveTokens(t)
	server := serve(t, newSASLServer(t).Serve)

	_, err := describe(t, oauthOptions(endpoint.URL), server)
	checkError(t, err, "certificate")
	if !kafka.IsUnusable(err) {
		t.Errorf("IsUnusable(%v) = false, want true", err)
	}
	if got := requests.Load(); got != 0 {
		t.Errorf("got %d token requests, want 0", got)
	}
}

func TestConnectionsShareToken(t *testing.T) {
	endpoint, requests := serveTokens(t)
	server := serve(t, newSASLServer(t).Serve)

	truststore := filepath.Join(t.TempDir(), "ca.pem")
	certificate := &pem.Block{Type: "CERTIFICATE", Bytes: endpoint.Certificate().Raw}
	must(t, os.WriteFile(truststore, pem.EncodeToMemory(certificate), 0o600))
	location := fmt.Sprintf("ssl.truststore.location=%q", truststore)
	options := oauthOptions(endpoint.URL, "ssl.truststore.type=PEM", location)

	const connections = 3
	for range connections {
		_, err := describe(t, options, server)
		must(t, err)
	}
	if got := requests.Load(); got != 1 {
		t.Errorf("got %d token requests for %d connections, want 1", got, connections)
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
			body := fmt.Sprintf(`{"error": "invalid_client", "error_description": %q}`, clientSecret)
			http.Error(w, body, http.StatusUnauthorized)
		case "/redirects":
			http.Redirect(w, r, "/rejects", http.StatusTemporaryRedirect)
		case "/hangs":
			<-r.Context().Done()
		default:
			fmt.Fprint(w, clientSecret)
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
		{
			name:    "secret in URL",
			url:     "http://127.0.0.1:1/?key=" + secretPrefix,
			wantErr: "cannot get a token from 127.0.0.1:1",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			options := oauthOptions(test.url)
			options.Servers = []string{server}
			options.Timeout = 4 * time.Second
			cluster, err := kafka.Connect(options)
			must(t, err)
			defer cluster.Close()

			_, err = cluster.Versions(t.Context(), server)
			if !kafka.IsUnusable(err) {
				t.Fatalf("IsUnusable(%v) = false, want true", err)
			}
			if !kafka.IsClientError(err) {
				t.Errorf("IsClientError(%v) = false, want true", err)
			}
			if kafka.IsUnreachable(err) {
				t.Errorf("IsUnreachable(%v) = true, want false", err)
			}
			checkError(t, err, test.wantErr)
			if strings.Contains(err.Error(), secretPrefix) {
				t.Errorf("error %q reveals the secret", err)
			}
		})
	}
}

// Kafka's clients obtain a token from each of these servers.
func TestTokenEndpointsThatKafkaAccepts(t *testing.T) {
	accessToken := fmt.Sprintf(`{"access_token": %q}`, validToken)
	tests := []struct {
		name             string
		scope, wantScope string
		failures         []int // the statuses of the first responses
		response         string
	}{
		{name: "temporary failures", failures: []int{503, 429}, response: accessToken},
		{name: "ID token", response: fmt.Sprintf(`{"access_token": " ", "id_token": %q}`, validToken)},
		{name: "scope as in Kafka 3.9", scope: "a+b c&d", wantScope: "a+b c&d", response: accessToken},
		{name: "scope as in Kafka 4.1", scope: "a+b%3Ac", wantScope: "a b:c", response: accessToken},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var requests atomic.Int32
			endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch i := int(requests.Add(1)) - 1; {
				case i < len(test.failures):
					w.WriteHeader(test.failures[i])
				case test.scope != "" && r.PostFormValue("scope") != test.wantScope:
					http.Error(w, `{"error": "invalid_scope"}`, http.StatusBadRequest)
				default:
					fmt.Fprint(w, test.response)
				}
			}))
			defer endpoint.Close()

			options := oauthOptions(endpoint.URL)
			options.Settings.Properties["sasl.oauthbearer.scope"] = test.scope
			_, err := describe(t, options, serve(t, newSASLServer(t).Serve))
			must(t, err)
		})
	}
}
