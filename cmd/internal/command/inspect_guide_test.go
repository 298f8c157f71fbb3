package command_test

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
)

// inspectGuides lists the pages whose sessions run in the practice directory "static".
var inspectGuides = []string{
	"runbooks/incident-guide.md",
	"guides/inspect-compare.md",
	"guides/inspect-timeline.md",
	"guides/inspect-history.md",
	"guides/inspect-state.md",
}

// session matches a fenced block, and captures its one command and the output.
var session = regexp.MustCompile("(?m)^```console\n\\$ (.*)\n((?:.*\n)*?)```$")

// TestGuides runs the sessions of the guides and compares their output with the pages.
// With -update it rewrites the output, but never an exit code.
func TestGuides(t *testing.T) {
	docs := enterPracticeDir(t, "static")
	for _, name := range inspectGuides {
		compareGuide(t, filepath.Join(docs, name))
	}
}

// compareGuide runs the sessions of a page in order, in the working directory.
func compareGuide(t *testing.T, path string) {
	t.Helper()
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	current, err := refreshSessions(string(page), runLine)
	switch {
	case err != nil:
		t.Errorf("%s: %v", path, err)
	case current == string(page):
	case *update:
		if err := os.WriteFile(path, []byte(current), 0o600); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s is out of date; run this test with -update and read the diff", path)
	}
}

// refreshSessions runs the sessions of a page and returns the page with their current
// output. It fails if a command does not exit with the code that the page shows.
func refreshSessions(page string, run func(line string) string) (string, error) {
	if !session.MatchString(page) {
		return "", errors.New("the page has no session")
	}

	var failures []error
	current := session.ReplaceAllStringFunc(page, func(block string) string {
		parts := session.FindStringSubmatch(block)
		line := withCurrentPlanHash(parts[1], run)
		shown := parts[2]
		printed := run(line)
		if err := checkExitCodes(shown, printed); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", line, err))
			return block
		}

		// The exit code is set aside so that shortening cannot hide it.
		exit := exitCodeLine.FindString(printed)
		shown = strings.TrimSuffix(shown, exit)
		printed = strings.TrimSuffix(printed, exit)
		if !isShortened(shown, printed) {
			shown = shortenLike(printed, shown)
		}
		return "```console\n$ " + line + "\n" + shown + exit + "```"
	})
	return current, errors.Join(failures...)
}

// applyFlag matches the flag with which recover applies a plan.
var applyFlag = regexp.MustCompile(` --apply [0-9a-f]{64}\b`)

// withCurrentPlanHash replaces the value of --apply in a command line with the hash that the
// same command prints without the flag. A reader copies the hash in the same way.
func withCurrentPlanHash(line string, run func(line string) string) string {
	stale := applyFlag.FindString(line)
	if stale == "" {
		return line
	}
	current := applyFlag.FindString(run(strings.Replace(line, stale, "", 1)))
	return strings.Replace(line, stale, cmp.Or(current, stale), 1)
}

// isShortened reports whether text equals output with runs of lines replaced by a line
// "…". text must have at least one such line and at least one other.
func isShortened(text, output string) bool {
	// Leading line breaks make every match start at the beginning of a line.
	pieces := strings.Split("\n"+text, "\n…\n")
	if len(pieces) == 1 || strings.TrimSpace(strings.Join(pieces, "")) == "" {
		return false
	}

	rest, ok := strings.CutPrefix("\n"+output, pieces[0]+"\n")
	if !ok {
		return false
	}
	last := len(pieces) - 1
	for _, piece := range pieces[1:last] {
		_, rest, ok = strings.Cut("\n"+rest, "\n"+piece+"\n")
		if !ok {
			return false
		}
	}
	return strings.HasSuffix("\n"+rest, "\n"+pieces[last])
}

// planHash matches the hash of a recovery plan, which changes with any text in the plan.
var planHash = regexp.MustCompile("[0-9a-f]{64}")

// shortenLike shortens output in the way that old was shortened, if it was. In each
// paragraph after the first, it omits the lines before the first line that old also has.
func shortenLike(output, old string) string {
	if !strings.Contains("\n"+old, "\n…\n") {
		return output
	}

	inOld := map[string]bool{}
	for line := range strings.Lines(old) {
		inOld[planHash.ReplaceAllString(line, "")] = line != "\n"
	}

	var b strings.Builder
	keeping := true
	afterEllipsis := false
	for line := range strings.Lines(output) {
		if inOld[planHash.ReplaceAllString(line, "")] {
			keeping = true
		}
		if keeping {
			b.WriteString(line)
		} else if !afterEllipsis {
			b.WriteString("…\n")
		}

		afterEllipsis = !keeping
		if line == "\n" {
			keeping = false
		}
	}
	return b.String()
}

// runLine runs a command line, which is split at spaces, in a reproducible environment.
// It returns standard output, standard error and, unless it is 0, the exit code.
func runLine(line string) string {
	app, stdout, stderr := newCapturingApp()
	app.LookupEnv = func(string) (string, bool) { return "", false }
	app.Width = 120
	app.Rand = rand.NewChaCha8([32]byte{})
	app.Now = func() time.Time { return time.Date(2026, 11, 21, 6, 30, 0, 0, time.UTC) }

	if code := command.Main(strings.Fields(line), app); code != 0 {
		fmt.Fprintf(stderr, "(exit code %d)\n", code)
	}
	return stdout.String() + stderr.String()
}

// enterPracticeDir runs testdata/examples/practice.sh, as a reader of the guides does, and
// changes to subdir of the result. It returns the absolute path of the documentation.
func enterPracticeDir(t *testing.T, subdir string) (docs string) {
	t.Helper()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("practice.sh requires sh")
	}
	docs, err := filepath.Abs(repoPath("docs"))
	if err != nil {
		t.Fatal(err)
	}
	script := filepath.Join(filepath.Dir(docs), "testdata", "examples", "practice.sh")

	dir := filepath.Join(t.TempDir(), "practice")
	if out, err := exec.Command("sh", script, dir).CombinedOutput(); err != nil {
		t.Fatalf("practice.sh: %v\n%s", err, out)
	}
	t.Chdir(filepath.Join(dir, subdir))
	return docs
}
