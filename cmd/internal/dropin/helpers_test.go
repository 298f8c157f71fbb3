package dropin_test

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/dropin"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// testdataDir holds the recorded runs of Kafka's tools. Each subdirectory has an ORIGIN.md.
const testdataDir = "../../../testdata"

// tool describes how a drop-in replacement is started.
type tool struct {
	name    string // such as "kafka-storage.sh"
	version string // the Kafka version to imitate
	env     map[string]string
	stdin   string
	random  io.Reader // crypto/rand if nil
}

// result is the outcome of running a tool.
type result struct {
	Stdout   string
	Stderr   string
	ExitCode int
}

// run runs the tool in the working directory.
func (tl tool) run(args ...string) result {
	var stdout, stderr bytes.Buffer
	app := &cli.App{
		In:         strings.NewReader(tl.stdin),
		Out:        &stdout,
		Err:        &stderr,
		Now:        time.Now,
		Rand:       rand.Reader,
		Hosts:      simulate.LookupHost,
		Executable: strings.TrimSuffix(tl.name, ".sh"),
		LookupEnv:  tl.lookupEnv,
	}
	if tl.random != nil {
		app.Rand = tl.random
	}

	app, end := app.Scope()
	defer end()

	exitCode, isTool := dropin.Run(app, tl.name, args)
	if !isTool {
		panic("unknown tool " + tl.name)
	}
	return result{Stdout: stdout.String(), Stderr: stderr.String(), ExitCode: exitCode}
}

// lookupEnv implements an environment that has only tl.env and the Kafka version.
func (tl tool) lookupEnv(name string) (string, bool) {
	if value, ok := tl.env[name]; ok {
		return value, true
	}
	if name == "KRAFTCTL_KAFKA_VERSION" {
		return tl.version, true
	}
	return "", false
}

// readCases decodes a gzip-compressed JSON Lines file, which must not be empty.
func readCases[Case any](t *testing.T, path string) []Case {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	decompressed, err := gzip.NewReader(file)
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}

	var cases []Case
	decoder := json.NewDecoder(decompressed)
	for decoder.More() {
		var next Case
		if err := decoder.Decode(&next); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		cases = append(cases, next)
	}
	if len(cases) == 0 {
		t.Fatalf("%s has no cases", path)
	}
	return cases
}

// writeFile writes a file and creates its parent directories.
func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

func sortLines(text string) string {
	lines := strings.Split(text, "\n")
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
