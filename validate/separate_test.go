package validate_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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
		{"combined nodes", combined, map[string]int{"k1": 1, "k2": 2, "k3": 3}, "error"},
		{"dedicated controllers", "controller", map[string]int{"c1": 1, "c2": 2}, "error"},
		{"next to a spare file", combined, map[string]int{"k1": 1, "k2": 2, "k3": 3, "spare": 1}, "error"},
		{"a directory for each host", combined, map[string]int{"east/k": 1, "west/k": 2}, "error"},
		{"named like environments", combined, map[string]int{"dev": 1, "prod": 2}, "error"},
		{"in two environments", combined, map[string]int{"a/k1": 1, "a/k2": 2, "b/k1": 1, "b/k2": 2}, "error"},
		{"one environment with another ID", combined, map[string]int{"dev": 1, "staging": 1, "prod": 2}, ""},
		{"one ID", combined, map[string]int{"k1": 1, "k2": 1}, ""},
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

// TestOneComposeFileForEachMachine verifies that no disagreement separates the files of one cluster.
func TestOneComposeFileForEachMachine(t *testing.T) {
	const voters = "1@kafka1:9093,2@kafka2:9093,3@kafka3:9093"
	tests := []struct {
		name           string
		node           int // the ID of the node that is edited
		old, new, want string
	}{
		{name: "healthy"},
		{"ID of another controller", 3, "node.id=3", "node.id=2", "duplicate-node-id"},
		{"ID of another broker", 6, "node.id=6", "node.id=4", "duplicate-node-id"},
		{"one wrong voter", 4, "2@kafka2", "2@former2", "voters-differ"},
		{"only itself as voter", 1, voters, "1@kafka1:9093", "voters-differ"},
		{"all voters at another port", 4, ":9093", ":9193", "voters-differ"},
		{"voters of another environment", 5, "@kafka", "@qa", "voters-differ"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := healthyCluster("static dedicated named")
			for i, f := range files {
				if i+1 == test.node {
					f.Text = strings.ReplaceAll(f.Text, test.old, test.new)
				}
				files[i].Name = fmt.Sprintf("host%d/compose.yaml", i+1)
				files[i].Text = asComposeFile(f.Text) + "    volumes: ['data:/var/lib/kafka/data']\n"
			}

			report := checkFiles(t, files, validate.Options{Release: release.V4_3})
			hasWanted := test.want == "" || hasFinding(report, test.want)
			if len(report.Clusters) != 1 || !hasWanted || hasFinding(report, "data-dir-shared") {
				t.Errorf("got %d clusters with the findings %q, want 1 cluster with %q and no shared storage",
					len(report.Clusters), summarizeFindings(report), test.want)
			}
		})
	}
}

// A placeholder makes only its own value unknown.
func TestPlaceholderInAListener(t *testing.T) {
	tests := []struct{ name, listenerHost, id, want string }{
		{"healthy", "${HOSTNAME}", "6", ""},
		{"duplicate ID", "${HOSTNAME}", "5", "error duplicate-node-id node.id:2"},
		{"another template syntax", "{{ host }}", "5", "error duplicate-node-id node.id:2"},
	}
	for _, test := range tests {
		tree := memoryFS{}
		for _, f := range healthyCluster("static dedicated named") {
			tree["configs/"+f.Name] = strings.NewReplacer(
				"//kafka6", "//"+test.listenerHost, "node.id=6", "node.id="+test.id).Replace(f.Text)
		}
		found, err := find.Sources(tree.fs(), nil, nil, []string{"configs"})
		if err != nil {
			t.Fatal(err)
		}

		report := validate.Check(found.Sources, validate.Options{Release: release.V4_3})
		if got := strings.Join(summarizeFindings(report), ", "); got != test.want || len(found.NotChecked) != 2 {
			t.Errorf("%s: got findings %q and skipped %v, want %q and the two listener keys",
				test.name, got, found.NotChecked, test.want)
		}
	}
}

// The commands that examine deployed nodes cannot assume that the files show everything.
func TestFaultThatAnAliasCouldExplain(t *testing.T) {
	files := healthyCluster("static dedicated named")
	for i := 3; i < len(files); i++ {
		files[i].Text = strings.ReplaceAll(files[i].Text, "@kafka", "@former")
	}

	for describesDeployed, want := range map[bool]finding.Severity{false: finding.Error, true: finding.Warning} {
		opts := validate.Options{Release: release.V4_3, DescribesDeployed: describesDeployed}
		f := findingsOfRule(checkFiles(t, files, opts).Findings, "voters-differ")[0]
		namesComment := strings.HasSuffix(f.Fix.Text, "add the comment '# kraftctl:ignore voters-differ' instead.")
		if f.Severity != want || namesComment == describesDeployed {
			t.Errorf("with DescribesDeployed=%t: got %v with the fix %q, want a %s", describesDeployed, f, f.Fix, want)
		}
	}
}

// TestSeveralEnvironments verifies that complete clusters stay apart although they repeat IDs and host
// names, and that a mistake in one of them does not merge them.
func TestSeveralEnvironments(t *testing.T) {
	// environment returns a cluster whose files are named by a pattern, in which # stands for the node's ID.
	environment := func(pattern string, oldnew ...string) []exampleFile {
		files := healthyCluster("static dedicated named")
		for i, f := range files {
			files[i].Name = strings.ReplaceAll(pattern, "#", fmt.Sprint(i+1))
			if strings.HasSuffix(pattern, ".yaml") {
				f.Text = asComposeFile(f.Text)
			}
			files[i].Text = strings.NewReplacer(oldnew...).Replace(f.Text)
		}
		return files
	}
	otherHosts := []string{"//kafka", "//qa", "@kafka", "@qa"}
	single := localNode("local/k.properties", "broker,controller", 1, "/data")

	tests := []struct {
		name         string
		files        [][]exampleFile
		wantClusters int
		wantErrors   int
	}{
		{
			name:         "same hosts, next to a single node",
			files:        [][]exampleFile{environment("a/#.properties"), environment("b/#.properties"), {single}},
			wantClusters: 3,
		},
		{
			name:         "same hosts, a directory for each node and environment",
			files:        [][]exampleFile{environment("#/a/k.properties"), environment("#/b/k.properties")},
			wantClusters: 2,
		},
		{
			name:         "same hosts, other cluster IDs",
			files:        [][]exampleFile{environment("a#.yaml"), environment("b#.yaml", "x9Vr", "y9Vr")},
			wantClusters: 2,
		},
		{
			name:         "other hosts, same cluster ID",
			files:        [][]exampleFile{environment("a#.yaml"), environment("b#.yaml", otherHosts...)},
			wantClusters: 2,
		},
		{
			name: "a wrong ID in one environment",
			files: [][]exampleFile{
				environment("a/#.properties", "node.id=3", "node.id=13"), environment("b/#.properties", otherHosts...),
			},
			wantClusters: 2,
			wantErrors:   1,
		},
		{
			name: "only some brokers of each",
			files: [][]exampleFile{
				environment("a#.properties")[3:], environment("b#.properties", otherHosts...)[4:],
			},
			wantClusters: 2,
		},
	}
	for _, test := range tests {
		report := checkFiles(t, slices.Concat(test.files...), validate.Options{Release: release.V4_3})
		errors := sliceutil.Filter(report.Findings, func(f finding.Finding) bool { return f.Severity == finding.Error })
		if len(report.Clusters) != test.wantClusters || len(errors) != test.wantErrors {
			t.Errorf("%s: got %d clusters with the errors %v, want %d clusters and %d errors",
				test.name, len(report.Clusters), errors, test.wantClusters, test.wantErrors)
		}
	}
}

// TestPublishedPortsOfSeveralMachines covers Compose files that reach each other through published ports.
func TestPublishedPortsOfSeveralMachines(t *testing.T) {
	tests := []struct {
		name           string
		nodes          string // the IDs of the nodes that are edited
		old, new, want string
	}{
		{name: "healthy"},
		{"host from a variable", "123", "PLAINTEXT://k#.example.com", "PLAINTEXT://${HOSTNAME}", ""},
		{"load balancer", "123", "EXTERNAL://k#.example.com:9094", "EXTERNAL://lb.example.com:909#", ""},
		{"unknown host of a voter", "3", "2@k2.example", "2@k2.exampel", "voters-differ"},
		{"former hosts of all voters", "123", "@k", "@former", "voter-endpoint-mismatch"},
		{"controller port not published", "3", "'9093:9093', ", "", "advertised-port-not-published"},
		{"inter-broker port not published", "123", "'9092:9092', ", "", "advertised-port-not-published"},
	}
	for _, test := range tests {
		files := healthyCluster("static combined wildcard")
		for i, f := range files {
			id := fmt.Sprint(i + 1)
			text := regexp.MustCompile(`kafka(\d)`).ReplaceAllString(f.Text, "k$1.example.com")
			text = strings.Replace(asComposeFile(text), "network_mode: host",
				"ports: ['9092:9092', '9093:9093', '9094:9094']", 1)
			if strings.Contains(test.nodes, id) {
				text = strings.ReplaceAll(text, strings.ReplaceAll(test.old, "#", id),
					strings.ReplaceAll(test.new, "#", id))
			}
			files[i] = exampleFile{Name: id + "/compose.yaml", Text: text}
		}

		report := checkFiles(t, files, validate.Options{Release: release.V4_3})
		got := strings.Join(summarizeFindings(report), ", ")
		if test.want == "" && got != "" || test.want != "" && !strings.HasPrefix(got, "error "+test.want) {
			t.Errorf("%s: got the findings %q, want an error of %q", test.name, got, test.want)
		}
	}
}
