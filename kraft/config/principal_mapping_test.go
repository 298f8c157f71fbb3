package config

import "testing"

// TestPrincipalMapping in package conformance compares such rules with Kafka's SslPrincipalMapper.
func TestMapSubject(t *testing.T) {
	const (
		subject = "CN=Kafka1,OU=Ops,O=Acme"
		unknown = "(unknown)"
	)
	for rules, want := range map[string]string{
		"DEFAULT":                                subject,
		"RULE:^CN=(.*?),.*$/$1/":                 "Kafka1",
		"RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2/L":    "kafka1@ops",
		`RULE:^CN=([^,]*).*$/a\/$1/U`:            "A/KAFKA1",
		"RULE:^OU=(.*)$/$1/, DEFAULT":            subject,
		"RULE:^OU=(.*)$/$1/,RULE:^CN=(.).*$/$1/": "K",
		"RULE:^CN=Kafka1/$0/":                    "", // the pattern must match the whole subject

		"RULE:^CN=(?!x)(.*)$/$1/":        unknown,
		"RULE:^CN=([a-z&&[^b]]*).*$/$1/": unknown,
		"RULE:(.*)/<$1>/":                unknown, // Java also replaces the empty match at the end
		"RULE:^CN=(.*?),.*$/$2/":         unknown,
		"RULE:^CN=(?<cn>.*?),.*$/${cn}/": unknown,
		"RULE:^CN=(.*?),.*$/$1, DEFAULT": unknown,
	} {
		got, isKnown := MapSubject(rules, subject)
		if !isKnown {
			got = unknown
		}
		if got != want {
			t.Errorf("MapSubject(%q, %q) = %q, want %q", rules, subject, got, want)
		}
	}
}
