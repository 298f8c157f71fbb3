package collect_test

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestPluginIsLookedUpOnClassPath(t *testing.T) {
	root := t.TempDir()
	files := map[string][]byte{
		"libs/kafka.jar":                     jarWith(t, "kafka/Kafka.class"),
		"plugins/reporter.jar":               jarWith(t, "com/example/Reporter.class"),
		"classes/com/example/Reporter.class": nil,
		"corrupt/a.jar":                      []byte("not a ZIP file"),
	}
	for name, content := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, content, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	// JmxReporter is part of Kafka, so com.example.Reporter is the only plugin.
	const settings = "process.roles=broker\n" +
		"metric.reporters=org.apache.kafka.common.metrics.JmxReporter, com.example.Reporter\n"
	parsed := facts.ParseConfig([]byte(settings), config.Options{Release: release.V4_3})

	tests := []struct {
		name          string
		classPath     []string // nil if it is unknown
		wantKnown     bool
		wantInstalled bool
	}{
		{name: "unknown class path", classPath: nil},
		{name: "missing entries", classPath: []string{"libs/*", "absent/*", "absent.jar"}, wantKnown: true},
		{
			name:      "JAR files are ignored without a wildcard",
			classPath: []string{"libs/*", "plugins"},
			wantKnown: true,
		},
		{name: "wildcard", classPath: []string{"libs/*", "plugins/*"}, wantKnown: true, wantInstalled: true},
		{name: "JAR file", classPath: []string{"plugins/reporter.jar"}, wantKnown: true, wantInstalled: true},
		{name: "class directory", classPath: []string{"classes"}, wantKnown: true, wantInstalled: true},
		{name: "corrupt JAR file", classPath: []string{"corrupt/*"}},
		{
			name:          "found despite a corrupt JAR file",
			classPath:     []string{"corrupt/*", "plugins/*"},
			wantKnown:     true,
			wantInstalled: true,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			needs := collect.Needs{Kinds: facts.KindPlugins, Version: facts.Observe(parsed.Node.Release)}
			if test.classPath != nil {
				var entries []string
				for _, entry := range test.classPath {
					entries = append(entries, filepath.Join(root, entry))
				}
				needs.ClassPath = func(string, release.Release) facts.Fact[[]string] { return facts.Observe(entries) }
			}

			plugins := collect.Collect(t.Context(), parsed.AsSet(), needs).Clusters[0].Nodes[0].Plugins
			if len(plugins) != 1 {
				t.Fatalf("Plugins = %+v, want 1 plugin", plugins)
			}
			got := plugins[0].IsInstalled
			if got.Known() != test.wantKnown {
				t.Errorf("IsInstalled.Known() = %t, want %t", got.Known(), test.wantKnown)
			}
			if got.Value != test.wantInstalled {
				t.Errorf("IsInstalled.Value = %t, want %t", got.Value, test.wantInstalled)
			}
		})
	}
}

// jarWith returns a JAR file that contains one empty class file.
func jarWith(t *testing.T, classFile string) []byte {
	t.Helper()

	var jar bytes.Buffer
	writer := zip.NewWriter(&jar)
	if _, err := writer.Create(classFile); err != nil {
		t.Fatal(err)
	}
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}
	return jar.Bytes()
}
