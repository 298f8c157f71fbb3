package compat

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Kafka's shell hangs on a corrupt file. ShellTree must return the readable records.
func TestShellTreeOfDamagedFiles(t *testing.T) {
	files := corpus.Load(t, "../testdata/corpus", "damage")
	tried := 0
	for name := range files {
		if !strings.HasSuffix(name, ".log") {
			continue
		}
		f, err := metalog.OpenFile(files, name, name)
		if err != nil {
			t.Fatal(err)
		}
		root, err := ShellTree(f, func(*metalog.Damage) {})
		if err != nil || root == nil || root.Find("/image/features/metadataVersion") == nil {
			t.Errorf("ShellTree(%s) = %v, %v; want a tree with a metadataVersion", name, root, err)
		}
		tried++
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if tried < 5 {
		t.Errorf("tested %d segments, want at least 5", tried)
	}
}

// Like Kafka, quotasTree omits default entities from names. Such names are listed but do not
// resolve.
func TestQuotaNames(t *testing.T) {
	entities := map[string][]image.QuotaEntity{
		"1": {{Type: "client-id", Name: new("x")}, {Type: "user", Name: new("y")}},
		"2": {{Type: "ip", Name: new("1)2")}},
		"3": {{Type: "user", Name: new("")}},
		"4": {{Type: "client-id", Name: new("z")}, {Type: "user", Default: true}},
		"5": {{Type: "user", Default: true}},
	}
	quotas := map[string]*image.Quota{}
	for key, entity := range entities {
		quotas[key] = &image.Quota{Entity: entity, Values: map[string]float64{key: 1}}
	}
	tree := quotasTree(quotas)

	want := []string{"", "clientId(x)_user(y)", "clientId(z)", `ip(1\)2)`, "user()"}
	if got := tree.Sorted(); !slices.Equal(got, want) {
		t.Errorf("Sorted() = %q, want %q", got, want)
	}
	for name, key := range map[string]string{"clientId(x)_user(y)": "1", `ip(1\)2)`: "2", "user()": "3"} {
		if node := tree.Child(name); node == nil || !slices.Equal(node.Names(), []string{key}) {
			t.Errorf("Child(%q) = %v, want quota %s", name, node, key)
		}
	}
	for _, name := range []string{"", "clientId(z)", "user", "user(a)"} {
		if node := tree.Child(name); node != nil {
			t.Errorf("Child(%q) = %v, want nil", name, node)
		}
	}
}
