package kafka_test

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/xdg-go/scram"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// The simulated SASL listener accepts these credentials. The password has a quotation mark to
// test escaping.
const (
	validUser     = "alice"
	validPassword = `won"der`
	validToken    = "the.to.ken"
)

// saslListener simulates the SASL authentication of a Kafka listener. It supports one login at
// a time.
type saslListener struct {
	scramServer *scram.Server

	// These fields describe the current login. The handshake sets them.
	mechanism    string
	conversation *scram.ServerConversation
}

// newSASLServer returns a controller that supports PLAIN, SCRAM-SHA-256 and OAUTHBEARER.
func newSASLServer(t *testing.T) simulate.Server {
	t.Helper()
	client, err := scram.SHA256.NewClient(validUser, validPassword, "")
	must(t, err)
	credentials, err := client.GetStoredCredentialsWithError(scram.KeyFactors{Salt: "salt", Iters: 4096})
	must(t, err)
	scramServer, err := scram.SHA256.NewServer(func(string) (scram.StoredCredentials, error) {
		return credentials, nil
	})
	must(t, err)

	listener := &saslListener{scramServer: scramServer}
	server := maps.Clone(controller)
	server[int16(kmsg.SASLHandshake)] = listener.handshake
	server[int16(kmsg.SASLAuthenticate)] = listener.authenticate
	return server
}

// handshake starts a login with any mechanism except SCRAM-SHA-512.
func (l *saslListener) handshake(req kmsg.Request) kmsg.Response {
	l.mechanism = req.(*kmsg.SASLHandshakeRequest).Mechanism
	l.conversation = l.scramServer.NewConversation()

	resp := kmsg.NewPtrSASLHandshakeResponse()
	resp.SupportedMechanisms = []string{"PLAIN", "SCRAM-SHA-256"}
	if l.mechanism == "SCRAM-SHA-512" {
		resp.ErrorCode = kerr.UnsupportedSaslMechanism.Code
	}
	return resp
}

// authenticate responds to one message of the current login.
func (l *saslListener) authenticate(req kmsg.Request) kmsg.Response {
	message := string(req.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes)
	resp := kmsg.NewPtrSASLAuthenticateResponse()

	var accepted bool
	switch l.mechanism {
	case "PLAIN":
		accepted = message == "\x00"+validUser+"\x00"+validPassword // RFC 4616
	case "OAUTHBEARER":
		accepted = strings.Contains(message, "Bearer "+validToken+"\x01") // RFC 7628
	case "SCRAM-SHA-256":
		challenge, err := l.conversation.Step(message)
		resp.SASLAuthBytes = []byte(challenge)
		accepted = err == nil
	}

	if !accepted {
		resp.ErrorCode = kerr.SaslAuthenticationFailed.Code
		resp.ErrorMessage = kmsg.StringPtr("Authentication failed: invalid credentials")
	}
	return resp
}

func TestLogin(t *testing.T) {
	server := serve(t, newSASLServer(t).Serve)
	tokenFile := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(tokenFile, []byte(validToken+"\n"), 0o600))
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
		{name: "default mechanism", jaas: alice, wantErr: "GSSAPI, the default mechanism, requires"},
		{name: "unsupported mechanism", mechanism: "AWS_MSK_IAM", wantErr: "AWS_MSK_IAM is not supported"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			properties := map[string]string{
				"security.protocol":                   "SASL_PLAINTEXT",
				"sasl.mechanism":                      test.mechanism,
				"sasl.jaas.config":                    test.jaas,
				"sasl.oauthbearer.token.endpoint.url": "file://" + tokenFile,
			}
			_, err := describe(t, kafka.Options{Settings: kafka.Settings{Properties: properties}}, server)
			checkError(t, err, test.wantErr)
			if err != nil && strings.Contains(err.Error(), passwordSuffix) {
				t.Errorf("error %q reveals the password", err)
			}
		})
	}
}

// versionZero is the response of a server that lacks the requested version of ApiVersions (KIP-511).
type versionZero struct{ *kmsg.ApiVersionsResponse }

func (versionZero) SetVersion(int16) {}

// The server makes kgo repeat ApiVersions, so the response to SaslHandshake is the third one.
func TestHandshakeInAnotherOrder(t *testing.T) {
	server := newSASLServer(t)
	all := kmsg.NewPtrApiVersionsResponse()
	for key := range server {
		all.ApiKeys = append(all.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: 1})
	}
	server[int16(kmsg.ApiVersions)] = func(req kmsg.Request) kmsg.Response {
		if req.GetVersion() <= 2 {
			return all
		}
		return versionZero{&kmsg.ApiVersionsResponse{
			ErrorCode: kerr.UnsupportedVersion.Code,
			ApiKeys:   []kmsg.ApiVersionsResponseApiKey{{ApiKey: req.Key(), MaxVersion: 2}},
		}}
	}

	properties := map[string]string{
		"security.protocol": "SASL_PLAINTEXT",
		"sasl.mechanism":    "SCRAM-SHA-512",
		"sasl.jaas.config":  `org.apache.kafka.common.security.scram.ScramLoginModule required username=a password=b;`,
	}
	_, err := describe(t, kafka.Options{Settings: kafka.Settings{Properties: properties}}, serve(t, server.Serve))
	checkError(t, err, "does not support SASL mechanism SCRAM-SHA-512; it supports PLAIN, SCRAM-SHA-256")
}

func TestRejectsNodeCredentials(t *testing.T) {
	server := serve(t, newSASLServer(t).Serve)
	properties := map[string]string{
		"security.protocol": "SASL_PLAINTEXT",
		"sasl.mechanism":    "PLAIN",
		"sasl.jaas.config":  `org.apache.kafka.common.security.plain.PlainLoginModule required username=a password=b;`,
	}

	_, err := describe(t, kafka.Options{Settings: kafka.Settings{Properties: properties}}, server)
	if !kafka.IsAuthenticationFailure(err) || kafka.RejectsNodeCredentials(err) {
		t.Errorf("with a client file, got %v, want a failure that is not attributed to a node", err)
	}

	fromNode := kafka.Settings{Properties: properties, Origins: map[string]string{}}
	_, err = describe(t, kafka.Options{Settings: fromNode}, server)
	if !kafka.RejectsNodeCredentials(err) {
		t.Errorf("with a node's settings, got %v, want a failure that is attributed to the node", err)
	}
}
