//go:build conformance

package conformance

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The tests in this file compare the drop-in commands with the tools of the newest Kafka
// release, so they cover a new release as soon as it is added to kraft/release.

// newestKafka returns the newest release that kraftctl supports.
func newestKafka(t *testing.T) *kafkaRelease {
	t.Helper()
	return fetchKafka(t, release.Newest().Observed())
}

// dropIn returns a function that runs kraftctl in dir as the named tool of release k.
func dropIn(t *testing.T, k *kafkaRelease, dir, tool string) func(args ...string) commandResult {
	t.Helper()
	link := filepath.Join(t.TempDir(), tool)
	if err := os.Symlink(kraftctl(t), link); err != nil {
		t.Fatal(err)
	}
	return func(args ...string) commandResult {
		return runCommand(t, dir, "env", append([]string{"KRAFTCTL_KAFKA_VERSION=" + k.version, link}, args...)...)
	}
}

// compareRuns reports a difference in the exit code or the first difference in standard output.
func compareRuns(t *testing.T, args []string, got, want commandResult) {
	t.Helper()
	if got.code != want.code {
		t.Errorf("%q: exit code %d, Kafka's is %d\nstderr: %s\nKafka's stderr: %s",
			args, got.code, want.code, got.stderr, want.stderr)
	}
	if got.stdout == want.stdout {
		return
	}

	gotLines := append(strings.SplitAfter(got.stdout, "\n"), "(end of output)")
	wantLines := append(strings.SplitAfter(want.stdout, "\n"), "(end of output)")
	line := 0
	for gotLines[line] == wantLines[line] {
		line++
	}
	t.Errorf("%q: line %d differs\nkraftctl: %q\nKafka:    %q", args, line+1, gotLines[line], wantLines[line])
}

// recordedDumps returns the distinct command lines of the successful kafka-dump-log runs on
// valid files in a cases.jsonl. File names are made relative to the root of the test data.
func recordedDumps(t *testing.T, cases io.Reader) [][]string {
	t.Helper()
	var runs [][]string
	for decoder := json.NewDecoder(cases); decoder.More(); {
		var c struct {
			ID, Tool, Dir string
			Args          []string
			Exit          int
		}
		if err := decoder.Decode(&c); err != nil {
			t.Fatal(err)
		}
		if c.Exit != 0 || c.Tool == "kafka-metadata-shell" || strings.HasPrefix(c.ID, "damage/") {
			continue
		}

		if i := slices.Index(c.Args, "--files"); i >= 0 && c.Dir != "" {
			files := strings.Split(c.Args[i+1], ",")
			for j, file := range files {
				files[j] = path.Join(c.Dir, file)
			}
			c.Args[i+1] = strings.Join(files, ",")
		}
		runs = append(runs, c.Args)
	}

	slices.SortFunc(runs, slices.Compare)
	return slices.CompactFunc(runs, slices.Equal)
}

// unpackDumpCases writes the test data of package compat to dir and returns the command
// lines to compare.
func unpackDumpCases(t *testing.T, dir string) [][]string {
	t.Helper()
	runs := [][]string{{"--version"}}
	for _, archive := range []string{"formats", "coordinators"} {
		files := corpus.Load(t, "../compat/testdata", archive)
		runs = append(runs, recordedDumps(t, bytes.NewReader(files["cases.jsonl"].Data))...)
		delete(files, "cases.jsonl")
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
	}

	if err := os.CopyFS(dir, corpus.Load(t, "../testdata/corpus")); err != nil {
		t.Fatal(err)
	}
	compressed, err := os.ReadFile("../testdata/corpus/cases.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	cases, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		t.Fatal(err)
	}
	return append(runs, sample(40, recordedDumps(t, cases))...)
}

// TestDropInDumpLog runs Kafka's kafka-dump-log and the drop-in on every kind of file,
// codec and decoder.
func TestDropInDumpLog(t *testing.T) {
	beginParallel(t)
	k := newestKafka(t)
	dir := t.TempDir()
	results := t.TempDir()
	runs := unpackDumpCases(t, dir)

	var list bytes.Buffer
	for _, args := range runs {
		fmt.Fprintln(&list, strings.Join(args, "\t"))
	}
	if err := os.WriteFile(filepath.Join(results, "runs"), list.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	source, err := filepath.Abs(filepath.Join("testdata", "DumpLogRuns.java"))
	if err != nil {
		t.Fatal(err)
	}
	jvm := slices.Concat(smallJVM, k.loggingFlags(t, "off"), []string{"-cp", k.classpath, source, results})
	runCommand(t, dir, "java", jvm...).mustSucceed(t, "DumpLogRuns.java")

	read := func(run int, extension string) string {
		data, err := os.ReadFile(filepath.Join(results, strconv.Itoa(run)+extension))
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	dumpLog := dropIn(t, k, dir, "kafka-dump-log")
	for i, args := range runs {
		code, err := strconv.Atoi(read(i, ".exit"))
		if err != nil {
			t.Fatal(err)
		}
		compareRuns(t, args, dumpLog(args...), commandResult{stdout: read(i, ".out"), code: code})
	}
	t.Logf("compared %d command lines with Kafka %s", len(runs), k.version)
}

// quorumProgress matches the offsets, lags and timestamps in the output of describe, with
// their padding.
var quorumProgress = regexp.MustCompile(`(?m)(\t|^(?:HighWatermark|MaxFollowerLag\w*): +)\d+ *`)

// TestDropInMetadataQuorum compares kafka-metadata-quorum with the drop-in on a running
// quorum, and checks in the metadata log that remove-controller --unregister unregisters
// the controller.
func TestDropInMetadataQuorum(t *testing.T) {
	beginParallel(t)
	k := newestKafka(t)
	var nodes []*node
	for id := 1; id <= 4; id++ {
		nodes = append(nodes, newNode(t, k, id, "controller"))
	}
	first := nodes[0]
	second := nodes[1]
	dynamicQuorum(t, nodes...)
	first.format(t, "--standalone")
	for _, n := range nodes[1:] {
		n.format(t, "--no-initial-controllers")
	}
	h := newHost(t, k)
	h.start(t, nodes...)
	first.mustQuery(t, 0, "ready", "--wait", "60s")

	bootstrap := []string{"--bootstrap-controller", fmt.Sprintf("127.0.0.1:%d", first.controllerPort)}
	metadataQuorum := dropIn(t, k, t.TempDir(), "kafka-metadata-quorum")
	ours := func(args ...string) commandResult { return metadataQuorum(slices.Concat(bootstrap, args)...) }
	theirs := func(args ...string) commandResult {
		return k.tool(t, "org.apache.kafka.tools.MetadataQuorumCommand", slices.Concat(bootstrap, args)...)
	}
	compare := func(args ...string) {
		got := ours(args...)
		want := theirs(args...)
		got.stdout = quorumProgress.ReplaceAllString(got.stdout, "${1}N")
		want.stdout = quorumProgress.ReplaceAllString(want.stdout, "${1}N")
		compareRuns(t, args, got, want)
	}
	remove := func(n *node, flags ...string) []string {
		return append([]string{
			"remove-controller",
			"-i",
			strconv.Itoa(n.id),
			"-d",
			n.formattedDirectoryID(t),
		}, flags...)
	}

	for _, n := range nodes[1:] {
		n.mustQuery(t, 0, "quorum", "join")
	}
	waitForRegistrations(t, second, 1, 2, 3, 4)
	compare("describe", "--status")
	compare("describe", "--replication")
	compare("--command-config", second.conf, "add-controller", "--dry-run")
	compare(remove(second, "--unregister", "--dry-run")...)

	// Each tool removes one controller. A running controller would register again.
	h.send(t, "stop 4")
	want := theirs(remove(nodes[3], "--unregister")...).mustSucceed(t, "Kafka's remove-controller")
	waitForRegistrations(t, second, 1, 2, 3)
	h.send(t, "stop 3")
	args := remove(nodes[2], "--unregister")
	want.stdout = strings.NewReplacer(
		"controller 4", "controller 3",
		nodes[3].formattedDirectoryID(t), nodes[2].formattedDirectoryID(t),
	).Replace(want.stdout)
	compareRuns(t, args, ours(args...), want)
	waitForRegistrations(t, second, 1, 2)
	compare(args...) // Controller 3 is no longer a voter, so both tools fail.

	// Removing the leader causes an election between the two requests.
	ours(remove(first, "--unregister")...).mustSucceed(t, "remove-controller of the leader")
	eventually(t, "the metadata log has the unregistration of controller 1", func() error {
		dump := runCommand(t, "", kraftctl(t), "inspect", "dump", second.logDir)
		if !strings.Contains(dump.stdout, `"UNREGISTER_CONTROLLER_RECORD","version":0,"data":{"controllerId":1}`) {
			return fmt.Errorf("no such record; stderr: %s", dump.stderr)
		}
		return nil
	})

	// The log now has records that only Kafka 4.4 writes. A clean stop leaves its indexes preallocated.
	h.send(t, "stop 2")
	segment := filepath.Join(second.logDir, "__cluster_metadata-0", "00000000000000000000")
	args = []string{
		"--cluster-metadata-decoder",
		"--files",
		segment + ".log," + segment + ".index," + segment + ".timeindex",
	}
	compareRuns(t, args, dropIn(t, k, "", "kafka-dump-log")(args...), dumpTool(t, k, args...))
}

// formattedDirectoryID returns the directory.id in the node's meta.properties.
func (n *node) formattedDirectoryID(t *testing.T) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(n.logDir, "meta.properties"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(data)) {
		if id, found := strings.CutPrefix(line, "directory.id="); found {
			return strings.TrimSpace(id)
		}
	}
	t.Fatalf("node %d has no directory.id:\n%s", n.id, data)
	return ""
}

// registrationRecord matches the records that register or unregister a controller in a dump.
var registrationRecord = regexp.MustCompile(
	`"(UN)?REGISTER_CONTROLLER_RECORD","version":\d+,"data":\{"controllerId":(\d+)`)

// waitForRegistrations waits until exactly the given controllers are registered in the
// metadata log of n.
func waitForRegistrations(t *testing.T, n *node, want ...int) {
	t.Helper()
	eventually(t, fmt.Sprintf("controllers %v are registered", want), func() error {
		dump := runCommand(t, "", kraftctl(t), "inspect", "dump", n.logDir)
		var registered []int
		for _, match := range registrationRecord.FindAllStringSubmatch(dump.stdout, -1) {
			id, err := strconv.Atoi(match[2])
			if err != nil {
				return err
			}
			registered = slices.DeleteFunc(registered, func(other int) bool { return other == id })
			if match[1] == "" {
				registered = append(registered, id)
			}
		}
		slices.Sort(registered)
		if !slices.Equal(registered, want) {
			return fmt.Errorf("controllers %v are registered; stderr: %s", registered, dump.stderr)
		}
		return nil
	})
}

// TestFacts runs the steps of "make facts" on the newest release. The tables must already
// agree with its jars, which also shows that KafkaFacts.java still compiles against them.
func TestFacts(t *testing.T) {
	beginParallel(t)
	source, err := filepath.Abs("../cmd/internal/gen/facts/KafkaFacts.java")
	if err != nil {
		t.Fatal(err)
	}
	facts := newestKafka(t).tool(t, source).mustSucceed(t, "KafkaFacts.java").stdout

	table := filepath.Join(t.TempDir(), "table.go")
	generator := exec.Command("go", "run", "../cmd/internal/gen/facts", table)
	generator.Stdin = strings.NewReader(facts)
	if out, err := generator.CombinedOutput(); err != nil || len(out) > 0 {
		t.Fatalf("the tables differ from the jars (error: %v):\n%s", err, out)
	}
	runCommand(t, "", "diff", "../kraft/release/configkeys_table.go", table).mustSucceed(t,
		"diff of the configuration keys")
}
