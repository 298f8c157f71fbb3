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

// providerLines declares Kafka's three built-in config providers as env, file and dir.
const providerLines = `config.providers=env,file,dir
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
`

func TestProvidersResolve(t *testing.T) {
	tests := []struct {
		name  string
		value string
		want  string // empty if the value must stay unchanged
	}{
		{name: "variable", value: "${env:NODE_ID}", want: "4"},
		{name: "two references", value: "a${env:NODE_ID}b${env:NODE_ID}", want: "a4b4"},
		{name: "file", value: "${file:/etc/ids.properties:id}", want: "5"},
		{name: "UTF-8 file", value: "${file:/etc/ids.properties:rack}", want: "zürich"},
		{name: "directory", value: "${dir:/run/secrets:node.id}", want: "6"},
		{name: "one of two variables is missing", value: "${env:NOPE}${env:NODE_ID}", want: "${env:NOPE}4"},
		{name: "extra dollar sign", value: "$${env:NODE_ID}", want: "$4"},
		{name: "extra brace", value: "${env:NODE_ID}}", want: "4}"},

		{name: "missing variable", value: "${env:NOPE}"},
		{name: "subdirectory", value: "${dir:/run/secrets:sub}"},
		{name: "missing directory", value: "${dir:/nowhere:x}"},
		{name: "missing key", value: "${file:/etc/ids.properties:no}"},
		{name: "undeclared provider", value: "${other:x}"},
		{name: "no provider", value: "${nothing}"},
		{name: "unclosed reference", value: "${env:NODE_ID"},
		{name: "empty path", value: "${file::x}"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			line := "broker.rack=" + test.value
			node, problem := load([]byte(combined+providerLines+line), providerOptions(release.V4_4))
			if problem != nil {
				t.Fatalf("%s: problem = %v, want none", line, problem)
			}

			want := test.want
			if want == "" {
				want = test.value
			}
			if got, _ := node.Text("broker.rack"); got != want {
				t.Errorf("%s resolves to %q, want %q", line, got, want)
			}
		})
	}
}

func TestCheckListsUnresolvedReferences(t *testing.T) {
	text := combined + providerLines +
		"broker.rack=a${env:NOPE}\nmetrics.jmx.include=${none:x}\nnum.io.threads=${env:NODE_ID}\n"
	verdict := Check([]byte(text), providerOptions(release.V4_4))
	if verdict.Refusal != nil {
		t.Fatalf("Check: Refusal = %v, want nil", verdict.Refusal)
	}
	if len(verdict.Unresolved) != 2 {
		t.Fatalf("Check: Unresolved = %+v, want 2 references", verdict.Unresolved)
	}

	first := verdict.Unresolved[0]
	if want := "broker.rack"; first.Key != want {
		t.Errorf("first reference: Key = %v, want %v", first.Key, want)
	}
	// broker.rack follows the 10 lines of combined and providerLines.
	if want := at(11, len("broker.rack=a")+1); first.Pos != want {
		t.Errorf("first reference: Pos = %v, want %v", first.Pos, want)
	}
	if want := "${env:NOPE}"; first.Reference != want {
		t.Errorf("first reference: Reference = %v, want %v", first.Reference, want)
	}
	if want := "no such value"; !strings.Contains(first.Reason, want) {
		t.Errorf("first reference: Reason = %q, want it to contain %q", first.Reason, want)
	}

	second := verdict.Unresolved[1]
	if want := "metrics.jmx.include"; second.Key != want {
		t.Errorf("second reference: Key = %v, want %v", second.Key, want)
	}
	if want := "does not list the provider none"; !strings.Contains(second.Reason, want) {
		t.Errorf("second reference: Reason = %q, want it to contain %q", second.Reason, want)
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
			if problem == nil {
				t.Fatalf("Check accepted %q, want the problem %q", test.lines, test.message)
			}
			if problem.Message != test.message {
				t.Errorf("Check(%q): problem = %q, want %q", test.lines, problem.Message, test.message)
			}
		})
	}
}

// TestProviderFailsForID checks that a failure is reported once, although node.id is
// copied to broker.id.
func TestProviderFailsForID(t *testing.T) {
	verdict := Check([]byte(combined+providerLines+"node.id=${file:/no:id}"), providerOptions(release.V4_4))
	if len(verdict.Problems) != 1 {
		t.Fatalf("Check: Problems = %v, want one", verdict.Problems)
	}
	if got := verdict.Refusal.Key; got != "node.id" {
		t.Errorf("Check: Refusal.Key = %v, want node.id", got)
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

	// The parameters exclude SECRET and the file.
	const want = "4${env:SECRET}${file:/etc/ids.properties:id}"
	if got, _ := node.Text("broker.rack"); got != want {
		t.Errorf("broker.rack = %q, want %q", got, want)
	}
}

func TestCustomProviderIsNotRun(t *testing.T) {
	text := combined + "config.providers=vault,lost\nconfig.providers.vault.class=com.example.Vault\n" +
		"broker.rack=${vault:a:b}\n"
	verdict := Check([]byte(text), Options{Release: release.V4_4})
	if verdict.Refusal != nil {
		t.Fatalf("Check: Refusal = %v, want nil", verdict.Refusal)
	}
	if len(verdict.Unresolved) != 1 {
		t.Fatalf("Check: Unresolved = %+v, want one reference", verdict.Unresolved)
	}

	vault := verdict.Unresolved[0]
	if want := "cannot run com.example.Vault"; !strings.Contains(vault.Reason, want) {
		t.Errorf("vault reference: Reason = %q, want it to contain %q", vault.Reason, want)
	}
}

// TestProvidersWithoutSources checks that a reference is not an error if Options supplies
// neither an environment nor a disk.
func TestProvidersWithoutSources(t *testing.T) {
	for _, line := range []string{"broker.rack=${env:A}", "broker.rack=${dir:/x:y}"} {
		if _, problem := load([]byte(combined+providerLines+line), Options{Release: release.V4_4}); problem != nil {
			t.Errorf("Check(%q): problem = %v, want none", line, problem)
		}
	}
}

func TestFileProviderFailsOnReadError(t *testing.T) {
	failToRead := func(string) ([]byte, error) { return nil, errors.New("broken") }
	opts := Options{Release: release.V4_4, Disk: disk{read: failToRead}}
	if _, problem := load([]byte(combined+providerLines+"broker.rack=${file:/x:y}"), opts); problem == nil {
		t.Error("Check accepted a reference to an unreadable file, want a problem")
	}
}

// TestParseClientProperties checks that an unresolved reference is not mistaken for a
// password.
func TestParseClientProperties(t *testing.T) {
	const key = "ssl.truststore.password"
	tests := []struct {
		name    string
		value   string
		want    string
		wantErr bool
	}{
		{name: "file", value: "${file:/etc/ids.properties:id}", want: "5"},
		{name: "directory", value: "${dir:/run/secrets:node.id}", want: "6"},
		{name: "variable", value: "${env:SECRET}", want: "s"},
		{name: "undeclared provider", value: "${other:x}", want: "${other:x}"},
		{name: "missing variable", value: "${env:NO_SUCH_VARIABLE}", wantErr: true},
		{name: "missing key", value: "${file:/etc/ids.properties:none}", wantErr: true},
		{name: "missing file", value: "${file:/none:id}", wantErr: true},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := key + "=" + test.value + "\n" + providerLines
			settings, _, err := ParseClientProperties([]byte(text), providerOptions(release.V4_4))
			if gotErr := err != nil; gotErr != test.wantErr {
				t.Errorf("%s=%s: error = %v, want an error: %t", key, test.value, err, test.wantErr)
			}
			if got := settings[key]; got != test.want {
				t.Errorf("%s=%s resolves to %q, want %q", key, test.value, got, test.want)
			}
		})
	}
}
