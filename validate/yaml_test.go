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
	y := readYAML(t, file, text)
	return Check(y.Sources, Options{Release: release.Newest(), Metas: y.Metas}), y
}

func listed(report *Report) string {
	var b strings.Builder
	for _, f := range report.Findings {
		fmt.Fprintf(&b, "%s:%d:%d %s %s %s\n", f.File, f.Line, f.Column, f.Severity, f.Rule, f.Key)
	}
	return b.String()
}

const cluster3 = `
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
	report, _ := checkYAML(t, "compose.yaml", cluster3)
	if len(report.Findings) > 0 || len(report.Files) != 3 || report.Files[0].KafkaVersion != "4.1" {
		t.Errorf("findings of a valid cluster:\n%s%+v", listed(report), report.Files)
	}
	if report.Files[2].Path != "compose.yaml#k3" {
		t.Errorf("paths %+v", report.Files)
	}
}

// TestYAMLFindings breaks the cluster in one place and wants the line of it.
func TestYAMLFindings(t *testing.T) {
	for _, test := range []struct{ old, mistake, rule, line string }{
		{"KAFKA_NODE_ID: 3", "KAFKA_NODE_ID: 2", "", "KAFKA_NODE_ID: 2"},
		{"KAFKA_NODE_ID: 2", "KAFKA_NODE_ID: two", "", "KAFKA_NODE_ID: two"},
		{"KAFKA_NODE_ID: 3\n", "KAFKA_NODE_ID: 3\n      KAFKA_DEFAULT_REPLICATION_FACTOR: 5\n", "", "KAFKA_DEFAULT_REPLICATION_FACTOR: 5"},
		{"KAFKA_NODE_ID: 3\n", "KAFKA_NODE_ID: 3\n      KAFKA_NUM_NETWORK_THREAD: 5\n", "unknown-key", "KAFKA_NUM_NETWORK_THREAD: 5"},
		{"KAFKA_NODE_ID: 3\n", "KAFKA_NODE_ID: 3\n      CLUSTER_ID: AAAAAAAAAAAAAAAAAAAAAA\n", "", "CLUSTER_ID: AAAAAAAAAAAAAAAAAAAAAA"},
	} {
		text := strings.Replace(cluster3, test.old, test.mistake, 1)
		report, _ := checkYAML(t, "compose.yaml", text)
		found := false
		for _, f := range report.Findings {
			line := strings.Split(text, "\n")[f.Line-1]
			if strings.Contains(line, test.line) && f.File == "compose.yaml" && f.Excerpt == line && (test.rule == "" || f.Rule == test.rule) {
				found = true
			}
		}
		if !found {
			t.Errorf("%s: nothing at its line:\n%s", test.mistake, listed(report))
		}
	}
}

// TestContainersThatNeverStart has what keeps a cluster of containers from starting, or from keeping its topics, each with a sibling that is right.
func TestContainersThatNeverStart(t *testing.T) {
	const (
		image   = "    image: apache/kafka:4.1.0\n"
		healthy = "    healthcheck: {test: [CMD, /opt/kafka/bin/kafka-topics.sh, --bootstrap-server, 'localhost:9092', --list]}\n"
	)
	on := func(name, lines string) []string { return []string{"  " + name + ":\n", "  " + name + ":\n" + lines} }
	after := func(name, first, condition string) []string {
		return on(name, "    depends_on: {"+first+": {condition: "+condition+"}}\n")
	}
	roles := func(name, role, more string) []string { // behind the merged variables
		return []string{"KAFKA_NODE_ID: " + name[1:] + "\n", "KAFKA_NODE_ID: " + name[1:] + "\n      KAFKA_PROCESS_ROLES: " + role + "\n" + more}
	}
	split := slices.Concat(roles("k1", "controller", "      KAFKA_LISTENERS: CONTROLLER://:9093\n"), roles("k2", "broker", "      KAFKA_LISTENERS: PLAINTEXT://:9092\n"),
		roles("k3", "broker", "      KAFKA_LISTENERS: PLAINTEXT://:9092\n"), []string{
			"1@k1:9093,2@k2:9093,3@k3:9093", "1@k1:9093", "KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://k1:9092", "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1",
			"KAFKA_LOG_DIRS: /var/lib/kafka/data\n", "KAFKA_LOG_DIRS: /var/lib/kafka/data\n  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1\n",
		})
	dynamic := []string{"QUORUM_VOTERS: 1@k1:9093,2@k2:9093,3@k3:9093", "QUORUM_BOOTSTRAP_SERVERS: k1:9093,k2:9093,k3:9093"}
	for _, test := range []struct {
		name, rule string
		changes    []string
	}{
		{"voters by other names", "voter-unreachable", []string{"1@k1:", "1@kafka1:"}},
		{"voters by names of containers", "", slices.Concat([]string{"1@k1:", "1@kafka1:"}, on("k1", "    container_name: kafka1\n"))},
		{"voters by the name of the machine", "", slices.Concat([]string{"1@k1:", "1@server:"}, on("k1", "    ports: ['9093:9093']\n"))},
		{"another network", "voter-unreachable", on("k1", "    networks: [own]\n")},
		{"two networks", "", on("k1", "    networks: [own, default]\n")},
		{"the second waits for the first", "pods-never-ready", slices.Concat(on("k1", healthy), after("k2", "k1", "service_healthy"), after("k3", "k2", "service_started"))},
		{"the third waits for the first", "", slices.Concat(on("k1", healthy), after("k3", "k1", "service_healthy"))},
		{"the second only follows the first", "", slices.Concat(on("k1", healthy), after("k2", "k1", "service_started"), after("k3", "k2", "service_started"))},
		{"a health check with the port of Kafka", "pods-never-ready", slices.Concat(on("k1", healthy), []string{"KAFKA_NODE_ID: 1\n", "KAFKA_NODE_ID: 1\n      JMX_PORT: 9999\n"})},
		{"a health check at a port of another node", "pods-never-ready", on("k1", strings.Replace(healthy, "9092", "9094", 1))},
		{"a health check without it", "", slices.Concat(on("k1", strings.Replace(healthy, "CMD, ", "CMD, env, -u, JMX_PORT, ", 1)),
			[]string{"KAFKA_NODE_ID: 1\n", "KAFKA_NODE_ID: 1\n      JMX_PORT: 9999\n"})},
		{"a controller that forgets", "data-in-pod", slices.Concat(split, on("k2", "    volumes: ['two:/var/lib/kafka/data']\n"))},
		{"nobody remembers anything", "", split},
		{"bootstrap servers alone", "container-exits", dynamic},
		{"bootstrap servers and a script", "", slices.Concat(dynamic, []string{image, image + "    command: [sh, -c, 'format-disk && /etc/kafka/docker/run']\n"})},
	} {
		text := strings.NewReplacer(test.changes...).Replace(cluster3)
		report, _ := checkYAML(t, "compose.yaml", text)
		if errors, _, _ := report.Count(); errors > 0 != (test.rule != "") || errors > 0 && report.Findings[0].Rule != test.rule {
			t.Errorf("%s: want %q\n%s", test.name, test.rule, listed(report))
		}
	}
}

func TestYAMLIgnore(t *testing.T) {
	text := strings.Replace(cluster3, "KAFKA_NODE_ID: 3\n", "KAFKA_NODE_ID: 3\n      KAFKA_NUM_NETWORK_THREAD: 5 # kraftctl:ignore unknown-key ours\n", 1)
	report, _ := checkYAML(t, "compose.yaml", text)
	if len(report.Findings) > 0 || len(report.Suppressed) != 1 || report.Suppressed[0].Reason != "ours" {
		t.Errorf("findings\n%s, suppressed %+v", listed(report), report.Suppressed)
	}
}

// TestYAMLSamples wants no error for the valid samples of the manifest package.
func TestYAMLSamples(t *testing.T) {
	for _, file := range []string{"compose/isolated.yaml", "kubernetes/statefulset.yaml", "kubernetes/strimzi.yaml"} {
		data, err := os.ReadFile(filepath.Join("manifest/testdata", file))
		if err != nil {
			t.Fatal(err)
		}
		report, _ := checkYAML(t, file, string(data))
		if errors, _, _ := report.Count(); errors > 0 {
			t.Errorf("%s:\n%s", file, listed(report))
		}
		t.Log(listed(report))
	}
}

// MapFiles are files in memory, which can only be read.
type MapFiles struct {
	fsx.FS
	Files fstest.MapFS
}

func (m MapFiles) Stat(name string) (fs.FileInfo, error)      { return m.Files.Stat(name) }
func (m MapFiles) ReadDir(name string) ([]fs.DirEntry, error) { return m.Files.ReadDir(name) }
func (m MapFiles) Open(name string) (io.ReadCloser, error)    { return m.Files.Open(name) }
func (m MapFiles) ReadFile(name string) ([]byte, error)       { return m.Files.ReadFile(name) }

func TestFindYAML(t *testing.T) {
	files := MapFiles{Files: fstest.MapFS{
		"d/compose.yaml":        {Data: []byte(cluster3)},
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
		t.Errorf("found %q", paths)
	}
	notes := found.Summary()
	if len(found.Metas) != 3 || len(notes) != 3 || !strings.Contains(notes[1], "d/other/broken-k.yaml (line 3") ||
		!strings.Contains(notes[2], "1 template was not checked: d/other/helm.yaml") {
		t.Errorf("metas %v, notes %q", found.Metas, notes)
	}

	if one := found.OneRelease(); one == nil || *one != release.V4_1 {
		t.Errorf("the images name %v", one)
	}
	if found.Sources[0].Release = nil; found.OneRelease() != nil {
		t.Error("a release, though one image names none")
	}
	env := func(string) (string, bool) { return "7", true }
	found, err = Find(files, env, strings.NewReader(""), []string{"e/compose.yaml", "d/other/broken.yaml"})
	if err != nil || len(found.Sources) != 2 || found.Sources[0].Err == nil || !strings.Contains(string(found.Sources[1].Text), "node.id=7") {
		t.Errorf("named files give %+v, %v", found, err)
	}
	found, err = Find(files, nil, strings.NewReader(cluster3), []string{Stdin})
	if err != nil || len(found.Sources) != 3 || found.Partial || found.Sources[0].Path != "-#k1" {
		t.Errorf("standard input gives %+v, %v", found, err)
	}
	found, err = Find(files, nil, nil, []string{"d/ci.yml"})
	if err != nil || len(found.Sources) != 0 || len(found.Notes) != 1 {
		t.Errorf("a file of somebody else gives %+v, %v", found, err)
	}
}

// TestContainersElsewhere wants this machine's environment and disks left out of what is said of containers.
func TestContainersElsewhere(t *testing.T) {
	text := strings.Replace(cluster3, "      KAFKA_NODE_ID: 3\n", "      KAFKA_NODE_ID: 3\n      KAFKA_CONFIG_PROVIDERS: env\n"+
		"      KAFKA_CONFIG_PROVIDERS_ENV_CLASS: org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"+
		"      KAFKA_NUM_PARTITIONS: $${env:N}\n", 1)
	y := readYAML(t, "compose.yaml", text)
	reading := func(string) config.Options {
		return config.Options{Env: func(string) (string, bool) { return "not a number", true }}
	}
	report := Check(y.Sources, Options{Release: release.Newest(), Reading: reading})
	if errors, warnings, _ := report.Count(); errors+warnings > 0 {
		t.Errorf("findings\n%s", listed(report))
	}
	files := MapFiles{Files: fstest.MapFS{"/var/lib/kafka/data/meta.properties": {Data: []byte("version=1\n")}}}
	if metas := OnDisk(files, y, release.Newest(), reading); len(metas) > 0 {
		t.Errorf("read %v", metas)
	}
}

// A container's disk can be read where it is a directory of this machine.
func TestDiskOfAnotherCluster(t *testing.T) {
	text := strings.NewReplacer("  k1:\n", "  k1:\n    volumes: ['one:/var/lib/kafka/data']\n", "  k2:\n", "  k2:\n    volumes: ['two:/var/lib/kafka/data']\n",
		"  k3:\n", "  k3:\n    volumes: ['./disk:/var/lib/kafka/data']\n").Replace(cluster3)
	y := readYAML(t, "d/compose.yaml", text)
	disk := MapFiles{Files: fstest.MapFS{"d/disk/meta.properties": {Data: []byte("version=1\ncluster.id=q1Sh-9_ISia_zwGINzRvyQ\nnode.id=3\n")}}}
	report := Check(y.Sources, Options{Release: release.Newest(), Metas: slices.Concat(y.Metas, OnDisk(disk, y, release.Newest(), nil))})
	if f := report.Findings; len(f) != 1 || f[0].Rule != "cluster-id-differs" || !strings.Contains(f[0].Excerpt, "CLUSTER_ID") || !strings.Contains(f[0].Fix, "q1Sh") {
		t.Errorf("findings\n%s%+v", listed(report), report.Findings)
	}
}
