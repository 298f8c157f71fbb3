//go:build conformance

package conformance

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// binaryEnv is the environment variable that names a kraftctl binary to test instead of building one.
const binaryEnv = "KRAFTCTL_CONFORMANCE_BINARY"

var (
	// missingPrograms lists the required programs that are not on the PATH. If it is not
	// empty, every test is skipped.
	missingPrograms []string

	// scratchDir is a temporary directory that exists as long as the test process.
	scratchDir string
)

func TestMain(m *testing.M) {
	os.Exit(runTests(m))
}

// runTests runs the tests and returns the exit code. It is separate from TestMain so that
// its deferred cleanup runs before os.Exit.
func runTests(m *testing.M) int {
	for _, program := range []string{"java", "mvn"} {
		if _, err := exec.LookPath(program); err != nil {
			missingPrograms = append(missingPrograms, program)
		}
	}
	if len(missingPrograms) > 0 {
		printBanner("NOT PROVEN ON REAL KAFKA: %s not on PATH. Every conformance test is SKIPPED.",
			strings.Join(missingPrograms, " and "))
		code := m.Run()
		printBanner("NOT PROVEN ON REAL KAFKA: install a JDK (17 or newer) and Maven, then run make conformance again.")
		return code
	}

	// The tests look for whole sentences in the output, which doctor would otherwise wrap.
	if err := os.Setenv("COLUMNS", "10000"); err != nil {
		printBanner("%v", err)
		return 1
	}

	var err error
	scratchDir, err = os.MkdirTemp("", "kraftctl-conformance-")
	if err != nil {
		printBanner("%v", err)
		return 1
	}
	defer func() { _ = os.RemoveAll(scratchDir) }()

	return m.Run()
}

// printBanner prints a message that must stand out in a long test log.
func printBanner(format string, args ...any) {
	bar := strings.Repeat("!", 100)
	fmt.Printf("%s\n!!! %s\n%s\n", bar, fmt.Sprintf(format, args...), bar)
}

// kraftctl returns the path of the binary under test, and builds it on the first call.
func kraftctl(t *testing.T) string {
	t.Helper()
	path, err := buildKraftctl()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// buildKraftctl builds the binary under test once per test process and returns its path.
var buildKraftctl = sync.OnceValues(func() (string, error) {
	path := filepath.Join(scratchDir, "kraftctl")
	if binary := os.Getenv(binaryEnv); binary != "" {
		// The copy has the name that printed commands use, and is not affected by a rebuild.
		content, err := os.ReadFile(binary)
		if err != nil {
			return "", err
		}
		return path, os.WriteFile(path, content, 0o755)
	}

	cmd := exec.Command("go", "build", "-o", path, "github.com/kraftctl/kraftctl/cmd/kraftctl")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("cannot build kraftctl: %w\n%s", err, out)
	}
	return path, nil
})

// requireFullSuite skips a slow test unless the full suite is enabled.
func requireFullSuite(t *testing.T) {
	t.Helper()
	if !sampling.IsFullSuite() {
		t.Skip("only with " + sampling.FullSuiteEnv)
	}
}

// sample returns n rows of a table, spread evenly from the first row to the last. In the
// full suite it returns all rows.
func sample[T any](n int, rows []T) []T {
	if n >= len(rows) || sampling.IsFullSuite() {
		return rows
	}

	selected := make([]T, n)
	lastRow := len(rows) - 1
	gaps := max(n-1, 1)
	for i := range selected {
		selected[i] = rows[i*lastRow/gaps]
	}
	return selected
}

// requireKafka skips the test if Kafka cannot run on this machine.
func requireKafka(t *testing.T) {
	t.Helper()
	if len(missingPrograms) > 0 {
		t.Skipf("SKIPPED, NOT PROVEN: %s not on PATH", strings.Join(missingPrograms, " and "))
	}
}

// beginParallel marks the test as parallel, or skips it if Kafka cannot run. The flag -parallel
// limits how many clusters run at a time.
func beginParallel(t *testing.T) {
	t.Helper()
	requireKafka(t)
	t.Parallel()
}

// eventually polls condition until it returns nil. After waitTimeout it fails the test
// with the last error. The description completes the phrase "waited until ...".
func eventually(t *testing.T, description string, condition func() error) {
	t.Helper()
	deadline := time.Now().Add(waitTimeout)
	for {
		err := condition()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("waited %v until %s: %v", waitTimeout, description, err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// mustReadFile returns the contents of a file, and fails the test on an error.
func mustReadFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// mustWriteFile creates or replaces a file, and fails the test on an error.
func mustWriteFile(t *testing.T, path, content string, perm fs.FileMode) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), perm); err != nil {
		t.Fatal(err)
	}
}

// mustRemoveAll deletes a file or directory tree, and fails the test on an error.
func mustRemoveAll(t *testing.T, path string) {
	t.Helper()
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
}

// textBetween returns the text after the first occurrence of start, up to the next
// occurrence of end or the end of s. It returns "" if s does not contain start.
func textBetween(s, start, end string) string {
	_, after, _ := strings.Cut(s, start)
	between, _, _ := strings.Cut(after, end)
	return between
}

// exists reports whether a file or directory exists at path.
func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
