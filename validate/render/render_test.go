package render

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

const kafkaPod = "kind: Pod\nspec:\n  image: apache/kafka:4.1.0\n"

// writeTree creates files in a new working directory, and returns their sorted names.
func writeTree(t *testing.T, files map[string]string) []string {
	t.Helper()
	t.Chdir(t.TempDir())
	var names []string
	for name, content := range files {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

func TestDiscover(t *testing.T) {
	names := writeTree(t, map[string]string{
		"shop/Chart.yaml":              "name: shop",
		"shop/charts/bus/Chart.yaml":   "name: bus",
		"shop/charts/bus/values.yaml":  "image:\n  repository: apache/kafka\n",
		"old/Chart.yaml":               "name: old",
		"old/requirements.yaml":        "dependencies: [{name: kafka}]",
		"ui/Chart.yaml":                "name: kafka-ui",
		"ui/values.yaml":               "image: example/kafka-ui:1\nbootstrap: kafka:9092\n",
		"base/kustomization.yaml":      "resources: [pod.yaml]",
		"base/pod.yaml":                kafkaPod,
		"prod/kustomization.yaml":      "resources: [../base]",
		"inflated/kustomization.yaml":  "helmCharts: [{name: kafka}]",
		"unrelated/kustomization.yaml": "helmCharts: [{name: redis}]",
	})

	var got []string
	for _, project := range Discover(fsx.OS{}, names) {
		got = append(got, project.Dir())
	}
	if want := []string{"old", "shop", "inflated", "prod"}; !slices.Equal(got, want) {
		t.Errorf("Discover() = %q, want %q", got, want)
	}
}

func TestPrepareRefusesUnsafeOverlays(t *testing.T) {
	for base, want := range map[string]string{
		"resources: [https://example.com/a.yaml]":                 "remote",
		"ReSourceſ: [git@example.com:a/b]":                        "remote",
		"bases: [github.com/a/b]":                                 "remote",
		"patches: [{1: 2, PATH: 'http://example.com'}]":           "remote",
		"<<: {openapi: {path: 'http://example.com'}}":             "remote",
		"configMapGenerator: [{files: ['a=http://example.com']}]": "remote",
		"transformers: [plugin.yaml]":                             "may run plugins",
		"helmCharts: [{name: a}]":                                 "may run plugins",
		"resources: [/etc/passwd]":                                "absolute",
		"resources: [../outside.yaml]":                            "outside",
		"resources: [" + strings.Repeat("../", 50) + "etc]":       "above the root",
	} {
		writeTree(t, map[string]string{
			"prod/kustomization.yaml": "resources: [../base]",
			"base/kustomization.yaml": base,
			"outside.yaml":            kafkaPod,
		})
		_, err := Prepare(fsx.OS{}, Project{Tool: Kustomize, File: "prod/kustomization.yaml"}, nil, []string{"."})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("base %q: got error %v, want %q", base, err, want)
		}
	}
}

func TestPrepareConfinesChart(t *testing.T) {
	writeTree(t, map[string]string{"chart/Chart.yaml": "name: kafka", "private": "secret"})
	if err := os.Symlink("../private", "chart/link"); err != nil {
		t.Skip(err)
	}
	project := Project{Tool: Helm, File: "chart/Chart.yaml"}

	if _, err := Prepare(fsx.OS{}, project, nil, []string{"chart"}); err == nil {
		t.Error("a link that leads out of the paths was followed")
	}
	if _, err := Prepare(fsx.OS{}, project, nil, []string{"."}); err != nil {
		t.Errorf("a link within the paths was refused: %v", err)
	}
}

func TestNewOutputDropsSecrets(t *testing.T) {
	for _, secret := range []string{
		"kind: Secret\ndata: {a: hunter2}",
		`{"kind": "Secret", "data": {"a": "hunter2"}}`,
		"kind: List\nitems: [{kind: Secret, data: {a: hunter2}}]",
		"kind: Secret\ndata: {a: hunter2, a: hunter2}",
	} {
		output, err := NewOutput(&Job{}, []byte(kafkaPod+"---\n"+secret))
		if err != nil {
			t.Fatal(err)
		}
		if got := string(output.Manifests); got != "---\n"+kafkaPod {
			t.Errorf("with %q, got manifests %q, want only the pod", secret, got)
		}
	}
}

func TestLocateInChart(t *testing.T) {
	job := &Job{
		Project: Project{Tool: Helm, File: "c/Chart.yaml"},
		Files: []File{
			{"c/values.yaml", []byte("logDirs: /data\na:\n  threads: 1\nb:\n  threads: 1\n")},
			{"c/templates/t.yaml", []byte("fixed: 7\ncomputed: {{ add 1 2 }}\n")},
		},
		Values: []File{{"prod.yaml", []byte("heap: -Xmx9G\n")}},
	}
	for rendered, want := range map[string]string{
		"- name: KAFKA_LOG_DIRS\n  value: \"/data\"": "c/values.yaml:1",
		"- name: KAFKA_HEAP_OPTS\n  value: -Xmx9G":   "prod.yaml:1",
		"fixed: 7":    "c/templates/t.yaml:1",
		"computed: 3": "c/templates/t.yaml:2",
		"threads: 1":  "c/templates/t.yaml", // ambiguous
	} {
		output, err := NewOutput(job, []byte("---\n# Source: name/templates/t.yaml\n"+rendered))
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := output.Locate(finding.Place{Line: 3}); got.String() != want {
			t.Errorf("%q is located at %s, want %s", rendered, got, want)
		}
	}
}

func FuzzRender(f *testing.F) {
	f.Add([]byte("# Source: c/templates/t.yaml\nenv:\n- name: A\n  value: b\n---\nkind: Secret\n"))
	f.Add([]byte("resources: [a]\npatches: [{path: b}]\nsecretGenerator: [{files: [a=b]}]\nkind: Component\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = ParseKustomization(data)
		IsKafkaValues("values.yaml", data)

		for _, tool := range []Tool{Helm, Kustomize} {
			job := &Job{Project: Project{Tool: tool, File: "c/Chart.yaml"}, Files: []File{{"c/templates/t.yaml", data}}}
			output, err := NewOutput(job, data)
			if err != nil {
				return
			}
			for line := range 10 {
				if place, _ := output.Locate(finding.Place{Line: line}); place.File == "" {
					t.Errorf("line %d has no source file", line)
				}
			}
		}
	})
}
