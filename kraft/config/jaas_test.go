package config_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
)

// quotedToken is the part of Kafka's errors that ParseLogin masks.
var quotedToken = regexp.MustCompile(`(?s)'.*'`)

// TestParseLogin compares ParseLogin with JaasConfig of Kafka 4.3.1 on Java 17. Each
// line of the file holds a random input and either the parsed module or the error
// message.
func TestParseLogin(t *testing.T) {
	data, err := os.ReadFile("testdata/jaas.jsonl")
	if err != nil {
		t.Fatal(err)
	}

	for line := range bytes.Lines(data) {
		var row [2]string
		if err := json.Unmarshal(line, &row); err != nil {
			t.Fatalf("decoding %q: %v", line, err)
		}

		input := row[0]
		want := row[1]
		if strings.HasPrefix(want, "error: ") {
			want = quotedToken.ReplaceAllString(want, "…")
		}
		if got := describeLogin(input); got != want {
			t.Errorf("ParseLogin(%q) = %q, want %q", input, got, want)
		}
	}
}

// describeLogin parses text and formats the result like the entries of testdata/jaas.jsonl.
func describeLogin(text string) string {
	login, err := config.ParseLogin(text)
	if err != nil {
		return "error: " + err.Error()
	}

	var options []string
	for _, key := range slices.Sorted(maps.Keys(login.Options)) {
		options = append(options, key+"="+login.Options[key])
	}
	return fmt.Sprintf("%s {%s}", login.Module, strings.Join(options, ", "))
}

func FuzzParseLogin(f *testing.F) {
	f.Add(`org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b\"c" /* x */;`)
	f.Fuzz(func(t *testing.T, text string) {
		if login, err := config.ParseLogin(text); err == nil && login.Module == "" {
			t.Errorf("ParseLogin(%q) = %+v, want a module or an error", text, login)
		}
	})
}

// passwordPrefix is the start of the password in the tests below.
const passwordPrefix = "Zq7"

// TestTypoNeverRevealsPassword deletes every substring of a valid login in turn, and checks
// that neither the error nor the printable username contains the password.
func TestTypoNeverRevealsPassword(t *testing.T) {
	const valid = `a.Module required username="admin" password="Zq7hunter" user_bob="Zq7hunter";`
	for start := range len(valid) {
		for end := start + 1; end <= len(valid); end++ {
			// Deleting an equals sign with its neighbors can assign the password to another
			// option, which is not a syntax error.
			deleted := valid[start:end]
			if strings.Contains(deleted, "=") && deleted != "=" {
				continue
			}
			checkPasswordIsHidden(t, valid[:start]+valid[end:])
		}
	}
}

func checkPasswordIsHidden(t *testing.T, text string) {
	t.Helper()
	login, err := config.ParseLogin(text)
	if err != nil {
		if strings.Contains(err.Error(), passwordPrefix) {
			t.Errorf("ParseLogin(%q) reveals the password: %v", text, err)
		}
		return
	}
	if username := login.PrintableUsername(); strings.Contains(username, passwordPrefix) {
		t.Errorf("the username of %q reveals the password: %s", text, username)
	}
}

func TestPrintableUsernameHidesSwallowedPassword(t *testing.T) {
	login, err := config.ParseLogin(`a.Module required username="admin password=Zq7hunter";`)
	if err != nil {
		t.Fatal(err)
	}
	got := login.PrintableUsername()
	if !strings.HasPrefix(got, "admin") {
		t.Errorf("PrintableUsername() = %q, want it to start with admin", got)
	}
	if strings.Contains(got, passwordPrefix) {
		t.Errorf("PrintableUsername() = %q, want no part of the password", got)
	}
}
