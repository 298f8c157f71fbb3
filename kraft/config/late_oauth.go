package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file finds the settings without which Kafka's validator for OAuth tokens does not start.

const (
	oauthMechanism = "OAUTHBEARER"

	oauthPackage          = loginPackage + "oauthbearer."
	oauthValidatorHandler = oauthPackage + "OAuthBearerValidatorCallbackHandler"
	defaultJWTValidator   = oauthPackage + "DefaultJwtValidator"
	brokerJWTValidator    = oauthPackage + "BrokerJwtValidator"
)

// An oauthRequirement is a setting that the token validator needs.
type oauthRequirement struct {
	key     string
	name    string // a noun for the setting
	value   string // completes the phrase "set KEY to"
	purpose string // the part of Kafka's message that follows "so that"
}

var jwksRequirement = oauthRequirement{
	key:     "sasl.oauthbearer.jwks.endpoint.url",
	name:    "JWKS URL",
	value:   "the URL of the identity provider's signing keys",
	purpose: "JWT signatures can be verified",
}

// claimRequirements are in the order in which Kafka checks them. Each one is waived by
// sasl.oauthbearer.allow.unverified.NAME.
var claimRequirements = []oauthRequirement{
	{
		key:     "sasl.oauthbearer.expected.audience",
		name:    "audience",
		value:   `the "aud" claim of your tokens`,
		purpose: `the token's audience ("aud") claim can be verified`,
	},
	{
		key:     "sasl.oauthbearer.expected.issuer",
		name:    "issuer",
		value:   `the "iss" claim of your tokens`,
		purpose: `the token's issuer ("iss") claim can be verified`,
	},
}

// oauthFailure returns a failure if a SASL listener validates OAuth tokens with Kafka's own
// classes and lacks settings that they require, and whether it does.
//
// OAuthBearerLoginCallbackHandler needs the same settings if a JWKS URL applies to it. That is
// not checked, because such a node usually has a listener with the same fault.
//
// Source: OAuthBearerValidatorCallbackHandler and BrokerJwtValidator, as of Kafka 4.4.0.
func (n *Node) oauthFailure(listener string) (LateFailure, bool) {
	// Kafka ignores a handler that lacks the prefix of the listener and the mechanism.
	handlerKey := ListenerPrefix(listener) + "oauthbearer.sasl.server.callback.handler.class"
	usesHandler := n.hasListener(listener) && n.original(handlerKey) == oauthValidatorHandler
	if !release.RequiresOAuthClaims.Contains(n.Release) || !usesHandler {
		return LateFailure{}, false
	}

	missing := n.missingOAuthSettings(listener)
	if len(missing) == 0 {
		return LateFailure{}, false
	}

	// An empty value hides the less specific keys, so the hint must name the key that is in effect.
	_, sourceKeys := n.securitySettings(listener, oauthMechanism)
	var steps []string
	for _, requirement := range missing {
		key, isSet := sourceKeys[requirement.key]
		if !isSet {
			key = requirement.key
		}
		steps = append(steps, key+" to "+requirement.value)
	}

	names := sliceutil.Map(missing, func(r oauthRequirement) string { return r.name })
	problem := &Problem{
		Key: handlerKey,
		Headline: fmt.Sprintf("OAuth listener %s has no %s, which Kafka %s requires",
			listener, text.Or(names), n.Release),
		Message: fmt.Sprintf("The OAuth validator for the broker requires %q to be configured so that %s, "+
			"but it was not set.", missing[0].key, missing[0].purpose),
		Pos:  n.Pos(handlerKey),
		Hint: "set " + text.And(steps),
	}
	return LateFailure{Problem: problem, Listener: listener, Stops: true, WorkedBefore: true}, true
}

// missingOAuthSettings returns the requirements that a listener with oauthValidatorHandler
// certainly does not meet.
func (n *Node) missingOAuthSettings(listener string) []oauthRequirement {
	// Kafka reads these two keys with the listener's prefix, but not with that of the mechanism.
	listenerSettings, _ := n.securitySettings(listener, "")
	mechanisms := java.List(listenerSettings[EnabledMechanismsKey], ",")
	validator, hasValidator := listenerSettings["sasl.oauthbearer.jwt.validator.class"]
	if !hasValidator {
		validator = defaultJWTValidator
	}
	isBuiltIn := validator == defaultJWTValidator || validator == brokerJWTValidator
	if !slices.Contains(mechanisms, oauthMechanism) || !isBuiltIn {
		return nil
	}

	var missing []oauthRequirement
	settings, _ := n.securitySettings(listener, oauthMechanism)
	if _, hasJWKS := settings[jwksRequirement.key]; !hasJWKS && validator == defaultJWTValidator {
		missing = append(missing, jwksRequirement)
	}
	for _, claim := range claimRequirements {
		waiver := settings["sasl.oauthbearer.allow.unverified."+claim.name]
		mayBeWaived := strings.EqualFold(waiver, "true") || HasReference(waiver)
		if settings[claim.key] == "" && !mayBeWaived {
			missing = append(missing, claim)
		}
	}
	return missing
}
