package config_test

import (
	"bufio"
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

	for lines := bufio.NewScanner(bytes.NewReader(data)); lines.Scan(); {
		var row [2]string
		if err := json.Unmarshal(lines.Bytes(), &row); err != nil {
			t.Fatal(err)
		}

		var got string
		if login, err := config.ParseLogin(row[0]); err != nil {
			got = "error: " + err.Error()
		} else {
			var options []string
			for _, key := range slices.Sorted(maps.Keys(login.Options)) {
				options = append(options, key+"="+login.Options[key])
			}
			got = fmt.Sprintf("%s {%s}", login.Module, strings.Join(options, ", "))
		}

		want := row[1]
		if strings.HasPrefix(want, "error: ") {
			want = quotedToken.ReplaceAllString(want, "…")
		}
		if got != want {
			t.Errorf("%q\n got  %q\n want %q", row[0], got, want)
		}
	}
}

func FuzzParseLogin(f *testing.F) {
	f.Add(`org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b\"c" /* x */;`)
	f.Fuzz(func(t *testing.T, text string) {
		if login, err := config.ParseLogin(text); err == nil && login.Module == "" {
			t.Errorf("%q has no module", text)
		}
	})
}

func TestTypoNeverRevealsPassword(t *testing.T) {
	const valid = `a.Module required username="admin" password="Zq7hunter" user_bob="Zq7hunter";`
	for start := range len(valid) {
		for end := start + 1; end <= len(valid); end++ {
			if strings.Contains(valid[start:end], "=") && end-start > 1 {
				continue // this would assign the password to another option, which is not a syntax error
			}
			text := valid[:start] + valid[end:]
			login, err := config.ParseLogin(text)
			if err != nil && strings.Contains(err.Error(), "Zq7") {
				t.Errorf("ParseLogin(%q) reveals the password: %v", text, err)
			}
			if err == nil && strings.Contains(login.PrintableUsername(), "Zq7") {
				t.Errorf("the username of %q reveals the password: %s", text, login.PrintableUsername())
			}
		}
	}

	login, err := config.ParseLogin(`a.Module required username="admin password=Zq7hunter";`)
	if err != nil {
		t.Fatal(err)
	}
	if got := login.PrintableUsername(); !strings.HasPrefix(got, "admin") || strings.Contains(got, "Zq7") {
		t.Errorf("PrintableUsername() = %q, want admin without the password", got)
	}
}
