package kafka

import (
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const saslBroker = `process.roles=broker
node.id=1
controller.listener.names=CONTROLLER
controller.quorum.voters=2@localhost:9093
listeners=INTERNAL://:9092
inter.broker.listener.name=INTERNAL
listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.controller.protocol=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
`

// TestConnectionProperties checks how the credentials for a listener are selected from
// sasl.jaas.config and the JAAS file.
func TestConnectionProperties(t *testing.T) {
	module := func(user string) string { return plainModule + ` required username="` + user + `" password="x";` }
	section := func(name, modules string) string { return name + " {\n" + modules + "\n};\n" }
	global := section("KafkaServer", module("global"))

	tests := []struct {
		name     string
		option   string // the value of JAASFileProperty, if not /etc/jaas.conf
		settings string // appended to saslBroker
		file     string // the content of /etc/jaas.conf
		want     string // the selected username
		wantErr  string // the error message, if any
	}{
		{name: "KafkaServer", file: section("KafkaClient", module("client")) + global, want: "global"},
		{name: "own listener", file: global + section("internal.KafkaServer", module("own")), want: "own"},
		{name: "other listener", file: global + section("controller.KafkaServer", module("other")), want: "global"},
		{name: "empty section", file: global + section("internal.KafkaServer", ""), want: "global"},
		{
			name:     "prefixed setting",
			settings: "listener.name.internal.plain.sasl.jaas.config=" + module("inline"),
			file:     "not parsed",
			want:     "inline",
		},
		{name: "setting without a prefix", settings: "sasl.jaas.config=" + module("x"), file: global, want: "global"},
		{
			name: "first module with a username",
			file: section("KafkaServer", "a.B required principal=*; "+scramModule+" required; "+module("third")),
			want: "third",
		},
		{name: "escapes", file: section("KafkaServer", module(`a\"\\\nb`)), want: "a\"\\\nb"},
		{name: "system property", file: section("KafkaServer", module("${who}${{x}}${")), want: "me${{x}}${"},
		{name: "file URL", option: "=file:///etc/jaas.conf", file: global, want: "global"},
		{name: "relative path", option: "jaas.conf", file: global, want: "global"},
		{
			name:    "remote URL",
			option:  "https://me:secret@host/jaas.conf",
			wantErr: "java.security.auth.login.config: only local files are supported",
		},
		{name: "missing file", option: "/other", wantErr: "cannot read the JAAS file: file does not exist"},
		{
			name:    "missing section",
			file:    section("KafkaClient", module("client")),
			wantErr: "JAAS file /etc/jaas.conf has no internal.KafkaServer or KafkaServer section",
		},
		{
			name: "unknown system property",
			file: section("KafkaServer", module("${secret}")),
			wantErr: "section KafkaServer of JAAS file /etc/jaas.conf: cannot resolve a ${...} reference " +
				"to a Java system property",
		},
		{
			name:    "misplaced quotation mark",
			file:    section("KafkaServer", module(`a"secret`)),
			wantErr: "invalid JAAS file /etc/jaas.conf: line 2: expected '=' after the option name",
		},
		{
			name:    "duplicate section",
			file:    global + global,
			wantErr: "invalid JAAS file /etc/jaas.conf: line 4: expected a unique section name, but found a duplicate",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			jvm := jvmWithJAASFile(test.file)
			if test.option != "" {
				jvm.Properties[JAASFileProperty] = test.option
			}
			options := config.Options{Release: release.Newest(), FindJVM: func(*config.Node) config.JVM { return jvm }}
			node := config.Check([]byte(saslBroker+test.settings), options).Node

			properties, _, err := connectionProperties(node, "INTERNAL")
			if test.wantErr != "" {
				if err == nil || err.Error() != test.wantErr {
					t.Errorf("connectionProperties error = %v, want %q", err, test.wantErr)
				}
				return
			}
			if err != nil {
				t.Fatalf("connectionProperties: %v", err)
			}

			login, err := config.ParseLogin(properties[jaasKey])
			if err != nil {
				t.Fatalf("ParseLogin(%q): %v", properties[jaasKey], err)
			}
			if got := login.Options["username"]; got != test.want {
				t.Errorf("username = %q, want %q for the JAAS file:\n%s", got, test.want, test.file)
			}
		})
	}
}

// jvmWithJAASFile returns a JVM that runs in /etc with the system property who=me. Its only
// file is the JAAS file /etc/jaas.conf, which has the given content.
func jvmWithJAASFile(content string) config.JVM {
	const path = "/etc/jaas.conf"
	return config.JVM{
		Properties: map[string]string{JAASFileProperty: path, "who": "me"},
		Dir:        "/etc",
		ReadFile: func(name string) ([]byte, error) {
			if filepath.ToSlash(name) != path {
				return nil, fs.ErrNotExist
			}
			return []byte(content), nil
		},
	}
}
