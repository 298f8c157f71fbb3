package dropin_test

import (
	"os"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

const corpusDir = testdataDir + "/corpus"

func metadataShell(version string) tool {
	return tool{name: "kafka-metadata-shell.sh", version: version}
}

// corpusCase is a recorded run of one of Kafka's tools on the files of the corpus.
type corpusCase struct {
	ID      string
	Tool    string
	Version string
	Args    []string
	Stdout  string // the name of the file that holds the output
	Exit    int
}

// TestShellReplay repeats the recorded runs of the shell of Kafka 4.3.1. The replacement
// prints the same tree whichever version it imitates.
func TestShellReplay(t *testing.T) {
	recorded := release.V4_3
	cases := sliceutil.Filter(readCases[corpusCase](t, corpusDir+"/cases.jsonl.gz"), func(c corpusCase) bool {
		return c.Tool == "kafka-metadata-shell" && c.Version == recorded.Observed()
	})
	if len(cases) == 0 {
		t.Fatalf("the corpus has no run of kafka-metadata-shell %s", recorded.Observed())
	}

	files := corpus.Load(t, corpusDir)
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}

	// The tree reports the version and commit of the newest supported Kafka build.
	newest := release.Newest()
	toRecordedBuild := strings.NewReplacer(newest.Observed(), recorded.Observed(), newest.Commit(), recorded.Commit())

	// The output must not depend on the imitated version, so the cases alternate between two.
	versions := []string{"3.3.2", "4.3.1"}
	for i, c := range cases {
		t.Run(c.ID, func(t *testing.T) {
			got := metadataShell(versions[i%len(versions)]).run(c.Args...)

			gotStdout := toRecordedBuild.Replace(got.Stdout)
			if want := string(files[c.Stdout].Data); gotStdout != want {
				t.Errorf("got %d bytes of output, want the %d bytes of %s", len(gotStdout), len(want), c.Stdout)
			}
			if got.ExitCode != c.Exit {
				t.Errorf("exit code = %d, want %d; stderr: %s", got.ExitCode, c.Exit, got.Stderr)
			}
			if c.Exit != 0 && got.Stderr == "" {
				t.Error("stderr is empty, want an error message")
			}
		})
	}
}

// chdirToSnapshot changes to a new directory with a real bootstrap snapshot named b.checkpoint.
func chdirToSnapshot(t *testing.T) {
	t.Helper()
	files := corpus.Load(t, corpusDir, "combined-1node")
	t.Chdir(t.TempDir())
	writeFile(t, "b.checkpoint", string(files["combined-1node/4.3.1/node1/bootstrap.checkpoint"].Data))
}

// As in Kafka, an invalid option is an error, but an invalid shell command exits with code 0.
func TestShellArguments(t *testing.T) {
	chdirToSnapshot(t)
	const rootListing = "image\nlocal\n"

	tests := []struct {
		name       string
		version    string
		args       string
		wantStdout string // not checked if it is empty
		wantStderr string // a substring
		wantCode   int
	}{
		{name: "flag among operands", version: "4.3.1", args: "ls -s b.checkpoint /", wantStdout: rootListing},
		{name: "abbreviated flag", version: "4.3.1", args: "ls --snap=b.checkpoint /", wantStdout: rootListing},
		{
			name:       "attached value and double dash",
			version:    "4.3.1",
			args:       "-sb.checkpoint ls -- /",
			wantStdout: rootListing,
		},
		{
			name:       "missing path",
			version:    "4.3.1",
			args:       "-s b.checkpoint cat nope",
			wantStdout: "cat: nope: No such file or directory.\n",
		},
		{
			name:       "no operand for cat",
			version:    "4.3.1",
			args:       "-s b.checkpoint cat",
			wantStdout: "too few arguments\n",
		},
		{
			name:       "abbreviated command",
			version:    "4.3.1",
			args:       "-s b.checkpoint ca /",
			wantStdout: "invalid choice: 'ca' (choose from 'cat', 'find', 'ls', 'tree')\n",
		},
		{
			name:       "unknown option",
			version:    "4.3.1",
			args:       "-s b.checkpoint ls --foo",
			wantStderr: "kafka-metadata-shell: there is no option --foo",
			wantCode:   1,
		},
		{
			name:       "flag without value",
			version:    "4.3.1",
			args:       "-s",
			wantStderr: "--snapshot needs a value",
			wantCode:   1,
		},
		{name: "no snapshot flag", version: "3.3.2", args: "", wantStderr: "--snapshot is required", wantCode: 1},
		{name: "missing snapshot", version: "3.3.2", args: "-s nope ls", wantStderr: "nope", wantCode: 1},
		{name: "help", version: "4.3.1", args: "ls --help", wantCode: 1},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := metadataShell(test.version).run(strings.Fields(test.args)...)
			if got.ExitCode != test.wantCode {
				t.Errorf("exit code = %d, want %d; stderr: %s", got.ExitCode, test.wantCode, got.Stderr)
			}
			if test.wantStdout != "" && got.Stdout != test.wantStdout {
				t.Errorf("stdout = %q, want %q", got.Stdout, test.wantStdout)
			}
			if !strings.Contains(got.Stderr, test.wantStderr) {
				t.Errorf("stderr = %q, want it to contain %q", got.Stderr, test.wantStderr)
			}
		})
	}
}

func TestShellIgnoresAnEmptyCommand(t *testing.T) {
	chdirToSnapshot(t)
	got := metadataShell("4.3.1").run("-s", "b.checkpoint", "")
	if got.ExitCode != 0 {
		t.Errorf("exit code = %d, want 0; stderr: %s", got.ExitCode, got.Stderr)
	}
	if got.Stdout != "" {
		t.Errorf("stdout = %q, want none", got.Stdout)
	}
}

func TestShellReadsCommandsFromStdin(t *testing.T) {
	chdirToSnapshot(t)
	shell := metadataShell("4.3.1")
	shell.stdin = "cd /image\npwd\nls features\nat 3\nexit\nls\n"

	got := shell.run("-s", "b.checkpoint")
	if got.ExitCode != 0 {
		t.Errorf("exit code = %d, want 0", got.ExitCode)
	}
	if got.Stderr != "" {
		t.Errorf("stderr = %q, want none", got.Stderr)
	}

	// A snapshot has only one state, so the command "at" is not available.
	for _, want := range []string{"\n/image\n", "metadataVersion\n", "invalid choice: 'at'"} {
		if !strings.Contains(got.Stdout, want) {
			t.Errorf("stdout = %q, want it to contain %q", got.Stdout, want)
		}
	}
	if strings.Contains(got.Stdout, "producerIds") {
		t.Errorf("stdout = %q, want no output from the ls that follows exit", got.Stdout)
	}
}
