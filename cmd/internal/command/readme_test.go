package command_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// readme is the page a newcomer pastes from.
var readme = filepath.Join("..", "..", "..", "README.md")

// Where this machine uses port 9092 or is in /tmp, a reader's does not.
var (
	port      = regexp.MustCompile(`localhost:\d+`)
	temporary = regexp.MustCompile(`(?m)^kraftctl: warning: .* is below /tmp, .*\n`)
)

// runSession runs "session": the commands of the README's first console block, in one shell, and compares what they print.
func runSession(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 0 {
		ts.Fatalf("usage: session")
	}
	page, err := os.ReadFile(ts.Getenv("README"))
	ts.Check(err)
	before, rest, _ := strings.Cut(string(page), "```console\n")
	want, after, found := strings.Cut(rest, "```")
	if !found {
		ts.Fatalf("README.md has no console block")
	}
	var script strings.Builder
	for line := range strings.Lines(want) {
		if command, ok := strings.CutPrefix(line, "$ "); ok {
			script.WriteString("cat <<'END'\n" + line + "END\n" + command)
			script.WriteString(`code=$?; [ $code = 0 ] || echo "(exit code $code)"` + "\n")
		}
	}
	ts.Check(os.WriteFile(ts.MkAbs("session.sh"), []byte("exec 2>&1\n"+script.String()), 0o600))
	ts.Check(ts.Exec("sh", "session.sh"))
	// A reader does not work in /tmp, which some commands warn of.
	got := temporary.ReplaceAllString(strings.ReplaceAll(ts.ReadFile("stdout"), ts.Getenv("WORK"), "/home/me"), "")
	ts.Check(checkExitCodes(want, got))
	switch {
	case port.ReplaceAllString(mask(ts, got), "") == port.ReplaceAllString(mask(ts, want), ""):
	case *update:
		ts.Check(os.WriteFile(ts.Getenv("README"), []byte(before+"```console\n"+got+"```"+after), 0o600))
	default:
		ts.Fatalf("README.md shows what the commands no longer print; run TestReadme with -update and read what changed. Now:\n%s", got)
	}
}

// TestReadme pastes the README's first session into a shell.
func TestReadme(t *testing.T) {
	path, err := filepath.Abs(readme)
	if err != nil {
		t.Fatal(err)
	}
	script := filepath.Join(t.TempDir(), "readme.txt")
	if err := os.WriteFile(script, []byte("session\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Files: []string{script},
		Setup: func(env *testscript.Env) error { env.Setenv("README", path); return nil },
		Cmds:  map[string]func(ts *testscript.TestScript, neg bool, args []string){"session": runSession},
	})
}
