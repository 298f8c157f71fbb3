package collect_test

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/collect"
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

	const settings = "process.roles=broker\n" +
		"metric.reporters=org.apache.kafka.common.metrics.JmxReporter, com.example.Reporter\n"
	parsed := collect.ParseConfig([]byte(settings), config.Options{Release: release.V4_3})

	tests := []struct {
		name        string
		classPath   []string // nil if it is unknown
		isKnown     bool
		isInstalled bool
	}{
		{name: "unknown class path", classPath: nil},
		{name: "missing entries", classPath: []string{"libs/*", "absent/*", "absent.jar"}, isKnown: true},
		{
			name:      "JAR files are ignored without a wildcard",
			classPath: []string{"libs/*", "plugins"},
			isKnown:   true,
		},
		{name: "wildcard", classPath: []string{"libs/*", "plugins/*"}, isKnown: true, isInstalled: true},
		{name: "JAR file", classPath: []string{"plugins/reporter.jar"}, isKnown: true, isInstalled: true},
		{name: "class directory", classPath: []string{"classes"}, isKnown: true, isInstalled: true},
		{name: "corrupt JAR file", classPath: []string{"corrupt/*"}},
		{
			name:        "found despite a corrupt JAR file",
			classPath:   []string{"corrupt/*", "plugins/*"},
			isKnown:     true,
			isInstalled: true,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			node := collect.NodeRequest{Config: collect.Observe(parsed)}
			for _, entry := range test.classPath {
				node.ClassPath = collect.Observe(append(node.ClassPath.Value, filepath.Join(root, entry)))
			}

			request := collect.Request{Kinds: collect.KindPlugins, Nodes: []collect.NodeRequest{node}}
			plugins := collect.Collect(request).Nodes[0].Plugins
			if len(plugins) != 1 {
				t.Fatalf("Plugins = %+v, want 1 plugin", plugins)
			}
			got := plugins[0].IsInstalled
			if got.Known() != test.isKnown {
				t.Errorf("IsInstalled.Known() = %t, want %t", got.Known(), test.isKnown)
			}
			if got.Value != test.isInstalled {
				t.Errorf("IsInstalled.Value = %t, want %t", got.Value, test.isInstalled)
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
