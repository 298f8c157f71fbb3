package keys

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// nonReportPaths lists the path prefixes of the files whose JSON is not a report: formats
// of Kafka, Kubernetes and other programs, settings, the input of checks, and the data of
// the timeline's HTML page.
var nonReportPaths = []string{
	"cmd/internal/gen/",
	"cmd/internal/output/ci.go",
	"access/collect/",
	"diagnose/start/decide.go",
	"inspect/copies/inclusion.go",
	"inspect/copies/leader_snapshot.go",
	"inspect/load/loss.go",
	"inspect/load/survey/",
	"inspect/export/",
	"inspect/timeline/abandoned.go",
	"inspect/timeline/edit.go",
	"inspect/timeline/elections.go",
	"inspect/timeline/health.go",
	"inspect/timeline/history.go",
	"inspect/timeline/page/",
	"inspect/timeline/recent.go",
	"inspect/timeline/term.go",
	"internal/fsx/mounted.go",
	"testkit/incident/",
	"testkit/scenario/",
	"kraft/config/dynamic.go",
	"kraft/coordinator/",
	"kraft/image/image.go",
	"kraft/metalog/quorum.go",
	"kraft/metalog/snapshot_fault.go",
	"access/quorum/origin.go",
	"access/quorum/probe.go",
	"access/kafka/logdirs.go",
	"access/kafka/rejection.go",
	"access/kafka/token_endpoint.go",
	"access/kafka/transactions.go",
	"access/source/kube/",
	"access/source/podstatus/podstatus.go",
	"validate/baseline.go",
}

var (
	// jsonTag captures the key in a struct tag.
	jsonTag = regexp.MustCompile(`json:"([a-zA-Z0-9_]+)`)

	// possibleKey captures text that can become a key: a struct tag, a string literal, or
	// a column heading of a command such as "inspect topics", which may contain spaces.
	// It captures nodeId in `json:"nodeId,omitempty"`, and LEADER EPOCH in "LEADER EPOCH".
	possibleKey = regexp.MustCompile(`[":]([a-zA-Z0-9][a-zA-Z0-9 ]*)[",]`)
)

func TestTableIsSorted(t *testing.T) {
	for i := 1; i < len(Table); i++ {
		if Table[i-1].Name > Table[i].Name {
			t.Errorf("key %s is listed before %s, want the opposite order", Table[i-1].Name, Table[i].Name)
		}
	}
}

// TestTableHasEveryTag checks only names. The scripts in package command check the types.
func TestTableHasEveryTag(t *testing.T) {
	for path, source := range reportSources(t) {
		for _, match := range jsonTag.FindAllStringSubmatch(source, -1) {
			name := match[1]
			if !slices.ContainsFunc(Table, func(key Key) bool { return key.Name == name }) {
				t.Errorf("%s prints the key %s; check the conventions in keys.go and add it to Table", path, name)
			}
		}
	}
}

func TestTableHasNoUnusedKeys(t *testing.T) {
	// Keys are compared without case and spaces, so that a column heading matches its key.
	used := map[string]bool{}
	for _, source := range reportSources(t) {
		for _, match := range possibleKey.FindAllStringSubmatch(source, -1) {
			name := strings.ReplaceAll(match[1], " ", "")
			used[strings.ToLower(name)] = true
		}
	}

	for _, key := range Table {
		if !used[strings.ToLower(key.Name)] {
			t.Errorf("key %s is in Table, but no command prints it", key.Name)
		}
	}
}

// reportSources returns the Go files that may define reports, by their paths in the repository.
func reportSources(t *testing.T) map[string]string {
	t.Helper()
	repository := os.DirFS(filepath.Join("..", "..", ".."))
	sources := map[string]string{}
	err := fs.WalkDir(repository, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() || !mayDefineReports(path) {
			return nil
		}
		source, err := fs.ReadFile(repository, path)
		if err != nil {
			return err
		}
		sources[path] = string(source)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return sources
}

func mayDefineReports(path string) bool {
	isProductCode := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
	isExcluded := slices.ContainsFunc(nonReportPaths, func(prefix string) bool {
		return strings.HasPrefix(path, prefix)
	})
	isThisPackage := strings.HasPrefix(path, "cmd/internal/keys/") // Table mentions every key
	return isProductCode && !isExcluded && !isThisPackage
}
