package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// overlayRepo is the repository with some files replaced. It uses the -overlay flag of the
// go command, so the working tree is never modified.
type overlayRepo struct {
	t        *testing.T
	replaced map[string]string // absolute path in the repository -> file with the new content
}

// replace makes later go commands see content instead of the file at path.
func (r *overlayRepo) replace(path, content string) {
	r.t.Helper()
	original, err := filepath.Abs(path)
	if err != nil {
		r.t.Fatal(err)
	}
	r.replaced[original] = writeTemp(r.t, []byte(content))
}

// runGo runs a go command on the modified repository and returns its combined output.
func (r *overlayRepo) runGo(stdin, command string, args ...string) (string, error) {
	r.t.Helper()
	overlay, err := json.Marshal(map[string]any{"Replace": r.replaced})
	if err != nil {
		r.t.Fatal(err)
	}
	overlayFile := writeTemp(r.t, overlay)

	cmd := exec.Command("go", command, "-overlay", overlayFile)
	cmd.Args = append(cmd.Args, args...)
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// generate runs the generator as "make facts" does, and returns its report and the new table.
func (r *overlayRepo) generate(input string) (report, table string) {
	r.t.Helper()
	path := writeTemp(r.t, nil)
	report, err := r.runGo(input, "run", ".", path, schemaDir)
	if err != nil {
		r.t.Fatalf("the generator failed: %v\n%s", err, report)
	}
	return report, readFile(r.t, path)
}

// writeTemp writes data to a new temporary file and returns its path.
func writeTemp(t *testing.T, data []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// insertAfter inserts a line after the only line of source that matches pattern.
func insertAfter(t *testing.T, source, pattern, line string) string {
	t.Helper()
	matches := regexp.MustCompile(`(?m)^`+pattern+`\n`).FindAllStringIndex(source, -1)
	if len(matches) != 1 {
		t.Fatalf("%d lines of release.go match %q, want 1; update this test and docs/contributing/new-release.md",
			len(matches), pattern)
	}

	lineEnd := matches[0][1]
	return source[:lineEnd] + line + "\n" + source[lineEnd:]
}

// checkContains checks that got contains each of wants. what names got in failures.
func checkContains(t *testing.T, what, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("%s does not contain %q:\n%.2000s", what, want, got)
		}
	}
}

// declareNextRelease adds the release after the newest to release.go, without a commit. It
// returns the name of that release and of its constant, such as "4.5" and "V4_5".
func (r *overlayRepo) declareNextRelease() (name, constant string) {
	r.t.Helper()
	var major, minor int
	if _, err := fmt.Sscanf(release.Newest().String(), "%d.%d", &major, &minor); err != nil {
		r.t.Fatal(err)
	}
	name = fmt.Sprintf("%d.%d", major, minor+1)
	constant = fmt.Sprintf("V%d_%d", major, minor+1)

	// A release has a constant, such as V4_4, and a table row, such as V4_4: {"4.4", ...}.
	// The columns are the name, a version and the commit of that version.
	newestConstantPattern := `\t` + releaseConstant(release.Newest())
	newestRowPattern := newestConstantPattern + `: +\{.*`
	row := fmt.Sprintf(`%s: {"%s", "%s.0", ""},`, constant, name, name)

	const releaseFile = "../../../../kraft/release/release.go"
	source := readFile(r.t, releaseFile)
	source = insertAfter(r.t, source, newestConstantPattern, "\t"+constant)
	source = insertAfter(r.t, source, newestRowPattern, row)
	r.replace(releaseFile, source)
	return name, constant
}

// checkKeepsCommittedRows checks that table has the row of every key in the committed table.
func checkKeepsCommittedRows(t *testing.T, table string) {
	t.Helper()
	for line := range strings.Lines(readFile(t, tableFile)) {
		isRow := strings.HasPrefix(line, "\t{Name: ")
		if isRow && !strings.Contains(table, line) {
			t.Errorf("the row of an older release was lost: %s", line)
		}
	}
}

// TestAddRelease follows steps 1 to 3 of docs/contributing/new-release.md for the release
// after the newest. Each step depends on the previous one.
func TestAddRelease(t *testing.T) {
	repo := &overlayRepo{t: t, replaced: map[string]string{}}

	// Step 1 is done by hand, before the commit of the release is known.
	next, nextConstant := repo.declareNextRelease()

	// Step 2: the generator adds the keys and reports what the other tables lack.
	input := fmt.Sprintf(`{"version": "%s.0", "commit": "0123456789abcdef", "facts": ["feature new.version 1"],
		"keys": {"new.key": {"type": "INT", "default": "5", "dynamic_update_mode": "read-only"}}}`, next)
	report, table := repo.generate(input)
	checkContains(t, "the report", report, "missing: commit 0123456789abcdef\n", "missing: feature new.version 1\n")
	newKeyRow := fmt.Sprintf(`{Name: "new.key", Range: Range{%s, %[1]s}, Type: TypeInt`, nextConstant)
	checkContains(t, "the table", table, newKeyRow)
	checkKeepsCommittedRows(t, table)

	// Step 2 is repeated, so the generated table must compile and reproduce itself.
	repo.replace(tableFile, table)
	if _, secondTable := repo.generate(input); secondTable != table {
		t.Error("the second run of the generator changed the table")
	}

	// Step 3: TestNewestRelease lists what is left to update, which no longer includes the keys.
	const noInput = ""
	out, err := repo.runGo(noInput, "test", "-vet=off", "-run", "^TestNewestRelease$", ".")
	if err == nil {
		t.Errorf("TestNewestRelease passed, want it to fail:\n%s", out)
	}
	if strings.Contains(out, "has no configuration keys") {
		t.Errorf("TestNewestRelease reports missing keys after they were generated:\n%s", out)
	}
	checkContains(t, "the output of TestNewestRelease", out,
		"has no commit of "+next+".0", "has no stable metadata.version of "+next, "README.md does not say")
}
