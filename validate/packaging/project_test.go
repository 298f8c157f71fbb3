package packaging

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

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

	// Charts come before overlays. The subchart and the base are not projects of their own,
	// and "ui" and "unrelated" do not deploy Kafka.
	if want := []string{"old", "shop", "inflated", "prod"}; !slices.Equal(got, want) {
		t.Errorf("Discover() = %q, want %q", got, want)
	}
}

// FuzzParse verifies that no input causes a panic.
func FuzzParse(f *testing.F) {
	f.Add([]byte("resources: [a]\npatches: [{path: b}]\nsecretGenerator: [{files: [a=b]}]\nkind: Component\n"))
	f.Fuzz(func(_ *testing.T, data []byte) {
		_, _ = ParseKustomization(data)
		IsKafkaValues("values.yaml", data)
	})
}
