package finding_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/testkit/shells"
)

// hostileNames can be the names of files, or come from a corrupt or forged metadata log.
var hostileNames = []string{
	"orders", "a b", "it's", `"quoted"`, `back\slash`, "$HOME", "$(touch pwned)", "`touch pwned`", "a;touch pwned",
	"a && b", "a|b", "a>pwned", "*", "~", "{a,b}", "#comment", "!!", "=ls", "%s", "a\nb", "\t", "\x1b[2J", "é\xff",
	"\u202e", "-n", `a\nb\c`, "-\t%s'\"!)\\1",
}

// runInShell runs a command in dir as an operator would paste it, and returns its output.
func runInShell(t *testing.T, program, dir string, command finding.Command) string {
	t.Helper()

	// Reports escape control characters, which must not change the command.
	shell := exec.Command(program, "-c", text.Escape(command.String()))
	shell.Dir = dir
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%s -c %q: %v\n%s", program, command, err, out)
	}
	return string(out)
}

func TestArgumentsSurviveShell(t *testing.T) {
	shells.Each(t, func(t *testing.T, shell string) {
		want := append([]string{""}, hostileNames...)
		command := finding.NewCommand("printf", `%s\0`).With(want...).PipeTo(finding.NewCommand("cat"))

		out := runInShell(t, shell, t.TempDir(), command)
		if got := strings.Split(strings.TrimSuffix(out, "\x00"), "\x00"); !slices.Equal(got, want) {
			t.Errorf("%s received the arguments %q, want %q", command, got, want)
		}
	})
}

func TestPrintLine(t *testing.T) {
	shells.Each(t, func(t *testing.T, shell string) {
		for _, line := range hostileNames {
			command := finding.PrintLine(line)
			if got, want := runInShell(t, shell, t.TempDir(), command), line+"\n"; got != want {
				t.Errorf("%s printed %q, want %q", command, got, want)
			}
		}
	})
}

func TestPathsSurviveShell(t *testing.T) {
	shells.Each(t, func(t *testing.T, shell string) {
		for _, name := range hostileNames {
			dir := t.TempDir()
			name = strings.ToValidUTF8(name, "") // some file systems reject other names
			file := filepath.Join(dir, name)

			write := finding.NewCommand("printf", "%s", name).WriteTo(file)
			label := finding.NewCommand("mv", file+".damaged", file+".")
			label.Substitution = &finding.Substitution{Command: finding.NewCommand("echo", "1"), Suffix: name}
			rename := finding.NewCommand("mv", file, file+".damaged")
			command := finding.Sequence(write, finding.Command{}, rename, label)
			runInShell(t, shell, dir, command)

			content, err := os.ReadFile(file + ".1" + name)
			if err != nil || string(content) != name {
				t.Errorf("%s wrote %q (error: %v), want %q", command, content, err, name)
			}
			if entries, _ := os.ReadDir(dir); len(entries) != 1 {
				t.Errorf("%s left the files %v, want one file", command, entries)
			}
		}
	})
}

func TestSubstitutionCanBeEntireArgument(t *testing.T) {
	shells.Each(t, func(t *testing.T, shell string) {
		command := finding.NewCommand("printf", "[%s]", "")
		command.Substitution = &finding.Substitution{Command: finding.NewCommand("echo", `a "b" *`)}
		if got, want := runInShell(t, shell, t.TempDir(), command), `[a "b" *]`; got != want {
			t.Errorf("%s printed %q, want %q", command, got, want)
		}
	})
}

func TestFixListsNestedCommands(t *testing.T) {
	move := finding.NewCommand("mv", "a b", "a b.damaged")
	check := finding.NewCommand("kraftctl", "doctor")
	fix := finding.Forbidf(finding.Start(1), "Do not start node 1.").
		Thenf("Move the file.").Run(move).
		Casef("If that fails").Thenf("Check the node.").Run(check)

	want := fix
	want.Text = "Do not start node 1. Move the file: mv 'a b' 'a b.damaged' " +
		"If that fails: Check the node: kraftctl doctor"
	encoded, err := json.Marshal(fix)
	if err != nil {
		t.Fatal(err)
	}
	var got finding.Fix
	if err := json.Unmarshal(encoded, &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the fix was decoded from %s as %#v (error: %v), want %#v", encoded, got, err, want)
	}
}

func TestTopicsSurviveLoop(t *testing.T) {
	shells.Each(t, func(t *testing.T, shell string) {
		command := finding.NewCommand("printf", `%s\0`, "topic").WriteTo("a b")
		command.AppendsOutput = true
		command.Loop = &finding.Loop{Index: 2, Values: hostileNames}

		dir := t.TempDir()
		runInShell(t, shell, dir, command)
		got, err := os.ReadFile(filepath.Join(dir, "a b"))
		if want := strings.Join(hostileNames, "\x00") + "\x00"; err != nil || string(got) != want {
			t.Errorf("%s wrote %q (error: %v), want %q", command, got, err, want)
		}
	})
}

func TestRowsSurviveForEach(t *testing.T) {
	var rows [][]string
	var want strings.Builder
	for _, name := range hostileNames {
		rows = append(rows, []string{"-first", name})
		want.WriteString(name + " -first\n")
	}

	shells.Each(t, func(t *testing.T, shell string) {
		command := finding.ForEach(rows, `printf "%s %s\n" "$2" "$1"`).WriteTo("out")
		dir := t.TempDir()
		runInShell(t, shell, dir, command)
		if got, err := os.ReadFile(filepath.Join(dir, "out")); err != nil || string(got) != want.String() {
			t.Errorf("%s wrote %q (error: %v), want %q", command, got, err, want.String())
		}
	})
}

func TestMaskHidesSecretsInQuotedArguments(t *testing.T) {
	const secret = "it's"
	command := finding.NewCommand("echo", secret).PipeTo(finding.NewCommand("grep", secret).WriteTo(secret))
	fix := finding.Fixf("Replace %s.", secret).Run(command).Mask(strings.NewReplacer(secret, "${env:P}").Replace)

	const wantCommand = "echo '${env:P}' | grep '${env:P}' > '${env:P}'"
	if want := "Replace ${env:P}: " + wantCommand; fix.Text != want || fix.Commands()[0].String() != wantCommand {
		t.Errorf("Mask() = %q with the commands %s, want %q", fix, fix.Commands(), want)
	}
}

func TestMoveAsideKeepsEarlierCopies(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the command needs a POSIX shell")
	}
	file := filepath.Join(t.TempDir(), "it's a $file")
	for _, run := range [][2]string{{"noon", "first"}, {"night", "second"}, {"night", "third"}} {
		now, content := run[0], run[1]
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		// Only some versions of mv fail if the name is taken.
		_ = exec.Command("sh", "-c", "date() { echo "+now+"; }; "+finding.MoveAside(file).String()).Run()
	}

	for suffix, want := range map[string]string{".noon.damaged": "first", ".night.damaged": "second", "": "third"} {
		if got, err := os.ReadFile(file + suffix); string(got) != want {
			t.Errorf("%s contains %q (error: %v), want %q", file+suffix, got, err, want)
		}
	}
}
