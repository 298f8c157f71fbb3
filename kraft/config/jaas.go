package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Login is a JAAS login module with its options, as configured in sasl.jaas.config.
type Login struct {
	Module  string // the class, such as org.apache.kafka.common.security.plain.PlainLoginModule
	Options map[string]string
}

// PrintableUsername returns the username option for use in messages. If the value has
// swallowed a password option, as in username="admin password=secret", that part is masked.
func (l *Login) PrintableUsername() string {
	// The quotes are unbalanced, so the password may extend to the end of the value.
	shown, _, hasSecret := strings.Cut(release.HideSecrets(l.Options["username"]), release.Redacted)
	if hasSecret {
		return shown + release.Redacted
	}
	return shown
}

// ParseLogin parses the value of sasl.jaas.config, which must contain exactly one login
// module. Its errors use the messages of Kafka's JaasConfig and JaasContext.load.
//
// Unlike Kafka, ParseLogin never quotes the value in an error: after a misplaced
// quotation mark, any token can be part of a password.
//
//nolint:staticcheck // Kafka's messages are capitalized
func ParseLogin(value string) (*Login, error) {
	tokens := java.NewTokenizer(value)
	var logins []*Login
	for tokens.Next() != java.EOF {
		login, err := parseLoginEntry(tokens)
		if err != nil {
			return nil, err
		}
		logins = append(logins, login)
	}

	switch len(logins) {
	case 0:
		return nil, errors.New("Login module not specified in JAAS config")
	case 1:
		return logins[0], nil
	}
	return nil, fmt.Errorf("JAAS config property contains %d login modules, should be 1 module", len(logins))
}

// controlFlags are the valid JAAS control flags, in uppercase.
var controlFlags = []string{"REQUIRED", "REQUISITE", "SUFFICIENT", "OPTIONAL"}

// parseLoginEntry parses one entry of the form "Module flag key=value ...;". The current
// token must be the name of the module.
//
//nolint:staticcheck // Kafka's messages are capitalized
func parseLoginEntry(tokens *java.Tokenizer) (*Login, error) {
	login := &Login{Module: tokens.Text, Options: map[string]string{}}
	if tokens.Next() == java.EOF {
		return nil, errors.New("Login module control flag not specified in JAAS config")
	}
	if !tokens.HasText() {
		return nil, errors.New("Login module control flag is not available in the JAAS config")
	}
	if !slices.Contains(controlFlags, strings.ToUpper(tokens.Text)) {
		return nil, errors.New("Invalid login module control flag … in JAAS config")
	}

	tokens.Next()
	for tokens.Type != java.EOF && tokens.Type != ';' {
		key, value, ok := parseLoginOption(tokens)
		if !ok {
			return nil, errors.New("Value not specified for key … in JAAS config")
		}
		login.Options[key] = value
		tokens.Next()
	}

	if tokens.Type != ';' {
		return nil, errors.New("JAAS config entry not terminated by semi-colon")
	}
	if login.Module == "" {
		return nil, errors.New("the login module has no name")
	}
	return login, nil
}

// parseLoginOption parses key=value, and reports whether the value is present. The current
// token must be the key.
func parseLoginOption(tokens *java.Tokenizer) (key, value string, ok bool) {
	// Java uses null as the key for a token without text, such as a number.
	key = "null"
	if tokens.HasText() {
		key = tokens.Text
	}

	tokens.Next()
	if tokens.Type != '=' {
		return "", "", false
	}

	tokens.Next()
	if tokens.Type == java.EOF || !tokens.HasText() {
		return "", "", false
	}
	return key, tokens.Text, true
}

// Format returns the login as a value of sasl.jaas.config, with every name and value quoted.
// The control flag is always "required", and secrets are not masked:
//
//	"a.Module" required "password"="x" "username"="admin";
func (l *Login) Format() string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace
	var out strings.Builder
	out.WriteString(`"` + escape(l.Module) + `" required`)
	for _, key := range slices.Sorted(maps.Keys(l.Options)) {
		out.WriteString(` "` + escape(key) + `"="` + escape(l.Options[key]) + `"`)
	}
	return out.String() + ";"
}
