package compat_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/compat"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// kafkaCase is a recorded run of Kafka's tool.
type kafkaCase struct {
	ID, Tool, Dir, Version, Stdout string
	Args                           []string
	Exit                           int
}

func parseCases(t *testing.T, text io.Reader) []kafkaCase {
	t.Helper()
	var cases []kafkaCase
	for dec := json.NewDecoder(text); dec.More(); {
		var c kafkaCase
		if err := dec.Decode(&c); err != nil {
			t.Fatal(err)
		}
		cases = append(cases, c)
	}
	return cases
}

// run runs the tool on files that lie in dir.
func run(files fstest.MapFS, dir string, workers int, tool compat.DumpLog, names ...string) (stdout, stderr string, ok bool) {
	var out, errs bytes.Buffer
	tool.FS = func(name string) (fs.FS, string) { return files, path.Join(dir, name) }
	tool.Dir, tool.Out, tool.Err, tool.Workers = "/work", &out, &errs, workers
	damaged, err := tool.Run(names)
	if err != nil {
		errs.WriteString(err.Error())
	}
	return out.String(), errs.String(), !damaged && err == nil
}

// request turns the arguments of a case into options and files; false for options that only the command line's own tests look at.
func request(t *testing.T, c *kafkaCase) (tool compat.DumpLog, names []string, ok bool) {
	t.Helper()
	rel, err := release.Parse(c.Version)
	if err != nil {
		t.Fatal(err)
	}
	tool = compat.DumpLog{Release: rel, MaxBytes: math.MaxInt32}
	topics := map[string]string{
		"--cluster-metadata-decoder": "__cluster_metadata", "--offsets-decoder": "__consumer_offsets", "--transaction-log-decoder": "__transaction_state",
		"--share-group-state-decoder": "__share_group_state", "--remote-log-metadata-decoder": "__remote_log_metadata",
	}
	flags := map[string]*bool{
		"--print-data-log": &tool.PrintData, "--deep-iteration": &tool.Deep, "--skip-record-metadata": &tool.SkipRecordMetadata,
		"--verify-index-only": &tool.VerifyIndexOnly, "--index-sanity-check": &tool.IndexSanityCheck,
	}
	for i, arg := range c.Args {
		switch {
		case arg == "--files" && i == len(c.Args)-2:
			return tool, strings.Split(c.Args[i+1], ","), true
		case flags[arg] != nil:
			*flags[arg] = true
		case topics[arg] != "" && tool.Topic == "":
			tool.Topic, tool.PrintData = topics[arg], true
		default:
			return tool, nil, false
		}
	}
	return tool, nil, false
}

// replay compares what is printed with what Kafka printed. Of damaged files only the lines of batches and records must be there.
func replay(t *testing.T, files fstest.MapFS, cases []kafkaCase, least int) {
	t.Helper()
	done := 0
	for i := range cases {
		c := &cases[i]
		opts, names, ok := request(t, c)
		if !ok || c.Tool == "kafka-metadata-shell" {
			continue
		}
		done++
		want := string(files[c.Stdout].Data)
		got, stderr, ok := run(files, c.Dir, 2, opts, names...)
		damaged := strings.HasPrefix(c.ID, "damage/") && !strings.Contains(c.ID, "00-original")
		if same := got == want; !damaged && !same || damaged && !holds(got, want) {
			t.Errorf("%s: stdout differs at %s", c.ID, difference(got, want))
		}
		if ok && c.Exit != 0 || !ok && c.Exit == 0 && !damaged {
			t.Errorf("%s: success is %t, want exit %d; stderr %s", c.ID, ok, c.Exit, stderr)
		}
	}
	if done < least {
		t.Errorf("only %d cases ran", done)
	}
}

// holds reports whether the lines of batches and records of want stand in got, in order.
func holds(got, want string) bool {
	lines := strings.Split(got, "\n")
	for line := range strings.Lines(want) {
		line = strings.TrimSuffix(line, "\n")
		if !strings.HasPrefix(line, "baseOffset:") && !strings.HasPrefix(line, "| offset:") && !strings.HasPrefix(line, "offset:") {
			continue
		}
		for len(lines) > 0 && lines[0] != line {
			lines = lines[1:]
		}
		if len(lines) == 0 {
			return false
		}
		lines = lines[1:]
	}
	return true
}

func difference(got, want string) string {
	a, b := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return a[i] + "\nwant " + b[i]
		}
	}
	return "its end"
}

// TestFormats replays every codec, kind of file and option; TestCoordinators the topics of the coordinators, which older releases get as
// 4.3 prints them. See testdata/ORIGIN.md.
func TestFormats(t *testing.T) {
	files := corpus.Load(t, "testdata", "formats")
	replay(t, files, parseCases(t, bytes.NewReader(files["cases.jsonl"].Data)), 20)
}

func TestCoordinators(t *testing.T) {
	files := corpus.Load(t, "testdata", "coordinators")
	cases := parseCases(t, bytes.NewReader(files["cases.jsonl"].Data))
	before43 := func(c kafkaCase) bool {
		r, err := release.Parse(c.Version)
		return err == nil && r < release.V4_3
	}
	replay(t, files, slices.DeleteFunc(cases, before43), 20)
}

// TestMetadata replays the files of real clusters, valid and damaged; see testdata/corpus/ORIGIN.md.
func TestMetadata(t *testing.T) {
	f, err := os.Open("../testdata/corpus/cases.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	text, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	replay(t, corpus.Load(t, "../testdata/corpus"), parseCases(t, text), 380)
}
