package validate

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// readYAML returns the nodes of one manifest.
func readYAML(t *testing.T, file, text string) *Found {
	t.Helper()
	results := manifest.Read([]manifest.File{{Name: file, Data: []byte(text)}}, manifest.Surroundings{})
	if results[0].Err != nil {
		t.Fatal(results[0].Err)
	}

	found := &Found{}
	found.addNodes(results[0])
	return found
}

func checkYAML(t *testing.T, file, text string) (*Report, *Found) {
	t.Helper()
	found := readYAML(t, file, text)
	return Check(found.Sources, Options{Release: release.Newest(), Metas: found.Metas}), found
}

// formatFindings returns the findings of a report, one per line, for failure messages.
func formatFindings(report *Report) string {
	var b strings.Builder
	for _, f := range report.Findings {
		fmt.Fprintf(&b, "%s:%d:%d %s %s %s\n", f.File, f.Line, f.Column, f.Severity, f.Rule, f.Key)
	}
	return b.String()
}

// threeNodeCompose is a valid Compose file with 3 combined nodes.
const threeNodeCompose = `
x-kafka: &kafka
  CLUSTER_ID: MkU3OEVBNTcwNTJENDM2Qk
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@k1:9093,2@k2:9093,3@k3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
  KAFKA_LOG_DIRS: /var/lib/kafka/data
services:
  k1:
    image: apache/kafka:4.1.0
    environment:
      <<: *kafka
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://k1:9092
  k2:
    image: apache/kafka:4.1.0
    environment:
      <<: *kafka
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://k2:9092
  k3:
    image: apache/kafka:4.1.0
    environment:
      <<: *kafka
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://k3:9092
`

func TestYAMLClean(t *testing.T) {
	report, _ := checkYAML(t, "compose.yaml", threeNodeCompose)
	if len(report.Findings) > 0 || len(report.Files) != 3 || report.Files[0].KafkaVersion != "4.1" {
		t.Errorf("want 3 nodes of Kafka 4.1 and no findings, got:\n%s%+v", formatFindings(report), report.Files)
	}
	if report.Files[2].Path != "compose.yaml#k3" {
		t.Errorf("got files %+v, want compose.yaml#k3 as the third", report.Files)
	}
}

// TestYAMLFindings introduces one mistake at a time, and expects a finding on its line.
func TestYAMLFindings(t *testing.T) {
	tests := []struct{ old, mistake, rule, line string }{
		{old: "KAFKA_NODE_ID: 3", mistake: "KAFKA_NODE_ID: 2", line: "KAFKA_NODE_ID: 2"},
		{old: "KAFKA_NODE_ID: 2", mistake: "KAFKA_NODE_ID: two", line: "KAFKA_NODE_ID: two"},
		{
			old:     "KAFKA_NODE_ID: 3\n",
			mistake: "KAFKA_NODE_ID: 3\n      KAFKA_DEFAULT_REPLICATION_FACTOR: 5\n",
			line:    "KAFKA_DEFAULT_REPLICATION_FACTOR: 5",
		},
		{
			old:     "KAFKA_NODE_ID: 3\n",
			mistake: "KAFKA_NODE_ID: 3\n      KAFKA_NUM_NETWORK_THREAD: 5\n",
			rule:    "unknown-key",
			line:    "KAFKA_NUM_NETWORK_THREAD: 5",
		},
		{
			old:     "KAFKA_NODE_ID: 3\n",
			mistake: "KAFKA_NODE_ID: 3\n      CLUSTER_ID: AAAAAAAAAAAAAAAAAAAAAA\n",
			line:    "CLUSTER_ID: AAAAAAAAAAAAAAAAAAAAAA",
		},
	}

	for _, test := range tests {
		text := strings.Replace(threeNodeCompose, test.old, test.mistake, 1)
		report, _ := checkYAML(t, "compose.yaml", text)
		found := false
		for _, f := range report.Findings {
			line := strings.Split(text, "\n")[f.Line-1]
			isOnLine := f.File == "compose.yaml" && f.Excerpt == line && strings.Contains(line, test.line)
			if isOnLine && (test.rule == "" || f.Rule == test.rule) {
				found = true
			}
		}
		if !found {
			t.Errorf("want a finding on the line of %q, got:\n%s", test.mistake, formatFindings(report))
		}
	}
}

// TestContainersThatNeverStart covers mistakes that prevent a Compose cluster from
// starting or from keeping its topics, each with a valid counterpart.
func TestContainersThatNeverStart(t *testing.T) {
	const (
		image   = "    image: apache/kafka:4.1.0\n"
		healthy = "    healthcheck: {test: [CMD, /opt/kafka/bin/kafka-topics.sh, " +
			"--bootstrap-server, 'localhost:9092', --list]}\n"
	)

	// The helpers return pairs of old and new text for strings.NewReplacer.
	addTo := func(name, lines string) []string {
		return []string{"  " + name + ":\n", "  " + name + ":\n" + lines}
	}
	waitFor := func(name, first, condition string) []string {
		return addTo(name, "    depends_on: {"+first+": {condition: "+condition+"}}\n")
	}

	roles := func(name, role, more string) []string { // overrides the merged variables
		idLine := "KAFKA_NODE_ID: " + name[1:] + "\n"
		return []string{idLine, idLine + "      KAFKA_PROCESS_ROLES: " + role + "\n" + more}
	}

	separateRoles := slices.Concat(roles("k1", "controller", "      KAFKA_LISTENERS: CONTROLLER://:9093\n"),
		roles("k2", "broker", "      KAFKA_LISTENERS: PLAINTEXT://:9092\n"),
		roles("k3", "broker", "      KAFKA_LISTENERS: PLAINTEXT://:9092\n"), []string{
			"1@k1:9093,2@k2:9093,3@k3:9093", "1@k1:9093", "KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://k1:9092",
			"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1",
			"KAFKA_LOG_DIRS: /var/lib/kafka/data\n", "KAFKA_LOG_DIRS: /var/lib/kafka/data\n" +
				"  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1\n",
		})
	dynamic := []string{
		"QUORUM_VOTERS: 1@k1:9093,2@k2:9093,3@k3:9093",
		"QUORUM_BOOTSTRAP_SERVERS: k1:9093,k2:9093,k3:9093",
	}

	tests := []struct {
		name, rule string
		changes    []string
	}{
		{name: "voters by other names", rule: "voter-unreachable", changes: []string{"1@k1:", "1@kafka1:"}},
		{
			name:    "voters by names of containers",
			changes: slices.Concat([]string{"1@k1:", "1@kafka1:"}, addTo("k1", "    container_name: kafka1\n")),
		},
		{
			name:    "voters by the name of the machine",
			changes: slices.Concat([]string{"1@k1:", "1@server:"}, addTo("k1", "    ports: ['9093:9093']\n")),
		},
		{name: "another network", rule: "voter-unreachable", changes: addTo("k1", "    networks: [own]\n")},
		{name: "two networks", changes: addTo("k1", "    networks: [own, default]\n")},
		{
			name: "the second waits for the first",
			rule: "pods-never-ready",
			changes: slices.Concat(addTo("k1", healthy), waitFor("k2", "k1", "service_healthy"),
				waitFor("k3", "k2", "service_started")),
		},
		{
			name:    "the third waits for the first",
			changes: slices.Concat(addTo("k1", healthy), waitFor("k3", "k1", "service_healthy")),
		},
		{
			name: "the second only follows the first",
			changes: slices.Concat(addTo("k1", healthy), waitFor("k2", "k1", "service_started"),
				waitFor("k3", "k2", "service_started")),
		},
		{
			name: "a health check with the port of Kafka",
			rule: "pods-never-ready",
			changes: slices.Concat(addTo("k1", healthy),
				[]string{"KAFKA_NODE_ID: 1\n", "KAFKA_NODE_ID: 1\n      JMX_PORT: 9999\n"}),
		},
		{
			name:    "a health check at a port of another node",
			rule:    "pods-never-ready",
			changes: addTo("k1", strings.Replace(healthy, "9092", "9094", 1)),
		},
		{
			name: "a health check without it",
			changes: slices.Concat(addTo("k1", strings.Replace(healthy, "CMD, ", "CMD, env, -u, JMX_PORT, ", 1)),
				[]string{"KAFKA_NODE_ID: 1\n", "KAFKA_NODE_ID: 1\n      JMX_PORT: 9999\n"}),
		},
		{
			name:    "only a broker has a volume",
			rule:    "data-in-pod",
			changes: slices.Concat(separateRoles, addTo("k2", "    volumes: ['two:/var/lib/kafka/data']\n")),
		},
		{name: "no node has a volume", changes: separateRoles},
		{name: "bootstrap servers alone", rule: "container-exits", changes: dynamic},
		{
			name: "bootstrap servers and a script",
			changes: slices.Concat(dynamic,
				[]string{image, image + "    command: [sh, -c, 'format-disk && /etc/kafka/docker/run']\n"}),
		},
	}

	for _, test := range tests {
		text := strings.NewReplacer(test.changes...).Replace(threeNodeCompose)
		report, _ := checkYAML(t, "compose.yaml", text)
		errors, _, _ := report.Count()
		wantError := test.rule != ""
		if (errors > 0) != wantError || wantError && report.Findings[0].Rule != test.rule {
			t.Errorf("%s: want %q\n%s", test.name, test.rule, formatFindings(report))
		}
	}
}

func TestYAMLIgnore(t *testing.T) {
	text := strings.Replace(threeNodeCompose, "KAFKA_NODE_ID: 3\n", "KAFKA_NODE_ID: 3\n"+
		"      KAFKA_NUM_NETWORK_THREAD: 5 # kraftctl:ignore unknown-key ours\n", 1)
	report, _ := checkYAML(t, "compose.yaml", text)
	if len(report.Findings) > 0 || len(report.Suppressed) != 1 || report.Suppressed[0].Reason != "ours" {
		t.Errorf("got findings\n%s and suppressed %+v, want one suppressed finding with the reason \"ours\"",
			formatFindings(report), report.Suppressed)
	}
}

// TestYAMLSamples verifies that the valid samples of package manifest have no errors.
func TestYAMLSamples(t *testing.T) {
	for _, file := range []string{"compose/isolated.yaml", "kubernetes/statefulset.yaml", "kubernetes/strimzi.yaml"} {
		data, err := os.ReadFile(filepath.Join("manifest/testdata", file))
		if err != nil {
			t.Fatal(err)
		}

		report, _ := checkYAML(t, file, string(data))
		if errors, _, _ := report.Count(); errors > 0 {
			t.Errorf("%s:\n%s", file, formatFindings(report))
		}
		t.Log(formatFindings(report))
	}
}

// MapFiles is a read-only in-memory file system. It is exported for the external tests.
type MapFiles struct {
	fsx.FS
	Files fstest.MapFS
}

func (m MapFiles) Stat(name string) (fs.FileInfo, error) { return m.Files.Stat(name) }

func (m MapFiles) ReadDir(name string) ([]fs.DirEntry, error) { return m.Files.ReadDir(name) }

func (m MapFiles) Open(name string) (io.ReadCloser, error) { return m.Files.Open(name) }

func (m MapFiles) ReadFile(name string) ([]byte, error) { return m.Files.ReadFile(name) }

func TestFindYAML(t *testing.T) {
	files := MapFiles{Files: fstest.MapFS{
		"d/compose.yaml":        {Data: []byte(threeNodeCompose)},
		"d/ci.yml":              {Data: []byte("on: push\n")},
		"d/other/broken.yaml":   {Data: []byte("a: [kafka\n b: {\n")},
		"d/other/broken-k.yaml": {Data: []byte("a:\n  KAFKA_NODE_ID: 1\n b: {\n")},
		"d/other/helm.yaml":     {Data: []byte("{{ if kafka }}\nkind: Kafka\na: [\n")},
		"e/compose.yaml":        {Data: []byte("services: {k: {image: apache/kafka, env_file: k.env}}\n")},
		"e/k.env":               {Data: []byte("KAFKA_NODE_ID=${ID}\n")},
	}}
	found, err := Find(files, nil, strings.NewReader(""), []string{"d"})
	if err != nil {
		t.Fatal(err)
	}

	var paths []string
	for _, s := range found.Sources {
		paths = append(paths, s.Path)
		if s.Err != nil {
			t.Errorf("%s: %v", s.Path, s.Err)
		}
	}
	if want := "d/compose.yaml#k1 d/compose.yaml#k2 d/compose.yaml#k3"; strings.Join(paths, " ") != want {
		t.Errorf("found %q, want %q", paths, want)
	}

	notes := found.Summary()
	if len(found.Metas) != 3 || len(notes) != 3 || !strings.Contains(notes[1], "d/other/broken-k.yaml (line 3") ||
		!strings.Contains(notes[2], "1 template was not checked: d/other/helm.yaml") {
		t.Errorf("got metas %v and notes %q, want 3 metas and notes on the broken file and the template", found.Metas,
			notes)
	}

	if one := found.OneRelease(); one == nil || *one != release.V4_1 {
		t.Errorf("OneRelease() = %v, want 4.1", one)
	}

	found.Sources[0].Release = nil
	if found.OneRelease() != nil {
		t.Error("OneRelease() is not nil although one source has no version")
	}

	env := func(string) (string, bool) { return "7", true }
	found, err = Find(files, env, strings.NewReader(""), []string{"e/compose.yaml", "d/other/broken.yaml"})
	if err != nil || len(found.Sources) != 2 || found.Sources[0].Err == nil ||
		!strings.Contains(string(found.Sources[1].Text), "node.id=7") {
		t.Errorf("Find of named files = %+v, %v; want an unreadable source and one with node.id=7", found, err)
	}

	found, err = Find(files, nil, strings.NewReader(threeNodeCompose), []string{Stdin})
	if err != nil || len(found.Sources) != 3 || found.Partial || found.Sources[0].Path != "-#k1" {
		t.Errorf("Find of standard input = %+v, %v; want 3 sources, starting with -#k1", found, err)
	}

	found, err = Find(files, nil, nil, []string{"d/ci.yml"})
	if err != nil || len(found.Sources) != 0 || len(found.Notes) != 1 {
		t.Errorf("Find of an unrelated file = %+v, %v; want no source and one note", found, err)
	}
}

// TestContainersElsewhere verifies that the local environment and disks do not affect containers.
func TestContainersElsewhere(t *testing.T) {
	text := strings.Replace(threeNodeCompose, "      KAFKA_NODE_ID: 3\n", "      KAFKA_NODE_ID: 3\n"+
		"      KAFKA_CONFIG_PROVIDERS: env\n"+
		"      KAFKA_CONFIG_PROVIDERS_ENV_CLASS: org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"+
		"      KAFKA_NUM_PARTITIONS: $${env:N}\n", 1)
	found := readYAML(t, "compose.yaml", text)
	reading := func(string) config.Options {
		return config.Options{Env: func(string) (string, bool) { return "not a number", true }}
	}

	report := Check(found.Sources, Options{Release: release.Newest(), Reading: reading})
	if errors, warnings, _ := report.Count(); errors+warnings > 0 {
		t.Errorf("want no errors or warnings, got:\n%s", formatFindings(report))
	}

	files := MapFiles{Files: fstest.MapFS{"/var/lib/kafka/data/meta.properties": {Data: []byte("version=1\n")}}}
	if metas := OnDisk(files, found, release.Newest(), reading); len(metas) > 0 {
		t.Errorf("OnDisk = %v, want no files", metas)
	}
}

// TestDiskOfAnotherCluster verifies that the meta.properties in a bind mount is read.
func TestDiskOfAnotherCluster(t *testing.T) {
	text := strings.NewReplacer("  k1:\n", "  k1:\n    volumes: ['one:/var/lib/kafka/data']\n", "  k2:\n",
		"  k2:\n    volumes: ['two:/var/lib/kafka/data']\n",
		"  k3:\n", "  k3:\n    volumes: ['./disk:/var/lib/kafka/data']\n").Replace(threeNodeCompose)
	found := readYAML(t, "d/compose.yaml", text)
	const meta = "version=1\ncluster.id=q1Sh-9_ISia_zwGINzRvyQ\nnode.id=3\n"
	disk := MapFiles{Files: fstest.MapFS{"d/disk/meta.properties": {Data: []byte(meta)}}}
	metas := slices.Concat(found.Metas, OnDisk(disk, found, release.Newest(), nil))

	report := Check(found.Sources, Options{Release: release.Newest(), Metas: metas})
	f := report.Findings
	if len(f) != 1 || f[0].Rule != "cluster-id-differs" || !strings.Contains(f[0].Excerpt, "CLUSTER_ID") ||
		!strings.Contains(f[0].Fix, "q1Sh") {
		t.Errorf("want only cluster-id-differs at CLUSTER_ID, got:\n%s%+v", formatFindings(report), report.Findings)
	}
}
