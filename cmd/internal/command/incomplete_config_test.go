package command_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// configCommands lists invocations of every command that reads a server.properties file.
// None of them changes a file. $CONFIG is the file under test, $PEER is the intact
// configuration of another node, and $LOG is a log directory with metadata records.
var configCommands = []string{
	"kraftctl collect -c $CONFIG --kafka-version 4.3",
	"kraftctl doctor $CONFIG --kafka-version 4.3",
	"kraftctl doctor $CONFIG $PEER --kafka-version 4.3",
	"kraftctl ensure -c $CONFIG -t $ID --kafka-version 4.3 --dry-run --timeout 1ms --wait 1ms",
	"kraftctl format -c $CONFIG -t $ID --kafka-version 4.3 --dry-run --ignore-formatted --standalone",
	"kraftctl info -c $CONFIG --kafka-version 4.3",
	"kraftctl inspect bundle $LOG -c $CONFIG --out $LOG.tar.zst --dry-run",
	"kraftctl inspect disks -c $CONFIG --kafka-version 4.3 --timeout 1ms",
	"kraftctl inspect impact $LOG -c $CONFIG --rolling",
	"kraftctl migrate $LOG -c $CONFIG",
	"kraftctl preflight -c $CONFIG --kafka-version 3.9",
	"kraftctl preflight -c $CONFIG -c $PEER --kafka-version 4.3 --timeout 1ms",
	"kraftctl quorum join -c $CONFIG --dry-run --timeout 1ms --wait 1ms",
	"kraftctl quorum leave -c $CONFIG --dry-run --timeout 1ms --wait 1ms",
	"kraftctl quorum make-dynamic -c $CONFIG --dry-run --timeout 1ms",
	"kraftctl quorum status -c $CONFIG --timeout 1ms",
	"kraftctl ready -c $CONFIG --timeout 1ms",
	"kraftctl recover $LOG -c $CONFIG --dead 2,3 --force-standalone",
	"kraftctl restart --next kafka://127.0.0.1:1 -c $CONFIG --from 1m --timeout 1ms",
	"kraftctl validate $CONFIG $PEER --kafka-version 4.3 --cluster --disk --profile production",
	"kafka-storage info -c $CONFIG",
}

const dynamicControllerSample = `process.roles=controller
node.id=1
controller.quorum.bootstrap.servers=kafka1:9093,kafka2:9093
listeners=CONTROLLER://kafka1:9093
controller.listener.names=CONTROLLER
log.dirs=/var/lib/kafka/data
`

const saslBrokerSample = `process.roles=broker
node.id=1
controller.quorum.bootstrap.servers=kafka2:9093
listeners=INTERNAL://kafka1:9092
inter.broker.listener.name=INTERNAL
controller.listener.names=CONTROLLER
listener.security.protocol.map=INTERNAL:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
sasl.mechanism.controller.protocol=PLAIN
listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule` +
	` required username="a" password="b";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
log.dirs=/var/lib/kafka/data
`

// TestIncompleteConfigurations deletes or empties each line of the sample configurations,
// and checks that no command panics on the result.
func TestIncompleteConfigurations(t *testing.T) {
	combined, err := os.ReadFile(repoPath("testdata/examples/three-nodes/kafka1.properties"))
	if err != nil {
		t.Fatal(err)
	}
	samples := []configSample{
		{name: "combined", text: string(combined)},
		{
			name: "dynamic controller",
			text: dynamicControllerSample,
			formatFlags: "--initial-controllers " +
				"1@127.0.0.1:1:AAAAAAAAQACAAAAAAAAAAQ,2@127.0.0.1:3:AAAAAAAAQACAAAAAAAAAAw",
		},
		{name: "SASL broker", text: saslBrokerSample},
	}

	for _, sample := range samples {
		t.Run(sample.name, func(t *testing.T) {
			t.Parallel()
			lines, vars := setUpSample(t, sample)
			for i, line := range lines {
				key, _, _ := strings.Cut(line, "=")
				t.Run(key+" deleted", func(t *testing.T) {
					runConfigCommands(t, replaceLine(lines, i, ""), vars)
				})
				t.Run(key+" empty", func(t *testing.T) {
					runConfigCommands(t, replaceLine(lines, i, key+"="), vars)
				})
			}
		})
	}
}

// A configSample is a valid configuration of node 1.
type configSample struct {
	name        string
	text        string
	formatFlags string // the additional flags that "kraftctl format" needs
}

// setUpSample formats nodes 1 and 2 with the sample, and writes a metadata log. It returns
// the configuration of node 1, and the values of the variables in configCommands.
func setUpSample(t *testing.T, sample configSample) (lines []string, vars map[string]string) {
	t.Helper()
	dir := t.TempDir()
	vars = map[string]string{
		"ID":     lab.ClusterID,
		"CONFIG": filepath.Join(dir, "1.properties"),
		"PEER":   filepath.Join(dir, "2.properties"),
		"LOG":    filepath.Join(dir, "node1"),
	}

	const epoch, leader = 1, 1
	voters := []int32{1, 2, 3}
	node := lab.NewNode(leader).Elect(epoch, leader, voters...)
	node.Append(epoch, &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21})
	if err := os.CopyFS(dir, node.Files()); err != nil {
		t.Fatal(err)
	}

	lines = localSample(sample.text, dir, 1)
	writeLines(t, vars["CONFIG"], lines)
	writeLines(t, vars["PEER"], localSample(sample.text, dir, 2))
	for _, config := range []string{"$CONFIG", "$PEER"} {
		format := "kraftctl format -t $ID --kafka-version 4.3 -c " + config + " " + sample.formatFlags
		if code, out := runExpanded(t, format, vars); code != 0 {
			t.Fatalf("%s: exit code = %d, want 0; output:\n%s", format, code, out)
		}
	}
	return lines, vars
}

// replaceLine returns a copy of lines in which line i is replaced.
func replaceLine(lines []string, i int, replacement string) []string {
	changed := slices.Clone(lines)
	changed[i] = replacement
	return changed
}

// runConfigCommands writes config to $CONFIG and runs all of configCommands. A command may
// fail, but it must get as far as reading the file, and must not panic.
func runConfigCommands(t *testing.T, config []string, vars map[string]string) {
	t.Helper()
	writeLines(t, vars["CONFIG"], config)
	for _, invocation := range configCommands {
		if _, out := runExpanded(t, invocation, vars); strings.Contains(out, "unknown flag") {
			t.Errorf("%s did not read the configuration:\n%s", invocation, out)
		}
	}
}

func TestConfigCommandsAreComplete(t *testing.T) {
	for _, cmd := range allCommands(command.Tree()) {
		listed := slices.ContainsFunc(configCommands, func(invocation string) bool {
			return strings.HasPrefix(invocation, cmd.CommandPath()+" ")
		})
		if cmd.Flag("config") != nil && !listed {
			t.Errorf("%s has a --config flag, but is missing from configCommands", cmd.CommandPath())
		}
	}
}

// localSample returns the lines of a sample, adapted to node id and with its log directory
// in dir. The addresses are replaced with loopback ports on which no server listens: nodes
// 1, 2 and 3 have the controller ports 1, 3 and 5, and the broker ports 2, 4 and 6.
func localSample(sample, dir string, id int) []string {
	controllerPort := fmt.Sprint(2*id - 1)
	brokerPort := fmt.Sprint(2 * id)
	replacer := strings.NewReplacer(
		"node.id=1", fmt.Sprint("node.id=", id),
		"/var/lib/kafka/data", filepath.ToSlash(filepath.Join(dir, fmt.Sprint("data", id))),
		"://kafka1:9093", "://127.0.0.1:"+controllerPort,
		"://:9093", "://:"+controllerPort,
		"kafka1:9093", "127.0.0.1:1",
		"kafka2:9093", "127.0.0.1:3",
		"kafka3:9093", "127.0.0.1:5",
		"kafka1", "127.0.0.1",
		"9092", brokerPort,
	)
	return strings.Split(strings.TrimSpace(replacer.Replace(sample)), "\n")
}

func writeLines(t *testing.T, path string, lines []string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// runExpanded runs a command line in this process, after expanding its variables.
// It returns the exit code and the output, and fails the test if the command panics.
func runExpanded(t *testing.T, invocation string, vars map[string]string) (code int, output string) {
	t.Helper()
	defer func() {
		if r := recover(); r != nil {
			t.Errorf("%s: panic: %v\n%s", invocation, r, debug.Stack())
		}
	}()

	args := strings.Fields(invocation)
	for i, arg := range args {
		args[i] = os.Expand(arg, func(name string) string { return vars[name] })
	}
	var out bytes.Buffer
	app := cli.System()
	app.In = strings.NewReader("")
	app.Out = &out
	app.Err = &out
	code = command.Main(args, app)
	return code, out.String()
}
