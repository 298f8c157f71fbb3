package command_test

// This file checks that hostile names in logs, configurations and paths cannot control the
// terminal or forge output. hostile_files_test.go generates the input.

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// TestHostileNamesAreEscaped runs every command that reads files on hostile input.
func TestHostileNamesAreEscaped(t *testing.T) {
	// These commands, including their subcommands, do not read files.
	exempt := []string{
		"completion", "help", "random-uuid", "version", "version-mapping", "feature-dependencies", "init",
	}

	parent := t.TempDir()
	node1 := writeHostileNode(t, parent, 1)
	node2 := writeHostileNode(t, parent, 2)
	invocationsByCommand := hostileInvocations(t, parent, node1, node2)

	// The subtests run in the order of the tree, so backup writes its archive before
	// "backup ls", "backup verify" and "recover plan" read it.
	for _, cmd := range allCommands(command.Tree()) {
		name := commandName(cmd)
		words := strings.Fields(name)
		topLevelName := words[0]
		if !cmd.HasParent() || slices.Contains(exempt, topLevelName) {
			continue
		}

		invocations := invocationsByCommand[name]
		if invocations == nil && topLevelName == "inspect" {
			invocations = [][]string{{node1}}
		}
		if invocations == nil {
			t.Errorf("%s is missing from hostileInvocations", name)
		}
		for _, args := range invocations {
			t.Run(name, func(t *testing.T) { checkOutputIsSafe(t, slices.Concat(words, args)) })
		}
	}
}

// hostileInvocations returns the argument lists to try, by command. It omits the
// subcommands of inspect that need only a log directory.
func hostileInvocations(t *testing.T, parent, node1, node2 string) map[string][][]string {
	t.Helper()
	config := writeHostileConfig(t, parent, node1)
	backup := filepath.Join(parent, "backup.tar.zst")
	leader := &simulate.Controllers{
		ClusterID: hostile("id"),
		Leader:    1,
		Voters:    []simulate.Replica{{ID: 1, Host: hostile("host"), Port: 1}},
		Brokers:   []int32{1},
	}
	cluster := "kafka://" + leader.Serve(t)

	return map[string][][]string{
		"backup":        {{node1, "--out", backup}, {config, "--out", filepath.Join(parent, "config.tar.zst")}},
		"backup ls":     {{backup}},
		"backup verify": {{backup}},
		"ensure": {
			{"-c", config, "-t", hostile("id"), "--kafka-version", "4.0"},
			{"-c", config, "-t", hostileClusterID, "--kafka-version", "4.0"},
		},
		"explain":         {{hostile("No security protocol defined for listener")}},
		"export":          {{"all", node1}, {"all", node1, "-o", "json"}},
		"format":          {{"-c", config, "-t", hostile("id"), "--kafka-version", "4.0"}},
		"info":            {{"-c", config}, {node1}},
		"inspect":         {{node1}},
		"inspect compare": {{node1, node2}},
		"inspect diff":    {{node1, node2}, {node1, node2, "-o", "unified"}, {node1, "2", "20"}},
		"inspect dump":    {{node1}, {node1, "-o", "json"}},
		"inspect ls":      {{node1}},
		"inspect shell": {
			{node1, "tree"},
			{node1, "ls", "/topics/byName"},
			{node1, "find", "/"},
			{node1, "cat", "/configs"},
		},
		"inspect state":            {{node1}, {node1, "/"}, {node1, "/topics"}, {node1, "--all"}},
		"inspect timeline":         {{node1}, {node1, "--verbose"}, {node1, node2}},
		"inspect verify":           {{node1}},
		"migration":                {{node1}},
		"preflight":                {{node1, "--kafka-version", "4.0"}},
		"recover":                  {{hostile("plan")}},
		"recover verify":           {{node1, config}},
		"recover plan":             {{node1, "--dead", "2"}, {backup}},
		"recover apply":            {{node1, "--dead", "2", "--hash", hostile("hash")}},
		"validate":                 {{config}, {config, "-o", "github"}},
		"ready":                    {{"-c", config}, {cluster}},
		"doctor":                   {{"-c", config}, {node1, node2, cluster}},
		"status":                   {{"-c", config}, {node1}, {cluster}, {node1, "-o", "json"}},
		"restart-order":            {{node1}, {cluster, "--next"}},
		"quorum":                   {{hostile("add-controller")}},
		"quorum status":            {{cluster}, {cluster, "-o", "openmetrics"}},
		"quorum add-controller":    {{"-c", config, "--wait", "1ms"}},
		"quorum make-dynamic":      {{cluster, "--dry-run"}},
		"quorum remove-controller": {{cluster, "--node", "1"}},
		"install":                  {{filepath.Join(parent, hostile("bin"))}},
		"agent":                    {{hostile("idle")}},
		"agent idle":               {{hostile("1s")}},
		"agent backup":             {{hostile("request")}},
		"agent install":            {{node1}},
		"agent receive":            {{node1}},
	}
}

// checkOutputIsSafe runs a command, and checks its output for control characters and
// forged text.
func checkOutputIsSafe(t *testing.T, args []string) {
	t.Helper()
	app, stdout, stderr := newCapturingApp()
	command.Main(append([]string{"kraftctl"}, args...), app)
	if stdout.Len()+stderr.Len() == 0 {
		t.Fatalf("kraftctl %q printed nothing", args)
	}

	checkStreamIsSafe(t, "stdout", stdout.String())
	checkStreamIsSafe(t, "stderr", stderr.String())

	// Output that failed the check must not reach the terminal through the test log.
	if testing.Verbose() && !t.Failed() {
		t.Logf("%s\n%s", stdout, stderr)
	}
}

// checkStreamIsSafe checks each line that a command wrote to the named stream.
func checkStreamIsSafe(t *testing.T, stream, output string) {
	t.Helper()
	for line := range strings.SplitSeq(output, "\n") {
		if i := strings.IndexFunc(line, controlsTerminal); i >= 0 {
			t.Errorf("%s has a control character at byte %d of %q", stream, i, line)
		}
		if strings.HasPrefix(strings.TrimSpace(line), forgedLine) {
			t.Errorf("%s has a forged line: %q", stream, line)
		}

		// A genuine annotation is not a table, so it may contain a tab.
		isAnnotation := strings.HasPrefix(line, "::")
		if !isAnnotation && strings.Contains(line, forgedCell) {
			t.Errorf("%s has a forged cell: %q", stream, line)
		}
	}
}

// controlsTerminal reports whether r can change how a terminal displays other text.
func controlsTerminal(r rune) bool {
	const lineSeparator = '\u2028'
	if r == '\t' {
		return false
	}
	return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) || r == lineSeparator
}
