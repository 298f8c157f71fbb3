package format_test

import (
	"bufio"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// formatRun is a recorded run of `kafka-storage format`; see testdata/storage/ORIGIN.md.
type formatRun struct {
	ID       string
	Area     string // the subject of the run, such as "feature"
	Version  string // the Kafka version
	Args     []string
	Files    map[string]string
	Expected struct {
		Exit   int
		Stdout string
		Stderr string
	}
}

// request converts the run's arguments. ok is false unless the run is only about the
// metadata.version and the feature levels.
func (run *formatRun) request() (req format.Request, ok bool) {
	// The arguments start with "format -c FILE -t CLUSTER_ID".
	isFormat := len(run.Args) >= 5 && run.Args[0] == "format" && run.Args[1] == "-c" && run.Args[3] == "-t"
	if !isFormat || (run.Area != "release" && run.Area != "feature") {
		return req, false
	}

	args := run.Args[5:]
	for ; len(args) > 1; args = args[2:] {
		switch args[0] {
		case "-f":
			req.Features = append(req.Features, args[1])
		case "-r":
			req.ReleaseVersion = new(args[1])
		default:
			return req, false
		}
	}
	return req, len(args) == 0
}

// These patterns extract the choices of kafka-storage from its output.
var (
	chosenVersion = regexp.MustCompile(`with metadata\.version (\S+)\.\n`)
	chosenLevel   = regexp.MustCompile(`FeatureLevelRecord\(name='([^']+)', featureLevel=(\d+)\)`)
)

// formatLevels returns the NAME=LEVEL pairs of the plan's bootstrap records.
func formatLevels(plan *format.Plan) string {
	var text strings.Builder
	for _, r := range plan.Records {
		if level, ok := r.(*metadata.FeatureLevelRecord); ok {
			fmt.Fprintf(&text, "%s=%d ", level.Name, level.FeatureLevel)
		}
	}
	return text.String()
}

// TestChosenLevelsMatchKafka verifies that the chosen metadata.version and feature levels
// match those of kafka-storage.
func TestChosenLevelsMatchKafka(t *testing.T) {
	file, err := os.Open("../testdata/storage/cases.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	chosen := map[release.Release]int{}
	refused := 0
	dir := t.TempDir()
	runs := json.NewDecoder(bufio.NewReader(unzipped))
	for runs.More() {
		var run formatRun
		if err := runs.Decode(&run); err != nil {
			t.Fatal(err)
		}
		req, ok := run.request()
		if !ok {
			continue
		}

		req.Release, err = release.Parse(run.Version)
		if err != nil {
			t.Fatal(err)
		}
		text := strings.ReplaceAll(run.Files["c.properties"], "@DIR@", dir)
		verdict := config.Check([]byte(text), config.Options{File: "c.properties", Release: req.Release})
		if verdict.Refusal != nil {
			continue
		}

		req.Node = verdict.Node
		req.ClusterID = testCluster
		if run.compare(t, req) {
			chosen[req.Release]++
		} else {
			refused++
		}
	}

	if len(chosen) < 12 || refused < 100 {
		t.Errorf("compared accepted runs of %d versions and %d refusals, want at least 12 and 100",
			len(chosen), refused)
	}
}

// compare checks the plan for req against the run, and reports whether Kafka accepted it.
func (run *formatRun) compare(t *testing.T, req format.Request) (accepted bool) {
	t.Helper()
	plan, err := format.NewPlan(seeded(req))
	if run.Expected.Exit != 0 {
		var refusal *fault.Error
		if !errors.As(err, &refusal) {
			t.Errorf("%s %q: error = %v, want a refusal like %q", run.ID, run.Args, err, run.Expected.Stderr)
		}
		return false
	}

	if err != nil {
		t.Errorf("%s %q: NewPlan: %v", run.ID, run.Args, err)
		return true
	}

	version := chosenVersion.FindStringSubmatch(run.Expected.Stdout)
	if version == nil || version[1] != plan.MetadataVersion.Name {
		t.Errorf("%s %q: metadata.version %s, want %q", run.ID, run.Args, plan.MetadataVersion.Name, version)
	}

	want := ""
	for _, level := range chosenLevel.FindAllStringSubmatch(run.Expected.Stdout, -1) {
		want += level[1] + "=" + level[2] + " "
	}
	if got := formatLevels(plan); want != "" && got != want {
		t.Errorf("%s %q: levels %s; want %s", run.ID, run.Args, got, want)
	}
	return true
}
