package compat_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/cmd/internal/dropin/compat"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// The tests in this file compare DumpLog with recorded runs of the real kafka-dump-log. The
// ORIGIN.md file next to each recording describes how it was made.

// TestReplayFormats covers every compression codec, kind of file and option.
func TestReplayFormats(t *testing.T) {
	const minRuns = 20
	files := corpus.Load(t, "testdata", "formats")
	replayRuns(t, files, decodeRuns(t, bytes.NewReader(files["cases.jsonl"].Data)), minRuns)
}

// TestReplayCoordinators covers the internal topics, such as __consumer_offsets.
func TestReplayCoordinators(t *testing.T) {
	const minRuns = 20
	files := corpus.Load(t, "testdata", "coordinators")
	runs := decodeRuns(t, bytes.NewReader(files["cases.jsonl"].Data))

	// DumpLog prints these topics in the format of Kafka 4.3 for all earlier versions too.
	runs = slices.DeleteFunc(runs, func(run recordedRun) bool { return run.release(t) < release.V4_3 })
	replayRuns(t, files, runs, minRuns)
}

// TestReplayMetadata covers the metadata logs of real clusters, both valid and corrupt.
func TestReplayMetadata(t *testing.T) {
	const minRuns = 380
	file, err := os.Open(corpusDir + "/cases.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	decompressed, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	replayRuns(t, corpus.Load(t, corpusDir), decodeRuns(t, decompressed), minRuns)
}

// recordedRun is a run of one of Kafka's tools.
type recordedRun struct {
	ID      string
	Tool    string
	Version string
	Dir     string // the working directory
	Args    []string
	Stdout  string // the name of the file that holds the output
	Exit    int
}

func decodeRuns(t *testing.T, jsonLines io.Reader) []recordedRun {
	t.Helper()
	var runs []recordedRun
	decoder := json.NewDecoder(jsonLines)
	for decoder.More() {
		var run recordedRun
		if err := decoder.Decode(&run); err != nil {
			t.Fatal(err)
		}
		runs = append(runs, run)
	}
	return runs
}

func (r *recordedRun) release(t *testing.T) release.Release {
	t.Helper()
	version, err := release.Parse(r.Version)
	if err != nil {
		t.Fatalf("%s: %v", r.ID, err)
	}
	return version
}

// topicByDecoderFlag maps each decoder flag of kafka-dump-log to the topic that it decodes.
var topicByDecoderFlag = map[string]string{
	"--cluster-metadata-decoder":    "__cluster_metadata",
	"--offsets-decoder":             "__consumer_offsets",
	"--transaction-log-decoder":     "__transaction_state",
	"--share-group-state-decoder":   "__share_group_state",
	"--remote-log-metadata-decoder": "__remote_log_metadata",
}

// configure translates the run's arguments into a tool and its files. It returns false for
// arguments that only the tests of the command line cover.
func (r *recordedRun) configure(t *testing.T) (tool compat.DumpLog, names []string, ok bool) {
	t.Helper()

	// The supported command lines have the form "[FLAG...] --files NAME,...".
	filesIndex := slices.Index(r.Args, "--files")
	valueIndex := filesIndex + 1
	if filesIndex < 0 || valueIndex != len(r.Args)-1 {
		return compat.DumpLog{}, nil, false
	}

	tool = compat.DumpLog{Release: r.release(t), MaxBytes: math.MaxInt32, Workers: 2}
	for _, flag := range r.Args[:filesIndex] {
		switch flag {
		case "--print-data-log":
			tool.PrintData = true
		case "--deep-iteration":
			tool.Deep = true
		case "--skip-record-metadata":
			tool.SkipRecordMetadata = true
		case "--verify-index-only":
			tool.VerifyIndexOnly = true
		case "--index-sanity-check":
			tool.IndexSanityCheck = true
		default:
			topic, isDecoder := topicByDecoderFlag[flag]
			if !isDecoder || tool.Topic != "" {
				return compat.DumpLog{}, nil, false // an unsupported flag, or a second decoder
			}
			tool.Topic = topic
			tool.PrintData = true
		}
	}
	return tool, strings.Split(r.Args[valueIndex], ","), true
}

// replayRuns repeats the supported runs. minRuns guards against skipping them by accident.
func replayRuns(t *testing.T, files fstest.MapFS, runs []recordedRun, minRuns int) {
	t.Helper()
	replayed := 0
	for _, run := range runs {
		tool, names, ok := run.configure(t)
		if !ok || run.Tool == "kafka-metadata-shell" {
			continue
		}
		replayed++
		t.Run(run.ID, func(t *testing.T) {
			got := dumpFiles(tool, files, run.Dir, names)
			run.check(t, got, string(files[run.Stdout].Data))
		})
	}
	if replayed < minRuns {
		t.Errorf("replayed %d runs, want at least %d", replayed, minRuns)
	}
}

// check compares a result with the recorded one. For a corrupt file, DumpLog may print more than
// Kafka, and may fail where Kafka does not notice the corruption.
func (r *recordedRun) check(t *testing.T, got dumpResult, wantStdout string) {
	t.Helper()

	// The runs below damage/ read corrupt copies of the valid file 00-original.
	isCorrupt := strings.HasPrefix(r.ID, "damage/") && !strings.Contains(r.ID, "00-original")

	stdoutMatches := got.stdout == wantStdout
	if isCorrupt {
		stdoutMatches = containsRecordLines(got.stdout, wantStdout)
	}
	if !stdoutMatches {
		t.Errorf("stdout differs: %s", firstDifference(got.stdout, wantStdout))
	}

	wantSuccess := r.Exit == 0
	isAllowedFailure := isCorrupt && !got.succeeded
	if got.succeeded != wantSuccess && !isAllowedFailure {
		t.Errorf("success = %t, want %t; stderr: %s", got.succeeded, wantSuccess, got.stderr)
	}
}

// containsRecordLines reports whether got has the batch and record lines of want, in order.
func containsRecordLines(got, want string) bool {
	remaining := strings.Split(got, "\n")
	for line := range strings.SplitSeq(want, "\n") {
		isRecordLine := strings.HasPrefix(line, "baseOffset:") ||
			strings.HasPrefix(line, "| offset:") ||
			strings.HasPrefix(line, "offset:")
		if !isRecordLine {
			continue
		}

		i := slices.Index(remaining, line)
		if i < 0 {
			return false
		}
		remaining = remaining[i+1:]
	}
	return true
}

// firstDifference describes the first line in which two outputs differ.
func firstDifference(got, want string) string {
	gotLines := strings.Split(got, "\n")
	wantLines := strings.Split(want, "\n")
	for i := range min(len(gotLines), len(wantLines)) {
		if gotLines[i] != wantLines[i] {
			return fmt.Sprintf("line %d is\n%s\nwant\n%s", i+1, gotLines[i], wantLines[i])
		}
	}
	return fmt.Sprintf("got %d lines, want %d", len(gotLines), len(wantLines))
}
