package config

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestOAuthRequirements follows the behavior of Kafka 4.4.0 and 4.3.1.
// TestOAuthRefusals in package conformance starts the main cases.
func TestOAuthRequirements(t *testing.T) {
	const (
		listener  = "listener.name.ext."
		mechanism = listener + "oauthbearer."
		handler   = "sasl.server.callback.handler.class="
		validator = "sasl.oauthbearer.jwt.validator.class="
		jwks      = "sasl.oauthbearer.jwks.endpoint.url"
		issuer    = "sasl.oauthbearer.expected.issuer"
		audience  = "sasl.oauthbearer.expected.audience"
		waiver    = "sasl.oauthbearer.allow.unverified.issuer="
	)
	enabled := twoListenerNode("PLAINTEXT", "SASL_PLAINTEXT") + "sasl.enabled.mechanisms=OAUTHBEARER\n"
	validated := enabled + mechanism + handler + oauthValidatorHandler + "\n"
	noClaims := validated + jwks + "=https://idp/keys\n"
	noIssuer := noClaims + audience + "=kafka\n"

	tests := []struct {
		name string
		text string
		want string // the keys that the hint sets; empty if the node starts
	}{
		{"no issuer", noIssuer, issuer},
		{"no audience", noClaims + issuer + "=idp", audience},
		{"nothing", validated, jwks + " " + audience + " " + issuer},
		{"issuer", noIssuer + issuer + "=idp", ""},
		{"issuer of the listener", noIssuer + listener + issuer + "=idp", ""},
		{"issuer of the mechanism", noIssuer + mechanism + issuer + "=idp", ""},
		{"issuer of another listener", noIssuer + "listener.name.in." + issuer + "=idp", issuer},
		{"empty override", noIssuer + issuer + "=idp\n" + mechanism + issuer + "=", mechanism + issuer},
		{"unknown issuer", noIssuer + issuer + "=${ISSUER}", ""},
		{"waived", noIssuer + waiver + "TRUE", ""},
		{"only the issuer is waived", noClaims + waiver + "true", audience},
		{"waiver overridden", noIssuer + waiver + "true\n" + mechanism + waiver + "false", issuer},
		{"unknown waiver", noIssuer + listener + waiver + "${WAIVED}", ""},
		{"mechanism disabled", noIssuer + listener + "sasl.enabled.mechanisms=PLAIN", ""},
		{"no SASL", strings.Replace(noIssuer, "EXT:SASL_", "EXT:", 1), ""},
		{"default handler", enabled, ""},
		{"custom handler", noIssuer + mechanism + handler + "com.example.Handler", ""},
		{"ignored handler", enabled + listener + handler + oauthValidatorHandler, ""},
		{"broker validator", noIssuer + validator + brokerJWTValidator, issuer},
		{"custom validator", noIssuer + listener + validator + "com.example.Validator", ""},
		{"ignored validator", noIssuer + mechanism + validator + "com.example.Validator", issuer},
		{
			"listener to which a broker only connects",
			strings.NewReplacer("broker,controller", "broker", "node.id=1", "node.id=2", ",CONTROLLER://c1:9093", "",
				"CONTROLLER:PLAINTEXT", "CONTROLLER:SASL_PLAINTEXT", listener, "listener.name.controller.").
				Replace(noIssuer),
			"",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			verdict := Check([]byte(test.text), Options{Release: release.V4_4})
			if verdict.Refusal != nil {
				t.Fatalf("Check rejected the file: %v\n%s", verdict.Refusal, test.text)
			}

			var keys []string
			for _, failure := range verdict.Node.LateFailures() {
				for word := range strings.FieldsSeq(failure.Hint) {
					if strings.Contains(word, "sasl.") {
						keys = append(keys, word)
					}
				}
			}
			if got := strings.Join(keys, " "); got != test.want {
				t.Errorf("the hint sets %q, want %q for:\n%s", got, test.want, test.text)
			}

			if got := Check([]byte(test.text), Options{Release: release.V4_3}).Node.LateFailures(); len(got) > 0 {
				t.Errorf("LateFailures() = %v for Kafka 4.3, want none for:\n%s", got, test.text)
			}
		})
	}
}
