// This file checks that all commands agree on whether Kafka starts with a configuration.

package command_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// startFailureClaim matches the explanation of a rule that says that Kafka fails to start.
var startFailureClaim = regexp.MustCompile(`fails? to start|\b(will|Kafka|controller|and) exits?\b|at startup`)

// unpredictedStartFailures lists the rules whose incorrect example preflight cannot judge.
var unpredictedStartFailures = map[string]string{
	"cluster-id-not-uuid":              "the image's start script fails, not Kafka",
	"disk-root-as-log-dir":             "the example is a manifest, and its volume does not exist yet",
	"volume-owned-by-root":             "the example is a manifest, and its volume does not exist yet",
	"listener-unreachable":             "the example is a Compose file",
	"zookeeper-mode-unsupported":       "the example is a Compose file",
	"controller-listener-name-differs": "the fault needs a voter set on disk, which the example lacks",
	"unsafe-change":                    "the rule compares two versions of a file",
	"directory-id-duplicate":           "the disks of the example are on different brokers, which both keep running",
}

func TestPreflightPredictsTheLintersStartFailures(t *testing.T) {
	for _, rule := range rules.All() {
		_, isException := unpredictedStartFailures[rule.Slug]
		if !startFailureClaim.MatchString(strings.Join(strings.Fields(rule.Why), " ")) {
			if isException {
				t.Errorf("%s is listed as an exception, but claims no start failure", rule.Slug)
			}
			continue
		}
		if isException {
			continue
		}

		t.Run(rule.Slug, func(t *testing.T) {
			version := release.Newest()
			if rule.Until != 0 {
				version = rule.Until
			}

			bad := preflightExample(t, rule.Bad, rule.Good, version)
			if !slices.ContainsFunc(bad.Nodes, func(n check.NodeOutcome) bool { return n.Outcome != check.Starts }) {
				t.Errorf("preflight predicts a start for the incorrect example: %+v", bad)
			}

			// An example may have other faults, such as a missing keystore, so the correct one is the control.
			good := preflightExample(t, rule.Good, rule.Bad, version)
			isOwnError := func(f exampleFinding) bool {
				return f.Severity == "error" && !slices.Contains(good.Findings, f)
			}
			if !slices.ContainsFunc(bad.Findings, isOwnError) {
				t.Errorf("preflight finds no error that the correct example lacks: %+v", bad)
			}
		})
	}
}

// exampleHost matches a host name, or an IPv4 address other than 0.0.0.0, in an address of an example.
var exampleHost = regexp.MustCompile(`(@|://|servers=|,)[a-z1-9][a-z0-9.-]*:(\d)`)

// exampleReport is a part of the JSON output of preflight.
type exampleReport struct {
	Nodes    []check.NodeOutcome
	Findings []exampleFinding
}

type exampleFinding struct{ Rule, Severity, Message string }

// preflightExample runs preflight on the formatted nodes of a rule's example. counterpart is the
// rule's other example.
func preflightExample(t *testing.T, example, counterpart string, version release.Release) exampleReport {
	t.Helper()
	files := txtar.Parse([]byte(example)).Files
	if len(files) == 0 {
		files = []txtar.File{{Name: "server.properties", Data: []byte(example)}}
	}

	root := filepath.ToSlash(t.TempDir())
	line := "kraftctl preflight --output json --kafka-version " + version.String()
	for i, file := range files {
		name := root + "/" + file.Name
		if filepath.Base(name) == metaprops.Name {
			writeFile(t, name, file.Data) // replaces the file that was generated for the node
			continue
		}

		settings := completeExample(string(file.Data), example, counterpart, strings.TrimSuffix(name, ".properties"))
		settings = strings.ReplaceAll(settings, "/data/kafka", root+"/data/kafka")
		settings = exampleHost.ReplaceAllString(settings, "${1}127.0.0.1:$2")
		settings = strings.NewReplacer(":9092", ":28592", ":9093", ":28593", ":9094", ":28594").Replace(settings)
		writeFile(t, name, []byte(settings))
		line += " " + name

		node := config.Check([]byte(settings), config.Options{Release: version}).Node
		for j, dir := range node.Directories() {
			if !fsx.Within(dir, root) {
				t.Fatalf("log directory %s of the example is outside the test's directory %s", dir, root)
			}
			writeFile(t, metaprops.FileIn(dir), fmt.Appendf(nil,
				"version=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\nnode.id=%d\ndirectory.id=d%d%dZOzUqS4yHOjhMQB6JLQ\n",
				max(node.NodeID, 0), i, j))
		}
	}

	_, output := runExpanded(t, line, nil)
	output = strings.ReplaceAll(output, root, "")
	var report exampleReport
	_, document, _ := strings.Cut(output, "{")
	if err := json.NewDecoder(strings.NewReader("{" + document)).Decode(&report); err != nil {
		t.Fatalf("%s: %v\n%s", line, err, output)
	}
	return report
}

// completeExample adds the settings that a file of an example omits for brevity. A key that only
// the counterpart sets is missing on purpose.
func completeExample(file, example, counterpart, dir string) string {
	sets := func(text, key string) bool { return strings.Contains("\n"+text, "\n"+key+"=") }
	roles := config.Check([]byte(file), config.Options{Release: release.Newest()}).Node.Roles

	nodeID := "1"
	listeners := "PLAINTEXT://:9092,CONTROLLER://:9093"
	switch {
	case roles.Broker && !roles.Controller:
		nodeID = "11"
		listeners = "PLAINTEXT://:9092"
	case roles.Controller && !roles.Broker:
		listeners = "CONTROLLER://:9093"
	}

	defaults := []config.Property{
		{Key: "process.roles", Value: "broker,controller"},
		{Key: "node.id", Value: nodeID},
		{Key: "controller.quorum.voters", Value: "1@127.0.0.1:9093"},
		{Key: "controller.listener.names", Value: "CONTROLLER"},
		{Key: "listeners", Value: listeners},
		{Key: "log.dirs", Value: dir + "/data"},
	}
	if strings.Contains(file, "listeners=CLIENT://") {
		defaults = append(defaults, config.Property{Key: config.InterBrokerKey, Value: "CLIENT"},
			config.Property{Key: "sasl.mechanism.inter.broker.protocol", Value: "PLAIN"})
	}
	if strings.Contains(file, "listeners=SSL://") {
		defaults = append(defaults,
			config.Property{Key: "listener.security.protocol.map", Value: "SSL:SSL,CONTROLLER:PLAINTEXT"})
	}

	usesZooKeeper := sets(file, config.ZooKeeperKey) && roles == config.Roles{}
	isReplaced := map[string]bool{
		"process.roles":  usesZooKeeper,
		"node.id":        usesZooKeeper,
		"listeners":      usesZooKeeper,
		config.VotersKey: sets(file, config.BootstrapKey),
	}
	for _, setting := range defaults {
		isMissingOnPurpose := !sets(example, setting.Key) && sets(counterpart, setting.Key)
		if !sets(file, setting.Key) && !isMissingOnPurpose && !isReplaced[setting.Key] {
			file += setting.Key + "=" + setting.Value + "\n"
		}
	}
	return file
}

// TestCommandsAgreeOnConfigurations runs each command on a new node and on a formatted one. The
// expected results are those of Kafka 3.6.2, 3.9.2 and 4.4.0, and of TestPatchDefects for 3.9.0.
func TestCommandsAgreeOnConfigurations(t *testing.T) {
	const wildcard = "listeners=PLAINTEXT://127.0.0.1:28592,CONTROLLER://0.0.0.0:28593"
	tests := []struct {
		version, setting string
		fault            string // part of every command's output; empty if Kafka starts
		isLate           bool   // the fault does not concern the disks, so format and info accept the file
	}{
		{version: "4.4", setting: "metadata.log.dir=$DIR/", fault: "spell the same directory differently"},
		{version: "3.6", setting: "metadata.log.dir=$DIR/"},
		{version: "3.6", setting: "metadata.log.dir=$DIR/.", fault: "spell the same directory differently"},
		{version: "4.4", setting: "log.dirs=$DIR,$DIR/", fault: "lists the same directory twice"},
		{version: "4.4", setting: "log.dirs=$DIR,$DIR"},
		{version: "3.9.0", setting: wildcard, fault: "0.0.0.0"},
		{version: "3.9.1", setting: wildcard},
		{version: "3.9", setting: wildcard},
		{version: "4.4", setting: "controller.quorum.voters=1@:28593", fault: "has no host", isLate: true},
		{version: "3.9", setting: "controller.quorum.voters=1@0.0.0.0:28593", fault: "wildcard", isLate: true},
		{version: "4.4", setting: "advertised.listeners=PLAINTEXT://127.0.0.1:99999", fault: "99999", isLate: true},
	}
	for _, test := range tests {
		// The name becomes part of the temporary directory, which must not look like a list or a setting.
		name := strings.NewReplacer(",", " ", "=", " ", "$", "").Replace(test.setting)
		t.Run(test.version+" "+name, func(t *testing.T) {
			t.Chdir(t.TempDir()) // a path that is relative by mistake must not lead into the source tree
			vars := map[string]string{"ID": "9hANfTgJTMySCwMeIZSG7g"}
			configure := func(setting string) {
				settings := "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:28593\n" +
					"listeners=PLAINTEXT://127.0.0.1:28592,CONTROLLER://127.0.0.1:28593\n" +
					"advertised.listeners=PLAINTEXT://127.0.0.1:28592\n" +
					"controller.listener.names=CONTROLLER\nlog.dirs=$DIR\n" + setting + "\n"
				writeFile(t, vars["FILE"], []byte(strings.ReplaceAll(settings, "$DIR", vars["DIR"])))
			}
			useNewNode := func() {
				root := filepath.ToSlash(t.TempDir())
				vars["FILE"] = root + "/server.properties"
				vars["DIR"] = root + "/a"
				configure(test.setting)
			}
			expect := func(command string, wantSuccess bool, wantText string) {
				t.Helper()
				code, output := runExpanded(t, "kraftctl "+command+" --kafka-version "+test.version, vars)
				if (code == 0) != wantSuccess || !strings.Contains(output, wantText) {
					t.Errorf("%s: exit code %d, want success = %t and %q\n%s",
						command, code, wantSuccess, wantText, output)
				}
			}

			starts := test.fault == ""
			if !test.isLate {
				for _, command := range []string{"format $FILE -t $ID", "ensure $FILE -t $ID " + newCluster} {
					useNewNode()
					expect(command, starts, test.fault)
				}
			}

			useNewNode()
			configure("")
			expect("format $FILE -t $ID", true, "")
			writeFile(t, vars["DIR"]+"/__cluster_metadata-0/leader-epoch-checkpoint", []byte("0\n0\n"))
			configure(test.setting)
			if !test.isLate {
				expect("info $FILE", starts, test.fault)
			}
			expect("validate $FILE", starts, test.fault)
			expect("preflight $FILE", starts, test.fault)
			expect("ensure $FILE -t $ID", true, test.fault) // a failed start does no harm
		})
	}
}
