package command_test

import (
	"bytes"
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
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// guides are the pages whose sessions run in the folder static.
var guides = []string{"runbooks/incident-guide.md", "guides/inspect-compare.md", "guides/inspect-timeline.md", "guides/inspect-history.md", "guides/inspect-state.md"}

// session is a fenced block of one command and its output.
var session = regexp.MustCompile("(?m)^```console\n\\$ (.*)\n((?:.*\n)*?)```$")

// TestGuides runs the sessions of the guides and compares their output with the pages.
// With -update it rewrites the output, but never an exit code.
func TestGuides(t *testing.T) {
	docs := practice(t, "static")
	for _, name := range guides {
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
		t.Errorf("%s shows what commands no longer print; run this test with -update and read what changed", path)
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
		shown, printed := parts[2], run(line)
		if err := checkExitCodes(shown, printed); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", line, err))
			return block
		}

		// The exit code is set aside so that shortening cannot hide it.
		exit := exitCodeLine.FindString(printed)
		shown = strings.TrimSuffix(shown, exit)
		printed = strings.TrimSuffix(printed, exit)
		if !shortened(shown, printed) {
			shown = shorten(printed, shown)
		}
		return "```console\n$ " + line + "\n" + shown + exit + "```"
	})
	return current, errors.Join(failures...)
}

// applyFlag matches the flag with which recover carries out a plan.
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

// shortened reports whether a text is the output with some of its lines left out, each time with "…" on a line in their place.
func shortened(text, output string) bool {
	pieces := strings.Split("\n"+text, "\n…\n")
	if len(pieces) == 1 || strings.TrimSpace(strings.Join(pieces, "")) == "" {
		return false
	}
	rest, found := strings.CutPrefix("\n"+output, pieces[0]+"\n")
	for _, piece := range pieces[1 : len(pieces)-1] {
		at := strings.Index("\n"+rest, "\n"+piece+"\n")
		if !found || at < 0 {
			return false
		}
		rest = rest[at+len(piece)+1:]
	}
	return found && strings.HasSuffix("\n"+rest, "\n"+pieces[len(pieces)-1])
}

// hash is a digest, which changes with every text of a plan.
var hash = regexp.MustCompile("[0-9a-f]{64}")

// shorten leaves out of each paragraph of an output what comes before the first line that an older, shortened text has as well.
func shorten(output, old string) string {
	if !strings.Contains("\n"+old, "\n…\n") {
		return output
	}
	shown := map[string]bool{}
	for line := range strings.Lines(old) {
		shown[hash.ReplaceAllString(line, "")] = line != "\n"
	}
	var b strings.Builder
	keep, left := true, false
	for line := range strings.Lines(output) {
		keep = keep || shown[hash.ReplaceAllString(line, "")]
		if keep {
			b.WriteString(line)
		} else if !left {
			b.WriteString("…\n")
		}
		left = !keep
		keep = keep && line != "\n"
	}
	return b.String()
}

// runLine runs a command line, words apart by blanks, and is its output, errors last; a code other than 0 has a line of its own.
func runLine(line string) string {
	var out, errs bytes.Buffer
	app := cli.System()
	app.In, app.Out, app.Err = strings.NewReader(""), &out, &errs
	app.LookupEnv = func(string) (string, bool) { return "", false }
	app.Width = 120
	app.Rand = rand.NewChaCha8([32]byte{})
	app.Now = func() time.Time { return time.Date(2026, 11, 21, 6, 30, 0, 0, time.UTC) }
	if code := command.Main(strings.Fields(line), app); code != 0 {
		fmt.Fprintf(&errs, "(exit code %d)\n", code)
	}
	return out.String() + errs.String()
}

// practice enters a folder below the directories that testdata/examples/practice.sh unpacks, as a reader of the guides does.
func practice(t *testing.T, folder string) (docs string) {
	t.Helper()
	root, err := filepath.Abs(filepath.Join("..", "..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("no shell to unpack the directories with")
	}
	dir := filepath.Join(t.TempDir(), "practice")
	if out, err := exec.Command("sh", filepath.Join(root, "testdata", "examples", "practice.sh"), dir).CombinedOutput(); err != nil {
		t.Fatalf("practice.sh: %v\n%s", err, out)
	}
	t.Chdir(filepath.Join(dir, folder))
	return filepath.Join(root, "docs")
}
