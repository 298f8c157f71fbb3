//go:build conformance

package conformance

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// The tests in this file compare the drop-in commands with the tools of the newest Kafka
// release, so they cover a new release as soon as it is added to kraft/release. A drop-in
// command is kraftctl run under the name of a Kafka tool, whose behavior it must then match.

// newestKafka returns the newest release that kraftctl supports.
func newestKafka(t *testing.T) *kafkaRelease {
	t.Helper()
	return fetchKafka(t, release.Newest().Observed())
}

// dropIn returns a function that runs kraftctl in dir as the named tool of release k.
func dropIn(t *testing.T, k *kafkaRelease, dir, tool string) func(args ...string) commandResult {
	t.Helper()
	// As in docs/reference/drop-in.md, Bash starts kraftctl under the path of the replaced script.
	start := []string{
		"KRAFTCTL_KAFKA_VERSION=" + k.version,
		"bash", "-c", `exec -a "$0" "$@"`, filepath.Join(t.TempDir(), tool), kraftctl(t),
	}
	return func(args ...string) commandResult {
		return runCommand(t, dir, "env", slices.Concat(start, args)...)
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

	// The marker makes the search stop even if one output is a prefix of the other.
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
		isOtherTool := c.Tool == "kafka-metadata-shell"
		readsDamagedFile := strings.HasPrefix(c.ID, "damage/")
		if c.Exit != 0 || isOtherTool || readsDamagedFile {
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
		files := corpus.Load(t, "../cmd/internal/dropin/compat/testdata", archive)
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

	// DumpLogRuns.java runs all command lines in one JVM. It reads them from the file "runs",
	// and writes the results of run N to N.out and N.exit.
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
	jvm := slices.Concat(k.javaFlags(t, "off"), []string{"-cp", k.classpath, source, results})
	runCommand(t, dir, "java", jvm...).mustSucceed(t, "DumpLogRuns.java")

	read := func(run int, extension string) string {
		return mustReadFile(t, filepath.Join(results, strconv.Itoa(run)+extension))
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
// their padding: a number in a table column, or a line such as "HighWatermark:   42". The
// group captures the text before the number.
var quorumProgress = regexp.MustCompile(`(?m)(\t|^(?:HighWatermark|MaxFollowerLag\w*): +)\d+ *`)

// TestDropInMetadataQuorum compares kafka-metadata-quorum with the drop-in on a running
// quorum, and checks in the metadata log that remove-controller --unregister unregisters
// the controller.
func TestDropInMetadataQuorum(t *testing.T) {
	beginParallel(t)
	k := newestKafka(t)
	nodes := newNodes(t, k, "controller", 1, 2, 3, 4)
	first := nodes[0]
	second := nodes[1]
	third := nodes[2]
	fourth := nodes[3]
	dynamicQuorum(t, nodes...)
	first.format(t, "--standalone")
	for _, n := range nodes[1:] {
		n.format(t, "--no-initial-controllers")
	}
	h := newHost(t, k)
	h.start(t, nodes...)
	first.mustQuery(t, exitOK, "ready", "--wait", "60s")

	tools := quorumTools{controller: first}
	for _, n := range nodes[1:] {
		n.mustQuery(t, exitOK, "quorum", "add-controller")
	}
	waitForRegistrations(t, second, 1, 2, 3, 4)
	tools.compare(t, "describe", "--status")
	tools.compare(t, "describe", "--replication")
	tools.compare(t, "--command-config", second.conf, "add-controller", "--dry-run")
	tools.compare(t, append(unregisterArgs(t, second), "--dry-run")...)

	tools.compareRemovals(t, h, second, third, fourth)
	tools.checkLeaderRemoval(t, second)

	// Also compare kafka-dump-log on this log. It has records that only Kafka 4.4 writes,
	// and a clean stop leaves its indexes preallocated.
	h.send(t, "stop 2")
	compareMetadataDumps(t, second)
}

// quorumTools runs both implementations of kafka-metadata-quorum against one controller.
type quorumTools struct {
	controller *node
}

// compareRemovals has Kafka's tool remove controller 4 and the drop-in remove controller 3,
// and compares their output. The registrations are read from the log of controller 2.
func (q quorumTools) compareRemovals(t *testing.T, h *jvmHost, second, third, fourth *node) {
	t.Helper()

	// Each controller is stopped first, because a running one would register again.
	h.send(t, "stop 4")
	kafkaResult := q.runKafka(t, unregisterArgs(t, fourth)...).mustSucceed(t, "Kafka's remove-controller")
	waitForRegistrations(t, second, 1, 2, 3)

	h.send(t, "stop 3")
	removeThird := unregisterArgs(t, third)
	want := kafkaResult
	want.stdout = strings.NewReplacer(
		"controller 4", "controller 3",
		fourth.metaProperty(t, "directory.id"), third.metaProperty(t, "directory.id"),
	).Replace(kafkaResult.stdout)
	compareRuns(t, removeThird, q.runDropIn(t, removeThird...), want)
	waitForRegistrations(t, second, 1, 2)

	// Controller 3 is no longer a voter, so both tools fail.
	q.compare(t, removeThird...)
}

// checkLeaderRemoval has the drop-in remove the leader, which is controller 1. That causes an
// election between the removal and the unregistration, which must still reach the log of
// the remaining controller.
func (q quorumTools) checkLeaderRemoval(t *testing.T, remaining *node) {
	t.Helper()
	q.runDropIn(t, unregisterArgs(t, q.controller)...).mustSucceed(t, "remove-controller of the leader")
	eventually(t, "the metadata log has the unregistration of controller 1", func() error {
		dump := runCommand(t, "", kraftctl(t), "inspect", "dump", remaining.logDir, "--output", "kafka")
		if !strings.Contains(dump.stdout, `"UNREGISTER_CONTROLLER_RECORD","version":0,"data":{"controllerId":1}`) {
			return fmt.Errorf("no such record; stderr: %s", dump.stderr)
		}
		return nil
	})
}

// compareMetadataDumps compares kafka-dump-log with the drop-in on the first metadata segment
// of a stopped node and its indexes.
func compareMetadataDumps(t *testing.T, n *node) {
	t.Helper()
	segment := filepath.Join(n.logDir, "__cluster_metadata-0", "00000000000000000000")
	files := segment + ".log," + segment + ".index," + segment + ".timeindex"
	args := []string{"--cluster-metadata-decoder", "--files", files}
	dumpLog := dropIn(t, n.kafka, "", "kafka-dump-log")
	compareRuns(t, args, dumpLog(args...), dumpTool(t, n.kafka, args...))
}

func (q quorumTools) withBootstrap(args []string) []string {
	return append([]string{"--bootstrap-controller", q.controller.controllerAddress()}, args...)
}

func (q quorumTools) runDropIn(t *testing.T, args ...string) commandResult {
	t.Helper()
	run := dropIn(t, q.controller.kafka, t.TempDir(), "kafka-metadata-quorum")
	return run(q.withBootstrap(args)...)
}

func (q quorumTools) runKafka(t *testing.T, args ...string) commandResult {
	t.Helper()
	return q.controller.kafka.tool(t, "org.apache.kafka.tools.MetadataQuorumCommand", q.withBootstrap(args)...)
}

// compare runs both tools and compares their results, apart from the quorumProgress.
func (q quorumTools) compare(t *testing.T, args ...string) {
	t.Helper()
	got := q.runDropIn(t, args...)
	want := q.runKafka(t, args...)
	got.stdout = quorumProgress.ReplaceAllString(got.stdout, "${1}N")
	want.stdout = quorumProgress.ReplaceAllString(want.stdout, "${1}N")
	compareRuns(t, args, got, want)
}

// unregisterArgs returns the arguments that remove and unregister a controller.
func unregisterArgs(t *testing.T, n *node) []string {
	t.Helper()
	directoryID := n.metaProperty(t, "directory.id")
	return []string{"remove-controller", "-i", strconv.Itoa(n.id), "-d", directoryID, "--unregister"}
}

// registrationRecord matches the records that register or unregister a controller in a dump.
// The groups capture the prefix "UN", if any, and the controller's ID.
var registrationRecord = regexp.MustCompile(
	`"(UN)?REGISTER_CONTROLLER_RECORD","version":\d+,"data":\{"controllerId":(\d+)`)

// waitForRegistrations waits until exactly the given controllers are registered in the
// metadata log of n.
func waitForRegistrations(t *testing.T, n *node, want ...int) {
	t.Helper()
	eventually(t, fmt.Sprintf("controllers %v are registered", want), func() error {
		dump := runCommand(t, "", kraftctl(t), "inspect", "dump", n.logDir, "--output", "kafka")
		var registered []int
		for _, match := range registrationRecord.FindAllStringSubmatch(dump.stdout, -1) {
			isUnregistration := match[1] == "UN"
			id, err := strconv.Atoi(match[2])
			if err != nil {
				return err
			}
			registered = slices.DeleteFunc(registered, func(other int) bool { return other == id })
			if !isUnregistration {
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
