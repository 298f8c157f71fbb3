package compat

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// Kafka's shell hangs on a corrupt file. ShellTree must return the readable records.
func TestShellTreeOfDamagedFiles(t *testing.T) {
	const (
		minSegments = 5 // guards against a corpus that has no segments
		wantPath    = "/image/features/metadataVersion"
	)

	files := corpus.Load(t, "../../../../testdata/corpus", "damage")
	segments := 0
	for name := range files {
		if !strings.HasSuffix(name, ".log") {
			continue
		}
		segments++

		t.Run(name, func(t *testing.T) {
			file, err := metalog.OpenFile(files, name, name)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				if err := file.Close(); err != nil {
					t.Errorf("Close() failed: %v", err)
				}
			})

			root, err := ShellTree(file, func(*metalog.Damage) {})
			if err != nil {
				t.Fatalf("ShellTree() failed: %v", err)
			}
			if root.Find(wantPath) == nil {
				t.Errorf("ShellTree() has no %s", wantPath)
			}
		})
	}
	if segments < minSegments {
		t.Errorf("tested %d segments, want at least %d", segments, minSegments)
	}
}

// Like Kafka, quotasTree omits default entities from names. Such names are listed but do not
// resolve.
func TestQuotaNames(t *testing.T) {
	entities := map[string][]image.QuotaEntity{
		"client and user":         {{Type: "client-id", Name: new("x")}, {Type: "user", Name: new("y")}},
		"parenthesis":             {{Type: "ip", Name: new("1)2")}},
		"empty user":              {{Type: "user", Name: new("")}},
		"client and default user": {{Type: "client-id", Name: new("z")}, {Type: "user", Default: true}},
		"default user":            {{Type: "user", Default: true}},
	}

	// Each quota has one limit that is named after its label, which identifies it in the tree.
	quotas := map[string]*image.Quota{}
	for label, entity := range entities {
		quotas[label] = &image.Quota{Entity: entity, Values: map[string]float64{label: 1}}
	}
	tree := quotasTree(quotas)

	wantListed := []string{"", "clientId(x)_user(y)", "clientId(z)", `ip(1\)2)`, "user()"}
	if got := tree.Sorted(); !slices.Equal(got, wantListed) {
		t.Errorf("Sorted() = %q, want %q", got, wantListed)
	}

	wantLabelByName := map[string]string{
		"clientId(x)_user(y)": "client and user",
		`ip(1\)2)`:            "parenthesis",
		"user()":              "empty user",
	}
	for name, label := range wantLabelByName {
		node := tree.Child(name)
		if node == nil {
			t.Errorf("Child(%q) = nil, want the quota %q", name, label)
			continue
		}
		want := []string{label}
		if got := node.Names(); !slices.Equal(got, want) {
			t.Errorf("Child(%q).Names() = %q, want %q", name, got, want)
		}
	}

	unresolvable := []string{"", "clientId(z)", "user", "user(a)"}
	for _, name := range unresolvable {
		if node := tree.Child(name); node != nil {
			t.Errorf("Child(%q) = %v, want nil", name, node)
		}
	}
}
