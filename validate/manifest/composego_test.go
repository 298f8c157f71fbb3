package manifest

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"
)

// readEnvFile reads an env file as environment.go does, without anything around it.
func readEnvFile(text string) (map[string]string, error) {
	assignments, err := readDotenv(text)
	all := map[string]string{}
	for _, a := range assignments {
		if a.inherited {
			continue
		}
		all[a.name], _ = interpolate(a.value, func(name string) (string, bool) { value, ok := all[name]; return value, ok })
	}
	return all, err
}

var envFiles = []string{
	"# c\n\nA=1\nexport B = 'x $y'\nC=\"q\" # c\nD=v # c\nE=\nF: yaml\nnothing\nG=last",
	"KAFKA_OPTS=\"a=\\\"b\\\" c\\n\"\nX=\\n\nY='a\\'b'\nZ=\"\\$A $$A ${A:-d}\"\n",
	"JAAS=\"org.apache.kafka.common.security.plain.PlainLoginModule required username=\\\"admin\\\" password=\\\"x\\\";\"\n",
	"M=\"one\ntwo\"\nN='one\n\\\\two'\nO=\"\\\\\"\nP=\"\\012\\t\\q\"\n", "\uFEFFA=1\r\nB=\"2\"\r\n", "A=\"open\n", "A B=1\n", "=1\n", "A=#x\nB= #x\nC=a#b\n", "A\nB=2",
}

// Compose's own reader of env files decides about ours.
func TestEnvFilesAsCompose(t *testing.T) {
	for _, text := range envFiles {
		sameEnvFile(t, text)
	}
}

func sameEnvFile(t *testing.T, text string) {
	t.Helper()
	want, wantErr := dotenv.ParseWithLookup(strings.NewReader(text), func(string) (string, bool) { return "", false })
	have, err := readEnvFile(text)
	if (err != nil) != (wantErr != nil) || err == nil && !maps.Equal(have, want) {
		t.Errorf("%q gives %q (%v), and to Compose %q (%v)", text, have, err, want, wantErr)
	}
}

// Compose's own loader decides about what a service has in the end: layers, env files, defaults, extends.
func TestServicesAsCompose(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		".env":   "TAG=4.1.0\nQUOTED=\"a b\"\nINHERITED=yes\n",
		"a.env":  "KAFKA_A=a\nKAFKA_B=a\nKAFKA_C=a\nKAFKA_D=${KAFKA_C}-${KAFKA_OWN}-${TAG}\n",
		"b.env":  "KAFKA_B=b\nKAFKA_E='$TAG'\n",
		"x.yaml": "services: {base: {image: nobody, env_file: a.env, environment: {KAFKA_B: base, KAFKA_F: base}}}\n",
		"compose.yaml": `services:
  k:
    extends: {file: x.yaml, service: base}
    image: apache/kafka:${TAG}
    command: [one]
    volumes: ['data:/data', './conf:/conf']
    environment: {KAFKA_OWN: own, KAFKA_G: "${NONE:-g}", KAFKA_H: "$$H", INHERITED: , KAFKA_GONE: }
`,
		"compose.override.yaml": `services:
  k:
    env_file: [b.env]
    volumes: ['other:/data']
    environment: [KAFKA_F=override, "KAFKA_Q=${QUOTED}"]
  l: {image: apache/kafka, environment: {KAFKA_X: 1}}
volumes: {data: , other: }
`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var files []File
	details := types.ConfigDetails{WorkingDir: dir, Environment: types.Mapping{"TAG": "4.1.0", "QUOTED": "a b", "INHERITED": "yes"}}
	for _, name := range []string{"compose.yaml", "compose.override.yaml"} {
		path := filepath.Join(dir, name)
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, File{path, data})
		details.ConfigFiles = append(details.ConfigFiles, types.ConfigFile{Filename: path, Content: data})
	}
	project, err := loader.LoadWithContext(context.Background(), details, func(o *loader.Options) { o.SetProjectName("p", true) })
	if err != nil {
		t.Fatal(err)
	}
	tree := &tree{around: Surroundings{ReadFile: os.ReadFile}, lines: map[string][]string{}, resolved: map[string]string{}}
	p := ourProject(t, tree, files)
	for name, want := range project.Services {
		have := p.merged(name)
		env := map[string]string{}
		for _, v := range have.env {
			env[v.name] = v.value
		}
		wanted := map[string]string{}
		for name, value := range want.Environment {
			if value != nil {
				wanted[name] = *value
			}
		}
		if !maps.Equal(env, wanted) || have.Image != want.Image {
			t.Errorf("%s has %q (%s), and with Compose %q (%s)", name, env, have.Image, wanted, want.Image)
		}
		if len(have.mounts) != len(want.Volumes) {
			t.Errorf("%s mounts %+v, and with Compose %+v", name, have.mounts, want.Volumes)
		}
		for i, v := range want.Volumes {
			if m := have.mounts[i]; m.target != v.Target || m.volume && m.source != v.Source {
				t.Errorf("%s mounts %+v, and with Compose %+v", name, m, v)
			}
		}
	}
}

func ourProject(t *testing.T, tree *tree, files []File) *project {
	t.Helper()
	p := &project{tree: tree, result: &Result{File: files[0].Name}, dotenv: map[string]string{}}
	for _, f := range files {
		d, err := parse(f.Name, f.Data)
		if err != nil {
			t.Fatal(err)
		}
		p.layers = append(p.layers, d.docs[0].get("services"))
	}
	p.readEnvironment()
	return p
}

func FuzzEnvFile(f *testing.F) {
	for _, text := range envFiles {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "$") || strings.ContainsAny(text, "\x00\u0085\u00a0") {
			return // variables are those of TestInterpolate
		}
		sameEnvFile(t, text)
	})
}

// Counting the lines from the beginning for each entry took quadratic time.
func TestLongDotenv(t *testing.T) {
	const comments = 200_000
	start := time.Now()
	all, err := readDotenv("A='1\n'\n" + strings.Repeat("#\n"+strings.Repeat(" ", 70), comments) + "B=2\n")
	if err != nil || len(all) != 2 || all[1].line != comments+3 || time.Since(start) > 20*time.Second {
		t.Errorf("%+v, %v after %s", all, err, time.Since(start))
	}
}
