package validate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/validate"
)

func TestFindPaths(t *testing.T) {
	tree := memory{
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
	if want := []string{"elsewhere/named-otherwise.anything", "etc/other.properties", "etc/server.properties", "etc/weak.properties"}; !slices.Equal(paths, want) {
		t.Errorf("found %v, want %v", paths, want)
	}
	owners := map[string]string{}
	for _, m := range found.Metas {
		owners[m.Path] = m.Owner
	}
	if owners["etc/data/deep/meta.properties"] != "etc/server.properties" || owners["etc/other/meta.properties"] != "etc/other.properties" || owners["elsewhere/lost/meta.properties"] != "" {
		t.Errorf("owners: %v", owners)
	}
	if summary := found.Summary(); len(summary) != 0 {
		t.Errorf("files of other programs are mentioned: %v", summary)
	}
	if found.Partial {
		t.Error("two directories are not part of a cluster")
	}
	one, err := validate.Find(tree.fs(), nil, strings.NewReader("node.id=9\n"), []string{"-"})
	if err != nil || len(one.Sources) != 1 || !one.Partial || string(one.Sources[0].Text) != "node.id=9\n" {
		t.Errorf("standard input: %+v, %v", one, err)
	}
	for _, pattern := range []string{"etc/*.conf", "*/x.properties", "etc/[.properties"} {
		if _, err := validate.Find(tree.fs(), nil, nil, []string{pattern}); err == nil {
			t.Errorf("%s finds something", pattern)
		}
	}
}

// A Compose file cannot name standard input: - is a file there.
func TestEnvFileCalledDash(t *testing.T) {
	tree := memory{"compose.yaml": "services: {k: {image: apache/kafka, env_file: '-'}}\n", "-": "KAFKA_NODE_ID=7\n"}
	found, err := validate.Find(tree.fs(), nil, nil, []string{"compose.yaml"})
	if err != nil || len(found.Sources) != 1 || !strings.Contains(string(found.Sources[0].Text), "node.id=7") {
		t.Errorf("%+v, %v", found, err)
	}
}
