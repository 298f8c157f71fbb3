package config

import (
	"errors"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// providerOptions returns options with an environment and files for config providers.
func providerOptions(r release.Release) Options {
	files := fstest.MapFS{
		"etc/ids.properties":  {Data: []byte("id=5\nrack=zürich\n")},
		"etc/bad.properties":  {Data: []byte("x=\\u1\n")},
		"run/secrets/node.id": {Data: []byte("6")},
		"run/secrets/sub/x":   {Data: []byte("6")},
	}
	environment := map[string]string{"NODE_ID": "4", "SECRET": "s"}
	return Options{
		Release: r,
		Env: func(name string) (string, bool) {
			value, ok := environment[name]
			return value, ok
		},
		Disk: disk{read: func(path string) ([]byte, error) {
			return files.ReadFile(strings.TrimPrefix(path, "/"))
		}},
	}
}

// disk is a file system that supports only ReadFile.
type disk struct {
	fsx.FS
	read func(path string) ([]byte, error)
}

func (d disk) ReadFile(path string) ([]byte, error) { return d.read(path) }

const providerLines = `config.providers=env,file,dir
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
`

func TestProvidersResolve(t *testing.T) {
	tests := map[string]string{
		"${env:NODE_ID}":                   "4",
		"a${env:NODE_ID}b${env:NODE_ID}":   "a4b4",
		"${file:/etc/ids.properties:id}":   "5",
		"${file:/etc/ids.properties:rack}": "zürich",
		"${dir:/run/secrets:node.id}":      "6",
		"${env:NOPE}":                      "${env:NOPE}",
		"${env:NOPE}${env:NODE_ID}":        "${env:NOPE}4",
		"${dir:/run/secrets:sub}":          "${dir:/run/secrets:sub}",
		"${dir:/nowhere:x}":                "${dir:/nowhere:x}",
		"${file:/etc/ids.properties:no}":   "${file:/etc/ids.properties:no}",
		"${other:x}":                       "${other:x}",
		"${nothing}":                       "${nothing}",
		"${env:NODE_ID":                    "${env:NODE_ID",
		"${file::x}":                       "${file::x}",
		"$${env:NODE_ID}":                  "$4",
		"${env:NODE_ID}}":                  "4}",
	}
	for reference, want := range tests {
		node, problem := load([]byte(combined+providerLines+"broker.rack="+reference), providerOptions(release.V4_4))
		if problem != nil {
			t.Errorf("%s: %v", reference, problem)
			continue
		}
		if got, _ := node.Text("broker.rack"); got != want {
			t.Errorf("broker.rack=%s resolves to %q, want %q", reference, got, want)
		}
	}
}

func TestUnresolved(t *testing.T) {
	text := combined + providerLines +
		"broker.rack=a${env:NOPE}\nmetrics.jmx.include=${none:x}\nnum.io.threads=${env:NODE_ID}\n"
	verdict := Check([]byte(text), providerOptions(release.V4_4))
	if verdict.Refusal != nil || len(verdict.Unresolved) != 2 {
		t.Fatalf("got refusal %v and unresolved %+v, want only 2 unresolved references",
			verdict.Refusal, verdict.Unresolved)
	}

	first := verdict.Unresolved[0]
	if first.Key != "broker.rack" || first.Pos != at(11, 14) || first.Reference != "${env:NOPE}" ||
		!strings.Contains(first.Reason, "no such value") {
		t.Errorf("got %+v, want ${env:NOPE} in broker.rack at 11:14 without a value", first)
	}

	second := verdict.Unresolved[1]
	if second.Key != "metrics.jmx.include" || !strings.Contains(second.Reason, "does not list the provider none") {
		t.Errorf("got %+v, want an unlisted provider in metrics.jmx.include", second)
	}
}

func TestProviderFailures(t *testing.T) {
	tests := []struct {
		name    string
		lines   string // appended to combined
		release release.Release
		message string
	}{
		{
			name:    "file missing",
			lines:   providerLines + "broker.rack=${file:/no:x}",
			release: release.V4_4,
			message: "Could not read properties from file /no",
		},
		{
			name:    "file malformed",
			lines:   providerLines + "broker.rack=${file:/etc/bad.properties:x}",
			release: release.V4_4,
			message: "Malformed \\uxxxx encoding.",
		},
		{
			name:    "path for env",
			lines:   providerLines + "broker.rack=${env:a:b}",
			release: release.V4_4,
			message: "Path is not supported for EnvVarConfigProvider, invalid value 'a'",
		},
		{
			name:    "env before 3.5",
			lines:   providerLines,
			release: release.V3_4,
			message: "Invalid value org.apache.kafka.common.config.provider.EnvVarConfigProvider for " +
				"configuration config.providers.env.class: Could not load config provider class or one " +
				"of its dependencies",
		},
		{
			name:    "no class name",
			lines:   "config.providers=x\nconfig.providers.x.class=not a class",
			release: release.V4_4,
			message: "Invalid value not a class for configuration config.providers.x.class: Could not load " +
				"config provider class or one of its dependencies",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, problem := load([]byte(combined+test.lines), providerOptions(test.release))
			if problem == nil || problem.Message != test.message {
				t.Errorf("got problem %v, want %s", problem, test.message)
			}
		})
	}
}

// TestProviderFailsForID checks that a failure is reported once, although node.id is
// copied to broker.id.
func TestProviderFailsForID(t *testing.T) {
	verdict := Check([]byte(combined+providerLines+"node.id=${file:/no:id}"), providerOptions(release.V4_4))
	if len(verdict.Problems) != 1 || verdict.Refusal.Key != "node.id" {
		t.Errorf("got problems %v, want one for node.id", verdict.Problems)
	}
}

func TestProviderParameters(t *testing.T) {
	text := combined + providerLines +
		"config.providers.env.param.allowlist.pattern=NODE_.*\n" +
		"config.providers.file.param.allowed.paths=/other\n" +
		"broker.rack=${env:NODE_ID}${env:SECRET}${file:/etc/ids.properties:id}\n"
	node, problem := load([]byte(text), providerOptions(release.V4_4))
	if problem != nil {
		t.Fatal(problem)
	}
	if got, _ := node.Text("broker.rack"); got != "4${env:SECRET}${file:/etc/ids.properties:id}" {
		t.Errorf("broker.rack = %q, want only NODE_ID resolved", got)
	}
}

func TestForeignProvider(t *testing.T) {
	text := combined + "config.providers=vault,lost\nconfig.providers.vault.class=com.example.Vault\n" +
		"broker.rack=${vault:a:b}\n"
	verdict := Check([]byte(text), Options{Release: release.V4_4})
	if verdict.Refusal != nil || len(verdict.Unresolved) != 1 ||
		!strings.Contains(verdict.Unresolved[0].Reason, "cannot run com.example.Vault") {
		t.Errorf("got refusal %v and unresolved %+v, want only a provider that cannot be run",
			verdict.Refusal, verdict.Unresolved)
	}
}

// TestProvidersWithoutSources checks references when there is no environment and no readable file.
func TestProvidersWithoutSources(t *testing.T) {
	for _, line := range []string{"broker.rack=${env:A}", "broker.rack=${dir:/x:y}"} {
		if _, problem := load([]byte(combined+providerLines+line), Options{Release: release.V4_4}); problem != nil {
			t.Errorf("%s: %v", line, problem)
		}
	}

	failToRead := func(string) ([]byte, error) { return nil, errors.New("broken") }
	opts := Options{Release: release.V4_4, Disk: disk{read: failToRead}}
	if _, problem := load([]byte(combined+providerLines+"broker.rack=${file:/x:y}"), opts); problem == nil {
		t.Error("Check accepted a reference to an unreadable file, want a problem")
	}
}

// TestAddress checks that an address with shell metacharacters is replaced.
func TestAddress(t *testing.T) {
	tests := map[string]string{
		"host-1.example:9093":  "host-1.example:9093",
		"[2001:db8::1%eth0]:1": "[2001:db8::1%eth0]:1",
		"my_host:65535":        "my_host:65535",
		"$(id):1":              "HOST:PORT",
		"a b:1":                "HOST:PORT",
		"a|b:1":                "HOST:PORT",
		"a&b:1":                "HOST:PORT",
		":1":                   "HOST:PORT",
		"host":                 "HOST:PORT",
		"host:$x":              "HOST:PORT",
		"":                     "HOST:PORT",
	}
	for server, want := range tests {
		if got := AddressOrPlaceholder(server, "HOST:PORT"); got != want {
			t.Errorf("Address(%q) = %q, want %q", server, got, want)
		}
	}
}

// TestClient checks that an unresolved reference is not mistaken for a password. An
// empty expected value stands for an error.
func TestClient(t *testing.T) {
	tests := map[string]string{
		"${file:/etc/ids.properties:id}":   "5",
		"${dir:/run/secrets:node.id}":      "6",
		"${env:SECRET}":                    "s",
		"${other:x}":                       "${other:x}",
		"${env:NO_SUCH_VARIABLE}":          "",
		"${file:/etc/ids.properties:none}": "",
		"${file:/none:id}":                 "",
	}
	for value, want := range tests {
		found, err := ParseClientProperties(
			[]byte("ssl.truststore.password="+value+"\n"+providerLines),
			providerOptions(release.V4_4),
		)
		if found["ssl.truststore.password"] != want || (err == nil) != (want != "") {
			t.Errorf("Client with password %s = %v, %v, want %q", value, found, err, want)
		}
	}
}
