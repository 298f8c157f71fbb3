package remote

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

const (
	tokenURLKey = "sasl.oauthbearer.token.endpoint.url"

	// maxTokenResponseBytes limits the header and the body of a token response.
	maxTokenResponseBytes = 1 << 20

	// maxTokenReuse is how long the connections of one command share a token.
	maxTokenReuse = time.Minute
)

// useOAuth configures OAUTHBEARER as OAuthBearerLoginCallbackHandler does (KIP-768). The
// options are those of the login module.
func (s *security) useOAuth(properties, options map[string]string) error {
	getToken, err := s.tokenSource(properties, options)
	if err != nil {
		return err
	}

	extensions := map[string]string{}
	for key, value := range options {
		if name, ok := strings.CutPrefix(key, "extension_"); ok {
			extensions[name] = value
		}
	}

	// The principal depends on the token, so messages show a placeholder.
	s.principal = "User:NAME"
	s.login = oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		token, err := getToken(ctx)
		if err != nil {
			// Only the text is kept: a network error of the token endpoint must not be
			// mistaken for one of the Kafka server.
			cause := errors.New(err.Error())
			explained := s.settings.explainUnusable(unusable(tokenURLKey, tokenHint, cause))
			return oauth.Auth{}, s.settings.blamePlugin(explained)
		}
		return oauth.Auth{Token: token, Extensions: extensions}, nil
	})
	return nil
}

const tokenHint = "check that the token endpoint is available, and that the client ID, secret and scope are correct"

// tokenSource returns the function that obtains a token for each connection.
func (s *security) tokenSource(properties, options map[string]string) (func(context.Context) (string, error), error) {
	address := properties[tokenURLKey]
	if address == "" {
		return nil, unsupported("sasl.mechanism", "OAUTHBEARER without "+tokenURLKey)
	}
	if file, ok := strings.CutPrefix(address, "file:"); ok {
		return func(context.Context) (string, error) {
			token, err := s.read(strings.TrimPrefix(file, "//"))
			return strings.TrimSpace(string(token)), err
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
			return nil, unusable("sasl.jaas.config", "correct the ssl options of the login module", err)
		}
	}
	return endpoint.sharedToken, nil
}

// tokenEndpoint obtains tokens with the client credentials grant (RFC 6749, section 4.4).
type tokenEndpoint struct {
	url      *url.URL
	security *security // nil for http

	// These are already URL-encoded if the settings ask for that.
	clientID, clientSecret, scope string
}

// newTokenEndpoint reads the URL and the credentials of the token endpoint from the client
// properties and the login module's options. It does not set up TLS.
func newTokenEndpoint(properties, options map[string]string) (*tokenEndpoint, error) {
	for _, key := range []string{"sasl.oauthbearer.assertion.file", "sasl.oauthbearer.assertion.claim.iss"} {
		if properties[key] != "" {
			return nil, unsupported(key, "a JWT assertion")
		}
	}

	address, ok := parseHTTPURL(properties[tokenURLKey])
	if !ok {
		return nil, unusable(tokenURLKey, "", errors.New("must be an http, https or file URL"))
	}

	// Since Kafka 4.1, client settings take precedence over the login module's options.
	setting := func(key, option string) string {
		value := strings.TrimSpace(cmp.Or(properties["sasl.oauthbearer."+key], options[option]))
		if strings.EqualFold(properties["sasl.oauthbearer.header.urlencode"], "true") {
			return url.QueryEscape(value)
		}
		return value
	}
	endpoint := &tokenEndpoint{
		url:          address,
		clientID:     setting("client.credentials.client.id", "clientId"),
		clientSecret: setting("client.credentials.client.secret", "clientSecret"),
		scope:        setting("scope", "scope"),
	}
	if endpoint.clientID == "" || endpoint.clientSecret == "" {
		return nil, unusable("sasl.jaas.config", "set the clientId and clientSecret options of OAuthBearerLoginModule",
			errors.New("the client ID or the client secret is missing"))
	}
	return endpoint, nil
}

// parseHTTPURL parses an http or https URL. It returns no error, because that of [url.Parse]
// would quote the address, which can contain a secret.
func parseHTTPURL(text string) (address *url.URL, ok bool) {
	address, err := url.Parse(text)
	if err != nil || address.Host == "" {
		return nil, false
	}
	return address, address.Scheme == "http" || address.Scheme == "https"
}

// tokens holds a *cachedToken for each endpoint and client. One command opens many
// connections, and identity providers limit the rate of requests.
var tokens sync.Map

// cachedToken is an entry of tokens. Its value is empty until a request has succeeded.
type cachedToken struct {
	lock  chan struct{} // a mutex that a context can stop waiting for
	value string
}

// sharedToken returns a recent token, or requests a new one.
func (e *tokenEndpoint) sharedToken(ctx context.Context) (string, error) {
	key := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", e.url, e.clientID, e.clientSecret, e.scope))
	entry, _ := tokens.LoadOrStore(key, &cachedToken{lock: make(chan struct{}, 1)})
	cached := entry.(*cachedToken)

	select {
	case cached.lock <- struct{}{}:
		defer func() { <-cached.lock }()
	case <-ctx.Done():
		return "", e.requestError(ctx, ctx.Err())
	}
	if cached.value != "" {
		return cached.value, nil
	}

	token, reuse, err := e.requestToken(ctx)
	if err != nil {
		return "", err
	}
	cached.value = token
	time.AfterFunc(reuse, func() { tokens.Delete(key) })
	return token, nil
}

// requestToken returns a new token, and how long to use it.
func (e *tokenEndpoint) requestToken(ctx context.Context) (token string, reuse time.Duration, err error) {
	form := "grant_type=client_credentials"
	if e.scope != "" {
		form += "&scope=" + e.scope
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url.String(), strings.NewReader(form))
	if err != nil {
		return "", 0, e.requestError(ctx, err)
	}
	request.SetBasicAuth(e.clientID, e.clientSecret)
	request.Header.Set("Accept", "application/json")
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")

	// A bare transport follows no redirects, which could send the secret elsewhere.
	transport := &http.Transport{
		DisableKeepAlives:      true,
		MaxResponseHeaderBytes: maxTokenResponseBytes,
		TLSClientConfig:        e.tlsConfig(),
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return "", 0, e.requestError(ctx, err)
	}
	defer response.Body.Close()

	body, err := io.ReadAll(io.LimitReader(response.Body, maxTokenResponseBytes))
	if err != nil {
		return "", 0, e.requestError(ctx, err)
	}
	return e.parseResponse(response.StatusCode, body)
}

func (e *tokenEndpoint) tlsConfig() *tls.Config {
	if e.security == nil {
		return nil
	}
	return e.security.tlsConfigFor(e.url.Hostname())
}

// requestError describes a failed request.
func (e *tokenEndpoint) requestError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("the token endpoint at %s did not respond before the timeout expired", e.url.Host)
	}
	// The errors of net/http for a malformed response quote that response, which may repeat
	// the credentials. They have no exported type.
	if strings.Contains(err.Error(), "malformed") {
		return fmt.Errorf("the token endpoint at %s sent an invalid HTTP response", e.url.Host)
	}
	if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err
	}
	return fmt.Errorf("cannot get a token from %s: %w", e.url.Host, err)
}

// oauthErrorCodes are defined in RFC 6749, section 5.2. Any other text in a response could
// repeat the credentials, so it is not shown.
var oauthErrorCodes = []string{
	"invalid_request", "invalid_client", "invalid_grant", "unauthorized_client", "unsupported_grant_type",
	"invalid_scope",
}

// parseResponse returns the token in an HTTP response, and how long to use it.
func (e *tokenEndpoint) parseResponse(status int, body []byte) (token string, reuse time.Duration, err error) {
	var response struct {
		AccessToken string      `json:"access_token"`
		ExpiresIn   json.Number `json:"expires_in"`
		Error       string      `json:"error"`
	}
	_ = json.Unmarshal(body, &response) // the fields that cannot be decoded stay empty

	if status != http.StatusOK && status != http.StatusCreated {
		code := ""
		if slices.Contains(oauthErrorCodes, response.Error) {
			code = " (" + response.Error + ")"
		}
		return "", 0, fmt.Errorf("the token endpoint at %s returned HTTP status %d%s", e.url.Host, status, code)
	}
	if response.AccessToken == "" {
		return "", 0, fmt.Errorf("the token endpoint at %s returned no access_token", e.url.Host)
	}

	// Use the token for at most half of its lifetime.
	reuse = maxTokenReuse
	if lifetimeSeconds, err := response.ExpiresIn.Float64(); err == nil {
		reuseSeconds := min(lifetimeSeconds/2, maxTokenReuse.Seconds())
		reuse = time.Duration(reuseSeconds * float64(time.Second))
	}
	return response.AccessToken, reuse, nil
}
