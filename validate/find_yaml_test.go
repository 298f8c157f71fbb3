package validate

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/find"
)

// yamlTree holds manifests next to YAML files that are unrelated, invalid or templates.
var yamlTree = MapFiles{Files: fstest.MapFS{
	"d/compose.yaml":        {Data: []byte(threeNodeCompose)},
	"d/ci.yml":              {Data: []byte("on: push\n")},
	"d/other/broken.yaml":   {Data: []byte("a: [kafka\n b: {\n")},
	"d/other/broken-k.yaml": {Data: []byte("a:\n  KAFKA_NODE_ID: 1\n b: {\n")},
	"d/other/helm.yaml":     {Data: []byte("{{ if kafka }}\nkind: Kafka\na: [\n")},
	"e/compose.yaml":        {Data: []byte("services: {k: {image: apache/kafka, env_file: k.env}}\n")},
	"e/k.env":               {Data: []byte("KAFKA_NODE_ID=${ID}\n")},
}}

// findInYAMLTree calls Find on yamlTree, with threeNodeCompose as the standard input.
func findInYAMLTree(t *testing.T, lookupEnv func(string) (string, bool), paths ...string) *find.Found {
	t.Helper()

	found, err := find.Sources(yamlTree, lookupEnv, strings.NewReader(threeNodeCompose), paths)
	if err != nil {
		t.Fatalf("Find(%q): %v", paths, err)
	}
	return found
}

func TestFindYAMLInDirectory(t *testing.T) {
	found := findInYAMLTree(t, nil, "d")

	var paths, failures []string
	for _, source := range found.Sources {
		if source.Err == nil {
			paths = append(paths, source.Path)
		} else {
			failures = append(failures, source.Path+": "+source.Err.Error())
		}
	}
	if len(failures) != 1 || !strings.HasPrefix(failures[0], "d/other/broken-k.yaml: line 3") {
		t.Errorf("got the errors %q, want only line 3 of d/other/broken-k.yaml", failures)
	}
	wantPaths := []string{"d/compose.yaml#k1", "d/compose.yaml#k2", "d/compose.yaml#k3"}
	if !slices.Equal(paths, wantPaths) {
		t.Errorf("got sources %q, want %q", paths, wantPaths)
	}
	if len(found.Metas) != len(wantPaths) {
		t.Errorf("Metas = %v, want one for each of the %d nodes", found.Metas, len(wantPaths))
	}

	if len(found.Notes) != 1 {
		t.Errorf("Notes = %q, want only the detected Kafka version", found.Notes)
	}
	skipped := find.GroupSkipped(found.NotChecked)
	if want := "1 template (d/other/helm.yaml)"; len(skipped) != 1 || skipped[0].What != want {
		t.Errorf("GroupSkipped() = %+v, want only %q", skipped, want)
	}
}

func TestCommonReleaseNeedsAVersionForEverySource(t *testing.T) {
	found := findInYAMLTree(t, nil, "d")
	if got := found.CommonRelease(); got == nil || *got != release.V4_1 {
		t.Errorf("CommonRelease() = %v, want %v", got, release.V4_1)
	}

	found.Sources[0].Release = nil
	if got := found.CommonRelease(); got != nil {
		t.Errorf("with a source of unknown version, CommonRelease() = %v, want nil", *got)
	}
}

// TestFindNamedYAMLFiles verifies that an invalid file is an error if the user names it,
// and that variables in an env_file are expanded.
func TestFindNamedYAMLFiles(t *testing.T) {
	lookupEnv := func(string) (string, bool) { return "7", true }
	found := findInYAMLTree(t, lookupEnv, "e/compose.yaml", "d/other/broken.yaml")
	if len(found.Sources) != 2 {
		t.Fatalf("got sources %+v, want 2", found.Sources)
	}

	if invalid := found.Sources[0]; invalid.Err == nil {
		t.Errorf("%s has no error, want a syntax error", invalid.Path)
	}
	if node := found.Sources[1]; !strings.Contains(string(node.Text), "node.id=7") {
		t.Errorf("%s has the properties %q, want them to contain node.id=7", node.Path, node.Text)
	}
}

func TestFindYAMLOnStandardInput(t *testing.T) {
	found := findInYAMLTree(t, nil, find.Stdin)
	if len(found.Sources) != 3 {
		t.Fatalf("got sources %+v, want the 3 nodes of threeNodeCompose", found.Sources)
	}

	if got := found.Sources[0].Path; got != "-#k1" {
		t.Errorf("path of the first source = %q, want %q", got, "-#k1")
	}
	if found.Partial {
		t.Error("Partial = true, want false")
	}
}

func TestFindUnrelatedYAMLFile(t *testing.T) {
	found := findInYAMLTree(t, nil, "d/ci.yml")

	if len(found.Sources) != 0 {
		t.Errorf("got sources %+v, want none", found.Sources)
	}
	if len(found.Notes) != 1 {
		t.Errorf("got notes %q, want 1", found.Notes)
	}
}
