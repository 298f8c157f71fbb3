package dropin_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/dropin"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// runShell runs kafka-metadata-shell of a release in the working directory.
func runShell(version, stdin string, args ...string) (stdout, stderr string, code int) {
	var out, errs bytes.Buffer
	app := &cli.App{In: strings.NewReader(stdin), Out: &out, Err: &errs, Executable: "kafka-metadata-shell", LookupEnv: func(key string) (string, bool) {
		return version, key == "KRAFTCTL_KAFKA_VERSION"
	}}
	code, _ = dropin.Run(app, "kafka-metadata-shell.sh", args)
	return out.String(), errs.String(), code
}

// shellCase is a recorded run of Kafka's shell; see testdata/corpus/ORIGIN.md.
type shellCase struct {
	ID, Tool, Version, Stdout, Stderr string
	Args                              []string
	Exit                              int
}

// shellCases reads the runs of the shell out of the list of all runs.
func shellCases(t *testing.T, path string) []shellCase {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	var cases []shellCase
	lines := bufio.NewScanner(z)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var c shellCase
		if err := json.Unmarshal(lines.Bytes(), &c); err != nil {
			t.Fatal(err)
		}
		if c.Tool == "kafka-metadata-shell" && c.Version == release.V4_3.Observed() {
			cases = append(cases, c)
		}
	}
	if err := lines.Err(); err != nil || len(cases) == 0 {
		t.Fatalf("%d cases, %v", len(cases), err)
	}
	return cases
}

// TestShellCorpus answers everything that Kafka's shell of 4.3.1 was recorded answering, whichever release is asked for.
func TestShellCorpus(t *testing.T) {
	const archives = "../../../testdata/corpus"
	dir := t.TempDir()
	files := corpus.Load(t, archives)
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	cases := shellCases(t, filepath.Join(archives, "cases.jsonl.gz"))
	t.Chdir(dir)
	newest := release.Newest()
	build := strings.NewReplacer(newest.Observed(), release.V4_3.Observed(), newest.Commit(), release.V4_3.Commit())
	for i, c := range cases {
		stdout, stderr, code := runShell([]string{"3.3.2", "4.3.1"}[i%2], "", c.Args...)
		stdout = build.Replace(stdout)
		if want := string(files[c.Stdout].Data); code != c.Exit || stdout != want {
			t.Errorf("%s: exit %d, want %d; %d bytes of output, want %d", c.ID, code, c.Exit, len(stdout), len(want))
		}
		if c.Exit != 0 && stderr == "" {
			t.Errorf("%s: no message", c.ID)
		}
	}
}

// The grammar is Kafka's, and so is the exit code: a command that cannot be run is no failure.
func TestShellArguments(t *testing.T) {
	files := corpus.Load(t, "../../../testdata/corpus", "combined-1node")
	t.Chdir(t.TempDir())
	if err := os.WriteFile("b.checkpoint", files["combined-1node/4.3.1/node1/bootstrap.checkpoint"].Data, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		version, args, stdout, stderr string
		code                          int
	}{
		{"4.3.1", "ls -s b.checkpoint /", "image\nlocal\n", "", 0},
		{"4.3.1", "ls --snap=b.checkpoint /", "image\nlocal\n", "", 0},
		{"4.3.1", "-sb.checkpoint ls -- /", "image\nlocal\n", "", 0},
		{"4.3.1", "-s b.checkpoint cat nope", "cat: nope: No such file or directory.\n", "", 0},
		{"4.3.1", "-s b.checkpoint cat", "too few arguments\n", "", 0},
		{"4.3.1", "-s b.checkpoint ca /", "invalid choice: 'ca' (choose from 'cat', 'find', 'ls', 'tree')\n", "", 0},
		{"4.3.1", "-s b.checkpoint ls --foo", "", "kafka-metadata-shell: there is no option --foo", 1},
		{"4.3.1", "-s", "", "--snapshot needs a value", 1},
		{"3.3.2", "", "", "--snapshot is required", 1},
		{"3.3.2", "-s nope ls", "", "nope", 1},
		{"4.3.1", "ls --help", "", "", 1},
	} {
		stdout, stderr, code := runShell(c.version, "", strings.Fields(c.args)...)
		if c.stdout != "" && stdout != c.stdout || !strings.Contains(stderr, c.stderr) || code != c.code {
			t.Errorf("%s %q: exit %d\n%s\n%s", c.version, c.args, code, stdout, stderr)
		}
	}
	if stdout, _, code := runShell("4.3.1", "", "-s", "b.checkpoint", ""); stdout != "" || code != 0 {
		t.Errorf("empty command: %q, %d", stdout, code)
	}
}

// Without a command, lines come from standard input.
func TestShellInteractive(t *testing.T) {
	files := corpus.Load(t, "../../../testdata/corpus", "combined-1node")
	t.Chdir(t.TempDir())
	if err := os.WriteFile("b.checkpoint", files["combined-1node/4.3.1/node1/bootstrap.checkpoint"].Data, 0o600); err != nil {
		t.Fatal(err)
	}
	stdout, stderr, code := runShell("4.3.1", "cd /image\npwd\nls features\nat 3\nexit\nls\n", "-s", "b.checkpoint")
	if code != 0 || stderr != "" || !strings.Contains(stdout, "\n/image\n") || !strings.Contains(stdout, "metadataVersion\n") {
		t.Errorf("exit %d\n%s%s", code, stdout, stderr)
	}
	if !strings.Contains(stdout, "invalid choice: 'at'") || strings.Contains(stdout, "producerIds") {
		t.Errorf("a file has one state, and exit ends the shell:\n%s", stdout)
	}
}
