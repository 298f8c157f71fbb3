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

// elsewhere are the files whose JSON is no report: formats of Kafka and others, settings, and the page of the timeline.
var elsewhere = []string{
	"cmd/internal/gen/", "cmd/internal/output/ci.go", "rescue/export/", "kraft/metalog/state.go", "kraft/coordinator/", "kraft/image/image.go", "inspect/preflight/files.go",
	"validate/baseline.go", "inspect/timeline/html.go", "inspect/timeline/history.go",
	"collect/", "kraft/quorum/findings.go", "kraft/quorum/origin.go", "forecast/decide.go", // the input of checks, not a report
	"inspect/timeline/recent.go",                         // likewise
	"kraft/config/dynamic.go", "kraft/remote/brokers.go", // likewise
	"kraft/remote/oauth.go",                         // the response of a token endpoint
	"cmd/internal/kube/", "internal/fsx/mounted.go", // Kubernetes objects and requests to the agent
}

// TestTable compares the table with the source: every tag of a report is a row, and every row is in the source. That a key has its type in what
// commands print is tested with all scripts, in package command.
func TestTable(t *testing.T) {
	if !slices.IsSortedFunc(Table, func(a, b Key) int { return strings.Compare(a.Name, b.Name) }) {
		t.Error("it is not sorted")
	}
	tag := regexp.MustCompile(`json:"([a-zA-Z0-9_]+)`)
	// A key is a tag, a text, or a heading of "inspect topics" and the like, whose words are apart there.
	text, printed := regexp.MustCompile(`[":]([a-zA-Z0-9 ]+)[",]`), map[string]bool{}
	root := filepath.Join("..", "..", "..")
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		name, _ := filepath.Rel(root, path)
		name = filepath.ToSlash(name)
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasPrefix(name, "cmd/internal/keys/") ||
			slices.ContainsFunc(elsewhere, func(one string) bool { return strings.HasPrefix(name, one) }) {
			return err
		}
		source, err := os.ReadFile(path)
		for _, found := range text.FindAllSubmatch(source, -1) {
			printed[strings.ToLower(strings.ReplaceAll(string(found[1]), " ", ""))] = true
		}
		for _, found := range tag.FindAllSubmatch(source, -1) {
			if key := string(found[1]); !slices.ContainsFunc(Table, func(k Key) bool { return k.Name == key }) {
				t.Errorf("%s prints the key %s, which is not in the table: see the rules for names, then add it", name, key)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range Table {
		if !printed[strings.ToLower(key.Name)] {
			t.Errorf("nothing prints the key %s", key.Name)
		}
	}
}
