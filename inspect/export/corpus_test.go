package export_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/export"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/golden"
)

// loadImage returns the metadata at the end of a log in the corpus, which holds files that
// real Kafka clusters wrote.
func loadImage(t testing.TB, scenario, dir string) *image.Image {
	t.Helper()
	log, err := metalog.OpenLog(corpus.Load(t, "../../testdata/corpus", scenario), dir+"/__cluster_metadata-0", dir)
	if err != nil {
		t.Fatal(err)
	}
	img, _, err := image.LoadSkippingDamage(log, image.End)
	if err != nil {
		t.Fatal(err)
	}
	return img
}

// TestRealClusters compares the exports of real clusters with golden files. It also checks
// that YAML and JSON agree, and that a shell runs every command.
func TestRealClusters(t *testing.T) {
	tests := []struct {
		name     string
		scenario string
		dir      string
		release  release.Release
	}{
		{
			name:     "combined-3.3.2",
			scenario: "combined-1node",
			dir:      "combined-1node/3.3.2/node1",
			release:  release.V3_3,
		},
		{
			name:     "combined-3.7.2",
			scenario: "combined-1node",
			dir:      "combined-1node/3.7.2/node1",
			release:  release.V3_7,
		},
		{
			name:     "migrated-3.9.2",
			scenario: "zk-migration",
			dir:      "zk-migration/3.9.2/controller3000-stage4-finalised",
			release:  release.V3_9,
		},
		{
			name:     "combined-4.3.1",
			scenario: "combined-1node",
			dir:      "combined-1node/4.3.1/node1",
			release:  release.V4_3,
		},
	}

	tools := installFakeTools(t)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			img := loadImage(t, test.scenario, test.dir)
			opts := export.Options{Kinds: allKinds, Origin: test.dir, Tool: "kraftctl"}

			scriptOpts := opts
			scriptOpts.Release = test.release
			script, result := writeScript(t, img, scriptOpts)
			golden.Check(t, test.name+".sh", script+lossComments(result))
			calls := runScript(t, tools, script)
			checkCommandCount(t, result, len(calls))

			golden.Check(t, test.name+".yaml", render(t, "yaml", img, opts))
			checkFormsAgree(t, img, opts)
		})
	}
}

// lossComments returns a shell comment for each loss, so that a golden script covers them too.
func lossComments(result export.Result) string {
	var b strings.Builder
	for _, loss := range result.Losses {
		fmt.Fprintf(&b, "# %s\n", loss)
	}
	return b.String()
}

func TestOutputDoesNotDependOnOrderOfKinds(t *testing.T) {
	img := loadImage(t, "combined-1node", "combined-1node/4.3.1/node1")
	reversed := slices.Clone(allKinds)
	slices.Reverse(reversed)

	for form := range writers {
		t.Run(form, func(t *testing.T) {
			want := render(t, form, img, export.Options{Kinds: allKinds, Release: release.V4_3})
			got := render(t, form, img, export.Options{Kinds: reversed, Release: release.V4_3})
			if got != want {
				t.Errorf("output with the kinds reversed:\n%s\nwant:\n%s", got, want)
			}
		})
	}
}

// Exporting the kinds one by one yields the same documents as exporting them together.
func TestKindsCanBeExportedSeparately(t *testing.T) {
	img := loadImage(t, "combined-1node", "combined-1node/4.3.1/node1")

	var combined []any
	for _, kind := range allKinds {
		docs := asYAML(t, img, export.Options{Kinds: []export.Kind{kind}})
		if got := field(docs[headerIndex], "kind"); got != "Export" {
			t.Errorf("%s: kind of the first document = %v, want Export", kind, got)
		}

		objects := docs[firstObjectIndex:]
		if len(objects) == 0 {
			t.Errorf("the test cluster has no object of kind %s", kind)
		}
		for _, object := range objects {
			if got := field(object, "kind"); got != string(kind) {
				t.Errorf("kind = %v, want %s", got, kind)
			}
		}
		combined = append(combined, objects...)
	}

	want := asYAML(t, img, export.Options{Kinds: allKinds})[firstObjectIndex:]
	if !reflect.DeepEqual(combined, want) {
		t.Errorf("separate exports:\n%v\nwant:\n%v", combined, want)
	}
}

// Every form of the export of a damaged log starts with a warning.
func TestIncompleteExportIsMarked(t *testing.T) {
	const consequence = " unreadable or inconsistent, so exported objects may be missing or stale.\n"
	warningByDamagedParts := map[int]string{
		0: "",
		1: "# INCOMPLETE: part of the metadata log is" + consequence,
		3: "# INCOMPLETE: 3 parts of the metadata log are" + consequence,
	}

	s := richState()
	for damagedParts, warning := range warningByDamagedParts {
		t.Run(fmt.Sprintf("%d damaged parts", damagedParts), func(t *testing.T) {
			opts := export.Options{Kinds: allKinds, DamagedParts: damagedParts}
			script, _ := exportScript(t, s, opts)
			document := render(t, "yaml", s.Image, opts)
			wantComplete := damagedParts == 0
			if wantComplete {
				checkOmits(t, script+document, "INCOMPLETE")
			}

			header, _, _ := strings.Cut(script, "set -e\n")
			if !strings.HasSuffix(header, warning) {
				t.Errorf("script header = %q, want suffix %q", header, warning)
			}
			if !strings.HasPrefix(document, warning) {
				t.Errorf("YAML = %.200q, want prefix %q", document, warning)
			}

			docsByForm := map[string][]any{"YAML": asYAML(t, s.Image, opts), "JSON": asJSON(t, s.Image, opts)}
			for form, docs := range docsByForm {
				if got := field(docs[headerIndex], "spec", "complete"); got != wantComplete {
					t.Errorf("%s: complete = %v, want %t", form, got, wantComplete)
				}
			}
		})
	}
}

func TestEmptyCluster(t *testing.T) {
	opts := export.Options{Kinds: allKinds}
	if docs := asJSON(t, image.New(), opts); len(docs) != 1 {
		t.Errorf("documents = %v, want only the header", docs)
	}

	script, result := writeScript(t, image.New(), opts)
	checkCommandCount(t, result, 0)
	if len(result.Losses) != 0 {
		t.Errorf("losses = %v, want none", result.Losses)
	}

	// The preamble always mentions kafka-features.sh, but no other tool may appear.
	checkOmits(t, strings.ReplaceAll(script, "kafka-features.sh", ""), "kafka-", "\n# Topics")
}
