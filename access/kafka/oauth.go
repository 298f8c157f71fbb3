package kafka

import (
	"context"
	"errors"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

// tokenURLKey is the setting that has the URL of the token endpoint, or of a file with a token.
const tokenURLKey = "sasl.oauthbearer.token.endpoint.url"

const tokenHint = "check that the token endpoint is available, and that the client ID, secret and scope are correct"

// tokenFunc obtains the OAuth token for a new connection.
type tokenFunc func(context.Context) (string, error)

// An oauthDialect is the way in which one login callback handler is configured.
type oauthDialect struct {
	tokenSource     func(s *security, properties, options map[string]string) (tokenFunc, error)
	tokenKey        string // the setting to blame if no token can be obtained
	extensionPrefix string // of the options that become SASL extensions
}

// kafkaOAuth is the dialect of OAuthBearerLoginCallbackHandler (KIP-768).
var kafkaOAuth = oauthDialect{
	tokenSource:     (*security).tokenSource,
	tokenKey:        tokenURLKey,
	extensionPrefix: "extension_",
}

// useOAuth configures OAUTHBEARER. The options are those of the login module.
func (s *security) useOAuth(properties, options map[string]string) error {
	dialect := kafkaOAuth
	if usesStrimziOAuth(properties, options) {
		dialect = strimziOAuth
	}

	getToken, err := dialect.tokenSource(s, properties, options)
	if err != nil {
		return err
	}

	extensions := map[string]string{}
	for key, value := range options {
		if name, ok := strings.CutPrefix(key, dialect.extensionPrefix); ok {
			extensions[name] = value
		}
	}

	// The principal depends on the token, so messages show a placeholder.
	s.principal = "User:NAME"
	s.login = oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		token, err := getToken(ctx)
		if err != nil {
			return oauth.Auth{}, s.settings.explainTokenError(dialect.tokenKey, err)
		}
		return oauth.Auth{Token: token, Extensions: extensions}, nil
	})
	return nil
}

// tokenSource returns the function that obtains a token for each connection.
func (s *security) tokenSource(properties, options map[string]string) (tokenFunc, error) {
	address := properties[tokenURLKey]
	if address == "" {
		return nil, unsupported("sasl.mechanism", "OAUTHBEARER without "+tokenURLKey)
	}
	if file, ok := strings.CutPrefix(address, "file:"); ok {
		path := strings.TrimPrefix(file, "//") // Both file:/PATH and file:///PATH are valid.
		return func(context.Context) (string, error) {
			token, err := s.read(path)
			if err != nil {
				return "", err
			}
			return strings.TrimSpace(string(token)), nil
		}, nil
	}

	endpoint, err := newTokenEndpoint(properties, options)
	if err != nil {
		return nil, err
	}
	if endpoint.url.Scheme == "https" {
		// The endpoint's TLS settings are options of the login module, not those of the listener.
		endpoint.security = &security{read: s.read}
		if err := endpoint.security.useTLS(options); err != nil {
			return nil, unusable("sasl.jaas.config", "correct the ssl.* options of OAuthBearerLoginModule", err)
		}
	}
	return endpoint.sharedToken, nil
}

// explainTokenError reports a failure to obtain a token as an unusable setting.
func (s Settings) explainTokenError(key string, err error) error {
	// Only the text is kept: a network error of the token endpoint must not be mistaken for
	// one of the Kafka server.
	cause := errors.New(err.Error())
	explained := s.explainUnusable(unusable(key, tokenHint, cause))
	return s.blamePlugin(explained)
}
