//go:build conformance

package conformance

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// nodeJAASFile tests two rules by which Kafka selects the node's credentials. The node
// starts only if both hold:
//
//   - The section with the listener's name takes precedence over KafkaServer.
//   - The first module with a username supplies the credentials, even if it belongs to
//     another mechanism than the one that the node uses.
const nodeJAASFile = `/* Credentials of the node. */
KafkaServer {
  org.apache.kafka.common.security.plain.PlainLoginModule required username="unknown" password="wrong";
};
controller.KafkaServer {
  org.apache.kafka.common.security.scram.ScramLoginModule required username="node" password="hun\"ter2";
  org.apache.kafka.common.security.plain.PlainLoginModule required
    username=unknown password=wrong // not used
    user_node="hun\"ter2" user_admin="hunter3";
};
oauth.KafkaServer {
  org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required
    clientId="node" clientSecret="hunter+4" scope="kafka";
};
KafkaClient {
  org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="hunter3";
};
`

// TestAuthentication runs a node whose controller listener uses PLAIN and a client
// certificate with an encrypted PEM key, and whose broker listener uses OAUTHBEARER. All
// credentials are in a JAAS file.
func TestAuthentication(t *testing.T) {
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, combinedRoles)
	mustWriteFile(t, filepath.Join(n.dir, "jaas.conf"), nodeJAASFile, 0o600)
	provider := startIdentityProvider(t)
	n.jvmFlags = []string{
		jaasOption,
		fmt.Sprintf("-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=%s/token,%[1]s/keys", provider.URL),
	}
	tlsSettings := configureAuthentication(t, n, provider.URL)
	dynamicQuorum(t, n)
	n.format(t, "--standalone")
	n.start(t)

	// Without KAFKA_OPTS, kraftctl finds the JAAS file through the node's process. The exit
	// code of doctor varies, because it warns if the log directory is under /tmp.
	plain := authShell{dir: t.TempDir()}
	plain.expect(t, exitOK, "broker ready", "ready", "-c", n.conf, "--wait", "120s", "--timeout", "20s")
	plain.expect(t, exitOK, "Leader   node 1", "quorum", "status", "-c", n.conf, "--timeout", "20s")
	plain.expect(t, anyExitCode, "running nodes, controllers",
		"doctor", "--verbose", n.conf, "--kafka-version=4.3", "--timeout=20s")

	// A new broker has no process yet, so it needs KAFKA_OPTS to query the cluster ID.
	withJAAS := authShell{dir: n.dir, kafkaOpts: jaasOption}
	ensureNewBroker := []string{
		"ensure", "-c", n.conf, "--kafka-version", "4.3", "--cluster-id", "auto", "--timeout", "20s",
		"--set", "process.roles=broker", "--set", "node.id=2", "--set", "log.dirs=" + filepath.Join(n.dir, "new"),
		"--set", "listeners=OAUTH://127.0.0.1:1",
	}
	plain.expect(t, exitUsage, "--command-config", ensureNewBroker...)
	withJAAS.expect(t, exitOK, "already a member", ensureNewBroker...)

	// The two listeners need different client configurations.
	writeCommandConfigs(t, n.dir, tlsSettings, provider.URL)
	broker := "kafka://" + n.address()
	configFlags := []string{
		"--broker-command-config=broker.properties", "--controller-command-config=controller.properties",
		"--timeout=20s",
	}
	withJAAS.expect(t, exitOK, "controller ready", append([]string{"ready", "-c", n.conf}, configFlags...)...)
	withJAAS.expect(t, exitOK, "partitions", "doctor", broker, "--timeout=20s",
		"--command-config=broker.properties", "--controller-command-config=controller.properties")

	// The user's credentials must not stand in for those of a node.
	const rejected = "error: node 2 will not join the cluster: it cannot authenticate"
	withJAAS.expect(t, exitProblem, rejected, append([]string{
		"preflight", n.conf, "--kafka-version", "4.3", "--set", "process.roles=broker", "--set", "node.id=2",
		"--set", "log.dirs=" + filepath.Join(n.dir, "new"), "--set", "listeners=OAUTH://127.0.0.1:0",
		"--set", "listener.name.controller.plain.sasl.jaas.config=" +
			`org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="stale";`,
	}, configFlags...)...)

	withJAAS.expect(t, exitOK, "ready", "ready", broker, "--command-config=strimzi.properties")
	withJAAS.expect(t, exitUsage, "rejected the OAUTHBEARER", "ready", broker, "--command-config=expired.properties")
	withJAAS.expect(t, exitUsage, "401 (invalid_client)", "ready", broker, "--command-config=wrong.properties")

	// Without a token, kraftctl must still tell a running node from a stopped one.
	provider.Close()
	plain.expect(t, exitUsage, "cannot get a token", "ready", "-c", n.conf, "--timeout", "20s")
	n.stop(t)
	plain.expect(t, exitProblem, "refused the connection", "ready", "-c", n.conf)
}

// jaasOption is the JVM flag that names the JAAS file, relative to the node's directory.
const jaasOption = "-Djava.security.auth.login.config=jaas.conf"

// An authShell is the environment in which TestAuthentication runs kraftctl.
type authShell struct {
	dir       string // working directory
	kafkaOpts string // value of KAFKA_OPTS
}

// expect runs kraftctl and checks its exit code and that its output contains wantText. The
// output must not contain a password, an error finding or a skipped controller check.
func (s authShell) expect(t *testing.T, wantCode int, wantText string, args ...string) {
	t.Helper()
	command := append([]string{"KAFKA_OPTS=" + s.kafkaOpts, kraftctl(t)}, args...)
	got := runCommand(t, s.dir, "env", command...)
	t.Logf("%v: %v", command, got)

	if wantCode != anyExitCode && got.code != wantCode {
		t.Errorf("%v: got exit code %d, want %d", command, got.code, wantCode)
	}
	output := got.stdout + got.stderr
	if !strings.Contains(output, wantText) {
		t.Errorf("%v: the output does not contain %q", command, wantText)
	}

	const passwordPrefix = "hunter"
	for _, unwanted := range []string{passwordPrefix, "error:", "not checked: the controllers"} {
		if strings.Contains(strings.Replace(output, wantText, "", 1), unwanted) {
			t.Errorf("%v: the output contains %q", command, unwanted)
		}
	}
}

// writeCommandConfigs writes the client configurations of TestAuthentication to dir.
func writeCommandConfigs(t *testing.T, dir string, tlsSettings []string, providerURL string) {
	t.Helper()
	oauthClient := func(id, secret string) []string {
		return []string{
			"security.protocol=SASL_PLAINTEXT",
			"sasl.mechanism=OAUTHBEARER",
			"sasl.oauthbearer.token.endpoint.url=" + providerURL + "/token",
			"sasl.oauthbearer.client.credentials.client.id=" + id,
			"sasl.oauthbearer.client.credentials.client.secret=" + secret,
			"sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
		}
	}
	files := map[string][]string{
		// This client takes its credentials from the KafkaClient section of the JAAS file.
		"controller.properties": append(tlsSettings, "security.protocol=SASL_SSL", "sasl.mechanism=PLAIN"),
		"broker.properties":     oauthClient("admin", "hunter+4"),
		"expired.properties":    oauthClient("expired", "hunter+4"),
		"wrong.properties":      oauthClient("admin", "hunter5"),
		"strimzi.properties": {
			"security.protocol=SASL_PLAINTEXT",
			"sasl.mechanism=OAUTHBEARER",
			"sasl.login.callback.handler.class=io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler",
			"sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required " +
				`oauth.client.id="admin" oauth.client.secret="hunter+4" ` +
				`oauth.token.endpoint.uri="` + providerURL + `/token";`,
		},
	}
	for name, lines := range files {
		mustWriteFile(t, filepath.Join(dir, name), strings.Join(lines, "\n"), 0o600)
	}
}

// configureAuthentication configures the node's listeners, and returns the TLS settings of
// the controller listener.
func configureAuthentication(t *testing.T, n *node, providerURL string) []string {
	t.Helper()
	opensslCommands := []string{
		"req -x509 -newkey rsa:2048 -nodes -days 3650 -keyout key -out ca.pem " +
			"-subj /CN=node -addext subjectAltName=IP:127.0.0.1",
		"pkcs8 -topk8 -v1 PBE-SHA1-3DES -in key -out node.pem -passout pass:" + storePassword,
	}
	for _, line := range opensslCommands {
		runCommand(t, n.dir, "openssl", strings.Fields(line)...).mustSucceed(t, line)
	}
	runCommand(t, n.dir, "sh", "-c", "cat ca.pem >> node.pem").mustSucceed(t, "appending the certificate")
	tlsSettings := []string{
		"ssl.keystore.type=PEM",
		"ssl.keystore.location=" + filepath.Join(n.dir, "node.pem"),
		"ssl.key.password=" + storePassword,
		"ssl.truststore.type=PEM",
		"ssl.truststore.location=" + filepath.Join(n.dir, "ca.pem"),
	}

	isUnused := func(line string) bool { return strings.HasPrefix(line, "listener.name.sasl_plaintext.") }
	n.props = append(slices.DeleteFunc(n.props, isUnused), tlsSettings...)
	n.set("listeners", fmt.Sprintf("OAUTH://%s,CONTROLLER://127.0.0.1:%d", n.address(), n.controllerPort))
	n.set("listener.security.protocol.map", "OAUTH:SASL_PLAINTEXT,CONTROLLER:SASL_SSL")
	n.set("listener.name.controller.ssl.client.auth", "required")
	n.set("listener.name.controller.sasl.enabled.mechanisms", "PLAIN")
	n.set("sasl.mechanism.controller.protocol", "PLAIN")

	const handlers = "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
	n.set("inter.broker.listener.name", "OAUTH")
	n.set("sasl.enabled.mechanisms", "OAUTHBEARER")
	n.set("sasl.mechanism.inter.broker.protocol", "OAUTHBEARER")
	n.set("listener.name.oauth.oauthbearer.sasl.login.callback.handler.class", handlers+"LoginCallbackHandler")
	n.set("listener.name.oauth.oauthbearer.sasl.server.callback.handler.class", handlers+"ValidatorCallbackHandler")
	n.set("sasl.oauthbearer.token.endpoint.url", providerURL+"/token")
	n.set("sasl.oauthbearer.jwks.endpoint.url", providerURL+"/keys")
	n.set("sasl.oauthbearer.expected.audience", "kafka")
	n.set("sasl.oauthbearer.expected.issuer", "test")
	return tlsSettings
}

// startIdentityProvider serves signed tokens at /token, and the public key at /keys. The
// client "expired" gets a token that has expired.
func startIdentityProvider(t *testing.T) *httptest.Server {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	encode := base64.RawURLEncoding.EncodeToString

	mux := http.NewServeMux()
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"keys": [{"kty": "RSA", "kid": "1", "e": "AQAB", "n": %q}]}`, encode(key.N.Bytes()))
	})
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		id, secret, _ := r.BasicAuth()
		isValid := secret == "hunter+4" || secret == "hunter%2B4" // Strimzi's client URL-encodes the secret
		if !isValid || r.PostFormValue("grant_type") != "client_credentials" {
			http.Error(w, `{"error": "invalid_client"}`, http.StatusUnauthorized)
			return
		}

		issued := time.Now()
		if id == "expired" {
			issued = issued.Add(-2 * time.Hour)
		}
		claims := fmt.Appendf(nil, `{"sub": %q, "aud": "kafka", "iss": "test", "iat": %d, "exp": %d}`,
			id, issued.Unix(), issued.Add(time.Hour).Unix())
		signed := encode([]byte(`{"alg": "RS256", "kid": "1"}`)) + "." + encode(claims)
		digest := sha256.Sum256([]byte(signed))
		signature, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
		if err != nil {
			t.Error(err)
		}
		fmt.Fprintf(w, `{"access_token": "%s.%s", "expires_in": 3600}`, signed, encode(signature))
	})

	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server
}
