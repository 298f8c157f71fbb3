package compat

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestShellTreeOfDamagedFiles shows what can be read, where Kafka's shell hangs.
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
			t.Errorf("%s: %v", name, err)
		}
		tried++
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if tried < 5 {
		t.Errorf("only %d files", tried)
	}
}

// A name that leaves out a default entity leads to what is called so without one.
func TestQuotaNames(t *testing.T) {
	name := func(s string) *string { return &s }
	quotas := map[string]*image.Quota{}
	for key, entity := range map[string][]image.QuotaEntity{
		"1": {{Type: "client-id", Name: name("x")}, {Type: "user", Name: name("y")}}, "2": {{Type: "ip", Name: name("1)2")}},
		"3": {{Type: "user", Name: name("")}}, "4": {{Type: "client-id", Name: name("z")}, {Type: "user", Default: true}}, "5": {{Type: "user", Default: true}},
	} {
		quotas[key] = &image.Quota{Entity: entity, Values: map[string]float64{key: 1}}
	}
	tree := quotasTree(quotas)
	if got := tree.Sorted(); !slices.Equal(got, []string{"", "clientId(x)_user(y)", "clientId(z)", `ip(1\)2)`, "user()"}) {
		t.Errorf("%q", got)
	}
	for name, key := range map[string]string{"clientId(x)_user(y)": "1", `ip(1\)2)`: "2", "user()": "3"} {
		if node := tree.Child(name); node == nil || !slices.Equal(node.Names(), []string{key}) {
			t.Errorf("%q: %v", name, node)
		}
	}
	for _, lost := range []string{"", "clientId(z)", "user", "user(a)"} {
		if tree.Child(lost) != nil {
			t.Errorf("%q leads somewhere", lost)
		}
	}
}
