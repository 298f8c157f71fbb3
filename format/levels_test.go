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
	ID, Area, Version string
	Args              []string
	Files             map[string]string
	Expected          struct {
		Exit           int
		Stdout, Stderr string
	}
}

// request converts the run's arguments. ok is false unless the run is only about the
// metadata.version and the feature levels.
func (c *formatRun) request() (req format.Request, ok bool) {
	isFormat := len(c.Args) >= 5 && c.Args[0] == "format" && c.Args[1] == "-c" && c.Args[3] == "-t"
	if !isFormat || (c.Area != "release" && c.Area != "feature") {
		return req, false
	}

	args := c.Args[5:]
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

// The chosen metadata.version and feature levels must match those of kafka-storage.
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
	for runs := json.NewDecoder(bufio.NewReader(unzipped)); runs.More(); {
		var c formatRun
		if err := runs.Decode(&c); err != nil {
			t.Fatal(err)
		}
		req, ok := c.request()
		if !ok {
			continue
		}

		req.Release, err = release.Parse(c.Version)
		if err != nil {
			t.Fatal(err)
		}
		text := strings.ReplaceAll(c.Files["c.properties"], "@DIR@", dir)
		verdict := config.Check([]byte(text), config.Options{File: "c.properties", Release: req.Release})
		if verdict.Refusal != nil {
			continue
		}

		req.Node = verdict.Node
		req.ClusterID = testCluster
		if c.compare(t, req) {
			chosen[req.Release]++
		} else {
			refused++
		}
	}

	if len(chosen) < 12 || refused < 100 {
		t.Errorf("choices of %v and %d refusals were compared", chosen, refused)
	}
}

// compare checks the plan for req against the run, and reports whether Kafka accepted it.
func (c *formatRun) compare(t *testing.T, req format.Request) (accepted bool) {
	t.Helper()
	plan, err := format.NewPlan(seeded(req))
	if c.Expected.Exit != 0 {
		var refusal *fault.Error
		if !errors.As(err, &refusal) {
			t.Errorf("%s %q: %v; want %s", c.ID, c.Args, err, c.Expected.Stderr)
		}
		return false
	}

	version := chosenVersion.FindStringSubmatch(c.Expected.Stdout)
	if err != nil || version == nil || version[1] != plan.MetadataVersion.Name {
		t.Errorf("%s %q: metadata.version %s, %v; want %q", c.ID, c.Args, plan.MetadataVersion.Name, err, version)
	}

	want := ""
	for _, level := range chosenLevel.FindAllStringSubmatch(c.Expected.Stdout, -1) {
		want += level[1] + "=" + level[2] + " "
	}
	if got := formatLevels(plan); want != "" && got != want {
		t.Errorf("%s %q: levels %s; want %s", c.ID, c.Args, got, want)
	}
	return true
}
