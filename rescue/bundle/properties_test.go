package bundle

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
)

func masked(t fataler, text string) (string, int, []string) {
	t.Helper()
	c := &redactor{}
	data, lines, err := c.maskProperties([]byte(text), "f")
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	return string(data), lines, slices.Sorted(maps.Keys(c.secrets.origins))
}

func TestMaskProperties(t *testing.T) {
	tests := []struct{ name, in, want string }{
		{"nothing", "node.id=1\n# who\n", "node.id=1\n#\n"},
		{"password", "node.id=1\nssl.key.password=hunter2\n", "node.id=1\nssl.key.password=(redacted)\n"},
		{"blanks and colon", "  ssl.key.password :  hunter2  \r\nnode.id=1", "  ssl.key.password :  (redacted)\r\nnode.id=1"},
		{"listener", "listener.name.a.plain.sasl.jaas.config=x y=\"z\";", "listener.name.a.plain.sasl.jaas.config=(redacted)"},
		{"twice", "ssl.key.password=a\nssl.key.password=b\n", "ssl.key.password=(redacted)\nssl.key.password=(redacted)\n"},
		{"empty", "ssl.key.password=\n", "ssl.key.password=\n"},
		{"reference", "ssl.key.password=${file:/etc/pw:key}\n", "ssl.key.password=${file:/etc/pw:key}\n"},
		{"reference within", "sasl.jaas.config=L required password=\"${env:PW}\";\n", "sasl.jaas.config=(redacted)${env:PW}(redacted)\n"},
		{"no reference", "ssl.key.password=${PW:-hunter2}\n", "ssl.key.password=(redacted)\n"},
		{"continued", "sasl.jaas.config=a \\\n  b=\"c\" \\\n  d;\nnode.id=1\n", "sasl.jaas.config=(redacted)\\\n \\\n \nnode.id=1\n"},
		{"continued at once", "sasl.jaas.config=\\\n  secret;\nnode.id=1\n", "sasl.jaas.config=\\\n  (redacted)\nnode.id=1\n"},
		{"escaped backslash ends", "ssl.key.password=a\\\\\nnode.id=1\n", "ssl.key.password=(redacted)\nnode.id=1\n"},
		{"unknown key with a URL", "my.url=http://u:pw1@h/\n", "my.url=(redacted)\n"},
		{"unknown key", "my.plugin.url=https://h/\n", "my.plugin.url=(redacted)\n"},
		{"comments", "#ssl.key.password=hunter2\n  ! # x \\\n\n#  end;\r\n", "#\n!\n\n#\r\n"},
		{"token in a URL", "my.url=https://a8d71k@h/1\n", "my.url=(redacted)\n"},
		{"user in a URL", "broker.rack=ssh://git@h/1\n", "broker.rack=ssh://git@h/1\n"},
		{"at in a password", "my.url=jdbc:pg://u:p@ss@h/1\n", "my.url=(redacted)\n"},
		{"authorization", "my.header=Authorization: Bearer a8d71kk2\n", "my.header=(redacted)\n"},
		{"web token", "my.header=eyJhbGciOiJI.eyJzdWIiOiIx.SflKxw\n", "my.header=(redacted)\n"},
		{"access key", "my.id=AKIAABCDEFGHIJKLMNOP\n", "my.id=(redacted)\n"},
		{"private key", "my.pem=-----BEGIN EC PRIVATE KEY----- MHc\n", "my.pem=(redacted)\n"},
		{"JSON", "my.options={\"token\": \"x1\"}\n", "my.options=(redacted)\n"},
		{"listener of that name", "listeners=PRIVATE://:9092,TOKEN://h:1\nlistener.security.protocol.map=PRIVATE:SSL,TOKEN:SASL_SSL\n", "listeners=PRIVATE://:9092,TOKEN://h:1\nlistener.security.protocol.map=PRIVATE:SSL,TOKEN:SASL_SSL\n"},
		{"slip of the pen", "ssl.keystore.pasword=hunter2\n", "ssl.keystore.pasword=(redacted)\n"},
		{"variables", "KAFKA_NODE_ID=1\nKAFKA_SSL_KEY_PASSWORD=hunter2\nKAFKA_SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL=https://h/t\n", "KAFKA_NODE_ID=1\nKAFKA_SSL_KEY_PASSWORD=(redacted)\nKAFKA_SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL=https://h/t\n"},
		{"UTF-8", "ssl.key.password=h\u00fcnter\nbroker.rack=\u00fc\n", "ssl.key.password=(redacted)\nbroker.rack=\u00fc\n"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, _, _ := masked(t, test.in)
			if got != test.want {
				t.Errorf("\n%q\n%q, want", got, test.want)
			}
			if again, lines, _ := masked(t, got); again != got || lines > 0 {
				t.Errorf("masked again: %q, lines %v", again, lines)
			}
		})
	}
}

func TestMaskPropertiesReportsSecretsAndLines(t *testing.T) {
	const text = "node.id=1\nsasl.jaas.config=L required username=\"admin\" password=\"admin-pw\" user_bob='bob-pw';\n#ssl.key.password=old-pw1\n"
	_, lines, found := masked(t, text)
	want := []string{`L required username="admin" password="admin-pw" user_bob='bob-pw';`, "admin-pw", "bob-pw"}
	if lines != 1 || strings.Join(found, "|") != strings.Join(want, "|") {
		t.Errorf("%d lines, secrets %q", lines, found)
	}
	if _, _, err := new(redactor).maskProperties([]byte("a=\\u12"), "f"); err == nil {
		t.Error("a malformed escape was accepted")
	}
}

func TestFolderOf(t *testing.T) {
	for text, want := range map[string]string{
		"node.id=7\n": "node-7/config", "broker.id=8\n": "node-8/config", "broker.id=8\nnode.id=7\n": "node-7/config",
		"KAFKA_NODE_ID=7\n": "node-7/config", "log.dirs=/a\n": "config", "node.id=x\n": "config",
		"a=b\n": "", "services:\n  kafka:\n    KAFKA_NODE_ID: 1\n": "", "- name: x\nnode.id: 1\n": "",
		"data: |\n  node.id=1\n": "", "node.id: 7\nlog.dirs:\n": "node-7/config", "node.id=7\nlog.dirs=\\\n  /a\n": "node-7/config", "-----BEGIN X-----\n": "", "node.id=1\x00": "", "node.id=\\u1": "",
	} {
		if got, err := folderForConfig([]byte(text)); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: %q %v", text, got, err)
		}
	}
}

// Whatever the file: as many lines, the same keys at the same places, no secret.
func TestMaskKeepsEverythingElse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var b strings.Builder
		for range rapid.IntRange(1, 8).Draw(t, "lines") {
			b.WriteString(rapid.SampledFrom([]string{"", " ", "#", "! "}).Draw(t, "before"))
			b.WriteString(rapid.SampledFrom([]string{"node.id", "ssl.key.password", "sasl.jaas.config", "k\\ ey", "passw\\\n ord", ""}).Draw(t, "key"))
			b.WriteString(rapid.SampledFrom([]string{"=", ":", " ", " = ", "", "=\\\n  "}).Draw(t, "sign"))
			b.WriteString(rapid.SampledFrom([]string{"", "1", "S3cret~", "S3cret~ \\\n S3cret~", "\\\\", "a\\", "${env:X}S3cret~"}).Draw(t, "value"))
			b.WriteString(rapid.SampledFrom([]string{"\n", "\r\n", "\r", "\n\n"}).Draw(t, "end"))
		}
		text := b.String()
		before, err := java.ScanProperties([]byte(text))
		if err != nil {
			return
		}
		got, _, _ := masked(t, text)
		after, err := java.ScanProperties([]byte(got))
		if err != nil || len(after) != len(before) || len(java.Lines([]byte(got))) != len(java.Lines([]byte(text))) {
			t.Fatalf("%q became %q", text, got)
		}
		fragments := config.SecretFragments([]byte(text))
		for i, e := range after {
			if fragments[before[i].KeyPos.Line] {
				if strings.Contains(e.Key+e.Value, "S3cret~") {
					t.Fatalf("%q still has a fragment of a secret: %q", text, got)
				}
				continue
			}
			if e.Key != before[i].Key || e.KeyPos != before[i].KeyPos {
				t.Fatalf("%q became %q", text, got)
			}
			if (e.Key == "ssl.key.password" || e.Key == "sasl.jaas.config") && strings.Contains(e.Value, "S3cret~") {
				t.Fatalf("%q still has it: %q", text, got)
			}
		}
	})
}

func FuzzMaskProperties(f *testing.F) {
	f.Add([]byte("ssl.key.password=a\\\n  b\n#password=c\n"))
	f.Add([]byte("sasl.jaas.config\\\n = x\\\r\n\\\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		masked, _, err := new(redactor).maskProperties(data, "f")
		if err != nil {
			return
		}
		hasFragments := len(config.SecretFragments(data)) > 0 // their keys are masked too
		if entries, _ := java.ScanProperties(data); !hasFragments && sameBut(entries, masked) != nil {
			t.Fatalf("%q became %q: %v", data, masked, sameBut(entries, masked))
		}
		if bytes.Count(masked, []byte("\n")) != bytes.Count(data, []byte("\n")) {
			t.Fatalf("%q became %q", data, masked)
		}
		again, _, err := new(redactor).maskProperties(masked, "f")
		if err != nil || !bytes.Equal(again, masked) {
			t.Fatalf("%q became %q and then %q %v", data, masked, again, err)
		}
	})
}

// sameBut checks that a masked file says what the file said, but for the masked values, each at its line.
func sameBut(before []java.Entry, masked []byte) error {
	after, err := java.ScanProperties(masked)
	if err != nil {
		return err
	}
	if len(after) != len(before) {
		return errors.New("it cannot be masked without changing its entries")
	}
	for i, e := range after {
		was := before[i]
		if e.Key != was.Key || e.KeyPos != was.KeyPos || e.Value != was.Value && e.Value != maskValue(was.Value) {
			return fmt.Errorf("line %d cannot be masked without changing other entries", was.KeyPos.Line)
		}
	}
	return nil
}

func TestMaskSecretWithoutBackslash(t *testing.T) {
	const text = "ssl.key.password=\n  example\nnode.id=1\n"
	const want = "ssl.key.password=\n  " + Marker + "\nnode.id=1\n"
	if got, _, _ := masked(t, text); got != want {
		t.Errorf("masked(%q) = %q, want %q", text, got, want)
	}
}
