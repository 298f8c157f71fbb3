package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestLoginFailures follows Kafka 4.4.0. TestOAuthRefusals in package conformance starts the main cases.
func TestLoginFailures(t *testing.T) {
	const (
		listener = "listener.name.ext."
		plain    = loginPackage + "plain.PlainLoginModule"
		scram    = loginPackage + "scram.ScramLoginModule"
		service  = "sasl.kerberos.service.name=kafka"
		handler  = "sasl.login.callback.handler.class=com.example.Login"
	)
	entry := func(mechanism, module, options string) string {
		return fmt.Sprintf("sasl.enabled.mechanisms=%s\n%s%s.sasl.jaas.config=%s required %s;\n",
			mechanism, listener, strings.ToLower(mechanism), module, options)
	}
	oauth := func(options string) string { return entry("OAUTHBEARER", oauthModule, options) }
	kerberos := func(options string) string { return entry("GSSAPI", kerberosModule, options) }

	tests := []struct{ name, text, wantHint string }{
		{"PLAIN", entry("PLAIN", plain, ""), ""},
		{"lower case", entry("plain", plain, ""), "to PLAIN in"},
		{"missing hyphen", entry("SCRAM-SHA512", scram, ""), "to SCRAM-SHA-512 in"},
		{"no hash function", entry("SCRAM", scram, ""), "to SCRAM-SHA-256 or SCRAM-SHA-512 in"},
		{"entry in a JAAS file", "sasl.enabled.mechanisms=plain", "to PLAIN in"},
		{"vendor's module", entry("plain", "com.example.Module", ""), ""},
		{"vendor's mechanism in a JAAS file", "sasl.enabled.mechanisms=AWS_MSK_IAM", ""},
		{"vendor's provider", entry("OTHER", plain, "") + "security.providers=com.example.Provider", ""},

		{"no OAuth options", oauth(""), ""},
		{"OAuth options", oauth(`clientId="a"`), "login.callback.handler"},
		{"option with a reference", oauth(`clientSecret="${env:A}"`), "login.callback.handler"},
		{"subject", oauth(`clientId="a" unsecuredLoginStringClaim_sub="a"`), ""},
		{"other claim", oauth(`unsecuredLoginPrincipalClaimName="u" unsecuredLoginStringClaim_u="a"`), ""},
		{"handler", oauth(`clientId="a"`) + listener + "oauthbearer." + handler, ""},
		{"ignored handler", oauth(`clientId="a"`) + handler, "login.callback.handler"},
		{"disabled mechanism", oauth(`clientId="a"`) + listener + "sasl.enabled.mechanisms=PLAIN", ""},

		{"no service name", kerberos("useKeyTab=true"), "service.name"},
		{"service name in the entry", kerberos(`serviceName="kafka"`), ""},
		{"service name", kerberos("") + service, ""},
		{"listener's service name", kerberos("") + listener + service, ""},
		{"ignored service name", kerberos("") + listener + "gssapi." + service, "service.name"},
	}
	for _, test := range tests {
		text := twoListenerNode("PLAINTEXT", "SASL_PLAINTEXT") + test.text
		verdict := Check([]byte(text), Options{Release: release.V4_4})
		if verdict.Refusal != nil {
			t.Fatalf("%s: Check rejected the file: %v", test.name, verdict.Refusal)
		}

		var hint string
		for _, failure := range verdict.Node.LateFailures() {
			hint += failure.Hint
		}
		if (hint == "") != (test.wantHint == "") || !strings.Contains(hint, test.wantHint) {
			t.Errorf("%s: the hint is %q, want one with %q", test.name, hint, test.wantHint)
		}
	}
}
