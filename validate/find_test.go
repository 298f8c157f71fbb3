package validate_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/validate"
)

func TestFindPaths(t *testing.T) {
	tree := memoryFS{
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

	found, err := validate.Find(tree.fs(), nil, nil, []string{"etc", "elsewhere/named-otherwise.anything", "elsewhere"})
	if err != nil {
		t.Fatal(err)
	}

	var paths []string
	for _, s := range found.Sources {
		paths = append(paths, s.Path)
	}

	want := []string{
		"elsewhere/named-otherwise.anything", "etc/other.properties", "etc/server.properties", "etc/weak.properties",
	}
	if !slices.Equal(paths, want) {
		t.Errorf("found %v, want %v", paths, want)
	}

	owners := map[string]string{}
	for _, m := range found.Metas {
		owners[m.Path] = m.Owner
	}

	wantOwners := map[string]string{
		"etc/data/deep/meta.properties":  "etc/server.properties",
		"etc/other/meta.properties":      "etc/other.properties",
		"elsewhere/lost/meta.properties": "",
	}
	if !maps.Equal(owners, wantOwners) {
		t.Errorf("got owners %v, want %v", owners, wantOwners)
	}
	if summary := found.Summary(); len(summary) != 0 {
		t.Errorf("files of other programs are mentioned: %v", summary)
	}
	if found.Partial {
		t.Error("Partial = true for two directories, want false")
	}

	one, err := validate.Find(tree.fs(), nil, strings.NewReader("node.id=9\n"), []string{"-"})
	if err != nil || len(one.Sources) != 1 || !one.Partial || string(one.Sources[0].Text) != "node.id=9\n" {
		t.Errorf("Find of standard input = %+v, %v; want one partial source with that text", one, err)
	}

	for _, pattern := range []string{"etc/*.conf", "*/x.properties", "etc/[.properties"} {
		if _, err := validate.Find(tree.fs(), nil, nil, []string{pattern}); err == nil {
			t.Errorf("Find(%q) succeeded, want an error", pattern)
		}
	}
}

// TestEnvFileCalledDash verifies that "-" in a Compose file names a file, not standard input.
func TestEnvFileCalledDash(t *testing.T) {
	tree := memoryFS{"compose.yaml": "services: {k: {image: apache/kafka, env_file: '-'}}\n", "-": "KAFKA_NODE_ID=7\n"}
	found, err := validate.Find(tree.fs(), nil, nil, []string{"compose.yaml"})
	if err != nil || len(found.Sources) != 1 || !strings.Contains(string(found.Sources[0].Text), "node.id=7") {
		t.Errorf("Find = %+v, %v; want one source with node.id=7", found, err)
	}
}
