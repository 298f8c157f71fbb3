package command_test

// This file checks that hostile names in logs, configurations and paths cannot control the
// terminal or forge output.

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

const (
	// forgedLine is a GitHub Actions annotation that an attacker wants on a line of its own.
	forgedLine = "::error::forged"
	// forgedCell would add a column to a table.
	forgedCell = "\tforged cell"

	// hostileClusterID is the cluster ID of the nodes that writeHostileNode writes.
	hostileClusterID = "GZ8gtnAYQ2yTDILTfrCFrg"
)

// hostile extends name so that it sets a terminal's title, clears the screen, changes the
// color, forges a line and a table cell, and reverses the direction of the text.
func hostile(name string) string {
	return name + "\x1b]0;owned\x07\x1b[2J\u009b31m\r\n" + forgedLine + "\n\u202e\u2028" + forgedCell
}

// TestHostileNamesAreEscaped runs every command that reads files on hostile input.
func TestHostileNamesAreEscaped(t *testing.T) {
	// These commands, including their subcommands, do not read files.
	exempt := []string{
		"completion", "help", "random-uuid", "version", "version-mapping", "feature-dependencies", "init",
	}

	parent := t.TempDir()
	node1 := writeHostileNode(t, parent, 1)
	node2 := writeHostileNode(t, parent, 2)
	runs := hostileInvocations(t, parent, node1, node2)

	// The subtests run in the order of the tree, so backup writes its archive before
	// "backup ls", "backup verify" and restore read it.
	for _, cmd := range allCommands(command.Tree()) {
		name := commandName(cmd)
		words := strings.Fields(name)
		topLevelName := words[0]
		if !cmd.HasParent() || slices.Contains(exempt, topLevelName) {
			continue
		}

		invocations := runs[name]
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
		"backup":        {{node1, "--out", backup}},
		"backup ls":     {{backup}},
		"backup verify": {{backup}},
		"collect": {
			{node1, "--out", filepath.Join(parent, "dir.tar.zst")},
			{config, "--out", filepath.Join(parent, "config.tar.zst")},
		},
		"ensure": {
			{"-c", config, "-t", hostile("id"), "--kafka-version", "4.0"},
			{"-c", config, "-t", hostileClusterID, "--kafka-version", "4.0"},
		},
		"explain":         {{hostile("No security protocol defined for listener")}},
		"export":          {{"all", node1}, {"all", node1, "-o", "json"}},
		"format":          {{"-c", config, "-t", hostile("id"), "--kafka-version", "4.0"}},
		"info":            {{"-c", config}},
		"inspect":         {{node1}},
		"inspect bundle":  {{node1, node2, "--out", filepath.Join(parent, "bundle.tar.zst")}},
		"inspect compare": {{node1, node2}},
		"inspect diff":    {{node1, node2}, {node1, node2, "-o", "unified"}, {node1, "2", "20"}},
		"inspect dump":    {{node1}, {node1, "-o", "json"}},
		"inspect history": {{node1, "/topics"}, {node1, "/"}},
		"inspect ls":      {{node1}},
		"inspect shell": {
			{node1, "tree"},
			{node1, "ls", "/topics/byName"},
			{node1, "find", "/"},
			{node1, "cat", "/configs"},
			{node1, "log", "/topics"},
		},
		"inspect state":       {{node1}, {node1, "/"}, {node1, "/topics"}, {node1, "--all"}},
		"inspect timeline":    {{node1}, {node1, node2}},
		"inspect verify":      {{node1}, {node1, "--replay"}},
		"migrate":             {{node1}},
		"preflight":           {{node1, "--kafka-version", "4.0"}},
		"recover":             {{node1, "--dead", "2"}},
		"restore":             {{backup, filepath.Join(parent, hostile("restored")), "--kafka-version", "4.0"}},
		"validate":            {{config}, {config, "-o", "github"}, {config, "--fix"}},
		"ready":               {{"-c", config}, {cluster}},
		"doctor":              {{"-c", config}, {node1, node2, cluster}},
		"restart":             {{cluster, "--next"}},
		"quorum":              {{hostile("join")}},
		"quorum status":       {{cluster}, {cluster, "-o", "openmetrics"}},
		"quorum join":         {{"-c", config, "--wait", "1ms"}},
		"quorum make-dynamic": {{cluster, "--dry-run"}},
		"quorum leave":        {{cluster, "--node", "1"}},
		"install":             {{filepath.Join(parent, hostile("bin"))}},
		"agent":               {{hostile("idle")}},
		"agent idle":          {{hostile("1s")}},
		"agent collect":       {{hostile("request")}},
		"agent receive":       {{node1}},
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

// writeHostileConfig writes the configuration of a controller that uses logDir, and returns
// its path.
func writeHostileConfig(t *testing.T, parent, logDir string) string {
	t.Helper()
	const format = `process.roles=controller
node.id=1
controller.listener.names=C
listeners=C://:9093
controller.quorum.voters=1@a:9093,2@b:9093
log.dirs=%s
my.key\nforged=%s
`
	escapedDir := strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", `\t`).Replace(logDir)
	escapedValue := strings.ReplaceAll(hostile("x"), "\n", `\n`)

	path := filepath.Join(parent, hostile("server")+".properties")
	writeFile(t, path, fmt.Appendf(nil, format, escapedDir, escapedValue))
	return path
}

// writeHostileNode writes a log directory in whose path and metadata every string is
// hostile, and returns its path. The logs of different nodes differ.
func writeHostileNode(t *testing.T, parent string, id int32) string {
	t.Helper()
	const epochCheckpoint = "0\n1\n1 0\n" // version 0, with one entry: epoch 1 starts at offset 0
	const quorumState = `{"clusterId":"","leaderId":%d,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,` +
		`"currentVoters":[{"voterId":1},{"voterId":2}],"data_version":0}`

	dir := filepath.Join(parent, hostile(fmt.Sprint("node", id)))
	partition := filepath.Join(dir, "__cluster_metadata-0")
	if err := os.MkdirAll(partition, 0o750); err != nil {
		t.Skip("the file system does not allow control characters in names:", err)
	}

	writeFile(t, filepath.Join(partition, "00000000000000000000.log"), hostileSegment(id))
	writeFile(t, filepath.Join(partition, "leader-epoch-checkpoint"), []byte(epochCheckpoint))
	writeFile(t, filepath.Join(partition, "quorum-state"), fmt.Appendf(nil, quorumState, id))
	writeFile(t, filepath.Join(dir, "meta.properties"),
		fmt.Appendf(nil, "version=1\nnode.id=%d\ncluster.id=%s\n", id, hostileClusterID))
	return dir
}

// hostileSegment returns a segment in which node id is elected and writes hostileRecords.
func hostileSegment(id int32) []byte {
	const (
		epoch     = 1
		electedAt = 1767225600000 // 2026-01-01, in milliseconds
	)

	election := &metadata.LeaderChangeMessage{LeaderId: id}
	controlBatch := record.NewBatch(0, epoch, electedAt)
	controlBatch.Attributes |= record.ControlAttributes
	segment := record.AppendBatch(nil, controlBatch, []record.Record{{
		Key:   record.ControlKey(election.ControlType()),
		Value: election.Append(nil, metadata.ControlVersion),
	}})

	// Each node writes its records a second after the election, at a slightly different time.
	writtenAt := electedAt + 1000 + int64(id)
	return record.AppendBatch(segment, record.NewBatch(1, epoch, writtenAt), hostileRecords(id))
}

// hostileRecords returns a record with hostile strings for each type of metadata record,
// except the types that would remove or hide the state that the others create.
func hostileRecords(brokerID int32) []record.Record {
	const topicResource = 2 // Kafka's ConfigResource.Type for a topic

	var records []record.Record
	add := func(rec metadata.Record, version int16) {
		value := metadata.AppendFramed(nil, rec, version)
		records = append(records, record.Record{OffsetDelta: int64(len(records)), Value: value})
	}

	add(&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 25}, 0)
	for _, typ := range metadata.Types() {
		removesState := strings.HasPrefix(typ.Name, "Remove") || strings.HasPrefix(typ.Name, "Unregister")
		if removesState || strings.HasSuffix(typ.Name, "TransactionRecord") {
			continue
		}

		rec := typ.New()
		fillWithHostileStrings(reflect.ValueOf(rec).Elem())
		switch rec := rec.(type) {
		case *metadata.ConfigRecord:
			rec.ResourceType = topicResource
		case *metadata.RegisterBrokerRecord:
			rec.BrokerId = brokerID
		}
		add(rec, typ.Highest())
	}
	return records
}

// fillWithHostileStrings sets every string in v, and gives each list one element.
func fillWithHostileStrings(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[metadata.NullString]() {
			v.Set(reflect.ValueOf(metadata.Str(hostile("null"))))
			return
		}
		for i := range v.NumField() {
			fillWithHostileStrings(v.Field(i))
		}
	case reflect.Slice:
		isBytes := v.Type().Elem().Kind() == reflect.Uint8
		isTaggedFields := v.Type() == reflect.TypeFor[[]metadata.Tag]()
		if !isBytes && !isTaggedFields {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			fillWithHostileStrings(v.Index(0))
		}
	case reflect.String:
		v.SetString(hostile("name"))
	}
}
