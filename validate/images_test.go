package validate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// imageService is a valid service. Tests replace its values and its comments.
const imageService = `services:
  kafka:
    image: apache/kafka:4.3.1
    #OPTION
    volumes: ['data:/var/lib/kafka/data']
    environment:
      CLUSTER_ID: MkU3OEVBNTcwNTJENDM2Qg
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_LOG_DIRS: /var/lib/kafka/data
#END
`

func TestImageModel(t *testing.T) {
	const (
		image      = "apache/kafka:4.3.1"
		dataDir    = "/var/lib/kafka/data"
		mount      = "'data:" + dataDir + "'"
		unwritable = "volume-owned-by-root"
		remount    = "Mount the volume at " + dataDir + ", and set KAFKA_LOG_DIRS to " + dataDir + "."
	)
	with := func(edits []string, more ...string) []string { return slices.Concat(more, edits) }
	elsewhere := []string{dataDir, "/tmp/logs"}
	mounted := []string{mount, mount + ", './server.properties:/mnt/shared/config/server.properties'"}
	bitnami := []string{image, "bitnamilegacy/kafka:3.9.0", "KAFKA_", "KAFKA_CFG_", mount, "'data:/bitnami'"}
	ownDir := with(bitnami, dataDir, "/bitnami/kafka/logs", "CLUSTER_ID", "KAFKA_CLUSTER_ID")
	aboveData := with(bitnami, dataDir, "/bitnami/kafka", "CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID")
	forHost := []string{
		"//:9092", "//:9092,HOST://:19094", "kafka:9092", "kafka:9092,HOST://localhost:19094",
		"#END", "      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,HOST:PLAINTEXT",
	}
	dedicated := []string{"broker,", "", "PLAINTEXT://:9092,", "", "KAFKA_ADVERTISED", "#"}

	tests := []struct {
		name  string
		edits []string // pairs of old and new text in imageService
		file  string   // the content of server.properties
		rule  string   // of the only warning or error
		fix   string
	}{
		{name: "valid"},
		{name: "new volume", edits: elsewhere, rule: unwritable, fix: remount},
		{
			name: "unused volume", edits: []string{mount, "'data:/data'"}, rule: "data-not-on-volume",
			fix: "Replace the mount at /data with a new volume at " + dataDir + ", and set KAFKA_LOG_DIRS to",
		},
		{name: "no volume", edits: []string{mount, "", dataDir, "/data"}, rule: unwritable},
		{name: "read-only", edits: []string{"data']", "data:ro']"}, rule: unwritable},
		{name: "native", edits: []string{image, "apache/kafka-native:4.3.1"}, rule: unwritable, fix: "chown 1000"},
		{
			name:  "two new volumes",
			edits: []string{mount, "'one:/a', 'two:/b'", dataDir, "/a,/b"},
			rule:  unwritable,
			fix:   "chown 1000 /b",
		},
		{name: "tmpfs", edits: []string{mount, "", dataDir, "/data", "#OPTION", "tmpfs: /data"}},
		{name: "root", edits: with(elsewhere, "#OPTION", "user: root")},
		{name: "built image", edits: with(elsewhere, "#OPTION", "build: .")},
		{name: "external volume", edits: with(elsewhere, "#END", "volumes: {data: {external: true}}")},
		{name: "prepared volume", edits: with(elsewhere, "#END", "  init: {image: busybox, volumes: ['data:/d']}")},
		{name: "volume above an owned directory", edits: with(bitnami, dataDir, "/bitnami/kafka/data")},

		{name: "parent of a VOLUME", edits: []string{dataDir, "/var/lib/kafka"}, rule: "log-dir-overlap"},
		{name: "controller above a VOLUME", edits: with(dedicated, dataDir, "/var/lib/kafka")},
		{name: "copied subdirectory", edits: aboveData, rule: "log-dir-overlap", fix: "with /bitnami/kafka/data."},
		{name: "hidden subdirectory", edits: with(aboveData, mount, "'/srv/kafka:/bitnami/kafka'")},

		{name: "port of another listener", edits: with(forHost, "#OPTION", "ports: ['9092:9092']")},
		{
			name:  "port of no listener",
			edits: with(forHost, "#OPTION", "ports: ['9094:9094']"),
			rule:  "advertised-port-not-published",
			fix:   "19094:19094",
		},

		{name: "ignored cluster ID", edits: ownDir, rule: "container-exits", fix: "KAFKA_KRAFT_CLUSTER_ID"},
		{name: "cluster ID since 4.0", edits: with(ownDir, image, "bitnamilegacy/kafka:4.0.0")},
		{name: "defective tag", edits: with(dedicated, image, "confluentinc/cp-kafka:8.2.0"), rule: "container-exits"},
		{name: "fixed tag", edits: with(dedicated, image, "confluentinc/cp-kafka:8.2.6")},

		{name: "variable overrides file", edits: mounted, file: "node.id=5\nprocess.roles=broker\n"},
		{name: "placeholder", edits: mounted, file: "broker.rack=${RACK}\n", rule: "unresolved-placeholder"},
		{name: "continued last line", edits: mounted, file: "num.partitions=2\\\n"},
		{name: "file completes variables", edits: with(mounted, "KAFKA_NODE_ID", "#"), file: "node.id=1"},
		{
			name:  "syntax of the file",
			edits: mounted,
			file:  "num.partitions=1\nnum.partitions=2\n",
			rule:  "duplicate-key",
			fix:   "one num.partitions line",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			service := strings.NewReplacer(test.edits...).Replace(imageService)
			files := []exampleFile{{Name: "compose.yaml", Text: service}}
			if test.file != "" {
				files = append(files, exampleFile{Name: "server.properties", Text: test.file})
			}
			report := checkFiles(t, files, validate.Options{Release: release.Newest(), Partial: true})

			var rules, fixes string
			for _, f := range report.Findings {
				if f.Severity > finding.Info {
					rules += f.Rule
					fixes += f.Fix.Text
				}
			}
			if len(report.Files) != 1 || rules != test.rule || !strings.Contains(fixes, test.fix) {
				t.Errorf("got %d nodes and %q with fix %q, want 1 node and %q with fix %q for:\n%s",
					len(report.Files), rules, fixes, test.rule, test.fix, files)
			}
		})
	}
}
