//go:build conformance

package conformance

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestPatchDefects compares kraftctl with the patch releases on both sides of each fix.
func TestPatchDefects(t *testing.T) {
	requireKafka(t)
	const (
		common   = "node.id=1\ncontroller.quorum.voters=1@localhost:9093\ncontroller.listener.names=CONTROLLER\n"
		combined = "process.roles=broker,controller\nlisteners=PLAINTEXT://:9092,CONTROLLER://0.0.0.0:9093\n" +
			"advertised.listeners=PLAINTEXT://localhost:9092"
		controller = "process.roles=controller\nlisteners=CONTROLLER://0.0.0.0:9093"
	)

	tests := []struct {
		name, version, settings string
		rejected                bool
	}{
		{name: "KAFKA-18281 combined", version: "3.9.0", settings: combined, rejected: true},
		{name: "KAFKA-18281 combined", version: "3.9.1", settings: combined},
		{name: "KAFKA-18281 controller", version: "3.9.0", settings: controller, rejected: true},
		{name: "KAFKA-18281 controller", version: "3.9.1", settings: controller},
		{name: "KAFKA-18281 advertised", version: "3.9.0", settings: combined + ",CONTROLLER://localhost:9093"},
	}

	for _, row := range tests {
		t.Run(row.name+"/"+row.version, func(t *testing.T) {
			dir := t.TempDir()
			file := filepath.Join(dir, "server.properties")
			text := []byte(common + row.settings + "\nlog.dirs=" + filepath.Join(dir, "data") + "\n")
			if err := os.WriteFile(file, text, 0o644); err != nil {
				t.Fatal(err)
			}
			line, err := release.Parse(row.version)
			if err != nil {
				t.Fatal(err)
			}

			refusal := config.Check(text, config.Options{Release: line, Patch: release.PatchOf(row.version)}).Refusal
			actual := fetchKafka(t, row.version).storageTool(t, "format", "-t", "q1Sh-9_ISia_zwGINzRvyQ", "-c", file)
			if (refusal != nil) != row.rejected || (actual.code != 0) != row.rejected {
				t.Fatalf("%s\nkraftctl: %v\nKafka: %+v\nwant rejected = %t", text, refusal, actual, row.rejected)
			}
			if refusal != nil && !strings.Contains(actual.stderr, refusal.Message) {
				t.Errorf("Kafka printed %q, want %q", actual.stderr, refusal.Message)
			}
		})
	}
}
