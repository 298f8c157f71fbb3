package command_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// forged is a line that an attacker wants to see in the output, on a line of its own: here an annotation of GitHub's.
const forged = "::error::forged"

// planted is a name that sets the title of a terminal, clears it, forges a line and a cell, and turns the direction of writing.
func planted(name string) string {
	return name + "\x1b]0;owned\x07\x1b[2J\u009b31m\r\n" + forged + "\n\u202e\u2028\tforged cell"
}

// plant puts planted names into all texts of a record.
func plant(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[metadata.NullString]() {
			v.Set(reflect.ValueOf(metadata.Str(planted("null"))))
			return
		}
		for i := range v.NumField() {
			plant(v.Field(i))
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() != reflect.Uint8 && v.Type() != reflect.TypeFor[[]metadata.Tag]() {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			plant(v.Index(0))
		}
	case reflect.String:
		v.SetString(planted("name"))
	}
}

// plantedNode writes the log directory of a node in whose metadata every text was planted, and returns it. The log of another seed
// differs.
func plantedNode(t *testing.T, parent string, id int32) string {
	t.Helper()
	dir := filepath.Join(parent, planted(fmt.Sprint("node", id)))
	log := filepath.Join(dir, "__cluster_metadata-0")
	if err := os.MkdirAll(log, 0o750); err != nil {
		t.Skip("this file system has no such names:", err)
	}
	var records []record.Record
	add := func(rec metadata.Record, version int16) {
		records = append(records, record.Record{OffsetDelta: int64(len(records)), Value: metadata.AppendFramed(nil, rec, version)})
	}
	add(&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 25}, 0)
	for _, typ := range metadata.Types() {
		switch typ.Name {
		case "BeginTransactionRecord", "EndTransactionRecord", "AbortTransactionRecord":
			continue
		}
		if strings.HasPrefix(typ.Name, "Remove") || strings.HasPrefix(typ.Name, "Unregister") {
			continue
		}
		rec := typ.New()
		plant(reflect.ValueOf(rec).Elem())
		switch rec := rec.(type) {
		case *metadata.ConfigRecord:
			rec.ResourceType = 2
		case *metadata.RegisterBrokerRecord:
			rec.BrokerId = id
		}
		add(rec, typ.Highest())
	}
	leader := &metadata.LeaderChangeMessage{LeaderId: id}
	control := record.Record{Key: record.ControlKey(leader.ControlType()), Value: leader.Append(nil, metadata.ControlVersion)}
	first := record.NewBatch(0, 1, 1767225600000)
	first.Attributes |= record.ControlAttributes
	segment := record.AppendBatch(nil, first, []record.Record{control})
	segment = record.AppendBatch(segment, record.NewBatch(1, 1, 1767225601000+int64(id)), records)
	for name, text := range map[string]string{
		filepath.Join(log, "00000000000000000000.log"): string(segment),
		filepath.Join(log, "leader-epoch-checkpoint"):  "0\n1\n1 0\n",
		filepath.Join(log, "quorum-state"): fmt.Sprintf(
			`{"clusterId":"","leaderId":%d,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1},{"voterId":2}],"data_version":0}`, id),
		filepath.Join(dir, "meta.properties"): fmt.Sprintf("version=1\nnode.id=%d\ncluster.id=GZ8gtnAYQ2yTDILTfrCFrg\n", id),
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// TestNothingReachesTheTerminalButText runs every command that shows metadata over logs, and directories, with planted names.
func TestNothingReachesTheTerminalButText(t *testing.T) {
	parent := t.TempDir()
	a, b := plantedNode(t, parent, 1), plantedNode(t, parent, 2)
	config := filepath.Join(parent, planted("server")+".properties")
	properties := "process.roles=controller\nnode.id=1\ncontroller.listener.names=C\nlisteners=C://:9093\ncontroller.quorum.voters=1@a:9093,2@b:9093\n" +
		"log.dirs=" + strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", `\t`).Replace(a) + "\nmy.key\\nforged=" + strings.ReplaceAll(planted("x"), "\n", `\n`) + "\n"
	if err := os.WriteFile(config, []byte(properties), 0o600); err != nil {
		t.Fatal(err)
	}
	backup := filepath.Join(parent, "backup.tar.zst")
	runs := map[string][][]string{
		"backup":           {{a, "--out", backup}},
		"backup ls":        {{backup}},
		"backup verify":    {{backup}},
		"collect":          {{a, "--out", filepath.Join(parent, "dir.tar.zst")}, {config, "--out", filepath.Join(parent, "config.tar.zst")}},
		"ensure":           {{"-c", config, "-t", planted("id"), "--kafka-version", "4.0"}, {"-c", config, "-t", "GZ8gtnAYQ2yTDILTfrCFrg", "--kafka-version", "4.0"}},
		"explain":          {{planted("No security protocol defined for listener")}},
		"export":           {{"all", a}, {"all", a, "-o", "json"}},
		"format":           {{"-c", config, "-t", planted("id"), "--kafka-version", "4.0"}},
		"info":             {{"-c", config}},
		"inspect":          {{a}},
		"inspect bundle":   {{a, b, "--out", filepath.Join(parent, "bundle.tar.zst")}},
		"inspect compare":  {{a, b}},
		"inspect diff":     {{a, b}, {a, b, "-o", "unified"}, {a, "2", "20"}},
		"inspect dump":     {{a}, {a, "-o", "json"}},
		"inspect history":  {{a, "/topics"}, {a, "/"}},
		"inspect ls":       {{a}},
		"inspect shell":    {{a, "tree"}, {a, "ls", "/topics/byName"}, {a, "find", "/"}, {a, "cat", "/configs"}, {a, "log", "/topics"}},
		"inspect state":    {{a}, {a, "/"}, {a, "/topics"}, {a, "--all"}},
		"inspect timeline": {{a}, {a, b}},
		"inspect verify":   {{a}, {a, "--replay"}},
		"migrate":          {{a}},
		"preflight":        {{a, "--kafka-version", "4.0"}},
		"recover":          {{a, "--dead", "2"}},
		"restore":          {{backup, filepath.Join(parent, planted("restored")), "--kafka-version", "4.0"}},
		"validate":         {{config}, {config, "-o", "github"}, {config, "--fix"}},
	}
	leader := &simulate.Controllers{ClusterID: planted("id"), Leader: 1, Voters: []simulate.Replica{{ID: 1, Host: planted("host"), Port: 1}}, Brokers: []int32{1}}
	cluster := "kafka://" + leader.Serve(t)
	runs["ready"] = [][]string{{"-c", config}, {cluster}}
	runs["doctor"] = [][]string{{"-c", config}, {a, b, cluster}}
	runs["restart"] = [][]string{{cluster, "--next"}}
	runs["quorum"] = [][]string{{planted("join")}}
	runs["quorum status"] = [][]string{{cluster}, {cluster, "-o", "openmetrics"}}
	runs["quorum join"] = [][]string{{"-c", config, "--wait", "1ms"}}
	runs["quorum make-dynamic"] = [][]string{{cluster, "--dry-run"}}
	runs["quorum leave"] = [][]string{{cluster, "--node", "1"}}
	runs["install"] = [][]string{{filepath.Join(parent, planted("bin"))}}
	runs["agent"] = [][]string{{planted("idle")}}
	runs["agent idle"] = [][]string{{planted("1s")}}
	runs["agent collect"] = [][]string{{planted("request")}}
	runs["agent receive"] = [][]string{{a}}
	harmless := []string{"completion", "help", "random-uuid", "version", "version-mapping", "feature-dependencies", "init"} // they read no file
	var visit func(cmd *cobra.Command, path string)
	visit = func(cmd *cobra.Command, path string) {
		for _, sub := range cmd.Commands() {
			name := strings.TrimSpace(path + " " + sub.Name())
			if slices.Contains(harmless, name) {
				continue
			}
			if runs[name] == nil && strings.HasPrefix(name, "inspect ") { // the views of a state
				runs[name] = [][]string{{a}}
			}
			if runs[name] == nil {
				t.Errorf("no run of %s is tried here", name)
			}
			for _, args := range runs[name] {
				t.Run(name, func(t *testing.T) { onlyText(t, append(strings.Fields(name), args...)) })
			}
			visit(sub, name)
		}
	}
	visit(command.Tree(), "")
}

// onlyText runs a command and looks for what would do something in a terminal.
func onlyText(t *testing.T, args []string) {
	var out, errs bytes.Buffer
	app := cli.System()
	app.In, app.Out, app.Err = strings.NewReader(""), &out, &errs
	command.Main(append([]string{"kraftctl"}, args...), app)
	if out.Len()+errs.Len() == 0 {
		t.Fatal("nothing was printed")
	}
	for stream, text := range map[string]string{"standard output": out.String(), "standard error": errs.String()} {
		for line := range strings.Lines(text) {
			bad := strings.IndexFunc(strings.TrimSuffix(line, "\n"), func(r rune) bool {
				return r != '\t' && unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) || r == '\u2028'
			})
			if bad >= 0 {
				t.Errorf("%s has a control character at %d of %q", stream, bad, line)
			}
			if strings.HasPrefix(strings.TrimSpace(line), forged) || !strings.HasPrefix(line, "::") && strings.Contains(line, "\tforged cell") {
				t.Errorf("%s has a forged line: %q", stream, line)
			}
		}
		if t.Failed() {
			return
		}
	}
	if testing.Verbose() {
		t.Logf("%s\n%s", out.String(), errs.String())
	}
}
