package validate_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/validate/find"
)

// propertiesTree mixes node configurations, meta.properties files and unrelated files.
var propertiesTree = memoryFS{
	"etc/server.properties":              "process.roles=broker\nnode.id=1\n",
	"etc/connect.properties":             "bootstrap.servers=a:1\nlisteners=HTTP://:8083\n",
	"etc/weak.properties":                "listeners=PLAINTEXT://:9092\n",
	"etc/data/deep/meta.properties":      "version=1\n",
	"etc/other/meta.properties":          "version=1\n",
	"etc/other.properties":               "node.id=2\n",
	"etc/notes.txt":                      "node.id=3\n",
	"elsewhere/lost/meta.properties":     "version=1\n",
	"elsewhere/named-otherwise.anything": "node.id=4\n",
}

// TestFindPaths verifies which files are treated as node configurations, and to which
// configuration each meta.properties file is assigned.
func TestFindPaths(t *testing.T) {
	args := []string{"etc", "elsewhere/named-otherwise.anything", "elsewhere"}
	found, err := find.Sources(propertiesTree.fs(), nil, nil, args)
	if err != nil {
		t.Fatalf("Find(%q): %v", args, err)
	}

	var paths []string
	for _, source := range found.Sources {
		paths = append(paths, source.Path)
	}
	wantPaths := []string{
		"elsewhere/named-otherwise.anything",
		"etc/other.properties",
		"etc/server.properties",
		"etc/weak.properties",
	}
	if !slices.Equal(paths, wantPaths) {
		t.Errorf("Find(%q) found %q, want %q", args, paths, wantPaths)
	}

	owners := map[string]string{}
	for _, meta := range found.Metas {
		owners[meta.Path] = meta.Owner
	}
	wantOwners := map[string]string{
		"etc/data/deep/meta.properties":  "etc/server.properties",
		"etc/other/meta.properties":      "etc/other.properties",
		"elsewhere/lost/meta.properties": "",
	}
	if !maps.Equal(owners, wantOwners) {
		t.Errorf("got owners %q, want %q", owners, wantOwners)
	}

	if len(found.Notes) != 0 || len(found.NotChecked) != 0 {
		t.Errorf("Notes = %q, NotChecked = %+v; want nothing about the files of other programs",
			found.Notes, found.NotChecked)
	}
	if found.Partial {
		t.Error("Partial = true for two directories, want false")
	}
}

func TestFindReadsStandardInput(t *testing.T) {
	const input = "node.id=9\n"
	found, err := find.Sources(propertiesTree.fs(), nil, strings.NewReader(input), []string{find.Stdin})
	if err != nil {
		t.Fatal(err)
	}

	if len(found.Sources) != 1 {
		t.Fatalf("got sources %+v, want one", found.Sources)
	}
	if got := string(found.Sources[0].Text); got != input {
		t.Errorf("text of the source = %q, want %q", got, input)
	}
	if !found.Partial {
		t.Error("Partial = false for a single file, want true")
	}
}

func TestFindRejectsUnusablePatterns(t *testing.T) {
	patterns := []string{
		"etc/*.conf",       // matches nothing
		"*/x.properties",   // matches nothing in any directory
		"etc/[.properties", // is malformed
	}
	for _, pattern := range patterns {
		if _, err := find.Sources(propertiesTree.fs(), nil, nil, []string{pattern}); err == nil {
			t.Errorf("Find(%q) succeeded, want an error", pattern)
		}
	}
}

// TestEnvFileCalledDash verifies that "-" in a Compose file names a file, not standard input.
func TestEnvFileCalledDash(t *testing.T) {
	tree := memoryFS{
		"compose.yaml": "services: {k: {image: apache/kafka, env_file: '-'}}\n",
		"-":            "KAFKA_NODE_ID=7\n",
	}
	found, err := find.Sources(tree.fs(), nil, nil, []string{"compose.yaml"})
	if err != nil {
		t.Fatalf("Find(compose.yaml): %v", err)
	}
	if len(found.Sources) != 1 {
		t.Fatalf("got sources %+v, want one", found.Sources)
	}

	const want = "node.id=7"
	if got := string(found.Sources[0].Text); !strings.Contains(got, want) {
		t.Errorf("got properties %q, want them to contain %q", got, want)
	}
}
