package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// This file interprets the options that the client of strimzi-kafka-oauth reads from
// OAuthBearerLoginModule. Like that client, it ignores unknown options, because a broker has the
// options for validating tokens in the same module.

const (
	strimziHandler     = "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler"
	strimziEndpointKey = "oauth.token.endpoint.uri"
	strimziTokenKey    = "oauth.access.token"

	// strimziOptionsHint is for a missing option. Strimzi's client has two more sources of options.
	strimziOptionsHint = "add the option to OAuthBearerLoginModule; kraftctl does not read OAUTH_* environment " +
		"variables or Java system properties"
)

var strimziOAuth = oauthDialect{
	tokenSource:     (*security).strimziTokenSource,
	tokenKey:        "sasl.jaas.config",
	extensionPrefix: "oauth.sasl.extension.",
}

// usesStrimziOAuth reports whether the settings name Strimzi's callback handler, or have only
// Strimzi's options as a source of tokens.
func usesStrimziOAuth(properties, options map[string]string) bool {
	if properties["sasl.login.callback.handler.class"] == strimziHandler {
		return true
	}
	source := cmp.Or(options[strimziEndpointKey], options[strimziTokenKey], options[strimziTokenKey+".location"])
	return source != "" && properties[tokenURLKey] == ""
}

// strimziTokenSource returns the function that obtains a token for each connection.
func (s *security) strimziTokenSource(_, options map[string]string) (tokenFunc, error) {
	token, err := s.strimziToken(options, strimziTokenKey)
	if err != nil {
		return nil, err
	}
	if token != "" {
		// Another process may renew the file while kraftctl is running.
		return func(context.Context) (string, error) { return s.strimziToken(options, strimziTokenKey) }, nil
	}

	if options[strimziEndpointKey] == "" {
		return nil, missingStrimziOption(strimziEndpointKey + " or " + strimziTokenKey)
	}
	address, ok := parseHTTPURL(options[strimziEndpointKey])
	if !ok {
		return nil, unusable("sasl.jaas.config", "", errors.New(strimziEndpointKey+" must be an http or https URL"))
	}

	endpoint := &tokenEndpoint{url: address}
	if err := s.setStrimziGrant(endpoint, options); err != nil {
		return nil, err
	}
	if address.Scheme == "https" {
		endpoint.security = &security{read: s.read}
		if err := endpoint.security.useTLS(strimziTLSSettings(options)); err != nil {
			return nil, unusable("sasl.jaas.config", "correct the oauth.ssl.* options of OAuthBearerLoginModule", err)
		}
	}
	return endpoint.sharedToken, nil
}

// setStrimziGrant sets the request of endpoint. If the options have several credentials, it
// chooses the same as Strimzi's client.
func (s *security) setStrimziGrant(endpoint *tokenEndpoint, options map[string]string) error {
	clientID := options["oauth.client.id"]
	if clientID == "" {
		return missingStrimziOption("oauth.client.id")
	}
	refreshToken, refreshErr := s.strimziToken(options, "oauth.refresh.token")
	assertion, assertionErr := s.strimziToken(options, "oauth.client.assertion")
	if err := cmp.Or(refreshErr, assertionErr); err != nil {
		return err
	}
	secret, hasSecret := options["oauth.client.secret"]
	username := options["oauth.password.grant.username"]
	password, hasPassword := options["oauth.password.grant.password"]

	form := url.Values{"grant_type": {cmp.Or(options["oauth.client.credentials.grant.type"], "client_credentials")}}
	switch {
	case refreshToken != "":
		form.Set("grant_type", "refresh_token")
		form.Set("refresh_token", refreshToken)
		form.Set("client_id", clientID)
	case username != "" && !hasPassword:
		return missingStrimziOption("oauth.password.grant.password")
	case username != "":
		form.Set("grant_type", "password")
		form.Set("username", username)
		form.Set("password", password)
	case hasSecret: // the header has the credentials
	case assertion != "":
		const defaultType = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
		form.Set("client_id", clientID)
		form.Set("client_assertion", assertion)
		form.Set("client_assertion_type", cmp.Or(options["oauth.client.assertion.type"], defaultType))
	default:
		return missingStrimziOption(
			"oauth.client.secret, oauth.refresh.token, oauth.password.grant.username or oauth.client.assertion")
	}

	for _, name := range []string{"scope", "audience"} {
		if value := options["oauth."+name]; value != "" {
			form.Set(name, value)
		}
	}
	endpoint.form = form.Encode()

	// A client is identified in the header or in the form, and its secret is always in the header.
	if hasSecret || !form.Has("client_id") {
		endpoint.clientID = url.QueryEscape(clientID)
		endpoint.clientSecret = url.QueryEscape(secret)
	}
	return nil
}

// strimziToken returns the content of the file in the option KEY.location, or else the option KEY.
func (s *security) strimziToken(options map[string]string, key string) (string, error) {
	path := options[key+".location"]
	if path == "" {
		return options[key], nil
	}

	content, err := s.read(path)
	token := strings.TrimSpace(string(content))
	if err == nil && token == "" {
		err = errors.New("the file is empty")
	}
	if err != nil {
		return "", unusable("sasl.jaas.config", "", fmt.Errorf("%s.location: %w", key, err))
	}
	return token, nil
}

// strimziTLSSettings returns the TLS settings for the token endpoint under Kafka's names. It
// omits the options that Strimzi's client ignores, because Kafka rejects such combinations.
func strimziTLSSettings(options map[string]string) map[string]string {
	const (
		location     = "ssl.truststore.location"
		certificates = "ssl.truststore.certificates"
	)
	settings := map[string]string{}
	copyOption := func(key string) {
		if value, isSet := options["oauth."+key]; isSet {
			settings[key] = value
		}
	}

	storeType := strings.ToUpper(cmp.Or(options["oauth.ssl.truststore.type"], "PKCS12"))
	settings["ssl.truststore.type"] = storeType
	switch {
	case storeType == "PEM" && options["oauth."+certificates] != "":
		copyOption(certificates)
	case storeType == "PEM":
		copyOption(location)
	case options["oauth."+location] != "":
		copyOption(location)
		copyOption("ssl.truststore.password")
	}

	// Only an empty value disables the verification of host names.
	if algorithm, isSet := options["oauth.ssl.endpoint.identification.algorithm"]; isSet && algorithm == "" {
		settings["ssl.endpoint.identification.algorithm"] = ""
	}
	return settings
}

func missingStrimziOption(names string) error {
	return unusable("sasl.jaas.config", strimziOptionsHint, errors.New("missing option "+names))
}
