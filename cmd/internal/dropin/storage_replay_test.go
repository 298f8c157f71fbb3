package dropin_test

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// dirPlaceholder stands for the directory of a run in the recorded cases.
const dirPlaceholder = "@DIR@"

// storageCase is a recorded run of the real kafka-storage; see testdata/storage/ORIGIN.md.
type storageCase struct {
	ID      string            `json:"id"`
	Version string            `json:"version"`
	Args    []string          `json:"args"`
	Env     map[string]string `json:"env"`
	Cwd     string            `json:"cwd"` // empty if the working directory does not matter

	// These fields describe the directory before the run. The paths are relative to it.
	Directories []string          `json:"dirs_preexisting"`
	Files       map[string]string `json:"files"`    // the content of each file
	Symlinks    map[string]string `json:"symlinks"` // the target of each link
	Modes       map[string]int    `json:"modes"`    // permission bits

	// RecordedDir is set if the output depends on the absolute path of the original run.
	RecordedDir string `json:"dir"`
	// Volatile has a label for each part of the result that differs between runs of the real tool.
	Volatile []string `json:"volatile"`

	// Expected is the result of the real tool. Dirs and Tree describe the directory after the run.
	Expected struct {
		Exit   int                  `json:"exit"`
		Stdout string               `json:"stdout"`
		Stderr string               `json:"stderr"`
		Dirs   []string             `json:"dirs"`
		Tree   map[string]treeEntry `json:"tree"`
	} `json:"expected"`
}

// Substrings of the labels in storageCase.Volatile. A complete label also says where the
// difference appears, as in "tree:d1/bootstrap.checkpoint:scram-salt-and-keys".
const (
	volatilePartialResult = "which-directories-were-done" // before an error stopped the tool
	volatileStackTrace    = "stdout:java-stack-frames"
	volatileUUID          = "stdout:uuid"
	volatileScramKeys     = "scram-salt-and-keys"
)

// isVolatile reports whether any label in c.Volatile contains part.
func (c *storageCase) isVolatile(part string) bool {
	return slices.ContainsFunc(c.Volatile, func(label string) bool { return strings.Contains(label, part) })
}

// TestStorageReplay repeats every recorded run. Set KRAFTCTL_STORAGE_CASES to use another file.
func TestStorageReplay(t *testing.T) {
	path := cmp.Or(os.Getenv("KRAFTCTL_STORAGE_CASES"), testdataDir+"/storage/cases.jsonl.gz")
	root := t.TempDir()

	// The recorded paths must not contain characters that a list of log directories interprets.
	toDirName := strings.NewReplacer("/", "_", " ", "_", ",", "_")

	for i, c := range readCases[storageCase](t, path) {
		if os.Getenv("KRAFTCTL_STORAGE_CASES") == "" && !sampling.Includes(i, 3) {
			continue
		}
		t.Run(c.ID, func(t *testing.T) {
			if len(c.Modes) > 0 && os.Geteuid() == 0 {
				t.Skip("file modes do not restrict root; run the tests as another user")
			}
			if strings.Contains(c.ID, "metadata-log-dir-empty") {
				t.Skip("Kafka writes to the root of the file system, which kraftctl deliberately refuses")
			}

			// The working directory is shared by the whole process.
			if c.Cwd == "" {
				t.Parallel()
			}
			c.replay(t, filepath.Join(root, toDirName.Replace(c.ID)))
		})
	}
}

// replay runs the case in a new directory, and compares the result with the recording.
func (c *storageCase) replay(t *testing.T, dir string) {
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // there are thousands of cases
	expand := func(text string) string { return strings.ReplaceAll(text, dirPlaceholder, dir) }

	c.createFiles(t, dir)
	if c.Cwd != "" {
		t.Chdir(expand(c.Cwd))
	}

	// Restrictive file modes apply only during the run, so that the result can be read.
	setModes(t, dir, c.Modes)
	storage := tool{name: "kafka-storage", version: c.Version, env: c.Env}
	got := storage.run(sliceutil.Map(c.Args, expand)...)
	for name := range c.Modes {
		_ = os.Chmod(filepath.Join(dir, name), 0o755) // the comparison reports an unreadable file
	}

	if got.ExitCode != c.Expected.Exit {
		t.Fatalf("kafka-storage %q = %+v, want exit code %d", c.Args, got, c.Expected.Exit)
	}
	if got.ExitCode == 0 {
		c.checkSuccess(t, dir, got)
	} else {
		c.checkFailure(t, dir, got)
		c.checkAdvisedFlags(t, got.Stderr)
	}
}

// kafkaAdvice matches the part of a message in which Kafka's tool advises flags.
var kafkaAdvice = regexp.MustCompile(`(Use|you must specify one of the following:) --.*`)

// checkAdvisedFlags checks that stderr names each flag that the real tool has advised.
func (c *storageCase) checkAdvisedFlags(t *testing.T, stderr string) {
	t.Helper()
	advice := kafkaAdvice.FindString(c.Expected.Stderr)
	for _, flag := range regexp.MustCompile(`--[a-z-]+`).FindAllString(advice, -1) {
		if !strings.Contains(stderr, flag) {
			t.Errorf("kafka-storage %q printed %q, want the flag %s as in %q", c.Args, stderr, flag, advice)
		}
	}
}

// createFiles recreates the files that existed before the recorded run.
func (c *storageCase) createFiles(t *testing.T, dir string) {
	t.Helper()
	for _, name := range append([]string{"."}, c.Directories...) {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for name, content := range c.Files {
		writeFile(t, filepath.Join(dir, name), strings.ReplaceAll(content, dirPlaceholder, dir))
	}
	for name, target := range c.Symlinks {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
}

func setModes(t *testing.T, dir string, modes map[string]int) {
	t.Helper()
	for name, mode := range modes {
		if err := os.Chmod(filepath.Join(dir, name), os.FileMode(mode)); err != nil {
			t.Fatal(err)
		}
	}
}

// checkFailure checks that a failed run printed a message and left the directory unchanged.
// It does not require Kafka's wording, or the partial results that Kafka leaves behind.
func (c *storageCase) checkFailure(t *testing.T, dir string, got result) {
	t.Helper()
	if got.Stdout == "" && got.Stderr == "" {
		t.Errorf("kafka-storage %q failed silently, want a message", c.Args)
	}
	checkTree(t, c.readTree(t, dir), c.initialTree())
}

// checkSuccess compares the files and the output of a successful run with the recording.
func (c *storageCase) checkSuccess(t *testing.T, dir string, got result) {
	t.Helper()
	if !c.isVolatile(volatilePartialResult) {
		checkTree(t, c.readTree(t, dir), tree{dirs: c.Expected.Dirs, files: c.Expected.Tree})
	}
	c.checkStdout(t, strings.ReplaceAll(got.Stdout, dir, dirPlaceholder))
	if got.Stderr != "" && c.Expected.Stderr == "" {
		t.Errorf("kafka-storage %q: stderr = %q, want none", c.Args, got.Stderr)
	}
}

// The parts of the output that are random or depend on the directory of the run.
var (
	uuidLine      = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_-]{21}\n$`)
	scramKeys     = regexp.MustCompile(`salt=\[[^\]]*\], storedKey=\[[^\]]*\], serverKey=\[[^\]]*\]`)
	directoryPath = regexp.MustCompile(dirPlaceholder + `/\S+`)
)

// checkStdout compares the output with the recording, after masking what differs between runs.
func (c *storageCase) checkStdout(t *testing.T, got string) {
	t.Helper()
	want := c.Expected.Stdout
	isHelp := strings.HasPrefix(want, "usage:") // kraftctl has its own help text
	isUnpredictable := c.isVolatile(volatilePartialResult) || c.isVolatile(volatileStackTrace)
	if isHelp || isUnpredictable {
		return
	}

	switch {
	case c.isVolatile(volatileUUID) && uuidLine.MatchString(got):
		got = "@UUID@\n"
	case c.isVolatile(volatileScramKeys):
		got = scramKeys.ReplaceAllString(got, "salt=[@RANDOM@], storedKey=[@RANDOM@], serverKey=[@RANDOM@]")
	}

	// Kafka lists directories in the order of the hashes of their absolute paths, which differ in
	// this run. The tests of internal/java cover that order.
	if c.RecordedDir != "" {
		got = sortLines(directoryPath.ReplaceAllString(got, dirPlaceholder+"/…"))
		want = sortLines(directoryPath.ReplaceAllString(want, dirPlaceholder+"/…"))
	}
	if got != want {
		t.Errorf("kafka-storage %q: stdout = %q, want %q", c.Args, got, want)
	}
}
