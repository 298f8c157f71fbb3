package validate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// localNode returns the file of a node whose only voter is controller 1 at localhost:9093.
func localNode(name, roles string, id int, logDir string) exampleFile {
	const brokerBasePort = 9100 // brokers on the same host need distinct ports
	listeners := map[string]string{
		"broker":            fmt.Sprintf("PLAINTEXT://:%d", brokerBasePort+id),
		"controller":        "CONTROLLER://:9093",
		"broker,controller": "PLAINTEXT://:9092,CONTROLLER://:9093",
	}

	const format = "process.roles=%s\nnode.id=%d\ncontroller.quorum.voters=1@localhost:9093\n" +
		"controller.listener.names=CONTROLLER\nlisteners=%s\nlog.dirs=%s\n"
	return exampleFile{Name: name, Text: fmt.Sprintf(format, roles, id, listeners[roles], logDir)}
}

// TestSeparateSamplesAndDirectories verifies that nodes with the same voter on localhost
// form separate clusters if they are sample files or complete directories.
func TestSeparateSamplesAndDirectories(t *testing.T) {
	directoryFiles := func(dir string) []exampleFile {
		return []exampleFile{
			localNode(dir+"/c.properties", "controller", 1, "/data/c"),
			localNode(dir+"/b.properties", "broker", 2, "/data/b"),
		}
	}

	samples := []exampleFile{
		localNode("config/controller.properties", "controller", 1, "/tmp/kraft-controller-logs"),
		localNode("config/broker.properties", "broker", 2, "/tmp/kraft-broker-logs"),
		localNode("config/server.properties", "broker,controller", 1, "/tmp/kraft-combined-logs"),
	}

	tests := []struct {
		name            string
		files           []exampleFile
		wantClusters    int
		wantDuplicateID bool
	}{
		{name: "samples", files: samples, wantClusters: 2},
		{name: "samples next to a cluster", files: append(clusterFiles("a", nil), samples...), wantClusters: 3},
		{
			name:         "two complete directories",
			files:        append(directoryFiles("east"), directoryFiles("west")...),
			wantClusters: 2,
		},
		{
			name:            "an incomplete directory",
			files:           append(directoryFiles("east"), localNode("west/b.properties", "broker", 2, "/data/b")),
			wantClusters:    1,
			wantDuplicateID: true,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := checkFiles(t, test.files, validate.Options{Release: release.V4_1})
			if got := len(report.Clusters); got != test.wantClusters {
				t.Errorf("got %d clusters, want %d", got, test.wantClusters)
			}
			if got := hasFinding(report, "duplicate-node-id"); got != test.wantDuplicateID {
				t.Errorf("duplicate-node-id reported = %t, want %t", got, test.wantDuplicateID)
			}
		})
	}
}

func TestControllersThatListOnlyThemselves(t *testing.T) {
	const combined = "broker,controller"
	tests := []struct {
		name  string
		roles string
		ids   map[string]int // by file name
		want  string         // the severity of voters-differ
	}{
		{"combined nodes", combined, map[string]int{"k1": 1, "k2": 2, "k3": 3}, "warning"},
		{"dedicated controllers", "controller", map[string]int{"c1": 1, "c2": 2}, "warning"},
		{"next to a spare file", combined, map[string]int{"k1": 1, "k2": 2, "k3": 3, "spare": 1}, "warning"},
		{"one ID", combined, map[string]int{"k1": 1, "k2": 1}, ""},
		{"separate directories", combined, map[string]int{"east/k": 1, "west/k": 2}, ""},
		{"environments", combined, map[string]int{"dev": 1, "prod": 2}, ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := memoryFS{}
			for name, id := range test.ids {
				text := localNode(name, test.roles, id, "/data").Text
				files[name+".properties"] = strings.Replace(text, "1@localhost", fmt.Sprintf("%d@h%[1]d", id), 1)
			}
			mustHaveSeverity(t, files, "voters-differ", test.want)
		})
	}
}

func TestListenerMissingOnSeveralBrokers(t *testing.T) {
	const (
		bound = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT " +
			"listeners=PLAINTEXT://:9092,EXTERNAL://:9094 advertised.listeners=PLAINTEXT://"
		rule = "listener-not-advertised"
	)
	files := filesWithDefaults("b1 b2 b3", map[string]string{
		"b1": bound + "b1:9092,EXTERNAL://b1:9094",
		"b2": bound + "b2:9092",
		"b3": bound + "b3:9092",
	})

	var got []string
	for _, f := range findingsOfRule(checkFiles(t, files, validate.Options{Release: release.V4_4}).Findings, rule) {
		got = append(got, f.File)
	}
	if want := "b2.properties b3.properties"; strings.Join(got, " ") != want {
		t.Errorf("got %s in %v, want it in %s", rule, got, want)
	}
}

func TestTemporaryDirectoryOfSamples(t *testing.T) {
	sample := localNode("server.properties", "broker,controller", 1, "/tmp/kraft-combined-logs").Text
	const local = "advertised.listeners=PLAINTEXT://localhost:9092\n"
	const zooKeeper = "broker.id=0\nlog.dirs=/tmp/kafka-logs\nzookeeper.connect="

	tests := []struct {
		name, file, text string
		wantWarning      bool
	}{
		{"untouched", "server.properties", sample + local, false},
		{"renamed", "kafka1.properties", sample + local, true},
		{"named host", "server.properties", sample + "advertised.listeners=PLAINTEXT://kafka1:9092\n", true},
		{"advertises the machine's name", "server.properties", sample, true},
		{"untouched with ZooKeeper", "server.properties", zooKeeper + "localhost:2181\n", false},
		{"another ZooKeeper", "server.properties", zooKeeper + "zk1:2181\n", true},
	}
	for _, test := range tests {
		files := []exampleFile{{Name: test.file, Text: test.text}}
		report := checkFiles(t, files, validate.Options{Release: release.V3_9})
		if got := hasFinding(report, rules.LogDirInTmp.Slug); got != test.wantWarning {
			t.Errorf("%s: log-dir-in-tmp reported = %t, want %t", test.name, got, test.wantWarning)
		}
	}

	// A sample is in use once its directory is being formatted.
	source := find.Source{Path: "server.properties", Text: []byte(sample + local)}
	findings := validate.CheckBeforeFormatting(source.Text, config.Options{File: source.Path, Release: release.V3_9})
	if len(findingsOfRule(findings, rules.LogDirInTmp.Slug)) == 0 {
		t.Errorf("got findings %+v before formatting, want log-dir-in-tmp", findings)
	}

	meta := find.Meta{Owner: source.Path, Text: []byte("version=1\nnode.id=1\ncluster.id=x9Vr5NUKQf6WNMfuo6_ETQ\n")}
	opts := validate.Options{Release: release.V3_9, Metas: []find.Meta{meta}}
	report := validate.Check([]find.Source{source}, opts)
	if !hasFinding(report, rules.LogDirInTmp.Slug) {
		t.Errorf("got findings %+v after formatting, want log-dir-in-tmp", report.Findings)
	}
}
