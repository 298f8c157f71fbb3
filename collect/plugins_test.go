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

func TestPlugins(t *testing.T) {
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
		classPath   []string // nil if it is unknown
		isKnown     bool
		isInstalled bool
	}{
		{classPath: nil},
		{classPath: []string{"libs/*", "absent/*", "absent.jar"}, isKnown: true},
		{classPath: []string{"libs/*", "plugins"}, isKnown: true}, // without *, Java ignores the JAR files
		{classPath: []string{"libs/*", "plugins/*"}, isKnown: true, isInstalled: true},
		{classPath: []string{"plugins/reporter.jar"}, isKnown: true, isInstalled: true},
		{classPath: []string{"classes"}, isKnown: true, isInstalled: true},
		{classPath: []string{"corrupt/*"}},
		{classPath: []string{"corrupt/*", "plugins/*"}, isKnown: true, isInstalled: true},
	}

	for _, test := range tests {
		node := collect.NodeRequest{Config: collect.Observe(parsed)}
		for _, entry := range test.classPath {
			node.ClassPath = collect.Observe(append(node.ClassPath.Value, filepath.Join(root, entry)))
		}

		request := collect.Request{Kinds: collect.KindPlugins, Nodes: []collect.NodeRequest{node}}
		plugins := collect.Collect(request).Nodes[0].Plugins
		if len(plugins) != 1 || plugins[0].IsInstalled.Known() != test.isKnown ||
			plugins[0].IsInstalled.Value != test.isInstalled {
			t.Errorf("class path %q: got %+v, want one plugin with known=%t, installed=%t",
				test.classPath, plugins, test.isKnown, test.isInstalled)
		}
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
