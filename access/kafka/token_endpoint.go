package kafka

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// maxTokenResponseBytes limits the header and the body of a token response.
	maxTokenResponseBytes = 1 << 20

	// maxTokenReuse is how long the connections of one command share a token.
	maxTokenReuse = time.Minute

	// The wait before a retry starts as in Kafka, and doubles. Kafka continues for 10 seconds, but these
	// retries end after 1.5 seconds, so that a command reports the cause before its own timeout expires.
	firstTokenBackoff = 100 * time.Millisecond
	maxTokenRetries   = 4
)

// tokenEndpoint obtains tokens from an authorization server (RFC 6749, section 3.2).
type tokenEndpoint struct {
	url      *url.URL
	security *security // the TLS settings for an https URL; nil for http

	// These are sent with Basic authentication, unless clientID is empty. They are already
	// URL-encoded if the settings ask for that.
	clientID, clientSecret string

	form string // the body of the request
	// rawForm is sent if the server rejects the scope in form. It is empty unless the versions of
	// Kafka would send different scopes.
	rawForm string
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

	endpoint := &tokenEndpoint{
		url:          address,
		clientID:     oauthSetting(properties, "client.credentials.client.id", options["clientId"]),
		clientSecret: oauthSetting(properties, "client.credentials.client.secret", options["clientSecret"]),
		form:         "grant_type=client_credentials",
	}

	// Kafka 3.9 always encodes the scope. Kafka 4.1 does so only on request, so its users may have
	// written a scope that is already encoded.
	if scope := strings.TrimSpace(cmp.Or(properties["sasl.oauthbearer.scope"], options["scope"])); scope != "" {
		if !encodesCredentials(properties) && strings.ContainsAny(scope, "+%&") {
			endpoint.rawForm = endpoint.form + "&scope=" + scope
		}
		endpoint.form += "&scope=" + url.QueryEscape(scope)
	}

	if endpoint.clientID == "" || endpoint.clientSecret == "" {
		return nil, unusable("sasl.jaas.config", "set the clientId and clientSecret options of OAuthBearerLoginModule",
			errors.New("the client ID or the client secret is missing"))
	}
	return endpoint, nil
}

// oauthSetting returns the property sasl.oauthbearer.NAME, or else moduleOption, the value of
// the equivalent option of the login module. That is the precedence since Kafka 4.1. The
// result is URL-encoded if the properties ask for that.
func oauthSetting(properties map[string]string, name, moduleOption string) string {
	value := strings.TrimSpace(cmp.Or(properties["sasl.oauthbearer."+name], moduleOption))
	if encodesCredentials(properties) {
		return url.QueryEscape(value)
	}
	return value
}

func encodesCredentials(properties map[string]string) bool {
	return strings.EqualFold(properties["sasl.oauthbearer.header.urlencode"], "true")
}

// parseHTTPURL parses an http or https URL. It does not return the error of [url.Parse],
// because that error quotes the address, which can contain a secret.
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
	// Hashing keeps the secret out of the keys.
	key := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", e.url, e.clientID, e.clientSecret, e.form))
	entry, _ := tokens.LoadOrStore(key, &cachedToken{lock: make(chan struct{}, 1)})
	cached := entry.(*cachedToken)

	// Concurrent connections wait for the first request instead of sending their own.
	select {
	case cached.lock <- struct{}{}:
		defer func() { <-cached.lock }()
	case <-ctx.Done():
		return "", e.requestError(ctx, ctx.Err())
	}
	if cached.value != "" {
		return cached.value, nil
	}

	token, reuse, err := e.requestWithRetries(ctx, e.form)
	if failed, ok := errors.AsType[*statusError](err); ok && failed.code == "invalid_scope" && e.rawForm != "" {
		token, reuse, err = e.requestWithRetries(ctx, e.rawForm)
	}
	if err != nil {
		return "", err
	}
	cached.value = token
	time.AfterFunc(reuse, func() { tokens.Delete(key) })
	return token, nil
}

// requestWithRetries is like requestToken, but repeats a request whose failure may be temporary, as
// Kafka's HttpJwtRetriever does. If all attempts fail, it returns the first error.
func (e *tokenEndpoint) requestWithRetries(ctx context.Context, form string) (string, time.Duration, error) {
	token, reuse, firstErr := e.requestToken(ctx, form)
	err := firstErr
	for retry := 0; retry < maxTokenRetries && mayBeTemporary(err); retry++ {
		select {
		case <-ctx.Done():
			return "", 0, firstErr
		case <-time.After(firstTokenBackoff << retry):
			token, reuse, err = e.requestToken(ctx, form)
		}
	}
	if mayBeTemporary(err) || err != nil && ctx.Err() != nil {
		return "", 0, firstErr
	}
	return token, reuse, err
}

// statusError is a response of the token endpoint without a token.
type statusError struct {
	host   string
	status int
	code   string // one of oauthErrorCodes, or ""
}

func (e *statusError) Error() string {
	message := fmt.Sprintf("the token endpoint at %s returned HTTP status %d", e.host, e.status)
	if e.code != "" {
		message += " (" + e.code + ")"
	}
	return message
}

// finalStatuses are the statuses after which Kafka does not repeat a request (HttpJwtRetriever).
var finalStatuses = []int{400, 401, 402, 403, 404, 405, 406, 407, 409, 410, 411, 412, 413, 414, 415, 501, 505}

// mayBeTemporary reports whether a token request is worth repeating. A redirect is not, because it is
// never followed.
func mayBeTemporary(err error) bool {
	if failed, ok := errors.AsType[*statusError](err); ok {
		return failed.status >= http.StatusBadRequest && !slices.Contains(finalStatuses, failed.status)
	}
	_, isNetworkError := errors.AsType[*net.OpError](err)
	return isNetworkError || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// requestToken returns a new token, and how long to use it.
func (e *tokenEndpoint) requestToken(ctx context.Context, form string) (token string, reuse time.Duration, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url.String(), strings.NewReader(form))
	if err != nil {
		return "", 0, e.requestError(ctx, err)
	}
	if e.clientID != "" {
		request.SetBasicAuth(e.clientID, e.clientSecret)
	}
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

// tlsConfig returns the TLS configuration for the endpoint, or nil if it uses plain HTTP.
func (e *tokenEndpoint) tlsConfig() *tls.Config {
	if e.security == nil {
		return nil
	}
	return e.security.tlsConfigFor(e.url.Hostname())
}

// requestError describes a failed request without revealing the credentials.
func (e *tokenEndpoint) requestError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("the token endpoint at %s did not respond before the timeout expired", e.url.Host)
	}
	// The errors of net/http for a malformed response quote that response, which may repeat
	// the credentials. They have no exported type.
	if strings.Contains(err.Error(), "malformed") {
		return fmt.Errorf("the token endpoint at %s sent an invalid HTTP response", e.url.Host)
	}

	// A url.Error quotes the whole URL, which can contain a secret.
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
		IDToken     string      `json:"id_token"`
		ExpiresIn   json.Number `json:"expires_in"`
		Error       string      `json:"error"`
	}
	_ = json.Unmarshal(body, &response) // the fields that cannot be decoded stay empty

	if status != http.StatusOK && status != http.StatusCreated {
		failed := &statusError{host: e.url.Host, status: status}
		if slices.Contains(oauthErrorCodes, response.Error) {
			failed.code = response.Error
		}
		return "", 0, failed
	}

	// Kafka's JwtResponseParser also accepts the ID token of OpenID Connect.
	token = cmp.Or(strings.TrimSpace(response.AccessToken), strings.TrimSpace(response.IDToken))
	if token == "" {
		return "", 0, fmt.Errorf("the token endpoint at %s returned no access_token", e.url.Host)
	}

	// Use the token for at most half of its lifetime.
	reuse = maxTokenReuse
	if lifetimeSeconds, err := response.ExpiresIn.Float64(); err == nil {
		reuseSeconds := min(lifetimeSeconds/2, maxTokenReuse.Seconds())
		reuse = time.Duration(reuseSeconds * float64(time.Second))
	}
	return token, reuse, nil
}
