package command_test

// This file checks that no command prints a password. It takes the commands, their flags and
// their output formats from the command tree. secrets_joined_test.go varies the inputs.

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

const (
	canary        = "Qv7canaryZt4" // the marked password
	canarySetting = "ssl.keystore.password=" + canary
	canaryURL     = "https://svc:a@b/" + canary + "@127.0.0.1/token"
	canaryLogin   = `org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="` +
		canary + `";`

	canaryNode = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:1
listeners=PLAINTEXT://127.0.0.1:2,CONTROLLER://127.0.0.1:1
controller.listener.names=CONTROLLER
log.dirs=data
`
)

// canaryConfigs holds the lines that each configuration file adds to canaryNode.
var canaryConfigs = map[string]string{
	"valid.properties": "ssl.key.password=" + canary + "\nplugin.pin=" + canary +
		"\nssl.truststore.password=${PASSWORD:-" + canary + "}" +
		"\nplugin.code=${CODE:-" + canary + "}" +
		"\nsasl.oauthbearer.token.endpoint.url=" + canaryURL +
		"\nsasl.jaas.config=" + canaryLogin +
		"\nmetric.reporters=com.example.Reporter\\\n" + canarySetting,
	"invalid.properties": "num.io.threads=8\\\n" + canarySetting + "\nnum.network.threads=" + canaryURL +
		"\nsasl.jaas.config=a.Module required password=\n\"" + canary + "\";",
	"joined-path.properties": "log.dirs=data" + canarySetting,
	"joined-mechanism.properties": "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT" +
		"\ninter.broker.listener.name=PLAINTEXT\nsasl.enabled.mechanisms=PLAINsasl.jaas.config=" + canaryLogin,
}

// canaryFlags holds the ways to pass a password to the flags that take one, with and without mistakes.
var canaryFlags = map[string][][]string{
	"set": {
		{"--set", canarySetting, "--override=plugin.pin=" + canary, "--set", "sasl.jaas.config=" + canaryLogin},
		{"--set", "ssl.keystore.pasword=" + canary},
		{"--set", "num.io.threads=" + canaryURL},
		{"--set", "ssl.keystore.password", canary},
		{"--set", "ssl.keystore.password=two", canary},
		{"--set", "ssl.keystore.password=two", "p@ss." + canary},
		{"--set", "log.dirs=out/data,out/disk2 " + canarySetting},
		{"--set", "metric.reporters=com.example.Reporter," + canarySetting},
		{"--set", "ssl.keystore.password:" + canary + "="},
	},
	"add-scram": {
		{"--add-scram", "SCRAM-SHA-256=[name=a,password=" + canary + "]"},
		{"--add-scram", "SCRAM-SHA-256=[name=a,password=" + canary},
		{"--add-scram", "SCRAM-SHA-256=[name=a,", "password=" + canary + "]"},
		{"-S", "SCRAM-SHA-256=[name=a,password=two", canary + "]"},
	},
}

func TestNoCommandPrintsAPassword(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "") // neither ssh nor kubectl may run
	writeCanaryFiles(t)

	// The fixtures must be readable, or no command would have anything to print.
	if got := runOffline("kraftctl", "inspect", "dump", "data", "--show-secrets"); !strings.Contains(got, canary) {
		t.Fatalf("inspect dump --show-secrets does not print the password:\n%s", got)
	}

	for _, cmd := range allCommands(command.Tree()) {
		t.Run(commandName(cmd), func(t *testing.T) {
			lists := slices.Concat(misplacedPasswords(cmd), passwordsInFlags(cmd), passwordsInFiles(cmd))
			for i, args := range lists {
				if sampling.Includes(i, 3) {
					checkHidesCanary(t, slices.Concat(strings.Fields(cmd.CommandPath()), args)...)
				}
			}
		})
	}

	t.Run("joined lines", testJoinedLines)

	t.Run("kafka-storage", func(t *testing.T) {
		format := []string{"kafka-storage", "format", "-t", hostileClusterID, "-c", "plain.properties"}
		misplaced := [][]string{{canarySetting}, {"--password=" + canary}, {"--feature", canarySetting}}
		for _, args := range slices.Concat(misplaced, canaryFlags["set"], canaryFlags["add-scram"]) {
			checkHidesCanary(t, slices.Concat(format, args)...)
			checkHidesCanary(t, slices.Concat(format, []string{"--release-version"}, args)...)
		}
	})
}

// misplacedPasswords returns arguments that pass a password to cmd and to each of its flags.
func misplacedPasswords(cmd *cobra.Command) [][]string {
	lists := [][]string{
		{canarySetting},
		{"data", canarySetting},
		{"ssl.keystore.password:" + canary},
		{"--password=" + canary},
		{"-D" + canarySetting},
	}
	for _, flag := range flagsOf(cmd) {
		// docs/reference/limitations.md states that these values are not examined.
		if !slices.Contains([]string{"grep", "jq", "resolve"}, flag.Name) {
			lists = append(lists, []string{"data", "--" + flag.Name + "=" + canarySetting})
		}
	}
	return lists
}

// passwordsInFlags returns the arguments for each entry of canaryFlags that applies to cmd.
func passwordsInFlags(cmd *cobra.Command) [][]string {
	var lists [][]string
	for _, name := range sliceutil.SortedKeys(canaryFlags) {
		if cmd.Flag(name) == nil {
			continue
		}
		spellings := canaryFlags[name]
		for _, target := range []string{"plain.properties", "empty-disk.properties"} {
			lists = append(lists, withVariations(cmd, slices.Concat([]string{target}, spellings[0]))...)
		}

		// An unset shell variable makes a flag take the next flag as its value.
		for _, flag := range flagsOf(cmd) {
			if flag.Value.Type() != "bool" {
				before := []string{"empty-disk.properties", "--" + flag.Name}
				lists = append(lists,
					slices.Concat(usualFlags(cmd), before, spellings[0][:2]),
					slices.Concat(usualFlags(cmd), before, []string{strings.Join(spellings[0][:2], "=")}))
			}
		}
		for _, spelling := range spellings {
			flags := slices.Concat(usualFlags(cmd), spelling)
			lists = append(lists,
				slices.Concat([]string{"empty-disk.properties"}, flags),
				slices.Concat([]string{"missing.properties"}, flags),
				slices.Concat([]string{"empty-disk.properties"}, flags, []string{"--kafka-version="}))
		}
	}
	return lists
}

// passwordsInFiles returns arguments that make cmd read each file with a password.
func passwordsInFiles(cmd *cobra.Command) [][]string {
	targets := [][]string{{"data"}, {"data", "copy"}, {"data", "1", "4"}}
	for _, name := range sliceutil.SortedKeys(canaryConfigs) {
		targets = append(targets, []string{name})
		if cmd.Flag("effective") != nil {
			targets = append(targets, []string{"data", "--effective", name})
		}
	}
	if cmd.Flag("command-config") != nil {
		targets = append(targets, []string{"kafka://127.0.0.1:1", "--command-config", "client.properties"})
	}

	var lists [][]string
	for _, target := range targets {
		lists = append(lists, withVariations(cmd, target)...)
	}
	return lists
}

// withVariations returns args alone, with each output format, and with each switch of cmd.
func withVariations(cmd *cobra.Command, args []string) [][]string {
	args = slices.Concat(args, usualFlags(cmd))
	lists := [][]string{args}
	for _, flag := range flagsOf(cmd) {
		if value, ok := flag.Value.(*cli.Value); ok && flag.Name == "output" {
			for _, format := range value.Choices[1:] {
				lists = append(lists, slices.Concat(args, []string{"--output", format}))
			}
		}

		// --watch does not end, and --help ignores the other arguments.
		isExempt := slices.Contains([]string{"show-secrets", "watch", "help"}, flag.Name)
		if flag.Value.Type() == "bool" && !isExempt {
			lists = append(lists, slices.Concat(args, []string{"--" + flag.Name}))
		}
	}
	return lists
}

// usualFlags returns the flags without which cmd would stop early or wait.
func usualFlags(cmd *cobra.Command) []string {
	values := map[string]string{
		"cluster-id": hostileClusterID, "kafka-version": "4.3", "dead": "2", "timeout": "1ms", "wait": "1ms",
	}
	if cmd.Name() == "backup" {
		values["out"] = "out/backup.tar.gz"
	}

	var flags []string
	for _, flag := range flagsOf(cmd) {
		if value, ok := values[flag.Name]; ok {
			flags = append(flags, "--"+flag.Name+"="+value)
		}
	}
	return flags
}

// flagsOf returns the flags of cmd, including those that it inherits.
func flagsOf(cmd *cobra.Command) []*pflag.Flag {
	var flags []*pflag.Flag
	add := func(flag *pflag.Flag) { flags = append(flags, flag) }
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	return flags
}

// checkHidesCanary runs a command line, and then removes what the command may have written.
func checkHidesCanary(t *testing.T, argv ...string) {
	t.Helper()
	for line := range strings.Lines(runOffline(argv...)) {
		// Kafka converts listener names to upper case.
		if strings.Contains(strings.ToLower(line), strings.ToLower(canary)) {
			t.Errorf("%s prints the password:\n%s", strings.Join(argv, " "), line)
			break
		}
	}
	if slices.Contains(argv, "format") || slices.Contains(argv, "ensure") {
		checkNoJoinedPath(t, argv)
	}
	if err := errors.Join(os.RemoveAll("out"), os.Mkdir("out", 0o750)); err != nil {
		t.Fatal(err)
	}
}

// runOffline returns the output of a command line for which every connection fails.
func runOffline(argv ...string) string {
	app, stdout, stderr := newCapturingApp()
	app.Network = func(context.Context, string) (net.Conn, error) { return nil, errors.New("no network") }
	command.Main(argv, app)
	return stdout.String() + stderr.String()
}

// writeCanaryFiles writes the input of the commands to the current directory.
func writeCanaryFiles(t *testing.T) {
	t.Helper()
	for name, lines := range canaryConfigs {
		writeFile(t, name, []byte(canaryNode+lines+"\n"))
	}
	writeFile(t, "plain.properties", []byte(canaryNode))
	writeFile(t, "empty-disk.properties", []byte(canaryNode+"log.dirs=out/data\n"))
	writeFile(t, "client.properties", []byte("security.protocol=SASL_PLAINTEXT\nsasl.jaas.config="+canaryLogin+
		"\nsasl.mechanism=PLAIN\\\n"+canarySetting+"\n"))

	// The copy has other passwords, so that the commands that compare logs print the records.
	for i, dir := range []string{"data", "copy"} {
		writeFile(t, filepath.Join(dir, "meta.properties"),
			fmt.Appendf(nil, "version=1\nnode.id=%d\ncluster.id=%s\n", i+1, hostileClusterID))
		writeFile(t, filepath.Join(dir, "__cluster_metadata-0", "00000000000000000000.log"), canarySegment(dir))
	}
}

// canarySegment returns a metadata log segment with dynamic configurations that end with suffix.
func canarySegment(suffix string) []byte {
	const (
		brokerResource  = 4             // Kafka's ConfigResource.Type for a broker
		metadataVersion = 25            // 4.0-IV3
		writtenAt       = 1767225600000 // 2026-01-01, in milliseconds
	)

	version := &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: metadataVersion}
	records := []record.Record{{Value: metadata.AppendFramed(nil, version, 0)}}
	for _, setting := range []string{
		"listener.name.plaintext." + canarySetting,
		"plugin.pin=" + canary,
		"listener.name.plaintext.sasl.oauthbearer.token.endpoint.url=" + canaryURL,
		"metric.reporters=com.example.Reporter password: " + canary,
	} {
		name, value, _ := strings.Cut(setting, "=")
		config := &metadata.ConfigRecord{
			ResourceType: brokerResource, ResourceName: "1", Name: name, Value: metadata.Str(value + suffix),
		}
		records = append(records,
			record.Record{OffsetDelta: int64(len(records)), Value: metadata.AppendFramed(nil, config, 0)})
	}
	return record.AppendBatch(nil, record.NewBatch(0, 1, writtenAt), records)
}
