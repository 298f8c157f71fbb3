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

// TestPatchDefects covers Kafka bugs that make only some patch releases reject a valid
// configuration. kraftctl must agree with the releases before and after the fix. In
// KAFKA-18281, Kafka 3.9.0 rejects a controller listener on 0.0.0.0 that is not advertised.
func TestPatchDefects(t *testing.T) {
	beginParallel(t)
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

	for _, tt := range tests {
		t.Run(tt.name+"/"+tt.version, func(t *testing.T) {
			dir := t.TempDir()
			file := filepath.Join(dir, "server.properties")
			text := []byte(common + tt.settings + "\nlog.dirs=" + filepath.Join(dir, "data") + "\n")
			if err := os.WriteFile(file, text, 0o644); err != nil {
				t.Fatal(err)
			}
			minorVersion, err := release.Parse(tt.version)
			if err != nil {
				t.Fatal(err)
			}

			options := config.Options{Release: minorVersion, Patch: release.PatchOf(tt.version)}
			refusal := config.Check(text, options).Refusal
			if rejected := refusal != nil; rejected != tt.rejected {
				t.Fatalf("kraftctl: rejected = %t (%v), want %t for\n%s", rejected, refusal, tt.rejected, text)
			}

			kafka := fetchKafka(t, tt.version).storageTool(t, "format", "-t", "q1Sh-9_ISia_zwGINzRvyQ", "-c", file)
			if rejected := kafka.code != 0; rejected != tt.rejected {
				t.Fatalf("Kafka: rejected = %t, want %t for\n%s\n%v", rejected, tt.rejected, text, kafka)
			}
			if refusal != nil && !strings.Contains(kafka.stderr, refusal.Message) {
				t.Errorf("Kafka printed %q, want %q", kafka.stderr, refusal.Message)
			}
		})
	}
}
